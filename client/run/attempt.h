/* attempt: the state of one attempt under a lock, shared by the files that implement its steps.
 *
 *     command ── succeeded ──▶ reboot_if ── exit 0 ──▶ reboot.c ── boot, new process ──▶ verify.c ──▶ outcome.c
 *                                  └── exit 1 ──────────────────────────────────────────────▲
 *
 * The *checks* here include `reboot_if` and `verify`. A turn is stored in the lock's record, from which the next agent
 * resumes it after the reboot. */
#ifndef BATON_RUN_ATTEMPT_H
#define BATON_RUN_ATTEMPT_H

#include "run/growth.h"
#include "run/record/record.h"
#include "run/run.h"

/* libbaton's background thread writes `told` and `news`, and no other field. Times are on CLOCK_BOOTTIME. */
struct attempt {
    struct run *run;
    struct job *job;       /* the running command or check; NULL while none runs */
    int news;              /* an eventfd that becomes readable when `told` changes */
    _Atomic unsigned told; /* the lock's unhandled events; bit N stands for `enum baton_event` N */
    struct record record;
    struct growth growth;
    uint64_t stopped_ms;      /* when the command was first asked to stop; 0: never */
    struct job_result result; /* the command's result; its `end` changes if a later step is stopped */
    uint64_t until_ms;        /* the deadline of the current step after the command */
    bool is_extended;  /* for a reboot, the lock was extended beyond `until_ms`; nothing renews it in the background */
    bool has_rebooted; /* the host has rebooted since the turn was stored */
};

/* ---- attempt.c ---- */

/* Waits for a signal, an event of the lock or activity of the job, and handles the signals and lock events. Waits for
 * at most `timeout_ms`, or without a limit if that is -1. */
void attempt_hear(struct attempt *attempt, int timeout_ms);

/* Sets the lock's local deadline from `lock`, the service's response to a request that was sent at `sent_ns`. If `lock`
 * has a `phase` ("rebooting" or "verifying"), this also sets `is_extended` and ends the background renewals. */
void attempt_rely_on(struct attempt *attempt, const json_t *lock, uint64_t sent_ns);

/* Runs a command that a job key configures, such as `verify`, for at most `limit_ms`. Keeps the end of its output in
 * `run->check_output`. */
struct job_result attempt_run_check(struct attempt *attempt, char *const *command, uint64_t limit_ms,
                                    bool keeps_children);

/* Runs a helper command that baton itself needs, whose output does not count as the job's. Returns that output, which
 * the caller frees, or NULL if the command failed or printed nothing. */
char *attempt_run_query(struct attempt *attempt, char *const *command, uint64_t limit_ms);

/* ---- verify.c ---- */

/* Begins a step that follows the command. `step` is a static string that names the step in messages. */
void attempt_begin_step(struct attempt *attempt, const char *step);

uint64_t attempt_left_ms(const struct attempt *attempt); /* the time left until `until_ms` */

/* Whether the attempt can't go on: it has already failed, a stop signal has arrived, the lock was revoked or lost, or a
 * check has left processes that can't be killed. Records the cause in `attempt->result` or in the report. */
bool attempt_is_interrupted(struct attempt *attempt);

/* Marks the attempt as failed, with the outcome `unverified` and the given message. */
void attempt_fail(struct attempt *attempt, const char *format, ...) __attribute__((format(printf, 2, 3)));

enum { CHECK_END_BYTES = 160 };

/* Describes how a check ended, such as "exited with 3" or "timed out". Returns `text`. */
const char *attempt_describe_check(const struct job_result *result, char text[CHECK_END_BYTES]);

/* Renews the lock to report the attempt's phase ("rebooting" or "verifying"), which the caller passes in the additional
 * request `fields`. Takes ownership of `fields`, and does not update the lock's local deadline. `response` may be
 * NULL. */
enum baton_status attempt_renew(struct attempt *attempt, json_t *fields, uint64_t ttl_ms, json_t **response,
                                struct baton_result *result);

/* Tells the service that the host has rebooted, by entering the phase `verifying`. The release of a failed turn would
 * not show that by itself. */
void attempt_announce_boot(struct attempt *attempt);

/* Runs `verify`, if the job has it, until it succeeds or the attempt has failed. */
void attempt_verify(struct attempt *attempt);

/* ---- reboot.c ---- */

enum { REBOOT_POLL_MS = 1000 };

enum reboot_end {
    REBOOT_DONE,   /* the host has rebooted, or didn't need to; `verify` is next */
    REBOOT_FAILED, /* the attempt is over */
    REBOOT_LEFT,   /* this process must exit, and leave the lock and the record to the next agent */
};

/* Runs `reboot_if` after the command has succeeded, and reboots the host if that exits with 0. */
enum reboot_end reboot_if_needed(struct attempt *attempt);

/* Continues the turn that an earlier process has stored in `attempt->record`. The command is not run again. */
enum reboot_end reboot_resume(struct attempt *attempt);

/* ---- reboot_wait.c ---- */

/* Polls the service for permission to reboot, until `attempt->until_ms`. On success, returns the lock from the
 * response, which the caller decrefs, and sets `*sent_ms` to when that request was sent. Otherwise returns NULL and
 * sets `*end`. */
json_t *reboot_await_permission(struct attempt *attempt, uint64_t *sent_ms, enum reboot_end *end);

/* ---- inhibitor.c ---- */

enum { INHIBITOR_BYTES = 256 };

/* Sets `inhibitor` to a description of a systemd inhibitor that blocks a shutdown, or to "" if there is none. Leaves
 * `inhibitor` unchanged if logind can't be queried, as on a host without logind. */
void inhibitor_update(struct attempt *attempt, char inhibitor[INHIBITOR_BYTES]);

#endif
