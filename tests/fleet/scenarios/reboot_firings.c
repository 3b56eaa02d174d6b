/* What becomes of the firings of other jobs during a planned reboot. */
#include "scenario.h"

/* The first host orders its reboot at 03:00:30. */
#define PATCH                                                                                                          \
    "jobs:\n- {job: patch, " NIGHTLY ", hosts: each, shell: work 30s, reboot_if: 'true', reboot_command: reboot,"      \
    " verify: is-up}\n"
#define SUCCEEDED "{'state': 'succeeded', 'attempts': 1}"
#define EXCUSED   "{'state': 'missed', 'reason': 'rebooting'}"

static struct agent *start(const char *name, const char *yaml)
{
    program_install(name, "reboot", 100, 0);
    program_install(name, "is-up", 100, 0);
    return agent_start(name, yaml);
}

static void start_notifier(void)
{
    baton_start("monitor", "notify --webhook-file webhook --settle 0");
}

static void shut_down(const struct agent *agent)
{
    agent_stop(agent);
    machine_power_off(host(agent->host));
}

static void boot(struct agent *agent)
{
    machine_power_on(host(agent->host));
    agent_launch(agent);
}

static void stay_green_for(int64_t ms)
{
    json_t *problems = nullptr;
    for (; ms > 0 && json_array_size(problems) == 0; ms -= 5 * SECOND_MS) {
        advance_by(5 * SECOND_MS);
        problems = json_object_get(http("GET /status"), "problems");
    }
    expect_json(problems, "[]");
}

/* Host a is off from 03:00:40 to `time`. */
static void reboot_until(struct agent *a, const char *time)
{
    advance_to("03:00:40");
    shut_down(a);
    advance_to(time);
    boot(a);
}

SCENARIO(firings_of_every_phase_start_after_the_reboot)
{
    struct agent *a = start("a", PATCH "- {job: up, cron: '1 3 * * *', shell: work 1s}\n"
                                       "- {job: down, cron: '3 3 * * *', shell: work 1s}\n"
                                       "- {job: windowed, cron: '3 3 * * *', window: 1h, shell: work 1s}\n"
                                       "- {job: rolling, cron: '3 3 * * *', hosts: each, shell: work 1s}\n"
                                       "- {job: child, cron: '3 3 * * *', after: down, shell: work 1s}\n"
                                       "- {job: jittery, " NIGHTLY ", jitter: 5m, shell: work 1s}\n"
                                       "- {job: verifying, cron: '9 3 * * *', only_if: is-up, shell: work 1s}\n"
                                       "- {job: manual, " MANUAL ", shell: work 1s}\n");
    start_notifier();
    advance_to("03:01:05");
    expect_contains(baton_ok("status up"), "waits for the end of a reboot");
    expect_firing("jittery", "03:00", "{'pending_reason': 'nobody_asked', 'awaits_reboot': true}");
    shut_down(a);
    const char *trigger = trigger_job("manual");
    stay_green_for(7 * MINUTE_MS);
    expect_contains(baton_ok("status down"), "waits for the end of a reboot");
    program_install("a", "is-up", 100, 1);
    boot(a);
    stay_green_for(4 * MINUTE_MS);
    expect_int(execution_count("work"), 1);
    program_install("a", "is-up", 100, 0);
    stay_green_for(3 * MINUTE_MS);
    expect_int(execution_count("work"), 9);
    expect_firing("manual", trigger, SUCCEEDED);
    expect_text(webhook_changes(), "");
}

SCENARIO(of_a_frequent_job_only_the_newest_firing_starts)
{
    struct agent *a = start("a", PATCH "- {job: sweep, every: 1m, expected_every: 90s, shell: work 25s}\n"
                                       "- {job: report, cron: '2 3 * * *', after: sweep, shell: work 1s}\n");
    start_notifier();
    reboot_until(a, "03:03:45");
    stay_green_for(4 * MINUTE_MS);
    expect_firing("sweep", "03:02", EXCUSED);
    expect_firing("sweep", "03:03", SUCCEEDED);
    expect_firing("sweep", "03:04", EXCUSED); /* the delayed run of 03:03 had not ended yet */
    expect_firing("sweep", "03:05", SUCCEEDED);
    expect_firing("report", "03:02", SUCCEEDED);
    expect_json(timetable_of("sweep"), "{'last_problem': null}");
    expect_text(webhook_changes(), "");
    expect_lacks(warnings_of(a), "firing missed");
}

