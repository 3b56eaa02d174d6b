/* The simulated operator, who types one command at a time. Now and then the operator reads the status, repairs the
 * faults, and follows "Next:" step by step. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "fleet.h"

#define READING_MS (3 * MINUTE_MS) /* how long the operator waits for status to reflect a repair or a step */

enum { WORDS_MAX = 16, VISIT_STEPS = 4 };

struct command {
    struct command *next;
    struct action action;
    int64_t for_ms;
    const char *words[WORDS_MAX + 1];
};

static struct {
    struct command *queue;
    bool is_typing;
    bool has_changed; /* the newest step of advice did more than read */
    uint64_t newest_trigger;
    int steps_left; /* in this visit */
} operator;

/* ---- what a command line means ---- */

static enum verb verb_find(const char *word)
{
    static const char *const verbs[] = {
        [VERB_TRIGGER] = "trigger", [VERB_STOP] = "stop",     [VERB_REVOKE] = "revoke",     [VERB_PAUSE] = "pause",
        [VERB_RESUME] = "resume",   [VERB_FREEZE] = "freeze", [VERB_UNFREEZE] = "unfreeze", [VERB_DRAIN] = "drain",
        [VERB_UNDRAIN] = "undrain", [VERB_HOST_RM] = "host",  [VERB_RUN] = "run",           [VERB_ACK] = "ack",
        [VERB_UNACK] = "unack"};
    for (size_t verb = 0; verb < _Countof(verbs); verb++) {
        if (verbs[verb] != nullptr && strcmp(verbs[verb], word) == 0) {
            return (enum verb)verb;
        }
    }
    return VERB_READ;
}

/* The first word that names a job or a host is the subject. */
static void command_read_word(struct command *command, const char *word, const char *value)
{
    struct action *action = &command->action;
    struct tm parts = {0};
    if (action->job == NONE && action->machine == NONE) {
        const char *at = strchr(word, '@');
        action->job = job_find(word, strcspn(word, "@"));
        action->machine = host_find(at != nullptr ? at + 1 : word);
    }
    if (strcmp(word, "--halt") == 0) {
        action->verb = VERB_RESUME_HALT;
    } else if (strcmp(word, "--without") == 0) {
        action->verb = VERB_RESUME_HALT;
        action->is_without = true;
        action->machine = host_find(value);
    } else if (strcmp(word, "--remaining") == 0) {
        action->is_for_remaining = true;
    } else if (strcmp(word, "--force") == 0) {
        action->is_forced = true;
    } else if (strcmp(word, "--min-hold") == 0) {
        action->verb = VERB_SET_POLICY;
        action->min_hold_ms = strtol(value, nullptr, 10) * SECOND_MS;
    } else if (strcmp(word, "rm") == 0 && strcmp(command->words[1], "schedule") == 0) {
        action->verb = VERB_RM_POLICY;
    } else if (strcmp(word, "--timetable") == 0) { /* `schedule rm --timetable` leaves the policy alone */
        action->verb = VERB_READ;
    } else if (strcmp(word, "--for") == 0) {
        command->for_ms = strtol(value, nullptr, 10) * SECOND_MS;
    } else if (strcmp(word, "--from") == 0) {
        CHECK(strptime(value, "%Y-%m-%dT%H:%M:%SZ", &parts) != nullptr);
        action->from_ms = timegm(&parts) * SECOND_MS;
        action->verb = action->verb == VERB_PAUSE ? VERB_PLAN_PAUSE : VERB_CANCEL_PAUSE;
    } else if (strcmp(word, "--firing") == 0) {
        CHECK(strptime(value, "%Y-%m-%dT%H:%M:%SZ", &parts) != nullptr);
        action->rerun_ms = timegm(&parts) * SECOND_MS;
    }
}

/* No word has a space, so quotes only have to be dropped. */
static struct command *command_parse(const char *line)
{
    struct command command = {.action = {.job = NONE, .machine = NONE, .until_ms = NEVER, .line = text_of(line)}};
    size_t count = 0;
    for (char *rest = text_of(line), *word; (word = strsep(&rest, " '")) != nullptr;) {
        CHECK(count < WORDS_MAX);
        command.words[count] = *word != 0 ? word : nullptr;
        count += *word != 0;
    }
    CHECK(count >= 2);
    command.action.verb = verb_find(command.words[1]);
    for (size_t i = 2; i < count; i++) {
        command_read_word(&command, command.words[i], i + 1 < count ? command.words[i + 1] : "");
    }
    return copy_of(&command, sizeof command);
}

/* ---- typing ---- */

static const char trigger_prefix[] = "trigger-";

static void operator_go_on(void *arg);

static void host_undrain(void *arg)
{
    const struct host *host = arg;
    if (host->is_drained && !host->is_retired) {
        operator_type("baton undrain %s", host->machine.host);
    }
}

