/* Chunks back into a table. They are read as if anybody had written them, because they may come from another node: what
 * is taken keeps to the contract's rules for names and values; whether it makes a lock table is for core to say. */
#include "codec/snapshot.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "codec/snapshot.pb-c.h"
#include "codec/wire.h"
#include "core/model/feature_version.h"

enum { PART_GROUPS, PART_FREEZES, PART_FLEET, PART_SCHEDULES, PARTS }; /* in the order in which they come */

struct snapshot_part {
    uint64_t announced;
    uint64_t loaded;
};

struct snapshot_decoder {
    struct lock_table *table;
    struct arena arena; /* of one chunk */
    bool begun;
    bool failed;
    struct snapshot_part parts[PARTS];
};

/* What unpacking a well-formed chunk may take: the messages are several times as long as their bytes. */
#define SNAPSHOT_ARENA_BYTES (64u * LIMIT_SNAPSHOT_CHUNK_BYTES)

struct snapshot_decoder *snapshot_decoder_open(struct lock_table *table)
{
    struct snapshot_decoder *decoder = calloc(1, sizeof *decoder);
    CHECK(decoder != NULL);
    decoder->table = table;
    arena_init(&decoder->arena, SNAPSHOT_ARENA_BYTES);
    return decoder;
}

void snapshot_decoder_close(struct snapshot_decoder *decoder)
{
    if (decoder != NULL) {
        arena_close(&decoder->arena);
        free(decoder);
    }
}

static enum error refuse_newer(struct error_text *text)
{
    return error_set(text, ERROR_VERSION, "the snapshot has content unknown to this build: install the newer batond");
}

/* Format 1 is what a table under rules 1 is written as, which has neither groups nor freezes. */
static bool format_is_sound(const Wire__TableImage *wire)
{
    bool has_groups = wire->has_groups || wire->has_freezes;
    return wire->rules_version < RULES_VERSION_GROUPS ? wire->format == SNAPSHOT_FORMAT_OLDEST && !has_groups
                                                      : wire->format > SNAPSHOT_FORMAT_OLDEST;
}

