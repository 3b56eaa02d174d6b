#include "account.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "fleet.h"

#define LEAD_MS (2 * HOUR_MS) /* an account begins this long before the breach's period */

/* What an account is about: the breach's job, its parents, its group, and the jobs that reboot. */
struct focus {
    const struct journal *journal;
    bool jobs[JOBS_MAX];
    bool has_alerts;
};

/* A clone's name gets the suffix "-cloneN". The result is valid until the next call. */
static const char *machine_name(const struct journal *journal, int machine)
{
    static char name[2 * NAME_BYTES];
    if (machine == NONE) {
        return "office";
    }
    (void)snprintf(name, sizeof name, host_find(journal->hosts[machine]) == machine ? "%s" : "%s-clone%d",
                   journal->hosts[machine], machine);
    return name;
}

static bool focus_has_name(const struct focus *focus, const char *kind, const char *name)
{
    int job = job_find(name, strlen(name));
    return strcmp(kind, "job") != 0 || job == NONE || focus->jobs[job];
}

/* ---- entries ---- */

static void status_describe(const struct focus *focus, const struct status *status, struct buffer *text)
{
    buffer_printf(text, "status exits with %d", status->exit_code);
    for (const struct finding *finding = status->findings; finding->kind != nullptr; finding++) {
        if (focus_has_name(focus, finding->kind, finding->name) && finding->next[0] != 0) {
            buffer_printf(text, "; %s %s (%s) \"%s\" Next: %s", finding->name, finding->state, finding->code,
                          finding->cause, finding->next);
        }
    }
}

static bool status_describe_change(const struct focus *focus, size_t index, struct buffer *text)
{
    const struct journal_entry *entries = focus->journal->entries;
    struct buffer before = {0};
    size_t begin = text->len;
    status_describe(focus, entries[index].status, text);
    while (index > 0 && entries[--index].kind != ENTRY_STATUS) {
    }
    if (entries[index].kind == ENTRY_STATUS) {
        status_describe(focus, entries[index].status, &before);
    }
    bool is_changed = !slice_equal(buffer_slice(&before), (struct slice){text->base + begin, text->len - begin});
    buffer_close(&before);
    return is_changed;
}

static bool message_describe(const struct focus *focus, const struct message *message, struct buffer *text)
{
    bool has_change = false;
    for (const struct change *change = message->changes; change < message->changes + message->change_count; change++) {
        if (focus_has_name(focus, change->type, change->name)) {
            buffer_printf(text, "%s %s %s %s (%s)%s", has_change ? ";" : "message:", change->type, change->name,
                          change->state, change->reason, change->is_meanwhile ? " meanwhile" : "");
            has_change = true;
        }
    }
    return has_change;
}

static bool action_describe(const struct focus *focus, const struct action *action, struct buffer *text)
{
    buffer_printf(text, "$ %s%s: exit code %d", action->line, action->is_advice ? " (as advised)" : "",
                  action->exit_code);
    if (action->trigger != 0) {
        buffer_printf(text, ", trigger-%" PRIu64, action->trigger);
    }
    if (action->exit_code != 0) {
        buffer_printf(text, ", \"%.*s\"", (int)strcspn(action->output, "\n"), action->output);
    }
    return action->job == NONE || focus->jobs[action->job];
}

/* Describes an entry that only turns a machine's state or condition on or off. */
static bool switch_describe(const struct focus *focus, const struct journal_entry *entry, struct buffer *text)
{
    static const char *const conditions[] = {"fails",
                                             "hangs",
                                             "has no program",
                                             "is declined by only_if",
                                             "is skipped by skip_if",
                                             "fails its verify",
                                             "fails its reboot_command"};
    static const char *const words[][2] = {
        [ENTRY_AGENT_STARTED] = {"", "agent starts"},
        [ENTRY_AGENT_RELOADED] = {"", "agent reloads"},
        [ENTRY_AGENT_STOPPING] = {"", "agent is told to stop"},
        [ENTRY_AGENT_EXITED] = {"agent exits", ""},
        [ENTRY_AGENT_KILLED] = {"agent dies", ""},
        [ENTRY_RUN_KILLED] = {"a baton run is killed", ""},
        [ENTRY_POWER] = {"is off", "boots"},
        [ENTRY_FROZEN] = {"thaws", "freezes"},
        [ENTRY_CUT_OFF] = {"is connected again", "is cut off"},
    };
    if (entry->kind == ENTRY_CONDITION) {
        buffer_printf(text, "%s: %s %s %s", machine_name(focus->journal, entry->machine),
                      focus->journal->jobs[entry->job], entry->is_on ? "now" : "no longer",
                      conditions[entry->condition]);
        return focus->jobs[entry->job];
    }
    bool has_file = entry->kind == ENTRY_AGENT_STARTED || entry->kind == ENTRY_AGENT_RELOADED;
    buffer_printf(text, "%s: %s%s", machine_name(focus->journal, entry->machine), words[entry->kind][entry->is_on],
                  has_file && entry->file->has_typo ? " a file with a typo" : "");
    return true;
}

