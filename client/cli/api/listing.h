/* listing: the service's paginated lists, read one page at a time and printed as a table or as one JSON document. */
#ifndef BATON_CLI_API_LISTING_H
#define BATON_CLI_API_LISTING_H

#include "cli/api/request.h"

/* A cursor over one list. Set the first six fields, and zero the rest. */
struct pages {
    struct request *request;
    char *path;           /* owned */
    const char *key;      /* of the array in each page */
    bool is_optional;     /* a server without this route has an empty list */
    bool has_empty_pages; /* the server bounds its scan, so more may follow an empty page */
    /* A boolean query parameter that only saves work, or NULL. An older node rejects it, and is then asked for all rows. */
    const char *optional_filter;

    json_t *page;  /* NULL before the first */
    size_t at;     /* index of the current row in it */
    json_t *after; /* what `page` was requested with; NULL for the first */
    bool is_done;
};

/* The current row, valid until the next call. NULL: the list has ended, or an error was reported and request->code is set. */
json_t *pages_peek(struct pages *pages);
void pages_advance(struct pages *pages);
void pages_close(struct pages *pages);

/* Prints the remaining rows as `"key":[…]` after `before`. Prints nothing if the first page failed, and leaves the array open
 * if a later one did, so that a partial list is not valid JSON. */
void pages_print_json(struct pages *pages, const char *before);

struct list_layout {
    const struct show_field *fields;
    const char *none; /* shown on a terminal for an empty list; may be NULL */
    /* If not 0: in a pipe, a row has only this many columns unless a later one has a value. Scripts that were written before
     * the later columns existed then keep reading the lines that they know. */
    int base_columns;
    /* If not NULL: returns the object that `fields` refer to, as a new reference. */
    json_t *(*summarize)(const struct output *output, json_t *row);
};

/* A table that is being printed. */
struct listing {
    struct request *request;
    const struct list_layout *layout;
    struct table *table;
    bool is_empty;
};

void listing_open(struct listing *listing, struct request *request, const struct list_layout *layout);
void listing_add(struct listing *listing, json_t *row);
void listing_close(struct listing *listing);

/* Prints a complete list: as a table, or with --json as one document of the service's form. Frees `path`. */
void listing_print(struct request *request, char *path, const char *key, const struct list_layout *layout);

/* The same for a response that has been read, unless it is NULL. Releases it. */
void listing_print_response(struct request *request, json_t *response, const char *key,
                            const struct list_layout *layout);

/* A subcommand that prints a list, complete or by [PREFIX]. */
struct listed {
    const char *name;
    const char *about;
    const char *example;
    const char *path;
    const char *key;
    const struct show_field *fields;
    const char *none;
};
int listing_command(int argc, char **argv, const struct listed *listed);

#endif
