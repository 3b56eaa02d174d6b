/* attempt: one turn under a lock, shared by the files of its steps.
 *
 *     command ── succeeded ──▶ reboot_if ── 0 ──▶ reboot.c ── the boot, and another process ──▶ verify.c ──▶ outcome.c
 *                                  └── otherwise ──────────────────────────────────────────────────▲
 */
#ifndef BATON_RUN_ATTEMPT_H
#define BATON_RUN_ATTEMPT_H

#include "run/record/record.h"
#include "run/run.h"

/* The library's thread writes `told` and `news`, and nothing else. Times are on CLOCK_BOOTTIME. */
struct attempt {
    struct run *run;
    struct job *job;       /* NULL between two starts */
    int news;              /* eventfd: `told` has changed */
    _Atomic unsigned told; /* bit N: enum baton_event N */
    struct record record;
    uint64_t stopped_ms;      /* when it was first asked to stop; 0: it wasn't */
    struct job_result result; /* the command's. Its `end` changes if a later step is stopped */
    uint64_t until_ms;        /* the present step after the command fails at this time */
    bool is_extended;         /* the lock lasts beyond `until_ms`, and is no longer renewed in the background */
    bool has_rebooted;        /* the turn was stored in an earlier boot */
};

/* ---- attempt.c ---- */

/* Returns when there is news of a signal, the lock or the job, at the latest after `timeout_ms` unless that is -1. */
void attempt_hear(struct attempt *attempt, int timeout_ms);

/* Takes the deadline from `lock`, the response to a request that was sent at `sent_ns`. If that has a phase, it is extended. */
void attempt_rely_on(struct attempt *attempt, const json_t *lock, uint64_t sent_ns);

/* Runs the command of a key for at most `limit_ms`, and keeps the end of its output in run->check_output. */
struct job_result attempt_run_check(struct attempt *attempt, char *const *command, uint64_t limit_ms,
                                    bool keeps_children);

/* Runs a command of baton's own, which is no part of the job's output. Returns what it printed, malloc'd, or NULL if it failed. */
char *attempt_run_query(struct attempt *attempt, char *const *command, uint64_t limit_ms);

/* ---- verify.c ---- */

/* Starts a step after the command. `step` is static, and names it in messages. */
void attempt_begin_step(struct attempt *attempt, const char *step);

uint64_t attempt_left_ms(const struct attempt *attempt); /* until `until_ms` */

/* Whether a signal, a revocation, the loss of the lock or a check's survivors have ended the attempt. Sets `result`. */
bool attempt_is_interrupted(struct attempt *attempt);

/* The attempt ends as `unverified`. */
void attempt_fail(struct attempt *attempt, const char *format, ...) __attribute__((format(printf, 2, 3)));

enum { CHECK_END_BYTES = 160 };

/* "exited with 3", "timed out", … */
const char *attempt_describe_check(const struct job_result *result, char text[CHECK_END_BYTES]);

/* A renewal with `fields`, which it takes and which state the phase. It leaves the lock's local deadline alone. `response` may be NULL. */
enum baton_status attempt_renew(struct attempt *attempt, json_t *fields, uint64_t ttl_ms, json_t **response,
                                struct baton_result *result);

/* Tells the service that the host has rebooted, which the release of a failed turn does not show. */
void attempt_announce_boot(struct attempt *attempt);

/* Runs `verify`, if the job has it, until it succeeds or the attempt has failed. */
void attempt_verify(struct attempt *attempt);

/* ---- reboot.c ---- */

enum { REBOOT_POLL_MS = 1000 };

enum reboot_end {
    REBOOT_DONE,   /* or not needed: `verify` is next */
    REBOOT_FAILED, /* the attempt is over */
    REBOOT_LEFT,   /* this process is to end, and to leave the lock and the record to the next agent */
};

/* After the command has succeeded. */
enum reboot_end reboot_if_needed(struct attempt *attempt);

/* In place of the command, for the turn that an earlier process has stored in `attempt->record`. */
enum reboot_end reboot_resume(struct attempt *attempt);

/* ---- reboot_wait.c ---- */

/* Asks until `until_ms`. Returns the lock, to be decref'd, as of the request at `sent_ms` that was permitted. NULL: `end` says what follows. */
json_t *reboot_await_permission(struct attempt *attempt, uint64_t *sent_ms, enum reboot_end *end);

/* ---- inhibitor.c ---- */

enum { INHIBITOR_BYTES = 256 };

/* Sets `inhibitor` to what blocks a shutdown, or to "". It stays as it is if logind can't be asked, as on a host without it. */
void inhibitor_update(struct attempt *attempt, char inhibitor[INHIBITOR_BYTES]);

#endif
