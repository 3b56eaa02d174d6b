/* Runs one seed: bootstraps the cluster, then alternates faults and calm until the steps are used up. */
#include "scenario.h"

#include <stdio.h>
#include <string.h>

#include "cluster.h"

#define RECOVERY_NS      (15 * SIM_S) /* after the faults end, all members must respond within this time */
#define FAIL_OVER_NS     (3 * SIM_S)
/* The limit for an election with slow disks. baton promises 10 s (tests/unit/server/replica/slow_disk_test.c), but
 * the simulator's small segments fill often, and a member doesn't campaign while it syncs a new segment. */
#define SLOW_ELECTION_NS (20 * SIM_S)
#define QUICK_MS         150u          /* a failover this fast did not wait for an election timeout */
#define HANDOVER_NS      (15 * SIM_S)  /* allows for the backoff after handovers that failed during the faults */
#define FULL_FREE_BYTES  (16u * 1024u) /* less than the snapshot reserve */
#define PROBE_NS         (20 * SIM_MS)
#define ASKED_NS         (5 * SIM_S)  /* a founder that has been up this long has been reached */
#define HEALTHY_NS       (38 * SIM_S) /* by then a silent agent must be marked as down */
#define GIVE_BACK_NS     (15 * SIM_S) /* allows for one timed-out attempt and two successful commands */
#define CHECK_EVERY      512u         /* steps between two calls of requests_check */

void cluster_step(struct cluster *cluster)
{
    if (!sim_step(&cluster->world)) {
        sim_fail(&cluster->world, "nothing happens any more");
    }
    for (unsigned i = 0; i < MEMBERS && !cluster->world.failed; i++) {
        member_look_after(&cluster->members[i]);
        if (cluster->world.steps % CHECK_EVERY == 0) {
            requests_check(&cluster->members[i]);
        }
    }
}

void cluster_run_for(struct cluster *cluster, uint64_t ns)
{
    uint64_t until = cluster->world.now_ns + ns;
    while (!cluster->world.failed && cluster->world.now_ns < until) {
        cluster_step(cluster);
    }
}

/* ---- recovery ---- */

/* Waits until each member except `without` has served a read, and one a write. That shows that there is a leader and
 * that all have caught up. Fails the run after `limit_ns`. */
static void wait_for_answers(struct cluster *cluster, const struct member *without, uint64_t limit_ns,
                             uint64_t *slowest_ms)
{
    uint64_t began = cluster->world.now_ns;
    bool done[MEMBERS] = {false};
    bool written = false;
    bool all = false;
    while (!all && !cluster->world.failed) {
        all = written;
        for (unsigned i = 0; i < MEMBERS; i++) {
            struct member *member = &cluster->members[i];
            done[i] = done[i] || !member_is_counted(member) || member == without;
            bool is_up = member->state == MEMBER_UP && !member->node->doomed;
            if (is_up && !done[i]) {
                request_probe(member, false, &done[i]);
            } else if (is_up && !written) {
                request_probe(member, true, &written);
            }
            all = all && done[i];
        }
        cluster_run_for(cluster, PROBE_NS);
        if (!all && cluster->world.now_ns - began > limit_ns) {
            sim_fail(&cluster->world,
                     "no recovery within %llu s: n1 %d, n2 %d, n3 %d, n4 %d, n5 %d have answered, a write %d, the "
                     "leader is %s",
                     limit_ns / SIM_S, done[0], done[1], done[2], done[3], done[4], written,
                     cluster_leader(cluster) == nullptr ? "nobody" : cluster_leader(cluster)->node->name);
        }
    }
    uint64_t took_ms = (cluster->world.now_ns - began) / SIM_MS;
    *slowest_ms = took_ms > *slowest_ms ? took_ms : *slowest_ms;
    requests_forget_probes(cluster);
}

/* Returns the leader if the cluster is healthy and keeps a majority without it; else NULL. */
static struct member *dispensable_leader(struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &cluster->members[i];
        if (cluster->world.failed || member->wiped || (member->state != MEMBER_UP && member->state != MEMBER_SPARE)) {
            return nullptr;
        }
    }
    return members_are_settled(cluster) && roster_size(cluster) >= 3 ? cluster_leader(cluster) : nullptr;
}

/* kill -9 of the leader of a healthy cluster: the others find a new one soon. */
static void fail_over(struct cluster *cluster, uint64_t *slowest_ms)
{
    struct member *leader = dispensable_leader(cluster);
    if (leader != nullptr) {
        member_kill(leader, SIM_KILLED);
        member_restart_in(leader, rng_between(&cluster->rng, 1, 5) * SIM_S);
        uint64_t took_ms = 0;
        wait_for_answers(cluster, leader, FAIL_OVER_NS, &took_ms);
        *slowest_ms = took_ms > *slowest_ms ? took_ms : *slowest_ms;
        cluster->counts.fail_overs++;
        cluster->counts.fail_overs_quick += took_ms <= QUICK_MS;
    }
}

