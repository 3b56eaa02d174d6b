/* outbox: collects the leader's responses to the operations that followers have forwarded. It copies each response,
 * because an outcome points into the lock table. The responses that one iteration of the event loop produces for a
 * member are sent in one frame, if they fit. If the stream is down or full, they are dropped, and the follower
 * treats their outcomes as unknown (OPERATION_UNKNOWN). */
#include "replica/cluster/outbox.h"

#include <stdlib.h>
#include <string.h>

#include "codec/copy.h"
#include "replica/state/state.h"

static void outbox_clear(struct outbox *outbox)
{
    outbox->n_results = 0;
    outbox->n_lists = 0;
    outbox->bytes = 0;
    arena_clear(&outbox->arena);
}

struct outbox *outbox_new(void)
{
    struct outbox *outbox = calloc(1, sizeof *outbox);
    CHECK(outbox != nullptr);
    arena_init(&outbox->arena, 0);
    return outbox;
}

void outbox_free(struct outbox *outbox)
{
    free(outbox->results);
    arena_close(&outbox->arena);
    free(outbox);
}

static void outbox_flush(struct replica *replica, struct member *member)
{
    struct outbox *outbox = member->outbox;
    if (outbox->n_results == 0) {
        return;
    }
    struct frame frame = {
        .kind = FRAME_OUTCOMES,
        .outcomes =
            {
                .index = replica->raft.last_applied,
                .results = outbox->results,
                .n_results = outbox->n_results,
            },
    };
    memcpy(frame.outcomes.run_id, outbox->run_id, sizeof frame.outcomes.run_id);
    if (member->peer != nullptr && !peer_send(member->peer, &frame)) {
        log_warning(replica->options.log, "responses dropped, the stream is down or full",
                    LOG_TEXT("peer", member->address.name), LOG_U64("answers", outbox->n_results));
    }
    outbox_clear(outbox);
}

/* Looks for a recent result in the outbox that lists the same holders as `outcome`. Returns its position, counted from
 * 1, or 0 if there is none. Only the last OUTBOX_LISTS lists with several holders are compared. */
static uint32_t outbox_find_holders(const struct outbox *outbox, const struct outcome *outcome)
{
    size_t n = outcome->n_holders < 2 ? 0 : outbox->n_lists < OUTBOX_LISTS ? outbox->n_lists : OUTBOX_LISTS;
    for (size_t i = 1; i <= n; i++) {
        uint32_t at = outbox->lists[(outbox->n_lists - i) % OUTBOX_LISTS];
        if (outcomes_show_same_holders(outcome, &outbox->results[at - 1].outcome)) {
            return at;
        }
    }
    return 0;
}

void outbox_add(struct replica *replica, struct member *member, const uint8_t run_id[16],
                const struct frame_operation_result *result)
{
    struct outbox *outbox = member->outbox;
    struct frame_operation_result item = *result;
    item.holders_of = outbox_find_holders(outbox, &result->outcome);
    size_t size = frame_operation_result_size(&item);
    if (memcmp(outbox->run_id, run_id, sizeof outbox->run_id) != 0 ||
        outbox->bytes + size > LIMIT_FRAME_OUTCOMES_BYTES - REPLICA_FRAME_HEAD_BYTES) {
        outbox_flush(replica, member);
        memcpy(outbox->run_id, run_id, sizeof outbox->run_id);
        item.holders_of = 0; /* a result can't refer to the holders in an earlier frame */
        size = frame_operation_result_size(&item);
    }
    if (outbox->n_results == outbox->capacity) {
        outbox->capacity = outbox->capacity == 0 ? 64 : outbox->capacity * 2;
        outbox->results = realloc(outbox->results, outbox->capacity * sizeof outbox->results[0]);
        CHECK(outbox->results != nullptr);
    }
    if (item.status == OPERATION_APPLIED) {
        const struct outcome *shared = item.holders_of == 0 ? nullptr : &outbox->results[item.holders_of - 1].outcome;
        copy_outcome(&outbox->arena, &result->outcome, shared, &item.outcome);
    }
    outbox->results[outbox->n_results++] = item;
    if (item.holders_of == 0 && item.outcome.n_holders > 1) {
        outbox->lists[outbox->n_lists++ % OUTBOX_LISTS] = (uint32_t)outbox->n_results;
    }
    outbox->bytes += size;
}

void outbox_flush_all(struct replica *replica)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        outbox_flush(replica, replica->members.list[i]);
    }
}
