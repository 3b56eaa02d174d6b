/* Fuzzes the loading of the WAL. The input is a series of records (docs/internals/storage-format.md) without
 * padding, each written to the segment that it names, 1 or 2. Startup must either fail with a reason and change
 * nothing, or succeed with a log that the next startup finds again. */
#include <string.h>

#include "../unit/server/storage/member.h"
#include "fuzz.h"
#include "seal.h"
#include "storage/storage_private.h"

enum {
    SEGMENTS = 2,
    AT_SEGMENT = 8,
    AT_SEQUENCE = 16,
    AT_CHAIN = 32,
    AT_LENGTH = 52,
    AT_PAYLOAD_CHECKSUM = 64,
    AT_CHECKSUM = 72,
};

static struct world world;
static struct member *member;
static struct world_image *image; /* the disk of a node that has started once */
static struct storage_owner owner;

static void make_image(void)
{
    world_init(&world, 1);
    member = member_new(&world);
    member_start(member);
    CHECK(member->storage->n_segments >= SEGMENTS);
    owner = member->storage->owner;
    member_stop(member, true);
    world_crash(&world, WORLD_KEEP); /* nothing is left to be synced */
    image = world_save(&world);
}

/* Fills in the record's missing checksums, and returns the chain value for the next record. */
static uint64_t seal_record(uint8_t *record, size_t payload, uint64_t chain)
{
    seal(record + AT_CHAIN, chain);
    seal(record + AT_PAYLOAD_CHECKSUM, checksum_64(record + STORAGE_RECORD_HEADER_BYTES, payload));
    seal(record + AT_CHECKSUM, checksum_64_joined(owner.salt, sizeof owner.salt, record, AT_CHECKSUM));
    const struct storage_record sealed = {.chain = bytes_get_u64(record + AT_CHAIN),
                                          .checksum = bytes_get_u64(record + AT_CHECKSUM),
                                          .sequence = bytes_get_u64(record + AT_SEQUENCE)};
    return storage_record_chain(&sealed);
}

static void write_log(struct slice input)
{
    static uint8_t segments[SEGMENTS][MEMBER_SEGMENT];
    char path[STORAGE_PATH_BYTES];
    size_t ends[SEGMENTS];
    uint64_t chain = storage_chain_begin(&owner, 1, 1);
    for (size_t i = 0; i < SEGMENTS; i++) {
        storage_path_segment(path, i + 1);
        memset(segments[i], 0, sizeof segments[i]);
        memcpy(segments[i], world_find(&world, path)->now, LIMIT_BLOCK_BYTES);
        ends[i] = LIMIT_BLOCK_BYTES;
    }
    while (input.len >= STORAGE_RECORD_HEADER_BYTES) {
        size_t i = bytes_get_u64(input.base + AT_SEGMENT) == 2;
        size_t left = input.len - STORAGE_RECORD_HEADER_BYTES;
        size_t payload = bytes_get_u32(input.base + AT_LENGTH);
        payload = payload < left ? payload : left;
        if (storage_record_bytes(payload) > sizeof segments[i] - ends[i]) {
            break;
        }
        size_t taken = STORAGE_RECORD_HEADER_BYTES + payload;
        memcpy(segments[i] + ends[i], input.base, taken);
        chain = seal_record(segments[i] + ends[i], payload, chain);
        ends[i] += storage_record_bytes(payload);
        input = (struct slice){input.base + taken, input.len - taken};
    }
    for (size_t i = 0; i < SEGMENTS; i++) {
        storage_path_segment(path, i + 1);
        world_put(&world, path, segments[i], sizeof segments[i]);
    }
}

/* Returns a checksum of the entries that startup loaded, and of their first index. */
static uint64_t found_log(void)
{
    struct storage_loaded loaded;
    storage_loaded(member->storage, &loaded);
    uint64_t sum = loaded.first_index;
    for (size_t i = 0; i < loaded.n_entries; i++) {
        const struct storage_entry *entry = &loaded.entries[i];
        const uint64_t numbers[] = {sum, entry->term, entry->type, entry->data.len};
        sum = checksum_64_joined(numbers, sizeof numbers, entry->data.base, entry->data.len);
    }
    return sum;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (image == nullptr) {
        make_image();
    }
    world_restore(&world, image);
    world.seed = 1;
    write_log((struct slice){bytes, len});
    uint64_t before = world_sum(&world);
    member->text.text[0] = 0;
    if (member_open(member) != ERROR_NONE) {
        CHECK(member->text.text[0] != 0 && world_sum(&world) == before);
        world_restart(&world);
        return 0;
    }
    uint64_t found = found_log();
    member_crash(member, WORLD_LOSE);
    CHECK(member_open(member) == ERROR_NONE && found_log() == found);
    member_crash(member, WORLD_LOSE);
    return 0;
}