/* Schedules an undrain for every drain, including one that status has advised. */
static void drain_track(const struct action *action)
{
    struct host *host = &fleet.hosts[action->machine];
    host->is_drained = action->verb != VERB_UNDRAIN;
    if (host->is_drained) {
        int64_t delay_ms = draw_span(3 * SECOND_MS, 8 * HOUR_MS);
        int64_t left_ms = fleet.calm_ms > os_now_ms() ? fleet.calm_ms - os_now_ms() : 0;
        after(delay_ms < left_ms ? delay_ms : left_ms, host_undrain, host);
    }
}

static void command_exited(void *context, int status, const char *output)
{
    struct command *command = context;
    struct action *action = &command->action;
    const char *opened = action->verb == VERB_TRIGGER ? strstr(output, trigger_prefix) : nullptr;
    CHECK(WIFEXITED(status));
    action->exit_code = WEXITSTATUS(status);
    action->output = text_of(output);
    /* If `--seen` opens nothing, the command shows an earlier firing instead. */
    uint64_t shown = opened != nullptr ? strtoull(opened + strlen(trigger_prefix), nullptr, 10) : 0;
    action->trigger = shown > operator.newest_trigger ? shown : 0;
    operator.newest_trigger = action->trigger != 0 ? action->trigger : operator.newest_trigger;
    int64_t from_ms = action->from_ms != 0 ? action->from_ms : os_now_ms();
    action->until_ms = command->for_ms != 0 ? from_ms + command->for_ms : NEVER;
    record((struct journal_entry){.kind = ENTRY_ACTION, .action = action});
    if (action->exit_code == 0 && (action->verb == VERB_DRAIN || action->verb == VERB_UNDRAIN || action->is_without)) {
        drain_track(action);
    }
    operator.is_typing = false;
    operator.queue = command->next;
    if (operator.queue != nullptr) {
        after(draw(SECOND_MS, 10 * SECOND_MS), operator_go_on, nullptr);
    }
}

static void operator_go_on(void *arg)
{
    (void)arg;
    struct command *command = operator.queue;
    if (!cluster_has_served_for(10 * SECOND_MS)) {
        after(5 * SECOND_MS, operator_go_on, nullptr);
        return;
    }
    const struct os_program program = {
        .arguments = command->words,
        .environment = (const char *[]){cluster_endpoints(), "BATON_CLIENT_CONFIG=/dev/null", nullptr},
        .captures_output = true,
        .exited = command_exited,
        .context = command};
    operator.is_typing = true;
    command->action.began_ms = os_now_ms();
    (void)machine_spawn(&fleet.office, &program);
}

static struct command *operator_enqueue(const char *line)
{
    struct command **last = &operator.queue;
    if (*last == nullptr) {
        after(0, operator_go_on, nullptr);
    }
    while (*last != nullptr) {
        last = &(*last)->next;
    }
    *last = command_parse(line);
    return *last;
}

void operator_type(const char *format, ...)
{
    char line[256];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    (void)operator_enqueue(line);
}

bool operator_is_typing(void)
{
    return operator.is_typing;
}

/* ---- reading the status and following its advice ---- */

static bool is_problem(const struct finding *finding)
{
    return strcmp(finding->state, "ok") != 0 && strcmp(finding->state, "new") != 0 &&
           strcmp(finding->state, "paused") != 0 && strcmp(finding->state, "rebooting") != 0;
}

static void advice_follow(void *arg);

/* Once the commands are typed, the operator reads the status again if they have changed anything. No fault begins
 * meanwhile. */
static void advice_await(void *arg)
{
    bool goes_on = operator.has_changed && operator.steps_left > 0;
    events_hold(operator.queue != nullptr || goes_on);
    if (operator.queue != nullptr) {
        after(5 * SECOND_MS, advice_await, arg);
    } else if (goes_on) {
        after(READING_MS, advice_follow, nullptr);
    }
}

static void advice_enqueue(const struct finding *finding)
{
    struct action *action = &operator_enqueue(finding->next)->action;
    action->is_advice = true;
    action->advised_for = finding->name;
    operator.has_changed |= action->verb != VERB_READ;
}

/* A failed host that is gone or no longer has the job cannot retry, so the operator goes on without its success.
 * Excuse: decides-waiver. */
static bool waiver_follow(const struct finding *finding)
{
    if (strstr(finding->next, "baton history") != finding->next) {
        return false;
    }
    const struct action *look = &command_parse(finding->next)->action;
    if (look->job == NONE || look->machine == NONE) {
        return false;
    }
    const struct host *host = &fleet.hosts[look->machine];
    if (!host->is_retired && host->file->jobs[look->job].is_listed) {
        return false;
    }
    operator_type("baton resume %s --halt", strrchr(finding->next, ' ') + 1);
    return true;
}

/* Likewise, the operator ends the halt of a group if no remaining host has the job that caused it.
 * Excuse: decides-waiver. */
static bool group_waiver_follow(const struct finding *finding)
{
    if (strcmp(finding->code, "halted") != 0 || strstr(finding->next, "baton status") != finding->next) {
        return false;
    }
    int job = command_parse(finding->next)->action.job;
    if (job == NONE) {
        return false;
    }
    for (const struct host *host = fleet.hosts; host < fleet.hosts + fleet.journal.machine_count; host++) {
        if (!host->is_retired && host->file->jobs[job].is_listed) {
            return false;
        }
    }
    operator_type("baton resume %s --halt", fleet.journal.jobs[job]);
    return true;
}

