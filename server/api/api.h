/* api: the HTTP contract as code. Turns method, path, query, headers and JSON into a `struct api_request`, and outcomes
 * into JSON. JSON begins and ends in this room; Raft, sockets and disks are unknown here. The one table of routes and the
 * one table of codes and statuses live here, and a test holds them against openapi/baton.yaml. */
#ifndef BATON_API_API_H
#define BATON_API_API_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/slice.h"
#include "core/lock_table.h"
#include "core/model/command.h"

struct api_pair {
    struct slice name;
    struct slice value;
};

/* What http collected. Slices are the caller's. */
struct api_input {
    struct slice method;
    struct slice path;            /* percent-encoded */
    const struct api_pair *query; /* decoded */
    size_t n_query;
    struct slice body;
    struct slice content_type; /* the headers Content-Type and Accept; absent: none */
    struct slice accept;
    struct slice idempotency_key; /* header; absent: none */
    size_t n_idempotency_keys;    /* how many such headers */
    struct slice last_event_id;   /* header; absent: none */
    struct slice actor;           /* the headers Baton-Actor and Baton-Reason, percent-encoded; absent: none */
    struct slice reason;
    bool has_fleetlock;               /* this node takes part in the FleetLock protocol */
    struct slice fleet_lock_protocol; /* header; absent: none */
};

/* How the schedules begin that machines ask for before they reboot (fleetlock.c). */
#define API_REBOOT_PREFIX "reboot."

enum api_route {
    API_ROUTE_NONE,
    API_ACQUIRE,
    API_RENEW,
    API_RELEASE,
    API_LOCK_STATUS,
    API_LOCK_LIST,
    API_REVOKE,
    API_SCHEDULE_PUT,
    API_SCHEDULE_GET,
    API_SCHEDULE_DELETE,
    API_SCHEDULE_LIST,
    API_SCHEDULE_RUNS,
    API_RENEW_BATCH,
    API_GROUP_PUT,
    API_GROUP_GET,
    API_GROUP_DELETE,
    API_GROUP_LIST,
    API_FREEZE_PUT,
    API_FREEZE_GET,
    API_FREEZE_DELETE,
    API_FREEZE_LIST,
    API_EVENTS,
    API_CLUSTER,
    API_MEMBER_ADD,
    API_MEMBER_REMOVE,
    API_TRANSFER,
    API_HEALTH,
    API_HEALTH_LIVE,
    API_HEALTH_READY,
    API_METRICS,
    API_BACKUP,
    API_FLEETLOCK_LOCK,
    API_FLEETLOCK_UNLOCK,
    API_DASHBOARD,
    API_DOCS,
    API_ASSET,
    API_OPENAPI,
    API_TIMETABLE_PUT,
    API_TIMETABLE_GET,
    API_TIMETABLE_DELETE,
    API_TIMETABLE_LIST,
    API_FIRINGS,
    API_TRIGGER,
    API_OCCURRENCES_CLEAR,
    API_ACQUIRE_BATCH,
    API_HEARTBEAT,
    API_HOST_LIST,
    API_HOST_GET,
    API_HOST_DELETE,
    API_DRAIN_PUT,
    API_DRAIN_DELETE,
    API_NOTIFIER_PUT,
    API_NOTIFIER_GET,
    API_JOB_LIST,
    API_JOB_GET,
    API_ROUNDS,
    API_REPORT,
    API_STOP,
    API_HALT_DELETE,
    API_ACTION_LIST,
    API_ACK_PUT,
    API_ACK_DELETE,
    API_ROUTES, /* one past the last */
};

/* What a route does, for whoever dispatches it. */
enum api_kind {
    API_KIND_LOCAL,  /* this node answers from what it knows of itself */
    API_KIND_READ,   /* a linearizable read of the table, or a stale one */
    API_KIND_WRITE,  /* `command` is to be proposed */
    API_KIND_STREAM, /* an answer without an end */
    API_KIND_FILE,   /* a part of the program that is handed out: a page, or the contract */
};
enum api_kind api_route_kind(enum api_route route); /* API_ROUTE_NONE: local */

/* What a client's token must allow, when tokens are on; each includes those before it. */
enum api_access {
    API_ACCESS_OPEN, /* no token is needed */
    API_ACCESS_READ,
    API_ACCESS_LOCK,
    API_ACCESS_ADMIN,
};
enum api_access api_route_access(enum api_route route);
/* Whether the route exists only since RULES_VERSION_FLEET. */
bool api_route_is_of_fleet(enum api_route route);

