/* The format of a log entry: a 16-byte prefix, the message `Entry` of entry.proto, and zeros up to a multiple of 8.
 *
 *    0  "BTNE"
 *    4  u16 format, 1
 *    6  u16 zero
 *    8  u32 length of the message
 *   12  u32 feature version that a build must support to apply the entry
 *
 * The format and the feature version come first, so that an older build can report which version it would need. The
 * bytes have passed a checksum before they are decoded. A malformed entry therefore means a bug or a foreign file, and
 * the caller stops the node. */
#include "codec/entry.h"

#include <string.h>

#include "base/limits.h"
#include "base/min_max.h"
#include "codec/entry.pb-c.h"
#include "codec/layouts.h"
#include "core/model/feature_version.h"

#define ENTRY_MAGIC        "BTNE"
#define ENTRY_FORMAT       1u
#define ENTRY_PREFIX_BYTES 16u
#define ENTRY_ALIGNMENT    8u

/* ---- encoding ---- */

static void entry_append_header(const struct entry *entry, struct buffer *bytes)
{
    Wire__EntryHeader header;
    wire__entry_header__init(&header);
    header.run_id = wire_fixed(entry->run_id, sizeof entry->run_id);
    header.batch = entry->batch;
    header.now_ms = entry->now_ms;
    header.wall_ms = entry->wall_ms;
    header.has_no_growth = entry->no_growth;
    header.no_growth = entry->no_growth;
    WIRE_SET(&header, wall_is_agreed, entry->wall_is_agreed);
    Wire__Entry part;
    wire__entry__init(&part);
    part.header = &header;
    wire_append(&part.base, bytes);
}

/* Encodes the command as an Entry message of its own. Protobuf merges concatenated messages into one. */
bool entry_commands_add(struct entry_commands *commands, const struct command *command)
{
    struct wire_writer writer;
    wire_writer_init(&writer, true);
    Wire__Command wire;
    command_to_wire(command, &writer, &wire);
    Wire__Command *one[] = {&wire};
    Wire__Entry part;
    wire__entry__init(&part);
    part.n_commands = 1;
    part.commands = one;
    size_t before = commands->bytes.len;
    wire_append(&part.base, &commands->bytes);
    wire_writer_close(&writer);
    size_t len = entry_overhead() + commands->bytes.len;
    if (len > LIMIT_ENTRY_BYTES || (commands->limit_bytes != 0 && before > 0 && len > commands->limit_bytes)) {
        commands->bytes.len = before;
        return false;
    }
    uint32_t needed = rules_version_needed(command);
    commands->rules_version = needed > commands->rules_version ? needed : commands->rules_version;
    return true;
}

size_t entry_overhead(void)
{
    /* The largest encoded `EntryHeader`: its two flags are optional, and the other fields have fixed lengths. */
    const size_t header = 2 + (2 + 16) + 3 * (1 + 8) + 2 * 2;
    return ENTRY_PREFIX_BYTES + header + ENTRY_ALIGNMENT - 1;
}

void entry_encode_with(const struct entry *entry, const struct entry_commands *commands, struct buffer *bytes)
{
    size_t start = bytes->len;
    memset(buffer_extend(bytes, ENTRY_PREFIX_BYTES), 0, ENTRY_PREFIX_BYTES);
    entry_append_header(entry, bytes);
    buffer_append_slice(bytes, buffer_slice(&commands->bytes));
    size_t body = bytes->len - start - ENTRY_PREFIX_BYTES;
    CHECK(body <= LIMIT_ENTRY_BYTES - ENTRY_PREFIX_BYTES);
    size_t padding = (ENTRY_ALIGNMENT - body % ENTRY_ALIGNMENT) % ENTRY_ALIGNMENT;
    memset(buffer_extend(bytes, padding), 0, padding);

    uint8_t *prefix = bytes->base + start;
    memcpy(prefix, ENTRY_MAGIC, 4);
    bytes_put_u16(prefix + 4, ENTRY_FORMAT);
    bytes_put_u32(prefix + 8, (uint32_t)body);
    bytes_put_u32(prefix + 12, MAX(entry->rules_version, commands->rules_version));
}

void entry_encode(const struct entry *entry, struct buffer *bytes)
{
    struct entry_commands commands = {0};
    for (size_t i = 0; i < entry->n_commands; i++) {
        CHECK(entry_commands_add(&commands, &entry->commands[i]));
    }
    entry_encode_with(entry, &commands, bytes);
    buffer_close(&commands.bytes);
}

/* ---- decoding ---- */

