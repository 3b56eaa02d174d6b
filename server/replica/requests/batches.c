/* batches: turns operations into log entries, and routes the outcomes back.
 *
 * In each turn of the event loop, `propose` packs the leader's own operations, the forwarded ones and the selected
 * waiters into one entry, stamped with cluster time. batch_propose hands the entry to libraft's raft_apply, which
 * despite its name only appends and replicates it. At most LIMIT_ENTRIES_IN_FLIGHT entries are outstanding; later
 * operations wait and share the next entry. A new leader proposes nothing else until its first entry is applied
 * (state/cluster_time.c). A command that would change nothing may be answered without an entry (refusals.h,
 * timetables/unchanged.h).
 *
 * An entry carries the run id and a batch number. Apply finds the batch by these, not through libraft's callbacks, so
 * operations get their outcomes even if a later leader commits the entry. An operation ends as OPERATION_UNKNOWN if
 * another entry takes its entry's place in the log, or if its commit timeout passes, unless `operation_answer` retries
 * it. */
#include "replica/requests/batches.h"

#include <stdlib.h>
#include <string.h>

#include "core/model/feature_version.h"
#include "replica/cluster/reconfigure.h"
#include "replica/cluster/voter_facts.h"
#include "replica/presence/boot_ids.h"
#include "replica/presence/timeouts.h"
#include "replica/requests/forward.h"
#include "replica/requests/operations.h"
#include "replica/requests/read_index.h"
#include "replica/requests/refusals.h"
#include "replica/requests/wait_ops.h"
#include "replica/requests/wait_wakeup.h"
#include "replica/requests/wait_window.h"
#include "replica/state/cluster_time.h"
#include "replica/state/feature_version.h"
#include "replica/state/state.h"
#include "replica/timetables/facts.h"
#include "replica/timetables/ticks.h"
#include "replica/timetables/unchanged.h"
#include "replica/wait/queue.h"

/* ---- the time of an entry ---- */

/* The wall-clock time doesn't count as agreed until the leader's clock is ready, because the leader's first entry
 * repeats an old cluster time. */
struct stamp stamp_now(struct replica *replica)
{
    struct stamp stamp = {.now_ms = clock_now_ms(replica), .wall = replica_wall_time(replica)};
    stamp.wall.is_agreed &= replica->clock.ready;
    return stamp;
}

/* ---- packing ---- */

/* An entry being put together. */
struct packing {
    struct batch *batch;
    struct stamp stamp;
    struct entry_commands commands;
    size_t capacity; /* the allocated length of `batch->items` */
};

static bool packing_append(struct packing *packing, const struct command *command, const struct item *item)
{
    struct batch *batch = packing->batch;
    if (!entry_commands_add(&packing->commands, command)) {
        return false;
    }
    if (batch->n_items == packing->capacity) {
        packing->capacity = packing->capacity == 0 ? 16 : packing->capacity * 2;
        batch->items = realloc(batch->items, packing->capacity * sizeof batch->items[0]);
        CHECK(batch->items != nullptr);
    }
    batch->items[batch->n_items++] = *item;
    return true;
}

static bool pack_ticks_before(struct replica *replica, struct packing *packing, const struct command *command)
{
    struct catch_up catch_up;
    size_t n = ticks_before(replica, packing->stamp.wall, command, &catch_up);
    for (size_t i = 0; i < n; i++) {
        if (!packing_append(packing, &catch_up.commands[i], &(struct item){0})) {
            return false;
        }
    }
    return true;
}

/* Completes the command with what only the leader knows, and packs it. Returns false if the entry is full. A refusal
 * that changes nothing is held back instead of packed (refusals.h). */
static bool packing_add(struct replica *replica, struct packing *packing, const struct command *asked,
                        const struct item *item)
{
    struct command command = *asked;
    reconfigure_complete(replica, &command);
    struct voter_fact voters[LIMIT_MEMBERS];
    if (command.kind == COMMAND_RENEW && command.renew.phase == PHASE_REBOOTING) {
        voter_facts_resolve(replica, &command.renew.reboot, voters);
    }
    if (item->waiter != nullptr) {
        facts_refresh(replica, packing->stamp.wall, &command.acquire);
        command.acquire.wait_age = waiter_age(item->waiter, replica_now_ns(replica));
    } else {
        facts_resolve(replica, packing->stamp.wall, &command);
    }
    if (refusals_take(replica, packing->stamp, asked, &command, item)) {
        return true;
    }
    if (!pack_ticks_before(replica, packing, &command) || !packing_append(packing, &command, item)) {
        return false;
    }
    unchanged_note_packed(replica, &command);
    refusals_note_packed(replica, &command);
    wait_wakeup_packed(replica, &command);
    return true;
}

