/* api: translates between HTTP messages and the state machine's types, as openapi/baton.yaml specifies.
 *
 * The service calls api_parse for each request. That function matches the route, validates the path, query, headers and
 * body (JSON or a form), and fills a struct api_request, which for a write contains the command. Once the result is
 * known, the service calls an api_render_* function, which fills a struct api_answer with the status and the body.
 *
 * The module keeps no state between calls and does no I/O: the caller owns the input, the arena and the response. It
 * defines the tables of routes, body fields and error codes, which a test compares with the OpenAPI file.
 *
 * In this header, a "problem" is an error response in the format of RFC 9457. A slice is "absent" if its base is
 * NULL. */
#ifndef BATON_API_API_H
#define BATON_API_API_H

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

/* The parts of an HTTP request. The slices point into the caller's memory. */
struct api_input {
    struct slice method;
    struct slice path;            /* percent-encoded */
    const struct api_pair *query; /* the query parameters, already decoded */
    size_t n_query;
    struct slice body;
    struct slice content_type; /* Content-Type and Accept headers; absent if not sent */
    struct slice accept;
    struct slice idempotency_key; /* the Idempotency-Key header; absent if not sent */
    size_t n_idempotency_keys;    /* the number of Idempotency-Key headers */
    struct slice last_event_id;   /* the Last-Event-ID header; absent if not sent */
    struct slice actor;           /* Baton-Actor and Baton-Reason headers, percent-encoded; absent if not sent */
    struct slice reason;
    bool has_fleetlock;               /* whether this node serves the FleetLock protocol */
    struct slice fleet_lock_protocol; /* the fleet-lock-protocol header; absent if not sent */
};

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
    API_ROUTES, /* one past the last route */
};

/* Tells the service how to dispatch a route. */
enum api_kind {
    API_KIND_LOCAL,  /* served from this node's own state, such as its health */
    API_KIND_READ,   /* reads the lock table: linearizable, unless the client asks for a stale read */
    API_KIND_WRITE,  /* submits `command` to the replica */
    API_KIND_STREAM, /* an open-ended stream of events */
    API_KIND_FILE,   /* a file that is embedded in the program: the dashboard, /docs or the OpenAPI file */
};
enum api_kind api_route_kind(enum api_route route); /* API_KIND_LOCAL for API_ROUTE_NONE */
bool api_route_is_health(enum api_route route);     /* /health, /health/live or /health/ready */

/* The role that a route requires if API tokens are enabled. Each role includes those before it. */
enum api_access {
    API_ACCESS_OPEN, /* no API token is needed */
    API_ACCESS_READ,
    API_ACCESS_LOCK,
    API_ACCESS_ADMIN,
};
enum api_access api_route_access(enum api_route route);

/* A client can filter a stream by event type. The types are the values of enum event_kind, and the values below. The
 * events below are local to a node, and come from no log entry. */
enum api_event_type {
    API_EVENT_REFUSED = 28,
    API_EVENT_ADMIN,
    API_EVENT_LEADER,
    API_EVENT_TYPES,
};
#define API_EVENT_BIT(type) (UINT32_C(1) << (type))
const char *api_event_type_name(unsigned type); /* NULL: there is no such type */
const char *api_mismatch_name(enum mismatch_kind kind);

/* An event's id, which is written as GENERATION-INDEX-N. The three parts are a number derived from the cluster id, the
 * index of the log entry that caused the event, and the event's position among the events of that entry. */
struct api_event_id {
    uint64_t generation;
    uint64_t index;
    uint32_t number;
};
/* The events that a client of GET /events asks for. Some events, such as `member` and `leader`, are sent regardless of
 * the filters `schedule` and `prefix`. */
