/* After a restore, status claims nothing about the runs that the backup lacks, and only a trigger repeats them. */
#include "scenario.h"

#define UNKNOWN "The result of the last firing is unknown"
#define MISSED  "was missed because the service was down"
#define REPORT  "{job: report, " NIGHTLY ", window: 1h, shell: work 1m}"

static struct buffer back_up_at(const char *time)
{
    struct buffer file = {0};
    advance_to(time);
    node_back_up(0, &file);
    return file;
}

static void restore_at(const char *time, struct buffer file)
{
    advance_to(time);
    node_kill(0);
    node_restore(0, &file, advance_by);
    node_start(0);
    advance_by(MINUTE_MS);
}

static void end_pause(void)
{
    baton_ok("unfreeze '*'");
    advance_by(MINUTE_MS);
}

static const char *status_of(const char *job)
{
    return output_of(baton("status %s", job));
}

static void expect_unknown(const char *job, const char *trigger)
{
    expect_contains(status_of(job), UNKNOWN);
    expect_json(http("GET /status/%s", job), format("{'next_commands': ['baton hosts --prefix %s']}", job));
    expect_contains(status_of(job), format("If it did not run, or may run twice: baton trigger %s", trigger));
}

SCENARIO(a_firing_after_the_backup_has_an_unknown_result_until_it_is_run_again)
{
    agent_start("a", "jobs: [" REPORT "]");
    restore_at("04:30", back_up_at("02:59"));
    end_pause();
    expect_unknown("report", "report --firing 2027-03-01T03:00:00Z");
    expect_firing("report", "03:00", "{'state': 'missed', 'reason': 'service_down'}");
    expect_contains(baton_ok("history report"), "result unknown");
    expect_json(http("GET /schedules/report/timetable"),
                "{'last_problem': {'message': 'result unknown: it may have run before the cluster was restored'}}");
    expect_int(execution_count(nullptr), 1);
    baton_ok("trigger report --firing 2027-03-01T03:00:00Z");
    advance_by(2 * MINUTE_MS);
    expect_json(http("GET /status/report"), "{'state': 'ok'}");
}

SCENARIO(a_job_that_the_backup_lacks_is_never_shown_as_missed)
{
    restore_at("04:30", back_up_at("02:59"));
    end_pause();
    for (int i = 0; i < 2; i++) { /* the second request comes too soon after the first for another tick */
        expect_int(
            http_status("POST /locks/j%d {'holder': 'a', 'ttl_ms': 60000, 'timetable': {'cron': '0 3 * * *'}}", i),
            409);
    }
    expect_json(http("GET /status/j1"), "{'state': 'new'}");
    advance_by(2 * SECOND_MS);
    expect_contains(status_of("j1"), UNKNOWN);
}

SCENARIO(a_firing_whose_window_is_open_is_reported_once_and_not_repeated)
{
    agent_start("a", "jobs: [{job: report, " NIGHTLY ", window: 5h, shell: work 1m}]");
    baton_start("ops", "notify --webhook-file webhook --settle 0s");
    restore_at("04:30", back_up_at("02:59"));
    expect_contains(leader_metrics(), "baton_schedule_result_unknown{schedule=\"report\"} 1");
    expect_contains(status_of("report"), UNKNOWN);
    expect_contains(output_of(baton("status")), UNKNOWN);
    advance_by(2 * MINUTE_MS);
    expect_contains(json_dumps(webhook_message("report", "failing"), 0), UNKNOWN);
    expect_lacks(leader_metrics(), "baton_schedule_last_missed_timestamp_seconds{");
    end_pause();
    expect_unknown("report", "report --firing 2027-03-01T03:00:00Z");
    expect_int(http_status("POST /locks/report {'holder': 'b', 'ttl_ms': 600000, 'occurrence': '@firing'}"), 409);
    advance_to("03:05+1d");
    expect_runs("report 03:00 on a at 03:00", "report 03:00+1d on a at 03:00+1d");
    expect_text(webhook_changes(), "report failing, report ok");
    expect_contains(leader_metrics(), "baton_schedule_result_unknown{schedule=\"report\"} 0");
}

SCENARIO(turns_retries_and_triggers_that_were_to_come_at_the_backup_are_not_repeated)
{
    const char *yaml = "defaults: {window: 5h, ttl: 2m}\njobs:\n"
                       "- {job: trim, " NIGHTLY ", hosts: each, on_error: continue, shell: work 5m}\n"
                       "- {job: dump, " NIGHTLY ", attempts: 2, shell: work 5m}\n"
                       "- {job: sync, " NIGHTLY ", attempts: 2, retry_delay: 10m, shell: fail 1s}\n"
                       "- {job: load, " MANUAL ", shell: work 1m}\n";
    agent_start("a", yaml);
    agent_start("b", yaml);
    pause_job("load");
    trigger_job("load");
    struct buffer file = back_up_at("03:01");
    resume_job("load");
    restore_at("04:00", file);
    int runs = execution_count(nullptr);
    resume_job("load");
    end_pause();
    advance_by(15 * MINUTE_MS);
    expect_int(execution_count(nullptr), runs);
    expect_unknown("trim", "trim --remaining");
    expect_unknown("dump", "dump --firing 2027-03-01T03:00:00Z");
    expect_unknown("sync", "sync --firing 2027-03-01T03:00:00Z");
    expect_unknown("load", "load");
    baton_ok("trigger trim --remaining");
    advance_by(15 * MINUTE_MS);
    expect_int(execution_count(nullptr), runs + 2);
    expect_json(http("GET /status/trim"), "{'state': 'ok'}");
}