static bool pack_own(struct replica *replica, struct packing *packing)
{
    struct operations *operations = replica->operations;
    struct operation *operation = operation_of(operations->queued.first);
    struct outcome outcome;
    if (operation == nullptr) {
        return false;
    }
    if (!feature_version_allows(replica, &operation->command)) {
        chain_remove(&operation->link);
        operation_refuse(replica, operation, OPERATION_NOT_READY);
        return true;
    }
    if (unchanged_answer(replica, packing->stamp.wall, &operation->command, &outcome)) {
        chain_remove(&operation->link);
        operation_answer(replica, operation, OPERATION_APPLIED, &outcome);
        return true;
    }
    if (!packing_add(replica, packing, &operation->command, &(struct item){.own = operation})) {
        return false;
    }
    chain_remove(&operation->link);
    operation->state = OPERATION_PROPOSED;
    return true;
}

static bool pack_waiter(struct replica *replica, struct packing *packing, struct chain *called)
{
    if (called->first == nullptr) {
        return false;
    }
    struct waiter *waiter = OWNER_OF(called->first, struct waiter, turn);
    const struct command command = {.kind = COMMAND_ACQUIRE, .acquire = waiter->command};
    if (!feature_version_allows(replica, &command)) {
        wait_ops_answer(replica, waiter, OPERATION_NOT_READY, nullptr);
        return true;
    }
    struct outcome outcome;
    if (wait_window_refuses(replica, packing->stamp.wall, waiter, &outcome)) {
        wait_ops_answer(replica, waiter, OPERATION_APPLIED, &outcome);
        return true;
    }
    if (!packing_add(replica, packing, &command, &(struct item){.waiter = waiter})) {
        return false;
    }
    wait_ops_proposed(replica, waiter);
    return true;
}

/* Packs the held-back commands that turned out to need an entry. Returns false if some are left for the next entry. */
static bool pack_overturned(struct replica *replica, struct packing *packing)
{
    struct refusal *refusal;
    while ((refusal = refusals_first_overturned(replica)) != nullptr) {
        if (!packing_add(replica, packing, refusal->command, &refusal->item)) {
            return false;
        }
        refusal_free(refusal);
    }
    return true;
}

/* Packs the next forwarded operation. Returns false if there is none or the entry is full. The leader checks the
 * feature version itself: the follower may have checked against a newer table, or left the check to the leader. */
static bool pack_foreign(struct replica *replica, struct packing *packing)
{
    struct operations *operations = replica->operations;
    if (operations->foreign.first == nullptr) {
        return false;
    }
    struct passed *passed = OWNER_OF(operations->foreign.first, struct passed, link);
    const struct frame_operation *operation = &passed->operations[passed->packed];
    uint64_t number = operation->number;
    bool allowed = feature_version_allows(replica, &operation->command);
    struct outcome outcome;
    bool is_unchanged = allowed && unchanged_answer(replica, packing->stamp.wall, &operation->command, &outcome);
    if (allowed && !is_unchanged &&
        !packing_add(replica, packing, &operation->command, &(struct item){.from = passed, .number = number})) {
        return false;
    }
    if (++passed->packed == passed->n_operations) {
        chain_remove(&passed->link);
    }
    if (!allowed) {
        forward_answer(replica, passed, number, OPERATION_NOT_READY, nullptr);
    } else if (is_unchanged) {
        forward_answer(replica, passed, number, OPERATION_APPLIED, &outcome);
    }
    return true;
}

static struct batch *batch_new(struct replica *replica)
{
    struct batch *batch = calloc(1, sizeof *batch);
    CHECK(batch != nullptr);
    batch->number = ++replica->operations->next_batch;
    batch->deadline_ns = replica_now_ns(replica) + replica->options.commit_timeout_ms * NS_PER_MS;
    return batch;
}

