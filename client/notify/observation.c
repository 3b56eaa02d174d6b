#include "notify/observation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/run_defaults.h"
#include "lib/result.h"
#include "shared/time/datetime.h"

enum {
    DETAILS_BYTES_MAX = 32 << 20, /* further subjects are reported by name only */
    HOST_LOSS_MS = 30000,         /* agents that go down within this time went down with their host */
    NAME_BYTES = 2 * BATON_NAME_MAX + 2,
};

void *allocated(void *memory)
{
    if (memory == NULL) {
        abort();
    }
    return memory;
}

/* A run's message without the note about background processes. NULL: nothing remains. */
static const char *output_of(const json_t *run)
{
    const char *message = result_string(run, "message");
    if (strncmp(message, RUN_CHILDREN_NOTE, strlen(RUN_CHILDREN_NOTE)) != 0) {
        return result_nonempty(message);
    }
    const char *end = strchr(message, '\n');
    return end != NULL ? end + 1 : NULL;
}

int64_t instant_of(const json_t *object, const char *key)
{
    const char *text = result_string(object, key);
    int64_t at_s;
    if (!datetime_parse(text, &at_s)) {
        return 0;
    }
    int64_t at_ms = at_s * 1000;
    const char *digit = strchr(text, '.');
    for (int64_t unit = 100; digit != NULL && unit > 0 && *++digit >= '0' && *digit <= '9'; unit /= 10) {
        at_ms += (*digit - '0') * unit;
    }
    return at_ms;
}

void observation_add(struct observation *observation, enum subject_kind kind, const char *name, struct subject subject,
                     json_t *details)
{
    if (observation->count == observation->capacity) {
        observation->capacity = 2 * observation->capacity + 64;
        observation->list = allocated(reallocarray(observation->list, observation->capacity, sizeof subject));
    }
    if (asprintf(&subject.key, "%c%s", (char)kind, name) < 0) {
        abort();
    }
    if (details != NULL && observation->details_bytes < DETAILS_BYTES_MAX) {
        subject.details = allocated(json_dumps(details, JSON_COMPACT));
        observation->details_bytes += strlen(subject.details);
    }
    json_decref(details);
    subject.order = observation->added++;
    observation->list[observation->count++] = subject;
}

static const char *text_of(const json_t *object, const char *key)
{
    return result_nonempty(result_string(object, key));
}

/* ---- jobs ---- */

/* The length of the newest series of problems among firings or runs, which are listed newest first. Of a rolling job, only those on
 * the host of its last problem count. */
static uint64_t last_series(const json_t *job)
{
    const json_t *recent = json_object_get(job, "recent");
    const char *host = result_string(json_object_get(job, "last_problem"), "holder");
    uint64_t series = 0;
    for (size_t i = 0; i < json_array_size(recent); i++) {
        const json_t *item = json_array_get(recent, i);
        const char *state = result_string(item, "state");
        bool is_problem = strcmp(state, "failed") == 0 || strcmp(state, "missed") == 0;
        uint64_t count;
        if (text_of(item, "host") != NULL &&
            (!result_has_string(item, "host", host) || result_has_string(item, "reason", "drained"))) {
            continue;
        }
        if (is_problem && !result_has_string(item, "reason", "frozen") &&
            !result_has_string(item, "reason", "skipped")) {
            series += result_number(item, "count", &count) ? count : 1;
        } else if (series > 0 && strcmp(state, "succeeded") == 0) {
            break;
        }
    }
    return series > 0 ? series : 1;
}

static const json_t *lock_of(const json_t *holders, const char *host)
{
    for (size_t i = 0; i < json_array_size(holders); i++) {
        if (result_has_string(json_array_get(holders, i), "holder", host)) {
            return json_array_get(holders, i);
        }
    }
    return json_array_get(holders, 0);
}

/* A job may also be failing for a reason that is no firing or run. */
static bool cause_is_last_problem(const json_t *cause)
{
    return !result_has_string(cause, "code", "overdue") && !result_has_string(cause, "code", "host_down");
}

static json_t *job_details(const json_t *job, const struct subject *subject)
{
    const json_t *cause = subject->state == STATE_BROKEN ? json_object_get(job, "cause") : NULL;
    const json_t *run = NULL;
    const char *round = NULL;
    if (subject->problem == PROBLEM_STUCK) {
        run = lock_of(json_object_get(job, "holders"), result_string(cause, "holder"));
        round = text_of(json_object_get(job, "round"), "text");
    } else if (subject->problem == PROBLEM_FAILING && cause_is_last_problem(cause)) {
        run = json_object_get(job, "last_problem");
        round = text_of(run, "round");
    }
    const char *reason = cause != NULL ? text_of(cause, "code") : text_of(run, "reason");
    const char *host = text_of(cause, "holder") != NULL ? text_of(cause, "holder") : text_of(run, "holder");
    json_t *exit_code = json_object_get(run, "exit_code");
    return json_pack("{s:s*, s:s*, s:s*, s:s*, s:O*, s:s*, s:s*, s:s*, s:s*}", "reason", reason, "text",
                     text_of(cause, "text"), "firing", text_of(run, "occurrence"), "host", host, "exit_code",
                     json_is_integer(exit_code) ? exit_code : NULL, "output", output_of(run), "round", round, "source",
                     text_of(job, "source"), "description", text_of(job, "description"));
}

