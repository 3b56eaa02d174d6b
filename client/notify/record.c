/* Keeps the notifier's record, which has an episode for each subject whose problem is being tracked. Each observation
 * updates the record. The service stores a copy of limited size, from which the next active notifier continues. */
#include "notify/record.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A stored time that is further than this in the future shows that the clock has been set back. */
enum { CLOCK_STEP_MS = 60000 };

/* ---- updates ---- */

static const char *culprit_text(const struct episode *episode)
{
    return episode->culprit != nullptr ? episode->culprit : "";
}

/* Whether two versions of an episode differ in a way that must be stored for the next active notifier. */
static bool episode_differs(const struct episode *a, const struct episode *b)
{
    return (episode_has_begun(a) || episode_has_begun(b)) &&
           (a->problem != b->problem || a->clear_ms != b->clear_ms || a->stuck_ms != b->stuck_ms ||
            strcmp(culprit_text(a), culprit_text(b)) != 0 || memcmp(a->news, b->news, sizeof a->news) != 0);
}

static void record_start_watermarks(struct record *record, int64_t now_ms)
{
    int64_t *marks[] = {&record->jobs_ms, &record->hosts_ms, &record->unused_ms};
    for (size_t i = 0; i < _Countof(marks); i++) {
        if (*marks[i] == 0 || *marks[i] > now_ms + CLOCK_STEP_MS) {
            *marks[i] = now_ms;
            record->is_changed = true;
        }
    }
    if (record->removed_ms > now_ms + CLOCK_STEP_MS) {
        record->removed_ms = now_ms;
        record->is_changed = true;
    }
}

static void record_move_watermarks(struct record *record, const struct observation *observation)
{
    int64_t now_ms = observation->now_ms;
    record->jobs_ms = MAX(record->jobs_ms, MIN(observation->jobs_quiet_ms, now_ms - LATE_RECORD_MS));
    record->hosts_ms = MAX(record->hosts_ms, MIN(observation->hosts_quiet_ms, now_ms - LATE_RECORD_MS));
    for (size_t i = 0; i < observation->count; i++) {
        const struct subject *subject = &observation->list[i];
        if (subject->state == STATE_GONE) {
            record->unused_ms = MAX(record->unused_ms, subject->since_ms);
            if (subject->problem == PROBLEM_DOWN) {
                record->removed_ms = MAX(record->removed_ms, subject->since_ms);
            }
        } else if (key_is_about_jobs(subject->key)) {
            record->jobs_ms = MAX(record->jobs_ms, MIN(subject->problem_ms, now_ms - LATE_RECORD_MS));
        } else {
            record->hosts_ms = MAX(record->hosts_ms, MIN(subject->problem_ms, now_ms));
        }
    }
}

/* An update builds the next record beside the previous one. */
struct update {
    const struct rules *rules;
    const struct observation *observation;
    const struct record *previous;
    struct record next;
};

/* Whether the stored record may have omitted an episode with this key for lack of room. Omitted keys sort after the
 * last stored one. */
static bool record_may_omit(const struct record *record, const char *key)
{
    return record->omitted > 0 && (record->count == 0 || strcmp(key, record->episodes[record->count - 1].key) > 0);
}

/* Reconstructs what the receivers know about an episode that the stored record may have omitted. If the subject has
 * been broken since before a receiver's last message, that message included it, so it is not reported again. */
static void update_restore_omitted(struct update *update, struct episode *episode, const struct subject *subject)
{
    int64_t due_ms = subject->in_a_row == update->rules->after ? subject->problem_ms : subject->since_ms;
    bool is_restored = false;
    for (int r = 0; r < RECEIVERS; r++) {
        if (episode->news[r][subject->problem] == NEWS_OWED && due_ms <= update->previous->audiences[r].sent_ms) {
            episode->news[r][subject->problem] = NEWS_TOLD;
            is_restored = true;
        }
    }
    if (is_restored && update->next.omitted > 0) {
        update->next.omitted--;
    }
}

/* Applies the observation to one episode, and adds the episode to the next record if it is still needed. `subject` is
 * NULL if the observation lacks the episode's subject. */
static void update_episode(struct update *update, const struct episode *before, const struct subject *subject)
{
    const struct record *previous = update->previous;
    int64_t watermark_ms = key_is_about_jobs(before->key) ? previous->jobs_ms : previous->hosts_ms;
    const struct episode_input input = {.observation = update->observation,
                                        .subject = subject,
                                        .has_new_problem = subject != nullptr && subject->problem_ms > watermark_ms,
                                        .has_new_halt = subject != nullptr && subject->halted_ms > watermark_ms};
    struct episode episode = *before;
    episode_update(&episode, update->rules, &input);
    bool is_broken = subject != nullptr && subject->state == STATE_BROKEN;
    if (is_broken && record_may_omit(previous, episode.key)) {
        update_restore_omitted(update, &episode, subject);
    }
    update->next.is_changed |= episode_differs(before, &episode);
    bool is_in_grace = is_broken && subject->grace_ms > 0;
    if (episode_has_begun(&episode) || is_in_grace) {
        episode.key = allocated(strdup(episode.key));
        episode.culprit = episode.culprit != nullptr ? allocated(strdup(episode.culprit)) : nullptr;
        update->next.episodes[update->next.count++] = episode;
    }
}