/* Returns false if the stage command printed the same stage within the last 5 minutes. Such an entry is left out. */
static bool stage_is_news(const struct journal *journal, const struct journal_entry *entry)
{
    for (const struct journal_entry *other = entry;
         other-- > journal->entries && other->at_ms > entry->at_ms - 5 * MINUTE_MS;) {
        if (other->kind == ENTRY_STAGE && other->job == entry->job && other->machine == entry->machine) {
            return other->stage != entry->stage;
        }
    }
    return true;
}

static bool entry_describe(const struct focus *focus, size_t index, struct buffer *text)
{
    const struct journal_entry *entry = &focus->journal->entries[index];
    const char *state = entry->is_on ? "up" : "down";
    switch (entry->kind) {
    case ENTRY_SERVICE:
        buffer_printf(text, "the service is %s", state);
        return true;
    case ENTRY_NODE:
        buffer_printf(text, "node n%d is %s", entry->node + 1, state);
        if (entry->node < focus->journal->node_count && focus->journal->node_machines[entry->node] != NONE) {
            buffer_printf(text, " on %s", machine_name(focus->journal, focus->journal->node_machines[entry->node]));
        }
        return true;
    case ENTRY_NOTIFIER:
        buffer_printf(text, "notifier %d is %s", entry->node + 1, state);
        return focus->has_alerts;
    case ENTRY_RECEIVER:
        buffer_printf(text, "the receiver is %s", state);
        return focus->has_alerts;
    case ENTRY_ACTION:
        return action_describe(focus, entry->action, text);
    case ENTRY_CLOCK:
        buffer_printf(text, "%s: its clock is off by %+" PRId64 "s", machine_name(focus->journal, entry->machine),
                      entry->ahead_ms / SECOND_MS);
        return true;
    case ENTRY_POSTPONED:
        buffer_printf(text, "%s: waits to reboot for %s again", machine_name(focus->journal, entry->machine),
                      focus->journal->jobs[entry->job]);
        return true;
    case ENTRY_STAGE:
        buffer_printf(text, "%s: %s has stage %d", machine_name(focus->journal, entry->machine),
                      focus->journal->jobs[entry->job], entry->stage);
        return focus->jobs[entry->job] && stage_is_news(focus->journal, entry);
    case ENTRY_STATUS:
        return status_describe_change(focus, index, text);
    case ENTRY_MESSAGE:
        return message_describe(focus, entry->message, text) && focus->has_alerts;
    case ENTRY_PING:
        return false;
    case ENTRY_CALM:
    case ENTRY_NOTE:
        buffer_printf(text, "%s", entry->kind == ENTRY_CALM ? "faults stop" : entry->text);
        return true;
    default:
        return switch_describe(focus, entry, text);
    }
}

bool account_describe(const struct journal *journal, size_t index, struct buffer *text)
{
    struct focus focus = {.journal = journal, .has_alerts = true};
    memset(focus.jobs, true, sizeof focus.jobs);
    return entry_describe(&focus, index, text);
}

/* ---- runs ---- */

/* Prints the time as an offset from the grant, so that a whole run fits on one line. */
static void moment_describe(struct buffer *text, const struct run *run, const char *what, int64_t at_ms)
{
    if (at_ms != NEVER) {
        buffer_printf(text, ", %s +%" PRId64 "s", what, (at_ms - run->granted_ms) / SECOND_MS);
    }
}

static void run_describe(const struct journal *journal, const struct run *run, struct buffer *text)
{
    static const char *const ends[] = {"", "succeeded", "failed", "stopped", "killed", ""};
    static const char *const unlocks[] = {"", "returned", "released", "expired", "freed"};
    char time[TIME_BYTES];
    buffer_printf(text, "%s: granted %s for ", machine_name(journal, run->machine), journal->jobs[run->job]);
    if (run->firing.trigger != 0) {
        buffer_printf(text, "trigger-%" PRIu64, run->firing.trigger);
    } else {
        buffer_printf(text, "%s",
                      run->firing.planned_ms != 0 ? journal_format_time(run->firing.planned_ms, time) : "no firing");
    }
    buffer_printf(text, "%s", run->started_ms == NEVER ? ", not started" : "");
    moment_describe(text, run, ends[run->command_end], run->ended_ms);
    moment_describe(text, run, "reboot granted", run->reboot_granted_ms);
    moment_describe(text, run, "rebooted", run->rebooted_ms);
    moment_describe(text, run, "verified", run->verified_ms);
    moment_describe(text, run, "revoked", run->revoked_ms);
    moment_describe(text, run, unlocks[run->lock_end], run->unlocked_ms);
    moment_describe(text, run, "success recorded", run->recorded_success_ms);
}

