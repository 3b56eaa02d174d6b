/* Promise 5, for the advice. Once the fault is repaired, the command after "Next:" clears the problem when run as
 * printed. And `resume --halt` warns if a dead host's lock will halt the job later. */
#include <string.h>

#include "chances.h"
#include "verdict.h"

/* The cause's text is not compared, because it may contain a duration that changes between probes. */
static bool finding_equals(const struct finding *a, const struct finding *b)
{
    return b != NULL && strcmp(a->state, b->state) == 0 && strcmp(a->code, b->code) == 0 &&
           strcmp(a->next, b->next) == 0;
}

/* Whether the trigger command depends on this firing to clear the problem. `trigger --remaining` opens no firing if its
 * hosts are still going to run. It then depends on the newest firing, and on all that are open. */
static bool action_relies_on(const struct action *action, const struct firing *firing, bool is_newest)
{
    return action->trigger != 0 ? firing->id.trigger == action->trigger
                                : is_newest || firing->closes_ms > action->began_ms;
}

/* Whether the advice triggers a parent too, and does not wait for it. */
static bool advice_overtakes_parent(const struct history *history, const struct firing *firing, const char *advice)
{
    for (int i = 0; i < firing->spec->parent_count; i++) {
        const char *command = strstr(advice, history->journal->jobs[firing->spec->parents[i]]);
        const char *wait = command != NULL ? strstr(command, "--wait") : NULL;
        if (command != NULL && (wait == NULL || wait > command + strcspn(command, "&"))) {
            return true;
        }
    }
    return false;
}

/* Whether an advised trigger could not start because other runs filled its window. The judge accepts that, unless the
 * advised commands caused it by starting a parent without waiting for it. Excuse: crowded-out. */
static bool turn_meets_runs(const struct history *history, const struct firing *firing, int turn, const char *advice)
{
    return turn_is_crowded_out(history, firing, turn) && !advice_overtakes_parent(history, firing, advice);
}

/* Whether a host that is away, a pause or a drain has held the job or an ancestor back in this period. Excuse: not-repaired. */
static bool job_is_held_back(const struct history *history, int index, struct span period)
{
    const struct job *job = &history->jobs[index];
    const unsigned holds = HOLDS_UNHEARD | HOLD_BIT(HOLD_PAUSE) | HOLD_BIT(HOLD_DRAIN);
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (spans_touch(job->members[history->machines[i].host].listed.possibly, period.from_ms, period.to_ms) &&
            holds_find_first(job->holds[i], holds, period.from_ms) < period.to_ms) {
            return true;
        }
    }
    for (int i = 0; job->version_count > 0 && i < job->versions[0].spec->parent_count; i++) {
        if (job_is_held_back(history, job->versions[0].spec->parents[i], period)) {
            return true;
        }
    }
    return false;
}

/* Returns when all turns of the triggered firing have ended, or NEVER if a fault or other runs may have kept one from
 * succeeding. Excuse: not-repaired. */
static int64_t firing_find_effect(const struct history *history, const struct firing *firing, const char *advice,
                                  bool *has_run)
{
    int64_t effect_ms = firing->due_ms;
    bool is_held_back = firing->due_ms < history->calm_ms &&
                        job_is_held_back(history, firing->job, (struct span){firing->due_ms, firing->closes_ms});
    for (int i = 0; i < MACHINES_MAX; i++) {
        const struct turn *turn = &firing->turns[i];
        if (turn->is_possible && turn->recorded_ms == NEVER &&
            (turn->attempts > 0 || is_held_back || turn_meets_runs(history, firing, i, advice))) {
            return NEVER;
        }
        if (turn->is_possible) {
            effect_ms = time_max(effect_ms, turn_find_end(firing, i));
            *has_run &= turn->attempts > 0;
        }
    }
    return effect_ms;
}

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

/* Whether a fault or a command has affected the finding's job or host between the entry and `until_ms`, and so may have
 * caused the same problem again. Excuse: not-repaired. */
static bool finding_has_news(const struct history *history, const struct finding *finding,
                             const struct journal_entry *entry, int64_t until_ms)
{
    const struct journal *journal = history->journal;
    const int job = history_find_job(history, finding->name);
    const int host = history_find_host(history, finding->name);
    const bool is_of_cluster = strcmp(finding->kind, "cluster") == 0;
    struct reach reach = {0};
    if (job != NONE) {
        reach_add_job(&reach, history, job, (struct span){entry->at_ms, until_ms});
    } else if (host != NONE) {
        reach.hosts[host] = true;
    }
    for (entry++; entry < journal->entries + journal->entry_count && entry->at_ms <= until_ms; entry++) {
        if (entry_touches(history, entry, &reach) || (is_of_cluster && entry->kind == ENTRY_NODE)) {
            return true;
        }
    }
    return false;
}

