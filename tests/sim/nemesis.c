/* The nemesis injects one random fault at a time, at random intervals. Temporary faults heal on a timer, and
 * nemesis_end heals all that remain. It wipes a disk only while all other members have theirs. */
#include <stdio.h>
#include <string.h>

#include "cluster.h"

#define DEPOSED_ACQUIRES 6u
#define SCRIPTS_LEAD_NS  (4 * SIM_MS) /* scripts ask up to this long before a strike */

static void strike(void *arg);

static void say(const struct cluster *cluster, const char *what, const struct member *member)
{
    if (cluster->options->verbose) {
        (void)fprintf(stderr, "%12.6f nemesis: %s %s\n", (double)cluster->world.now_ns / 1e9, what,
                      member == nullptr ? "" : member->node->name);
    }
    fault_tell(&cluster->faults, cluster->world.now_ns, what, member == nullptr ? "" : member->node->name);
}

static struct member *any_member(struct cluster *cluster)
{
    struct member *leader = cluster_leader(cluster);
    if (leader != nullptr && rng_chance(&cluster->rng, 300)) {
        return leader;
    }
    struct member *member = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    while (member->state == MEMBER_SPARE) {
        member = &cluster->members[(member->node->index + 1) % MEMBERS];
    }
    return member;
}

static bool has_process(const struct member *member)
{
    return (member->state == MEMBER_UP || member->state == MEMBER_CLOSING) && !member->node->doomed;
}

static void crash(struct cluster *cluster, struct member *member, enum sim_death death)
{
    if (has_process(member)) {
        say(cluster, death == SIM_POWER_LOSS ? "cuts the power of" : "kills", member);
        member_kill(member, death);
        if (member->state == MEMBER_DOWN) {
            uint64_t most_ms = rng_chance(&cluster->rng, 800) ? 3000 : 15000;
            member_restart_in(member, rng_between(&cluster->rng, 5, most_ms) * SIM_MS);
        }
    }
}

static enum sim_death draw_death(struct cluster *cluster)
{
    return rng_chance(&cluster->rng, 500) ? SIM_KILLED : SIM_POWER_LOSS;
}

static void crash_all(struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        crash(cluster, &cluster->members[i], draw_death(cluster));
    }
}

static void arm(struct cluster *cluster, struct member *member)
{
    if (!has_process(member) || sim_disk_armed(member->node->disk)) {
        return;
    }
    uint64_t n = rng_between(&cluster->rng, 1, 60);
    say(cluster, "a disk operation will fail or end", member);
    if (rng_chance(&cluster->rng, 600)) {
        sim_disk_crash_at(member->node->disk, n);
    } else {
        sim_disk_fail_at(member->node->disk, n);
    }
}

/* ---- full disks ---- */

static void disk_is_emptied(void *arg)
{
    struct member *member = arg;
    if (member->full_until_ns != 0) {
        member->full_until_ns = 0;
        sim_disk_set_capacity(member->node->disk, member->cluster->disk_bytes);
    }
}

static void fill_disk(struct cluster *cluster, struct member *member)
{
    if (member->full_until_ns != 0) {
        return;
    }
    uint64_t lasts = rng_between(&cluster->rng, 500, 6000) * SIM_MS;
    member->full_until_ns = cluster->world.now_ns + lasts;
    sim_disk_set_capacity(member->node->disk,
                          sim_disk_used(member->node->disk) + rng_below(&cluster->rng, 4 * cluster->segment_bytes));
    say(cluster, "fills the disk of", member);
    audit_allow_capacity(cluster->audit);
    cluster->counts.full_disks++;
    (void)sim_schedule(&cluster->world, nullptr, lasts, SIM_SCENARIO, disk_is_emptied, member);
}

/* ---- slow disks ---- */

static void disk_recovers(void *arg)
{
    struct member *member = arg;
    if (member->cluster->world.now_ns >= member->slow_until_ns && !member->cluster->disks_are_slow) {
        sim_disk_set_sync_delay(member->node->disk, 0);
    }
}

