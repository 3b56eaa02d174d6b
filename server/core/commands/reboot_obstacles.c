/* Finds the obstacles that a host must wait for before it reboots. The table's open draft is the participant that asks
 * for the reboot. */
#include "core/commands/phase.h"
#include "core/hosts.h"
#include "core/model/feature_version.h"
#include "core/model/ledger.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/index.h"
#include "core/store/job.h"
#include "core/store/planned_pauses.h"
#include "core/store/slab.h"

static const struct reboot_obstacle no_obstacle = {.kind = REBOOT_AWAITS_NOTHING};

/* ---- other jobs of the host ---- */

/* True if a reboot has to wait for this grant. It doesn't wait for a grant that is itself about to reboot, or for a
 * lock without a deadline, which its holder may keep forever. */
static bool grant_is_running_job(const struct grant_image *grant)
{
    return grant->phase != PHASE_WAITING_TO_REBOOT && grant->phase != PHASE_REBOOTING &&
           grant->deadline_ms != SCHEDULE_NEVER_MS;
}

struct reboot_obstacle reboot_find_job(struct lock_table *table, const struct grant_image *grant, uint64_t token_limit)
{
    const struct slice host = draft_find_run(&table->draft, grant->token)->holder;
    struct schedule_draft *other = &table->other;
    struct table_cursor at;
    table_seek_held_by(table, host, slice_of(""), &at);
    for (const struct table_handle *handle; (handle = table_next(&at)) != nullptr;) {
        schedule_unpack(table_schedule(table, handle), other);
        for (size_t i = 0; i < other->image.n_grants && !schedule_is_notifier(table, &other->image); i++) {
            uint64_t token = other->grants[i].token;
            if (token != grant->token && token < token_limit && grant_is_running_job(&other->grants[i]) &&
                slice_equal(draft_find_run(other, token)->holder, host)) {
                return (struct reboot_obstacle){REBOOT_AWAITS_JOB, other->image.id};
            }
        }
    }
    return no_obstacle;
}

/* ---- other hosts of the job ---- */

bool reboot_lacks_slot(const struct lock_table *table, struct group_view *reboots)
{
    const struct schedule_image *image = &table->draft.image;
    const struct slice job = image->rolling.constraints.job;
    const struct constraints in_force = job_constraints(table, job, &image->rolling.constraints);
    *reboots = (struct group_view){.name = job,
                                   .slots = job_parallel(table, &in_force),
                                   .held = pool_count(table, pool_of(POOL_REBOOTING, job), 0),
                                   .schedules = pool_count(table, pool_of(POOL_PARTICIPANT, job), 0)};
    return reboots->held >= reboots->slots && !host_is_rebooting(table, participant_host(image->id, job));
}

/* ---- the cluster's majority ---- */

/* True if the host is in PHASE_REBOOTING. Unlike host_is_rebooting, this is false in PHASE_VERIFYING, when the host is
 * already back. */
static bool host_may_go_down(const struct lock_table *table, struct slice host)
{
    struct pool_cursor at = pool_seek(table, pool_of(POOL_HOST_REBOOT, host), 0);
    for (const struct pool_mark *mark; (mark = pool_next(&at)) != nullptr;) {
        if (mark->entry->phase == PHASE_REBOOTING) {
            return true;
        }
    }
    return false;
}

struct voter_tally {
    size_t count;
    struct slice last;
};

/* The cluster's voters that do not run on the host that wants to reboot. */
struct other_voters {
    struct voter_tally staying;
    struct voter_tally rebooting;
    struct voter_tally missing;
};

/* How to decide which hosts a node runs on. Containers have the boot id of their machine, so several hosts can share a
 * node's boot id. */
enum placement {
    ON_MATCHED_HOST, /* only on the host that lock_table_node_host returns */
    ON_SAME_KERNEL,  /* also on every host with an agent that has the node's boot id */
};

/* Returns the node's boot id. The result is absent with ON_MATCHED_HOST, or if the node has reported none. */
static struct slice counted_boot_id(const struct lock_table *table, struct slice node, enum placement placement)
{
    const struct node_image *image = placement == ON_SAME_KERNEL ? nodes_find(table, node) : nullptr;
    return image != nullptr ? image->boot_id : slice_of(nullptr);
}

static bool node_is_on(const struct lock_table *table, struct slice node, enum placement placement, struct slice host)
{
    const struct slice boot_id = counted_boot_id(table, node, placement);
    struct ordered_cursor at = agents_seek(table, host);
    for (const struct table_agent *agent;
         slice_is_present(boot_id) && (agent = agents_next_of(&at, host)) != nullptr;) {
        if (slice_equal(agent->image.boot_id, boot_id)) {
            return true;
        }
    }
    return slice_equal(lock_table_node_host(table, node), host);
}

/* True if the predicate `holds` is true for one of the node's hosts. With ON_SAME_KERNEL, this walks through all
 * agents. */
static bool node_has_host(const struct lock_table *table, struct slice node, enum placement placement,
                          bool (*holds)(const struct lock_table *table, struct slice host))
{
    const struct slice boot_id = counted_boot_id(table, node, placement);
    struct ordered_cursor at = ordered_first(&table->fleet.agents);
    for (const struct table_agent *agent; slice_is_present(boot_id) && (agent = agents_next(&at)) != nullptr;) {
        if (slice_equal(agent->image.boot_id, boot_id) && holds(table, agent->image.host)) {
            return true;
        }
    }
    return holds(table, lock_table_node_host(table, node));
}

