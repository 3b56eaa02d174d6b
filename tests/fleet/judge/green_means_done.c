/* Promise 5. Within 2 minutes of a job being halted or overrunning, or of its newest due firing failing or being lost, status
 * exits with 1 and names the true cause, unless that is paused, drained or skipped. The same holds for a retry that is
 * due and does not begin, for a rejected file, for clones, and for alerts that can't be delivered. */
#include <string.h>

#include "causes.h"
#include "chances.h"
#include "messages.h"
#include "parents.h"
#include "verdict.h"

#define UNDELIVERED_MS (5 * MINUTE_MS)

/* Something that status has to show. */
struct problem {
    const char *kind;
    int job;
    int machine;
    struct spans spans;
    /* for a job: the causes that status may give. A job has one line, so a worse problem may replace it */
    unsigned causes;
    const char *keyword;         /* for any other problem: text that its line must contain */
    const struct firing *firing; /* the one that failed or was lost, if any */
};

static bool probe_has_keyword(const struct verdict *verdict, const struct probe *probe, const struct problem *problem)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        const char *host = verdict_name_host(verdict, problem->machine);
        if (strstr(finding->cause, problem->keyword) != nullptr &&
            (problem->machine == NONE || text_has_name(finding->name, host) || text_has_name(finding->cause, host))) {
            return true;
        }
    }
    return false;
}

/* The rule that the probe breaks, or NULL. Excuse: intended, one-problem. */
static const char *probe_find_rule(const struct verdict *verdict, const struct probe *probe,
                                   const struct problem *problem)
{
    const struct finding *finding = problem->job != NONE ? probe->jobs[problem->job] : nullptr;
    if (problem->job != NONE ? !finding_is_problem(finding) : !probe_has_keyword(verdict, probe, problem)) {
        return "5.problem-not-shown";
    }
    bool is_acknowledged =
        problem->job != NONE &&
        spans_touch(verdict->history->jobs[problem->job].acknowledged.possibly, probe->at_ms - NOTICE_MS, probe->at_ms);
    if (probe->status->exit_code != 1 && !is_acknowledged) {
        return "5.wrong-exit-code";
    }
    bool is_named =
        finding == nullptr || (CAUSE_BIT(cause_parse(finding->code)) & (problem->causes | CAUSES_PRESENT)) != 0;
    return is_named ? nullptr : "5.cause-not-named";
}

static void breach_tag_problem_firing(struct breach *breach, const struct history *history, const struct firing *firing)
{
    const struct job *job = &history->jobs[firing->job];
    breach_tag_firing(breach, firing);
    breach_tag_if(breach, parents_were_paused(history, firing), "parent-paused");
    breach_tag_if(breach, spans_touch(job->paused.possibly, firing->due_ms, firing->closes_ms), "paused-in-window");
    for (const struct firing *other = job->firings; other < job->firings + job->firing_count; other++) {
        int64_t recorded_ms = other->turns[firing_find_turn(firing, breach->machine)].recorded_ms;
        if (recorded_ms > firing->due_ms && recorded_ms <= breach->at_ms) {
            breach_tag(breach, other->rerun_ms != 0 ? "older-rerun-succeeded" : "older-firing-succeeded");
        }
    }
}

static void problem_report(const struct verdict *verdict, const struct problem *problem, const struct probe *probe,
                           const char *rule, int64_t since_ms)
{
    const struct history *history = verdict->history;
    struct breach breach = {.rule = rule,
                            .job = problem->job,
                            .machine = problem->machine,
                            .from_ms = problem->firing != nullptr ? problem->firing->due_ms : since_ms - NOTICE_MS,
                            .at_ms = probe->at_ms};
    const struct finding *finding = problem->job != NONE ? probe->jobs[problem->job] : nullptr;
    breach_tag(&breach, problem->kind);
    if (problem->firing != nullptr) {
        breach_tag_problem_firing(&breach, history, problem->firing);
    }
    if (problem->job != NONE) {
        breach_tag_finding(&breach, finding);
    }
    if (problem->job != NONE && problem->machine != NONE) {
        breach_tag_if(&breach, host_is_stopped(history, problem->machine, probe->at_ms), "agent-stopped");
    }
    char since[TIME_BYTES];
    verdict_report(verdict, &breach, "%s has had the problem \"%s\" on %s since %s. Status exits with %d, and says: %s",
                   problem->job != NONE ? verdict_name_job(verdict, problem->job) : "The fleet", problem->kind,
                   verdict_name_host(verdict, problem->machine), journal_format_time(since_ms, since),
                   probe->status->exit_code, finding != nullptr ? finding->cause : "");
}

