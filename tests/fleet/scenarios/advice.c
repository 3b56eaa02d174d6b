/* The commands that status advises after "Next:" must not spread a failure to other hosts, or repeat a command that had
 * no effect. */
#include <string.h>

#include "scenario.h"

#define REBOOTS "reboot_if: 'true', reboot_command: 'true', verify: is-up, verify_timeout: 5m"
#define RETRY   "{'next_commands': ['baton trigger patch@a --seen 0']}"
#define GO_ON   "To go on without that host, so that the other hosts run the job: baton resume patch --without a"

/* The canary `a` runs the command from 03:00 to 03:01. Other jobs share its hosts and its group. */
static struct agent *start_canary(const char *keys)
{
    static const char yaml[] = "defaults: {hosts: each, shell: work 1m}\njobs:\n"
                               "- {job: patch, " NIGHTLY ", window: 1h, group: db, stage: %d, " REBOOTS ", %s}\n"
                               "- {job: compact, " MANUAL ", group: db}\n"
                               "- {job: trim, " MANUAL ", on_error: continue}\n";
    program_install(EVERY_HOST, "is-up", MINUTE_MS, 0);
    agent_start("b", format(yaml, 2, keys));
    return agent_start("a", format(yaml, 1, keys));
}

static void reboot(struct agent *agent)
{
    machine_power_off(host(agent->host));
    machine_power_on(host(agent->host));
    agent_launch(agent);
}

/* The list has the job's step only if the job's problem is not merged into that of the host. */
static void expect_advised(const char *command)
{
    const json_t *problems = json_object_get(http("GET /status"), "problems");
    int offers = 0;
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        bool is_of_patch = strcmp(json_text(problem, "name"), "patch") == 0;
        expect_json(problem, format("{'next': ['%s']}", is_of_patch ? command : "baton hosts a"));
        offers += strcmp(json_text(problem, "alternative"), GO_ON) == 0;
    }
    expect_int(offers, 1);
    expect_json(http("GET /status/patch"), format("{'next_commands': ['%s']}", command));
}

/* The operator triggers the job while the host is still down. */
static void expect_recovery(struct agent *canary)
{
    advance_to("03:10");
    expect_advised("baton trigger patch@a --seen 0");
    expect_contains(errors_of(baton("trigger patch@a")), "the trigger waits");
    advance_to("03:12");
    expect_json(http("GET /status/patch"), "{'next_commands': ['baton hosts a'], 'alternative': '" GO_ON "'}");
    expect_contains(output_of(baton("status patch")), "A retry waits for that host.");
    int runs = execution_count("work");
    machine_power_on(host("a"));
    agent_launch(canary);
    advance_to("03:14");
    expect_int(execution_count("work"), runs + 1);
    reboot(canary);
    advance_to("03:16");
    expect_json(lock_of("patch@b"), "{'holders': [{'holder': 'b'}]}");
    baton_ok("status");
}

static void die_in_command(const char *keys)
{
    struct agent *canary = start_canary(keys);
    advance_to("03:00:30");
    machine_power_off(host("a"));
    advance_to("03:01:10");
    expect_advised("baton hosts a"); /* the host still has its lock, and may only be cut off */
    expect_json(http("GET /status/patch@a"), "{'next_commands': ['baton hosts a']}");
    expect_recovery(canary);
}

SCENARIO(a_host_that_dies_in_its_command_is_retried)
{
    die_in_command("on_error: stop");
}

SCENARIO(a_dead_host_with_another_attempt_is_not_triggered)
{
    struct agent *canary = start_canary("attempts: 2");
    advance_to("03:00:30");
    machine_power_off(host("a"));
    for (int minute = 2; minute <= 10; minute++) { /* the lock expires meanwhile */
        advance_to(format("03:%02d", minute));
        expect_json(http("GET /status/patch"), "{'next_commands': ['baton hosts a']}");
    }
    machine_power_on(host("a"));
    agent_launch(canary);
    advance_to("03:12");
    expect_text(execution_variable(execution("work", 1), "BATON_OCCURRENCE"), occurrence_of("03:00"));
}

SCENARIO(a_dead_host_is_retried_although_its_failure_is_tolerated)
{
    die_in_command("max_failures: 1");
}

SCENARIO(a_dead_host_is_retried_although_the_job_continues)
{
    die_in_command("on_error: continue");
}

