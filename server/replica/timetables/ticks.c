/* ticks: finds the timetables that need a tick, and builds those commands for the leader. Ticks go by the agreed time.
 *
 * Once a second, the leader makes a *pass* over the timetables that are due, in the order of the table's index. A
 * pass is split into *steps*, each of which examines a bounded number of timetables and fills at most one entry.
 * Only one entry with the ticks of a step is in flight at a time. So each step sees the effect of all earlier steps,
 * and client requests share an entry with only a few ticks. A timetable that stays due, for example because its time
 * zone is missing, is examined once a second.
 *
 * If a timetable's cursor lies too far ahead, the timetable doesn't become due when it should. So a *sweep* checks
 * every cursor whenever that may have happened: after an election, after the agreed time went back, and after the rules
 * of a time zone changed. The sweep uses the steps in which the pass produces no ticks. */
#include "replica/timetables/ticks.h"

#include <stdlib.h>

#include "replica/timetables/timetables.h"
#include "shared/time/timetable.h"

/* The work budget of one step, and so of one entry. Examining a timetable and building its tick costs one unit. */
#define STEP_WORK      64u
#define ZONE_READ_WORK 8u
#define CATCH_UP_WORK  8u                  /* the extra cost of a tick with several instants or a gap */
#define OUTAGE_NS      (1000u * NS_PER_MS) /* a pause this long between two calls of `ticks_turn` is an outage */
#define REFRESH_NS     (50u * NS_PER_MS)   /* the minimum time between two rereads of a time zone's file */
/* The agreed times of two leaders may differ by this many seconds. If the agreed time goes back by no more than that,
 * no sweep starts and no cursor is moved back. */
#define SLACK_S        (2 * REPLICA_CLOCK_TOLERANCE_MS / 1000 + 1)

struct ticks {
    raft_index entry; /* the newest log entry that has ticks */

    bool is_passing;
    bool is_behind;    /* a tick of this pass couldn't carry all due instants, so the next pass follows at once */
    int64_t pass_s;    /* the second in which the last pass began */
    uint64_t position; /* the pass's position for `lock_table_next_due` */

    bool is_sweeping;
    struct schedule_name swept; /* the last schedule that the sweep has checked */
    int64_t highest_s;          /* the highest agreed time since the last sweep began */
    uint64_t zone_changes;      /* the cron cache's count of zone changes when that sweep began */
    uint64_t refreshed_ns;

    /* The start and end of the last outage, by the wall clock. The end is first recorded in `up_ns`, on the monotonic
     * clock. `date_outage` converts that to `outage_to_ms` as soon as there is an agreed time. */
    int64_t outage_from_ms, outage_to_ms;
    bool is_outage_dated;
    uint64_t up_ns;
    uint64_t turn_ns; /* the last call of `ticks_turn` at which this leader could grant locks; 0: none yet */

    size_t n_commands;
    struct command commands[STEP_WORK];
    struct tick_instants instants[STEP_WORK];
};

void ticks_start(struct replica *replica)
{
    struct ticks *ticks = calloc(1, sizeof *ticks);
    CHECK(ticks != nullptr && replica->timetables->ticks == nullptr);
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    /* The outage before this leadership starts at the last entry's agreed time or, without one, at the earliest
     * possible time. A start that is too early is harmless, because the firings at which the service was up have
     * already been opened. */
    ticks->outage_from_ms = counts.wall_is_agreed && counts.wall_ms > 0 ? counts.wall_ms : 1;
    ticks->is_sweeping = true;
    replica->timetables->ticks = ticks;
}

void ticks_stop(struct replica *replica)
{
    free(replica->timetables->ticks);
    replica->timetables->ticks = nullptr;
    replica->timetables->unusable.len = 0;
}

/* ---- outages ---- */

/* True if this node leads and can grant locks. Any other time counts as an outage, and no ticks are proposed in it:
 * - A leader without a disk reserve grants nothing, and keeps the log's remaining space for renewals and releases.
 * - A tick that is proposed without a majority may be committed much later, and would then record its firings as if the
 *   service had been up. */
static bool is_serving(struct replica *replica)
{
    return replica->timetables->ticks != nullptr && replica_leads(replica) && replica->clock.ready &&
           replica->seen_reserve && members_have_majority(replica);
}

static void note_outage(struct ticks *ticks, uint64_t now_ns)
{
    /* While the firings of the previous outage may not all be recorded yet, keep its start, so that the two outages
     * merge. */
    if (ticks->is_outage_dated && !ticks->is_passing) {
        ticks->outage_from_ms = ticks->pass_s * 1000;
    }
    ticks->is_outage_dated = false;
    ticks->up_ns = now_ns;
}