static void slow_disk(struct cluster *cluster, struct member *member)
{
    uint64_t lasts = rng_between(&cluster->rng, 500, 8000) * SIM_MS;
    member->slow_until_ns = cluster->world.now_ns + lasts;
    sim_disk_set_sync_delay(member->node->disk, rng_between(&cluster->rng, 50, 1000) * SIM_MS);
    say(cluster, "slows the disk of", member);
    cluster->counts.slow_disks++;
    (void)sim_schedule(&cluster->world, nullptr, lasts, SIM_SCENARIO, disk_recovers, member);
}

/* ---- the network ---- */

static void mend_network(void *arg)
{
    struct cluster *cluster = arg;
    if (cluster->world.now_ns < cluster->isolation_end_ns) {
        return; /* the timer of an earlier partition; `mend` is not due before that end */
    }
    cluster->mend = nullptr;
    say(cluster, "mends the network", nullptr);
    sim_network_heal(&cluster->world);
}

/* Heals the whole network after `ns`, unless a later healing is already scheduled. */
static void mend_in(struct cluster *cluster, uint64_t ns)
{
    if (cluster->mend != nullptr && cluster->mend->at_ns >= cluster->world.now_ns + ns) {
        return;
    }
    sim_cancel(&cluster->world, cluster->mend);
    cluster->mend = sim_schedule(&cluster->world, nullptr, ns, SIM_SCENARIO, mend_network, cluster);
}

static void partition(struct cluster *cluster)
{
    unsigned alone = any_member(cluster)->node->index;
    bool out = rng_chance(&cluster->rng, 700);
    bool in = !out || rng_chance(&cluster->rng, 700);
    bool one_line = rng_chance(&cluster->rng, 300);
    for (unsigned other = 0; other < MEMBERS; other++) {
        if (other == alone || (one_line && other == (alone + 1) % MEMBERS)) {
            continue;
        }
        if (out) {
            sim_network_block(&cluster->world, alone, other, true);
        }
        if (in) {
            sim_network_block(&cluster->world, other, alone, true);
        }
    }
    say(cluster, one_line ? "parts a line of" : "parts", &cluster->members[alone]);
    cluster->counts.partitions++;
    cluster->counts.partitions_one_way += out != in;
    (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 50, 6000) * SIM_MS, SIM_SCENARIO,
                       mend_network, cluster);
}

/* Splits the members into two random sides, and blocks traffic between them in one or both directions. */
static void split(struct cluster *cluster)
{
    uint64_t sides = rng_between(&cluster->rng, 1, (1u << MEMBERS) - 2);
    bool one_way = rng_chance(&cluster->rng, 300);
    for (unsigned from = 0; from < MEMBERS; from++) {
        for (unsigned to = 0; to < MEMBERS; to++) {
            bool is_from = sides >> from & 1;
            bool is_to = sides >> to & 1;
            if (is_from != is_to && (is_from || !one_way)) {
                sim_network_block(&cluster->world, from, to, true);
            }
        }
    }
    say(cluster, one_way ? "splits one way" : "splits", nullptr);
    cluster->counts.splits++;
    cluster->counts.partitions_one_way += one_way;
    mend_in(cluster, rng_between(&cluster->rng, 50, 6000) * SIM_MS);
}

static void isolate(struct cluster *cluster, const struct member *member, uint64_t ns)
{
    for (unsigned other = 0; other < MEMBERS; other++) {
        if (other != member->node->index) {
            sim_network_block(&cluster->world, member->node->index, other, true);
            sim_network_block(&cluster->world, other, member->node->index, true);
        }
    }
    cluster->counts.partitions++;
    mend_in(cluster, ns);
}

/* Kills or isolates a member for long enough that the others may compact the entries that it lacks. */
static void leave_behind(struct cluster *cluster, struct member *member)
{
    uint64_t ns = rng_between(&cluster->rng, 1000, 8000) * SIM_MS;
    say(cluster, "leaves behind", member);
    if (rng_chance(&cluster->rng, 500) && has_process(member)) {
        member_kill(member, draw_death(cluster));
        if (member->state == MEMBER_DOWN) {
            member_restart_in(member, ns);
        }
        return;
    }
    isolate(cluster, member, ns);
}

