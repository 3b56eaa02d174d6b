/* A pause, a drain and an acknowledgement end at the time that they show, also after an outage. */
#include "scenario.h"

#define HOURLY(keys_) "jobs: [{job: bill, cron: '0 * * * *', " keys_ "shell: work 1s}]"

static void stop_cluster_until(const char *time, int nodes)
{
    for (int i = 0; i < nodes; i++) {
        node_kill(i);
    }
    advance_to(time);
    for (int i = 0; i < nodes; i++) {
        node_start(i);
    }
}

SCENARIO_WITH_NODES(an_outage_within_a_pause_and_a_drain_is_not_added_to_them, 3)
{
    agent_start("a", HOURLY(""));
    baton_ok("pause bill --until 2027-03-01T03:50:00Z");
    baton_ok("drain a --for 50m");
    advance_to("03:05");
    stop_cluster_until("03:40", 3);
    advance_to("04:01");
    expect_runs("bill 04:00 on a at 04:00");
    baton_ok("status");
}

SCENARIO(a_firing_that_an_outage_takes_after_the_end_of_a_pause_is_a_problem)
{
    struct agent *agent = agent_start("a", HOURLY("window: 10m, "));
    baton_ok("pause bill --until 2027-03-01T03:50:00Z");
    advance_to("03:05");
    agent_stop(agent);
    stop_cluster_until("04:30", 1);
    agent_launch(agent);
    advance_to("04:32");
    expect_int(baton("status")->exit_code, 1);
    advance_to("05:01");
    expect_firing("bill", "03:00", "{'state': 'missed', 'reason': 'frozen'}");
    expect_firing("bill", "04:00", "{'state': 'missed', 'reason': 'service_down'}");
    expect_runs("bill 05:00 on a at 05:00");
}

SCENARIO(an_idle_cluster_ends_a_pause_on_time)
{
    baton_ok("pause 'idle*' --until 2027-03-01T03:10:17Z");
    stop_cluster_until("03:05", 1);
    advance_to("03:10:15");
    expect(http("GET /freezes/idle*?consistency=stale") != nullptr);
    advance_to("03:10:19");
    expect(http("GET /freezes/idle*?consistency=stale") == nullptr);
}

SCENARIO(an_outage_is_not_added_to_an_acknowledgement)
{
    agent_start("a", "jobs: [{job: bill, " NIGHTLY ", shell: fail 1s}]");
    advance_to("03:05");
    baton_ok("ack bill --for 1h --reason known");
    stop_cluster_until("04:00", 1);
    advance_to("04:04");
    baton_ok("status");
    advance_to("04:06");
    expect_int(baton("status")->exit_code, 1);
}

/* a is cut off during the pause, so it asks for the firing afterwards, when `other` has the group's slot. */
SCENARIO(a_late_refusal_does_not_bring_back_a_firing_that_a_pause_has_skipped)
{
    const char *yaml = "jobs: [{job: backup, " NIGHTLY ", group: db, shell: work 1m}]";
    const struct agent *late = agent_start("a", yaml);
    baton_ok("pause backup --for 10m");
    host("a")->is_cut_off = true;
    json_int_t token = peer_acquire("other", "'constraints': {'group': 'db'}");
    advance_to("03:15");
    host("a")->is_cut_off = false;
    advance_to("03:20");
    expect_contains(log_of(late), "reason=group_full");
    agent_stop(late);
    peer_release("other", token, "succeeded");
    agent_start("b", yaml);
    advance_to("03:30");
    expect_no_runs();
    expect_firing("backup", "03:00", "{'pending_reason': 'frozen'}");
}