SCENARIO(a_host_that_dies_while_it_waits_to_reboot_is_retried)
{
    struct agent *canary = start_canary("on_error: stop");
    http("POST /locks/backup {'holder': 'a', 'ttl_ms': 3600000}");
    advance_to("03:02");
    machine_power_off(host("a"));
    peer_release("backup", 1, "succeeded");
    expect_recovery(canary);
}

SCENARIO(a_host_that_dies_in_verify_is_retried)
{
    struct agent *canary = start_canary("on_error: stop");
    advance_to("03:02");
    reboot(canary);
    advance_to("03:02:30");
    machine_power_off(host("a"));
    expect_recovery(canary);
}

SCENARIO(a_host_that_shuts_down_for_good_is_not_among_the_remaining)
{
    struct agent *canary = start_canary("on_error: continue");
    advance_to("03:02");
    agent_stop(canary);
    advance_to("03:10");
    expect_advised("baton trigger patch@a --seen 0");
    baton_ok("trigger patch");
    advance_to("04:15");
    expect_advised("baton trigger patch@a --seen 0");
}

SCENARIO(a_stopped_host_that_has_missed_its_turn_is_not_among_the_remaining)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 5m, on_error: continue, shell: work 1s}]";
    agent_start("a", yaml);
    agent_stop(agent_start("b", yaml));
    advance_to("03:06");
    const json_t *job = http("GET /status/patch");
    expect_json(job, "{'next_commands': ['baton hosts b']}");
    expect_contains(json_text(job, "alternative"), "without it: baton drain b");
    baton_ok("drain b");
    baton_ok("status");
}

SCENARIO(the_advice_is_for_the_dead_host_of_the_cause_while_another_halts_the_group)
{
    static const char yaml[] = "jobs: [{job: %s, " NIGHTLY ", hosts: each, group: db, on_error: %s, shell: work 1m}]";
    agent_start("a", format(yaml, "patch", "continue"));
    advance_to("03:00:30");
    agent_start("b", format(yaml, "patch", "continue"));
    agent_kill(agent_start("c", format(yaml, "compact", "stop")));
    machine_power_off(host("a"));
    advance_to("03:05");
    expect_json(http("GET /status/patch"),
                "{'halt': {'host': 'c'}, 'next_commands': ['baton trigger patch@a --seen 0']}");
}

SCENARIO(a_retry_that_was_skipped_is_not_advised_again)
{
    program_install("a", "is-holiday", 100, 1);
    program_install("a", "task", SECOND_MS, 3);
    agent_start("a", "defaults: {skip_if: is-holiday, shell: task, window: 5m}\njobs:\n"
                     "- {job: halts, " NIGHTLY ", hosts: each}\n"
                     "- {job: continues, " NIGHTLY ", hosts: each, on_error: continue}\n"
                     "- {job: plain, " NIGHTLY "}\n");
    advance_to("03:01");
    program_install("a", "task", SECOND_MS, 0);
    const char *ids[] = {"halts@a", "continues@a", "plain"};
    for (size_t i = 0; i < _Countof(ids); i++) {
        program_install("a", "is-holiday", 100, 0);
        baton_ok("trigger %s --wait", ids[i]);
        const char *shown = output_of(baton("status"));
        expect_contains(shown, "A retry was skipped by skip_if.");
        expect_contains(shown, format("baton history %s\n", ids[i]));
        expect_contains(output_of(baton("history %s", ids[i])), "skipped");
        program_install("a", "is-holiday", 100, 1);
        baton_ok("trigger %s --wait", ids[i]);
    }
    baton_ok("status");
}

SCENARIO(a_canary_that_dies_just_after_its_turn_is_started_first)
{
    static const char yaml[] =
        "jobs: [{job: patch, " NIGHTLY ", hosts: each, window: 1h, pause: 2m, stage: %d, shell: work 1m}]";
    agent_start("b", format(yaml, 2));
    struct agent *canary = agent_start("a", format(yaml, 1));
    advance_to("03:01:10");
    machine_power_off(host("a"));
    advance_to("03:05");
    const json_t *job = http("GET /status/patch");
    expect_json(job, "{'next_commands': ['baton hosts a'], 'alternative': '" GO_ON "'}");
    expect_contains(json_text(json_object_get(job, "cause"), "text"), "Start that host and its agent first.");
    expect_json(http("GET /status"), "{'problems': [{'next': ['baton hosts a'], 'alternative': '" GO_ON "'}]}");
    expect_contains(json_text(json_array_get(json_object_get(http("GET /status"), "problems"), 0), "text"),
                    "Bring that host back first.");
    expect_int(execution_count("work"), 1);
    machine_power_on(host("a"));
    agent_launch(canary);
    advance_to("03:08");
    expect_int(execution_count("work"), 2);
    baton_ok("status");
}

