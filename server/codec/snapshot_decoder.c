/* Loads the chunks of a snapshot into a lock table. The chunks are untrusted, because they may come from another node.
 * The decoder checks that each name and value is valid, and server/core checks that together they form a consistent
 * table. */
#include "codec/snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "codec/layouts.h"
#include "codec/snapshot.pb-c.h"
#include "core/model/feature_version.h"

enum { PART_GROUPS, PART_FREEZES, PART_FLEET, PART_SCHEDULES, PARTS }; /* in the order of the snapshot */

struct snapshot_part {
    uint64_t announced;
    uint64_t loaded;
};

struct snapshot_decoder {
    struct lock_table *table;
    struct arena arena; /* holds the decoded form of the current chunk */
    bool begun;
    bool failed;
    struct snapshot_part parts[PARTS];
};

/* The memory limit for decoding one chunk. The unpacked messages of a well-formed chunk are several times as large as
 * its bytes. */
#define SNAPSHOT_ARENA_BYTES (64u * LIMIT_SNAPSHOT_CHUNK_BYTES)

struct snapshot_decoder *snapshot_decoder_open(struct lock_table *table)
{
    struct snapshot_decoder *decoder = calloc(1, sizeof *decoder);
    CHECK(decoder != nullptr);
    decoder->table = table;
    arena_init(&decoder->arena, SNAPSHOT_ARENA_BYTES);
    return decoder;
}

void snapshot_decoder_close(struct snapshot_decoder *decoder)
{
    if (decoder != nullptr) {
        arena_close(&decoder->arena);
        free(decoder);
    }
}

static enum error refuse_newer(struct error_text *text)
{
    return error_set(text, ERROR_VERSION, "the snapshot has content unknown to this build: install the newer batond");
}

/* Checks that the format fits the feature version. A table under feature version 1 must be in format 1, and has neither
 * groups nor freezes. Later feature versions need a later format. */
static bool format_is_sound(const Wire__TableImage *wire)
{
    bool has_groups = wire->has_groups || wire->has_freezes;
    return wire->rules_version < RULES_VERSION_GROUPS ? wire->format == SNAPSHOT_FORMAT_OLDEST && !has_groups
                                                      : wire->format > SNAPSHOT_FORMAT_OLDEST;
}

static void keep_text(char *to, ProtobufCBinaryData from)
{
    if (from.len > 0) {
        memcpy(to, from.data, from.len); /* `to` is zeroed and longer than any valid text, so it stays terminated */
    }
}

static enum error change_from_wire(const Wire__MemberChange *wire, struct member_change *change)
{
    if (!wire_is_known(&wire->base)) {
        return ERROR_VERSION;
    }
    bool has_addresses = wire->has_http && wire->has_raft;
    if (!name_is_valid(wire_slice(wire->name)) || (wire->adds != 0) != has_addresses ||
        (has_addresses && (!address_is_valid(wire_slice(wire->http)) || !address_is_valid(wire_slice(wire->raft)))) ||
        !wire_take_fixed(wire->incarnation, change->incarnation, sizeof change->incarnation)) {
        return ERROR_CORRUPT;
    }
    change->kind = wire->adds ? MEMBER_CHANGE_ADD : MEMBER_CHANGE_REMOVE;
    change->id = wire->id;
    change->replaced_id = wire->replaced_id;
    keep_text(change->name, wire->name);
    if (has_addresses) {
        keep_text(change->http, wire->http);
        keep_text(change->raft, wire->raft);
    }
    return ERROR_NONE;
}

static enum error decode_image(struct snapshot_decoder *decoder, const struct layout *layout, const void *message,
                               void *image)
{
    enum error error = layout_decode(layout, message, &decoder->arena, image);
    return error == ERROR_INVALID ? ERROR_CORRUPT : error;
}

