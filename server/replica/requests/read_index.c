/* read_index: linearizable reads through barriers.
 *
 * On the leader, a read waits until a "barrier" has been applied: any entry that was proposed after the read arrived.
 * The majority that committed the barrier proves that no other node had become leader before it was proposed. One entry
 * serves all waiting reads, and also carries operations if there are any.
 *
 * A follower sends the leader a FRAME_READ_INDEX. Once a barrier is applied, the leader responds with the index that
 * was committed when it proposed that barrier. The follower waits until it has applied that index, and then reads its
 * own table. It doesn't wait for the barrier's own index, because it would learn of that commit only with the next
 * heartbeat, whereas the earlier commit index arrives with the barrier itself.
 *
 * Reads change nothing, so a request that is lost is simply sent again, until the read's deadline. */
#include "replica/requests/read_index.h"

#include <stdlib.h>
#include <string.h>

#include "replica/requests/batches.h"
#include "replica/requests/operations.h"
#include "replica/state/feature_version.h"
#include "replica/state/member.h"
#include "replica/state/state.h"

/* The most FRAME_READ_INDEX requests that a follower has in flight. Reads that arrive meanwhile wait for the next
 * one. */
#define READ_ASKS 2u

/* Returns the read that contains `link`, or NULL if `link` is NULL, as at the end of a list. */
static struct replica_read *read_of(struct chain_link *link)
{
    return link == nullptr ? nullptr : OWNER_OF(link, struct replica_read, link);
}

static bool ends_earlier(struct chain_link *link, struct chain_link *other)
{
    return read_of(link)->deadline_ns < read_of(other)->deadline_ns;
}

static void answer(struct replica *replica, struct replica_read *read, enum operation_status status)
{
    CHECK(replica->reads->n_pending > 0);
    replica->reads->n_pending--;
    read->state = 0;
    read->done(read, status);
}

void replica_read(struct replica *replica, struct replica_read *read)
{
    if (replica->dead) {
        return;
    }
    replica->reads->n_pending++;
    read->deadline_ns = replica_now_ns(replica) + replica->options.commit_timeout_ms * NS_PER_MS;
    bool overloaded = replica->reads->n_pending > LIMIT_OPERATIONS_QUEUED;
    read->number = replica->closing != CLOSING_NOT ? OPERATION_NO_LEADER : overloaded ? OPERATION_OVERLOADED : 0;
    read->state = READ_WAITING;
    read->link = (struct chain_link){0};
    chain_append(read->number == 0 ? &replica->reads->waiting : &replica->reads->refused, &read->link);
    replica_want_turn(replica);
}

/* ---- on the leader ---- */

bool reads_want_barrier(const struct replica *replica)
{
    return replica->reads->waiting.first != nullptr || replica->reads->requests != nullptr;
}

void reads_attach(struct replica *replica, struct batch *batch)
{
    chain_move_all(&replica->reads->waiting, &batch->reads);
    for (struct replica_read *read = read_of(batch->reads.first); read != nullptr; read = read_of(read->link.next)) {
        read->state = READ_BARRIER;
    }
    batch->read_requests = replica->reads->requests;
    batch->read_index = replica->raft.commit_index;
    replica->reads->requests = nullptr;
}

static void request_free(struct read_request *request)
{
    arena_close(&request->arena);
    free(request);
}

/* Returns the current number of waiting acquires for each schedule in `request->waiting_of`, or NULL if the request
 * names none. The array is in the request's arena. */
static const uint64_t *count_waiting(struct replica *replica, struct read_request *request)
{
    if (request->n_waiting_of == 0) {
        return nullptr;
    }
    uint64_t *counts = arena_alloc(&request->arena, request->n_waiting_of * sizeof *counts);
    CHECK(counts != nullptr);
    for (size_t i = 0; i < request->n_waiting_of; i++) {
        counts[i] = replica_waiting(replica, request->waiting_of[i]);
    }
    return counts;
}

