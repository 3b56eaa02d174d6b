/* Promise 5, for the advice: following "Next:" step by step ends in green. The judge does not predict what a step
 * achieves. It only checks that the same step is not advised again once the faults are repaired and nothing is left to
 * wait for or decide, and that no problem outlasts the calm period.
 *
 * Also, `resume --halt` warns if a dead host's lock will halt the job later. */
#include <string.h>

#include "chances.h"
#include "verdict.h"

/* ---- new faults ---- */

/* The jobs and hosts on which a problem depends. */
struct reach {
    bool jobs[JOBS_MAX];
    bool hosts[MACHINES_MAX];
};

/* Adds a job, its hosts, its ancestors, and the jobs of its group, whose halts it shares. */
static void reach_add_job(struct reach *reach, const struct history *history, int index, struct span period)
{
    const struct job *job = &history->jobs[index];
    if (reach->jobs[index]) {
        return;
    }
    reach->jobs[index] = true;
    for (int host = 0; host < history->journal->machine_count; host++) {
        reach->hosts[host] |= spans_touch(job->members[host].listed.possibly, period.from_ms, period.to_ms);
    }
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        for (int i = 0; i < version->spec->parent_count; i++) {
            reach_add_job(reach, history, version->spec->parents[i], period);
        }
        for (int other = 0; version->spec->group != 0 && other < history->journal->job_count; other++) {
            if (job_has_group(&history->jobs[other], version->spec->group)) {
                reach_add_job(reach, history, other, period);
            }
        }
    }
}

static bool reach_has_machine(const struct reach *reach, const struct history *history, int machine)
{
    return reach->hosts[history->machines[machine].host];
}

/* An action that names neither a job nor a host is for all jobs. */
static bool action_touches(const struct history *history, const struct action *action, const struct reach *reach)
{
    if (action->is_advice || action->verb == VERB_READ) {
        return false;
    }
    if (action->job != NONE) {
        return reach->jobs[action->job] || (action->is_without && reach_has_machine(reach, history, action->machine));
    }
    return action->machine == NONE || reach_has_machine(reach, history, action->machine);
}

/* Whether the entry may affect the jobs and hosts in `reach`. A node's failure doesn't while the service stays up, and
 * neither does a planned reboot. */
static bool entry_touches(const struct history *history, const struct journal_entry *entry, const struct reach *reach)
{
    switch (entry->kind) {
    case ENTRY_ACTION:
        return action_touches(history, entry->action, reach);
    case ENTRY_SERVICE:
        return true;
    case ENTRY_CONDITION:
        return reach->jobs[entry->job];
    default:
        return entry->kind <= ENTRY_CLOCK && reach_has_machine(reach, history, entry->machine) &&
               !spans_contain(history->machines[entry->machine].restarting, entry->at_ms);
    }
}

/* Returns when a fault or a command first affects the finding's job or host after the probe, or NEVER. From then on,
 * the finding may be back for a new reason. Excuse: not-repaired. */
static int64_t finding_find_news(const struct history *history, const struct finding *finding, int64_t probed_ms)
{
    const struct journal *journal = history->journal;
    const int job = history_find_job(history, finding->name);
    const int host = history_find_host(history, finding->name);
    const bool is_of_cluster = strcmp(finding->kind, "cluster") == 0;
    struct reach reach = {0};
    if (job != NONE) {
        reach_add_job(&reach, history, job, (struct span){probed_ms, journal->end_ms});
    } else if (host != NONE) {
        reach.hosts[host] = true;
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if (entry->at_ms >= probed_ms &&
            (entry_touches(history, entry, &reach) || (is_of_cluster && entry->kind == ENTRY_NODE))) {
            return entry->at_ms;
        }
    }
    return NEVER;
}

/* ---- what is left to wait for or decide ---- */

/* Returns when a run of the job or of an ancestor is under way, or is due and going to start, or a trigger can
 * still start, or a firing waits behind another run. Status gets 2 minutes to show each result. Excuse: run-pending. */
