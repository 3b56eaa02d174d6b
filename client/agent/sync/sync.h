/* sync: the agent's background requests to the service. It declares and withdraws timetables, reads each job's ledger
 * when the job is loaded, and follows the event stream for triggers and for missed and failed firings. It also releases
 * the locks of jobs whose processes are gone, and reports successes that a `baton run` could not report itself.
 *
 * All of this happens on one thread, the sync thread, so a slow service never delays the agent's event loop or a
 * firing. The thread has no access to job states and logs nothing. It sends notices (`struct sync_notice`) to that
 * event loop ("the loop") instead. Heartbeats have a second thread (heartbeat.h).
 *
 * Before a reboot, a turn is *stored* in the lock's record, in the state directory. */
#ifndef BATON_AGENT_SYNC_SYNC_H
#define BATON_AGENT_SYNC_SYNC_H

#include <jansson.h>
#include <stdint.h>

#include "agent/sync/heartbeat.h"
#include "agent/sync/state_file.h"
#include "baton.h"

#define SYNC_RECORDS "locks" /* the subdirectory of the state directory for lock records (run/record/record.h) */

/* Whether `schedule` is a *placeholder*: a fake job with which an older agent reported an error in a configuration
 * file. The service or a state file may still have one, and the agent then withdraws it. */
bool sync_is_placeholder(const char *schedule);

enum sync_kind {
    /* The result of declaring the timetable of `schedule`: `is_accepted`, `changed_age_ms`, and `text` if there is a
     * problem with the timetable. */
    SYNC_DECLARED,
    SYNC_UNAVAILABLE, /* declarations fail because of an outage, which `text` describes */
    /* The cluster has known the id `schedule` since `planned_s`. That is INT64_MAX for a new id, and 0 if the ledger
     * already has records. Precedes the schedule's first SYNC_DECLARED. */
    SYNC_HISTORY,
    SYNC_OPEN,      /* the ledger has an open or running firing: `planned_s`, `state`, `reason`, `attempts` */
    SYNC_TRIGGERED, /* `occurrence` is an open or running trigger; repeated for as long as it is */
    SYNC_CLOSED,    /* `occurrence` was missed or failed: `state`, `reason`, `holder`, `count` */
    SYNC_RESTORED,  /* the cluster was restored from a backup, so it may use the names of triggers again */
    SYNC_TURN,      /* the lock record named in `text` has a stored turn and no process: see sync_take_turn */
    SYNC_LEGACY_ID, /* whether a crontab line uses `schedule`, its id from an older release: `count` is 1 or 0 */
    SYNC_CLOCK,     /* `booted_ms` has changed: see `struct heartbeat_news` */
    SYNC_WARNING,   /* log `message` as a warning, with `text` as the reason */
    SYNC_INFO,      /* like SYNC_WARNING, but at the level info */
};

/* A message from the sync thread to the loop. The char arrays that don't apply to its kind are "". `message` is NULL
 * except for SYNC_WARNING and SYNC_INFO. */
struct sync_notice {
    enum sync_kind kind;
    char schedule[BATON_NAME_MAX + 1];
    char occurrence[64];
    char state[16];
    char reason[32];
    char holder[BATON_NAME_MAX + 1];
    int64_t planned_s;
    int64_t rerun_of_s;     /* the planned instant of the firing that this one reruns; 0: no rerun */
    int64_t changed_age_ms; /* the time since the expression or time zone changed; -1: never, or unknown */
    bool is_accepted;       /* the service has accepted the timetable */
    bool awaits_reboot;
    bool has_message; /* the ledger record has a `message` beside its reason */
    int64_t booted_ms;
    uint64_t attempts;
    uint64_t count;
    const char *message; /* a static string */
    char text[512];
    char endpoint_error[16];
};

struct sync;

