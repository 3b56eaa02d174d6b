/* exchange: the state of one request and its response, and the functions that work on it. The server allocates and
 * frees every exchange; exchange.c describes its life cycle. MHD is libmicrohttpd.
 *
 * A *held* exchange awaits its response without being suspended in MHD (inline_wait.c). A *detached* connection has
 * been taken away from MHD, to save its buffers there (detached.c). */
#ifndef BATON_HTTP_EXCHANGE_H
#define BATON_HTTP_EXCHANGE_H

#include "http/connection.h"
#include "http/http.h"

struct stream;

/* Whether the connection stays open after the response, and which Connection header the response gets. */
enum answer_end {
    ANSWER_KEEPS,      /* stays open without a header, the default of HTTP/1.1 */
    ANSWER_KEEPS_SAID, /* stays open, with the keep-alive header that HTTP/1.0 needs */
    ANSWER_CLOSES,
};

/* The states of an exchange. Only exchange_move changes the state. */
enum exchange_state {
    EXCHANGE_HEAD,       /* the request line has arrived, and the headers are being read */
    EXCHANGE_BODY,       /* the body is being collected */
    EXCHANGE_DISCARDING, /* the body is too large, and the rest is discarded */
    EXCHANGE_ASKED,      /* the owner's callback is running, inside MHD's handler */
    EXCHANGE_HELD,       /* awaits the response; MHD calls the handler again in each run */
    EXCHANGE_ORPHANED,   /* was held, but MHD has closed its connection before the owner responded */
    EXCHANGE_PARKED,     /* awaits the response, with its connection suspended in MHD */
    EXCHANGE_AWAY,       /* awaits the response, with its connection detached from MHD */
    EXCHANGE_ANSWERED,   /* has a response or a stream, which MHD's handler has yet to queue */
    EXCHANGE_STREAMING,  /* MHD is sending a stream, and fetches its bytes */
    EXCHANGE_QUIET,      /* a stream with nothing to send, suspended until the next write */
    EXCHANGE_SENDING,    /* the response, or the end of a stream, is being sent */
    EXCHANGE_OVER,       /* a stream has finished, and its `closed` callback is pending */
};

/* The callback that is queued for the owner. There is at most one: `closed` replaces a pending `room`. */
enum exchange_call { EXCHANGE_CALL_NONE, EXCHANGE_CALL_GONE, EXCHANGE_CALL_ROOM, EXCHANGE_CALL_CLOSED };

struct exchange {
    struct http_server *server;
    struct connection *connection; /* NULL in EXCHANGE_OVER and EXCHANGE_ORPHANED */
    struct MHD_Connection *mhd;    /* NULL in those two states, and once the connection is detached */
    enum exchange_state state;
    struct slice method;
    char *method_copy;  /* owned; holds `method` once MHD's memory is gone */
    struct slice path;  /* points into `target` */
    struct buffer body; /* the request's body; later the serialized response, if detached */
    size_t body_limit;
    size_t discarded;
    struct http_pair *query; /* the array is owned; its slices point into MHD's memory */
    size_t n_query;
    uint64_t absent_lengths;    /* bit n is set if no header has a name whose length modulo 64 is n */
    bool knows_chunks;          /* the client's HTTP is newer than 1.0 */
    bool is_reading_chunks;     /* counted in the server's `n_reading_chunks` */
    enum answer_end answer_end; /* set when the connection is detached */
    size_t sent;                /* the bytes of a detached response that are already sent */
    unsigned status;
    struct MHD_Response *response; /* owned until the exchange ends */
    struct stream *stream;         /* owned; NULL unless the response is a stream */
    void (*gone)(void *arg);       /* set by exchange_watch; reset when the owner responds */
    void *gone_arg;
    uint64_t deferred_at_ms; /* when it was deferred (deferred.c), on the loop's clock; 0: never */
    bool is_long;            /* admitted by exchange_admit_long, and counted in the server's `n_long` */
    bool is_watched;         /* its socket is in the epoll set of hangup_uv.c */
    enum exchange_call call;
    TAILQ_ENTRY(exchange) call_entry; /* in the server's `calls` while a callback is queued */
    char target[];                    /* the request target (path and query), as sent */
};

