/* Sends the agent's acquire requests in the background (link.h). The *batch thread* sends most of them, several in one
 * HTTP request. A waiter has a thread of its own. */
#include "agent/link.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "lib/client.h"
#include "lib/deadline.h"

enum {
    HURRY_MS = 1000,
    RETURN_MS = 5000,  /* timeout of one try to return a grant; a stopping agent waits for it */
    SINGLY_MS = 60000, /* after a proxy has refused the batch route, requests are sent one by one for this long */
    WAITER_STACK_BYTES = 1 << 20,
};

/* A FIFO queue of requests. */
struct queue {
    struct link_request *first;
    struct link_request *last;
    size_t count;
};

struct link {
    pthread_t thread;
    int wake;                    /* eventfd that makes the batch thread look at the shared fields below */
    int news;                    /* eventfd that is readable while `done` is not empty */
    _Atomic uint64_t give_up_ms; /* when to cancel the batch in flight, on CLOCK_BOOTTIME; 0: no deadline */
    atomic_bool is_stopping;

    pthread_mutex_t mutex; /* guards the fields from here to `is_closing` */
    struct queue queued;
    struct queue done;
    size_t room; /* see `link_flush` */
    struct baton *next_client;
    bool is_reconfigured;
    bool is_closing;

    /* Used only by the loop's thread. */
    struct queue unflushed;
    bool is_waiting_suspended;
    struct baton *template;      /* copied to make each waiter's client; NULL if no client could be opened */
    struct baton_result failure; /* the result of every request while `template` is NULL */

    /* Used only by the batch thread. */
    struct baton *client;
    uint64_t singly_until_ms;
};

/* Whether a waiter may use `fd`. Waiters may use only the lowest quarter of the descriptor range. The rest is kept for
 * starting processes. */
static bool is_spare_descriptor(int fd)
{
    struct rlimit files;
    return fd >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0 && (rlim_t)fd < files.rlim_cur / 4;
}

/* ---- queues ---- */

static void queue_push(struct queue *queue, struct link_request *request)
{
    request->next = nullptr;
    *(queue->first != nullptr ? &queue->last->next : &queue->first) = request;
    queue->last = request;
    queue->count++;
}

static struct link_request *queue_pop(struct queue *queue)
{
    struct link_request *request = queue->first;
    queue->first = request != nullptr ? request->next : nullptr;
    queue->count -= request != nullptr;
    return request;
}

static void queue_move(struct queue *from, struct queue *to)
{
    for (struct link_request *request; (request = queue_pop(from)) != nullptr;) {
        queue_push(to, request);
    }
}

/* Returns false if `request` is not in the queue. */
static bool queue_remove(struct queue *queue, const struct link_request *request)
{
    struct link_request *before = nullptr;
    struct link_request **at = &queue->first;
    for (; *at != nullptr && *at != request; at = &before->next) {
        before = *at;
    }
    if (*at == nullptr) {
        return false;
    }
    *at = request->next;
    queue->last = queue->last == request ? before : queue->last;
    queue->count--;
    return true;
}

/* Moves the requests to `done`, and wakes the loop so that it takes them. */
static void finish_all(struct link *link, struct queue *requests)
{
    (void)pthread_mutex_lock(&link->mutex);
    if (requests->first != nullptr) {
        (void)eventfd_write(link->news, 1);
    }
    queue_move(requests, &link->done);
    (void)pthread_mutex_unlock(&link->mutex);
}

static void finish(struct link *link, struct link_request *request)
{
    struct queue one = {0};
    queue_push(&one, request);
    finish_all(link, &one);
}

/* ---- the batch thread ---- */

static bool is_batch_cancelled(void *context)
{
    struct link *link = context;
    eventfd_t count;
    (void)eventfd_read(link->wake, &count);
    uint64_t give_up_ms = atomic_load(&link->give_up_ms);
    return give_up_ms != 0 && clock_boot_ms() >= give_up_ms;
}

/* Whether the batch route itself was refused, as by a proxy that forwards only the paths it knows. */
static bool is_route_refused(const struct acquire_reply *reply)
{
    int status = reply->result.http_status;
    return reply->response == nullptr && status / 100 == 4 &&
           (status == 404 || reply->result.status == BATON_UNAVAILABLE);
}

