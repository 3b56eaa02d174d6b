/* What status says about the mistakes of a script that takes its lock with curl, and when it stays quiet. */
#include "scenario.h"

/* Returns the request body that a crontab line with release=no sends. `timetable` has the JSON members of its
 * timetable. */
static const char *request_of(const char *holder, int64_t ttl_ms, const char *timetable)
{
    return format("{'holder': '%s', 'ttl_ms': %lld, 'release': false, 'occurrence': '@firing', 'timetable': {%s}}",
                  holder, (long long)ttl_ms, timetable);
}

static json_int_t take(const char *job, int64_t ttl_ms, const char *timetable)
{
    const json_t *grant = http("POST /locks/%s %s", job, request_of("a", ttl_ms, timetable));
    return json_integer_value(json_object_get(grant, "token"));
}

static unsigned ask(const char *job, int64_t ttl_ms, const char *timetable)
{
    return http_status("POST /locks/%s %s", job, request_of("b", ttl_ms, timetable));
}

static unsigned release(const char *job, json_int_t token, const char *outcome)
{
    return http_status("DELETE /locks/%s?token=%lld&outcome=%s", job, token, outcome);
}

static const char *cause_of(const char *job)
{
    return json_text(json_object_get(http("GET /status/%s", job), "cause"), "text");
}

/* Returns the job's note in GET /status as "CODE: TEXT", or "" if it has none. */
static const char *note_of(const char *job)
{
    const json_t *note = json_find(json_object_get(http("GET /status"), "notes"), "name", job);
    return note != nullptr ? format("%s: %s", json_text(note, "code"), json_text(note, "text")) : "";
}

#define EVERY_MINUTE "'cron': '* * * * *'"
#define EVERY_10M    "'cron': '*/10 * * * *'"
#define EVERY_HOUR   "'cron': '0 * * * *'"
#define EVERY_6H     "'cron': '0 */6 * * *'"
#define EVERY_NIGHT  "'cron': '0 3 * * *'"

/* ---- a TTL that covers the next firing ---- */

SCENARIO(a_ttl_that_covers_the_next_firing_is_a_note_until_it_is_shortened)
{
    advance_to("03:00:01");
    take("sync", HOUR_MS, EVERY_10M);
    take("equal", HOUR_MS, "'cron': '@every 1h'");
    take("tight", 59 * SECOND_MS, EVERY_MINUTE);
    expect_contains(note_of("sync"), "ttl_covers_firing: Its lock has release=no and a TTL of 1h");
    expect_contains(note_of("sync"), "10m later");
    expect_contains(note_of("equal"), "ttl_covers_firing");
    expect_contains(baton_ok("status"), "note\tsync\tttl_covers_firing\t");
    expect_int(baton("status --strict")->exit_code, 1);

    advance_to("03:10:01");
    expect_text(note_of("tight"), "");
    expect_int(ask("sync", HOUR_MS, EVERY_10M), 409);
    advance_to("03:20:10");
    expect_json(http("GET /status/sync"),
                "{'cause': {'code': 'previous_running'}, 'notes': [{'code': 'ttl_covers_firing'}]}");
    expect_contains(cause_of("sync"), "release=no and a TTL of 1h, had not expired");

    advance_to("04:10:01");
    expect_contains(note_of("sync"), "until its TTL ran out, for 1h,");
    take("sync", 9 * MINUTE_MS, EVERY_10M);
    expect_text(note_of("sync"), "");
}

SCENARIO(an_hourly_job_with_a_ttl_of_an_hour_keeps_its_note_between_two_locks)
{
    advance_to("03:00:03");
    take("sync", HOUR_MS, EVERY_HOUR);
    advance_to("04:00:01");
    expect_int(ask("sync", HOUR_MS, EVERY_HOUR), 409);
    expect_contains(note_of("sync"), "a TTL of 1h,");
    advance_to("04:30");
    expect_contains(note_of("sync"), "until its TTL ran out, for 1h,");
    advance_to("05:00:10");
    expect_contains(note_of("sync"), "until its TTL ran out, for 1h,");
    expect_contains(cause_of("sync"), "release=no, was held until its TTL ran out, for 1h.");
    take("sync", HOUR_MS, EVERY_HOUR);
    expect_contains(note_of("sync"), "a TTL of 1h,");
}