/* The types by which events are filtered: the values of enum event_kind, and these, which are not in the log. */
enum api_event_type {
    API_EVENT_REFUSED = 28,
    API_EVENT_ADMIN,
    API_EVENT_LEADER,
    API_EVENT_TYPES,
};
#define API_EVENT_BIT(type) (UINT32_C(1) << (type))
const char *api_event_type_name(unsigned type); /* NULL: there is no such type */
const char *api_mismatch_name(enum mismatch_kind kind);

/* Which events a reader wants. */
struct api_event_id {
    uint64_t generation;
    uint64_t index;
    uint32_t number;
};
struct api_events {
    struct slice schedule; /* this one's only; absent: any */
    struct slice prefix;   /* those of schedules (and groups, and scopes) that begin so; absent: any */
    bool renewals;
    uint32_t types;           /* a set of API_EVENT_BIT; 0: any */
    bool is_background;       /* the reader can do without events, and leaves most slots to others */
    uint64_t recent;          /* without a last id: begin with so many that happened before */
    bool has_last_id;         /* the header Last-Event-ID was sent … */
    bool last_id_is_readable; /* … and is GENERATION-INDEX-N; else, too, the reader gets `reset` */
    struct api_event_id last_id;
};

/* The timetable in the body of an acquire. It is as the client wrote it, and not yet part of the command. A PUT uses `replace`. */
struct api_inline_timetable {
    bool is_given;
    bool has_replace;
    bool replace;
    bool calendar;      /* the request must not be granted by a cluster that is too old for its expression */
    bool must_be_valid; /* it comes from a form, whose response could not report `problem` beside a grant */
    struct declaration declaration;
    struct slice problem; /* why this node left it out of the command; absent: it didn't */
};

/* Which items of a list are wanted, besides its prefix. */
struct api_filter {
    uint32_t states; /* a bit for each of the route's states; 0: any */
    bool has_changed_since;
    int64_t changed_since_wall_ms;
    struct slice search; /* these three of jobs only */
    bool wants_detail;
    bool only_timetabled;
    struct slice occurrence; /* these three of rounds only */
    struct slice before;
    bool wants_retries;
};

struct api_request {
    enum api_route route;
    bool stale;               /* ?consistency=stale */
    struct slice schedule_id; /* absent on routes without one */
    struct slice name;        /* of a group, a member or a file, or the scope of a freeze; else absent */
    struct slice host;        /* in the path; else absent */
    struct command command;   /* API_KIND_WRITE; an acquire's key is absent when the client sent none */
    uint64_t wait_ms;         /* of an acquire */
    struct origin origin;     /* of an admin's request; the service completes it, and copies it into the command */
    struct list_query list;   /* the lists; `limit` alone counts for the runs */
    struct api_filter filter;
    uint64_t n_ignored_jobs;      /* of a heartbeat: outside its token's prefixes */
    struct slice rejected_prefix; /* of a heartbeat; the service turns it into the report's prefixes */
    bool only_overdue;            /* of the schedules */
    bool only_triggered;          /* of the timetables */
    bool only_planned;            /* of the freezes */
    bool purges;                  /* API_SCHEDULE_DELETE */
    bool has_enforced;            /* API_TIMETABLE_PUT: the body names the field */
    bool wants_text;              /* the body is a form, and the client doesn't ask for JSON */
    bool has_release;             /* an acquire: the body names the field, with this value */
    bool release;
    bool wants_notes; /* the acquire has a field that came with timetables, so its response may have such fields */
    struct api_inline_timetable timetable;
    struct api_events events;                   /* API_EVENTS */
    const struct api_acquisition *acquisitions; /* API_ACQUIRE_BATCH, which has no command of its own */
    size_t n_acquisitions;
};

/* One item of a batch of acquires. */
struct api_acquisition {
    struct api_request request; /* as API_ACQUIRE would have it */
    struct slice problem;       /* the result of an invalid item, as JSON; absent: it is valid */
};

/* Where the request's Idempotency-Key belongs; NULL: its route takes none. */
struct slice *api_request_key(struct api_request *request);

/* Completes the origin of an admin's request from its body, its headers and its token, in that order. `token_name` may be absent. */
void api_complete_origin(struct api_request *request, struct slice token_name);

/* Codes that aren't outcomes of core. */
enum api_code {
    API_MALFORMED_JSON,
    API_INVALID_FIELD,
    API_UNKNOWN_FIELD,
    API_INVALID_NAME,
    API_NOT_FOUND,
    API_METHOD_NOT_ALLOWED,
    API_BODY_TOO_LARGE,
    API_UNAUTHENTICATED,
    API_FORBIDDEN,
    API_TOO_MANY_FAILURES,
    API_NO_LEADER,
    API_NOT_READY,
    API_OVERLOADED,
    API_OUTCOME_UNKNOWN,
    API_INTERNAL, /* never wanted: a bug shows as 500 */
};

