/* entry: encodes and decodes one Raft log entry, which holds a batch of commands and the leader's time.
 *
 * server/codec converts between the plain structs of core and bytes, using protobuf-c: log entries (this file),
 * messages between members (frame.h), snapshots (snapshot.h) and backups (backup.h). It validates what it decodes and,
 * except for snapshots, what it encodes. It does no I/O.
 *
 * The leader (replica/requests/batches.c) adds commands with entry_commands_add, and finishes the entry with
 * entry_encode_with. Every node calls entry_decode when it applies the committed entry (replica/requests/apply.c). A
 * node that cannot decode an entry stops (law 9 in ARCHITECTURE.md), so each error comes with a message that says why.
 *
 * Later releases must read these bytes, so the meaning of a field never changes. tests/unit/server/codec/golden holds
 * samples. */
#ifndef BATON_CODEC_ENTRY_H
#define BATON_CODEC_ENTRY_H

#include "base/error.h"
#include "base/slice.h"
#include "core/model/command.h"

#define ENTRY_MEMORY_FACTOR 192u

struct entry {
    uint8_t run_id[16]; /* identifies the leader's process that proposed the entry */
    /* The entry's number among those that this process has proposed. When the entry is applied, the process uses the
     * number to find the requests that wait for its outcomes. */
    uint64_t batch;
    uint64_t now_ms; /* cluster time: the leader's monotonic count of milliseconds */
    int64_t wall_ms;
    bool no_growth;
    bool wall_is_agreed; /* a majority of the voters agrees on `wall_ms` (see `struct apply_context`) */
    /* A build that lacks this feature version refuses the entry. It can be lower than what the commands need: release
     * 1.2.0 wrote version 6 for a trigger with `has_seen`. */
    uint32_t rules_version;
    const struct command *commands;
    size_t n_commands;
};

/* Collects the commands of an entry, and encodes each as it is added. Zero-initialize it; the owner closes `bytes`. */
struct entry_commands {
    struct buffer bytes;
    uint32_t rules_version; /* the highest feature version that a command needs; 0 if empty */
    size_t limit_bytes;     /* a size limit for the entry below LIMIT_ENTRY_BYTES; 0: none */
};
/* Adds a command. Returns false and adds nothing if the entry could exceed its size limit. The first command always
 * fits. An invalid name, length or range fails a CHECK here, because such a command in the log would stop every
 * node. */
bool entry_commands_add(struct entry_commands *commands, const struct command *command) MUST_CHECK;
/* An upper bound for the size of an entry without commands. */
size_t entry_overhead(void);

/* Appends the entry to `bytes`, padded to a multiple of 8 as libraft requires. CHECKs that each command is valid and
 * fits. The encoded feature version is entry->rules_version, or what a command needs if that is higher. */
void entry_encode(const struct entry *entry, struct buffer *bytes);
/* Like entry_encode, but takes the already encoded `commands` instead of entry->commands. */
void entry_encode_with(const struct entry *entry, const struct entry_commands *commands, struct buffer *bytes);

/* Decodes and validates an entry. The decoded commands and strings point into `arena` and `bytes`. A well-formed entry
 * takes at most ENTRY_MEMORY_FACTOR times its length from the arena.
 *
 * Returns ERROR_INVALID if the bytes are not a valid entry. Returns ERROR_VERSION if the format, the feature version, a
 * kind of command or a field is newer than this build. `text` receives the exact reason. */
enum error entry_decode(struct slice bytes, struct arena *arena, struct entry *entry, struct error_text *text)
    MUST_CHECK;
/* Checks only the prefix and the padding, including whether this build knows the format and the feature version. It is
 * cheap enough to run on the whole log at startup. */
enum error entry_check(struct slice bytes, struct error_text *text) MUST_CHECK;

#endif
