/* spec: the settings of one job, whether they come from the agent's file or from the options of `baton run`.
 * keys.c has a row for each of them. A spec borrows its texts and lists. */
#ifndef BATON_SPEC_SPEC_H
#define BATON_SPEC_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "baton.h"

/* A key that has neither a value nor a default leaves its member zero. Lists end with NULL, and are never empty. */
struct spec {
    const char *id; /* with the prefix */
    const char *description;

    /* when it starts */
    const char *cron;
    uint64_t window_ms, estimate_ms, margin_ms, ttl_ms, wait_ms, jitter_ms;
    uint64_t attempts, retry, retry_delay_ms;
    bool makes_up, skips_if_blocked, may_overlap;
    bool is_rolling;
    struct baton_constraints constraints; /* what the service enforces */
    char **only_if, **skip_if;

    /* how it runs */
    char **command, **on_failure;
    const char *success_codes;
    const char *user, *directory;
    uint64_t max_runtime_ms, kill_after_ms, drain_ms;
    bool keeps_children, is_labelled, reports_output;
};

#endif
