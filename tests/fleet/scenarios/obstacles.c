/* What becomes of a firing that meets an obstacle, for each kind of job, and for a first attempt and a retry.
 *
 * Each scenario is one obstacle, and host `a` has two jobs of each kind:
 *
 *   03:00:00  the first attempt of each "retry" job fails
 *   03:00:30  the obstacle begins
 *   03:01:00  each "first" job is due, and the retry_delay of each "retry" job ends
 *   03:04:00  the status is read: a host that gives up has done so for 2 minutes
 *   03:05:00  the obstacle ends
 *   03:07:00  the status is read again
 *   03:08:00  the `wait` of 5 minutes is over too, and the operator follows each "Next:" */
#include "scenario.h"

enum kind { PLAIN, WINDOW, IF_BLOCKED, WAIT, GROUP, AFTER, LIMIT, ROLLING, TRIGGERED, KINDS };
enum attempt { FIRST, RETRY, ATTEMPTS };
enum { CELLS = ATTEMPTS * KINDS };

static const struct {
    const char *name;
    const char *keys; /* %s is the job */
} kinds[KINDS] = {
    [PLAIN] = {"plain", ""},
    [WINDOW] = {"window", "window: 6h, "},
    [IF_BLOCKED] = {"if-blocked", "window: 6h, if_blocked: skip, "},
    [WAIT] = {"wait", "wait: 5m, "},
    [GROUP] = {"group", "group: %s, "},
    [AFTER] = {"after", "after: parent, "},
    [LIMIT] = {"limit", "limit: heavy, "},
    [ROLLING] = {"rolling", "hosts: each, on_error: continue, "},
    [TRIGGERED] = {"triggered", ""},
};

enum outcome {
    WAITS,   /* the attempt starts when the obstacle is gone, and status shows no problem before that */
    ALERTS,  /* status shows a problem while the obstacle lasts, and then the attempt starts */
    RED,     /* the attempt never starts, which is a problem by 03:04, or after a pause by 03:07 */
    LATE,    /* like RED, but the problem shows only after `wait`, during which another host could ask */
    SKIPPED, /* the attempt never starts, and that is no problem */
    OUTCOMES,
};
static const char *const outcome_names[OUTCOMES] = {"WAITS", "ALERTS", "RED", "LATE", "SKIPPED"};

struct cell {
    enum kind kind;
    enum attempt attempt;
    const char *job;
    const char *schedule; /* JOB@a in a rolling job */
    json_int_t token;     /* the token of an earlier run */
    bool was_red;         /* status showed a problem or a pause at 03:04 */
    bool is_red;          /* status showed a problem at 03:07 */
};

struct obstacle {
    const char *keys;       /* keys that are added to every job in the table */
    const char *other_jobs; /* further lines for the agent's file */
    void (*set)(bool is_on);
    void (*set_for_job)(struct cell *cell, bool is_on);
    enum outcome expected[ATTEMPTS][KINDS];
};

static struct cell cells[CELLS];
static struct agent *agent;

/* ---- the steps that all obstacles share ---- */

static const char *cell_render(const struct cell *cell, const char *more_keys)
{
    const char *cron = cell->kind == TRIGGERED ? MANUAL : cell->attempt == RETRY ? NIGHTLY : "cron: '1 3 * * *'";
    const char *attempts = cell->attempt == RETRY ? "attempts: 2, retry_delay: 1m, " : "";
    return format("- {job: %s, %s, %s%s%scommand: [task]}\n", cell->job, cron, attempts,
                  format(kinds[cell->kind].keys, cell->job), more_keys);
}

static void start_agent(const struct obstacle *obstacle)
{
    const char *yaml = format("limits: {heavy: 1}\njobs:\n- {job: parent, " NIGHTLY ", shell: work 1s}\n%s",
                              obstacle->other_jobs != nullptr ? obstacle->other_jobs : "");
    for (struct cell *cell = cells; cell < cells + CELLS; cell++) {
        cell->kind = (enum kind)((cell - cells) % KINDS);
        cell->attempt = (enum attempt)((cell - cells) / KINDS);
        cell->job = format("%s.%s", cell->attempt == RETRY ? "retry" : "first", kinds[cell->kind].name);
        cell->schedule = format("%s%s", cell->job, cell->kind == ROLLING ? "@a" : "");
        yaml = format("%s%s", yaml, cell_render(cell, obstacle->keys != nullptr ? obstacle->keys : ""));
    }
    agent = agent_start("a", yaml);
}

