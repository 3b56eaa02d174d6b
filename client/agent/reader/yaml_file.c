/* Parses a YAML file into a tree of `struct value`. The tree is built from libyaml's events, because libyaml's own
 * document tree takes several times the memory. */
#include <string.h>

#include "agent/reader/formats.h"
#include "agent/reader/yaml_syntax.h"
#include "shared/system/text.h"

enum { MAPPING_KEYS_MAX = 1000 };

struct reader {
    struct loader *loader;
    yaml_parser_t parser;
    yaml_event_t event;
    struct syntax_cursor cursor;
    /* The message for the first construct that is valid YAML but is not allowed here, or NULL. Parsing continues after
     * it, because the real cause may be a syntax error that began earlier, such as an unclosed bracket. */
    const char *problem;
    int problem_line;
};

static int event_line(const struct reader *reader)
{
    return (int)reader->event.start_mark.line + 1;
}

static const char *event_text(const struct reader *reader)
{
    return reader->event.type == YAML_SCALAR_EVENT ? (const char *)reader->event.data.scalar.value : nullptr;
}

/* Whether the event has a tag. Standard tags that only name a type, such as !!str, are harmless and don't count. */
static bool event_has_tag(const yaml_event_t *event)
{
    static const char *const types[] = {YAML_STR_TAG, YAML_SEQ_TAG,   YAML_MAP_TAG, YAML_NULL_TAG,
                                        YAML_INT_TAG, YAML_FLOAT_TAG, YAML_BOOL_TAG};
    const yaml_char_t *tag = event->type == YAML_SCALAR_EVENT           ? event->data.scalar.tag
                             : event->type == YAML_SEQUENCE_START_EVENT ? event->data.sequence_start.tag
                             : event->type == YAML_MAPPING_START_EVENT  ? event->data.mapping_start.tag
                                                                        : nullptr;
    for (size_t i = 0; tag != nullptr && i < _Countof(types); i++) {
        tag = strcmp((const char *)tag, types[i]) != 0 ? tag : nullptr;
    }
    return tag != nullptr;
}

/* Returns the first character of what YAML has dropped from `value`, the current event, or 0. An anchor has no use
 * without aliases, so before unquoted text it was meant as text. So was the comment in a variable like COLOR: #fff. */
static char find_dropped(struct reader *reader, const struct value *parent, const struct value *value)
{
    if (event_has_tag(&reader->event)) {
        return '!';
    }
    if (value->is_plain && reader->event.data.scalar.anchor != nullptr) {
        return '&';
    }
    bool is_empty_variable = value->is_plain && value->text[0] == 0 && text_is_same(parent->key, "environment");
    reader->cursor.encoding = reader->parser.encoding;
    return is_empty_variable && syntax_is_before_hash_word(&reader->cursor, reader->event.end_mark) ? '#' : 0;
}

static void reject(struct reader *reader, int line, const char *problem)
{
    if (reader->problem == nullptr) {
        reader->problem = problem;
        reader->problem_line = line;
    }
}

static bool next_event(struct reader *reader)
{
    yaml_event_delete(&reader->event);
    if (yaml_parser_parse(&reader->parser, &reader->event) == 0) {
        return false;
    }
    if (reader->event.type == YAML_ALIAS_EVENT) {
        reject(reader, event_line(reader), "aliases (*name) aren't supported: put shared settings into \"defaults\"");
    } else if (event_text(reader) != nullptr && strlen(event_text(reader)) != reader->event.data.scalar.length) {
        reject(reader, event_line(reader), "a string contains a NUL byte");
    }
    return true;
}

static bool read_value(struct reader *reader, struct value *parent, const char *key, int line);

static bool read_list(struct reader *reader, struct value *list)
{
    bool has_only_texts = true;
    list->kind = VALUE_LIST;
    while (next_event(reader) && reader->event.type != YAML_SEQUENCE_END_EVENT) {
        has_only_texts = has_only_texts && event_text(reader) != nullptr;
        if (!read_value(reader, list, nullptr, event_line(reader))) {
            return false;
        }
        if (list->dropped == 0) {
            list->dropped = list->last->dropped;
        }
    }
    if (has_only_texts) {
        char **word = client_arena_alloc(&reader->loader->config->arena, ((size_t)list->count + 1) * sizeof *word);
        list->words = word;
        for (const struct value *entry = list->first; word != nullptr && entry != nullptr; entry = entry->next) {
            *word++ = entry->text;
        }
    }
    return reader->parser.error == YAML_NO_ERROR && has_only_texts == (list->words != nullptr);
}

