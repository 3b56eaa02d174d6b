/* Promise 6, for false messages. After its recovery, a problem is announced again only if there is a new failure. No
 * recovery is announced for a job or host that status has shown as broken throughout. */
#include <string.h>

#include "messages.h"
#include "verdict.h"

/* A change, and when the receiver got it. */
struct notice {
    const struct change *change;
    int64_t at_ms;
};

/* The notices with one type and name, oldest first. Reminders are left out. */
struct thread {
    struct notice *items;
    size_t count;
};

static bool change_has_type(const struct change *change, const char *type)
{
    return strcmp(change->type, type) == 0;
}

static bool change_is_recovery(const struct change *change)
{
    return strcmp(change->state, "ok") == 0 || strcmp(change->state, "up") == 0;
}

/* Whether the change tells of a problem, present or past. */
static bool change_is_announcement(const struct change *change)
{
    return change->is_meanwhile || state_is_problem(change->state);
}

/* Returns all notices with the type and name of `last`, up to and including `last`. */
static struct thread history_find_thread(const struct history *history, const struct change *last)
{
    struct thread thread = {0};
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        for (size_t k = 0; entry->kind == ENTRY_MESSAGE && k < entry->message->change_count; k++) {
            const struct change *change = &entry->message->changes[k];
            if (!change->is_reminder && change_has_type(change, last->type) && strcmp(change->name, last->name) == 0) {
                thread.items = arena_grow(history->arena, thread.items, thread.count, sizeof *thread.items);
                thread.items[thread.count++] = (struct notice){change, entry->at_ms};
            }
            if (change == last) {
                return thread;
            }
        }
    }
    return thread;
}

static struct breach breach_make_for_notice(const struct history *history, const char *rule, struct notice notice,
                                            int64_t from_ms)
{
    const struct change *change = notice.change;
    struct breach breach = {.rule = rule,
                            .job = change_has_type(change, "job") ? history_find_job(history, change->name) : NONE,
                            .machine =
                                change_has_type(change, "host") ? history_find_host(history, change->name) : NONE,
                            .from_ms = from_ms,
                            .at_ms = notice.at_ms};
    breach_tag(&breach, change->type);
    breach_tag_value(&breach, "told", change->is_meanwhile ? "meanwhile" : change->state);
    return breach;
}

/* ---- a problem that is announced again ---- */

/* Whether a notice before the last has named the same firing on the same host. Excuse: never-announced. */
static bool thread_repeats_firing(struct thread thread)
{
    const struct change *last = thread.items[thread.count - 1].change;
    for (size_t i = 0; last->firing[0] != '\0' && i + 1 < thread.count; i++) {
        const struct change *earlier = thread.items[i].change;
        if (strcmp(earlier->firing, last->firing) == 0 && strcmp(earlier->host, last->host) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the job may have failed during `span`. Probes show only lasting problems, so this also looks for a run that
 * failed between two probes. Excuse: between-probes. */
static bool job_may_have_failed(const struct history *history, int index, struct span span)
{
    const struct job *job = &history->jobs[index];
    for (size_t i = probes_search(history, span.from_ms); i < probes_search(history, span.to_ms + GRACE_MS); i++) {
        if (finding_is_problem(history->probes[i].jobs[index])) {
            return true;
        }
    }
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->granted_ms <= span.to_ms && run->unlocked_ms >= span.from_ms &&
            run->recorded_success_ms > run->unlocked_ms) {
            return true;
        }
    }
    return false;
}

/* Excuse: notifier-dies. */
static bool notifier_has_stopped(const struct history *history, struct span span)
{
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        if (entry->kind == ENTRY_NOTIFIER && !entry->is_on && entry->at_ms >= span.from_ms &&
            entry->at_ms <= span.to_ms) {
            return true;
        }
    }
    return false;
}

/* Checks that the last notice doesn't repeat a problem that has recovered. Only jobs and hosts are checked, because the
 * journal lacks the nodes' health problems. Excuse: node-health. */
static void thread_judge_repeat(const struct verdict *verdict, struct thread thread)
{
    const struct history *history = verdict->history;
    struct notice last = thread.items[thread.count - 1];
    struct notice recovery = thread.items[thread.count - 2];
    if (!change_is_announcement(last.change) || !change_is_recovery(recovery.change) ||
        notifier_has_stopped(history, (struct span){recovery.at_ms, time_min(recovery.at_ms + GRACE_MS, last.at_ms)})) {
        return;
    }
    /* The recovery was observed some time before its message arrived. */
    struct span since = {recovery.at_ms - GRACE_MS, last.at_ms};
    struct breach breach = breach_make_for_notice(history, "6.problem-repeated", last, since.from_ms);
    bool is_job_repeated =
        breach.job != NONE && thread_repeats_firing(thread) && !job_may_have_failed(history, breach.job, since);
    bool is_host_repeated = breach.machine != NONE &&
                            !spans_touch(history->hosts[breach.machine].away.possibly, since.from_ms, since.to_ms);
    if (is_job_repeated || is_host_repeated) {
        verdict_report(verdict, &breach,
                       "A message announces the problem of %s again after its recovery, without a new failure.",
                       last.change->name);
    }
}

/* ---- a recovery that did not happen ---- */

/* A change names a job, a host that is down, or a fault. A fault is named OWNER/CODE, or CODE if it is the whole cluster's. */
struct problem_name {
    char owner[64];
    const char *code; /* NULL: any problem of the job */
};

static struct problem_name change_name_problem(const struct change *change)
{
    const char *slash = strchr(change->name, '/');
    struct problem_name name = {0};
    if (slash == nullptr && change_has_type(change, "cluster")) {
        name.code = change->name;
        return name;
    }
    (void)snprintf(name.owner, sizeof name.owner, "%.*s", (int)strcspn(change->name, "/"), change->name);
    if (!change_has_type(change, "job")) {
        name.code = slash != nullptr ? slash + 1 : "down";
    }
    return name;
}

