/* slice: the server's three types for memory. A slice borrows bytes, a buffer owns a growing array of bytes, and an
 * arena owns many small allocations that are freed together. */
#ifndef BATON_BASE_SLICE_H
#define BATON_BASE_SLICE_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/check.h"

/* A range of bytes that are owned elsewhere, and need not end with a NUL byte. A NULL `base` means that the value is
 * absent. An empty value is different: it has `len` 0 and a `base` that is not NULL. */
struct slice {
    const uint8_t *base;
    size_t len;
};

/* The small functions in this header are inline because they run hundreds of times per request, mostly with lengths
 * that the compiler knows. */

static inline struct slice slice_of(const char *text) /* NULL gives the absent slice */
{
    return (struct slice){.base = (const uint8_t *)text, .len = text == nullptr ? 0 : strlen(text)};
}
static inline bool slice_is_present(struct slice slice)
{
    return slice.base != nullptr;
}
static inline bool slice_equal(struct slice a, struct slice b) /* an absent slice equals only an absent one */
{
    if (a.base == nullptr || b.base == nullptr) {
        return a.base == b.base;
    }
    return a.len == b.len && memcmp(a.base, b.base, a.len) == 0;
}
static inline bool slice_begins(struct slice slice, struct slice prefix)
{
    return slice.len >= prefix.len && (prefix.len == 0 || memcmp(slice.base, prefix.base, prefix.len) == 0);
}
int slice_compare(struct slice a, struct slice b); /* by unsigned bytes, then by length; absent first */

/* For printf: printf("%.*s", SLICE_PRINT(s)). */
#define SLICE_PRINT(slice) (int)(slice).len, (const char *)(slice).base

/* A growing array of bytes, owned by the code that initialized it. Growth aborts if memory runs out, so a caller checks
 * its own limit before it appends. */
struct buffer {
    uint8_t *base;
    size_t len;
    size_t capacity;
};

void buffer_init(struct buffer *buffer);
void buffer_close(struct buffer *buffer);                /* frees, and leaves it initialised */
void buffer_clear(struct buffer *buffer);                /* keeps the memory */
void buffer_reserve(struct buffer *buffer, size_t more); /* makes room to append `more` bytes */
/* Appends `len` uninitialized bytes, and returns a pointer to the first of them. The pointer is never NULL, and is
 * valid until the buffer next grows. */
static inline uint8_t *buffer_extend(struct buffer *buffer, size_t len)
{
    if (buffer->base == nullptr || len > buffer->capacity - buffer->len) {
        buffer_reserve(buffer, len == 0 ? 1 : len);
    }
    uint8_t *at = buffer->base + buffer->len;
    buffer->len += len;
    return at;
}
static inline void buffer_append(struct buffer *buffer, const void *bytes, size_t len)
{
    if (len > 0) {
        memcpy(buffer_extend(buffer, len), bytes, len);
    }
}
static inline void buffer_append_slice(struct buffer *buffer, struct slice slice)
{
    buffer_append(buffer, slice.base, slice.len);
}
void buffer_printf(struct buffer *buffer, const char *format, ...) PRINTF_LIKE(2, 3);
struct slice buffer_slice(const struct buffer *buffer);

/* Memory for many small objects that are freed together. `limit` bounds the total of the requested sizes, and 0 means
 * no limit. Beyond the limit, arena_alloc returns NULL, so that untrusted input cannot exhaust memory. If malloc fails,
 * the process aborts. */
struct arena_block;
struct arena {
    struct arena_block *blocks; /* newest first */
    size_t used;
    size_t limit;
};

void arena_init(struct arena *arena, size_t limit);
void arena_close(struct arena *arena); /* frees all, and leaves it initialised with the same limit */
void arena_clear(struct arena *arena); /* discards all allocations, and keeps one block of at most 4 KiB */
void *arena_alloc(struct arena *arena, size_t size) MUST_CHECK; /* aligned for any type, not zeroed */
/* Returns a copy of `slice`, followed by a NUL byte that `len` doesn't count. The result is absent if `slice` is
 * absent, or if the arena's limit is reached. */
struct slice arena_copy(struct arena *arena, struct slice slice);

/* Read and write little-endian integers, as baton's files and frames store them. */
static inline void bytes_put_u16(uint8_t *p, uint16_t v)
{
    v = htole16(v);
    memcpy(p, &v, sizeof v);
}
static inline void bytes_put_u32(uint8_t *p, uint32_t v)
{
    v = htole32(v);
    memcpy(p, &v, sizeof v);
}
static inline void bytes_put_u64(uint8_t *p, uint64_t v)
{
    v = htole64(v);
    memcpy(p, &v, sizeof v);
}
static inline uint16_t bytes_get_u16(const uint8_t *p)
{
    uint16_t v;
    memcpy(&v, p, sizeof v);
    return le16toh(v);
}
static inline uint32_t bytes_get_u32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof v);
    return le32toh(v);
}
static inline uint64_t bytes_get_u64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
    return le64toh(v);
}

#endif