/* ---- the account ---- */

/* Returns the job's definition in the last file loaded by `at_ms`, or NULL. Sets `lists` for the machines that had the
 * job then. */
static const struct job_spec *spec_find(const struct journal *journal, int job, int64_t at_ms, bool lists[MACHINES_MAX])
{
    const struct job_spec *spec = nullptr;
    for (size_t i = 0; i < journal->entry_count && journal->entries[i].at_ms <= at_ms; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if ((entry->kind == ENTRY_AGENT_STARTED || entry->kind == ENTRY_AGENT_RELOADED) && !entry->file->has_typo) {
            lists[entry->machine] = entry->file->jobs[job].is_listed;
            spec = lists[entry->machine] ? &entry->file->jobs[job] : spec;
        }
    }
    return spec;
}

static bool is_relative(const struct job_spec *spec, int other, const struct job_spec *other_spec)
{
    bool is_parent = false;
    for (int i = 0; i < spec->parent_count; i++) {
        is_parent = is_parent || spec->parents[i] == other;
    }
    return is_parent || other_spec == spec || (spec->group != 0 && other_spec->group == spec->group) ||
           other_spec->has_reboot_if;
}

/* Adds the breach's job and the related jobs to the focus, and prints their definitions. */
static void jobs_print(struct focus *focus, const struct breach *breach, FILE *file)
{
    const struct journal *journal = focus->journal;
    const struct job_spec *own = spec_find(journal, breach->job, breach->at_ms, (bool[MACHINES_MAX]){false});
    for (int job = 0; own != nullptr && job < journal->job_count; job++) {
        bool lists[MACHINES_MAX] = {false};
        const struct job_spec *spec = spec_find(journal, job, breach->at_ms, lists);
        focus->jobs[job] = spec != nullptr && is_relative(own, job, spec);
        if (!focus->jobs[job]) {
            continue;
        }
        struct buffer text = {0};
        job_render(&text, spec, journal->jobs[job]);
        (void)fprintf(file, "    {%.*s} on", SLICE_PRINT(buffer_slice(&text)));
        buffer_close(&text);
        for (int machine = 0; machine < journal->machine_count; machine++) {
            (void)fprintf(file, "%s%s", lists[machine] ? " " : "",
                          lists[machine] ? machine_name(journal, machine) : "");
        }
        (void)fputc('\n', file);
    }
}

/* Merges entries and runs by time. Returns the number of lines. */
static size_t lines_collect(const struct focus *focus, int64_t from_ms, int64_t to_ms, struct buffer *lines)
{
    const struct journal *journal = focus->journal;
    size_t count = 0;
    for (size_t entry = 0, run = 0;
         entry < journal->entry_count && journal->entries[entry].at_ms <= to_ms + MINUTE_MS;) {
        char time[TIME_BYTES];
        size_t begin = lines->len;
        bool is_run = run < journal->run_count && journal->runs[run].granted_ms < journal->entries[entry].at_ms;
        int64_t at_ms = is_run ? journal->runs[run].granted_ms : journal->entries[entry].at_ms;
        bool is_shown = at_ms >= from_ms && at_ms <= to_ms + SECOND_MS;
        buffer_printf(lines, "    %s ", journal_format_time(at_ms, time));
        if (is_run) {
            is_shown = is_shown && focus->jobs[journal->runs[run].job];
            run_describe(journal, &journal->runs[run++], lines);
        } else {
            is_shown = is_shown && entry_describe(focus, entry, lines);
            entry++;
        }
        buffer_printf(lines, "\n");
        lines->len = is_shown ? lines->len : begin;
        count += is_shown;
    }
    return count;
}

void account_print(const struct journal *journal, const struct breach *breach, size_t most_lines, FILE *file)
{
    struct focus focus = {.journal = journal, .has_alerts = breach->rule[0] == '6' || breach->job == NONE};
    struct buffer lines = {0};
    if (breach->job != NONE) {
        jobs_print(&focus, breach, file);
    }
    size_t count = lines_collect(&focus, breach->from_ms - LEAD_MS, breach->at_ms, &lines);
    buffer_append(&lines, "", 1);
    const char *rest = (const char *)lines.base;
    if (count > most_lines) {
        (void)fprintf(file, "    (%zu earlier lines)\n", count - most_lines);
    }
    for (; count > most_lines; count--) {
        rest = strchr(rest, '\n') + 1;
    }
    (void)fputs(rest, file);
    buffer_close(&lines);
}