static void batch_free(struct batch *batch)
{
    free(batch->items);
    free(batch);
}

/* Responds with `status` to every item that has no response yet. */
static void batch_answer(struct replica *replica, struct batch *batch, enum operation_status status)
{
    for (size_t i = 0; i < batch->n_items; i++) {
        struct item item = batch->items[i];
        batch->items[i] = (struct item){0};
        if (item.own != nullptr) {
            operation_answer(replica, item.own, status, nullptr);
        } else if (item.from != nullptr) {
            forward_answer(replica, item.from, item.number, status, nullptr);
        } else if (item.waiter != nullptr) {
            wait_ops_answer(replica, item.waiter, status, nullptr);
        }
    }
}

/* The entry names at least RULES_VERSION_FLOOR, because rules_version_needed doesn't tell lower versions apart. A node
 * of release 1.2.0 does, and exits on an entry that names less than its commands need. */
static struct raft_buffer encode_entry(struct replica *replica, const struct batch *batch,
                                       const struct entry_commands *commands, struct stamp stamp)
{
    struct storage_figures figures;
    storage_figures(replica->options.storage, &figures);
    struct entry entry = {
        .batch = batch->number,
        .now_ms = stamp.now_ms,
        .wall_ms = stamp.wall.ms,
        .wall_is_agreed = stamp.wall.is_agreed,
        .no_growth = !figures.reserve_ok,
        .rules_version = RULES_VERSION_FLOOR,
    };
    replica->clock.told_reserve = figures.reserve_ok;
    replica->clock.told_agreed = entry.wall_is_agreed;
    memcpy(entry.run_id, replica->run_id, sizeof entry.run_id);
    struct buffer bytes;
    buffer_init(&bytes);
    entry_encode_with(&entry, commands, &bytes);
    struct raft_buffer buffer = {.base = raft_malloc(bytes.len), .len = bytes.len};
    CHECK(buffer.base != nullptr && bytes.len % 8 == 0 && bytes.len <= LIMIT_ENTRY_BYTES);
    memcpy(buffer.base, bytes.base, bytes.len);
    buffer_close(&bytes);
    return buffer;
}

/* Proposes the entry, and takes ownership of the batch.
 *
 * To a follower that hasn't responded lately, libraft sends only one message per heartbeat timeout. The timeout is
 * therefore set to 0 during `raft_apply`, so that every follower is sent the entry now. */
static void batch_propose(struct replica *replica, struct batch *batch, const struct entry_commands *commands,
                          struct stamp stamp)
{
    struct raft *raft = &replica->raft;
    struct raft_buffer buffer = encode_entry(replica, batch, commands, stamp);
    batch->index = raft_last_index(raft) + 1;
    raft_set_heartbeat_timeout(raft, 0);
    int rv = raft_apply(raft, &batch->request, &buffer, 1, nullptr);
    raft_set_heartbeat_timeout(raft, replica->options.heartbeat_ms);
    if (rv != 0) {
        raft_free(buffer.base);
        /* The callers have checked that this node may propose, so this is an internal failure. libraft may have counted
         * an entry that it never stored, and the node can't safely continue. */
        replica_fatal(replica, REPLICA_EXIT_FAILURE, "libraft rejected an entry: %s", raft_strerror(rv));
    }
    batch->in_flight = rv == 0;
    struct batch **link = &replica->operations->batches;
    while (*link != nullptr) {
        link = &(*link)->next;
    }
    *link = batch;
    replica->operations->in_flight++;
    clock_proposed(replica, stamp.now_ms);
    storage_flush(replica->options.storage); /* starts the disk write, after the sends to the followers */
}

/* Proposes an entry with one command of the leader's own, whose outcome no client waits for. */
static void batch_propose_one(struct replica *replica, struct batch *batch, const struct command *command,
                              struct stamp stamp)
{
    struct entry_commands commands = {0};
    CHECK(entry_commands_add(&commands, command));
    batch_propose(replica, batch, &commands, stamp);
    buffer_close(&commands.bytes);
}