SCENARIO(the_retry_after_a_failed_reboot_comes_with_a_warning)
{
    start_canary("on_error: stop");
    advance_to("03:02");
    machine_power_off(host("a"));
    advance_to("03:10");
    expect_contains(output_of(baton("status")), "The other hosts then follow, so withdraw a bad update first.");
    machine_power_off(host("b"));
    advance_to("03:20");
    const json_t *job = http("GET /status/patch");
    expect_json(job, "{'cause': {'code': 'no_host'}, 'next_commands': ['baton trigger patch@a --seen 0']}");
    expect_contains(json_text(json_object_get(job, "cause"), "text"), "The reboot of a failed. A retry may find");
}

SCENARIO(an_overrun_says_that_its_limit_is_a_guess_and_is_not_killed)
{
    program_install("a", "upgrade", SECOND_MS, 0);
    agent_start("a", "jobs: [{job: patch, " MANUAL ", shell: upgrade}]");
    baton_ok("trigger patch --wait");
    program_install("a", "upgrade", 62 * MINUTE_MS, 0);
    trigger_job("patch");
    advance_by(59 * MINUTE_MS);
    baton_ok("status");
    advance_by(2 * MINUTE_MS);
    const json_t *job = http("GET /status/patch");
    expect_json(job, "{'state': 'stuck', 'next_commands': ['baton show patch']}");
    expect_contains(json_text(json_object_get(job, "cause"), "text"), "a guess from past runs: set `estimate`");
    expect_contains(json_text(job, "alternative"), "To kill the run");
    advance_by(2 * MINUTE_MS);
    baton_ok("status");
}

/* The cluster can't see that the retry is waiting for the host's `limit`, and so considers the firing lost. */
SCENARIO(a_late_retry_and_the_advised_trigger_are_one_run)
{
    program_install("a", "dump", SECOND_MS, 3);
    agent_start("a", "limits: {heavy: 1}\njobs:\n"
                     "- {job: backup, " NIGHTLY ", attempts: 3, retry_delay: 1m, limit: heavy, shell: dump}\n"
                     "- {job: reindex, " MANUAL ", limit: heavy, shell: work 20m}\n");
    advance_to("03:00:30");
    program_install("a", "dump", SECOND_MS, 0);
    trigger_job("reindex");
    advance_to("03:10");
    expect_json(http("GET /status/backup"), "{'state': 'failing', 'next_commands': ['baton trigger backup --seen 0']}");
    baton_ok("trigger backup --seen 0");
    advance_to("03:25");
    expect_text(attempts_of("backup"), "a failed, a succeeded");
    baton_ok("status");
}

/* ---- pauses and drains ---- */

static void expect_held(const char *id, const char *text, const char *next, const char *alternative)
{
    const json_t *problem = json_find(json_object_get(http("GET /status"), "problems"), "name", id);
    expect_contains(json_text(problem, "text"), text);
    expect_json(json_object_get(problem, "next"), format("['%s']", next));
    expect_contains(format("%s.", json_text(problem, "alternative")), format(": %s.", alternative));
}

SCENARIO(an_overdue_job_does_not_lift_a_change_freeze)
{
    agent_start("a", "jobs: [{job: sync, every: 1m, expected_every: 5m, shell: work 1s},"
                     "       {job: patch, " NIGHTLY ", hosts: each, window: 5h, shell: fail 1s}]");
    baton_ok("pause '*' --for 3d --actor ann --reason 'change freeze'");
    advance_to("03:10:30");
    expect_held("sync", "It is paused by ann: change freeze.", "baton freezes", "baton trigger sync --force --seen 1");
    expect_json(http("GET /status/patch"), "{'state': 'paused', 'next_commands': []}");
    expect_contains(baton_ok("freezes"), "change freeze");
    baton_ok("trigger sync --force --wait");
    baton_ok("status");
    expect_int(execution_count("fail"), 0);
}

