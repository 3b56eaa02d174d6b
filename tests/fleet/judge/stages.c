/* Derives the stage of each participant, and when the stages possibly keep it from starting. */
#include "chances.h"

struct stage_range member_find_stages(const struct member *member, int64_t from_ms, int64_t to_ms)
{
    struct stage_range range = {.least = STAGE_UNDECLARED, .most = NONE};
    for (int stage = STAGE_UNDECLARED; stage >= 0; stage--) {
        if (spans_touch(member->stages[stage], from_ms, to_ms)) {
            range = (struct stage_range){.least = stage, .most = range.most == NONE ? stage : range.most};
        }
    }
    return range;
}

/* ---- members ---- */

static void stages_switch(struct arena *arena, struct spans stages[STAGE_UNDECLARED + 1], int stage, int64_t at_ms)
{
    for (int other = 0; other <= STAGE_UNDECLARED; other++) {
        spans_truncate(&stages[other], at_ms);
    }
    spans_add(arena, &stages[stage], at_ms, NEVER);
}

/* Whether the host may be working on a trigger of its own, which belongs to no round. */
static bool member_may_be_triggered(const struct job *job, int host, int64_t at_ms)
{
    for (const struct firing *firing = job->firings; firing < job->firings + job->firing_count; firing++) {
        if (firing->target == host && firing->due_ms - EDGE_MS <= at_ms && at_ms <= turn_find_end(firing, host)) {
            return true;
        }
    }
    return false;
}

/* Whether the host has finished its turn in every open round. After a restart, its agent still asks for such a
 * firing. */
static bool member_has_had_turns(const struct job *job, int host, int64_t at_ms)
{
    bool has_had_turn = false;
    for (const struct firing *firing = job->firings; firing < job->firings + job->firing_count; firing++) {
        if (firing->target == NONE && firing->turns[host].is_possible && firing->due_ms - EDGE_MS <= at_ms &&
            at_ms <= firing->closes_ms) {
            if (at_ms < time_min(turn_find_end(firing, host), firing->turns[host].recorded_ms)) {
                return false;
            }
            has_had_turn = true;
        }
    }
    return has_had_turn;
}

/* An agent that restarts during its host's turn runs the stage command again. */
static bool member_is_running(const struct job *job, int host, int64_t at_ms)
{
    for (size_t i = 0; i < job->grant_count; i++) {
        const struct run *run = job->grants[i]->run;
        if (job->grants[i]->host == host && run->started_ms < at_ms && at_ms < run->unlocked_ms) {
            return true;
        }
    }
    return false;
}

/* Whether the service may never learn what the stage command printed at `at_ms`, because the host was not waiting
 * in a round: it ran its own trigger, had started or finished, or was paused or drained. Excuse: stage-change. */
static bool output_may_go_unreported(const struct history *history, int index, int host, int64_t at_ms)
{
    const struct job *job = &history->jobs[index];
    return member_may_be_triggered(job, host, at_ms) || member_is_running(job, host, at_ms) ||
           member_has_had_turns(job, host, at_ms) ||
           spans_touch(job->members[host].paused.possibly, at_ms, at_ms + NOTICE_MS) ||
           spans_touch(history->hosts[host].drained.possibly, at_ms, at_ms + NOTICE_MS);
}

/* The service may use an earlier output of the stage command until the host has had time to send a later one in a
 * round. A host that has left the job, or was forgotten, may have no stage until its next output. The simulator never
 * edits the `stage` key itself. */
static void member_derive_stages(struct history *history, int index, int host, const struct job_spec *spec)
{
    struct arena *arena = history->arena;
    struct member *member = &history->jobs[index].members[host];
    struct spans printed[STAGE_UNDECLARED + 1] = {0};
    stages_switch(arena, printed, spec->stage_key == STAGE_KEY_NUMBER ? spec->stage : STAGE_UNDECLARED, 0);
    member->has_stage_command = spec->stage_key == STAGE_KEY_COMMAND;
    for (size_t i = 0; i < history->journal->entry_count && member->has_stage_command; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        if (entry->kind == ENTRY_STAGE && entry->job == index && history->machines[entry->machine].host == host) {
            if (output_may_go_unreported(history, index, host, entry->at_ms)) {
                spans_add(arena, &printed[entry->stage], entry->at_ms, NEVER);
            } else {
                stages_switch(arena, printed, entry->stage, entry->at_ms);
            }
            spans_add(arena, &member->reports, entry->at_ms, entry->at_ms + 1);
        }
    }
    if (member->has_stage_command) {
        struct spans unknown = spans_latch(arena, spans_invert(arena, member->listed.surely), member->reports);
        printed[STAGE_UNDECLARED] = spans_unite(arena, printed[STAGE_UNDECLARED], unknown);
    }
    for (int stage = 0; stage <= STAGE_UNDECLARED; stage++) {
        struct spans sending = spans_subtract(arena, history->hosts[host].connected, printed[stage]);
        struct spans sent = spans_intersect(arena, spans_prolong(arena, member->reports, NOTICE_MS + 1),
                                            spans_delay(arena, sending, NOTICE_MS));
        member->stages[stage] = spans_latch(arena, printed[stage], sent);
    }
}

