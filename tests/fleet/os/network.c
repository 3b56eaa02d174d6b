#include "os/network.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "os/kernel.h"

#define RETRANSMIT_NS (700 * SIM_MS)
#define GIVE_UP_NS    (60 * SIM_S)

/* The packets in flight to one side of a connection. */
struct direction {
    struct connection *connection;
    struct endpoint receiver; /* zero: closed, or the node has no request yet */
    struct packet *first;
    struct sim_event *event;
};

struct connection {
    struct machine *machine;
    uint64_t boots; /* the machine's boot count when the connection was opened */
    struct listener *listener;
    struct direction to[2];
    uint64_t blocked_ns; /* since when the route has been blocked; 0: it is open */
    bool is_broken;      /* all packets are lost, and each side gets a reset */
    bool loses_response;
};

static struct listener *listeners[LISTENERS_MAX];

void listener_add(struct listener *listener)
{
    CHECK(listener->node->index < LISTENERS_MAX);
    listeners[listener->node->index] = listener;
}

struct listener *listener_find(const char *url)
{
    const char *host = strstr(url, "://") + 3;
    size_t len = strcspn(host, ":/");
    for (int i = 0; i < LISTENERS_MAX && listeners[i] != nullptr; i++) {
        if (slice_equal(slice_of(listeners[i]->node->name), (struct slice){(const uint8_t *)host, len})) {
            return listeners[i];
        }
    }
    return nullptr;
}

static void direction_deliver(void *arg);

static void direction_add(struct direction *direction, enum packet_kind kind, unsigned status, struct slice bytes)
{
    struct packet *packet = os_allocate(sizeof *packet + bytes.len + 1);
    *packet = (struct packet){.kind = kind, .status = status, .arrived_ns = os_now_ns(), .len = bytes.len};
    if (bytes.len > 0) {
        memcpy(packet->bytes, bytes.base, bytes.len);
    }
    struct packet **last = &direction->first;
    while (*last != nullptr) {
        last = &(*last)->next;
    }
    *last = packet;
    if (direction->event == nullptr) {
        direction->event = os_schedule(rng_between(&os.rng, 100 * SIM_US, 2 * SIM_MS), direction_deliver, direction);
    }
}

static void direction_clear(struct direction *direction)
{
    for (struct packet *packet; (packet = direction->first) != nullptr;) {
        direction->first = packet->next;
        free(packet);
    }
    sim_cancel(os.options.world, direction->event);
    direction->event = nullptr;
}

static void connection_break(struct connection *connection)
{
    connection->is_broken = true;
    for (int side = SIDE_CLIENT; side <= SIDE_NODE; side++) {
        direction_clear(&connection->to[side]);
        direction_add(&connection->to[side], PACKET_RESET, 0, slice_of(nullptr));
    }
}

static void connection_free_if_unused(struct connection *connection)
{
    for (int side = SIDE_CLIENT; side <= SIDE_NODE; side++) {
        if (connection->to[side].receiver.receive != nullptr || connection->to[side].event != nullptr) {
            return;
        }
    }
    free(connection);
}

/* Acts as the node's kernel, for a packet on a connection that has no request yet. */
static void node_accept(struct connection *connection, struct packet *packet)
{
    bool is_running = connection->listener->node->running;
    if (packet->kind == PACKET_REQUEST && is_running) {
        exchange_open(connection->listener, connection, packet, &connection->to[SIDE_NODE].receiver);
        return;
    }
    if (packet->kind == PACKET_CONNECT) {
        connection_send(connection, SIDE_NODE, is_running ? PACKET_CONNECTED : PACKET_REFUSED, 0, slice_of(nullptr));
    } else if (packet->kind == PACKET_REQUEST) {
        connection_send(connection, SIDE_NODE, PACKET_RESET, 0, slice_of(nullptr));
    }
    free(packet);
}

static bool route_is_blocked(const struct connection *connection)
{
    const struct machine *machine = connection->machine;
    return machine->is_cut_off || !machine->is_on || machine->boots != connection->boots;
}

bool connection_was_reset(const struct connection *connection)
{
    const struct packet *packet = connection->to[SIDE_NODE].first;
    return packet != nullptr && packet->kind == PACKET_RESET && !route_is_blocked(connection);
}