/* Starts the sync thread and the heartbeat thread. Call it with signals blocked. On failure, returns NULL and sets
 * errno.
 *
 * `directory` is the state directory, and may be NULL. It holds the records of running jobs, and the list of declared
 * timetables. With that list, a job that left the configuration while the agent was down is withdrawn too. */
struct sync *sync_open(const char *directory, const struct state_owner *owner);
/* Ends both threads, and tries to report the agent as stopped. Withdraws no timetable. `sync` may be NULL. */
void sync_close(struct sync *sync);

/* Returns the schedule ids that the state file had when the agent started, as an object that maps each id to its
 * `since_s`, the time up to which the job's firings may have run under another id. The caller decrefs it. Returns NULL
 * if there was no readable state file. */
json_t *sync_saved_ids(const struct sync *sync);
/* Returns the jobs that the agent's previous process had under the name `holder` when it ended, according to the state
 * file. The object maps each schedule id to an object with `since_s` and, if known, `file`. The caller decrefs it. */
json_t *sync_saved_jobs(const struct sync *sync, const char *holder);

/* Makes the sync thread scan the lock records again. Call it when a `baton run` was killed, or has exited after storing
 * its turn for a reboot. Once the job's processes are gone, the thread releases the lock, or sends SYNC_TURN for a
 * stored turn (see `settle` in orphans.c). */
void sync_find_orphans(struct sync *sync);

/* Makes the sync thread report a run's success to the service, for a `baton run` that has ended without doing so. */
void sync_report_success(struct sync *sync, const char *schedule, const char *holder, uint64_t token, int exit_code);

/* Makes the sync thread release a lock for which no `baton run` could be started. `message` is the cause. */
void sync_report_failed_start(struct sync *sync, const char *schedule, const char *holder, uint64_t token,
                              const char *message);

/* Returns the `metadata` for the acquire of a turn, or NULL without memory. It names `agent` and this machine, so that
 * the agent can recognize its own lock even if the lock's record is lost. */
json_t *sync_turn_owner(const struct sync *sync, const char *agent);

/* Fetches the turn that a SYNC_TURN has announced for `record`, as the array [schedule, fencing token, turn]. The
 * caller decrefs it. Returns NULL if the turn was fetched already. */
json_t *sync_take_turn(struct sync *sync, const char *record);

/* Returns the directory of the lock records (run/record/record.h), or NULL without a state directory. */
const char *sync_records(const struct sync *sync);

/* Applies a new configuration in the background. First `heartbeat` is sent, which is the full form of POST /heartbeats.
 * Then `timetables` are declared, and those that were declared before and are not among them are withdrawn.
 *
 * `timetables` maps each schedule id to an object with these members:
 * - `body`: the body of the PUT. An entry without it is neither declared nor withdrawn.
 * - `late_firing_s`: as in `struct job_state`. Jobs with a newer one are declared first.
 * - `since_s` and `file`: only stored in the state file.
 * - `legacy`, for a crontab line with a legacy id (agent/crontab/crontab.h): an object with that `id`, whether it
 *   `is_used`, and a `prefix` under which to look for it.
 *
 * Takes ownership of `client`, `timetables` and `heartbeat`. Returns false, and changes nothing, if one of the last two
 * is NULL or memory runs out. */
bool sync_configure(struct sync *sync, struct baton *client, json_t *timetables, json_t *heartbeat);

void sync_amend_heartbeat(struct sync *sync, json_t *fields); /* see heartbeat_amend */

/* Declares `schedule` again if it is configured, and otherwise withdraws it. Call it when the service's timetable may
 * differ from the agent's configuration. */
void sync_reconcile(struct sync *sync, const char *schedule);
/* Sends SYNC_OPEN for each firing of `schedule` that is still open, and then SYNC_DECLARED, as after the agent's
 * start. */
void sync_reread(struct sync *sync, const char *schedule);

int sync_fd(const struct sync *sync);                          /* readable when there is a notice */
bool sync_read(struct sync *sync, struct sync_notice *notice); /* returns false if there is none; never blocks */

#endif
