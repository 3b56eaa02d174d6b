/* Decides whether an acknowledgement still covers a job's problems, and collects the causes that a new one stores.
 *
 * An acknowledgement stores hashes of pairs of a cause and a host. It holds as long as every pair that the job
 * currently has is among them. A job's status shows only one cause, so this file searches for each kind of cause
 * separately, whatever the job's state. Each failure after the acknowledgement must be covered too, even if it is not
 * the newest problem.
 *
 * A success ends an acknowledgement that was given without a duration. In a rolling job, that applies to each host
 * separately.
 *
 * A job that is not rolling moves between its hosts. So a new acknowledgement stores its failure for each host that has
 * failed in the same way since the last success, and also stores the earlier attempts of the failed firing. */
#include <stdio.h>

#include "base/checksum.h"
#include "core/status/parts.h"
#include "core/store/actions.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"

/* Returns the name under which the cause in `status` is hashed. Acknowledgements store the hashes, so the names must
 * not change. A halt has the name of the failure that caused it, so an acknowledgement still matches after the halt
 * ends. */
static const char *cause_name(const struct job_status *status)
{
    switch (status->cause.kind) {
    case CAUSE_NO_HOST:
        return "no_host";
    case CAUSE_HOST_DOWN:
    case CAUSE_PARTICIPANT_DOWN:
        return "host_down";
    case CAUSE_OVERRUN:
        return "overrun 0"; /* the name that `search_add_lock` gives a host's first overrun */
    case CAUSE_OVERDUE:
        return "overdue";
    default:
        return firing_reason_name(status->history.problem.view.record.reason);
    }
}

