/* Proves that server/core depends only on server/base: this program links no other library of ours, and no Raft, JSON
 * or event loop. It grants a lock and takes a snapshot so that the linker really has to pull the core in. */
#include "core/lock_table.h"
#include "core/model/instant.h"

int main(void)
{
    struct lock_table *table = lock_table_open();
    struct apply_context context = {.index = 1, .now_ms = 1};
    struct command command = {.kind = COMMAND_ACQUIRE};
    command.acquire = (struct acquire_command){.schedule_id = slice_of("job"),
                                               .holder = slice_of("h"),
                                               .idempotency_key = slice_of("k"),
                                               .has_ttl = true,
                                               .ttl_ms = 60000};
    struct outcome outcome;
    lock_table_advance(table, &context);
    lock_table_apply(table, &context, &command, &outcome);
    lock_table_check(table);
    bool granted = outcome.code == OUTCOME_DONE;
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct schedule_image image;
    granted = granted && lock_table_snapshot_next(snapshot, &image);
    lock_table_release_snapshot(table, snapshot);
    lock_table_close(table);
    return granted ? 0 : 1;
}