/* Returns its name, malloc'd. NULL: there is none, or it has no agent, so that it could not be told from a forgotten one. */
static char *observation_note_culprit(struct observation *observation, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const char *host = text_of(cause, "holder");
    bool is_gone = text_of(cause, "agent") != NULL;
    if (host == NULL || (!is_gone && text_of(job, "source") == NULL)) {
        return NULL;
    }
    if (is_gone && result_has_string(cause, "code", "unverified")) {
        observation->unreturned = observation->unreturned != NULL ? observation->unreturned : json_object();
        json_object_set_new(observation->unreturned, host, json_null());
    }
    return allocated(strdup(host));
}

void observation_add_job(struct observation *observation, const json_t *job)
{
    const char *state = result_string(job, "state");
    struct subject subject = {
        .state = STATE_BROKEN,
        .problem = PROBLEM_FAILING,
        .since_ms = instant_of(job, "since"),
        .problem_ms = instant_of(json_object_get(job, "last_problem"), "at"),
        .success_ms = instant_of(job, "last_success_at"),
        .in_a_row = UINT64_MAX,
        .has_timetable = result_string(job, "cron")[0] != 0 || json_is_integer(json_object_get(job, "every_ms")),
    };
    bool is_rolling = result_has_string(json_object_get(job, "constraints"), "hosts", "each");
    if (strcmp(state, "stuck") == 0) {
        subject.problem = PROBLEM_STUCK;
    } else if (strcmp(state, "no_host") == 0) {
        subject.problem = PROBLEM_NO_HOST;
    } else if (strcmp(state, "failing") == 0) {
        if (cause_is_last_problem(json_object_get(job, "cause"))) {
            (void)result_number(job, "consecutive_problems", &subject.in_a_row);
        }
    } else if (strcmp(state, "new") == 0 || strcmp(state, "ok") == 0) {
        /* A rolling job also becomes ok when its failing host is paused, drained or skipped. */
        bool may_lack_success =
            strcmp(state, "new") == 0 || is_rolling || json_is_true(json_object_get(job, "running"));
        subject.lacks_success = (may_lack_success && subject.problem_ms > subject.success_ms) ||
                                (is_rolling && json_integer_value(json_object_get(job, "consecutive_problems")) > 0);
        subject.state = STATE_CLEAR;
        subject.in_a_row = last_series(job);
    } else {
        subject.state = STATE_SILENT;
    }
    if (subject.state == STATE_BROKEN && is_rolling) {
        subject.culprit = observation_note_culprit(observation, job);
    }
    observation_add(observation, SUBJECT_JOB, result_string(job, "id"), subject, job_details(job, &subject));
}

void observation_leave_out(struct observation *observation, const char *key, const char *host, bool is_drained)
{
    struct subject *subject = observation_find(observation, key);
    json_t *details = json_pack("{s:s, s:s}", "without", host, "text",
                                is_drained ? "That host is drained." : "That host was forgotten.");
    free(subject->details);
    subject->details = json_dumps(details, JSON_COMPACT);
    subject->is_left_out = subject->lacks_success = true;
    json_decref(details);
}

/* ---- hosts ---- */

static struct subject presence_of(const json_t *object)
{
    return (struct subject){
        .state = result_has_string(object, "state", "down") ? STATE_BROKEN : STATE_CLEAR,
        .problem = PROBLEM_DOWN,
        .since_ms = instant_of(object, "since"),
        .problem_ms = instant_of(object, "last_down_at"),
        .in_a_row = UINT64_MAX,
    };
}

static json_t *presence_details(const json_t *object, const char *host, enum subject_state state)
{
    char text[128];
    (void)snprintf(text, sizeof text, "No heartbeat since %.19sZ", result_string(object, "last_seen_at"));
    bool has_text = state == STATE_BROKEN && text_of(object, "last_seen_at") != NULL;
    return json_pack("{s:s, s:s*}", "host", host, "text", has_text ? text : NULL);
}

void observation_add_host(struct observation *observation, const json_t *host)
{
    const char *name = result_string(host, "name");
    const json_t *agents = json_object_get(host, "agents");
    bool is_rebooting = text_of(host, "phase") != NULL;
    struct subject whole = presence_of(host);
    whole.state = is_rebooting ? STATE_SILENT : whole.state;
    bool went_down_whole = true;
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        went_down_whole = went_down_whole && instant_of(agent, "last_down_at") >= whole.problem_ms - HOST_LOSS_MS;
    }
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        struct subject part = presence_of(agent);
        char key[NAME_BYTES];
        (void)snprintf(key, sizeof key, "%s/%s", name, result_string(agent, "name"));
        part.state = whole.state != STATE_CLEAR ? STATE_SILENT : part.state;
        part.problem_ms = went_down_whole ? 0 : part.problem_ms;
        observation_add(observation, SUBJECT_AGENT, key, part, presence_details(agent, name, part.state));
    }
    whole.problem_ms = went_down_whole || whole.state == STATE_BROKEN ? whole.problem_ms : 0;
    observation_add(observation, SUBJECT_HOST, name, whole, presence_details(host, name, whole.state));
}

