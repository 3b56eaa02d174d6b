/* spec: the settings of one job, whether they come from the agent's file or from the options of `baton run`.
 * keys.c has a row for each of them. A spec borrows its texts and lists. */
#ifndef BATON_RUN_SPEC_SPEC_H
#define BATON_RUN_SPEC_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"
#include "run/spec/keys.h"

enum overlap { OVERLAP_FORBID, OVERLAP_ALLOW, OVERLAP_SKIP };

/* A key with neither a value nor a default leaves its field zero. Lists end with NULL, and are never empty. */
struct spec {
    const char *id; /* with the prefix */
    const char *description;

    /* when it starts */
    const char *cron, *every, *timezone;
    uint64_t window_ms, estimate_ms, margin_ms, ttl_ms, wait_ms, jitter_ms, expected_every_ms;
    uint64_t attempts, retry, retry_delay_ms;
    bool makes_up, skips_if_blocked;
    enum overlap overlap;
    bool is_rolling;
    bool means_either_day;                /* only silences a warning */
    struct baton_constraints constraints; /* what the service enforces */
    char **only_if, **skip_if;
    char **stage; /* NULL also if it is a number, which `constraints` has */
    const char *limit_name;

    /* how it runs */
    char **command;
    const char *line; /* for a shell; `command` then runs it */
    char **on_failure, **success_codes;
    const char *user, *directory, *environment_file;
    uint64_t max_runtime_ms, kill_after_ms, drain_ms;
    uint64_t keep_output;
    bool keeps_children, is_labelled, reports_output;

    /* after the command has succeeded */
    char **verify, **reboot_if, **reboot_command;
    uint64_t verify_timeout_ms;

    /* Whether the key was given, where that differs from giving its default. */
    bool has_window, has_margin, has_attempts, has_kill_after, has_drain, has_max_failures, has_expected_every;
};

bool spec_has_constraints(const struct spec *spec);
bool spec_has_checks(const struct spec *spec);         /* only_if, skip_if or a stage command */
bool spec_has_stage(const struct spec *spec);          /* a number or a command */
bool spec_skips_overlap(const struct spec *spec);      /* `overlap: skip`, and no stage */
bool spec_has_default_reboot(const struct spec *spec); /* its reboot_command is [systemctl, reboot] */
bool spec_is_success(const struct spec *spec, int exit_code);

/* The shortest TTL that leaves time to renew the lock and to stop the command. */
uint64_t spec_least_ttl_ms(const struct spec *spec);

/* Compares the keys that have one of these flags of keys.h. */
bool spec_is_same(const struct spec *a, const struct spec *b, unsigned flags);

#endif
