/* Reloads and restarts of an agent, while its firings wait or run. */
#include "scenario.h"

SCENARIO(an_edit_applies_to_a_standby_and_keeps_its_firing)
{
    const char *yaml = "jobs: [{schedule: backup, " NIGHTLY ", window: 4h, shell: work 1m}]";
    json_int_t token = peer_acquire("backup", "");
    program_install(EVERY_HOST, "edited", MINUTE_MS, 0);
    struct agent *a = agent_start("a", yaml);
    advance_to("03:05");
    agent_reload(a, yaml);
    expect_json(health_of(a, "backup"), "{'standbys': 1}");
    expect_int(count_of(log_of(a), "acquiring the lock"), 1);
    agent_reload(a, "jobs: [{schedule: backup, cron: '0 9 * * *', window: 4h, shell: edited}]");
    advance_to("03:10");
    expect_json(health_of(a, "backup"), "{'standbys': 1}");
    peer_release("backup", token, "succeeded");
    advance_to("03:12");
    expect_runs("backup 03:00 on a at 03:10");
    expect_int(execution_count("edited"), 1);
    expect_contains(log_of(a), "outcome=succeeded");
}

SCENARIO(an_edit_of_wait_applies_to_a_firing_that_waits)
{
    json_int_t token = peer_acquire("backup", "");
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", wait: 1h, shell: work 1m}]");
    advance_to("03:05");
    expect_json(health_of(a, "backup"), "{'standbys': 1}");
    agent_reload(a, "jobs: [{schedule: backup, " NIGHTLY ", wait: 1m, shell: work 1m}]");
    advance_to("03:06:02");
    expect_contains(warnings_of(a), "another run still holds the lock");
    peer_release("backup", token, "succeeded");
    advance_to("03:15");
    expect_no_runs();
}

SCENARIO(a_job_that_leaves_the_file_stops_waiting)
{
    json_int_t token = peer_acquire("backup", "");
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", window: 4h, shell: work 1m}]");
    advance_to("03:05");
    agent_reload(a, "jobs: []");
    expect_json(lock_of("backup"), "{'waiting': 0}");
    peer_release("backup", token, "succeeded");
    advance_to("03:10");
    expect_no_runs();
}

SCENARIO(an_edit_leaves_a_run_alone_and_applies_to_its_next_attempt)
{
    struct agent *a =
        agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", attempts: 3, retry_delay: 5m, shell: fail 10m}]");
    advance_to("03:05");
    agent_reload(a, "jobs: [{schedule: backup, " NIGHTLY ", attempts: 3, retry_delay: 5m, shell: work 1m}]");
    advance_to("03:20");
    expect_runs("backup 03:00 on a at 03:00", "backup 03:00 on a at 03:15:00..03:15:03");
    expect_contains(log_of(a), "exit_code=3");
    expect_firing("backup", "03:00", "{'state': 'succeeded', 'attempts': 2}");
}

SCENARIO(a_wrong_file_changes_nothing_and_a_removed_job_runs_on)
{
#define OLD_JOB "jobs:\n- {schedule: old, " NIGHTLY ", shell: work 1h}\n"
    struct agent *a = agent_start("a", OLD_JOB);
    advance_to("03:02");
    agent_reload(a, OLD_JOB "- {schedule: new, every: 5m, timezone: Europe/Berlln, shell: work 1m}");
    expect_contains(log_of(a), "configuration rejected, keeping the previous one");
    expect_contains(log_of(a), format("%s:3: timezone: there is no time zone", a->path));
    expect_json(health_of(a, nullptr), "{'status': 'degraded', 'jobs': [{'schedule': 'old'}]}");
    expect_contains(page_of(a, "/metrics"), "\nbaton_agent_config_last_reload_successful 0\n");
    advance_to("03:07");
    agent_reload(a, "jobs: [{schedule: new, every: 5m, shell: work 1m}]");
    advance_to("03:12");
    expect_runs("old 03:00 on a at 03:00", "new 03:10 on a at 03:10");
    expect_json(health_of(a, "old"), "{'state': 'running'}");
    expect_json(health_of(a, nullptr), "{'status': 'ok'}");
    agent_stop(a);
    expect_json(lock_of("old"), "{'held': false}");
}

