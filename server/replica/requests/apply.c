/* apply: executes a committed log entry. This is where an acquire is granted.
 *
 * Leader and followers run the same steps: decode the entry, advance the table to the entry's cluster time, which
 * expires the locks that are due, and apply each command. The process that proposed the entry also passes each outcome
 * to batches.c, which responds to the requester. The other nodes discard the outcomes.
 *
 * Apply never fails: a refusal is an outcome. An entry that can't be decoded, or that needs a feature version that
 * isn't in force, ends the process, because a node that skipped it would diverge from the others (law 9 in
 * ARCHITECTURE.md). */
#include "replica/requests/apply.h"

#include <string.h>

#include "codec/entry.h"
#include "replica/cluster/reconfigure.h"
#include "replica/requests/batches.h"
#include "replica/requests/read_index.h"
#include "replica/requests/wait_wakeup.h"
#include "replica/state/cluster_time.h"
#include "replica/state/feature_version.h"
#include "replica/state/state.h"

static void note_changes(struct replica *replica, const struct entry *entry, const struct lock_table_counts *before)
{
    struct lock_table_counts after;
    lock_table_count(replica->table, &after);
    if (memcmp(entry->run_id, replica->run_id, sizeof entry->run_id) == 0) {
        replica->expirations += after.expirations - before->expirations;
    }
    if (after.wall_is_agreed && !before->wall_is_agreed) {
        wait_wakeup_downtime(replica);
    }
    if (after.rules_version != before->rules_version) {
        log_info(replica->options.log, "feature version raised", LOG_U64("from", before->rules_version),
                 LOG_U64("to", after.rules_version), LOG_U64("index", after.index));
    }
}

/* Logs a hash of the lock table at every log index that is a multiple of `state_hash_every`. libraft doesn't pass its
 * own entries (barriers and configurations) to `apply_entry`, so no node logs a hash at their indexes. */
static void log_state_hash(const struct replica *replica, raft_index index)
{
    uint64_t every = replica->options.state_hash_every;
    if (every == 0 || index % every != 0) {
        return;
    }
    char hash[33];
    struct digest128 digest = lock_table_digest(replica->table);
    digest128_print(&digest, hash);
    log_info(replica->options.log, "state hash", LOG_U64("index", index),
             LOG_U64("rules", feature_version_in_force(replica)), LOG_TEXT("hash", hash));
}

static void on_event(void *arg, const struct event *event)
{
    struct replica *replica = arg;
    wait_wakeup_event(replica, event);
    if (replica->options.event != nullptr) {
        replica->options.event(replica->options.arg, event);
    }
}

void apply_observe_table(struct replica *replica)
{
    lock_table_observe(replica->table, on_event, replica);
    replica->applied_ns = replica_now_ns(replica);
}

/* Passes a command's outcome to the modules that react to it. This must run before the next command is applied, because
 * the outcome points into table memory that may then change. */
static void note_outcome(struct replica *replica, const struct command *command, const struct outcome *outcome,
                         bool is_own)
{
    if (command->kind == COMMAND_ACQUIRE && outcome->code == OUTCOME_DONE) {
        wait_wakeup_granted(replica, &command->acquire);
    }
    if (is_own) {
        reconfigure_noted(replica, command, outcome);
    }
}

static void apply_commands(struct replica *replica, const struct entry *entry, raft_index index)
{
    struct batch *batch = batches_find(replica, entry);
    struct lock_table_counts before;
    lock_table_count(replica->table, &before);
    struct apply_context context = {
        .index = index,
        .now_ms = entry->now_ms,
        .wall_ms = entry->wall_ms,
        .no_growth = entry->no_growth,
        .wall_is_agreed = entry->wall_is_agreed,
    };
    replica->applied_ns = replica_now_ns(replica);
    replica->no_growth = entry->no_growth;
    lock_table_advance(replica->table, &context);
    for (size_t i = 0; i < entry->n_commands; i++) {
        struct outcome outcome = {0};
        lock_table_apply(replica->table, &context, &entry->commands[i], &outcome);
        note_outcome(replica, &entry->commands[i], &outcome, batch != nullptr);
        if (batch != nullptr) {
            batches_outcome(replica, batch, i, &outcome);
        }
    }
    note_changes(replica, entry, &before);
    if (batch != nullptr) {
        clock_applied(replica, batch->number);
        reads_barrier_applied(replica, batch);
    }
    batches_applied(replica, batch, index);
    reads_applied(replica, index);
}

int apply_entry(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
    struct replica *replica = fsm->data;
    *result = nullptr;
    if (replica->dead) {
        /* The node has failed and is about to exit. Here and after the fatal errors below, the result is still 0,
         * because libraft would free the entries twice if apply returned an error. */
        return 0;
    }
    raft_index index = raft_last_applied(&replica->raft) + 1;
    struct slice bytes = {.base = buf->base, .len = buf->len};
    struct entry entry;
    struct error_text text = {{0}};
    arena_clear(&replica->apply_arena);
    enum error error = entry_decode(bytes, &replica->apply_arena, &entry, &text);
    if (error != ERROR_NONE) {
        replica_fatal(replica, error == ERROR_VERSION ? REPLICA_EXIT_DATA : REPLICA_EXIT_FAILURE,
                      "entry %llu can't be decoded: %s", index, text.text);
        return 0;
    }
    if (!feature_version_fits(replica->table, &entry)) {
        replica_fatal(replica, REPLICA_EXIT_DATA, "entry %llu needs a feature version that no earlier entry enabled",
                      index);
        return 0;
    }
    apply_commands(replica, &entry, index);
    log_state_hash(replica, index);
    if (replica->options.applied != nullptr) {
        replica->options.applied(replica->options.arg, index, replica->table);
    }
    return 0;
}