struct api_events {
    struct slice schedule; /* only this schedule's events; absent: any */
    struct slice prefix;   /* only events whose schedule, group or freeze scope has this prefix; absent: any */
    bool renewals;
    uint32_t types; /* a set of API_EVENT_BIT; 0: all types, but `renewed` only if `renewals` is set */
    /* Set by a client that can poll instead of reading a stream. Such a client is refused first when the node runs
     * short of streams. */
    bool is_background;
    uint64_t recent;          /* without Last-Event-ID, the stream first replays up to this many events */
    bool has_last_id;         /* the header Last-Event-ID was sent */
    bool last_id_is_readable; /* the header has the form GENERATION-INDEX-N; if not, the client gets a `reset` event */
    struct api_event_id last_id;
};

/* The timetable in the body of an acquire, as the client wrote it. The service validates it before adding it to the
 * command. A PUT of a timetable stores only its fields `replace` and `calendar` here; the timetable itself goes
 * directly into the command. */
struct api_inline_timetable {
    bool is_given;
    bool has_replace;
    bool replace;
    bool calendar; /* has no effect; the field is accepted because clients send it */
    /* If this is set, an invalid timetable fails the request instead of being dropped. It is set for forms, because
     * their one-line response has no place for `problem`. */
    bool must_be_valid;
    struct declaration declaration;
    struct slice problem; /* why the service dropped the timetable as invalid; absent if it didn't */
};

/* The filters of a list request, other than its prefix. */
struct api_filter {
    uint32_t states; /* a bit for each job or host state to list; 0: any */
    bool has_changed_since;
    int64_t changed_since_wall_ms;
    struct slice search; /* this field and the next two apply only to the list of jobs */
    bool wants_detail;
    bool only_timetabled;
    struct slice occurrence; /* this field and the next two apply only to the list of rounds */
    struct slice before;
    bool wants_retries;
};

/* A parsed request. The route determines which fields are set. */
struct api_request {
    enum api_route route;
    bool stale;               /* the query has consistency=stale */
    struct slice schedule_id; /* absent on routes without one */
    struct slice name;        /* the group, node, file or freeze scope in the path; otherwise absent */
    struct slice host;        /* the host in the path; otherwise absent */
    struct command command;   /* for API_KIND_WRITE; its idempotency key is absent if the client sent none */
    uint64_t wait_ms;         /* how long an acquire may wait for the lock; 0: not at all */
    struct origin origin;     /* who sent an admin request, and why; see api_complete_origin */
    struct list_query list;   /* which page of a list to return; the list of runs uses only `limit` */
    struct api_filter filter;
    /* The number of jobs that were removed from an agent's heartbeat because the client's API token doesn't cover
     * them. */
    uint64_t n_ignored_jobs;
    /* A heartbeat's field `rejected_prefix`. If the agent (the process that runs a host's jobs) has rejected a
     * configuration file, this is the prefix of that file's job ids. The service combines it with the API token's
     * prefixes into the heartbeat's `rejection_prefixes`. */
    struct slice rejected_prefix;
    bool only_overdue;   /* API_SCHEDULE_LIST: the query has overdue=true */
    bool only_triggered; /* API_TIMETABLE_LIST: the query has triggered=true */
    bool only_planned;   /* API_FREEZE_LIST: the query has planned=true */
    bool purges;         /* API_SCHEDULE_DELETE: the query has purge=true */
    bool has_enforced;   /* API_TIMETABLE_PUT: the body has the field `enforced` */
    bool is_form;        /* the body is a URL-encoded form */
    bool wants_text;     /* the body is a form, and the client doesn't ask for JSON */
    bool has_release;    /* the body of an acquire has the field `release` */
    bool release;
    /* Whether the response to an acquire also gets the optional fields about the firing, such as `attempts_left` (see
     * render_acquire_notes). This is set if the request has a timetable, or the field `constraints`, `provisional` or
     * `standby`. */
    bool wants_notes;
    struct api_inline_timetable timetable;
    struct api_events events;                   /* for API_EVENTS */
    const struct api_acquisition *acquisitions; /* the items of API_ACQUIRE_BATCH, which has no command of its own */
    size_t n_acquisitions;
};

/* One item of a batch of acquires. */
struct api_acquisition {
    struct api_request request; /* the item, parsed like a request to API_ACQUIRE */
    struct slice problem;       /* the JSON error body if the item is invalid; absent if it is valid */
};

