/* metrics: the counters and the functions that update them come first; the rest of the file renders each metric
 * family. */
#include "metrics/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "core/model/released_outcome.h"
#include "metrics/prometheus_text.h"

/* The values of the label `method`. Any HTTP method that is not listed counts as "other". */
#define METHODS 6u
static const char *const method_names[METHODS] = {"GET", "HEAD", "POST", "PUT", "DELETE", "other"};

/* The values of the label `result` of an acquire. If the lock table refuses the acquire, the value is normally the
 * outcome code (see `acquire_result`). OUTCOME_ONE counts those codes, so that the other results can follow them. */
#define OUTCOME_ONE(name, text) +1
enum acquire_result {
    ACQUIRE_GRANTED = OUTCOME_DONE,
    ACQUIRE_REPEATED = 0 OUTCOME_TABLE(OUTCOME_ONE), /* the first value after the codes of OUTCOME_TABLE */
    ACQUIRE_UNAVAILABLE,
    ACQUIRE_UNKNOWN,
    ACQUIRE_CANCELLED,
    ACQUIRE_RESULTS,
};

enum {
    PATHS = API_ROUTES + 1, /* the maximum number of route paths; index 0 is "none" */
    STATUSES = 24,          /* the maximum number of different HTTP statuses */
    STATUS_MAX = 599,
};

struct http_series {
    uint64_t answers[STATUSES];
    struct histogram durations;
};

struct http_place {
    uint8_t method;
    uint8_t path;
};

struct metrics {
    uint64_t acquires[ACQUIRE_RESULTS];
    uint64_t renewals;
    uint64_t releases;
    uint64_t revocations;
    uint64_t freed;
    uint64_t firings[FIRING_REASONS]; /* missed and failed firings; the reason implies which */
    uint64_t mismatches[MISMATCH_UNPLANNED + 1];
    int64_t backup_wall_ms; /* the last backup download; 0: none since startup */
    struct histogram turns;
    const char *paths[PATHS];
    uint8_t n_paths;
    unsigned statuses[STATUSES];
    size_t n_statuses;
    uint8_t status_places[STATUS_MAX + 1]; /* by HTTP status: its index in `statuses` plus 1; 0: unknown */
    uint8_t route_paths[API_ROUTES];       /* by route: its index in `paths` */
    struct http_series http[METHODS][PATHS];
};

/* ---- the label values for HTTP methods, routes and statuses ---- */

static uint8_t method_place(struct slice method)
{
    uint8_t at = 0;
    while (at < METHODS - 1 && !slice_equal(method, slice_of(method_names[at]))) {
        at++;
    }
    return at;
}

static uint8_t path_place(const struct metrics *metrics, const char *path)
{
    size_t at = 0;
    while (at < metrics->n_paths && strcmp(metrics->paths[at], path) != 0) {
        at++;
    }
    return (uint8_t)at;
}

static void metrics_add_routes(struct metrics *metrics)
{
    size_t n;
    const struct api_route_row *rows = api_route_rows(&n);
    metrics->paths[metrics->n_paths++] = "none";
    for (size_t i = 0; i < n; i++) {
        uint8_t path = path_place(metrics, rows[i].path);
        if (path == metrics->n_paths) {
            CHECK(metrics->n_paths < PATHS);
            metrics->paths[metrics->n_paths++] = rows[i].path;
        }
        metrics->route_paths[rows[i].route] = path;
    }
}

static void metrics_add_status(struct metrics *metrics, unsigned status)
{
    CHECK(status <= STATUS_MAX);
    if (metrics->status_places[status] == 0) {
        CHECK(metrics->n_statuses < STATUSES);
        metrics->statuses[metrics->n_statuses++] = status;
        metrics->status_places[status] = (uint8_t)metrics->n_statuses;
    }
}

struct metrics *metrics_open(void)
{
    struct metrics *metrics = calloc(1, sizeof *metrics);
    CHECK(metrics != nullptr);
    metrics_add_routes(metrics);
    metrics_add_status(metrics, 200);
    metrics_add_status(metrics, 201);
    metrics_add_status(metrics, 202);
    metrics_add_status(metrics, 308);
    size_t n;
    const struct api_code_row *rows = api_code_rows(&n);
    for (size_t i = 0; i < n; i++) {
        metrics_add_status(metrics, rows[i].status);
    }
    return metrics;
}