/* Slows down random disks and kills the leader. The others must still elect a new one. */
static void fail_over_slowly(struct cluster *cluster, uint64_t *slowest_ms)
{
    struct member *leader = dispensable_leader(cluster);
    if (leader == nullptr) {
        return;
    }
    cluster->disks_are_slow = true;
    for (unsigned i = 0; i < MEMBERS; i++) {
        uint64_t ms = rng_chance(&cluster->rng, 600) ? rng_between(&cluster->rng, 150, 1000) : 0;
        sim_disk_set_sync_delay(cluster->members[i].node->disk, ms * SIM_MS);
    }
    member_kill(leader, rng_chance(&cluster->rng, 500) ? SIM_KILLED : SIM_POWER_LOSS);
    uint64_t until = cluster->world.now_ns + SLOW_ELECTION_NS;
    while (cluster_leader(cluster) == nullptr && !cluster->world.failed) {
        cluster_step(cluster);
        if (cluster->world.now_ns > until) {
            sim_fail(&cluster->world, "members with slow disks elect no leader within %llu s",
                     SLOW_ELECTION_NS / SIM_S);
        }
    }
    cluster->counts.fail_overs_slow++;
    nemesis_end(cluster); /* the disks recover, and the old leader returns */
    wait_for_answers(cluster, nullptr, RECOVERY_NS, slowest_ms);
    cluster->disks_are_slow = false;
}

/* Fills the disk of a healthy cluster's leader, which must then hand over leadership by itself. */
static void fill_leader(struct cluster *cluster)
{
    struct member *leader = dispensable_leader(cluster);
    if (leader == nullptr) {
        return;
    }
    uint64_t until = cluster->world.now_ns + HANDOVER_NS;
    while (!cluster->world.failed && leader->state == MEMBER_UP && leader->leads) {
        struct sim_disk *disk = leader->node->disk;
        /* On each step, as compaction frees space. */
        sim_disk_set_capacity(disk, sim_disk_used(disk) + FULL_FREE_BYTES);
        audit_watch(cluster->audit, false);
        audit_allow_capacity(cluster->audit);
        cluster_step(cluster);
        if (cluster->world.now_ns > until) {
            sim_fail(&cluster->world, "%s still leads with a full disk, and the others have space", leader->node->name);
        }
    }
    cluster->counts.full_leaders += leader->state == MEMBER_UP;
    sim_disk_set_capacity(leader->node->disk, cluster->disk_bytes);
}

/* Runs for longer than an agent's timeout, either with a healthy cluster or in a total outage. */
static void outlast_agents(struct cluster *cluster, bool is_outage, uint64_t *slowest_ms)
{
    cluster->only_agents = true;
    if (is_outage) {
        uint64_t ns = rng_between(&cluster->rng, 31, 40) * SIM_S;
        nemesis_outage(cluster, ns);
        audit_watch(cluster->audit, false);
        cluster_run_for(cluster, ns);
        nemesis_end(cluster);
        wait_for_answers(cluster, nullptr, RECOVERY_NS, slowest_ms);
    } else {
        cluster_run_for(cluster, HEALTHY_NS);
    }
    cluster->only_agents = false;
}

/* A sole member stays the leader through an outage, whereas a leader with peers steps down. A cluster of one soon
 * grows, so its outage comes first. */
static void pause_sole_member(struct cluster *cluster, uint64_t *slowest_ms)
{
    cluster->next_change_ns = UINT64_MAX;
    wait_for_answers(cluster, nullptr, RECOVERY_NS, slowest_ms);
    cluster_run_for(cluster, rng_between(&cluster->rng, 1, 5) * SIM_S); /* for the first heartbeats */
    outlast_agents(cluster, true, slowest_ms);
    cluster->next_change_ns = 0;
}

/* A follower forwards the acquire of a script, and then hears nothing, often for longer than the commit timeout. */
static void lose_response(struct cluster *cluster, uint64_t *slowest_ms)
{
    const struct member *leader = dispensable_leader(cluster);
    const struct member *follower = nullptr;
    for (const struct member *member = cluster->members; member < cluster->members + MEMBERS; member++) {
        if (member != leader && member_is_counted(member)) {
            follower = member;
        }
    }
    if (leader == nullptr || follower == nullptr) {
        return;
    }
    cluster->only_agents = true;
    nemesis_block_lines_to(cluster, follower);
    audit_watch(cluster->audit, false);
    scripts_ask(cluster);
    cluster_run_for(cluster, rng_between(&cluster->rng, 4, 8) * SIM_S);
    nemesis_end(cluster);
    wait_for_answers(cluster, nullptr, RECOVERY_NS, slowest_ms);
    cluster->only_agents = false;
}

