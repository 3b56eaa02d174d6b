/* Declares the timetables of the agent's jobs to the service, and withdraws those of removed jobs. This code runs on
 * the sync thread (sync.h), and "the loop" is the agent's event loop.
 *
 * Each timetable is declared once per configuration, and again after the cluster was restored. The latest declaration
 * normally wins, so two hosts with different files would overwrite each other forever if they kept repeating theirs.
 * When a heartbeat's response asks for the timetables again, those that were already accepted are therefore sent with
 * "replace": false. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "agent/sync/state_file.h"
#include "agent/sync/sync_private.h"
#include "lib/call.h"
#include "lib/random.h"
#include "lib/result.h"

enum {
    RETRY_FIRST_MS = 250, /* the first backoff in an outage; it doubles up to 16 times this value */
    BLOCKED_MS = 10000,   /* the backoff when no declaration can succeed, as with an invalid token */
    REFUSED_MS = 300000,  /* the delay before a single rejected timetable is tried again */
    DELAYED_MS = 30000,   /* for this long, a request that got no response may still arrive */
    REREAD_DOUBLINGS = 6, /* how often the delay between two reads of an incomplete ledger doubles */
    PATH_BYTES = 5 * BATON_NAME_MAX + 64,
};

/* ---- the lists of declarations and withdrawals ---- */

static bool is_wanted(const json_t *pair, const char *holder, const json_t *timetables)
{
    return strcmp(json_string_value(json_array_get(pair, 0)), holder) == 0 &&
           json_object_get(timetables, json_string_value(json_array_get(pair, 1))) != nullptr;
}

/* Appends [holder, schedule, since_s, file] to `pairs` for each timetable. `file` is left out if it is unknown. */
static void pairs_append(json_t *pairs, json_t *timetables, const char *holder)
{
    for (void *at = json_object_iter(timetables); at != nullptr; at = json_object_iter_next(timetables, at)) {
        const json_t *entry = json_object_iter_value(at);
        (void)json_array_append_new(pairs, json_pack("[ssIO*]", holder, json_object_iter_key(at),
                                                     json_integer_value(json_object_get(entry, "since_s")),
                                                     json_object_get(entry, "file")));
    }
}

/* Writes the agent's state file (state_file.h), which lists every timetable that the service may have from this agent:
 * the pending withdrawals, and `timetables`. The file is not synced to disk, because a lost write only means a missed
 * withdrawal. */
static void state_save(struct sync *sync, const char *holder, json_t *timetables)
{
    if (sync->state_file == nullptr) {
        return;
    }
    json_t *pairs = json_copy(sync->declarations.withdrawals);
    pairs_append(pairs, timetables, holder);
    bool is_written = state_file_write(sync->state_file, pairs);
    if (!is_written && sync->declarations.save_due_ms == SYNC_NEVER) {
        char text[512];
        (void)snprintf(text, sizeof text, "%.400s: %m", sync->state_file);
        sync_warn(sync, "state file not written", "", text);
    }
    sync->declarations.save_due_ms = is_written ? SYNC_NEVER : clock_boot_ms() + STATE_FILE_RETRY_MS;
    json_decref(pairs);
}

uint64_t declarations_retry_save(struct sync *sync)
{
    if (clock_boot_ms() >= sync->declarations.save_due_ms) {
        state_save(sync, baton_holder(sync->client), sync->timetables);
    }
    return sync->declarations.save_due_ms;
}

void declarations_open(struct sync *sync)
{
    struct declarations *declarations = &sync->declarations;
    declarations->save_due_ms = SYNC_NEVER;
    declarations->indexes = json_object();
    declarations->resumed = json_object();
    declarations->incomplete = json_object();
    declarations->legacy = json_object();
    declarations->doubted = json_array();
    declarations->withdrawals = json_array();
    const json_t *saved = sync->saved;
    for (size_t i = 0; i < json_array_size(saved); i++) {
        const char *holder;
        const char *schedule;
        if (json_unpack(json_array_get(saved, i), "[ss]", &holder, &schedule) == 0 &&
            name_is_printable(holder, BATON_NAME_MAX) && name_is_schedule(schedule)) {
            (void)json_array_append_new(declarations->withdrawals, json_pack("[ss]", holder, schedule));
        }
    }
}

json_t *sync_saved_ids(const struct sync *sync)
{
    json_t *ids = json_is_array(sync->saved) ? json_object() : nullptr;
    for (size_t i = 0; i < json_array_size(sync->saved); i++) {
        const json_t *pair = json_array_get(sync->saved, i);
        (void)json_object_set_new(ids, json_string_value(json_array_get(pair, 1)),
                                  json_integer(json_integer_value(json_array_get(pair, 2))));
    }
    return ids;
}