void metrics_close(struct metrics *metrics)
{
    free(metrics);
}

/* ---- counting ---- */

void metrics_count_answer(struct metrics *metrics, const struct metrics_answer *answer)
{
    struct http_place place = {.method = method_place(answer->method), .path = metrics->route_paths[answer->route]};
    if (answer->route == API_ROUTE_NONE) {
        const char *path = api_route_path(answer->path);
        place.path = path == nullptr ? 0 : path_place(metrics, path);
    }
    CHECK(answer->status <= STATUS_MAX && metrics->status_places[answer->status] > 0);
    struct http_series *series = &metrics->http[place.method][place.path];
    series->answers[metrics->status_places[answer->status] - 1]++;
    histogram_add(&series->durations, answer->took_ns);
}

static enum acquire_result acquire_result(enum operation_status status, const struct outcome *outcome)
{
    switch (status) {
    case OPERATION_APPLIED:
        break;
    case OPERATION_UNKNOWN:
        return ACQUIRE_UNKNOWN;
    case OPERATION_CANCELLED:
        return ACQUIRE_CANCELLED;
    default:
        return ACQUIRE_UNAVAILABLE;
    }
    if (outcome->code == OUTCOME_NOT_READY) {
        return ACQUIRE_UNAVAILABLE;
    }
    return outcome->code == OUTCOME_DONE && outcome->repeated ? ACQUIRE_REPEATED
                                                              : (enum acquire_result)released_code(outcome->code);
}

static uint64_t count_renewed(const struct outcome *batch)
{
    uint64_t n = 0;
    for (size_t i = 0; i < batch->n_results; i++) {
        n += batch->results[i].code == OUTCOME_DONE;
    }
    return n;
}

void metrics_count_operation(struct metrics *metrics, const struct command *command, enum operation_status status,
                             const struct outcome *outcome)
{
    bool took_effect = status == OPERATION_APPLIED && outcome->code == OUTCOME_DONE && !outcome->repeated;
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        metrics->acquires[acquire_result(status, outcome)]++;
        break;
    case COMMAND_RENEW:
        metrics->renewals += took_effect;
        break;
    case COMMAND_RENEW_BATCH:
        metrics->renewals += took_effect ? count_renewed(outcome) : 0;
        break;
    case COMMAND_RELEASE:
        metrics->releases += took_effect;
        break;
    default:
        break;
    }
}

void metrics_count_event(struct metrics *metrics, const struct event *event)
{
    if ((event->kind == EVENT_MISSED || event->kind == EVENT_FAILED) && !event->firing.view.is_result_unknown) {
        metrics->firings[event->firing.view.record.reason] += event->firing.view.record.count;
    } else if (event->kind == EVENT_MISMATCH) {
        metrics->mismatches[event->mismatch.kind]++;
    }
}

void metrics_count_revoked(struct metrics *metrics)
{
    metrics->revocations++;
}

void metrics_count_freed(struct metrics *metrics)
{
    metrics->freed++;
}

void metrics_count_backup(struct metrics *metrics, int64_t wall_ms)
{
    metrics->backup_wall_ms = wall_ms;
}

void metrics_count_turn(struct metrics *metrics, uint64_t wall_ns)
{
    histogram_add(&metrics->turns, wall_ns);
}

/* ---- rendering ---- */

/* Writes a counter that has one series and no labels. */
static void put_counter(struct buffer *text, const char *name, uint64_t value, const char *help)
{
    exposition_family(text, name, "counter", help);
    exposition_number(text, name, nullptr, value);
}

static void put_gauge(struct buffer *text, const char *name, uint64_t value, const char *help)
{
    exposition_family(text, name, "gauge", help);
    exposition_number(text, name, nullptr, value);
}

/* Writes an info metric: a gauge that is always 1, and carries its information in a label. */
static void put_info(struct buffer *text, const char *name, const char *label, const char *value, const char *help)
{
    struct labels labels;
    labels_clear(&labels);
    labels_add(&labels, label, value);
    exposition_family(text, name, "gauge", help);
    exposition_number(text, name, &labels, 1);
}