/* Proposes a new leader's first entry. The entry also raises an older table to RULES_VERSION_FLOOR, so the leader never
 * serves below that version. The raise has no effect if an earlier entry, not yet applied, has already made it. */
static void propose_leader(struct replica *replica)
{
    struct batch *batch = batch_new(replica);
    uint64_t floor = 0;
    for (unsigned i = 0; i < replica->raft.configuration.n; i++) {
        uint64_t id = replica->raft.configuration.servers[i].id;
        floor = id > floor ? id : floor;
    }
    const struct command leader = {.kind = COMMAND_LEADER, .leader = {.member_id_floor = floor + 1}};
    const struct command raise = {.kind = COMMAND_RULES, .rules = {.version = RULES_VERSION_FLOOR}};
    struct entry_commands commands = {0};
    CHECK(entry_commands_add(&commands, &leader));
    if (!feature_version_may_serve(replica)) {
        CHECK(entry_commands_add(&commands, &raise));
    }
    replica->clock.leader_batch = batch->number;
    batch_propose(replica, batch, &commands, stamp_now(replica));
    buffer_close(&commands.bytes);
}

static void propose_rules(struct replica *replica, uint32_t version)
{
    struct command command = {.kind = COMMAND_RULES, .rules = {.version = version}};
    replica->operations->rules_proposed = version;
    batch_propose_one(replica, batch_new(replica), &command, stamp_now(replica));
}

/* Packs as many requests as fit. The waiters in `called_first` go first, then the acquires that were held back as
 * refusals but need an entry after all. After them, local operations, forwarded operations and the other selected
 * waiters alternate, so that no source starves another. */
static void pack_requests(struct replica *replica, struct packing *packing)
{
    struct waiters *waiters = replica->waiters;
    while (pack_waiter(replica, packing, &waiters->called_first)) {
    }
    if (!pack_overturned(replica, packing)) {
        return;
    }
    /* A source drops out once its next command doesn't fit. Trying it again in each iteration would encode that command
     * every time, and one command may hold a thousand renewals. */
    for (bool own = true, foreign = true, called = true; own || foreign || called;) {
        own = own && pack_own(replica, packing);
        foreign = foreign && pack_foreign(replica, packing);
        called = called && pack_waiter(replica, packing, &waiters->called);
    }
}

static bool has_requests(const struct replica *replica)
{
    const struct operations *operations = replica->operations;
    const struct waiters *waiters = replica->waiters;
    return waiters->called_first.first != nullptr || waiters->called.first != nullptr ||
           operations->queued.first != nullptr || operations->foreign.first != nullptr ||
           refusals_first_overturned(replica) != nullptr;
}

/* True if an entry is needed because a pause of a job, or a drain of a host (no new runs there), is due to begin or end
 * by the wall clock. That takes effect only when an entry is applied. An entry in flight may already do that, so a new
 * one is needed only when the whole log is applied. */
static bool wall_needs_entry(struct replica *replica, int64_t wall_ms)
{
    return lock_table_is_due_by_wall(replica->table, wall_ms) &&
           replica->raft.last_applied == raft_last_index(&replica->raft);
}

/* True if an entry is needed even without a command. That includes this leader's first entry with an agreed wall clock,
 * from which the table learns how long the cluster was down. */
static bool needs_entry(struct replica *replica, struct stamp stamp)
{
    return reads_want_barrier(replica) || clock_tick_due(replica) ||
           (stamp.wall.is_agreed && (!replica->clock.told_agreed || wall_needs_entry(replica, stamp.wall.ms)));
}

/* Proposes at most one entry. Returns false if there was nothing to do. Timetable ticks and agent time-outs are few,
 * and go first so that they always fit. */