static void date_outage(const struct replica *replica, struct ticks *ticks, int64_t now_ms)
{
    if (!ticks->is_outage_dated) {
        ticks->is_outage_dated = true;
        ticks->outage_to_ms = now_ms - (int64_t)((replica_now_ns(replica) - ticks->up_ns) / NS_PER_MS);
    }
    if (ticks->outage_to_ms > now_ms + REPLICA_CLOCK_TOLERANCE_MS || ticks->outage_from_ms > ticks->outage_to_ms) {
        ticks->outage_from_ms = ticks->outage_to_ms = 0; /* the clock went back */
    }
}

void ticks_turn(struct replica *replica)
{
    struct ticks *ticks = replica->timetables->ticks;
    if (!is_serving(replica)) {
        return;
    }
    uint64_t now_ns = replica_now_ns(replica);
    if (ticks->turn_ns == 0 || now_ns - ticks->turn_ns >= OUTAGE_NS) {
        note_outage(ticks, now_ns);
    }
    ticks->turn_ns = now_ns;
}

uint64_t ticks_serving_since_ns(struct replica *replica)
{
    return is_serving(replica) ? replica->timetables->ticks->up_ns : 0;
}

/* ---- steps ---- */

struct step {
    struct replica *replica;
    struct ticks *ticks;
    int64_t now_ms;
    unsigned work;
};

static bool step_load(struct step *step, const struct timetable_plan *plan, struct timetable *timetable)
{
    const struct cron_cache *cache = timetables_cache(step->replica);
    uint64_t reads = cron_cache_count(cache).zone_reads;
    bool is_loaded = timetables_load_plan(step->replica, plan, step->now_ms, timetable);
    step->work += cron_cache_count(cache).zone_reads != reads ? ZONE_READ_WORK : 1;
    return is_loaded;
}

static struct tick_command *tick_init(struct command *command, const struct timetable_plan *plan)
{
    *command = (struct command){
        .kind = COMMAND_TICK,
        .tick = {.schedule_id = plan->schedule_id, .hash = plan->hash, .expected_next_s = plan->next_s},
    };
    return &command->tick;
}

static struct tick_command *step_add(struct step *step, const struct timetable_plan *plan)
{
    return tick_init(&step->ticks->commands[step->ticks->n_commands++], plan);
}

static void tick_fill(const struct replica *replica, const struct timetable *timetable,
                      const struct timetable_plan *plan, int64_t now_ms, struct tick_instants *room,
                      struct tick_command *tick)
{
    const struct ticks *ticks = replica->timetables->ticks;
    tick_instants_fill(timetable, plan, now_ms, room, tick);
    tick_instants_add_locals(timetable, room, tick);
    if (tick->gap_count > 0 || (tick->n_instants > 0 && tick->instants_s[0] * 1000 < ticks->outage_to_ms)) {
        tick->outage_from_ms = ticks->outage_from_ms;
        tick->outage_to_ms = ticks->outage_to_ms;
    }
}

static void tick_due(struct step *step, const struct timetable_plan *plan)
{
    struct ticks *ticks = step->ticks;
    struct timetable timetable;
    if (!step_load(step, plan, &timetable)) {
        return;
    }
    struct tick_instants *room = &ticks->instants[ticks->n_commands];
    struct tick_command *tick = step_add(step, plan);
    tick_fill(step->replica, &timetable, plan, step->now_ms, room, tick);
    step->work += tick->gap_count > 0 || tick->n_instants > 1 ? CATCH_UP_WORK : 0;
    ticks->is_behind |= tick->next_s <= step->now_ms / 1000;
}

static void pass(struct step *step)
{
    struct ticks *ticks = step->ticks;
    struct timetable_plan plan;
    while (ticks->is_passing && step->work < STEP_WORK) {
        ticks->is_passing =
            lock_table_next_due(step->replica->table, &ticks->position, &plan) && plan.due_s <= step->now_ms / 1000;
        if (ticks->is_passing) {
            tick_due(step, &plan);
        }
    }
}

static void check_cursor(struct step *step, const struct timetable_plan *plan)
{
    int64_t now_s = step->now_ms / 1000;
    struct timetable timetable;
    if (!step_load(step, plan, &timetable) || plan->next_s <= now_s) {
        return;
    }
    bool is_instant = timetables_next_s(&timetable, plan->next_s - 1) == plan->next_s;
    int64_t moved_s = is_instant ? 0 : tick_instants_moved_back_s(&timetable, plan->next_s);
    if (moved_s != 0 && moved_s <= now_s) { /* the moved firing is already due, and no tick has opened it */
        step_add(step, plan)->next_s = moved_s;
    } else if (!is_instant || timetables_next_s(&timetable, now_s + SLACK_S) < plan->next_s) {
        step_add(step, plan)->next_s = timetables_next_s(&timetable, now_s);
    }
}

/* Continues the sweep with the step's remaining budget. The step must have no ticks from the pass, because one of those
 * might move a cursor, and a tick of the sweep would then expect an outdated one. */
