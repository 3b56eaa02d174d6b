#include "chances.h"

#include "parents.h"

/* Returns when the newest rerun of this turn of a planned firing is under way or has failed. */
static struct spans turn_find_reopened(const struct history *history, const struct firing *firing, int index)
{
    const struct job *job = &history->jobs[firing->job];
    struct spans reopened = {0};
    for (const struct firing *rerun = firing + 1; rerun < job->firings + job->firing_count; rerun++) {
        const struct turn *turn = &rerun->turns[index];
        if (rerun->rerun_ms != 0 && rerun->rerun_ms == firing->id.planned_ms && turn->attempts > 0) {
            reopened = spans_unite(history->arena, reopened, spans_make(history->arena, turn->granted_ms, NEVER));
            reopened = spans_subtract(history->arena, reopened, spans_make(history->arena, turn->recorded_ms, NEVER));
        }
    }
    return reopened;
}

/* Returns when the child's parents have succeeded, and no rerun has taken that back. Excuse: parent-fails-anew. */
static struct spans parents_find_lasting_success(const struct history *history, const struct firing *child)
{
    struct spans success = parents_find_success(history, child);
    for (int i = 0; i < child->spec->parent_count; i++) {
        const struct firing *firing = parent_find_firing(history, child->spec->parents[i], child);
        for (int turn = 0; firing != nullptr && turn < MACHINES_MAX; turn++) {
            success = spans_subtract(history->arena, success, turn_find_reopened(history, firing, turn));
        }
    }
    return success;
}

bool turn_has_machine(const struct history *history, const struct firing *firing, int turn, int machine)
{
    int host = history->machines[machine].host;
    return firing_find_turn(firing, host) == turn &&
           spans_touch(history->jobs[firing->job].members[host].listed.possibly, firing->due_ms, firing->closes_ms);
}

/* Excuse: held-back. */
struct spans firing_find_free(const struct history *history, const struct firing *firing, int machine, unsigned holds)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[firing->job];
    int64_t until_ms = time_min(firing_find_last_start(firing), firing->settled_until_ms);
    struct spans chances = spans_make(arena, firing->due_ms, until_ms);
    struct spans retrying = member_find_retries(history, firing, history->machines[machine].host).surely;
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        if ((holds & HOLD_BIT(hold)) != 0 && hold != HOLD_STAGE) {
            chances = spans_subtract(arena, chances, job->holds[machine][hold]);
        }
    }
    if ((holds & HOLD_BIT(HOLD_STAGE)) != 0 && firing->target == NONE) {
        struct spans held = firing->is_for_remaining ? firing->stage_holds[machine] : job->holds[machine][HOLD_STAGE];
        chances = spans_subtract(arena, chances, spans_subtract(arena, held, retrying));
    }
    if (firing->spec->parent_count == 0 || chances.count == 0) {
        return chances;
    }
    /* A failed host's retry need not wait for parents: it depends on the same parent firings as the failed run, and
     * those had succeeded. */
    return spans_intersect(arena, chances, spans_unite(arena, parents_find_lasting_success(history, firing), retrying));
}

int64_t holds_find_first(const struct spans all[HOLD_COUNT], unsigned holds, int64_t from_ms)
{
    int64_t first_ms = NEVER;
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        if ((holds & HOLD_BIT(hold)) != 0) {
            first_ms = time_min(first_ms, spans_find_next(all[hold], from_ms));
        }
    }
    return first_ms;
}

/* Returns the obstacles at which a host may give the firing up instead of waiting, according to the agent's manual.
 * Excuse: may-not-wait, no-window. */
static unsigned firing_find_final_holds(const struct firing *firing)
{
    unsigned holds = HOLD_BIT(HOLD_SKIP) | HOLD_BIT(HOLD_CLOCK);
    if (spec_waits_for_window(firing->spec)) {
        return holds;
    }
    if (firing->id.trigger == 0 && firing->spec->stage_key == STAGE_KEY_NONE) {
        holds |= HOLD_BIT(HOLD_MIN_HOLD);
    }
    if (firing->spec->is_rolling) {
        return holds;
    }
    holds |= HOLD_BIT(HOLD_NO_PROGRAM) | HOLD_BIT(HOLD_DECLINE);
    if (firing->id.trigger != 0) {
        return holds;
    }
    return holds | HOLD_BIT(HOLD_PAUSE) | HOLD_BIT(HOLD_DRAIN) | HOLD_BIT(HOLD_HALT) | HOLD_BIT(HOLD_OWN_RUN) |
           HOLD_BIT(HOLD_GROUP);
}