/* An answer, ready to be sent. */
#define API_ALLOW_BYTES 32u
struct api_answer {
    unsigned status;
    const char *content_type;
    char allow[API_ALLOW_BYTES];  /* METHOD_NOT_ALLOWED: the header, terminated; else empty */
    unsigned retry_after_s;       /* 0: no header */
    struct slice idempotency_key; /* header; absent: none */
    struct buffer body;
    /* Set before a list is rendered for whoever sees only a part of it: how many there are in all. */
    bool has_total;
    uint64_t total;
    uint64_t now_ms;    /* set before a timetable is rendered: cluster time */
    bool has_fleetlock; /* likewise: the node serves the FleetLock protocol */
    bool is_fleetlock;  /* written as that protocol wants it */
    bool is_text;       /* one line of plain text instead of JSON */
};
void api_answer_init(struct api_answer *answer);
/* The same, for a request that was sent to this path (encoded). */
void api_answer_init_for(struct api_answer *answer, struct slice path);
void api_answer_close(struct api_answer *answer);

/* True and `request` (its slices in `arena` or in `input`), or false and a problem in `answer`; then of `request` only the
 * route counts (API_ROUTE_NONE when there is none). */
bool api_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
               struct api_answer *answer) MUST_CHECK;

/* For an acquire that came without a holder. False and a problem in `answer`: the holder is absent, or doesn't fit the
 * request's constraints. */
bool api_set_holder(struct api_request *request, struct slice holder, struct api_answer *answer) MUST_CHECK;

size_t api_body_limit(struct slice method, struct slice path);

/* The answer to a command that was applied. `request` is what api_parse made (with its key filled in). */
void api_render_outcome(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);
/* Both are bodies of POST /renew, or `results` is empty. Moves the results of `more` to the end of `results`, and closes `more`. */
void api_join_results(struct buffer *results, struct buffer *more);
/* POST /acquisitions. Each result is the body of a response of the single route. */
void api_render_acquisitions(const struct slice *results, size_t n, struct api_answer *answer);
void api_render_status(struct slice schedule_id, const struct schedule_view *view, uint64_t waiting,
                       struct api_answer *answer);
/* GET /locks. `rest` says what follows the last of them, and so whether `next` is null, ID or ID!TOKEN. */
void api_render_locks(const struct grant_view *locks, size_t n, enum list_rest rest, struct api_answer *answer);
/* GET /schedules/{id} of a schedule that has a policy; `last_run` and `timetable` may be NULL. */
void api_render_schedule(const struct policy_view *policy, const struct run_view *last_run,
                         const struct schedule_statistics *statistics, const struct timetable_view *timetable,
                         struct api_answer *answer);
void api_render_timetable(const struct timetable_view *timetable, struct api_answer *answer);
void api_render_timetables(const struct timetable_view *timetables, size_t n, bool more, struct api_answer *answer);
void api_render_firings(const struct firing_view *firings, size_t n, struct api_answer *answer);
void api_render_group(const struct group_view *group, struct api_answer *answer);
void api_render_groups(const struct group_view *groups, size_t n, bool more, struct api_answer *answer);
void api_render_freeze(const struct freeze_view *freeze, struct api_answer *answer);
void api_render_freezes(const struct freeze_view *freezes, size_t n, bool more, struct api_answer *answer);
void api_render_planned_pauses(const struct freeze_view *pauses, size_t n, bool more, struct api_answer *answer);
/* GET or DELETE of a policy, a timetable, a group or a freeze that isn't there. */
void api_render_missing(const struct api_request *request, struct api_answer *answer);

/* One event as text/event-stream has it, appended to `text`. The id is GENERATION-INDEX-N in decimal. */
void api_render_event(uint64_t generation, const struct event *event, struct buffer *text);
/* Events that aren't in the log, and have no id: a refused acquire, another leader (NULL: none is known), and what a reader
 * gets whose last id is gone: events of the log up to `index` won't be told. */
void api_render_event_refused(const struct api_request *request, const struct outcome *outcome, int64_t wall_ms,
                              struct buffer *text);
void api_render_event_leader(const char *leader, uint64_t term, int64_t wall_ms, struct buffer *text);
/* An admin's call that was answered here; it has no id either. */
struct api_admin_call {
    struct slice token_name;
    struct slice method;
    struct slice path; /* as sent */
    unsigned status;
};
void api_render_event_admin(const struct api_admin_call *call, int64_t wall_ms, struct buffer *text);
void api_render_event_reset(uint64_t generation, uint64_t index, struct buffer *text);
struct api_schedules {
    const struct policy_view *policies;
    size_t n_policies;
    const struct timetable_view *timetables; /* of some of these schedules, in the same order */
    size_t n_timetables;
    struct slice next; /* the last id that was looked at; absent: there are no more */
};
void api_render_schedules(const struct api_schedules *page, struct api_answer *answer);
void api_render_runs(const struct run_view *runs, size_t n, struct api_answer *answer);