static enum error decode_table(struct snapshot_decoder *decoder, const Wire__TableImage *wire, struct error_text *text)
{
    if (wire->format < SNAPSHOT_FORMAT_OLDEST || wire->format > SNAPSHOT_FORMAT_NEWEST) {
        return error_set(text, wire->format == 0 ? ERROR_CORRUPT : ERROR_VERSION,
                         "the snapshot has format %u, and this build reads %u to %u", (unsigned)wire->format,
                         SNAPSHOT_FORMAT_OLDEST, SNAPSHOT_FORMAT_NEWEST);
    }
    if (wire->rules_version > rules_version_newest()) {
        return error_set(
            text, ERROR_VERSION,
            "the snapshot needs feature version %u, and this build supports up to %u: install the newer batond",
            (unsigned)wire->rules_version, (unsigned)rules_version_newest());
    }
    if (!wire_is_known(&wire->base)) {
        return refuse_newer(text);
    }
    if (!format_is_sound(wire)) {
        return error_set(text, ERROR_CORRUPT,
                         "the snapshot has format %u, which is incompatible with feature version %u or groups",
                         (unsigned)wire->format, (unsigned)wire->rules_version);
    }
    struct table_image image = {
        .now_ms = wire->now_ms,
        .wall_ms = wire->wall_ms,
        .index = wire->index,
        .next_token = wire->next_token,
        .next_member_id = wire->next_member_id,
        .rules_version = wire->rules_version,
        .wall_is_agreed = wire->wall_is_agreed != 0,
    };
    decoder->parts[PART_GROUPS].announced = wire->groups;
    decoder->parts[PART_FREEZES].announced = wire->freezes;
    decoder->parts[PART_FLEET].announced = wire->fleet_items;
    decoder->parts[PART_SCHEDULES].announced = wire->schedules;
    enum error error = wire->change == nullptr ? ERROR_NONE : change_from_wire(wire->change, &image.change);
    if (error == ERROR_NONE && wire->downtime != nullptr) {
        error = decode_image(decoder, &downtime_layout, wire->downtime, &image.downtime);
    }
    if (error == ERROR_NONE && wire->lost_periods != nullptr) {
        error = decode_image(decoder, &lost_periods_layout, wire->lost_periods, &image.lost_periods);
    }
    if (error == ERROR_VERSION) {
        return refuse_newer(text);
    }
    if (error == ERROR_NONE) {
        error = lock_table_load_table(decoder->table, &image);
    }
    return error == ERROR_NONE ? error : error_set(text, error, "the snapshot's counters are invalid");
}

/* ---- loaders for item `i` of a chunk ---- */

static enum error load_group(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    struct group_image image;
    enum error error = decode_image(decoder, &group_image_layout, chunk->groups[i], &image);
    return error == ERROR_NONE ? lock_table_load_group(decoder->table, &image) : error;
}

static enum error load_freeze(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    struct freeze_image image;
    enum error error = decode_image(decoder, &freeze_image_layout, chunk->freezes[i], &image);
    return error == ERROR_NONE ? lock_table_load_freeze(decoder->table, &image) : error;
}

static enum error fleet_item_from_wire(struct snapshot_decoder *decoder, const Wire__FleetItem *wire,
                                       struct fleet_item *item)
{
    switch (wire->kind_case) {
    case WIRE__FLEET_ITEM__KIND_DRAIN:
        item->kind = FLEET_DRAIN;
        return decode_image(decoder, &drain_image_layout, wire->drain, &item->drain);
    case WIRE__FLEET_ITEM__KIND_LIST:
        item->kind = FLEET_JOB_LIST;
        return decode_image(decoder, &job_list_image_layout, wire->list, &item->list);
    case WIRE__FLEET_ITEM__KIND_AGENT:
        item->kind = FLEET_AGENT;
        return decode_image(decoder, &agent_image_layout, wire->agent, &item->agent);
    case WIRE__FLEET_ITEM__KIND_ACTION:
        item->kind = FLEET_ACTION;
        return decode_image(decoder, &action_image_layout, wire->action, &item->action);
    case WIRE__FLEET_ITEM__KIND_NODE:
        item->kind = FLEET_NODE;
        return decode_image(decoder, &node_image_layout, wire->node, &item->node);
    case WIRE__FLEET_ITEM__KIND_REMOVAL:
        item->kind = FLEET_REMOVAL;
        return decode_image(decoder, &removal_image_layout, wire->removal, &item->removal);
    case WIRE__FLEET_ITEM__KIND_PAUSE:
        item->kind = FLEET_PLANNED_PAUSE;
        return decode_image(decoder, &planned_pause_layout, wire->pause, &item->pause);
    default:
        return ERROR_CORRUPT;
    }
}

static enum error load_fleet_item(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    const Wire__FleetItem *wire = chunk->fleet_items[i];
    struct fleet_item item;
    enum error error = wire_is_known(&wire->base) ? fleet_item_from_wire(decoder, wire, &item) : ERROR_VERSION;
    return error == ERROR_NONE ? lock_table_load_fleet_item(decoder->table, &item) : error;
}

static enum error load_schedule(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    struct schedule_image image;
    enum error error = decode_image(decoder, &schedule_image_layout, chunk->schedules[i], &image);
    return error == ERROR_NONE ? lock_table_load_schedule(decoder->table, &image) : error;
}

