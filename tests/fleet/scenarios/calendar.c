/* Timetables with a weekday offset or a start date, in each program that takes a timetable, and the predictions of
 * `baton next`. */
#include "scenario.h"

SCENARIO(an_agent_follows_offsets_and_starts)
{
    struct agent *a = agent_start("a", "defaults: {shell: work 1m, timezone: Europe/Berlin}\njobs:\n"
                                       "- {job: patch, cron: '0 4 * feb friL+3'}\n"
                                       "- {job: dump, every: 14d from 2027-03-01 04:10}\n"
                                       "- {job: copy, after: dump}\n"
                                       "- {job: poll, cron: '@every 7min from 2027-03-01 04:20'}\n");
    expect_json(timetable_of("copy"), "{'cron': '@every 2w from 2027-03-01 04:10', 'timezone': 'Europe/Berlin'}");
    expect_contains(baton_ok("next --prefix dump --for 5w"), "2027-03-29T02:10:00");
    advance_to("03:30");
    expect_runs("patch 03:00 on a at 03:00", "dump 03:10 on a at 03:10", "copy 03:10 on a at 03:11..03:12",
                "poll 03:20 on a at 03:20", "poll 03:27 on a at 03:27");
    expect_text(warnings_of(a), "");
    baton_ok("status --strict");
}

SCENARIO(baton_run_skips_until_the_start)
{
#define FORTNIGHTLY "dump --every '2w from 2027-03-01 12:00' --timezone Asia/Tokyo"
    expect_text(errors_of(baton("run " FORTNIGHTLY " -- work 1s")), "");
    baton_ok("schedule set " FORTNIGHTLY);
    expect_json(timetable_of("dump"),
                "{'cron': '@every 2w from 2027-03-01 12:00', 'timezone': 'Asia/Tokyo', 'conflicts': []}");
    advance_to("03:00");
    baton_ok("run " FORTNIGHTLY " -- work 1s");
    baton_ok("run " FORTNIGHTLY " -- work 1s");
    expect_runs("dump 03:00 on office at 03:00");
    expect_contains(errors_of(baton("run late --every '2w from 2127-03-01 12:00' -- true")), "12 years");
    expect_contains(errors_of(baton("schedule set late --every '2w from 2127-03-01 12:00'")), "12 years");
}

#define PATCH(keys) "jobs: [{job: patch, hosts: each, shell: work 1m, " keys "}]"

SCENARIO(next_shows_the_order_that_the_round_then_has)
{
    agent_start("a", PATCH("cron: '0 4 * * *'"));
    agent_start("b", PATCH("cron: '0 4 * * *'"));
    agent_start("c", PATCH("cron: '0 4 * * *', stage: 1"));
    expect_contains(baton_ok("next patch"), "\n1\tc\t1\t-\n2\ta\t-\t-\n2\tb\t-\t-\n");
    advance_to("03:00");
    trigger_job("patch@a");
    advance_to("03:30");
    expect_contains(baton_ok("next patch"), "\n1\tc\t1\t-\n2\tb\t-\t-\n3\ta\t-\t-\n");
    expect_contains(baton_ok("next patch@a"), "\tpatch@a\t");
    expect_contains(errors_of(baton("next pacth")), "did you mean patch");
    advance_to("04:10");
    expect_runs("patch@a trigger on a at 03:00", "patch@c 04:00 on c at 04:00", "patch@b 04:00 on b next",
                "patch@a 04:00 on a next");
}

SCENARIO(next_says_who_is_left_out_when_the_round_is_due)
{
    for (int name = 'a'; name <= 'e'; name++) {
        agent_start(format("%c", name), PATCH("cron: '0 4 * * wed', window: 1h"));
    }
    agent_stop(agent_start("f", PATCH("cron: '0 4 * * wed', window: 1h")));
    agent_start("g", PATCH("cron: '0 4 * * thu', window: 1h"));
    baton_ok("drain a --for 1d");
    baton_ok("pause patch@b --until 2027-03-03T04:30:00Z");
    baton_ok("drain c");
    baton_ok("pause patch@d --for 1w");
    baton_ok("pause patch@e --from 2027-03-03T00:00:00Z --for 1d");
    const char *shown = baton_ok("next patch");
    expect_contains(shown, "\n1\ta\t-\t-\n2\tb\t-\tpaused until 2027-03-03T04:");
    expect_contains(shown, "\n-\tc\t-\tleft out: drained\n-\td\t-\tleft out: paused until 2027-03-08");
    expect_contains(shown, "\n-\te\t-\tleft out: paused until 2027-03-04");
    expect_contains(shown, "\n-\tf\t-\tleft out: agent stopped");
    expect_contains(shown, "\n-\tg\t-\tleft out: it has another timetable");
}

SCENARIO(next_lets_a_blocked_trigger_wait_for_its_whole_window)
{
    for (int name = 'a'; name <= 'c'; name++) {
        agent_start(format("%c", name), PATCH(MANUAL ", window: 5h, if_blocked: skip"));
    }
    baton_ok("drain b --for 2h");
    baton_ok("drain c --for 6h");
    const char *shown = baton_ok("next patch");
    expect_contains(shown, "\n2\tb\t-\tdrained until");
    expect_contains(shown, "\n-\tc\t-\tleft out: drained");
}

