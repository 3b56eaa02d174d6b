/* workarounds: keeps the known defects of libraft 0.22.1 from being triggered. Each workaround is called a guard.
 *
 * Every incoming Raft message passes through guards_receive, and every outgoing one through guards_send. The replica
 * also consults the guards before it appends entries, takes a snapshot or loads the log. docs/internals/libraft.md
 * numbers the guards. Each is a function named after its number, and only tests can disable it. The guards read fields
 * of struct raft, and guard 16 writes some, so the build accepts only this version of libraft.
 *
 * This file depends on no other part of the replica. It learns about streams and snapshot transfers through struct
 * guards_world. */
#ifndef BATON_REPLICA_LIBRAFT_WORKAROUNDS_H
#define BATON_REPLICA_LIBRAFT_WORKAROUNDS_H

#include <raft.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

struct guards_world {
    /* Passes a message to libraft's receive callback, which takes ownership of the payload. */
    void (*deliver)(void *arg, struct raft_message *message);
    /* True if a snapshot is being sent to member `id`, or was until less than GUARD_AFTER_TRANSFER_MS ago. An `id` of 0
     * stands for any member, except one that is too full to accept the snapshot. */
    bool (*install_recent)(void *arg, raft_id id);
    bool (*answers)(void *arg, raft_id id); /* true if the member's streams are up and it responds */
    uint64_t (*log_bytes)(void *arg);       /* the log's size since the last snapshot; UINT64_MAX: disk full */
    uint64_t (*now_ms)(void *arg);
    /* Called when libraft or a peer violates an invariant. batond exits; in the simulator it returns. */
    void (*fatal)(void *arg, const char *sentence);
};

#define GUARD_AFTER_TRANSFER_MS 1000u
/* Once the log has grown by more than this since the last snapshot, guard 12 stops delaying the next one. */
#define GUARD_LOG_BYTES         (256ull * 1024u * 1024u)

/* For guard 18: `index` is the last entry that was sent to member `id` in `term`. guards_allow_resend resets it to
 * 0. */
struct guards_sent {
    raft_id id;
    raft_term term;
    raft_index index;
};

struct guards {
    struct raft *raft;
    const struct guards_world *world;
    void *arg;
    unsigned off; /* tests only: bit N − 1 switches guard N off */
    unsigned election_timeout_ms;
    unsigned trailing;
    bool dead;
    bool waits_for_disk;       /* for guard 17: a due snapshot waits only for the disk */
    bool stale_reply;          /* for guard 1: the response being sent has an uninitialized index */
    uint64_t heard_ms;         /* when the last non-stale AppendEntries or InstallSnapshot arrived */
    bool has_held;             /* guard 6 is holding an InstallSnapshot in `held` */
    struct raft_message held;  /* its `server_address` is NULL */
    raft_index leader_commit;  /* from the last AppendEntries that wasn't from an older term */
    raft_index snapshot_index; /* for guard 9: the last snapshot that snapshot_get returned */
    raft_term snapshot_term;
    struct guards_sent sent[LIMIT_MEMBERS]; /* indexed by the member's position in the configuration */
};

void guards_init(struct guards *guards, struct raft *raft, const struct guards_world *world, void *arg);
/* Frees the message that guard 6 is holding, if any. */
void guards_close(struct guards *guards);

/* ---- receiving ---- */

/* Passes a message through the guards to libraft, or drops it. Always takes ownership of its payload. */
void guards_receive(struct guards *guards, struct raft_message *message);
/* Delivers the InstallSnapshot that guard 6 is holding, if libraft can take it now. Must not be called from inside
 * libraft. Returns true if the message was delivered or dropped. */
bool guards_release_held(struct guards *guards);
/* Called when the stream from `id` has ended. Drops a message from `id` that guard 6 is holding, and returns true if
 * so. */
bool guards_stream_ended(struct guards *guards, raft_id id);

/* ---- sending ---- */

/* Applies the guards to an outgoing message. They may change `message`, so it must be a copy of libraft's. Returns
 * false if the message must be dropped. */
bool guards_send(struct guards *guards, struct raft_message *message);
/* Guard 18: a message to `id` was lost or rejected, so its unacknowledged entries may be sent again. */
void guards_allow_resend(struct guards *guards, raft_id id);

/* ---- snapshots, appends and loading ---- */

/* Guards 11 and 12: returns NULL if a snapshot may be taken now, and otherwise the reason why not. */
const char *guards_snapshot_busy(const struct guards *guards);
/* True if a snapshot has to wait only for this node's disk to store the entries that are already applied. */
bool guards_snapshot_lacks_disk(const struct guards *guards);
/* Guard 13: checks that libraft and storage agree on where the log ends. `next_index` is the index that storage will
 * give to the entry after the current append. On a mismatch, this calls `fatal` and returns false. */
bool guards_check_append(struct guards *guards, raft_index next_index);

/* The stored snapshot and log that the `load` function of struct raft_io is about to pass to libraft. */
struct guards_log {
    raft_index snapshot_index; /* 0: no snapshot */
    raft_term snapshot_term;
    const struct raft_configuration *snapshot_configuration;
    raft_index start_index;
    const struct raft_entry *entries;
    size_t n_entries;
};
/* Guard 15: if the log contradicts the snapshot, this empties `log`, makes it start after the snapshot, and returns
 * true. The caller must then free the entries. */
bool guards_load(const struct guards *guards, struct guards_log *log);
/* Guard 14: true if node `id` is the only voter of the newest configuration. `load` must then store the next term,
 * without a vote, before it returns. */
bool guards_sole_voter(const struct guards *guards, raft_id id, const struct guards_log *log);

/* ---- access to libraft's state ---- */

/* True if the loaded libraft has the fields that the guards read at the offsets that this build's header gives. The
 * shared library doesn't export raft_version_number, so this sets some options, reads the fields back and restores
 * them. Call it between raft_init and raft_start. */
bool guards_layout_known(struct raft *raft);
/* The term of the entry at `index`, or of the snapshot that ends there; 0 when neither is known. */
raft_term guards_term_of(const struct raft *raft, raft_index index);
const struct raft_server *guards_server(const struct raft *raft, raft_id id);
/* True if `bytes` are a valid configuration in libraft's encoding. Call this before decoding one, because libraft's
 * decoder doesn't check bounds. */
bool guards_configuration_valid(const void *bytes, size_t len);

/* Frees a message's payload. */
void guards_free_message(struct raft_message *message);

#endif
