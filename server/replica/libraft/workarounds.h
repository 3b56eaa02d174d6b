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
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

struct guards_world {
    /* Hands a message to libraft (its recv callback), which takes the payload. */
    void (*deliver)(void *arg, struct raft_message *message);
    /* A snapshot goes to this peer, or went until less than GUARD_AFTER_TRANSFER_MS ago; id 0: to any peer. */
    bool (*install_recent)(void *arg, raft_id id);
    bool (*answers)(void *arg, raft_id id); /* both streams are up, and it responds */
    uint64_t (*log_bytes)(void *arg);       /* since the newest snapshot; UINT64_MAX: the disk is full */
    uint64_t (*now_ms)(void *arg);
    /* Called when libraft or a peer violates an invariant. batond exits; in the simulator it returns. */
    void (*fatal)(void *arg, const char *sentence);
};

#define GUARD_AFTER_TRANSFER_MS 1000u
#define GUARD_LOG_BYTES         (256ull * 1024u * 1024u) /* past it guard 12 lets a snapshot be taken all the same */

/* Guard 18: the last entry that was sent to a member in this term; 0 after guards_allow_resend. */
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
    bool waits_for_disk;       /* guard 17; set while a due snapshot waits only for the disk */
    bool stale_reply;          /* the reply that libraft sends now carries an uninitialised index */
    uint64_t heard_ms;         /* when the last AppendEntries or InstallSnapshot of a current term came */
    bool has_held;             /* guard 6 */
    struct raft_message held;  /* its server_address is not kept */
    raft_index leader_commit;  /* of the last AppendEntries of a current term */
    raft_index snapshot_index; /* guard 9: of the last snapshot that snapshot_get gave */
    raft_term snapshot_term;
    struct guards_sent sent[LIMIT_MEMBERS]; /* by position in the configuration */
};

void guards_init(struct guards *guards, struct raft *raft, const struct guards_world *world, void *arg);
/* Frees the message that guard 6 is holding, if any. */
void guards_close(struct guards *guards);

/* ---- receiving ---- Passes a message through the guards to libraft, or drops it. Always takes its payload. */
void guards_receive(struct guards *guards, struct raft_message *message);
/* Delivers the InstallSnapshot that guard 6 is holding, if libraft can take it now. Must not be called from inside
 * libraft. Returns true if the message was delivered or dropped. */
bool guards_release_held(struct guards *guards);
/* Called when the stream from `id` has ended. Drops a message from `id` that guard 6 is holding, and returns true if
 * so. */
bool guards_stream_ended(struct guards *guards, raft_id id);

/* ---- sending ---- may change `message` (a copy of libraft's). False: drop it. */
bool guards_send(struct guards *guards, struct raft_message *message);
/* Guard 18: a message to `id` was lost or rejected, so its unacknowledged entries may be sent again. */
void guards_allow_resend(struct guards *guards, raft_id id);

/* ---- around the state machine ---- */
/* Guards 11 and 12: NULL when a snapshot may be taken now, else the reason why not. */
const char *guards_snapshot_busy(const struct guards *guards);
/* True if a snapshot has to wait only for this node's disk to store the entries that are already applied. */
bool guards_snapshot_lacks_disk(const struct guards *guards);
/* Guard 13: `next_index` is what storage appends at next. False after `fatal`. */
bool guards_check_append(struct guards *guards, raft_index next_index);

/* What `load` is about to give to libraft. */
struct guards_log {
    raft_index snapshot_index; /* 0: no snapshot */
    raft_term snapshot_term;
    const struct raft_configuration *snapshot_configuration;
    raft_index start_index;
    const struct raft_entry *entries;
    size_t n_entries;
};
/* Guard 15: drops (n_entries = 0, start_index = after the snapshot) a log that contradicts the snapshot. True when it did. */
bool guards_load(const struct guards *guards, struct guards_log *log);
/* Guard 14: we are the only voter of the newest configuration: `load` must store term + 1 without a vote first. */
bool guards_sole_voter(const struct guards *guards, raft_id id, const struct guards_log *log);

/* ---- reading libraft ---- */

/* Between raft_init and raft_start: true when the fields that the guards read are where this build's header has them.
 * (The shared library doesn't export raft_version_number, so that its behaviour has to tell.) Changes nothing. */
bool guards_layout_known(struct raft *raft);
/* The term of the entry at `index`, or of the snapshot that ends there; 0 when neither is known. */
raft_term guards_term_of(const struct raft *raft, raft_index index);
const struct raft_server *guards_server(const struct raft *raft, raft_id id);
/* True when `bytes` are a configuration in libraft's encoding, which it decodes without looking at the bounds. */
bool guards_configuration_valid(const void *bytes, size_t len);

/* Frees a message's payload. */
void guards_free_message(struct raft_message *message);

#endif
