/* Encodes a snapshot of the lock table as chunks, each of which is one `Snapshot` message of snapshot.proto. The first
 * has the table-wide values, and announces how many groups, freezes, fleet items (records of hosts, nodes and admin
 * actions, among others) and schedules follow. Each other chunk has whole items of one kind. server/storage takes care
 * of checksums, the number of chunks and their order on disk. */
#include "codec/snapshot.h"

#include <stdlib.h>

#include "base/limits.h"
#include "codec/layouts.h"
#include "codec/snapshot.pb-c.h"
#include "core/model/feature_version.h"

struct snapshot_counts {
    uint64_t groups;
    uint64_t freezes;
    uint64_t fleet_items;
    uint64_t schedules;
};

/* `pending` is the schedule that didn't fit into the previous chunk. Its messages are in `writer`, and its strings
 * point into `snapshot`. So the encoder must pack it before it reads the next schedule. */
struct snapshot_encoder {
    struct lock_table_snapshot *snapshot;
    struct wire_writer writer;
    bool begun;
    struct snapshot_counts announced;
    struct snapshot_counts packed;
    struct buffer item; /* the encoded group, freeze or fleet item that didn't fit into the previous chunk */
    Wire__ScheduleImage *pending;
    size_t pending_size; /* the bytes that `pending` adds to a chunk; 0: nothing is pending */
};

struct snapshot_encoder *snapshot_encoder_open(struct lock_table_snapshot *snapshot)
{
    struct snapshot_encoder *encoder = calloc(1, sizeof *encoder);
    CHECK(encoder != nullptr);
    encoder->snapshot = snapshot;
    wire_writer_init(&encoder->writer, false);
    buffer_init(&encoder->item);
    return encoder;
}

void snapshot_encoder_close(struct snapshot_encoder *encoder)
{
    if (encoder != nullptr) {
        wire_writer_close(&encoder->writer);
        buffer_close(&encoder->item);
        free(encoder);
    }
}

static void change_to_wire(const struct member_change *change, Wire__MemberChange *wire)
{
    wire__member_change__init(wire);
    wire->adds = change->kind == MEMBER_CHANGE_ADD;
    wire->id = change->id;
    wire->replaced_id = change->replaced_id;
    wire->name = wire_bytes(slice_of(change->name));
    wire->incarnation = wire_fixed(change->incarnation, sizeof change->incarnation);
    wire->has_http = wire->has_raft = wire->adds;
    wire->http = wire_bytes(slice_of(change->http));
    wire->raft = wire_bytes(slice_of(change->raft));
}

static void encode_table(struct snapshot_encoder *encoder, struct buffer *chunk)
{
    struct table_image image;
    lock_table_snapshot_table(encoder->snapshot, &image);
    encoder->announced = (struct snapshot_counts){
        .groups = lock_table_snapshot_groups(encoder->snapshot),
        .freezes = lock_table_snapshot_freezes(encoder->snapshot),
        .fleet_items = lock_table_snapshot_fleet_items(encoder->snapshot),
        .schedules = lock_table_snapshot_schedules(encoder->snapshot),
    };
    bool may_have_groups = image.rules_version >= RULES_VERSION_GROUPS;
    CHECK(may_have_groups || encoder->announced.groups + encoder->announced.freezes == 0);
    Wire__TableImage wire;
    wire__table_image__init(&wire);
    wire.format = may_have_groups ? SNAPSHOT_FORMAT_NEWEST : SNAPSHOT_FORMAT_OLDEST;
    wire.rules_version = image.rules_version;
    wire.now_ms = image.now_ms;
    wire.wall_ms = image.wall_ms;
    wire.index = image.index;
    wire.next_token = image.next_token;
    wire.next_member_id = image.next_member_id;
    wire.schedules = encoder->announced.schedules;
    wire.has_groups = encoder->announced.groups > 0;
    wire.groups = encoder->announced.groups;
    wire.has_freezes = encoder->announced.freezes > 0;
    wire.freezes = encoder->announced.freezes;
    WIRE_SET(&wire, fleet_items, encoder->announced.fleet_items);
    Wire__MemberChange change;
    if (image.change.kind != MEMBER_CHANGE_NONE) {
        change_to_wire(&image.change, &change);
        wire.change = &change;
    }
    WIRE_SET(&wire, wall_is_agreed, image.wall_is_agreed);
    if (image.downtime.has_anchor || image.downtime.has_new_leader || image.downtime.n_outages > 0) {
        wire.downtime = layout_encode(&downtime_layout, &image.downtime, &encoder->writer);
    }
    if (image.lost_periods.count > 0) {
        wire.lost_periods = layout_encode(&lost_periods_layout, &image.lost_periods, &encoder->writer);
    }
    Wire__Snapshot part;
    wire__snapshot__init(&part);
    part.table = &wire;
    wire_append(&part.base, chunk);
}

/* Builds the message for one item. This invalidates the messages of the previous item. */
static void *encode_image(struct snapshot_encoder *encoder, const struct layout *layout, const void *image)
{
    wire_writer_clear(&encoder->writer);
    return layout_encode(layout, image, &encoder->writer);
}

static Wire__Snapshot pending_part(struct snapshot_encoder *encoder)
{
    Wire__Snapshot part = WIRE__SNAPSHOT__INIT;
    part.n_schedules = 1;
    part.schedules = &encoder->pending;
    return part;
}

