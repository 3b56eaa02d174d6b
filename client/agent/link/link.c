#include "agent/link/link.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "agent/link/relays.h"
#include "lib/deadline.h"

enum {
    HURRY_MS = 1000,
    PING_MS = 40000, /* and up to a third more. Nodes close a connection that is idle for 120 s, proxies after 60 s */
    UNSUPPORTED_MS = 60000, /* an upgrade of the service is noticed after so long */
    BACKLOG_MOST = 64,      /* responses that the loop hasn't taken. More grants would only lapse behind them */
    WAITER_STACK_BYTES = 1 << 20,
};

/* FIFO. */
struct queue {
    struct link_request *first;
    struct link_request *last;
    size_t count;
};

struct link {
    pthread_t thread;
    int wake;                    /* eventfd: the thread is to look at what follows */
    int news;                    /* eventfd: `done` is not empty */
    _Atomic uint64_t give_up_ms; /* the end of the batch that is under way; 0: none was set */

    pthread_mutex_t mutex; /* guards this group */
    struct queue queued;
    struct queue done;
    struct relay_socket *new_sockets;
    struct baton *next_client;
    bool is_reconfigured;
    bool is_backlog_seen; /* the thread waits for `done` to empty */
    bool is_closing;

    /* the loop's */
    struct queue unflushed;
    struct baton *template; /* for the clients of waiters; NULL: there is no client */

    /* the thread's */
    struct baton *client;
    struct relays relays;
    uint64_t ping_ms;
    uint64_t unsupported_until_ms;
};

static uint64_t now_ms(void)
{
    return deadline_now_ns() / NS_PER_MS;
}

/* Waiters and relays may use only the lowest quarter of the descriptors. The rest is kept for starting processes. */
static bool is_spare_descriptor(int fd)
{
    struct rlimit files;
    return fd >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0 && (rlim_t)fd < files.rlim_cur / 4;
}

/* ---- queues ---- */

static void queue_push(struct queue *queue, struct link_request *request)
{
    request->next = NULL;
    *(queue->first != NULL ? &queue->last->next : &queue->first) = request;
    queue->last = request;
    queue->count++;
}

static struct link_request *queue_pop(struct queue *queue)
{
    struct link_request *request = queue->first;
    queue->first = request != NULL ? request->next : NULL;
    queue->count -= request != NULL;
    return request;
}

static void queue_move(struct queue *from, struct queue *to)
{
    for (struct link_request *request; (request = queue_pop(from)) != NULL;) {
        queue_push(to, request);
    }
}

/* False: it isn't there. */
static bool queue_remove(struct queue *queue, const struct link_request *request)
{
    struct link_request *before = NULL;
    struct link_request **at = &queue->first;
    for (; *at != NULL && *at != request; at = &before->next) {
        before = *at;
    }
    if (*at == NULL) {
        return false;
    }
    *at = request->next;
    queue->last = queue->last == request ? before : queue->last;
    queue->count--;
    return true;
}

/* Gives them back to the loop. */
static void finish_all(struct link *link, struct queue *requests, enum link_end end)
{
    for (struct link_request *request = requests->first; request != NULL; request = request->next) {
        request->end = end;
        request->ended_ns = deadline_now_ns();
    }
    (void)pthread_mutex_lock(&link->mutex);
    queue_move(requests, &link->done);
    (void)eventfd_write(link->news, 1);
    (void)pthread_mutex_unlock(&link->mutex);
}

static void finish(struct link *link, struct link_request *request, enum link_end end)
{
    struct queue one = {0};
    queue_push(&one, request);
    finish_all(link, &one, end);
}

/* ---- the thread ---- */

static void plan_ping(struct link *link)
{
    link->ping_ms = now_ms() + PING_MS + random_below(PING_MS / 3);
}

static bool is_batch_cancelled(void *context)
{
    struct link *link = context;
    eventfd_t count;
    (void)eventfd_read(link->wake, &count);
    uint64_t give_up_ms = atomic_load(&link->give_up_ms);
    return give_up_ms != 0 && now_ms() >= give_up_ms;
}

/* By 0.3.0, or by a proxy that passes on only the paths that it knows. */
static bool is_route_refused(const struct acquire_reply *reply)
{
    int status = reply->result.http_status;
    return reply->response == NULL && status / 100 == 4 && (status == 404 || reply->result.status == BATON_UNAVAILABLE);
}

