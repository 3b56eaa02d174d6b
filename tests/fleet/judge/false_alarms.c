/* Promise 5, for false alarms. The cause that status names is true, and a drained or rebooting host is never shown as a
 * problem. */
#include <string.h>

#include "causes.h"
#include "chances.h"
#include "parents.h"
#include "verdict.h"

/* When each cause is possibly true for a job. */
struct evidence {
    struct spans causes[CAUSE_COUNT];
};

static void evidence_add(struct arena *arena, struct evidence *evidence, unsigned causes, int64_t from_ms,
                         int64_t to_ms)
{
    for (int cause = 0; cause < CAUSE_COUNT; cause++) {
        if ((causes & CAUSE_BIT(cause)) != 0) {
            spans_add(arena, &evidence->causes[cause], from_ms - EDGE_MS, time_add(to_ms, GRACE_MS));
        }
    }
}

/* The service can't know that an agent will return and start a lost firing. So status may rightly report a firing that
 * starts late as missed, for as long as the machine that starts it could not reach the service. Excuse: late-return. */
static void evidence_add_late_start(const struct history *history, struct evidence *evidence, const struct grant *grant)
{
    const struct firing *firing = grant->firing;
    int turn = firing_find_turn(firing, grant->host);
    int64_t granted_ms = grant->run->granted_ms;
    if (grant->run->machine == NONE || granted_ms != firing->turns[turn].granted_ms) {
        return;
    }
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        struct spans unheard = history->jobs[firing->job].holds[grant->run->machine][hold];
        unheard = spans_intersect(history->arena, unheard, spans_make(history->arena, firing->due_ms, granted_ms));
        if ((HOLDS_UNHEARD & HOLD_BIT(hold)) != 0 && unheard.count > 0) {
            int64_t back_ms = unheard.items[unheard.count - 1].to_ms;
            evidence_add(history->arena, evidence, turn_find_miss_causes(history, firing, turn, back_ms),
                         firing->due_ms, back_ms);
        }
    }
}

static void evidence_add_firing(const struct history *history, struct evidence *evidence, const struct firing *firing)
{
    const struct job *job = &history->jobs[firing->job];
    for (int i = 0; i < MACHINES_MAX; i++) {
        const struct turn *turn = &firing->turns[i];
        if (turn->is_possible) {
            int64_t end_ms = time_min(turn_find_end(firing, i), turn->recorded_ms);
            int64_t until_ms = time_min(turn->recorded_ms, job_find_recovery(job, i, firing->due_ms, end_ms));
            bool is_settled = end_ms <= firing->settled_until_ms;
            evidence_add(history->arena, evidence,
                         is_settled ? turn_find_causes(history, firing, i) : CAUSES_ALL & ~CAUSES_PRESENT,
                         time_min(firing->due_ms, turn->granted_ms), until_ms);
        }
    }
}

/* The judge doesn't know a job's firings while its definition is unsettled, or how a one-off run affects the job. Any
 * cause is then accepted until all hosts have succeeded. Excuse: unsettled, one-off. */
static void evidence_add_unknown(const struct history *history, struct evidence *evidence, const struct job *job,
                                 struct span span, unsigned causes)
{
    for (int host = 0; host < history->journal->machine_count; host++) {
        if (spans_touch(job->members[host].listed.possibly, span.from_ms, span.to_ms)) {
            int64_t until_ms = span.to_ms == NEVER ? NEVER : job_find_recovery(job, host, span.to_ms, span.to_ms);
            evidence_add(history->arena, evidence, causes & ~CAUSES_PRESENT, span.from_ms, until_ms);
        }
    }
}

static void evidence_add_hosts(const struct history *history, struct evidence *evidence, int index)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[index];
    struct spans down = {0};
    struct spans served = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        const struct host *host = &history->hosts[i];
        const struct member *member = &job->members[i];
        struct spans involved = member->listed.possibly;
        for (size_t k = 0; k < job->grant_count; k++) {
            const struct run *run = job->grants[k]->run;
            if (job->grants[k]->host == i && !spans_cover(involved, run->granted_ms, time_add(run->unlocked_ms, -1))) {
                involved = spans_unite(arena, involved, spans_make(arena, run->granted_ms, run->unlocked_ms));
            }
        }
        struct spans away = spans_subtract(arena, host->away.possibly, host->rebooting.surely);
        down = spans_unite(arena, down,
                           spans_subtract(arena, spans_intersect(arena, away, involved), host->drained.surely));
        served =
            spans_unite(arena, served,
                        spans_subtract(arena, member->listed.surely, spans_unite(arena, away, host->drained.possibly)));
        struct spans overdue = spans_prolong(arena, member_find_overdue(history, job, i).possibly, GRACE_MS);
        evidence->causes[CAUSE_OVERDUE] = spans_unite(arena, evidence->causes[CAUSE_OVERDUE], overdue);
        struct spans unable = history->machines[i].conditions[index][CONDITION_NO_PROGRAM];
        evidence->causes[CAUSE_COULD_NOT_START] =
            spans_unite(arena, evidence->causes[CAUSE_COULD_NOT_START], spans_prolong(arena, unable, GRACE_MS));
    }
    evidence->causes[CAUSE_HOST_DOWN] = spans_prolong(arena, down, GRACE_MS);
    evidence->causes[CAUSE_NO_HOST] = spans_prolong(arena, spans_invert(arena, served), GRACE_MS);
}

