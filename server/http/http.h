/* http: libmicrohttpd on the loop. Exchanges come in whole (method, path, query, headers, body) and are answered once,
 * now or later. Knows no locks and no JSON.
 *
 * MHD runs without a thread of its own, driven by its epoll descriptor and by its timeout, in one place (a uv_prepare_t).
 * An exchange that isn't answered inside `request` is parked: its connection is suspended until exchange_answer, or, when a
 * long wait is expected, taken from MHD and given back to it behind the answer. For a short one it is only held. */
#ifndef BATON_HTTP_HTTP_H
#define BATON_HTTP_HTTP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/slice.h"

struct http_server;
struct exchange;

struct http_pair { /* one query parameter (percent-decoded) or header, in the order of arrival */
    struct slice name;
    struct slice value; /* absent for a query parameter without '=' */
};

struct http_header {
    const char *name;
    const char *value; /* copied */
};
/* How much of LIMIT_HTTP_ANSWER_BYTES the status line and the headers take that http adds; an owner's get the rest, with
 * ": " and the end of the line for each. */
#define HTTP_OWN_HEADER_BYTES 256u

struct http_tls_files {      /* PEM */
    const char *certificate; /* the server's, and those between it and its authority's */
    const char *key;
    struct slice certificate_pem; /* their contents, if the caller has read them; else absent */
    struct slice key_pem;
};

struct http_options {
    uv_loop_t *loop;
    const struct log *log;
    const char *listen_host; /* an address or a name; "" or "0.0.0.0" or "::" mean what they say */
    uint16_t listen_port;
    unsigned request_timeout_ms; /* a request unfinished after this is closed without an answer */
    size_t connections;          /* LIMIT_CONNECTIONS */
    size_t reserve; /* of these, kept for short requests (reserve.c); 0: none, and a full server evicts nobody */
    const struct http_tls_files *tls; /* HTTPS only, TLS 1.2 at least; NULL: plain HTTP only */
    bool compat; /* rely only on libmicrohttpd's documented behaviour, as with a version that is untested */
    /* How long a body may be for this method and path (LIMIT_BODY_BYTES when NULL). */
    size_t (*body_limit)(void *arg, struct slice method, struct slice path);
    /* A whole request. Everything of `exchange` is valid until it is answered. */
    void (*request)(void *arg, struct exchange *exchange);
    /* The body is over its bound: answer 413 before this returns (the connection is closed afterwards by http). */
    void (*body_too_large)(void *arg, struct exchange *exchange);
    void *arg;
};

enum error http_open(const struct http_options *options, struct http_server **server, struct error_text *text)
    MUST_CHECK;
/* Of HTTPS: handshakes from now on show what the files have now; open connections go on. On an error nothing changes. */
enum error http_read_certificate(struct http_server *server, const struct http_tls_files *files,
                                 struct error_text *text) MUST_CHECK;
/* When the first certificate of what it shows expires, as Unix time; 0: plain HTTP. */
int64_t http_certificate_expiry_s(const struct http_server *server);
uint16_t http_port(const struct http_server *server); /* what port 0 became */
/* Not from inside `request`. Accepts no more connections; exchanges under way go on, and their connections close after their answers. */
void http_quiesce(struct http_server *server);
/* Exchanges are pending, or something has arrived that wasn't looked at yet: who closes now cuts requests off. */
bool http_is_busy(const struct http_server *server);
size_t http_pending(const struct http_server *server);     /* exchanges unanswered or being sent */
size_t http_connections(const struct http_server *server); /* one whose client has gone counts until it is answered */
struct http_load {
    size_t long_requests; /* admitted by exchange_admit_long */
    size_t long_requests_limit;
    uint64_t evictions; /* connections closed to make room for new ones, since the start */
};
struct http_load http_load(const struct http_server *server);
/* Not from inside `request`. Every exchange must have been answered before, and every stream ended. What clients
 * don't take at once is lost. Frees, then calls `closed` on the loop, the last streams' `closed` before it. */
void http_close(struct http_server *server, void (*closed)(void *arg), void *arg);

