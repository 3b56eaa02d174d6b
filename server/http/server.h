/* server: the state of an HTTP server, and the functions that this module's files share. MHD is libmicrohttpd, and a
 * *run* is one call of MHD_run. connection.h explains the states (places) of a connection.
 *
 * The *handler* is the callback that MHD calls for a request, exchange_handle. In *compatibility mode*, the server
 * relies only on MHD's documented behaviour. */
#ifndef BATON_HTTP_SERVER_H
#define BATON_HTTP_SERVER_H

#include <microhttpd.h>
#include <sys/queue.h>

#include "http/connection.h"
#include "http/exchange.h"
#include "http/http.h"
#include "http/socket.h"

struct gnutls_session_int;

struct http_server {
    struct http_options options;
    struct MHD_Daemon *daemon;
    struct certificate *certificate; /* NULL: plain HTTP */
    uv_poll_t epoll;                 /* MHD's epoll descriptor */
    uv_poll_t listening;
    uv_poll_t watch;  /* polls `watch_fd`, the epoll set of hangup_uv.c */
    uv_timer_t timer; /* fires at MHD's timeout or the earliest deadline, whichever is first */
    uv_prepare_t prepare;
    uv_idle_t idle; /* active while work is pending, to keep the event loop from sleeping */
    int listen_fd;  /* -1 after http_quiesce */
    int watch_fd;
    int ended_fd;                       /* a socket at EOF, which MHD gets in place of a detached one */
    struct connection_queue given;      /* connections passed to MHD that it hasn't reported as started yet */
    struct connection_queue handshakes; /* the TLS handshakes that MHD retries in each run */
    bool is_compat;                     /* use only MHD's documented behaviour */
    bool is_before_1_0;                 /* MHD is older than 1.0, and has faults that need workarounds */
    uint16_t port;
    bool wanted;           /* an event has occurred since MHD's last run, so MHD must run again */
    bool running;          /* MHD is running */
    bool has_completed;    /* MHD's latest run has completed an exchange */
    bool hung_up;          /* the epoll set of hangup_uv.c has events to collect */
    bool acceptable;       /* the listening socket is readable */
    bool accept_suspended; /* no connection is accepted until `accept_resume_ms` */
    bool quiesced;
    uint64_t event_ms; /* when server_wake was last called */
    uint64_t accept_resume_ms;
    uint64_t watch_resume_ms; /* polling of `watch` is paused until then; UINT64_MAX: not paused */
    uint64_t storm_end_ms;
    uint64_t accept_said_ms; /* when an accept problem was last logged; 0: never */
    size_t n_connections;
    size_t n_queued[CONNECTION_QUEUES]; /* the number of connections in each place */
    size_t n_pending;                   /* exchanges that have reached EXCHANGE_ASKED, and haven't ended */
    size_t n_unanswered;                /* pending exchanges that have no response yet */
    size_t n_open;                      /* streams that can still be written to */
    size_t n_quiet;                     /* streams that have nothing to send */
    size_t n_long;                      /* exchanges admitted to wait or stream */
    size_t n_reading_chunks;            /* exchanges whose chunked body is arriving */
    size_t n_new_requests;              /* requests that became complete in this loop iteration */
    uint64_t n_evictions;
    TAILQ_HEAD(, exchange) calls;
    struct connection_queue queues[CONNECTION_QUEUES];
    TAILQ_HEAD(, drain) drains; /* the started drains, in the order of their deadlines */
    size_t n_drains;
    size_t n_handles; /* libuv handles that are open */
    void (*closed)(void *arg);
    void *closed_arg;
};

/* ---- server_uv.c ---- */

void server_wake(struct http_server *server); /* makes MHD run before the event loop next sleeps */
uint64_t server_now_ms(const struct http_server *server);
unsigned server_idle_s(const struct http_server *server); /* the timeout for an inactive connection */
void server_release_handle(struct http_server *server);   /* counts a closed handle; the last one frees the server */
/* Closes one of the server's libuv handles. Close a poll handle before its descriptor, because libuv passes the
 * descriptor to epoll_ctl while it closes the handle. */
void server_close_handle(uv_handle_t *handle);

/* ---- library.c ---- */

struct MHD_Daemon *library_start(struct http_server *server); /* returns NULL and sets errno on failure */
void library_run(struct http_server *server);
void connection_give(struct connection *connection); /* passes the socket to MHD; frees `connection` on failure */

/* ---- reserve.c ---- */

bool reserve_allows_keep_alive(const struct http_server *server);
/* Both shut down up to `most` stalled connections, and return their number. The descriptors are free once MHD has run.
 * reserve_evict chooses the fullest of the places that it may evict from; reserve_evict_from takes connections in
 * `place` that have been stalled for `grace_ms`. */
size_t reserve_evict(struct http_server *server, size_t most);
size_t reserve_evict_from(struct http_server *server, enum connection_place place, uint64_t grace_ms, size_t most);

/* ---- accept_uv.c ---- */

void server_accept(struct http_server *server);
void server_watch_listening(struct http_server *server);
/* Accepts the clients in the accept queue, up to the connection limit, and then closes the listening socket. */
void server_stop_listening(struct http_server *server);

