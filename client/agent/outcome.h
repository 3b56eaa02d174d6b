/* outcome: the result of an attempt to run a firing. It comes from the events of a `baton run` process, or from the
 * reply to the agent's own acquire request.
 *
 * A *skip* means that this host did not start the firing's command. */
#ifndef BATON_AGENT_OUTCOME_H
#define BATON_AGENT_OUTCOME_H

#include <jansson.h>
#include <stdint.h>

#include "baton.h"

/* The ways in which a run can end. The names are the outcomes of `baton run --status-file`, except for "unknown", which
 * means that `baton run` ended without a result, for example because it was killed. */
#define OUTCOME_RUNS(X)                                                                                                \
    X(SUCCEEDED, "succeeded")                                                                                          \
    X(FAILED, "failed")                                                                                                \
    X(LOST, "lost")                                                                                                    \
    X(REVOKED, "revoked")                                                                                              \
    X(MAX_RUNTIME, "max_runtime")                                                                                      \
    X(UNVERIFIED, "unverified")                                                                                        \
    X(ABANDONED, "abandoned")                                                                                          \
    X(UNKNOWN, "unknown")

/* The reasons why a firing's command was not started. The list begins with refusal codes and reasons of the HTTP API,
 * continues with outcomes of `baton run --status-file`, and ends with the agent's own reasons. */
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
    enum outcome_run run;   /* valid if `has_run` */
    enum outcome_skip skip; /* valid unless `has_run` */
    char text[512];         /* an explanation, or "" */
    char endpoint_error[16];

    char reason[32]; /* the reason code of a failed attempt, as the service records it; otherwise "" */
    uint64_t duration_ms;
    uint64_t token;        /* the fencing token; 0: no lock was held */
    int exit_code;         /* the command's exit code; -1: none */
    int64_t attempt;       /* the attempt's number within the firing, counted over all hosts; -1: unknown */
    int64_t attempts_left; /* -1: unknown */

    bool is_local;       /* SKIP_UNAVAILABLE because `baton run` failed on this host; the service is not at fault */
    bool is_drained;     /* refused because an operator has drained this host */
    bool is_conditional; /* refused by a check, a `limit`, a parent or `overlap: skip`; the next firing may pass */
    bool is_other_occurrence; /* refused because another firing of the job holds the lock */
    bool is_held_here;        /* that other firing is running on this host */
};

void outcome_parse(const json_t *event, struct outcome *outcome); /* `event` is from a `baton run` process */

/* Fills `outcome` from a refusal or an outage that the agent's own request has met. Leaves `text` empty. */
void outcome_of_result(const struct baton_result *result, struct outcome *outcome);

/* Fills `outcome` for a `baton run` that ended without sending its final event. `wait_status` is from waitpid. */
void outcome_of_crash(int wait_status, struct outcome *outcome);

/* Fills `outcome` for a `baton run` that could not be started because of the errno `error`. If that is no passing
 * shortage, the outcome is an abandoned run, as for a command that can't be executed. */
void outcome_of_failed_start(int error, struct outcome *outcome);

/* Whether a firing that was skipped here is at risk of running on no host at all. Returns false if the skip shows that
 * another host is running the firing or has run it. */
bool outcome_is_dropped(const struct outcome *skip);

#endif