json_t *sync_saved_jobs(const struct sync *sync, const char *holder)
{
    json_t *jobs = json_object();
    for (size_t i = 0; i < json_array_size(sync->saved); i++) {
        json_t *pair = json_array_get(sync->saved, i);
        const char *saved_holder;
        const char *schedule;
        json_int_t since_s; /* a pending withdrawal has no `since_s`, so its entry is skipped */
        if (json_unpack(pair, "[ssI]", &saved_holder, &schedule, &since_s) == 0 && strcmp(saved_holder, holder) == 0 &&
            name_is_schedule(schedule)) {
            (void)json_object_set_new(jobs, schedule,
                                      json_pack("{s:I, s:o*}", "since_s", since_s, "file",
                                                json_string(json_string_value(json_array_get(pair, 3)))));
        }
    }
    return jobs;
}

/* A long list takes seconds to declare. Changed timetables go first, because the ledger doesn't record a firing that is
 * due before its timetable is declared. Next, the newest firing decides: an agent that has just started requests a late
 * firing only after its job's declaration, and other hosts are more likely to have run the older ones. */
static int compare_urgency(const void *one, const void *other)
{
    const struct declaration *a = one;
    const struct declaration *b = other;
    if (a->is_changed != b->is_changed) {
        return a->is_changed ? -1 : 1;
    }
    if (a->late_firing_s != b->late_firing_s) {
        return a->late_firing_s > b->late_firing_s ? -1 : 1;
    }
    return (a->position > b->position) - (a->position < b->position);
}

/* Compares two bodies of a declaration, either of which may be NULL. `source` doesn't count, because one new line in a
 * file changes it for all the jobs below. */
static bool is_same_timetable(json_t *one, json_t *other)
{
    json_t *a = json_copy(one);
    json_t *b = json_copy(other);
    (void)json_object_del(a, "source");
    (void)json_object_del(b, "source");
    bool is_same = json_equal(a, b);
    json_decref(a);
    json_decref(b);
    return is_same;
}

/* Fills the empty list of declarations from `timetables`, the most urgent first. */
static void list_fill(struct sync *sync, json_t *timetables)
{
    for (void *at = json_object_iter(timetables); at != nullptr; at = json_object_iter_next(timetables, at)) {
        const json_t *entry = json_object_iter_value(at);
        json_t *legacy = json_object_get(entry, "legacy");
        struct declaration declaration = {.schedule = json_object_iter_key(at),
                                          .has_legacy_id = legacy != nullptr,
                                          .late_firing_s = json_integer_value(json_object_get(entry, "late_firing_s")),
                                          .position = sync->declarations.count,
                                          .body = json_object_get(entry, "body")};
        if (declaration.body == nullptr) {
            /* A file error keeps this job from being loaded. It may miss firings meanwhile, so its ledger must be read
             * again once it is loaded. */
            (void)json_object_del(sync->declarations.resumed, declaration.schedule);
            continue;
        }
        const json_t *previous = json_object_get(sync->timetables, declaration.schedule);
        declaration.is_changed = !is_same_timetable(declaration.body, json_object_get(previous, "body"));
        sync->declarations.list[sync->declarations.count++] = declaration;
        if (legacy != nullptr) {
            (void)json_object_set(sync->declarations.legacy, result_string(legacy, "id"), legacy);
        }
    }
    qsort(sync->declarations.list, sync->declarations.count, sizeof *sync->declarations.list, compare_urgency);
}

/* Makes each declaration of the filled list due. Without memory, it empties the list. */
static void list_schedule(struct declarations *declarations)
{
    if (!agenda_open(&declarations->due, declarations->count, 0) ||
        !agenda_open(&declarations->rereads_due, declarations->count, SYNC_NEVER)) {
        agenda_close(&declarations->due);
        declarations->count = 0;
    }
    for (size_t i = 0; i < declarations->count; i++) {
        const char *schedule = declarations->list[i].schedule;
        (void)json_object_set_new(declarations->indexes, schedule, json_integer((json_int_t)i));
        if (json_object_get(declarations->incomplete, schedule) != nullptr) {
            agenda_set(&declarations->rereads_due, i, 0);
        }
    }
}

