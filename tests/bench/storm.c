/* bench_storm REQUESTS WINNER plain|tls PORT...: sends each request on a new connection to 127.0.0.1, as fast as it can.
 *
 * REQUESTS is a file of HTTP requests, each ended by a zero byte. They go to the ports in turn, each from a source address of its
 * own, and at most OPEN_MAX connections are open at a time. A connection is closed when its response is complete. Prints JSON: the
 * time to the last response, how many responses contain the text WINNER, and how many have a status other than 200, 201 and 409.
 *
 * With TLS, all of these send their ClientHello before the first one reads the reply, so that all handshakes are pending at once. */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <gnutls/gnutls.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/check.h"
#include "samples.h"

enum { OPEN_MAX = 10000, PORTS_MAX = 7, BURST = 256, READ_BYTES = 4096, PATIENCE_MS = 60000 };
#define FIRST_SOURCE 0x7f010001u /* 127.1.0.1 */

enum stage { STAGE_HANDSHAKE, STAGE_SEND, STAGE_RECEIVE, STAGE_DONE };

struct host {
    const char *request;
    enum stage stage;
    int fd;
    gnutls_session_t tls; /* NULL: none */
    struct buffer response;
};

struct storm {
    struct host *hosts;
    size_t n_hosts, n_opened, n_done, n_winners, n_errors;
    const char *winner;
    uint16_t ports[PORTS_MAX];
    size_t n_ports;
    gnutls_certificate_credentials_t credentials; /* NULL: plain HTTP */
    gnutls_priority_t priority;
    int epoll;
};

static void read_requests(struct storm *storm, const char *path)
{
    FILE *file = fopen(path, "r");
    if (file == nullptr) {
        err(1, "%s", path);
    }
    struct buffer hosts = {0};
    char *request = nullptr;
    for (size_t size = 0; getdelim(&request, &size, 0, file) > 0; request = nullptr, size = 0) {
        buffer_append(&hosts, &(struct host){.request = request}, sizeof(struct host));
    }
    free(request);
    CHECK(fclose(file) == 0);
    storm->hosts = (struct host *)(void *)hosts.base;
    storm->n_hosts = hosts.len / sizeof(struct host);
}

/* ---- one host ---- */

static bool response_is_complete(const char *text)
{
    static const char stated[] = "\r\nContent-Length: ";
    const char *body = strstr(text, "\r\n\r\n");
    if (body == nullptr) {
        return false;
    }
    const char *length = strstr(text, stated);
    const char *last_chunk = length == nullptr ? strstr(body, "\r\n0\r\n") : nullptr;
    return length != nullptr ? strlen(body + 4) >= strtoul(length + sizeof stated - 1, nullptr, 10)
                             : last_chunk != nullptr && strstr(last_chunk, "\r\n\r\n") != nullptr;
}

/* Returns whether the I/O call succeeded, or false if the socket isn't ready. Any other failure ends the program. */
static bool has_succeeded(const struct host *host, ssize_t result, const char *what)
{
    if (result >= 0) {
        return true;
    }
    if (host->tls != nullptr ? result != GNUTLS_E_AGAIN : errno != EAGAIN) {
        errx(1, "%s: %s", what, host->tls != nullptr ? gnutls_strerror((int)result) : strerror(errno));
    }
    return false;
}

static bool host_send(const struct host *host)
{
    size_t len = strlen(host->request);
    ssize_t n = host->tls != nullptr ? gnutls_record_send(host->tls, host->request, len)
                                     : send(host->fd, host->request, len, MSG_NOSIGNAL);
    CHECK(n < 0 || (size_t)n == len);
    return has_succeeded(host, n, "send");
}

/* GnuTLS also reports EAGAIN after it has consumed a session ticket, so only the socket's own EAGAIN ends the reading. */
static bool host_receive(struct host *host)
{
    for (;;) {
        char bytes[READ_BYTES + 1];
        errno = 0;
        ssize_t n = host->tls != nullptr ? gnutls_record_recv(host->tls, bytes, READ_BYTES)
                                         : recv(host->fd, bytes, READ_BYTES, 0);
        if (n == 0) {
            errx(1, "a connection was closed without a response");
        }
        if (n > 0) {
            bytes[n] = 0;
            buffer_append(&host->response, bytes, (size_t)n + 1);
            host->response.len--;
            if (response_is_complete((const char *)host->response.base)) {
                return true;
            }
        } else if (!has_succeeded(host, n, "receive") && errno == EAGAIN) {
            return false;
        }
    }
}

static void host_finish(struct storm *storm, struct host *host)
{
    const char *text = (const char *)host->response.base;
    long status = strtol(text + strlen("HTTP/1.1"), nullptr, 10);
    storm->n_errors += status != 200 && status != 201 && status != 409;
    storm->n_winners += strstr(text, storm->winner) != nullptr;
    storm->n_done++;
    host->stage = STAGE_DONE;
    if (host->tls != nullptr) {
        gnutls_deinit(host->tls);
    }
    buffer_close(&host->response);
    CHECK(close(host->fd) == 0);
}

