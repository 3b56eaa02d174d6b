/* Cleans up orphaned locks, which no `baton run` looks after: an earlier agent started the job, or its `baton run` was
 * killed or has given up. Each lock has a record in the state directory (run/record/record.h).
 *
 * Once the job's processes are provably gone, the lock is released as failed, with the same reason as if it had
 * expired. There are two exceptions. If the record notes a success, that is reported instead, however late. If the
 * record holds a *stored turn*, the agent's event loop ("the loop") resumes that turn.
 *
 * A turn is stored in the record before the reboot. If that record is lost, and the service shows that the turn's
 * command has ended, the lock is released as failed. */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "lib/call.h"
#include "lib/result.h"
#include "run/firing/refusal.h"
#include "run/firing/times.h"
#include "run/record/record.h"

enum { RECHECK_MS = 2000 };

static void find_records(struct sync *sync)
{
    DIR *directory = sync->records != nullptr ? opendir(sync->records) : nullptr;
    json_decref(sync->orphans);
    sync->orphans = json_array();
    sync->orphans_due_ms = 0;
    sync->may_have_lost_turns = true;
    if (directory == nullptr) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != nullptr;) {
        if (entry->d_name[0] != '.') {
            (void)json_array_append_new(sync->orphans, json_sprintf("%s/%s", sync->records, entry->d_name));
        }
    }
    (void)closedir(directory);
}

static enum baton_status send_release(struct sync *sync, const char *path, struct baton_result *result)
{
    struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true};
    return baton_call(sync->client, &call, nullptr, result);
}

/* Why a lock is released. */
struct loss {
    const char *reason;
    const char *message; /* URL-encoded */
    const char *warning;
};

static const struct loss lost_processes = {"holder_lost", "its+processes+are+gone",
                                           "the processes of its job are gone"};
static const struct loss lost_turn = {
    "unverified", "the+agent+is+back+without+its+stored+turn:+STATE_DIRECTORY+must+survive+a+reboot+and+be+writable",
    "its stored turn is missing, damaged or read-only: check STATE_DIRECTORY"};

static void report_loss(struct sync *sync, const struct record_lock *lock, const struct loss *loss,
                        struct baton_result *result)
{
    char path[BATON_NAME_MAX + 256];
    (void)snprintf(path, sizeof path, "/locks/%s?token=%" PRIu64 "&outcome=failed&reason=%s&message=%s", lock->schedule,
                   lock->token, loss->reason, loss->message);
    if (send_release(sync, path, result) == BATON_OK) {
        sync_warn(sync, "lock released", lock->schedule, loss->warning);
    }
}

/* Returns the response to GET /locks/SCHEDULE, which the caller decrefs. If the request fails, the value has no
 * `holders`. */
static json_t *get_lock(struct sync *sync, const char *schedule, struct baton_result *result)
{
    char path[sizeof "/locks/" + BATON_NAME_MAX];
    json_t *status = nullptr;
    (void)snprintf(path, sizeof path, "/locks/%s", schedule);
    (void)sync_get(sync, path, &status, result);
    return status;
}

/* Releases the lock of a job that is gone as failed, if the service still has that grant. Returns false if the service
 * is unavailable. */
static bool release(struct sync *sync, const struct record_lock *lock, struct baton_result *result)
{
    json_t *status = get_lock(sync, lock->schedule, result);
    const json_t *grant = result_find_holder(status, lock->token);
    /* Compare the holder too, because another cluster could have issued the same token. */
    if (result_has_string(grant, "holder", lock->holder)) {
        bool was_stored =
            result_has_string(grant, "phase", "rebooting") || result_has_string(grant, "phase", "waiting_to_reboot");
        report_loss(sync, lock, was_stored ? &lost_turn : &lost_processes, result);
    }
    json_decref(status);
    return result->status != BATON_UNAVAILABLE;
}

/* Whether `runs` has the run of `lock`, with no success recorded yet. The holder must match too, because another
 * cluster could have issued the same token. */
static bool awaits_success(const json_t *runs, const struct record_lock *lock)
{
    const json_t *list = json_object_get(runs, "runs");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *run = json_array_get(list, i);
        uint64_t token = 0;
        if (result_number(run, "token", &token) && token == lock->token) {
            return result_has_string(run, "holder", lock->holder) && !result_has_string(run, "outcome", "succeeded") &&
                   !result_has_string(run, "late_outcome", "succeeded");
        }
    }
    return false;
}

/* Reports a run's success, if the service has the run and lacks its success. Returns false if that must be tried
 * again. */
