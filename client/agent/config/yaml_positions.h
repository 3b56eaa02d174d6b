/* yaml_positions: a YAML file as nodes that know their lines, for what libcyaml can't say: where in the file something stands, and the
 * entries of a mapping whose keys nobody knows beforehand. */
#ifndef BATON_AGENT_YAML_POSITIONS_H
#define BATON_AGENT_YAML_POSITIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <yaml.h>

struct outline {
    yaml_document_t document;
};

/* A place in the file, from 1; 0: unknown. */
struct outline_place {
    int line;
    int column;
};

/* False: `why` says what is wrong at `place`, and there is nothing to close. */
bool outline_load(struct outline *outline, const uint8_t *text, size_t len, struct outline_place *place, char *why,
                  size_t why_size);
void outline_close(struct outline *outline);

/* Nodes are numbers; 0 is none, has no children, and may be asked for everything. */
int outline_root(struct outline *outline);
int outline_get(struct outline *outline, int mapping, const char *key);
int outline_item(struct outline *outline, int sequence, int index);

/* Lives as long as the outline. NULL: the node isn't a text. */
const char *outline_text(struct outline *outline, int node);

bool outline_is_mapping(struct outline *outline, int node);
bool outline_is_null(struct outline *outline, int node); /* an unquoted null or ~ */
int outline_size(struct outline *outline, int mapping);  /* how many entries it has */

/* The entry number `index` of a mapping. False: there is none. The texts live as long as the outline; NULL: it isn't a text. */
bool outline_entry(struct outline *outline, int mapping, int index, const char **key, const char **value, int *line);

/* Where the key of a mapping stands, or the mapping itself when it doesn't have it, or `key` is NULL. */
int outline_line(struct outline *outline, int mapping, const char *key);

/* The first line, from a place on, at which `key` stands as a key; 0: none. */
int outline_find_key(struct outline *outline, const char *key, struct outline_place from);

#endif