static const struct {
    const char *item;
    enum error (*load)(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i);
} kinds[PARTS] = {
    [PART_GROUPS] = {"group", load_group},
    [PART_FREEZES] = {"freeze", load_freeze},
    [PART_FLEET] = {"fleet item", load_fleet_item},
    [PART_SCHEDULES] = {"schedule", load_schedule},
};

/* ---- chunks ---- */

static size_t count_items(const Wire__Snapshot *wire, size_t kind)
{
    const size_t counts[PARTS] = {wire->n_groups, wire->n_freezes, wire->n_fleet_items, wire->n_schedules};
    return counts[kind];
}

static bool part_is_whole(const struct snapshot_part *part)
{
    return part->loaded == part->announced;
}

/* The first chunk must hold only the table-wide values. Every other chunk must hold items of exactly one kind, and all
 * earlier kinds must be complete. A late chunk of an earlier kind passes this check, but `decode_items` rejects it,
 * because it exceeds the announced count. */
static bool chunk_is_in_order(const struct snapshot_decoder *decoder, const Wire__Snapshot *wire, bool is_first)
{
    size_t n_kinds = 0;
    bool is_due = true;
    for (size_t kind = 0; kind < PARTS; kind++) {
        n_kinds += count_items(wire, kind) > 0;
        is_due = is_due && (n_kinds > 0 || part_is_whole(&decoder->parts[kind]));
    }
    return is_first ? wire->table != nullptr && n_kinds == 0 : wire->table == nullptr && n_kinds == 1 && is_due;
}

static enum error decode_items(struct snapshot_decoder *decoder, const Wire__Snapshot *wire, struct error_text *text)
{
    size_t kind = 0;
    while (kind + 1 < PARTS && count_items(wire, kind) == 0) {
        kind++;
    }
    struct snapshot_part *part = &decoder->parts[kind];
    if (count_items(wire, kind) > part->announced - part->loaded) {
        return error_set(text, ERROR_CORRUPT, "the snapshot holds more %ss than it announced", kinds[kind].item);
    }
    for (size_t i = 0; i < count_items(wire, kind); i++, part->loaded++) {
        enum error error = kinds[kind].load(decoder, wire, i);
        if (error != ERROR_NONE) {
            return error == ERROR_VERSION ? refuse_newer(text)
                                          : error_set(text, error, "%s %llu of the snapshot is invalid",
                                                      kinds[kind].item, (unsigned long long)part->loaded);
        }
    }
    return ERROR_NONE;
}

static enum error decode_chunk(struct snapshot_decoder *decoder, struct slice chunk, struct error_text *text)
{
    if (chunk.len > LIMIT_SNAPSHOT_CHUNK_BYTES) {
        return error_set(text, ERROR_CORRUPT, "a chunk of the snapshot has %zu bytes", chunk.len);
    }
    arena_clear(&decoder->arena);
    ProtobufCAllocator allocator = wire_allocator(&decoder->arena);
    const Wire__Snapshot *wire = wire__snapshot__unpack(&allocator, chunk.len, chunk.base);
    if (wire == nullptr) {
        return error_set(text, ERROR_CORRUPT, "a chunk of the snapshot is malformed");
    }
    bool first = !decoder->begun;
    decoder->begun = true;
    if (!chunk_is_in_order(decoder, wire, first)) {
        return wire_is_known(&wire->base)
                   ? error_set(text, ERROR_CORRUPT, "the chunks of the snapshot are out of order")
                   : refuse_newer(text);
    }
    enum error error = first ? decode_table(decoder, wire->table, text) : decode_items(decoder, wire, text);
    return error == ERROR_NONE && !wire_is_known(&wire->base) ? refuse_newer(text) : error;
}

enum error snapshot_decoder_chunk(struct snapshot_decoder *decoder, struct slice chunk, struct error_text *text)
{
    CHECK(!decoder->failed);
    enum error error = decode_chunk(decoder, chunk, text);
    decoder->failed = error != ERROR_NONE;
    return error;
}

enum error snapshot_decoder_finish(struct snapshot_decoder *decoder, struct error_text *text)
{
    CHECK(!decoder->failed);
    if (!decoder->begun) {
        return error_set(text, ERROR_CORRUPT, "the snapshot has no chunks");
    }
    for (size_t kind = 0; kind < PARTS; kind++) {
        const struct snapshot_part *part = &decoder->parts[kind];
        if (!part_is_whole(part)) {
            return error_set(text, ERROR_CORRUPT, "the snapshot announced %llu %ss and holds %llu",
                             (unsigned long long)part->announced, kinds[kind].item, (unsigned long long)part->loaded);
        }
    }
    enum error error = lock_table_load_end(decoder->table);
    return error == ERROR_NONE ? error : error_set(text, error, "the snapshot's schedules are inconsistent");
}