static void keep_text(char *to, ProtobufCBinaryData from)
{
    if (from.len > 0) {
        memcpy(to, from.data, from.len); /* its place is larger than what is valid, and was zero */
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

static enum error snapshot_error(const struct wire_reader *reader)
{
    return reader->error == ERROR_INVALID ? ERROR_CORRUPT : reader->error;
}

static enum error clocks_from_wire(const Wire__TableImage *wire, struct arena *arena, struct table_image *image)
{
    struct wire_reader reader = {.arena = arena};
    image->wall_is_agreed = wire->wall_is_agreed != 0;
    downtime_from_wire(&reader, wire->downtime, &image->downtime);
    return snapshot_error(&reader);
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
    };
    decoder->parts[PART_GROUPS].announced = wire->groups;
    decoder->parts[PART_FREEZES].announced = wire->freezes;
    decoder->parts[PART_FLEET].announced = wire->fleet_items;
    decoder->parts[PART_SCHEDULES].announced = wire->schedules;
    enum error error = wire->change == NULL ? ERROR_NONE : change_from_wire(wire->change, &image.change);
    if (error == ERROR_NONE) {
        error = clocks_from_wire(wire, &decoder->arena, &image);
    }
    if (error == ERROR_VERSION) {
        return refuse_newer(text);
    }
    if (error == ERROR_NONE) {
        error = lock_table_load_table(decoder->table, &image);
    }
    return error == ERROR_NONE ? error : error_set(text, error, "the snapshot's counters are invalid");
}

static enum error grants_from_wire(const Wire__ScheduleImage *wire, struct arena *arena, struct schedule_image *image)
{
    struct grant_image *grants = arena_alloc(arena, wire->n_grants * sizeof *grants);
    if (grants == NULL) {
        return ERROR_CORRUPT;
    }
    for (size_t i = 0; i < wire->n_grants; i++) {
        const Wire__GrantImage *grant = wire->grants[i];
        if (!wire_is_known(&grant->base)) {
            return ERROR_VERSION;
        }
        grants[i] = (struct grant_image){
            .token = grant->token,
            .granted_ms = grant->granted_ms,
            .deadline_ms = grant->deadline_ms,
            .ttl_ms = grant->ttl_ms,
            .granted_ttl_ms = grant->granted_ttl_ms,
            .estimate_ms = grant->estimate_ms,
            .margin_ms = grant->margin_ms,
            .max_ttl_ms = grant->max_ttl_ms,
            .metadata = wire_optional(grant->has_metadata, grant->metadata),
            .is_revoking = grant->is_revoking != 0,
            .group = wire_optional(grant->has_group, grant->group),
        };
        if ((slice_is_present(grants[i].metadata) && !metadata_is_valid(grants[i].metadata)) ||
            (slice_is_present(grants[i].group) && !name_is_valid(grants[i].group))) {
            return ERROR_CORRUPT;
        }
    }
    image->grants = grants;
    image->n_grants = wire->n_grants;
    return ERROR_NONE;
}

/* What is loaded here goes into outcomes and answers later, where it is taken to be good. */
static bool run_strings_are_valid(const struct run_image *run)
{
    return printable_is_valid(run->holder, LIMIT_NAME_BYTES) &&
           optional_printable_is_valid(run->occurrence, LIMIT_OCCURRENCE_BYTES) &&
           optional_printable_is_valid(run->idempotency_key, LIMIT_OCCURRENCE_BYTES) &&
           optional_printable_is_valid(run->actor, LIMIT_NAME_BYTES) &&
           (!slice_is_present(run->reason) || sentence_is_valid(run->reason, LIMIT_REASON_BYTES));
}

static enum error run_from_wire(const Wire__RunImage *wire, struct run_image *run)
{
    *run = (struct run_image){
        .token = wire->token,
        .granted_ms = wire->granted_ms,
        .ended_ms = wire->ended_ms,
        .acquired_wall_ms = wire->acquired_wall_ms,
        .ended_wall_ms = wire->ended_wall_ms,
        .holder = wire_slice(wire->holder),
        .occurrence = wire_optional(wire->has_occurrence, wire->occurrence),
        .idempotency_key = wire_optional(wire->has_idempotency_key, wire->idempotency_key),
        .actor = wire_optional(wire->has_actor, wire->actor),
        .reason = wire_optional(wire->has_reason, wire->reason),
        .outcome = (int)wire->outcome,
        .late_outcome = wire->has_late_outcome ? (int)wire->late_outcome : RUN_OUTCOME_NONE,
        .attempt = wire->attempt,
        .is_released = wire->is_released != 0,
        .is_unconfirmed = wire->is_unconfirmed != 0,
        .is_named = wire->is_named != 0,
        .may_overlap = wire->may_overlap != 0,
    };
    if (!report_from_wire(wire->report, &run->report) || !wire_is_known(&wire->base)) {
        return ERROR_VERSION;
    }
    bool late_is_valid = !wire->has_late_outcome || run_outcome_is_valid((int)wire->late_outcome);
    bool valid = run_outcome_is_valid((int)wire->outcome) && late_is_valid && run_strings_are_valid(run) &&
                 report_is_valid(&run->report) &&
                 wire_take_fixed(wire->fingerprint, run->fingerprint.bytes, sizeof run->fingerprint.bytes);
    return valid ? ERROR_NONE : ERROR_CORRUPT;
}

static enum error runs_from_wire(const Wire__ScheduleImage *wire, struct arena *arena, struct schedule_image *image)
{
    struct run_image *runs = arena_alloc(arena, wire->n_runs * sizeof *runs);
    if (runs == NULL) {
        return ERROR_CORRUPT;
    }
    for (size_t i = 0; i < wire->n_runs; i++) {
        enum error error = run_from_wire(wire->runs[i], &runs[i]);
        if (error != ERROR_NONE) {
            return error;
        }
    }
    image->runs = runs;
    image->n_runs = wire->n_runs;
    return ERROR_NONE;
}

static enum error occurrences_from_wire(const Wire__ScheduleImage *wire, struct arena *arena,
                                        struct schedule_image *image)
{
    struct occurrence_image *occurrences = arena_alloc(arena, wire->n_occurrences * sizeof *occurrences);
    if (occurrences == NULL) {
        return ERROR_CORRUPT;
    }
    for (size_t i = 0; i < wire->n_occurrences; i++) {
        const Wire__OccurrenceImage *occurrence = wire->occurrences[i];
        const Wire__Instant *instant = occurrence->instant;
        if (!wire_is_known(&occurrence->base) || (instant != NULL && !wire_is_known(&instant->base))) {
            return ERROR_VERSION;
        }
        occurrences[i] = (struct occurrence_image){
            .name = wire_slice(occurrence->name),
            .is_instant = instant != NULL,
            .instant_s = instant == NULL ? 0 : instant->seconds,
            .instant_ns = instant == NULL ? 0 : instant->nanoseconds,
            .attempts = occurrence->attempts,
            .succeeded = occurrence->succeeded != 0,
            .is_barred = occurrence->is_barred != 0,
            .run_token = occurrence->run_token,
            .order = occurrence->order,
        };
        if (!printable_is_valid(occurrences[i].name, LIMIT_OCCURRENCE_BYTES)) {
            return ERROR_CORRUPT;
        }
    }
    image->occurrences = occurrences;
    image->n_occurrences = wire->n_occurrences;
    return ERROR_NONE;
}

static enum error policy_image_from_wire(const Wire__PolicyImage *wire, struct policy_image *image)
{
    image->created_ms = wire->created_ms;
    if (!policy_from_wire(wire->policy, &image->policy) || !wire_is_known(&wire->base)) {
        return ERROR_VERSION;
    }
    return policy_is_valid(&image->policy) ? ERROR_NONE : ERROR_CORRUPT;
}

/* What lasts longer than any of its runs. */
static enum error lasting_from_wire(const Wire__ScheduleImage *wire, struct schedule_image *image)
{
    const Wire__Success *success = wire->last_success;
    if (success != NULL) {
        image->has_success = true;
        image->last_success_ms = success->ended_ms;
        image->last_success_wall_ms = success->ended_wall_ms;
        if (!wire_is_known(&success->base)) {
            return ERROR_VERSION;
        }
    }
    image->has_policy = wire->policy != NULL;
    return wire->policy == NULL ? ERROR_NONE : policy_image_from_wire(wire->policy, &image->policy);
}

static enum error ledger_from_wire(const Wire__ScheduleImage *wire, struct arena *arena, struct schedule_image *image)
{
    struct wire_reader reader = {.arena = arena};
    image->has_timetable = wire->timetable != NULL;
    timetable_image_from_wire(&reader, wire->timetable, &image->timetable);
    image->firings = firings_from_wire(&reader, wire->firings, wire->n_firings);
    image->n_firings = wire->n_firings;
    image->rolling = rolling_from_wire(&reader, wire->rolling);
    if (reader.error != ERROR_NONE) {
        return snapshot_error(&reader);
    }
    bool valid = !image->has_timetable || timetable_image_is_valid(&image->timetable);
    for (size_t i = 0; valid && i < image->n_firings; i++) {
        valid = firing_is_valid(&image->firings[i]);
    }
    return valid ? ERROR_NONE : ERROR_CORRUPT;
}

static enum error schedule_from_wire(const Wire__ScheduleImage *wire, struct arena *arena, struct schedule_image *image)
{
    if (!wire_is_known(&wire->base) || (wire->floor != NULL && !wire_is_known(&wire->floor->base))) {
        return ERROR_VERSION;
    }
    *image = (struct schedule_image){
        .id = wire_slice(wire->id),
        .has_floor = wire->floor != NULL,
        .floor_s = wire->floor == NULL ? 0 : wire->floor->seconds,
        .floor_ns = wire->floor == NULL ? 0 : wire->floor->nanoseconds,
        .next_order = wire->next_order,
        .forget_ms = wire->forget_ms,
        .is_notifier = wire->is_notifier != 0,
        .notifier_state = wire_optional(wire->has_notifier_state, wire->notifier_state),
    };
    bool valid = name_is_valid(image->id) && optional_sentence_is_valid(image->notifier_state, LIMIT_NOTIFIER_BYTES);
    enum error error = valid ? lasting_from_wire(wire, image) : ERROR_CORRUPT;
    if (error == ERROR_NONE) {
        error = grants_from_wire(wire, arena, image);
    }
    if (error == ERROR_NONE) {
        error = runs_from_wire(wire, arena, image);
    }
    if (error == ERROR_NONE) {
        error = occurrences_from_wire(wire, arena, image);
    }
    return error == ERROR_NONE ? ledger_from_wire(wire, arena, image) : error;
}

/* ---- items: each function loads the one at `i` ---- */

static enum error load_group(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    const Wire__GroupImage *wire = chunk->groups[i];
    struct group_image image = {
        .name = wire_slice(wire->name), .slots = wire->slots, .is_implicit = wire->is_implicit != 0};
    if (!wire_is_known(&wire->base)) {
        return ERROR_VERSION;
    }
    return name_is_valid(image.name) ? lock_table_load_group(decoder->table, &image) : ERROR_CORRUPT;
}

static enum error load_freeze(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    const Wire__FreezeImage *wire = chunk->freezes[i];
    struct freeze_image image = {
        .scope = wire_slice(wire->scope),
        .actor = wire_slice(wire->actor),
        .reason = wire_slice(wire->reason),
        .ttl_ms = wire->ttl_ms,
        .deadline_ms = wire->deadline_ms,
        .created_wall_ms = wire->created_wall_ms,
    };
    struct put_freeze_command put = {
        .scope = image.scope, .actor = image.actor, .reason = image.reason, .ttl_ms = image.ttl_ms};
    if (!wire_is_known(&wire->base)) {
        return ERROR_VERSION;
    }
    return put_freeze_is_valid(&put) ? lock_table_load_freeze(decoder->table, &image) : ERROR_CORRUPT;
}

static enum error load_fleet_item(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    struct wire_reader reader = {.arena = &decoder->arena};
    struct fleet_item item;
    fleet_item_from_wire(&reader, chunk->fleet_items[i], &item);
    return reader.error == ERROR_NONE ? lock_table_load_fleet_item(decoder->table, &item) : snapshot_error(&reader);
}

static enum error load_schedule(struct snapshot_decoder *decoder, const Wire__Snapshot *chunk, size_t i)
{
    struct schedule_image image;
    enum error error = schedule_from_wire(chunk->schedules[i], &decoder->arena, &image);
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

/* The first chunk has only the table. Each other one has one kind of items, and the kinds before it are complete: so what comes
 * after them is more than was announced. */
static bool chunk_is_in_order(const struct snapshot_decoder *decoder, const Wire__Snapshot *wire, bool is_first)
{
    size_t n_kinds = 0;
    bool is_due = true;
    for (size_t kind = 0; kind < PARTS; kind++) {
        n_kinds += count_items(wire, kind) > 0;
        is_due = is_due && (n_kinds > 0 || part_is_whole(&decoder->parts[kind]));
    }
    return is_first ? wire->table != NULL && n_kinds == 0 : wire->table == NULL && n_kinds == 1 && is_due;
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
    if (wire == NULL) {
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
