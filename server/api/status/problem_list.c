#include "api/status/problem_list.h"

#include "api/json.h"
#include "core/model/fleet.h"
#include "core/status.h"

#define ROOTS_MAX 8 /* in a chain; parents may form a cycle */

const char *const problem_kind_names[PROBLEM_KINDS] = {"job", "host", "cluster"};

static void lines_add_all(struct buffer *lines, struct slice others)
{
    for (struct slice line; lines_next(&others, &line);) {
        lines_add(lines, line);
    }
}

size_t problem_list_size(const struct problem_list *list)
{
    return list->entries.len / sizeof(struct problem);
}

struct problem *problem_list_at(const struct problem_list *list, size_t position)
{
    return (struct problem *)(void *)list->entries.base + position;
}

struct problem *problem_list_add(struct problem_list *list, enum problem_kind kind, struct slice name, const char *code)
{
    struct problem *problem = (struct problem *)(void *)buffer_extend(&list->entries, sizeof *problem);
    *problem = (struct problem){.kind = kind, .code = code};
    buffer_append_slice(&problem->name, name);
    if (kind != PROBLEM_OF_CLUSTER) {
        lines_add(kind == PROBLEM_OF_JOB ? &problem->jobs : &problem->hosts, name);
    }
    return problem;
}

struct problem *problem_list_add_note(struct problem_list *list, enum problem_kind kind, struct slice name,
                                      const char *code)
{
    struct problem *note = problem_list_add(list, kind, name, code);
    note->is_note = true;
    return note;
}

void problem_list_close(struct problem_list *list)
{
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *problem = problem_list_at(list, i);
        buffer_close(&problem->name);
        buffer_close(&problem->text);
        buffer_close(&problem->jobs);
        buffer_close(&problem->hosts);
        buffer_close(&problem->root_name);
        buffer_close(&problem->ack_causes);
        advice_close(&problem->advice);
    }
    buffer_close(&list->entries);
}

/* ---- one cause is shown once ---- */

/* NULL: the list has none. An acknowledgement covers only what was shown, so it ends a chain. */
static struct problem *find_cause(const struct problem_list *list, const struct problem *effect)
{
    for (size_t i = 0; effect->root_name.len > 0 && !effect->is_acknowledged && i < problem_list_size(list); i++) {
        struct problem *cause = problem_list_at(list, i);
        if (cause != effect && cause->kind == effect->root_kind && !cause->is_note && !cause->is_acknowledged &&
            slice_equal(buffer_slice(&cause->name), buffer_slice(&effect->root_name))) {
            return cause;
        }
    }
    return NULL;
}

static void problem_merge(struct problem *root, struct problem *effect)
{
    effect->is_merged = true;
    buffer_append_slice(&root->jobs, buffer_slice(&effect->jobs));
    lines_add_all(&root->hosts, buffer_slice(&effect->hosts));
    advice_merge(&root->advice, &effect->advice);
}

/* A host's problem is shown as the cause of its jobs' problems, so it is acknowledged once all of those are. A job has one
 * root, but its acknowledgement may cover more hosts. */
static bool host_is_acknowledged(const struct problem_list *list, const struct problem *host)
{
    bool has_effect = false;
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *effect = problem_list_at(list, i);
        if (effect->root_kind == PROBLEM_OF_HOST &&
            slice_equal(buffer_slice(&effect->root_name), buffer_slice(&host->name))) {
            if (!effect->is_acknowledged) {
                return false;
            }
            has_effect = true;
        }
        has_effect = has_effect || (effect->is_acknowledged &&
                                    causes_cover_absence(buffer_slice(&effect->ack_causes), buffer_slice(&host->name)));
    }
    return has_effect;
}

static void problem_list_merge(struct problem_list *list)
{
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *host = problem_list_at(list, i);
        if (host->kind == PROBLEM_OF_HOST &&
            (strcmp(host->code, "down") == 0 || strcmp(host->code, "agent_down") == 0)) {
            host->is_acknowledged = host_is_acknowledged(list, host);
        }
    }
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *effect = problem_list_at(list, i);
        struct problem *root = effect;
        struct problem *cause = find_cause(list, root);
        for (int n = 0; cause != NULL && n < ROOTS_MAX; n++) {
            root = cause;
            cause = find_cause(list, root);
        }
        if (cause == NULL && root != effect) {
            problem_merge(root, effect);
        }
    }
}

static void put_entries(struct json_writer *json, const char *key, const struct problem_list *list, bool is_note)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *problem = problem_list_at(list, i);
        if (problem->is_note != is_note || problem->is_merged) {
            continue;
        }
        json_begin(json, NULL, '{');
        json_put_word(json, "kind", problem_kind_names[problem->kind]);
        json_put_text_or_null(json, "name", problem->name.len > 0 ? buffer_slice(&problem->name) : slice_of(NULL));
        json_put_word(json, "code", problem->code);
        json_put_text(json, "text", buffer_slice(&problem->text));
        json_put_instant_or_null(json, "since", problem->since_wall_ms != 0, problem->since_wall_ms);
        render_lines(json, "jobs", &problem->jobs);
        render_lines(json, "hosts", &problem->hosts);
        render_advice(json, "next", &problem->advice);
        json_put_flag(json, "acknowledged", problem->is_acknowledged);
        json_end(json, '}');
    }
    json_end(json, ']');
}

void render_problem_list(struct json_writer *json, struct problem_list *list)
{
    problem_list_merge(list);
    put_entries(json, "problems", list, false);
    put_entries(json, "notes", list, true);
    json_put_flag_if_set(json, "truncated", list->is_truncated);
}
