/* The state and functions that the files of sync share. Between sync_open and sync_close, only the sync thread uses
 * them, unless a comment says otherwise. "The loop" is the agent's event loop.
 *
 * "The feed" is the event stream and the requests for triggers (feed.c). */
#ifndef BATON_AGENT_SYNC_SYNC_PRIVATE_H
#define BATON_AGENT_SYNC_SYNC_PRIVATE_H

#include <pthread.h>

#include "agent/agenda/agenda.h"
#include "agent/sync/heartbeat.h"
#include "agent/sync/sync.h"
#include "base/clock.h"
#include "lib/event_stream.h"
#include "lib/exchange.h"

#define SYNC_NEVER AGENDA_NEVER

/* One job's timetable, and the progress of declaring it. All times in this header are milliseconds on
 * CLOCK_BOOTTIME. */
struct declaration {
    const char *schedule; /* this and `body` are borrowed from `sync->timetables` */
    json_t *body;
    bool has_legacy_id;
    /* The next three decide the order of the declarations. */
    bool is_changed; /* the timetable is new, or differs from that of the previous configuration */
    int64_t late_firing_s;
    size_t position;
    unsigned rereads;
    bool is_answered; /* SYNC_DECLARED has been sent to the loop */
    bool is_accepted; /* the service has accepted it, so repetitions are sent with "replace": false */
};

struct declarations {
    struct declaration *list;
    size_t count;
    json_t *indexes;           /* maps each schedule to its index in `list` */
    struct agenda due;         /* when to send each declaration */
    struct agenda rereads_due; /* when to read each ledger again; never unless the schedule is in `incomplete` */
    json_t *resumed;           /* the set of schedules whose ledger was read */
    json_t *incomplete;        /* those whose ledger lacked due firings; maps each to the time of that read, in s */
    json_t *withdrawals;       /* timetables to withdraw: an array of [holder, schedule] */
    json_t *legacy;            /* maps each legacy id to its `legacy` object (see sync_configure) */
    bool needs_lookup;         /* the legacy ids must be looked up before anything is declared or withdrawn */
    json_t *doubted;           /* schedules that a late request may declare again */
    uint64_t doubted_until_ms; /* when the `doubted` schedules are withdrawn a second time */
    uint64_t backoff_until_ms;
    uint64_t save_due_ms; /* when to repeat a failed write of the state file; else SYNC_NEVER */
    unsigned failures;    /* consecutive requests that met an outage */
    bool is_blocked;      /* all declarations are refused, and the warning about that has been sent */
};

struct feed {
    struct exchange stream;
    struct event_stream parser;
    char last_id[EVENT_STREAM_WORD_MAX + 1];
    char header[sizeof "Last-Event-ID: " + EVENT_STREAM_WORD_MAX];
    const char *headers[2];
    bool has_generation;
    uint64_t generation; /* the first part of each event id; changes when the cluster is restored */
    bool is_open;
    bool is_heard;
    size_t endpoint;
    unsigned failures; /* consecutive streams that ended early */
    uint64_t opened_ms;
    uint64_t open_ms; /* when to open the next stream; this also ends a stream from a node without a leader */
    uint64_t list_ms; /* when to list the triggers because they may have changed, as after an event */
    uint64_t poll_ms; /* when to poll the triggers, if the responses to heartbeats don't bring them all */
};

/* The facts from the heartbeat's body that the sync thread needs. */
struct listing {
    char agent[BATON_NAME_MAX + 1];
    bool is_complete; /* all jobs fit into the heartbeat */
    bool has_rejected_file;
};

struct sync {
    pthread_t thread;
    int wake;                    /* an eventfd with which the loop wakes the sync thread */
    int notices[2];              /* a pipe that carries `struct sync_notice` to the loop */
    struct heartbeat *heartbeat; /* used by the loop and by the sync thread */
    int state_lock;
    char *state_file;
    char *records;         /* the directory of the lock records, or NULL; the loop reads it too */
    json_t *saved;         /* the state file's content at the start, or NULL; the loop reads it too */
    uint32_t machine_hash; /* from orphans_hash_machine; the loop reads it too */

    pthread_mutex_t mutex; /* guards the next eight members, and the replacement of `client` */
    struct baton *next_client;
    json_t *next_timetables;
    struct listing next_listing;
    json_t *next_doubted; /* the schedules passed to sync_reconcile: an array, or NULL */
    json_t *next_missed;  /* likewise, those passed to sync_reread */
    json_t *next_results; /* [[schedule, holder, token, exit code of a success or cause of a failed start]] */
    json_t *turns;        /* for sync_take_turn: maps a record's name to [schedule, token, turn] */
    bool is_closing;

