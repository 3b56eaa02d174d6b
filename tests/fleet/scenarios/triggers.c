/* `baton trigger --wait`, and single firings. The scenarios simulate the hosts with HTTP requests. */
#include "scenario.h"

struct follower {
    struct process *process;
    const char *occurrence;
};

static struct follower follow(const char *arguments)
{
    struct process *process = baton_start("office", "trigger %s --wait", arguments);
    advance_by(SECOND_MS);
    const char *name = strstr(output_of(process), "trigger-");
    expect(name != nullptr);
    return (struct follower){process, name != nullptr ? format("%.*s", (int)strcspn(name, "\n"), name) : ""};
}

/* Waits for `trigger --wait` to exit, which must happen at its next poll. Returns its output and errors. */
static const char *result_of(struct follower follower, int exit_code)
{
    expect_int(process_wait(follower.process, 3 * SECOND_MS)->exit_code, exit_code);
    return format("%s%s", output_of(follower.process), errors_of(follower.process));
}

static void host_runs(const char *schedule, const char *holder, const char *occurrence, const char *report)
{
    const json_t *lock =
        http("POST /locks/%s {'holder': '%s', 'ttl_ms': 60000, 'occurrence': '%s'}", schedule, holder, occurrence);
    peer_release(schedule, json_integer_value(json_object_get(lock, "token")), report);
}

static void host_is_refused(const char *schedule, const char *holder, const char *occurrence, const char *fields)
{
    expect_int(http_status("POST /locks/%s {'holder': '%s', 'ttl_ms': 60000, 'occurrence': '%s'%s}", schedule, holder,
                           occurrence, fields),
               409);
}

SCENARIO(trigger_waits_for_the_result)
{
    baton_ok("schedule set report --cron @manual");
    baton_ok("pause report --for 1h");
    struct follower paused = follow("report");
    advance_to("03:05");
    expect_contains(errors_of(paused.process), "waits, because the job is paused");
    expect_contains(errors_of(baton("stop report")), "1 open firing was cancelled");
    expect_contains(result_of(paused, 1), "cancelled");

    struct follower forced = follow("report --force");
    host_runs("report", "a", forced.occurrence, "failed&exit_code=7&message=one%0A%1B[2Jdisk%20full");
    expect_contains(result_of(forced, 7), "state\tfailed");
    expect_contains(result_of(forced, 7), "one\n\\x1b[2Jdisk full\n");
    baton_ok("resume report");

    struct follower skipped = follow("report");
    host_is_refused("report", "a", skipped.occurrence, ", 'decline': 'skipped'");
    expect_contains(result_of(skipped, 0), "skipped");

    struct follower missing = follow("report");
    host_runs("report", "a", missing.occurrence, "abandoned&exit_code=127");
    expect_contains(result_of(missing, 1), "could not start");

    http("PUT /schedules/child/timetable {'cron': '@manual', 'constraints': {'after': ['report']}}");
    struct process *child = baton("trigger child");
    expect_int(child->exit_code, 0);
    expect_contains(errors_of(child), "waits until report has succeeded");
}

/* The halt names only one of the failed hosts, and a failure within `max_failures` causes no halt at all. */
SCENARIO(the_retry_of_any_failed_host_gets_no_warning)
{
    static const char yaml[] = "jobs: [{job: dump, cron: '0 3 * * *', shell: work 1s},"
                               " {job: roll, after: dump, hosts: each, parallel: 2, max_failures: 1, shell: roll}]";
    program_install(EVERY_HOST, "roll", SECOND_MS, 1);
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:05");
    expect_json(http("GET /status/roll"), "{'halt': {'host': 'a'}}");
    baton_ok("pause dump --for 1h");
    program_install(EVERY_HOST, "roll", SECOND_MS, 0);
    expect_lacks(errors_of(baton("trigger roll@b --wait")), "waits");
    expect_json(http("GET /status/roll"), "{'halt': null}");
    expect_lacks(errors_of(baton("trigger roll@a --wait")), "waits");
    expect_contains(errors_of(baton("trigger roll@a")), "waits until dump has succeeded");
}

SCENARIO(a_declined_trigger_says_how_long_it_waits)
{
    static const struct {
        const char *job;
        const char *options;
        const char *time;
        const char *text;
        const char *end;
    } rows[] = {{"plain", "", "03:00", "has no window", "open until 2027-03-01T04:00:00"},
                {"windowed", "--window 2h", "03:05", "checks again", "open until 2027-03-01T05:05:00"}};
    for (size_t i = 0; i < _Countof(rows); i++) {
        baton_ok("schedule set %s --cron @manual %s", rows[i].job, rows[i].options);
        advance_to(rows[i].time);
        struct follower follower = follow(rows[i].job);
        host_is_refused(rows[i].job, "a", follower.occurrence, ", 'decline': 'declined'");
        advance_by(MINUTE_MS);
        expect_contains(errors_of(follower.process), rows[i].text);
        expect_contains(errors_of(follower.process), rows[i].end);
        baton_ok("stop %s", rows[i].job);
        expect_contains(result_of(follower, 1), "cancelled");
    }
}

