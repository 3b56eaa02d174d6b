#include "core/capacity.h"

#include "base/check.h"
#include "core/store/index.h"
#include "core/store/table.h"

uint64_t capacity_used_permille(const struct lock_table *table, enum capacity capacity)
{
    switch (capacity) {
    case CAPACITY_NAMES:
        return (uint64_t)table->n_schedules * 1000 / LIMIT_SCHEDULES;
    case CAPACITY_TIMETABLES:
        return (uint64_t)table->index.timetables.count * 1000 / LIMIT_TIMETABLES;
    case CAPACITY_STATE:
        return table->state_bytes * 1000 / (LIMIT_STATE_BYTES - LIMIT_STATE_RESERVE_BYTES);
    }
    check_failed("a known capacity", __FILE__, __LINE__);
}

static bool command_declares(const struct command *command)
{
    return command->kind == COMMAND_PUT_TIMETABLE ||
           (command->kind == COMMAND_ACQUIRE && command->acquire.declaration != nullptr);
}

static bool command_adds_schedule(const struct command *command)
{
    return command->kind == COMMAND_ACQUIRE || command->kind == COMMAND_PUT_SCHEDULE ||
           command->kind == COMMAND_PUT_TIMETABLE || command->kind == COMMAND_PUT_NOTIFIER;
}

/* True for the commands that may use the reserve, the last LIMIT_STATE_RESERVE_BYTES of the state. They still work when
 * the rest of the state is full. So if one is refused, the reason is a limit of its own, and not "state". */
static bool command_uses_reserve(const struct command *command)
{
    return command->kind == COMMAND_PUT_GROUP || command->kind == COMMAND_PUT_FREEZE ||
           command->kind == COMMAND_PUT_DRAIN || command->kind == COMMAND_PUT_ACK ||
           command->kind == COMMAND_ADD_MEMBER;
}

const char *capacity_find_reached(const struct lock_table *table, const struct command *command,
                                  struct slice schedule_id)
{
    if (command->kind == COMMAND_PUT_GROUP && table->groups.by_name.count >= LIMIT_GROUPS) {
        return "groups";
    }
    if (command->kind == COMMAND_PUT_FREEZE && table->freezes.by_scope.count >= LIMIT_FREEZES) {
        return "pauses";
    }
    /* Name the fullest of the limits that apply to the command and are at least nearly full. An exact test would not
     * do, because this may run on a follower, whose table can be a few entries behind the leader's. */
    const struct {
        const char *name;
        bool is_needed;
    } limits[CAPACITIES] = {
        [CAPACITY_NAMES] = {"names", command_adds_schedule(command) && table_find(table, schedule_id) == nullptr},
        [CAPACITY_TIMETABLES] = {"timetables",
                                 command_declares(command) && table_find_timetable(table, schedule_id) == nullptr},
        [CAPACITY_STATE] = {"state", !command_uses_reserve(command)},
    };
    const char *fullest = nullptr;
    uint64_t most = CAPACITY_FULL_PERMILLE - 1;
    for (enum capacity capacity = 0; capacity < CAPACITIES; capacity++) {
        uint64_t used = capacity_used_permille(table, capacity);
        if (limits[capacity].is_needed && used > most) {
            fullest = limits[capacity].name;
            most = used;
        }
    }
    return fullest;
}