static void list_clear(struct declarations *declarations)
{
    free(declarations->list);
    declarations->count = 0;
    (void)json_object_clear(declarations->indexes);
    agenda_close(&declarations->due);
    agenda_close(&declarations->rereads_due);
}

static size_t index_of(const struct sync *sync, const struct declaration *declaration)
{
    return (size_t)(declaration - sync->declarations.list);
}

void declarations_replace(struct sync *sync, const char *holder, json_t *timetables)
{
    struct declarations *declarations = &sync->declarations;
    if (sync->client != nullptr) {
        for (void *at = json_object_iter(sync->timetables); at != nullptr;
             at = json_object_iter_next(sync->timetables, at)) {
            (void)json_array_append_new(declarations->withdrawals,
                                        json_pack("[ss]", baton_holder(sync->client), json_object_iter_key(at)));
        }
    }
    for (size_t i = json_array_size(declarations->withdrawals); i-- > 0;) {
        const json_t *pair = json_array_get(declarations->withdrawals, i);
        if (is_wanted(pair, holder, timetables)) {
            (void)json_array_remove(declarations->withdrawals, i);
        } else {
            (void)json_object_del(declarations->resumed, json_string_value(json_array_get(pair, 1)));
            (void)json_object_del(declarations->incomplete, json_string_value(json_array_get(pair, 1)));
        }
    }
    list_clear(declarations);
    declarations->list = calloc(json_object_size(timetables) + 1, sizeof *declarations->list);
    (void)json_object_clear(declarations->legacy);
    declarations->needs_lookup = true;
    if (declarations->list != nullptr) {
        list_fill(sync, timetables);
        list_schedule(declarations);
    }
    declarations->backoff_until_ms = 0;
    declarations->failures = 0;
    state_save(sync, holder, timetables);
}

void declarations_doubt(struct sync *sync)
{
    sync->declarations.doubted_until_ms = clock_boot_ms() + DELAYED_MS;
}

void declarations_reconcile(struct sync *sync, const json_t *schedules)
{
    struct declarations *declarations = &sync->declarations;
    const char *holder = baton_holder(sync->client);
    size_t withdrawal_count = json_array_size(declarations->withdrawals);
    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const char *schedule = json_string_value(json_array_get(schedules, i));
        const json_t *index = json_object_get(declarations->indexes, schedule);
        if (index != nullptr) {
            struct declaration *declaration = &declarations->list[json_integer_value(index)];
            agenda_set(&declarations->due, index_of(sync, declaration), 0);
            declaration->is_answered = declaration->is_answered && !declaration->has_legacy_id;
            declarations->needs_lookup |= declaration->has_legacy_id;
        } else if (json_object_get(sync->timetables, schedule) == nullptr) {
            (void)json_array_append_new(declarations->withdrawals, json_pack("[ss]", holder, schedule));
        }
    }
    if (json_array_size(declarations->withdrawals) > withdrawal_count) {
        state_save(sync, holder, sync->timetables);
    }
}

void declarations_confirm(struct sync *sync)
{
    sync->declarations.needs_lookup = true;
    agenda_set_all(&sync->declarations.due, 0);
}

void declarations_resume(struct sync *sync)
{
    (void)json_object_clear(sync->declarations.resumed);
    (void)json_object_clear(sync->declarations.incomplete);
    agenda_set_all(&sync->declarations.rereads_due, SYNC_NEVER);
    declarations_confirm(sync);
}

void declarations_reread(struct sync *sync, const json_t *schedules)
{
    struct declarations *declarations = &sync->declarations;
    for (size_t i = 0; i < json_array_size(schedules); i++) {
        const char *schedule = json_string_value(json_array_get(schedules, i));
        const json_t *index = json_object_get(declarations->indexes, schedule);
        if (index != nullptr) {
            (void)json_object_del(declarations->resumed, schedule);
            declarations->list[json_integer_value(index)].is_answered = false;
            agenda_set(&declarations->due, (size_t)json_integer_value(index), 0);
        }
    }
}

void declarations_repeat(struct sync *sync)
{
    declarations_confirm(sync);
    for (size_t i = 0; i < sync->declarations.count; i++) {
        sync->declarations.list[i].is_accepted = false;
    }
}

void declarations_close(struct sync *sync)
{
    list_clear(&sync->declarations);
    json_decref(sync->declarations.indexes);
    json_decref(sync->declarations.resumed);
    json_decref(sync->declarations.incomplete);
    json_decref(sync->declarations.legacy);
    json_decref(sync->declarations.doubted);
    json_decref(sync->declarations.withdrawals);
}

