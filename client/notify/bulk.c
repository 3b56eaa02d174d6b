/* Replaces many similar lock ids by one *summary* in the notifier's messages (bulk.h). Ids are grouped by *pattern*,
 * such as order-* for order-17, or else by *kind*, which bulk_keeps_job builds. */
#include "notify/bulk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/result.h"

#define DIGITS  "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { HEX_WORD_MIN = 4, PLAIN_WORD_MAX = 15, KIND_BYTES = 80 };

struct summary {
    char pattern[BATON_NAME_MAX + 1];
    char example[BATON_NAME_MAX + 1];
    size_t broken;
    size_t recovered;
    int64_t problem_ms; /* the latest `problem_ms` of its ids */
    uint64_t in_a_row;  /* the highest `in_a_row` of its ids */
};

struct bulk {
    struct observation *observation;
    const struct record *record;
    json_t *patterns; /* maps each pattern to its number of ids */
    json_t *kinds;    /* maps each kind to its number of ids, not counting ids whose pattern was already frequent */
    json_t *kept;     /* maps id to kind, for the jobs in the observation that may still be summarized */
    json_t *covered;  /* a set of the summarized ids whose entries must still be removed from the problems */
    struct summary *summaries;
    size_t count;
};

/* ---- patterns ---- */

/* Returns how many leading bytes of a word stay literal in the pattern: all of "order", three of "job7", none of
 * "3fa9". The word consists of `len` letters and digits. */
static size_t word_constant_len(const char *word, size_t len)
{
    size_t letters = strspn(word, LETTERS);
    bool is_hex = len >= HEX_WORD_MIN && strspn(word, DIGITS "abcdefABCDEF") == len;
    bool is_mixed = letters + strspn(word + letters, DIGITS) < len;
    return is_hex || is_mixed || letters > PLAIN_WORD_MAX ? 0 : letters;
}

static void pattern_of(const char *id, char pattern[BATON_NAME_MAX + 1])
{
    if (strlen(id) > BATON_NAME_MAX) {
        id = "*";
    }
    while (*id != 0) {
        size_t len = strspn(id, LETTERS DIGITS);
        size_t constant = len > 0 ? word_constant_len(id, len) : 1;
        pattern = mempcpy(pattern, id, constant);
        if (constant < len) {
            *pattern++ = '*';
        }
        id += MAX(len, 1);
    }
    *pattern = 0;
}

/* Whether the job has a problem now, but has succeeded before. Such a job is probably an ordinary one, and not a lock
 * id that was used for a single request. */
static bool has_stopped_succeeding(const struct subject *job)
{
    return job->shows_problem && job->success_ms != 0;
}

/* Like pattern_of, but an ordinary job (see has_stopped_succeeding) keeps its id as its pattern if the pattern would
 * have no letters. A pattern such as `*-*` would not tell the reader which job is meant. */
static void pattern_of_job(const char *id, const struct subject *job, char pattern[BATON_NAME_MAX + 1])
{
    pattern_of(id, pattern);
    if (has_stopped_succeeding(job) && strpbrk(pattern, LETTERS) == nullptr) {
        (void)snprintf(pattern, BATON_NAME_MAX + 1, "%s", id);
    }
}

static json_int_t count_of(const json_t *counts, const char *key)
{
    return json_integer_value(json_object_get(counts, key));
}

static void count_increment(json_t *counts, const char *key)
{
    json_object_set_new(counts, key, json_integer(count_of(counts, key) + 1));
}

/* Returns the name of the summary for an id with this pattern and kind, judging by the counts so far, or NULL if the id
 * is not summarized. A summary that is already in the record stays in use until its last id is gone. Otherwise the ids
 * that remain near the end of a purge would be reported as new problems. */