/* Excuse: pause-in-outage. */
int64_t turn_find_pause_end(const struct history *history, const struct firing *firing, int turn)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[firing->job];
    const struct spans paused = firing->spec->is_rolling ? job->members[turn].paused.surely : job->paused.surely;
    const int64_t end_ms = spans_find_end(paused, firing->due_ms);
    if (firing->id.trigger != 0 || spans_advance(history->service, firing->due_ms, NOTICE_MS) >= end_ms) {
        return 0;
    }
    struct spans known =
        spans_latch(arena, spans_intersect(arena, paused, history->service), spans_invert(arena, paused));
    return spans_contain(known, firing->due_ms) ? end_ms : 0;
}

bool turn_is_skipped_by_pause(const struct history *history, const struct firing *firing, int turn)
{
    const struct job_spec *spec = firing->spec;
    int64_t awaited_ms = spec_waits_for_window(spec) ? firing->closes_ms : firing->due_ms + spec_find_on_time(spec);
    return turn_find_pause_end(history, firing, turn) >= awaited_ms;
}

/* Whether some host surely asked for the firing when it came due. */
static bool firing_was_requested(const struct history *history, const struct firing *firing)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        int64_t until_ms =
            holds_find_first(history->jobs[firing->job].holds[i], HOLDS_UNHEARD, firing->due_ms - EDGE_MS);
        if (until_ms > firing->due_ms + firing->spec->jitter_ms + NOTICE_MS) {
            return true;
        }
    }
    return false;
}

/* Excuse: skipped-elsewhere. */
static bool firing_may_be_skipped(const struct history *history, const struct firing *firing)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (spans_touch(history->jobs[firing->job].holds[i][HOLD_SKIP], firing->due_ms - EDGE_MS, firing->closes_ms)) {
            return true;
        }
    }
    return false;
}

bool firing_is_due_in_outage(const struct history *history, const struct firing *firing)
{
    return !spans_touch(history->service, firing->due_ms - EDGE_MS, firing->due_ms + spec_find_on_time(firing->spec));
}

/* Returns until when an agent that starts or thaws late must still run the firing. After that, `misfire: skip` drops
 * it. Excuse: misfire-skip. */
static int64_t firing_find_catch_up(const struct history *history, const struct firing *firing)
{
    const struct job_spec *spec = firing->spec;
    bool was_waiting =
        firing_was_requested(history, firing) || (!spec->is_rolling && turn_find_pause_end(history, firing, 0) != 0);
    if (firing->id.trigger != 0 || spec->period_ms == 0 ||
        (spec_waits_for_window(spec) && was_waiting && !firing_may_be_skipped(history, firing))) {
        return NEVER;
    }
    bool is_caught_up = spec->is_rolling || spec->runs_misfire || firing_is_due_in_outage(history, firing);
    return is_caught_up ? firing->due_ms + spec->period_ms : 0;
}

/* Without a window, a firing that comes due during a drain or reboot waits for an hour at most. Returns the end of that
 * wait, or NEVER if the limit doesn't apply or `hold` ends sooner. Excuse: no-window. */
static int64_t firing_find_wait_limit(const struct firing *firing, struct spans hold)
{
    int64_t began_ms = spans_find_next(hold, firing->due_ms - EDGE_MS);
    int64_t limit_ms = firing->due_ms + HOUR_MS - NOTICE_MS;
    bool applies =
        !spec_waits_for_window(firing->spec) && firing->id.trigger == 0 && began_ms <= firing->due_ms + NOTICE_MS;
    return applies && spans_find_end(hold, began_ms) >= limit_ms ? limit_ms : NEVER;
}

/* Returns when a machine of the host first possibly skips its turn in the round. Clones share one turn, so either can
 * skip it. Excuse: left-out. */
