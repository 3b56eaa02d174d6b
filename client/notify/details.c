/* Turns the jobs of GET /status and the hosts of GET /hosts into subjects (observation.h). These items supply what the
 * service's list of problems lacks: the facts that a message quotes, the time of the last problem, and whether a
 * success has ended that problem. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/run_defaults.h"
#include "base/status_entries.h"
#include "lib/result.h"
#include "notify/observation.h"

/* If all agents of a host went down within this time of each other, that counts as one outage of the host. */
enum { HOST_LOSS_MS = 30000 };

static const char *text_of(const json_t *object, const char *key)
{
    return result_nonempty(result_string(object, key));
}

/* ---- jobs ---- */

/* Returns the length of the job's newest series of consecutive failures and misses, at least 1. It is counted in
 * `recent`, which lists firings or runs newest first. For a rolling job, only the host of its last problem counts. */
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
        if (text_of(item, "host") != nullptr &&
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

/* Returns a run's message without the first line that `baton run` may add about background processes, or NULL if
 * nothing remains. */
static const char *output_of(const json_t *run)
{
    const char *message = result_string(run, "message");
    if (strncmp(message, RUN_CHILDREN_NOTE, strlen(RUN_CHILDREN_NOTE)) != 0) {
        return result_nonempty(message);
    }
    const char *end = strchr(message, '\n');
    return end != nullptr ? end + 1 : nullptr;
}

static json_t *job_details(const json_t *job, const struct subject *subject)
{
    const json_t *cause = subject->shows_problem ? json_object_get(job, "cause") : nullptr;
    const json_t *run = nullptr;
    const char *round = nullptr;
    if (subject->problem == PROBLEM_STUCK) {
        run = lock_of(json_object_get(job, "holders"), result_string(cause, "holder"));
        round = text_of(json_object_get(job, "round"), "text");
    } else if (subject->problem == PROBLEM_FAILING && (cause == nullptr || status_cause_is_last_problem(job))) {
        run = json_object_get(job, "last_problem");
        round = text_of(run, "round");
    }
    const char *reason = cause != nullptr ? text_of(cause, "code") : text_of(run, "reason");
    const char *host = text_of(cause, "holder") != nullptr ? text_of(cause, "holder") : text_of(run, "holder");
    json_t *exit_code = json_object_get(run, "exit_code");
    return json_pack("{s:s*, s:s*, s:s*, s:s*, s:O*, s:s*, s:s*, s:s*, s:s*}", "reason", reason, "text",
                     text_of(cause, "text"), "firing", text_of(run, "occurrence"), "host", host, "exit_code",
                     json_is_integer(exit_code) ? exit_code : nullptr, "output", output_of(run), "round", round,
                     "source", text_of(job, "source"), "description", text_of(job, "description"));
}

/* Returns the malloc'd name of the job's culprit: the host that a rolling job's problem is about. Returns NULL if there
 * is none, or if the host has no agent, because a later lookup could not tell such a host from a forgotten one. If the
 * host did not return from a reboot, also adds it to `observation->unreturned`. */
static char *observation_note_culprit(struct observation *observation, const json_t *job)
{
    const json_t *cause = json_object_get(job, "cause");
    const char *host = text_of(cause, "holder");
    bool is_gone = text_of(cause, "agent") != nullptr;
    if (host == nullptr || (!is_gone && text_of(job, "source") == nullptr)) {
        return nullptr;
    }
    if (is_gone && result_has_string(cause, "code", "unverified")) {
        observation->unreturned = observation->unreturned != nullptr ? observation->unreturned : json_object();
        json_object_set_new(observation->unreturned, host, json_null());
    }
    return allocated(strdup(host));
}

static bool job_is_rolling(const json_t *job)
{
    return result_has_string(json_object_get(job, "constraints"), "hosts", "each");
}

/* Whether a job in the state `new` or `ok` got there without a success after its last problem. For example, a run that
 * is under way hides the problem, and so does pausing, draining or skipping the failing host of a rolling job. */
static bool job_lacks_success(const json_t *job, const struct subject *subject)
{
    bool is_problem_newer = subject->problem_ms > subject->success_ms;
    if (job_is_rolling(job)) {
        return is_problem_newer || json_integer_value(json_object_get(job, "consecutive_problems")) > 0;
    }
    return is_problem_newer &&
           (result_has_string(job, "state", "new") || json_is_true(json_object_get(job, "running")));
}

static enum problem problem_of_state(const char *state)
{
    if (strcmp(state, "failing") == 0) {
        return PROBLEM_FAILING;
    }
    if (strcmp(state, "stuck") == 0) {
        return PROBLEM_STUCK;
    }
    return strcmp(state, "no_host") == 0 ? PROBLEM_NO_HOST : PROBLEM_NONE;
}

struct subject subject_of_job(const json_t *job)
{
    const char *state = result_string(job, "state");
    enum problem present = problem_of_state(state);
    struct subject subject = {
        .state = STATE_SILENT,
        .shows_problem = present != PROBLEM_NONE,
        .problem = present != PROBLEM_NONE ? present : PROBLEM_FAILING,
        .since_ms = instant_of(job, "since"),
        .problem_ms = instant_of(json_object_get(job, "last_problem"), "at"),
        .success_ms = instant_of(job, "last_success_at"),
        .halted_ms = instant_of(json_object_get(job, "halt"), "since"),
        .in_a_row = NOT_COUNTED,
        .is_in_use = result_string(job, "cron")[0] != 0 || json_is_integer(json_object_get(job, "every_ms")),
    };
    if (present == PROBLEM_FAILING && status_cause_is_last_problem(job)) {
        (void)result_number(job, "consecutive_problems", &subject.in_a_row);
    } else if (strcmp(state, "new") == 0 || strcmp(state, "ok") == 0) {
        subject.state = STATE_CLEAR;
        subject.lacks_success = job_lacks_success(job, &subject);
        subject.lacks_result = json_is_true(json_object_get(job, "released"));
        subject.in_a_row = last_series(job);
    }
    return subject;
}

void observation_add_job(struct observation *observation, const json_t *job)
{
    struct subject subject = subject_of_job(job);
    if (subject.shows_problem && job_is_rolling(job)) {
        subject.culprit = observation_note_culprit(observation, job);
    }
    observation_add(observation, SUBJECT_JOB, result_string(job, "id"), subject, job_details(job, &subject));
}

void subject_leave_out(struct subject *job, const char *host, bool is_drained)
{
    json_t *details = json_pack("{s:s, s:s}", "without", host, "text",
                                is_drained ? "That host is drained." : "That host was forgotten.");
    free(job->details);
    job->details = json_dumps(details, JSON_COMPACT);
    job->is_left_out = job->lacks_success = true;
    json_decref(details);
}

/* ---- hosts ---- */

/* Builds the subject for a host or an agent, which is either up or down. With `is_excused`, such as during a reboot,
 * being down is no problem and being up is no recovery. With `is_idle`, no outage is a problem, but being up still ends
 * one that was reported before the host became idle. */
static struct subject presence_of(const json_t *object, bool is_excused, bool is_idle)
{
    bool is_down = result_has_string(object, "state", "down");
    return (struct subject){
        .state = is_down || is_excused ? STATE_SILENT : STATE_CLEAR,
        .shows_problem = is_down && !is_excused && !is_idle,
        .problem = PROBLEM_DOWN,
        .since_ms = instant_of(object, "since"),
        .problem_ms = is_idle ? 0 : instant_of(object, "last_down_at"),
        .in_a_row = NOT_COUNTED,
    };
}

static json_t *presence_details(const json_t *object, const char *host, const struct subject *subject)
{
    char text[128];
    (void)snprintf(text, sizeof text, "No heartbeat since %.19sZ", result_string(object, "last_seen_at"));
    bool has_text = subject->shows_problem && text_of(object, "last_seen_at") != nullptr;
    return json_pack("{s:s, s:s*}", "host", host, "text", has_text ? text : nullptr);
}

static bool agents_went_down_together(const json_t *agents, int64_t last_down_ms)
{
    for (size_t i = 0; i < json_array_size(agents); i++) {
        if (instant_of(json_array_get(agents, i), "last_down_at") < last_down_ms - HOST_LOSS_MS) {
            return false;
        }
    }
    return true;
}

/* Adds a subject for the host and one for each of its agents. The last outage is attributed to the host if all agents
 * went down together, and otherwise to the agents, so that it is reported only once. */
void observation_add_host(struct observation *observation, const json_t *host)
{
    const char *name = result_string(host, "name");
    const json_t *agents = json_object_get(host, "agents");
    bool is_rebooting = text_of(host, "phase") != nullptr;
    bool is_idle = json_is_true(json_object_get(host, "idle"));
    struct subject whole = presence_of(host, is_rebooting, is_idle);
    whole.is_in_use = json_integer_value(json_object_get(host, "job_count")) > 0;
    bool was_host_down = agents_went_down_together(agents, whole.problem_ms);
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        struct subject part = presence_of(agent, whole.state != STATE_CLEAR, is_idle);
        char part_name[SUBJECT_KEY_BYTES];
        (void)snprintf(part_name, sizeof part_name, "%s/%s", name, result_string(agent, "name"));
        if (was_host_down) {
            part.problem_ms = 0;
        }
        observation_add(observation, SUBJECT_AGENT, part_name, part, presence_details(agent, name, &part));
    }
    if (!was_host_down && !whole.shows_problem) {
        whole.problem_ms = 0;
    }
    observation_add(observation, SUBJECT_HOST, name, whole, presence_details(host, name, &whole));
}
