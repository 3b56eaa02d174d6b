/* Reads and prints the service's paginated lists. Rows are printed as their pages arrive, so that a million locks need
 * not fit into memory. The exception is a table on a terminal, which is stored until the end to align its columns. */
#include "cli/api/listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shared/system/errors.h"

/* ---- pages ---- */

static json_t *page_rows(const struct pages *pages)
{
    return json_object_get(pages->page, pages->key);
}

/* Sets `after` to the cursor of the next page. Returns false if the current page is the last one, if the output can't
 * be written, or if the server's pagination does not advance. */
static bool page_turn(struct pages *pages)
{
    json_t *next = json_object_get(pages->page, "next");
    if (!json_is_string(next) || !output_flush(&pages->request->output)) {
        return false;
    }
    if ((pages->at == 0 && !pages->has_empty_pages) || json_equal(next, pages->after)) {
        command_complain("the server's pagination does not advance after \"%s\"", json_string_value(next));
        request_fail(pages->request, EXIT_UNAVAILABLE);
        return false;
    }
    json_decref(pages->after);
    pages->after = json_incref(next);
    return true;
}

static bool page_load(struct pages *pages)
{
    char *path = request_query(request_path(pages->path, "", ""), "after", json_string_value(pages->after));
    json_decref(pages->page);
    pages->page = request_fetch(pages->request, "GET", path, nullptr);
    pages->at = 0;
    return pages->page != nullptr;
}

json_t *pages_peek(struct pages *pages)
{
    while (!pages->is_done && pages->at == json_array_size(page_rows(pages))) {
        pages->is_done =
            pages->request->code != 0 || (pages->page != nullptr && !page_turn(pages)) || !page_load(pages);
    }
    return pages->is_done ? nullptr : json_array_get(page_rows(pages), pages->at);
}

void pages_advance(struct pages *pages)
{
    pages->at++;
}

void pages_close(struct pages *pages)
{
    json_decref(pages->page);
    json_decref(pages->after);
    free(pages->path);
}

void pages_print_json(struct pages *pages, const char *before)
{
    struct request *request = pages->request;
    const json_t *row = pages_peek(pages);
    if (pages->page == nullptr) {
        return;
    }
    (void)fprintf(request->output.file, "%s\"%s\":[", before, pages->key);
    request->has_begun = true;
    for (const char *comma = ""; row != nullptr; comma = ",") {
        char *text = output_json_text(&request->output, row);
        (void)fprintf(request->output.file, "%s%s", comma, text);
        free(text);
        pages_advance(pages);
        row = pages_peek(pages);
    }
    if (request->code == 0) {
        (void)fputc(']', request->output.file);
    }
}

/* ---- tables ---- */

static void listing_open_at(struct listing *listing, struct request *request, const struct list_layout *layout,
                            const struct output *output)
{
    *listing = (struct listing){.request = request, .output = output, .layout = layout, .is_empty = true};
    listing->table = show_table(output, layout->fields);
}

void listing_open(struct listing *listing, struct request *request, const struct list_layout *layout)
{
    listing_open_at(listing, request, layout, &request->output);
}

static bool has_values(const struct output *output, const struct show_field *fields, const json_t *object)
{
    char text[64] = "";
    for (; fields->title != nullptr && text[0] == 0; fields++) {
        (void)show_value(output, fields, object, text, sizeof text);
    }
    return text[0] != 0;
}

void listing_add(struct listing *listing, json_t *row)
{
    const struct list_layout *layout = listing->layout;
    const struct output *output = listing->output;
    json_t *object = layout->summarize != nullptr ? layout->summarize(output, row) : json_incref(row);
    if (layout->base_columns != 0 && !has_values(output, layout->fields + layout->base_columns, object)) {
        table_shorten_row(listing->table, layout->base_columns);
    }
    show_row(listing->table, output, layout->fields, object);
    json_decref(object);
    listing->is_empty = false;
}

void listing_close(struct listing *listing)
{
    const struct request *request = listing->request;
    table_close(listing->table);
    if (request->code == 0 && listing->is_empty && request->output.is_terminal && listing->layout->none != nullptr) {
        (void)fprintf(listing->output->file, "%s\n", listing->layout->none);
    }
}

/* ---- held lists ---- */

void held_listing_open(struct held_listing *held, struct request *request, const struct list_layout *layout)
{
    spool_open(&held->spool, &request->output);
    listing_open_at(&held->listing, request, layout, &held->spool.output);
}

void held_listing_add(struct held_listing *held, json_t *row)
{
    if (held->listing.request->common.json) {
        spool_add_element(&held->spool, row);
    } else {
        listing_add(&held->listing, row);
    }
}

static void held_document_print(const struct held_listing *held, json_t *head, const char *key)
{
    const struct output *output = &held->listing.request->output;
    (void)fputc('{', output->file);
    for (void *at = json_object_iter(head); at != nullptr; at = json_object_iter_next(head, at)) {
        output_json_member(output, json_object_iter_key(at), json_object_iter_value(at));
    }
    spool_print_array(&held->spool, key, output);
    (void)fputs("}\n", output->file);
}

void held_listing_close(struct held_listing *held, json_t *head, const char *key)
{
    const struct request *request = held->listing.request;
    if (request->code == 0 && request->common.json) {
        held_document_print(held, head, key);
    }
    listing_close(&held->listing);
    if (request->code == 0 && !request->common.json) {
        spool_print(&held->spool, &request->output);
    }
    spool_close(&held->spool);
    json_decref(head);
}

/* ---- complete lists ---- */

static void print_document(struct pages *pages)
{
    pages_print_json(pages, "{");
    if (pages->request->code == 0) {
        bool is_paged = json_object_get(pages->page, "next") != nullptr;
        (void)fprintf(pages->request->output.file, "%s}\n", is_paged ? ",\"next\":null" : "");
    }
}

static void print_table(struct pages *pages, const struct list_layout *layout)
{
    struct listing listing;
    listing_open(&listing, pages->request, layout);
    for (json_t *row; (row = pages_peek(pages)) != nullptr; pages_advance(pages)) {
        listing_add(&listing, row);
    }
    listing_close(&listing);
}

void listing_print(struct request *request, char *path, const char *key, const struct list_layout *layout)
{
    struct pages pages = {.request = request, .key = key};
    pages.path = path;
    if (request->common.json) {
        print_document(&pages);
    } else {
        print_table(&pages, layout);
    }
    pages_close(&pages);
}

void listing_print_response(struct request *request, json_t *response, const char *key,
                            const struct list_layout *layout)
{
    if (response != nullptr && !request->common.json) {
        const json_t *rows = json_object_get(response, key);
        struct listing listing;
        listing_open(&listing, request, layout);
        for (size_t i = 0; i < json_array_size(rows); i++) {
            listing_add(&listing, json_array_get(rows, i));
        }
        listing_close(&listing);
    }
    request_print(request, response, nullptr);
}

int listing_command(int argc, char **argv, const struct listed *listed)
{
    struct request request;
    const struct usage usage = {
        .name = listed->name, .arguments = "[PREFIX]", .about = listed->about, .example = listed->example};
    if (request_open(&request, &usage, argc, argv)) {
        char *path = request_query(request_path(listed->path, "", ""), "prefix", request.arguments.list[0]);
        listing_print(&request, path, listed->key,
                      &(struct list_layout){.fields = listed->fields, .none = listed->none});
    }
    return request_close(&request);
}