SCENARIO(a_lock_that_a_frozen_node_expires_late_is_no_note)
{
    advance_to("03:00:01");
    take("sync", 58 * SECOND_MS, EVERY_MINUTE);
    advance_to("03:00:57");
    node_pause(0, 6 * SECOND_MS);
    advance_to("03:01:10");
    expect_text(note_of("sync"), "");
    expect_int(ask("sync", 58 * SECOND_MS, EVERY_MINUTE), 201);
    expect_text(note_of("sync"), "");
}

SCENARIO(a_new_timetable_starts_and_ends_the_note_about_the_ttl)
{
    advance_to("03:00:01");
    take("sync", HOUR_MS, EVERY_NIGHT);
    advance_to("05:00:01");
    take("sync", HOUR_MS, EVERY_10M);
    expect_contains(note_of("sync"), "ttl_covers_firing");
    advance_to("05:30:01");
    expect_int(http_status("POST /locks/sync %s", request_of("a", HOUR_MS, "'cron': '30 5 * * *'")), 409);
    expect_text(note_of("sync"), "");
}

SCENARIO(the_note_about_the_ttl_lasts_through_the_longer_gaps)
{
    static const char uneven[] = "'cron': '0 3,4,7 * * *'";
    advance_to("03:00:01");
    take("sync", 2 * HOUR_MS, uneven);
    take("fitted", 30 * MINUTE_MS, uneven);
    advance_to("04:00:01");
    expect_int(ask("sync", 2 * HOUR_MS, uneven), 409);
    advance_to("07:00:01");
    take("sync", 2 * HOUR_MS, uneven);
    take("fitted", 2 * HOUR_MS, uneven);
    expect_contains(note_of("sync"), "1h later");
    expect_text(note_of("fitted"), "");
}

SCENARIO(a_run_by_hand_before_the_firing_is_no_note_but_explains_the_miss)
{
    static const char nightly[] = "'cron': '0 3 * * *', 'window_ms': 600000";
    http("PUT /schedules/backup/timetable {%s}", nightly);
    trigger_job("backup");
    take("backup", HOUR_MS, nightly);
    take("first", HOUR_MS, EVERY_NIGHT);
    advance_to("03:00:01");
    expect_int(ask("backup", HOUR_MS, nightly), 409);
    advance_to("03:11");
    expect_contains(cause_of("backup"), "a TTL of 1h");
    expect_json(http("GET /status"), "{'notes': []}");
}

SCENARIO(a_long_ttl_that_may_be_harmless_is_a_note_only_after_a_miss)
{
    http("PUT /schedules/shared {'slots': 2}");
    advance_to("03:00:01");
    take("shared", HOUR_MS, EVERY_10M);
    expect_int(release("released", take("released", HOUR_MS, EVERY_10M), "succeeded"), 200);
    advance_to("03:10:01");
    expect_int(ask("shared", HOUR_MS, EVERY_10M), 201);
    take("released", HOUR_MS, EVERY_10M);
    expect_json(http("GET /status"), "{'notes': []}");

    advance_to("03:20:01");
    expect_int(ask("shared", HOUR_MS, EVERY_10M), 409);
    expect_int(ask("released", HOUR_MS, EVERY_10M), 409);
    advance_to("03:30:10");
    expect_contains(note_of("shared"), "ttl_covers_firing");
    expect_contains(note_of("released"), "ttl_covers_firing");
}

/* ---- a cron line that disagrees with its timetable ---- */