static void obstacle_set(const struct obstacle *obstacle, bool is_on)
{
    if (obstacle->set != nullptr) {
        obstacle->set(is_on);
        return;
    }
    for (struct cell *cell = cells; cell < cells + CELLS; cell++) {
        obstacle->set_for_job(cell, is_on);
    }
}

static const json_t *problem_of(const json_t *status, const struct cell *cell)
{
    return json_find(json_object_get(status, "problems"), "name", cell->job);
}

/* Returns the command that clears the problem, without the leading "baton". The obstacle is gone by now. */
static const char *clearing_command(const json_t *problem)
{
    return json_string_value(json_array_get(json_object_get(problem, "next"), 0)) + strlen("baton ");
}

static bool is_paused(const json_t *status, const struct cell *cell)
{
    return strcmp(json_text(json_find(json_object_get(status, "jobs"), "id", cell->job), "state"), "paused") == 0;
}

/* Whether the attempt that met the obstacle has started. */
static bool cell_has_started(const struct cell *cell)
{
    int count = 0;
    for (int i = 0; i < execution_count("task"); i++) {
        count += strcmp(execution_variable(execution("task", i), "BATON_SCHEDULE"), cell->schedule) == 0;
    }
    return count == (cell->attempt == RETRY ? 2 : 1);
}

static enum outcome cell_find_outcome(const struct cell *cell, bool ends_red)
{
    if (cell_has_started(cell)) {
        expect(!cell->is_red && !ends_red);
        return cell->was_red ? ALERTS : WAITS;
    }
    if (!ends_red) {
        return SKIPPED;
    }
    return cell->was_red && cell->is_red ? RED : LATE;
}

static void play(const struct obstacle *obstacle)
{
    program_install("a", "task", SECOND_MS, 3);
    advance_to("02:59:30");
    start_agent(obstacle);
    advance_to("03:00");
    trigger_job("retry.triggered");
    advance_to("03:00:30");
    expect_int(execution_count("task"), KINDS);
    program_install("a", "task", SECOND_MS, 0);
    obstacle_set(obstacle, true);
    advance_to("03:01");
    trigger_job("first.triggered");

    advance_to("03:04");
    const json_t *early = http("GET /status");
    advance_to("03:05");
    obstacle_set(obstacle, false);
    advance_to("03:07");
    const json_t *later = http("GET /status");
    advance_to("03:08");
    const json_t *last = http("GET /status");

    for (struct cell *cell = cells; cell < cells + CELLS; cell++) {
        cell->is_red = problem_of(later, cell) != nullptr;
        cell->was_red = is_paused(early, cell) ? cell->is_red : problem_of(early, cell) != nullptr;
        const enum outcome outcome = cell_find_outcome(cell, problem_of(last, cell) != nullptr);
        expect_text(format("%s %s", cell->job, outcome_names[outcome]),
                    format("%s %s", cell->job, outcome_names[obstacle->expected[cell->attempt][cell->kind]]));
        expect(cell->attempt == FIRST || (outcome != SKIPPED && outcome != LATE));
    }
    for (struct cell *cell = cells; cell < cells + CELLS; cell++) {
        if (problem_of(last, cell) != nullptr) {
            baton_ok("%s", clearing_command(problem_of(last, cell)));
        }
    }
    advance_by(20 * SECOND_MS);
    expect_json(json_object_get(http("GET /status"), "problems"), "[]");
}

/* ---- the obstacles. Columns: plain, window, if_blocked, wait, group, after, limit, rolling, triggered ---- */

static void pause_set(struct cell *cell, bool is_on)
{
    (is_on ? pause_job : resume_job)(cell->job);
}

SCENARIO(a_pause)
{
    play(&(struct obstacle){
        .set_for_job = pause_set,
        .expected = {[FIRST] = {SKIPPED, WAITS, SKIPPED, WAITS, SKIPPED, SKIPPED, SKIPPED, SKIPPED, WAITS},
                     [RETRY] = {RED, WAITS, RED, WAITS, RED, RED, RED, WAITS, WAITS}}});
}

static void drain_set(bool is_on)
{
    baton_ok("%s a", is_on ? "drain" : "undrain");
}

/* The drained host is the only one, so each job also has the problem `no_host` until the drain ends. */
SCENARIO(a_drain)
{
    play(&(struct obstacle){.set = drain_set,
                            .expected = {[FIRST] = {RED, ALERTS, RED, ALERTS, RED, RED, RED, ALERTS, ALERTS},
                                         [RETRY] = {RED, ALERTS, RED, ALERTS, ALERTS, ALERTS, RED, ALERTS, ALERTS}}});
}

