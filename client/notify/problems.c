/* Applies the list of problems in GET /status to an observation, by marking the listed subjects as broken unless an
 * operator has acknowledged the problem. A problem is reported even if this file doesn't know its code. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/result.h"
#include "notify/observation.h"

enum { ALERT_AFTER_MS = 30000, SLOW_ALERT_AFTER_MS = 300000 };

/* ---- the cluster ---- */

static bool is_among(const char *code, const char *const *codes)
{
    while (*codes != nullptr && strcmp(code, *codes) != 0) {
        codes++;
    }
    return *codes != nullptr;
}

/* Whether the stored record (record.h) identifies a cluster problem with this code by the code alone, without the
 * node's name. That key must stay the same, or else the problem would be reported again. */
static bool key_lacks_node(const char *code)
{
    static const char *const codes[] = {
        "member_rolled_back", "member_clock", "member_timezone", "leader_disk", "clock_disagreement",
        "timezone_missing",   nullptr};
    return is_among(code, codes);
}

/* Returns how long a cluster problem must last before it is reported. GET /status states that time, but GET /health
 * doesn't (member_health.h), so its problems get the time that the service has for their code. */
static int64_t cluster_problem_grace_ms(const json_t *problem)
{
    static const char *const urgent[] = {"certificate_expiring", "certificate_expired", nullptr};
    static const char *const slow[] = {"stalled_loop", "disk_slow", nullptr};
    const json_t *stated = json_object_get(problem, "alert_after_ms");
    if (stated != nullptr) {
        return json_integer_value(stated);
    }
    if (is_among(result_string(problem, "code"), urgent)) {
        return 0;
    }
    return is_among(result_string(problem, "code"), slow) ? SLOW_ALERT_AFTER_MS : ALERT_AFTER_MS;
}

static void cluster_problem_add(struct observation *observation, const json_t *problem, const char *own_name)
{
    const char *code = result_string(problem, "code");
    bool is_own_silence = result_has_string(problem, "name", own_name) && strcmp(code, "notifier_down") == 0;
    if (is_own_silence || json_is_true(json_object_get(problem, "acknowledged"))) {
        return;
    }
    const char *node = key_lacks_node(code) ? nullptr : result_nonempty(result_string(problem, "name"));
    char name[SUBJECT_KEY_BYTES];
    (void)snprintf(name, sizeof name, "%s%s%s", node != nullptr ? node : "", node != nullptr ? "/" : "", code);
    struct subject subject = {.state = STATE_BROKEN,
                              .problem = PROBLEM_DOWN,
                              .grace_ms = cluster_problem_grace_ms(problem),
                              .in_a_row = NOT_COUNTED};
    const char *host = result_nonempty(result_string(problem, "host"));
    bool is_unreachable = strcmp(code, "member_unreachable") == 0;
    observation->has_unreachable_node |= is_unreachable;
    if (node != nullptr && json_object_get(observation->unreturned, host != nullptr ? host : node) != nullptr &&
        is_unreachable) {
        subject.grace_ms = 0; /* report the node at once, in the same message as its host's failed reboot */
    }
    observation_add(
        observation, SUBJECT_CLUSTER, name, subject,
        json_pack("{s:s, s:s, s:s*}", "reason", code, "text", result_string(problem, "text"), "host", node));
}

/* ---- jobs and hosts ---- */

/* Writes the key of the job or host subject that the problem is about. Returns false if the problem is about the
 * cluster, or about a kind of subject that a later release has added. */
static bool problem_key(const json_t *problem, char key[SUBJECT_KEY_BYTES])
{
    const char *name = result_string(problem, "name");
    const char *code = result_string(problem, "code");
    if (result_has_string(problem, "kind", "job")) {
        (void)snprintf(key, SUBJECT_KEY_BYTES, "%c%s", SUBJECT_JOB, name);
    } else if (!result_has_string(problem, "kind", "host")) {
        return false;
    } else if (strcmp(code, "down") == 0 || strcmp(code, "agent_down") == 0) {
        (void)snprintf(key, SUBJECT_KEY_BYTES, "%c%s", SUBJECT_HOST, name);
    } else {
        (void)snprintf(key, SUBJECT_KEY_BYTES, "%c%s/%s", SUBJECT_HOST_FAULT, name, code);
    }
    return true;
}

static struct subject *find_with_problem(const struct observation *observation, const char *key)
{
    struct subject *subject = observation_find(observation, key);
    return subject != nullptr && subject->shows_problem ? subject : nullptr;
}

/* Adds a subject for a problem that no job or host in the observation shows, with details from the problem's own
 * entry. */
static void problem_add_subject(struct observation *observation, const json_t *problem, const char *key)
{
    bool is_job = key[0] == SUBJECT_JOB;
    struct subject subject = {.state = STATE_SILENT,
                              .problem = is_job ? PROBLEM_FAILING : PROBLEM_DOWN,
                              .since_ms = instant_of(problem, "since"),
                              .in_a_row = NOT_COUNTED,
                              .shows_problem = true};
    observation_add(observation, (enum subject_kind)key[0], key + 1, subject,
                    json_pack("{s:s, s:s, s:s*}", "reason", result_string(problem, "code"), "text",
                              result_string(problem, "text"), "host",
                              is_job ? nullptr : result_string(problem, "name")));
}

/* Marks the subject as broken, unless the problem is acknowledged. A subject with several problems counts as
 * acknowledged only if all of them are. */