/* Returns the command's field for the Idempotency-Key, or NULL if the route takes no key. */
struct slice *api_request_key(struct api_request *request);

/* Fills in the actor and the reason of an admin request. The body takes precedence over the headers. The actor defaults
 * to `token_name`, or to "anonymous" if that is absent too. */
void api_complete_origin(struct api_request *request, struct slice token_name);

/* Error codes that arise outside the state machine. The state machine's refusals are in enum outcome_code. */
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
    API_INTERNAL, /* 500: indicates a bug */
};

#define API_ALLOW_BYTES 32u
/* A rendered response, which owns `body`. The fields after `body` are inputs, which are set before rendering. */
struct api_answer {
    unsigned status;
    const char *content_type;
    char allow[API_ALLOW_BYTES];  /* the Allow header of a 405; otherwise "" */
    unsigned retry_after_s;       /* the Retry-After header; 0: omitted */
    struct slice idempotency_key; /* the Idempotency-Key header; absent: omitted */
    struct buffer body;
    /* For a client whose API token covers only part of a list, `total` is the number of items in the whole list. */
    bool has_total;
    uint64_t total;
    uint64_t now_ms;    /* cluster time, for rendering a timetable */
    bool has_fleetlock; /* whether this node serves the FleetLock protocol, for rendering a timetable */
    bool is_fleetlock;  /* render in the format of the FleetLock protocol */
    bool is_text;       /* render one line of plain text instead of JSON */
};
void api_answer_init(struct api_answer *answer);
/* Like api_answer_init, but selects FleetLock's format if the percent-encoded `path` belongs to that protocol. */
void api_answer_init_for(struct api_answer *answer, struct slice path);
void api_answer_close(struct api_answer *answer);

/* Parses and validates a request. On success, returns true and fills `request`, whose slices point into `arena` or into
 * the input's memory. On failure, returns false and renders the problem into `answer`; only `request->route` is then
 * meaningful, and it is API_ROUTE_NONE if no route matched. */
bool api_parse(const struct api_input *input, struct arena *arena, struct api_request *request,
               struct api_answer *answer) MUST_CHECK;

/* Sets the holder of an acquire that named none. Returns false and renders a problem into `answer` if `holder` is
 * absent or conflicts with the request's constraints. */
bool api_set_holder(struct api_request *request, struct slice holder, struct api_answer *answer) MUST_CHECK;

/* Returns the maximum size of a request's body in bytes. Batches, heartbeats and the state that a notifier (`baton
 * notify`) stores may be larger than other bodies. */
size_t api_body_limit(struct slice method, struct slice path);

/* Renders the outcome of a command, whether it succeeded or was refused. `request` comes from api_parse, and has its
 * idempotency key filled in. */
void api_render_outcome(const struct api_request *request, const struct outcome *outcome, struct api_answer *answer);
/* Joins two response bodies of POST /renew: appends the results in `more` to `results`, which may be empty, and frees
 * `more`. */
void api_join_results(struct buffer *results, struct buffer *more);
/* Renders the response of POST /acquisitions. Each result is the JSON body that a single acquire would have
 * returned. */
void api_render_acquisitions(const struct slice *results, size_t n, struct api_answer *answer);
void api_render_status(struct slice schedule_id, const struct schedule_view *view, uint64_t waiting,
                       struct api_answer *answer);
/* Renders a page of GET /locks. `rest` describes what follows the page's last lock, and so determines the cursor in the
 * field `next`:
 * - null, if the list ends there;
 * - that lock's schedule id, if another schedule follows;
 * - ID!TOKEN, its schedule id and fencing token, if the same schedule has more locks. */
void api_render_locks(const struct grant_view *locks, size_t n, enum list_rest rest, struct api_answer *answer);
/* Renders the response of GET /schedules/{id} for a schedule that has a policy. `last_run` and `timetable` may be
 * NULL. */
