/* bench_load PROTOCOL PORT CONNECTIONS MILLISECONDS RATE [tls]: acquires and releases locks on 127.0.0.1, and prints
 * throughput and latency.
 *
 * RATE 0 is a closed loop: each connection sends its next request as soon as it has a response. Otherwise the loop
 * is open: request i is due i / RATE seconds after the start, and its latency counts from then, including any wait
 * for a free connection. This avoids coordinated omission when the server stalls.
 *
 * Connecting isn't measured. The program prints `begin` after connecting, and `end` after the last response. Each
 * time it then waits for a byte or EOF on standard input, so that the caller can read the servers' counters. */
#include "load.h"

#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>

#include "base/check.h"
#include "samples.h"

enum { CONNECTIONS_MAX = 1024, READ_BYTES = 16384, PATIENCE_S = 30, MILLISECONDS_MAX = 3600000 };

struct load {
    const struct protocol *protocol;
    int epoll;
    struct client clients[CONNECTIONS_MAX];
    size_t n_clients;
    struct client *free[CONNECTIONS_MAX]; /* those without a request */
    size_t n_free;
    uint64_t rate;
    uint64_t began_ns, end_ns;
    uint64_t asked;
    struct samples samples;
};

void client_send(struct client *client)
{
    struct buffer *out = &client->out;
    if (out->len == 0) {
        return;
    }
    ssize_t n = client->tls != nullptr ? gnutls_record_send(client->tls, out->base, out->len)
                                       : send(client->fd, out->base, out->len, MSG_NOSIGNAL);
    if (n != (ssize_t)out->len) {
        err(1, "%s can't send", client->name);
    }
    buffer_clear(out);
}

void client_receive(struct client *client)
{
    char bytes[READ_BYTES + 1];
    ssize_t n = client->tls != nullptr ? gnutls_record_recv(client->tls, bytes, READ_BYTES)
                                       : recv(client->fd, bytes, READ_BYTES, 0);
    if (n <= 0) {
        errx(1, "%s lost its connection", client->name);
    }
    bytes[n] = 0;
    buffer_append(&client->in, bytes, (size_t)n + 1);
    client->in.len--;
}

void client_expect(const struct client *client, bool is_success)
{
    if (!is_success) {
        errx(1, "%s couldn't %s: %s", client->name, client->holds ? "release" : "acquire", (char *)client->in.base);
    }
}

/* Does the TLS handshake without verifying the certificate, because the server is on loopback. */
static void client_shake_hands(struct client *client)
{
    gnutls_certificate_credentials_t credentials;
    CHECK(gnutls_certificate_allocate_credentials(&credentials) == 0);
    CHECK(gnutls_init(&client->tls, GNUTLS_CLIENT | GNUTLS_NO_TICKETS) == 0);
    CHECK(gnutls_set_default_priority(client->tls) == 0);
    CHECK(gnutls_credentials_set(client->tls, GNUTLS_CRD_CERTIFICATE, credentials) == 0);
    gnutls_transport_set_int(client->tls, client->fd);
    int status = gnutls_handshake(client->tls);
    if (status != 0) {
        errx(1, "TLS: %s", gnutls_strerror(status));
    }
}

static void client_ask(struct client *client, const struct protocol *protocol)
{
    protocol->ask(client);
    client_send(client);
}

/* Reads more of the response, and returns whether it is complete. */
static bool client_hear(struct client *client, const struct protocol *protocol)
{
    client_receive(client);
    bool is_whole = protocol->hear(client);
    if (is_whole) {
        client->holds = !client->holds;
        buffer_clear(&client->in);
    }
    return is_whole;
}