/* Returns the job's first definition on the machine, or NULL if none of its files has the job. */
static const struct job_spec *machine_find_spec(const struct machine *machine, int job)
{
    for (size_t i = 0; i < machine->load_count; i++) {
        if (machine->loads[i].file->jobs[job].is_listed) {
            return &machine->loads[i].file->jobs[job];
        }
    }
    return nullptr;
}

/* ---- holds ---- */

/* When one participant possibly blocks the others in a round, for each of three reasons. */
struct part {
    struct spans unfinished;
    struct spans unreported;
    struct spans faulty;
};

/* When any of `holds` applies to a machine of the host, within the period. */
static struct spans host_find_holds(const struct history *history, const struct firing *firing, int host,
                                    unsigned holds, struct spans period)
{
    struct arena *arena = history->arena;
    struct spans found = {0};
    for (int hold = 0; hold < HOLD_COUNT; hold++) {
        if ((holds & HOLD_BIT(hold)) != 0) {
            found =
                spans_unite(arena, found, spans_intersect(arena, period, history->jobs[firing->job].holds[host][hold]));
        }
    }
    return found;
}

/* A participant that never starts blocks the others only while something keeps it from starting. Otherwise it has
 * skipped, and counts as finished. One with a missing program or a wrong clock blocks them until the window closes. */
static struct part member_find_part(const struct history *history, const struct firing *firing, int host)
{
    struct arena *arena = history->arena;
    const struct member *member = &history->jobs[firing->job].members[host];
    const struct turn *turn = &firing->turns[host];
    struct spans window = spans_make(arena, firing->due_ms - EDGE_MS, firing->closes_ms);
    unsigned mute = HOLDS_UNHEARD | HOLD_BIT(HOLD_OWN_RUN) | HOLD_BIT(HOLD_LIMIT) | HOLD_BIT(HOLD_OWN_REBOOT);
    struct spans unable =
        host_find_holds(history, firing, host, HOLD_BIT(HOLD_NO_PROGRAM) | HOLD_BIT(HOLD_CLOCK), window);
    struct spans silent = spans_unite(arena, host_find_holds(history, firing, host, mute, window),
                                      spans_latch(arena, unable, (struct spans){0}));
    struct spans waiting = spans_make(arena, firing->due_ms, turn->granted_ms);
    if (turn->attempts == 0) {
        unsigned refused = HOLD_BIT(HOLD_DECLINE) | HOLD_BIT(HOLD_GROUP) | HOLD_BIT(HOLD_PARALLEL) |
                           HOLD_BIT(HOLD_REBOOT) | HOLD_BIT(HOLD_HALT) | HOLD_BIT(HOLD_MIN_HOLD);
        waiting = spans_unite(arena, silent, host_find_holds(history, firing, host, refused, window));
    }
    struct spans excused = spans_unite(arena, member->paused.surely, history->hosts[host].drained.surely);
    excused = spans_unite(arena, excused, member->missing.surely);
    waiting = spans_intersect(arena, spans_subtract(arena, waiting, excused), member->listed.possibly);
    struct spans running = spans_make(arena, turn->granted_ms, time_add(turn_find_end(firing, host), EDGE_MS));
    struct part part = {.faulty = spans_intersect(
                            arena, window, spans_unite(arena, member->unsound.possibly, member->missing.possibly))};
    if (!firing->spec->stops_on_error && turn->attempts == 0) {
        part.faulty = spans_subtract(arena, part.faulty, history->hosts[host].drained.surely);
    }
    if (turn->is_possible) {
        part.unfinished = spans_unite(arena, waiting, running);
    }
    if (member->has_stage_command) {
        part.unreported = spans_intersect(arena, part.unfinished, spans_subtract(arena, silent, running));
    }
    return part;
}