/* ---- results and backoff ---- */

static void answer(struct sync *sync, struct declaration *declaration, int64_t changed_age_ms, const char *problem)
{
    struct sync_notice notice = {.kind = SYNC_DECLARED, .changed_age_ms = changed_age_ms};
    result_clean(notice.schedule, sizeof notice.schedule, declaration->schedule);
    result_clean(notice.text, sizeof notice.text, problem);
    notice.is_accepted = declaration->is_accepted;
    declaration->is_answered = true;
    sync_notify(sync, &notice);
}

/* Call this when the service has processed a declaration or a withdrawal, even if it rejected it. feed.c, which pauses
 * its requests for triggers during failures, then continues. */
static void clear_failures(struct declarations *declarations)
{
    declarations->failures = 0;
    declarations->is_blocked = false;
}

static void back_off_unavailable(struct sync *sync, const struct baton_result *result)
{
    struct declarations *declarations = &sync->declarations;
    if (atomic_load(&sync->client->stopping)) { /* cancelled by a reload or the agent's exit */
        return;
    }
    struct sync_notice notice = {.kind = SYNC_UNAVAILABLE};
    result_clean(notice.text, sizeof notice.text, result->text);
    memcpy(notice.endpoint_error, result->endpoint_error, sizeof notice.endpoint_error);
    sync_notify(sync, &notice);
    uint64_t backoff_ms = (uint64_t)RETRY_FIRST_MS << (declarations->failures < 4 ? declarations->failures : 4);
    declarations->failures++;
    declarations_doubt(sync);
    declarations->backoff_until_ms = clock_boot_ms() + result->remaining_ms + backoff_ms / 2 + random_below(backoff_ms);
}

/* Backs off because every declaration is refused, and sends one warning for all jobs. Meanwhile the jobs run without a
 * timetable. */
static void back_off_blocked(struct sync *sync, const struct baton_result *result)
{
    struct declarations *declarations = &sync->declarations;
    if (!declarations->is_blocked) {
        sync_warn(sync, "timetables not declared", "", result->text);
    }
    declarations->is_blocked = true;
    declarations->backoff_until_ms = clock_boot_ms() + result->remaining_ms + BLOCKED_MS / 2 + random_below(BLOCKED_MS);
    for (size_t i = 0; i < declarations->count; i++) {
        /* The loop holds some firings back until it gets the job's SYNC_DECLARED, so send that despite the failure. A
         * crontab line with a legacy id (see legacy_lookup.c) must keep waiting until the lookup shows which id it
         * has. */
        if (!declarations->list[i].is_answered && !declarations->list[i].has_legacy_id) {
            answer(sync, &declarations->list[i], -1, "");
        }
    }
}

/* If the request failed for a reason that affects every schedule, makes all declarations and withdrawals back off, and
 * returns true. */
static bool back_off_if_general(struct sync *sync, const struct baton_result *result)
{
    int status = result->http_status;
    bool is_refused_by_proxy = status == 404 || status == 405;
    if (result->status == BATON_INVALID || status == 401 || status == 429 || is_refused_by_proxy) {
        back_off_blocked(sync, result);
    } else if (result->status != BATON_UNAVAILABLE || status == 507) {
        return false;
    } else {
        back_off_unavailable(sync, result);
    }
    return true;
}

/* ---- requests ---- */

/* Returns the wall-clock time: the cluster's if this host's clock is known to be ahead, and otherwise the host's. */
static int64_t wall_now_s(const struct sync *sync)
{
    if (sync->news.booted_ms != 0) {
        return (sync->news.booted_ms + (int64_t)clock_boot_ms()) / 1000;
    }
    return (int64_t)(clock_wall_ms() / 1000);
}

/* Reads a schedule's history, and notes in `resumed` that this is done. It must precede the declaration, which may
 * change the cron expression and thereby drop the ledger's open records. Returns false if all requests have to back
 * off.
 *
 * A new leader responds before it has opened the firings that came due during the outage. If the cursor shows such a
 * firing, the schedule is noted in `incomplete`, for reread_next. */
static bool read_history(struct sync *sync, const struct declaration *declaration)
{
    const char *schedule = declaration->schedule;
    struct baton_result result;
    int64_t now_s = wall_now_s(sync);
    int64_t cursor_s;
    if (history_read(sync, schedule, &cursor_s, &result) != BATON_OK && back_off_if_general(sync, &result)) {
        return false;
    }
    (void)json_object_set_new(sync->declarations.resumed, schedule, json_true());
    if (cursor_s <= now_s) {
        (void)json_object_set_new(sync->declarations.incomplete, schedule, json_integer(now_s));
        agenda_set(&sync->declarations.rereads_due, index_of(sync, declaration), 0);
    }
    return true;
}

