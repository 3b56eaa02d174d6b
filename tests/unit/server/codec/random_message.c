#include "random_message.h"

#include "base/check.h"

/* The maximum number of draws to find a value that satisfies its field's rule. */
#define DRAWS_MAX 1000

static bool chance(struct message_source *source, unsigned in, unsigned of)
{
    return sample_below(&source->random, of) < in;
}

/* Returns one of the bounds, plus -1, 0 or 1. */
static int64_t near_one_of(struct message_source *source, const int64_t *bounds, size_t n)
{
    uint64_t bound = (uint64_t)bounds[sample_below(&source->random, n)];
    return (int64_t)(bound + sample_below(&source->random, 3) - 1);
}

static int64_t random_number(struct message_source *source)
{
    static const int64_t bounds[] = {0,
                                     1000,
                                     60000,
                                     LIMIT_TTL_MS,
                                     LIMIT_GROUP_SLOTS,
                                     LIMIT_FREEZE_MS,
                                     LIMIT_NUMBER_MAX,
                                     INT64_C(1) << 40,
                                     -(INT64_C(1) << 40),
                                     INT64_MAX};
    if (chance(source, 1, 3)) {
        return near_one_of(source, bounds, _Countof(bounds));
    }
    return (int64_t)sample_below(&source->random, chance(source, 1, 2) ? 4 : 32);
}

static struct slice random_text(struct message_source *source)
{
    static const char *const texts[] = {"a",         "db.backup", "UTC",        "*",         "db.*", "{}",
                                        "a b",       "-a",        "a\n",        "a\nb\n",    "b\na", "a no user\n",
                                        "{\"a\":1}", "\xff",      "t\xc3\xa4g", "0 2 * * *", "-*",   "{\xff}"};
    static const int64_t lengths[] = {LIMIT_NAME_BYTES,     ADDRESS_MAX_BYTES,         LIMIT_OCCURRENCE_BYTES,
                                      LIMIT_REASON_BYTES,   LIMIT_METADATA_BYTES,      LIMIT_CRON_BYTES,
                                      LIMIT_TIMEZONE_BYTES, LIMIT_AGENT_VERSION_BYTES, LIMIT_NOTIFIER_BYTES};
    if (chance(source, 1, 4)) {
        return slice_of("");
    }
    if (chance(source, 9, 10)) {
        return slice_of(texts[sample_below(&source->random, _Countof(texts))]);
    }
    size_t len = (size_t)near_one_of(source, lengths, _Countof(lengths));
    struct slice text = sample_long(&source->arena, len);
    uint8_t *bytes = (uint8_t *)text.base;
    if (chance(source, 1, 4)) {
        bytes[0] = '{';
        bytes[len - 1] = '}';
    } else if (chance(source, 1, 4)) {
        bytes[len - 1] = '*';
    }
    return text;
}

static void fill_value(struct message_source *source, const struct field *field, ProtobufCType type, void *value)
{
    bool is_faulty = chance(source, source->fault_permille, 1000);
    const struct rule *rule = is_faulty ? nullptr : field->rule;
    if (type == PROTOBUF_C_TYPE_MESSAGE) {
        CHECK(field->layout != nullptr);
        *(void **)value = random_message(source, field->layout);
    } else if (type == PROTOBUF_C_TYPE_BOOL) {
        *(protobuf_c_boolean *)value = chance(source, 3, 4);
    } else if (field->is_fixed && !is_faulty) {
        *(ProtobufCBinaryData *)value = wire_bytes(sample_long(&source->arena, field->value.size));
    } else if (type == PROTOBUF_C_TYPE_BYTES) {
        struct slice text = random_text(source);
        for (int n = 1; n < DRAWS_MAX && !text_keeps_rule(text, rule); n++) {
            text = random_text(source);
        }
        *(ProtobufCBinaryData *)value = wire_bytes(text);
    } else {
        int64_t number = random_number(source);
        for (int n = 1; n < DRAWS_MAX && !number_keeps_rule(number, rule); n++) {
            number = random_number(source);
        }
        if (type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_SINT64 || type == PROTOBUF_C_TYPE_FIXED64) {
            *(int64_t *)value = number;
        } else {
            *(uint32_t *)value = (uint32_t)number;
        }
    }
}

static void fill_list(struct message_source *source, const struct field *field, const ProtobufCFieldDescriptor *proto,
                      uint8_t *message)
{
    size_t n = 1 + sample_below(&source->random, 2);
    if (chance(source, source->fault_permille, 1000)) {
        n = (field->most_items != 0 ? field->most_items : LIMIT_PARENTS) + sample_below(&source->random, 2);
    }
    size_t size = field->layout != nullptr ? sizeof(void *) : field_item_size(field, proto);
    uint8_t *items = arena_alloc(&source->arena, n * size);
    for (size_t i = 0; i < n; i++) {
        fill_value(source, field, proto->type, items + i * size);
    }
    memcpy(message + proto->offset, &items, sizeof items);
    memcpy(message + proto->quantifier_offset, &n, sizeof n);
}

void *random_message(struct message_source *source, const struct layout *layout)
{
    ProtobufCMessage *base = arena_alloc(&source->arena, layout->descriptor->sizeof_message);
    protobuf_c_message_init(layout->descriptor, base);
    uint8_t *message = (uint8_t *)base;
    for (size_t i = 0; i < layout->n_fields; i++) {
        const ProtobufCFieldDescriptor *proto = &layout->descriptor->fields[i];
        if (proto->label != PROTOBUF_C_LABEL_REQUIRED && !chance(source, source->present_percent, 100)) {
            continue;
        }
        if (proto->label == PROTOBUF_C_LABEL_REPEATED) {
            fill_list(source, &layout->fields[i], proto, message);
            continue;
        }
        fill_value(source, &layout->fields[i], proto->type, message + proto->offset);
        if (proto->label == PROTOBUF_C_LABEL_OPTIONAL && proto->type != PROTOBUF_C_TYPE_MESSAGE) {
            *(protobuf_c_boolean *)(message + proto->quantifier_offset) = true;
        }
    }
    if (chance(source, source->fault_permille, 10000)) {
        static uint8_t one = 1;
        static ProtobufCMessageUnknownField unknown = {.tag = 1000, .len = 1, .data = &one};
        base->n_unknown_fields = 1;
        base->unknown_fields = &unknown;
    }
    return message;
}