static int64_t round_find_skip(const struct history *history, const struct firing *firing, int host)
{
    struct arena *arena = history->arena;
    int64_t skipped_ms = NEVER;
    for (int i = 0; i < history->journal->machine_count && firing->spec->is_rolling; i++) {
        if (history->machines[i].host == host) {
            const struct spans *holds = history->jobs[firing->job].holds[i];
            struct spans skipping = spans_subtract(arena, holds[HOLD_SKIP], holds[HOLD_AGENT_AWAY]);
            skipped_ms = time_min(skipped_ms, spans_find_next(skipping, firing->due_ms - EDGE_MS));
        }
    }
    return skipped_ms;
}

/* Excuse: no-window. */
int64_t firing_find_patience(const struct history *history, const struct firing *firing, int machine)
{
    const struct job *job = &history->jobs[firing->job];
    const struct spans *holds = job->holds[machine];
    const struct job_spec *spec = firing->spec;
    int64_t from_ms = firing->due_ms - EDGE_MS;
    if (!spec_waits_for_window(spec) && firing->id.trigger == 0 &&
        spans_touch(holds[HOLD_PAUSE], from_ms, firing->due_ms + spec->jitter_ms + NOTICE_MS)) {
        return 0; /* a host waits out a pause only if the pause began while it was already waiting */
    }
    int64_t listed_until_ms = spans_find_end(job->members[history->machines[machine].host].listed.surely, from_ms);
    struct spans away = spans_subtract(history->arena, holds[HOLD_AGENT_AWAY], history->machines[machine].restarting);
    int64_t awake_until_ms = time_min(spans_find_next(away, from_ms), spans_find_next(holds[HOLD_FROZEN], from_ms));
    int64_t until_ms = time_min(listed_until_ms, time_max(awake_until_ms, firing_find_catch_up(history, firing)));
    until_ms = time_min(until_ms, firing_find_wait_limit(firing, holds[HOLD_DRAIN]));
    until_ms = time_min(until_ms, firing_find_wait_limit(firing, holds[HOLD_OWN_REBOOT]));
    until_ms = time_min(until_ms, round_find_skip(history, firing, history->machines[machine].host));
    return time_min(until_ms, holds_find_first(holds, firing_find_final_holds(firing), from_ms));
}

int64_t machine_find_chance(const struct history *history, const struct firing *firing, int machine, int64_t from_ms)
{
    int64_t needed_ms = GRACE_MS + firing->spec->jitter_ms;
    struct spans chances = firing_find_free(history, firing, machine, HOLDS_ALL);
    return spans_find_next(spans_delay(history->arena, chances, needed_ms), time_add(from_ms, needed_ms));
}

struct chance turn_find_chance(const struct history *history, const struct firing *firing, int turn, bool must_wait)
{
    struct chance chance = {NEVER, NONE};
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (!turn_has_machine(history, firing, turn, i)) {
            continue;
        }
        int64_t at_ms = machine_find_chance(history, firing, i, firing->due_ms);
        if (at_ms < chance.at_ms && (!must_wait || at_ms < firing_find_patience(history, firing, i))) {
            chance = (struct chance){at_ms, i};
        }
    }
    return chance;
}

/* When the machine still waits for the firing, the estimate fits, and none of `holds` applies. */
static struct spans machine_find_waiting(const struct history *history, const struct firing *firing, int machine,
                                         unsigned holds)
{
    int64_t until_ms = time_min(firing_find_last_start(firing), firing_find_patience(history, firing, machine));
    struct spans waiting = spans_make(history->arena, firing->due_ms, until_ms);
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        if ((holds & HOLD_BIT(hold)) != 0) {
            waiting = spans_subtract(history->arena, waiting, history->jobs[firing->job].holds[machine][hold]);
        }
    }
    return waiting;
}