SCENARIO(a_reboot_postpones_the_expected_every_of_a_policy)
{
    struct agent *a = start("a", PATCH "- {job: sweep, every: 1m, shell: work 1s}\n");
    baton_ok("schedule set sweep --expected-every 90s");
    start_notifier();
    reboot_until(a, "03:04:30");
    stay_green_for(2 * MINUTE_MS);
    expect_firing("sweep", "03:02", EXCUSED);
    expect_text(webhook_changes(), "");
}

static bool has_ordered_reboot(const void *index)
{
    return execution_count("reboot") > *(const int *)index;
}

SCENARIO(a_round_of_reboots_raises_no_alert_on_any_host)
{
    const char *yaml = PATCH "- {job: stops, every: 1m, hosts: each, expected_every: 2m, shell: work 10s}\n"
                             "- {job: continues, every: 1m, hosts: each, on_error: continue, shell: work 10s}\n"
                             "- {job: staged, every: 1m, hosts: each, stage: %d, shell: work 1s}\n"
                             "- {job: shared, every: 1m, shell: work 1s}\n"
                             "- {job: compact, cron: '2 3 * * *', hosts: each, shell: work 1s}\n";
    struct agent *agents[3];
    for (int i = 0; i < 3; i++) {
        agents[i] = start(format("%c", 'a' + i), format(yaml, i));
    }
    start("d", "jobs: [{job: child, every: 1m, after: stops, expected_every: 3m, shell: work 1s}]");
    start_notifier();
    for (int i = 0; i < 3; i++) {
        expect(advance_until(has_ordered_reboot, &i, 5 * MINUTE_MS));
        advance_by(SECOND_MS);
        struct agent *agent = agents[execution("reboot", i)->host[0] - 'a'];
        shut_down(agent);
        stay_green_for(130 * SECOND_MS);
        boot(agent);
    }
    stay_green_for(3 * MINUTE_MS);
    for (int i = 0; i < 3; i++) {
        expect_firing(format("compact@%c", 'a' + i), "03:02", SUCCEEDED);
    }
    expect_text(webhook_changes(), "");
}

SCENARIO(the_only_node_reboots_with_its_host)
{
    struct agent *a = start("a", PATCH "- {job: backup, cron: '2 3 * * *', shell: work 1s}\n"
                                       "- {job: sweep, every: 10s, hosts: each, shell: work 1s}\n");
    start("b", "jobs: [{job: poll, every: 5s, expected_every: 1m, shell: work 1s}]");
    start_notifier();
    advance_to("03:00:40");
    shut_down(a);
    node_kill(0);
    advance_to("03:05");
    node_start(0);
    advance_to("03:05:20");
    boot(a);
    stay_green_for(3 * MINUTE_MS);
    expect_firing("backup", "03:02", SUCCEEDED);
    expect_json(timetable_of("poll"), "{'last_problem': null}");
    expect_text(webhook_changes(), "baton unreachable, baton ok"); /* the notifier is on another host */
}

SCENARIO(the_miss_of_a_stopped_agent_is_not_blamed_on_the_reboot_of_the_only_node)
{
    node_place(0, host("a"));
    struct agent *a = start("a", PATCH);
    struct agent *b = start("b", "jobs: [{job: sweep, " NIGHTLY ", hosts: each, window: 10m, shell: work 1s}]");
    advance_to("02:59");
    agent_stop(b);
    reboot_until(a, "03:03");
    advance_to("03:11");
    expect_firing("sweep@b", "03:00", "{'state': 'missed', 'reason': 'nobody_asked'}");
}

SCENARIO(a_firing_that_other_hosts_leave_out_waits_for_the_rebooting_one)
{
    const char *jobs = "- {job: declined, cron: '2 3 * * *', only_if: is-primary, shell: work 1s}\n"
                       "- {job: skipped, cron: '2 3 * * *', skip_if: is-replica, shell: work 1s}\n";
    program_install("a", "is-primary", 100, 0);
    program_install("a", "is-replica", 100, 1);
    program_install("b", "is-primary", 100, 1);
    program_install("b", "is-replica", 100, 0);
    start("b", format("jobs:\n%s", jobs));
    start_notifier();
    reboot_until(start("a", format(PATCH "%s", jobs)), "03:06");
    stay_green_for(MINUTE_MS);
    expect_firing("declined", "03:02", SUCCEEDED);
    expect_firing("skipped", "03:02", SUCCEEDED);
    expect_text(webhook_changes(), "");
}

