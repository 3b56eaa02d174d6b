#include "agent/link/relays.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "agent/link/renewals.h"

enum {
    WIDEN_MS = 50, /* the number of connections doubles each time that a backlog has lasted so long */
    BATCH_MAX = 250,
    RELEASE_SLACK_MS = 1500, /* a release with less time than this is not held back */
};

/* How long a call may wait for the agent's launches. Well within its caller's patience (lib/relay.c). */
static const uint64_t hold_ms[RELAY_KINDS] = {[RELAY_RENEWAL] = 20, [RELAY_RELEASE] = 1000};

/* ---- sockets ---- */

bool relays_open(struct relays *relays)
{
    relays->events = epoll_create1(EPOLL_CLOEXEC);
    relays->width = 1;
    return relays->events >= 0;
}

/* Its process then connects itself. */
static void socket_close(struct relays *relays, struct relay_socket *socket)
{
    *socket->link = socket->next;
    if (socket->next != NULL) {
        socket->next->link = socket->link;
    }
    json_decref(socket->request);
    (void)epoll_ctl(relays->events, EPOLL_CTL_DEL, socket->fd, NULL); /* a forked process may still have a copy */
    (void)close(socket->fd);
    free(socket);
}

static void socket_watch(struct relays *relays, struct relay_socket *socket, int operation)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLONESHOT, .data.ptr = socket};
    if (epoll_ctl(relays->events, operation, socket->fd, &event) != 0) {
        socket_close(relays, socket);
    }
}

void relays_add(struct relays *relays, struct relay_socket *sockets)
{
    for (struct relay_socket *socket = sockets, *next; socket != NULL; socket = next) {
        next = socket->next;
        socket->next = relays->sockets;
        socket->link = &relays->sockets;
        if (socket->next != NULL) {
            socket->next->link = &socket->next;
        }
        relays->sockets = socket;
        socket_watch(relays, socket, EPOLL_CTL_ADD);
    }
}

void relays_free_sockets(struct relay_socket *sockets)
{
    for (struct relay_socket *socket = sockets, *next; socket != NULL; socket = next) {
        next = socket->next;
        (void)close(socket->fd);
        free(socket);
    }
}

/* Takes over `response`. */
static void socket_respond(struct relays *relays, struct relay_socket *socket, json_t *response)
{
    json_decref(socket->request);
    socket->request = NULL;
    if (relay_send(socket->fd, response)) {
        socket_watch(relays, socket, EPOLL_CTL_MOD);
    } else {
        socket_close(relays, socket);
    }
    json_decref(response);
}

/* ---- queues ---- */

static void queue_push(struct relay_queue *queue, struct relay_socket *socket)
{
    socket->follower = NULL;
    *(queue->first != NULL ? &queue->last->follower : &queue->first) = socket;
    queue->last = socket;
}

/* A process that has hung up no longer waits for its call. NULL: none is left. */
static struct relay_socket *queue_pop(struct relays *relays, struct relay_queue *queue)
{
    for (struct relay_socket *socket; (socket = queue->first) != NULL;) {
        queue->first = socket->follower;
        socket->follower = NULL;
        if (poll(&(struct pollfd){.fd = socket->fd}, 1, 0) <= 0) {
            return socket;
        }
        socket_close(relays, socket);
    }
    return NULL;
}

static enum relay_kind kind_of(const struct relay_socket *socket)
{
    const json_t *request = socket->request;
    const char *method = json_string_value(json_object_get(request, "method"));
    if (method != NULL && strcmp(method, "DELETE") == 0) {
        return socket->received_ms + RELEASE_SLACK_MS <= socket->release_due_ms ? RELAY_RELEASE : RELAY_OTHER;
    }
    return renewals_can_join(request) ? RELAY_RENEWAL : RELAY_OTHER;
}

static void receive_calls(struct relays *relays, uint64_t now_ms)
{
    struct epoll_event events[64];
    int count = epoll_wait(relays->events, events, sizeof events / sizeof events[0], 0);
    for (int i = 0; i < count; i++) {
        struct relay_socket *socket = events[i].data.ptr;
        socket->request = (events[i].events & EPOLLHUP) == 0 ? relay_receive(socket->fd) : NULL;
        socket->received_ms = now_ms;
        if (socket->request != NULL) {
            queue_push(&relays->queues[kind_of(socket)], socket);
        } else {
            socket_close(relays, socket);
        }
    }
}

/* When the first call of a kind may begin. */
static uint64_t due_ms(const struct relays *relays, enum relay_kind kind)
{
    const struct relay_socket *first = relays->queues[kind].first;
    return first == NULL ? UINT64_MAX : relays->is_launching ? first->received_ms + hold_ms[kind] : 0;
}

/* ---- calls ---- */