/* Whether a fault or a command has affected the finding's job or host between the probe that gave the advice and
 * `entry`, in which the operator follows that advice. */
static bool finding_is_stale(const struct history *history, const struct finding *finding,
                             const struct journal_entry *entry, int64_t probed_ms)
{
    const struct journal_entry *before_probe = entry;
    while (before_probe > history->journal->entries && before_probe->at_ms >= probed_ms) {
        before_probe--;
    }
    return finding_has_news(history, finding, before_probe, entry->at_ms);
}

/* Returns when the command has taken full effect. A run that the command has stopped keeps its lock for a while. */
static int64_t action_find_effect(const struct history *history, const struct journal_entry *entry, const char *advice,
                                  bool *has_run)
{
    const struct action *action = entry->action;
    if (action->verb == VERB_TRIGGER) {
        const struct job *job = &history->jobs[action->job];
        size_t count = job_count_firings(job, action->began_ms);
        int64_t end_ms = 0;
        for (size_t i = 0; i < count; i++) {
            if (action_relies_on(action, &job->firings[i], i + 1 == count)) {
                end_ms = time_max(end_ms, firing_find_effect(history, &job->firings[i], advice, has_run));
            }
        }
        return end_ms != 0 ? end_ms : NEVER;
    }
    int64_t effect_ms = entry->at_ms;
    for (size_t i = 0; action->job != NONE && i < history->jobs[action->job].grant_count; i++) {
        const struct run *run = history->jobs[action->job].grants[i]->run;
        if (run->revoked_ms >= action->began_ms && run->revoked_ms <= entry->at_ms) {
            effect_ms = time_max(effect_ms, run->unlocked_ms);
        }
    }
    return effect_ms;
}

/* Returns when the grant's firing was due. `grant->firing` is NULL while the hosts' files disagree, but the run still
 * has the planned time or the trigger's number. */
static int64_t grant_find_due(const struct history *history, const struct grant *grant)
{
    if (grant->firing != NULL) {
        return grant->firing->due_ms;
    }
    const struct run *run = grant->run;
    for (size_t i = history->journal->entry_count; run->firing.trigger != 0 && i-- > 0;) {
        const struct action *action = entry_find_action(&history->journal->entries[i], VERB_TRIGGER);
        if (action != NULL && action->job == run->job && action->trigger == run->firing.trigger &&
            action->began_ms <= run->granted_ms) {
            return action->began_ms;
        }
    }
    return run->firing.planned_ms != 0 ? time_min(run->firing.planned_ms, run->granted_ms) : run->granted_ms;
}

/* Returns when the runs of all firings that were due by `at_ms` have ended. The repair or the advice may unblock such
 * firings. Excuse: where-to-look. */
static int64_t job_find_backlog_end(const struct history *history, const struct job *job, int64_t at_ms)
{
    int64_t end_ms = at_ms;
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        if (grant_find_due(history, grant) <= at_ms) {
            end_ms = time_max(end_ms, grant->run->unlocked_ms);
        }
    }
    return end_ms;
}

/* Whether a host was still running at the end of the round, while another host had not started. */
static bool round_is_cut_short(const struct firing *firing)
{
    bool is_running = false;
    bool is_waiting = false;
    for (const struct turn *turn = firing->turns; turn < firing->turns + MACHINES_MAX; turn++) {
        is_running |= turn->unlocked_ms > firing->closes_ms;
        is_waiting |= turn->is_possible && turn->attempts == 0;
    }
    return is_running && is_waiting;
}

/* The latest due time of the firings that the advice relies on. Without a `window`, the next firing ends a round that is under way,
 * and the hosts that were waiting run in the new round. Excuse: default-window. */
static int64_t job_find_last_due(const struct job *job, int64_t at_ms)
{
    for (size_t i = 0; i < job_count_firings(job, at_ms); i++) {
        const struct firing *firing = &job->firings[i];
        if (firing->id.trigger == 0 && !spec_has_window(firing->spec) && firing->closes_ms > at_ms &&
            round_is_cut_short(firing)) {
            return firing->closes_ms;
        }
    }
    return at_ms;
}