static void request_answer(struct replica *replica, struct read_request *request, enum operation_status status,
                           raft_index index)
{
    struct member *member = member_by_id(replica, request->member_id);
    struct frame frame = {
        .kind = FRAME_READ_INDEX_RESULT,
        .read_index_result = {.number = request->number, .status = status, .index = index},
    };
    if (status == OPERATION_APPLIED) {
        frame.read_index_result.waiting = count_waiting(replica, request);
        frame.read_index_result.n_waiting = request->n_waiting_of;
    }
    memcpy(frame.read_index_result.run_id, request->run_id, sizeof frame.read_index_result.run_id);
    if (member != nullptr && member->peer != nullptr && !peer_send(member->peer, &frame)) {
        log_debug(replica->options.log, "read index dropped", LOG_TEXT("peer", member->address.name));
    }
    replica->reads->n_requests--;
    request_free(request);
}

static void requests_answer(struct replica *replica, struct read_request **list, enum operation_status status,
                            raft_index index)
{
    while (*list != nullptr) {
        struct read_request *request = *list;
        *list = request->next;
        request_answer(replica, request, status, index);
    }
}

void reads_detach(struct replica *replica, struct batch *batch)
{
    while (batch->reads.first != nullptr) {
        struct replica_read *read = read_of(batch->reads.first);
        chain_remove(&read->link);
        read->state = READ_WAITING;
        chain_insert_sorted(&replica->reads->waiting, &read->link, ends_earlier);
    }
    requests_answer(replica, &batch->read_requests, OPERATION_NO_LEADER, 0);
}

/* Called during the apply of the batch's entry. Completes the local reads that waited for it, and responds to the
 * followers' requests. */
void reads_barrier_applied(struct replica *replica, struct batch *batch)
{
    while (batch->reads.first != nullptr) {
        struct replica_read *read = read_of(batch->reads.first);
        chain_remove(&read->link);
        read->waiting = slice_is_present(read->waiting_of) ? replica_waiting(replica, read->waiting_of) : 0;
        answer(replica, read, OPERATION_APPLIED);
    }
    requests_answer(replica, &batch->read_requests, OPERATION_APPLIED, batch->read_index);
}

void reads_leadership_lost(struct replica *replica)
{
    requests_answer(replica, &replica->reads->requests, OPERATION_NO_LEADER, 0);
}

static void copy_waiting_of(struct read_request *request, const struct frame_read_index *frame)
{
    arena_init(&request->arena, 0);
    if (frame->n_waiting_of == 0) {
        return;
    }
    struct slice *ids = arena_alloc(&request->arena, frame->n_waiting_of * sizeof *ids);
    CHECK(ids != nullptr);
    for (size_t i = 0; i < frame->n_waiting_of; i++) {
        ids[i] = arena_copy(&request->arena, frame->waiting_of[i]);
    }
    request->waiting_of = ids;
    request->n_waiting_of = frame->n_waiting_of;
}

void reads_take_request(struct replica *replica, struct member *member, const struct frame_read_index *frame)
{
    struct reads *reads = replica->reads;
    struct read_request *request = calloc(1, sizeof *request);
    CHECK(request != nullptr);
    request->member_id = member->id;
    request->number = frame->number;
    memcpy(request->run_id, frame->run_id, sizeof request->run_id);
    copy_waiting_of(request, frame);
    reads->n_requests++;
    if (!replica_leads(replica) || replica->closing != CLOSING_NOT) {
        request_answer(replica, request, OPERATION_NO_LEADER, 0);
    } else if (reads->n_requests > LIMIT_READ_REQUESTS) {
        request_answer(replica, request, OPERATION_OVERLOADED, 0);
    } else {
        request->next = reads->requests;
        reads->requests = request;
        replica_want_turn(replica);
    }
}

/* ---- on a follower ---- */

/* Prepares one FRAME_READ_INDEX for the waiting reads, and returns how many of them, from the first on, it serves. A
 * read may ask for the number of acquires that wait for a schedule. The frame has room for LIMIT_READ_COUNTS such
 * schedule ids, which are stored in `ids`, an array of that length. */
