/* Helpers for the response to GET /status. A "reason" is one finding in a node's response to GET /health. */
#include "base/status_entries.h"

#include <stdio.h>
#include <string.h>

#include "base/run_defaults.h"
#include "lib/result.h"

void status_entries_add_cluster(json_t *entries, const char *node, const char *code, const char *text)
{
    json_t *entry = json_pack("{s:s, s:s?, s:s, s:o, s:n, s:[], s:[], s:[s], s:b}", "kind", "cluster", "name",
                              result_nonempty(node), "code", code, "text", json_string_nocheck(text), "since", "jobs",
                              "hosts", "next", "baton cluster", "acknowledged", false);
    (void)json_array_append_new(entries, entry);
}

bool status_page_lists_health(const json_t *page, const char *node)
{
    const json_t *listed = json_object_get(json_object_get(page, "member_health"), "listed");
    for (size_t i = 0; i < json_array_size(listed); i++) {
        const char *name = json_string_value(json_array_get(listed, i));
        if (name != nullptr && strcmp(name, node) == 0) {
            return true;
        }
    }
    return false;
}

bool status_page_lists_all_health(const json_t *page)
{
    const json_t *missing = json_object_get(json_object_get(page, "member_health"), "missing");
    return missing != nullptr && json_array_size(missing) == 0;
}

/* Whether `entries` already contain this reason from the GET /health response of `node`. Several nodes may report the
 * same reason about the cluster or about a third node, so such reasons are compared by their texts. */
static bool reason_is_listed(const json_t *entries, const char *node, const char *code, const char *text)
{
    bool is_about_member = strncmp(code, "member_", strlen("member_")) == 0;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        bool is_shared = is_about_member || result_string(entry, "name")[0] == 0;
        if (result_has_string(entry, "code", code) && result_has_string(entry, "kind", "cluster") &&
            (is_shared ? result_has_string(entry, "text", text) : result_has_string(entry, "name", node))) {
            return true;
        }
    }
    return false;
}

static bool reason_is_in_part(const json_t *reason, enum health_part part)
{
    if (json_is_true(json_object_get(reason, "note"))) {
        return part == HEALTH_NOTES;
    }
    return part == HEALTH_PROBLEMS && !result_has_string(reason, "code", "member_unreachable");
}

void status_entries_add_health(json_t *entries, const json_t *health, enum health_part part)
{
    const char *node = result_string(health, "node");
    const json_t *reasons = json_object_get(health, "details");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const json_t *reason = json_array_get(reasons, i);
        const char *code = result_string(reason, "code");
        const char *text = result_string(reason, "text");
        if (reason_is_in_part(reason, part) && !reason_is_listed(entries, node, code, text)) {
            status_entries_add_cluster(entries, node, code, text);
        }
    }
}

bool status_cause_is_last_problem(const json_t *job)
{
    return strcmp(result_string(json_object_get(job, "cause"), "code"),
                  result_string(json_object_get(job, "last_problem"), "reason")) == 0;
}

static json_t *command_for_people(json_t *command)
{
    static const struct {
        const char *low_level;
        const char *everyday;
    } forms[] = {{"baton firings ", "baton history "}, {"baton runs ", "baton history "}};
    const char *line = json_string_value(command);
    for (size_t i = 0; line != nullptr && i < _Countof(forms); i++) {
        size_t len = strlen(forms[i].low_level);
        if (strncmp(line, forms[i].low_level, len) == 0) {
            return json_sprintf("%s%s", forms[i].everyday, line + len);
        }
    }
    return json_incref(command);
}

json_t *status_commands_for_people(const json_t *commands)
{
    json_t *result = json_array();
    for (size_t i = 0; i < json_array_size(commands); i++) {
        (void)json_array_append_new(result, command_for_people(json_array_get(commands, i)));
    }
    return result;
}

bool status_message_has_output(const char *reason, const char *message)
{
    bool has_own_line = strcmp(reason, "exit_code") != 0 ||
                        strncmp(message, RUN_CHILDREN_NOTE, strlen(RUN_CHILDREN_NOTE)) == 0 ||
                        strncmp(message, RUN_SIGNAL_MESSAGE, strcspn(RUN_SIGNAL_MESSAGE, "%")) == 0;
    return has_own_line ? strchr(message, '\n') != nullptr : message[0] != 0;
}

void status_locate_output(const char *host, const char *agent_job, char *text, size_t size)
{
    if (agent_job == nullptr) {
        (void)snprintf(text, size, "Any output is on %s.", host);
        return;
    }
    (void)snprintf(text, size,
                   "Any output is on %s. Read the agent's log there or, if the job has keep_output, run: baton logs %s",
                   host, name_is_schedule(agent_job) ? agent_job : "JOB");
}