static void put_peers(struct buffer *text, const struct metrics_facts *facts)
{
    static const char name[] = "baton_raft_peer_last_contact_seconds";
    exposition_family(text, name, "gauge",
                      "Time since the last message from this member, or since startup if there was none.");
    for (size_t i = 0; i < facts->status->n_members; i++) {
        const struct replica_member_status *member = &facts->status->members[i];
        if (!member->is_self) {
            struct labels labels;
            labels_clear(&labels);
            labels_add(&labels, "peer", member->name);
            uint64_t ms = member->has_contact ? member->last_contact_ms : facts->uptime_ms;
            exposition_seconds(text, name, &labels, ms * 1000000u);
        }
    }
}

static void put_rolled_back(struct buffer *text, const struct replica_status *status)
{
    uint64_t n = 0;
    for (size_t i = 0; i < status->n_members; i++) {
        n += status->members[i].rolled_back;
    }
    put_gauge(text, "baton_raft_members_rolled_back", n,
              "Members that this node knows to have restarted with less data than they had stored.");
}

static void put_clock(struct buffer *text, const struct replica_status *status)
{
    static const char offset[] = "baton_clock_offset_seconds";
    put_gauge(text, "baton_clock_agreed", status->clock_is_agreed,
              "Whether this node knows a time of day on which the voters agree.");
    exposition_family(text, offset, "gauge", "How far this node's wall clock is ahead of the agreed time.");
    for (size_t i = 0; i < status->n_members; i++) {
        if (status->members[i].is_self) {
            exposition_signed_seconds(text, offset, nullptr, status->members[i].clock_offset_ms);
        }
    }
}

static void put_zones(struct buffer *text, const struct replica_status *status)
{
    uint64_t n = 0;
    for (size_t i = 0; i < status->n_members; i++) {
        n += status->members[i].differing_zone != nullptr;
    }
    put_gauge(text, "baton_timezone_mismatches", n,
              "Members whose rules for a time zone in use differ from this node's.");
}

static void put_raft(struct buffer *text, const struct metrics_facts *facts)
{
    const struct replica_status *status = facts->status;
    put_gauge(text, "baton_raft_has_leader", status->leader != nullptr, "Whether this node knows the current leader.");
    put_gauge(text, "baton_raft_is_leader", status->role == REPLICA_LEADER, "Whether this node is the leader.");
    put_gauge(text, "baton_raft_term", status->term, "The current Raft term.");
    put_gauge(text, "baton_raft_commit_index", status->commit_index,
              "Index of the last entry that this node knows to be committed.");
    put_gauge(text, "baton_raft_applied_index", status->applied_index, "Index of the last entry that was applied.");
    put_counter(text, "baton_raft_leader_changes_total", status->leader_changes, "Leader changes seen by this node.");
    put_rolled_back(text, status);
    put_clock(text, status);
    put_zones(text, status);
    put_gauge(text, "baton_rules_version", status->rules_version, "The cluster's feature version.");
    put_gauge(text, "baton_operations_queued", status->operations_queued,
              "Uncommitted operations submitted through this node.");
    put_counter(text, "baton_lock_expirations_total", status->expirations,
                "Locks that expired, counted on the leader.");
    if (status->n_members > 0) {
        put_peers(text, facts);
    }
}

static void put_voters(struct buffer *text, const struct replica_status *status)
{
    uint64_t voters = 0;
    uint64_t reachable = 0;
    for (size_t i = 0; i < status->n_members; i++) {
        if (strcmp(status->members[i].role, "voter") == 0) {
            voters++;
            reachable += status->members[i].reachable;
        }
    }
    put_gauge(text, "baton_raft_voters", voters, "Voting members of the cluster.");
    put_gauge(text, "baton_raft_voters_reachable", reachable,
              "Voters that the leader can reach, including itself. A majority is required.");
}

