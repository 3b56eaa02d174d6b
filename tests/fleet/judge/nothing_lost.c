/* Promise 4. A firing that may wait starts if nothing blocks it for 2 minutes, and so does each further attempt. A
 * success is recorded as one. Once faults stop, every job runs again. The host whose last start is oldest goes
 * first. */

#include "chances.h"
#include "parents.h"
#include "verdict.h"

static const char *const hold_names[HOLD_COUNT] = {
    [HOLD_AGENT_AWAY] = "agent", [HOLD_FROZEN] = "thaw",        [HOLD_CUT_OFF] = "network",
    [HOLD_OUTAGE] = "service",   [HOLD_PAUSE] = "pause",        [HOLD_DRAIN] = "drain",
    [HOLD_HALT] = "halt",        [HOLD_OWN_RUN] = "run",        [HOLD_PARALLEL] = "turn",
    [HOLD_GROUP] = "group",      [HOLD_LIMIT] = "limit",        [HOLD_DECLINE] = "only-if",
    [HOLD_SKIP] = "skip-if",     [HOLD_NO_PROGRAM] = "program", [HOLD_OWN_REBOOT] = "own-reboot",
    [HOLD_REBOOT] = "reboot",    [HOLD_STAGE] = "stage",        [HOLD_CLOCK] = "clock",
    [HOLD_MIN_HOLD] = "min-hold"};

/* ---- firings ---- */

static void breach_tag_waits(struct breach *breach, const struct history *history, const struct firing *firing)
{
    const struct job *job = &history->jobs[firing->job];
    bool has_asked_late = false;
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        const struct spans spans = job->holds[breach->machine][hold];
        if (spans_touch(spans, firing->due_ms - EDGE_MS, breach->at_ms)) {
            breach_tag_value(breach, "waited-for", hold_names[hold]);
        }
        has_asked_late |=
            (HOLDS_UNHEARD & HOLD_BIT(hold)) != 0 &&
            spans_touch(spans, firing->due_ms - EDGE_MS, firing->due_ms + firing->spec->jitter_ms + EDGE_MS);
    }
    breach_tag_if(breach, has_asked_late, "asked-late");
    int host = history->machines[breach->machine].host;
    breach_tag_if(breach, spans_contain(member_find_retries(history, firing, host).surely, breach->at_ms), "retry");
    breach_tag_if(breach, firing->is_for_remaining, "remaining");
    breach_tag_if(breach, parents_have_newcomer(history, firing, breach->at_ms), "parent-has-newcomer");
    breach_tag_if(breach, spans_touch(history->hosts[host].cloned, firing->due_ms, breach->at_ms), "clone");
    breach_tag_declarers(breach, history);
}

static void turn_judge_start(const struct verdict *verdict, const struct firing *firing, int index)
{
    const struct history *history = verdict->history;
    const struct turn *turn = &firing->turns[index];
    if (!turn->is_owed || turn->attempts > 0 || turn->cancelled_ms != NEVER ||
        firing->closes_ms > time_min(firing->settled_until_ms, history->journal->end_ms)) {
        return;
    }
    struct chance chance = turn_find_chance(history, firing, index, true);
    if (chance.at_ms >= turn->shared_ms) {
        return;
    }
    struct breach breach = {.rule = "4.firing-not-started",
                            .job = firing->job,
                            .machine = chance.machine,
                            .from_ms = firing->due_ms,
                            .at_ms = chance.at_ms};
    char due[TIME_BYTES];
    char at[TIME_BYTES];
    breach_tag_firing(&breach, firing);
    breach_tag_waits(&breach, history, firing);
    verdict_report(verdict, &breach,
                   "The firing of %s at %s never started, although nothing held %s back in the 2 minutes before %s.",
                   verdict_name_job(verdict, firing->job), journal_format_time(firing->due_ms, due),
                   verdict_name_host(verdict, chance.machine), journal_format_time(chance.at_ms, at));
}

/* Returns until when the machine must wait for the retry. A machine that saw its own attempt fail waits for the next
 * one, even if the job's keys would not make it wait otherwise. */
static int64_t retry_find_patience(const struct history *history, const struct grant *failed, int machine)
{
    const struct run *run = failed->run;
    const struct spans *holds = history->jobs[run->job].holds[machine];
    int64_t patience_ms = firing_find_patience(history, failed->firing, machine);
    if (machine != run->machine) {
        return patience_ms;
    }
    int64_t heard_until_ms = holds_find_first(holds, HOLDS_UNHEARD, run->granted_ms);
    return time_max(patience_ms,
                    time_min(heard_until_ms, holds_find_first(holds, HOLDS_ALL, run->unlocked_ms + EDGE_MS)));
}