static struct spans job_find_pending(const struct history *history, int index)
{
    struct spans pending = {0};
    if (index == NONE) {
        return pending;
    }
    const struct job *job = &history->jobs[index];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        spans_add(history->arena, &pending, time_min(run_find_due(history->journal, run), run->granted_ms),
                  time_add(run->unlocked_ms, GRACE_MS));
    }
    for (const struct firing *firing = job->firings; firing < job->firings + job->firing_count; firing++) {
        const int64_t until_ms = spec_has_window(firing->spec) ? firing_find_last_start(firing) : firing->closes_ms;
        for (int i = 0; i < MACHINES_MAX; i++) {
            if (firing->turns[i].is_possible && firing->turns[i].attempts == 0) {
                const int64_t end_ms = time_min(until_ms, firing->turns[i].cancelled_ms);
                const struct spans waiting = firing->id.trigger != 0
                                                 ? spans_make(history->arena, firing->due_ms, end_ms)
                                                 : turn_find_queued(history, firing, i, end_ms);
                pending = spans_unite(history->arena, pending, spans_prolong(history->arena, waiting, GRACE_MS));
            }
        }
    }
    for (int i = 0; job->version_count > 0 && i < job->versions[0].spec->parent_count; i++) {
        pending = spans_unite(history->arena, pending, job_find_pending(history, job->versions[0].spec->parents[i]));
    }
    return pending;
}

/* The job or host that the advice's last word names. */
static const char *finding_name_shown(const struct finding *finding)
{
    const char *space = strrchr(finding->next, ' ');
    return space != nullptr ? space + 1 : "";
}

/* Whether the advice is `baton status JOB`, and leads to a job that is paused, or to a problem with a step of its own.
 * That step is judged instead. Jobs that only point at each other lead nowhere. Excuse: other-job-first. */
static bool finding_awaits_job(const struct history *history, const struct finding *finding, const struct probe *probe)
{
    int hops = 0;
    for (; finding != nullptr && finding_is_problem(finding) && strstr(finding->next, "baton status ") == finding->next;
         hops++) {
        const int shown = history_find_job(history, finding_name_shown(finding));
        finding = shown != NONE && hops < JOBS_MAX ? probe->jobs[shown] : nullptr;
    }
    return hops > 0 && finding != nullptr && (finding_is_problem(finding) || strcmp(finding->state, "paused") == 0);
}