static void slow_line(struct cluster *cluster)
{
    unsigned from = (unsigned)rng_below(&cluster->rng, MEMBERS);
    unsigned to = (from + 1 + (unsigned)rng_below(&cluster->rng, MEMBERS - 1)) % MEMBERS;
    sim_network_slow(&cluster->world, from, to, rng_below(&cluster->rng, 300) * SIM_MS,
                     rng_below(&cluster->rng, 20 * SIM_US));
    say(cluster, "slows a line of", &cluster->members[from]);
    cluster->counts.slow_lines++;
    mend_in(cluster, rng_between(&cluster->rng, 500, 5000) * SIM_MS);
}

static void cut(struct cluster *cluster)
{
    say(cluster, "cuts connections", nullptr);
    for (uint64_t n = rng_between(&cluster->rng, 1, 3); n > 0; n--) {
        enum sim_cut how = (enum sim_cut)rng_below(&cluster->rng, 3);
        cluster->counts.half_open += sim_network_cut(&cluster->world, how) && how == SIM_CUT_SILENT;
    }
}

/* ---- faults aimed at a joining node ---- */

static bool has_role(const struct member *member, const char *role, const struct member *leader)
{
    struct replica_status status;
    replica_status(leader->replica, &status);
    for (size_t i = 0; i < status.n_members; i++) {
        if (strcmp(status.members[i].name, member->node->name) == 0) {
            return strcmp(status.members[i].role, role) == 0;
        }
    }
    return false;
}

/* Polls until the leader has made the joining node a standby or a voter, and then brings the next strike forward. */
static void lie_in_wait(void *arg)
{
    struct member *comer = arg;
    struct cluster *cluster = comer->cluster;
    const struct member *leader = cluster_leader(cluster);
    if (cluster->mend == nullptr || comer->state != MEMBER_UP) {
        return; /* the line has healed, or the node is down */
    }
    if (leader == nullptr || !has_role(comer, comer->struck_early ? "standby" : "voter", leader)) {
        (void)sim_schedule(&cluster->world, nullptr, 2 * SIM_MS, SIM_SCENARIO, lie_in_wait, comer);
        return;
    }
    cluster->ambush = true;
    sim_cancel(&cluster->world, cluster->strike);
    uint64_t ns =
        comer->struck_early ? comer->told_late_ns * 3 / 2 : 5 * SIM_MS; /* the first entries are on their way */
    cluster->strike = sim_schedule(&cluster->world, nullptr, ns, SIM_SCENARIO, strike, cluster);
}

/* Delays the leader's messages to the joining node. The leader, or every member, then crashes either before the node
 * has its first entry, or before it learns that it is a voter. */
void nemesis_greet(struct member *comer)
{
    struct cluster *cluster = comer->cluster;
    const struct member *leader = cluster_leader(cluster);
    if (cluster->calm || leader == nullptr) {
        return;
    }
    if (fault_begin_start(&cluster->faults, comer->node->index) && rng_chance(&cluster->rng, 500)) {
        say(cluster, "is slow to tell", comer);
        comer->told_late_ns = rng_between(&cluster->rng, 20, 300) * SIM_MS;
        sim_network_slow(&cluster->world, leader->node->index, comer->node->index, comer->told_late_ns, 0);
        mend_in(cluster, 5 * SIM_S);
        comer->struck_early = rng_chance(&cluster->rng, 400);
        lie_in_wait(comer);
    }
    fault_end(&cluster->faults);
}

/* ---- machines ---- */

static void pause(struct cluster *cluster, struct member *member)
{
    sim_node_pause(member->node, rng_between(&cluster->rng, 20, 3000) * SIM_MS);
    say(cluster, "pauses", member);
    cluster->counts.pauses++;
}

/* Pauses the member for 3 to 20 s, far beyond the election timeout. */
static void stand_still(struct cluster *cluster, struct member *member)
{
    sim_node_pause(member->node, rng_between(&cluster->rng, 3, 20) * SIM_S);
    say(cluster, "stops for long", member);
    cluster->counts.long_pauses++;
}

/* Sends an acquire to a deposed leader as it resumes. Ordinary clients rarely do, because most are still waiting for
 * responses to requests from before the election. */
