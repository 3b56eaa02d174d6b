/* Checks the layouts against protobuf-c's descriptors. Also tests the generic code that encodes, decodes and copies by
 * a layout, on random messages of every layout. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "codec/copy.h"
#include "random_message.h"

#define LAYOUTS_MAX 128
#define ROUNDS      1000

struct layout_list {
    const struct layout *items[LAYOUTS_MAX];
    size_t n;
};

/* Adds the layout and those nested in it, each once. */
static void list_add(struct layout_list *list, const struct layout *layout)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->items[i] == layout) {
            return;
        }
    }
    assert_true(list->n < LAYOUTS_MAX);
    list->items[list->n++] = layout;
    for (size_t i = 0; i < layout->n_fields; i++) {
        if (layout->fields[i].layout != nullptr) {
            list_add(list, layout->fields[i].layout);
        }
    }
}

/* Command kinds are numbered from 1. The Command message has one field for each kind, plus one for the origin. */
static enum command_kind last_kind(void)
{
    return (enum command_kind)(wire__command__descriptor.n_fields - 1);
}

static void list_all(struct layout_list *list)
{
    const struct layout *const roots[] = {&outcome_layout,       &schedule_image_layout, &group_image_layout,
                                          &freeze_image_layout,  &drain_image_layout,    &job_list_image_layout,
                                          &agent_image_layout,   &action_image_layout,   &node_image_layout,
                                          &removal_image_layout, &planned_pause_layout,  &downtime_layout,
                                          &lost_periods_layout};
    list->n = 0;
    for (size_t i = 0; i < _Countof(roots); i++) {
        list_add(list, roots[i]);
    }
    for (enum command_kind kind = COMMAND_LEADER; kind <= last_kind(); kind++) {
        list_add(list, command_layout(kind));
    }
}

/* ---- the tables ---- */

/* Returns the size of the C type that the generic encoder and decoder assume for the field. */
static size_t value_size(const struct field *field, ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(bool);
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_ENUM:
        return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_BYTES:
        return field->is_fixed ? field->value.size : sizeof(struct slice);
    case PROTOBUF_C_TYPE_MESSAGE:
        return field->layout->size;
    default:
        return 0;
    }
}

static const char *member_mistake(const struct layout *layout, const struct field *field,
                                  const ProtobufCFieldDescriptor *proto)
{
    size_t size = value_size(field, proto->type);
    bool is_list = proto->label == PROTOBUF_C_LABEL_REPEATED;
    if (size == 0 || (is_list && size != field_item_size(field, proto))) {
        return "the walkers do not support its type";
    }
    if (is_list && field->count.size != sizeof(size_t)) {
        return "a list needs a count of type size_t";
    }
    if (field->flag.size != 0 && (field->flag.size != sizeof(bool) || field->is_pointer || is_list)) {
        return "a flag is a bool, and does not go with a pointer or a list";
    }
    if (field->value.size == 0) {
        return field->layout != nullptr && size == layout->size ? nullptr : "it has no member";
    }
    size_t expected = field->is_pointer ? sizeof(void *) : is_list ? size * field->most_items : size;
    bool fits = field->value.size == expected && field->value.offset + field->value.size <= layout->size;
    return fits ? nullptr : "its member has another type";
}

static const char *row_mistake(const struct layout *layout, const struct field *field,
                               const ProtobufCFieldDescriptor *proto)
{
    if (strcmp(field->name, proto->name) != 0) {
        return "its row has another name, or is out of order";
    }
    if (field->is_custom) {
        return nullptr;
    }
    bool is_message = proto->type == PROTOBUF_C_TYPE_MESSAGE;
    if (is_message ? field->layout == nullptr || field->layout->descriptor != proto->descriptor
                   : field->layout != nullptr) {
        return "its nested layout is not that of its message";
    }
    if (is_message && proto->label == PROTOBUF_C_LABEL_OPTIONAL && field->flag.size == 0 && !field->is_pointer &&
        field->layout->is_empty == nullptr) {
        return "nothing says when it is absent";
    }
    if (field->rule != nullptr && (field->rule->has_syntax != nullptr) != (proto->type == PROTOBUF_C_TYPE_BYTES)) {
        return "its rule is for another type";
    }
    return member_mistake(layout, field, proto);
}

