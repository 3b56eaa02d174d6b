/* What the parts of sync share. Everything belongs to the background thread, unless it says otherwise. */
#ifndef BATON_AGENT_SYNC_SYNC_PRIVATE_H
#define BATON_AGENT_SYNC_SYNC_PRIVATE_H

#include <pthread.h>

#include "agent/sync/heartbeat.h"
#include "agent/sync/sync.h"
#include "base/clock.h"
#include "lib/event_stream.h"
#include "lib/exchange.h"

#define SYNC_NEVER UINT64_MAX

/* Times are milliseconds on CLOCK_BOOTTIME. */
struct declaration {
    const char *schedule; /* all three borrowed from sync->timetables */
    json_t *body;
    json_t *details;
    bool has_legacy_id;
    uint64_t due_ms;
    bool is_answered; /* the loop has had its SYNC_DECLARED */
    bool is_accepted; /* so a repetition must not replace another host's timetable */
    bool is_unmarked; /* the service took it only without the DST marker */
};

struct declarations {
    struct declaration *list;
    size_t count;
    json_t *resumed;           /* the set of schedules whose ledger was read */
    json_t *withdrawals;       /* an array of [holder, schedule] */
    json_t *legacy;            /* the `legacy` of the timetables, by id */
    bool needs_lookup;         /* of those, before any other request */
    json_t *doubted;           /* schedules that were withdrawn just after an outage */
    uint64_t doubted_until_ms; /* then they are withdrawn again */
    uint64_t backoff_until_ms;
    uint64_t save_due_ms;   /* SYNC_NEVER unless the last write of the state file has failed */
    unsigned failures;      /* requests without an answer, in a row */
    unsigned lone_failures; /* of those, the last ones during which the service served locks */
    int blocked_by;         /* the HTTP status that refuses every declaration, once it was warned of; 0: none */
};

struct feed {
    struct exchange stream;
    struct event_stream parser;
    char last_id[EVENT_STREAM_WORD_MAX + 1];
    char header[sizeof "Last-Event-ID: " + EVENT_STREAM_WORD_MAX];
    const char *headers[2];
    bool has_generation;
    uint64_t generation; /* of the event ids; a restored cluster has another */
    bool is_open;
    bool is_heard;
    size_t endpoint;
    unsigned failures; /* streams that ended soon, in a row */
    uint64_t opened_ms;
    uint64_t open_ms; /* when to open the next stream, or to leave a node without a leader */
    uint64_t list_ms; /* when to list the triggers for a reason, such as an event */
    uint64_t poll_ms; /* when to list them anyway, unless heartbeats bring them */
};

/* What the thread needs to know of the heartbeat's body. */
struct listing {
    char agent[BATON_NAME_MAX + 1];
    bool is_complete; /* it has every job */
    bool has_rejected_file;
};

struct sync {
    pthread_t thread;
    int wake;                    /* eventfd: something was handed over */
    int notices[2];              /* a pipe of struct sync_notice */
    struct heartbeat *heartbeat; /* used by both threads */
    int state_lock;
    char *state_file;
    char *records;         /* a directory, or NULL; read by both threads */
    json_t *saved;         /* its content at the start, or NULL; read by both threads */
    uint32_t machine_hash; /* likewise */

    pthread_mutex_t mutex; /* for these seven, and for replacing `client` */
    struct baton *next_client;
    json_t *next_timetables;
    struct listing next_listing;
    json_t *next_doubted;   /* an array of schedules, or NULL */
    json_t *next_successes; /* an array of [schedule, holder, token, exit code], or NULL */
    json_t *turns;          /* for the loop: [schedule, token, turn] by the name of the record */
    bool is_closing;

    struct baton *client; /* NULL: not configured yet */
    json_t *timetables;
    struct listing listing;
    uint64_t configured_ms;
    struct heartbeat_news news;
    struct declarations declarations;
    struct feed feed;
    json_t *former_jobs; /* an array: those that the service had from this agent, which has lost its state file */
    json_t *orphans;     /* an array: the paths of the records to watch */
    json_t *successes;   /* to report, as in `next_successes` */
    uint64_t orphans_due_ms;
    bool may_have_lost_turns;
    atomic_bool may_have_orphans; /* set by the loop */
};

/* notices.c */
void sync_notify(struct sync *sync, const struct sync_notice *notice);
void sync_warn(struct sync *sync, const char *message, const char *schedule, const char *text);
/* A notice with the fields of a ledger record. False: it isn't one. */
bool sync_notice_parse(enum sync_kind kind, const char *schedule, const json_t *firing, struct sync_notice *notice);
enum baton_status sync_get(struct sync *sync, const char *path, json_t **answer, struct baton_result *result);
/* Visits the timetables on all pages of GET /timetables?QUERY. */
typedef void sync_timetable_visitor(void *context, struct sync *sync, const json_t *timetable);
enum baton_status sync_list_timetables(struct sync *sync, const char *query, sync_timetable_visitor *visit,
                                       void *context, struct baton_result *result);

/* declarations.c. The functions that work do at most one job's requests, and return when to call them again. */
void declarations_open(struct sync *sync);
void declarations_replace(struct sync *sync, const char *holder,
                          json_t *timetables); /* before sync's own are replaced */
void declarations_reconcile(struct sync *sync, const json_t *schedules);
void declarations_repeat(struct sync *sync);  /* as at the start */
void declarations_confirm(struct sync *sync); /* again, but only a missing or orphaned timetable is replaced */
void declarations_resume(struct sync *sync);  /* likewise, after another read of the open firings */
uint64_t declarations_work(struct sync *sync);
uint64_t declarations_retry_save(struct sync *sync);
void declarations_close(struct sync *sync);

/* history.c: reads what the cluster has of a schedule, and sends SYNC_HISTORY and SYNC_OPEN. Unless it returns BATON_OK, `result`
 * is that of the request that failed. */
enum baton_status history_read(struct sync *sync, const char *schedule, struct baton_result *result);

/* legacy_lookup.c */
/* Sends a SYNC_LEGACY_ID for each one that is used without being in the cluster, or the reverse. Returns how many. */
size_t legacy_look_up(struct sync *sync, struct baton_result *result);
const json_t *legacy_find(const struct sync *sync,
                          const char *schedule); /* of the id or of a participant; NULL: none */

/* presence.c: acts on the heartbeats' news. Returns until when declarations and the feed have to wait for the first heartbeat. */
uint64_t presence_work(struct sync *sync);

/* orphans.c */
uint32_t orphans_hash_machine(void);
uint64_t orphans_work(struct sync *sync);

/* feed.c */
uint64_t feed_work(struct sync *sync);
void feed_reset(struct sync *sync); /* closes the stream; the next one is due at once */

#endif
