#include "notify/record.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    CLOCK_STEP_MS = 60000, /* a watermark that is further ahead comes from a clock that has been set back */
    /* A miss is recorded a little after its instant, so the watermark of jobs trails the present. No job settles sooner, which
     * keeps its entry until the watermark has passed its problem. */
    LATE_RECORD_MS = 5000,
};

/* ---- updating ---- */

struct update {
    const struct record *before;
    const struct rules *rules;
    const struct observation *observation;
    int64_t jobs_ms; /* the new watermarks */
    int64_t hosts_ms;
    int64_t unused_ms;
    size_t inferred;
};

static bool entry_is_known(const struct entry *entry)
{
    unsigned problems = 0;
    for (int r = 0; r < RECEIVERS; r++) {
        problems |= entry->told[r] | entry->untold[r];
    }
    return problems != 0;
}

static void entry_raise(struct entry *entry, const struct rules *rules, unsigned problem)
{
    entry->problem = problem;
    for (int r = 0; r < RECEIVERS; r++) {
        entry->untold[r] |= rules->has_receiver[r] ? problem & ~entry->told[r] : 0;
    }
}

/* Restores an entry that the stored record had no room for. */
static void entry_infer(struct entry *entry, struct update *update, const struct sighting *sighting)
{
    const struct record *record = update->before;
    if (record->omitted == 0 ||
        (record->count > 0 && strcmp(entry->key, record->entries[record->count - 1].key) <= 0)) {
        return;
    }
    int64_t due_ms = sighting->in_a_row == update->rules->after ? sighting->problem_ms : sighting->since_ms;
    for (int r = 0; r < RECEIVERS; r++) {
        if (update->rules->has_receiver[r] && due_ms <= record->audiences[r].sent_ms) {
            entry->told[r] = sighting->problem;
        }
    }
    update->inferred += entry_is_known(entry) ? 1 : 0;
}

/* Whether the sighting's last problem is newer than the watermark, which it moves. */
static bool update_watermark(struct update *update, const struct sighting *sighting)
{
    bool is_job = sighting->key[0] == SUBJECT_JOB;
    int64_t *mark_ms = is_job ? &update->jobs_ms : &update->hosts_ms;
    int64_t now_ms = update->observation->now_ms;
    *mark_ms = MAX(*mark_ms, MIN(sighting->problem_ms, is_job ? now_ms - LATE_RECORD_MS : now_ms));
    return sighting->problem_ms > (is_job ? update->before->jobs_ms : update->before->hosts_ms);
}

static void entry_observe(struct entry *entry, struct update *update, const struct sighting *sighting)
{
    int64_t now_ms = update->observation->now_ms;
    bool counts = MAX(sighting->in_a_row, 1) >= update->rules->after;
    if (sighting->phase == PHASE_GONE) {
        update->unused_ms = MAX(update->unused_ms, sighting->since_ms);
        entry_raise(entry, update->rules, sighting->problem);
    }
    bool is_fresh = update_watermark(update, sighting);
    entry->lacks_success =
        sighting->lacks_success || (entry->problem == PROBLEM_STUCK && sighting->success_ms < entry->stuck_ms);
    entry->phase = sighting->phase;
    for (int r = 0; r < RECEIVERS && sighting->is_acknowledged; r++) {
        entry->untold[r] = entry->told[r]; /* what outlasts the acknowledgement is a new problem */
    }
    if (entry->phase == PHASE_BROKEN) {
        entry->culprit = sighting->culprit;
        entry->stuck_ms = sighting->problem == PROBLEM_STUCK ? sighting->since_ms : entry->stuck_ms;
        if (entry->broken_ms == 0 || update->observation->follows_gap ||
            (entry->problem != 0 && entry->problem != sighting->problem)) {
            entry->broken_ms = now_ms;
        }
        entry->clear_ms = 0;
        if (counts && (sighting->grace_ms == 0 || now_ms - entry->broken_ms >= sighting->grace_ms)) {
            entry_infer(entry, update, sighting);
            entry_raise(entry, update->rules, sighting->problem);
        }
    } else if (entry->phase == PHASE_CLEAR) {
        if (is_fresh && counts && !sighting->lacks_success) {
            entry_raise(entry, update->rules, sighting->problem);
        }
        if (is_fresh || entry->clear_ms == 0) {
            /* `since` dates only the end of a failure: a job that was stuck, overdue or without a host may have been ok before. */
            bool is_dated = entry->problem == sighting->problem && sighting->problem_ms != 0 &&
                            sighting->since_ms >= MAX(sighting->problem_ms, entry->broken_ms);
            entry->clear_ms = MAX(is_dated ? MIN(sighting->since_ms, now_ms) : now_ms, sighting->problem_ms);
        }
    }
}

static bool entry_is_removal(const struct entry *entry)
{
    return entry->problem == PROBLEM_UNUSED || (entry->problem == PROBLEM_DOWN && entry->key[0] == SUBJECT_JOB);
}