static void ask_deposed(void *arg)
{
    struct member *member = arg;
    if (member->state == MEMBER_UP && !member->cluster->calm) {
        struct sending *sending = make_acquire(&member->cluster->clients[0]);
        sending->wait_ms = 0;
        request_abandoned(member, sending);
    }
}

/* Pauses and isolates the leader. When it resumes, it accepts requests although the others have elected a new
 * leader. */
static void depose(struct cluster *cluster, struct member *leader)
{
    uint64_t ns = rng_between(&cluster->rng, 800, 2000) * SIM_MS;
    sim_node_pause(leader->node, ns);
    isolate(cluster, leader, ns + SIM_S);
    for (unsigned i = 0; i < DEPOSED_ACQUIRES; i++) {
        (void)sim_schedule(&cluster->world, nullptr, ns - SIM_MS + 2 * SIM_MS * i, SIM_SCENARIO, ask_deposed, leader);
    }
    say(cluster, "pauses and isolates", leader);
    cluster->counts.pauses++;
}

static void reelect(void *arg)
{
    struct member *member = arg;
    struct member *leader = cluster_leader(member->cluster);
    if (leader != nullptr && !member->cluster->calm) {
        transfer_leadership(member->cluster, leader, member);
    }
}

/* The rolling runs have no scripts. */
static bool can_outlast_term(const struct cluster *cluster)
{
    return !cluster->options->is_rolling;
}

/* Delays what `follower` forwards until the leader has lost its leadership and won it again, as a buffering proxy can.
 * The scripts ask twice, so that the next leader refuses a second acquire for the lock of the first. */
static void outlast_term(struct cluster *cluster, const struct member *follower, struct member *leader)
{
    uint64_t delay_ns = rng_between(&cluster->rng, 1500, 2800) * SIM_MS;
    sim_network_slow(&cluster->world, follower->node->index, leader->node->index, delay_ns, 0);
    scripts_ask(cluster);
    scripts_ask(cluster);
    transfer_leadership(cluster, leader, nullptr);
    (void)sim_schedule(&cluster->world, nullptr, delay_ns * 2 / 3, SIM_SCENARIO, reelect, leader);
    mend_in(cluster, delay_ns);
    say(cluster, "delays beyond the leader's term what comes from", follower);
}

/* Replaces the member's disk with an empty one, if the cluster can afford that. */
static void wipe(struct cluster *cluster, struct member *member)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (cluster->members[i].wiped) {
            return;
        }
    }
    if (roster_size(cluster) < 3 || audit_index(cluster->audit) == 0 || member->last_applied == 0 ||
        !has_process(member) || !members_are_settled(cluster)) {
        return;
    }
    member_kill(member, SIM_POWER_LOSS);
    member_lose_disk(member);
    member->wiped = true;
    /* No peers to bootstrap with. */
    member->joins = member->node->index >= cluster->n_founders || cluster->n_founders == 1;
    say(cluster, "empties the disk of", member);
    cluster->counts.wiped_disks++;
    member_restart_in(member, rng_between(&cluster->rng, 5, 4000) * SIM_MS);
}

static void strike_once(struct cluster *cluster)
{
    struct member *member = any_member(cluster);
    uint64_t die = rng_below(&cluster->rng, 1000);
    struct member *leader = cluster_leader(cluster);
    if (cluster->ambush && leader != nullptr) {
        cluster->ambush = false;
        if (rng_chance(&cluster->rng, 700)) {
            crash(cluster, leader, draw_death(cluster));
        } else {
            crash_all(cluster);
        }
    } else if (cluster->lagging && rng_chance(&cluster->rng, 300)) {
        leave_behind(cluster, member);
    } else if (die < 180) {
        crash(cluster, member, draw_death(cluster));
    } else if (die < 210) {
        crash_all(cluster);
    } else if (die < 240 && leader != nullptr) {
        depose(cluster, leader);
    } else if (die < 420) {
        arm(cluster, member);
    } else if (die < 460) {
        fill_disk(cluster, member);
    } else if (die < 560) {
        partition(cluster);
    } else if (die < 600) {
        split(cluster);
    } else if (die < 630) {
        slow_disk(cluster, member);
    } else if (die < 720) {
        cut(cluster);
    } else if (die < 735 && leader != nullptr && member != leader && can_outlast_term(cluster)) {
        outlast_term(cluster, member, leader);
    } else if (die < 770) {
        slow_line(cluster);
    } else if (die < 870) {
        pause(cluster, member);
    } else if (die < 910) {
        stand_still(cluster, member);
    } else if (die < 940) {
        say(cluster, "garbles a piece", nullptr);
        sim_network_garble(&cluster->world);
        cluster->counts.garbled++;
    } else if (die < 970) {
        say(cluster, "stops", member);
        member_stop(member);
    } else if (die < 985) {
        say(cluster, "asks for another leader at", member);
        const struct member *to = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
        transfer_leadership(cluster, member, rng_chance(&cluster->rng, 500) ? nullptr : to);
    } else {
        wipe(cluster, member);
    }
}