SCENARIO(a_firing_that_waited_may_be_skipped_after_the_reboot)
{
    program_install("a", "is-replica", 100, 1);
    struct agent *a = start("a", PATCH "- {job: backup, cron: '1 3 * * *', skip_if: is-replica, shell: work 1s}\n");
    advance_to("03:01:10");
    shut_down(a);
    program_install("a", "is-replica", 100, 0);
    advance_to("03:04");
    boot(a);
    stay_green_for(3 * MINUTE_MS);
    expect_firing("backup", "03:01", "{'pending_reason': 'skipped'}");
}

SCENARIO(a_reboot_revives_no_firing_that_was_lost_or_paused)
{
    struct agent *a = start("a", PATCH "- {job: lost, cron: '58 * * * *', shell: work 1s}\n"
                                       "- {job: paused, cron: '2 3 * * *', shell: work 1s}\n");
    agent_stop(a);
    advance_to("02:59:50");
    agent_launch(a);
    pause_job("paused");
    advance_to("03:00:40");
    shut_down(a);
    advance_to("03:04");
    resume_job("paused");
    expect_json(http("GET /status"), "{'problems': [{'name': 'lost', 'code': 'nobody_asked'}]}");
    boot(a);
    advance_to("03:57");
    expect_int(execution_count("work"), 1);
    advance_to("03:59");
    expect_firing("lost", "02:58", "{'reason': 'nobody_asked'}");
}

/* Host a starts late, and so leaves out the firing that host b has skipped. Its reboot begins only afterwards. */
SCENARIO(a_later_reboot_revives_no_firing_that_another_host_has_skipped)
{
    const char *job = "- {job: backup, cron: '58 2 * * *', window: 1h, skip_if: is-replica, shell: work 1s}\n";
    program_install("a", "is-replica", 100, 1);
    program_install("b", "is-replica", 100, 0);
    struct agent *a = start("a", format(PATCH "%s", job));
    start("b", format("jobs:\n%s", job));
    agent_stop(a);
    advance_to("02:59:50");
    agent_launch(a);
    reboot_until(a, "03:04");
    advance_to("03:10");
    expect_firing("backup", "02:58", "{'state': 'open', 'pending_reason': 'skipped'}");
}

SCENARIO(a_window_that_closes_during_a_reboot_is_a_problem)
{
    reboot_until(start("a", PATCH "- {job: backup, cron: '2 3 * * *', window: 2m, shell: work 1s}\n"
                                  "- {job: long, cron: '2 3 * * *', window: 1h, estimate: 58m, shell: work 1s}\n"),
                 "03:06");
    advance_to("03:07");
    expect_json(http("GET /status"), "{'problems': [{'code': 'rebooting'}, {'code': 'rebooting'}]}");
    expect_contains(output_of(baton("status backup")), "was missed because its host was rebooting");
    expect_json(timetable_of("backup"), "{'last_problem': {'reason': 'rebooting'}}");
    expect_int(execution_count("work"), 1);
}

SCENARIO(a_firing_waits_for_an_hour_at_most)
{
    start("peer", "jobs: [{job: backup, " NIGHTLY ", shell: work 1s}]");
    json_int_t token = peer_acquire("patch@peer", "'constraints': {'job': 'patch', 'reboots': true}");
    http("POST /locks/patch@peer/renew {'token': %d, 'phase': 'rebooting'}", (int)token);
    advance_to("04:01");
    peer_release("patch@peer", token, "succeeded");
    advance_to("04:03");
    expect_no_runs();
    expect_json(http("GET /status"), "{'problems': [{'name': 'backup', 'code': 'rebooting'}]}");
}

SCENARIO(the_jobs_of_a_host_that_never_returns_are_problems)
{
    struct agent *a = start("a", PATCH "- {job: backup, cron: '2 3 * * *', shell: work 1s}\n"
                                       "- {job: sweep, every: 1m, hosts: each, shell: work 1s}\n");
    advance_to("03:00:40");
    shut_down(a);
    advance_to("03:15");
    baton_ok("status");
    advance_to("03:19");
    expect_int(baton("status backup")->exit_code, 1);
    expect_int(baton("status sweep")->exit_code, 1);
    expect_firing("sweep@a", "03:17", "{'reason': 'nobody_asked'}");
}