static const char *finding_name_code(const struct finding *finding)
{
    return strcmp(finding->state, "degraded") == 0 ? finding->code : finding->state;
}

static bool finding_is_of_owner(const struct finding *finding, const char *type, const char *owner)
{
    return finding_is_problem(finding) && strcmp(finding->kind, type) == 0 && strcmp(finding->name, owner) == 0;
}

static bool probe_shows(const struct probe *probe, const char *type, const char *owner, const char *code)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        if (finding_is_of_owner(finding, type, owner) &&
            (code == nullptr || strcmp(finding_name_code(finding), code) == 0)) {
            return true;
        }
    }
    return false;
}

/* The code of a problem of the owner that the previous probe lacks, or NULL. */
static const char *probe_find_new_code(const struct probe *probe, const char *type, const char *owner)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        if (finding_is_of_owner(finding, type, owner) &&
            !probe_shows(probe - 1, type, owner, finding_name_code(finding))) {
            return finding_name_code(finding);
        }
    }
    return nullptr;
}

/* Whether the last message up to `at_ms` about this fault of the owner has announced it. */
static bool fault_is_announced(const struct history *history, const char *type, struct problem_name name, int64_t at_ms)
{
    bool is_announced = false;
    for (size_t i = 0; i < history->journal->entry_count && history->journal->entries[i].at_ms <= at_ms; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        for (size_t k = 0; entry->kind == ENTRY_MESSAGE && k < entry->message->change_count; k++) {
            const struct change *change = &entry->message->changes[k];
            struct problem_name other = change_name_problem(change);
            if (change_has_type(change, type) && strcmp(other.owner, name.owner) == 0 && other.code != nullptr &&
                strcmp(other.code, name.code) == 0) {
                is_announced = change_is_problem(change);
            }
        }
    }
    return is_announced;
}

/* Whether every probe of the span, and the next one, shows the problem. A fault that another fault replaces counts as
 * continuing. If the other fault had already been announced when the span began, it is an older one that the first had
 * only hidden. Excuse: older-fault. */
static bool problem_is_shown_throughout(const struct history *history, const struct change *change, struct span span)
{
    struct problem_name name = change_name_problem(change);
    bool is_fault = name.code != nullptr && strcmp(name.code, "down") != 0;
    size_t first = probes_search(history, span.from_ms);
    size_t last = probes_search(history, span.to_ms);
    if (first == last || last == history->probe_count) {
        return false;
    }
    int64_t seen_ms = span.from_ms;
    for (size_t i = first; i <= last; i++) {
        const struct probe *probe = &history->probes[i];
        if (probe->at_ms - seen_ms > GRACE_MS) {
            return false;
        }
        seen_ms = probe->at_ms;
        if (!probe_shows(probe, change->type, name.owner, name.code)) {
            name.code = is_fault && i > first ? probe_find_new_code(probe, change->type, name.owner) : nullptr;
            if (name.code == nullptr || fault_is_announced(history, change->type, name, span.from_ms)) {
                return false;
            }
        }
    }
    return true;
}

/* Whether the job was green between two probes: the drain of a host ended its problem before the message at `at_ms`,
 * and a run failed after that message. Excuse: drained-host. */
static bool job_was_green_between_probes(const struct history *history, int index, int64_t at_ms)
{
    const struct job *job = &history->jobs[index];
    const struct probe *next = &history->probes[probes_search(history, at_ms)];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        const struct run *run = grant->run;
        bool has_failed =
            run->unlocked_ms > at_ms && run->unlocked_ms <= next->at_ms && run->recorded_success_ms > run->unlocked_ms;
        for (int host = 0; has_failed && grant->spec != nullptr && grant->spec->is_rolling && host < MACHINES_MAX;
             host++) {
            const struct spans drained = history->hosts[host].drained.surely;
            if (spans_contain(job->members[host].listed.surely, at_ms) && spans_contain(drained, at_ms) &&
                !spans_contain(drained, next[-1].at_ms)) {
                return true;
            }
        }
    }
    return false;
}

/* Excuse: between-probes. */
static void thread_judge_recovery(const struct verdict *verdict, struct thread thread)
{
    const struct history *history = verdict->history;
    struct notice last = thread.items[thread.count - 1];
    struct notice problem = thread.items[thread.count - 2];
    struct span span = {problem.at_ms, last.at_ms};
    if (!change_is_recovery(last.change) || !change_is_problem(problem.change) ||
        !problem_is_shown_throughout(history, last.change, span)) {
        return;
    }
    struct breach breach = breach_make_for_notice(history, "6.false-recovery", last, problem.at_ms);
    if (breach.job != NONE && job_was_green_between_probes(history, breach.job, last.at_ms)) {
        return;
    }
    /* A host's return is announced at once, so the host can be up and down again between two probes. */
    if (breach.machine == NONE || !spans_touch(history->hosts[breach.machine].connected, span.from_ms, span.to_ms)) {
        verdict_report(verdict, &breach,
                       "A message says that %s has recovered, but status has shown it as broken throughout.",
                       last.change->name);
    }
}

void news_judge(const struct verdict *verdict)
{
    const struct journal *journal = verdict->history->journal;
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        for (size_t k = 0; entry->kind == ENTRY_MESSAGE && k < entry->message->change_count; k++) {
            const struct change *change = &entry->message->changes[k];
            struct thread thread = history_find_thread(verdict->history, change);
            if (!change->is_reminder && thread.count > 1) {
                thread_judge_repeat(verdict, thread);
                thread_judge_recovery(verdict, thread);
            }
        }
    }
}