/* Walks through the episodes and the subjects, which are both in order of key. */
static void update_all(struct update *update)
{
    const struct record *previous = update->previous;
    size_t old = 0;
    for (size_t i = 0; i < update->observation->count; i++) {
        const struct subject *subject = &update->observation->list[i];
        while (old < previous->count && strcmp(previous->episodes[old].key, subject->key) < 0) {
            update_episode(update, &previous->episodes[old++], nullptr);
        }
        if (old < previous->count && strcmp(previous->episodes[old].key, subject->key) == 0) {
            update_episode(update, &previous->episodes[old++], subject);
        } else {
            update_episode(update, &(struct episode){.key = subject->key}, subject);
        }
    }
    while (old < previous->count) {
        update_episode(update, &previous->episodes[old++], nullptr);
    }
}

void record_update(struct record *record, const struct rules *rules, const struct observation *observation)
{
    record_start_watermarks(record, observation->now_ms);
    record->is_changed |= record->omitted > 0;
    struct update update = {.rules = rules, .observation = observation, .previous = record, .next = *record};
    update.next.episodes = allocated(calloc(record->count + observation->count + 1, sizeof *record->episodes));
    update.next.count = 0;
    update_all(&update);
    record_clear(record);
    *record = update.next;
    record_move_watermarks(record, observation);
    record->omitted -= MIN(record->omitted, observation->summarized);
    /* Omitted episodes that were neither restored nor summarized are over. Their names are unknown, so the next message
     * only counts them. */
    for (int r = 0; r < RECEIVERS; r++) {
        record->audiences[r].unnamed += rules->has_receiver[r] ? record->omitted : 0;
    }
    record->omitted = 0;
}

/* ---- digests ---- */

/* Whether `period_ms` has passed since `since_ms`. Also true if the clock has been set back far behind `since_ms`. */
static bool has_passed(int64_t since_ms, int64_t period_ms, int64_t now_ms)
{
    return now_ms - since_ms >= period_ms || since_ms > now_ms + CLOCK_STEP_MS;
}

bool record_digest(const struct record *record, const struct rules *rules, int receiver, int64_t now_ms,
                   struct digest *digest)
{
    const struct audience *audience = &record->audiences[receiver];
    size_t counts[CHANGE_NONE + 1] = {0};
    for (size_t i = 0; i < record->count; i++) {
        counts[episode_change(&record->episodes[i], rules, receiver, now_ms)] += 1;
    }
    bool has_news = audience->unnamed > 0 || counts[CHANGE_REMINDER] + counts[CHANGE_NONE] < record->count;
    bool is_reminder = rules->remind_ms > 0 && counts[CHANGE_REMINDER] > 0 &&
                       has_passed(audience->reminded_ms, rules->remind_ms, now_ms);
    *digest = (struct digest){0};
    if (has_news ? !has_passed(audience->sent_ms, DIGEST_MS, now_ms) : !is_reminder) {
        return false;
    }
    *digest = (struct digest){
        .at_ms = now_ms,
        .has_news = has_news,
        .is_reminder = is_reminder || counts[CHANGE_REMINDER] == 0,
        .unnamed = audience->unnamed,
        .changes = allocated(calloc(record->count + 1, sizeof *digest->changes)),
    };
    for (enum change_kind kind = 0; kind < (is_reminder ? CHANGE_NONE : CHANGE_REMINDER); kind++) {
        for (const struct episode *episode = record->episodes; episode < record->episodes + record->count; episode++) {
            if (episode_change(episode, rules, receiver, now_ms) == kind) {
                struct change *change = &digest->changes[digest->count++];
                *change = (struct change){.key = allocated(strdup(episode->key)),
                                          .kind = kind,
                                          .problem = episode->problem,
                                          .clear_ms = episode->clear_ms,
                                          .previous_ms = audience->sent_ms};
                memcpy(change->news, episode->news[receiver], sizeof change->news);
            }
        }
    }
    return true;
}

void record_mark_delivered(struct record *record, int receiver, const struct digest *digest)
{
    struct audience *audience = &record->audiences[receiver];
    audience->sent_ms = digest->has_news ? digest->at_ms : audience->sent_ms;
    audience->reminded_ms = digest->is_reminder ? digest->at_ms : audience->reminded_ms;
    audience->unnamed -= MIN(audience->unnamed, digest->unnamed);
    record->is_changed = true;
    for (const struct change *change = digest->changes; change < digest->changes + digest->count; change++) {
        struct episode *episode = record_find(record, change->key);
        if (episode != nullptr) {
            episode_mark_delivered(episode, receiver, change);
        }
    }
}

static int episode_compare_key(const void *key, const void *episode)
{
    return strcmp(key, ((const struct episode *)episode)->key);
}

struct episode *record_find(const struct record *record, const char *key)
{
    return record->count == 0
               ? nullptr
               : bsearch(key, record->episodes, record->count, sizeof *record->episodes, episode_compare_key);
}

struct episode *record_find_job(const struct record *record, const char *id)
{
    char key[SUBJECT_KEY_BYTES];
    (void)snprintf(key, sizeof key, "%c%s", SUBJECT_JOB, id);
    return record_find(record, key);
}

void record_clear(struct record *record)
{
    for (size_t i = 0; i < record->count; i++) {
        free(record->episodes[i].key);
        free(record->episodes[i].culprit);
    }
    free(record->episodes);
    *record = (struct record){0};
}

bool digest_omit(struct digest *digest, const char *key)
{
    size_t kept = 0;
    for (size_t i = 0; i < digest->count; i++) {
        if (strcmp(digest->changes[i].key, key) == 0) {
            free(digest->changes[i].key);
        } else {
            digest->changes[kept++] = digest->changes[i];
        }
    }
    digest->count = kept;
    if (kept == 0 && digest->unnamed == 0) {
        digest_close(digest);
        return false;
    }
    return true;
}

void digest_close(struct digest *digest)
{
    for (size_t i = 0; i < digest->count; i++) {
        free(digest->changes[i].key);
    }
    free(digest->changes);
    *digest = (struct digest){0};
}
