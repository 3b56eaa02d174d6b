/* tick_instants: computes the contents of a tick for one timetable (see tick_instants.h). */
#include "replica/timetables/tick_instants.h"

#include "replica/timetables/timetables.h"
#include "shared/time/timetable.h"

/* Returns the newest instant whose window and grace period are over at `now_ms`, so that a tick would close its firing
 * at once. Returns 0 if there is none. */
static int64_t newest_over_s(const struct timetable *timetable, uint64_t window_ms, int64_t now_ms)
{
    int64_t until_s = timetables_previous_s(timetable, (now_ms - FIRING_GRACE_MS - (int64_t)window_ms) / 1000 + 1);
    return window_ms != 0 ? until_s : timetables_previous_s(timetable, until_s);
}

/* Returns the newest instant that a tick may include in a gap, instead of opening its firing. An instant qualifies if
 * its window is over, or if LIMIT_OPEN_FIRINGS newer instants have come. The table keeps no more firings open than
 * that, however long the window is. */
static int64_t gap_end_s(const struct timetable *timetable, uint64_t window_ms, int64_t now_ms)
{
    int64_t over_s = newest_over_s(timetable, window_ms, now_ms);
    int64_t end_s = timetables_previous_s(timetable, now_ms / 1000 + 1);
    for (unsigned open = 0; open < LIMIT_OPEN_FIRINGS && end_s > over_s; open++) {
        end_s = timetables_previous_s(timetable, end_s);
    }
    return end_s;
}

static void fill_instants(const struct timetable *timetable, int64_t first_s, int64_t now_s, int64_t *instants_s,
                          struct tick_command *tick)
{
    tick->instants_s = instants_s;
    tick->n_instants = 0;
    for (tick->next_s = first_s; tick->next_s <= now_s && tick->n_instants < LIMIT_TICK_INSTANTS;) {
        instants_s[tick->n_instants++] = tick->next_s;
        tick->next_s = timetables_next_s(timetable, tick->next_s);
    }
}

int64_t tick_instants_moved_back_s(const struct timetable *timetable, int64_t cursor_s)
{
    int64_t previous_s = timetables_previous_s(timetable, cursor_s);
    return cursor_s < FIRING_NEVER_S && cursor_s - previous_s < timetables_next_s(timetable, cursor_s - 1) - cursor_s
               ? previous_s
               : 0;
}

void tick_instants_fill(const struct timetable *timetable, const struct timetable_plan *plan, int64_t now_ms,
                        struct tick_instants *room, struct tick_command *tick)
{
    int64_t now_s = now_ms / 1000;
    /* The cursor is `plan->next_s`. After an update of tzdata, it may not be one of the timetable's instants. */
    int64_t first_s = timetables_next_s(timetable, plan->next_s == 0 ? now_s : plan->next_s - 1);
    int64_t moved_s =
        plan->next_s != 0 && first_s != plan->next_s ? tick_instants_moved_back_s(timetable, plan->next_s) : 0;
    if (moved_s != 0) { /* a tick can't open an instant before the old cursor, so this one only moves the cursor */
        tick->next_s = moved_s;
        return;
    }
    fill_instants(timetable, first_s, now_s, room->instants_s, tick);
    if (tick->next_s > now_s) {
        return;
    }
    int64_t last_s = gap_end_s(timetable, plan->definition.window_ms, now_ms);
    uint64_t count = timetable_count(timetable, first_s - 1, last_s);
    if (count > LIMIT_SINGLE_MISSES) {
        tick->gap_count = count;
        tick->gap_first_s = first_s;
        tick->gap_last_s = last_s;
        fill_instants(timetable, timetables_next_s(timetable, last_s), now_s, room->instants_s, tick);
    }
}

void tick_instants_add_locals(const struct timetable *timetable, struct tick_instants *room, struct tick_command *tick)
{
    for (size_t i = 0; i < tick->n_instants; i++) {
        room->locals_s[i] = timetables_local_s(timetable, tick->instants_s[i]);
        tick->locals_s = room->locals_s[i] != 0 ? room->locals_s : tick->locals_s;
    }
}