static void subject_confirm(struct subject *subject, const json_t *problem)
{
    if (!json_is_true(json_object_get(problem, "acknowledged"))) {
        subject->state = STATE_BROKEN;
        subject->grace_ms = json_integer_value(json_object_get(problem, "alert_after_ms"));
    }
    subject->is_acknowledged = subject->state != STATE_BROKEN;
}

static void subject_add_advice(struct subject *subject, const json_t *problem, json_t *affected)
{
    json_t *details = subject->details != nullptr ? json_loads(subject->details, 0, nullptr) : nullptr;
    if (details != nullptr) {
        if (subject->key[0] == SUBJECT_HOST) { /* use the problem's text, which alone says what the host's jobs need */
            json_object_set(details, "text", json_object_get(problem, "text"));
        }
        json_object_set(details, "next", json_object_get(problem, "next"));
        json_object_set(details, "alternative", json_object_get(problem, "alternative"));
        json_object_set(details, "affects", json_array_size(affected) > 0 ? affected : nullptr);
        free(subject->details);
        subject->details = allocated(json_dumps(details, JSON_COMPACT));
    }
    json_decref(details);
}

static void problem_confirm_agents(struct observation *observation, const json_t *problem)
{
    const char *host = result_string(problem, "name");
    for (size_t i = 0; i < observation->count && observation->list[i].key[0] <= SUBJECT_AGENT; i++) {
        struct subject *agent = &observation->list[i];
        if (agent->shows_problem && key_part_of(agent->key, SUBJECT_AGENT, host) != nullptr) {
            subject_confirm(agent, problem);
        }
    }
}

/* Calls subject_confirm for the problem's own subject, whose key is `root`, and for the jobs and agents that the
 * problem affects. Also adds the problem's advice to the details of its own subject. */
static void problem_confirm(struct observation *observation, const json_t *problem, const char *root)
{
    const json_t *jobs = json_object_get(problem, "jobs");
    json_t *affected = allocated(json_array());
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        const char *id = json_string_value(json_array_get(jobs, i));
        char key[SUBJECT_KEY_BYTES];
        (void)snprintf(key, sizeof key, "%c%s", SUBJECT_JOB, id != nullptr ? id : "");
        struct subject *job = find_with_problem(observation, key);
        if (job != nullptr && strcmp(key, root) != 0) {
            subject_confirm(job, problem);
            job->root = job->root != nullptr ? job->root : allocated(strdup(root));
            json_array_append(affected, json_array_get(jobs, i));
        }
    }
    if (result_has_string(problem, "code", "agent_down")) {
        problem_confirm_agents(observation, problem);
    }
    struct subject *subject = find_with_problem(observation, root);
    if (subject != nullptr) {
        subject_confirm(subject, problem);
        subject_add_advice(subject, problem, affected);
    }
    json_decref(affected);
}

/* Marks every subject that shows an unacknowledged problem as broken. This is for when the service's list of problems
 * is truncated, which must not hide a problem. */
static void observation_confirm_unlisted(struct observation *observation)
{
    for (size_t i = 0; i < observation->count; i++) {
        struct subject *subject = &observation->list[i];
        if (subject->shows_problem && !subject->is_acknowledged) {
            subject->state = STATE_BROKEN;
        }
    }
}

void observation_apply_problems(struct observation *observation, const json_t *problems, const char *own_name)
{
    char key[SUBJECT_KEY_BYTES];
    observation_sort(observation);
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *problem = json_array_get(problems, i);
        if (!problem_key(problem, key)) {
            cluster_problem_add(observation, problem, own_name);
        } else if (key[0] != SUBJECT_HOST && find_with_problem(observation, key) == nullptr) {
            problem_add_subject(observation, problem, key);
        }
    }
    observation_sort(observation);
    for (size_t i = 0; i < json_array_size(problems); i++) {
        if (problem_key(json_array_get(problems, i), key)) {
            problem_confirm(observation, json_array_get(problems, i), key);
        }
    }
    if (!observation->has_whole_list) {
        observation_confirm_unlisted(observation);
    }
}

/* ---- faults that replace others ---- */

/* While the service lists `worse`, it may not list `milder` for the same node, host or notifier. For example, cloned
 * agents overwrite each other's reports. */
static const struct escalation {
    const char *milder;
    const char *worse;
    bool is_ownerless; /* the key of `worse` names no node (key_lacks_node) */
} escalations[] = {
    {"certificate_expiring", "certificate_expired", false},
    {"disk_low", "disk_reserve", false},
    {"file_rejected", "cloned", false},
    {"member_clock", "clock_disagreement", true},
    {"member_unreachable", "member_rolled_back", true},
    {"over_limit", "cloned", false},
    {"over_limit", "file_rejected", false},
    {"undelivered", "notifier_down", false},
};

bool observation_has_worse_fault(const struct observation *observation, const char *key)
{
    const char *slash = strrchr(key, '/');
    const char *code = slash != nullptr ? slash + 1 : key + 1;
    for (size_t i = 0; i < _Countof(escalations); i++) {
        const struct escalation *escalation = &escalations[i];
        if (strcmp(code, escalation->milder) == 0) {
            char worse[SUBJECT_KEY_BYTES];
            int prefix_len = escalation->is_ownerless ? 1 : (int)(code - key);
            (void)snprintf(worse, sizeof worse, "%.*s%s", prefix_len, key, escalation->worse);
            if (observation_find(observation, worse) != nullptr) {
                return true;
            }
        }
    }
    return false;
}