/* ---- raw_response.c ---- */

/* Serializes the response of a detached connection into `bytes`, as MHD would have written it. */
void answer_render(const struct exchange *exchange, unsigned status, enum answer_end end,
                   const struct http_header *headers, size_t n_headers, struct slice body, struct buffer *bytes);

/* ---- exchange.c: MHD's callbacks, and the life cycle ---- */

void *exchange_open(void *cls, const char *target, struct MHD_Connection *mhd);
enum MHD_Result exchange_handle(void *cls, struct MHD_Connection *mhd, const char *url, const char *method,
                                const char *version, const char *upload, size_t *upload_len, void **context);
void exchange_completed(void *cls, struct MHD_Connection *mhd, void **context, enum MHD_RequestTerminationCode code);
void exchange_move(struct exchange *exchange, enum exchange_state to); /* checks that the transition is legal */
/* Stores the response for MHD's handler to queue, and resumes the connection if it is suspended. */
void exchange_hand_over(struct exchange *exchange, unsigned status, struct MHD_Response *response,
                        const struct http_header *headers, size_t n_headers);
/* Prepares the exchange to outlive its connection in MHD, and moves it to state `to`. Drops all pointers into MHD's
 * memory: copies the method, and discards the query parameters. */
void exchange_part(struct exchange *exchange, enum exchange_state to);
/* Removes the exchange from its connection and frees it. Two kinds are freed later: a stream after its `closed`
 * callback, and a held exchange when the owner responds. */
void exchange_finish(struct exchange *exchange);
void exchange_free(struct exchange *exchange);

/* ---- stream.c ---- */

void stream_queued(struct exchange *exchange);    /* call just before the response is queued in MHD */
void stream_cut(struct exchange *exchange);       /* aborts the stream by shutting its socket down */
void stream_completed(struct exchange *exchange); /* MHD has finished the response, but still has the connection */
void stream_finish(struct exchange *exchange);    /* removes the stream from its connection, and queues `closed` */
void stream_call(struct exchange *exchange, enum exchange_call call);
void exchange_stream_free(struct stream *stream); /* NULL does nothing */

/* ---- callbacks.c: queued callbacks to the owner ---- */

void exchange_tell_later(struct exchange *exchange, enum exchange_call call); /* replaces any queued callback */
void exchange_tell_not(struct exchange *exchange);
void server_tell(struct http_server *server, size_t n); /* delivers up to `n` queued callbacks */

/* ---- headers.c ---- */

/* Like exchange_header, but without trimming whitespace: returns the value as MHD itself interprets it. */
struct slice exchange_raw_header(const struct exchange *exchange, const char *name, size_t *count);
void exchange_read_headers(struct exchange *exchange); /* fills `absent_lengths`, to speed up lookups */
void exchange_read_query(struct exchange *exchange);
/* Returns false if MHD has cut the request target short at a zero byte, as versions before 1.0 do. */
bool exchange_line_is_whole(const struct exchange *exchange, const char *url, const char *version);
bool exchange_is_chunked(const struct exchange *exchange);
/* Gets the declared length of the body, or 0 for a chunked one. Returns false if the length is ambiguous or the
 * transfer encoding is unsupported. */
bool exchange_read_length(const struct exchange *exchange, uint64_t *length);
/* Decides on keep-alive from the request's Connection header and HTTP version. */
enum answer_end exchange_answer_end(const struct exchange *exchange);
/* Returns false if the largest possible response headers might not fit into the connection's memory in MHD. */
bool exchange_leaves_room(const struct exchange *exchange);
/* The same test for a request target alone, before MHD has parsed its query. */
bool target_leaves_room(const char *target);

#endif