/* Reads the snapshot's next schedule into `pending`. Returns false if none is left. */
static bool encoder_advance(struct snapshot_encoder *encoder)
{
    struct schedule_image image;
    if (!lock_table_snapshot_next(encoder->snapshot, &image)) {
        return false;
    }
    encoder->pending = encode_image(encoder, &schedule_image_layout, &image);
    const Wire__Snapshot part = pending_part(encoder);
    encoder->pending_size = wire_size(&part.base);
    CHECK(encoder->pending_size <= LIMIT_SNAPSHOT_CHUNK_BYTES);
    return true;
}

/* Encodes the snapshot's next item of one kind, and appends it to `item` in the form that it has in a chunk. Returns
 * false if none is left. */
typedef bool item_reader(struct snapshot_encoder *encoder, struct buffer *item);

static bool read_group(struct snapshot_encoder *encoder, struct buffer *item)
{
    struct group_image group;
    if (!lock_table_snapshot_next_group(encoder->snapshot, &group)) {
        return false;
    }
    Wire__GroupImage *groups[] = {encode_image(encoder, &group_image_layout, &group)};
    Wire__Snapshot part;
    wire__snapshot__init(&part);
    part.n_groups = 1;
    part.groups = groups;
    wire_append(&part.base, item);
    return true;
}

static bool read_freeze(struct snapshot_encoder *encoder, struct buffer *item)
{
    struct freeze_image freeze;
    if (!lock_table_snapshot_next_freeze(encoder->snapshot, &freeze)) {
        return false;
    }
    Wire__FreezeImage *freezes[] = {encode_image(encoder, &freeze_image_layout, &freeze)};
    Wire__Snapshot part;
    wire__snapshot__init(&part);
    part.n_freezes = 1;
    part.freezes = freezes;
    wire_append(&part.base, item);
    return true;
}

static bool read_fleet_item(struct snapshot_encoder *encoder, struct buffer *item)
{
    struct fleet_item fleet_item;
    if (!lock_table_snapshot_next_fleet_item(encoder->snapshot, &fleet_item)) {
        return false;
    }
    Wire__FleetItem wire = WIRE__FLEET_ITEM__INIT;
    if (fleet_item.kind == FLEET_DRAIN) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_DRAIN;
        wire.drain = encode_image(encoder, &drain_image_layout, &fleet_item.drain);
    } else if (fleet_item.kind == FLEET_JOB_LIST) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_LIST;
        wire.list = encode_image(encoder, &job_list_image_layout, &fleet_item.list);
    } else if (fleet_item.kind == FLEET_ACTION) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_ACTION;
        wire.action = encode_image(encoder, &action_image_layout, &fleet_item.action);
    } else if (fleet_item.kind == FLEET_NODE) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_NODE;
        wire.node = encode_image(encoder, &node_image_layout, &fleet_item.node);
    } else if (fleet_item.kind == FLEET_REMOVAL) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_REMOVAL;
        wire.removal = encode_image(encoder, &removal_image_layout, &fleet_item.removal);
    } else if (fleet_item.kind == FLEET_PLANNED_PAUSE) {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_PAUSE;
        wire.pause = encode_image(encoder, &planned_pause_layout, &fleet_item.pause);
    } else {
        wire.kind_case = WIRE__FLEET_ITEM__KIND_AGENT;
        wire.agent = encode_image(encoder, &agent_image_layout, &fleet_item.agent);
    }
    Wire__FleetItem *items[] = {&wire};
    Wire__Snapshot part;
    wire__snapshot__init(&part);
    part.n_fleet_items = 1;
    part.fleet_items = items;
    wire_append(&part.base, item);
    return true;
}

static bool chunk_is_full(const struct buffer *chunk, size_t more)
{
    return chunk->len > 0 && chunk->len + more > LIMIT_SNAPSHOT_CHUNK_TARGET_BYTES;
}

/* Fills the chunk with items of one kind. Returns false if earlier chunks already hold all items of that kind. */
static bool encode_items(struct snapshot_encoder *encoder, item_reader *read, uint64_t *packed, uint64_t announced,
                         struct buffer *chunk)
{
    if (*packed == announced) {
        return false;
    }
    struct buffer *item = &encoder->item;
    while ((item->len > 0 || read(encoder, item)) && !chunk_is_full(chunk, item->len)) {
        buffer_append(chunk, item->base, item->len);
        buffer_clear(item);
        ++*packed;
    }
    CHECK((item->len == 0) == (*packed == announced));
    return true;
}

bool snapshot_encoder_next(struct snapshot_encoder *encoder, struct buffer *chunk)
{
    buffer_clear(chunk);
    if (!encoder->begun) {
        encoder->begun = true;
        encode_table(encoder, chunk);
        return true;
    }
    struct snapshot_counts *packed = &encoder->packed;
    const struct snapshot_counts *announced = &encoder->announced;
    if (encode_items(encoder, read_group, &packed->groups, announced->groups, chunk) ||
        encode_items(encoder, read_freeze, &packed->freezes, announced->freezes, chunk) ||
        encode_items(encoder, read_fleet_item, &packed->fleet_items, announced->fleet_items, chunk)) {
        return true;
    }
    while (encoder->pending_size > 0 || encoder_advance(encoder)) {
        if (chunk_is_full(chunk, encoder->pending_size)) {
            return true;
        }
        const Wire__Snapshot part = pending_part(encoder);
        wire_append(&part.base, chunk);
        encoder->pending_size = 0;
        encoder->packed.schedules++;
    }
    CHECK(encoder->packed.schedules == encoder->announced.schedules);
    return chunk->len > 0;
}