static void each_field_of_a_message_has_a_row_of_its_type(void **state)
{
    (void)state;
    struct layout_list list;
    list_all(&list);
    for (size_t i = 0; i < list.n; i++) {
        const struct layout *layout = list.items[i];
        const ProtobufCMessageDescriptor *descriptor = layout->descriptor;
        if (layout->n_fields != descriptor->n_fields) {
            fail_msg("%s has %u fields and %zu rows", descriptor->name, descriptor->n_fields, layout->n_fields);
        }
        for (size_t k = 0; k < layout->n_fields; k++) {
            const char *mistake = row_mistake(layout, &layout->fields[k], &descriptor->fields[k]);
            if (mistake != nullptr) {
                fail_msg("%s.%s: %s", descriptor->name, descriptor->fields[k].name, mistake);
            }
        }
    }
}

/* ---- round trips ---- */

/* Leaves the message's bytes in `bytes`. */
static void encode(const struct layout *layout, const void *record, struct buffer *bytes)
{
    struct wire_writer writer;
    wire_writer_init(&writer, true);
    buffer_clear(bytes);
    wire_append(layout_encode(layout, record, &writer), bytes);
    wire_writer_close(&writer);
}

/* Decodes `bytes` into `record`, whose pointers then refer only to `arena`. */
static enum error decode(const struct layout *layout, const struct buffer *bytes, struct arena *arena, void *record)
{
    ProtobufCAllocator allocator = wire_allocator(arena);
    const void *message = protobuf_c_message_unpack(layout->descriptor, &allocator, bytes->len, bytes->base);
    assert_non_null(message);
    return layout_decode(layout, message, arena, record);
}

static void assert_same_bytes(const struct buffer *a, const struct buffer *b)
{
    assert_slice_equal(buffer_slice(a), buffer_slice(b));
}

static void *next_message(struct message_source *source, const struct layout *layout)
{
    arena_clear(&source->arena);
    source->present_percent = 5 + (unsigned)sample_below(&source->random, 90);
    return random_message(source, layout);
}

/* The encoder aborts on invalid values. So this also shows that a member can safely forward any message that it
 * accepted. */
static void what_is_accepted_encodes_to_bytes_that_decode_to_the_same(void **state)
{
    (void)state;
    struct message_source source = {.random = {1}, .fault_permille = 5};
    struct buffer first = {0};
    struct buffer second = {0};
    struct layout_list list;
    list_all(&list);
    for (size_t i = 0; i < list.n; i++) {
        const struct layout *layout = list.items[i];
        void *record = malloc(layout->size);
        size_t n_accepted = 0;
        for (int round = 0; round < ROUNDS; round++) {
            if (layout_decode(layout, next_message(&source, layout), &source.arena, record) == ERROR_NONE) {
                n_accepted++;
                encode(layout, record, &first);
                assert_int_equal(decode(layout, &first, &source.arena, record), ERROR_NONE);
                encode(layout, record, &second);
                assert_same_bytes(&first, &second);
            }
        }
        if (n_accepted == 0) {
            fail_msg("no random %s was valid", layout->descriptor->name);
        }
        free(record);
    }
    buffer_close(&first);
    buffer_close(&second);
    arena_close(&source.arena);
}

static void each_kind_of_command_is_sent_as_the_message_of_its_layout(void **state)
{
    (void)state;
    struct message_source source = {.random = {2}};
    for (enum command_kind kind = COMMAND_LEADER; kind <= last_kind(); kind++) {
        const struct layout *layout = command_layout(kind);
        struct command command = {.kind = kind};
        enum error error = ERROR_INVALID;
        for (int round = 0; round < ROUNDS && error != ERROR_NONE; round++) {
            error = layout_decode(layout, next_message(&source, layout), &source.arena, command_body(&command));
        }
        assert_int_equal(error, ERROR_NONE);
        struct wire_writer writer;
        wire_writer_init(&writer, true);
        Wire__Command wire;
        command_to_wire(&command, &writer, &wire);
        assert_int_equal(wire.base.descriptor->fields[0].id, wire.kind_case);
        assert_ptr_equal(wire.base.descriptor->fields[0].descriptor, layout->descriptor);
        struct command decoded;
        assert_int_equal(command_from_wire(&wire, &source.arena, &decoded), ERROR_NONE);
        assert_int_equal(decoded.kind, kind);
        wire_writer_close(&writer);
    }
    arena_close(&source.arena);
}

/* ---- copies ---- */

struct scratch {
    uint8_t bytes[1 << 18];
    size_t used;
};

