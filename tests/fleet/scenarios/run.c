/* `baton run` as cron starts it: windows, waits, attempts and retries. */
#include "scenario.h"

#define RUN_NIGHTLY "run backup --cron '0 3 * * *'"

/* ---- windows and waits ---- */

SCENARIO(a_firing_past_its_window_is_a_warning_unless_it_ran)
{
    const char *line = RUN_NIGHTLY " --window 1h --estimate 45m -- work 10s";
    advance_to("03:20");
    struct process *late = baton("%s", line);
    expect_exit(late, 0, "03:20");
    expect_json(status_file_of(late), "{'code': 'outside_window'}");
    expect_contains(errors_of(late), "warning");
    expect_contains(errors_of(late), occurrence_of("03:14:30"));
    expect_no_runs();
    host("behind")->skew_ms = -10 * MINUTE_MS;
    struct process *in_time = baton_start("behind", "%s", line);
    advance_to("03:21");
    expect_exit(in_time, 0, "03:20:10");
    late = baton("%s", line);
    expect_exit(late, 0, "03:21");
    expect_text(errors_of(late), "");
    expect_runs("backup 03:00 on behind at 03:20");
}

SCENARIO(a_wait_that_times_out_is_a_warning)
{
    peer_acquire("backup", "'occurrence': 'older'");
    advance_to("03:05");
    struct process *skipped = baton(RUN_NIGHTLY " --attempts 2 -- work 1m");
    expect_exit(skipped, 0, "03:05");
    expect_text(errors_of(skipped), "");
    struct process *waiter = baton_start("a", RUN_NIGHTLY " --wait 10m -- work 1m");
    advance_to("03:16");
    expect_exit(waiter, 0, "03:15");
    expect_json(status_file_of(waiter), "{'code': 'lock_held'}");
    expect_contains(errors_of(waiter), "warning");
    expect_contains(errors_of(waiter), "the wait timed out");
    expect_no_runs();
}

SCENARIO(a_wait_without_a_firing_fails_unless_the_skip_was_asked_for)
{
    static const struct {
        const char *options;
        int exit_code;
        bool says_why;
    } cases[] = {
        {"", 75, true},
        {"-E 0", 0, false},
        {"-E 9", 9, false},
        {"--overlap skip", 0, false},
        {"--skip-if passes", 0, false},
        {"--only-if fails", 0, false},
        {"--occurrence @day", 0, false},
        {"--kubernetes-job by-hand", 0, false},
    };
    program_install(EVERY_HOST, "passes", 0, 0);
    program_install(EVERY_HOST, "fails", 0, 1);
    peer_acquire("deploy", "");
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct process *run = baton("run deploy --ttl 1m --wait 5s %s -- work 1s", cases[i].options);
        expect_int(run->exit_code, cases[i].exit_code);
        expect_int(count_of(errors_of(run), "not run: lock held by peer"), cases[i].says_why);
    }
    pause_job("deploy");
    struct process *paused = baton("run deploy --ttl 1m --wait 5s -- work 1s");
    expect_int(paused->exit_code, 75);
    expect_contains(errors_of(paused), "baton resume deploy");
    expect_int(execution_count("work"), 0);
}

SCENARIO(a_wait_for_a_firing_of_the_clusters_timetable_ends_in_a_skip)
{
    baton_ok("schedule set backup --cron '0 3 * * *' --enforced");
    baton_ok("schedule set broken --cron '0 3 * * *' --enforced");
    advance_to("03:00");
    baton_start("a", "run backup --ttl 1m -- work 30s");
    baton("run broken --ttl 1m -- fail 1s");
    static const char *const cases[][2] = {{"backup --wait 5s", "lock_held"},
                                           {"backup --wait 5m", "occurrence_done"},
                                           {"broken --wait 5s", "attempts_exhausted"}};
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct process *run = baton("run %s --ttl 1m -- work 1s", cases[i][0]);
        expect_int(run->exit_code, 0);
        expect_json(status_file_of(run), format("{'code': '%s'}", cases[i][1]));
        expect_text(errors_of(run), "");
    }
    advance_to("02:00+1d");
    peer_acquire("backup", "'occurrence': 'older'");
    advance_to("03:00+1d");
    expect_int(baton("run backup --ttl 1m --wait 5s -- work 1s")->exit_code, 75);
    expect_int(execution_count("work"), 1);
}

