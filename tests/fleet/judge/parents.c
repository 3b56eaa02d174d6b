#include "parents.h"

#include "chances.h"

/* Excuse: parent-in-doubt. */
const struct firing *parent_find_firing(const struct history *history, int parent, const struct firing *child)
{
    const struct job *job = &history->jobs[parent];
    bool is_triggered = child->id.trigger != 0 && child->rerun_ms == 0;
    int64_t instant_ms = child->rerun_ms != 0 ? child->rerun_ms : child->due_ms;
    for (size_t i = job_count_firings(job, instant_ms + (is_triggered ? EDGE_MS : 0)); i-- > 0;) {
        const struct firing *firing = &job->firings[i];
        if (firing->id.trigger != 0 && (!is_triggered || firing->due_ms > instant_ms)) {
            continue;
        }
        bool is_close = is_triggered && firing->id.trigger == 0 && firing->due_ms > instant_ms - EDGE_MS;
        bool is_in_doubt = is_close || firing->rerun_ms != 0 || firing->settled_until_ms <= instant_ms;
        return is_in_doubt ? nullptr : firing;
    }
    return nullptr;
}

/* A rolling parent has succeeded when all its hosts have, apart from drained and paused ones, and at least one has. A
 * trigger may be forced, and then needs its paused hosts too. */
static struct spans firing_find_success(const struct history *history, const struct firing *firing)
{
    struct arena *arena = history->arena;
    struct spans success = spans_make(arena, firing->due_ms, firing->settled_until_ms);
    int64_t first_ms = NEVER;
    for (int i = 0; i < MACHINES_MAX; i++) {
        const struct turn *turn = &firing->turns[i];
        struct spans done = spans_make(arena, time_max(turn->recorded_ms, turn->unlocked_ms), NEVER);
        if (firing->spec->is_rolling && turn->attempts == 0) {
            const struct job *job = &history->jobs[firing->job];
            struct spans paused = spans_subtract(arena, job->members[i].paused.surely, job->paused.possibly);
            done = spans_unite(arena, history->hosts[i].drained.surely,
                               firing->id.trigger == 0 ? paused : (struct spans){0});
        }
        if (turn->is_possible) {
            success = spans_intersect(arena, success, done);
            first_ms = time_min(first_ms, turn->recorded_ms);
        }
    }
    return spans_intersect(arena, success, spans_make(arena, first_ms, NEVER));
}

struct spans parents_find_success(const struct history *history, const struct firing *child)
{
    struct arena *arena = history->arena;
    struct spans success = spans_make(arena, child->due_ms - EDGE_MS, child->closes_ms);
    for (int i = 0; i < child->spec->parent_count; i++) {
        int parent = child->spec->parents[i];
        const struct firing *firing = parent_find_firing(history, parent, child);
        if (firing == nullptr || firing->target != NONE || firing->is_for_remaining ||
            spans_contain(history->jobs[parent].paused.possibly, child->due_ms)) {
            return (struct spans){0};
        }
        success = spans_intersect(arena, success, firing_find_success(history, firing));
    }
    return success;
}

static bool job_has_hold(const struct history *history, int job, enum hold hold, struct span span)
{
    for (int machine = 0; machine < history->journal->machine_count; machine++) {
        if (spans_touch(history->jobs[job].holds[machine][hold], span.from_ms, span.to_ms)) {
            return true;
        }
    }
    return false;
}

static int firing_count_attempts(const struct firing *firing)
{
    int attempts = 0;
    for (int i = 0; i < MACHINES_MAX; i++) {
        attempts += firing->turns[i].attempts;
    }
    return attempts;
}

/* Whether the job has had one definition from the start, and has not fired yet. It then has no skip or pause to pass on
 * to a child. */
static bool job_is_yet_to_fire(const struct history *history, int index, int64_t at_ms)
{
    const struct job *job = &history->jobs[index];
    return job_count_firings(job, at_ms + EDGE_MS) == 0 &&
           job_find_spec(job, history->journal->begin_ms + 2 * GRACE_MS, at_ms) != nullptr;
}