static void load_connect(struct load *load, uint16_t port, bool is_tls)
{
    struct client *client = &load->clients[load->n_clients];
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    const int on = 1;
    (void)snprintf(client->name, sizeof client->name, "bench-%06u", (uint16_t)load->n_clients++);
    client->fd = socket(AF_INET, SOCK_STREAM, 0);
    if (client->fd < 0 || connect(client->fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        err(1, "port %u", port);
    }
    CHECK(setsockopt(client->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    CHECK(setsockopt(client->fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0);
    if (is_tls) {
        client_shake_hands(client);
    }
    if (load->protocol->open != nullptr) {
        load->protocol->open(client);
    }
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
    CHECK(epoll_ctl(load->epoll, EPOLL_CTL_ADD, client->fd, &event) == 0);
    load->free[load->n_free++] = client;
}

/* Sends the due requests on free connections. Returns the nanoseconds until the next one is due, or 0 if no
 * connection is free or no request is left. */
static uint64_t load_ask(struct load *load)
{
    while (load->n_free > 0) {
        uint64_t now = now_ns();
        uint64_t due_ns = load->rate == 0 ? now : load->began_ns + load->asked * NS_PER_S / load->rate;
        if (due_ns >= load->end_ns) {
            break;
        }
        if (due_ns > now) {
            return due_ns - now;
        }
        struct client *client = load->free[--load->n_free];
        client->due_ns = due_ns;
        load->asked++;
        client_ask(client, load->protocol);
    }
    return 0;
}

static void load_run(struct load *load)
{
    for (uint64_t pause_ns = load_ask(load); pause_ns > 0 || load->n_free < load->n_clients;
         pause_ns = load_ask(load)) {
        struct epoll_event events[CONNECTIONS_MAX];
        uint64_t wait_ns = pause_ns > 0 ? pause_ns : PATIENCE_S * NS_PER_S;
        const struct timespec wait = {.tv_sec = (time_t)(wait_ns / NS_PER_S), .tv_nsec = (long)(wait_ns % NS_PER_S)};
        int n = epoll_pwait2(load->epoll, events, CONNECTIONS_MAX, &wait, nullptr);
        if (n < 0) {
            err(1, "epoll_pwait2");
        }
        if (n == 0 && pause_ns == 0) {
            errx(1, "no answer for %d s", PATIENCE_S);
        }
        for (int i = 0; i < n; i++) {
            struct client *client = events[i].data.ptr;
            if (client_hear(client, load->protocol)) {
                CHECK(client->due_ns != 0);
                samples_add(&load->samples, now_ns() - client->due_ns);
                client->due_ns = 0;
                load->free[load->n_free++] = client;
                (void)load_ask(load);
            }
        }
    }
}

/* Sends one unmeasured request for each client whose `holds` has the given value, and waits for the responses. */
static void load_turn_over(struct load *load, bool holds)
{
    for (size_t i = 0; i < load->n_clients; i++) {
        if (load->clients[i].holds == holds) {
            client_ask(&load->clients[i], load->protocol);
        }
    }
    for (size_t i = 0; i < load->n_clients; i++) {
        while (load->clients[i].holds == holds) {
            (void)client_hear(&load->clients[i], load->protocol);
        }
    }
}

static void meet_caller(const char *word)
{
    CHECK(puts(word) >= 0 && fflush(stdout) == 0);
    (void)getchar();
}

static const struct protocol *protocol_named(const char *name)
{
    const struct protocol *const all[] = {&speak_baton,     &speak_baton_form, &speak_empty, &speak_etcd_json,
                                          &speak_etcd_grpc, &speak_zookeeper,  &speak_redis};
    for (size_t i = 0; i < _Countof(all); i++) {
        if (strcmp(all[i]->name, name) == 0) {
            return all[i];
        }
    }
    errx(64, "the protocol is one of baton, empty, etcd-json, etcd-grpc, zookeeper, redis");
}

int main(int argc, char **argv)
{
    static struct load load;
    bool is_tls = argc == 7 && strcmp(argv[6], "tls") == 0;
    if (argc != 6 && !is_tls) {
        errx(64, "usage: bench_load PROTOCOL PORT CONNECTIONS MILLISECONDS RATE [tls]");
    }
    load.protocol = protocol_named(argv[1]);
    uint16_t port = (uint16_t)argument_number(argv[2], UINT16_MAX);
    uint64_t connections = argument_number(argv[3], CONNECTIONS_MAX);
    uint64_t duration_ns = argument_number(argv[4], MILLISECONDS_MAX) * NS_PER_MS;
    load.rate = argument_number(argv[5], 1000000);
    load.epoll = epoll_create1(0);
    CHECK(load.epoll >= 0 && prctl(PR_SET_TIMERSLACK, 1) == 0); /* the default slack delays each request by 50 µs */
    while (load.n_clients < connections) {
        load_connect(&load, port, is_tls);
    }
    load_turn_over(&load, false); /* warm up: a connection's first request is slower */
    meet_caller("begin");
    load.began_ns = now_ns();
    load.end_ns = load.began_ns + duration_ns;
    load_run(&load);
    uint64_t elapsed_ns = now_ns() - load.began_ns;
    meet_caller("end");
    load_turn_over(&load, true);
    for (size_t i = 0; load.protocol->close != nullptr && i < load.n_clients; i++) {
        load.protocol->close(&load.clients[i]);
    }
    samples_print(&load.samples, elapsed_ns);
    return 0;
}