/* Excuse: override. */
static void grant_judge_retry(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    if (firing == nullptr || !run_is_attempt(run) || run->unlocked_ms == NEVER ||
        firing->closes_ms > time_min(firing->settled_until_ms, history->journal->end_ms)) {
        return;
    }
    int index = firing_find_turn(firing, grant->host);
    const struct turn *turn = &firing->turns[index];
    if (turn->unlocked_ms != run->unlocked_ms || turn->attempts >= firing->spec->attempts ||
        turn->succeeded_ms != NEVER || turn->cancelled_ms != NEVER || run->revoked_ms != NEVER) {
        return;
    }
    for (int i = 0; i < history->journal->machine_count; i++) {
        int64_t at_ms = machine_find_chance(history, firing, i, run->unlocked_ms + firing->spec->retry_delay_ms);
        if (turn_has_machine(history, firing, index, i) &&
            at_ms < time_min(turn->shared_ms, retry_find_patience(history, grant, i))) {
            struct breach breach = breach_make_for_grant("4.attempt-not-used", grant, firing->due_ms);
            breach.machine = i;
            breach.at_ms = at_ms;
            breach_tag_firing(&breach, firing);
            breach_tag_end(&breach, run);
            breach_tag_faults(&breach, history, i);
            verdict_report(verdict, &breach, "%s got %d of %d attempts, although nothing held %s back for 2 minutes.",
                           verdict_name_job(verdict, run->job), turn->attempts, firing->spec->attempts,
                           verdict_name_host(verdict, i));
            return;
        }
    }
}

/* ---- the order of hosts ---- */

/* Whether only the lack of a slot has kept the host from starting, for 2 minutes or since the round began. The
 * host must also stay free until it has had time to ask. Excuse: asks-late, clone-turn. */
static bool host_is_waiting(const struct history *history, const struct firing *firing, int host, int64_t at_ms)
{
    const struct turn *turn = &firing->turns[host];
    if (!turn->is_owed || turn->granted_ms <= at_ms + NOTICE_MS ||
        time_min(turn->cancelled_ms, turn->shared_ms) <= at_ms || history->hosts[host].cloned.count > 0 ||
        at_ms >= firing_find_patience(history, firing, host)) {
        return false;
    }
    if (firing->id.trigger != 0 && !spans_cover(history->hosts[host].connected, at_ms - NOTICE_MS, at_ms)) {
        return false; /* an agent that is still reconnecting hears of a trigger late */
    }
    unsigned holds = HOLDS_ALL & ~(HOLD_BIT(HOLD_PARALLEL) | HOLD_BIT(HOLD_GROUP) | HOLD_BIT(HOLD_REBOOT));
    int64_t from_ms = time_max(firing->due_ms, at_ms - GRACE_MS - firing->spec->jitter_ms);
    return spans_cover(firing_find_free(history, firing, host, holds), from_ms, time_max(from_ms, at_ms) + EDGE_MS);
}

/* Checks that no waiting host had an older last start than the host of this grant. `starts_ms` has the last start of
 * each host, or 0. */
static void grant_judge_order(const struct verdict *verdict, const struct grant *grant,
                              const int64_t starts_ms[MACHINES_MAX])
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    int64_t at_ms = grant->run->granted_ms;
    if (firing == nullptr || !firing->spec->is_rolling || firing->turns[grant->host].granted_ms != at_ms ||
        at_ms + EDGE_MS < firing->due_ms + firing->spec->jitter_ms ||
        spans_contain(member_find_retries(history, firing, grant->host).possibly, at_ms)) {
        return;
    }
    for (int host = 0; host < history->journal->machine_count; host++) {
        if (starts_ms[host] + EDGE_MS < starts_ms[grant->host] && host_is_waiting(history, firing, host, at_ms)) {
            struct breach breach = breach_make_for_grant("4.oldest-not-first", grant, firing->due_ms);
            breach_tag(&breach, firing->turns[host].attempts > 0 ? "ran-later" : "lost-its-turn");
            verdict_report(verdict, &breach, "%s started on %s, although %s was waiting and had started it longer ago.",
                           verdict_name_job(verdict, firing->job), verdict_name_host(verdict, grant->host),
                           verdict_name_host(verdict, host));
            return;
        }
    }
}

