/* Clock faults. Each node's clock drifts, and wall clocks may jump at any time. In most runs at most one wall clock
 * is wrong, so the guarantees about firings hold. In the other runs all wall clocks are wrong.
 *
 * In some runs the drift exceeds what baton tolerates. A lock may then expire early and have two holders, but all
 * other checks still apply. */
#include "cluster.h"

#define WILD_PPM    50000
#define WILD_EVERY  16u /* one seed in this many has excessive drift */
#define SKEW_MS     300 /* of a correct wall clock */
#define MINUTE_MS   60000u
#define JUMP_MAX_MS (8u * 24u * 60u * MINUTE_MS)

static void jump(void *arg)
{
    struct member *member = arg;
    struct cluster *cluster = member->cluster;
    uint64_t most_ms = (uint64_t)MINUTE_MS << rng_below(&cluster->rng, 14);
    int64_t by_ms = (int64_t)rng_between(&cluster->rng, 1, most_ms < JUMP_MAX_MS ? most_ms : JUMP_MAX_MS);
    member->node->wall_ms += rng_chance(&cluster->rng, 500) ? by_ms : -by_ms;
    cluster->counts.clock_jumps++;
    (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 1, 60) * SIM_S, SIM_SCENARIO, jump, member);
}

void clocks_open(struct cluster *cluster)
{
    bool are_wild = cluster->world.seed % WILD_EVERY == 0;
    bool are_sound = !are_wild && rng_chance(&cluster->rng, 750);
    cluster->has_wrong_clock = are_sound && cluster->n_founders >= 3 && rng_chance(&cluster->rng, 750);
    unsigned wrong = cluster->has_wrong_clock ? (unsigned)rng_below(&cluster->rng, cluster->n_founders) : MEMBERS;
    audit_trust_clocks(cluster->audit, are_sound);
    cluster->counts.one_wrong_clock += cluster->has_wrong_clock;
    cluster->counts.wild_clocks += are_wild;
    cluster->world.rate_ppm = are_wild ? WILD_PPM : SIM_RATE_PPM;
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        if (are_wild) {
            member->node->ppm = (int32_t)rng_below(&cluster->rng, 2 * WILD_PPM + 1) - WILD_PPM;
        }
        member->node->wall_ms =
            true_wall_ms(&cluster->world) + (int64_t)rng_below(&cluster->rng, 2 * SKEW_MS) - SKEW_MS;
        if (!are_sound || i == wrong) {
            (void)sim_schedule(&cluster->world, nullptr, rng_between(&cluster->rng, 1, i == wrong ? 15 : 60) * SIM_S,
                               SIM_SCENARIO, jump, member);
        }
    }
}

/* With fewer than three members, one wrong clock can decide the agreed time, so the audit stops trusting the clocks. */
void clocks_watch(struct cluster *cluster)
{
    if (cluster->has_wrong_clock && roster_size(cluster) < 3) {
        audit_trust_clocks(cluster->audit, false);
    }
}
