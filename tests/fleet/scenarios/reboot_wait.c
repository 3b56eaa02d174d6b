/* What a host waits for before it reboots, and how long the reboot may take. Host a is patched from 03:00 to 03:01. */
#include "scenario.h"

#define REBOOTS "hosts: each, shell: work 1m, reboot_if: 'true'"
#define BACKUP  "- {job: backup, " NIGHTLY ", shell: work 20m}\n"

static struct agent *start_with(const char *patch_keys, const char *other_jobs)
{
    program_install(EVERY_HOST, "reboot", 100, 0);
    program_install(EVERY_HOST, "systemctl", 100, 0);
    struct agent *a =
        agent_start("a", format("jobs:\n- {job: patch, " NIGHTLY ", " REBOOTS ", %s}\n%s", patch_keys, other_jobs));
    advance_to("03:00:10");
    return a;
}

static void expect_phase(const char *phase)
{
    expect_json(lock_of("patch@a"), format("{'holders': [{'phase': '%s'}]}", phase));
}

static void expect_given_up(const char *why)
{
    expect_firing("patch@a", "03:00", "{'state': 'failed', 'reason': 'unverified'}");
    expect_contains(output_of(baton("status")), why);
    expect_int(execution_count("systemctl"), 0);
}

SCENARIO(jobs_start_as_usual_until_the_earlier_ones_have_ended)
{
    start_with("window: 5h, estimate: 2h", BACKUP "- {job: report, cron: '15 3 * * *', shell: work 10m}\n");
    advance_to("03:19");
    expect_phase("waiting_to_reboot");
    expect_contains(baton_ok("status"), "a waiting to reboot since 03:01 UTC: job backup is still running");
    advance_to("03:21");
    expect_contains(baton_ok("status"), "a rebooting since 03:20 UTC: job report is still running");
    expect_json(lock_of("patch@a"), "{'holders': [{'ttl_ms': 930000}]}");
    advance_to("03:26");
    expect_time(execution("systemctl", 0)->started_ms, "03:25..03:25:03");
}

SCENARIO(without_a_window_the_wait_ends_after_verify_timeout)
{
    start_with("verify_timeout: 5m", BACKUP);
    advance_to("03:05:55");
    expect_phase("waiting_to_reboot");
    advance_to("03:06:05");
    expect_given_up("not rebooted within 5m, because job backup is still running");
}

/* Such a trigger is what "Next:" advises after a wait that was too short. */
SCENARIO(without_a_window_a_trigger_waits_for_an_hour)
{
    start_with("verify_timeout: 5m", "- {job: backup, " NIGHTLY ", shell: work 2h}\n");
    advance_to("03:10");
    trigger_job("patch@a");
    advance_to("04:09:55");
    expect_phase("waiting_to_reboot");
    advance_to("04:10:05");
    expect_contains(output_of(baton("status")), "not rebooted within its window, because job backup is still running");
}

SCENARIO(the_wait_ends_with_the_window_by_the_clock_of_the_cluster)
{
    host("a")->skew_ms = -3 * MINUTE_MS;
    start_with("verify_timeout: 1m, window: 10m, estimate: 2m", BACKUP);
    advance_to("03:09:55");
    expect_phase("waiting_to_reboot");
    advance_to("03:10:05");
    expect_given_up("not rebooted within its window, because job backup is still running");
}

SCENARIO(a_pause_takes_a_rebooting_host_back_to_waiting)
{
    start_with("window: 5h", "- {job: first, " NIGHTLY ", shell: work 3m}\n"
                             "- {job: second, cron: '2 3 * * *', shell: work 4m}\n"
                             "- {job: third, cron: '4 3 * * *', window: 1h, shell: work 1s}\n");
    advance_to("03:05");
    expect_phase("rebooting");
    pause_job("patch");
    advance_to("03:08");
    expect_firing("third", "03:04", "{'state': 'succeeded'}");
    expect_contains(baton_ok("status"), "a waiting to reboot since 03:05 UTC: patch is paused");
    advance_to("03:09");
    resume_job("patch");
    advance_to("03:10");
    expect_time(execution("systemctl", 0)->started_ms, "03:09");
}

SCENARIO(a_planned_pause_holds_back_a_reboot_that_waits)
{
    start_with("window: 5h", "- {job: backup, " NIGHTLY ", shell: work 3m}\n");
    baton_ok("pause patch --from 2027-03-01T03:03:00Z --for 6m");
    advance_to("03:10");
    expect_time(execution("systemctl", 0)->started_ms, "03:09..03:09:05");
}

