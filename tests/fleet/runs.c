/* Simulates the commands of jobs and their checks, and records each grant with what ran under it. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "fleet.h"

#include "core/model/event.h" /* included last, because one of its macros has the name of a constant in journal.h */

static struct run *run_find(uint64_t token)
{
    for (size_t i = fleet.journal.run_count; i-- > 0 && fleet.journal.runs[i].token >= token;) {
        if (fleet.journal.runs[i].token == token) {
            return &fleet.journal.runs[i];
        }
    }
    return nullptr;
}

/* Returns NULL for the operator's machine. */
static struct host *host_of(const struct machine *machine)
{
    return machine != &fleet.office ? (struct host *)machine : nullptr;
}

static bool has_condition(const struct host *host, int job, enum condition condition)
{
    return host != nullptr && host->conditions[job][condition];
}

/* ---- locks ---- */

static struct firing_id firing_parse(struct slice occurrence)
{
    static const char trigger[] = "trigger-";
    char text[64] = "";
    struct tm parts = {0};
    if (slice_is_present(occurrence)) {
        (void)snprintf(text, sizeof text, "%.*s", SLICE_PRINT(occurrence));
    }
    if (strncmp(text, trigger, strlen(trigger)) == 0) {
        return (struct firing_id){.trigger = strtoull(text + strlen(trigger), nullptr, 10)};
    }
    return (struct firing_id){
        .planned_ms = strptime(text, "%Y-%m-%dT%H:%M:%SZ", &parts) != nullptr ? timegm(&parts) * SECOND_MS : 0};
}

/* The schedule is JOB or JOB@HOST. */
static void grant_observe(const struct grant_view *grant)
{
    char schedule[96];
    char holder[NAME_BYTES];
    (void)snprintf(schedule, sizeof schedule, "%.*s", SLICE_PRINT(grant->schedule_id));
    (void)snprintf(holder, sizeof holder, "%.*s", SLICE_PRINT(grant->holder));
    int job = job_find(schedule, strcspn(schedule, "@"));
    if (job != NONE && run_find(grant->token) == nullptr) {
        struct run *run = journal_add_run(&fleet.journal, grant->token, os_now_ms());
        run->job = job;
        run->machine = host_find(holder);
        run->is_one_off = run->machine == NONE;
        run->firing = firing_parse(grant->occurrence);
    }
}

static void end_observe(const struct event *event, struct run *run)
{
    const struct run_view *view = &event->run;
    if (view->outcome == RUN_REVOKED && run->revoked_ms == NEVER) {
        run->revoked_ms = os_now_ms();
    }
    if (run->unlocked_ms == NEVER && (event->kind != EVENT_REVOKED || view->is_newly_freed)) {
        run->unlocked_ms = os_now_ms();
        run->lock_end = view->outcome == RUN_REVOKED     ? LOCK_REVOKED
                        : view->outcome == RUN_ABANDONED ? LOCK_RETURNED
                        : view->outcome == RUN_EXPIRED   ? LOCK_EXPIRED
                                                         : LOCK_RELEASED;
    }
    if (run->recorded_success_ms == NEVER && (view->outcome == RUN_SUCCEEDED || view->late_outcome == RUN_SUCCEEDED)) {
        run->recorded_success_ms = os_now_ms();
    }
}

static void phase_observe(const struct grant_view *grant)
{
    if (grant->phase != PHASE_WAITING_TO_REBOOT && grant->phase != PHASE_REBOOTING) {
        return;
    }
    struct run *run = run_find(grant->token);
    run->reboot_asked_ms = MIN(run->reboot_asked_ms, os_now_ms());
    if (grant->phase == PHASE_REBOOTING) {
        run->reboot_granted_ms = MIN(run->reboot_granted_ms, os_now_ms());
    } else if (run->reboot_granted_ms != NEVER) {
        record((struct journal_entry){
            .kind = ENTRY_POSTPONED, .machine = run->machine, .job = run->job, .since_ms = run->reboot_granted_ms});
        run->reboot_granted_ms = NEVER;
    }
}

void runs_observe(const struct event *event)
{
    bool is_end = event->kind == EVENT_RELEASED || event->kind == EVENT_EXPIRED || event->kind == EVENT_REVOKED;
    struct run *run = is_end ? run_find(event->run.token) : nullptr;
    if (run != nullptr) {
        end_observe(event, run);
    } else if (event->kind == EVENT_GRANTED) {
        grant_observe(&event->grant);
    } else if (event->kind == EVENT_RENEWED) {
        phase_observe(&event->grant);
    }
}

/* ---- commands: `id` is the run's token for a job, that token plus VERIFY_ID for `verify`, and otherwise 0 ---- */

#define VERIFY_ID (UINT64_C(1) << 62)

static const char *variable_find(char *const *environment, const char *prefix)
{
    while (strncmp(*environment, prefix, strlen(prefix)) != 0) {
        environment++;
        CHECK(*environment != nullptr);
    }
    return *environment + strlen(prefix);
}

static bool has_program(const struct machine *machine, const char *name)
{
    int job = job_find(name, strlen(name));
    return job == NONE || !has_condition(host_of(machine), job, CONDITION_NO_PROGRAM);
}

static int reboot_play(struct host *host, int job, struct run *run)
{
    if (has_condition(host, job, CONDITION_NO_REBOOT)) {
        return 1;
    }
    run->rebooted_ms = os_now_ms();
    host_reboot(host);
    return 0;
}

/* Returns the run that a check belongs to, or NULL. A check's environment has no token, and runs of two firings may
 * overlap, so the run is found by its firing. */
