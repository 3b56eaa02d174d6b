/* Adds, sorts and finds the subjects of an observation (observation.h). */
#include "notify/observation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/result.h"
#include "shared/time/datetime.h"

/* The limit on the details of all subjects together. Subjects beyond it are reported by name only. */
enum { DETAILS_BYTES_MAX = 32 << 20 };

void *allocated(void *memory)
{
    if (memory == nullptr) {
        abort();
    }
    return memory;
}

const char *key_part_of(const char *key, enum subject_kind kind, const char *owner)
{
    size_t len = strlen(owner);
    return key[0] == (char)kind && strncmp(key + 1, owner, len) == 0 && key[len + 1] == '/' ? key + len + 2 : nullptr;
}

int64_t instant_of(const json_t *object, const char *key)
{
    const char *text = result_string(object, key);
    int64_t at_s;
    if (!datetime_parse(text, &at_s)) {
        return 0;
    }
    int64_t at_ms = at_s * 1000;
    const char *digit = strchr(text, '.');
    for (int64_t unit = 100; digit != nullptr && unit > 0 && *++digit >= '0' && *digit <= '9'; unit /= 10) {
        at_ms += (*digit - '0') * unit;
    }
    return at_ms;
}

void observation_add(struct observation *observation, enum subject_kind kind, const char *name, struct subject subject,
                     json_t *details)
{
    if (observation->count == observation->capacity) {
        observation->capacity = 2 * observation->capacity + 64;
        observation->list = allocated(reallocarray(observation->list, observation->capacity, sizeof subject));
    }
    if (asprintf(&subject.key, "%c%s", (char)kind, name) < 0) {
        abort();
    }
    if (details != nullptr && observation->details_bytes < DETAILS_BYTES_MAX) {
        subject.details = allocated(json_dumps(details, JSON_COMPACT));
        observation->details_bytes += strlen(subject.details);
    }
    json_decref(details);
    subject.order = observation->added++;
    observation->list[observation->count++] = subject;
}

void observation_add_undecided(struct observation *observation, const char *key)
{
    observation_add(observation, (enum subject_kind)key[0], key + 1, (struct subject){.state = STATE_SILENT}, nullptr);
}

static void subject_close(struct subject *subject)
{
    free(subject->key);
    free(subject->culprit);
    free(subject->root);
    free(subject->details);
}

static int subject_compare(const void *left, const void *right)
{
    const struct subject *a = left;
    const struct subject *b = right;
    int order = strcmp(a->key, b->key);
    return order != 0 ? order : a->order < b->order ? -1 : 1;
}

void observation_sort(struct observation *observation)
{
    struct subject *list = observation->list;
    if (observation->count > 0) {
        qsort(list, observation->count, sizeof *list, subject_compare);
    }
    size_t kept = 0;
    for (size_t i = 0; i < observation->count; i++) {
        if (i + 1 < observation->count && strcmp(list[i].key, list[i + 1].key) == 0) {
            subject_close(&list[i]);
        } else {
            list[kept++] = list[i];
        }
    }
    observation->count = observation->sorted = kept;
}

void observation_remove_if(struct observation *observation, bool (*takes)(void *context, const struct subject *subject),
                           void *context)
{
    observation_sort(observation);
    size_t kept = 0;
    for (size_t i = 0; i < observation->count; i++) {
        if (takes(context, &observation->list[i])) {
            subject_close(&observation->list[i]);
        } else {
            observation->list[kept++] = observation->list[i];
        }
    }
    observation->count = observation->sorted = kept;
}

static int subject_compare_key(const void *key, const void *subject)
{
    return strcmp(key, ((const struct subject *)subject)->key);
}

struct subject *observation_find(const struct observation *observation, const char *key)
{
    return observation->sorted == 0
               ? nullptr
               : bsearch(key, observation->list, observation->sorted, sizeof *observation->list, subject_compare_key);
}

void observation_close(struct observation *observation)
{
    for (size_t i = 0; i < observation->count; i++) {
        subject_close(&observation->list[i]);
    }
    json_decref(observation->unreturned);
    free(observation->list);
    *observation = (struct observation){0};
}
