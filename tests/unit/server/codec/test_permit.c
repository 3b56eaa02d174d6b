/* Encoding of permits in frames, and of a token's bound holder in entries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "codec/frame.h"
#include "fixture.h"

static void encode_frame(void *arg)
{
    struct buffer body;
    buffer_init(&body);
    frame_encode(arg, &body);
    buffer_close(&body);
}

/* Returns true if the encoder accepts the permit, and then asserts that it decodes unchanged and fits its computed
 * size. */
static bool permit_is_taken(struct fixture *f, const struct permit *permit)
{
    struct frame_operation operation = {.number = 1, .command = {.kind = COMMAND_NOOP}, .permit = permit};
    struct frame frame = {.kind = FRAME_OPERATIONS, .operations = {.operations = &operation, .n_operations = 1}};
    if (aborts(encode_frame, &frame)) {
        return false;
    }
    assert_true(fixture_round_trip(f, &frame));
    assert_frame_equal(&frame, &f->frame);
    assert_true(f->body.len <= frame_operation_size(&operation));
    return true;
}

static void a_permit_round_trips_within_its_limits(void **state)
{
    struct fixture *f = *state;
    struct slice prefixes[LIMIT_TOKEN_PREFIXES + 1];
    for (size_t i = 0; i <= LIMIT_TOKEN_PREFIXES; i++) {
        prefixes[i] = sample_long(&f->sample_arena, LIMIT_NAME_BYTES);
    }
    struct permit permit = {.name = prefixes[0], .role = PERMIT_READ, .prefixes = prefixes, .n_prefixes = 1};
    assert_true(permit_is_taken(f, nullptr));
    assert_true(permit_is_taken(f, &permit));
    permit.role = PERMIT_ADMIN;
    permit.n_prefixes = LIMIT_TOKEN_PREFIXES;
    permit.holder = sample_long(&f->sample_arena, LIMIT_NAME_BYTES);
    assert_true(permit_is_taken(f, &permit));
    permit.n_prefixes++;
    assert_false(permit_is_taken(f, &permit));
    permit.n_prefixes = 0;
    assert_false(permit_is_taken(f, &permit));
    permit.n_prefixes = 1;
    permit.role = (enum permit_role)(PERMIT_ADMIN + 1);
    assert_false(permit_is_taken(f, &permit));
    permit.role = PERMIT_LOCK;
    permit.name = slice_of("a b");
    assert_false(permit_is_taken(f, &permit));
    permit.name = slice_of("a");
    prefixes[0] = slice_of("");
    assert_true(permit_is_taken(f, &permit));
    prefixes[0] = slice_of("a*");
    assert_false(permit_is_taken(f, &permit));
}

/* Decodes a frame that has one no-op operation with this hand-written permit. */
static bool decode_permit(struct fixture *f, const char *permit, size_t len)
{
    static const char head[] = "\x0a\x10"
                               "0123456789abcdef"
                               "\x11\1\0\0\0\0\0\0\0\x1a";
    static const char operation[] = "\x09\1\0\0\0\0\0\0\0\x12\2\x08\1\x22";
    buffer_clear(&f->body);
    buffer_append(&f->body, head, sizeof head - 1);
    *buffer_extend(&f->body, 1) = (uint8_t)(sizeof operation + len);
    buffer_append(&f->body, operation, sizeof operation - 1);
    *buffer_extend(&f->body, 1) = (uint8_t)len;
    buffer_append(&f->body, permit, len);
    return fixture_decode(f, FRAME_OPERATIONS, buffer_slice(&f->body));
}
#define DECODE(f, permit) decode_permit(f, permit, sizeof(permit) - 1)

static void hostile_permits_are_refused(void **state)
{
    struct fixture *f = *state;
    assert_true(DECODE(f, "\x0a\1a\x10\1\x1a\0"));
    assert_int_equal(f->frame.operations.operations[0].permit->role, PERMIT_READ);
    assert_true(DECODE(f, "\x0a\1a\x10\3\x1a\1b\x22\1h"));
    assert_false(DECODE(f, "\x0a\1a\x10\1"));              /* no prefix */
    assert_false(DECODE(f, "\x0a\0\x10\1\x1a\0"));         /* an empty name */
    assert_false(DECODE(f, "\x10\1\x1a\0"));               /* no name */
    assert_false(DECODE(f, "\x0a\1a\x10\0\x1a\0"));        /* no role */
    assert_false(DECODE(f, "\x0a\1a\x10\4\x1a\0"));        /* an unknown role */
    assert_false(DECODE(f, "\x0a\1a\x10\1\x1a\1/"));       /* an invalid prefix */
    assert_false(DECODE(f, "\x0a\1a\x10\1\x1a\0\x22\1 ")); /* an invalid holder */
    assert_false(DECODE(f, "\x0a\1a\x10\1\x1a\0\x28\1"));  /* a field that isn't known */
}

static void a_batch_encodes_its_bound_holder_once(void **state)
{
    struct fixture *f = *state;
    struct renew_command renewal = {.schedule_id = slice_of("s"), .token = 1, .bound_holder = slice_of("h")};
    struct command batch = {.kind = COMMAND_RENEW_BATCH, .renew_batch = {.renewals = &renewal, .n_renewals = 1}};
    assert_true(fixture_command_is_taken(f, (struct command){.kind = COMMAND_RENEW, .renew = renewal}));
    assert_false(fixture_command_is_taken(f, batch));
    renewal.bound_holder = (struct slice){0};
    batch.renew_batch.bound_holder = slice_of("h");
    assert_true(fixture_command_is_taken(f, batch));
    batch.renew_batch.bound_holder = slice_of("two words");
    assert_false(fixture_command_is_taken(f, batch));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_permit_round_trips_within_its_limits, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(hostile_permits_are_refused, fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(a_batch_encodes_its_bound_holder_once, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