SCENARIO(a_firing_still_waits_after_its_host_briefly_went_back_to_waiting)
{
    program_install("a", "is-primary", 20 * SECOND_MS, 0);
    struct agent *a = start("a", PATCH "- {job: first, " NIGHTLY ", shell: work 90s}\n"
                                       "- {job: second, cron: '1 3 * * *', shell: work 6m}\n"
                                       "- {job: backup, cron: '2 3 * * *', only_if: is-primary, shell: work 1s}\n");
    start_notifier();
    advance_to("03:04:59");
    proxy_hold("backup"); /* a request that came during the pause would rightly be granted */
    advance_to("03:05");
    pause_job("patch");
    advance_to("03:05:02");
    resume_job("patch");
    advance_to("03:05:04");
    proxy_pass();
    stay_green_for(3 * MINUTE_MS);
    expect_firing("backup", "03:02", "{'awaits_reboot': true}");
    shut_down(a);
    boot(a);
    stay_green_for(2 * MINUTE_MS);
    expect_firing("backup", "03:02", SUCCEEDED);
    expect_text(webhook_changes(), "");
}

SCENARIO(a_firing_that_is_declined_after_the_reboot_keeps_that_cause)
{
    program_install("a", "is-primary", 100, 1);
    reboot_until(start("a", PATCH "- {job: backup, cron: '2,12 3 * * *', only_if: is-primary, shell: work 1s}\n"),
                 "03:04");
    advance_to("03:08");
    expect_json(http("GET /status"), "{'problems': [{'name': 'backup', 'code': 'declined'}]}");
    advance_to("03:13");
    expect_firing("backup", "03:02", "{'state': 'missed', 'reason': 'declined'}");
}

/* A script reboots the host `peer` for a job of its own. */
static void reboot_peer(const char *job, const char *until)
{
    const char *id = format("%s@peer", job);
    json_int_t token = peer_acquire(id, format("'constraints': {'job': '%s', 'reboots': true}", job));
    http("POST /locks/%s/renew {'token': %d, 'phase': 'rebooting'}", id, (int)token);
    advance_to(until);
    peer_release(id, token, "succeeded");
}

SCENARIO(short_reboots_do_not_excuse_a_firing_that_had_hours)
{
    start("peer", "jobs: [{job: backup, cron: '0 3,5 * * *', after: dump, shell: work 1s},"
                  " {job: dump, " NIGHTLY ", shell: fail 1s}]");
    reboot_peer("patch", "03:01");
    advance_to("04:30");
    reboot_peer("firmware", "04:31");
    advance_to("05:01");
    expect_firing("backup", "03:00", "{'state': 'missed', 'reason': 'dependency'}");
}

/* `dump` waits for `load`, which takes 2 minutes. Host a dies meanwhile, and `peer` reboots. */
SCENARIO(another_hosts_reboot_does_not_excuse_the_turn_of_a_host_that_is_down)
{
    const char *yaml =
        "jobs:\n- {job: dump, every: 10m, hosts: each, on_error: continue, after: load, shell: work 1s}\n";
    start("peer", format("%s- {job: load, every: 10m, shell: work 2m}\n"
                         "- {job: report, " NIGHTLY ", after: dump, window: 1h, shell: work 1s}\n",
                         yaml));
    struct agent *a = start("a", yaml);
    advance_to("03:01");
    agent_kill(a);
    advance_to("03:05");
    reboot_peer("patch", "03:06");
    advance_to("03:11");
    agent_launch(a);
    advance_to("03:15");
    expect_firing("dump@a", "03:10", SUCCEEDED);
    expect_firing("dump@a", "03:00", "{'state': 'missed', 'reason': 'dependency'}");
    expect_firing("report", "03:00", "{'state': 'open', 'pending_reason': 'dependency'}");
}

