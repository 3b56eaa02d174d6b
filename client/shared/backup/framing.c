#include "shared/backup/framing.h"

#include <endian.h>
#include <string.h>

#include <xxhash.h>

static const char damaged[] = "the backup is damaged";

static uint32_t get_u32(const uint8_t *bytes)
{
    uint32_t number;
    memcpy(&number, bytes, sizeof number);
    return le32toh(number);
}

static uint64_t get_u64(const uint8_t *bytes)
{
    return get_u32(bytes) | (uint64_t)get_u32(bytes + sizeof(uint32_t)) << 32;
}

uint64_t backup_record_checksum(uint64_t before, const uint8_t *record)
{
    uint8_t bytes[sizeof before + BACKUP_RECORD_CHECKSUM];
    before = htole64(before);
    memcpy(bytes, &before, sizeof before);
    memcpy(bytes + sizeof before, record, BACKUP_RECORD_CHECKSUM);
    return XXH3_64bits(bytes, sizeof bytes);
}

static const char *check_head(struct backup_checker *checker, const uint8_t *head)
{
    if (memcmp(head, BACKUP_HEAD_MAGIC, BACKUP_HEAD_FORMAT) != 0) {
        return "this is not a backup";
    }
    checker->checksum = get_u64(head + BACKUP_HEAD_CHECKSUM);
    if (checker->checksum != XXH3_64bits(head, BACKUP_HEAD_CHECKSUM)) {
        return "the backup's header is damaged";
    }
    checker->format = get_u32(head + BACKUP_HEAD_FORMAT);
    if (checker->format != BACKUP_FORMAT) {
        return "the backup has an unknown format: upgrade this program";
    }
    checker->next = BACKUP_AT_RECORD;
    return nullptr;
}

static const char *check_record(struct backup_checker *checker, const uint8_t *record)
{
    uint32_t magic = get_u32(record);
    uint64_t checksum = backup_record_checksum(checker->checksum, record);
    bool is_end = magic == BACKUP_RECORD_END;
    checker->chunk_bytes = get_u32(record + BACKUP_RECORD_LENGTH);
    checker->chunk_checksum = get_u64(record + BACKUP_RECORD_PAYLOAD_CHECKSUM);
    if (get_u64(record + BACKUP_RECORD_CHECKSUM) != checksum || (magic != BACKUP_RECORD_CHUNK && !is_end) ||
        get_u64(record + BACKUP_RECORD_NUMBER) != checker->chunks ||
        checker->chunk_bytes > (is_end ? 0 : checker->chunk_bytes_max)) {
        return damaged;
    }
    checker->checksum = checksum;
    checker->next = is_end ? BACKUP_AT_END : BACKUP_AT_CHUNK;
    return nullptr;
}

static const char *check_chunk(struct backup_checker *checker, const uint8_t *chunk)
{
    if (XXH3_64bits(chunk, checker->chunk_bytes) != checker->chunk_checksum) {
        return damaged;
    }
    checker->chunks++;
    checker->next = BACKUP_AT_RECORD;
    return nullptr;
}

size_t backup_checker_part_bytes(const struct backup_checker *checker)
{
    const size_t lengths[] = {[BACKUP_AT_HEAD] = BACKUP_HEAD_BYTES,
                              [BACKUP_AT_RECORD] = BACKUP_RECORD_BYTES,
                              [BACKUP_AT_CHUNK] = checker->chunk_bytes,
                              [BACKUP_AT_END] = 1};
    return lengths[checker->next];
}

const char *backup_checker_advance(struct backup_checker *checker, const uint8_t *part)
{
    size_t len = backup_checker_part_bytes(checker);
    const char *fault = checker->next == BACKUP_AT_HEAD     ? check_head(checker, part)
                        : checker->next == BACKUP_AT_RECORD ? check_record(checker, part)
                        : checker->next == BACKUP_AT_CHUNK  ? check_chunk(checker, part)
                                                            : "unexpected data after the end of the backup";
    checker->bytes += fault == nullptr ? len : 0;
    return fault;
}
