/* `overlap: skip`: a firing that comes due during an earlier run is dropped on purpose. */
#include "scenario.h"

#define POLL(keys) "jobs: [{job: poll, every: 5m, overlap: skip, " keys "}]"
#define SKIPPED    "{'state': 'missed', 'reason': 'skipped'}"

static void expect_status(const char *job, const char *state)
{
    expect_text(json_text(http("GET /status/%s", job), "state"), state);
}

SCENARIO(overlap_skip_drops_a_firing_and_its_children_without_a_problem)
{
    const char *yaml = "jobs: [{job: poll, every: 5m, overlap: skip, shell: work 9m},"
                       "       {job: sum, after: poll, window: 12m, shell: work 1s}]";
    struct agent *a = agent_start("a", yaml);
    struct agent *b = agent_start("b", yaml);
    advance_to("03:08");
    baton_ok("status --strict");
    advance_to("03:18");
    baton_ok("status --strict");
    expect_runs("poll 03:00 on any at 03:00", "sum 03:00 on any at 03:09..03:09:10", "poll 03:10 on any at 03:10");
    expect_firing("poll", "03:05", SKIPPED);
    expect_firing("sum", "03:05", SKIPPED);
    expect_text(warnings_of(a), "");
    expect_text(warnings_of(b), "");
    advance_to("03:19:30");
}

SCENARIO(overlap_skip_goes_before_window_attempts_checks_and_limits)
{
    static const char *const jobs[] = {"window", "attempts", "check", "limit", "turns@a"};
    const char *yaml = "limits: {one: 1}\ndefaults: {overlap: skip, ttl: 1m, shell: work 330s}\njobs:\n"
                       "- {job: window, every: 5m, window: 6m}\n- {job: attempts, every: 5m, attempts: 2}\n"
                       "- {job: check, every: 5m, only_if: is-primary}\n- {job: limit, every: 5m, limit: one}\n"
                       "- {job: turns, every: 5m, hosts: each}\n";
    program_install(EVERY_HOST, "is-primary", 0, 0);
    agent_start("a", yaml);
    advance_to("03:01");
    program_install(EVERY_HOST, "is-primary", 0, 1);
    advance_to("03:09:50");
    expect_int(execution_count(nullptr), 5);
    baton_ok("status");
    for (size_t i = 0; i < _Countof(jobs); i++) {
        expect_firing(jobs[i], "03:05", "{'pending_reason': 'skipped'}");
    }
}

SCENARIO(overlap_skip_lets_wait_triggers_and_standbys_wait)
{
    const char *yaml = "defaults: {overlap: skip}\njobs:\n"
                       "- {job: waits, " NIGHTLY ", wait: 2m, shell: work 1s}\n"
                       "- {job: asked, " MANUAL ", shell: work 1s}\n"
                       "- {job: retries, " NIGHTLY ", attempts: 2, shell: fail 3m}\n";
    json_int_t waits = peer_acquire("waits", "");
    json_int_t asked = peer_acquire("asked", "");
    agent_start("a", yaml);
    agent_start("b", yaml);
    trigger_job("asked");
    advance_to("03:01");
    peer_release("waits", waits, "succeeded");
    advance_to("03:02");
    peer_release("asked", asked, "succeeded");
    advance_to("03:07");
    expect_runs("retries 03:00 on any at 03:00", "waits 03:00 on any at 03:01", "asked trigger on any at 03:02",
                "retries 03:00 on any at 03:03");
}

SCENARIO(overlap_skip_applies_once_a_policy_has_no_slot_left)
{
    baton_ok("schedule set poll --slots 2");
    for (int name = 'a'; name <= 'c'; name++) {
        agent_start(format("%c", name), POLL("shell: work 12m"));
    }
    advance_to("03:16");
    expect_runs("poll 03:00 on any at 03:00", "poll 03:05 on any at 03:05", "poll 03:15 on any at 03:15");
    expect_firing("poll", "03:10", SKIPPED);
    baton_ok("status");
}