SCENARIO(a_switch_of_hosts_neither_loses_nor_repeats_a_firing)
{
#define SWITCHED(keys) "jobs: [{schedule: compact, " NIGHTLY ", window: 1h, " keys "shell: work 1m}]"
    json_int_t token = peer_acquire("other", "'constraints': {'group': 'disk'}");
    struct agent *a = agent_start("a", SWITCHED("group: disk, "));
    advance_to("03:05");
    expect_firing("compact", "03:00", "{'pending_reason': 'group_full'}");
    agent_reload(a, SWITCHED("group: disk, hosts: each, "));
    expect_json(timetable_of("compact"), "null");
    advance_to("03:10");
    peer_release("other", token, "succeeded");
    advance_to("03:15");
    expect_firing("compact@a", "03:00", "{'state': 'succeeded'}");
    agent_reload(a, SWITCHED(""));
    expect_json(timetable_of("compact@a"), "null");
    expect_json(timetable_of("compact"), "{'constraints': null}");
    advance_to("03:20");
    const char *later = trigger_job("compact");
    advance_to("03:25");
    expect_runs("compact@a 03:00 on a at 03:10", "compact trigger on a at 03:20");
    expect_firing("compact", later, "{'state': 'succeeded'}");
}

SCENARIO(a_new_prefix_or_holder_withdraws_the_old_id)
{
#define IN_RING "jobs: [{schedule: repair, " MANUAL ", hosts: each, group: ring, shell: work 1m}]"
    struct agent *a = agent_create("a", IN_RING);
    a->variables = "BATON_PREFIX=staging.";
    agent_launch(a);
    expect_json(timetable_of("staging.repair@a"), "{'constraints': {'group': 'staging.ring'}}");
    agent_reload(a, "prefix: test.\nholder: b\n" IN_RING);
    expect_json(timetable_of("staging.repair@a"), "null");
    expect_json(timetable_of("test.repair@b"), "{'constraints': {'group': 'test.ring'}}");
    advance_to("03:00");
    const char *firing = trigger_job("test.repair");
    advance_to("03:02");
    expect_runs("test.repair@b trigger on a at 03:00");
    expect_firing("test.repair@b", firing, "{'state': 'succeeded'}");
}

SCENARIO(a_renamed_job_starts_with_its_next_firing_on_every_host)
{
#define CATCHING_UP "defaults: {window: 12h, ttl: 1m, misfire: run, shell: work 1m}\n"
    peer_ran_last_week("other");
    struct agent *a = agent_start("a", CATCHING_UP "jobs: [{schedule: old, " NIGHTLY "}]");
    advance_to("03:30");
    agent_reload(a, CATCHING_UP "jobs: [{schedule: new, " NIGHTLY "}]");
    advance_to("03:35");
    baton_ok("run new --ttl 1m -- work 1s");
    advance_to("03:40");
    struct agent *b =
        agent_start("b", CATCHING_UP "jobs: [{schedule: new, " NIGHTLY "}, {schedule: other, " NIGHTLY "}]");
    advance_to("03:45");
    expect_runs("old 03:00 on a at 03:00", "new - on office at 03:35", "other 03:00 on b at 03:40");
    expect_json(health_of(a, "new"), "{'state': 'idle'}");
    expect_json(health_of(b, "new"), "{'state': 'idle'}");
}

SCENARIO(a_new_job_runs_a_firing_that_is_on_time_whatever_its_misfire)
{
#define NEW_JOB(id, keys) "jobs: [{job: " id ", " NIGHTLY ", window: 4h, shell: work 1m, " keys "}]"
    struct agent *a = agent_start("a", "jobs: []");
    advance_to("03:00:20");
    agent_reload(a, NEW_JOB("added", "misfire: run"));
    advance_to("03:00:30");
    agent_start("b", NEW_JOB("run", "misfire: run"));
    advance_to("03:00:40");
    agent_start("c", NEW_JOB("skip", "misfire: skip"));
    advance_to("03:02");
    agent_start("d", NEW_JOB("late", "misfire: run"));
    advance_to("03:10");
    agent_start("e", NEW_JOB("patient", "misfire: run, wait: 15m"));
    advance_to("03:15");
    expect_runs("added 03:00 on a at 03:00:20", "run 03:00 on b at 03:00:30", "skip 03:00 on c at 03:00:40",
                "patient 03:00 on e at 03:10");
}

