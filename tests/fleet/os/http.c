/* Implements http/http.h over the simulated network, in place of libmicrohttpd. There are no limits, and clients never
 * read slowly. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "os/kernel.h"
#include "os/network.h"

enum { PAIRS_MAX = 16 };

struct exchange {
    struct listener *listener;
    struct exchange *next; /* the next exchange of the same listener */
    struct connection *connection;
    struct packet *request; /* the slices point into it */
    struct slice method;
    struct slice path;
    struct slice body;
    struct http_pair query[PAIRS_MAX];
    size_t query_count;
    struct http_pair headers[PAIRS_MAX];
    size_t header_count;
    uint64_t arrived_ns;
    bool is_gone;
    bool is_streaming;
    struct sim_event *ending; /* the scheduled event that frees the exchange */
    void (*gone)(void *arg);
    void *gone_arg;
    struct exchange_stream stream;
};

/* ---- the request ---- */

static struct slice percent_decode(char *text)
{
    char *to = text;
    for (const char *from = text; from != nullptr && *from != 0; from++) {
        if (*from == '%') {
            *to++ = (char)strtol((char[]){from[1], from[2], 0}, nullptr, 16);
            from += 2;
        } else {
            *to++ = *from == '+' ? ' ' : *from;
        }
    }
    return (struct slice){(const uint8_t *)text, (size_t)(to - text)};
}

static void exchange_parse(struct exchange *exchange)
{
    char *rest = exchange->request->bytes;
    exchange->method = slice_of(strsep(&rest, "\n"));
    char *query = strsep(&rest, "\n");
    exchange->path = slice_of(strsep(&query, "?"));
    while (query != nullptr && *query != 0) {
        char *value = strsep(&query, "&");
        struct slice name = percent_decode(strsep(&value, "="));
        CHECK(exchange->query_count < PAIRS_MAX);
        exchange->query[exchange->query_count++] = (struct http_pair){name, percent_decode(value)};
    }
    for (char *value; *(value = strsep(&rest, "\n")) != 0;) {
        struct slice name = slice_of(strsep(&value, ":"));
        CHECK(exchange->header_count < PAIRS_MAX);
        if (*value != 0) { /* libcurl leaves out a header without a value */
            exchange->headers[exchange->header_count++] = (struct http_pair){name, slice_of(value + 1)};
        }
    }
    exchange->body = slice_of(rest);
}

struct slice exchange_method(const struct exchange *exchange)
{
    return exchange->method;
}

struct slice exchange_path(const struct exchange *exchange)
{
    return exchange->path;
}

const struct http_pair *exchange_query(const struct exchange *exchange, size_t *n)
{
    *n = exchange->query_count;
    return exchange->query;
}

struct slice exchange_header(const struct exchange *exchange, const char *name, size_t *count)
{
    struct slice value = slice_of(nullptr);
    for (size_t i = 0; i < exchange->header_count; i++) {
        if (strcasecmp((const char *)exchange->headers[i].name.base, name) == 0) {
            value = exchange->headers[i].value;
        }
    }
    if (count != nullptr) {
        *count = slice_is_present(value);
    }
    return value;
}

size_t exchange_count_headers(const struct exchange *exchange, const char *prefix)
{
    size_t count = 0;
    for (size_t i = 0; i < exchange->header_count; i++) {
        count += strncasecmp((const char *)exchange->headers[i].name.base, prefix, strlen(prefix)) == 0;
    }
    return count;
}

struct slice exchange_body(const struct exchange *exchange)
{
    return exchange->body;
}

void exchange_client_address(const struct exchange *exchange, uint8_t address[HTTP_ADDRESS_BYTES])
{
    (void)exchange;
    memset(address, 0, HTTP_ADDRESS_BYTES);
}

bool exchange_is_gone(const struct exchange *exchange)
{
    return exchange->is_gone || connection_was_reset(exchange->connection);
}

uint64_t exchange_age_ms(const struct exchange *exchange)
{
    return exchange_is_gone(exchange) ? UINT64_MAX : (os_now_ns() - exchange->arrived_ns) / SIM_MS;
}

uint64_t exchange_deferred_ms(const struct exchange *exchange)
{
    (void)exchange;
    return 0;
}

/* ---- opening and closing ---- */

static void exchange_free(struct exchange *exchange)
{
    struct exchange **link = &exchange->listener->exchanges;
    while (*link != exchange) {
        link = &(*link)->next;
    }
    *link = exchange->next;
    sim_cancel(os.options.world, exchange->ending);
    connection_close(exchange->connection, SIDE_NODE);
    free(exchange->request);
    free(exchange);
}