/* Excuse: just-after-outage. */
static void problem_judge(const struct verdict *verdict, const struct problem *problem)
{
    const struct history *history = verdict->history;
    for (size_t i = 0; i < problem->spans.count; i++) {
        struct span span = problem->spans.items[i];
        size_t end = probes_search(history, time_add(span.to_ms, -EDGE_MS));
        for (size_t k = probes_search(history, span.from_ms + GRACE_MS); k < end; k++) {
            const struct probe *probe = &history->probes[k];
            const char *rule = probe_find_rule(verdict, probe, problem);
            if (rule != nullptr && spans_cover(history->service, probe->at_ms - GRACE_MS, probe->at_ms)) {
                problem_report(verdict, problem, probe, rule, span.from_ms);
                break;
            }
        }
    }
}

/* ---- the newest firing ---- */

/* Returns when this firing stops being the newest: another one comes due, or a one-off run may have made up for it. A
 * rerun of an older firing doesn't count. Excuse: not-newest, made-up, one-off. */
static int64_t turn_find_successor(const struct history *history, const struct firing *firing, int turn)
{
    const struct job *job = &history->jobs[firing->job];
    int64_t until_ms = firing->settled_until_ms;
    for (const struct firing *next = firing + 1; next < job->firings + job->firing_count && next->due_ms < until_ms;
         next++) {
        if (!firing_reruns_older(next, firing) && (next->target == NONE || next->target == turn)) {
            until_ms = next->due_ms;
        }
    }
    /* A host whose clock is ahead can run a later firing before it is due. Excuse: wrong-clock. */
    for (const struct firing *next = firing + 1; next < job->firings + job->firing_count; next++) {
        if (next->turns[turn].granted_ms < next->due_ms - EDGE_MS) {
            until_ms = time_min(until_ms, next->turns[turn].granted_ms);
        }
    }
    /* An older trigger that succeeds makes up for this firing if the firing was due, to the second, when the trigger's
     * successful attempt started. */
    for (const struct firing *older = job->firings; older < firing; older++) {
        const struct turn *stand_in = &older->turns[turn];
        if (older->id.trigger != 0 && older->rerun_ms == 0 && stand_in->succeeded_ms != NEVER &&
            stand_in->success_granted_ms > time_max(firing->due_ms - SECOND_MS, firing->turns[turn].unlocked_ms)) {
            until_ms = time_min(until_ms, stand_in->success_granted_ms);
        }
    }
    for (size_t i = 0; i < job->grant_count && job->grants[i]->run->granted_ms < until_ms; i++) {
        const struct run *run = job->grants[i]->run;
        if (run->is_one_off && run->unlocked_ms > firing->due_ms) {
            until_ms = run->granted_ms;
        }
    }
    return until_ms;
}

/* Returns when it is certain that no host will ask for the firing again. Every host that might ask was connected, and
 * either the job's keys let it give up, or it did not start during 2 minutes in which it could have.
 * Excuse: not-yet-lost, planned-reboot, unheard-host. */
