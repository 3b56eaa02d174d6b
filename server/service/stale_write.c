/* stale_write: judges a request by its age and by whether its client has disconnected. Both cost system calls, so a
 * new request is checked only shortly after the event loop has stalled, or if the HTTP server has deferred
 * (postponed) it during a burst. */
#include "service/stale_write.h"

enum {
    /* A request counts as delayed from this age on, and a gap this long between loop iterations is a stall. For a
     * younger request, a closed connection means nothing, because some clients half-close right after sending. */
    WAITED_MS = 100,
    /* At this age the client is assumed to have given up even if its connection looks open: its FIN may have been
     * lost. */
    OVERDUE_MS = 5000,
    BACKLOG_MS = 5000, /* how long after a stall requests are checked, while the backlog is read */
};

static bool was_absent(const struct loop_stalls *stalls, uint64_t now_ms)
{
    /* Even an idle loop wakes for every Raft tick, so a gap this long means that the loop was stalled. */
    return stalls->turn_ms != 0 && now_ms - stalls->turn_ms >= WAITED_MS;
}

void loop_stalls_note_turn(struct loop_stalls *stalls, uint64_t now_ms)
{
    if (was_absent(stalls, now_ms)) {
        stalls->resumed_ms = now_ms;
    }
    stalls->turn_ms = now_ms;
}

static uint64_t since_stall_ms(const struct loop_stalls *stalls, uint64_t now_ms)
{
    if (was_absent(stalls, now_ms)) {
        return 0;
    }
    return stalls->resumed_ms == 0 ? UINT64_MAX : now_ms - stalls->resumed_ms;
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

bool stale_write_on_arrival(const struct loop_stalls *stalls, uint64_t now_ms, const struct command *command,
                            const struct exchange *exchange)
{
    /* A late acquire undoes nothing, but would hold an unused lock until the TTL expires. If the client sent no key,
     * orphan_release.c handles that case. */
    bool is_keyed_acquire = command->kind == COMMAND_ACQUIRE && slice_is_present(command->acquire.idempotency_key);
    bool can_undo = stale_write_can_undo(command);
    uint64_t since_ms = since_stall_ms(stalls, now_ms);
    bool was_deferred = exchange_deferred_ms(exchange) >= WAITED_MS;
    if ((since_ms >= BACKLOG_MS && !was_deferred) || !(can_undo || is_keyed_acquire)) {
        return false;
    }
    /* The kernel measures a request's age from the last bytes that it received, and a TLS client sends bytes when it
     * closes the connection. So right after a stall, a request counts as delayed even if its age is small. */
    uint64_t age_ms = exchange_age_ms(exchange);
    bool has_waited = age_ms >= WAITED_MS || since_ms < WAITED_MS || was_deferred;
    return (has_waited && exchange_is_gone(exchange)) || (can_undo && age_ms >= OVERDUE_MS);
}
