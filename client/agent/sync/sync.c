/* The main loop of the sync thread, which makes the agent's background requests to the service (sync.h), and the
 * functions with which the agent's event loop ("the loop") passes work to that thread. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/sync/sync_private.h"
#include "lib/result.h"

/* ---- the sync thread ---- */

static void reconfigure(struct sync *sync, struct baton *client, json_t *timetables)
{
    feed_reset(sync);
    declarations_replace(sync, baton_holder(client), timetables);
    json_decref(sync->timetables);
    sync->timetables = timetables;
    sync->configured_ms = clock_boot_ms();
    client->wake_fds[0] = (struct curl_waitfd){.fd = sync->wake, .events = CURL_WAIT_POLLIN};
    client->wake_fds[1] = (struct curl_waitfd){.fd = heartbeat_fd(sync->heartbeat), .events = CURL_WAIT_POLLIN};
    client->n_wake_fds = 1;
    (void)pthread_mutex_lock(&sync->mutex);
    struct baton *old = sync->client;
    sync->client = client;
    atomic_store(&client->stopping, sync->is_closing || sync->next_client != nullptr);
    (void)pthread_mutex_unlock(&sync->mutex);
    baton_close(old);
}

/* Takes the configuration and the work that the loop has queued for this thread. Returns false if the thread must
 * end. */
static bool take_over(struct sync *sync)
{
    eventfd_t count;
    (void)pthread_mutex_lock(&sync->mutex);
    (void)eventfd_read(sync->wake, &count);
    struct baton *client = sync->next_client;
    json_t *timetables = sync->next_timetables;
    json_t *doubted = sync->next_doubted;
    json_t *missed = sync->next_missed;
    json_t *results = sync->next_results;
    bool is_closing = sync->is_closing;
    sync->listing = sync->next_listing;
    sync->next_client = nullptr;
    sync->next_timetables = sync->next_doubted = sync->next_missed = sync->next_results = nullptr;
    (void)pthread_mutex_unlock(&sync->mutex);
    if (client != nullptr) {
        reconfigure(sync, client, timetables);
    }
    if (doubted != nullptr && sync->client != nullptr) {
        declarations_doubt(sync);
        declarations_reconcile(sync, doubted);
    }
    json_decref(doubted);
    declarations_reread(sync, missed);
    json_decref(missed);
    if (results != nullptr) {
        (void)json_array_extend(sync->results, results);
        json_decref(results);
        atomic_store(&sync->may_have_orphans, true);
    }
    return !is_closing;
}

/* Does the work that is due, and returns the time at which more will be. */
static uint64_t work(struct sync *sync)
{
    uint64_t held_until_ms = presence_work(sync);
    uint64_t orphans_ms = orphans_work(sync);
    if (clock_boot_ms() < held_until_ms) {
        return MIN(orphans_ms, held_until_ms);
    }
    uint64_t declare_ms = declarations_work(sync);
    uint64_t feed_ms = feed_work(sync);
    /* An event in feed_work may require a new lookup of the schedule ids from older releases (legacy_lookup.c). */
    declare_ms = sync->declarations.needs_lookup ? sync->declarations.backoff_until_ms : declare_ms;
    return MIN(orphans_ms, MIN(declare_ms, feed_ms));
}

static void *sync_run(void *context)
{
    struct sync *sync = context;
    declarations_open(sync);
    while (take_over(sync)) {
        if (sync->client == nullptr) {
            (void)poll(&(struct pollfd){.fd = sync->wake, .events = POLLIN}, 1, -1);
            continue;
        }
        uint64_t work_ms = work(sync);
        uint64_t save_ms = declarations_retry_save(sync);
        uint64_t due_ms = MIN(work_ms, save_ms);
        uint64_t now_ms = clock_boot_ms();
        /* Watch the heartbeat's eventfd only during this idle wait. During a request nothing reads that descriptor, so
         * it would stay readable and end every poll at once. */
        sync->client->n_wake_fds = 2;
        client_turn(sync->client, due_ms > now_ms ? due_ms - now_ms : 0);
        sync->client->n_wake_fds = 1;
    }
    feed_reset(sync);
    declarations_close(sync);
    return nullptr;
}

/* ---- functions for the agent's loop ---- */

static void sync_free(struct sync *sync)
{
    heartbeat_close(sync->heartbeat);
    baton_close(sync->client);
    baton_close(sync->next_client);
    json_decref(sync->timetables);
    json_decref(sync->next_timetables);
    json_decref(sync->next_doubted);
    json_decref(sync->next_missed);
    (void)close(sync->wake);
    (void)close(sync->notices[1]);
    json_decref(sync->saved);
    json_decref(sync->former_jobs);
    json_decref(sync->orphans);
    json_decref(sync->turns);
    json_decref(sync->results);
    json_decref(sync->next_results);
    (void)close(sync->state_lock);
    free(sync->state_file);
    free(sync->records);
    free(sync);
}

/* Returns the malloc'd path of `name` in `directory`, or NULL if `directory` is NULL or memory runs out. */
static char *path_in(const char *directory, const char *name)
{
    char *path;
    return directory != nullptr && asprintf(&path, "%s/%s", directory, name) >= 0 ? path : nullptr;
}