static void call_begin(struct relays *relays, struct baton *client, struct relay_socket *sockets, json_t *request)
{
    struct relay_call *call = relays->calls;
    while (call->relayed.request != NULL) {
        call++;
    }
    call->sockets = sockets;
    relay_begin(client, request, &call->relayed);
    relays->busy++;
}

/* Appends the other queued renewals to `first`, and returns the request for all of them. */
static json_t *gather_renewals(struct relays *relays, struct relay_socket *first)
{
    struct relay_queue *queue = &relays->queues[RELAY_RENEWAL];
    json_t *batch = queue->first != NULL ? renewals_open() : NULL;
    struct relay_socket *last = first;
    for (int count = 1; batch != NULL && count < BATCH_MAX && (last->follower = queue_pop(relays, queue)) != NULL;
         count++) {
        last = last->follower;
    }
    if (first->follower == NULL) {
        json_decref(batch);
        return json_incref(first->request);
    }
    for (const struct relay_socket *socket = first; socket != NULL; socket = socket->follower) {
        renewals_add(batch, socket->request);
    }
    return batch;
}

static void begin_calls(struct relays *relays, struct baton *client, uint64_t now_ms)
{
    for (enum relay_kind kind = 0; kind < RELAY_KINDS; kind++) {
        for (struct relay_socket *socket; relays->busy < relays->width && due_ms(relays, kind) <= now_ms &&
                                          (socket = queue_pop(relays, &relays->queues[kind])) != NULL;) {
            call_begin(relays, client, socket,
                       kind == RELAY_RENEWAL ? gather_renewals(relays, socket) : json_incref(socket->request));
        }
    }
}

/* A renewal that the batch didn't bring is repeated alone, so that its process gets the very problem. */
static void distribute(struct relays *relays, struct relay_socket *sockets, const json_t *batch_response)
{
    size_t index = 0;
    for (struct relay_socket *socket = sockets, *next; socket != NULL; socket = next) {
        next = socket->follower;
        json_t *response = renewals_response(batch_response, index++, socket->request);
        if (response != NULL) {
            socket_respond(relays, socket, response);
        } else {
            queue_push(&relays->queues[RELAY_OTHER], socket);
        }
    }
}

static void call_end(struct relays *relays, struct baton *client, struct relay_call *call)
{
    json_t *response = relay_end(client, &call->relayed);
    relays->busy--;
    if (call->sockets != NULL && call->sockets->follower != NULL) {
        distribute(relays, call->sockets, response);
    } else if (call->sockets != NULL) {
        socket_respond(relays, call->sockets, json_incref(response));
    }
    json_decref(response);
}

void relays_reset(struct relays *relays, struct baton *client)
{
    for (struct relay_call *call = relays->calls; call < relays->calls + RELAYS_CONNECTIONS_MAX; call++) {
        if (call->relayed.request != NULL) {
            call_end(relays, client, call);
        }
    }
    for (struct relay_socket *socket = relays->sockets, *next; socket != NULL; socket = next) {
        next = socket->next;
        socket_close(relays, socket);
    }
    memset(relays->queues, 0, sizeof relays->queues);
    relays->width = 1;
}

/* Returns how many have ended. */
static int end_calls(struct relays *relays, struct baton *client)
{
    int before = relays->busy;
    for (struct relay_call *call = relays->calls; call < relays->calls + RELAYS_CONNECTIONS_MAX; call++) {
        if (call->relayed.request != NULL && !exchange_poll(client, &call->relayed.exchange)) {
            call_end(relays, client, call);
        }
    }
    return before - relays->busy;
}

uint64_t relays_work(struct relays *relays, struct baton *client, uint64_t now_ms)
{
    if (relays->widen_ms != 0 && now_ms >= relays->widen_ms) {
        relays->width *= 2;
        relays->widen_ms = 0;
    }
    receive_calls(relays, now_ms);
    do {
        begin_calls(relays, client, now_ms);
    } while (end_calls(relays, client) > 0);
    uint64_t next_ms = UINT64_MAX;
    for (enum relay_kind kind = 0; kind < RELAY_KINDS; kind++) {
        next_ms = due_ms(relays, kind) < next_ms ? due_ms(relays, kind) : next_ms;
    }
    bool has_backlog = next_ms <= now_ms;
    if (!has_backlog || relays->width == RELAYS_CONNECTIONS_MAX) {
        relays->widen_ms = 0;
        return has_backlog ? UINT64_MAX : next_ms - now_ms;
    }
    relays->widen_ms = relays->widen_ms != 0 ? relays->widen_ms : now_ms + WIDEN_MS;
    return relays->widen_ms - now_ms;
}

/* After a quiet time only one connection is sure to be open. */
void relays_ping(struct relays *relays, struct baton *client)
{
    json_t *request = relays->busy == 0 ? json_pack("{s:s, s:s}", "method", "GET", "path", "/health") : NULL;
    if (request != NULL) {
        relays->width = 1;
        call_begin(relays, client, NULL, request);
    }
}