/* Returns how long the first packet has to wait, or 0 if it can be delivered now. */
static uint64_t direction_delay_ns(const struct direction *direction)
{
    struct connection *connection = direction->connection;
    const struct sim_node *node = connection->listener->node;
    if (route_is_blocked(connection) && !connection->is_broken) {
        connection->blocked_ns = connection->blocked_ns != 0 ? connection->blocked_ns : os_now_ns();
        direction->first->arrived_ns = os_now_ns() + RETRANSMIT_NS;
        return RETRANSMIT_NS;
    }
    connection->blocked_ns = 0;
    bool needs_process = direction == &connection->to[SIDE_NODE] && direction->first->kind != PACKET_CONNECT;
    bool is_paused = needs_process && node->running && node->busy_until > os_now_ns();
    return is_paused ? MIN(node->busy_until - os_now_ns(), RETRANSMIT_NS) : 0; /* a pause may end early */
}

/* Delivers the packets that are due. `event` stays set during the loop, so that a receiver can't free the
 * connection. */
static void direction_deliver(void *arg)
{
    struct direction *direction = arg;
    struct connection *connection = direction->connection;
    uint64_t delay_ns = 0;
    while (direction->first != nullptr && (delay_ns = direction_delay_ns(direction)) == 0) {
        struct packet *packet = direction->first;
        direction->first = packet->next;
        packet->next = nullptr;
        if (direction->receiver.receive != nullptr) {
            direction->receiver.receive(direction->receiver.context, packet);
        } else if (direction == &connection->to[SIDE_NODE]) {
            node_accept(connection, packet);
        } else {
            free(packet);
        }
    }
    direction->event = delay_ns > 0 ? os_schedule(delay_ns, direction_deliver, direction) : nullptr;
    if (delay_ns > 0 && connection->blocked_ns != 0 && os_now_ns() - connection->blocked_ns >= GIVE_UP_NS) {
        connection_break(connection);
    }
    connection_free_if_unused(connection);
}

struct connection *connection_open(struct machine *machine, struct listener *listener, struct endpoint client)
{
    struct connection *connection = os_allocate(sizeof *connection);
    *connection =
        (struct connection){.machine = machine,
                            .boots = machine->boots,
                            .listener = listener,
                            .to = {{.connection = connection, .receiver = client}, {.connection = connection}},
                            .loses_response = rng_chance(&os.rng, machine->loss_per_mille)};
    return connection;
}

void connection_send(struct connection *connection, enum side from, enum packet_kind kind, unsigned status,
                     struct slice bytes)
{
    if (connection->is_broken) {
        return;
    }
    connection->machine->opened_connections += kind == PACKET_CONNECT;
    if (connection->loses_response && kind == PACKET_HEAD && status >= 200) {
        kind = PACKET_RESET;
    }
    direction_add(&connection->to[!from], kind, status, bytes);
}

void connection_close(struct connection *connection, enum side side)
{
    const struct direction *other = &connection->to[!side];
    connection->to[side].receiver = (struct endpoint){0};
    if (other->receiver.receive != nullptr || other->first != nullptr) {
        connection_send(connection, side, PACKET_RESET, 0, slice_of(nullptr));
    }
    connection_free_if_unused(connection);
}

static void response_receive(void *context, struct packet *packet)
{
    struct os_response *response = context;
    if (packet->kind == PACKET_HEAD) {
        response->status = packet->status;
    } else if (packet->kind == PACKET_BODY) {
        buffer_append(&response->body, packet->bytes, packet->len);
    } else {
        response->status = packet->kind == PACKET_END ? response->status : 0;
        response->has_ended = true;
        connection_close(response->connection, SIDE_CLIENT);
    }
    free(packet);
}

void machine_send_request(struct machine *machine, const char *url, struct slice request, struct os_response *response)
{
    struct connection *connection =
        connection_open(machine, listener_find(url), (struct endpoint){response_receive, response});
    *response = (struct os_response){.connection = connection};
    connection_send(connection, SIDE_CLIENT, PACKET_REQUEST, 0, request);
}