static bool is_outage(const struct acquire_reply *reply)
{
    return reply->response == nullptr && reply->result.status == BATON_UNAVAILABLE;
}

static bool is_in_time(const struct link_request *request)
{
    return deadline_now_ns() < request->item.repeat_until_ns;
}

/* Sends the batch as one HTTP request, and sets `has_reply` in its requests. If the route is refused, the caller must
 * send them one by one instead. */
static void send_together(struct link *link, const struct queue *batch)
{
    struct acquire_item *items[ACQUIRE_BATCH_MAX];
    size_t count = 0;
    for (struct link_request *request = batch->first; request != nullptr; request = request->next) {
        items[count++] = &request->item;
    }
    acquire_batch_send(link->client, items, count);
    bool is_served = !is_route_refused(&batch->first->item.reply);
    for (struct link_request *request = batch->first; request != nullptr; request = request->next) {
        request->has_reply = is_served;
    }
    link->singly_until_ms = is_served ? 0 : clock_boot_ms() + SINGLY_MS;
}

/* Sends the batch, as one HTTP request if possible and otherwise one by one. Stops at the first reply that shows an
 * outage, and returns that reply, or NULL if there was none. */
static const struct acquire_reply *send_batch(struct link *link, const struct queue *batch)
{
    baton_call_cancel_when(link->client, link->wake, is_batch_cancelled, link);
    if (clock_boot_ms() >= link->singly_until_ms) {
        send_together(link, batch);
    }
    for (struct link_request *request = batch->first; request != nullptr; request = request->next) {
        if (!request->has_reply && is_in_time(request)) {
            json_decref(request->item.reply.response);
            request->item.reply = (struct acquire_reply){0};
            request->has_reply = true;
            acquire_item_send(link->client, &request->item);
        }
        if (request->has_reply && is_outage(&request->item.reply)) {
            return &request->item.reply;
        }
    }
    return nullptr;
}

/* Called when a request has found the service unavailable. Copies that reply, `outage`, to the batch's unanswered
 * requests and to all queued requests, since each would take a whole timeout to get the same result. The exception is a
 * call that `link_hurry` has cut short, which is no real outage: the batch's unanswered requests then finish without a
 * reply, and the queue is left alone. */
static void share_outage(struct link *link, struct queue *batch, const struct acquire_reply *outage)
{
    bool is_real = !atomic_load(&link->client->stopping);
    (void)pthread_mutex_lock(&link->mutex);
    if (is_real) {
        queue_move(&link->queued, batch);
    }
    (void)pthread_mutex_unlock(&link->mutex);
    for (struct link_request *request = batch->first; request != nullptr; request = request->next) {
        if (!request->has_reply || is_outage(&request->item.reply)) {
            json_decref(request->item.reply.response);
            request->item.reply = *outage;
            request->has_reply = is_real;
        }
    }
}

/* Switches to a new client if the loop has configured one, and moves queued requests into `batch`. Requests whose
 * deadline has passed finish without a reply. Returns false if the thread must exit. */
static bool take_over(struct link *link, struct queue *batch)
{
    eventfd_t count;
    struct queue late = {0};
    (void)pthread_mutex_lock(&link->mutex);
    (void)eventfd_read(link->wake, &count);
    if (link->is_reconfigured) {
        baton_close(link->client);
        link->client = link->next_client;
        link->next_client = nullptr;
        link->is_reconfigured = false;
        link->singly_until_ms = 0;
    }
    while (link->queued.first != nullptr && batch->count < ACQUIRE_BATCH_MAX &&
           batch->count + link->done.count < link->room) {
        struct link_request *request = queue_pop(&link->queued);
        queue_push(is_in_time(request) ? batch : &late, request);
    }
    atomic_store(&link->give_up_ms, 0);
    bool goes_on = !link->is_closing;
    (void)pthread_mutex_unlock(&link->mutex);
    finish_all(link, &late);
    return goes_on;
}