SCENARIO(a_forced_trigger_reboots_during_a_pause)
{
    pause_job("patch");
    start_with("verify_timeout: 5m", "");
    baton_ok("trigger patch --force");
    advance_to("03:02");
    expect_int(execution_count("systemctl"), 1);
}

SCENARIO(a_trigger_without_force_does_not_reboot_during_a_pause)
{
    program_install("a", "systemctl", 100, 0);
    agent_start("a", "jobs: [{job: patch, " MANUAL ", " REBOOTS "}]");
    baton_ok("trigger patch");
    advance_to("02:57:30");
    pause_job("patch");
    advance_to("03:00");
    expect_phase("waiting_to_reboot");
    expect_int(execution_count("systemctl"), 0);
    resume_job("patch");
    advance_to("03:01");
    expect_int(execution_count("systemctl"), 1);
}

SCENARIO(a_waiting_turn_shares_the_reboot_of_another_job)
{
    struct agent *a = start_with("window: 5h, drain: 1d", "- {job: firmware, cron: '2 3 * * *', " REBOOTS "}\n");
    pause_job("patch");
    advance_to("03:03:10");
    expect_phase("waiting_to_reboot");
    agent_stop(a);
    machine_power_off(host("a"));
    machine_power_on(host("a"));
    agent_launch(a);
    advance_to("03:04");
    expect_text(attempts_of("patch@a"), "a succeeded");
    expect_text(attempts_of("firmware@a"), "a succeeded");
    expect_int(execution_count("systemctl"), 1);
}

SCENARIO(a_drain_announces_the_reboot_and_does_not_hold_it_back)
{
    start_with("window: 5h", "- {job: backup, " NIGHTLY ", shell: work 3m}\n");
    expect_contains(errors_of(baton("drain a")), "a may still reboot for patch@a");
    advance_to("03:02");
    expect_contains(errors_of(baton("drain a")), "a will still reboot for patch@a");
    advance_to("03:04");
    expect_int(execution_count("systemctl"), 1);
}

/* ---- inhibitors ---- */

#define HARMLESS                                                                                                       \
    "\"shutdown\" \"say \\\"block\\\"\" \"\" \"delay\" 0 7 \"sleep:idle\" \"player\" \"shutdown\" \"block\" 0 8"
#define BLOCKING "a(ssssuu) 3 " HARMLESS " \"sleep:shutdown\" \"restore\" \"copying\" \"block\" 0 9\n"

SCENARIO(only_an_inhibitor_that_blocks_a_shutdown_holds_the_reboot_back)
{
    program_print("a", "busctl", BLOCKING);
    start_with("window: 5h", "");
    advance_to("03:01:10");
    expect_contains(baton_ok("status"), "restore (copying) holds a shutdown inhibitor");
    expect_phase("waiting_to_reboot");
    advance_to("03:01:20");
    program_print("a", "busctl", "a(ssssuu) 2 " HARMLESS "\n");
    advance_to("03:02");
    expect_time(execution("systemctl", 0)->started_ms, "03:01:20");
}

SCENARIO(another_reboot_command_ignores_inhibitors)
{
    program_print("a", "busctl", BLOCKING);
    start_with("reboot_command: reboot", "");
    advance_to("03:01:10");
    expect_int(execution_count("reboot"), 1);
}

SCENARIO(an_inhibitor_that_stays_is_named_when_the_host_gives_up)
{
    program_print("a", "busctl", BLOCKING);
    start_with("verify_timeout: 1m", "");
    advance_to("03:02:10");
    expect_given_up("because restore (copying) holds a shutdown inhibitor");
}

/* ---- the deadline ---- */

SCENARIO(a_host_that_is_not_back_is_a_problem_however_long_the_ttl)
{
    start_with("window: 5h, estimate: 2h, margin: 1h, verify_timeout: 5m", "");
    advance_to("03:01:10");
    machine_power_off(host("a"));
    advance_to("03:05:55");
    baton_ok("status");
    advance_to("03:06:35");
    expect_contains(output_of(baton("status")), "a did not return from its reboot");
    expect_contains(output_of(baton("status")), "baton trigger patch@a");
    baton_ok("trigger patch@a");
}

SCENARIO(a_host_with_a_long_estimate_verifies_under_the_shorter_lock)
{
    struct agent *a = start_with("window: 5h, estimate: 2h, verify: 'false', verify_timeout: 5m", "");
    advance_to("03:01:10");
    machine_power_off(host("a"));
    machine_power_on(host("a"));
    agent_launch(a);
    advance_to("03:05:55");
    expect_phase("verifying");
    advance_to("03:06:10");
    expect_text(attempts_of("patch@a"), "a failed");
}