SCENARIO(a_long_reason_of_a_pause_is_cut_only_in_the_short_cause)
{
    agent_start("a", "jobs: [{job: sync, every: 1m, expected_every: 5m, shell: work 1s}]");
    baton_ok("pause sync --for 3d --actor ann --reason %01000d-end", 0);
    advance_by(10 * MINUTE_MS);
    expect_held("sync", "00-end.", "baton freezes sync", "baton trigger sync --force --seen 1");
    const char *text = json_text(json_object_get(http("GET /status/sync"), "cause"), "text");
    expect_int(strlen(text), 1024);
    expect_contains(text, "00…");
}

SCENARIO(a_failed_host_that_was_taken_out_for_its_repair_stays_out)
{
    const char *yaml = "jobs: [{job: patch, " NIGHTLY ", hosts: each, shell: fail 1s}]";
    agent_start("a", yaml);
    advance_to("03:00:10");
    agent_start("b", yaml);
    baton_ok("drain a --actor bob --reason 'new disk'");
    pause_job("patch@a");
    expect_held("patch", "Host a is drained by bob: new disk.", "baton hosts a", "baton resume patch --halt");
    baton_ok("undrain a");
    expect_held("patch", "patch@a is paused by ann: test.", "baton freezes patch@a", "baton resume patch --halt");
    resume_job("patch@a");
    expect_json(http("GET /status/patch"), RETRY);
}

SCENARIO(a_paused_parent_is_not_triggered_for_its_child)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: fail 1s},"
                     "       {job: copy, after: dump, window: 5m, shell: work 1s}]");
    advance_to("03:10");
    pause_job("dump");
    expect_held("copy", "dump is paused by ann: test.", "baton freezes dump", "baton resume dump");
}

SCENARIO(an_overdue_child_shows_the_pause_of_its_parent)
{
    agent_start("a", "jobs: [{job: dump, every: 2m, shell: work 1s},"
                     "       {job: copy, after: dump, expected_every: 5m, shell: work 1s}]");
    pause_job("dump");
    advance_to("03:05");
    expect_held("copy", "dump is paused by ann: test.", "baton freezes dump", "baton trigger dump --force --seen 0");
}

SCENARIO(only_a_drain_without_an_end_is_ended_for_a_job_without_a_host)
{
    agent_start("a", "jobs: [{job: sync, " MANUAL ", shell: work 1s}]");
    baton_ok("drain a --for 2h --actor bob --reason firmware");
    advance_by(3 * MINUTE_MS);
    expect_held("sync", "Host a is drained by bob: firmware.", "baton hosts a", "baton undrain a");
    baton_ok("drain a");
    expect_json(http("GET /status/sync"), "{'state': 'no_host', 'next_commands': ['baton undrain a']}");
}

SCENARIO(an_overdue_child_does_not_lift_a_change_freeze)
{
    agent_start("a", "defaults: {expected_every: 5m, shell: work 1s}\n"
                     "jobs: [{job: dump, cron: '@yearly'}, {job: copy, after: dump}]");
    baton_ok("pause '*' --for 1h --actor ann --reason 'change freeze'");
    advance_by(10 * MINUTE_MS);
    expect_held("dump", "paused by ann: change freeze.", "baton freezes", "baton trigger dump --force --seen 0");
    baton_ok("trigger dump --force --wait");
    expect_held("copy", "paused by ann: change freeze.", "baton freezes", "baton trigger copy --force --seen 0");
    baton_ok("trigger copy --force --wait");
    baton_ok("status");
}

/* GET /status merges a missed child into the problem of its parent, so this reads the job's own status. */
static void expect_job_held(const char *id, const char *text, const char *next, const char *alternative)
{
    const json_t *job = http("GET /status/%s", id);
    expect_contains(json_text(json_object_get(job, "cause"), "text"), text);
    expect_json(job, format("{'state': 'failing', 'next_commands': ['%s']}", next));
    expect_contains(format("%s.", json_text(job, "alternative")), format(": %s.", alternative));
}

SCENARIO(a_failed_job_shows_the_drain_of_its_last_host_at_once)
{
    const char *yaml = "jobs: [{job: dump, " NIGHTLY ", shell: fail 1s}]";
    agent_start("a", yaml);
    advance_to("03:01");
    struct agent *spare = agent_start("b", yaml);
    baton_ok("drain a --for 1h --actor bob --reason disk");
    expect_contains(output_of(baton("status dump")), "baton trigger dump --firing");
    agent_stop(spare);
    expect_job_held("dump", "Host a is drained by bob: disk.", "baton hosts a", "baton undrain a");
    baton_ok("undrain a");
    expect_contains(output_of(baton("status dump")), "baton trigger dump --firing");
}