static size_t fill_question(const struct replica *replica, struct frame_read_index *question, struct slice *ids)
{
    size_t n = 0;
    for (struct replica_read *read = read_of(replica->reads->waiting.first); read != nullptr;
         read = read_of(read->link.next)) {
        bool asks = slice_is_present(read->waiting_of);
        if (asks && question->n_waiting_of == LIMIT_READ_COUNTS) {
            break;
        }
        read->place = asks ? question->n_waiting_of : SIZE_MAX;
        if (asks) {
            ids[question->n_waiting_of++] = read->waiting_of;
        }
        n++;
    }
    question->waiting_of = question->n_waiting_of == 0 ? nullptr : ids;
    return n;
}

static void ask(struct replica *replica, struct member *leader)
{
    struct reads *reads = replica->reads;
    struct slice ids[LIMIT_READ_COUNTS];
    struct frame frame = {.kind = FRAME_READ_INDEX, .read_index = {.number = reads->next_number + 1}};
    memcpy(frame.read_index.run_id, replica->run_id, sizeof frame.read_index.run_id);
    size_t n = fill_question(replica, &frame.read_index, ids);
    if (!peer_send(leader->peer, &frame)) {
        return;
    }
    reads->next_number++;
    reads->asks++;
    reads->asked_id = leader->id;
    for (; n > 0; n--) {
        struct replica_read *read = read_of(reads->waiting.first);
        chain_remove(&read->link);
        read->state = READ_ASKED;
        read->number = reads->next_number;
        chain_insert_sorted(&reads->asked, &read->link, ends_earlier);
    }
}

/* Moves the reads of request `number` back to the `waiting` list, so that a new request is sent for them. With `number`
 * 0, does so for all outstanding requests. */
static void ask_again(struct reads *reads, uint64_t number)
{
    struct replica_read *read = read_of(reads->asked.first);
    while (read != nullptr) {
        struct replica_read *next = read_of(read->link.next);
        if (number == 0 || read->number == number) {
            chain_remove(&read->link);
            read->state = READ_WAITING;
            read->number = 0;
            chain_insert_sorted(&reads->waiting, &read->link, ends_earlier);
        }
        read = next;
    }
}

static void answer_refused(struct replica *replica)
{
    struct chain refused = {0};
    chain_move_all(&replica->reads->refused, &refused); /* a `done` callback may add to the original list */
    while (refused.first != nullptr) {
        struct replica_read *read = read_of(refused.first);
        chain_remove(&read->link);
        answer(replica, read, (enum operation_status)read->number);
    }
}

void reads_turn(struct replica *replica)
{
    struct reads *reads = replica->reads;
    answer_refused(replica);
    struct member *leader = replica_leader(replica);
    if (leader != nullptr && reads->asks > 0 && reads->asked_id != leader->id) {
        reads->asks = 0; /* the requests went to a former leader */
        ask_again(reads, 0);
    }
    if (leader != nullptr && member_reachable(leader) && feature_version_may_serve(replica) &&
        reads->waiting.first != nullptr && reads->asks < READ_ASKS &&
        replica_now_ns(replica) >= replica->operations->hold_ns) {
        ask(replica, leader);
    }
}

void reads_take_result(struct replica *replica, struct member *member, const struct frame_read_index_result *frame)
{
    struct reads *reads = replica->reads;
    if (memcmp(frame->run_id, replica->run_id, sizeof frame->run_id) != 0 || member->id != reads->asked_id ||
        reads->asks == 0) {
        return;
    }
    reads->asks--;
    replica_want_turn(replica);
    if (frame->status != OPERATION_APPLIED) {
        replica->operations->hold_ns = replica_now_ns(replica) + REPLICA_TICK_MS * NS_PER_MS;
        ask_again(reads, frame->number);
        return;
    }
    struct replica_read *read = read_of(reads->asked.first);
    while (read != nullptr) {
        struct replica_read *next = read_of(read->link.next);
        if (read->number == frame->number) {
            chain_remove(&read->link);
            read->state = READ_INDEXED;
            read->index = frame->index;
            read->waiting = read->place < frame->n_waiting ? frame->waiting[read->place] : 0;
            chain_insert_sorted(&reads->indexed, &read->link, ends_earlier);
        }
        read = next;
    }
    reads_applied(replica, replica->raft.last_applied);
}

