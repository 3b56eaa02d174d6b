#include "api/status/problems.h"

#include "core/model/fleet.h"

static void render_lines(struct json_writer *json, const char *key, const struct buffer *lines)
{
    struct slice rest = buffer_slice(lines);
    json_begin(json, key, '[');
    for (struct slice line; lines_next(&rest, &line);) {
        json_put_text(json, NULL, line);
    }
    json_end(json, ']');
}

void render_advice(struct json_writer *json, const char *key, const struct advice *advice)
{
    render_lines(json, key, &advice->commands);
    if (advice->alternative.len > 0) {
        json_put_text(json, "alternative", buffer_slice(&advice->alternative));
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
        json_put_text_or_null(json, "name", problem_name(problem));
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