/* Draws the delay until the next strike first, so that the delay stays the same when this strike is left out. */
static void strike(void *arg)
{
    struct cluster *cluster = arg;
    bool wanted = fault_begin_strike(&cluster->faults);
    uint64_t pause_ns = rng_between(&cluster->rng, 20, cluster->strike_ms) * SIM_MS;
    cluster->strike = sim_schedule(&cluster->world, nullptr, pause_ns, SIM_SCENARIO, strike, cluster);
    if (!cluster->options->is_rolling) {
        uint64_t lead_ns = rng_below(&cluster->rng, SCRIPTS_LEAD_NS);
        (void)sim_schedule(&cluster->world, nullptr, pause_ns - lead_ns, SIM_SCENARIO, scripts_ask, cluster);
    }
    if (wanted) {
        strike_once(cluster);
    }
    fault_end(&cluster->faults);
}

void nemesis_outage(struct cluster *cluster, uint64_t ns)
{
    const struct member *leader = cluster_leader(cluster);
    uint64_t die = roster_size(cluster) == 1 ? 0 : rng_below(&cluster->rng, 3);
    cluster->calm = false;
    cluster->outage_end_ns = cluster->world.now_ns + ns;
    cluster->isolation_end_ns = die == 1 ? cluster->outage_end_ns : 0;
    say(cluster, die == 0 ? "stops all for long" : die == 1 ? "isolates all" : "stops all but the leader", nullptr);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        if (die == 1) {
            isolate(cluster, member, ns);
        } else if (die == 0 || member != leader) {
            sim_node_pause(member->node, ns);
        }
    }
    cluster->counts.long_outages++;
}

void nemesis_block_lines_to(struct cluster *cluster, const struct member *member)
{
    cluster->calm = false;
    for (unsigned other = 0; other < MEMBERS; other++) {
        if (other != member->node->index) {
            sim_network_block(&cluster->world, other, member->node->index, true);
        }
    }
    say(cluster, "blocks all lines to", member);
}

void nemesis_begin(struct cluster *cluster)
{
    cluster->calm = false;
    cluster->world.pool_most_ns = SIM_S; /* a snapshot under way may outlast a leader */
    cluster->strike =
        sim_schedule(&cluster->world, nullptr, rng_between(&cluster->plan, 20, cluster->strike_ms) * SIM_MS,
                     SIM_SCENARIO, strike, cluster);
}

void nemesis_end(struct cluster *cluster)
{
    cluster->calm = true;
    cluster->world.pool_most_ns = SIM_POOL_NS;
    say(cluster, "rests", nullptr);
    sim_cancel(&cluster->world, cluster->strike);
    cluster->strike = nullptr;
    cluster->ambush = false;
    sim_cancel(&cluster->world, cluster->mend);
    mend_network(cluster);
    sim_network_end_silent(&cluster->world);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        sim_disk_fail_at(member->node->disk, 0);
        sim_disk_crash_at(member->node->disk, 0);
        disk_is_emptied(member);
        sim_disk_set_sync_delay(member->node->disk, 0);
        sim_node_resume(member->node);
        if (member->state == MEMBER_DOWN) {
            sim_cancel(&cluster->world, member->restart);
            member->restart = nullptr;
            member_restart_in(member, 0);
        }
    }
}