static bool host_has_voter(const struct lock_table *table, struct slice host, const struct reboot_request *request,
                           enum placement placement)
{
    for (size_t i = 0; i < request->n_voters; i++) {
        if (node_is_on(table, request->voters[i].node, placement, host)) {
            return true;
        }
    }
    return false;
}

static struct other_voters count_other_voters(const struct lock_table *table, struct slice own_host,
                                              const struct reboot_request *request, enum placement placement)
{
    struct other_voters others = {0};
    for (size_t i = 0; i < request->n_voters; i++) {
        const struct voter_fact *voter = &request->voters[i];
        if (node_is_on(table, voter->node, placement, own_host)) {
            continue;
        }
        struct voter_tally *tally = &others.missing;
        if (voter->is_up && !node_has_host(table, voter->node, placement, host_may_go_down)) {
            tally = &others.staying;
        } else if (node_has_host(table, voter->node, placement, host_is_rebooting)) {
            tally = &others.rebooting;
        }
        tally->count++;
        tally->last = voter->node;
    }
    return others;
}

static struct reboot_obstacle check_majority(const struct lock_table *table, struct slice host,
                                             const struct reboot_request *request, enum placement placement)
{
    if (!host_has_voter(table, host, request, placement)) {
        return no_obstacle;
    }
    const struct other_voters others = count_other_voters(table, host, request, placement);
    size_t n_others = others.staying.count + others.rebooting.count + others.missing.count;
    size_t majority = request->n_voters / 2 + 1;
    bool can_keep_majority = n_others >= majority;
    if (!can_keep_majority || others.staying.count >= majority) {
        return no_obstacle;
    }
    if (others.staying.count + others.rebooting.count >= majority) {
        return (struct reboot_obstacle){REBOOT_AWAITS_REBOOTING_NODE, others.rebooting.last};
    }
    return (struct reboot_obstacle){REBOOT_AWAITS_MISSING_NODE, others.missing.last};
}

/* Returns, as an obstacle, a node that must be back before the host can reboot without costing the cluster its
 * majority.
 *
 * The check with ON_SAME_KERNEL may only add reasons to wait, so if it passes, the check with ON_MATCHED_HOST still
 * follows. This matters if all nodes run in containers on one kernel. The first check then passes, because no waiting
 * could keep the majority. The second still lets only as many of the nodes' hosts reboot at once as the majority
 * allows. */
static struct reboot_obstacle find_needed_node(const struct lock_table *table, struct slice host,
                                               const struct reboot_request *request)
{
    if (table->numbers.rules_version >= RULES_VERSION_SHARED_BOOT_IDS) {
        const struct reboot_obstacle obstacle = check_majority(table, host, request, ON_SAME_KERNEL);
        if (obstacle.kind != REBOOT_AWAITS_NOTHING) {
            return obstacle;
        }
    }
    return check_majority(table, host, request, ON_MATCHED_HOST);
}

/* ---- pauses ---- */

static bool run_is_forced(struct schedule_draft *draft, const struct run_image *run)
{
    if (!slice_begins(run->occurrence, slice_of(FIRING_TRIGGER_PREFIX))) {
        return false;
    }
    size_t position = ledger_find(draft, &(struct occurrence_key){.name = run->occurrence});
    return position != LEDGER_NONE && draft->firings[position].is_forced;
}

/* ---- all obstacles, beginning with those that need an operator ---- */

struct reboot_obstacle reboot_find_obstacle(struct lock_table *table, const struct grant_image *grant,
                                            const struct reboot_request *request)
{
    struct schedule_draft *draft = &table->draft;
    const struct run_image *run = draft_find_run(draft, grant->token);
    const struct table_freeze *pause =
        run_is_forced(draft, run) ? freezes_find_of_restore(table) : freezes_find_over(table, draft->image.id);
    if (pause != nullptr) {
        return (struct reboot_obstacle){REBOOT_AWAITS_PAUSE, freeze_image_of(pause).scope};
    }
    const struct planned_pause *planned =
        run_is_forced(draft, run) ? nullptr : planned_pauses_find_blocking(table, draft->image.id, 0);
    if (planned != nullptr) {
        return (struct reboot_obstacle){REBOOT_AWAITS_PAUSE, planned->scope};
    }
    const struct reboot_obstacle node = find_needed_node(table, run->holder, request);
    if (node.kind != REBOOT_AWAITS_NOTHING) {
        return node;
    }
    if (slice_is_present(request->inhibitor)) {
        return (struct reboot_obstacle){REBOOT_AWAITS_INHIBITOR, request->inhibitor};
    }
    struct group_view reboots;
    if (reboot_lacks_slot(table, &reboots)) {
        const struct pool_mark *other = pool_first(table, pool_of(POOL_REBOOTING, reboots.name), 0);
        return (struct reboot_obstacle){REBOOT_AWAITS_REBOOTING_HOST, other->entry->host};
    }
    return reboot_find_job(table, grant, grant->reboot.next_token);
}
