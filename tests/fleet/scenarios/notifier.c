/* What `baton notify` sends, and when. tests/client/notify has its rules one by one. */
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
