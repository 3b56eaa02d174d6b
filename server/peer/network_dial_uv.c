/* network_dial_uv: resolves a host name and connects to it. The name is resolved for each dial, on libuv's thread pool,
 * because a restarted container may have a new address. A numeric address needs no lookup. The addresses are tried in
 * turn. Each gets an equal share of what remains of the dial's 2 s, so that an address that drops all packets leaves
 * time for the others.
 *
 * If all attempts fail, the result is CONNECTION_REFUSED only if every address that this host has a route to refused
 * the connection, because the replica takes a refusal as a sign that the peer's process is gone. The result is
 * CONNECTION_TIMED_OUT if any attempt timed out, and CONNECTION_FAILED after other errors. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "peer/network_internal_uv.h"

static void dial_next(struct connection *connection);

/* Ranks the failures of a dial's attempts; the dial reports the one with the highest rank. The lowest is
 * CONNECTION_UNRESOLVED, which is the result if there is no address to try. */
static int dial_end_rank(enum connection_end end)
{
    switch (end) {
    case CONNECTION_UNRESOLVED:
        return 0;
    case CONNECTION_REFUSED:
        return 1;
    case CONNECTION_FAILED:
        return 2;
    default:
        return 3;
    }
}

/* Whether the error means that this host can't use the address, for example because it has no IPv6 route. Such an error
 * says nothing about the peer, so it is reported only if no attempt has another result. */
static bool dial_error_is_local(int error)
{
    return error == UV_ENETUNREACH || error == UV_EADDRNOTAVAIL || error == UV_EAFNOSUPPORT;
}

static void dial_note(struct connection *connection, int error)
{
    enum connection_end end = connection_end_of(error);
    if (end == CONNECTION_RESET || end == CONNECTION_END_OF_FILE) {
        end = CONNECTION_FAILED;
    }
    if (dial_error_is_local(error) && connection->dial_end != CONNECTION_UNRESOLVED) {
        return;
    }
    bool replaces_local = connection->dial_end_is_local && !dial_error_is_local(error);
    if (replaces_local || dial_end_rank(end) > dial_end_rank(connection->dial_end)) {
        connection->dial_end = end;
        connection->dial_end_is_local = dial_error_is_local(error);
    }
}

static void attempt_closed(uv_handle_t *handle)
{
    struct connection *connection = handle->data;
    connection->held--;
    if (connection->done) {
        connection_release(connection);
    } else {
        dial_next(connection);
    }
}

/* Records the attempt's error, and closes its TCP handle. The next attempt reuses the handle, so it begins when libuv
 * has finished closing it. */
static void attempt_fail(struct connection *connection, int error)
{
    dial_note(connection, error);
    CHECK(uv_timer_stop(&connection->timer) == 0);
    connection->tcp_is_open = false;
    uv_close((uv_handle_t *)&connection->tcp, attempt_closed);
}

static void attempt_timed_out(uv_timer_t *timer)
{
    attempt_fail(timer->data, UV_ETIMEDOUT);
}

static void attempt_connected(uv_connect_t *request, int status)
{
    struct connection *connection = request->data;
    if (connection->done || !connection->tcp_is_open) {
        return; /* the attempt has timed out, or the connection was closed */
    }
    if (status != 0) {
        attempt_fail(connection, status);
        return;
    }
    int error = connection_start(connection);
    if (error != 0) {
        attempt_fail(connection, error);
        return;
    }
    CHECK(uv_timer_stop(&connection->timer) == 0);
    connection->handlers->opened(connection->arg);
}

static uint64_t dial_now_ms(const struct connection *connection)
{
    return uv_now(connection->network->loop);
}

/* Starts to connect to `address`. Returns libuv's error if no socket can be created. Otherwise returns 0, and the dial
 * continues in a later callback, even if the connect has failed at once. */