/* Whether the job is a rolling job whose round needs a host that is away and not drained. */
static bool job_lacks_host(const struct history *history, const struct job *job, int64_t at_ms)
{
    const struct job_spec *spec = job_find_spec(job, at_ms, at_ms);
    for (int host = 0; spec != nullptr && spec->is_rolling && host < history->journal->machine_count; host++) {
        if (history->machines[host].host == host && spans_contain(job->members[host].listed.surely, at_ms) &&
            spans_contain(history->hosts[host].away.surely, at_ms) &&
            !spans_contain(history->hosts[host].drained.surely, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether the job has no usable host: each is away, or is drained while another is away. Excuse: no-usable-host. */
static bool job_awaits_any_host(const struct history *history, const struct job *job, int64_t at_ms)
{
    bool has_away = false;
    bool has_drained = false;
    for (int host = 0; host < history->journal->machine_count; host++) {
        if (history->machines[host].host != host || !spans_contain(job->members[host].listed.surely, at_ms)) {
            continue;
        }
        if (spans_contain(history->hosts[host].away.surely, at_ms)) {
            has_away = true;
        } else if (spans_contain(history->hosts[host].drained.possibly, at_ms)) {
            has_drained = true;
        } else {
            return false;
        }
    }
    return has_away || !has_drained;
}

/* Whether the problem can only end when a missing host returns. Read-only advice relies on that repair, which a retired
 * host never gets. Excuse: where-to-look. */
static bool finding_awaits_host(const struct history *history, const struct finding *finding, int64_t at_ms)
{
    int named = history_find_host(history, finding_name_shown(finding));
    if (named != NONE) {
        return spans_contain(history->hosts[named].away.surely, at_ms);
    }
    const int job = history_find_job(history, finding->name);
    const int shown = history_find_job(history, finding_name_shown(finding));
    if (shown != NONE && shown != job && job_lacks_host(history, &history->jobs[shown], at_ms)) {
        return true;
    }
    return job != NONE && strcmp(finding->state, "no_host") == 0 &&
           job_awaits_any_host(history, &history->jobs[job], at_ms);
}

/* Whether the advice is a command that shows a drain, or a pause on which the job depends, and that drain or pause is
 * possibly in force. Ending it is left to the admin who set it. Excuse: shows-pause. */
static bool finding_shows_hold(const struct history *history, const struct finding *finding, int64_t at_ms)
{
    const int job = history_find_job(history, finding->name);
    if (job == NONE) {
        return false;
    }
    if (strstr(finding->next, "baton hosts ") == finding->next) {
        const int host = history_find_host(history, finding_name_shown(finding));
        return host != NONE && spans_contain(history->hosts[host].drained.possibly, at_ms);
    }
    struct reach reach = {0};
    bool is_paused = false;
    reach_add_job(&reach, history, job, (struct span){at_ms, at_ms});
    for (int i = 0; i < history->journal->job_count; i++) {
        for (int host = 0; reach.jobs[i] && host < history->journal->machine_count; host++) {
            is_paused |= spans_contain(history->jobs[i].members[host].paused.possibly, at_ms);
        }
    }
    return is_paused && strstr(finding->next, "baton freezes") == finding->next;
}

/* Whether other runs kept the job or an ancestor from starting a turn that was open in this period.
 * Excuse: crowded-out. */
static bool job_is_crowded_out(const struct history *history, int index, struct span period)
{
    const struct job *job = &history->jobs[index];
    for (size_t i = 0; i < job_count_firings(job, period.to_ms); i++) {
        const struct firing *firing = &job->firings[i];
        for (int turn = 0; turn < MACHINES_MAX && firing->closes_ms >= period.from_ms; turn++) {
            if (firing->turns[turn].is_possible && firing->turns[turn].attempts == 0 &&
                turn_is_crowded_out(history, firing, turn)) {
                return true;
            }
        }
    }
    for (int i = 0; job->version_count > 0 && i < job->versions[0].spec->parent_count; i++) {
        if (job_is_crowded_out(history, job->versions[0].spec->parents[i], period)) {
            return true;
        }
    }
    return false;
}

/* Whether a run that began in this period did its work, but gave up its wait to reboot. That is a new failure, which no
 * repair prevents. reboot_waits.c judges the wait itself. Excuse: fails-anew. */
static bool job_gave_up_reboot(const struct history *history, const struct job *job, struct span period)
{
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->granted_ms >= period.from_ms && run->unlocked_ms <= period.to_ms && run->needs_reboot &&
            run->reboot_granted_ms == NEVER && run->lock_end == LOCK_RELEASED && run->recorded_success_ms == NEVER &&
            grant_find_reboot(history, job->grants[i]) == NEVER) {
            return true;
        }
    }
    return false;
}

/* ---- the steps ---- */

/* Whether a host of a job with stages has failed, and is paused. */
static bool job_has_paused_failure(const struct history *history, const struct job *job, int64_t at_ms)
{
    for (int host = 0; job->has_stages && host < history->journal->machine_count; host++) {
        const struct member *member = &job->members[host];
        if (spans_contain(member->unsound.surely, at_ms) && spans_contain(member->paused.surely, at_ms)) {
            return true;
        }
    }
    return false;
}

/* A finding's advice, as the operator typed it. */
struct step {
    const struct journal_entry *entry;
    const struct finding *finding;
    int64_t probed_ms; /* when status gave the advice */
};

static struct breach breach_make_for_step(const struct history *history, const char *rule, const struct step *step,
                                          int64_t at_ms)
{
    const struct action *action = step->entry->action;
    struct breach breach = {.rule = rule,
                            .job = history_find_job(history, action->advised_for),
                            .machine = action->machine,
                            .from_ms = action->began_ms - GRACE_MS,
                            .at_ms = at_ms};
    const char *verb = strstr(action->line, "baton ");
    breach_tag_value(&breach, "next-is", verb != nullptr ? verb + strlen("baton ") : "other");
    breach_tag_finding(&breach, step->finding);
    const struct job_spec *spec =
        breach.job != NONE ? job_find_spec(&history->jobs[breach.job], at_ms, at_ms) : nullptr;
    if (spec != nullptr) {
        breach_tag_spec(&breach, spec);
        breach_tag_if(&breach, job_has_paused_failure(history, &history->jobs[breach.job], at_ms),
                      "failed-stage-paused");
        breach_tag_declarers(&breach, history);
    }
    return breach;
}

/* Reads the probes after the step until the problem is gone, and reports a step that is advised again although nothing
 * is left to wait for or decide. Other advice is a further step, which is judged when the operator follows it.
 * Returns whether the step was judged: it led to green, to a further step or to a breach. Excuse: further-step. */
static bool step_judge(const struct verdict *verdict, const struct step *step)
{
    const struct history *history = verdict->history;
    const struct action *action = step->entry->action;
    const int job = history_find_job(history, step->finding->name);
    const int64_t news_ms = finding_find_news(history, step->finding, step->probed_ms);
    struct spans pending =
        spans_unite(history->arena, job_find_pending(history, job), job_find_pending(history, action->job));
    spans_add(history->arena, &pending, step->entry->at_ms, step->entry->at_ms + GRACE_MS);
    bool has_led_on = false;
    for (const struct probe *probe = history->probes + probes_search(history, step->entry->at_ms);
         probe < history->probes + history->probe_count && probe->at_ms < news_ms; probe++) {
        const struct finding *left = probe_find_problem(probe, step->finding->name);
        if (left == nullptr) {
            return true;
        }
        if (spans_contain(pending, probe->at_ms)) {
            continue;
        }
        if (strcmp(left->next, step->finding->next) != 0) {
            has_led_on = true;
            continue;
        }
        if (finding_awaits_job(history, left, probe) || finding_shows_hold(history, left, probe->at_ms) ||
            (action->verb == VERB_READ && finding_awaits_host(history, left, probe->at_ms))) {
            continue;
        }
        const struct span period = {step->entry->at_ms, probe->at_ms};
        if (job != NONE && (job_find_spec(&history->jobs[job], period.from_ms, period.to_ms) == nullptr ||
                            job_is_crowded_out(history, job, period))) {
            return false; /* Excuse: unsettled-step. */
        }
        if (job != NONE && action->verb != VERB_READ &&
            job_gave_up_reboot(history, &history->jobs[job], (struct span){action->began_ms, probe->at_ms})) {
            return false;
        }
        struct breach breach = breach_make_for_step(history, "5.advice-leads-nowhere", step, probe->at_ms);
        breach_tag(&breach, has_led_on ? "circle" : "unchanged");
        verdict_report(verdict, &breach, "After \"%s\", status advises the same again, because %s is %s: %s",
                       action->line, left->name, left->state, left->cause);
        return true;
    }
    return has_led_on;
}

/* Excuse: overtaken. */
static void advice_judge_action(const struct verdict *verdict, const struct journal_entry *entry,
                                struct judge_counts *counts)
{
    const struct history *history = verdict->history;
    const struct action *action = entry->action;
    size_t next = probes_search(history, action->began_ms + 1);
    const struct finding *finding =
        next > 0 ? probe_find_problem(&history->probes[next - 1], action->advised_for) : nullptr;
    if (finding == nullptr || next == history->probe_count || strcmp(finding->next, action->line) != 0) {
        return;
    }
    const struct step step = {entry, finding, history->probes[next - 1].at_ms};
    const struct finding *left = probe_find_problem(&history->probes[next], finding->name);
    const bool is_change = action->verb != VERB_READ;
    bool is_judged = false;
    if (action->exit_code == 0 || !is_change) {
        is_judged = step_judge(verdict, &step);
    } else if (left != nullptr && strcmp(left->next, finding->next) == 0) {
        struct breach breach = breach_make_for_step(history, "5.advice-fails", &step, entry->at_ms);
        verdict_report(verdict, &breach, "\"%s\" exits with %d: %s", action->line, action->exit_code, action->output);
        is_judged = true;
    }
    counts->followed_advice++;
    counts->judged_advice += is_judged;
}

/* ---- `resume --halt` ---- */

static void resume_judge_warning(const struct verdict *verdict, const struct journal_entry *entry)
{
    const struct history *history = verdict->history;
    const struct action *action = entry->action;
    const struct job *job = &history->jobs[action->job];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        const struct run *run = grant->run;
        if (grant->spec == nullptr || run->granted_ms > action->began_ms || run->lock_end != LOCK_EXPIRED ||
            run->unlocked_ms < entry->at_ms + EDGE_MS || !action_covers_host(history, action, grant->host)) {
            continue;
        }
        const char *host = verdict_name_host(verdict, grant->host);
        if (spans_contain(history->hosts[grant->host].away.surely, action->began_ms) &&
            spans_contain(job->members[grant->host].failed.surely, run->unlocked_ms + 1) &&
            !(text_has_name(action->output, host) && strstr(action->output, "lock") != nullptr)) {
            struct breach breach = breach_make_for_grant("5.coming-halt-not-named", grant, run->granted_ms);
            breach.at_ms = run->unlocked_ms;
            verdict_report(verdict, &breach, "\"%s\" did not say that the lock of %s would halt the job later.",
                           action->line, host);
        }
    }
}

/* ---- the calm period ---- */

/* Reports a problem that lasts from `from_ms` to the end of the journal. By then, the operator has repaired every fault
 * and followed all advice for hours. Excuse: red-for-a-while. */
static void calm_judge_finding(const struct verdict *verdict, const struct finding *finding, int64_t from_ms)
{
    const struct history *history = verdict->history;
    for (size_t i = probes_search(history, from_ms); i < history->probe_count; i++) {
        if (probe_find_problem(&history->probes[i], finding->name) == nullptr) {
            return;
        }
    }
    struct breach breach = {.rule = "5.red-after-calm",
                            .job = history_find_job(history, finding->name),
                            .machine = NONE,
                            .from_ms = history->calm_ms,
                            .at_ms = history->journal->end_ms};
    if (breach.job != NONE && job_is_crowded_out(history, breach.job, (struct span){from_ms, breach.at_ms})) {
        return;
    }
    bool only_reads =
        strstr(finding->next, "baton trigger") == nullptr && strstr(finding->next, "baton resume") == nullptr;
    if (finding_awaits_job(history, finding, &history->probes[history->probe_count - 1]) ||
        (breach.job != NONE && finding->next[0] != '\0' && only_reads &&
         finding_awaits_host(history, finding, breach.at_ms))) {
        return;
    }
    breach_tag(&breach, finding->kind);
    breach_tag_finding(&breach, finding);
    verdict_report(verdict, &breach, "After the calm, %s is still %s: %s Next: %s", finding->name, finding->state,
                   finding->cause, finding->next);
}

static void calm_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    int64_t from_ms = time_add(history->calm_ms, RECOVERY_MS);
    if (probes_search(history, from_ms) < history->probe_count) {
        const struct status *last = history->probes[history->probe_count - 1].status;
        for (size_t i = 0; i < last->finding_count; i++) {
            calm_judge_finding(verdict, &last->findings[i], from_ms);
        }
    }
}

void advice_judge(const struct verdict *verdict, struct judge_counts *counts)
{
    calm_judge(verdict);
    const struct journal *journal = verdict->history->journal;
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if (entry->kind == ENTRY_ACTION && entry->action->is_advice) {
            advice_judge_action(verdict, entry, counts);
        }
        if (entry_find_action(entry, VERB_RESUME_HALT) != nullptr) {
            resume_judge_warning(verdict, entry);
        }
    }
}
