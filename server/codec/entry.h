/* entry: the bytes of one log entry (all operations of one loop turn), through protobuf-c.
 *
 * The bytes are kept for ever and read by later versions: tests/unit/server/codec/golden holds them, and changing a field's meaning is not
 * done. An entry that can't be understood is a reason to stop (law 9), so decoding tells why. */
#ifndef BATON_CODEC_ENTRY_H
#define BATON_CODEC_ENTRY_H

#include "base/error.h"
#include "base/slice.h"
#include "core/model/command.h"

#define ENTRY_MEMORY_FACTOR 160u

struct entry {
    uint8_t run_id[16]; /* the proposing process */
    uint64_t batch;     /* counts that process's entries; with run_id it finds the requests again */
    uint64_t now_ms;    /* proposer's cluster time */
    int64_t wall_ms;
    bool no_growth;
    bool wall_is_agreed;    /* as in apply_context; it needs rules 4, and encoding raises rules_version to that */
    uint32_t rules_version; /* the newest rules that any of its commands needs, or later ones */
    const struct command *commands;
    size_t n_commands;
};

/* The commands of an entry while they are collected, encoded as they come. Begins as zeros; its owner closes `bytes`. */
struct entry_commands {
    struct buffer bytes;
    uint32_t rules_version; /* the newest that any of them needs; 0 without one */
    size_t limit_bytes;     /* of the entry, if less than LIMIT_ENTRY_BYTES; else 0 */
};
/* False, and nothing is added, when the entry might become longer than its limit; a first one always fits. CHECKs that
 * the command keeps to the contract's rules (names, lengths, ranges): one that doesn't would stop every node that reads it. */
bool entry_commands_add(struct entry_commands *commands, const struct command *command) MUST_CHECK;
/* What an entry without commands takes, at most. */
size_t entry_overhead(void);

/* Appends the entry to `bytes`. The length is a multiple of 8, as libraft demands of a log entry. CHECKs that each command can be
 * added as above, and needs no newer rules than the entry says. */
void entry_encode(const struct entry *entry, struct buffer *bytes);
/* The same with `commands` in place of those of `entry`. */
void entry_encode_with(const struct entry *entry, const struct entry_commands *commands, struct buffer *bytes);

/* Commands and strings live in `arena` and in `bytes`; a well-formed entry takes at most ENTRY_MEMORY_FACTOR times its length of the arena.
 * ERROR_INVALID: not an entry. ERROR_VERSION: it has a format, rules (needed, or raised to), a kind of command or a field
 * newer than this build. `text` says which. */
enum error entry_decode(struct slice bytes, struct arena *arena, struct entry *entry, struct error_text *text)
    MUST_CHECK;
/* The same from the first bytes alone: whether this build knows the format and the rules. Cheap, also for a long log. */
enum error entry_check(struct slice bytes, struct error_text *text) MUST_CHECK;

#endif