static void put_disk(struct buffer *text, const struct storage_figures *storage)
{
    static const char durations[] = "baton_disk_write_duration_seconds";
    put_info(text, "baton_disk_io_info", "mode", storage->log_mode, "How the write-ahead log is written: aio or pool.");
    put_gauge(text, "baton_disk_free_bytes", storage->free_bytes,
              "Space left for this process on the file system of the data directory.");
    put_gauge(text, "baton_disk_low", storage->space_low,
              "Whether disk space is low. New locks are rejected when it is exhausted.");
    put_gauge(text, "baton_disk_full", !storage->reserve_ok,
              "Whether the disk reserve is exhausted. While this node is leader, it rejects new locks.");
    put_gauge(text, "baton_disk_slow", storage->slow_write_ms > 0,
              "Whether writes to the log have taken more than 100 ms each for at least 2 s.");
    put_gauge(text, "baton_disk_log_bytes", storage->log_bytes_since_snapshot,
              "Bytes of the log written since the newest snapshot.");
    exposition_family(text, durations, "histogram",
                      "Latency of a write to the log, from submission until it is durable.");
    exposition_histogram(text, durations, nullptr, storage->write_durations);
}

/* False for the outcome codes that are never counted as the result of an acquire, and so get no series. */
static bool is_acquire_result(unsigned result)
{
    switch (result) {
    case OUTCOME_LOCK_LOST:
    case OUTCOME_NOT_FOUND:
    case OUTCOME_UNKNOWN_GROUP:
    case OUTCOME_GROUP_IN_USE:
    case OUTCOME_NOT_READY:
        return false;
    default:
        return true;
    }
}

static const char *acquire_result_name(unsigned result)
{
    switch (result) {
    case ACQUIRE_GRANTED:
        return "granted";
    case ACQUIRE_REPEATED:
        return "repeated";
    case ACQUIRE_UNAVAILABLE:
        return "unavailable";
    case ACQUIRE_UNKNOWN:
        return "unknown";
    case ACQUIRE_CANCELLED:
        return "cancelled";
    default:
        return outcome_code_name((enum outcome_code)result);
    }
}

static void put_locks(struct buffer *text, const struct metrics *metrics)
{
    static const char acquires[] = "baton_lock_acquire_total";
    exposition_family(text, acquires, "counter", "Acquire requests handled by this node, by outcome.");
    for (unsigned result = 0; result < ACQUIRE_RESULTS; result++) {
        if (is_acquire_result(result)) {
            struct labels labels;
            labels_clear(&labels);
            labels_add(&labels, "result", acquire_result_name(result));
            exposition_number(text, acquires, &labels, metrics->acquires[result]);
        }
    }
    put_counter(text, "baton_lock_renewals_total", metrics->renewals, "Locks renewed through this node.");
    put_counter(text, "baton_lock_releases_total", metrics->releases, "Locks released through this node.");
    put_counter(text, "baton_lock_revocations_total", metrics->revocations, "Locks revoked through this node.");
    put_counter(text, "baton_lock_forced_releases_total", metrics->freed,
                "Locks force-released through this node, whose jobs may still have been running.");
    exposition_family(text, "baton_last_backup_timestamp_seconds", "gauge",
                      "Unix time when a backup was last read from this node; 0 if none since startup.");
    exposition_seconds(text, "baton_last_backup_timestamp_seconds", nullptr,
                       (uint64_t)metrics->backup_wall_ms * 1000000u);
}

static void put_labelled(struct buffer *text, const char *name, const char *label, const char *value, uint64_t number)
{
    struct labels labels;
    labels_clear(&labels);
    labels_add(&labels, label, value);
    exposition_number(text, name, &labels, number);
}

static void put_reasons(struct buffer *text, const char *name, const struct metrics *metrics, bool failures)
{
    for (unsigned i = FIRING_REASON_NONE + 1; i < FIRING_REASONS; i++) {
        enum firing_reason reason = (enum firing_reason)i;
        if (firing_reason_is_failure(reason) == failures) {
            put_labelled(text, name, "reason", firing_reason_name(reason), metrics->firings[reason]);
        }
    }
}

static void put_firings(struct buffer *text, const struct metrics *metrics)
{
    static const char missed[] = "baton_firings_missed_total";
    static const char failed[] = "baton_firings_failed_total";
    static const char mismatches[] = "baton_timetable_mismatches_total";
    exposition_family(text, missed, "counter", "Firings that never started, counted on the leader.");
    put_reasons(text, missed, metrics, false);
    exposition_family(text, failed, "counter", "Firings whose last attempt failed, counted on the leader.");
    put_reasons(text, failed, metrics, true);
    exposition_family(
        text, mismatches, "counter",
        "Conflicting timetable declarations and occurrences outside the timetable, counted on the leader.");
    for (unsigned kind = 0; kind <= MISMATCH_UNPLANNED; kind++) {
        put_labelled(text, mismatches, "kind", api_mismatch_name((enum mismatch_kind)kind), metrics->mismatches[kind]);
    }
}