static void *link_run(void *context)
{
    struct link *link = context;
    for (struct queue batch = {0}; take_over(link, &batch);) {
        if (batch.first == nullptr) {
            (void)poll(&(struct pollfd){.fd = link->wake, .events = POLLIN}, 1, -1);
            continue;
        }
        const struct acquire_reply *outage = send_batch(link, &batch);
        if (outage != nullptr) {
            share_outage(link, &batch, outage);
        }
        finish_all(link, &batch);
    }
    baton_close(link->client);
    return nullptr;
}

/* ---- waiters ---- */

static bool is_waiter_cancelled(void *context)
{
    const struct link_request *request = context;
    eventfd_t count;
    return eventfd_read(request->cancel, &count) == 0;
}

static bool ignore_cancellation(void *context)
{
    (void)is_waiter_cancelled(context);
    return false;
}

/* Repeats the request of a waiter that was cancelled because the agent is stopping. The service may have granted the
 * lock just as the connection was closed, and a repeat with the same idempotency key finds that grant. The repeat has a
 * `wait_ms` of 1, so that it does not overtake other waiters, and leaves out `stage`, which may be outdated. */
static void fetch_lost_grant(struct link_request *request)
{
    request->waiter->timeout_ms = HURRY_MS;
    request->item.wait_ms = 1;
    (void)json_object_del(request->item.body, "stage");
    baton_call_cancel_when(request->waiter, request->cancel, ignore_cancellation, request);
    acquire_item_send(request->waiter, &request->item);
}

static void *waiter_run(void *context)
{
    struct link_request *request = context;
    baton_call_cancel_when(request->waiter, request->cancel, is_waiter_cancelled, request);
    acquire_item_send(request->waiter, &request->item);
    if (atomic_load(&request->link->is_stopping) && is_outage(&request->item.reply)) {
        fetch_lost_grant(request);
    }
    request->has_reply = true;
    finish(request->link, request);
    return nullptr;
}

/* Releases an unused grant. `reason=returned` keeps the service from recording a failed start. */
static enum baton_status return_grant(const struct link_request *request)
{
    char path[BATON_NAME_MAX + 96];
    struct baton_call call = {.method = "DELETE", .path = path, .timeout_ms = RETURN_MS, .may_repeat = true};
    (void)snprintf(path, sizeof path, "/locks/%s?token=%" PRIu64 "&outcome=abandoned&reason=returned",
                   request->item.schedule, request->token);
    return baton_call(request->waiter, &call, nullptr, nullptr);
}

static void *returner_run(void *context)
{
    struct link_request *request = context;
    struct pollfd cancel = {.fd = request->cancel, .events = POLLIN};
    while (return_grant(request) == BATON_UNAVAILABLE && is_in_time(request) && poll(&cancel, 1, HURRY_MS) == 0) {
    }
    finish(request->link, request);
    return nullptr;
}

static void waiter_free(struct link_request *request)
{
    baton_close(request->waiter);
    request->waiter = nullptr;
    if (request->cancel >= 0) {
        (void)close(request->cancel);
    }
}

/* Starts a thread for the request, which runs `run`. Takes ownership of `client`. Returns false if `client` is NULL, or
 * no descriptor or thread is available. */
static bool waiter_start(struct link *link, struct link_request *request, struct baton *client, void *(*run)(void *))
{
    pthread_attr_t attributes;
    request->link = link;
    request->waiter = client;
    request->cancel = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool has_descriptor = request->item.wait_ms > 0 ? is_spare_descriptor(request->cancel) : request->cancel >= 0;
    bool is_started = client != nullptr && has_descriptor && pthread_attr_init(&attributes) == 0;
    if (is_started) {
        (void)pthread_attr_setstacksize(&attributes, WAITER_STACK_BYTES);
        is_started = pthread_create(&request->thread, &attributes, run, request) == 0;
        (void)pthread_attr_destroy(&attributes);
    }
    if (!is_started) {
        waiter_free(request);
    }
    return is_started;
}

/* ---- functions for the loop's thread ---- */

static void link_free(struct link *link)
{
    baton_close(link->template);
    baton_close(link->next_client);
    (void)close(link->wake);
    (void)close(link->news);
    free(link);
}

