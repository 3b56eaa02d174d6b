/* Planned pauses: `baton pause --from`. */
#include "scenario.h"

#define AT(time_)     "2027-03-01T" time_ ":00Z"
#define HOURLY(keys_) "jobs: [{job: bill, cron: '0 * * * *', " keys_ "shell: work 1s}]"
#define PLAN          "pause bill --from " AT("03:00")

static size_t planned_count(void)
{
    return json_array_size(json_object_get(http("GET /status/bill"), "planned_pauses"));
}

SCENARIO(a_pause_includes_its_start_but_not_its_end_and_is_shown_in_advance)
{
    agent_start("a", HOURLY(""));
    baton_ok("pause 'bi*' --from " AT("03:00") " --for 1h --reason holiday");
    baton_ok("pause bill --from " AT("05:00") " --until " AT("06:30"));
    expect_int(count_of(baton_ok("status bill"), "planned pause"), 2);
    expect_int(count_of(baton_ok("next"), "paused"), 3);
    advance_to("07:01");
    expect_runs("bill 04:00 on a at 04:00", "bill 07:00 on a at 07:00");
    expect_firing("bill", "03:00", "{'state': 'missed', 'reason': 'frozen'}");
    expect_int(planned_count(), 0);
    baton_ok("status --strict");
}

SCENARIO(a_round_at_the_start_is_skipped_also_by_a_host_that_is_early)
{
    host("a")->skew_ms = 20 * SECOND_MS;
    agent_start("a", HOURLY("hosts: each, "));
    agent_start("b", HOURLY("hosts: each, "));
    baton_ok(PLAN " --for 10m");
    baton_ok("pause bill@a --from " AT("04:00") " --for 10m");
    expect_int(planned_count(), 2);
    expect_int(count_of(baton_ok("next"), "paused"), 1);
    advance_to("04:30");
    expect_runs("bill@b 04:00 on b at 04:00..04:01");
    baton_ok("status");
}

SCENARIO(an_idle_cluster_begins_on_time_and_refuses_a_waiter)
{
    peer_acquire("bill", "");
    baton_ok(PLAN " --for 1h");
    baton_ok("pause 'idle*' --from 2027-03-01T03:10:17Z --for 1h");
    struct process *waiter = baton_start("a", "run bill --ttl 1m --wait 1h -- work 1s");
    expect_time(process_wait(waiter, 5 * MINUTE_MS)->exited_ms, "03:00");
    baton_ok("revoke bill --force --reason done");
    advance_to("03:10:18");
    expect(http("GET /freezes/idle*?consistency=stale") != nullptr);
    expect_no_runs();
}

SCENARIO(an_outage_over_the_start_does_not_move_the_end)
{
    agent_start("a", HOURLY("window: 50m, "));
    baton_ok(PLAN " --for 30m");
    baton_ok("pause '*' --from " AT("03:01") " --for 15m");
    node_kill(0);
    advance_to("03:20");
    node_start(0);
    advance_to("03:40");
    expect_runs("bill 03:00 on a at 03:30..03:31");
}

SCENARIO_WITH_NODES(repeating_a_plan_changes_nothing_before_during_or_after_it, 3)
{
    agent_start("a", HOURLY(""));
    baton_ok(PLAN " --for 2h");
    baton_ok(PLAN " --for 2h --actor other");
    baton_ok("resume bill");
    expect_int(planned_count(), 1);
    advance_to("03:10");
    expect_int(baton("resume bill --from " AT("03:00"))->exit_code, 1);
    expect_text(errors_of(baton(PLAN " --for 2h")), "");
    baton_ok("resume bill");
    const struct process *repeat = baton(PLAN " --for 2h");
    expect_int(repeat->exit_code, 0);
    expect_contains(errors_of(repeat), "bill is not paused");
    advance_to("05:01");
    expect_contains(errors_of(baton(PLAN " --for 2h")), "already over");
    expect_runs("bill 04:00 on a at 04:00", "bill 05:00 on a at 05:00");
    expect_int(count_of(baton_ok("history bill"), "pause planned"), 1);
}

SCENARIO(lifting_the_pause_of_a_restore_says_that_a_planned_pause_remains)
{
    static const char *const commands[] = {"resume '*'", "unfreeze '*'"};
    baton_ok("pause '*' --from " AT("02:00") " --for 2h --actor alice");
    for (size_t i = 0; i < _Countof(commands); i++) {
        http("PUT /freezes/* {'actor': 'batond', 'reason': 'restored', 'ttl_ms': 604800000}");
        const struct process *lifting = baton("%s", commands[i]);
        expect_int(lifting->exit_code, 0);
        expect_contains(errors_of(lifting), "all jobs are still paused by alice");
    }
    expect_text(errors_of(baton("resume '*'")), "");
    expect(http("GET /freezes/*") == nullptr);
}

SCENARIO(a_plan_can_be_cancelled_or_start_in_the_past)
{
    agent_start("a", HOURLY(""));
    baton_ok(PLAN " --for 2h");
    baton_ok("resume bill --from " AT("03:00"));
    expect_contains(errors_of(baton("resume bill --from " AT("03:00"))), "no pause of bill is planned");
    expect_contains(errors_of(baton(PLAN " --until " AT("02:59"))), "must end after --from");
    expect_contains(errors_of(baton("pause bill --from soon --for 1h")), "is not a time");
    expect_contains(baton_ok("history bill"), "pause cancelled");
    advance_to("03:50");
    baton_ok(PLAN " --for 90m");
    advance_to("05:01");
    expect_runs("bill 03:00 on a at 03:00", "bill 05:00 on a at 05:00");
}