SCENARIO(a_new_expression_catches_up_on_nothing)
{
#define KEPT "defaults: {window: 4h, misfire: run, shell: work 1m}\njobs:\n- {schedule: kept, " NIGHTLY "}\n"
    struct agent *a = agent_start("a", KEPT "- {schedule: edited, " NIGHTLY "}");
    agent_stop(a);
    advance_to("03:30");
    agent_edit(a, KEPT "- {schedule: edited, cron: '15 3 * * *'}");
    agent_launch(a);
    advance_to("03:35");
    expect_runs("kept 03:00 on a at 03:30");
    expect_json(health_of(a, "edited"), "{'state': 'idle'}");
}

SCENARIO(a_restart_resumes_what_the_ledger_shows_as_unfinished)
{
#define TWO_JOBS                                                                                                       \
    "defaults: {attempts: 2}\njobs:\n"                                                                                 \
    "- {schedule: interrupted, " NIGHTLY ", shell: work 10m}\n"                                                        \
    "- {schedule: done, " NIGHTLY ", shell: work 1m}\n"
    struct agent *a = agent_start("a", TWO_JOBS);
    advance_to("03:05");
    agent_stop(a);
    advance_to("03:10");
    agent_edit(a, TWO_JOBS "- {schedule: untouched, " NIGHTLY ", shell: work 1m}");
    agent_launch(a);
    advance_to("03:21");
    expect_runs("interrupted 03:00 on a at 03:00", "done 03:00 on a at 03:00", "interrupted 03:00 on a at 03:10");
    expect_firing("interrupted", "03:00", "{'state': 'succeeded', 'attempts': 2}");
}

SCENARIO(a_restart_resumes_a_firing_that_was_due_during_an_outage)
{
    struct agent *a = agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", shell: work 1m}]");
    agent_stop(a);
    node_kill(0);
    advance_to("03:05");
    node_start(0);
    advance_to("03:10");
    expect_firing("backup", "03:00", "{'state': 'open', 'pending_reason': 'service_down'}");
    agent_launch(a);
    advance_to("03:12");
    expect_runs("backup 03:00 on a at 03:10");
}

/* The jobs have an estimate of 45 minutes and a window of two hours. */
SCENARIO(misfire_run_catches_up_on_a_missed_firing_within_its_window)
{
#define MADE_UP                                                                                                        \
    "defaults: {window: 2h, estimate: 45m, misfire: run, shell: work 10m}\n"                                           \
    "jobs:\n- {schedule: made-up, " NIGHTLY "}\n"
    peer_ran_last_week("made-up");
    peer_ran_last_week("left");
    peer_ran_last_week("late");
    advance_to("04:00");
    struct agent *a = agent_start("a", MADE_UP "- {schedule: left, " NIGHTLY ", misfire: skip}");
    expect_text(json_text(health_of(a, "left"), "next_at"), occurrence_of("03:00+1d"));
    advance_to("04:14:31");
    struct agent *b = agent_start("b", MADE_UP "- {schedule: late, " NIGHTLY "}");
    advance_to("04:16");
    expect_contains(log_of(a), "outcome=succeeded");
    expect_contains(log_of(b), "schedule late skipped — the job no longer fits into its window");
    expect_runs("made-up 03:00 on a at 04:00");
}

#define COMPACT(keys) "jobs: [{job: compact, hosts: each, shell: fail 1m, " MANUAL ", " keys "}]"

SCENARIO(a_halt_ends_once_all_hosts_have_on_error_continue)
{
    struct agent *a = agent_start("a", COMPACT("on_error: stop"));
    struct agent *b = agent_start("b", COMPACT("on_error: stop"));
    advance_to("03:00");
    trigger_job("compact@a");
    advance_to("03:00:30");
    trigger_job("compact@b");
    advance_to("03:05");
    agent_reload(b, COMPACT("on_error: continue"));
    advance_to("03:10");
    agent_reload(a, COMPACT("on_error: continue"));
    advance_to("03:15");
    expect_runs("compact@a trigger on a at 03:00", "compact@b trigger on b at 03:10..03:10:31");
}

SCENARIO(a_tolerated_failure_stays_tolerated_with_on_error_continue)
{
    struct agent *a = agent_start("a", COMPACT("max_failures: 1"));
    agent_start("b", COMPACT("on_error: continue"));
    advance_to("03:00");
    trigger_job("compact@a");
    advance_to("03:05");
    agent_reload(a, COMPACT("on_error: continue"));
    advance_to("03:10");
    trigger_job("compact@b");
    advance_to("03:15");
    expect_runs("compact@a trigger on a at 03:00", "compact@b trigger on b at 03:10");
}