static void job_judge_order(const struct verdict *verdict, const struct job *job)
{
    int64_t starts_ms[MACHINES_MAX] = {0};
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct grant *grant = job->grants[i];
        if (grant->spec != nullptr && grant->spec->is_rolling && run_is_attempt(grant->run)) {
            grant_judge_order(verdict, grant, starts_ms);
            starts_ms[grant->host] = grant->run->granted_ms;
        }
    }
}

/* ---- successes ---- */

/* Excuse: agent-gone. */
static void grant_judge_record(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    if (grant->spec == nullptr || grant->succeeded_ms == NEVER || run->recorded_success_ms != NEVER ||
        run->revoked_ms != NEVER) {
        return;
    }
    const struct machine *machine = &history->machines[run->machine];
    struct spans since = spans_make(history->arena, grant->succeeded_ms,
                                    time_min(grant->succeeded_ms + DAY_MS, history->journal->end_ms));
    struct spans connected = spans_intersect(history->arena, since, machine->connected);
    int64_t due_ms = spans_find_next(spans_delay(history->arena, connected, GRACE_MS), 0);
    if (due_ms == NEVER ||
        !spans_cover(machine->active, run->needs_reboot ? grant->succeeded_ms : run->granted_ms, due_ms)) {
        return;
    }
    struct breach breach = breach_make_for_grant("4.success-not-recorded", grant, run->granted_ms);
    breach.at_ms = due_ms;
    breach_tag_end(&breach, run);
    breach_tag(&breach, spans_cover(machine->connected, grant->succeeded_ms, due_ms) ? "connected" : "disconnected");
    breach_tag_faults(&breach, history, run->machine);
    verdict_report(verdict, &breach,
                   "%s succeeded on %s, whose agent stayed up and reached the service, but no success was recorded.",
                   verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine));
}

/* Returns when the agent can begin to verify the host: at the command's end, or after a reboot when the first agent has
 * started. */
static int64_t grant_find_check_begin(const struct history *history, const struct grant *grant, int64_t ordered_ms)
{
    const struct run *run = grant->run;
    const struct machine *machine = &history->machines[run->machine];
    if (!spans_cover(machine->active, run->granted_ms, ordered_ms)) {
        return NEVER;
    }
    return run->needs_reboot ? spans_find_next(machine->active, grant->booted_ms) : run->ended_ms;
}

/* Checks that a success is recorded if the host is healthy within `verify_timeout`, and has no fault until then.
 * Excuse: agent-gone, closed-window. */
static void grant_judge_check(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    if (grant->spec == nullptr || run->command_end != COMMAND_SUCCEEDED || run->recorded_success_ms != NEVER ||
        run->revoked_ms != NEVER || !(grant->spec->has_verify || run->needs_reboot)) {
        return;
    }
    const struct machine *machine = &history->machines[run->machine];
    int64_t ordered_ms = run->needs_reboot ? grant_find_reboot(history, grant) : run->ended_ms;
    if (run->needs_reboot && ordered_ms > grant_find_reboot_limit(grant) - EDGE_MS) {
        return; /* the turn had given up, although an outage may have kept it from releasing its lock */
    }
    int64_t begin_ms = grant_find_check_begin(history, grant, ordered_ms);
    int64_t late_ms = time_add(ordered_ms, grant->spec->verify_timeout_ms);
    struct spans healthy = spans_make(history->arena, begin_ms, time_min(late_ms, history->journal->end_ms));
    if (grant->spec->has_verify) {
        healthy = spans_subtract(history->arena, healthy, machine->conditions[run->job][CONDITION_UNHEALTHY]);
    }
    int64_t due_ms = spans_find_next(spans_delay(history->arena, healthy, GRACE_MS), 0);
    struct spans serving =
        spans_intersect(history->arena, machine->active, machine_find_listing(history->arena, machine, run->job));
    if (due_ms == NEVER || !spans_cover(serving, begin_ms, due_ms) ||
        !spans_cover(machine->connected, run->needs_reboot ? begin_ms : run->granted_ms, due_ms) ||
        spans_touch(machine->run_kills, run->granted_ms, due_ms)) {
        return;
    }
    struct breach breach = breach_make_for_grant("4.healthy-host-failed", grant, run->granted_ms);
    breach.at_ms = due_ms;
    breach_tag_end(&breach, run);
    breach_tag_faults(&breach, history, run->machine);
    verdict_report(verdict, &breach, "%s was healthy in time after %s, but no success was recorded.",
                   verdict_name_host(verdict, run->machine), verdict_name_job(verdict, run->job));
}

/* Checks that no outage stops the command of a job with `reboot_if` and the default TTL before `verify_timeout` has
 * passed. Excuse: own-limit. */