static struct run *check_find_run(const struct host *host, int job, char *const *environment)
{
    struct firing_id id = firing_parse(slice_of(variable_find(environment, "BATON_OCCURRENCE=")));
    for (size_t i = fleet.journal.run_count; i-- > 0;) {
        struct run *run = &fleet.journal.runs[i];
        if (run->job == job && run->machine == host_index(host) && run->started_ms != NEVER &&
            run->firing.planned_ms == id.planned_ms && run->firing.trigger == id.trigger) {
            return run;
        }
    }
    return nullptr;
}

/* Simulates the check `name`, and returns its exit code. */
static int check_play(struct host *host, int job, const char *name, char *const *environment, uint64_t *id)
{
    if (strcmp(name, "only_if") == 0) {
        return has_condition(host, job, CONDITION_DECLINES) ? 1 : 0;
    }
    if (strcmp(name, "skip_if") == 0) {
        return has_condition(host, job, CONDITION_SKIPS) ? 0 : 1;
    }
    struct run *run = check_find_run(host, job, environment);
    CHECK(run != nullptr);
    if (strcmp(name, "reboot_if") == 0) {
        run->needs_reboot = chance(60);
        return run->needs_reboot ? 0 : 1;
    }
    if (strcmp(name, "verify") == 0) {
        *id = VERIFY_ID + run->token;
        bool is_starting = os_now_ms() < MAX(run->ready_ms, host->ready_ms[job]);
        return has_condition(host, job, CONDITION_UNHEALTHY) || is_starting ? 1 : 0;
    }
    return reboot_play(host, job, run);
}

static void check_begin(struct host *host, const char *name, char *const *environment, struct os_command *command)
{
    static const char *const outputs[STAGES_MAX] = {"0\n", "1\n", "2\n", "3\n"};
    const char *schedule = variable_find(environment, "BATON_SCHEDULE=");
    int job = job_find(schedule, strcspn(schedule, "@"));
    *command = (struct os_command){.duration_ms = (uint64_t)draw_span(5, SECOND_MS)};
    if (strcmp(name, "stage") == 0) {
        int stage = fleet.jobs[job].stages[host_find(host->machine.host)];
        record((struct journal_entry){.kind = ENTRY_STAGE, .machine = host_index(host), .job = job, .stage = stage});
        command->output = outputs[stage];
    } else {
        command->exit_code = check_play(host, job, name, environment, &command->id);
    }
}

static bool command_begin(struct machine *machine, char *const *words, char *const *environment,
                          struct os_command *command)
{
    struct host *host = host_of(machine);
    const char *name = words[0] + strlen(OS_PROGRAMS);
    int job = job_find(name, strlen(name));
    if (job == NONE) {
        check_begin(host, name, environment, command);
        return true;
    }
    struct run *run = run_find(strtoull(variable_find(environment, "BATON_TOKEN="), nullptr, 10));
    CHECK(run != nullptr && run->started_ms == NEVER);
    run->machine = host != nullptr ? host_index(host) : NONE;
    if (!has_program(machine, name)) {
        run->command_end = COMMAND_NOT_FOUND;
        return false;
    }
    int64_t duration_ms = host != nullptr ? fleet.jobs[job].usual_ms * draw(70, 110) / 100 : SECOND_MS;
    run->started_ms = os_now_ms();
    *command = (struct os_command){.duration_ms = (uint64_t)duration_ms, .id = run->token};
    command->stop_ms = (uint64_t)draw_span(10, MINUTE_MS);
    if (host != nullptr) {
        run->ready_ms = os_now_ms() + duration_ms + draw_span(SECOND_MS, MINUTE_MS);
        events_notice_run(run->machine, job, duration_ms);
    }
    if (fleet.jobs[job].spec.stage_key == STAGE_KEY_COMMAND && chance(40)) {
        after(draw(0, duration_ms), job_swap_stages, &fleet.jobs[job]);
    }
    return true;
}

static bool command_may_exit(struct os_command *command)
{
    const struct run *run = run_find(command->id);
    if (run == nullptr || run->machine == NONE) {
        return true;
    }
    const struct host *host = &fleet.hosts[run->machine];
    command->exit_code = has_condition(host, run->job, CONDITION_BROKEN) ? 3 : 0;
    command->duration_ms = 10 * SECOND_MS;
    return !has_condition(host, run->job, CONDITION_HANGS);
}

static void command_end(const struct os_command *command, enum os_command_end end)
{
    if (command->id > VERIFY_ID && end == OS_COMMAND_EXITED && command->exit_code == 0) {
        run_find(command->id - VERIFY_ID)->verified_ms = os_now_ms();
    }
    struct run *run = run_find(command->id);
    if (run != nullptr) {
        run->ended_ms = os_now_ms();
        run->command_end = end == OS_COMMAND_KILLED    ? COMMAND_KILLED
                           : end == OS_COMMAND_STOPPED ? COMMAND_STOPPED
                           : command->exit_code == 0   ? COMMAND_SUCCEEDED
                                                       : COMMAND_FAILED;
        const struct job_spec *spec = &fleet.jobs[run->job].spec;
        if (run->command_end == COMMAND_SUCCEEDED && !run->is_one_off && (spec->has_verify || spec->has_reboot_if)) {
            events_notice_checks(run->machine, run->job);
        }
    }
}

void runs_fill_hooks(struct os_hooks *hooks)
{
    hooks->has_program = has_program;
    hooks->command_begin = command_begin;
    hooks->command_may_exit = command_may_exit;
    hooks->command_end = command_end;
}