/* Whether the job was triggered, or due by any of its definitions, up to this instant. */
static bool job_may_have_fired(const struct history *history, int index, int64_t until_ms)
{
    const struct journal *journal = history->journal;
    const struct job *job = &history->jobs[index];
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        int64_t claimed_ms = spans_find_next(version->claimed, 0);
        if (claimed_ms < until_ms && spec_find_planned(version->spec, claimed_ms - ON_TIME_MS) <= until_ms) {
            return true;
        }
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct action *trigger = entry_find_action(&journal->entries[i], VERB_TRIGGER);
        if (trigger != nullptr && trigger->job == index && trigger->began_ms <= until_ms) {
            return true;
        }
    }
    return false;
}

static struct evidence job_find_evidence(const struct history *history, int index)
{
    const struct job *job = &history->jobs[index];
    struct evidence evidence = {0};
    for (size_t i = 0; i < job->firing_count; i++) {
        evidence_add_firing(history, &evidence, &job->firings[i]);
    }
    struct spans unsettled = spans_invert(history->arena, job->settled);
    /* Hosts can disagree about the time only while their definitions of the job differ. */
    evidence.causes[CAUSE_DISAGREEMENT] = spans_prolong(history->arena, unsettled, GRACE_MS);
    for (size_t i = 0; i < unsettled.count; i++) {
        /* Every job's definition is unsettled at first. If the job didn't fire in that first period, causes that claim
         * an unrequested firing are false. */
        bool is_quiet = i == 0 && !job_may_have_fired(history, index, unsettled.items[i].to_ms);
        unsigned unrequested = CAUSE_BIT(CAUSE_NOBODY_ASKED) | CAUSE_BIT(CAUSE_SERVICE_DOWN);
        evidence_add_unknown(history, &evidence, job, unsettled.items[i],
                             is_quiet ? CAUSES_ALL & ~unrequested : CAUSES_ALL);
    }
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        struct spans overrun = grant_find_overrun(history, job, i).possibly;
        if (overrun.count > 0) {
            evidence_add(history->arena, &evidence, CAUSE_BIT(CAUSE_OVERRUN), overrun.items[0].from_ms,
                         overrun.items[0].to_ms);
        }
        if (job->grants[i]->firing != nullptr) {
            evidence_add_late_start(history, &evidence, job->grants[i]);
        } else if (run->recorded_success_ms > run->unlocked_ms) {
            evidence_add_unknown(history, &evidence, job, (struct span){run->granted_ms, run->unlocked_ms}, CAUSES_ALL);
        }
    }
    evidence_add_hosts(history, &evidence, index);
    return evidence;
}

static bool finding_blames_drained_host(const struct history *history, const struct finding *finding, int64_t at_ms)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (finding_names_host(finding, history->journal->hosts[i]) &&
            spans_contain(history->hosts[i].drained.surely, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether the firing came due in a pause while no host of its job had an agent. */
static bool firing_is_in_night(const struct history *history, const struct firing *firing)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        int turn = firing_find_turn(firing, history->machines[i].host);
        if (turn_has_machine(history, firing, turn, i) && (spans_contain(history->machines[i].active, firing->due_ms) ||
                                                           turn_find_pause_end(history, firing, turn) == 0)) {
            return false;
        }
    }
    return true;
}

/* Whether the advice is a trigger, although the firing has succeeded wherever it had to run. */
static bool finding_repeats_success(const struct finding *finding, const struct firing *firing, int64_t at_ms)
{
    bool has_success = false;
    for (const struct turn *turn = firing->turns; turn < firing->turns + MACHINES_MAX; turn++) {
        if (turn->recorded_ms <= at_ms) {
            has_success = true;
        } else if (turn->is_owed || turn->granted_ms <= at_ms) {
            return false;
        }
    }
    return has_success && strstr(finding->next, "baton trigger") != nullptr;
}