/* Checks an entry's prefix and padding. Sets `body` to the protobuf message between them. */
static enum error entry_open(struct slice bytes, uint32_t *rules_version, struct slice *body, struct error_text *text)
{
    if (bytes.len < ENTRY_PREFIX_BYTES || bytes.len > LIMIT_ENTRY_BYTES || bytes.len % ENTRY_ALIGNMENT != 0) {
        return error_set(text, ERROR_INVALID, "%zu bytes can't be a log entry", bytes.len);
    }
    if (memcmp(bytes.base, ENTRY_MAGIC, 4) != 0 || bytes_get_u16(bytes.base + 6) != 0) {
        return error_set(text, ERROR_INVALID, "a log entry has an invalid header");
    }
    unsigned format = bytes_get_u16(bytes.base + 4);
    if (format == 0) {
        return error_set(text, ERROR_INVALID, "a log entry has format 0");
    }
    if (format > ENTRY_FORMAT) {
        return error_set(text, ERROR_VERSION,
                         "a log entry has format %u, and this build reads up to %u: install the newer batond", format,
                         ENTRY_FORMAT);
    }
    *rules_version = bytes_get_u32(bytes.base + 12);
    if (*rules_version > rules_version_newest()) {
        return error_set(
            text, ERROR_VERSION,
            "a log entry needs feature version %u, and this build supports up to %u: install the newer batond",
            (unsigned)*rules_version, (unsigned)rules_version_newest());
    }
    size_t len = bytes_get_u32(bytes.base + 8);
    if (len > bytes.len - ENTRY_PREFIX_BYTES || bytes.len - ENTRY_PREFIX_BYTES - len >= ENTRY_ALIGNMENT) {
        return error_set(text, ERROR_INVALID, "a log entry of %zu bytes declares a body of %zu", bytes.len, len);
    }
    for (size_t i = ENTRY_PREFIX_BYTES + len; i < bytes.len; i++) {
        if (bytes.base[i] != 0) {
            return error_set(text, ERROR_INVALID, "the padding of a log entry isn't zero");
        }
    }
    *body = (struct slice){.base = bytes.base + ENTRY_PREFIX_BYTES, .len = len};
    return ERROR_NONE;
}

static enum error entry_take_command(const Wire__Command *wire, size_t number, struct arena *arena,
                                     struct command *command, struct error_text *text)
{
    enum error error = command_from_wire(wire, arena, command);
    if (error == ERROR_VERSION) {
        return error_set(text, error,
                         "command %zu of a log entry has a kind, field or feature version unknown to this build, which "
                         "supports up to %u: install the newer batond",
                         number, (unsigned)rules_version_newest());
    }
    if (error != ERROR_NONE) {
        return error_set(text, error, "command %zu of a log entry is invalid", number);
    }
    return ERROR_NONE;
}

static enum error entry_take_commands(const Wire__Entry *wire, struct arena *arena, struct entry *entry,
                                      struct error_text *text)
{
    struct command *commands = arena_alloc(arena, wire->n_commands * sizeof *commands);
    if (commands == nullptr) {
        return error_set(text, ERROR_INVALID, "a log entry exceeds its memory limit");
    }
    for (size_t i = 0; i < wire->n_commands; i++) {
        enum error error = entry_take_command(wire->commands[i], i, arena, &commands[i], text);
        if (error != ERROR_NONE) {
            return error;
        }
    }
    entry->commands = commands;
    entry->n_commands = wire->n_commands;
    return ERROR_NONE;
}

enum error entry_check(struct slice bytes, struct error_text *text)
{
    uint32_t rules_version;
    struct slice body;
    return entry_open(bytes, &rules_version, &body, text);
}

enum error entry_decode(struct slice bytes, struct arena *arena, struct entry *entry, struct error_text *text)
{
    *entry = (struct entry){0};
    struct slice body = {0};
    enum error error = entry_open(bytes, &entry->rules_version, &body, text);
    if (error != ERROR_NONE) {
        return error;
    }
    ProtobufCAllocator allocator = wire_allocator(arena);
    const Wire__Entry *wire = wire__entry__unpack(&allocator, body.len, body.base);
    if (wire == nullptr) {
        return error_set(text, ERROR_INVALID, "the body of a log entry is malformed");
    }
    if (!wire_is_known(&wire->base) || (wire->header != nullptr && !wire_is_known(&wire->header->base))) {
        return error_set(text, ERROR_VERSION,
                         "a log entry has a field that this build doesn't know: install the newer batond");
    }
    if (wire->header == nullptr || !wire_take_fixed(wire->header->run_id, entry->run_id, sizeof entry->run_id)) {
        return error_set(text, ERROR_INVALID, "a log entry has no proposer");
    }
    entry->batch = wire->header->batch;
    entry->now_ms = wire->header->now_ms;
    entry->wall_ms = wire->header->wall_ms;
    entry->no_growth = wire->header->no_growth != 0;
    entry->wall_is_agreed = wire->header->wall_is_agreed != 0;
    return entry_take_commands(wire, arena, entry, text);
}