SCENARIO(a_job_that_the_backup_lacks_is_refused_and_reported_too)
{
    const char *request = "POST /locks/report {'holder': 'a', 'ttl_ms': 600000, 'occurrence': '@firing', "
                          "'timetable': {'cron': '0 3 * * *', 'timezone': 'UTC'}}";
    restore_at("04:30", back_up_at("02:59"));
    end_pause();
    expect_int(http_status("%s", request), 409);
    advance_by(5 * SECOND_MS);
    expect_contains(status_of("report"), UNKNOWN);
    trigger_job("report");
    expect_int(http_status("%s", request), 201);
    expect_int(http_status("POST /locks/plain {'holder': 'a', 'ttl_ms': 600000, 'occurrence': '@hour'}"), 201);
}

SCENARIO(a_round_after_the_backup_is_not_repeated)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 5h, shell: work 1m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    restore_at("04:30", back_up_at("02:59"));
    expect_json(http("GET /status/patch"), "{'state': 'failing'}");
    expect_contains(output_of(baton("status")), UNKNOWN);
    end_pause();
    expect_unknown("patch", "patch --remaining");
    expect_contains(status_of("patch"), "a may have succeeded before the restore");
    expect_contains(baton_ok("report patch"), "may have succeeded before the restore");
    expect_contains(baton_ok("history patch"), "result unknown");
    advance_to("03:05+1d");
    expect_int(execution_count(nullptr), 4);
    expect_json(http("GET /status/patch"), "{'state': 'ok'}");
}

SCENARIO(a_run_and_a_round_that_were_under_way_at_the_backup_are_not_repeated)
{
    const char *yaml = "defaults: {window: 30m, ttl: 2m, shell: work 5m}\njobs:\n"
                       "- {job: dump, " NIGHTLY "}\n"
                       "- {job: trim, " NIGHTLY ", hosts: each, on_error: continue}\n"
                       "- {job: patch, " NIGHTLY ", hosts: each, on_error: stop}\n";
    agent_start("a", yaml);
    agent_start("b", yaml);
    restore_at("04:00", back_up_at("03:01"));
    advance_by(5 * MINUTE_MS);
    end_pause();
    expect_unknown("dump", "dump --firing 2027-03-01T03:00:00Z");
    expect_unknown("trim", "trim --remaining");
    expect_contains(status_of("patch"), "may have succeeded before the cluster was restored");
    expect_contains(status_of("patch"), "baton trigger patch@");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton hosts --prefix patch']}");
}

SCENARIO(a_child_does_not_get_its_parent_repeated)
{
    agent_start("a", "jobs: [" REPORT ", {job: mail, cron: '0 5 * * *', after: report, window: 10m, shell: work 1m}]");
    restore_at("04:30", back_up_at("02:59"));
    end_pause();
    advance_to("05:15");
    expect_json(http("GET /status/mail"), "{'state': 'failing', 'next_commands': ['baton status report']}");
    expect_json(http("GET /status"), "{'problems': [{'next': ['baton hosts --prefix report']}]}");
}

SCENARIO(real_outages_stay_misses_beside_the_unknown_results_of_two_restores)
{
    agent_start("a", "defaults: {window: 5m, shell: work 1m}\njobs:\n"
                     "- {job: first, " NIGHTLY "}\n"
                     "- {job: missed, cron: '30 3 * * *'}\n"
                     "- {job: second, cron: '0 4 * * *'}\n");
    restore_at("03:10", back_up_at("02:59"));
    end_pause();
    advance_to("03:29");
    node_kill(0);
    advance_to("03:40");
    node_start(0);
    restore_at("04:10", back_up_at("03:50"));
    end_pause();
    expect_contains(status_of("first"), UNKNOWN);
    expect_contains(status_of("missed"), MISSED);
    expect_contains(status_of("second"), UNKNOWN);
    expect_json(http("GET /status"), "{'problems': [{'next': ['baton hosts --prefix first']},"
                                     " {'next': ['baton trigger missed --firing 2027-03-01T03:30:00Z --seen 0']}]}");
}

SCENARIO(a_longer_pause_after_a_restore_still_blocks_a_forced_trigger)
{
    agent_start("a", "jobs: [{job: report, " MANUAL ", shell: work 1m}]");
    restore_at("03:10", back_up_at("02:59"));
    baton_ok("pause '*' --for 14d --reason checking");
    baton("trigger report --force");
    advance_by(5 * MINUTE_MS);
    expect_no_runs();
    expect_json(http("GET /status"), "{'restored': true}");
    end_pause();
    expect_json(http("GET /status"), "{'restored': false}");
}