static void exchange_finish(void *arg)
{
    struct exchange *exchange = arg;
    exchange->ending = nullptr;
    if (exchange->is_streaming) {
        exchange->stream.closed(exchange->stream.arg);
    }
    exchange_free(exchange);
}

static void exchange_finish_soon(struct exchange *exchange)
{
    if (exchange->ending == nullptr) {
        exchange->ending =
            sim_schedule(os.options.world, exchange->listener->node, 0, SIM_CONNECTION, exchange_finish, exchange);
    }
}

/* Only a reset can follow the request. */
static void exchange_receive(void *context, struct packet *packet)
{
    struct exchange *exchange = context;
    bool was_gone = exchange->is_gone;
    free(packet);
    exchange->is_gone = true;
    if (exchange->is_streaming) {
        exchange_finish_soon(exchange);
    } else if (!was_gone && exchange->ending == nullptr && exchange->gone != nullptr) {
        exchange->gone(exchange->gone_arg);
    }
}

void exchange_open(struct listener *listener, struct connection *connection, struct packet *request,
                   struct endpoint *node)
{
    struct exchange *exchange = os_allocate(sizeof *exchange);
    exchange->listener = listener;
    exchange->next = listener->exchanges;
    exchange->connection = connection;
    exchange->request = request;
    exchange->arrived_ns = request->arrived_ns;
    listener->exchanges = exchange;
    *node = (struct endpoint){exchange_receive, exchange};
    exchange_parse(exchange);
    if (slice_is_present(exchange_header(exchange, "Expect", nullptr))) {
        connection_send(connection, SIDE_NODE, PACKET_HEAD, 100, slice_of(nullptr));
    }
    listener->request(listener->arg, exchange);
}

void listener_reset(struct listener *listener)
{
    while (listener->exchanges != nullptr) {
        exchange_free(listener->exchanges);
    }
}

/* ---- the response ---- */

bool exchange_admit_long(struct exchange *exchange)
{
    (void)exchange;
    return true;
}

void exchange_expect_wait(struct exchange *exchange)
{
    (void)exchange;
}

void exchange_expect_soon(struct exchange *exchange)
{
    (void)exchange;
}

void exchange_watch(struct exchange *exchange, void (*gone)(void *arg), void *arg)
{
    exchange->gone = gone;
    exchange->gone_arg = arg;
}

static void exchange_send_head(struct exchange *exchange, unsigned status, const struct http_header *headers,
                               size_t n_headers)
{
    struct buffer lines = {0};
    for (size_t i = 0; i < n_headers; i++) {
        buffer_append_slice(&lines, slice_of(headers[i].name));
        buffer_append_slice(&lines, slice_of(": "));
        buffer_append_slice(&lines, slice_of(headers[i].value));
        buffer_append_slice(&lines, slice_of("\r\n"));
    }
    connection_send(exchange->connection, SIDE_NODE, PACKET_HEAD, status, buffer_slice(&lines));
    buffer_close(&lines);
}

void exchange_stream_begin(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, const struct exchange_stream *stream)
{
    exchange->is_streaming = true;
    exchange->stream = *stream;
    exchange_send_head(exchange, status, headers, n_headers);
    if (exchange->is_gone) {
        exchange_finish_soon(exchange);
    }
}

bool exchange_write(struct exchange *exchange, struct slice bytes)
{
    if (exchange->ending == nullptr && bytes.len > 0) {
        connection_send(exchange->connection, SIDE_NODE, PACKET_BODY, 0, bytes);
    }
    return exchange->ending == nullptr;
}

size_t exchange_unsent(const struct exchange *exchange)
{
    (void)exchange;
    return 0;
}

void exchange_end(struct exchange *exchange)
{
    if (exchange->ending == nullptr) {
        connection_send(exchange->connection, SIDE_NODE, PACKET_END, 0, slice_of(nullptr));
    }
    exchange_finish_soon(exchange);
}

void exchange_stream_cut(struct exchange *exchange)
{
    exchange_finish_soon(exchange);
}

void exchange_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                     struct slice body)
{
    exchange_send_head(exchange, status, headers, n_headers);
    (void)exchange_write(exchange, body);
    exchange_end(exchange);
}

void exchange_answer_large(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, struct buffer *body)
{
    exchange_answer(exchange, status, headers, n_headers, buffer_slice(body));
    buffer_close(body);
}

/* ---- stubs: the service gets no http_server here, and so never calls these ---- */

int64_t http_certificate_expiry_s(const struct http_server *server)
{
    (void)server;
    abort();
}

size_t http_connections(const struct http_server *server)
{
    (void)server;
    abort();
}

struct http_load http_load(const struct http_server *server)
{
    (void)server;
    abort();
}
