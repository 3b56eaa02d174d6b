/* Under load, followers that the quorum doesn't need receive their entries in batches. All times are simulated. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster.h"
#include "sim/stream.h"

enum { RENEWALS = 200, WRITE_NS = 100000, LATENCY_NS = 50000 };
enum { STRAGGLERS = 8 }; /* renewals that may be slow because the network delays one message in 500 */

struct scene {
    struct cluster cluster;
    struct node *leader;
    struct ask held;
    uint64_t writes[CLUSTER_NODES_MAX]; /* of each node during the last call of renew() */
};

static void scene_open(struct scene *scene, unsigned n, uint64_t seed)
{
    cluster_open(&scene->cluster, n, seed);
    scene->cluster.world.fabric->latency_ns = LATENCY_NS;
    cluster_start_all(&scene->cluster);
    (void)cluster_wait_leader(&scene->cluster);
    cluster_run(&scene->cluster, 1000);
    scene->leader = cluster_wait_leader(&scene->cluster);
    for (unsigned i = 0; i < n; i++) {
        sim_disk_set_write_ns(scene->cluster.nodes[i].sim->disk, WRITE_NS);
    }
    ask_acquire(scene->leader, &scene->held, "kept", "agent", 600000);
    ask_wait(&scene->cluster, &scene->held);
    cluster_run(&scene->cluster, 100);
}

static uint64_t writes_of(const struct node *node)
{
    struct storage_figures figures;
    storage_figures(node->storage, &figures);
    return figures.writes;
}

/* Returns how many renewals took LIMIT_PEER_DEFER_MS / 2 or more. */
static unsigned renew(struct scene *scene, unsigned times, uint64_t pause_ms)
{
    struct cluster *cluster = &scene->cluster;
    unsigned n_slow = 0;
    for (unsigned i = 0; i < cluster->n; i++) {
        scene->writes[i] = writes_of(&cluster->nodes[i]);
    }
    for (unsigned i = 0; i < times; i++) {
        struct ask ask;
        uint64_t began_ms = cluster_now_ms(cluster);
        ask_renew(scene->leader, &ask, "kept", scene->held.token);
        ask_wait(cluster, &ask);
        assert_int_equal(ask.status, OPERATION_APPLIED);
        n_slow += cluster_now_ms(cluster) - began_ms >= LIMIT_PEER_DEFER_MS / 2;
        if (pause_ms > 0) {
            cluster_run(cluster, pause_ms);
        }
    }
    for (unsigned i = 0; i < cluster->n; i++) {
        scene->writes[i] = writes_of(&cluster->nodes[i]) - scene->writes[i];
    }
    return n_slow;
}

static uint64_t all_writes(const struct scene *scene)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < scene->cluster.n; i++) {
        sum += scene->writes[i];
    }
    return sum;
}

static struct node *busiest_follower(struct scene *scene)
{
    struct node *busiest = cluster_other(&scene->cluster, scene->leader);
    for (unsigned i = 0; i < scene->cluster.n; i++) {
        struct node *node = &scene->cluster.nodes[i];
        if (node != scene->leader && scene->writes[i] > scene->writes[busiest - scene->cluster.nodes]) {
            busiest = node;
        }
    }
    return busiest;
}

static void only_a_quorum_writes_each_entry_by_itself(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 5; n++) {
        struct scene scene;
        const uint64_t quorum = n / 2 + 1;
        scene_open(&scene, n, n);
        assert_uint_in_range(renew(&scene, RENEWALS, 0), 0, STRAGGLERS);
        assert_uint_in_range(all_writes(&scene), RENEWALS, quorum * RENEWALS + (n - quorum) * RENEWALS / 2);
        cluster_run(&scene.cluster, 500);
        for (unsigned i = 0; i < n; i++) {
            assert_int_equal(storage_next_index(scene.cluster.nodes[i].storage),
                             storage_next_index(scene.leader->storage));
        }
        cluster_close(&scene.cluster);
    }
}

static void without_load_every_follower_gets_each_entry_at_once(void **state)
{
    (void)state;
    struct scene scene;
    scene_open(&scene, 3, 1);
    (void)renew(&scene, RENEWALS, 0);
    cluster_run(&scene.cluster, 500);
    sim_node_pause(busiest_follower(&scene)->sim, 200 * SIM_MS);
    assert_int_equal(renew(&scene, 10, 2 * LIMIT_PEER_DEFER_MS), 0);
    cluster_close(&scene.cluster);
}

static void a_follower_that_stalls_delays_one_write_briefly(void **state)
{
    (void)state;
    unsigned n_late = 0;
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct scene scene;
        scene_open(&scene, 3, seed);
        (void)renew(&scene, 20 + (unsigned)seed, 0);
        sim_node_pause(busiest_follower(&scene)->sim, 200 * SIM_MS);
        uint64_t paused_ms = cluster_now_ms(&scene.cluster);
        (void)renew(&scene, 1, 0);
        n_late += cluster_now_ms(&scene.cluster) - paused_ms > (uint64_t)2 * LIMIT_PEER_DEFER_MS;
        assert_uint_in_range(renew(&scene, RENEWALS, 0), 0, STRAGGLERS);
        cluster_close(&scene.cluster);
    }
    assert_uint_in_range(n_late, 0, 2); /* the simulator delays some timers and messages */
}

/* The slow follower still answers within the deferral, so it depends on timing how soon the other one overtakes it. */
static void the_faster_follower_takes_over(void **state)
{
    (void)state;
    enum { SEEDS = 32 };
    unsigned n_prompt = 0;
    unsigned all_slow = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct scene scene;
        scene_open(&scene, 3, seed);
        (void)renew(&scene, RENEWALS, 0);
        sim_disk_set_write_ns(busiest_follower(&scene)->sim->disk, (LIMIT_PEER_DEFER_MS - 1) * SIM_MS);
        unsigned n_slow = renew(&scene, RENEWALS, 0);
        n_prompt += n_slow <= 2 * STRAGGLERS;
        all_slow += n_slow;
        cluster_close(&scene.cluster);
    }
    assert_uint_in_range(n_prompt, SEEDS / 4, SEEDS);
    assert_uint_in_range(all_slow, 0, SEEDS * RENEWALS / 4);
}

static void both_followers_stand_in_for_a_slow_leader(void **state)
{
    (void)state;
    struct scene scene;
    scene_open(&scene, 3, 1);
    (void)renew(&scene, RENEWALS, 0);
    sim_disk_set_write_ns(scene.leader->sim->disk, 40 * SIM_MS);
    assert_uint_in_range(renew(&scene, RENEWALS, 0), 0, STRAGGLERS);
    cluster_close(&scene.cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_quorum_writes_each_entry_by_itself),
        cmocka_unit_test(without_load_every_follower_gets_each_entry_at_once),
        cmocka_unit_test(a_follower_that_stalls_delays_one_write_briefly),
        cmocka_unit_test(the_faster_follower_takes_over),
        cmocka_unit_test(both_followers_stand_in_for_a_slow_leader),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
