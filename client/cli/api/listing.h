/* listing: the service's paginated lists, read one page at a time and printed as a table or as one JSON document. */
#ifndef BATON_CLI_API_LISTING_H
#define BATON_CLI_API_LISTING_H

#include "base/format/spool.h"
#include "cli/api/request.h"

/* A cursor over one list. Set the first four fields, and zero the rest. */
struct pages {
    struct request *request;
    char *path;           /* the list's path and query; `pages_close` frees it */
    const char *key;      /* the JSON key of the array of rows in each page */
    bool has_empty_pages; /* the server limits its scan per page, so an empty page need not be the last */

    json_t *page;  /* the current page; NULL until the first is loaded */
    size_t at;     /* index of the current row in `page` */
    json_t *after; /* the cursor with which `page` was requested; NULL for the first page */
    bool is_done;
};

/* Returns the current row, and loads the next page if needed. The row is valid until the next call. Returns NULL at the
 * end of the list, or after reporting an error and setting `request->code`. */
json_t *pages_peek(struct pages *pages);
void pages_advance(struct pages *pages);
void pages_close(struct pages *pages);

/* Prints the text `before`, and then the remaining rows as `"key":[…]`. If the first page can't be loaded, prints
 * nothing. If a later page can't, leaves the array unclosed, so that a partial list is not valid JSON. */
void pages_print_json(struct pages *pages, const char *before);

struct list_layout {
    const struct show_field *fields;
    const char *none; /* shown on a terminal for an empty list; may be NULL */
    /* If not 0, a row in a pipe has only this many columns when all its later columns are empty. This keeps the lines
     * unchanged for scripts that were written before the later columns were added. */
    int base_columns;
    /* Optional. Converts a row into the object from which `fields` are read, and returns a new reference to that
     * object. */
    json_t *(*summarize)(const struct output *output, json_t *row);
};

/* A table that is being printed. */
struct listing {
    struct request *request;
    const struct output *output;
    const struct list_layout *layout;
    struct table *table;
    bool is_empty;
};

void listing_open(struct listing *listing, struct request *request, const struct list_layout *layout);
void listing_add(struct listing *listing, json_t *row);
void listing_close(struct listing *listing);

/* A list that takes many requests, and of which nothing is printed if one of them fails. Until then its rows are kept
 * as text: that of a table, or with --json that of an array. */
struct held_listing {
    struct spool spool;
    struct listing listing;
};

void held_listing_open(struct held_listing *held, struct request *request, const struct list_layout *layout);
void held_listing_add(struct held_listing *held, json_t *row);
/* Prints the list unless the request has failed. With --json it is the field `key` of a document, after the fields of
 * the object `head`. Releases `head`. */
void held_listing_close(struct held_listing *held, json_t *head, const char *key);

/* Fetches all pages of the list at `path`, and prints them as a table, or with --json as one document in the service's
 * format. `key` names the array of rows in a page. Frees `path`. */
void listing_print(struct request *request, char *path, const char *key, const struct list_layout *layout);

/* Like `listing_print`, for a list in a response that was already fetched. Releases `response`. Prints nothing if
 * `response` is NULL. */
void listing_print_response(struct request *request, json_t *response, const char *key,
                            const struct list_layout *layout);

/* Describes, for `listing_command`, a subcommand that prints a list. Its optional argument PREFIX filters the list. */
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
