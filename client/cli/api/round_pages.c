/* Reads the rounds of a rolling job (see round_pages.h). */
#include "cli/api/round_pages.h"

#include <stdlib.h>
#include <string.h>

#include "lib/result.h"

static char *page_path(const struct round_pages *pages, const char *parameter, const json_t *round)
{
    char *path = request_query_number(request_path("/schedules/", pages->job, "/rounds"), "limit",
                                      pages->limit != 0 ? pages->limit : OPTION_ABSENT);
    return request_query(path, parameter, json_string_value(json_object_get(round, "occurrence")));
}

/* ---- fallback for nodes up to 0.6.0: finds older rounds in the hosts' firings, and reads them one by one ---- */

static void read_ledgers(struct round_pages *pages)
{
    pages->firings = json_object();
    for (void *at = json_object_iter(pages->participants); at != NULL;
         at = json_object_iter_next(pages->participants, at)) {
        json_t *ledger =
            request_try(pages->request, "GET", request_path("/schedules/", json_object_iter_key(at), "/firings"));
        const json_t *firings = json_object_get(ledger, "firings");
        for (size_t i = 0; i < json_array_size(firings); i++) {
            json_t *firing = json_array_get(firings, i);
            (void)json_object_set(pages->firings, result_string(firing, "occurrence"), firing);
        }
        json_decref(ledger);
    }
}

/* Whether the round or firing `a` precedes `b`. Within the same second, the planned firing comes first, and then the
 * triggers in the order of their numbers. */
static bool is_older(const json_t *a, const json_t *b)
{
    int order = strcmp(result_string(a, "planned_at"), result_string(b, "planned_at"));
    return order != 0 ? order < 0 : strverscmp(result_string(a, "occurrence"), result_string(b, "occurrence")) < 0;
}

static json_t *read_single_round(const struct round_pages *pages)
{
    const json_t *next = NULL;
    for (void *at = json_object_iter(pages->firings); at != NULL; at = json_object_iter_next(pages->firings, at)) {
        const json_t *firing = json_object_iter_value(at);
        if (is_older(firing, pages->last) && (next == NULL || is_older(next, firing))) {
            next = firing;
        }
    }
    return next != NULL ? request_try(pages->request, "GET", page_path(pages, "occurrence", next)) : NULL;
}

/* ---- pages ---- */

static json_t *read_older(struct round_pages *pages)
{
    if (pages->firings != NULL) {
        return read_single_round(pages);
    }
    if (pages->request->code != 0 || !json_is_true(json_object_get(pages->page, "more"))) {
        return NULL;
    }
    char *path = page_path(pages, "before", pages->last);
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    struct baton_result result;
    json_t *page = NULL;
    (void)baton_call(pages->request->client, &call, &page, &result);
    free(path);
    if (strcmp(result.code, "unknown_field") == 0) {
        json_decref(page);
        read_ledgers(pages);
        return read_single_round(pages);
    }
    if (!request_check(pages->request, &result, page)) {
        json_decref(page);
        return NULL;
    }
    return page;
}

static void note_participants(struct round_pages *pages, const json_t *turns)
{
    char id[BATON_NAME_MAX + 1];
    for (size_t i = 0; i < json_array_size(turns); i++) {
        if (name_participant(pages->job, result_string(json_array_get(turns, i), "host"), id, NULL)) {
            (void)json_object_set(pages->participants, id, json_true());
        }
    }
}

json_t *round_pages_next(struct round_pages *pages)
{
    bool is_first = pages->page == NULL;
    json_t *page = is_first ? request_try(pages->request, "GET", page_path(pages, "before", NULL)) : read_older(pages);
    json_t *rounds = json_object_get(page, "rounds");
    json_t *last = json_array_get(rounds, json_array_size(rounds) - 1);
    if (last == NULL || (!is_first && !is_older(last, pages->last))) {
        json_decref(page);
        return NULL;
    }
    json_decref(pages->page);
    pages->page = page;
    pages->last = last;
    pages->participants = is_first ? json_object() : pages->participants;
    for (size_t i = 0; i < json_array_size(rounds); i++) {
        note_participants(pages, json_object_get(json_array_get(rounds, i), "hosts"));
    }
    return rounds;
}

void round_pages_close(struct round_pages *pages)
{
    json_decref(pages->page);
    json_decref(pages->participants);
    json_decref(pages->firings);
}