/* `field` (may be NULL) names the place, `detail` says what to do; both end up in the body. */
void api_render_problem(enum api_code code, const char *field, const char *detail, struct api_answer *answer);
/* 503 for a request that needs the cluster feature version `needed`. `awaited` says which member lacks it. */
void api_render_too_new(uint32_t needed, const char *awaited, struct api_answer *answer);
/* 504, with the key that makes a repeat safe (absent: none), or with what to do without one. */
void api_render_unknown(const struct api_request *request, struct slice idempotency_key, struct api_answer *answer);

/* Why a node can't serve, or isn't as it should be. */
struct api_reason {
    const char *code;  /* "no_leader", "catching_up", … */
    struct slice text; /* a sentence for people, with what to do where there is something to do */
    struct slice node; /* that it is about; absent: the whole cluster */
};

struct api_health {
    bool serving;       /* 200, else 503 */
    const char *status; /* "ok", "degraded", "unavailable" */
    const char *node;
    const char *role;
    const char *leader; /* NULL: null */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    const char *const *members; /* names */
    size_t n_members;
    const char *version;
    uint64_t uptime_ms;
    int64_t certificate_expiry_s; /* 0: null */
    const struct api_reason *reasons;
    size_t n_reasons;
    const struct api_reason *notes;
    size_t n_notes;
};
void api_render_health(const struct api_health *health, struct api_answer *answer);
void api_render_live(struct api_answer *answer);

/* The cluster, as the node that answers sees it. */
struct api_node {
    const char *name;
    const char *role; /* "voter", "standby" or "spare" */
    const char *http;
    const char *raft;
    bool reachable;
    bool rolled_back;
    bool has_match_index; /* only the leader knows */
    uint64_t match_index;
    const char *version; /* NULL: null */
    struct slice host;   /* absent: unknown, or hidden from the client */
    bool is_rebooting;
};
struct api_cluster {
    const char *leader; /* NULL: null */
    uint64_t term;
    uint64_t commit_index;
    uint8_t id[16]; /* for who joins */
    const struct api_node *nodes;
    size_t n_nodes;
    const struct member_view *change; /* the one in progress; NULL: null */
};
void api_render_cluster(const struct api_cluster *cluster, struct api_answer *answer);
/* 202: the change is wanted from now on, and made by whoever leads. */
void api_render_joining(const struct outcome *outcome, const struct api_cluster *cluster, struct api_answer *answer);

/* Of a node that asks to join (`batond --join`): its body, and what it makes of an answer: its id and the cluster's, or
 * why not, in a sentence. */
struct api_join {
    const char *name;
    const uint8_t *incarnation; /* 16 bytes */
    const char *http;
    const char *raft;
};
struct api_joined {
    uint64_t id;
    uint8_t cluster_id[16];
};
void api_render_join(const struct api_join *join, struct buffer *body);
bool api_parse_joined(unsigned status, struct slice body, struct api_joined *joined, struct error_text *why) MUST_CHECK;

/* The DEBUG sentence for a refused acquire: "schedule ID skipped — lock held by peer HOLDER", or its reason. */
void api_render_skipped(struct slice schedule_id, const struct outcome *outcome, struct buffer *sentence);

/* `render` for struct log: one JSON object a line. */
void api_render_log_json(const struct log_record *record, struct buffer *line);

/* The tables, for tests that hold the contract against the code. */
struct api_code_row {
    const char *code;
    unsigned status;
    const char *title;
};
const struct api_code_row *api_code_rows(size_t *n);
struct api_route_row {
    const char *method; /* "GET" takes HEAD as well */
    const char *path;   /* with {placeholders} */
    enum api_route route;
    enum api_kind kind;
    const char *parameters; /* of the query, by name, with spaces between */
};
const struct api_route_row *api_route_rows(size_t *n);
/* A field of a route's body. */
struct api_field {
    const char *name;
    const char *type; /* of JSON: "string", "integer", "boolean", "object" or "array"; or two, with a space between */
    bool required;
    bool nullable;
    uint64_t min; /* bytes of a string, value of an integer, items of an array */
    uint64_t max;
    uint64_t otherwise; /* value of an integer that isn't given */
};
bool api_field(enum api_route route, size_t i, struct api_field *field); /* the i-th; false past the last */
/* … and of its nested object, or of the items of its array, where it has one. */
bool api_item_field(enum api_route route, size_t i, struct api_field *field);
/* The row's path that `path` (as sent) has the form of, whatever the method; NULL when there is none. */
const char *api_route_path(struct slice path);

#endif