/* ---- inline_wait.c ---- */

void exchange_hold_or_park(struct exchange *exchange); /* called by MHD's handler if there is no response yet */
void exchange_orphan(struct exchange *exchange);       /* call when MHD is closing a held exchange's connection */
void orphan_answer(struct exchange *exchange);         /* frees an orphaned exchange when its owner responds */
/* Moves the held connections whose time is up to `busy`. MHD must run next, which suspends them. */
void server_end_holds(struct http_server *server, uint64_t now_ms);
bool server_is_transferring(const struct http_server *server); /* a request or a response is partly read or sent */
/* MHD reports a timeout of 0 whenever an exchange is held. Returns false if held exchanges are the only possible cause
 * of such a timeout, so that the caller may ignore it. */
bool server_may_have_work(const struct http_server *server);

/* ---- deferred.c ---- */

/* Defers a complete request if this loop iteration has already had its quota, and exchange_can_be_deferred allows it.
 * Returns true while the request is deferred; MHD then calls the handler again in its next run. */
bool exchange_defer_if_over_limit(struct exchange *exchange);
/* Lets the oldest deferred requests proceed, and resets the quota of new ones. Call it once in each loop iteration; MHD
 * must run next. */
void server_admit_deferred(struct http_server *server);

/* ---- detached.c ---- */

enum error away_open(struct http_server *server, struct error_text *text) MUST_CHECK;
/* Closes all detached connections, after sending as much of their responses as the sockets accept. MHD must have
 * stopped. */
void away_close(struct http_server *server);
/* Detaches the `patient` connections that are due, where possible. */
void server_leave(struct http_server *server, uint64_t now_ms);
void server_return(struct http_server *server); /* sends the responses of detached connections */
/* Detaches a `resting` connection and makes it `idle`; MHD must run next. Returns false if it can't be detached. */
bool connection_leave_idle(struct connection *connection);
void away_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                 struct slice body);

/* ---- hangup_uv.c: an epoll set for the sockets that MHD doesn't watch ---- */

enum error watch_open(struct http_server *server, struct error_text *text) MUST_CHECK;
void watch_start(struct http_server *server); /* starts polling the epoll set on the event loop */
void watch_close(struct http_server *server); /* closes the epoll set, but not its libuv handle */
/* Watches the exchange's socket for a disconnect, or for writability while a detached response is being sent. */
void watch_begin(struct exchange *exchange);
void watch_end(struct exchange *exchange);          /* does nothing if the exchange isn't watched */
bool watch_silent(struct connection *connection);   /* watches for input or a disconnect; returns false on failure */
bool watch_writable(struct connection *connection); /* watches for writability; returns false on failure */
void watch_collect(struct http_server *server);
void watch_resume_handshakes(struct http_server *server); /* resumes all suspended handshakes; call before MHD stops */

/* ---- handshake_tls.c ---- */

void handshake_init(struct connection *connection);  /* call when MHD reports a new TLS connection */
void handshake_close(struct connection *connection); /* call when MHD has closed a connection, with or without TLS */
/* Call after MHD has run. Suspends the handshakes that await their client, except in compatibility mode. */
void handshakes_suspend(struct http_server *server);
void handshake_resume(struct connection *connection); /* the caller must have removed the socket from the epoll set */
/* Returns how long to delay MHD's next run when MHD reports a timeout of 0. In compatibility mode, MHD reports that for
 * as long as a TLS handshake waits for its client, which would spin the loop. Returns 0 in the normal mode, or if no
 * handshake is pending. */
uint64_t handshakes_retry_ms(const struct http_server *server);

/* ---- certificate_tls.c ---- */

enum error certificate_read(const struct http_tls_files *files, struct certificate **certificate,
                            struct error_text *text) MUST_CHECK;
void certificate_release(struct certificate *certificate); /* the last reference frees it; NULL is allowed */
int64_t certificate_expiry_s(const struct certificate *certificate);
/* certificate_fill_options writes this many MHD options, which set the TLS versions and make MHD fetch the certificate
 * through a callback. */
#define CERTIFICATE_OPTIONS 3u
void certificate_fill_options(struct MHD_OptionItem options[CERTIFICATE_OPTIONS]);
/* Sets the certificate of a TLS session. Returns a reference, which the caller keeps while the session is in use. */
struct certificate *certificate_attach(struct certificate *certificate, struct gnutls_session_int *session);

/* ---- drain_uv.c: discards the rest of a rejected request ----
 * Closing a socket with unread bytes resets the connection, and the client may then lose the error response. So the
 * descriptor is duplicated before MHD closes it, and further input is discarded until the client closes, `budget` bytes
 * have arrived, or the request timeout has passed. */

struct drain *drain_open(struct http_server *server, int fd, size_t budget); /* NULL if over the limit, or on failure */
void drain_start(struct drain *drain); /* call once MHD has closed its descriptor */
void drain_expire(struct http_server *server, uint64_t now_ms);
uint64_t drain_next_deadline(const struct http_server *server); /* UINT64_MAX if no drain is running */

#endif