static bool machine_is_left_out_by(const struct history *history, const struct firing *firing, int machine,
                                   enum hold hold, int64_t at_ms)
{
    struct arena *arena = history->arena;
    const struct spans *holds = history->jobs[firing->job].holds[machine];
    struct spans open = spans_make(arena, firing->due_ms - EDGE_MS, time_min(at_ms, firing->closes_ms) + EDGE_MS);
    struct spans held = spans_intersect(arena, open, holds[hold]);
    /* With a fast clock, a host meets a skip or a pause before the firing is due. Excuse: wrong-clock. */
    if (hold != HOLD_DRAIN && spans_contain(holds[HOLD_CLOCK], firing->due_ms) && spans_touch(holds[hold], 0, at_ms)) {
        return true;
    }
    if (hold == HOLD_SKIP) { /* only a running agent runs skip_if */
        return spans_subtract(arena, held, holds[HOLD_AGENT_AWAY]).count > 0;
    }
    if (held.count == 0) {
        return spans_contain(holds[hold], at_ms);
    }
    unsigned mute = HOLDS_UNHEARD | HOLD_BIT(HOLD_OWN_RUN) | HOLD_BIT(HOLD_LIMIT) | HOLD_BIT(HOLD_OWN_REBOOT);
    struct spans asked = spans_delay(arena, machine_find_waiting(history, firing, machine, mute), GRACE_MS);
    return spans_contain(holds[hold], at_ms) || !spans_touch(asked, held.items[held.count - 1].to_ms + GRACE_MS, at_ms);
}

bool turn_is_left_out_by(const struct history *history, const struct firing *firing, int turn, enum hold hold,
                         int64_t at_ms)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (turn_has_machine(history, firing, turn, i) && machine_is_left_out_by(history, firing, i, hold, at_ms)) {
            return true;
        }
    }
    return false;
}

bool turn_is_left_out(const struct history *history, const struct firing *firing, int turn, int64_t at_ms)
{
    return turn_is_left_out_by(history, firing, turn, HOLD_PAUSE, at_ms) ||
           turn_is_left_out_by(history, firing, turn, HOLD_DRAIN, at_ms) ||
           turn_is_left_out_by(history, firing, turn, HOLD_SKIP, at_ms);
}

/* Returns when, within the period, a run keeps a machine from starting the job or one of its ancestors. `machine` may
 * be NONE, for any machine. */
static struct spans job_find_busy(const struct history *history, int index, int machine, struct span period)
{
    struct arena *arena = history->arena;
    const struct job *job = &history->jobs[index];
    struct spans within = spans_make(arena, period.from_ms, period.to_ms);
    struct spans busy = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        for (int hold = 0; hold < HOLD_COUNT && (machine == NONE || machine == i); hold++) {
            if ((HOLDS_BUSY & HOLD_BIT(hold)) != 0) {
                busy = spans_unite(arena, busy, spans_intersect(arena, within, job->holds[i][hold]));
            }
        }
    }
    for (size_t i = 0; i < job->grant_count && machine == NONE; i++) { /* `holds` lacks the runs that may overlap */
        const struct run *run = job->grants[i]->run;
        spans_add(arena, &busy, time_max(run->granted_ms, period.from_ms), time_min(run->unlocked_ms, period.to_ms));
    }
    for (int i = 0; job->version_count > 0 && i < job->versions[0].spec->parent_count; i++) {
        busy = spans_unite(arena, busy, job_find_busy(history, job->versions[0].spec->parents[i], NONE, period));
    }
    return busy;
}

struct spans turn_find_queued(const struct history *history, const struct firing *firing, int turn, int64_t until_ms)
{
    struct spans queued = {0};
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (turn_has_machine(history, firing, turn, i)) {
            const struct span waiting = {firing->due_ms, time_min(until_ms, firing_find_patience(history, firing, i))};
            queued = spans_unite(history->arena, queued, job_find_busy(history, firing->job, i, waiting));
        }
    }
    return queued;
}

bool turn_is_crowded_out(const struct history *history, const struct firing *firing, int turn)
{
    struct arena *arena = history->arena;
    const struct span window = {firing->due_ms, firing->closes_ms};
    bool is_busy = false;
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (!turn_has_machine(history, firing, turn, i) ||
            !spans_touch(history->machines[i].active, firing->due_ms, firing->closes_ms)) {
            continue;
        }
        int awaited = history->jobs[firing->job].has_stages ? NONE : i;
        struct spans busy = job_find_busy(history, firing->job, awaited, window);
        struct spans waiting = machine_find_waiting(history, firing, i, HOLDS_UNHEARD);
        if (spans_delay(arena, spans_subtract(arena, waiting, busy), GRACE_MS + firing->spec->jitter_ms).count > 0) {
            return false;
        }
        is_busy |= busy.count > 0;
    }
    return is_busy;
}
