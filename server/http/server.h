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
    int ended_fd;                       /* a socket whose other side has closed: what MHD is left with */
    struct connection_queue given;      /* to MHD, which hasn't announced them yet */
    struct connection_queue handshakes; /* the TLS handshakes that MHD retries in each run */
    bool is_compat;                     /* documented behaviour of MHD only */
    bool cuts_target_at_zero;           /* a defect of MHD before 1.0 */
    uint16_t port;
    bool wanted;           /* something happened since the last run of MHD */
    bool running;          /* inside that run */
    bool has_completed;    /* that run has ended an exchange */
    bool hung_up;          /* the descriptor for hang-ups and first bytes is readable */
    bool acceptable;       /* the listening socket is readable */
    bool accept_suspended; /* until accept_resume_ms */
    bool quiesced;
    uint64_t event_ms; /* when it was last woken by anything but its timer */
    uint64_t accept_resume_ms;
    uint64_t watch_resume_ms; /* `watch` is stopped until then; UINT64_MAX: it isn't */
    uint64_t storm_end_ms;
    uint64_t accept_said_ms; /* when the log was told last; 0: never */
    size_t n_connections;
    size_t n_queued[CONNECTION_QUEUES]; /* of these, in each place */
    size_t n_pending;                   /* exchanges that `request` was called for and that haven't ended */
    size_t n_unanswered;                /* of these, the ones without an answer */
    size_t n_open;                      /* of these, streams that may be written to */
    size_t n_quiet;                     /* of these, the ones with nothing to send */
    size_t n_long;                      /* exchanges admitted to wait or stream */
    size_t n_new_requests;              /* completely read in this turn */
    uint64_t n_evictions;
    TAILQ_HEAD(, exchange) calls;
    struct connection_queue queues[CONNECTION_QUEUES];
    TAILQ_HEAD(, drain) drains; /* that read, in the order of their deadlines */
    size_t n_drains;
    size_t n_handles; /* libuv handles that are open */
    void (*closed)(void *arg);
    void *closed_arg;
};

/* ---- server_uv.c ---- */

void server_wake(struct http_server *server); /* MHD runs before the loop sleeps again */
uint64_t server_now_ms(const struct http_server *server);
unsigned server_idle_s(const struct http_server *server); /* what MHD is told: a connection on which no byte moves */
void server_release_handle(
    struct http_server *server); /* one handle is closed; after the last one the server is freed */
/* Close a poll handle before its descriptor: libuv still passes that to epoll_ctl. */
void server_close_handle(uv_handle_t *handle);

/* ---- library.c ---- */

struct MHD_Daemon *library_start(struct http_server *server); /* NULL and errno when that fails */
void library_run(struct http_server *server);
void connection_give(struct connection *connection); /* to MHD; freed when that fails */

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

void exchange_hold_or_park(struct exchange *exchange);              /* from MHD's handler, which has no answer yet */
void exchange_orphan(struct exchange *exchange);                    /* MHD is about to close its connection */
void orphan_answer(struct exchange *exchange);                      /* frees it */
void server_end_holds(struct http_server *server, uint64_t now_ms); /* those that have lasted long; MHD must run next */
bool server_is_transferring(const struct http_server *server);      /* a request or a response is partly read or sent */
/* MHD wants to run at once: false when that is only for those that are held. */
bool server_may_have_work(const struct http_server *server);

/* ---- deferred.c ---- */

bool exchange_defer_if_over_limit(struct exchange *exchange); /* from MHD's handler, which is called again if true */
void server_admit_deferred(struct http_server *server);       /* once per turn; MHD must run next */

/* ---- detached.c ---- */

enum error away_open(struct http_server *server, struct error_text *text) MUST_CHECK;
void away_close(struct http_server *server);                    /* sends what is taken at once; MHD has stopped */
void server_leave(struct http_server *server, uint64_t now_ms); /* those that have waited for a while */
void server_return(struct http_server *server);                 /* those that are answered */
/* From `resting` to `idle`; MHD must run next. False: it has to stay. */
bool connection_leave_idle(struct connection *connection);
void away_answer(struct exchange *exchange, unsigned status, const struct http_header *headers, size_t n_headers,
                 struct slice body);

/* ---- hangup_uv.c: who hangs up, or takes the rest of an answer ---- */

enum error watch_open(struct http_server *server, struct error_text *text) MUST_CHECK;
void watch_start(struct http_server *server); /* its handle, on the loop */
void watch_close(struct http_server *server); /* but for its handle */
void watch_begin(
    struct exchange *exchange);            /* until watch_end, or the hang-up, which is seen also when it was before */
void watch_end(struct exchange *exchange); /* nothing, when it isn't watched */
bool watch_silent(
    struct connection *connection); /* until it speaks or ends, when MHD gets it; false: it can't be watched */
bool watch_writable(struct connection *connection); /* the same for a handshake, until its socket takes more */
void watch_collect(struct http_server *server);
void watch_resume_handshakes(struct http_server *server); /* all of them, before MHD stops */

/* ---- handshake_tls.c ---- */

void handshake_init(struct connection *connection);   /* MHD has announced a TLS connection */
void handshake_close(struct connection *connection);  /* MHD has closed a connection of any kind */
void handshakes_suspend(struct http_server *server);  /* after a run of MHD */
void handshake_resume(struct connection *connection); /* it is no longer watched */
/* MHD wants to run at once: how long to wait, because that may be only for handshakes that wait for their clients. */
uint64_t handshakes_retry_ms(const struct http_server *server);

/* ---- certificate_tls.c ---- */

enum error certificate_read(const struct http_tls_files *files, struct certificate **certificate,
                            struct error_text *text) MUST_CHECK;
void certificate_release(struct certificate *certificate); /* the last reference frees it; NULL is allowed */
int64_t certificate_expiry_s(const struct certificate *certificate);
/* What makes a daemon ask for the certificate of its server. */
#define CERTIFICATE_OPTIONS 3u
void certificate_fill_options(struct MHD_OptionItem options[CERTIFICATE_OPTIONS]);
/* Makes it the certificate of a session, and returns a reference that is to be kept for as long as the session is used. */
struct certificate *certificate_attach(struct certificate *certificate, struct gnutls_session_int *session);

/* ---- drain_uv.c: reading out what a refused upload still sends ----
 * A socket that is closed with unread bytes resets its connection, and the client may lose the answer that told it why.
 * So the descriptor is doubled before MHD closes it, and what comes is thrown away: to the end of the stream, the budget,
 * or the deadline. */

struct drain *drain_open(struct http_server *server, int fd, size_t budget); /* NULL: there are too many already */
void drain_start(struct drain *drain);                                       /* MHD has closed its own descriptor */
void drain_expire(struct http_server *server, uint64_t now_ms);
uint64_t drain_next_deadline(const struct http_server *server); /* UINT64_MAX: none */

#endif