SCENARIO(trigger_follows_a_round_through_a_pause)
{
    for (int i = 1; i <= 3; i++) {
        http("PUT /schedules/repair@db-%d/timetable {'cron': '@manual', 'holder': 'db-%d', 'constraints': {'job': "
             "'repair'}}",
             i, i);
    }
    baton_ok("pause repair@db-3 --for 1h");
    struct follower round = follow("repair");
    host_is_refused("repair@db-1", "db-1", round.occurrence, ", 'decline': 'skipped'");
    host_runs("repair@db-2", "db-2", round.occurrence, "succeeded");
    host_is_refused("repair@db-3", "db-3", round.occurrence, "");
    advance_to("03:10");
    expect_contains(errors_of(round.process), "the trigger waits on db-3: the job is paused");
    baton_ok("resume repair");
    host_runs("repair@db-3", "db-3", round.occurrence, "succeeded");
    expect_contains(result_of(round, 0), "2 of 3; db-1 skipped");
}

SCENARIO(at_fires_once)
{
    expect_json(http("PUT /schedules/migrate/timetable {'cron': '@at 2027-03-01 12:00:00', 'timezone': 'Asia/Tokyo'}"),
                "{'window_ms': 3600000, 'next_at': '2027-03-01T03:00:00.000Z'}");
    advance_to("02:59:59");
    expect_text(baton_ok("firings migrate"), "");
    advance_to("03:00:02");
    expect_contains(baton_ok("firings migrate"), "2027-03-01T03:00:00.000Z");
    expect_text(baton_ok("next --prefix migrate"), "");
    expect_json(json_loads(baton_ok("status migrate --json"), 0, nullptr), "{'next_at': null}");
    struct process *past = baton("schedule set migrate --cron '@at 2020-01-08 02:00'");
    expect_int(past->exit_code, 0);
    expect_contains(errors_of(past), "in the past");
}

SCENARIO(a_refusal_recommends_a_command_and_no_request)
{
    agent_start("a", "jobs: [{job: export, " NIGHTLY ", shell: fail 1m}]");
    advance_to("03:05");
    baton_ok("trigger export --firing 2027-03-01T03:00:00Z");
    expect_contains(errors_of(baton("trigger export --firing 2027-03-01T03:00:00Z --wait")), "baton stop export\n");
    expect_contains(errors_of(baton("schedule set other --group heavy")), "with baton group set heavy,");
    advance_by(2 * MINUTE_MS);
}

/* Reruns a firing, waits for the rerun to end, and returns its occurrence. */
static const char *expect_rerun(const char *job, const char *firing, const char *rerun_of)
{
    json_t *opened = json_loads(baton_ok("trigger %s --firing %s --json", job, firing), 0, nullptr);
    expect_contains(json_text(opened, "rerun_of"), rerun_of);
    advance_by(10 * MINUTE_MS);
    return json_text(opened, "occurrence");
}

SCENARIO(a_firing_is_rerun_by_its_name_or_by_the_start_of_any_attempt)
{
    agent_start("a", "jobs: [{job: export, " NIGHTLY ", attempts: 2, retry_delay: 1m, shell: fail 1m}]");
    advance_to("03:10");
    const json_t *runs = json_object_get(http("GET /schedules/export/runs"), "runs");
    const char *rerun = expect_rerun("export", json_text(json_array_get(runs, 0), "acquired_at"), "T03:00:00");
    expect_rerun("export", rerun, "T03:00:00");
    runs = json_object_get(http("GET /schedules/export/runs"), "runs");
    expect_rerun("export", json_text(json_array_get(runs, 1), "acquired_at"), "T03:00:00");
    advance_to("04:00:30");
    json_t *extra = json_loads(baton_ok("trigger export --json"), 0, nullptr);
    advance_to("04:10");
    expect_rerun("export", json_text(extra, "occurrence"), "T04:00:30");
    expect_contains(errors_of(baton("trigger export --firing trigger-999")), "no record of trigger-999");
}

SCENARIO(a_round_is_found_by_its_name_or_by_the_start_of_a_turn)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: work 1m}]";
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("03:10");
    const char *rerun = expect_rerun("patch", "03:00:00", "T03:00:00");
    expect_rerun("patch", json_text(firing_of("patch@b", "03:00"), "started_at"), "T03:00:00");
    expect_rerun("patch", rerun, "T03:00:00");
    expect_rerun("patch@b", rerun, "T03:00:00");
    expect_int(count_of(errors_of(baton("logs patch --firing %s", rerun)), "  ssh "), 2);
}

/* ---- repairs ---- */

