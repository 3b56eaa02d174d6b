/* outcome: what became of one `baton run`, from its events, or of a request of the agent's own. */
#ifndef BATON_AGENT_OUTCOME_H
#define BATON_AGENT_OUTCOME_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "baton.h"

/* The command was started, and ended so. Names are those of the status file; "unknown": `baton run` was killed. */
#define OUTCOME_RUNS(X)                                                                                                \
    X(SUCCEEDED, "succeeded")                                                                                          \
    X(FAILED, "failed")                                                                                                \
    X(LOST, "lost")                                                                                                    \
    X(REVOKED, "revoked")                                                                                              \
    X(MAX_RUNTIME, "max_runtime")                                                                                      \
    X(UNVERIFIED, "unverified")                                                                                        \
    X(ABANDONED, "abandoned")                                                                                          \
    X(UNKNOWN, "unknown")

/* It wasn't started. The first are codes and reasons of the contract, then come outcomes of the status file, then the agent's own. */
#define OUTCOME_SKIPS(X)                                                                                               \
    X(LOCK_HELD, "lock_held")                                                                                          \
    X(GROUP_FULL, "group_full")                                                                                        \
    X(OCCURRENCE_DONE, "occurrence_done")                                                                              \
    X(ATTEMPTS_EXHAUSTED, "attempts_exhausted")                                                                        \
    X(COOLING_DOWN, "cooling_down")                                                                                    \
    X(FROZEN, "frozen")                                                                                                \
    X(HALTED, "halted")                                                                                                \
    X(DEPENDENCY, "dependency")                                                                                        \
    X(DECLINED, "declined")                                                                                            \
    X(SKIPPED, "skipped")                                                                                              \
    X(HOSTS_BUSY, "hosts_busy")                                                                                        \
    X(DENIED, "denied")                                                                                                \
    X(INVALID, "invalid")                                                                                              \
    X(UNAVAILABLE, "unavailable")                                                                                      \
    X(MISSED, "missed")                                                                                                \
    X(WINDOW_OVER, "window_over")                                                                                      \
    X(STILL_RUNNING, "still_running")                                                                                  \
    X(OTHER, "other")

#define OUTCOME_RUN(name_, text_)  RUN_##name_,
#define OUTCOME_SKIP(name_, text_) SKIP_##name_,
enum outcome_run { OUTCOME_RUNS(OUTCOME_RUN) RUN_KINDS };
enum outcome_skip { OUTCOME_SKIPS(OUTCOME_SKIP) SKIP_KINDS };
#undef OUTCOME_RUN
#undef OUTCOME_SKIP

extern const char *const outcome_run_names[RUN_KINDS];
extern const char *const outcome_skip_names[SKIP_KINDS];

struct outcome {
    bool has_run;
    enum outcome_run run;   /* has_run */
    enum outcome_skip skip; /* otherwise */
    char text[512];         /* why, or "" */
    char endpoint_error[16];

    char reason[32]; /* of a failed attempt, as the ledger names it; else "" */
    uint64_t duration_ms;
    uint64_t token;        /* 0: no lock */
    int exit_code;         /* the command's; -1: none */
    int64_t attempt;       /* of the firing, on any host; -1: unknown */
    int64_t attempts_left; /* -1: unknown */

    bool is_drained;          /* refused because an operator has drained this host */
    bool is_conditional;      /* refused by a check or a parent, whose verdict on the next firing may differ */
    bool is_other_occurrence; /* holds the lock that refused it, … */
    bool is_held_here;        /* … and runs on this host */
};

void outcome_parse(const json_t *event, struct outcome *outcome); /* of any event but "warning" */

/* Of a refusal or an outage that the agent has met itself, without its text. */
void outcome_of_result(const struct baton_result *result, struct outcome *outcome);

/* Of a `baton run` that ended without its last event. `wait_status` is waitpid's. */
void outcome_of_crash(int wait_status, struct outcome *outcome);

/* False for a skip which shows that another host has or had the firing. */
bool outcome_is_dropped(const struct outcome *skip);

#endif
