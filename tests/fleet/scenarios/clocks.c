/* Hosts whose wall clocks are wrong or are stepped, and time zones. */
#include <sys/stat.h>

#include "scenario.h"

#define ZONES "TZDIR=/proc/self/cwd/zones"

static void set_clock(const char *name, const char *time)
{
    host(name)->skew_ms = time_ms(time) - os_now_ms();
}

static int run_count(const char *schedule, const char *occurrence)
{
    int count = 0;
    for (int i = 0; i < execution_count(nullptr); i++) {
        const struct execution *run = execution(nullptr, i);
        count += strcmp(execution_variable(run, "BATON_SCHEDULE"), schedule) == 0 &&
                 strcmp(execution_variable(run, "BATON_OCCURRENCE"), occurrence) == 0;
    }
    return count;
}

/* The clocks are 2 minutes apart, and a firing comes each minute. So the slower agents ask for firings that a faster
 * one has already run. */
SCENARIO(three_agents_whose_clocks_differ_run_each_firing_once)
{
    enum { JOBS = 4, MINUTES = 16 };
    const char *yaml = "defaults: {jitter: 20s, wait: 20s, shell: work 5s}\njobs:\n";
    for (int i = 0; i < JOBS; i++) {
        yaml = format("%s- {schedule: job-%d, every: 1m}\n", yaml, i);
    }
    advance_to("03:00");
    for (int i = 0; i < 3; i++) {
        const char *name = format("node-%d", i);
        host(name)->skew_ms = i * 2 * MINUTE_MS;
        agent_start(name, yaml);
    }
    advance_to("03:11:55");
    for (int job = 0; job < JOBS; job++) {
        for (int minute = 0; minute < MINUTES; minute++) {
            expect_int(run_count(format("job-%d", job), occurrence_of(format("03:%02d", minute))), 1);
        }
    }
    expect_int(execution_count(nullptr), JOBS * MINUTES);
}

SCENARIO(the_fastest_clock_does_not_win_every_firing)
{
    enum { JOBS = 32, HOSTS = 5, FIRINGS = 5 * JOBS };
    const char *yaml = "defaults: {shell: work 1s}\njobs:\n";
    for (int i = 0; i < JOBS; i++) {
        yaml = format("%s- {schedule: job-%d, cron: '%d 0-4 3 * * *'}\n", yaml, i, i % 4);
    }
    host("host-0")->skew_ms = 50;
    for (int i = 0; i < HOSTS; i++) {
        agent_start(format("host-%d", i), yaml);
    }
    advance_to("03:05");
    expect_int(execution_count(nullptr), FIRINGS);
    for (int i = 0; i < HOSTS; i++) {
        const char *name = format("host-%d", i);
        int share = 0;
        for (int run = 0; run < execution_count(nullptr); run++) {
            share += strcmp(execution(nullptr, run)->host, name) == 0;
        }
        expect_between(share, FIRINGS / 20, FIRINGS * 2 / 5);
    }
}

/* The agent notices each step only when it checks its clock, every 30 s, because the simulated system doesn't signal
 * steps. */
SCENARIO(clocks_that_are_set_lose_and_repeat_nothing)
{
    set_clock("a", "01:00");
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", window: 4h, shell: work 1m}]");
    expect_text(json_text(health_of(a, "backup"), "next_at"), occurrence_of("03:00"));
    advance_to("03:30");
    set_clock("a", "03:30");
    advance_to("03:35");
    expect_json(health_of(a, "backup"), "{'state': 'idle'}");
    set_clock("a", "02:59");
    advance_to("03:40");
    expect_int(count_of(log_of(a), "the clock was set"), 2);
    expect_text(json_text(health_of(a, "backup"), "next_at"), occurrence_of("03:00+1d"));
    expect_runs("backup 03:00 on a at 03:30..03:30:31");
}

/* No trigger could clear the problem of a firing that is still to come. */
SCENARIO(a_failed_start_by_a_fast_clock_is_no_problem_before_the_firing_is_due)
{
    program_break("a", "report");
    agent_start("a", "jobs: [{job: report, cron: '30 3 * * *', command: [report]}]");
    set_clock("a", "03:29");
    advance_to("03:05");
    expect_firing("report", "03:30", "{'state': 'open', 'pending_reason': 'could_not_start'}");
    expect_json(http("GET /status/report"), "{'state': 'new'}");
    advance_to("03:31");
    expect_json(http("GET /status/report"), "{'state': 'failing'}");
}

SCENARIO(deadlines_do_not_depend_on_the_wall_clock)
{
    host("past")->skew_ms = -3000 * DAY_MS;
    host("future")->skew_ms = 3000 * DAY_MS;
    struct agent *past = agent_start("past", "jobs: [{schedule: old, every: 1h, max_runtime: 10m, shell: work 1h}]");
    struct agent *future =
        agent_start("future", "jobs: [{schedule: new, every: 1h, max_runtime: 10m, shell: work 1h}]");
    advance_to("03:11");
    expect_time(execution("work", 0)->ended_ms, "03:10");
    expect_time(execution("work", 1)->ended_ms, "03:10");
    expect_contains(log_of(past), "outcome=max_runtime");
    expect_contains(log_of(future), "outcome=max_runtime");
}

