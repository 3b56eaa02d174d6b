/* What `baton notify` sends, and when. tests/unit/client/notify tests its rules individually. */
#include "scenario.h"

#define NOTIFY "notify --webhook-file webhook"

static void peer_runs(const char *job, const char *report)
{
    peer_release(job, peer_acquire(job, ""), report);
}

static void peer_fails(const char *job)
{
    peer_runs(job, "failed&exit_code=3&message=broken");
}

static const char *link_in_message(const char *job)
{
    return json_text(json_find(json_object_get(webhook_message(job, "failing"), "changes"), "name", job), "url");
}

SCENARIO_WITH_NODES(a_link_avoids_a_node_that_is_down, 3)
{
    baton_start("a", NOTIFY);
    peer_fails("before");
    advance_by(30 * SECOND_MS);
    node_kill(0);
    advance_by(10 * SECOND_MS);
    peer_fails("after");
    advance_by(2 * MINUTE_MS);
    expect_contains(link_in_message("before"), "//n1:");
    expect_contains(link_in_message("after"), "/#/jobs/after");
    expect_lacks(link_in_message("after"), "//n1:");
}

enum { MANY_IDS = 120 }; /* more than 100 ids with the same pattern are summarized */

SCENARIO(many_failing_ids_are_one_problem_that_hides_no_other_job)
{
    for (int i = 0; i < MANY_IDS; i++) {
        peer_fails(format("order-%d", i));
        peer_fails(format("%08x-7", (unsigned)i * 2654435761U));
    }
    peer_fails("report");
    struct process *first = baton_start("first", NOTIFY " --settle 0");
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "*-* failing, order-* failing, report failing");
    expect_contains(json_text(webhook_message("order-*", "failing"), "text"),
                    "Job order-* is failing: This stands for 120 lock ids, such as order-");

    baton_start("second", NOTIFY " --settle 0");
    process_signal(first, SIGKILL);
    peer_fails("order-1000");
    peer_fails("backup");
    advance_by(MINUTE_MS);
    for (int i = 0; i < MANY_IDS; i++) {
        http("DELETE /schedules/order-%d?purge=true", i);
    }
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "*-* failing, order-* failing, report failing, backup failing");

    peer_runs("order-1000", "succeeded");
    advance_by(MINUTE_MS);
    expect_text(webhook_changes(), "*-* failing, order-* failing, report failing, backup failing, order-* ok");
}

/* The second notifier dies with a message that it could not deliver. A freeze does not keep the third from taking over. */
SCENARIO(a_successor_reports_the_gap_and_repeats_nothing)
{
    peer_fails("stays");
    peer_fails("recovers");
    peer_fails("purged");
    struct process *first = baton_start("first", NOTIFY " --settle 0");
    advance_to("03:00");
    expect_text(webhook_changes(), "purged failing, recovers failing, stays failing");
    process_signal(first, SIGTERM);
    advance_to("03:01");
    expect_exit(first, 0, "03:00");

    peer_runs("recovers", "succeeded");
    peer_fails("brief");
    peer_runs("brief", "succeeded");
    http("DELETE /schedules/purged?purge=true");
    pause_job("baton.*");
    webhook_respond(503);
    int attempts = webhook_attempts();
    struct process *second = baton_start("second", NOTIFY " --settle 0");
    advance_to("03:02");
    expect_contains(errors_of(second), "msg=active");
    expect(webhook_attempts() > attempts);
    struct process *third = baton_start("third", NOTIFY " --settle 0");
    advance_to("03:03");
    expect_contains(errors_of(third), "standing by");
    process_signal(second, SIGKILL);
    webhook_respond(200);
    advance_to("03:03:15");
    expect_json(webhook_message("brief", "ok"), "{}");
    advance_to("03:10");
    expect_text(webhook_changes(),
                "purged failing, recovers failing, stays failing, brief ok, recovers ok, purged deleted");
}

SCENARIO(a_job_that_nobody_asks_for_fails_and_is_deleted_as_unused)
{
    http("PUT /schedules/old/timetable {'cron': '0 3 * * *', 'holder': 'web-1'}");
    baton_start("alerts", NOTIFY);
    struct process *watch = baton_start("office", "watch --only timetable --json");
    advance_to("03:00");
    node_step_clock(0, 3 * DAY_MS);
    advance_to("03:02");
    expect_contains(json_text(webhook_message("old", "failing"), "text"), "nobody_asked");
    node_step_clock(0, 47 * DAY_MS);
    advance_to("03:04");
    expect_contains(output_of(watch), "\"unused\":true");
    expect_contains(json_text(webhook_message("old", "deleted"), "text"), "old was deleted as unused");
}

static int count_pings_within(int minutes)
{
    int before = webhook_pings();
    advance_by(minutes * MINUTE_MS);
    return webhook_pings() - before;
}

/* The problem in GET /status with this code, or NULL. */
static json_t *problem_of(const char *code)
{
    return json_find(json_object_get(http("GET /status"), "problems"), "code", code);
}

