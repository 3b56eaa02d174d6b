/* baton_release and baton_report: release a lock with its job's outcome, and retry until the service responds or the
 * time is up.
 *
 * The lock's deadline is the time until which the job may rely on it. A call is one request to the service with all its
 * retries, up to the client's timeout. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/call.h"
#include "lib/client.h"
#include "lib/lock.h"
#include "lib/result.h"

enum {
    MESSAGE_MAX = 1024,
    REASON_MAX = 32,
    PATH_BYTES = BATON_NAME_MAX + 3 * (MESSAGE_MAX + REASON_MAX) + 128,
    ROUND_DELAY_MS = 200,
};

/* Copies `text` like result_clean, but keeps its newlines. */
static void clean_lines(char to[MESSAGE_MAX + 1], const char *text)
{
    for (size_t used = 0;; text++) {
        char line[MESSAGE_MAX + 1];
        size_t len = strcspn(text, "\n");
        (void)snprintf(line, sizeof line, "%.*s", (int)len, text);
        result_clean(to + used, MESSAGE_MAX + 1 - used, line);
        used += strlen(to + used);
        text += len;
        if (*text == 0 || used == MESSAGE_MAX) {
            return;
        }
        to[used++] = '\n';
    }
}

static void append_text(char path[PATH_BYTES], const char *name, char *clean)
{
    result_make_utf8(clean);
    char *escaped = clean[0] != 0 ? baton_call_escape(clean) : NULL;
    if (escaped != NULL) {
        size_t len = strlen(path);
        (void)snprintf(path + len, PATH_BYTES - len, "&%s=%s", name, escaped);
    }
    free(escaped);
}

static bool has_reason(const struct baton_ending *ending)
{
    if (ending->reason == NULL) {
        return false;
    }
    bool is_unused = strcmp(ending->reason, "declined") == 0 || strcmp(ending->reason, "skipped") == 0 ||
                     strcmp(ending->reason, "returned") == 0;
    return ending->outcome == (is_unused ? BATON_ABANDONED : BATON_FAILED);
}

static void write_path(char path[PATH_BYTES], const struct baton_lock *lock, const struct baton_ending *ending)
{
    static const char *const names[] = {"succeeded", "failed", "abandoned", "ended"};
    bool is_known = (unsigned)ending->outcome < sizeof names / sizeof names[0];
    int len = snprintf(path, PATH_BYTES, "/locks/%s?token=%llu&outcome=%s", lock->schedule,
                       (unsigned long long)lock->token, names[is_known ? ending->outcome : BATON_FAILED]);
    if (ending->has_exit_code) {
        (void)snprintf(path + len, PATH_BYTES - (size_t)len, "&exit_code=%d", ending->exit_code);
    }
    char reason[REASON_MAX + 1] = "";
    char message[MESSAGE_MAX + 1] = "";
    if (has_reason(ending)) {
        result_clean(reason, sizeof reason, ending->reason);
    }
    if (ending->message != NULL && lock->reports_lines) {
        clean_lines(message, ending->message);
    } else if (ending->message != NULL) {
        result_clean(message, sizeof message, ending->message);
    }
    append_text(path, "reason", reason);
    append_text(path, "message", message);
}

/* Times on CLOCK_BOOTTIME. */
struct release_times {
    uint64_t deadline_ns; /* the lock's deadline before the release set it to 0 */
    uint64_t until_ns;    /* when to stop retrying */
};

/* Sends the release until the service decides it, `times.until_ns` has passed, or the caller gives up. It makes a
 * series of calls instead of one long call. Each call starts its backoff afresh, so the delays between attempts stay
 * short however long the outage is. */
static enum baton_status send_until(const struct baton_lock *lock, const char *path, const struct baton_ending *ending,
                                    struct release_times times, struct baton_result *result)
{
    struct baton *client = lock->client;
    enum baton_status status = BATON_UNAVAILABLE;
    for (uint64_t ready_ns = 0;;) {
        if (deadline_now_ns() >= ready_ns) {
            struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true, .is_for_held_lock = true};
            status = baton_call(client, &call, NULL, result);
            /* Ignore a Retry-After that ends after the lock's deadline: the lock would expire meanwhile, and another
             * host could repeat the job. */
            uint64_t left_ms = deadline_left_ms(times.deadline_ns, deadline_now_ns());
            bool outlasts_lock = left_ms > 0 && result->remaining_ms >= left_ms;
            ready_ns = outlasts_lock ? 0 : deadline_now_ns() + result->remaining_ms * NS_PER_MS;
        }
        uint64_t now_ns = deadline_now_ns();
        if (status != BATON_UNAVAILABLE || now_ns >= times.until_ns ||
            (ending->gives_up != NULL && ending->gives_up(ending->context))) {
            return status;
        }
        client_sleep_until(client, now_ns + ROUND_DELAY_MS * NS_PER_MS);
        if (atomic_load(&client->stopping)) {
            return status;
        }
    }
}

/* Sends the release with its details. The outcome matters more than the details, so if they are rejected, as by a proxy
 * that limits the length of URLs, the outcome is sent alone. */
static enum baton_status send_ending(const struct baton_lock *lock, const struct baton_ending *ending,
                                     struct release_times times, struct baton_result *result)
{
    char path[PATH_BYTES];
    char plain_path[PATH_BYTES];
    write_path(path, lock, ending);
    write_path(plain_path, lock, &(struct baton_ending){.outcome = ending->outcome});
    enum baton_status status = send_until(lock, path, ending, times, result);
    bool is_refused_form = status == BATON_REFUSED && (result->http_status == 400 || result->http_status == 414);
    return is_refused_form && strcmp(path, plain_path) != 0 ? send_until(lock, plain_path, ending, times, result)
                                                            : status;
}

static enum baton_status release(struct baton_lock *lock, const struct baton_ending *ending, bool persists,
                                 struct baton_result *result)
{
    struct baton_result own;
    if (lock == NULL || client_check(lock->client, result) != BATON_OK) {
        return BATON_INVALID;
    }
    keeper_close(lock->keeper); /* so that no renewal follows the release */
    lock->keeper = NULL;
    uint64_t overtime_ms = ending->overtime_ms < UINT32_MAX ? ending->overtime_ms : UINT32_MAX;
    uint64_t span_ms = persists ? baton_lock_left_ms(lock) + lock->grace_ms + overtime_ms : 0;
    /* Set the deadline to 0 before the release is sent. Forked children must see that the lock has ended by the time
     * the service frees it, because another host may then start at once. */
    struct release_times times = {.deadline_ns = atomic_exchange(lock->deadline_ns, 0),
                                  .until_ns = deadline_now_ns() + span_ms * NS_PER_MS};
    enum baton_status status = send_ending(lock, ending, times, result != NULL ? result : &own);
    baton_forget(lock);
    return status;
}

enum baton_status baton_release(struct baton_lock *lock, enum baton_outcome outcome, struct baton_result *result)
{
    return release(lock, &(struct baton_ending){.outcome = outcome}, false, result);
}

enum baton_status baton_report(struct baton_lock *lock, const struct baton_ending *ending, struct baton_result *result)
{
    return release(lock, ending, true, result);
}