static int64_t turn_find_abandonment(const struct history *history, const struct firing *firing, int turn)
{
    const struct job_spec *spec = firing->spec;
    bool may_wait = spec_waits_for_window(spec) || spec->is_rolling || spec->parent_count > 0 || spec->has_limit ||
                    firing->id.trigger != 0;
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct spans *holds = history->jobs[firing->job].holds[i];
        int64_t asked_ms = firing->due_ms + spec->jitter_ms + EDGE_MS;
        unsigned waits = HOLD_BIT(HOLD_HALT) | HOLD_BIT(HOLD_GROUP) | HOLD_BIT(HOLD_OWN_REBOOT);
        may_wait |= holds_find_first(holds, waits, firing->due_ms) <= asked_ms;
    }
    const int64_t on_time_ms = firing_is_due_in_outage(history, firing)
                                   ? spans_advance(history->service, firing->due_ms, spec_find_on_time(spec))
                                   : firing->due_ms + spec_find_on_time(spec);
    int64_t at_ms = may_wait ? turn_find_chance(history, firing, turn, false).at_ms : on_time_ms;
    if (spec->wait_ms > 0) {
        at_ms = time_max(at_ms, firing->due_ms + spec_find_on_time(spec));
    }
    for (int i = 0; i < history->journal->machine_count && at_ms != NEVER; i++) {
        const struct machine *machine = &history->machines[i];
        if (turn_has_machine(history, firing, turn, i) && spans_touch(machine->alive, firing->due_ms, at_ms) &&
            (!spans_cover(machine->connected, at_ms - ON_TIME_MS, at_ms) ||
             spans_touch(machine->mistimed, firing->due_ms, at_ms))) {
            return NEVER;
        }
    }
    return at_ms;
}

/* Whether an earlier run blocks the turn, and a reboot may have delayed the start of that run. Only jobs without a
 * window that are due at least hourly get this excuse. Excuse: delayed-blocker. */
