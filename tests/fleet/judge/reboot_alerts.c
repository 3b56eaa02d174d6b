/* Promise 5. A reboot without a fault raises no alert, in status or in a message, unless a window closed meanwhile or a
 * host gave up waiting. */
#include <string.h>

#include "causes.h"
#include "verdict.h"

#define ECHO_MS (5 * MINUTE_MS) /* status may still reflect a reboot or a fault this long after its end */

struct reboots {
    struct spans turns; /* the turns with a reboot, each from the end of its command */
    struct spans faults;
    struct spans outages; /* the outages that delaying a reboot could not have avoided */
};

/* A problem that status or a message reports. */
struct alert {
    const char *source;
    const char *kind;
    const char *name;
    const char *state;
    const char *cause;
    int64_t at_ms;
};

/* ---- faults ---- */

static struct spans machine_find_faults(const struct history *history, int index)
{
    struct arena *arena = history->arena;
    const struct machine *machine = &history->machines[index];
    const struct host *host = &history->hosts[machine->host];
    struct spans away =
        spans_subtract(arena, spans_make(arena, spans_find_next(machine->powered, 0), NEVER), machine->active);
    away = spans_subtract(arena, away, spans_unite(arena, machine->restarting, host->forgotten.surely));
    const struct spans kinds[] = {machine->frozen,    machine->cut_off, machine->mistimed,     machine->rejecting,
                                  machine->run_kills, host->cloned,     host->drained.possibly};
    struct spans faults = machine->host == index ? away : machine->alive;
    for (size_t i = 0; i < _Countof(kinds); i++) {
        faults = spans_unite(arena, faults, kinds[i]);
    }
    return faults;
}

static struct spans node_find_faults(const struct history *history, int node)
{
    int machine = history->journal->node_machines[node];
    struct spans down = history->nodes_down[node];
    return machine != NONE ? spans_subtract(history->arena, down, history->machines[machine].restarting) : down;
}

/* Excuse: fault-near-reboot. */
static struct reboots reboots_find(const struct history *history)
{
    struct arena *arena = history->arena;
    const struct journal *journal = history->journal;
    struct reboots reboots = {.faults = spans_unite(arena, history->refusing, spans_invert(arena, history->notifying))};
    for (const struct run *run = journal->runs; run < journal->runs + journal->run_count; run++) {
        if (run->needs_reboot) {
            spans_add(arena, &reboots.turns, run->ended_ms, run->unlocked_ms);
        }
    }
    for (int i = 0; i < journal->machine_count; i++) {
        reboots.faults = spans_unite(arena, reboots.faults, machine_find_faults(history, i));
        if (machine_is_indispensable(journal, i)) {
            reboots.outages = spans_unite(arena, reboots.outages, history->machines[i].restarting);
        }
    }
    for (int node = 0; node < journal->node_count; node++) {
        reboots.faults = spans_unite(arena, reboots.faults, node_find_faults(history, node));
    }
    return reboots;
}

/* ---- what else explains a job's problem ---- */

/* Whether a turn that never started had an obstacle other than reboots and pauses.
 * Excuse: closed-window, crowded-out. */
static bool miss_is_explained(const struct history *history, const struct firing *firing, int64_t at_ms)
{
    static const enum hold holds[] = {HOLD_HALT,       HOLD_GROUP, HOLD_LIMIT,   HOLD_DECLINE,
                                      HOLD_NO_PROGRAM, HOLD_STAGE, HOLD_MIN_HOLD};
    const struct job *job = &history->jobs[firing->job];
    const struct job_spec *spec = firing->spec;
    int64_t until_ms = time_min(firing->closes_ms, at_ms);
    bool has_window = spec->window_ms > 0 || spec->period_ms == 0 || firing->id.trigger != 0;
    bool is_closed = at_ms + EDGE_MS >= firing_find_last_start(firing);
    bool yields_to_runs =
        !spec->is_rolling || (is_closed && (spec->parallel.amount != PARALLEL_ALL || spec->has_reboot_if));
    bool is_explained = spec->parent_count > 0 || (has_window && is_closed);
    for (int machine = 0; machine < history->journal->machine_count; machine++) {
        for (size_t i = 0; i < _Countof(holds); i++) {
            is_explained |= spans_touch(job->holds[machine][holds[i]], firing->due_ms, until_ms);
        }
        is_explained |= yields_to_runs && spans_touch(job->holds[machine][HOLD_OWN_RUN], firing->due_ms, until_ms);
    }
    return is_explained;
}

/* Whether the firing justifies the alert: a turn has failed, for example by giving up its wait to reboot, or was missed
 * for a reason other than a reboot. Promise 4 judges the failures themselves. Excuse: fault-near-reboot. */
