/* sync: the agent's own conversation with the service. It declares and withdraws timetables, reads the ledger once for each
 * job, follows the events for triggers and for missed and failed firings, releases the locks of jobs that are gone, and
 * reports the successes that their processes could not.
 *
 * All of it happens on one background thread, so a slow service never delays the loop or a firing. The thread knows nothing of
 * job states and logs nothing: it sends notices. Heartbeats have a second thread (heartbeat.h). */
#ifndef BATON_AGENT_SYNC_SYNC_H
#define BATON_AGENT_SYNC_SYNC_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "agent/sync/heartbeat.h"
#include "agent/sync/state_file.h"
#include "baton.h"

#define SYNC_RECORDS "locks" /* within the state directory */

/* Agents up to 0.7.0 report an error in a file as a job whose id has this, followed by 8 hexadecimal digits. */
#define SYNC_PLACEHOLDER "cron.error-"
bool sync_is_placeholder(const char *schedule);

enum sync_kind {
    SYNC_DECLARED,    /* `is_accepted`, `changed_age_ms`, and `text` if something is wrong with it */
    SYNC_UNAVAILABLE, /* declarations get no answer: `text` */
    SYNC_HISTORY, /* before the first SYNC_DECLARED: the cluster knows the id from `planned_s` on; INT64_MAX: it is new */
    SYNC_OPEN,    /* the ledger has an open or running firing: `planned_s`, `state`, `reason`, `attempts` */
    SYNC_TRIGGERED, /* `occurrence` is an open or running trigger; repeated while it is */
    SYNC_CLOSED,    /* `occurrence` was missed or failed: `state`, `reason`, `holder`, `count` */
    SYNC_RESTORED,  /* the cluster is another one, restored from a backup; the names of triggers may recur */
    SYNC_TURN,      /* the record that `text` names has a stored turn, and no process */
    SYNC_LEGACY_ID, /* `schedule` is a legacy id that is to be used, if `count` is 1, or no longer */
    SYNC_CLOCK,     /* `booted_ms` of heartbeat.h has changed */
    SYNC_SUPPORT,   /* `rejection_support` has changed */
    SYNC_WARNING,   /* `message` and `text` */
    SYNC_INFO,      /* the same, and nothing is wrong */
};

/* Texts are "" where they don't apply. */
struct sync_notice {
    enum sync_kind kind;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[64];
    char state[16];
    char reason[32];
    char holder[BATON_NAME_MAX + 1];
    int64_t planned_s;
    int64_t rerun_of_s;     /* 0: it is no rerun */
    int64_t changed_age_ms; /* -1: never changed, or unknown */
    bool is_accepted;       /* also if the service keeps no ledger */
    bool awaits_reboot;
    bool has_message; /* with its reason */
    int64_t booted_ms;
    enum rejection_support rejection_support;
    uint64_t attempts;
    uint64_t count;
    const char *message; /* static */
    char text[512];
    char endpoint_error[16];
};

struct sync;

/* `directory` (may be NULL) keeps the agent's state: what was declared, so that a job that left the configuration while the agent
 * was down is withdrawn too, and the records of running jobs. Call it with signals blocked. NULL: errno says why. */
struct sync *sync_open(const char *directory, const struct state_owner *owner);
void sync_close(struct sync *sync); /* reports the agent as stopped, and withdraws nothing; NULL is allowed */

/* What an earlier run had declared: an object of `since_s` by schedule id, to be decref'd. NULL: there is no state file. */
json_t *sync_saved_ids(const struct sync *sync);
/* Likewise the jobs that it had as `holder` when it ended. Each is an object with `since_s` and, if that is known, `file`. */
json_t *sync_saved_jobs(const struct sync *sync, const char *holder);

/* After a `baton run` was killed: its lock is released once its job is gone. */
void sync_find_orphans(struct sync *sync);

/* After a `baton run` has ended without having reported its success. */
void sync_report_success(struct sync *sync, const char *schedule, const char *holder, uint64_t token, int exit_code);

/* The `metadata` by which the agent of this name, on this machine, recognizes a turn whose record is lost. NULL: no memory. */
json_t *sync_turn_owner(const struct sync *sync, const char *agent);

/* After SYNC_TURN: [schedule, fencing token, turn] from that record, to be decref'd. NULL: it was taken already. */
json_t *sync_take_turn(struct sync *sync, const char *record);

/* The directory for run/record/record.h; NULL: there is none. */
const char *sync_records(const struct sync *sync);

/* Sends `heartbeat`, which is in the full form. Then declares `timetables`, an object by schedule id, and withdraws what was
 * declared before and isn't in it. Each value has the PUT's `body`, the `details` that a 0.4.0 node doesn't take in it, and
 * `since_s` and `file` for the state file. That of a line with a legacy id has `legacy`: its `id`, whether it `is_used`, and a `prefix`
 * under which to look for it. A value without a `body` is neither declared nor withdrawn.
 *
 * Takes over all three arguments. False: one is NULL or memory ran out, and nothing has changed. */
bool sync_configure(struct sync *sync, struct baton *client, json_t *timetables, json_t *heartbeat);

void sync_amend_heartbeat(struct sync *sync, json_t *fields); /* see heartbeat_amend */

/* For a schedule of which the service may have something else: declares it again if it is configured, and else withdraws it. */
void sync_reconcile(struct sync *sync, const char *schedule);

int sync_fd(const struct sync *sync);                          /* readable when there is a notice */
bool sync_read(struct sync *sync, struct sync_notice *notice); /* false: none; never blocks */

#endif