/* Reads one incomplete ledger again, if that is due. Returns the time at which to call it again. Only the firings up
 * to the first read matter, because the loop plans the later ones itself. */
static uint64_t reread_next(struct sync *sync)
{
    struct declarations *declarations = &sync->declarations;
    size_t index = agenda_next(&declarations->rereads_due, 0, clock_boot_ms());
    if (index == declarations->count) {
        return agenda_earliest_ms(&declarations->rereads_due);
    }
    struct declaration *declaration = &declarations->list[index];
    const json_t *until_s = json_object_get(declarations->incomplete, declaration->schedule);
    bool is_complete = history_reread(sync, declaration->schedule, json_integer_value(until_s));
    if (is_complete) {
        (void)json_object_del(declarations->incomplete, declaration->schedule);
    }
    agenda_set(&declarations->rereads_due, index,
               is_complete ? SYNC_NEVER : clock_boot_ms() + ((uint64_t)RETRY_FIRST_MS << declaration->rereads));
    declaration->rereads += declaration->rereads < REREAD_DOUBLINGS;
    return 0;
}

static void take_timetable(struct sync *sync, struct declaration *declaration, const json_t *timetable)
{
    char problem[512] = "";
    const json_t *conflicts = json_object_get(timetable, "conflicts");
    const char *first = json_string_value(json_array_get(conflicts, 0));
    if (first != nullptr) {
        (void)snprintf(problem, sizeof problem,
                       "\"%.256s\"%s declared a different timetable: give all hosts the same job", first,
                       json_array_size(conflicts) > 1 ? " and others" : "");
    }
    uint64_t age_ms;
    answer(sync, declaration, result_number(timetable, "changed_age_ms", &age_ms) ? (int64_t)age_ms : -1, problem);
    agenda_set(&sync->declarations.due, index_of(sync, declaration), SYNC_NEVER);
}

/* Declares one timetable, and returns whether the service accepted it. Decrefs the old `*timetable`, and stores the
 * response there. */
static bool put_timetable(struct sync *sync, struct declaration *declaration, json_t **timetable,
                          struct baton_result *result)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "/schedules/%s/timetable", declaration->schedule);
    json_t *body = json_copy(declaration->body);
    if (declaration->is_accepted) {
        (void)json_object_set_new(body, "replace", json_false());
    }
    struct baton_call call = {.method = "PUT", .path = path, .body = body, .may_repeat = true, .is_one_round = true};
    json_decref(*timetable);
    bool is_accepted = baton_call(sync->client, &call, timetable, result) == BATON_OK;
    json_decref(body);
    declaration->is_accepted = declaration->is_accepted || is_accepted;
    return is_accepted;
}

static bool is_own_conflict(const struct sync *sync, const json_t *timetable)
{
    const json_t *conflicts = json_object_get(timetable, "conflicts");
    for (size_t i = 0; i < json_array_size(conflicts); i++) {
        const char *host = json_string_value(json_array_get(conflicts, i));
        if (host != nullptr && strcmp(host, baton_holder(sync->client)) == 0) {
            return true;
        }
    }
    return false;
}

static void report_rejection(struct sync *sync, struct declaration *declaration, const struct baton_result *result)
{
    char problem[512];
    (void)snprintf(problem, sizeof problem, "%s: %.430s",
                   (result->facts & RESULT_AWAITS_UPGRADE) != 0
                       ? "the timetable is declared once all nodes of the service are upgraded"
                       : "the declaration was rejected",
                   result->text);
    answer(sync, declaration, -1, problem);
    agenda_set(&sync->declarations.due, index_of(sync, declaration), clock_boot_ms() + REFUSED_MS);
}

static void declare(struct sync *sync, struct declaration *declaration)
{
    if (json_object_get(sync->declarations.resumed, declaration->schedule) == nullptr &&
        !read_history(sync, declaration)) {
        return;
    }
    struct baton_result result;
    json_t *timetable = nullptr;
    bool is_accepted = put_timetable(sync, declaration, &timetable, &result);
    /* A conflict with this host's own name means that a clone of this host declared the timetable in force. The PUT
     * above has replaced the clone in the service's list of declarers. That timetable may thus have no declarer left,
     * in which case a second PUT replaces it. */
    if (is_accepted && is_own_conflict(sync, timetable)) {
        is_accepted = put_timetable(sync, declaration, &timetable, &result);
    }
    if (is_accepted || (result.facts & RESULT_AWAITS_UPGRADE) != 0 || !back_off_if_general(sync, &result)) {
        clear_failures(&sync->declarations);
        if (is_accepted) {
            take_timetable(sync, declaration, timetable);
        } else {
            report_rejection(sync, declaration, &result);
        }
    }
    json_decref(timetable);
}

