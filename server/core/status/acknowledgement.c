/* An acknowledgement holds while every cause of the job's problem, with its host, is one that it has stored. Unless it has a period,
 * a success ends it; in a rolling job that is so for each host by itself. */
#include "base/checksum.h"
#include "core/status/derive.h"
#include "core/store/actions.h"
#include "core/store/fleet.h"

static bool state_is_problem(enum job_state state)
{
    return (JOB_STATE_BIT(state) & JOB_STATES_PROBLEM) != 0;
}

/* Stored hashes are made of these names, so they must not change. The end of a halt leaves its cause the same. */
static const char *cause_name(const struct job_status *status)
{
    switch (status->cause.kind) {
    case CAUSE_NO_HOST:
        return "no_host";
    case CAUSE_HOST_DOWN:
    case CAUSE_MEMBER_DOWN:
        return "host_down";
    case CAUSE_OVERRUN:
        return "overrun";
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

/* The state `stuck` hides the last problem. That of an absent host is left out, since its misses have no other cause. */
static void causes_add_hidden_problem(struct job_causes *causes, const struct job_status *status, uint64_t success_ms)
{
    const struct firing_image *record = &status->history.problem.view.record;
    if (status->state == JOB_STUCK && status->history.n_problems > 0) {
        causes_add(causes, firing_reason_name(record->reason), record->holder, success_ms);
    }
}

/* A host that misses its turn because of another one adds no cause. */
void causes_add_part(struct job_causes *causes, const struct lock_table *table, const struct job_status *status,
                     const struct part *part, enum standing standing)
{
    const struct schedule_image *image = &table->draft.image;
    uint64_t success_ms = image->has_success ? image->last_success_ms : 0;
    if (standing == STANDING_COUNTED && state_is_problem(status->state)) {
        if (status->cause.kind != CAUSE_LAST_PROBLEM || reason_blame(status->history.problem.view.record.reason) > 0) {
            causes_add(causes, cause_name(status), status->cause.holder, success_ms);
        }
        causes_add_hidden_problem(causes, status, success_ms);
        if (job_holder_down_wall_ms(table, part->id, part->host) != 0) {
            causes_add(causes, "host_down", part->host, success_ms);
        }
    }
    if ((part->marks & PART_OVERDUE) != 0 && drains_find(table, part->host) == NULL) {
        causes_add(causes, "overdue", part->host, success_ms);
    }
}

static void causes_add_absent_host(void *arg, struct slice host)
{
    causes_add(arg, "no_host", host, 0);
}

void status_job_causes(const struct lock_table *table, const struct job_summary *summary,
                       const struct job_status *status, struct job_causes *causes)
{
    *causes = summary->causes;
    if (causes->n == 0 || status->state == JOB_NO_HOST) {
        causes_add(causes, cause_name(status), status->cause.holder, status->success_ms);
    }
    if (status->state == JOB_NO_HOST) {
        job_visit_hosts(table, status->id, causes_add_absent_host, causes);
    }
    if (summary->is_rolling) {
        return;
    }
    causes_add_hidden_problem(causes, status, status->success_ms);
    if (status->is_policy_overdue || status->overdue.since_wall_ms != 0) {
        causes_add(causes, "overdue", slice_of(NULL), status->success_ms);
    }
}

const struct action_image *job_find_ack(const struct derivation *derivation, const struct job_summary *summary,
                                        const struct job_status *status)
{
    const struct table_action *stored =
        state_is_problem(status->state) ? acks_find(derivation->table, status->id) : NULL;
    if (stored == NULL || derivation->now.now_ms >= ack_deadline_ms(&stored->image)) {
        return NULL;
    }
    const struct action_image *ack = &stored->image;
    struct job_causes causes;
    status_job_causes(derivation->table, summary, status, &causes);
    bool holds = !causes.has_more && (ack->ttl_ms != 0 || causes.success_ms <= ack->at_ms);
    for (size_t i = 0; holds && i < causes.n; i++) {
        holds = hashes_contain(ack->causes, causes.hashes[i]);
    }
    return holds ? ack : NULL;
}

struct slice status_next_acknowledged(const struct lock_table *table, struct slice after, struct status_time now)
{
    struct ordered_cursor at =
        ordered_seek(&table->fleet.acks, &(struct action_image){.number = 1, .kind = ACTION_ACK, .subject = after});
    for (const struct table_action *ack; (ack = actions_next(&at)) != NULL;) {
        if (now.now_ms < ack_deadline_ms(&ack->image)) {
            return ack->image.subject;
        }
    }
    return slice_of(NULL);
}