/* Berlin's clocks change on the 28th of March and on the 31st of October, which are 27 and 244 days ahead. */
SCENARIO(firings_are_named_across_changes_of_daylight_saving_time)
{
    static const struct {
        const char *now;
        const char *firing;
        bool runs;
    } rows[] = {
        {"01:30:05+26d", "01:30+26d", true},
        {"01:00:05+27d", "01:00+27d", true}, /* 02:30 is skipped, so it fires at the change */
        {"23:00+27d", "01:00+27d", false},   /* a timer that fires late, to catch up */
        {"00:29:20+28d", "00:30+28d", true}, /* a host whose timer is early */
        {"00:30:05+244d", "00:30+244d", true},
        {"01:30:05+244d", "00:30+244d", false}, /* 02:30 for the second time */
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        int before = execution_count(nullptr);
        set_clock("office", rows[i].now);
        struct process *run = baton("TZ=Europe/Berlin run backup --cron '30 2 * * *' -- work 1s");
        expect_int(run->exit_code, 0);
        expect_text(json_text(status_file_of(run), "occurrence"), occurrence_of(rows[i].firing));
        expect_int(execution_count(nullptr) - before, rows[i].runs);
    }
    expect_text(execution_variable(execution(nullptr, 3), "BATON_OCCURRENCE"), occurrence_of("00:30+244d"));
}

/* ---- updates of tzdata ---- */

/* Installs a TZif file for Etc/GMT-5 with the given fixed offset. The service knows that zone's name too. */
static void install_zone(int hours_east)
{
    const uint32_t numbers[] = {0, 0, 0, 0, htobe32(1), htobe32(4), htobe32((uint32_t)hours_east * 3600)};
    struct buffer file = {0};
    for (int block = 0; block < 2; block++) {
        buffer_append(&file, (const char[20]){"TZif2"}, 20);
        buffer_append(&file, numbers, sizeof numbers);
        buffer_append(&file, "\0\0TST", 6);
    }
    buffer_printf(&file, "\nTST-%d\n", hours_east);
    (void)mkdir("zones", 0700);
    (void)mkdir("zones/Etc", 0700);
    write_file("zones/Etc/GMT-5", buffer_slice(&file));
}

/* Under the new zone rules, 08:00 has already passed, so the firing runs at once. */
SCENARIO(a_running_agent_follows_new_zone_rules)
{
    install_zone(4);
    advance_to("03:20");
    struct agent *a =
        agent_create("a", "jobs: [{schedule: backup, cron: '0 8 * * *', timezone: Etc/GMT-5, shell: work 1m}]");
    a->variables = ZONES;
    agent_launch(a);
    expect_text(json_text(health_of(a, "backup"), "next_at"), occurrence_of("04:00"));
    advance_to("03:30");
    install_zone(5);
    advance_to("04:05");
    expect_runs("backup 03:00 on a at 03:30..03:30:31");
    expect_json(health_of(a, "backup"),
                format("{'last_outcome': 'succeeded', 'next_at': '%s'}", occurrence_of("03:00+1d")));
}

/* Sets the clock to `time`, and runs a `baton run` line that is due at 08:00 and 08:30 local time. Returns its standard
 * error. */
static const char *run_at(const char *time)
{
    set_clock("office", time);
    struct process *run = baton(ZONES " run backup --cron '0,30 8 * * *' --timezone Etc/GMT-5 -- work 1s");
    expect_int(run->exit_code, 0);
    return errors_of(run);
}

SCENARIO(a_local_time_that_has_run_does_not_run_again_under_other_rules)
{
    const char *shifted = "under other time zone rules";
    install_zone(5);
    expect_lacks(run_at("03:00:05"), shifted);
    expect_lacks(run_at("03:30:05"), shifted);
    install_zone(4);
    expect_contains(run_at("04:00:05"), shifted);
    expect_contains(run_at("04:30:05"), shifted);
    expect_lacks(run_at("04:00:05+1d"), shifted);
    expect_runs("backup 03:00 on office at 02:57", "backup 03:30 on office next", "backup 04:00+1d on office next");
}

SCENARIO(a_run_by_hand_is_not_taken_for_other_zone_rules)
{
    install_zone(5);
    run_at("03:30:05");
    peer_release("backup", peer_acquire("backup", format("'occurrence': '%s'", occurrence_of("02:00+1d"))),
                 "succeeded");
    run_at("03:00:05+1d");
    expect_runs("backup 03:30 on office at 02:57", "backup 03:00+1d on office next");
}

SCENARIO(a_host_that_wakes_late_runs_an_only_firing_within_its_window)
{
    set_clock("a", "01:00");
    agent_start("a", "jobs: [{job: once, cron: '@at 2027-03-01 03:00', window: 15m, shell: work 1s}]");
    advance_to("03:05");
    set_clock("a", "03:05");
    advance_to("03:07");
    expect_runs("once 03:00 on a at 03:05..03:07");
}