static struct breach breach_make_for_advice(const struct history *history, const char *rule,
                                            const struct journal_entry *entry, const struct finding *finding)
{
    const struct action *action = entry->action;
    struct breach breach = {.rule = rule,
                            .job = history_find_job(history, action->advised_for),
                            .machine = action->machine,
                            .from_ms = action->began_ms - GRACE_MS,
                            .at_ms = entry->at_ms};
    const char *verb = strstr(finding->next, "baton ");
    breach_tag_value(&breach, "next-is", verb != NULL ? verb + strlen("baton ") : "other");
    breach_tag_if(&breach, action->verb == VERB_READ, "changes-nothing");
    if (action->machine != NONE) {
        const struct host *host = &history->hosts[history->machines[action->machine].host];
        breach_tag_if(&breach, spans_contain(host->forgotten.possibly, entry->at_ms), "host-forgotten");
    }
    breach_tag_finding(&breach, finding);
    const struct job_spec *spec =
        breach.job != NONE ? job_find_spec(&history->jobs[breach.job], entry->at_ms, entry->at_ms) : NULL;
    if (spec != NULL) {
        breach_tag_spec(&breach, spec);
    }
    if (breach.job != NONE) {
        breach_tag_declarers(&breach, history);
    }
    return breach;
}

/* Whether the job is a rolling job whose round needs a host that is away and not drained. */
static bool job_lacks_host(const struct history *history, const struct job *job, int64_t at_ms)
{
    const struct job_spec *spec = job_find_spec(job, at_ms, at_ms);
    for (int host = 0; spec != NULL && spec->is_rolling && host < history->journal->machine_count; host++) {
        if (history->machines[host].host == host && spans_contain(job->members[host].listed.surely, at_ms) &&
            spans_contain(history->hosts[host].away.surely, at_ms) &&
            !spans_contain(history->hosts[host].drained.surely, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether the job `shown` is an ancestor of the job at `index`, and lacks a host. */
static bool job_awaits_host_of_ancestor(const struct history *history, int index, int shown, int64_t at_ms)
{
    const struct job_spec *spec = job_find_spec(&history->jobs[index], at_ms, at_ms);
    for (int i = 0; spec != NULL && i < spec->parent_count; i++) {
        const int parent = spec->parents[i];
        if (parent == shown ? job_lacks_host(history, &history->jobs[parent], at_ms)
                            : job_awaits_host_of_ancestor(history, parent, shown, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether the problem can only end when a missing host returns. Read-only advice relies on that repair, which a retired
 * host never gets. Excuse: where-to-look, clone-gone. */
static bool finding_awaits_host(const struct history *history, const struct finding *finding, int64_t at_ms)
{
    int named = history_find_host(history, strrchr(finding->next, ' ') + 1);
    if (named != NONE) {
        return spans_contain(history->hosts[named].away.surely, at_ms);
    }
    int job = history_find_job(history, finding->name);
    const int shown = history_find_job(history, strrchr(finding->next, ' ') + 1);
    if (job != NONE && job_awaits_host_of_ancestor(history, job, shown, at_ms)) {
        return true;
    }
    const char *member = strrchr(finding->next, '@');
    named = job != NONE && member != NULL ? history_find_host(history, member + 1) : NONE;
    if (named != NONE) { /* true if only a clone that is gone had the job on that host */
        const struct fact *listed = &history->jobs[job].members[named].listed;
        return spans_contain(listed->possibly, at_ms) && !spans_contain(listed->surely, at_ms);
    }
    job = strcmp(finding->state, "no_host") == 0 ? job : NONE;
    for (int host = 0; job != NONE && host < history->journal->machine_count; host++) {
        if (history->machines[host].host == host &&
            spans_contain(history->jobs[job].members[host].listed.surely, at_ms) &&
            !spans_contain(history->hosts[host].away.surely, at_ms)) {
            return false;
        }
    }
    return job != NONE;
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
        const int host = history_find_host(history, strrchr(finding->next, ' ') + 1);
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

/* Whether `after` is a different problem from `before`: it has other advice, and another cause or another host.
 * Excuse: another-problem. */
static bool finding_is_another(const struct history *history, const struct finding *before, const struct finding *after)
{
    bool differs = strcmp(before->code, after->code) != 0 || strcmp(before->kind, "job") != 0;
    for (int i = 0; i < history->journal->machine_count; i++) {
        const char *host = history->journal->hosts[i];
        differs |= finding_names_host(after, host) && !finding_names_host(before, host);
    }
    return differs && strcmp(before->next, after->next) != 0;
}

/* Whether a run that was under way at the start of the period has failed within it, and halted the job. The advice
 * could not foresee that halt, which may keep the advised trigger from starting. */
static bool job_is_halted_by_earlier_run(const struct job *job, struct span period)
{
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->granted_ms <= period.from_ms && run->unlocked_ms > period.from_ms &&
            run->unlocked_ms <= period.to_ms && job->grants[i]->succeeded_ms == NEVER &&
            spans_contain(job->halted.surely, run->unlocked_ms + EDGE_MS)) {
            return true;
        }
    }
    return false;
}

/* Whether other runs kept the job or an ancestor from starting a turn that was open in this period. Before the period,
 * that turn may have been waiting for the repair, such as a trigger of its parent. Excuse: crowded-out. */
static bool job_is_crowded_out(const struct history *history, int index, struct span period)
{
    const struct job *job = &history->jobs[index];
    for (size_t i = 0; i < job_count_firings(job, period.to_ms); i++) {
        const struct firing *firing = &job->firings[i];
        for (int turn = 0; turn < MACHINES_MAX && firing->closes_ms >= period.from_ms; turn++) {
            if (firing->turns[turn].is_possible && firing->turns[turn].attempts == 0 &&
                (turn_is_crowded_out(history, firing, turn) ||
                 turn_is_crowded_out_since(history, firing, turn, period.from_ms))) {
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

/* Checks that the advice has cleared the problem. `finding` comes from the probe at `probed_ms`. Returns false if the
 * effect can't be judged. */
static bool advice_judge_effect(const struct verdict *verdict, const struct journal_entry *entry,
                                const struct finding *finding, int64_t probed_ms)
{
    const struct history *history = verdict->history;
    const struct action *action = entry->action;
    bool has_run = true;
    int job = history_find_job(history, finding->name);
    int64_t effect_ms = action_find_effect(history, entry, finding->next, &has_run);
    if (job != NONE) {
        const int64_t last_due_ms = job_find_last_due(&history->jobs[job], entry->at_ms);
        effect_ms = time_max(effect_ms, job_find_backlog_end(history, &history->jobs[job], last_due_ms));
    }
    /* While a run of the job or of an ancestor is waiting or under way, the advice only shows it. That run may have ended
     * by the time the operator follows the advice. Excuse: run-pending. */
    int64_t awaited_ms = 0;
    bool was_pending = false;
    if (action->verb == VERB_READ && action->job != NONE) {
        awaited_ms = job_find_backlog_end(history, &history->jobs[action->job], entry->at_ms);
        was_pending = awaited_ms > entry->at_ms ||
                      job_find_backlog_end(history, &history->jobs[action->job], probed_ms) > probed_ms;
    }
    size_t last = probes_search(history, time_add(time_max(effect_ms, awaited_ms), GRACE_MS));
    if (last == history->probe_count) {
        return false;
    }
    bool has_changed = false; /* checked in every probe, since a later firing can bring the first advice back */
    for (size_t i = probes_search(history, entry->at_ms); i <= last; i++) {
        const struct finding *shown = probe_find_problem(&history->probes[i], finding->name);
        if (shown == NULL) {
            return true;
        }
        has_changed |= strcmp(finding->next, shown->next) != 0;
    }
    if (finding_has_news(history, finding, entry, history->probes[last].at_ms) ||
        finding_shows_hold(history, finding, probed_ms) ||
        (action->verb == VERB_READ && finding_awaits_host(history, finding, history->probes[last].at_ms))) {
        return false;
    }
    const struct finding *left = probe_find_problem(&history->probes[last], finding->name);
    int64_t last_ms = history->probes[last].at_ms;
    bool is_new = strcmp(finding->next, left->next) != 0;
    bool is_pending_again =
        was_pending && has_changed && job_find_backlog_end(history, &history->jobs[action->job], last_ms) > last_ms;
    /* If the operator repaired a fault after reading the status, the old advice is obsolete and is not judged.
     * Excuse: not-repaired. */
    bool has_moved_on =
        is_pending_again || (is_new && (was_pending || finding_is_stale(history, finding, entry, probed_ms)));
    const struct span period = {entry->at_ms, last_ms};
    bool may_have_another = has_run || (job != NONE && job_is_halted_by_earlier_run(&history->jobs[job], period));
    if (has_moved_on || (may_have_another && finding_is_another(history, finding, left)) ||
        (job != NONE && job_is_crowded_out(history, job, period))) {
        return false;
    }
    struct breach breach = breach_make_for_advice(history, "5.advice-does-not-clear", entry, finding);
    breach.at_ms = last_ms;
    breach_tag(&breach, finding_equals(finding, left) ? "unchanged" : "changed");
    if (action->verb == VERB_TRIGGER) {
        breach_tag(&breach, has_run ? "trigger-succeeded" : "trigger-lost");
    }
    verdict_report(verdict, &breach, "After \"%s\", status still says that %s is %s: %s", action->line, left->name,
                   left->state, left->cause);
    return true;
}

/* Whether `command` is the last command of the advice. The effect is judged only after that one. */
static bool advice_ends_with(const struct finding *finding, const char *command)
{
    const char *last = strrchr(finding->next, '&');
    return strcmp(last != NULL ? last + strlen("& ") : finding->next, command) == 0;
}

/* Whether the job has already been triggered since the probe. The operator follows all advice of one probe, and the
 * advice for a parent and for its child may both trigger the parent. */
static bool advice_is_outdated(const struct history *history, const struct journal_entry *entry, int64_t probed_ms)
{
    const int job = entry->action->job;
    for (; entry > history->journal->entries && entry[-1].at_ms >= probed_ms; entry--) {
        const struct action *earlier = entry_find_action(entry - 1, VERB_TRIGGER);
        if (earlier != NULL && earlier->job == job) {
            return true;
        }
    }
    return false;
}

static void advice_judge_action(const struct verdict *verdict, const struct journal_entry *entry,
                                struct judge_counts *counts)
{
    const struct history *history = verdict->history;
    const struct action *action = entry->action;
    size_t next = probes_search(history, action->began_ms + 1);
    const struct finding *finding =
        next > 0 ? probe_find_problem(&history->probes[next - 1], action->advised_for) : NULL;
    if (finding == NULL || next == history->probe_count || !advice_ends_with(finding, action->line)) {
        return; /* an earlier command may have changed the advice */
    }
    counts->followed_advice++;
    if (action->exit_code == 0 || action->verb == VERB_READ) {
        counts->judged_advice += advice_judge_effect(verdict, entry, finding, history->probes[next - 1].at_ms);
    } else if (finding_equals(finding, probe_find_problem(&history->probes[next], finding->name)) &&
               !advice_is_outdated(history, entry, history->probes[next - 1].at_ms)) {
        counts->judged_advice++;
        struct breach breach = breach_make_for_advice(history, "5.advice-fails", entry, finding);
        verdict_report(verdict, &breach, "\"%s\" exits with %d: %s", action->line, action->exit_code, action->output);
    }
}

static void resume_judge_warning(const struct verdict *verdict, const struct journal_entry *entry)
{
    const struct history *history = verdict->history;
    const struct action *action = entry->action;
    const struct job *job = &history->jobs[action->job];
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        const struct run *run = grant->run;
        if (grant->spec == NULL || run->granted_ms > action->began_ms || run->lock_end != LOCK_EXPIRED ||
            run->unlocked_ms < entry->at_ms + EDGE_MS || !action_covers_host(history, action, grant->host)) {
            continue;
        }
        const char *host = verdict_name_host(verdict, grant->host);
        if (spans_contain(history->hosts[grant->host].away.surely, action->began_ms) &&
            spans_contain(job->members[grant->host].failed.surely, run->unlocked_ms + 1) &&
            !(text_has_name(action->output, host) && strstr(action->output, "lock") != NULL)) {
            struct breach breach = breach_make_for_grant("5.coming-halt-not-named", grant, run->granted_ms);
            breach.at_ms = run->unlocked_ms;
            verdict_report(verdict, &breach, "\"%s\" did not say that the lock of %s would halt the job later.",
                           action->line, host);
        }
    }
}

/* Reports a problem that lasts from `from_ms` to the end of the journal. By then, the operator has repaired every fault
 * and followed all advice for hours. */
static void calm_judge_finding(const struct verdict *verdict, const struct finding *finding, int64_t from_ms)
{
    const struct history *history = verdict->history;
    for (size_t i = probes_search(history, from_ms); i < history->probe_count; i++) {
        if (probe_find_problem(&history->probes[i], finding->name) == NULL) {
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
    bool only_reads = strstr(finding->next, "baton trigger") == NULL && strstr(finding->next, "baton resume") == NULL;
    if (breach.job != NONE && finding->next[0] != '\0' && only_reads &&
        finding_awaits_host(history, finding, breach.at_ms)) {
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
        if (entry_find_action(entry, VERB_RESUME_HALT) != NULL) {
            resume_judge_warning(verdict, entry);
        }
    }
}
