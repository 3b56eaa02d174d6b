/* packing: writes and reads the numbers and strings of a packed schedule (see schedule_pack.c). Private to
 * core/model. */
#ifndef BATON_CORE_MODEL_PACKING_H
#define BATON_CORE_MODEL_PACKING_H

#include <string.h>

#include "core/model/schedule.h"

/* The functions for single fields are inline because they run about 200 times per command. As real calls, they would
 * take a sixth of the time of an acquire and its release. */

/* The write position. Writes check no bounds, because schedule_pack has reserved room for the whole schedule. */
struct packing {
    uint8_t *at;
};

static inline void put_number(struct packing *out, uint64_t value)
{
    while (__builtin_expect(value >= 0x80, 0)) {
        *out->at++ = (uint8_t)(value | 0x80);
        value >>= 7;
    }
    *out->at++ = (uint8_t)value;
}

/* Zigzag encoding: 0, −1, 1, −2, … are written as 0, 1, 2, 3, … */
static inline void put_signed(struct packing *out, int64_t value)
{
    put_number(out, (uint64_t)value << 1 ^ (value < 0 ? UINT64_MAX : 0));
}

static inline void put_bytes(struct packing *out, const void *bytes, size_t len)
{
    if (len > 0) {
        memcpy(out->at, bytes, len);
        out->at += len;
    }
}

/* Writes the length + 1 (0 for an absent slice) and the bytes. Then points `slice` at the copy, so that it stays valid
 * when the schedule's old block is freed. */
static inline void put_slice(struct packing *out, struct slice *slice)
{
    if (slice->base == nullptr) {
        put_number(out, 0);
        return;
    }
    put_number(out, slice->len + 1);
    const uint8_t *begin = out->at;
    put_bytes(out, slice->base, slice->len);
    slice->base = begin;
}

/* Writes `value - from` as a signed number. This works for any two values: if the subtraction wraps around, so does the
 * addition in take_difference. */
static inline void put_difference(struct packing *out, uint64_t value, uint64_t from)
{
    put_signed(out, (int64_t)(value - from));
}

struct packed {
    const uint8_t *at;
    const uint8_t *end;
};

/* Reads a varint. Its first byte is read without a bounds check: most numbers have only one byte, and the check would
 * take a sixth of the time of unpacking. schedule_unpack checks the final position instead. */
static inline uint64_t take_number(struct packed *in)
{
    uint64_t value = *in->at++;
    if (__builtin_expect(value < 0x80, 1)) {
        return value;
    }
    value &= 0x7f;
    uint8_t byte = 0x80;
    for (unsigned shift = 7; byte >= 0x80; shift += 7) {
        CHECK(in->at < in->end && shift < 64);
        byte = *in->at++;
        value |= (uint64_t)(byte & 0x7f) << shift;
    }
    return value;
}

static inline int64_t take_signed(struct packed *in)
{
    uint64_t folded = take_number(in);
    return (int64_t)(folded >> 1 ^ (0 - (folded & 1)));
}

static inline const uint8_t *take_bytes(struct packed *in, size_t len)
{
    const uint8_t *bytes = in->at;
    CHECK(len <= (size_t)(in->end - in->at));
    in->at += len;
    return bytes;
}

static inline uint64_t take_difference(struct packed *in, uint64_t from)
{
    return from + (uint64_t)take_signed(in);
}

static inline struct slice take_slice(struct packed *in)
{
    struct slice slice = {0};
    uint64_t len = take_number(in);
    if (len > 0) {
        slice = (struct slice){.base = in->at, .len = (size_t)(len - 1)};
        CHECK(slice.len <= (size_t)(in->end - in->at));
        in->at += slice.len;
    }
    return slice;
}

/* These functions are in firing_pack.c. Callers pass the address of a copy of their read or write position. If they
 * passed the original's address to another file, the compiler could not keep the position in a register, and handling
 * any schedule would be a third slower. */
void pack_timetable(struct packing *out, struct schedule_draft *draft);
void pack_ledger(struct packing *out, struct schedule_draft *draft);
void pack_rolling(struct packing *out, struct rolling_image *rolling);
void unpack_rolling(struct packed *in, struct rolling_image *rolling);
void unpack_timetable(struct packed *in, struct schedule_draft *draft);
void unpack_ledger(struct packed *in, struct schedule_draft *draft);
/* Unpacks only the beginning of a packed timetable: its definition and its cursor. */
void unpack_definition(struct packed *in, struct timetable_definition *definition, int64_t *next_s);

#endif
