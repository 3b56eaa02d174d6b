/* `baton trigger --wait`, and single firings. The scenarios play the hosts over HTTP. */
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
    expect(name != NULL);
    return (struct follower){process, name != NULL ? format("%.*s", (int)strcspn(name, "\n"), name) : ""};
}

/* What it has printed once it has exited, which it must do within a poll. */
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
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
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
    expect_json(json_loads(baton_ok("status migrate --json"), 0, NULL), "{'next_at': null}");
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