static void host_step(struct storm *storm, struct host *host, uint32_t events)
{
    if (host->stage == STAGE_HANDSHAKE && has_succeeded(host, gnutls_handshake(host->tls), "TLS handshake")) {
        host->stage = STAGE_SEND;
    }
    if (host->stage == STAGE_SEND && host_send(host)) {
        host->stage = STAGE_RECEIVE;
    }
    if (host->stage == STAGE_RECEIVE && (events & ~(uint32_t)EPOLLOUT) != 0 && host_receive(host)) {
        host_finish(storm, host);
    }
}

/* The server's certificate isn't verified, because real hosts do that on their own CPUs. Like OpenSSL, each host
 * sends one key share, for X25519. */
static void host_start_tls(const struct storm *storm, struct host *host)
{
    const int on = 1;
    CHECK(setsockopt(host->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0);
    CHECK(gnutls_init(&host->tls, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS | GNUTLS_NO_SIGNAL |
                                      GNUTLS_KEY_SHARE_TOP) == 0);
    CHECK(gnutls_priority_set(host->tls, storm->priority) == 0);
    CHECK(gnutls_credentials_set(host->tls, GNUTLS_CRD_CERTIFICATE, storm->credentials) == 0);
    gnutls_transport_set_int(host->tls, host->fd);
}

static void host_open(struct storm *storm)
{
    size_t i = storm->n_opened++;
    struct host *host = &storm->hosts[i];
    const struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr = {htonl(FIRST_SOURCE + (uint32_t)i)}};
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(storm->ports[i % storm->n_ports]),
                                   .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int on = 1;
    host->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (host->fd < 0 || setsockopt(host->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on) != 0 ||
        bind(host->fd, (const struct sockaddr *)&from, sizeof from) != 0 ||
        (connect(host->fd, (const struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS)) {
        err(1, "connection %zu", i);
    }
    host->stage = storm->credentials != nullptr ? STAGE_HANDSHAKE : STAGE_SEND;
    if (storm->credentials != nullptr) {
        host_start_tls(storm, host);
    }
    host_step(storm, host, 0); /* on loopback it is connected already, unless the accept queue is full */
    struct epoll_event event = {.events = EPOLLIN | EPOLLET | (host->stage == STAGE_RECEIVE ? 0 : EPOLLOUT),
                                .data.ptr = host};
    CHECK(epoll_ctl(storm->epoll, EPOLL_CTL_ADD, host->fd, &event) == 0);
}

/* ---- all hosts ---- */

static bool may_open(const struct storm *storm)
{
    return storm->n_opened < storm->n_hosts && storm->n_opened - storm->n_done < OPEN_MAX;
}

static void storm_run(struct storm *storm)
{
    const unsigned burst = storm->credentials != nullptr ? OPEN_MAX : BURST;
    while (storm->n_done < storm->n_hosts) {
        for (unsigned i = 0; i < burst && may_open(storm); i++) {
            host_open(storm);
        }
        struct epoll_event events[BURST];
        int n = epoll_wait(storm->epoll, events, BURST, may_open(storm) ? 0 : PATIENCE_MS);
        if (n < 0 || (n == 0 && !may_open(storm))) {
            errx(1, "%zu of %zu requests have no response", storm->n_hosts - storm->n_done, storm->n_hosts);
        }
        for (int i = 0; i < n; i++) {
            host_step(storm, events[i].data.ptr, events[i].events);
        }
    }
}

int main(int argc, char **argv)
{
    static struct storm storm;
    if (argc < 5 || argc > 4 + PORTS_MAX) {
        errx(64, "usage: bench_storm REQUESTS WINNER plain|tls PORT...");
    }
    read_requests(&storm, argv[1]);
    storm.winner = argv[2];
    if (strcmp(argv[3], "tls") == 0) {
        CHECK(gnutls_certificate_allocate_credentials(&storm.credentials) == 0);
        CHECK(gnutls_priority_init(&storm.priority, "NORMAL:-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1", nullptr) == 0);
    }
    for (int i = 4; i < argc; i++) {
        storm.ports[storm.n_ports++] = (uint16_t)argument_number(argv[i], UINT16_MAX);
    }
    storm.epoll = epoll_create1(0);
    CHECK(storm.epoll >= 0);
    uint64_t began_ns = now_ns();
    storm_run(&storm);
    printf("{\"last_ms\": %.1f, \"winners\": %zu, \"errors\": %zu}\n", (double)(now_ns() - began_ns) / NS_PER_MS,
           storm.n_winners, storm.n_errors);
    return 0;
}
