#include "notify/removals.h"

#include "lib/result.h"

static bool note_is_new(const json_t *note, const struct record *record)
{
    return result_has_string(note, "code", "job_removed") && instant_of(note, "since") > record->removed_ms;
}

/* The instant up to which removals are reported now; 0: none is due. One that is due takes along those that have waited for half
 * their time, so that one edit causes one message. */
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
    return episode != NULL && episode->problem == PROBLEM_DOWN && episode_has_begun(episode);
}

/* NULL for the further jobs of a shared note. */
static json_t *details_of(const json_t *note, const char *job)
{
    if (!result_has_string(note, "name", job)) {
        return NULL;
    }
    return json_pack("{s:s, s:s, s:s, s:O*}", "reason", result_string(note, "code"), "text",
                     result_string(note, "text"), "host", result_string(note, "host"), "alternative",
                     json_object_get(note, "alternative"));
}

/* The jobs are silent until the note is due, so that one that was failing is not also reported as deleted. */
static void note_observe(struct observation *observation, const struct record *record, const json_t *note,
                         int64_t due_ms)
{
    bool is_new = note_is_new(note, record);
    struct subject subject = {.problem = PROBLEM_DOWN, .since_ms = instant_of(note, "since")};
    subject.state = is_new && subject.since_ms <= due_ms ? STATE_GONE : STATE_SILENT;
    const json_t *jobs = json_object_get(note, "jobs");
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        const char *job = json_string_value(json_array_get(jobs, i));
        if (job != NULL && (is_new || is_being_reported(record, job))) {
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
