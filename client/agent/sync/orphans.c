/* Locks whose jobs an earlier agent started, or whose `baton run` was killed. Once such a job is provably gone (command/run/record.h), its lock is released, with
 * the reason that its expiry would give. */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "command/run/record.h"
#include "lib/call.h"
#include "lib/result.h"

enum { RECHECK_MS = 2000 };

static void find_records(struct sync *sync)
{
    DIR *directory = sync->records != NULL ? opendir(sync->records) : NULL;
    json_decref(sync->orphans);
    sync->orphans = json_array();
    sync->orphans_due_ms = 0;
    if (directory == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (entry->d_name[0] != '.') {
            (void)json_array_append_new(sync->orphans, json_sprintf("%s/%s", sync->records, entry->d_name));
        }
    }
    (void)closedir(directory);
}

/* False: the service did not respond. */
static bool release(struct sync *sync, const struct record_lock *lock, struct baton_result *result)
{
    char path[BATON_NAME_MAX + 192];
    json_t *status = NULL;
    int len = snprintf(path, sizeof path, "/locks/%s", lock->schedule);
    /* The token alone could be another cluster's. */
    bool is_ours = sync_get(sync, path, &status, result) == BATON_OK &&
                   result_has_string(result_find_holder(status, lock->token), "holder", lock->holder);
    json_decref(status);
    if (!is_ours) {
        return result->status != BATON_UNAVAILABLE;
    }
    struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true};
    len += snprintf(path + len, sizeof path - (size_t)len, "?token=%" PRIu64 "&outcome=failed", lock->token);
    (void)snprintf(path + len, sizeof path - (size_t)len, "&reason=holder_lost&message=its+processes+are+gone");
    if (baton_call(sync->client, &call, NULL, result) == BATON_REFUSED && result->http_status == 400) {
        path[len] = 0; /* 0.3.0 takes no details */
        (void)baton_call(sync->client, &call, NULL, result);
    }
    if (result->status == BATON_OK) {
        sync_warn(sync, "lock released", lock->schedule, "the processes of its job are gone");
    }
    return result->status != BATON_UNAVAILABLE;
}

uint64_t orphans_work(struct sync *sync)
{
    if (atomic_exchange(&sync->may_have_orphans, false)) {
        find_records(sync);
    }
    if (run_boot_ms() < sync->orphans_due_ms) {
        return sync->orphans_due_ms;
    }
    uint64_t pause_ms = RECHECK_MS;
    for (size_t i = json_array_size(sync->orphans); i-- > 0;) {
        const char *path = json_string_value(json_array_get(sync->orphans, i));
        struct record_lock lock;
        enum record_state state = record_inspect(path, &lock);
        /* Under another name, the record may be a copy of another machine's. */
        bool is_ours = state == RECORD_GONE && strcmp(lock.holder, baton_holder(sync->client)) == 0 &&
                       name_is_schedule(lock.schedule);
        struct baton_result result;
        if (is_ours && !release(sync, &lock, &result)) {
            pause_ms += result.remaining_ms;
            break;
        }
        if (state != RECORD_ALIVE) {
            (void)unlink(path);
            (void)json_array_remove(sync->orphans, i);
        }
    }
    sync->orphans_due_ms = json_array_size(sync->orphans) > 0 ? run_boot_ms() + pause_ms : SYNC_NEVER;
    return sync->orphans_due_ms;
}