static bool firing_explains_alert(const struct history *history, const struct reboots *reboots,
                                  const struct firing *firing, int64_t at_ms)
{
    for (int i = 0; i < MACHINES_MAX; i++) {
        const struct turn *turn = &firing->turns[i];
        /* A miss is reported when its window closes, even if a later firing has succeeded by then. */
        bool has_just_closed = firing->closes_ms <= at_ms + EDGE_MS && firing->closes_ms >= at_ms - ECHO_MS;
        bool has_recovered =
            job_find_recovery(&history->jobs[firing->job], i, firing->due_ms, turn->unlocked_ms) < at_ms - ECHO_MS;
        if (!turn->is_possible ||
            (turn->attempts == 1 && turn->granted_ms < at_ms - ECHO_MS && turn->recorded_ms <= turn->unlocked_ms) ||
            (has_recovered && !has_just_closed)) {
            continue;
        }
        bool has_failed = turn->attempts > 1 ||
                          (turn->attempts == 1 && turn->unlocked_ms <= at_ms && turn->recorded_ms > turn->unlocked_ms);
        if (has_failed || turn->cancelled_ms != NEVER ||
            spans_touch(reboots->faults, firing->due_ms - NOTICE_MS, at_ms) ||
            (turn->attempts == 0 && miss_is_explained(history, firing, at_ms))) {
            return true;
        }
    }
    return false;
}

/* Whether the job's files have differed since the oldest firing that a new alert can be about. That firing is not
 * always the newest one, because a firing without a window is missed when the next one is due. Excuse: unsettled. */
static bool job_was_unsettled(const struct history *history, const struct job *job, int64_t at_ms)
{
    size_t earlier = job_count_firings(job, at_ms - ECHO_MS);
    int64_t from_ms = earlier > 0 ? job->firings[earlier - 1].due_ms
                                  : spec_find_planned(job->versions[0].spec, history->journal->begin_ms);
    return job_find_spec(job, time_min(from_ms, at_ms - ECHO_MS), at_ms) == nullptr;
}

static bool job_explains_alert(const struct history *history, const struct reboots *reboots, int index, int64_t at_ms)
{
    const struct job *job = &history->jobs[index];
    int64_t from_ms = at_ms - ECHO_MS;
    size_t due = job_count_firings(job, at_ms);
    bool is_explained = due == 0 || job_was_unsettled(history, job, at_ms);
    for (int i = 0; i < history->journal->machine_count; i++) {
        is_explained |= spans_touch(member_find_overdue(history, job, i).possibly, from_ms, at_ms) ||
                        spans_touch(job->members[i].unsound.possibly, from_ms, at_ms);
        for (int condition = 0; condition < CONDITION_COUNT; condition++) {
            is_explained |= spans_touch(history->machines[i].conditions[index][condition], from_ms, at_ms);
        }
    }
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        is_explained |= run->granted_ms <= at_ms && run->ended_ms >= from_ms &&
                        spans_touch(grant_find_overrun(history, job, i).possibly, from_ms, at_ms);
    }
    while (!is_explained && due-- > 0) {
        is_explained = firing_explains_alert(history, reboots, &job->firings[due], at_ms);
    }
    return is_explained;
}

/* ---- alerts ---- */

/* Excuse: planned-outage. */
static void alert_judge(const struct verdict *verdict, const struct reboots *reboots, struct alert alert)
{
    const struct history *history = verdict->history;
    struct breach breach = {.rule = "5.reboot-raises-alert",
                            .job = history_find_job(history, alert.name),
                            .machine = NONE,
                            .from_ms = alert.at_ms - ECHO_MS,
                            .at_ms = alert.at_ms};
    if (!state_is_problem(alert.state) || !spans_touch(reboots->turns, breach.from_ms, breach.at_ms) ||
        spans_touch(reboots->faults, breach.from_ms, breach.at_ms) ||
        (strcmp(alert.kind, "service") == 0 && spans_touch(reboots->outages, breach.from_ms, breach.at_ms)) ||
        (breach.job != NONE && job_explains_alert(history, reboots, breach.job, breach.at_ms))) {
        return;
    }
    breach_tag(&breach, alert.source);
    breach_tag(&breach, alert.kind);
    breach_tag_if(&breach, spans_touch(reboots->outages, breach.from_ms, breach.at_ms), "outage");
    verdict_report(verdict, &breach, "Around a reboot without a fault, the %s says that %s %s is %s: %s", alert.source,
                   alert.kind, alert.name, alert.state, alert.cause);
}

/* A problem counts as an alert only in the first probe that shows it. */
static void probe_judge(const struct verdict *verdict, const struct reboots *reboots, const struct probe *probe)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        if (probe == verdict->history->probes || probe_find_problem(probe - 1, finding->name) == nullptr) {
            alert_judge(
                verdict, reboots,
                (struct alert){"status", finding->kind, finding->name, finding->state, finding->cause, probe->at_ms});
        }
    }
}

void reboot_alerts_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    const struct journal *journal = history->journal;
    const struct reboots reboots = reboots_find(history);
    for (size_t i = 0; i < history->probe_count; i++) {
        probe_judge(verdict, &reboots, &history->probes[i]);
    }
    for (const struct journal_entry *entry = journal->entries; entry < journal->entries + journal->entry_count;
         entry++) {
        for (size_t i = 0; entry->kind == ENTRY_MESSAGE && i < entry->message->change_count; i++) {
            const struct change *change = &entry->message->changes[i];
            alert_judge(
                verdict, &reboots,
                (struct alert){"message", change->type, change->name, change->state, change->reason, entry->at_ms});
        }
    }
}