static void job_report_false_cause(const struct verdict *verdict, int index, const struct probe *probe)
{
    const struct history *history = verdict->history;
    const struct job *job = &history->jobs[index];
    const struct finding *finding = probe->jobs[index];
    size_t due = job_count_firings(job, probe->at_ms);
    struct breach breach = {.rule = "5.false-cause",
                            .job = index,
                            .machine = NONE,
                            .from_ms = due > 1 ? job->firings[due - 2].due_ms : history->journal->begin_ms,
                            .at_ms = probe->at_ms};
    if (due > 0) {
        const struct firing *firing = &job->firings[due - 1];
        breach_tag_spec(&breach, firing->spec);
        breach_tag_if(&breach, firing_is_in_night(history, firing), "maintenance-night");
        breach_tag_if(&breach, parents_have_newcomer(history, firing, probe->at_ms), "parent-has-newcomer");
        breach_tag_if(&breach, finding_repeats_success(finding, firing, probe->at_ms), "repeats-success");
    }
    breach_tag_finding(&breach, finding);
    breach_tag_if(&breach, finding_blames_drained_host(history, finding, probe->at_ms), "blames-drained-host");
    breach_tag_declarers(&breach, history);
    verdict_report(verdict, &breach, "Status says that %s is %s, but the journal has no such cause: %s", finding->name,
                   finding->state, finding->cause);
}

/* Excuse: cause-lingers. */
static void job_judge_causes(const struct verdict *verdict, int index)
{
    const struct history *history = verdict->history;
    struct evidence evidence = job_find_evidence(history, index);
    enum cause reported = CAUSE_COUNT;
    for (size_t i = 0; i < history->probe_count; i++) {
        const struct probe *probe = &history->probes[i];
        enum cause cause = finding_is_problem(probe->jobs[index]) ? cause_parse(probe->jobs[index]->code) : CAUSE_COUNT;
        if (cause == CAUSE_COUNT || spans_contain(evidence.causes[cause], probe->at_ms)) {
            reported = CAUSE_COUNT;
        } else if (cause != reported) {
            job_report_false_cause(verdict, index, probe);
            reported = cause;
        }
    }
}

static void host_judge_findings(const struct verdict *verdict, int index)
{
    const struct history *history = verdict->history;
    const struct host *host = &history->hosts[index];
    bool was_false = false;
    for (size_t i = 0; i < history->probe_count; i++) {
        const struct finding *finding = history->probes[i].hosts[index];
        int64_t at_ms = history->probes[i].at_ms;
        bool is_shown = finding_is_problem(finding);
        bool is_drained = is_shown && spans_cover(host->drained.surely, at_ms - GRACE_MS, at_ms);
        bool is_up = is_shown && strcmp(finding->state, "down") == 0 &&
                     !spans_touch(host->away.possibly, at_ms - GRACE_MS, at_ms);
        bool is_rebooting = is_shown && spans_cover(host->rebooting.surely, at_ms - NOTICE_MS, at_ms);
        if ((is_drained || is_up || is_rebooting) && !was_false) {
            struct breach breach = {.rule = is_drained ? "5.drained-host-is-problem" : "5.false-cause",
                                    .job = NONE,
                                    .machine = index,
                                    .from_ms = at_ms - GRACE_MS,
                                    .at_ms = at_ms};
            breach_tag(&breach, "host");
            breach_tag_if(&breach, is_rebooting, "rebooting");
            breach_tag_finding(&breach, finding);
            verdict_report(verdict, &breach, "Status says that %s is %s, but that host is %s.", finding->name,
                           finding->state,
                           is_drained ? "drained"
                           : is_up    ? "up"
                                      : "rebooting");
        }
        was_false = is_drained || is_up || is_rebooting;
    }
}

void false_alarms_judge(const struct verdict *verdict, struct judge_counts *counts)
{
    const struct history *history = verdict->history;
    for (int job = 0; job < history->journal->job_count; job++) {
        job_judge_causes(verdict, job);
        for (size_t i = 0; i < history->jobs[job].firing_count; i++) {
            counts->night_firings += firing_is_in_night(history, &history->jobs[job].firings[i]);
        }
    }
    for (int host = 0; host < history->journal->machine_count; host++) {
        host_judge_findings(verdict, host);
    }
}