struct slice exchange_method(const struct exchange *exchange);
struct slice exchange_path(const struct exchange *exchange); /* as sent, without the query, percent-encoded */
const struct http_pair *exchange_query(const struct exchange *exchange, size_t *n);
/* The only or first header of that name (case-insensitive); absent when missing. `*count` (may be NULL) says how many. */
struct slice exchange_header(const struct exchange *exchange, const char *name, size_t *count);
/* How many headers have names that begin with `prefix` (case-insensitive). */
size_t exchange_count_headers(const struct exchange *exchange, const char *prefix);
struct slice exchange_body(const struct exchange *exchange);
/* Where the client connected from: an IPv6 address, or ::ffff:A.B.C.D; zeros when the kernel doesn't say (it has gone). */
#define HTTP_ADDRESS_BYTES 16u
void exchange_client_address(const struct exchange *exchange, uint8_t address[HTTP_ADDRESS_BYTES]);
/* True when the client has closed or reset its connection (asks the socket now). */
bool exchange_is_gone(const struct exchange *exchange);
/* Milliseconds since the request arrived, including its time in the kernel's buffer (asks the socket now); UINT64_MAX when
 * the connection is closed. */
uint64_t exchange_age_ms(const struct exchange *exchange);
/* Milliseconds since the request was deferred in a burst; 0 if it was not. No system call. */
uint64_t exchange_deferred_ms(const struct exchange *exchange);

/* To be called once before an exchange waits or streams; it then counts against the connections outside the reserve until it ends.
 * False: these are all in use, and the exchange must be answered soon. */
bool exchange_admit_long(struct exchange *exchange) MUST_CHECK;

/* Says, inside `request`, that the answer may take long. So that thousands can wait and cost their memory only, http lets
 * libmicrohttpd forget the exchange after a moment: headers and query parameters are gone once `request` has returned, while
 * method, path and body stay. It gets an answer, and no stream. */
void exchange_expect_wait(struct exchange *exchange);

/* Says instead that the answer will most likely be there within milliseconds, which makes the wait cheaper. The same things are
 * gone and stay as above; it gets no stream, and isn't watched. */
void exchange_expect_soon(struct exchange *exchange);

/* Calls `gone` once, on the loop, when the client closes or resets its connection (the end of its sending half counts)
 * before the exchange is answered or its stream begun; not from inside this call. The exchange is still to be answered, as
 * always. Once for an exchange, while it is parked or inside `request`. */
void exchange_watch(struct exchange *exchange, void (*gone)(void *arg), void *arg);

/* An answer without an end, in place of exchange_answer (once, while the exchange is parked or inside `request`; not inside
 * `body_too_large`): status and headers leave at once, the body is what exchange_write brings (chunked). `room` (may be NULL)
 * is called on the loop when a stream that had more than half of LIMIT_STREAM_BYTES unsent has less than that again;
 * `closed`, once and last, when the connection is over: because the client went, because it was cut, or after exchange_end.
 * Neither is called from inside the functions below. Until then the exchange stays valid. A stream counts in http_pending,
 * and http_quiesce leaves it open; it is for its owner to end, and has no time limit before. A HEAD gets status and headers,
 * and has ended when it begins. */
struct exchange_stream {
    void (*room)(void *arg);
    void (*closed)(void *arg);
    void *arg;
};
void exchange_stream_begin(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, const struct exchange_stream *stream);
/* Copies `bytes`. False when more than LIMIT_STREAM_BYTES would be unsent: nothing was taken, and the connection is cut. After
 * that, after exchange_end, and after the client has gone, writing does nothing and is false. */
bool exchange_write(struct exchange *exchange, struct slice bytes);
size_t exchange_unsent(const struct exchange *exchange); /* bytes written and not yet taken by the kernel */
/* What is unsent is still sent; a client that doesn't take it within the request timeout is cut. The connection goes on if
 * its client may use it again. Once more does nothing. */
void exchange_end(struct exchange *exchange);
/* In place of exchange_end, for a stream that can't be brought to its end: the client sees that it isn't whole. */
void exchange_stream_cut(struct exchange *exchange);

/* Once, at any time from inside `request` on. Copies status, headers and body; sends from the server's one place. */
void exchange_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                     struct slice body);
/* The same for a body that is too large to copy in one turn of the loop. Takes its memory, and leaves `body` empty. */
void exchange_answer_large(struct exchange *exchange, unsigned status, const struct http_header *headers,
                           size_t n_headers, struct buffer *body);

#endif