    struct baton *client; /* NULL: not configured yet */
    json_t *timetables;
    struct listing listing;
    uint64_t configured_ms;
    struct heartbeat_news news;
    struct declarations declarations;
    struct feed feed;
    json_t *former_jobs; /* after a loss of the state file: an array of the host's job ids from the service */
    json_t *orphans;     /* an array with the paths of the lock records that must be checked again */
    json_t *results;     /* the results still to report, in the form of `next_results` */
    uint64_t orphans_due_ms;
    bool may_have_lost_turns;
    atomic_bool may_have_orphans; /* the loop sets it to have the records scanned again */
};

/* notices.c */
void sync_notify(struct sync *sync, const struct sync_notice *notice);
void sync_warn(struct sync *sync, const char *message, const char *schedule, const char *text);
/* Fills `notice` from `firing`, which is a ledger record, a trigger or an event. Returns false if `firing` lacks a
 * valid `occurrence` or `planned_at`. */
bool sync_notice_parse(enum sync_kind kind, const char *schedule, const json_t *firing, struct sync_notice *notice);
enum baton_status sync_get(struct sync *sync, const char *path, json_t **answer, struct baton_result *result);
/* sync_list_timetables calls a visitor for each timetable on all pages of GET /timetables?QUERY. */
typedef void sync_timetable_visitor(void *context, struct sync *sync, const json_t *timetable);
enum baton_status sync_list_timetables(struct sync *sync, const char *query, sync_timetable_visitor *visit,
                                       void *context, struct baton_result *result);

/* declarations.c */
void declarations_open(struct sync *sync);
/* Switches to a new configuration. Call it while `sync->client` and `sync->timetables` are still the old ones. */
void declarations_replace(struct sync *sync, const char *holder, json_t *timetables);
void declarations_doubt(struct sync *sync); /* the next withdrawals are sent a second time */
void declarations_reconcile(struct sync *sync, const json_t *schedules);
void declarations_reread(struct sync *sync, const json_t *schedules); /* NULL: none */
void declarations_repeat(struct sync *sync); /* declares all timetables again, without "replace": false */
/* Declares all timetables again. Those that the service has already accepted are sent with "replace": false, so they
 * normally replace a different definition only if no declarer has that definition any more (see `timetable_judge` in
 * the server). */
void declarations_confirm(struct sync *sync);
void declarations_resume(struct sync *sync); /* like declarations_confirm, but reads the open firings again first */
/* These two do the work that is due, and return the time at which to call them again. declarations_work sends the
 * requests for at most one job per call, except when it looks up legacy ids. */
uint64_t declarations_work(struct sync *sync);
uint64_t declarations_retry_save(struct sync *sync);

void declarations_close(struct sync *sync);

/* history.c: reads the past firings and runs of `schedule` from the service, and sends SYNC_HISTORY and SYNC_OPEN. If
 * it fails, `result` describes the request that failed. `*cursor_s` gets the first firing that the ledger may have
 * lacked, or INT64_MAX. */
enum baton_status history_read(struct sync *sync, const char *schedule, int64_t *cursor_s, struct baton_result *result);
/* Reads the ledger again, and sends only SYNC_OPEN. Returns whether the ledger had every firing up to `until_s`. */
bool history_reread(struct sync *sync, const char *schedule, int64_t until_s);

/* legacy_lookup.c */
/* Finds out for which legacy ids the cluster has a timetable. Sends a SYNC_LEGACY_ID for each id that the agent uses
 * although the cluster lacks it, or doesn't use although the cluster has it. Returns the number of notices. */
size_t legacy_look_up(struct sync *sync, struct baton_result *result);
/* Returns the `legacy` object (see sync_configure) if `schedule` is a legacy id, or has the form ID@HOST for a rolling
 * job with one. Otherwise returns NULL. */
const json_t *legacy_find(const struct sync *sync, const char *schedule);

/* presence.c: acts on the news from the heartbeat thread. Returns the time until which declarations and the feed must
 * wait for a new configuration's first heartbeat, or 0 if they need not wait. */
uint64_t presence_work(struct sync *sync);

/* orphans.c */
uint32_t orphans_hash_machine(void);
uint64_t orphans_work(struct sync *sync);

/* feed.c */
uint64_t feed_work(struct sync *sync);
void feed_reset(struct sync *sync); /* closes the event stream, and makes the next one due at once */

#endif