static enum link_end send_batch(struct link *link, const struct queue *batch)
{
    struct acquire_item *items[ACQUIRE_BATCH_MAX];
    size_t count = 0;
    if (link->client == NULL || now_ms() < link->unsupported_until_ms) {
        return LINK_UNSUPPORTED;
    }
    for (struct link_request *request = batch->first; request != NULL; request = request->next) {
        items[count++] = &request->item;
    }
    baton_call_cancel_when(link->client, link->wake, is_batch_cancelled, link);
    acquire_batch_send(link->client, items, count);
    baton_call_cancel_when(link->client, link->wake, NULL, NULL);
    plan_ping(link);
    if (is_route_refused(&batch->first->item.reply)) {
        link->unsupported_until_ms = now_ms() + UNSUPPORTED_MS;
        return LINK_UNSUPPORTED;
    }
    return LINK_SENT;
}

/* The first ping is due at once, so that the first firing finds a connection. */
static void replace_client(struct link *link, struct baton *client)
{
    relays_reset(&link->relays, link->client);
    baton_close(link->client);
    link->client = client;
    link->ping_ms = link->unsupported_until_ms = 0;
    if (client != NULL) {
        client_keep_connections(client, RELAYS_CONNECTIONS_MAX);
        baton_call_cancel_when(client, link->wake, NULL, NULL);
    }
}

/* Adopts what the loop has handed over. False: the thread is to end. */
static bool take_over(struct link *link, struct queue *batch)
{
    eventfd_t count;
    (void)pthread_mutex_lock(&link->mutex);
    (void)eventfd_read(link->wake, &count);
    if (link->is_reconfigured) {
        replace_client(link, link->next_client);
        link->next_client = NULL;
        link->is_reconfigured = false;
    }
    relays_add(&link->relays, link->new_sockets);
    link->new_sockets = NULL;
    for (int i = 0; i < ACQUIRE_BATCH_MAX && link->queued.first != NULL && link->done.count < BACKLOG_MOST; i++) {
        queue_push(batch, queue_pop(&link->queued));
    }
    link->relays.is_launching = link->is_backlog_seen = link->done.first != NULL;
    atomic_store(&link->give_up_ms, 0);
    bool goes_on = !link->is_closing;
    (void)pthread_mutex_unlock(&link->mutex);
    return goes_on;
}

static void relay_and_wait(struct link *link)
{
    struct baton *client = link->client;
    if (client == NULL) {
        relays_reset(&link->relays, NULL);
        (void)poll(&(struct pollfd){.fd = link->wake, .events = POLLIN}, 1, -1);
        return;
    }
    if (now_ms() >= link->ping_ms) {
        relays_ping(&link->relays, client);
        plan_ping(link);
    }
    uint64_t timeout_ms = relays_work(&link->relays, client, now_ms());
    client->wake_fds[1] = (struct curl_waitfd){.fd = link->relays.events, .events = CURL_WAIT_POLLIN};
    client->n_wake_fds = 2;
    client_turn(client, timeout_ms);
}

/* On a slow service the next batch is always ready, and would keep confirmations and renewals waiting. */
static void relay_between_batches(struct link *link)
{
    if (link->client != NULL) {
        (void)relays_work(&link->relays, link->client, now_ms());
    }
}

static void *link_run(void *context)
{
    struct link *link = context;
    for (struct queue batch = {0}; take_over(link, &batch);) {
        if (batch.first != NULL) {
            finish_all(link, &batch, send_batch(link, &batch));
            relay_between_batches(link);
        } else {
            relay_and_wait(link);
        }
    }
    replace_client(link, NULL);
    return NULL;
}

/* ---- waiters ---- */

static bool is_waiter_cancelled(void *context)
{
    const struct link_request *request = context;
    eventfd_t count;
    return eventfd_read(request->cancel, &count) == 0;
}

static void *waiter_run(void *context)
{
    struct link_request *request = context;
    baton_call_cancel_when(request->waiter, request->cancel, is_waiter_cancelled, request);
    acquire_item_send(request->waiter, &request->item);
    finish(request->link, request, LINK_SENT);
    return NULL;
}

static void waiter_free(struct link_request *request)
{
    baton_close(request->waiter);
    request->waiter = NULL;
    if (request->cancel >= 0) {
        (void)close(request->cancel);
    }
}

