#include "service/stale_write.h"

enum {
    /* Below this age a closed connection means nothing: some clients close their sending half right after the request. */
    WAITED_MS = 100,
    OVERDUE_MS = 5000,
    BACKLOG_MS = 5000, /* time allowed for reading what piled up during a pause */
};

static bool was_absent(const struct loop_pauses *pauses, uint64_t now_ms)
{
    return now_ms - pauses->turn_ms >= WAITED_MS; /* an idle loop wakes for every Raft tick */
}

void loop_pauses_note_turn(struct loop_pauses *pauses, uint64_t now_ms)
{
    if (was_absent(pauses, now_ms)) {
        pauses->suspect_ms = now_ms + BACKLOG_MS;
    }
    pauses->turn_ms = now_ms;
}

bool loop_pauses_recent(const struct loop_pauses *pauses, uint64_t now_ms)
{
    return was_absent(pauses, now_ms) || now_ms < pauses->suspect_ms;
}

bool stale_write_can_undo(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_RENEW:
    case COMMAND_RENEW_BATCH:
        return false;
    case COMMAND_ACQUIRE:
        return command->acquire.is_endless;
    case COMMAND_RELEASE:
        return command->release.is_endless;
    case COMMAND_REVOKE:
        return command->revoke.token == 0;
    default:
        return true;
    }
}

bool stale_write_is_abandoned(const struct exchange *exchange)
{
    return exchange_age_ms(exchange) >= WAITED_MS && exchange_is_gone(exchange);
}

bool stale_write_is_overdue(const struct exchange *exchange)
{
    return exchange_age_ms(exchange) >= OVERDUE_MS || stale_write_is_abandoned(exchange);
}