/* Takes the job's lock, as an earlier run would. Only its own host can take a participant's lock, so that case uses the
 * holder `a`. */
static json_int_t earlier_run_start(const struct cell *cell)
{
    if (cell->kind != ROLLING) {
        return peer_acquire(cell->job, "");
    }
    const json_t *lock = http("POST /locks/%s {'holder': 'a', 'ttl_ms': 3600000, 'constraints': {'job': '%s'}}",
                              cell->schedule, cell->job);
    return json_integer_value(json_object_get(lock, "token"));
}

static void earlier_run_set(struct cell *cell, bool is_on)
{
    if (is_on) {
        cell->token = earlier_run_start(cell);
    } else {
        peer_release(cell->schedule, cell->token, "succeeded");
    }
}

SCENARIO(an_earlier_run)
{
    play(&(struct obstacle){
        .set_for_job = earlier_run_set,
        .expected = {[FIRST] = {RED, WAITS, RED, WAITS, RED, RED, RED, WAITS, WAITS},
                     [RETRY] = {ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS}}});
}

/* --min-hold counts from the last start, so an earlier run is needed to block a first attempt. */
static void min_hold_set(struct cell *cell, bool is_on)
{
    if (!is_on) {
        return;
    }
    baton_ok("schedule set %s --min-hold %s", cell->job, cell->attempt == RETRY ? "300s" : "270s");
    if (cell->attempt == FIRST) {
        peer_release(cell->schedule, earlier_run_start(cell), "succeeded");
    }
}

SCENARIO(min_hold)
{
    play(&(struct obstacle){
        .set_for_job = min_hold_set,
        .expected = {[FIRST] = {RED, WAITS, RED, WAITS, RED, RED, RED, RED, WAITS},
                     [RETRY] = {ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS, ALERTS}}});
}

static void only_if_set(bool is_on)
{
    program_install("a", "is-ready", 0, is_on ? 1 : 0);
}

SCENARIO(only_if)
{
    only_if_set(false);
    play(&(struct obstacle){.keys = "only_if: is-ready, ",
                            .set = only_if_set,
                            .expected = {[FIRST] = {RED, WAITS, RED, LATE, RED, RED, RED, WAITS, RED},
                                         [RETRY] = {RED, ALERTS, RED, RED, ALERTS, ALERTS, RED, ALERTS, RED}}});
}

static void skip_if_set(bool is_on)
{
    program_install("a", "is-holiday", 0, is_on ? 0 : 1);
}

SCENARIO(skip_if)
{
    skip_if_set(false);
    play(&(struct obstacle){
        .keys = "skip_if: is-holiday, ",
        .set = skip_if_set,
        .expected = {[FIRST] = {SKIPPED, SKIPPED, SKIPPED, SKIPPED, SKIPPED, SKIPPED, SKIPPED, SKIPPED, SKIPPED},
                     [RETRY] = {RED, RED, RED, RED, RED, RED, RED, RED, RED}}});
}

static void missing_program_set(bool is_on)
{
    if (is_on) {
        program_remove("a", "task");
    } else {
        program_install("a", "task", SECOND_MS, 0);
    }
}

SCENARIO(a_missing_program)
{
    play(&(struct obstacle){.set = missing_program_set,
                            .expected = {[FIRST] = {RED, ALERTS, RED, RED, RED, RED, RED, ALERTS, RED},
                                         [RETRY] = {RED, ALERTS, RED, RED, RED, RED, RED, ALERTS, RED}}});
}

static void reboot_set(bool is_on)
{
    if (is_on) {
        expect_int(execution_count("reboot"), 1);
        agent_stop(agent);
        machine_power_off(host("a"));
    } else {
        machine_power_on(host("a"));
        agent_launch(agent);
    }
}

SCENARIO(a_planned_reboot)
{
    program_install("a", "reboot", 100, 0);
    play(&(struct obstacle){.other_jobs = "- {job: patch, " NIGHTLY ", hosts: each, shell: work 20s,"
                                          " reboot_if: 'true', reboot_command: reboot}\n",
                            .set = reboot_set,
                            .expected = {[FIRST] = {WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS},
                                         [RETRY] = {WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS, WAITS}}});
}

/* ---- a late retry in detail ---- */

#define GROUP_SLOT "'constraints': {'group': 'disk'}"

static void expect_problem(const char *since, const char *text, const char *next)
{
    const json_t *problems = json_object_get(http("GET /status"), "problems");
    const json_t *problem = json_find(problems, "name", "backup");
    expect_json(problem, format("{'code': 'exit_code', 'next': ['%s']}", next));
    expect_contains(json_text(problem, "since"), since);
    expect_text(json_text(problem, "text"), format("The last firing failed on a with exit code 3.%s", text));
}

