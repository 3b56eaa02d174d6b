/* The service's list of problems decides what is broken. The lists of jobs and hosts only add details, and what has happened
 * between two observations. A code that this file doesn't name is reported all the same. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "baton.h"
#include "lib/result.h"
#include "notify/observation.h"

enum { KEY_BYTES = 2 * BATON_NAME_MAX + 3 };

static const char *item_at(const json_t *list, size_t position)
{
    const char *item = json_string_value(json_array_get(list, position));
    return item != NULL ? item : "";
}

static bool is_absence(const json_t *problem)
{
    return result_has_string(problem, "code", "down") || result_has_string(problem, "code", "agent_down");
}

/* Of a problem of a job or a host. */
static void problem_key(const json_t *problem, char key[KEY_BYTES])
{
    const char *name = result_string(problem, "name");
    if (result_has_string(problem, "kind", "job")) {
        (void)snprintf(key, KEY_BYTES, "%c%s", SUBJECT_JOB, name);
    } else if (is_absence(problem)) {
        (void)snprintf(key, KEY_BYTES, "%c%s", SUBJECT_HOST, name);
    } else {
        (void)snprintf(key, KEY_BYTES, "%c%s/%s", SUBJECT_HOST_FAULT, name, result_string(problem, "code"));
    }
}

/* Adds a subject for a problem that has none yet. A job can have a problem in any state. */
static void problem_add(struct observation *observation, const json_t *problem, const char *own_name)
{
    const char *name = result_nonempty(result_string(problem, "name"));
    const char *code = result_string(problem, "code");
    const char *text = result_string(problem, "text");
    bool is_job = result_has_string(problem, "kind", "job");
    if (!is_job && !result_has_string(problem, "kind", "host")) {
        bool is_own_silence = name != NULL && strcmp(name, own_name) == 0 && strcmp(code, "notifier_down") == 0;
        if (!is_own_silence && !json_is_true(json_object_get(problem, "acknowledged"))) {
            observation_add_cluster_problem(observation, name, code, text);
        }
        return;
    }
    char key[KEY_BYTES];
    problem_key(problem, key);
    const struct subject *seen = observation_find(observation, key);
    if (key[0] != SUBJECT_HOST && (seen == NULL || seen->state != STATE_BROKEN)) {
        struct subject subject = {.state = STATE_BROKEN,
                                  .problem = is_job ? PROBLEM_FAILING : PROBLEM_DOWN,
                                  .since_ms = instant_of(problem, "since"),
                                  .in_a_row = UINT64_MAX};
        observation_add(observation, (enum subject_kind)key[0], key + 1, subject,
                        json_pack("{s:s, s:s, s:s*}", "reason", code, "text", text, "host", is_job ? NULL : name));
    }
}

static void subject_list(struct subject *subject, const json_t *problem)
{
    bool is_acknowledged = json_is_true(json_object_get(problem, "acknowledged"));
    subject->is_acknowledged = is_acknowledged && (subject->is_acknowledged || !subject->is_listed);
    subject->is_listed = true;
}

static void subject_add_advice(struct subject *subject, const json_t *problem, json_t *affected)
{
    json_t *details = subject->details != NULL ? json_loads(subject->details, 0, NULL) : NULL;
    if (details != NULL) {
        json_object_set(details, "next", json_object_get(problem, "next"));
        json_object_set(details, "affects", json_array_size(affected) > 0 ? affected : NULL);
        free(subject->details);
        subject->details = allocated(json_dumps(details, JSON_COMPACT));
    }
    json_decref(details);
}

static void agents_list(struct observation *observation, const json_t *problem)
{
    const char *host = result_string(problem, "name");
    size_t len = strlen(host);
    for (size_t i = 0; i < observation->count && observation->list[i].key[0] <= SUBJECT_AGENT; i++) {
        struct subject *agent = &observation->list[i];
        if (agent->key[0] == SUBJECT_AGENT && strncmp(agent->key + 1, host, len) == 0 && agent->key[len + 1] == '/') {
            subject_list(agent, problem);
        }
    }
}

/* Marks the subjects that the problem covers. */
static void problem_mark(struct observation *observation, const json_t *problem)
{
    char root[KEY_BYTES];
    problem_key(problem, root);
    const json_t *jobs = json_object_get(problem, "jobs");
    json_t *affected = allocated(json_array());
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        char key[KEY_BYTES];
        (void)snprintf(key, sizeof key, "%c%s", SUBJECT_JOB, item_at(jobs, i));
        struct subject *job = strcmp(key, root) != 0 ? observation_find(observation, key) : NULL;
        if (job != NULL && job->state == STATE_BROKEN) {
            subject_list(job, problem);
            job->root = job->root != NULL ? job->root : allocated(strdup(root));
            json_array_append(affected, json_array_get(jobs, i));
        }
    }
    if (result_has_string(problem, "code", "agent_down")) {
        agents_list(observation, problem);
    }
    struct subject *subject = observation_find(observation, root);
    if (subject != NULL && subject->state == STATE_BROKEN) {
        subject_list(subject, problem);
        subject_add_advice(subject, problem, affected);
    }
    json_decref(affected);
}

void observation_apply_problems(struct observation *observation, const json_t *problems, bool is_complete,
                                const char *own_name)
{
    observation->lacks_problems = !is_complete;
    for (size_t i = 0; i < json_array_size(problems); i++) {
        problem_add(observation, json_array_get(problems, i), own_name);
    }
    observation_sort(observation);
    for (size_t i = 0; i < json_array_size(problems); i++) {
        problem_mark(observation, json_array_get(problems, i));
    }
    for (size_t i = 0; i < observation->count; i++) {
        struct subject *subject = &observation->list[i];
        bool is_unlisted = is_complete && !subject->is_listed && subject->key[0] != SUBJECT_CLUSTER;
        if (subject->state == STATE_BROKEN && (subject->is_acknowledged || is_unlisted)) {
            subject->state = STATE_SILENT;
        }
    }
}