static void sweep(struct step *step)
{
    struct ticks *ticks = step->ticks;
    struct timetable_plan plan;
    while (ticks->is_sweeping && step->work < STEP_WORK) {
        ticks->is_sweeping = lock_table_plan_after(step->replica->table, schedule_name_slice(&ticks->swept), &plan);
        if (ticks->is_sweeping) {
            schedule_name_set(&ticks->swept, plan.schedule_id);
            check_cursor(step, &plan);
        }
    }
}

static void begin_sweep_if_needed(struct step *step, bool is_new_second)
{
    struct ticks *ticks = step->ticks;
    struct cron_cache *cache = timetables_cache(step->replica);
    int64_t now_s = step->now_ms / 1000;
    if (ticks->turn_ns - ticks->refreshed_ns >= REFRESH_NS) {
        ticks->refreshed_ns = ticks->turn_ns;
        cron_cache_refresh(cache, now_s);
    }
    bool is_repaired = is_new_second && timetables_recheck_unusable(step->replica, step->now_ms);
    uint64_t zone_changes = cron_cache_count(cache).zone_changes;
    if (is_repaired || zone_changes != ticks->zone_changes || now_s + SLACK_S < ticks->highest_s) {
        ticks->is_sweeping = true;
        ticks->swept.len = 0;
        ticks->zone_changes = zone_changes;
        ticks->highest_s = now_s;
    }
    ticks->highest_s = now_s > ticks->highest_s ? now_s : ticks->highest_s;
}

static void take_step(struct step *step)
{
    struct ticks *ticks = step->ticks;
    bool is_new_second = step->now_ms / 1000 != ticks->pass_s;
    begin_sweep_if_needed(step, is_new_second);
    if (!ticks->is_passing && (is_new_second || ticks->is_behind)) {
        ticks->is_passing = true;
        ticks->is_behind = false;
        ticks->pass_s = step->now_ms / 1000;
        ticks->position = 0;
    }
    pass(step);
    if (ticks->n_commands == 0) {
        sweep(step);
    }
}

static bool can_tick(struct replica *replica, struct replica_wall_time now)
{
    return is_serving(replica) && now.is_agreed && now.ms > 0 && now.ms / 1000 < FIRING_NEVER_S;
}

size_t ticks_collect(struct replica *replica, struct replica_wall_time now, const struct command **commands)
{
    struct ticks *ticks = replica->timetables->ticks;
    if (!can_tick(replica, now)) {
        return 0;
    }
    date_outage(replica, ticks, now.ms);
    struct lock_table_counts counts;
    lock_table_count(replica->table, &counts);
    if (counts.timetables == 0) {
        replica->timetables->unusable.len = 0;
    }
    if (counts.timetables == 0 || replica->raft.last_applied < ticks->entry) {
        return 0;
    }
    ticks->n_commands = 0;
    take_step(&(struct step){.replica = replica, .ticks = ticks, .now_ms = now.ms});
    if (ticks->n_commands > 0) {
        ticks->entry = raft_last_index(&replica->raft) + 1;
    } else if (ticks->is_passing || ticks->is_sweeping) {
        replica_want_turn(replica);
    }
    *commands = ticks->commands;
    return ticks->n_commands;
}

/* ---- ticks before a change of a timetable ---- */

static bool replaces_plan(const struct replica *replica, struct slice schedule_id, const struct firing_facts *facts,
                          struct timetable_plan *plan)
{
    return facts->declared_hash != 0 && lock_table_plan(replica->table, schedule_id, plan) &&
           plan->hash != facts->declared_hash;
}

/* True if the command may replace or delete a stored timetable, and with it the cursor. `plan` is then that
 * timetable. */
static bool may_drop_cursor(const struct replica *replica, const struct command *command, struct timetable_plan *plan)
{
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return replaces_plan(replica, command->acquire.schedule_id, &command->acquire.facts, plan);
    case COMMAND_PUT_TIMETABLE:
        return replaces_plan(replica, command->put_timetable.schedule_id, &command->put_timetable.facts, plan);
    case COMMAND_DELETE_TIMETABLE:
        return lock_table_plan(replica->table, command->delete_timetable.schedule_id, plan);
    default:
        return false;
    }
}

/* If a pass already has a tick for this timetable in flight, the ticks built here repeat it, and apply ignores them. */
size_t ticks_before(struct replica *replica, struct replica_wall_time now, const struct command *command,
                    struct catch_up *catch_up)
{
    struct timetable_plan plan;
    struct timetable timetable;
    if (!may_drop_cursor(replica, command, &plan) || !can_tick(replica, now) ||
        !timetables_load_plan(replica, &plan, now.ms, &timetable)) {
        return 0;
    }
    size_t n = 0;
    for (; n < CATCH_UP_TICKS && plan.next_s != 0 && plan.next_s <= now.ms / 1000; n++) {
        struct tick_command *tick = tick_init(&catch_up->commands[n], &plan);
        tick_fill(replica, &timetable, &plan, now.ms, &catch_up->instants[n], tick);
        plan.next_s = tick->next_s;
    }
    return n;
}