static bool propose(struct replica *replica)
{
    struct packing packing = {.stamp = stamp_now(replica)};
    const struct command *ticks = nullptr;
    size_t n_ticks = ticks_collect(replica, packing.stamp.wall, &ticks);
    const struct command *timeouts = nullptr;
    size_t n_timeouts = timeouts_collect(replica, packing.stamp.wall, ticks_serving_since_ns(replica), &timeouts);
    struct command put_node;
    bool has_node = ticks_serving_since_ns(replica) != 0 && boot_ids_collect(replica, &put_node);
    bool is_needed = needs_entry(replica, packing.stamp);
    if (n_ticks + n_timeouts == 0 && !has_node && !is_needed && !has_requests(replica)) {
        return false;
    }
    packing.batch = batch_new(replica);
    packing.commands.limit_bytes = storage_entry_limit(replica->options.storage);
    for (size_t i = 0; i < n_ticks; i++) {
        CHECK(packing_add(replica, &packing, &ticks[i], &(struct item){0}));
    }
    for (size_t i = 0; i < n_timeouts; i++) {
        CHECK(packing_add(replica, &packing, &timeouts[i], &(struct item){0}));
    }
    if (has_node) {
        CHECK(packing_add(replica, &packing, &put_node, &(struct item){0}));
    }
    pack_requests(replica, &packing);
    if (packing.batch->n_items > 0) {
        reads_attach(replica, packing.batch);
        batch_propose(replica, packing.batch, &packing.commands, packing.stamp);
    } else if (is_needed) {
        reads_attach(replica, packing.batch);
        batch_propose_one(replica, packing.batch, &(struct command){.kind = COMMAND_NOOP}, packing.stamp);
    } else {
        batch_free(packing.batch); /* every request was answered without an entry */
    }
    buffer_close(&packing.commands.bytes);
    return true;
}

/* Splits a mass expiry, so that no single apply stalls the event loop. While more than LIMIT_ENTRY_ENDS schedules are
 * due, the leader proposes empty entries, one at a time, that each advance the state time only part of the way. They
 * carry no requests, because a TTL would start at their time, which is in the past. Returns true while nothing else may
 * be proposed. */
static bool propose_portion(struct replica *replica)
{
    uint64_t now_ms = clock_now_ms(replica);
    uint64_t portion_ms = lock_table_portion_ms(replica->table, now_ms, LIMIT_ENTRY_ENDS);
    if (portion_ms >= now_ms) {
        return false;
    }
    if (replica->operations->in_flight == 0) {
        const struct command noop = {.kind = COMMAND_NOOP};
        struct batch *batch = batch_new(replica);
        reads_attach(replica, batch);
        batch_propose_one(replica, batch, &noop,
                          (struct stamp){.now_ms = portion_ms, .wall.ms = replica_wall_time(replica).ms});
    }
    return true;
}

static void propose_all(struct replica *replica)
{
    const struct operations *operations = replica->operations;
    while (replica_leads(replica) && replica->clock.ready && operations->in_flight < LIMIT_ENTRIES_IN_FLIGHT &&
           !replica_holds_proposals(replica) && !propose_portion(replica)) {
        uint32_t version = feature_version_due(replica, replica->operations->rules_proposed);
        struct command command;
        if (version != 0) {
            propose_rules(replica, version);
        } else if (reconfigure_due(replica, &command)) {
            batch_propose_one(replica, batch_new(replica), &command, stamp_now(replica));
        } else if (!propose(replica)) {
            return;
        }
    }
}

void batches_turn(struct replica *replica)
{
    if (replica_leads(replica) && !replica->clock.ready && replica->clock.leader_batch == 0) {
        propose_leader(replica);
    }
    ticks_turn(replica);
    propose_all(replica);
}

void batches_free_retired(struct replica *replica)
{
    struct operations *operations = replica->operations;
    while (operations->retired != nullptr) {
        struct batch *batch = operations->retired;
        operations->retired = batch->next;
        batch_free(batch);
    }
}

/* ---- outcomes ---- */

struct batch *batches_find(struct replica *replica, const struct entry *entry)
{
    if (memcmp(entry->run_id, replica->run_id, sizeof entry->run_id) != 0) {
        return nullptr;
    }
    struct batch *batch = replica->operations->batches;
    while (batch != nullptr && batch->number != entry->batch) {
        batch = batch->next;
    }
    return batch;
}

void batches_outcome(struct replica *replica, struct batch *batch, size_t i, const struct outcome *outcome)
{
    if (i >= batch->n_items) {
        return; /* the command came from batch_propose_one, and has no item */
    }
    struct item item = batch->items[i];
    batch->items[i] = (struct item){0};
    if (item.own != nullptr) {
        operation_answer(replica, item.own, OPERATION_APPLIED, outcome);
    } else if (item.from != nullptr) {
        forward_answer(replica, item.from, item.number, OPERATION_APPLIED, outcome);
    } else if (item.waiter != nullptr) {
        wait_ops_outcome(replica, item.waiter, outcome);
    }
}

