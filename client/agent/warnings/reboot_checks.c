#include "agent/warnings/reboot_checks.h"

#include <stdio.h>

#include "agent/config/reboot.h"
#include "agent/crontab/crontab.h"

/* Hashes the job's `reboot_if` command, so that an edit can be detected. The hash has only 16 bits, so that it can't be
 * used to confirm a guess of a secret in the command. */
static uint16_t check_hash(const struct config_job *job)
{
    uint64_t hash = CRONTAB_HASH_START;
    for (char **word = job->spec.reboot_if; word != NULL && *word != NULL; word++) {
        hash = crontab_hash(hash, *word);
    }
    return (uint16_t)hash;
}

void reboot_checks_open(struct reboot_checks *checks, const char *agent_name)
{
    char directory[PATH_MAX];
    checks->broken = json_object();
    if (state_directory_find(directory) &&
        snprintf(checks->path, PATH_MAX, "%s/reboot-if-%.230s.json", directory, agent_name) < PATH_MAX) {
        (void)json_object_update_new(checks->broken, json_load_file(checks->path, 0, NULL));
    } else {
        checks->path[0] = 0;
    }
}

void reboot_checks_close(struct reboot_checks *checks)
{
    json_decref(checks->broken);
}

bool reboot_checks_record(struct reboot_checks *checks, const struct config_job *job, int exit_code)
{
    if (exit_code > 1) {
        (void)json_object_set_new(checks->broken, job->schedule,
                                  json_pack("{s:i, s:i}", "exit_code", exit_code, "hash", (int)check_hash(job)));
        return true;
    }
    return json_object_del(checks->broken, job->schedule) == 0;
}

json_t *reboot_checks_warning(const struct reboot_checks *checks, const struct config_job *job)
{
    const json_t *entry = json_object_get(checks->broken, job->schedule);
    if (entry == NULL || json_integer_value(json_object_get(entry, "hash")) != check_hash(job)) {
        return NULL;
    }
    return json_sprintf("reboot_if exited with %d, so the host was not rebooted. Repair the check, or append `|| exit "
                        "1` if that code means \"no reboot\".",
                        (int)json_integer_value(json_object_get(entry, "exit_code")));
}