/* The hosts a, b and c take their turns in this order from 03:00, and the job fails on the first two. */
static void start_round_that_halts(void)
{
    program_install(EVERY_HOST, "patch", MINUTE_MS, 3);
    program_install("c", "patch", MINUTE_MS, 0);
    for (int i = 0; i < 3; i++) {
        agent_start(format("%c", 'a' + i),
                    format("jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 1h, shell: patch, stage: %d}]", i));
    }
}

static void expect_round(const char *text)
{
    const json_t *round = json_object_get(http("GET /status/patch"), "round");
    expect_text(json_text(round, "occurrence"), occurrence_of("03:00"));
    expect_contains(json_text(round, "text"), text);
    expect_contains(output_of(baton("status")), text);
    expect_contains(output_of(baton("status patch")), text);
    expect_int(count_of(output_of(baton("status patch")), "\nturn\t"), 3);
}

SCENARIO(status_counts_a_repair_in_the_round_that_it_repairs)
{
    start_round_that_halts();
    advance_to("03:05");
    program_install("a", "patch", MINUTE_MS, 0);
    baton_ok("trigger patch@a");
    advance_to("03:05:30");
    expect_round("0 of 3; a running");
    advance_to("03:10");
    expect_round("1 of 3; b failed: exit code 3; c waiting: halted");
    expect_contains(output_of(baton("status")), "c waiting: halted. Defined in ");
    expect_json(http("GET /schedules/patch/rounds"), "{'rounds': [{'total': 1, 'succeeded': 1}, {'failed': 2}]}");
    advance_to("04:10");
    program_install("b", "patch", MINUTE_MS, 0);
    baton_ok("trigger patch --remaining");
    advance_by(10 * SECOND_MS);
    expect_round("1 of 3; b running");
    expect_contains(output_of(process_wait(baton_start("operator", "trigger patch --remaining --wait"), HOUR_MS)),
                    "3 of 3");
    expect_round("3 of 3");
    const char *next = trigger_job("patch");
    expect_json(http("GET /status/patch"), format("{'round': {'occurrence': '%s', 'retried': null}}", next));
    advance_by(5 * MINUTE_MS);
}

SCENARIO(a_stopped_round_is_finished_by_the_command_that_is_advised)
{
    start_round_that_halts();
    advance_to("03:00:30");
    expect_contains(errors_of(baton("stop patch")), "baton trigger patch --remaining");
    advance_to("03:02");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton trigger patch --remaining --seen 0']}");
    expect_contains(json_text(http("GET /status/patch"), "alternative"), "To let later rounds go on");
    program_install(EVERY_HOST, "patch", MINUTE_MS, 0);
    baton_ok("trigger patch@a");
    advance_to("03:05");
    expect_round("1 of 3; b missed: cancelled; c missed: cancelled");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton trigger patch --remaining --seen 5']}");
    baton_ok("trigger patch --remaining");
    advance_to("03:10");
    expect_round("3 of 3");
    baton_ok("status");
}

SCENARIO(a_round_says_that_its_failed_host_was_removed)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, parallel: all, shell: patch}]";
    program_install("a", "patch", MINUTE_MS, 0);
    program_install("b", "patch", MINUTE_MS, 3);
    agent_start("a", yaml);
    struct agent *b = agent_start("b", yaml);
    advance_to("03:05");
    agent_stop(b);
    baton_ok("host rm b");
    expect_contains(baton_ok("status"), "1 of 2; b failed: exit code 3 (no longer a host of the job)");
}

SCENARIO(logs_sends_nobody_to_older_rounds_or_to_output_that_may_not_be_kept)
{
    start_round_that_halts();
    program_install(EVERY_HOST, "patch", MINUTE_MS, 0);
    advance_to("03:10");
    program_install("a", "patch", MINUTE_MS, 3);
    baton_ok("trigger patch");
    advance_to("03:15");
    const char *elsewhere = errors_of(baton("logs patch"));
    expect_int(count_of(elsewhere, "  ssh "), 1);
    expect_contains(elsewhere, "  ssh a ");
    expect_int(count_of(elsewhere, "keep_output"), 1);
    const char *there = errors_of(process_wait(baton_start("b", "logs patch --firing 2027-03-01"), MINUTE_MS));
    expect_contains(there, "this host has kept no output");
    expect_lacks(there, "ssh");
}

SCENARIO(a_trigger_says_that_its_job_is_unknown_or_awaits_another_attempt)
{
    expect_contains(errors_of(baton("trigger export")), "there is no job export");
    http("PUT /schedules/export/timetable {'cron': '@manual', 'max_attempts': 2}");
    struct follower follower = follow("export");
    host_runs("export", "a", follower.occurrence, "failed");
    advance_by(10 * SECOND_MS);
    expect_contains(errors_of(follower.process), "the trigger waits for another attempt");
    host_runs("export", "a", follower.occurrence, "succeeded");
    expect_contains(result_of(follower, 0), "succeeded");
}