SCENARIO(failed_delivery_stops_all_pings_and_is_a_problem_also_after_a_takeover)
{
    struct process *first = baton_start("first", NOTIFY " --heartbeat-file switch");
    advance_by(MINUTE_MS);
    baton_start("second", NOTIFY " --heartbeat-file switch");
    baton_start("third", NOTIFY " --heartbeat-file switch");
    advance_by(MINUTE_MS);
    expect_int(count_pings_within(2), 6);
    webhook_respond(403);
    peer_fails("backup");
    advance_by(4 * MINUTE_MS);
    expect(problem_of("undelivered") == nullptr);
    process_signal(first, SIGKILL);
    advance_by(2 * MINUTE_MS);
    expect_contains(json_text(problem_of("undelivered"), "text"), "webhook: HTTP status 403");
    expect_int(count_pings_within(3), 0);
    webhook_respond(200);
    advance_by(MINUTE_MS);
    expect(problem_of("undelivered") == nullptr);
    expect_text(webhook_changes(), "backup failing");
    expect_lacks(json_dumps(webhook_message("backup", "failing"), 0), "can't be delivered");
    expect_int(count_pings_within(2), 4);
}

SCENARIO(a_refusing_receiver_is_broken_until_a_delivery_succeeds)
{
    baton_start("first", NOTIFY " --heartbeat-file switch");
    advance_by(MINUTE_MS);
    webhook_respond(403);
    peer_fails("backup");
    advance_by(MINUTE_MS);
    baton_ok("ack backup --reason known");
    advance_by(5 * MINUTE_MS);
    expect_contains(json_text(problem_of("undelivered"), "text"), "webhook: HTTP status 403");
    expect_int(baton("status")->exit_code, 1);
    expect_int(count_pings_within(3), 0);
    webhook_respond(200);
    advance_by(2 * MINUTE_MS);
    expect(problem_of("undelivered") == nullptr);
    expect_int(count_pings_within(2), 2);
}

SCENARIO(a_receiver_that_is_repaired_after_its_message_became_obsolete_is_no_problem)
{
    baton_start("first", NOTIFY " --heartbeat-file switch");
    advance_by(MINUTE_MS);
    webhook_respond(403);
    peer_fails("backup");
    advance_by(MINUTE_MS);
    baton_ok("ack backup --reason known");
    advance_by(SECOND_MS * 5);
    webhook_respond(200);
    expect_int(count_pings_within(10), 10);
    expect(problem_of("undelivered") == nullptr);
    expect_text(webhook_changes(), "baton ok");
}

SCENARIO(a_message_names_the_host_that_has_rejected_its_file)
{
    struct agent *agent = agent_start("web-2", "jobs: []");
    baton_start("alerts", NOTIFY);
    agent_reload(agent, "jobs: [");
    advance_by(MINUTE_MS);
    expect_contains(json_text(webhook_message("web-2/file_rejected", "degraded"), "text"),
                    "Host web-2 is degraded (file_rejected): ");
}

SCENARIO(a_halt_by_another_host_is_sent_although_the_job_has_not_recovered)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: patch}]";
    program_install(EVERY_HOST, "patch", SECOND_MS, 1);
    agent_start("a", yaml);
    agent_start("b", yaml);
    baton_start("alerts", NOTIFY);
    advance_to("03:02");
    const char *first = execution("patch", 0)->host;
    program_install(first, "patch", SECOND_MS, 0);
    baton_ok("trigger patch@%s", first);
    advance_to("03:02:15");
    expect_text(webhook_changes(), "patch failing, patch failing");
    advance_to("03:15");
    expect_int(webhook_attempts(), 2);
}

SCENARIO(halting_hosts_that_keep_failing_in_turn_are_not_sent_again)
{
    static const char yaml[] = "jobs: [{job: patch, every: 5m, hosts: each, parallel: 2, shell: fail %s}]";
    agent_start("a", format(yaml, "1m"));
    agent_start("b", format(yaml, "2m"));
    baton_start("alerts", NOTIFY);
    advance_to("03:18");
    expect_int(execution_count("fail"), 8);
    expect_text(webhook_changes(), "patch failing");
}

SCENARIO(a_lock_that_is_held_without_work_stops_the_pings_and_is_a_problem)
{
    struct process *first = baton_start("first", NOTIFY);
    advance_by(MINUTE_MS);
    process_signal(first, SIGTERM);
    advance_by(SECOND_MS);
    json_t *grant = http("POST /locks/baton.notify {'holder': 'web-1', 'ttl_ms': 604800000}");
    expect_json(grant, "{'ttl_ms': 9000}");
    baton_start("second", NOTIFY " --heartbeat-file switch");
    for (int i = 0; i < 30; i++) {
        advance_by(5 * SECOND_MS);
        expect_json(http("POST /locks/baton.notify/renew {'token': %lld, 'ttl_ms': 604800000}",
                         json_integer_value(json_object_get(grant, "token"))),
                    "{'ttl_ms': 9000}");
    }
    expect_int(webhook_pings(), 0);
    expect_contains(json_text(problem_of("notifier_down"), "text"), "although web-1 holds its lock");
    expect_int(count_pings_within(1), 1);
    expect(problem_of("notifier_down") == nullptr);
}

