/* Reports jobs that were removed from all hosts. GET /status lists them in notes with the code `job_removed`. Each such
 * job becomes a subject for the notifier's messages (observation.h). */
#include "notify/removals.h"

#include "lib/result.h"

static bool note_is_new(const json_t *note, const struct record *record)
{
    return result_has_string(note, "code", "job_removed") && instant_of(note, "since") > record->removed_ms;
}

/* Returns the time up to which removals are reported now, or 0 if none is due. A removal is due after its
 * `alert_after_ms`. Once one is due, those that have waited half as long are reported with it, so that one edit of the
 * hosts' files causes one message. */
static int64_t due_until_ms(const json_t *notes, const struct record *record, int64_t now_ms)
{
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const json_t *note = json_array_get(notes, i);
        int64_t grace_ms = json_integer_value(json_object_get(note, "alert_after_ms"));
        if (note_is_new(note, record) && instant_of(note, "since") <= now_ms - grace_ms) {
            return now_ms - grace_ms / 2;
        }
    }
    return 0;
}

static bool is_being_reported(const struct record *record, const char *job)
{
    const struct episode *episode = record_find_job(record, job);
    return episode != nullptr && episode->problem == PROBLEM_DOWN && episode_has_begun(episode);
}

/* A "job_removed" note of GET /status can list several removed jobs, but its details describe only the job in its
 * "name" field. Returns these details as a new object if `job` is that job, and NULL otherwise. */
static json_t *details_of(const json_t *note, const char *job)
{
    if (!result_has_string(note, "name", job)) {
        return nullptr;
    }
    return json_pack("{s:s, s:s, s:s, s:O*}", "reason", result_string(note, "code"), "text",
                     result_string(note, "text"), "host", result_string(note, "host"), "alternative",
                     json_object_get(note, "alternative"));
}

/* Adds a subject for each job of a new note, and for each job of an older note whose removal is still being reported.
 * The subjects stay in STATE_SILENT until the note is due, so that a job that was failing is not reported as deleted
 * before it is reported as removed. */
static void note_observe(struct observation *observation, const struct record *record, const json_t *note,
                         int64_t due_ms)
{
    bool is_new = note_is_new(note, record);
    struct subject subject = {.problem = PROBLEM_DOWN, .since_ms = instant_of(note, "since")};
    subject.state = is_new && subject.since_ms <= due_ms ? STATE_GONE : STATE_SILENT;
    const json_t *jobs = json_object_get(note, "jobs");
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        const char *job = json_string_value(json_array_get(jobs, i));
        if (job != nullptr && (is_new || is_being_reported(record, job))) {
            observation_add(observation, SUBJECT_JOB, job, subject, details_of(note, job));
        }
    }
}

void removals_observe(struct observation *observation, const struct record *record, const json_t *notes)
{
    int64_t due_ms = due_until_ms(notes, record, observation->now_ms);
    for (size_t i = 0; i < json_array_size(notes); i++) {
        if (result_has_string(json_array_get(notes, i), "code", "job_removed")) {
            note_observe(observation, record, json_array_get(notes, i), due_ms);
        }
    }
}