static const char *bulk_summary_name(const struct bulk *bulk, const char *pattern, const char *kind)
{
    char key[SUBJECT_KEY_BYTES];
    (void)snprintf(key, sizeof key, "%c%s", SUBJECT_CLUSTER, pattern);
    bool is_recorded = key_is_summary(key) && record_find(bulk->record, key) != nullptr;
    if (is_recorded || count_of(bulk->patterns, pattern) > BULK_PATTERN_IDS) {
        return pattern;
    }
    return count_of(bulk->kinds, kind) > BULK_KIND_IDS ? "*" : nullptr;
}

/* Counts an id under its pattern and its kind, unless a summary already covers it. So once a kind is frequent, its ids
 * add no more patterns, which bounds the memory. */
static void bulk_count(struct bulk *bulk, const char *pattern, const char *kind)
{
    if (bulk_summary_name(bulk, pattern, kind) == nullptr) {
        count_increment(bulk->patterns, pattern);
        count_increment(bulk->kinds, kind);
    }
}

/* ---- summaries ---- */

static struct summary *bulk_summary(struct bulk *bulk, const char *pattern)
{
    for (size_t i = 0; i < bulk->count; i++) {
        if (strcmp(bulk->summaries[i].pattern, pattern) == 0) {
            return &bulk->summaries[i];
        }
    }
    bulk->summaries = allocated(reallocarray(bulk->summaries, bulk->count + 1, sizeof *bulk->summaries));
    struct summary *summary = &bulk->summaries[bulk->count++];
    *summary = (struct summary){0};
    (void)snprintf(summary->pattern, sizeof summary->pattern, "%s", pattern);
    return summary;
}

/* Counts a broken or recovered id in the summary. The summary's example is a broken id if there is one, and otherwise a
 * recovered one. */
static void summary_add(struct summary *summary, const char *id, const struct subject *job)
{
    bool has_recovered = job->state == STATE_CLEAR && !job->lacks_success;
    if (!job->shows_problem && !has_recovered) {
        return;
    }
    if (summary->broken == 0 && (job->shows_problem || summary->recovered == 0)) {
        (void)snprintf(summary->example, sizeof summary->example, "%s", id);
    }
    summary->broken += job->shows_problem ? 1 : 0;
    summary->recovered += has_recovered ? 1 : 0;
    summary->problem_ms = MAX(summary->problem_ms, job->problem_ms);
    summary->in_a_row = MAX(summary->in_a_row, job->in_a_row);
}

static void summary_observe(const struct summary *summary, struct observation *observation)
{
    size_t count = summary->broken > 0 ? summary->broken : summary->recovered;
    if (count == 0) {
        return;
    }
    struct subject subject = {.state = summary->broken > 0 ? STATE_BROKEN : STATE_CLEAR,
                              .problem = PROBLEM_FAILING,
                              .problem_ms = summary->problem_ms,
                              .in_a_row = summary->in_a_row};
    json_t *text = json_sprintf("This stands for %zu lock id%s, such as %s. baton status lists those that are failing.",
                                count, count == 1 ? "" : "s", summary->example);
    observation_add(observation, SUBJECT_CLUSTER, summary->pattern, subject,
                    json_pack("{s:o, s:I}", "text", text, "count", (json_int_t)count));
    observation->summarized += summary->broken;
}

/* ---- the pages of GET /status ---- */

struct bulk *bulk_open(struct observation *observation, const struct record *record)
{
    struct bulk *bulk = allocated(malloc(sizeof *bulk));
    *bulk = (struct bulk){.observation = observation,
                          .record = record,
                          .patterns = allocated(json_object()),
                          .kinds = allocated(json_object()),
                          .kept = allocated(json_object()),
                          .covered = allocated(json_object())};
    return bulk;
}