static const char *run_for_the_day(const char *holder, const char *time)
{
    advance_to(time);
    struct process *run = baton("run report --ttl 1m --occurrence @day --holder %s -- work 1s", holder);
    expect_int(run->exit_code, 0);
    return errors_of(run);
}

SCENARIO(a_second_daily_run_hours_later_on_the_same_host_is_refused_with_a_warning)
{
    expect_text(run_for_the_day("a", "03:00"), "");
    expect_text(run_for_the_day("a", "03:10"), "");
    expect_text(run_for_the_day("b", "09:00"), "");
    expect_contains(run_for_the_day("a", "09:01"), "one run per day");
    expect_int(execution_count(nullptr), 1);
}

SCENARIO(a_manual_job_runs_only_for_a_trigger)
{
    struct process *idle = baton("run report --cron @manual -- work 1s");
    expect_exit(idle, 0, "02:57");
    expect_text(errors_of(idle), "");
    expect_no_runs();
    advance_to("03:00");
    const char *firing = trigger_job("report");
    expect_text(errors_of(baton("run report --cron @manual -- work 1s")), "");
    expect_runs(format("report %s on office at 03:00", firing));
}

SCENARIO(a_single_firing_runs_only_in_the_hour_after_its_instant)
{
    advance_to("03:00");
    struct process *ahead = baton("run ahead --cron '@at 2027-03-01 03:30' -- work 1s");
    struct process *due = baton("run due --cron '@at 2027-03-01 02:01' -- work 1s");
    struct process *past = baton("run past --cron '@at 2027-03-01 01:59' -- work 1s");
    expect_int(ahead->exit_code + due->exit_code + past->exit_code, 0);
    expect_text(errors_of(ahead), "");
    expect_text(errors_of(due), "");
    expect_contains(errors_of(past), "warning");
    expect_runs("due 02:01 on office at 03:00");
}

SCENARIO(a_check_times_out_after_30_s)
{
    program_install(EVERY_HOST, "is-hung", HOUR_MS, 0);
    advance_to("03:00");
    struct process *run = baton(RUN_NIGHTLY " --only-if is-hung -- work 1m");
    expect_exit(run, 0, "03:00:30");
    expect_json(status_file_of(run), "{'text': 'only_if timed out after 30 s'}");
    expect_time(execution("is-hung", 0)->ended_ms, "03:00:30");
    expect_no_runs();
}

/* ---- attempts ---- */

/* The lock was last renewed at most a third of its TTL before the kill. */
SCENARIO(a_standby_takes_over_from_a_killed_holder)
{
    advance_to("03:00");
    struct process *first = baton_start("a", RUN_NIGHTLY " --attempts 3 -- work 10m");
    advance_to("03:00:10");
    struct process *second = baton_start("b", RUN_NIGHTLY " --attempts 3 -- work 10m");
    advance_to("03:00:20");
    struct process *third = baton_start("c", RUN_NIGHTLY " --attempts 3 -- absent");
    advance_to("03:05");
    expect_json(lock_of("backup"), "{'waiting': 2}");
    process_signal(first, SIGKILL);
    advance_to("03:17");
    expect_runs("backup 03:00 on a at 03:00", "backup 03:00 on b at 03:05:35..03:06:02");
    expect_text(execution_variable(execution(nullptr, 1), "BATON_ATTEMPT"), "2");
    expect_exit(second, 0, "03:15:35..03:16:02");
    expect_exit(third, 0, "03:15:35..03:16:02");
    expect_json(status_file_of(third), "{'code': 'occurrence_done'}");
    expect_json(http("GET /schedules/backup/runs"),
                "{'runs': [{'holder': 'b', 'outcome': 'succeeded'}, {'holder': 'a', 'outcome': 'expired'}]}");
}