static bool waiter_start(struct link *link, struct link_request *request)
{
    pthread_attr_t attributes;
    if (link->template == NULL || pthread_attr_init(&attributes) != 0) {
        return false;
    }
    (void)pthread_attr_setstacksize(&attributes, WAITER_STACK_BYTES);
    request->link = link;
    request->waiter = client_copy(link->template);
    request->cancel = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool is_started = request->waiter != NULL && is_spare_descriptor(request->cancel) &&
                      pthread_create(&request->thread, &attributes, waiter_run, request) == 0;
    (void)pthread_attr_destroy(&attributes);
    if (!is_started) {
        waiter_free(request);
    }
    return is_started;
}

/* ---- the loop's side ---- */

static void link_free(struct link *link)
{
    baton_close(link->template);
    baton_close(link->next_client);
    relays_free_sockets(link->new_sockets);
    (void)close(link->relays.events);
    (void)close(link->wake);
    (void)close(link->news);
    free(link);
}

struct link *link_open(void)
{
    struct link *link = calloc(1, sizeof *link);
    if (link == NULL) {
        return NULL;
    }
    link->mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    link->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    link->news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    bool is_ready = relays_open(&link->relays) && link->wake >= 0 && link->news >= 0;
    int error = is_ready ? pthread_create(&link->thread, NULL, link_run, link) : errno;
    if (error == 0) {
        return link;
    }
    link_free(link);
    errno = error;
    return NULL;
}

void link_close(struct link *link)
{
    if (link == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&link->mutex);
    link->is_closing = true;
    (void)pthread_mutex_unlock(&link->mutex);
    (void)eventfd_write(link->wake, 1);
    (void)pthread_join(link->thread, NULL);
    link_free(link);
}

void link_hurry(struct link *link)
{
    uint64_t none = 0;
    (void)atomic_compare_exchange_strong(&link->give_up_ms, &none, now_ms() + HURRY_MS);
    (void)eventfd_write(link->wake, 1);
}

void link_configure(struct link *link, struct baton *client)
{
    baton_close(link->template);
    link->template = client != NULL ? client_copy(client) : NULL;
    (void)pthread_mutex_lock(&link->mutex);
    baton_close(link->next_client);
    link->next_client = client;
    link->is_reconfigured = true;
    relays_free_sockets(link->new_sockets);
    link->new_sockets = NULL;
    queue_move(&link->queued, &link->unflushed);
    link_hurry(link);
    (void)pthread_mutex_unlock(&link->mutex);
    finish_all(link, &link->unflushed, LINK_UNSENT);
}

void link_ask(struct link *link, struct link_request *request)
{
    if (request->item.wait_ms == 0) {
        queue_push(&link->unflushed, request);
    } else if (!waiter_start(link, request)) {
        finish(link, request, LINK_UNSUPPORTED);
    }
}

void link_flush(struct link *link)
{
    if (link->unflushed.first != NULL) {
        (void)pthread_mutex_lock(&link->mutex);
        queue_move(&link->unflushed, &link->queued);
        (void)pthread_mutex_unlock(&link->mutex);
        (void)eventfd_write(link->wake, 1);
    }
}

void link_cancel(struct link *link, struct link_request *request)
{
    if (request->waiter != NULL) {
        (void)eventfd_write(request->cancel, 1);
        return;
    }
    (void)pthread_mutex_lock(&link->mutex);
    bool is_removed = queue_remove(&link->unflushed, request) || queue_remove(&link->queued, request);
    (void)pthread_mutex_unlock(&link->mutex);
    if (is_removed) {
        finish(link, request, LINK_UNSENT);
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
    if (link->done.first == NULL) {
        (void)eventfd_read(link->news, &count);
    }
    bool is_awaited = link->done.first == NULL ? link->is_backlog_seen : link->done.count == BACKLOG_MOST - 1;
    if (request != NULL && is_awaited) {
        (void)eventfd_write(link->wake, 1);
    }
    (void)pthread_mutex_unlock(&link->mutex);
    if (request != NULL && request->waiter != NULL) {
        (void)pthread_join(request->thread, NULL);
        waiter_free(request);
    }
    return request;
}

void link_relay(struct link *link, int socket, uint64_t release_due_ms)
{
    struct relay_socket *added = is_spare_descriptor(socket) ? malloc(sizeof *added) : NULL;
    if (added == NULL) {
        (void)close(socket);
        return;
    }
    (void)pthread_mutex_lock(&link->mutex);
    *added = (struct relay_socket){.next = link->new_sockets, .fd = socket, .release_due_ms = release_due_ms};
    link->new_sockets = added;
    (void)pthread_mutex_unlock(&link->mutex);
    (void)eventfd_write(link->wake, 1);
}