struct link *link_open(void)
{
    struct link *link = calloc(1, sizeof *link);
    if (link == nullptr) {
        return nullptr;
    }
    link->mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    link->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    link->news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool is_ready = link->wake >= 0 && link->news >= 0;
    int error = is_ready ? pthread_create(&link->thread, nullptr, link_run, link) : errno;
    if (error == 0) {
        return link;
    }
    link_free(link);
    errno = error;
    return nullptr;
}

void link_close(struct link *link)
{
    if (link == nullptr) {
        return;
    }
    (void)pthread_mutex_lock(&link->mutex);
    link->is_closing = true;
    (void)pthread_mutex_unlock(&link->mutex);
    (void)eventfd_write(link->wake, 1);
    (void)pthread_join(link->thread, nullptr);
    link_free(link);
}

/* Cancels the batch in flight unless it finishes within HURRY_MS. */
static void link_hurry(struct link *link)
{
    uint64_t none = 0;
    (void)atomic_compare_exchange_strong(&link->give_up_ms, &none, clock_boot_ms() + HURRY_MS);
    (void)eventfd_write(link->wake, 1);
}

void link_stop(struct link *link)
{
    atomic_store(&link->is_stopping, true);
    link_hurry(link);
}

void link_configure(struct link *link, struct baton *client, const struct baton_result *failure)
{
    baton_close(link->template);
    link->template = client != nullptr ? client_copy(client) : nullptr;
    link->failure =
        client == nullptr ? *failure : (struct baton_result){.status = BATON_UNAVAILABLE, .text = "out of memory"};
    (void)pthread_mutex_lock(&link->mutex);
    baton_close(link->next_client);
    link->next_client = client;
    link->is_reconfigured = true;
    queue_move(&link->queued, &link->unflushed);
    link_hurry(link);
    (void)pthread_mutex_unlock(&link->mutex);
    finish_all(link, &link->unflushed);
}

void link_ask(struct link *link, struct link_request *request)
{
    request->has_reply = link->template == nullptr;
    if (request->has_reply) {
        request->item.reply.result = link->failure;
        finish(link, request);
    } else if (request->item.wait_ms == 0 || link->is_waiting_suspended ||
               !waiter_start(link, request, client_copy(link->template), waiter_run)) {
        request->item.wait_ms = 0;
        (void)json_object_del(request->item.body, "standby");
        queue_push(&link->unflushed, request);
    }
}

void link_return(struct link *link, struct link_request *request, struct baton *client, uint64_t token)
{
    request->token = token;
    request->item.wait_ms = 0;
    request->item.reply = (struct acquire_reply){0};
    if (!waiter_start(link, request, client, returner_run)) {
        finish(link, request);
    }
}

void link_suspend_waiting(struct link *link, bool is_suspended)
{
    link->is_waiting_suspended = is_suspended;
}

void link_flush(struct link *link, size_t room)
{
    (void)pthread_mutex_lock(&link->mutex);
    queue_move(&link->unflushed, &link->queued);
    link->room = room;
    if (link->queued.first != nullptr) {
        (void)eventfd_write(link->wake, 1);
    }
    (void)pthread_mutex_unlock(&link->mutex);
}

void link_cancel(struct link *link, struct link_request *request)
{
    if (request->waiter != nullptr) {
        (void)eventfd_write(request->cancel, 1);
        return;
    }
    (void)pthread_mutex_lock(&link->mutex);
    bool is_removed = queue_remove(&link->unflushed, request) || queue_remove(&link->queued, request);
    (void)pthread_mutex_unlock(&link->mutex);
    if (is_removed) {
        finish(link, request);
    }
}

int link_fd(const struct link *link)
{
    return link->news;
}

struct link_request *link_take(struct link *link)
{
    eventfd_t count;
    (void)pthread_mutex_lock(&link->mutex);
    struct link_request *request = queue_pop(&link->done);
    if (link->done.first == nullptr) {
        (void)eventfd_read(link->news, &count);
    }
    link->room -= request != nullptr && link->room > 0;
    (void)pthread_mutex_unlock(&link->mutex);
    if (request != nullptr && request->waiter != nullptr) {
        (void)pthread_join(request->thread, nullptr);
        waiter_free(request);
    }
    return request;
}
