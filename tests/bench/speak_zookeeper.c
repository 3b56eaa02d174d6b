/* ZooKeeper: each connection has a session, which creates and deletes an ephemeral node. A packet consists of its
 * length, big-endian numbers and length-prefixed strings. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "load.h"

enum {
    OPERATION_CREATE = 1,
    OPERATION_DELETE = 2,
    OPERATION_CLOSE = -11,
    SESSION_MS = 30000,
    ALL_PERMISSIONS = 31,
    EPHEMERAL = 1,
    ANY_VERSION = -1,
    ERROR_AT = 16, /* offset of a response's error code, after the length, request id and transaction id */
};

static void put_number(struct buffer *packet, int32_t number)
{
    uint32_t bytes = htonl((uint32_t)number);
    buffer_append(packet, &bytes, sizeof bytes);
}

static void put_text(struct buffer *packet, const char *text)
{
    put_number(packet, (int32_t)strlen(text));
    buffer_append_slice(packet, slice_of(text));
}

/* Writes the packet's length into its first four bytes. */
static void set_length(struct buffer *packet)
{
    uint32_t bytes = htonl((uint32_t)(packet->len - sizeof bytes));
    memcpy(packet->base, &bytes, sizeof bytes);
}

static uint32_t number_at(const struct buffer *packet, size_t at)
{
    uint32_t bytes;
    memcpy(&bytes, packet->base + at, sizeof bytes);
    return ntohl(bytes);
}

static bool is_whole(const struct buffer *packet)
{
    return packet->len >= ERROR_AT + 4 && packet->len - 4 >= number_at(packet, 0);
}

static void send_and_wait(struct client *client)
{
    set_length(&client->out);
    client_send(client);
    while (!is_whole(&client->in)) {
        client_receive(client);
    }
    buffer_clear(&client->in);
}

static void zookeeper_open(struct client *client)
{
    /* The connect request: length, version, last transaction seen (64 bits), timeout, session id 0 (64 bits), and an
     * empty password. */
    const int32_t hello[] = {0, 0, 0, 0, SESSION_MS, 0, 0, 0};
    for (size_t i = 0; i < _Countof(hello); i++) {
        put_number(&client->out, hello[i]);
    }
    buffer_append(&client->out, &(uint8_t){0}, 1); /* readOnly = false */
    send_and_wait(client);
}

/* Closes the session. Otherwise its expiry would write to ZooKeeper's log while another system is being measured. */
static void zookeeper_close(struct client *client)
{
    put_number(&client->out, 0);
    put_number(&client->out, (int32_t)++client->token);
    put_number(&client->out, OPERATION_CLOSE);
    send_and_wait(client);
}

static void zookeeper_ask(struct client *client)
{
    struct buffer *packet = &client->out;
    char path[sizeof client->name + 1];
    (void)snprintf(path, sizeof path, "/%s", client->name);
    put_number(packet, 0);
    put_number(packet, (int32_t)++client->token);
    put_number(packet, client->holds ? OPERATION_DELETE : OPERATION_CREATE);
    put_text(packet, path);
    if (client->holds) {
        put_number(packet, ANY_VERSION);
    } else {
        put_text(packet, client->name);
        put_number(packet, 1); /* the number of ACL entries */
        put_number(packet, ALL_PERMISSIONS);
        put_text(packet, "world");
        put_text(packet, "anyone");
        put_number(packet, EPHEMERAL);
    }
    set_length(packet);
}

static bool zookeeper_hear(struct client *client)
{
    if (!is_whole(&client->in)) {
        return false;
    }
    client_expect(client, number_at(&client->in, ERROR_AT) == 0);
    return true;
}

const struct protocol speak_zookeeper = {.name = "zookeeper",
                                         .open = zookeeper_open,
                                         .ask = zookeeper_ask,
                                         .hear = zookeeper_hear,
                                         .close = zookeeper_close};