/* A wiped member learns that the cluster already exists by contacting the other founders. Returns whether one has
 * been up long enough for that; if none has, the member may keep waiting. */
static bool has_founder_to_ask(const struct cluster *cluster, const struct member *asker)
{
    for (unsigned i = 0; i < cluster->n_founders; i++) {
        const struct member *founder = &cluster->members[i];
        bool is_up = founder->state == MEMBER_UP && cluster->world.now_ns - founder->started_ns >= ASKED_NS;
        if (founder != asker && member_is_counted(founder) && is_up) {
            return true;
        }
    }
    return false;
}

static void check_refused(struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &cluster->members[i];
        if (member->wiped && !member->refused && !member->joins && has_founder_to_ask(cluster, member)) {
            sim_fail(&cluster->world, "%s has an empty disk and hasn't refused to start", member->node->name);
        }
    }
}

/* ---- final checks: the clients stop, and all members catch up ---- */

static void wait_for_give_backs(struct cluster *cluster)
{
    uint64_t until = cluster->world.now_ns + GIVE_BACK_NS;
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &cluster->members[i];
        while (member->orphans != nullptr && member_is_counted(member) && !cluster->world.failed) {
            cluster_step(cluster);
            if (cluster->world.now_ns > until) {
                sim_fail(&cluster->world, "%s is still giving back the grant of a script", member->node->name);
            }
        }
    }
}

static void check_converged(struct cluster *cluster)
{
    cluster->quiet = true;
    roster_rest(cluster);
    cluster_run_for(cluster, 3 * SIM_S);
    wait_for_give_backs(cluster);
    uint64_t index = audit_index(cluster->audit);
    uint64_t until = cluster->world.now_ns + 10 * SIM_S;
    bool all = false;
    while (!all && !cluster->world.failed) {
        all = true;
        for (unsigned i = 0; i < MEMBERS; i++) {
            const struct member *member = &cluster->members[i];
            all = all && (member_is_counted(member) ? member->last_applied >= index
                                                    : !member->leaves || member->state == MEMBER_SPARE);
        }
        cluster_step(cluster);
        if (!all && cluster->world.now_ns > until) {
            sim_fail(&cluster->world, "not everybody has applied index %llu, or has left: %llu, %llu, %llu, %llu, %llu",
                     (unsigned long long)index, (unsigned long long)cluster->members[0].last_applied,
                     (unsigned long long)cluster->members[1].last_applied,
                     (unsigned long long)cluster->members[2].last_applied,
                     (unsigned long long)cluster->members[3].last_applied,
                     (unsigned long long)cluster->members[4].last_applied);
        }
    }
    for (unsigned i = 0; i < MEMBERS && !cluster->world.failed; i++) {
        const struct member *member = &cluster->members[i];
        if (member->state == MEMBER_UP && member->replica != nullptr && replica_table(member->replica) != nullptr) {
            audit_at_rest(cluster->audit, member->node->name, replica_table(member->replica));
        }
    }
}

/* ---- setup and teardown ---- */

static void draw_shape(struct cluster *cluster)
{
    static const uint64_t segments[] = {16 * 1024, 32 * 1024, 64 * 1024, 256 * 1024};
    static const unsigned trailing[] = {1, 4, 16, 2048};
    static const unsigned strikes_ms[] = {400, 1000, 2500, 8000};
    struct rng *rng = &cluster->rng;
    cluster->segment_bytes = segments[rng_below(rng, 4)];
    cluster->snapshot_trailing = trailing[rng_below(rng, 4)];
    cluster->snapshot_entry_bytes = 256u << rng_below(rng, 6);
    if (rng_chance(rng, 300)) { /* short logs, so that lagging members need snapshots */
        cluster->lagging = true;
        cluster->segment_bytes = segments[0];
        cluster->snapshot_trailing = trailing[rng_below(rng, 2)];
    }
    cluster->snapshot_log_bytes = cluster->segment_bytes * (2u << rng_below(rng, 4));
    cluster->strike_ms = strikes_ms[rng_below(rng, 4)];
    cluster->disk_bytes = 64 * 1024 * 1024;
    cluster->think_ms = 4u << rng_below(rng, cluster->lagging ? 2 : 6);
    cluster->n_clients = (unsigned)rng_between(rng, 3, CLIENTS);
    cluster->has_cluster_key = rng_chance(rng, 300);
    for (size_t i = 0; i < sizeof cluster->cluster_key; i++) {
        cluster->cluster_key[i] = (uint8_t)rng_next(rng);
    }
}