/* Whether a clone had the job, and no host that remains has it. A clone counts as retired from its start. */
static bool job_is_left_by_clone(int job)
{
    bool had_clone = false;
    for (int i = 0; i < fleet.journal.machine_count; i++) {
        const struct host *host = &fleet.hosts[i];
        if (host->file->jobs[job].is_listed) {
            if (!host->is_retired) {
                return false;
            }
            had_clone |= host_find(host->machine.host) != i;
        }
    }
    return had_clone;
}

/* A host that has lost the job without telling the cluster, as after a clone, misses every round. Status asks whether
 * the host should have the job, and the operator deletes its timetable. The same goes for a job that only a dead clone had.
 * Excuse: decides-unlisted. */
static bool unlisted_follow(const struct finding *finding)
{
    if (strstr(finding->next, "baton firings") != finding->next) {
        return false;
    }
    const struct action *look = &command_parse(finding->next)->action;
    if (look->job == NONE) {
        return false;
    }
    bool is_unlisted = look->machine != NONE ? !fleet.hosts[look->machine].file->jobs[look->job].is_listed
                                             : job_is_left_by_clone(look->job);
    if (!is_unlisted) {
        return false;
    }
    operator_type("baton schedule rm %s --timetable", strrchr(finding->next, ' ') + 1);
    return true;
}

/* Departs from "Next:" where it can't help. "Next:" assumes that the fault is repaired, but a retired host never is.
 * And a retry that skip_if has skipped must be triggered again. Returns whether the operator typed an alternative
 * command. Excuse: decides-skip, decides-without. */
static bool alternative_follow(const struct finding *finding)
{
    if (strstr(finding->cause, "skipped by skip_if") != nullptr &&
        strstr(finding->next, "baton history") == finding->next) {
        operator_type("baton trigger %s", strrchr(finding->next, ' ') + 1);
        return true;
    }
    if (waiver_follow(finding) || group_waiver_follow(finding) || unlisted_follow(finding)) {
        return true;
    }
    const struct action *action = &command_parse(finding->next)->action;
    bool shows_host = strcmp(finding->kind, "job") == 0 && strstr(finding->next, "baton hosts") == finding->next;
    if ((action->verb != VERB_TRIGGER && !shows_host) || action->machine == NONE ||
        !fleet.hosts[action->machine].is_retired) {
        return false;
    }
    operator_type("baton resume %s --without %s", action->job != NONE ? fleet.journal.jobs[action->job] : finding->name,
                  fleet.hosts[action->machine].machine.host);
    return true;
}

/* Follows the advice of each problem in the newest probe. Jobs of one group may advise the same command, which is typed
 * only once. */
static void advice_follow(void *arg)
{
    (void)arg;
    const struct status *status = probe_newest();
    operator.has_changed = false;
    operator.steps_left--;
    for (const struct finding *finding = status->findings; finding->kind != nullptr; finding++) {
        const struct finding *first = status->findings;
        while (first < finding && (!is_problem(first) || strcmp(first->next, finding->next) != 0)) {
            first++;
        }
        if (first == finding && is_problem(finding) && finding->next[0] != 0 && !alternative_follow(finding)) {
            advice_enqueue(finding);
        }
    }
    advice_await(nullptr);
}

/* Removes the retired hosts. This waits for an hour of the calm period, so that the advice about those hosts is tested
 * first. Excuse: decides-removal. */
static void dead_hosts_remove(const struct status *status)
{
    for (const struct finding *finding = status->findings; finding->kind != nullptr; finding++) {
        int host = host_find(finding->name);
        if (host != NONE && fleet.hosts[host].is_retired && os_now_ms() > fleet.calm_ms + HOUR_MS) {
            operator_type("baton host rm %s", finding->name);
        }
    }
}

/* If status shows a problem, the operator repairs all faults, waits 3 minutes for status to reflect that, and follows
 * the advice step by step. No fault begins meanwhile. */
static void operator_visit(void *arg)
{
    (void)arg;
    bool is_calm = os_now_ms() >= fleet.calm_ms;
    int64_t delay_ms = is_calm ? draw(20 * MINUTE_MS, 25 * MINUTE_MS) : draw_span(20 * MINUTE_MS, 16 * HOUR_MS);
    int64_t left_ms = fleet.calm_ms + MINUTE_MS - os_now_ms();
    after(!is_calm && left_ms < delay_ms ? left_ms : delay_ms, operator_visit, nullptr);
    if (probe_newest() != nullptr && probe_newest()->exit_code == 1) {
        note("the operator sees a problem, and repairs every fault");
        events_repair();
        dead_hosts_remove(probe_newest());
        events_hold(true);
        operator.steps_left = VISIT_STEPS;
        after(READING_MS, advice_follow, nullptr);
    }
}

void operator_begin(void)
{
    after(draw(HOUR_MS, 4 * HOUR_MS) % (fleet.calm_ms - os_now_ms()), operator_visit, nullptr);
}
