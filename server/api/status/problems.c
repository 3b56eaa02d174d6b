#include "api/status/problems.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/model/fleet.h"

static void render_lines(struct json_writer *json, const char *key, const struct buffer *lines)
{
    struct slice rest = buffer_slice(lines);
    json_begin(json, key, '[');
    for (struct slice line; lines_next(&rest, &line);) {
        json_put_text(json, nullptr, line);
    }
    json_end(json, ']');
}

void render_advice(struct json_writer *json, const char *key, const struct advice *advice)
{
    struct buffer line = {0};
    json_begin(json, key, '[');
    if (advice->has_action) {
        advised_action_render(&advice->action, &line);
        json_put_text(json, nullptr, buffer_slice(&line));
        buffer_clear(&line);
    }
    json_end(json, ']');
    if (advice->purpose != nullptr) {
        buffer_printf(&line, "%s: ", advice->purpose);
        advised_action_render(&advice->alternative, &line);
        json_put_text(json, "alternative", buffer_slice(&line));
    }
    buffer_close(&line);
}

static void put_text_if_present(struct json_writer *json, const char *key, struct slice text)
{
    if (slice_is_present(text)) {
        json_put_text(json, key, text);
    }
}

static void put_option(void *json, const char *name, struct slice value)
{
    json_begin(json, nullptr, '{');
    json_put_word(json, "name", name);
    json_put_text_or_null(json, "value", value);
    json_end(json, '}');
}

static void put_options(struct json_writer *json, const struct advised_action *action)
{
    json_begin(json, "options", '[');
    if (slice_is_present(action->group)) {
        put_option(json, "group", action->group);
    }
    if (slice_is_present(action->node)) {
        put_option(json, "node", action->node);
    }
    if (action->token != 0) {
        char token[24];
        (void)snprintf(token, sizeof token, "%" PRIu64, action->token);
        put_option(json, "token", slice_of(token));
    }
    advised_action_visit_options(action, put_option, json);
    json_end(json, ']');
}

static void put_action(struct json_writer *json, const char *key, const struct advised_action *action,
                       const char *purpose)
{
    json_begin(json, key, '{');
    json_put_word(json, "verb", advice_verb_name(action->verb));
    put_text_if_present(json, "job", action->job);
    put_text_if_present(json, "host", action->host);
    put_options(json, action);
    put_text_if_present(json, "purpose", slice_of(purpose));
    json_end(json, '}');
}

static void put_actions(struct json_writer *json, const struct advice *advice)
{
    json_begin(json, "actions", '[');
    if (advice->has_action) {
        put_action(json, nullptr, &advice->action, nullptr);
    }
    json_end(json, ']');
    if (advice->purpose != nullptr) {
        put_action(json, "alternative_action", &advice->alternative, advice->purpose);
    }
}

static void put_entry(struct json_writer *json, const struct problem *problem)
{
    json_begin(json, nullptr, '{');
    json_put_word(json, "kind", problem_kind_names[problem->kind]);
    json_put_text_or_null(json, "name", problem_name(problem));
    json_put_word(json, "code", problem->code);
    json_put_text(json, "text", buffer_slice(&problem->text));
    json_put_instant_or_null(json, "since", problem->since_wall_ms != 0, problem->since_wall_ms);
    render_lines(json, "jobs", &problem->jobs);
    render_lines(json, "hosts", &problem->hosts);
    render_advice(json, "next", &problem->advice);
    json_put_flag(json, "acknowledged", problem->is_acknowledged);
    json_put_text_or_null(json, "host", problem->host.len > 0 ? buffer_slice(&problem->host) : slice_of(nullptr));
    json_put_number(json, "alert_after_ms", problem->alert_after_ms);
    put_actions(json, &problem->advice);
    json_end(json, '}');
}

static void put_entries(struct json_writer *json, const char *key, const struct problem_list *list, bool is_note)
{
    json_begin(json, key, '[');
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *problem = problem_list_at(list, i);
        if (problem->is_note == is_note && !problem->is_merged) {
            put_entry(json, problem);
        }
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

void render_member_health(struct json_writer *json, const struct problem_list *list)
{
    json_begin(json, "member_health", '{');
    render_lines(json, "listed", &list->listed_members);
    render_lines(json, "missing", &list->missing_members);
    json_end(json, '}');
}