static void *scratch_allocate(void *data, size_t size)
{
    struct scratch *scratch = data;
    size = (size + 15) / 16 * 16;
    assert_true(size <= sizeof scratch->bytes - scratch->used);
    scratch->used += size;
    return scratch->bytes + scratch->used - size;
}

static void scratch_free(void *data, void *memory)
{
    (void)data;
    (void)memory;
}

static void a_copy_of_a_command_outlives_the_original(void **state)
{
    (void)state;
    static struct scratch scratch;
    ProtobufCAllocator allocator = {.alloc = scratch_allocate, .free = scratch_free, .allocator_data = &scratch};
    struct message_source source = {.random = {3}};
    struct buffer before = {0};
    struct buffer after = {0};
    for (int round = 0; round < 10 * ROUNDS; round++) {
        struct command original = {.kind = COMMAND_LEADER + sample_below(&source.random, last_kind() - 1)};
        const struct layout *layout = command_layout(original.kind);
        if (layout_decode(layout, next_message(&source, layout), &source.arena, command_body(&original)) !=
            ERROR_NONE) {
            continue;
        }
        encode(layout, command_body(&original), &before);
        const void *message = protobuf_c_message_unpack(layout->descriptor, &allocator, before.len, before.base);
        assert_int_equal(layout_decode(layout, message, &source.arena, command_body(&original)), ERROR_NONE);
        struct arena arena = {0};
        struct command copy;
        assert_true(copy_command(&arena, &original, &copy));
        memset(scratch.bytes, 0xff, scratch.used);
        scratch.used = 0;
        arena_close(&source.arena);
        encode(layout, command_body(&copy), &after);
        assert_same_bytes(&before, &after);
        arena_close(&arena);
    }
    buffer_close(&before);
    buffer_close(&after);
    arena_close(&source.arena);
}

/* ---- the comparisons that are written by hand ---- */

/* Makes one member of a zeroed struct differ from zero. */
static void set_member(const struct layout *layout, size_t row, void *record)
{
    uint8_t *member = (uint8_t *)record + layout->fields[row].value.offset;
    if (layout->descriptor->fields[row].type == PROTOBUF_C_TYPE_BYTES) {
        *(struct slice *)(void *)member = slice_of("a");
    } else {
        *member = 1;
    }
}

static void constraints_differ_by_any_of_their_fields(void **state)
{
    (void)state;
    for (size_t row = 0; row < constraints_layout.n_fields; row++) {
        struct constraints changed = {0};
        set_member(&constraints_layout, row, &changed);
        assert_true(constraints_equal(&changed, &changed));
        assert_false(constraints_equal(&changed, &(struct constraints){0}));
    }
}

static void the_shared_hash_covers_every_constraint_that_is_not_per_host(void **state)
{
    (void)state;
    const struct constraints zero = {0};
    for (size_t row = 0; row < constraints_layout.n_fields; row++) {
        struct constraints changed = {0};
        set_member(&constraints_layout, row, &changed);
        const struct constraints per_host = {.job = changed.job,
                                             .group = changed.group,
                                             .reboots = changed.reboots,
                                             .staging = changed.staging,
                                             .stage = changed.stage};
        bool is_shared = !constraints_equal(&changed, &per_host);
        assert_int_equal(constraints_hash_shared(&changed) != constraints_hash_shared(&zero), is_shared);
    }
}

static void holders_differ_by_any_of_their_fields(void **state)
{
    (void)state;
    const struct grant_view zero = {0};
    const struct outcome one = {.holders = &zero, .n_holders = 1};
    for (size_t row = 0; row < grant_layout.n_fields; row++) {
        struct grant_view changed = {0};
        set_member(&grant_layout, row, &changed);
        const struct outcome other = {.holders = &changed, .n_holders = 1};
        assert_true(outcomes_show_same_holders(&other, &other));
        assert_false(outcomes_show_same_holders(&one, &other));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_field_of_a_message_has_a_row_of_its_type),
        cmocka_unit_test(what_is_accepted_encodes_to_bytes_that_decode_to_the_same),
        cmocka_unit_test(each_kind_of_command_is_sent_as_the_message_of_its_layout),
        cmocka_unit_test(a_copy_of_a_command_outlives_the_original),
        cmocka_unit_test(constraints_differ_by_any_of_their_fields),
        cmocka_unit_test(the_shared_hash_covers_every_constraint_that_is_not_per_host),
        cmocka_unit_test(holders_differ_by_any_of_their_fields),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