SCENARIO(a_script_that_keeps_asking_early_is_a_note_until_it_is_corrected)
{
    advance_to("05:00:01");
    take("moved", MINUTE_MS, EVERY_6H);
    take("rezoned", MINUTE_MS, EVERY_6H);
    expect_json(http("GET /status"), "{'notes': []}");
    advance_to("11:00:03");
    take("moved", MINUTE_MS, EVERY_6H);
    take("rezoned", MINUTE_MS, EVERY_6H);
    expect_contains(note_of("moved"), "asks_early: Its script asks about 1h before");
    expect_contains(note_of("moved"), "cron='0 */6 * * *' and timezone=UTC");
    advance_to("11:01:10"); /* the second grant came late, so the jobs are failing until their locks end */
    expect_contains(baton_ok("status"), "note\trezoned\tasks_early\t");

    advance_to("12:00:10");
    take("moved", HOUR_MS, EVERY_6H);
    expect_text(note_of("moved"), "");
    http("PUT /schedules/rezoned/timetable {" EVERY_6H ", 'timezone': 'Europe/Berlin'}");
    expect_text(note_of("rezoned"), "");
}

SCENARIO(moving_an_early_script_to_its_time_reports_one_firing_as_missed)
{
    advance_to("05:00:01");
    take("moved", HOUR_MS, EVERY_6H);
    advance_to("11:00:01");
    take("moved", HOUR_MS, EVERY_6H);
    advance_to("18:00:10");
    take("moved", HOUR_MS, EVERY_6H);
    expect_firing("moved", "12:00", "{'state': 'missed', 'reason': 'nobody_asked'}");
    advance_to("19:01");
    expect_json(http("GET /status/moved"), "{'state': 'ok', 'notes': []}");
}

SCENARIO(late_grants_that_prove_no_mistake_are_no_note)
{
    advance_to("03:50");
    take("control", MINUTE_MS, EVERY_HOUR);
    take("by-hand", MINUTE_MS, EVERY_HOUR);
    take("period", MINUTE_MS, "'cron': '@every 1h'");
    json_int_t backlog = take("backlog", 2 * HOUR_MS, EVERY_HOUR);
    advance_to("04:20");
    take("halfway", MINUTE_MS, EVERY_HOUR);
    advance_to("04:50");
    take("control", MINUTE_MS, EVERY_HOUR);
    take("period", MINUTE_MS, "'cron': '@every 1h'");
    expect_int(release("backlog", backlog, "succeeded"), 200);
    take("backlog", 2 * HOUR_MS, EVERY_HOUR);
    advance_to("04:55");
    take("by-hand", MINUTE_MS, EVERY_HOUR);
    advance_to("05:08");
    take("loop", MINUTE_MS, EVERY_10M);
    advance_to("05:18");
    take("loop", MINUTE_MS, EVERY_10M);
    advance_to("05:20");
    take("halfway", MINUTE_MS, EVERY_HOUR);
    expect_json(http("GET /status"), "{'notes': [{'name': 'control', 'code': 'asks_early'}]}");
}

/* ---- misses ---- */

SCENARIO(only_a_job_without_an_agent_is_told_about_rejected_requests)
{
    http("PUT /schedules/upload/timetable {" EVERY_HOUR ", 'source': 'jobs.yaml:1'}"); /* as an agent declares it */
    advance_to("03:00:01");
    take("backup", MINUTE_MS, EVERY_HOUR);
    advance_to("04:00:01");
    expect_int(ask("backup", MINUTE_MS, EVERY_HOUR ", 'max_attempts': 0"), 400);
    advance_to("05:00:10");
    expect_contains(cause_of("backup"), "A rejected request");
    expect_contains(cause_of("backup"), "cron's mail, or send the host's request by hand");
    expect_contains(cause_of("upload"), "no host asked");
    expect_lacks(cause_of("upload"), "rejected");
}