static void grant_judge_upgrade(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    const struct job_spec *spec = job_find_spec(&history->jobs[run->job], run->granted_ms, run->ended_ms);
    if (spec == nullptr || run->is_one_off || !spec->has_reboot_if || spec->ttl_ms > 0 || spec->max_runtime_ms > 0 ||
        run->command_end != COMMAND_STOPPED || run->revoked_ms != NEVER ||
        run->ended_ms > run->granted_ms + spec->verify_timeout_ms - NOTICE_MS ||
        !spans_cover(history->machines[run->machine].active, run->granted_ms, run->ended_ms)) {
        return;
    }
    struct breach breach = breach_make_for_grant("4.upgrade-stopped", grant, run->granted_ms);
    breach.at_ms = run->ended_ms;
    breach_tag_faults(&breach, history, run->machine);
    verdict_report(verdict, &breach, "%s was stopped on %s before its default TTL could have run out.",
                   verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine));
}

/* ---- the calm period, after the last fault ---- */

/* Whether this firing in the calm period must run, because an agent could serve it. A job's own keys may keep it from
 * ever running: its group or limit may always be taken, or its parent may always outlast its window.
 * Excuse: held-back, crowded-out. */
static bool firing_tests_recovery(const struct history *history, const struct firing *firing)
{
    if (firing->id.trigger != 0 || firing->due_ms < time_add(history->calm_ms, RECOVERY_MS) ||
        firing->closes_ms > time_min(firing->settled_until_ms, history->journal->end_ms) ||
        !parents_had_closed(history, firing) || parents_excuse_loss(history, firing)) {
        return false;
    }
    unsigned holds = HOLD_BIT(HOLD_AGENT_AWAY) | HOLD_BIT(HOLD_DECLINE) | HOLD_BIT(HOLD_SKIP) | HOLD_BIT(HOLD_CLOCK) |
                     HOLD_BIT(HOLD_DRAIN) | HOLD_BIT(HOLD_PAUSE);
    for (int machine = 0; machine < history->journal->machine_count; machine++) {
        int turn = firing_find_turn(firing, history->machines[machine].host);
        if (holds_find_first(history->jobs[firing->job].holds[machine], holds, firing->due_ms) > firing->closes_ms &&
            !turn_is_crowded_out(history, firing, turn)) {
            return true;
        }
    }
    return false;
}

static void job_judge_recovery(const struct verdict *verdict, int index)
{
    const struct history *history = verdict->history;
    const struct job *job = &history->jobs[index];
    for (size_t i = 0; i < job->grant_count; i++) {
        if (job->grants[i]->spec != nullptr && job->grants[i]->run->started_ms != NEVER &&
            job->grants[i]->run->unlocked_ms > history->calm_ms) {
            return;
        }
    }
    for (size_t i = job->firing_count; i-- > 0;) {
        const struct firing *firing = &job->firings[i];
        if (!firing_tests_recovery(history, firing)) {
            continue;
        }
        struct breach breach = {.rule = "4.job-never-runs-again",
                                .job = index,
                                .machine = NONE,
                                .from_ms = history->calm_ms,
                                .at_ms = firing->closes_ms};
        const struct finding *last =
            history->probe_count > 0 ? history->probes[history->probe_count - 1].jobs[index] : nullptr;
        breach_tag_spec(&breach, firing->spec);
        breach_tag_finding(&breach, last);
        breach_tag_if(&breach, parents_were_paused(history, firing), "parent-paused");
        breach_tag_if(&breach, parents_have_newcomer(history, firing, firing->closes_ms), "parent-has-newcomer");
        breach_tag_declarers(&breach, history);
        verdict_report(verdict, &breach, "%s was due after all faults had been repaired, but never ran again.",
                       verdict_name_job(verdict, index));
        return;
    }
}

void nothing_lost_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (int j = 0; j < history->journal->job_count; j++) {
        const struct job *job = &history->jobs[j];
        for (size_t i = 0; i < job->firing_count; i++) {
            for (int turn = 0; turn < MACHINES_MAX; turn++) {
                turn_judge_start(verdict, &job->firings[i], turn);
            }
        }
        job_judge_order(verdict, job);
        job_judge_recovery(verdict, j);
    }
    for (size_t i = 0; i < history->journal->run_count; i++) {
        grant_judge_retry(verdict, &history->grants[i]);
        grant_judge_record(verdict, &history->grants[i]);
        grant_judge_check(verdict, &history->grants[i]);
        grant_judge_upgrade(verdict, &history->grants[i]);
    }
}