static bool hashes_contain(struct slice hashes, const uint8_t *hash)
{
    for (size_t at = 0; at < hashes.len; at += ACK_CAUSE_BYTES) {
        if (memcmp(hashes.base + at, hash, ACK_CAUSE_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

static void cause_hash(const char *cause, struct slice holder, uint8_t hash[ACK_CAUSE_BYTES])
{
    const struct slice name = slice_of(cause);
    const struct slice host = slice_is_present(holder) ? holder : slice_of("");
    bytes_put_u64(hash, checksum_64(name.base, name.len) * 31 + checksum_64(host.base, host.len));
}

bool causes_cover_absence(struct slice hashes, struct slice host)
{
    uint8_t down[ACK_CAUSE_BYTES];
    uint8_t absent[ACK_CAUSE_BYTES];
    cause_hash("host_down", host, down);
    cause_hash("no_host", host, absent);
    return hashes_contain(hashes, down) || hashes_contain(hashes, absent);
}

static void causes_add(struct job_causes *causes, const char *cause, struct slice holder, uint64_t success_ms)
{
    uint8_t hash[ACK_CAUSE_BYTES];
    cause_hash(cause, holder, hash);
    causes->success_ms = success_ms > causes->success_ms ? success_ms : causes->success_ms;
    if (causes->has_more ||
        hashes_contain((struct slice){.base = causes->hashes[0], .len = causes->n * ACK_CAUSE_BYTES}, hash)) {
        return;
    }
    causes->has_more = causes->n == LIMIT_ACK_CAUSES;
    if (!causes->has_more) {
        memcpy(causes->hashes[causes->n++], hash, sizeof hash);
    }
}

/* ---- the causes of the schedule in the draft ---- */

struct cause_search {
    struct job_causes *causes;
    const struct lock_table *table;
    uint64_t success_ms;
    /* The reason of the newest problem. NONE in a rolling job, and if `problem_is_cause` rejects the problem. */
    enum firing_reason reason;
    struct slice occurrence;        /* the occurrence of the newest problem's run; may be absent */
    const struct table_action *ack; /* NULL: the job has none */
    size_t n_overruns;
    struct slice overrunning[LIMIT_SLOTS];
};

/* Adds the cause for a stuck lock. A host's overruns are numbered, so that acknowledging one does not cover a second
 * overrun of the same host in another slot. */
static void search_add_lock(void *arg, int64_t since_wall_ms, struct job_cause cause)
{
    struct cause_search *search = arg;
    char name[32] = "host_down";
    (void)since_wall_ms;
    if (cause.kind == CAUSE_OVERRUN) {
        size_t n_earlier = 0;
        for (size_t i = 0; i < search->n_overruns; i++) {
            n_earlier += slice_equal(search->overrunning[i], cause.holder) ? 1 : 0;
        }
        CHECK(search->n_overruns < LIMIT_SLOTS);
        search->overrunning[search->n_overruns++] = cause.holder;
        (void)snprintf(name, sizeof name, "overrun %zu", n_earlier);
    }
    causes_add(search->causes, name, cause.holder, search->success_ms);
}

static void search_add_absent_host(void *arg, struct slice host)
{
    struct cause_search *search = arg;
    if (drains_find(search->table, host) == nullptr) {
        causes_add(search->causes, "no_host", host, 0);
    }
}

/* Adds `failure`, a failure since the last success, to the causes of a new acknowledgement. It is added only if it has
 * the same reason as the newest problem, or is an attempt of the same firing. */
static void search_add_failure(void *arg, const struct firing_image *failure, const struct run_image *run)
{
    struct cause_search *search = arg;
    if (failure->reason == search->reason ||
        (run != nullptr && run_counts(run) && run_has_occurrence(run, search->occurrence))) {
        causes_add(search->causes, firing_reason_name(failure->reason), failure->holder, search->success_ms);
    }
}

/* Sets `has_new_failure` if `failure` came after the stored acknowledgement, and is not covered by it. If a host's
 * absence was acknowledged, the loss of that host's lock is covered too. A failed start is harmless while another host
 * runs the job, so it counts only if the newest problem is a failed start as well. */
static void search_check_failure(void *arg, const struct firing_image *failure, const struct run_image *run)
{
    struct cause_search *search = arg;
    const struct action_image *ack = &search->ack->image;
    bool is_new = run != nullptr ? run->ended_ms > ack->at_ms : failure->ended_wall_ms > ack->wall_ms;
    if (!is_new || (!firing_reason_is_failure(failure->reason) && failure->reason != search->reason)) {
        return;
    }
    uint8_t hash[ACK_CAUSE_BYTES];
    cause_hash(firing_reason_name(failure->reason), failure->holder, hash);
    bool is_covered = hashes_contain(ack->causes, hash) || (failure->reason == FIRING_REASON_HOLDER_LOST &&
                                                            causes_cover_absence(ack->causes, failure->holder));
    search->causes->has_new_failure |= !is_covered;
}

/* Whether the newest problem, whose reason is `reason`, needs an acknowledgement of its own. It needs none if it merely
 * follows from another cause: a miss or a lost lock while the host is absent, or a turn that was missed because of
 * another host or an admin. */
static bool problem_is_cause(const struct derivation *derivation, enum firing_reason reason, bool is_absent)
{
    if (is_absent) {
        return firing_reason_is_failure(reason) && reason != FIRING_REASON_HOLDER_LOST;
    }
    return !derivation->is_part || reason_blame(reason) != BLAME_OTHERS;
}

/* Adds the causes of the schedule in the draft. `own` is its status from `job_derive_own_state`, and `state` is the
 * state of the whole job. `counts` is false for a part whose own problems are ignored, such as a drained one. Even
 * then, the part's undrained hosts are added as absent if `state` is `no_host`. */
static void causes_add_schedule(struct job_causes *causes, struct derivation *derivation, const struct job_status *own,
                                enum job_state state, bool counts)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    const struct firing_image *problem = &own->history.problem.view.record;
    struct cause_search search = {.causes = causes,
                                  .table = table,
                                  .ack = acks_find(table, schedule_job(image)),
                                  .success_ms = image->has_success ? image->last_success_ms : 0};
    if (state == JOB_NO_HOST) {
        job_visit_hosts(table, image->id, search_add_absent_host, &search);
    }
    if (!counts) {
        return;
    }
    job_visit_stuck(derivation, &own->history, search_add_lock, &search);
    bool is_down = participant_absence_wall_ms(derivation) != 0;
    if (is_down) {
        causes_add(causes, "host_down", part_host(table), search.success_ms);
    }
    if (image->rolling.halt.token != 0) {
        causes_add(causes, firing_reason_name(problem->reason), image->rolling.halt.holder, search.success_ms);
    }
    if (own->history.n_problems > 0 && problem_is_cause(derivation, problem->reason, is_down || state == JOB_NO_HOST)) {
        const struct run_image *run = schedule_image_find_run(image, problem->token);
        causes_add(causes, firing_reason_name(problem->reason), problem->holder, search.success_ms);
        search.reason = derivation->is_part ? FIRING_REASON_NONE : problem->reason;
        search.occurrence = run != nullptr ? run->occurrence : slice_of(nullptr);
    }
    if (causes->is_for_new_ack) {
        job_visit_failures(&derivation->table->draft, &own->history, search_add_failure, &search);
    } else if (search.ack != nullptr) {
        job_visit_failures(&derivation->table->draft, &own->history, search_check_failure, &search);
    }
    if (own->double_runs.kind != CAUSE_NONE) { /* neither a success nor a new host name ends the acknowledgement */
        causes_add(causes, own->double_runs.kind == CAUSE_SIDES ? "timetable_outdated" : "runs_twice",
                   slice_of(nullptr), 0);
    }
    if (own->is_policy_overdue) {
        causes_add(causes, "overdue", schedule_has_job(image) ? part_host(table) : slice_of(nullptr),
                   search.success_ms);
    }
}

/* Adds the causes of the part in the draft to the summary of its rolling job. Called in the summary's second walk. */
void summary_add_causes(struct job_summary *summary, struct derivation *derivation)
{
    const struct lock_table *table = derivation->table;
    const struct schedule_image *image = &table->draft.image;
    struct job_status own;
    unsigned flags = part_derive(derivation, &own);
    if (!schedule_has_job(image) && tally_is_overdue_by_policy(&summary->tally, derivation)) {
        causes_add(&summary->causes, "overdue", slice_of(nullptr), summary->success_ms);
    }
    if (flags == 0) {
        return;
    }
    const struct part part = {image->id, part_host(table), own.state, flags};
    struct part_tally alone = {0};
    enum precedence precedence = tally_add(&alone, table, &part);
    enum job_state state = tally_state(&summary->tally);
    bool gives_state = precedence == summary->tally.precedence && state != JOB_PAUSED && state != JOB_NO_HOST;
    causes_add_schedule(&summary->causes, derivation, &own, state, precedence == PRECEDENCE_COUNTED || gives_state);
    /* A host that skips the job is not overdue while another host is on time, so PART_ON_TIME is taken from the whole
     * job. */
    if (flags_are_overdue(alone.flags | (summary->tally.flags & PART_ON_TIME))) {
        causes_add(&summary->causes, "overdue", part.host, image->has_success ? image->last_success_ms : 0);
    }
}

/* ---- the job ---- */

void job_summary_prepare_ack(struct job_summary *summary)
{
    summary->wants_causes = true;
    summary->causes.is_for_new_ack = true;
}

void status_job_causes(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                       const struct job_status *status, struct job_causes *causes)
{
    CHECK(summary->wants_causes);
    *causes = summary->causes;
    if (!summary->is_rolling) {
        struct derivation derivation = {.table = table, .now = now};
        struct job_status own;
        (void)table_open_draft(table, status->id);
        (void)job_derive_own_state(&derivation, &own);
        causes_add_schedule(causes, &derivation, &own, status->state, true);
        if (status->overdue.since_wall_ms != 0) {
            causes_add(causes, "overdue", slice_of(nullptr), status->success_ms);
        }
    }
    if (causes->n == 0 || status->state == JOB_NO_HOST) {
        causes_add(causes, cause_name(status), status->cause.holder,
                   status->state == JOB_NO_HOST ? status->success_ms : summary->worst_success_ms);
    }
}

const struct action_image *job_find_ack(const struct derivation *derivation, const struct job_summary *summary,
                                        const struct job_status *status)
{
    const struct table_action *stored =
        summary->wants_causes && state_is_problem(status->state) ? acks_find(derivation->table, status->id) : nullptr;
    if (stored == nullptr || derivation->now.now_ms >= ack_end_ms(derivation->table, &stored->image)) {
        return nullptr;
    }
    const struct action_image *ack = &stored->image;
    struct job_causes causes;
    status_job_causes(derivation->table, summary, derivation->now, status, &causes);
    bool is_ended_by_success = ack->ttl_ms == 0 && causes.success_ms > ack->at_ms;
    bool holds = !causes.has_more && !causes.has_new_failure && !is_ended_by_success;
    for (size_t i = 0; holds && i < causes.n; i++) {
        holds = hashes_contain(ack->causes, causes.hashes[i]);
    }
    return holds ? ack : nullptr;
}

struct slice status_next_acknowledged(const struct lock_table *table, struct slice after, struct status_time now)
{
    struct ordered_cursor at =
        ordered_seek(&table->fleet.acks, &(struct action_image){.number = 1, .kind = ACTION_ACK, .subject = after});
    for (const struct table_action *ack; (ack = actions_next(&at)) != nullptr;) {
        if (now.now_ms < ack_end_ms(table, &ack->image)) {
            return ack->image.subject;
        }
    }
    return slice_of(nullptr);
}