SCENARIO(a_child_shows_the_drain_that_leaves_its_parent_no_host)
{
    agent_start("a", "jobs: [{job: dump, " NIGHTLY ", shell: fail 1s},"
                     "       {job: roll, " NIGHTLY ", hosts: each, on_error: continue, shell: fail 1s}]");
    agent_start("b", "defaults: {window: 5m, shell: work 1s}\n"
                     "jobs: [{job: copy, " NIGHTLY ", after: dump}, {job: report, " NIGHTLY ", after: roll}]");
    advance_to("03:10");
    baton_ok("drain a --actor bob --reason disk");
    expect_job_held("copy", "Host a is drained by bob: disk.", "baton hosts a", "baton undrain a");
    expect_json(http("GET /status/report"), "{'next_commands': ['baton status roll']}");
}

static void expect_no_trigger_advised_for(int seconds)
{
    for (int second = 0; second < seconds; second++) {
        advance_by(SECOND_MS);
        const json_t *problems = json_object_get(http("GET /status"), "problems");
        for (size_t i = 0; i < json_array_size(problems); i++) {
            const json_t *next = json_object_get(json_array_get(problems, i), "next");
            expect_lacks(next != nullptr ? json_dumps(next, 0) : "", "trigger");
        }
    }
}

/* The cluster refuses both hosts from 02:58 to 03:22, so they miss one firing and wait for the next. */
SCENARIO(hosts_with_an_expired_token_come_back_and_run_the_waiting_firing_once)
{
    static const char yaml[] = "defaults: {window: 5m, shell: work 1m}\njobs:\n"
                               "- {job: patch, cron: '0,20 3 * * *', hosts: each}\n"
                               "- {job: backup, cron: '0,20 3 * * *'}\n";
    static const char hint[] = "If the agent is running, check its log for an expired API token or certificate.";
    agent_start("a", yaml);
    agent_start("b", yaml);
    advance_to("02:58");
    proxy_refuse("/", 401, "{}");
    advance_to("03:22");
    expect_contains(json_text(json_array_get(json_object_get(http("GET /status"), "problems"), 0), "text"), hint);
    expect_contains(json_text(json_object_get(http("GET /status/patch"), "cause"), "text"), hint);
    expect_contains(json_text(json_object_get(http("GET /status/backup"), "cause"), "text"), hint);

    /* The heartbeats of b are still refused, so b takes its turn while it counts as down. */
    proxy_refuse("\"host\":\"b\"", 401, "{}");
    expect_no_trigger_advised_for(30);
    expect_json(lock_of("patch@b"), "{'holders': [{'holder': 'b'}]}");
    expect_json(http("GET /hosts/b"), "{'state': 'down'}");
    proxy_pass();
    expect_no_trigger_advised_for(150);
    expect_int(execution_count("work"), 3);
    baton_ok("status");
}

/* Host `a` is off at 04:00, and returns with a new cron expression while its group is busy. Status shows the history,
 * because the turn of 04:00 is open until 06:00. */
static json_int_t return_with_new_cron(void)
{
    static const char yaml[] =
        "jobs: [{job: trim, cron: '%s', hosts: each, group: db, on_error: continue, shell: work 1s}]";
    struct agent *agent = agent_start("a", format(yaml, "0 3,4,6 * * *"));
    machine_power_off(host("a"));
    json_int_t token = peer_acquire("scrub", "'constraints': {'group': 'db'}");
    advance_to("04:30");
    agent_edit(agent, format(yaml, "10 4 * * *"));
    machine_power_on(host("a"));
    agent_launch(agent);
    advance_to("04:50");
    expect_json(http("GET /status/trim"), "{'next_commands': ['baton history trim@a']}");
    return token;
}

SCENARIO(a_host_waits_for_its_open_turn_of_an_earlier_cron_expression)
{
    peer_release("scrub", return_with_new_cron(), "succeeded");
    advance_to("04:52");
    expect_firing("trim@a", "04:00", "{'state': 'succeeded'}");
    baton_ok("status");
}

SCENARIO(a_turn_of_an_earlier_cron_expression_is_given_up_once_it_is_missed)
{
    json_int_t token = return_with_new_cron();
    advance_to("06:01");
    peer_release("scrub", token, "succeeded");
    advance_to("06:05");
    expect_no_runs();
    expect_json(http("GET /status/trim"), "{'next_commands': ['baton trigger trim --remaining --seen 0']}");
}