SCENARIO(overlap_skip_does_not_hide_a_run_that_hangs)
{
    const char *yaml = "defaults: {overlap: skip, shell: poll}\njobs:\n"
                       "- {job: estimated, every: 5m, estimate: 1m}\n"
                       "- {job: expected, every: 5m, expected_every: 15m}\n"
                       "- {job: turns, every: 5m, expected_every: 15m, hosts: each, parallel: all}\n";
    program_install("a", "poll", DAY_MS, 0);
    program_install("b", "poll", SECOND_MS, 0);
    agent_start("a", yaml);
    agent_start("b", "jobs: [{job: turns, every: 5m, overlap: skip, expected_every: 15m, hosts: each, parallel: all,"
                     " shell: poll}]");
    advance_to("03:11");
    expect_status("estimated", "stuck");
    expect_status("turns", "new");
    advance_to("03:16");
    expect_status("expected", "failing");
    expect_status("turns", "failing");
}

SCENARIO(overlap_skip_lets_no_stage_pass_a_canary_that_still_runs)
{
    const char *keys = "job: patch, every: 5m, hosts: each, parallel: 2, overlap: skip, shell: work 7m";
    agent_start("canary", format("jobs: [{%s, stage: 1}]", keys));
    agent_start("db", format("jobs: [{%s, stage: 2}]", keys));
    advance_to("03:06:30");
    expect_int(execution_count(nullptr), 1);
}

SCENARIO(overlap_skip_does_not_hide_a_dead_hosts_lock)
{
    const char *yaml = POLL("ttl: 8m, shell: work 9m");
    agent_start("a", yaml);
    advance_to("03:00:30");
    agent_start("b", yaml);
    host("a")->is_cut_off = true;
    advance_to("03:07");
    expect_status("poll", "stuck");
    advance_to("03:11");
    expect_status("poll", "failing");
    expect_firing("poll", "03:05", SKIPPED);
    expect_runs("poll 03:00 on a at 03:00", "poll 03:10 on b at 03:10");
    host("a")->is_cut_off = false;
    advance_to("03:12");
}

SCENARIO(baton_run_skips_an_overlap_silently)
{
#define RUN "run poll --every 5m --window 5m --attempts 2 --overlap skip -- work 7m"
    advance_to("03:00");
    baton_start("a", RUN);
    advance_to("03:05");
    struct process *second = process_wait(baton_start("b", RUN), MINUTE_MS);
    expect_exit(second, 0, "03:05");
    expect_text(errors_of(second), "");
    advance_to("03:11");
    expect_firing("poll", "03:05", SKIPPED);
    baton_ok("status");
    expect_contains(errors_of(baton("run poll --overlap never -- true")), "is skip, allow or forbid, not \"never\"");
}

#define HOURLY_POLL(keys) "jobs: [{job: poll, cron: '0 * * * *', overlap: skip, ttl: 1h, shell: poll, " keys "}]"

static void expect_hang_reported(const char *holder)
{
    advance_to("13:55");
    baton_ok("status");
    advance_to("14:05");
    expect_int(baton("status")->exit_code, 1);
    const json_t *job = http("GET /status/poll");
    expect_json(job, format("{'state': 'stuck', 'cause': {'code': 'overrun', 'holder': '%s'}}", holder));
    expect_contains(json_text(json_object_get(job, "cause"), "text"), "That limit is only a guess");
    baton_ok("stop poll");
}

SCENARIO(overlap_skip_does_not_hide_a_first_run_that_hangs)
{
    program_install("a", "poll", DAY_MS, 0);
    agent_start("a", HOURLY_POLL(""));
    peer_acquire("leader", "");
    expect_hang_reported("a");
    expect_status("leader", "new"); /* a lock without a timetable may be held for ever */
}

SCENARIO(overlap_skip_does_not_hide_a_hang_on_a_new_host_of_a_rolling_job)
{
    program_install("a", "poll", SECOND_MS, 0);
    program_install("b", "poll", DAY_MS, 0);
    agent_start("a", HOURLY_POLL("hosts: each, parallel: 2"));
    baton_ok("trigger poll --wait");
    agent_start("b", HOURLY_POLL("hosts: each, parallel: 2"));
    expect_hang_reported("b");
}