void api_render_schedule(const struct policy_view *policy, const struct run_view *last_run,
                         const struct schedule_statistics *statistics, const struct timetable_view *timetable,
                         struct api_answer *answer);
void api_render_timetable(const struct timetable_view *timetable, struct api_answer *answer);
void api_render_timetables(const struct timetable_view *timetables, size_t n, bool more, struct api_answer *answer);
void api_render_firings(const struct firing_view *firings, size_t n, struct api_answer *answer);
void api_render_group(const struct group_view *group, struct api_answer *answer);
void api_render_groups(const struct group_view *groups, size_t n, bool more, struct api_answer *answer);
/* `plans` are the planned pauses of the freeze's scope that have begun. */
void api_render_freeze(const struct freeze_view *freeze, const struct planned_pause *const *plans, size_t n_plans,
                       struct api_answer *answer);
void api_render_freezes(const struct freeze_view *freezes, size_t n, bool more, struct api_answer *answer);
void api_render_planned_pauses(const struct freeze_view *pauses, size_t n, bool more, struct api_answer *answer);
/* Renders 404 for a request whose subject, such as a policy, timetable, group, freeze or host, doesn't exist. The text
 * depends on the route. */
void api_render_missing(const struct api_request *request, struct api_answer *answer);

/* Appends one event to `text` in the text/event-stream format. Its id is GENERATION-INDEX-N in decimal. */
void api_render_event(uint64_t generation, const struct event *event, struct buffer *text);
/* api_render_event_refused, api_render_event_leader and api_render_event_admin append events that are local to this
 * node and have no id. The first two report a refused acquire and a change of leader. `leader` is NULL if no leader is
 * known. */
void api_render_event_refused(const struct api_request *request, const struct outcome *outcome, int64_t wall_ms,
                              struct buffer *text);
void api_render_event_leader(const char *leader, uint64_t term, int64_t wall_ms, struct buffer *text);
/* A request to an admin route that this node has served. */
struct api_admin_call {
    struct slice token_name;
    struct slice method;
    struct slice path; /* as the client sent it */
    unsigned status;
};
void api_render_event_admin(const struct api_admin_call *call, int64_t wall_ms, struct buffer *text);
/* Appends a `reset` event, which tells a client that it has missed events up to the log index `index` and must read the
 * current state again. */
void api_render_event_reset(uint64_t generation, uint64_t index, struct buffer *text);
struct api_schedules {
    const struct policy_view *policies;
    size_t n_policies;
    /* The timetables of the schedules that have one, in the order of `policies`. */
    const struct timetable_view *timetables;
    size_t n_timetables;
    struct slice next; /* the cursor for the next page; absent: this is the last page */
};
void api_render_schedules(const struct api_schedules *page, struct api_answer *answer);
void api_render_runs(const struct run_view *runs, size_t n, struct api_answer *answer);

/* Renders an error response. `field` (may be NULL) names the offending input, unless the response is plain text or in
 * FleetLock's format. `detail` tells the client what to do. */
void api_render_problem(enum api_code code, const char *field, const char *detail, struct api_answer *answer);
/* Renders 503 for a request that needs the cluster feature version `needed`. `awaited` is a message that names the
 * member that doesn't support this version yet. */
void api_render_too_new(uint32_t needed, const char *awaited, struct api_answer *answer);
/* Renders 504 for a command whose outcome is unknown. The response includes `idempotency_key`, which makes a retry
 * safe. If the key is absent, the response explains whether the request can safely be repeated. */
void api_render_unknown(const struct api_request *request, struct slice idempotency_key, struct api_answer *answer);
/* Renders 504 for an acquire whose outcome is unknown, and whose lock this node will release if it was granted. The
 * response offers `new_key` for a retry, which must differ from the idempotency key of that acquire. */
void api_render_given_back(const struct api_request *request, struct slice new_key, struct api_answer *answer);

/* An item of GET /health: either a reason why a node is unavailable or degraded, or a note, which only informs the
 * operator. */