static bool report_success(struct sync *sync, const struct record_lock *lock, int exit_code,
                           struct baton_result *result)
{
    char path[BATON_NAME_MAX + 128];
    json_t *runs = nullptr;
    (void)snprintf(path, sizeof path, "/schedules/%s/runs", lock->schedule);
    bool is_awaited = sync_get(sync, path, &runs, result) == BATON_OK && awaits_success(runs, lock);
    json_decref(runs);
    if (!is_awaited) {
        return !refusal_may_pass(result);
    }
    (void)snprintf(path, sizeof path, "/locks/%s?token=%" PRIu64 "&outcome=succeeded&exit_code=%d", lock->schedule,
                   lock->token, exit_code);
    if (send_release(sync, path, result) == BATON_OK || strcmp(result->code, "lock_lost") == 0) {
        sync_warn(sync, "success reported late", lock->schedule, "");
    }
    return !refusal_may_pass(result);
}

/* Releases a lock whose job never started, if the service still has that grant. Returns false if that must be tried
 * again. */
static bool report_failed_start(struct sync *sync, const struct record_lock *lock, const char *cause,
                                struct baton_result *result)
{
    json_t *status = get_lock(sync, lock->schedule, result);
    char *message = baton_call_escape(cause);
    if (message != nullptr && result_has_string(result_find_holder(status, lock->token), "holder", lock->holder)) {
        char path[BATON_NAME_MAX + 512];
        (void)snprintf(path, sizeof path, "/locks/%s?token=%" PRIu64 "&outcome=abandoned&message=%s", lock->schedule,
                       lock->token, message);
        (void)send_release(sync, path, result);
    }
    free(message);
    json_decref(status);
    return result->status != BATON_UNAVAILABLE;
}

/* Reports the results that the loop has queued. Returns false if some remain to be tried again. */
static bool report_results(struct sync *sync, struct baton_result *result)
{
    for (const json_t *entry; (entry = json_array_get(sync->results, 0)) != nullptr;) {
        struct record_lock lock = {.token = (uint64_t)json_integer_value(json_array_get(entry, 2))};
        result_clean(lock.schedule, sizeof lock.schedule, json_string_value(json_array_get(entry, 0)));
        result_clean(lock.holder, sizeof lock.holder, json_string_value(json_array_get(entry, 1)));
        const json_t *end = json_array_get(entry, 3);
        if (json_is_string(end) ? !report_failed_start(sync, &lock, json_string_value(end), result)
                                : !report_success(sync, &lock, (int)json_integer_value(end), result)) {
            return false;
        }
        (void)json_array_remove(sync->results, 0);
    }
    return true;
}

/* Passes a stored turn to the loop, and returns true. Until the service responds to heartbeats, it does nothing and
 * returns false: if the turn ended before the agent's first heartbeat, the service would show the host as down. */
static bool offer_turn(struct sync *sync, const char *path, const struct record_content *record)
{
    struct sync_notice notice = {.kind = SYNC_TURN};
    if (sync->news.has_response) {
        result_clean(notice.text, sizeof notice.text, strrchr(path, '/') + 1);
        json_t *stored = json_pack("[sIo]", record->lock.schedule, (json_int_t)record->lock.token,
                                   json_deep_copy(json_object_get(record->notes, "turn")));
        (void)pthread_mutex_lock(&sync->mutex);
        (void)json_object_set_new(sync->turns, notice.text, stored);
        (void)pthread_mutex_unlock(&sync->mutex);
        sync_notify(sync, &notice);
    }
    return sync->news.has_response;
}

/* Acts on the lock record at `path` if its job is gone. Returns true if the record need not be checked again. The
 * record is then deleted, unless it holds a turn. */
static bool settle(struct sync *sync, const char *path, struct baton_result *result)
{
    struct record_content record;
    enum record_state state = record_inspect(path, &record);
    const json_t *exit_code = json_object_get(record.notes, "succeeded_with");
    bool has_turn = json_is_object(json_object_get(record.notes, "turn"));
    /* A record with another holder's name may have been copied from another machine, so its lock is left alone. */
    bool is_ours = state == RECORD_GONE && strcmp(record.lock.holder, baton_holder(sync->client)) == 0 &&
                   name_is_schedule(record.lock.schedule);
    bool is_settled = state != RECORD_ALIVE;
    if (is_ours && has_turn) {
        is_settled = offer_turn(sync, path, &record);
    } else if (is_ours && json_is_integer(exit_code)) {
        is_settled = report_success(sync, &record.lock, (int)json_integer_value(exit_code), result);
    } else if (is_ours) {
        is_settled = release(sync, &record.lock, result);
    }
    if (is_settled && !has_turn) {
        (void)unlink(path);
    }
    json_decref(record.notes);
    return is_settled;
}

