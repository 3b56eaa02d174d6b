/* peer_send: moves frames from a peer's send queue to the network.
 *
 * Frames normally leave at the end of the loop iteration, in one write per priority class. AppendEntries with entries
 * flushes the queue at once, so that, without a backlog, it leaves before the leader starts its own disk write. A
 * deferred frame waits for a timer, or for the next frame that isn't deferred.
 *
 * The network gets at most LIMIT_PEER_SEND_AHEAD_BYTES beyond what the kernel has accepted, and more when it reports
 * `drained`. The rest stays in the queue, where a vote can still overtake a snapshot chunk.
 *
 * A stream is closed as stalled if bytes are waiting and the kernel has accepted none for stall_ms. TCP_USER_TIMEOUT
 * covers the bytes that the kernel has accepted but can't deliver. */
#include "peer/peer_internal.h"

#define STALL_LOOKS 4u

static void stall_restart(struct peer *peer)
{
    uint64_t quarter_ms = peer->set->options.stall_ms / STALL_LOOKS;
    loop_timer_start(peer->set->options.loop, peer->stall_timer, quarter_ms == 0 ? 1 : quarter_ms);
}

static uint64_t sending_taken(const struct peer *peer)
{
    const struct network *network = peer->set->options.network;
    return peer->handed - network->unsent(peer->outbound->connection);
}

static void stall_arm(struct peer *peer)
{
    if (!peer->stall_armed) {
        peer->stall_armed = true;
        peer->stall_taken = sending_taken(peer);
        peer->stall_since_ms = loop_mono_ms(peer->set->options.loop);
        peer->stall_looks = 0;
        stall_restart(peer);
    }
}

/* The stall timer's callback: closes the stream if the kernel has accepted no bytes for `stall_ms`. The timer fires
 * four times per `stall_ms`, so that a send needn't restart it, and a stall is noticed at most a quarter of `stall_ms`
 * late. Four checks in a row must also have seen no progress. Elapsed time alone isn't enough, because nothing is sent
 * while this node's own event loop is blocked. */
static void stall_look(void *arg)
{
    struct peer *peer = arg;
    struct peer_set *set = peer->set;
    set_enter(set);
    peer->stall_armed = false;
    if (peer_is_up(peer) && peer_queued(peer) > 0) {
        uint64_t now_ms = loop_mono_ms(set->options.loop);
        uint64_t taken = sending_taken(peer);
        peer->stall_looks++;
        if (taken != peer->stall_taken) {
            peer->stall_taken = taken;
            peer->stall_since_ms = now_ms;
            peer->stall_looks = 0;
        }
        if (peer->stall_looks >= STALL_LOOKS && now_ms - peer->stall_since_ms >= set->options.stall_ms) {
            stream_refuse(peer->outbound, NOTE_STALLED, "it read nothing for %llu ms while %zu bytes were queued",
                          (unsigned long long)(now_ms - peer->stall_since_ms), peer_queued(peer));
        } else {
            peer->stall_armed = true;
            stall_restart(peer);
        }
    }
    set_leave(set);
}

static void flush_now(void *arg)
{
    struct peer *peer = arg;
    struct peer_set *set = peer->set;
    set_enter(set);
    sending_flush(peer);
    set_leave(set);
}

static void flush_run(struct post *post)
{
    flush_now(post->data);
}

static void defer_end(struct peer *peer)
{
    if (peer->defer_armed) {
        peer->defer_armed = false;
        loop_timer_stop(peer->set->options.loop, peer->defer_timer);
    }
}

void sending_init(struct peer *peer)
{
    queue_init(&peer->queue, set_is_keyed(peer->set));
    peer->flush = (struct post){.run = flush_run, .data = peer};
    peer->defer_timer = loop_timer_open(peer->set->options.loop, flush_now, peer);
    peer->stall_timer = loop_timer_open(peer->set->options.loop, stall_look, peer);
}

void sending_reset(struct peer *peer)
{
    const struct loop *loop = peer->set->options.loop;
    loop_post_cancel(loop, &peer->flush);
    defer_end(peer);
    loop_timer_stop(loop, peer->stall_timer);
    peer->stall_armed = false;
    peer->handed = 0;
    queue_close(&peer->queue);
}

void sending_close(struct peer *peer)
{
    sending_reset(peer);
    loop_timer_close(peer->set->options.loop, peer->defer_timer);
    peer->defer_timer = nullptr;
    loop_timer_close(peer->set->options.loop, peer->stall_timer);
    peer->stall_timer = nullptr;
}

void sending_flush(struct peer *peer)
{
    defer_end(peer);
    if (!peer_is_up(peer)) {
        return;
    }
    const struct network *network = peer->set->options.network;
    struct stream *stream = peer->outbound;
    size_t unsent = network->unsent(stream->connection);
    while (unsent < LIMIT_PEER_SEND_AHEAD_BYTES) { /* terminates, because nothing adds to the queue meanwhile */
        struct slice next = queue_next(&peer->queue, LIMIT_PEER_SEND_AHEAD_BYTES - unsent, &stream->sending);
        if (next.len == 0) {
            break;
        }
        network->send(stream->connection, next.base, next.len);
        peer->handed += next.len;
        queue_left(&peer->queue, next.len);
        unsent = network->unsent(stream->connection);
    }
}

static bool enqueue(struct peer *peer, const struct frame *frame)
{
    CHECK(frame->kind >= FRAME_REQUEST_VOTE && frame->kind < FRAME_KINDS);
    if (!peer_is_up(peer) || !queue_add(&peer->queue, frame)) {
        return false;
    }
    stall_arm(peer);
    return true;
}

bool peer_send(struct peer *peer, const struct frame *frame)
{
    if (!enqueue(peer, frame)) {
        return false;
    }
    if (frame->kind == FRAME_APPEND_ENTRIES && frame->append_entries.n_entries > 0) {
        sending_flush(peer); /* so that the follower's disk write needn't wait for the leader's */
    } else {
        loop_post(peer->set->options.loop, &peer->flush);
    }
    return true;
}

bool peer_send_deferred(struct peer *peer, const struct frame *frame)
{
    if (!enqueue(peer, frame)) {
        return false;
    }
    if (queue_bytes(&peer->queue) >= LIMIT_PEER_SEND_AHEAD_BYTES) {
        sending_flush(peer);
    } else if (!peer->defer_armed) {
        peer->defer_armed = true;
        loop_timer_start(peer->set->options.loop, peer->defer_timer, LIMIT_PEER_DEFER_MS);
    }
    return true;
}

size_t peer_queued(const struct peer *peer)
{
    if (!peer_is_up(peer)) {
        return 0;
    }
    return queue_bytes(&peer->queue) + peer->set->options.network->unsent(peer->outbound->connection);
}

void peer_set_flush(struct peer_set *set)
{
    for (struct peer *peer = set->peers; peer != nullptr; peer = peer->next) {
        sending_flush(peer);
    }
}