SCENARIO(a_timetable_on_a_notifier_neither_lifts_the_ttl_limit_nor_hides_its_silence)
{
    struct process *first = baton_start("first", NOTIFY);
    advance_by(MINUTE_MS);
    process_signal(first, SIGTERM);
    advance_by(SECOND_MS);
    http("PUT /schedules/baton.notify/timetable {'cron': '0 3 1 1 *', 'holder': 'web-1'}");
    json_t *grant = http("POST /locks/baton.notify {'holder': 'web-1', 'ttl_ms': 604800000}");
    expect_json(grant, "{'ttl_ms': 30000}"); /* the requested TTL is cut to a job's default margin */
    advance_by(3 * MINUTE_MS);
    expect(problem_of("notifier_down") != nullptr);
}

SCENARIO(a_notifier_that_was_stopped_is_a_problem_until_it_is_retired)
{
    http("PUT /notifiers/never.started {}");
    struct process *first = baton_start("first", NOTIFY);
    advance_by(MINUTE_MS);
    process_signal(first, SIGTERM);
    advance_by(MINUTE_MS);
    expect(problem_of("notifier_down") == nullptr);
    advance_by(2 * MINUTE_MS);
    expect_contains(json_text(problem_of("notifier_down"), "alternative"), "baton schedule rm baton.notify --purge");
    baton_ok("schedule rm baton.notify --purge");
    expect(problem_of("notifier_down") == nullptr);
}

#define JOB(name_) "{job: " name_ ", " NIGHTLY ", shell: work 1m}"

/* Without a `window`, the ledger closes the repaired firing only when the next one comes due. */
SCENARIO(a_repaired_miss_is_not_announced_again)
{
    struct agent *agent = agent_start("db-1", "jobs: [{job: backup, " NIGHTLY ", shell: work 1s}]");
    agent_stop(agent);
    advance_to("03:05");
    agent_launch(agent);
    baton_start("alerts", NOTIFY);
    advance_to("03:10");
    baton_ok("trigger backup");
    advance_to("03:30");
    expect_text(webhook_changes(), "backup failing, backup ok");
    advance_by(DAY_MS);
    expect_text(webhook_changes(), "backup failing, backup ok");
}

/* The trigger waits for the parent until 03:05, and so makes up for the firing of 03:00. That firing is lost at 03:20,
 * and closed at 03:30. */
SCENARIO(a_miss_that_an_earlier_trigger_has_made_up_for_is_not_announced)
{
    agent_start("a", "defaults: {window: 30m, estimate: 10m}\njobs:\n"
                     "- {job: dump, " NIGHTLY ", if_blocked: skip, shell: work 7m}\n"
                     "- {job: upload, " NIGHTLY ", after: dump, shell: work 1m}\n");
    baton_start("alerts", NOTIFY);
    advance_to("02:58");
    trigger_job("dump");
    trigger_job("upload");
    advance_to("03:45");
    expect_firing("upload", "03:00", "{'state': 'missed'}");
    expect_lacks(webhook_changes(), "upload");
}

/* The trigger blocks the firing of 03:00, and makes up for it. That firing is closed at 04:00, when the next one runs. */
SCENARIO(a_miss_that_an_earlier_trigger_has_made_up_for_is_not_announced_again_after_the_next_success)
{
    struct agent *agent = agent_start("a", "jobs: [{job: upload, cron: '0 * * * *', shell: work 1s}]");
    agent_stop(agent);
    const char *trigger = trigger_job("upload");
    advance_to("03:00:05");
    json_int_t token = peer_acquire("upload", format("'occurrence': '%s'", trigger));
    agent_launch(agent);
    baton_start("alerts", NOTIFY);
    advance_to("03:10");
    peer_release("upload", token, "succeeded");
    advance_to("04:30");
    expect_text(webhook_changes(), "upload failing, upload ok");
}

/* A halt by a host that is down leaves no record, so the job's `last_problem` is still the earlier failure. */
SCENARIO(a_halt_that_is_over_is_not_blamed_on_an_earlier_failure)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: patch}]";
    program_install(EVERY_HOST, "patch", SECOND_MS, 1);
    struct agent *agent = agent_start("a", yaml);
    agent_start("b", yaml);
    baton_start("alerts", NOTIFY);
    webhook_respond(403);
    advance_to("03:02");
    program_install(EVERY_HOST, "patch", SECOND_MS, 0);
    baton_ok("trigger patch --remaining");
    advance_to("03:25");
    webhook_respond(200);
    advance_to("03:35");
    expect_contains(json_text(webhook_message("patch", "ok"), "text"), "exit code 1");

    webhook_respond(403);
    agent_stop(agent);
    advance_by(90 * SECOND_MS);
    expect_json(http("GET /status/patch"), "{'cause': {'code': 'host_down'}}");
    agent_launch(agent);
    advance_by(10 * SECOND_MS);
    webhook_respond(200);
    advance_to("04:00");
    const char *text = json_text(webhook_message("patch", "failing"), "text");
    expect_contains(text, "failed meanwhile");
    expect_lacks(text, "exit code");
}