static void put_table(struct buffer *text, const struct lock_table_counts *counts)
{
    put_gauge(text, "baton_locks_held", counts->held, "Locks that are held, those being revoked included.");
    put_gauge(text, "baton_schedules", counts->schedules, "Schedules in the replicated state.");
    put_gauge(text, "baton_policies", counts->policies, "Schedules that have a policy.");
    put_gauge(text, "baton_timetables", counts->timetables, "Schedules that have a timetable.");
    put_gauge(text, "baton_groups", counts->groups, "Concurrency groups.");
    put_gauge(text, "baton_freezes", counts->freezes, "Active freezes.");
}

static void put_freezes(struct buffer *text, const struct metrics_facts *facts)
{
    static const char name[] = "baton_freeze_created_timestamp_seconds";
    exposition_family(text, name, "gauge", "Unix time when each active freeze was set.");
    for (size_t i = 0; i < facts->n_freezes; i++) {
        struct labels labels;
        labels_clear(&labels);
        labels_add_slice(&labels, "scope", facts->freezes[i].scope);
        exposition_seconds(text, name, &labels, (uint64_t)facts->freezes[i].created_wall_ms * 1000000u);
    }
}

static void put_reboots(struct buffer *text, const struct fleetlock_stats *fleetlock_stats)
{
    static const char oldest[] = "baton_reboot_lock_oldest_timestamp_seconds";
    put_gauge(text, "baton_reboot_locks", fleetlock_stats->held,
              "Non-expiring locks, held by rebooting machines (FleetLock).");
    exposition_family(text, oldest, "gauge", "Unix time when the oldest non-expiring lock was granted.");
    if (fleetlock_stats->held > 0 && fleetlock_stats->oldest_wall_ms >= 0) {
        exposition_seconds(text, oldest, nullptr, (uint64_t)fleetlock_stats->oldest_wall_ms * 1000000u);
    }
}

static void put_events(struct buffer *text, const struct subscribers *subscribers)
{
    static const char name[] = "baton_events_total";
    exposition_family(text, name, "counter",
                      "Lock and policy events applied since this node started, under any leader.");
    for (unsigned kind = 0; kind < EVENT_KINDS; kind++) {
        put_labelled(text, name, "kind", api_event_type_name(kind),
                     subscribers_events(subscribers, (enum event_kind)kind));
    }
}

/* Writes the metrics about the whole cluster, which only the leader reports. */
static void put_cluster(struct buffer *text, const struct metrics_facts *facts)
{
    put_voters(text, facts->status);
    put_gauge(text, "baton_waiting_requests", facts->status->waiters, "Requests waiting for a lock, across all nodes.");
    put_table(text, facts->counts);
    put_freezes(text, facts);
    put_reboots(text, &facts->fleetlock_stats);
    put_events(text, facts->subscribers);
    schedule_metrics_render(facts->schedules, facts->n_families_rendered, facts->counts, text);
}

static void labels_set_http(struct labels *labels, const struct metrics *metrics, struct http_place place)
{
    labels_clear(labels);
    labels_add(labels, "method", method_names[place.method]);
    labels_add(labels, "route", metrics->paths[place.path]);
}

static void put_http_answers(struct buffer *text, const struct metrics *metrics, struct http_place place)
{
    const struct http_series *series = &metrics->http[place.method][place.path];
    for (size_t i = 0; i < metrics->n_statuses; i++) {
        if (series->answers[i] > 0) {
            struct labels labels;
            char code[8];
            labels_set_http(&labels, metrics, place);
            (void)snprintf(code, sizeof code, "%u", metrics->statuses[i]);
            labels_add(&labels, "code", code);
            exposition_number(text, "baton_http_requests_total", &labels, series->answers[i]);
        }
    }
}

static void put_http_durations(struct buffer *text, const struct metrics *metrics, struct http_place place)
{
    const struct histogram *durations = &metrics->http[place.method][place.path].durations;
    if (histogram_count(durations) > 0) {
        struct labels labels;
        labels_set_http(&labels, metrics, place);
        exposition_histogram(text, "baton_http_request_duration_seconds", &labels, durations);
    }
}