static bool read_mapping(struct reader *reader, struct value *mapping)
{
    bool is_flow = reader->event.data.mapping_start.style == YAML_FLOW_MAPPING_STYLE;
    int first_line = event_line(reader);
    while (next_event(reader) && reader->event.type != YAML_MAPPING_END_EVENT) {
        int line = event_line(reader);
        const char *key =
            client_arena_copy(&reader->loader->arena, event_text(reader) != nullptr ? event_text(reader) : "");
        if (event_text(reader) == nullptr) {
            reject(reader, first_line, "a key must be a string");
            if (!read_value(reader, &(struct value){0}, nullptr, line)) {
                return false;
            }
        }
        if (key == nullptr || !next_event(reader) || !read_value(reader, mapping, key, line)) {
            return false;
        }
    }
    if (mapping->count > MAPPING_KEYS_MAX) {
        reject(reader, first_line, "a mapping has more than 1000 keys");
    }
    /* In {cron: 0,30 * * * *}, YAML ends the value at the comma and takes the rest for a key without a value. */
    const struct value *cron = is_flow ? value_get(mapping, "cron") : nullptr;
    if (cron != nullptr && cron->is_plain && cron->next != nullptr && cron->next->is_plain &&
        cron->next->text[0] == 0) {
        reject(reader, cron->place.line, SYNTAX_QUOTE_CRON);
    }
    return reader->parser.error == YAML_NO_ERROR;
}

/* Adds the value that begins with the current event to `parent`. syntax_check_limits has limited the nesting, which
 * bounds the recursion. */
static bool read_value(struct reader *reader, struct value *parent, const char *key, int line)
{
    struct value *value = value_add(reader->loader, parent, key, event_text(reader), line);
    if (value == nullptr) {
        return false;
    }
    value->is_plain = value->text != nullptr && reader->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    value->dropped = find_dropped(reader, parent, value);
    return reader->event.type == YAML_SEQUENCE_START_EVENT  ? read_list(reader, value)
           : reader->event.type == YAML_MAPPING_START_EVENT ? read_mapping(reader, value)
                                                            : true;
}

/* Parses the whole input, and adds the root value of its document to `stream`. A second document is an error. */
static bool read_stream(struct reader *reader, struct value *stream)
{
    while (next_event(reader) && reader->event.type != YAML_STREAM_END_EVENT) {
        if (reader->event.type != YAML_DOCUMENT_START_EVENT) {
            continue;
        }
        if (stream->first != nullptr) {
            reject(reader, event_line(reader), "something follows the end of the document");
        }
        if (!next_event(reader) || !read_value(reader, stream, nullptr, event_line(reader))) {
            return false;
        }
    }
    return reader->parser.error == YAML_NO_ERROR;
}

static bool fail_syntax(struct loader *loader, struct place place, const char *why)
{
    (void)loader_fail(loader, place, "%s", why);
    return rejection_explain(loader, "invalid YAML");
}

bool yaml_file_read(struct loader *loader, const char *text, size_t len, struct value **root)
{
    const uint8_t *bytes = (const uint8_t *)text;
    struct reader reader = {.loader = loader, .cursor = {.text = bytes, .len = len, .line = 1}};
    struct value stream = {0};
    char why[512];
    struct place place = {loader->file.file, syntax_check_limits(bytes, len, why, sizeof why)};
    if (place.line != 0) {
        return fail_syntax(loader, place, why);
    }
    if (yaml_parser_initialize(&reader.parser) == 0) {
        return false;
    }
    yaml_parser_set_input_string(&reader.parser, bytes, len);
    bool is_read = read_stream(&reader, &stream);
    place.line = is_read ? 0 : syntax_explain(&reader.parser, bytes, len, why, sizeof why);
    yaml_event_delete(&reader.event);
    yaml_parser_delete(&reader.parser);
    if (loader->options->only_identity) {
        bool has_keys = stream.first != nullptr && stream.first->kind == VALUE_MAPPING;
        return salvage_identity(loader, has_keys ? stream.first : &(struct value){0}, place.line);
    }
    if (reader.problem != nullptr && (is_read || reader.problem_line < place.line)) {
        (void)loader_fail(loader, (struct place){place.file, reader.problem_line}, "%s", reader.problem);
        return rejection_explain(loader, reader.problem);
    }
    *root = stream.first;
    return is_read || fail_syntax(loader, place, why);
}
