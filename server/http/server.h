/* server: the state of an HTTP server, and the functions that this module's files call in each other. */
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
    uv_poll_t watch;  /* the epoll descriptor for hang-ups */
    uv_timer_t timer; /* the earliest of MHD's timeout and our deadlines */
    uv_prepare_t prepare;
    uv_idle_t idle; /* runs while the loop must not sleep */
    int listen_fd;  /* -1 after http_quiesce */
    int watch_fd;
    int ended_fd;                       /* a socket whose peer has closed; replaces a detached one in MHD */
    struct connection_queue given;      /* passed to MHD, which hasn't announced them yet */
    struct connection_queue handshakes; /* the TLS handshakes that MHD retries in each run */
    bool is_compat;                     /* use only MHD's documented behaviour */
    bool cuts_target_at_zero;           /* MHD before 1.0 ends the request target at a zero byte */
    uint16_t port;
    bool wanted;           /* something happened since the last run of MHD */
    bool running;          /* MHD is running */
    bool has_completed;    /* MHD's latest run has completed an exchange */
    bool hung_up;          /* the descriptor for hang-ups and first bytes is readable */
    bool acceptable;       /* the listening socket is readable */
    bool accept_suspended; /* until accept_resume_ms */
    bool quiesced;
    uint64_t event_ms; /* when server_wake was last called */
    uint64_t accept_resume_ms;
    uint64_t watch_resume_ms; /* `watch` is stopped until then; UINT64_MAX: it isn't */
    uint64_t storm_end_ms;
    uint64_t accept_said_ms; /* when an accept problem was last logged; 0: never */
    size_t n_connections;
    size_t n_queued[CONNECTION_QUEUES]; /* the connections in each place */
    size_t n_pending;                   /* exchanges that `request` was called for and that haven't ended */
    size_t n_unanswered;                /* pending exchanges that have no response yet */
    size_t n_open;                      /* streams that can still be written to */
    size_t n_quiet;                     /* streams that have nothing to send */
    size_t n_long;                      /* exchanges admitted to wait or stream */
    size_t n_new_requests;              /* requests that became complete in this iteration */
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

void server_wake(struct http_server *server); /* MHD runs before the loop sleeps again */
uint64_t server_now_ms(const struct http_server *server);
unsigned server_idle_s(const struct http_server *server); /* the timeout for an inactive connection */
void server_release_handle(struct http_server *server);   /* counts a closed handle; the last one frees the server */
/* Close a poll handle before its descriptor: libuv still passes that to epoll_ctl. */
void server_close_handle(uv_handle_t *handle);

/* ---- library.c ---- */

struct MHD_Daemon *library_start(struct http_server *server); /* NULL and errno when that fails */
void library_run(struct http_server *server);
void connection_give(struct connection *connection); /* passes it to MHD; frees it on failure */

/* ---- reserve.c ---- */

bool reserve_allows_keep_alive(const struct http_server *server);
/* Shut down up to `most` stalled connections and return how many; their descriptors are free once MHD has run. */
size_t reserve_evict(struct http_server *server, size_t most);
size_t reserve_evict_from(struct http_server *server, enum connection_place place, uint64_t grace_ms, size_t most);

/* ---- accept_uv.c ---- */

void server_accept(struct http_server *server);
void server_watch_listening(struct http_server *server);
void server_stop_listening(struct http_server *server); /* accepts what is queued and fits, then closes the socket */

/* ---- inline_wait.c ---- */

void exchange_hold_or_park(struct exchange *exchange); /* called by MHD's handler if there is no response yet */
void exchange_orphan(struct exchange *exchange);       /* MHD is about to close its connection */
void orphan_answer(struct exchange *exchange);         /* frees it */
void server_end_holds(struct http_server *server, uint64_t now_ms); /* ends overdue holds; MHD must run next */
bool server_is_transferring(const struct http_server *server);      /* a request or a response is partly read or sent */
/* Returns false if MHD's request to run at once can only be due to held exchanges, and may be ignored. */
bool server_may_have_work(const struct http_server *server);

/* ---- deferred.c ---- */

bool exchange_defer_if_over_limit(struct exchange *exchange); /* true: deferred, and MHD will call its handler again */
void server_admit_deferred(struct http_server *server);       /* once in each iteration; MHD must run next */

/* ---- detached.c ---- */

enum error away_open(struct http_server *server, struct error_text *text) MUST_CHECK;
void away_close(struct http_server *server); /* after MHD has stopped: sends what fits, then closes */
void server_leave(struct http_server *server, uint64_t now_ms); /* detaches the connections that have waited long */
void server_return(struct http_server *server);                 /* sends the responses of detached connections */
/* Detaches a `resting` connection and makes it `idle`; MHD must run next. Returns false if it can't be detached. */
bool connection_leave_idle(struct connection *connection);
void away_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                 struct slice body);

/* ---- hangup_uv.c: watches the sockets that MHD doesn't ---- */

enum error watch_open(struct http_server *server, struct error_text *text) MUST_CHECK;
void watch_start(struct http_server *server); /* starts polling the epoll set on the event loop */
void watch_close(struct http_server *server); /* closes the epoll set, but not its libuv handle */
void watch_begin(struct exchange *exchange);  /* watches for a disconnect, or for room if a response is being sent */
void watch_end(struct exchange *exchange);    /* does nothing if the exchange isn't watched */
bool watch_silent(struct connection *connection);   /* watches for input or a disconnect; returns false on failure */
bool watch_writable(struct connection *connection); /* watches for room, for a TLS handshake; false on failure */
void watch_collect(struct http_server *server);
void watch_resume_handshakes(struct http_server *server); /* resumes all of them, before MHD stops */

/* ---- handshake_tls.c ---- */

void handshake_init(struct connection *connection);   /* MHD has announced a TLS connection */
void handshake_close(struct connection *connection);  /* MHD has closed a connection of any kind */
void handshakes_suspend(struct http_server *server);  /* after a run of MHD */
void handshake_resume(struct connection *connection); /* the caller has already stopped watching it */
/* Returns how long to wait although MHD asks to run at once. In compatibility mode, MHD does so for as long as a
 * handshake waits for its client. Otherwise returns 0. */
uint64_t handshakes_retry_ms(const struct http_server *server);

/* ---- certificate_tls.c ---- */

enum error certificate_read(const struct http_tls_files *files, struct certificate **certificate,
                            struct error_text *text) MUST_CHECK;
void certificate_release(struct certificate *certificate); /* the last reference frees it; NULL is allowed */
int64_t certificate_expiry_s(const struct certificate *certificate);
/* The MHD options that make it fetch this server's certificate through a callback. */
#define CERTIFICATE_OPTIONS 3u
void certificate_fill_options(struct MHD_OptionItem options[CERTIFICATE_OPTIONS]);
/* Sets the certificate of a TLS session. Returns a reference, which the caller keeps while the session is in use. */
struct certificate *certificate_attach(struct certificate *certificate, struct gnutls_session_int *session);

/* ---- drain_uv.c: discards the rest of a rejected request ----
 * Closing a socket with unread bytes resets the connection, and the client may then lose the error response. So the
 * descriptor is duplicated before MHD closes it, and further input is discarded until the client closes, `budget` bytes
 * have arrived, or the request timeout has passed. */

struct drain *drain_open(struct http_server *server, int fd, size_t budget); /* NULL: no room for another */
void drain_start(struct drain *drain);                                       /* MHD has closed its own descriptor */
void drain_expire(struct http_server *server, uint64_t now_ms);
uint64_t drain_next_deadline(const struct http_server *server); /* UINT64_MAX: none */

#endif