SCENARIO(a_reboot_does_not_excuse_a_firing_whose_ancestor_has_failed_or_is_absent)
{
    static const char *const roots[] = {"failed", "failed-turn", "absent", "absent-turn"};
    const char *yaml = "jobs:\n- {job: failed, every: 10m, shell: fail 1s}\n"
                       "- {job: failed-turn, every: 10m, hosts: each, on_error: continue, shell: fail 1s}\n";
    for (size_t i = 0; i < _Countof(roots); i++) {
        yaml = format("%s- {job: %s-child, every: 10m, after: %s, shell: work 1s}\n"
                      "- {job: %s-grandchild, every: 10m, after: %s-child, shell: work 1s}\n",
                      yaml, roots[i], roots[i], roots[i], roots[i]);
    }
    agent_stop(start("a", "jobs: [{job: absent, every: 10m, shell: work 1s},"
                          " {job: absent-turn, every: 10m, hosts: each, shell: work 1s}]"));
    start("peer", yaml);
    advance_to("03:05");
    reboot_peer("patch", "03:06");
    advance_to("03:11");
    for (size_t i = 0; i < _Countof(roots); i++) {
        expect_firing(format("%s-child", roots[i]), "03:00", "{'state': 'missed', 'reason': 'dependency'}");
        expect_firing(format("%s-grandchild", roots[i]), "03:00", "{'state': 'missed', 'reason': 'dependency'}");
    }
}

SCENARIO(a_reboot_does_not_excuse_a_turn_that_a_failed_stage_holds_back)
{
    const char *yaml = "jobs: [{job: deploy, every: 10m, hosts: each, on_error: continue, stage: %d, shell: %s 1s}]";
    start("a", format(yaml, 1, "fail"));
    start("peer", format(yaml, 2, "work"));
    advance_to("03:05");
    reboot_peer("patch", "03:06");
    advance_to("03:11");
    expect_firing("deploy@peer", "03:00", "{'state': 'missed', 'reason': 'stage'}");
}

SCENARIO(a_long_series_of_reboots_does_not_hide_an_overdue_job)
{
    start("peer", "jobs: [{job: backup, every: 10m, expected_every: 20m, skip_if: 'true', shell: work 1s}]");
    for (int i = 0; i < 8; i++) {
        advance_to(format("%02d:%02d", 3 + i / 4, i % 4 * 15 + 1));
        reboot_peer(format("patch%d", i), format("%02d:%02d", 3 + i / 4, i % 4 * 15 + 2));
    }
    expect_json(http("GET /status"), "{'problems': [{'name': 'backup', 'code': 'overdue'}]}");
}

/* The run of 03:00 starts on time and blocks the firing of 03:10, so the reboot has no part in the miss. */
SCENARIO(a_reboot_does_not_excuse_a_firing_that_an_earlier_run_blocks)
{
    start("peer", "jobs: [{job: sweep, every: 10m, shell: work 11m}]");
    advance_to("03:05");
    reboot_peer("patch", "03:06");
    advance_to("03:13");
    expect_json(http("GET /status"), "{'problems': [{'name': 'sweep', 'code': 'previous_running'}]}");
    advance_to("03:21");
    expect_firing("sweep", "03:10", "{'state': 'missed', 'reason': 'previous_running'}");
}

SCENARIO(a_reboot_that_a_blackout_prolongs_does_not_excuse_the_firing_after_a_late_run)
{
    struct agent *a = start("a", PATCH "- {job: sweep, cron: '30 * * * *', shell: work 10m}\n");
    advance_to("03:00:40");
    shut_down(a);
    node_kill(0);
    advance_to("05:25");
    node_start(0);
    boot(a);
    advance_to("05:40");
    expect_firing("sweep", "04:30", SUCCEEDED);
    expect_contains(output_of(baton("status sweep")), "was missed because the previous run had not ended");
}

/* The host reboots from 03:00:30 to 03:04. The triggered run lasts until after the firing of 03:30. */
static void trigger_and_reboot(bool is_trigger_first)
{
    struct agent *a = start("a", PATCH "- {job: sweep, cron: '30 * * * *', shell: work 29m}\n");
    advance_to("03:00:40");
    shut_down(a);
    if (is_trigger_first) {
        baton_ok("trigger sweep");
    }
    advance_to("03:04");
    boot(a);
    advance_to("03:10");
    if (!is_trigger_first) {
        baton_ok("trigger sweep");
    }
    advance_to("03:32");
}

