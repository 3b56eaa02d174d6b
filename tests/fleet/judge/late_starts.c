/* Promise 1, for firings that are over. A rolling job or one with a `window` starts only inside its window, by the true time. A round
 * that a pause has skipped starts on no host, and a restart starts nothing that the agent had given up or that a pause
 * has skipped. */
#include "chances.h"
#include "verdict.h"

#define EARLY_MS MINUTE_MS

/* How late a firing may start. Excuse: default-window. */
static int64_t spec_find_slack(const struct job_spec *spec, struct firing_id id)
{
    int64_t window_ms = spec_find_window(spec, id);
    return spec_has_window(spec) ? window_ms - spec->estimate_ms - MARGIN_MS : window_ms;
}

/* Returns the latest allowed start, by the most generous definition that may be in use. Returns NEVER if the promise
 * may not apply. Excuse: unsettled. */
static int64_t grant_find_last_start(const struct job *job, const struct grant *grant, int64_t due_ms)
{
    const struct run *run = grant->run;
    int64_t slack_ms = spec_find_slack(grant->spec, run->firing);
    for (const struct version *version = job->versions; version < job->versions + job->version_count; version++) {
        if (!spans_touch(version->claimed, time_min(due_ms, run->granted_ms), run->granted_ms)) {
            continue;
        }
        if (!version->spec->is_rolling && !spec_has_window(version->spec)) {
            return NEVER;
        }
        slack_ms = time_max(slack_ms, spec_find_slack(version->spec, run->firing));
    }
    return time_add(due_ms, slack_ms);
}

static void grant_judge_window(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct run *run = grant->run;
    int64_t due_ms = run_find_due(history->journal, run);
    int64_t last_ms = grant_find_last_start(&history->jobs[run->job], grant, due_ms);
    bool is_mistimed = spans_contain(history->machines[run->machine].mistimed, run->granted_ms);
    /* Excuse: no-agreed-clock. */
    if (last_ms == NEVER ||
        (is_mistimed && !spans_cover(history->service, run->granted_ms - NOTICE_MS, run->granted_ms))) {
        return;
    }
    bool is_early = run->granted_ms < due_ms - EARLY_MS - EDGE_MS;
    if (is_early || run->granted_ms > last_ms + SECOND_MS + EDGE_MS) { /* the last start is rounded up to a second */
        struct breach breach =
            breach_make_for_grant("1.start-outside-window", grant, time_min(due_ms, run->granted_ms));
        char due[TIME_BYTES];
        char last[TIME_BYTES];
        breach_tag(&breach, is_early ? "early" : "late");
        breach_tag_if(&breach, is_mistimed, "clock");
        breach_tag_if(&breach, run->firing.trigger != 0, "triggered");
        verdict_report(verdict, &breach, "%s started on %s for a firing that may start from %s to %s.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                       journal_format_time(due_ms, due), journal_format_time(last_ms, last));
    }
}

static void grant_judge_skipped_round(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    int64_t until_ms = firing->due_ms + spec_find_on_time(firing->spec) + EDGE_MS;
    if (firing->spec->is_rolling && !spec_has_window(firing->spec) && firing->id.trigger == 0 &&
        grant->run->granted_ms > until_ms &&
        spans_cover(history->jobs[firing->job].paused.surely, firing->due_ms, until_ms) &&
        spans_cover(history->service, firing->due_ms, until_ms)) {
        struct breach breach = breach_make_for_grant("1.skipped-round-starts", grant, firing->due_ms);
        breach_tag_firing(&breach, firing);
        breach_tag_faults(&breach, history, breach.machine);
        verdict_report(verdict, &breach, "%s started on %s in a round that a pause had skipped.",
                       verdict_name_job(verdict, breach.job), verdict_name_host(verdict, breach.machine));
    }
}

/* Checks that an agent that starts later doesn't run a firing that a pause has skipped: it has to ask the service. An
 * agent that was running when the firing came due is exempt, since it may not have heard of the pause, as when it was
 * cut off. Excuse: wrong-clock, unheard-host. */
static void grant_judge_skipped_firing(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    const struct machine *machine = &history->machines[run->machine];
    const int64_t from_ms = firing->due_ms - EDGE_MS;
    if (!firing->spec->is_rolling && run->granted_ms == firing->turns[0].granted_ms &&
        turn_is_skipped_by_pause(history, firing, 0) &&
        !spans_touch(machine->alive, from_ms, firing->due_ms + spec_find_on_time(firing->spec) + EDGE_MS) &&
        !spans_touch(machine->mistimed, time_min(from_ms, run->granted_ms), run->granted_ms)) {
        struct breach breach = breach_make_for_grant("1.paused-firing-starts", grant, firing->due_ms);
        breach_tag_firing(&breach, firing);
        breach_tag_faults(&breach, history, breach.machine);
        verdict_report(verdict, &breach,
                       "%s started on %s for a firing that a pause had skipped while that host was off.",
                       verdict_name_job(verdict, breach.job), verdict_name_host(verdict, breach.machine));
    }
}

/* Returns the earliest allowed start of this attempt: the due time, or the end of the previous attempt's retry
 * delay. */
static int64_t grant_find_earliest(const struct job *job, const struct grant *grant)
{
    const struct firing *firing = grant->firing;
    int64_t from_ms = firing->due_ms;
    for (size_t i = 0; job->grants[i] != grant; i++) {
        const struct grant *other = job->grants[i];
        if (other->firing == firing && firing_find_turn(firing, other->host) == firing_find_turn(firing, grant->host)) {
            from_ms = time_max(from_ms, time_add(other->run->unlocked_ms, firing->spec->retry_delay_ms));
        }
    }
    return from_ms;
}

/* Checks that a restart revives no firing. An agent that could have started a firing for 2 minutes, and did not, has
 * given it up. A clock that is set forward again makes the firing come due anew. Excuse: misfire-run, wrong-clock. */
static void grant_judge_restart(const struct verdict *verdict, const struct grant *grant)
{
    const struct history *history = verdict->history;
    const struct firing *firing = grant->firing;
    const struct run *run = grant->run;
    int64_t given_up_ms =
        machine_find_chance(history, firing, run->machine, grant_find_earliest(&history->jobs[run->job], grant));
    if (given_up_ms < run->granted_ms &&
        !spans_cover(history->machines[run->machine].alive, given_up_ms, run->granted_ms) &&
        !spans_touch(history->machines[run->machine].mistimed, run->granted_ms - GRACE_MS, run->granted_ms) &&
        !(firing->spec->runs_misfire && firing->id.trigger == 0)) {
        struct breach breach = breach_make_for_grant("1.restart-revives-firing", grant, firing->due_ms);
        char given_up[TIME_BYTES];
        breach_tag_firing(&breach, firing);
        verdict_report(verdict, &breach,
                       "%s started on %s after a restart, although its agent had given that firing up by %s.",
                       verdict_name_job(verdict, run->job), verdict_name_host(verdict, run->machine),
                       journal_format_time(given_up_ms, given_up));
    }
}

void late_starts_judge(const struct verdict *verdict)
{
    const struct history *history = verdict->history;
    for (const struct grant *grant = history->grants; grant < history->grants + history->journal->run_count; grant++) {
        if (grant->spec == nullptr || grant->run->started_ms == NEVER) {
            continue;
        }
        grant_judge_window(verdict, grant);
        if (grant->firing != nullptr && grant->run->granted_ms < grant->firing->settled_until_ms) {
            grant_judge_skipped_round(verdict, grant);
            grant_judge_skipped_firing(verdict, grant);
            grant_judge_restart(verdict, grant);
        }
    }
}