/* Whether a pause of the whole job may have made a host give up its turn, because it doesn't wait for the window. */
static bool round_is_ended_by_pause(const struct history *history, const struct firing *firing, int64_t until_ms)
{
    until_ms = time_min(until_ms, firing->closes_ms);
    if (!spans_touch(history->jobs[firing->job].paused.possibly, firing->due_ms, until_ms)) {
        return false;
    }
    for (int i = 0; i < MACHINES_MAX; i++) {
        if (firing->turns[i].is_possible && firing->turns[i].attempts == 0 &&
            turn_is_left_out_by(history, firing, i, HOLD_PAUSE, until_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether a pause may have made the hosts give up a firing that was still waiting.
 * Excuse: no-window, parent-in-pause. */
static bool firing_is_ended_by_pause(const struct history *history, const struct firing *firing, int64_t until_ms)
{
    if (spec_waits_for_window(firing->spec) || firing->id.trigger != 0) {
        return false;
    }
    if (firing->spec->is_rolling) {
        return round_is_ended_by_pause(history, firing, until_ms);
    }
    if (firing_count_attempts(firing) > 0) {
        return false;
    }
    until_ms = time_min(time_min(until_ms, firing->closes_ms), turn_find_chance(history, firing, 0, false).at_ms);
    return job_has_hold(history, firing->job, HOLD_PAUSE, (struct span){firing->due_ms, until_ms});
}

/* Whether a round has gone on without the hosts that were paused at `at_ms`, and has succeeded on another host in time
 * for `child`. A pause of the whole job stops the round. `firing` may be NULL. */
static bool round_outruns_pause(const struct history *history, const struct firing *firing, const struct firing *child,
                                int64_t at_ms)
{
    if (firing == nullptr || !firing->spec->is_rolling ||
        spans_touch(history->jobs[firing->job].paused.possibly, at_ms - EDGE_MS, at_ms + EDGE_MS)) {
        return false;
    }
    for (int i = 0; i < MACHINES_MAX; i++) {
        if (firing->turns[i].recorded_ms < firing_find_last_start(child) &&
            !turn_is_left_out(history, firing, i, at_ms)) {
            return true;
        }
    }
    return false;
}

/* Whether a host was still waiting out a pause of the firing when it became too late to start the firing or `child`.
 * Excuse: parent-in-pause. */
static bool firing_waits_in_pause(const struct history *history, const struct firing *firing,
                                  const struct firing *child)
{
    int64_t at_ms = time_min(firing_find_last_start(firing), firing_find_last_start(child));
    for (int i = 0; i < history->journal->machine_count; i++) {
        int turn = firing_find_turn(firing, history->machines[i].host);
        if (turn_has_machine(history, firing, turn, i) && firing->turns[turn].granted_ms > at_ms &&
            firing_find_patience(history, firing, i) > at_ms &&
            spans_touch(history->jobs[firing->job].holds[i][HOLD_PAUSE], at_ms - EDGE_MS, at_ms + EDGE_MS)) {
            return !round_outruns_pause(history, firing, child, at_ms);
        }
    }
    return false;
}

/* Whether an ancestor's pause or skip excuses the loss of the child's firing. A pause does so if the child came due
 * during it, or at the same time as an ancestor's firing that the pause has ended or held back for too long. A skip
 * excuses every firing that depends on the skipped one. Excuse: passed-on. */
static bool ancestors_excuse_loss(const struct history *history, const struct firing *child, struct span due)
{
    for (int i = 0; i < child->spec->parent_count; i++) {
        int parent = child->spec->parents[i];
        const struct firing *firing = parent_find_firing(history, parent, child);
        if ((job_has_hold(history, parent, HOLD_PAUSE, due) &&
             !round_outruns_pause(history, firing, child, due.from_ms)) ||
            (firing == nullptr && !job_is_yet_to_fire(history, parent, due.to_ms))) {
            return true;
        }
        if (firing == nullptr) {
            continue;
        }
        if (firing->due_ms == due.from_ms && (firing_is_ended_by_pause(history, firing, child->closes_ms) ||
                                              firing_waits_in_pause(history, firing, child))) {
            return true;
        }
        struct span window = {firing->due_ms - EDGE_MS, firing->closes_ms};
        if (job_has_hold(history, parent, HOLD_SKIP, window) || ancestors_excuse_loss(history, firing, due)) {
            return true;
        }
    }
    return false;
}

bool parents_excuse_loss(const struct history *history, const struct firing *child)
{
    return ancestors_excuse_loss(history, child, (struct span){child->due_ms, child->due_ms});
}

/* Excuse: parent-outlasts. */
bool parents_had_closed(const struct history *history, const struct firing *child)
{
    for (int i = 0; i < child->spec->parent_count; i++) {
        const struct firing *firing = parent_find_firing(history, child->spec->parents[i], child);
        if (firing == nullptr || firing->closes_ms > child->due_ms) {
            return false;
        }
    }
    return true;
}

bool parents_have_newcomer(const struct history *history, const struct firing *child, int64_t at_ms)
{
    for (int i = 0; i < child->spec->parent_count; i++) {
        const struct firing *firing = parent_find_firing(history, child->spec->parents[i], child);
        for (int host = 0; firing != nullptr && firing->spec->is_rolling && host < MACHINES_MAX; host++) {
            const struct member *member = &history->jobs[firing->job].members[host];
            if (!firing->turns[host].is_possible && spans_contain(member->listed.possibly, at_ms)) {
                return true;
            }
        }
    }
    return false;
}

bool parents_were_paused(const struct history *history, const struct firing *child)
{
    for (int i = 0; i < child->spec->parent_count; i++) {
        const struct firing *firing = parent_find_firing(history, child->spec->parents[i], child);
        if (firing == nullptr) {
            continue;
        }
        struct span window = {firing->due_ms, firing->closes_ms};
        if (firing_count_attempts(firing) == 0 &&
            (job_has_hold(history, firing->job, HOLD_PAUSE, window) || parents_were_paused(history, firing))) {
            return true;
        }
    }
    return false;
}