static void put_http_each(struct buffer *text, const struct metrics *metrics,
                          void (*put)(struct buffer *, const struct metrics *, struct http_place))
{
    for (uint8_t path = 0; path < metrics->n_paths; path++) {
        for (uint8_t method = 0; method < METHODS; method++) {
            put(text, metrics, (struct http_place){.method = method, .path = path});
        }
    }
}

static void put_http(struct buffer *text, const struct metrics *metrics, const struct metrics_facts *facts)
{
    exposition_family(text, "baton_http_requests_total", "counter", "Completed HTTP requests.");
    put_http_each(text, metrics, put_http_answers);
    exposition_family(text, "baton_http_request_duration_seconds", "histogram",
                      "Time from receiving a complete request to sending its response.");
    put_http_each(text, metrics, put_http_durations);
    put_gauge(text, "baton_http_connections", facts->connections, "Open client connections.");
    put_gauge(text, "baton_http_long_requests", facts->long_requests,
              "Waiters, event streams and backups that occupy a connection.");
    put_gauge(text, "baton_http_long_requests_limit", facts->long_requests_limit,
              "Connections outside the reserve; further long requests get 503.");
    put_counter(text, "baton_http_evictions_total", facts->evictions,
                "Idle or slow connections closed to make room for new ones.");
    put_gauge(text, "baton_requests_in_flight", facts->requests_in_flight,
              "In-flight requests, and undelivered grants that are being released.");
    put_gauge(text, "baton_event_readers", subscribers_count(facts->subscribers),
              "Clients connected to this node's event stream.");
    if (facts->certificate_expiry_s > 0) {
        put_gauge(text, "baton_tls_certificate_expiry_timestamp_seconds", (uint64_t)facts->certificate_expiry_s,
                  "Unix time when this node's certificate expires.");
    }
}

static void put_process(struct buffer *text, const struct process_figures *process)
{
    static const char cpu[] = "process_cpu_seconds_total";
    static const char start[] = "process_start_time_seconds";
    exposition_family(text, cpu, "counter", "CPU time of this process, in user and kernel mode.");
    exposition_seconds(text, cpu, nullptr, process->cpu_ns);
    put_gauge(text, "process_resident_memory_bytes", process->resident_bytes, "Resident memory size.");
    put_gauge(text, "process_virtual_memory_bytes", process->virtual_bytes, "Virtual memory size.");
    put_gauge(text, "process_open_fds", process->open_files, "Open file descriptors.");
    put_gauge(text, "process_max_fds", process->max_files, "Maximum number of open file descriptors.");
    exposition_family(text, start, "gauge", "Unix time when this process started.");
    exposition_seconds(text, start, nullptr, (uint64_t)process->started_wall_ms * 1000000u);
}

void metrics_render(const struct metrics *metrics, const struct metrics_facts *facts, struct api_answer *answer)
{
    static const struct replica_status closed = {.role = REPLICA_STARTING};
    struct metrics_facts known = *facts;
    known.status = facts->status == nullptr ? &closed : facts->status;
    struct buffer *text = &answer->body;
    answer->status = 200;
    answer->content_type = EXPOSITION_CONTENT_TYPE;
    put_info(text, "baton_build_info", "version", BATON_VERSION, "The version of this program.");
    put_raft(text, &known);
    put_disk(text, facts->storage);
    put_locks(text, metrics);
    put_firings(text, metrics);
    put_http(text, metrics, facts);
    exposition_family(text, "baton_loop_stall_seconds", "histogram",
                      "Duration of an event-loop iteration, during which this node handles nothing else.");
    exposition_histogram(text, "baton_loop_stall_seconds", nullptr, &metrics->turns);
    put_counter(text, "baton_log_lines_dropped_total", facts->log_lines_dropped,
                "Log lines dropped because standard error was blocked.");
    put_process(text, facts->process);
    if (facts->counts != nullptr) {
        put_gauge(text, "baton_state_bytes", facts->counts->state_bytes,
                  "Size of this node's copy of the replicated state, as counted toward its limit.");
    }
    if (facts->counts != nullptr && known.status->role == REPLICA_LEADER) {
        put_cluster(text, &known);
    }
}
