/* Computes a short hash of a job's definition. The baton cluster compares these hashes to find hosts that define the
 * same job differently. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/loader.h"
#include "agent/crontab/crontab.h"

/* Adds one key's name and value to `hash`. A KEY_CUSTOM key adds nothing. Nor does a key that is not set, so that a
 * release with more keys computes the same hash. */
static uint64_t hash_key(uint64_t hash, const struct key *key, const void *field)
{
    char number[32];
    const char *text = nullptr;
    char *const *words = nullptr;
    switch (key->type) {
    case KEY_TEXT:
    case KEY_ID:
    case KEY_CHOICE:
        text = *(const char *const *)field;
        break;
    case KEY_SWITCH:
        text = *(const bool *)field ? key->words[1] : nullptr;
        break;
    case KEY_MODE:
        text = *(const unsigned *)field != 0 ? key->words[*(const unsigned *)field] : nullptr;
        break;
    case KEY_DURATION:
    case KEY_NUMBER:
    case KEY_HOST_COUNT:
        (void)snprintf(number, sizeof number, "%" PRIu64, *(const uint64_t *)field);
        text = *(const uint64_t *)field != 0 ? number : nullptr;
        break;
    case KEY_WORDS:
    case KEY_COMMAND:
    case KEY_IDS:
    case KEY_EXIT_CODES:
        words = *(char **const *)field;
        break;
    case KEY_CUSTOM:
        break;
    }
    hash = text != nullptr ? crontab_hash(crontab_hash(hash, key->name), text) : hash;
    for (; words != nullptr && *words != nullptr; words++) {
        hash = crontab_hash(crontab_hash(hash, key->name), *words);
    }
    return hash;
}

/* Hashes the variables that the job's file sets, regardless of their order. Variables that a crontab's job gets from
 * its host are left out. */
static uint64_t hash_variables(const struct config_variable *variable)
{
    uint64_t sum = 0;
    for (; variable != nullptr; variable = variable->previous) {
        sum += variable->is_from_file ? crontab_hash(CRONTAB_HASH_START, variable->text) : 0;
    }
    return sum;
}

uint16_t config_job_hash(const struct config_job *job)
{
    /* A numeric stage is not hashed: it is stored in `constraints.stage`, which is not the field of any key. */
    struct spec spec = job->spec;
    spec.timezone = job->timetable.every_s == 0 ? job->timetable.zone->name : nullptr;
    spec.directory = job->is_directory_optional ? nullptr : spec.directory;
    uint64_t hash = crontab_hash(CRONTAB_HASH_START, job->input != nullptr ? job->input : "");
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        hash = hash_key(hash, key, (const char *)&spec + key->offset);
    }
    hash += hash_variables(job->environment);
    return (uint16_t)(hash ^ hash >> 16 ^ hash >> 32 ^ hash >> 48);
}