static void cluster_open(struct cluster *cluster, const struct scenario_options *options)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->options = options;
    sim_world_open(&cluster->world, options->seed);
    rng_seed(&cluster->rng, options->seed, 7);
    rng_seed(&cluster->plan, options->seed, 8);
    cluster->faults = (struct faults){
        .seed = options->seed, .rng = &cluster->rng, .choice = options->choice, .list = options->faults};
    draw_shape(cluster);
    cluster->audit = audit_open(&cluster->world, &cluster->counts);
    workload_open(cluster);
    tap_open(cluster);
    cluster->looker = sim_node_open(&cluster->world, "looker", true);
    for (unsigned i = 0; i < MEMBERS; i++) {
        cluster->members[i].cluster = cluster;
        member_open(&cluster->members[i], i);
    }
    roster_open(cluster);
    builds_open(cluster);
    clocks_open(cluster);
    for (unsigned i = 0; i < cluster->n_founders; i++) {
        member_restart_in(&cluster->members[i], rng_below(&cluster->rng, 2 * SIM_S));
    }
    roster_begin(cluster);
    builds_begin(cluster);
    for (unsigned i = 0; i < cluster->n_clients; i++) {
        client_open(&cluster->clients[i], cluster, i);
    }
    job_agents_open(cluster);
    processes_open(cluster);
    if (options->is_rolling) {
        audit_watch_promise(cluster->audit);
        runners_open(cluster);
    }
}

static void cluster_close(struct cluster *cluster)
{
    for (unsigned i = 0; i < cluster->n_clients; i++) {
        client_close(&cluster->clients[i]);
    }
    job_agents_close(cluster);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        if (member->state == MEMBER_UP || member->state == MEMBER_CLOSING) {
            member_kill(member, SIM_KILLED);
        }
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        member_close(&cluster->members[i]);
    }
    tap_close();
    builds_close();
    sim_node_close(cluster->looker);
    audit_close(cluster->audit);
    sim_world_close(&cluster->world);
}

static void collect(struct cluster *cluster, struct scenario_result *result)
{
    struct counts *counts = &cluster->counts;
    const struct sim_counts *world = &cluster->world.counts;
    counts->op_crashes = world->op_crashes;
    counts->torn_writes = world->torn_writes;
    counts->lost_writes = world->lost_writes;
    counts->lost_names = world->lost_names;
    counts->failed_writes = world->failed_writes;
    counts->full_writes = world->full_writes;
    counts->cuts = world->cuts;
#define X(name, least) result->counts.name += counts->name;
    COUNTS_TABLE(X)
    ROLLING_COUNTS_TABLE(X)
#undef X
    result->failed = cluster->world.failed;
    result->kind = cluster->world.failure_kind;
    memcpy(result->failure, cluster->world.failure, sizeof result->failure);
    result->trace = cluster->world.trace;
    result->steps = cluster->world.steps;
    result->virtual_ms = cluster->world.now_ns / SIM_MS;
}

void scenario_run(const struct scenario_options *options, struct scenario_result *result)
{
    struct cluster cluster;
    cluster_open(&cluster, options);
    result->slowest_recovery_ms = 0;
    result->slowest_failover_ms = 0;
    if (cluster.n_founders == 1 && cluster.n_processes > 0) {
        pause_sole_member(&cluster, &result->slowest_recovery_ms);
    }
    uint64_t last_step = cluster.world.steps + options->steps;
    while (!cluster.world.failed && cluster.world.steps < last_step) {
        nemesis_begin(&cluster);
        cluster_run_for(&cluster, rng_between(&cluster.plan, 3, 25) * SIM_S);
        nemesis_end(&cluster);
        wait_for_answers(&cluster, nullptr, RECOVERY_NS, &result->slowest_recovery_ms);
        cluster_run_for(&cluster, rng_between(&cluster.plan, 1, 5) * SIM_S);
        if (!options->is_rolling && rng_chance(&cluster.plan, 300)) {
            lose_response(&cluster, &result->slowest_recovery_ms);
        }
        if (rng_chance(&cluster.plan, 300)) {
            fail_over(&cluster, &result->slowest_failover_ms);
        } else if (rng_chance(&cluster.plan, 200)) {
            fail_over_slowly(&cluster, &result->slowest_recovery_ms);
        } else if (rng_chance(&cluster.plan, 200)) {
            fill_leader(&cluster);
        } else if (cluster.n_processes > 0 && rng_chance(&cluster.plan, 700)) {
            outlast_agents(&cluster, rng_chance(&cluster.plan, 400), &result->slowest_recovery_ms);
        }
        cluster_run_for(&cluster, rng_between(&cluster.plan, 1, 10) * SIM_S);
        check_refused(&cluster);
    }
    check_converged(&cluster);
    builds_check(&cluster);
    rebirth(&cluster);
    if (cluster.world.failed && options->verbose) {
        sim_network_print(&cluster.world);
    }
    collect(&cluster, result);
    cluster_close(&cluster);
}