SCENARIO(next_warns_of_a_round_that_exceeds_its_window)
{
    program_print(EVERY_HOST, "is-leader", "1");
    for (int name = 'a'; name <= 'e'; name++) {
        agent_start(format("%c", name),
                    PATCH(MANUAL ", window: 1h, estimate: 20m, parallel: 50%, pause: 5m, stage: is-leader"));
    }
    struct process *next = baton("next patch");
    expect_contains(output_of(next), "-\ta\t-\tstage not known yet\n");
    expect_contains(errors_of(next), "needs 70m with parallel 2, which exceeds its window of 1h");
    baton_ok("drain e");
    expect_json(json_loads(baton_ok("next patch --json"), 0, nullptr),
                "{'round': {'duration_ms': 2700000, 'exceeds_window': false}}");
}

SCENARIO(the_list_of_next_allows_for_a_percentage_in_parallel)
{
    for (int name = 'a'; name <= 'd'; name++) {
        agent_start(format("%c", name), PATCH(NIGHTLY ", parallel: 50%"));
    }
    advance_to("03:10");
    const json_t *firing =
        json_array_get(json_object_get(json_loads(baton_ok("next --json"), 0, nullptr), "firings"), 0);
    expect_between(json_integer_value(json_object_get(firing, "round_duration_ms")), 120000, 125000);
}

SCENARIO(next_counts_the_slots_and_pauses_of_each_group)
{
#define RACK(name) PATCH("cron: '0 4 * * *', window: 150s, estimate: 1m, parallel: all, pause: 40s, group: " name)
    agent_start("a1", RACK("a"));
    agent_start("a2", RACK("a"));
    agent_start("b1", RACK("b"));
    agent_start("b2", RACK("b"));
    struct process *next = baton("next patch --json");
    expect_json(json_loads(output_of(next), 0, nullptr), "{'round': {'parallel': 2, 'duration_ms': 160000}}");
    expect_contains(errors_of(baton("next patch")), "raise window or the slots of its groups");
    baton_ok("group set a --slots 2");
    expect_json(json_loads(baton_ok("next patch --json"), 0, nullptr),
                "{'round': {'parallel': 3, 'duration_ms': 160000}}");
    baton_ok("group set b --slots 2");
    expect_json(json_loads(baton_ok("next patch --json"), 0, nullptr),
                "{'round': {'parallel': 4, 'duration_ms': 60000}}");
    baton_ok("group set b --slots 1");
    advance_to("04:10");
    expect_int(execution_count(nullptr), 3); /* as the warning said */
    const json_t *firing =
        json_array_get(json_object_get(json_loads(baton_ok("next --json"), 0, nullptr), "firings"), 0);
    expect_between(json_integer_value(json_object_get(firing, "round_duration_ms")), 160000, 165000);
}

SCENARIO(next_knows_which_hosts_outlast_a_pause)
{
    static const struct {
        const char *job;
        const char *keys;
        bool runs;
    } jobs[] = {{"plain", "", false},
                {"waits", ", wait: 10m", true},
                {"brief", ", wait: 2m", false},
                {"jitters", ", jitter: 10m", true},
                {"window", ", window: 1h", true},
                {"narrow", ", window: 320s", false},
                {"skips", ", window: 1h, if_blocked: skip", false},
                {"mixed", ", wait: 10m", false}};
    enum { JOBS = _Countof(jobs) };
    const char *yaml = "defaults: {hosts: each, shell: work 1s}\njobs:\n";
    for (size_t i = 0; i < JOBS; i++) {
        yaml = format("%s- {job: %s, " NIGHTLY "%s}\n", yaml, jobs[i].job, jobs[i].keys);
    }
    agent_start("a", yaml);
    agent_start("b", "jobs: [{job: mixed, hosts: each, " NIGHTLY ", shell: work 1s}]");
    for (size_t i = 0; i < JOBS; i++) {
        baton_ok("pause %s --until 2027-03-01T03:05:00Z", jobs[i].job);
        expect_contains(baton_ok("next %s", jobs[i].job), jobs[i].runs ? "\n1\ta\t" : "\n-\ta\t-\tleft out: paused");
    }
    advance_to("03:15");
    for (size_t i = 0; i < JOBS; i++) {
        expect_text(attempts_of(format("%s@a", jobs[i].job)), jobs[i].runs ? "a succeeded" : "");
    }
}

SCENARIO(next_counts_a_pause_that_interrupts_the_round)
{
    for (int stage = 1; stage <= 3; stage++) {
        agent_start(format("h%d", stage), format(PATCH("cron: '0 4 * * *', estimate: 1m, stage: %d"), stage));
    }
    baton_ok("drain h1 --until 2027-03-01T04:00:30Z");
    baton_ok("pause patch --from 2027-03-01T04:01:30Z --until 2027-03-01T04:10:00Z");
    expect_json(json_loads(baton_ok("next patch --json"), 0, nullptr),
                "{'round': {'duration_ms': 660000, 'hosts': [{'host': 'h2'}, {'host': 'h1'}, {'host': 'h3'}]}}");
    advance_to("04:12");
    expect_runs("patch@h2 04:00 on h2 at 04:00", "patch@h1 04:00 on h1 next",
                "patch@h3 04:00 on h3 at 04:10..04:10:10");
}
