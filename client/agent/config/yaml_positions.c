#include "agent/config/yaml_positions.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "agent/config/yaml_syntax.h"

enum { MAPPING_KEYS_MAX = 1000 };

static const char *text_of(const yaml_node_t *node)
{
    return node != NULL && node->type == YAML_SCALAR_NODE ? (const char *)node->data.scalar.value : NULL;
}

static struct outline_place place_of(yaml_mark_t mark)
{
    return (struct outline_place){(int)mark.line + 1, (int)mark.column + 1};
}

/* What follows the document would be left out in silence. */
static bool is_at_end(yaml_parser_t *parser, struct outline_place *place)
{
    yaml_document_t next;
    if (yaml_parser_load(parser, &next) == 0) {
        return false;
    }
    yaml_node_t *root = yaml_document_get_root_node(&next);
    *place = place_of(next.start_mark);
    yaml_document_delete(&next);
    return root == NULL;
}

static bool is_plain(const yaml_node_t *node)
{
    return text_of(node) != NULL && node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
}

/* In {cron: 0,30 * * * *}, YAML ends the value at the comma and takes the rest for a key without a value. */
static bool has_split_cron(struct outline *outline, int mapping)
{
    const yaml_node_t *cron = yaml_document_get_node(&outline->document, outline_get(outline, mapping, "cron"));
    const yaml_node_t *node = yaml_document_get_node(&outline->document, mapping);
    if (!is_plain(cron) || node->data.mapping.style != YAML_FLOW_MAPPING_STYLE) {
        return false;
    }
    for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start; pair + 1 < node->data.mapping.pairs.top;
         pair++) {
        const yaml_node_t *next = yaml_document_get_node(&outline->document, pair[1].value);
        if (yaml_document_get_node(&outline->document, pair->value) == cron) {
            return is_plain(next) && next->data.scalar.length == 0;
        }
    }
    return false;
}

/* What the schema can't see. A zero byte, which "\0" makes, would end the text for everybody who reads it. NULL: it is fine. */
static const char *nodes_check(struct outline *outline, struct outline_place *place)
{
    for (yaml_node_t *node = outline->document.nodes.start; node < outline->document.nodes.top; node++) {
        *place = place_of(node->start_mark);
        if (node->type == YAML_SCALAR_NODE && strlen(text_of(node)) != node->data.scalar.length) {
            return "a string contains a NUL byte";
        }
        int id = (int)(node - outline->document.nodes.start) + 1;
        if (outline_size(outline, id) > MAPPING_KEYS_MAX) {
            return "a mapping has more than 1000 keys";
        }
        if (has_split_cron(outline, id)) {
            place->line = outline_line(outline, id, "cron");
            return SYNTAX_QUOTE_CRON;
        }
        for (int i = 0; i < outline_size(outline, id); i++) {
            if (text_of(yaml_document_get_node(&outline->document, node->data.mapping.pairs.start[i].key)) == NULL) {
                return "a key must be a string";
            }
        }
    }
    return NULL;
}

/* NULL: it is fine. */
static const char *document_check(struct outline *outline, yaml_parser_t *parser, struct outline_place *place)
{
    if (outline_root(outline) == 0) {
        return "the file is empty";
    }
    return is_at_end(parser, place) ? nodes_check(outline, place) : "something follows the end of the document";
}

bool outline_load(struct outline *outline, const uint8_t *text, size_t len, struct outline_place *place, char *why,
                  size_t why_size)
{
    yaml_parser_t parser;
    *place = (struct outline_place){.line = syntax_check_limits(text, len, why, why_size)};
    if (place->line != 0) {
        return false;
    }
    if (yaml_parser_initialize(&parser) == 0) {
        (void)snprintf(why, why_size, "out of memory");
        return false;
    }
    yaml_parser_set_input_string(&parser, text, len);
    bool is_read = yaml_parser_load(&parser, &outline->document) != 0;
    const char *wrong = is_read ? document_check(outline, &parser, place) : NULL;
    if (parser.error != YAML_NO_ERROR) {
        *place = (struct outline_place){.line = syntax_explain(&parser, text, len, why, why_size)};
    } else if (wrong != NULL) {
        (void)snprintf(why, why_size, "%s", wrong);
    }
    if (wrong != NULL) {
        yaml_document_delete(&outline->document);
    }
    yaml_parser_delete(&parser);
    return is_read && wrong == NULL;
}