SCENARIO(a_rerun_of_a_script_gets_a_warning_whose_advice_works)
{
    advance_to("03:00:01");
    take("missed", MINUTE_MS, EVERY_NIGHT);
    take("advised", MINUTE_MS, EVERY_NIGHT);
    advance_to("03:10");
    expect_json(http("GET /status/missed"), "{'scripted': true}");
    baton_ok("trigger missed --firing %s", occurrence_of("03:00"));
    const struct process *rerun = baton("trigger advised --firing %s", occurrence_of("03:00"));
    expect_int(rerun->exit_code, 0);
    expect_contains(errors_of(rerun), "its script will miss this rerun unless it sends \"reruns\": true");
    expect_contains(errors_of(baton("trigger advised")), "run its script on one host");
    take("advised", MINUTE_MS, EVERY_NIGHT);
    advance_to("04:20");
    expect_json(http("GET /status/advised"), "{'state': 'ok'}");
    expect_contains(cause_of("missed"), "it is a rerun");
}

SCENARIO(a_script_that_sends_reruns_takes_a_rerun)
{
    static const char request[] = "{'holder': 'a', 'ttl_ms': 60000, 'release': false, 'occurrence': '@firing', "
                                  "'reruns': true, 'timetable': {" EVERY_NIGHT "}}";
    advance_to("03:00:01");
    http("POST /locks/sync %s", request);
    advance_to("03:10");
    expect_int(http_status("POST /locks/sync %s", request), 409);
    baton_ok("trigger sync --firing %s", occurrence_of("03:00"));
    expect_int(http_status("POST /locks/sync %s", request), 201);
}

SCENARIO(a_rerun_of_a_job_that_may_have_a_script_gets_a_conditional_warning)
{
    http("PUT /schedules/unknown/timetable {" EVERY_NIGHT "}");
    http("PUT /schedules/named/timetable {" EVERY_NIGHT "}");
    http("PUT /schedules/upload/timetable {" EVERY_NIGHT ", 'source': 'jobs.yaml:1'}");
    advance_to("03:00:01");
    const char *firing = occurrence_of("03:00");
    expect_int(release("named", peer_acquire("named", format("'occurrence': '%s'", firing)), "failed"), 200);
    advance_to("03:00:10+1d");
    expect_contains(errors_of(baton("trigger unknown --firing %s", firing)), "if a script takes its lock");
    expect_text(errors_of(baton("trigger named --firing %s", firing)), "");
    expect_lacks(errors_of(baton("trigger upload --firing %s", firing)), "script");
}

/* A node gives a grant back as `abandoned` if its response did not reach the host. */
SCENARIO(a_grant_that_was_given_back_is_a_miss_with_its_true_cause)
{
    static const char *const jobs[] = {"in-time", "late"};
    static const char nightly[] = "'cron': '0 3 * * *', 'window_ms': 600000";
    baton_start("ops", "notify --webhook-file webhook");
    advance_to("03:00:01");
    expect_int(release("in-time", take("in-time", MINUTE_MS, nightly), "abandoned"), 200);
    json_int_t late = take("late", MINUTE_MS, nightly);
    json_int_t closed = take("closed", MINUTE_MS, nightly);
    advance_to("03:02");
    expect_int(release("late", late, "abandoned"), 409);
    advance_to("03:05");
    for (size_t i = 0; i < 2; i++) {
        expect_json(http("GET /status/%s", jobs[i]), "{'state': 'failing', 'last_success_at': null}");
        expect_contains(cause_of(jobs[i]), "given back unused");
        expect_contains(cause_of(jobs[i]), "run its script");
        expect_contains(json_text(webhook_message(jobs[i], "failing"), "text"), "given back unused");
    }

    advance_to("03:15");
    expect_int(release("closed", closed, "abandoned"), 409);
    static const char *const all[] = {"in-time", "late", "closed"};
    for (size_t i = 0; i < 3; i++) {
        expect_firing(all[i], "03:00", "{'state': 'missed', 'reason': 'could_not_start'}");
        expect_contains(cause_of(all[i]), "given back unused");
        expect_lacks(baton_ok("history %s", all[i]), "succeeded");
    }
}
