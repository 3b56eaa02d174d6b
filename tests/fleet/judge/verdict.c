#include "verdict.h"

#include <stdarg.h>
#include <string.h>

enum { TAG_BYTES = 64 };

void verdict_report(const struct verdict *verdict, struct breach *breach, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(breach->text, sizeof breach->text, format, arguments);
    va_end(arguments);
    verdict->report(verdict->context, breach);
}

const char *verdict_name_host(const struct verdict *verdict, int machine)
{
    return machine == NONE ? "any host" : verdict->history->journal->hosts[machine];
}

const char *verdict_name_job(const struct verdict *verdict, int job)
{
    return verdict->history->journal->jobs[job];
}

struct breach breach_make_for_grant(const char *rule, const struct grant *grant, int64_t from_ms)
{
    const struct run *run = grant->run;
    struct breach breach = {
        .rule = rule, .job = run->job, .machine = run->machine, .from_ms = from_ms, .at_ms = run->granted_ms};
    if (grant->spec != nullptr) {
        breach_tag(&breach, grant->spec->is_rolling ? "rolling" : "single");
    }
    breach_tag_if(&breach, run->is_one_off, "one-off");
    return breach;
}

void breach_tag(struct breach *breach, const char *tag)
{
    size_t length = strlen(breach->circumstances);
    if (!text_has_name(breach->circumstances, tag)) {
        (void)snprintf(breach->circumstances + length, sizeof breach->circumstances - length, "%s%s",
                       length > 0 ? " " : "", tag);
    }
}

void breach_tag_if(struct breach *breach, bool is_so, const char *tag)
{
    if (is_so) {
        breach_tag(breach, tag);
    }
}

void breach_tag_value(struct breach *breach, const char *prefix, const char *value)
{
    char tag[TAG_BYTES];
    (void)snprintf(tag, sizeof tag, "%s-%.*s", prefix, (int)strcspn(value, " "), value);
    breach_tag(breach, tag);
}

void breach_tag_spec(struct breach *breach, const struct job_spec *spec)
{
    breach_tag(breach, spec->is_rolling ? "rolling" : "single");
    breach_tag_if(breach, spec->parent_count > 0, "child");
}

void breach_tag_firing(struct breach *breach, const struct firing *firing)
{
    breach_tag_spec(breach, firing->spec);
    breach_tag(breach, spec_has_window(firing->spec) ? "window" : "no-window");
    breach_tag_if(breach, firing->spec->skips_if_blocked, "if-blocked-skip");
    breach_tag_if(breach, firing->spec->wait_ms > 0, "wait");
    if (firing->id.trigger != 0) {
        breach_tag(breach, firing->rerun_ms != 0 ? "rerun" : "triggered");
    } else {
        breach_tag(breach, firing->spec->period_ms > 0 ? "planned" : "at");
    }
}

void breach_tag_end(struct breach *breach, const struct run *run)
{
    static const char *const commands[] = {[COMMAND_RUNNING] = "running", [COMMAND_SUCCEEDED] = "succeeded",
                                           [COMMAND_FAILED] = "failed",   [COMMAND_STOPPED] = "stopped",
                                           [COMMAND_KILLED] = "killed",   [COMMAND_NOT_FOUND] = "not-found"};
    static const char *const locks[] = {[LOCK_HELD] = "held",
                                        [LOCK_RETURNED] = "returned",
                                        [LOCK_RELEASED] = "released",
                                        [LOCK_EXPIRED] = "expired",
                                        [LOCK_REVOKED] = "revoked"};
    breach_tag_value(breach, "command", commands[run->command_end]);
    breach_tag_value(breach, "lock", locks[run->lock_end]);
    breach_tag_if(breach, run->rebooted_ms != NEVER, "rebooted");
}

void breach_tag_finding(struct breach *breach, const struct finding *finding)
{
    breach_tag_value(breach, "shown", finding != nullptr ? finding->state : "nothing");
    if (finding != nullptr && finding->code[0] != '\0') {
        breach_tag_value(breach, "cause", finding->code);
    }
}

static void breach_tag_one_offs(struct breach *breach, const struct history *history)
{
    const struct journal *journal = history->journal;
    const struct job *job = &history->jobs[breach->job];
    int64_t since_ms = 0;
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < breach->from_ms; i++) {
        since_ms = job->grants[i]->run->is_one_off ? since_ms : job->grants[i]->run->granted_ms;
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct action *action = journal->entries[i].kind == ENTRY_ACTION ? journal->entries[i].action : nullptr;
        if (action != nullptr && action->verb == VERB_RUN && action->job == breach->job &&
            action->began_ms >= since_ms && action->began_ms <= breach->at_ms) {
            breach_tag_if(breach, strstr(action->line, "--after") != nullptr, "one-off-after");
            breach_tag_if(breach, strstr(action->line, "--group") != nullptr, "one-off-group");
        }
    }
}

void breach_tag_declarers(struct breach *breach, const struct history *history)
{
    breach_tag_one_offs(breach, history);
    for (int host = 0; host < history->journal->machine_count; host++) {
        struct spans differing =
            spans_subtract(history->arena, history->hosts[host].cloned, history->jobs[breach->job].settled);
        breach_tag_if(breach, spans_touch(spans_delay(history->arena, differing, GRACE_MS), 0, breach->at_ms),
                      "clone-differed");
    }
}

void breach_tag_faults(struct breach *breach, const struct history *history, int machine_index)
{
    int64_t from_ms = breach->from_ms;
    int64_t to_ms = breach->at_ms;
    breach_tag_if(breach, !spans_cover(history->service, from_ms, to_ms), "outage");
    if (machine_index == NONE) {
        return;
    }
    const struct machine *machine = &history->machines[machine_index];
    const struct host *host = &history->hosts[machine->host];
    breach_tag_if(breach, !spans_cover(machine->active, from_ms, to_ms), "agent-away");
    breach_tag_if(breach, spans_touch(machine->frozen, from_ms, to_ms), "frozen");
    breach_tag_if(breach, spans_touch(machine->cut_off, from_ms, to_ms), "cut-off");
    breach_tag_if(breach, spans_touch(host->drained.possibly, from_ms, to_ms), "drained");
    breach_tag_if(breach, spans_touch(host->cloned, from_ms, to_ms), "clone");
}