static int attempt_start(struct connection *connection, const struct addrinfo *address)
{
    unsigned left = 1;
    for (const struct addrinfo *other = address->ai_next; other != nullptr; other = other->ai_next) {
        left++;
    }
    int error = uv_tcp_init_ex(connection->network->loop, &connection->tcp, (unsigned)address->ai_family);
    if (error != 0) {
        return error;
    }
    connection_tcp_opened(connection);
    uv_os_fd_t fd;
    CHECK(uv_fileno((uv_handle_t *)&connection->tcp, &fd) == 0);
    connection_configure(fd);
    uint64_t rest_ms = connection->deadline_ms - dial_now_ms(connection);
    CHECK(uv_timer_start(&connection->timer, attempt_timed_out, rest_ms / left, 0) == 0);
    connection->connect.data = connection;
    error = uv_tcp_connect(&connection->connect, &connection->tcp, address->ai_addr, attempt_connected);
    if (error != 0) {
        attempt_fail(connection, error);
    }
    return 0;
}

/* Tries the next address, or reports the dial's failure if no address or no time is left. It may call the `closed`
 * handler, so call it only from a libuv callback. */
static void dial_next(struct connection *connection)
{
    while (connection->next_address != nullptr) {
        const struct addrinfo *address = connection->next_address;
        connection->next_address = address->ai_next;
        if (address->ai_family != AF_INET && address->ai_family != AF_INET6) {
            continue;
        }
        if (dial_now_ms(connection) >= connection->deadline_ms) {
            dial_note(connection, UV_ETIMEDOUT);
            break;
        }
        int error = attempt_start(connection, address);
        if (error == 0) {
            return;
        }
        dial_note(connection, error);
    }
    connection_finish(connection, connection->dial_end);
}

static void dial_timer_fired(uv_timer_t *timer)
{
    struct connection *connection = timer->data;
    if (connection->looking_up) {
        connection_finish(connection, CONNECTION_TIMED_OUT); /* the DNS lookup has used up the dial's time */
    } else {
        dial_next(connection);
    }
}

static void dial_looked_up(uv_getaddrinfo_t *lookup, int status, struct addrinfo *addresses)
{
    struct connection *connection = lookup->data;
    connection->looking_up = false;
    connection->held--;
    connection->addresses = addresses;
    if (connection->done) {
        connection_release(connection);
        return;
    }
    CHECK(uv_timer_stop(&connection->timer) == 0);
    connection->next_address = status == 0 ? addresses : nullptr;
    dial_next(connection);
}

static bool dial_take_numeric(struct connection *connection, const char *host)
{
    struct sockaddr *address = (struct sockaddr *)&connection->numeric_address;
    if (uv_ip4_addr(host, connection->port, (struct sockaddr_in *)address) != 0 &&
        uv_ip6_addr(host, connection->port, (struct sockaddr_in6 *)address) != 0) {
        return false;
    }
    connection->numeric.ai_family = address->sa_family;
    connection->numeric.ai_addr = address;
    connection->next_address = &connection->numeric;
    return true;
}

static int dial_look_up(struct connection *connection, const char *host)
{
    char service[8];
    (void)snprintf(service, sizeof service, "%u", (unsigned)connection->port);
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    connection->lookup.data = connection;
    int error = uv_getaddrinfo(connection->network->loop, &connection->lookup, dial_looked_up, host, service, &hints);
    if (error == 0) {
        connection->looking_up = true;
        connection->held++;
    }
    return error;
}

struct connection *network_uv_dial(void *impl, const char *host, uint16_t port,
                                   const struct connection_handlers *handlers, void *arg)
{
    struct connection *connection = network_connection_new(impl);
    connection->handlers = handlers;
    connection->arg = arg;
    connection->port = port;
    connection->dial_end = CONNECTION_UNRESOLVED;
    uv_update_time(connection->network->loop);
    connection->deadline_ms = dial_now_ms(connection) + NETWORK_DIAL_MS;
    /* If a lookup has started, its callback continues the dial, and the timer is its timeout. For a numeric address, or
     * a name that libuv rejects at once, a timer of 0 ms continues the dial from the event loop. */
    bool waits = !dial_take_numeric(connection, host) && dial_look_up(connection, host) == 0;
    CHECK(uv_timer_start(&connection->timer, dial_timer_fired, waits ? NETWORK_DIAL_MS : 0, 0) == 0);
    return connection;
}

void dial_cancel(struct connection *connection)
{
    if (connection->looking_up) {
        (void)uv_cancel((uv_req_t *)&connection->lookup); /* dial_looked_up is called even if this succeeds */
    }
}