/* Withdraws the declaration [holder, schedule] in `pair`. The request names this agent, so that the service keeps the
 * declaration if another agent of the host has the job. */
static void delete_timetable(struct sync *sync, const json_t *pair, struct baton_result *result)
{
    char *holder = baton_call_escape(json_string_value(json_array_get(pair, 0)));
    char path[PATH_BYTES];
    struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true};
    if (holder == nullptr) {
        (void)result_set(result, BATON_UNAVAILABLE, "out of memory");
        return;
    }
    (void)snprintf(path, sizeof path, "/schedules/%s/timetable?holder=%s&agent=%s",
                   json_string_value(json_array_get(pair, 1)), holder, sync->listing.agent);
    free(holder);
    (void)baton_call(sync->client, &call, nullptr, result);
}

static void withdraw_first(struct sync *sync)
{
    json_t *withdrawals = sync->declarations.withdrawals;
    const json_t *pair = json_array_get(withdrawals, 0);
    const char *schedule = json_string_value(json_array_get(pair, 1));
    struct baton_result result;
    delete_timetable(sync, pair, &result);
    if (result.status != BATON_OK && result.http_status != 404) {
        if (back_off_if_general(sync, &result)) {
            return;
        }
        sync_warn(sync, "timetable not withdrawn", schedule, result.text);
    }
    clear_failures(&sync->declarations);
    /* A recent PUT or lock request that got no response may still arrive and declare the timetable again, so repeat
     * the withdrawal later. */
    if (clock_boot_ms() < sync->declarations.doubted_until_ms) {
        (void)json_array_append_new(sync->declarations.doubted, json_string(schedule));
    }
    (void)json_array_remove(withdrawals, 0);
    if (json_array_size(withdrawals) == 0) {
        state_save(sync, baton_holder(sync->client), sync->timetables);
    }
}

/* Finds out which crontab lines must use their legacy id, the schedule id that an older release gave them
 * (legacy_lookup.c). Returns false if the lookup must be repeated later, because it failed or because an id has to
 * change. In the second case, nothing is declared or withdrawn until the loop has passed a configuration with the new
 * ids. */
static bool look_up_legacy_ids(struct sync *sync)
{
    struct declarations *declarations = &sync->declarations;
    struct baton_result result;
    /* Clear the flag before the requests, because an event that arrives during them may set it again. */
    declarations->needs_lookup = false;
    if (legacy_look_up(sync, &result) > 0) {
        declarations->backoff_until_ms = clock_boot_ms() + BLOCKED_MS;
        declarations->needs_lookup = true;
    } else if (result.status != BATON_OK && back_off_if_general(sync, &result)) {
        declarations->needs_lookup = true;
    }
    return !declarations->needs_lookup;
}

uint64_t declarations_work(struct sync *sync)
{
    struct declarations *declarations = &sync->declarations;
    uint64_t now_ms = clock_boot_ms();
    uint64_t due_ms = SYNC_NEVER;
    if (now_ms < declarations->backoff_until_ms) {
        return declarations->backoff_until_ms;
    }
    if (json_array_size(declarations->doubted) > 0) {
        due_ms = declarations->doubted_until_ms;
    }
    if (now_ms >= due_ms) {
        declarations_reconcile(sync, declarations->doubted);
        (void)json_array_clear(declarations->doubted);
    }
    if (declarations->needs_lookup && !look_up_legacy_ids(sync)) {
        return 0;
    }
    size_t index = agenda_next(&declarations->due, 0, now_ms);
    if (index < declarations->count) {
        declare(sync, &declarations->list[index]);
        return 0;
    }
    due_ms = MIN(due_ms, agenda_earliest_ms(&declarations->due));
    /* Withdrawals follow the declarations. If the holder's name has changed, withdrawing under the old name before
     * declaring under the new one could delete the timetable. */
    if (json_array_size(declarations->withdrawals) > 0) {
        withdraw_first(sync);
        return 0;
    }
    uint64_t reread_ms = reread_next(sync);
    return MIN(due_ms, reread_ms);
}
