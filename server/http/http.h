/* http: the HTTP server, built on libmicrohttpd (MHD). It knows nothing of locks or JSON.
 *
 * The server owns the listening socket, the client connections and their timeouts. An *exchange* is one request and
 * its response. batond opens the server at startup. For each complete request that it accepts, the server calls the
 * `request` callback, which is service_request in batond. The service, called the exchange's *owner* in this module,
 * responds exactly once with exchange_answer: inside the callback, or later, for example when Raft has committed a
 * write.
 *
 * MHD has no thread of its own. It runs on the event loop, just before the loop sleeps (server_uv.c), so none of these
 * functions needs a mutex. */
#ifndef BATON_HTTP_HTTP_H
#define BATON_HTTP_HTTP_H

#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/slice.h"

struct http_server;
struct exchange;

struct http_pair { /* a percent-decoded query parameter; exchange_query lists them in the order of arrival */
    struct slice name;
    struct slice value; /* absent for a query parameter without '=' */
};

struct http_header {
    const char *name;
    const char *value; /* copied */
};
/* The part of LIMIT_HTTP_ANSWER_BYTES that is set aside for the status line and the headers that the server adds. The
 * owner's headers, including ": " and the line ending of each, must fit into the rest. */
#define HTTP_OWN_HEADER_BYTES 256u

struct http_tls_files {      /* PEM files that the caller has read; the paths are only for messages */
    const char *certificate; /* the server's certificate, followed by any intermediate certificates */
    const char *key;
    struct slice certificate_pem;
    struct slice key_pem;
};

struct http_options {
    uv_loop_t *loop;
    const struct log *log;
    const char *listen_host; /* an IP address or a host name; "" listens on all addresses */
    uint16_t listen_port;
    unsigned request_timeout_ms; /* a connection that takes longer to send a request is closed without a response */
    size_t connections;          /* the maximum number of open connections, at most LIMIT_CONNECTIONS */
    /* The number of connections that waiting requests and streams may not use, so that short requests get through
     * (reserve.c). With 0, a server at its connection limit also doesn't evict stalled connections. */
    size_t reserve;
    const struct http_tls_files *tls; /* HTTPS only, TLS 1.2 at least; NULL: plain HTTP only */
    bool compat; /* use only MHD's documented behaviour, as the server does with an untested MHD version */
    /* Returns the maximum body size for this method and path. If NULL, the maximum is LIMIT_BODY_BYTES. */
    size_t (*body_limit)(void *arg, struct slice method, struct slice path);
    /* Called once for each complete request that the server doesn't reject or drop itself (exchange.c). `exchange` and
     * its data stay valid until the owner responds, but see exchange_expect_wait. */
    void (*request)(void *arg, struct exchange *exchange);
    /* Called instead of `request` if the body is too large. It must respond, with 413, before it returns. The server
     * then closes the connection. */
    void (*body_too_large)(void *arg, struct exchange *exchange);
    void *arg;
};

/* Starts listening. Fails if the address can't be bound or the TLS files are unusable. */
enum error http_open(const struct http_options *options, struct http_server **server, struct error_text *text)
    MUST_CHECK;
/* Replaces the certificate and key of an HTTPS server. New connections use them; open connections keep the old ones. On
 * an error, nothing changes. */
enum error http_read_certificate(struct http_server *server, const struct http_tls_files *files,
                                 struct error_text *text) MUST_CHECK;
/* The earliest expiry in the server's certificate chain, in Unix time; 0 for plain HTTP. */
int64_t http_certificate_expiry_s(const struct http_server *server);
uint16_t http_port(const struct http_server *server); /* the bound port, which the kernel chooses for port 0 */
/* Begins the shutdown: accepts the clients that are already queued, up to the connection limit, and stops listening.
 * Requests in progress continue, and each connection closes after its next response. Must not be called from inside
 * `request`. */
void http_quiesce(struct http_server *server);
/* Whether closing the server now would cut off a request: an exchange is pending, or input is still unread. */
bool http_is_busy(const struct http_server *server);
/* Counts the exchanges that await a response or are sending one. */
size_t http_pending(const struct http_server *server);
/* Counts the open connections. A disconnected client's connection counts until the owner has responded. */
size_t http_connections(const struct http_server *server);
struct http_load {
    size_t long_requests; /* waiting requests and streams, as admitted by exchange_admit_long */
    size_t long_requests_limit;
    uint64_t evictions; /* connections closed to make room for new ones, since the start */
};
struct http_load http_load(const struct http_server *server);
/* Closes all connections and frees the server; response bytes that a socket doesn't accept at once are lost. Then calls
 * `closed` from the event loop, after the `closed` callbacks of any streams. The owner must have responded to every
 * exchange and ended every stream. Must not be called from inside `request`. */
void http_close(struct http_server *server, void (*closed)(void *arg), void *arg);