struct api_reason {
    const char *code;  /* "no_leader", "catching_up", … */
    struct slice text; /* a sentence for the operator, with advice if there is any */
    struct slice node; /* the node concerned; absent: the whole cluster */
};

struct api_health {
    bool serving;       /* true: status 200; false: status 503 */
    const char *status; /* "ok", "degraded", "unavailable" */
    const char *node;
    const char *role;
    const char *leader; /* NULL if no leader is known */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    const char *const *members; /* the members' names */
    size_t n_members;
    const char *version;
    uint64_t uptime_ms;
    int64_t certificate_expiry_s; /* Unix time; 0 is rendered as null */
    const struct api_reason *reasons;
    size_t n_reasons;
    const struct api_reason *notes;
    size_t n_notes;
};
void api_render_health(const struct api_health *health, struct api_answer *answer);
void api_render_live(struct api_answer *answer);

/* A cluster member, as the responding node sees it. */
struct api_node {
    const char *name;
    const char *role; /* "voter", "standby" or "spare" */
    const char *http;
    const char *raft;
    bool reachable;
    bool rolled_back;
    bool has_match_index; /* only the leader knows the match index */
    uint64_t match_index;
    const char *version; /* NULL is rendered as null */
    struct slice host;   /* the host that the node runs on; absent: unknown, or hidden from the client */
    bool is_rebooting;
};
struct api_cluster {
    const char *leader; /* NULL if no leader is known */
    uint64_t term;
    uint64_t commit_index;
    uint8_t id[16]; /* the cluster id, which only api_render_joining writes */
    const struct api_node *nodes;
    size_t n_nodes;
    const struct member_view *change; /* the membership change in progress; NULL: none */
    const char *token_role;           /* of the request's API token; NULL: it has none */
};
void api_render_cluster(const struct api_cluster *cluster, struct api_answer *answer);
/* Renders 202 for a request to join: the membership change is recorded, and the leader will carry it out. */
void api_render_joining(const struct outcome *outcome, const struct api_cluster *cluster, struct api_answer *answer);

/* The client side of `batond --join`. api_render_join writes the request body. api_parse_joined reads the new node's id
 * and the cluster id from the response, or returns false with the reason in `why`. */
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

/* Appends the sentence that explains a refused acquire, for the debug log and for plain-text responses. An example is
 * "schedule ID skipped — lock held by peer HOLDER". */
void api_render_skipped(struct slice schedule_id, const struct outcome *outcome, struct buffer *sentence);

/* Appends a log record as one JSON object. This is the `render` function of struct log if the log format is JSON. */
void api_render_log_json(const struct log_record *record, struct buffer *line);

/* The tables of error codes, routes and fields. Tests compare them with the OpenAPI file, and the metrics take their
 * labels from the first two. */
struct api_code_row {
    const char *code;
    unsigned status;
    const char *title;
};
const struct api_code_row *api_code_rows(size_t *n);
struct api_route_row {
    const char *method; /* a "GET" row also matches HEAD */
    const char *path;   /* with {placeholders} */
    enum api_route route;
    enum api_kind kind;
    const char *parameters; /* the names of the allowed query parameters, separated by spaces */
};
const struct api_route_row *api_route_rows(size_t *n);
/* A field of a route's body. */
struct api_field {
    const char *name;
    const char *type; /* "string", "integer", "boolean", "object" or "array"; or two of them, separated by a space */
    bool required;
    bool nullable;
    uint64_t min; /* bounds on a string's bytes, an integer's value or an array's items */
    uint64_t max;
    uint64_t otherwise; /* the default of an integer */
};
/* Describes the i-th field of the route's body in `field`. Returns false if there is no such field. */
bool api_field(enum api_route route, size_t i, struct api_field *field);
/* Like api_field, for the route's nested object or for the items of its array. */
bool api_item_field(enum api_route route, size_t i, struct api_field *field);
/* Returns the route pattern, such as "/locks/{schedule_id}", that the percent-encoded `path` matches with any method;
 * NULL if none does. */
const char *api_route_path(struct slice path);

#endif