void outline_close(struct outline *outline)
{
    yaml_document_delete(&outline->document);
}

int outline_root(struct outline *outline)
{
    return yaml_document_get_root_node(&outline->document) != NULL ? 1 : 0;
}

bool outline_is_mapping(struct outline *outline, int node)
{
    const yaml_node_t *found = yaml_document_get_node(&outline->document, node);
    return found != NULL && found->type == YAML_MAPPING_NODE;
}

bool outline_is_null(struct outline *outline, int node)
{
    const yaml_node_t *found = yaml_document_get_node(&outline->document, node);
    return is_plain(found) && (strcmp(text_of(found), "~") == 0 || strcasecmp(text_of(found), "null") == 0);
}

int outline_size(struct outline *outline, int mapping)
{
    const yaml_node_t *node = yaml_document_get_node(&outline->document, mapping);
    return node != NULL && node->type == YAML_MAPPING_NODE
               ? (int)(node->data.mapping.pairs.top - node->data.mapping.pairs.start)
               : 0;
}

static const yaml_node_pair_t *pair_find(struct outline *outline, int mapping, const char *key)
{
    const yaml_node_t *node = yaml_document_get_node(&outline->document, mapping);
    if (node == NULL || node->type != YAML_MAPPING_NODE || key == NULL) {
        return NULL;
    }
    for (yaml_node_pair_t *pair = node->data.mapping.pairs.start; pair < node->data.mapping.pairs.top; pair++) {
        const char *text = text_of(yaml_document_get_node(&outline->document, pair->key));
        if (text != NULL && strcmp(text, key) == 0) {
            return pair;
        }
    }
    return NULL;
}

int outline_get(struct outline *outline, int mapping, const char *key)
{
    const yaml_node_pair_t *pair = pair_find(outline, mapping, key);
    return pair != NULL ? pair->value : 0;
}

int outline_item(struct outline *outline, int sequence, int index)
{
    const yaml_node_t *node = yaml_document_get_node(&outline->document, sequence);
    if (node == NULL || node->type != YAML_SEQUENCE_NODE) {
        return 0;
    }
    yaml_node_item_t *items = node->data.sequence.items.start;
    return index < node->data.sequence.items.top - items ? items[index] : 0;
}

const char *outline_text(struct outline *outline, int node)
{
    return text_of(yaml_document_get_node(&outline->document, node));
}

bool outline_entry(struct outline *outline, int mapping, int index, const char **key, const char **value, int *line)
{
    if (index >= outline_size(outline, mapping)) {
        return false;
    }
    const yaml_node_t *node = yaml_document_get_node(&outline->document, mapping);
    const yaml_node_pair_t *pair = &node->data.mapping.pairs.start[index];
    const yaml_node_t *key_node = yaml_document_get_node(&outline->document, pair->key);
    *key = text_of(key_node);
    *value = text_of(yaml_document_get_node(&outline->document, pair->value));
    *line = place_of(key_node->start_mark).line;
    return true;
}

int outline_line(struct outline *outline, int mapping, const char *key)
{
    const yaml_node_pair_t *pair = pair_find(outline, mapping, key);
    const yaml_node_t *node = yaml_document_get_node(&outline->document, pair != NULL ? pair->key : mapping);
    return node != NULL ? place_of(node->start_mark).line : 0;
}

int outline_find_key(struct outline *outline, const char *key, struct outline_place from)
{
    int found = 0;
    int count = (int)(outline->document.nodes.top - outline->document.nodes.start);
    for (int mapping = 1; mapping <= count; mapping++) {
        const yaml_node_t *node = yaml_document_get_node(&outline->document, mapping);
        for (int i = 0; i < outline_size(outline, mapping); i++) {
            const yaml_node_t *at = yaml_document_get_node(&outline->document, node->data.mapping.pairs.start[i].key);
            struct outline_place place = place_of(at->start_mark);
            bool is_behind = place.line > from.line || (place.line == from.line && place.column >= from.column);
            const char *text = text_of(at);
            if (text != NULL && strcmp(text, key) == 0 && is_behind && (found == 0 || place.line < found)) {
                found = place.line;
            }
        }
    }
    return found;
}