static void batch_retire(struct replica *replica, struct batch **link)
{
    struct batch *batch = *link;
    *link = batch->next;
    if (batch->in_flight) {
        batch->in_flight = false;
        replica->operations->in_flight--;
    }
    batch->next = replica->operations->retired;
    replica->operations->retired = batch;
}

/* Called after the entry at `index` was applied. `batch` is its batch, or NULL if this process has none for it. Any
 * other batch at or below `index` was overwritten, or is covered by a snapshot, which holds no outcomes. Its operations
 * end as OPERATION_UNKNOWN. */
void batches_applied(struct replica *replica, struct batch *batch, raft_index index)
{
    struct batch **link = &replica->operations->batches;
    while (*link != nullptr) {
        struct batch *other = *link;
        if (other == batch) {
            batch_retire(replica, link);
        } else if (other->index <= index) {
            reads_detach(replica, other);
            batch_answer(replica, other, OPERATION_UNKNOWN);
            batch_retire(replica, link);
        } else {
            link = &other->next;
        }
    }
    replica_want_turn(replica);
}

void batches_leadership_lost(struct replica *replica)
{
    struct operations *operations = replica->operations;
    for (struct batch *batch = operations->batches; batch != nullptr; batch = batch->next) {
        batch->in_flight = false;
        reads_detach(replica, batch);
    }
    operations->in_flight = 0;
    operations->rules_proposed = 0;
}

/* ---- timeouts ---- */

/* Ends the batch's local operations whose own deadlines have passed, as OPERATION_UNKNOWN. The deadline of a forwarded
 * operation is kept by its follower. This node times such an operation out only in `batches_tick`, together with a
 * batch that is no longer in flight. */
static void expire_own(struct replica *replica, struct batch *batch, uint64_t now_ns)
{
    for (size_t i = 0; i < batch->n_items; i++) {
        const struct item *item = &batch->items[i];
        struct operation *own = item->waiter != nullptr ? item->waiter->own : item->own;
        if (own != nullptr && now_ns >= own->deadline_ns) {
            batch->items[i] = (struct item){0};
            operation_answer(replica, own, OPERATION_UNKNOWN, nullptr);
        }
    }
}

void batches_tick(struct replica *replica, uint64_t now_ns)
{
    struct batch **link = &replica->operations->batches;
    while (*link != nullptr) {
        struct batch *batch = *link;
        expire_own(replica, batch, now_ns);
        if (!batch->in_flight && now_ns >= batch->deadline_ns) {
            batch_answer(replica, batch, OPERATION_UNKNOWN);
            batch_retire(replica, link);
        } else {
            link = &batch->next;
        }
    }
}

/* ---- shutdown ---- */

bool batches_pending(const struct replica *replica)
{
    for (const struct batch *batch = replica->operations->batches; batch != nullptr; batch = batch->next) {
        for (size_t i = 0; i < batch->n_items; i++) {
            const struct item *item = &batch->items[i];
            if (item->own != nullptr || item->from != nullptr || item->waiter != nullptr) {
                return true;
            }
        }
    }
    return false;
}

void batches_answer_all(struct replica *replica)
{
    for (struct batch *batch = replica->operations->batches; batch != nullptr; batch = batch->next) {
        batch_answer(replica, batch, OPERATION_UNKNOWN);
    }
}

/* Frees a list of batches, but not their waiters, which the wait queue owns. */
static void free_batches(struct batch *batch)
{
    while (batch != nullptr) {
        struct batch *next = batch->next;
        for (size_t i = 0; i < batch->n_items; i++) {
            if (batch->items[i].from != nullptr) {
                forward_forget(batch->items[i].from);
            }
        }
        batch_free(batch);
        batch = next;
    }
}

void batches_free(struct replica *replica)
{
    struct operations *operations = replica->operations;
    free_batches(operations->batches);
    free_batches(operations->retired);
    operations->batches = operations->retired = nullptr;
}