struct slice exchange_method(const struct exchange *exchange);
struct slice exchange_path(const struct exchange *exchange); /* as sent, without the query, percent-encoded */
const struct http_pair *exchange_query(const struct exchange *exchange, size_t *n);
/* Returns the first header with this name (case-insensitive), or an absent slice. `*count` receives the number of such
 * headers; `count` may be NULL. */
struct slice exchange_header(const struct exchange *exchange, const char *name, size_t *count);
/* How many headers have names that begin with `prefix` (case-insensitive). */
size_t exchange_count_headers(const struct exchange *exchange, const char *prefix);
struct slice exchange_body(const struct exchange *exchange);
/* The client's address, as IPv6 or as ::ffff:A.B.C.D. All zeros if it is unknown, as after a connection reset. */
#define HTTP_ADDRESS_BYTES 16u
void exchange_client_address(const struct exchange *exchange, uint8_t address[HTTP_ADDRESS_BYTES]);
/* Whether the client has closed or reset its connection. Makes a system call. */
bool exchange_is_gone(const struct exchange *exchange);
/* Returns the milliseconds since the kernel last received data on the connection, which includes the time that the
 * request spent in the socket buffer. Returns UINT64_MAX if the server has closed the connection. Makes a system
 * call. */
uint64_t exchange_age_ms(const struct exchange *exchange);
/* Milliseconds since the server postponed this request during a burst (deferred.c); 0 if it did not. No system call. */
uint64_t exchange_deferred_ms(const struct exchange *exchange);

/* Call this once before an exchange begins to wait for a lock or to stream. The exchange then counts, until it ends,
 * against the limit for long requests: `connections` minus `reserve`. Returns false if that limit is reached; the owner
 * must then respond soon. */
bool exchange_admit_long(struct exchange *exchange) MUST_CHECK;

/* Call this inside `request` if the response may take long. The server may then detach the connection from MHD
 * (detached.c), which makes thousands of waiters cheap. The headers and query parameters are invalid once `request` has
 * returned; the method, path and body stay valid. The response must not be a stream. */
void exchange_expect_wait(struct exchange *exchange);

/* Call this instead of exchange_expect_wait if the response is likely within milliseconds, as for an ordinary write. It
 * usually saves the system calls of suspending the connection (inline_wait.c). The restrictions of exchange_expect_wait
 * apply, and exchange_watch must not be used. */
void exchange_expect_soon(struct exchange *exchange);

/* Calls `gone` once if the client closes, half-closes or resets its connection before the owner has responded or begun
 * a stream. If the kernel has no room for the watch, that is logged, and `gone` is not called. The callback runs from
 * the event loop, never inside this call, and the owner must still respond. Call this at most once for an exchange,
 * inside `request` or while its connection is suspended. */
void exchange_watch(struct exchange *exchange, void (*gone)(void *arg), void *arg);

/* Streaming responses. The owner calls exchange_stream_begin instead of exchange_answer, but not inside
 * `body_too_large`. The status and headers are sent at once, and exchange_write adds to the chunked body.
 *
 * `room` (may be NULL) is called when the unsent data, having exceeded half of LIMIT_STREAM_BYTES, falls below that
 * again. `closed` is called once, as the last callback: after the client has disconnected, the stream was cut, or
 * exchange_end has taken effect. The exchange is valid until then. Neither callback runs inside the functions below.
 *
 * An open stream has no time limit while its client keeps reading. It counts in http_pending and survives http_quiesce,
 * so the owner must end it. For a HEAD request, the stream ends right after its headers. */
struct exchange_stream {
    void (*room)(void *arg);
    void (*closed)(void *arg);
    void *arg;
};
void exchange_stream_begin(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, const struct exchange_stream *stream);
/* Appends a copy of `bytes` to the stream. If the unsent data would exceed LIMIT_STREAM_BYTES, cuts the connection
 * instead and returns false. Also returns false, and does nothing, once the stream was cut or ended or its client has
 * disconnected. */
bool exchange_write(struct exchange *exchange, struct slice bytes);
size_t exchange_unsent(const struct exchange *exchange); /* bytes written and not yet taken by the kernel */
/* Ends the stream after its unsent data. A client that doesn't read that data within the request timeout is
 * disconnected; otherwise the connection can be reused. A second call does nothing. */
void exchange_end(struct exchange *exchange);
/* Aborts the stream by closing the connection, so that the client can tell that the body is incomplete. Does nothing if
 * the stream was already ended or aborted. */
void exchange_stream_cut(struct exchange *exchange);

/* Responds to the exchange, inside `request` or at any later time. Copies the headers and the body, which are sent when
 * the server next runs. The owner must not use the exchange afterwards. */
void exchange_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                     struct slice body);
/* Like exchange_answer, but takes over the memory of a large body instead of copying it. Leaves `body` empty. */
void exchange_answer_large(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, struct buffer *body);

#endif