/* Completes the reads that wait for an index up to `index`, which the table must have reached. Called during apply,
 * after a snapshot is loaded, and when the leader's response arrives. */
void reads_applied(struct replica *replica, raft_index index)
{
    struct replica_read *read = read_of(replica->reads->indexed.first);
    while (read != nullptr) {
        struct replica_read *next = read_of(read->link.next);
        if (read->index <= index) {
            chain_remove(&read->link);
            answer(replica, read, OPERATION_APPLIED);
        }
        read = next;
    }
}

void reads_stream_lost(struct replica *replica, const struct member *member)
{
    if (replica->reads->asked_id == member->id) {
        replica->reads->asks = 0;
        ask_again(replica->reads, 0);
    }
}

/* ---- timeouts and shutdown ---- */

static void answer_until(struct replica *replica, struct chain *list, uint64_t now_ns)
{
    while (list->first != nullptr && read_of(list->first)->deadline_ns <= now_ns) {
        struct replica_read *read = read_of(list->first);
        chain_remove(&read->link);
        answer(replica, read, operations_unserved_status(replica));
    }
}

void reads_tick(struct replica *replica)
{
    struct reads *reads = replica->reads;
    uint64_t now_ns = replica_now_ns(replica);
    uint64_t leaderless_ns = replica->operations->leaderless_ns;
    uint64_t patience_ns = operations_patience_ns(replica);
    if (leaderless_ns != 0 && now_ns - leaderless_ns >= patience_ns) {
        /* There has been no leader for two election timeouts. End the reads that have themselves waited that long. */
        answer_until(replica, &reads->waiting, now_ns + replica->options.commit_timeout_ms * NS_PER_MS - patience_ns);
    }
    answer_until(replica, &reads->waiting, now_ns);
    answer_until(replica, &reads->asked, now_ns);
    answer_until(replica, &reads->indexed, now_ns);
    if (reads->asked.first == nullptr) {
        reads->asks = 0; /* a lost response must not keep later reads waiting */
    }
    for (struct batch *batch = replica->operations->batches; batch != nullptr; batch = batch->next) {
        while (batch->reads.first != nullptr && read_of(batch->reads.first)->deadline_ns <= now_ns) {
            struct replica_read *read = read_of(batch->reads.first);
            chain_remove(&read->link);
            answer(replica, read, OPERATION_NO_LEADER);
        }
    }
}

void reads_answer_all(struct replica *replica)
{
    struct reads *reads = replica->reads;
    reads_leadership_lost(replica);
    for (struct batch *batch = replica->operations->batches; batch != nullptr; batch = batch->next) {
        reads_detach(replica, batch);
    }
    answer_refused(replica);
    answer_until(replica, &reads->waiting, UINT64_MAX);
    answer_until(replica, &reads->asked, UINT64_MAX);
    answer_until(replica, &reads->indexed, UINT64_MAX);
}

bool reads_pending(const struct replica *replica)
{
    return replica->reads->n_pending > 0;
}

static void requests_free(struct read_request *request)
{
    while (request != nullptr) {
        struct read_request *next = request->next;
        request_free(request);
        request = next;
    }
}

void reads_free(struct replica *replica)
{
    requests_free(replica->reads->requests);
    replica->reads->requests = nullptr;
    for (struct batch *batch = replica->operations->batches; batch != nullptr; batch = batch->next) {
        requests_free(batch->read_requests);
        batch->read_requests = nullptr;
    }
}
