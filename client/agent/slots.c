/* Enforces `limit`, which caps how many commands of a set of jobs run at once on this host. A command occupies one of
 * the limit's slots from its grant to its end.
 *
 * A lock request that gets an immediate response reserves a slot, so that this host wins no more locks than it can use.
 * The exception is a request that only reports that this host declines to run the firing. A request that waits in the
 * service's queue reserves none either. It is cancelled when the limit fills up, and a grant that arrives while the
 * limit is full is returned. */
#include <stdlib.h>
#include <string.h>

#include "agent/agent.h"

/* Returns the firing's limit, or NULL. The current configuration applies, even to a command that is already running. */
static const struct config_limit *limit_of(const struct pending *pending)
{
    const struct config_job *job = pending->job_state->job != nullptr ? pending->job_state->job : pending->job;
    return job != nullptr ? job->limit : nullptr;
}

bool slots_concern(const struct pending *pending)
{
    return limit_of(pending) != nullptr;
}

static bool is_same_limit(const struct config_limit *limit, const struct config_limit *other)
{
    return other != nullptr && strcmp(limit->name, other->name) == 0;
}

static int64_t count_free(const struct agent *agent, const struct config_limit *limit)
{
    int64_t count = (int64_t)limit->slots - survivors_count(agent, limit->name);
    for (const struct pending *pending = agent->children; pending != nullptr; pending = pending->child.next) {
        count -= pending->firing.state != FIRING_ENDING && is_same_limit(limit, limit_of(pending));
    }
    return count;
}

bool slots_admit(const struct agent *agent, const struct pending *pending)
{
    const struct config_limit *limit = limit_of(pending);
    return limit == nullptr || count_free(agent, limit) > 0;
}

/* Sorts firings by the name of their limit, and within a limit by priority: the oldest firing comes first, and among
 * equally old ones, the job that has gone longest without a run. */
static int compare_claims(const void *left, const void *right)
{
    const struct pending *a = *(struct pending *const *)left;
    const struct pending *b = *(struct pending *const *)right;
    int64_t order = strcmp(limit_of(a)->name, limit_of(b)->name);
    order = order != 0 ? order : a->firing.planned_ms - b->firing.planned_ms;
    order = order != 0 ? order : a->job_state->last_end_s - b->job_state->last_end_s;
    return (order > 0) - (order < 0);
}

/* Whether the firing has reserved a slot, normally by sending a lock request. A firing that had to wait for a slot also
 * has a reservation while its checks run. Otherwise jobs without checks would always take the slot first. */
static bool has_reservation(const struct pending *pending)
{
    const struct firing *firing = &pending->firing;
    if (firing->state == FIRING_ASKING || firing->state == FIRING_QUEUED) {
        return pending->request.item.wait_ms == 0 && firing->decline.reason == DECLINE_NONE;
    }
    return firing->state == FIRING_CHECKING && firing_awaits_slot(firing);
}

/* Sets `slot` in each of `claims`, which are the firings of one limit in order of priority. */
static void assign(const struct agent *agent, struct pending *const *claims, size_t count)
{
    int64_t unused = count_free(agent, limit_of(claims[0]));
    int64_t unreserved = unused;
    for (size_t i = 0; i < count; i++) {
        unreserved -= has_reservation(claims[i]);
    }
    for (size_t i = 0; i < count; i++) {
        bool is_due = pending_is_due(claims[i], &agent->now);
        claims[i]->slot = unused <= 0 ? SLOT_BUSY : is_due && unreserved-- > 0 ? SLOT_FREE : SLOT_RESERVED;
    }
}

/* Resets every firing's `slot`, and returns the number of firings that have a limit. Stores those in `claims` unless it
 * is NULL. */
static size_t list_claims(const struct agent *agent, struct pending **claims)
{
    size_t count = 0;
    for (int i = visits_next(&agent->visits, 0); i < agent->job_state_count; i = visits_next(&agent->visits, i + 1)) {
        for (struct pending *pending = agent->job_states[i]->pendings; pending != nullptr; pending = pending->next) {
            bool is_limited = slots_concern(pending);
            pending->slot = is_limited ? SLOT_RESERVED : SLOT_FREE;
            if (is_limited && claims != nullptr) {
                claims[count] = pending;
            }
            count += is_limited;
        }
    }
    return count;
}

void slots_assign(struct agent *agent)
{
    size_t count = list_claims(agent, nullptr);
    struct pending **claims = count > 0 ? calloc(count, sizeof(struct pending *)) : nullptr;
    if (claims == nullptr) {
        return;
    }
    count = list_claims(agent, claims);
    qsort((void *)claims, count, sizeof(struct pending *), compare_claims);
    for (size_t first = 0, end = 1; first < count; first = end++) {
        while (end < count && is_same_limit(limit_of(claims[first]), limit_of(claims[end]))) {
            end++;
        }
        assign(agent, claims + first, end - first);
    }
    free((void *)claims);
}