/* Returns a hash that identifies this machine. The two ids are confidential, so only the hash leaves the host. A copy
 * of a virtual machine may have the same machine-id, but has another product_uuid. */
uint32_t orphans_hash_machine(void)
{
    static const char *const paths[] = {"/etc/machine-id", "/sys/class/dmi/id/product_uuid"};
    uint64_t hash = 0;
    for (size_t i = 0; i < _Countof(paths); i++) {
        FILE *file = fopen(paths[i], "re");
        if (file == nullptr) {
            continue;
        }
        for (int byte; (byte = fgetc(file)) != EOF;) {
            hash = firing_times_mix(hash + (uint64_t)byte);
        }
        (void)fclose(file);
    }
    return (uint32_t)hash;
}

json_t *sync_turn_owner(const struct sync *sync, const char *agent)
{
    return json_pack("{s:s, s:o}", "agent", agent, "machine", json_sprintf("%08" PRIx32, sync->machine_hash));
}

/* Whether `grant` is a turn of this agent on this machine, and has a `phase` such as "rebooting", which shows that its
 * command has ended. The holder's name is not enough, because scripts, other agents and cloned machines may use it too.
 * A grant without a phase doesn't count: its command may have left processes, and without the record nothing can find
 * them. */
static bool is_own_turn(const struct sync *sync, const json_t *grant)
{
    if (!json_is_string(json_object_get(grant, "phase")) ||
        !result_has_string(grant, "holder", baton_holder(sync->client))) {
        return false;
    }
    json_t *owner = sync_turn_owner(sync, sync->listing.agent);
    bool is_own = json_equal(json_object_get(grant, "metadata"), owner);
    json_decref(owner);
    return is_own;
}

/* Releases the lock of `schedule` as failed if it is this agent's turn and has no usable record. Returns false if that
 * must be tried again, because a `baton run` may still have the lock or the service is unavailable. */
static bool fail_lost_turn(struct sync *sync, const char *schedule, struct baton_result *result)
{
    struct record_lock lock = {0};
    json_t *status = get_lock(sync, schedule, result);
    const json_t *grant = json_array_get(json_object_get(status, "holders"), 0);
    result_clean(lock.schedule, sizeof lock.schedule, schedule);
    result_clean(lock.holder, sizeof lock.holder, baton_holder(sync->client));
    (void)result_number(grant, "token", &lock.token);
    bool is_lost = is_own_turn(sync, grant) && (sync->records == nullptr || !record_is_usable(sync->records, &lock));
    json_decref(status);
    if (is_lost && record_may_have_process(&lock)) {
        return false;
    }
    if (is_lost) {
        report_loss(sync, &lock, &lost_turn, result);
    }
    return result->status != BATON_UNAVAILABLE;
}

/* Calls fail_lost_turn for each job that may reboot. Like offer_turn, it waits until heartbeats get a response. Returns
 * false if it must be tried again. */
static bool fail_lost_turns(struct sync *sync, struct baton_result *result)
{
    bool is_done = true;
    for (size_t i = 0; i < sync->declarations.count; i++) {
        const struct declaration *job = &sync->declarations.list[i];
        if (json_is_true(json_object_get(json_object_get(job->body, "constraints"), "reboots"))) {
            is_done &= sync->news.has_response && result->status != BATON_UNAVAILABLE &&
                       fail_lost_turn(sync, job->schedule, result);
        }
    }
    return is_done;
}

uint64_t orphans_work(struct sync *sync)
{
    struct baton_result result = {0};
    if (atomic_exchange(&sync->may_have_orphans, false)) {
        find_records(sync);
    }
    if (clock_boot_ms() < sync->orphans_due_ms) {
        return sync->orphans_due_ms;
    }
    bool is_done = report_results(sync, &result);
    for (size_t i = json_array_size(sync->orphans); i-- > 0 && result.status != BATON_UNAVAILABLE;) {
        if (settle(sync, json_string_value(json_array_get(sync->orphans, i)), &result)) {
            (void)json_array_remove(sync->orphans, i);
        }
    }
    sync->may_have_lost_turns = sync->may_have_lost_turns && !fail_lost_turns(sync, &result);
    is_done = is_done && !sync->may_have_lost_turns && json_array_size(sync->orphans) == 0;
    sync->orphans_due_ms =
        is_done ? SYNC_NEVER
                : clock_boot_ms() + RECHECK_MS + (result.status == BATON_UNAVAILABLE ? result.remaining_ms : 0);
    return sync->orphans_due_ms;
}