static bool turn_meets_delayed_run(const struct history *history, const struct firing *firing, int turn)
{
    const struct job *job = &history->jobs[firing->job];
    const struct job_spec *spec = firing->spec;
    if (firing->id.trigger != 0 || spec->window_ms != 0 || spec->period_ms == 0 || spec->period_ms > HOUR_MS) {
        return false;
    }
    for (size_t i = 0; i < job->grant_count && !spec->allows_overlap; i++) {
        const struct grant *grant = job->grants[i];
        const struct run *run = grant->run;
        if (grant->firing == nullptr || firing_find_turn(firing, grant->host) != turn ||
            run->granted_ms > firing->due_ms || run->unlocked_ms < firing->due_ms) {
            continue;
        }
        int64_t waited_from_ms = time_max(grant->firing->due_ms, firing->due_ms - spec->period_ms);
        if (waited_from_ms < run->granted_ms && spans_touch(history->reboots, waited_from_ms, run->granted_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether status need not report the lost turn. A skip excuses the loss. So does a pause, except for an `@at` job, and
 * in a rolling job the drain of that host. Excuse: intended, one-skip. */
static bool turn_is_excused(const struct history *history, const struct firing *firing, int turn, int64_t lost_ms)
{
    bool is_at = firing->spec->period_ms == 0 && firing->id.trigger == 0;
    return turn_is_left_out_by(history, firing, turn, HOLD_SKIP, lost_ms) ||
           (!is_at && turn_is_left_out_by(history, firing, turn, HOLD_PAUSE, lost_ms)) ||
           (firing->spec->is_rolling && turn_is_left_out_by(history, firing, turn, HOLD_DRAIN, lost_ms)) ||
           parents_excuse_loss(history, firing) || turn_meets_delayed_run(history, firing, turn);
}

/* Excuse: intended. */
static void turn_judge_problem(const struct verdict *verdict, const struct firing *firing, int turn, const char *kind,
                               struct spans spans)
{
    const struct history *history = verdict->history;
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[firing->job];
    struct problem problem = {
        .kind = kind, .job = firing->job, .machine = NONE, .causes = CAUSES_ALL, .firing = firing};
    problem.spans = spans_subtract(arena, spans, job->paused.possibly);
    if (firing->spec->is_rolling) {
        problem.machine = turn;
        problem.spans =
            spans_intersect(arena, problem.spans,
                            spans_make(arena, 0, spans_find_end(job->members[turn].listed.surely, firing->due_ms)));
        problem.spans = spans_subtract(arena, problem.spans, job->members[turn].paused.possibly);
        problem.spans = spans_subtract(arena, problem.spans, history->hosts[turn].drained.possibly);
    } else if (problem.spans.count > 0) {
        problem.causes = turn_find_causes(history, firing, turn);
    }
    problem_judge(verdict, &problem);
}

/* Returns when a retry is due but has not started: from the end of each retry delay until the next attempt begins.
 * Excuse: planned-reboot. */
static struct spans turn_find_awaited_retries(const struct history *history, const struct firing *firing, int turn)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[firing->job];
    struct spans awaited = {0};
    int attempts = 0;
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        if (grant->firing == firing && firing_find_turn(firing, grant->host) == turn && run_is_attempt(grant->run)) {
            spans_truncate(&awaited, grant->run->granted_ms);
            if (++attempts < firing->spec->attempts) {
                spans_add(arena, &awaited, time_add(grant->run->unlocked_ms, firing->spec->retry_delay_ms), NEVER);
            }
        }
    }
    return awaited.count > 0 ? spans_subtract(arena, awaited, spans_prolong(arena, history->reboots, NOTICE_MS))
                             : awaited;
}

static void turn_judge_retries(const struct verdict *verdict, const struct firing *firing, int index)
{
    const struct history *history = verdict->history;
    const struct turn *turn = &firing->turns[index];
    struct spans awaited = turn_find_awaited_retries(history, firing, index);
    spans_truncate(&awaited, time_min(time_min(turn->recorded_ms, turn->cancelled_ms), firing->closes_ms));
    if (awaited.count > 0) {
        spans_truncate(&awaited, time_min(turn_find_successor(history, firing, index), turn->shared_ms));
        turn_judge_problem(verdict, firing, index, "late-retry", awaited);
    }
}

/* Excuse: override, rerun. */
static void turn_judge_outcome(const struct verdict *verdict, const struct firing *firing, int index)
{
    const struct history *history = verdict->history;
    const struct turn *turn = &firing->turns[index];
    if (!turn->is_owed || firing->rerun_ms != 0) {
        return;
    }
    if (turn->granted_ms < firing->due_ms - ON_TIME_MS) {
        return; /* the firing ran early, so it was not the newest due one. Excuse: wrong-clock. */
    }
    if (turn->attempts > 0 && firing->spec->attempts > 1) {
        turn_judge_retries(verdict, firing, index);
    }
    if (turn->succeeded_ms != NEVER || turn->cancelled_ms != NEVER) {
        return;
    }
    struct arena *arena = history->arena;
    int64_t until_ms = time_min(turn_find_successor(history, firing, index), turn->shared_ms);
    if (turn->attempts > 0) {
        turn_judge_problem(verdict, firing, index, "failed", spans_make(arena, turn_find_end(firing, index), until_ms));
        return;
    }
    if (!turn_is_excused(history, firing, index, firing->closes_ms)) {
        turn_judge_problem(verdict, firing, index, "lost", spans_make(arena, firing->closes_ms, until_ms));
    }
    int64_t abandoned_ms = turn_find_abandonment(history, firing, index);
    if (firing->closes_ms <= time_min(history->journal->end_ms, firing->settled_until_ms) && abandoned_ms != NEVER &&
        !turn_is_excused(history, firing, index, abandoned_ms)) {
        turn_judge_problem(verdict, firing, index, "given-up",
                           spans_make(arena, abandoned_ms, time_min(firing->closes_ms, until_ms)));
    }
}

/* ---- problems of the present state ---- */

/* Excuse: intended. */
static void job_judge_problem(const struct verdict *verdict, int job, int host, const char *kind, struct spans spans)
{
    const struct history *history = verdict->history;
    struct problem problem = {.kind = kind, .job = job, .machine = host, .causes = CAUSES_ALL};
    problem.spans = spans_subtract(history->arena, spans, history->jobs[job].members[host].paused.possibly);
    problem_judge(verdict, &problem);
}

/* Returns the period in which the host is late from its reboot but still has its lock. Excuse: never-returns. */
static struct spans grant_find_lateness(const struct history *history, const struct grant *grant)
{
    const struct run *run = grant->run;
    if (run->rebooted_ms == NEVER) {
        return (struct spans){0};
    }
    int64_t late_ms = spans_advance(history->service, run->rebooted_ms, grant->spec->verify_timeout_ms);
    return spans_make(history->arena, late_ms, time_min(grant->booted_ms, time_min(run->unlocked_ms, run->revoked_ms)));
}

static void job_judge_problems(const struct verdict *verdict, int index)
{
    const struct history *history = verdict->history;
    const struct job *job = &history->jobs[index];
    for (int host = 0; host < history->journal->machine_count; host++) {
        job_judge_problem(verdict, index, host, "halted", job->members[host].failed.surely);
        job_judge_problem(verdict, index, host, "absent", job->members[host].absent.surely);
        job_judge_problem(verdict, index, host, "overdue", member_find_overdue(history, job, host).surely);
    }
    for (size_t i = 0; i < job->grant_count; i++) {
        int host = job->grants[i]->host;
        struct spans overrun = grant_find_overrun(history, job, i).surely;
        struct spans late = grant_find_lateness(history, job->grants[i]);
        if (late.count > 0) {
            job_judge_problem(verdict, index, host, "unreturned",
                              spans_subtract(history->arena, late, history->hosts[host].drained.possibly));
        }
        if (overrun.count > 0) {
            job_judge_problem(verdict, index, host, "overrun",
                              spans_subtract(history->arena, overrun, history->hosts[host].drained.possibly));
        }
    }
    for (size_t i = 0; i < job->firing_count; i++) {
        for (int turn = 0; turn < MACHINES_MAX; turn++) {
            turn_judge_outcome(verdict, &job->firings[i], turn);
        }
    }
}

/* Excuse: rebooting, clone-report. */
static void machine_judge_problems(const struct verdict *verdict, int index)
{
    struct arena *arena = verdict->history->arena;
    const struct machine *machine = &verdict->history->machines[index];
    const struct host *host = &verdict->history->hosts[machine->host];
    struct spans excused = spans_unite(arena, host->drained.possibly, host->rebooting.possibly);
    struct problem problem = {.kind = "rejected-file", .job = NONE, .machine = index, .keyword = "reject"};
    problem.spans = spans_subtract(arena, spans_intersect(arena, machine->rejecting, machine->connected), excused);
    /* Clones overwrite each other's report of a rejected file. Status shows them as a problem all that time anyway. */
    problem.spans = spans_subtract(arena, problem.spans, host->cloned);
    problem_judge(verdict, &problem);
    problem = (struct problem){.kind = "clone", .job = NONE, .machine = index, .keyword = "share"};
    problem.spans = spans_subtract(arena, verdict->history->hosts[index].cloned, excused);
    problem_judge(verdict, &problem);
}

/* Checks that status reports undelivered alerts. A notifier surely has something to deliver while a job has a problem
 * that no message has reported. */
static void notifier_judge_problems(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    struct arena *arena = history->arena;
    struct spans untold = {0};
    for (int job = 0; job < history->journal->job_count; job++) {
        untold = spans_unite(arena, untold, subject_find_untold(history, (struct subject){.job = job, .host = NONE}));
    }
    struct spans trying = spans_intersect(arena, spans_intersect(arena, untold, history->notifying), history->service);
    struct problem problem = {.kind = "undelivered", .job = NONE, .machine = NONE, .keyword = "deliver"};
    problem.spans = spans_delay(arena, spans_intersect(arena, trying, history->refusing), UNDELIVERED_MS + NOTICE_MS);
    problem_judge(verdict, &problem);
}

void green_means_done_judge(const struct verdict *verdict)
{
    for (int job = 0; job < verdict->history->journal->job_count; job++) {
        job_judge_problems(verdict, job);
    }
    for (int machine = 0; machine < verdict->history->journal->machine_count; machine++) {
        machine_judge_problems(verdict, machine);
    }
    notifier_judge_problems(verdict);
}
