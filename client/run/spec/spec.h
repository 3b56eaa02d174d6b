/* spec: the settings of one job, whether they come from the agent's file or from the options of `baton run`. The table
 * in keys.c has a row for each setting. A spec does not own the strings and lists that it points to.
 *
 * A *key* is the name of a setting. A host's stage is a fixed number, or is printed by a command. */
#ifndef BATON_RUN_SPEC_SPEC_H
#define BATON_RUN_SPEC_SPEC_H

#include <stdint.h>

#include "baton.h"
#include "run/spec/keys.h"

enum overlap { OVERLAP_FORBID, OVERLAP_ALLOW, OVERLAP_SKIP };
enum children { CHILDREN_WAIT, CHILDREN_STOP, CHILDREN_KEEP };

/* If a key is not given and has no default, its field is zero. A list is NULL-terminated, and an empty list is stored
 * as a NULL pointer. */
struct spec {
    const char *id; /* the job's id, including any configured prefix */
    const char *description;

    /* when the job starts */
    const char *cron, *every, *timezone;
    uint64_t window_ms, estimate_ms, margin_ms, ttl_ms, wait_ms, jitter_ms, expected_every_ms;
    uint64_t attempts, retry, retry_delay_ms;
    bool makes_up, skips_if_blocked;
    enum overlap overlap;
    bool is_rolling;
    bool means_either_day;                /* the key `either_day`, which only silences a warning */
    struct baton_constraints constraints; /* the settings that the service enforces */
    char **only_if, **skip_if;
    char **stage; /* the stage command; NULL if there is none, as when `constraints` has a fixed stage */
    const char *limit_name;

    /* how the job runs */
    char **command;
    const char *line; /* the job as a shell line, if it was given as one; `command` then runs it in a shell */
    char **on_failure, **success_codes;
    const char *user, *directory, *environment_file;
    uint64_t max_runtime_ms, kill_after_ms, drain_ms;
    uint64_t keep_output;
    enum children children;
    bool is_labelled, reports_output;

    /* the steps after the command has succeeded */
    char **verify, **reboot_if, **reboot_command;
    uint64_t verify_timeout_ms;

    /* Whether each of these keys was given. For them, omitting the key differs from giving its default value. */
    bool has_window, has_margin, has_attempts, has_kill_after, has_drain, has_max_failures, has_expected_every;
};

bool spec_has_constraints(const struct spec *spec);
bool spec_has_checks(const struct spec *spec);         /* it has `only_if`, `skip_if` or a stage command */
bool spec_has_stage(const struct spec *spec);          /* it has a fixed stage or a stage command */
bool spec_skips_overlap(const struct spec *spec);      /* it has `overlap: skip`, and no stage */
bool spec_has_default_reboot(const struct spec *spec); /* its `reboot_command` is [systemctl, reboot] */
bool spec_is_success(const struct spec *spec, int exit_code);

/* Returns the first word of `command` that is && or ||, or NULL. Only a shell gives these a meaning. Words after `ssh`
 * don't count, because ssh passes them to the remote shell. */
const char *spec_find_shell_operator(char *const *command);

/* Returns the shortest TTL that leaves time to renew the lock and to stop the command. */
uint64_t spec_least_ttl_ms(const struct spec *spec);

/* Returns whether two specs agree on all keys that have at least one of `flags` (enum key_flag in keys.h). */
bool spec_is_same(const struct spec *a, const struct spec *b, unsigned flags);

#endif
