/* Fuzzes the reader of backup files (docs/internals/storage-format.md). The reader must either reject the input,
 * with an offset inside it, or read it to the end. A backup of the resulting lock table must load to the same table. */
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "codec/backup.h"
#include "fuzz.h"
#include "seal.h"

enum {
    HEAD_CHECKSUM = 48,
    HEAD_BYTES = 56,
    RECORD_LENGTH = 4,
    RECORD_PAYLOAD_CHECKSUM = 16,
    RECORD_CHECKSUM = 24,
    RECORD_BYTES = 32,
};

static void seal_all(uint8_t *bytes, size_t len)
{
    if (len < HEAD_BYTES) {
        return;
    }
    seal(bytes + HEAD_CHECKSUM, checksum_64(bytes, HEAD_CHECKSUM));
    const uint8_t *before = bytes + HEAD_CHECKSUM;
    for (size_t at = HEAD_BYTES; len - at >= RECORD_BYTES;) {
        uint8_t *record = bytes + at;
        size_t payload = bytes_get_u32(record + RECORD_LENGTH);
        at += RECORD_BYTES;
        payload = payload < len - at ? payload : len - at;
        seal(record + RECORD_PAYLOAD_CHECKSUM, checksum_64(bytes + at, payload));
        seal(record + RECORD_CHECKSUM, checksum_64_joined(before, 8, record, RECORD_CHECKSUM));
        before = record + RECORD_CHECKSUM;
        at += payload;
    }
}

static enum error read_slice(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    struct slice *left = arg;
    (void)text;
    *got = len < left->len ? len : left->len;
    if (*got > 0) {
        memcpy(base, left->base, *got);
    }
    *left = (struct slice){left->base + *got, left->len - *got};
    return ERROR_NONE;
}

static enum error load(struct slice file, struct lock_table *table, struct backup_info *info, struct error_text *text)
{
    const struct backup_source source = {.read = read_slice, .arg = &file};
    return backup_read(&source, table, info, text);
}

static void check_comes_back(struct lock_table *table, const struct backup_head *head)
{
    struct lock_table *twin = lock_table_open();
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct backup_encoder *encoder = backup_encoder_open(snapshot, head);
    struct backup_info info;
    struct buffer part, file;
    buffer_init(&part);
    buffer_init(&file);
    while (backup_encoder_next(encoder, &part)) {
        buffer_append_slice(&file, buffer_slice(&part));
    }
    backup_encoder_close(encoder);
    lock_table_release_snapshot(table, snapshot);
    CHECK(load(buffer_slice(&file), twin, &info, nullptr) == ERROR_NONE);
    CHECK(memcmp(&info.head, head, sizeof *head) == 0);
    struct digest128 first = lock_table_digest(table);
    struct digest128 second = lock_table_digest(twin);
    CHECK(digest128_equal(&first, &second));
    buffer_close(&part);
    buffer_close(&file);
    lock_table_close(twin);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct lock_table *table = lock_table_open();
    struct backup_info info;
    struct error_text text = {{0}};
    uint8_t *file = malloc(len + 1);
    CHECK(file != nullptr);
    memcpy(file, bytes, len);
    seal_all(file, len);
    if (load((struct slice){file, len}, table, &info, &text) == ERROR_NONE) {
        CHECK(info.bytes == len && text.text[0] == 0);
        check_comes_back(table, &info.head);
    } else {
        static const char before[] = "offset ";
        CHECK(strncmp(text.text, before, sizeof before - 1) == 0);
        CHECK(strtoull(text.text + sizeof before - 1, nullptr, 10) <= len);
    }
    free(file);
    lock_table_close(table);
    return 0;
}