SCENARIO(a_late_retry_is_one_problem_until_an_attempt_succeeds)
{
    program_install("a", "task", MINUTE_MS, 3);
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", group: disk, attempts: 3, retry_delay: 1m, command: [task]}]");
    baton_start("monitor", "notify --webhook-file webhook --settle 0");
    advance_to("03:01:10");
    json_int_t token = peer_acquire("other", GROUP_SLOT);
    advance_to("03:03:28");
    expect_contains(baton_ok("status backup"), "waits for another attempt");
    expect_contains(leader_metrics(), "{state=\"failing\"} 0");
    advance_to("03:03:33");
    expect_problem("T03:03:30", " No retry started in time, but one may still follow.",
                   "baton trigger backup --seen 0");
    expect_contains(leader_metrics(), "{state=\"failing\"} 1");
    advance_to("03:04");
    peer_release("other", token, "succeeded");
    advance_to("03:04:30");
    expect_problem("T03:03:30", " A retry is running.", "baton history backup");
    program_install("a", "task", MINUTE_MS, 0);
    advance_to("03:05:30");
    expect_problem("T03:03:30", " No retry started in time, but one may still follow.",
                   "baton trigger backup --seen 0");
    baton_ok("ack backup --reason known");
    advance_to("03:06:30");
    expect_contains(baton_ok("status"), "acknowledged");
    advance_to("03:07:30");
    expect_text(attempts_of("backup"), "a failed, a failed, a succeeded");
    expect_int(baton("status")->exit_code, 0);
    expect_text(webhook_changes(), "backup failing, backup ok");
}

SCENARIO(a_parent_with_a_late_retry_is_not_triggered_for_its_child)
{
    program_install("a", "task", SECOND_MS, 3);
    only_if_set(false);
    agent_start("a", "jobs: [{job: full, " NIGHTLY ", window: 6h, attempts: 2, retry_delay: 1m, only_if: is-ready,"
                     "        command: [task]},"
                     "       {job: diff, " NIGHTLY ", after: [full], window: 5m, shell: work 1s}]");
    advance_to("03:00:30");
    only_if_set(true);
    advance_to("03:07");
    expect_json(http("GET /status/full"), "{'next_commands': ['baton trigger full --seen 0']}");
    expect_json(http("GET /status/diff"), "{'next_commands': ['baton status full']}");
    program_install("a", "task", SECOND_MS, 0);
    only_if_set(false);
    advance_to("03:09");
    expect_json(http("GET /status/diff"), "{'next_commands': ['baton trigger diff --seen 0']}");
    baton_ok("trigger diff");
    advance_to("03:10");
    expect_int(execution_count("task"), 2);
    baton_ok("status");
}

SCENARIO(a_job_without_an_agent_is_failing_when_its_retry_is_late)
{
    http(
        "PUT /schedules/backup/timetable {'cron': '0 3 * * *', 'window_ms': 600000, 'max_attempts': 2, 'holder': 'a'}");
    advance_to("03:00");
    const json_t *lock =
        http("POST /locks/backup {'holder': 'a', 'ttl_ms': 60000, 'occurrence': '%s'}", occurrence_of("03:00"));
    http("DELETE /locks/backup?token=%" JSON_INTEGER_FORMAT "&outcome=failed&exit_code=3",
         json_integer_value(json_object_get(lock, "token")));
    advance_to("03:01:28");
    expect_int(baton("status")->exit_code, 0);
    advance_to("03:01:32");
    expect_problem("T03:01:30",
                   format(" No retry started in time, but one may still follow. A firing is open, and no agent has "
                          "this job: run its baton run line on one host, and add --occurrence %s to the options.",
                          occurrence_of("03:00")),
                   "baton firings backup");
    advance_to("03:11");
    expect_problem("T03:01:30",
                   " No agent has this job: to retry, run baton trigger, and then its baton run line on one "
                   "host, with --occurrence and the trigger's name.",
                   "baton firings backup");
}

SCENARIO(an_outage_does_not_make_a_retry_late)
{
    program_install("a", "task", MINUTE_MS, 3);
    agent_start("a", "jobs: [{job: backup, " NIGHTLY ", attempts: 2, retry_delay: 1m, command: [task]}]");
    advance_to("03:01:10");
    node_kill(0);
    advance_to("03:06");
    node_start(0);
    advance_to("03:06:30");
    expect_int(execution_count("task"), 2);
    expect_int(baton("status")->exit_code, 0);
}