struct sync *sync_open(const char *directory, const struct state_owner *owner)
{
    struct sync *sync = malloc(sizeof *sync);
    if (sync == nullptr) {
        return nullptr;
    }
    *sync = (struct sync){.wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                          .notices = {-1, -1},
                          .state_lock = -1,
                          .records = path_in(directory, SYNC_RECORDS),
                          .machine_hash = orphans_hash_machine(),
                          .mutex = PTHREAD_MUTEX_INITIALIZER};
    json_object_seed(0); /* seed jansson's hash function before a second thread creates objects */
    sync->results = json_array();
    sync->turns = json_object();
    sync->former_jobs = json_array();
    sync->state_file = directory != nullptr ? state_file_claim(directory, owner, &sync->state_lock) : nullptr;
    sync->saved = sync->state_file != nullptr ? json_load_file(sync->state_file, 0, nullptr) : nullptr;
    atomic_init(&sync->may_have_orphans, true);
    bool is_ready = sync->wake >= 0 && pipe2(sync->notices, O_CLOEXEC) == 0 &&
                    fcntl(sync->notices[0], F_SETFL, O_NONBLOCK) == 0 &&
                    (sync->heartbeat = heartbeat_open(sync->saved == nullptr)) != nullptr;
    int error = is_ready ? pthread_create(&sync->thread, nullptr, sync_run, sync) : errno;
    if (error == 0) {
        return sync;
    }
    (void)close(sync->notices[0]);
    sync_free(sync);
    errno = error;
    return nullptr;
}

/* Wakes the sync thread, and cancels its request in progress. The caller holds the mutex. */
static void interrupt(struct sync *sync)
{
    if (sync->client != nullptr) {
        atomic_store(&sync->client->stopping, true);
    }
    (void)eventfd_write(sync->wake, 1);
}

bool sync_configure(struct sync *sync, struct baton *client, json_t *timetables, json_t *heartbeat)
{
    struct baton *second = timetables != nullptr && heartbeat != nullptr ? client_copy(client) : nullptr;
    if (second == nullptr) {
        baton_close(client);
        json_decref(timetables);
        json_decref(heartbeat);
        return false;
    }
    struct listing listing = {.is_complete =
                                  json_array_size(json_object_get(heartbeat, "jobs")) == json_object_size(timetables),
                              .has_rejected_file = result_has_string(heartbeat, "rejected_kind", "file")};
    result_clean(listing.agent, sizeof listing.agent, result_string(heartbeat, "agent"));
    heartbeat_configure(sync->heartbeat, second, heartbeat);
    (void)pthread_mutex_lock(&sync->mutex);
    baton_close(sync->next_client);
    json_decref(sync->next_timetables);
    sync->next_client = client;
    sync->next_timetables = timetables;
    sync->next_listing = listing;
    interrupt(sync);
    (void)pthread_mutex_unlock(&sync->mutex);
    return true;
}

void sync_amend_heartbeat(struct sync *sync, json_t *fields)
{
    heartbeat_amend(sync->heartbeat, fields);
}

/* Appends `item` to one of the arrays that the loop hands to the sync thread, which takes ownership of it. */
static void queue(struct sync *sync, json_t **array, json_t *item)
{
    (void)pthread_mutex_lock(&sync->mutex);
    *array = *array != nullptr ? *array : json_array();
    (void)json_array_append_new(*array, item);
    (void)pthread_mutex_unlock(&sync->mutex);
    (void)eventfd_write(sync->wake, 1);
}

void sync_reconcile(struct sync *sync, const char *schedule)
{
    queue(sync, &sync->next_doubted, json_string(schedule));
}

void sync_reread(struct sync *sync, const char *schedule)
{
    queue(sync, &sync->next_missed, json_string(schedule));
}

void sync_close(struct sync *sync)
{
    if (sync == nullptr) {
        return;
    }
    (void)close(sync->notices[0]);
    (void)pthread_mutex_lock(&sync->mutex);
    sync->is_closing = true;
    interrupt(sync);
    (void)pthread_mutex_unlock(&sync->mutex);
    (void)pthread_join(sync->thread, nullptr);
    sync_free(sync);
}

void sync_find_orphans(struct sync *sync)
{
    atomic_store(&sync->may_have_orphans, true);
    (void)eventfd_write(sync->wake, 1);
}

void sync_report_success(struct sync *sync, const char *schedule, const char *holder, uint64_t token, int exit_code)
{
    queue(sync, &sync->next_results, json_pack("[s, s, I, i]", schedule, holder, (json_int_t)token, exit_code));
}

void sync_report_failed_start(struct sync *sync, const char *schedule, const char *holder, uint64_t token,
                              const char *message)
{
    queue(sync, &sync->next_results, json_pack("[s, s, I, s]", schedule, holder, (json_int_t)token, message));
}

json_t *sync_take_turn(struct sync *sync, const char *record)
{
    (void)pthread_mutex_lock(&sync->mutex);
    json_t *turn = json_incref(json_object_get(sync->turns, record));
    (void)json_object_del(sync->turns, record);
    (void)pthread_mutex_unlock(&sync->mutex);
    return turn;
}

const char *sync_records(const struct sync *sync)
{
    return sync->records;
}

int sync_fd(const struct sync *sync)
{
    return sync->notices[0];
}

bool sync_read(struct sync *sync, struct sync_notice *notice)
{
    return read(sync->notices[0], notice, sizeof *notice) == (ssize_t)sizeof *notice;
}