/* The episode goes on with a problem that it had before, if there was one. */
static void entry_cancel_removal(struct entry *entry)
{
    unsigned others = 0;
    for (int r = 0; r < RECEIVERS; r++) {
        entry->untold[r] &= ~(unsigned)(PROBLEM_UNUSED | PROBLEM_DOWN);
        others |= entry->told[r] | entry->untold[r];
    }
    entry->problem = others & -others; /* the lowest bit */
}

static void entry_update(struct entry *entry, struct update *update, const struct sighting *sighting)
{
    const struct observation *observation = update->observation;
    if (sighting != NULL && sighting->has_timetable && entry_is_removal(entry)) {
        entry_cancel_removal(entry);
    }
    if (sighting != NULL) {
        entry_observe(entry, update, sighting);
    } else if (!key_is_fault(entry->key)) {
        entry->phase = PHASE_GONE;
    } else if (entry->key[0] == SUBJECT_CLUSTER ? observation->has_cluster
                                                : observation->has_problems && !observation->lacks_problems) {
        entry->phase = PHASE_CLEAR;
        entry->clear_ms = entry->clear_ms != 0 ? entry->clear_ms : observation->now_ms;
    }
    if (entry_is_removal(entry)) {
        /* The event of a removal may be out of date, so the next observation, which looks the job up, decides. */
        entry->phase = sighting != NULL && sighting->phase == PHASE_GONE ? PHASE_SILENT : PHASE_GONE;
    }
    entry->broken_ms = entry->phase == PHASE_BROKEN ? entry->broken_ms : 0;
    for (int r = 0; r < RECEIVERS; r++) {
        if (!update->rules->has_receiver[r]) {
            entry->told[r] = entry->untold[r] = 0;
        }
    }
}

static const char *culprit_text(const struct entry *entry)
{
    return entry->culprit != NULL ? entry->culprit : "";
}

static bool entry_differs(const struct entry *a, const struct entry *b)
{
    return (entry_is_known(a) || entry_is_known(b)) &&
           (a->problem != b->problem || a->clear_ms != b->clear_ms || a->stuck_ms != b->stuck_ms ||
            strcmp(culprit_text(a), culprit_text(b)) != 0 || memcmp(a->told, b->told, sizeof a->told) != 0 ||
            memcmp(a->untold, b->untold, sizeof a->untold) != 0);
}

static void record_start_watermarks(struct record *record, int64_t now_ms)
{
    int64_t *marks[] = {&record->jobs_ms, &record->hosts_ms, &record->unused_ms};
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        if (*marks[i] == 0 || *marks[i] > now_ms + CLOCK_STEP_MS) {
            *marks[i] = now_ms;
            record->is_changed = true;
        }
    }
}

void record_update(struct record *record, const struct rules *rules, const struct observation *observation)
{
    record_start_watermarks(record, observation->now_ms);
    struct update update = {record, rules, observation, record->jobs_ms, record->hosts_ms, record->unused_ms, 0};
    struct entry *merged = allocated(calloc(record->count + observation->count + 1, sizeof *merged));
    size_t count = 0;
    for (size_t old = 0, seen = 0; old < record->count || seen < observation->count;) {
        int order = old == record->count         ? 1
                    : seen == observation->count ? -1
                                                 : strcmp(record->entries[old].key, observation->list[seen].key);
        struct entry before = order <= 0 ? record->entries[old++] : (struct entry){.key = observation->list[seen].key};
        struct entry entry = before;
        entry_update(&entry, &update, order >= 0 ? &observation->list[seen++] : NULL);
        record->is_changed = record->is_changed || entry_differs(&before, &entry);
        if (entry_is_known(&entry) || (entry.key[0] == SUBJECT_CLUSTER && entry.phase == PHASE_BROKEN)) {
            entry.key = allocated(strdup(entry.key));
            entry.culprit = entry.culprit != NULL ? allocated(strdup(entry.culprit)) : NULL;
            merged[count++] = entry;
        }
    }
    struct record next = *record;
    for (int r = 0; r < RECEIVERS && record->omitted > update.inferred; r++) {
        next.audiences[r].unnamed += rules->has_receiver[r] ? record->omitted - update.inferred : 0;
    }
    next.is_changed = next.is_changed || next.omitted > 0;
    next.omitted = 0;
    next.jobs_ms = update.jobs_ms;
    next.hosts_ms = update.hosts_ms;
    next.unused_ms = update.unused_ms;
    next.entries = merged;
    next.count = count;
    record_clear(record);
    *record = next;
}

/* ---- digests ---- */

static bool entry_has_settled(const struct entry *entry, const struct rules *rules, int64_t now_ms)
{
    int64_t settle_ms = entry->key[0] == SUBJECT_JOB ? MAX(rules->settle_ms, LATE_RECORD_MS)
                        : key_is_fault(entry->key)   ? MIN(rules->settle_ms, CLUSTER_GRACE_MS)
                                                     : 0;
    return entry->phase == PHASE_CLEAR && now_ms - entry->clear_ms >= settle_ms;
}