/* ---- the cluster ---- */

static int64_t cluster_grace_ms(const struct observation *observation, const char *node, const char *code)
{
    /* A node remembers these for a while after one bad moment. */
    if (strcmp(code, "stalled_loop") == 0 || strcmp(code, "disk_slow") == 0) {
        return CLUSTER_LOAD_GRACE_MS;
    }
    /* So that one message has both the job and the node. */
    bool is_unreturned = node != NULL && json_object_get(observation->unreturned, node) != NULL;
    return is_unreturned || strcmp(code, "restored") == 0 || strncmp(code, "certificate_", 12) == 0 ? 0
                                                                                                    : CLUSTER_GRACE_MS;
}

void observation_add_cluster_problem(struct observation *observation, const char *node, const char *code,
                                     const char *text)
{
    /* Several nodes report these, and a node's health doesn't say which member they concern. */
    bool is_shared = (strncmp(code, "member_", 7) == 0 && strcmp(code, "member_unreachable") != 0) ||
                     strcmp(code, "leader_disk") == 0 || strcmp(code, "clock_disagreement") == 0 ||
                     strcmp(code, "timezone_missing") == 0;
    node = is_shared ? NULL : node;
    char name[NAME_BYTES];
    (void)snprintf(name, sizeof name, "%s%s%s", node != NULL ? node : "", node != NULL ? "/" : "", code);
    struct subject subject = {.state = STATE_BROKEN,
                              .problem = PROBLEM_DOWN,
                              .grace_ms = cluster_grace_ms(observation, node, code),
                              .in_a_row = UINT64_MAX};
    observation_add(observation, SUBJECT_CLUSTER, name, subject,
                    json_pack("{s:s, s:s*, s:s*}", "reason", code, "text", text, "host", node));
}

void observation_add_members(struct observation *observation, const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        if (json_is_false(json_object_get(node, "reachable"))) {
            observation_add_cluster_problem(observation, result_string(node, "name"), "member_unreachable",
                                            "The member can't be reached: check that it is running.");
        }
    }
}

void observation_add_health(struct observation *observation, const json_t *health)
{
    const char *node = result_string(health, "node");
    const json_t *reasons = json_object_get(health, "reasons");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const char *reason = json_string_value(json_array_get(reasons, i)); /* "CODE: TEXT" */
        const char *text = reason != NULL ? strstr(reason, ": ") : NULL;
        if (text == NULL) {
            continue;
        }
        char code[64];
        (void)snprintf(code, sizeof code, "%.*s", (int)strcspn(reason, ": "), reason);
        if (strcmp(code, "member_unreachable") != 0) {
            observation_add_cluster_problem(observation, node, code, text + 2);
        }
    }
    int64_t expiry_ms = instant_of(health, "certificate_expires_at");
    if (!observation->has_problems && expiry_ms != 0 && expiry_ms - observation->now_ms < CERTIFICATE_WARNING_MS) {
        char text[128];
        (void)snprintf(text, sizeof text, "The node's certificate expires at %.19sZ: renew it.",
                       result_string(health, "certificate_expires_at"));
        observation_add_cluster_problem(observation, node, "certificate_expiring", text);
    }
}

/* ---- the list ---- */

static void subject_close(struct subject *subject)
{
    free(subject->key);
    free(subject->culprit);
    free(subject->root);
    free(subject->details);
}

static int subject_compare(const void *left, const void *right)
{
    const struct subject *a = left;
    const struct subject *b = right;
    int order = strcmp(a->key, b->key);
    return order != 0 ? order : a->order < b->order ? -1 : 1;
}

void observation_sort(struct observation *observation)
{
    struct subject *list = observation->list;
    if (observation->count > 0) {
        qsort(list, observation->count, sizeof *list, subject_compare);
    }
    size_t kept = 0;
    for (size_t i = 0; i < observation->count; i++) {
        if (i + 1 < observation->count && strcmp(list[i].key, list[i + 1].key) == 0) {
            subject_close(&list[i]);
        } else {
            list[kept++] = list[i];
        }
    }
    observation->count = observation->sorted = kept;
}

static int subject_compare_key(const void *key, const void *subject)
{
    return strcmp(key, ((const struct subject *)subject)->key);
}

struct subject *observation_find(const struct observation *observation, const char *key)
{
    return observation->sorted == 0
               ? NULL
               : bsearch(key, observation->list, observation->sorted, sizeof *observation->list, subject_compare_key);
}

void observation_close(struct observation *observation)
{
    for (size_t i = 0; i < observation->count; i++) {
        subject_close(&observation->list[i]);
    }
    json_decref(observation->unreturned);
    free(observation->list);
    *observation = (struct observation){0};
}