/* Counts the job, and decides whether it gets a subject of its own. Returns false if a summary covers it instead. */
static bool bulk_keeps_job(struct bulk *bulk, const json_t *job, bool is_second_list)
{
    const char *id = result_string(job, "id");
    struct subject subject = subject_of_job(job);
    if (subject.is_in_use || result_string(job, "source")[0] != 0 || json_object_get(bulk->kept, id) != nullptr) {
        return true;
    }
    char pattern[BATON_NAME_MAX + 1];
    pattern_of_job(id, &subject, pattern);
    char kind[KIND_BYTES];
    (void)snprintf(kind, sizeof kind, "%s %s %s", has_stopped_succeeding(&subject) ? "ordinary" : "new",
                   strcmp(pattern, id) == 0 ? "plain" : "numbered",
                   result_string(json_object_get(job, "last_problem"), "reason"));
    bool is_recorded = record_find_job(bulk->record, id) != nullptr;
    bool is_repeated = is_second_list && subject.shows_problem;
    if (!is_recorded || !is_repeated) {
        bulk_count(bulk, pattern, kind);
    }
    bool is_acknowledged = json_is_object(json_object_get(job, "acknowledgement"));
    if (is_recorded || is_acknowledged) {
        return true;
    }
    const char *name = bulk_summary_name(bulk, pattern, kind);
    if (name == nullptr) {
        json_object_set_new(bulk->kept, id, json_string(kind));
    } else if (!is_repeated) {
        summary_add(bulk_summary(bulk, name), id, &subject);
    }
    return name == nullptr;
}

/* Copies the problems in `from` to `to`, except those of summarized jobs. A problem that affects several jobs is always
 * copied, because the other jobs still need it. */
static void bulk_copy_problems(struct bulk *bulk, const json_t *from, json_t *to)
{
    for (size_t i = 0; i < json_array_size(from); i++) {
        json_t *problem = json_array_get(from, i);
        bool is_covered = result_has_string(problem, "kind", "job") &&
                          json_array_size(json_object_get(problem, "jobs")) <= 1 &&
                          json_object_get(bulk->covered, result_string(problem, "name")) != nullptr;
        if (!is_covered) {
            json_array_append(to, problem);
        }
    }
}

void bulk_add_page(struct bulk *bulk, const json_t *page, json_t *problems)
{
    const json_t *jobs = json_object_get(page, "jobs");
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        const json_t *job = json_array_get(jobs, i);
        if (bulk_keeps_job(bulk, job, problems == nullptr)) {
            observation_add_job(bulk->observation, job);
        } else {
            json_object_set_new(bulk->covered, result_string(job, "id"), json_null());
        }
    }
    if (problems != nullptr) {
        bulk_copy_problems(bulk, json_object_get(page, "problems"), problems);
    }
    json_object_clear(bulk->covered);
}

/* A callback for observation_remove_if. If a job was read before its pattern or kind became frequent, moves it into the
 * summary and returns true. */
static bool bulk_take_subject(void *context, const struct subject *subject)
{
    struct bulk *bulk = context;
    const char *id = subject->key + 1;
    const char *kind = subject->key[0] == SUBJECT_JOB ? json_string_value(json_object_get(bulk->kept, id)) : nullptr;
    if (kind == nullptr) {
        return false;
    }
    char pattern[BATON_NAME_MAX + 1];
    pattern_of_job(id, subject, pattern);
    const char *name = bulk_summary_name(bulk, pattern, kind);
    if (name != nullptr) {
        summary_add(bulk_summary(bulk, name), id, subject);
        json_object_set_new(bulk->covered, id, json_null());
    }
    return name != nullptr;
}

void bulk_finish(struct bulk *bulk, json_t *problems)
{
    observation_remove_if(bulk->observation, bulk_take_subject, bulk);
    json_t *all = allocated(json_copy(problems));
    json_array_clear(problems);
    bulk_copy_problems(bulk, all, problems);
    json_decref(all);
    for (size_t i = 0; i < bulk->count; i++) {
        summary_observe(&bulk->summaries[i], bulk->observation);
    }
    json_decref(bulk->patterns);
    json_decref(bulk->kinds);
    json_decref(bulk->kept);
    json_decref(bulk->covered);
    free(bulk->summaries);
    free(bulk);
}