/* Whether the receiver knows the present problem from earlier in this episode, but was told something else since. A job that
 * alternates between two problems must settle on one first. */
static bool entry_needs_repeat(const struct entry *entry, const struct rules *rules, int receiver, int64_t now_ms)
{
    bool knows_another = (entry->told[receiver] & ~entry->untold[receiver]) != 0;
    return (entry->untold[receiver] & entry->problem) != 0 &&
           (!knows_another || now_ms - entry->broken_ms >= rules->settle_ms);
}

/* CHANGE_KINDS: the receiver has nothing to learn. */
static enum change_kind entry_change(const struct entry *entry, const struct rules *rules, int receiver, int64_t now_ms)
{
    bool has_news = (entry->untold[receiver] & ~entry->told[receiver]) != 0;
    if ((!has_news && entry->told[receiver] == 0) || entry->phase == PHASE_SILENT) {
        return CHANGE_KINDS;
    }
    if (entry->phase == PHASE_GONE) {
        return CHANGE_DELETED;
    }
    if (entry->phase == PHASE_BROKEN) {
        return has_news || entry_needs_repeat(entry, rules, receiver, now_ms) ? CHANGE_BROKEN : CHANGE_REMINDER;
    }
    if (entry->lacks_success && entry_has_settled(entry, rules, now_ms)) {
        return CHANGE_CONTINUED;
    }
    if (entry_has_settled(entry, rules, now_ms)) {
        return has_news ? CHANGE_PASSED : CHANGE_RECOVERED;
    }
    return has_news ? CHANGE_WAS_BROKEN : CHANGE_KINDS;
}

/* Also after the clock was set back. */
static bool has_passed(int64_t since_ms, int64_t period_ms, int64_t now_ms)
{
    return now_ms - since_ms >= period_ms || since_ms > now_ms + CLOCK_STEP_MS;
}

bool record_digest(const struct record *record, const struct rules *rules, int receiver, int64_t now_ms,
                   struct digest *digest)
{
    const struct audience *audience = &record->audiences[receiver];
    size_t counts[CHANGE_KINDS + 1] = {0};
    for (size_t i = 0; i < record->count; i++) {
        counts[entry_change(&record->entries[i], rules, receiver, now_ms)] += 1;
    }
    bool has_news = audience->unnamed > 0 || counts[CHANGE_REMINDER] + counts[CHANGE_KINDS] < record->count;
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
    for (enum change_kind kind = 0; kind < (is_reminder ? CHANGE_KINDS : CHANGE_REMINDER); kind++) {
        for (const struct entry *entry = record->entries; entry < record->entries + record->count; entry++) {
            if (entry_change(entry, rules, receiver, now_ms) == kind) {
                digest->changes[digest->count++] = (struct change){allocated(strdup(entry->key)), kind, entry->problem,
                                                                   entry->untold[receiver], entry->clear_ms};
            }
        }
    }
    return true;
}

void record_acknowledge(struct record *record, int receiver, const struct digest *digest)
{
    struct audience *audience = &record->audiences[receiver];
    audience->sent_ms = digest->has_news ? digest->at_ms : audience->sent_ms;
    audience->reminded_ms = digest->is_reminder ? digest->at_ms : audience->reminded_ms;
    audience->unnamed -= MIN(audience->unnamed, digest->unnamed);
    record->is_changed = true;
    for (const struct change *change = digest->changes; change < digest->changes + digest->count; change++) {
        struct entry *entry = record_find(record, change->key);
        if (entry == NULL) {
            continue;
        }
        entry->told[receiver] |= change->tells;
        entry->untold[receiver] &= ~change->tells;
        if (change->kind == CHANGE_WAS_BROKEN) {
            entry->untold[receiver] |= entry->told[receiver];
        } else if (change->kind == CHANGE_BROKEN || change->kind == CHANGE_REMINDER) {
            entry->untold[receiver] |= entry->told[receiver] & ~change->problem;
        } else {
            entry->untold[receiver] &= ~entry->told[receiver];
            entry->told[receiver] = 0;
            if (entry->clear_ms != change->clear_ms) { /* it broke again while the message was being sent */
                entry->untold[receiver] |= entry->problem;
            }
        }
    }
}

static int entry_compare_key(const void *key, const void *entry)
{
    return strcmp(key, ((const struct entry *)entry)->key);
}

struct entry *record_find(const struct record *record, const char *key)
{
    return record->count == 0
               ? NULL
               : bsearch(key, record->entries, record->count, sizeof *record->entries, entry_compare_key);
}

void record_clear(struct record *record)
{
    for (size_t i = 0; i < record->count; i++) {
        free(record->entries[i].key);
        free(record->entries[i].culprit);
    }
    free(record->entries);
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