SCENARIO(a_reboot_does_not_excuse_a_firing_that_a_later_trigger_blocks)
{
    trigger_and_reboot(false);
    expect_json(http("GET /status"), "{'problems': [{'name': 'sweep', 'code': 'previous_running'}]}");
    advance_to("04:31");
    expect_firing("sweep", "03:30", "{'state': 'missed', 'reason': 'previous_running'}");
}

SCENARIO(a_reboot_excuses_a_firing_that_a_delayed_trigger_blocks)
{
    trigger_and_reboot(true);
    expect_json(http("GET /status"), "{'problems': []}");
    advance_to("04:31");
    expect_firing("sweep", "03:30", EXCUSED);
}

/* Both jobs run on time at 03:00. So --min-hold alone, and not the reboot, causes the refusals at 03:10. */
SCENARIO(a_reboot_does_not_excuse_a_firing_that_min_hold_refuses)
{
    start("peer",
          "jobs: [{job: one, every: 10m, shell: work 1s}, {job: each, every: 10m, hosts: each, shell: work 1s}]");
    baton_ok("schedule set one --min-hold 15m");
    baton_ok("schedule set each --min-hold 15m");
    advance_to("03:05");
    reboot_peer("patch", "03:06");
    advance_to("03:12");
    expect_json(http("GET /status"), "{'problems': [{'code': 'cooling_down'}, {'code': 'cooling_down'}]}");
    advance_to("03:21");
    expect_firing("one", "03:10", "{'state': 'missed', 'reason': 'cooling_down'}");
    expect_firing("each@peer", "03:10", "{'state': 'missed', 'reason': 'cooling_down'}");
}

SCENARIO(a_firing_that_min_hold_refuses_to_one_host_waits_for_the_rebooting_one)
{
    const char *job = "- {job: backup, cron: '0,2 3 * * *', shell: work 1s}\n";
    start("b", format("jobs:\n%s", job));
    baton_ok("schedule set backup --min-hold 3m");
    start_notifier();
    reboot_until(start("a", format(PATCH "%s", job)), "03:06");
    stay_green_for(3 * MINUTE_MS);
    expect_firing("backup", "03:02", SUCCEEDED);
    expect_text(webhook_changes(), "");
}

SCENARIO(a_host_does_not_return_to_a_firing_that_min_hold_refuses_before_its_reboot)
{
    struct agent *a = start("a", PATCH "- {job: backup, cron: '0,58 2,3 * * *', shell: work 1s}\n");
    baton_ok("schedule set backup --min-hold 3m");
    reboot_until(a, "03:04");
    advance_to("03:07");
    expect_text(attempts_of("backup"), "a succeeded");
    expect_json(http("GET /status"), "{'problems': [{'name': 'backup', 'code': 'cooling_down'}]}");
}

/* The host is rebooting from 03:06, when `first` ends. Until then, `scrub` has waited for the limit. */
SCENARIO(a_firing_that_waits_for_a_limit_and_then_for_a_reboot_is_not_lost)
{
    struct agent *a = start("a", "limits: {heavy: 1}\n" PATCH "- {job: first, " NIGHTLY ", shell: work 6m}\n"
                                 "- {job: dump, cron: '1 3 * * *', limit: heavy, shell: work 10m}\n"
                                 "- {job: scrub, cron: '2 3 * * *', limit: heavy, shell: work 1s}\n"
                                 "- {job: report, cron: '3 3 * * *', shell: work 11m}\n");
    advance_to("03:09");
    stay_green_for(5 * MINUTE_MS + 30 * SECOND_MS);
    expect_firing("scrub", "03:02", "{'pending_reason': 'rebooting'}");
    shut_down(a);
    stay_green_for(2 * MINUTE_MS);
    boot(a);
    stay_green_for(2 * MINUTE_MS);
    expect_firing("scrub", "03:02", SUCCEEDED);
}

SCENARIO(a_reboot_does_not_excuse_a_miss_that_a_missed_parent_explains)
{
    struct agent *a =
        start("a", PATCH "- {job: dump, cron: '0 * * * *', window: 20m, only_if: 'false', shell: work 1s}\n"
                         "- {job: upload, cron: '0 * * * *', after: dump, shell: work 1s}\n");
    reboot_until(a, "03:03");
    advance_to("04:01");
    expect_firing("upload", "03:00", "{'state': 'missed', 'reason': 'dependency'}");
}