/* Returns the time from the round's first success by a host that surely has this stage. */
static struct spans stage_find_success(const struct history *history, const struct firing *firing, int stage)
{
    const struct job *job = &history->jobs[firing->job];
    int64_t success_ms = NEVER;
    for (size_t i = 0; i < job->grant_count && firing->began_ms != 0; i++) {
        const struct grant *grant = job->grants[i];
        int64_t recorded_ms = grant->run->recorded_success_ms;
        if (grant->host == NONE || grant->run->granted_ms < firing->began_ms - EDGE_MS ||
            recorded_ms > time_min(success_ms, firing->closes_ms)) {
            continue;
        }
        const struct member *member = &job->members[grant->host];
        struct stage_range range = member_find_stages(member, recorded_ms + NOTICE_MS, firing->closes_ms + NOTICE_MS);
        if (range.least == stage && range.most == stage &&
            spans_cover(member->listed.surely, recorded_ms, firing->closes_ms)) {
            success_ms = recorded_ms;
        }
    }
    return spans_make(history->arena, success_ms, NEVER);
}

/* Returns when the other participants possibly keep this host from starting, because of the stages. */
static struct spans member_find_hold(const struct history *history, const struct firing *firing, int host,
                                     const struct part parts[MACHINES_MAX], const struct spans successes[STAGES_MAX])
{
    struct arena *arena = history->arena;
    const struct member *members = history->jobs[firing->job].members;
    struct spans hold = {0};
    struct spans is_higher = {0};
    for (int stage = STAGES_MAX; stage-- > 0;) {
        is_higher = spans_unite(arena, is_higher, members[host].stages[stage + 1]);
        for (int other = 0; other < history->journal->machine_count; other++) {
            const struct part *part = &parts[other];
            struct spans blocking =
                spans_unite(arena, part->unfinished, spans_subtract(arena, part->faulty, successes[stage]));
            blocking =
                spans_intersect(arena, spans_intersect(arena, blocking, members[other].stages[stage]), is_higher);
            hold = other == host ? hold : spans_unite(arena, hold, spans_unite(arena, blocking, part->unreported));
        }
    }
    return hold;
}

/* For a `trigger --remaining`, returns the previous firing of the round that it continues. Otherwise returns NULL. */
static const struct firing *firing_find_previous_part(const struct job *job, const struct firing *firing)
{
    for (size_t i = (size_t)(firing - job->firings); firing->is_for_remaining && i-- > 0;) {
        if (job->firings[i].target == NONE && job->firings[i].began_ms == firing->began_ms) {
            return &job->firings[i];
        }
    }
    return nullptr;
}

static void firing_add_holds(struct history *history, struct firing *firing)
{
    struct arena *arena = history->arena;
    struct job *job = &history->jobs[firing->job];
    struct part parts[MACHINES_MAX] = {0};
    struct spans successes[STAGES_MAX];
    for (int host = 0; host < history->journal->machine_count; host++) {
        if (history->machines[host].host == host) {
            parts[host] = member_find_part(history, firing, host);
        }
    }
    for (int stage = 0; stage < STAGES_MAX; stage++) {
        successes[stage] = stage_find_success(history, firing, stage);
    }
    for (int i = 0; i < history->journal->machine_count; i++) {
        struct spans hold = member_find_hold(history, firing, history->machines[i].host, parts, successes);
        hold = spans_intersect(arena, hold, spans_make(arena, firing->due_ms, firing->closes_ms));
        job->holds[i][HOLD_STAGE] = spans_unite(arena, job->holds[i][HOLD_STAGE], hold);
        const struct firing *continued = firing_find_previous_part(job, firing);
        hold = continued != nullptr ? spans_unite(arena, continued->stage_holds[i], hold) : hold;
        firing->stage_holds[i] = firing->began_ms != 0 ? hold : job->holds[i][HOLD_STAGE];
    }
}

void stages_derive(struct history *history)
{
    for (int i = 0; i < history->journal->job_count; i++) {
        struct job *job = &history->jobs[i];
        for (int host = 0; host < history->journal->machine_count; host++) {
            const struct job_spec *spec = machine_find_spec(&history->machines[host], i);
            if (spec != nullptr && history->machines[host].host == host) {
                member_derive_stages(history, i, host, spec);
                job->has_stages |= spec->stage_key != STAGE_KEY_NONE;
            }
        }
        for (size_t k = 0; k < job->firing_count && job->has_stages; k++) {
            if (job->firings[k].target == NONE) {
                firing_add_holds(history, &job->firings[k]);
            }
        }
    }
}
