#include "command/api/request.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/format/explain.h"
#include "common/errors.h"

int ask_parse(struct ask *ask, const struct usage *usage, int argc, char **argv, struct arguments *arguments)
{
    *ask = (struct ask){0};
    int code = options_parse(usage, argc, argv, arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    output_init(&ask->output, stdout);
    return OPTIONS_GO_ON;
}

int ask_open(struct ask *ask, const struct usage *usage, int argc, char **argv, struct arguments *arguments)
{
    int code = ask_parse(ask, usage, argc, argv, arguments);
    return code != OPTIONS_GO_ON ? code : common_open(&ask->common, &ask->client);
}

void ask_complain(struct ask *ask, const struct baton_result *result, const json_t *problem)
{
    char text[4096];
    if (strcmp(result->code, "not_found") == 0 && ask->what != NULL) {
        (void)snprintf(text, sizeof text, "there is no %s %s", ask->what, ask->name);
    } else {
        explain(result, problem, text, sizeof text);
    }
    command_complain("%s", text);
    ask_fail(ask, common_exit(result));
}

void ask_fail(struct ask *ask, int code)
{
    ask->code = ask->code != 0 ? ask->code : code;
}

int ask_close(struct ask *ask)
{
    baton_close(ask->client);
    if (!output_finish(&ask->output)) {
        ask_fail(ask, EXIT_OUTPUT);
    }
    return ask->code;
}

json_t *ask_call(struct ask *ask, struct baton_call *call)
{
    struct baton_result result;
    json_t *answer = NULL;
    enum baton_status status = baton_call(ask->client, call, &answer, &result);
    if (status == BATON_OK && json_is_object(answer)) {
        return answer;
    }
    if (status == BATON_OK) {
        command_complain("what answered isn't baton: check --endpoint");
        ask_fail(ask, EXIT_UNAVAILABLE);
    } else {
        ask_complain(ask, &result, answer);
        if (ask->common.json && !ask->has_begun && answer != NULL) {
            output_json(&ask->output, answer);
        }
    }
    json_decref(answer);
    return NULL;
}

/* ---- paths ---- */

static char *copy_of(const char *text)
{
    char *copy = strdup(text);
    if (copy == NULL) {
        abort();
    }
    return copy;
}

char *ask_path(const char *before, const char *name, const char *after)
{
    char *escaped = baton_call_escape(name);
    char *path;
    if (escaped == NULL || asprintf(&path, "%s%s%s", before, escaped, after) < 0) {
        abort();
    }
    free(escaped);
    return path;
}

char *ask_query(char *path, const char *key, const char *value)
{
    if (value == NULL) {
        return path;
    }
    char *escaped = baton_call_escape(value);
    char *longer;
    char mark = strchr(path, '?') == NULL ? '?' : '&';
    if (escaped == NULL || asprintf(&longer, "%s%c%s=%s", path, mark, key, escaped) < 0) {
        abort();
    }
    free(escaped);
    free(path);
    return longer;
}

/* ---- lists ---- */

/* One list on its way out. JSON is written as the pages come, too: a million locks needn't fit into memory, and a document
 * that breaks off is none. */
struct listing {
    struct ask *ask;
    const char *key;
    const struct show_field *fields;
    struct table *table; /* NULL: JSON */
    bool is_paged;       /* the service's document has a `next` */
    size_t count;
};

static void list_row(struct listing *listing, const json_t *row)
{
    const struct output *output = &listing->ask->output;
    if (listing->table != NULL) {
        show_row(listing->table, output, listing->fields, row);
    } else {
        char *text = output_json_text(output, row);
        (void)fprintf(output->file, "%s%s", listing->count == 0 ? "" : ",", text);
        free(text);
    }
    listing->count++;
}

/* Prints the page behind `after` (NULL: the first), and returns where the next one begins, malloc'd; NULL: there is none. */
static char *list_page(struct listing *listing, const char *path, const char *after)
{
    struct ask *ask = listing->ask;
    char *page = ask_query(copy_of(path), "after", after);
    json_t *answer = ask_call(ask, &(struct baton_call){.method = "GET", .path = page, .may_repeat = true});
    free(page);
    if (answer == NULL) {
        return NULL;
    }
    if (listing->table == NULL && after == NULL) {
        (void)fprintf(ask->output.file, "{\"%s\":[", listing->key);
        ask->has_begun = true;
    }
    const json_t *rows = json_object_get(answer, listing->key);
    size_t i;
    const json_t *row;
    json_array_foreach(rows, i, row)
    {
        list_row(listing, row);
    }
    const char *next = json_string_value(json_object_get(answer, "next"));
    listing->is_paged = json_object_get(answer, "next") != NULL;
    if (next != NULL && (i == 0 || (after != NULL && strcmp(next, after) == 0))) {
        command_complain("the service's list doesn't go on behind \"%s\"", next);
        ask_fail(ask, EXIT_UNAVAILABLE);
        next = NULL;
    }
    char *copy = next == NULL ? NULL : copy_of(next);
    json_decref(answer);
    return copy;
}

void ask_list(struct ask *ask, char *path, const char *key, const struct show_field *fields, const char *none)
{
    struct listing listing = {.ask = ask, .key = key, .fields = fields};
    struct table_column columns[TABLE_COLUMNS_MAX];
    if (!ask->common.json) {
        listing.table = show_table(&ask->output, fields, columns);
    }
    char *after = NULL;
    do {
        char *next = list_page(&listing, path, after);
        free(after);
        after = next;
    } while (after != NULL && output_flush(&ask->output));
    free(after);
    free(path);
    if (listing.table != NULL) {
        table_close(listing.table);
    }
    if (ask->code != 0) {
        return;
    }
    if (ask->common.json) {
        (void)fprintf(ask->output.file, "]%s}\n", listing.is_paged ? ",\"next\":null" : "");
    } else if (listing.count == 0 && ask->output.is_terminal) {
        (void)fprintf(ask->output.file, "%s\n", none);
    }
}

void ask_record(struct ask *ask, const char *method, char *path, const json_t *body, const struct show_field *fields)
{
    struct baton_call call = {.method = method, .path = path, .body = body, .may_repeat = true};
    json_t *answer = ask_call(ask, &call);
    free(path);
    if (answer != NULL && ask->common.json) {
        output_json(&ask->output, answer);
    } else if (answer != NULL && fields != NULL) {
        show_record(&ask->output, fields, answer);
    }
    json_decref(answer);
}

int ask_named(int argc, char **argv, const struct named *named)
{
    struct ask ask;
    const struct usage usage = {.name = named->name,
                                .arguments = named->argument,
                                .about = named->about,
                                .example = named->example,
                                .common = &ask.common,
                                .least = 1,
                                .most = 1};
    struct arguments arguments;
    int code = ask_open(&ask, &usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    ask.what = named->what;
    ask.name = arguments.list[0];
    ask_record(&ask, named->method, ask_path(named->path, arguments.list[0], ""), NULL, named->fields);
    return ask_close(&ask);
}

int ask_listed(int argc, char **argv, const struct listed *listed)
{
    struct ask ask;
    const struct usage usage = {.name = listed->name,
                                .arguments = "[PREFIX]",
                                .about = listed->about,
                                .example = listed->example,
                                .common = &ask.common,
                                .most = 1};
    struct arguments arguments;
    int code = ask_open(&ask, &usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    char *path = ask_query(ask_path(listed->path, "", ""), "prefix", arguments.list[0]);
    ask_list(&ask, path, listed->key, listed->fields, listed->none);
    return ask_close(&ask);
}
