/* Rolling upgrades: members start with the build of RULES_VERSION_FLOOR, and get the newest one by one. The
 * linker's --wrap (CMakeLists.txt) routes rules_version_newest() here, which returns the version of the node whose
 * code is running. */
#include "cluster.h"
#include "core/model/feature_version.h"

#define RAISED_NS (2 * SIM_S) /* time to raise the feature version after the last upgrade */

static const struct sim_world *running; /* global, because the wrapper takes no context argument */

uint32_t __wrap_rules_version_newest(void);
uint32_t __real_rules_version_newest(void);
uint32_t __wrap_rules_version_newest(void)
{
    const struct sim_node *node = running == nullptr ? nullptr : running->current;
    return node == nullptr || node->build == 0 ? __real_rules_version_newest() : node->build;
}

void builds_enter(struct member *member)
{
    member->cluster->world.current = member->node;
}

void builds_leave(struct member *member)
{
    member->cluster->world.current = nullptr;
}

void builds_open(struct cluster *cluster)
{
    bool are_old = !cluster->options->is_rolling && rng_chance(&cluster->rng, 250);
    running = &cluster->world;
    cluster->upgrades = are_old;
    for (unsigned i = 0; i < MEMBERS; i++) {
        cluster->members[i].build = are_old ? RULES_VERSION_FLOOR : __real_rules_version_newest();
    }
}

void builds_close(void)
{
    running = nullptr;
}

/* Whether the member runs the newest build, or will at its next start if it is down. */
static bool is_newest(const struct member *member)
{
    bool has_process = member->state == MEMBER_UP || member->state == MEMBER_CLOSING;
    return (has_process ? member->node->build : member->build) == __real_rules_version_newest();
}

bool builds_are_newest(const struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (cluster->members[i].state != MEMBER_SPARE && !is_newest(&cluster->members[i])) {
            return false;
        }
    }
    return true;
}

static void replace(struct member *member)
{
    struct cluster *cluster = member->cluster;
    member->build = __real_rules_version_newest();
    cluster->counts.upgrades++;
    if (member->state == MEMBER_UP && rng_chance(&cluster->rng, 700)) {
        member_stop(member);
    } else if (member->state == MEMBER_UP && !member->node->doomed) {
        member_kill(member, SIM_KILLED);
        member_restart_in(member, rng_between(&cluster->rng, 20, 2000) * SIM_MS);
    }
}

static void upgrade(void *arg)
{
    struct cluster *cluster = arg;
    unsigned first = (unsigned)rng_below(&cluster->rng, MEMBERS);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[(first + i) % MEMBERS];
        if (!is_newest(member)) {
            replace(member);
            (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 200, 5000) * SIM_MS, SIM_SCENARIO,
                               upgrade, cluster);
            return;
        }
    }
}

void builds_begin(struct cluster *cluster)
{
    if (cluster->upgrades) {
        (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 3, 20) * SIM_S, SIM_SCENARIO, upgrade,
                           cluster);
    }
}

void builds_check(struct cluster *cluster)
{
    struct member *leader = cluster_leader(cluster);
    if (cluster->world.failed || leader == nullptr || leader->replica == nullptr || !builds_are_newest(cluster)) {
        return;
    }
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &cluster->members[i];
        if (member_is_counted(member) &&
            (member->state != MEMBER_UP || cluster->world.now_ns - member->started_ns < RAISED_NS)) {
            return;
        }
    }
    struct replica_status status;
    builds_enter(leader);
    replica_status(leader->replica, &status);
    builds_leave(leader);
    if (status.rules_version != __real_rules_version_newest()) {
        sim_fail(&cluster->world, "all members know newer rules than %u, which are still in force",
                 (unsigned)status.rules_version);
    }
    cluster->counts.upgraded += cluster->upgrades;
}