SCENARIO(a_missing_program_leaves_the_attempt_to_another_host)
{
    json_int_t token = peer_acquire("backup", "'occurrence': 'older'");
    advance_to("03:00");
    struct process *missing = baton_start("a", RUN_NIGHTLY " --window 4h --attempts 1 -- absent");
    advance_to("03:00:10");
    struct process *other = baton_start("b", RUN_NIGHTLY " --window 4h --attempts 1 -- work 1m");
    advance_to("03:10");
    expect_json(lock_of("backup"), "{'waiting': 2}");
    peer_release("backup", token, "succeeded");
    advance_to("03:12");
    expect_exit(missing, 127, "03:10");
    expect_exit(other, 0, "03:11");
    expect_runs("backup 03:00 on b at 03:10");
    expect_json(http("GET /schedules/backup/runs"), "{'runs': [{'holder': 'b', 'outcome': 'succeeded'}, {'holder': "
                                                    "'a', 'outcome': 'abandoned'}, {'holder': 'peer'}]}");
}

SCENARIO(a_host_repeats_its_own_failed_attempts_after_the_retry_delay)
{
    advance_to("03:00");
    struct process *run = baton_start("a", RUN_NIGHTLY " --attempts 3 --retry-delay 5m -- fail 1m");
    advance_to("03:15");
    expect_runs("backup 03:00 on a at 03:00", "backup 03:00 on a at 03:06", "backup 03:00 on a at 03:12..03:12:03");
    expect_exit(run, 3, "03:13..03:13:03");
    expect_text(attempts_of("backup"), "a failed, a failed, a failed");
}

SCENARIO(after_a_failure_the_other_host_goes_first)
{
    http("PUT /schedules/backup/timetable {'cron': '0 3 * * *', 'max_attempts': 3, 'holder': 'b'}");
    advance_to("03:00");
    struct process *broken = baton_start("a", RUN_NIGHTLY " --attempts 3 --occurrence by-hand -- fail 1m");
    advance_to("03:01:14");
    struct process *healthy = baton_start("b", RUN_NIGHTLY " --attempts 3 --occurrence by-hand -- work 1m");
    advance_to("03:03");
    expect_exit(healthy, 0, "03:02:14");
    expect_exit(broken, 3, "03:02:14");
    expect_text(attempts_of("backup"), "a failed, b succeeded");
}

/* ---- retries ---- */

SCENARIO(retries_run_under_one_lock)
{
    program_install(EVERY_HOST, "flaky", MINUTE_MS, 1);
    advance_to("03:00");
    struct process *run = baton_start("a", "run backup --ttl 5m --retry 5 --estimate 1m -- flaky");
    advance_to("03:01:30");
    program_install(EVERY_HOST, "flaky", MINUTE_MS, 0);
    advance_to("03:05");
    expect_runs("backup - on a at 03:00", "backup - on a next", "backup - on a next");
    expect_int(run->exit_code, 0);
    expect_json(status_file_of(run), "{'attempts': 3}");
    expect_text(execution_variable(execution(nullptr, 2), "BATON_ATTEMPT"), "3");
    expect_text(execution_variable(execution(nullptr, 2), "BATON_TOKEN"),
                execution_variable(execution(nullptr, 0), "BATON_TOKEN"));
    expect_text(attempts_of("backup"), "a succeeded");
}

SCENARIO(retries_fit_into_a_ttl_of_just_the_estimate_and_its_margin)
{
    advance_to("03:00");
    struct process *run = baton_start("a", "run backup --retry 2 --estimate 5m -- fail 4m");
    advance_to("03:13");
    expect_exit(run, 3, "03:12..03:12:05");
    expect_json(status_file_of(run), "{'attempts': 3}");
    expect_text(errors_of(run), "");
}

SCENARIO(no_retry_starts_after_the_window)
{
    advance_to("03:00");
    struct process *run = baton(RUN_NIGHTLY " --window 1h --retry 2 --retry-delay 1h -- fail 10s");
    expect_exit(run, 3, "03:00:10");
    expect_json(status_file_of(run), "{'outcome': 'failed', 'attempts': 1}");
    expect_contains(errors_of(run), "window is too short to try again");
}