/* The host is off at 03:00. Its turn of 04:00 waits through another host's reboot until the next turn replaces it. That
 * miss is no problem, so status keeps reporting the first one, although the host has long been asking again. */
SCENARIO(an_old_miss_shows_the_history_as_long_as_a_newer_turn_waits)
{
    struct agent *agent =
        agent_start("a", "jobs: [{job: trim, cron: '0 * * * *', hosts: each, group: db, shell: work 1s}]");
    machine_power_off(host("a"));
    json_int_t token = peer_acquire("scrub@peer", "'constraints': {'job': 'scrub', 'group': 'db'}");
    advance_to("04:01");
    machine_power_on(host("a"));
    agent_launch(agent);
    advance_to("04:40");
    http("POST /locks/scrub@peer/renew {'token': %lld, 'phase': 'rebooting'}", (long long)token);
    advance_to("05:01");
    expect_json(http("GET /status/trim"),
                "{'cause': {'code': 'nobody_asked'}, 'next_commands': ['baton history trim@a']}");
    peer_release("scrub@peer", token, "succeeded");
    advance_to("05:03");
    expect_int(execution_count("work"), 1);
    baton_ok("status");
}

/* ---- a host whose window outlasts the one that the service has stored for the firing ---- */

static const char *trim_with(const char *keys)
{
    return format("jobs: [{job: trim, " NIGHTLY ", group: db, %s shell: work 1s}]", keys);
}

/* The firing of 03:00 waits for its group, and the agent restarts with other keys. Returns the group holder's token. */
static json_int_t restart_while_waiting(const char *old_keys, const char *new_keys)
{
    struct agent *agent = agent_start("a", trim_with(old_keys));
    json_int_t token = peer_acquire("scrub", "'constraints': {'group': 'db'}");
    advance_to("03:02");
    agent_stop(agent);
    agent_edit(agent, trim_with(new_keys));
    agent_launch(agent);
    return token;
}

static void expect_only_the_advised_run(json_int_t token, const char *advised)
{
    advance_to("03:35");
    expect_json(http("GET /status/trim"), format("{'next_commands': ['baton %s']}", advised));
    baton_ok("%s", advised);
    peer_release("scrub", token, "succeeded");
    advance_to("03:40");
    expect_int(execution_count("work"), 1);
    baton_ok("status");
}

SCENARIO(a_longer_window_does_not_start_a_missed_turn_beside_its_trigger)
{
    json_int_t token = restart_while_waiting("hosts: each, window: 30m,", "hosts: each, window: 2h,");
    expect_only_the_advised_run(token, "trigger trim --remaining --seen 0");
}

SCENARIO(a_removed_window_does_not_start_a_missed_firing_beside_its_rerun)
{
    json_int_t token = restart_while_waiting("window: 30m,", "");
    expect_only_the_advised_run(token, "trigger trim --firing 2027-03-01T03:00:00Z --seen 0");
}

SCENARIO(a_host_that_has_not_heard_of_the_miss_does_not_start_the_firing_beside_its_rerun)
{
    json_int_t token = restart_while_waiting("window: 30m,", "window: 2h,");
    host("a")->is_cut_off = true;
    advance_to("03:35");
    baton_ok("trigger trim --firing 2027-03-01T03:00:00Z");
    peer_release("scrub", token, "succeeded");
    host("a")->is_cut_off = false;
    advance_to("03:45");
    expect_int(execution_count("work"), 1);
    baton_ok("status");
}

SCENARIO(a_firing_keeps_its_window_if_a_shorter_one_is_taken_back)
{
    struct agent *agent = agent_start("a", trim_with("window: 2h,"));
    json_int_t token = peer_acquire("scrub", "'constraints': {'group': 'db'}");
    advance_to("03:02");
    agent_reload(agent, trim_with("window: 20m,"));
    agent_reload(agent, trim_with("window: 2h,"));
    advance_to("03:35");
    peer_release("scrub", token, "succeeded");
    advance_to("03:36");
    expect_runs("trim 03:00 on a at 03:35");
}

SCENARIO(a_waiting_firing_is_lost_when_a_shortened_window_ends)
{
    json_int_t token = restart_while_waiting("window: 2h,", "window: 20m,");
    expect_only_the_advised_run(token, "trigger trim --seen 0");
}
