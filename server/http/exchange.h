/* exchange: the state of one request and its response, and the functions that work on it. The server owns every
 * exchange; exchange.c describes its life cycle. */
#ifndef BATON_HTTP_EXCHANGE_H
#define BATON_HTTP_EXCHANGE_H

#include "http/connection.h"
#include "http/http.h"

struct stream;

/* What becomes of the connection behind an answer, and how its client is told. */
enum answer_end {
    ANSWER_KEEPS,      /* as HTTP/1.1 does when nothing is said */
    ANSWER_KEEPS_SAID, /* as an older client must hear */
    ANSWER_CLOSES,
};

/* How far an exchange is; exchange_move in exchange.c is the only door. */
enum exchange_state {
    EXCHANGE_HEAD,       /* the request line is here, headers are coming */
    EXCHANGE_BODY,       /* the body is being collected */
    EXCHANGE_DISCARDING, /* the body is over its bound, what comes is thrown away */
    EXCHANGE_ASKED,      /* the owner's callback is running, under MHD's handler */
    EXCHANGE_HELD,       /* MHD asks for the answer in each run */
    EXCHANGE_ORPHANED,   /* it was held, and its connection is gone */
    EXCHANGE_PARKED,     /* suspended until the answer comes */
    EXCHANGE_AWAY,       /* the same, but MHD has forgotten it */
    EXCHANGE_ANSWERED,   /* there is an answer, or a stream; MHD's handler is to queue it */
    EXCHANGE_STREAMING,  /* MHD has a stream, and asks for its bytes */
    EXCHANGE_QUIET,      /* a stream that has nothing to send: suspended until it has */
    EXCHANGE_SENDING,    /* MHD has the answer, or all of a stream; what follows is its end */
    EXCHANGE_OVER, /* MHD is done with a stream, and its connection isn't ours any more; its owner is to be told */
};

/* What an owner is to be told; at most one thing at a time, since a stream that is over has no room. */
enum exchange_call { EXCHANGE_CALL_NONE, EXCHANGE_CALL_GONE, EXCHANGE_CALL_ROOM, EXCHANGE_CALL_CLOSED };

struct exchange {
    struct http_server *server;
    struct connection *connection; /* NULL when over or orphaned … */
    struct MHD_Connection *mhd;    /* … likewise, and from `away` on */
    enum exchange_state state;
    struct slice method;
    char *method_copy;  /* owned; what `method` is without MHD, else NULL */
    struct slice path;  /* in target */
    struct buffer body; /* of an answer that MHD doesn't send: all that is left to send of it */
    size_t body_limit;
    size_t discarded;
    struct http_pair *query; /* owned; points into MHD's memory */
    size_t n_query;
    uint64_t absent_lengths;    /* bit n: no header has a name of n bytes, nor of 64 more */
    bool knows_chunks;          /* the client's HTTP is newer than 1.0 */
    enum answer_end answer_end; /* from `away` on */
    size_t sent;                /* of the answer that is in `body` */
    unsigned status;
    struct MHD_Response *response; /* owned until the exchange ends */
    struct stream *stream;         /* owned; NULL but for a stream */
    void (*gone)(void *arg);       /* NULL: nobody asked, or the answer is there */
    void *gone_arg;
    uint64_t deferred_at_ms; /* in the loop's time; 0: never deferred (deferred.c) */
    bool is_long;            /* counted in the server's n_long */
    bool is_watched;         /* its socket is among those that are watched for hang-ups */
    enum exchange_call call;
    TAILQ_ENTRY(exchange) call_entry; /* in the server's `calls` while there is one */
    char target[];                    /* as sent */
};

/* ---- raw_response.c ---- */

/* An answer as MHD would write it, for those that it doesn't write. */
void answer_render(const struct exchange *exchange, unsigned status, enum answer_end end,
                   const struct http_header *headers, size_t n_headers, struct slice body, struct buffer *bytes);

/* ---- exchange.c: what MHD calls ---- */

void *exchange_open(void *cls, const char *target, struct MHD_Connection *mhd);
enum MHD_Result exchange_handle(void *cls, struct MHD_Connection *mhd, const char *url, const char *method,
                                const char *version, const char *upload, size_t *upload_len, void **context);
void exchange_completed(void *cls, struct MHD_Connection *mhd, void **context, enum MHD_RequestTerminationCode code);
void exchange_move(struct exchange *exchange, enum exchange_state to); /* the only door */
/* Gives MHD what there is to answer with, from its handler at once or after resuming it. */
void exchange_hand_over(struct exchange *exchange, unsigned status, struct MHD_Response *response,
                        const struct http_header *headers, size_t n_headers);
/* Moves it to a state in which nothing points into MHD's memory any more. */
void exchange_part(struct exchange *exchange, enum exchange_state to);
/* MHD is done with it. A stream lives on until its owner has been told, what is held until it is answered; the rest is freed. */
void exchange_finish(struct exchange *exchange);
void exchange_free(struct exchange *exchange);

/* ---- stream.c ---- */

void stream_queued(struct exchange *exchange);    /* MHD has it now */
void stream_cut(struct exchange *exchange);       /* its client has gone, or doesn't read: shuts the socket down */
void stream_completed(struct exchange *exchange); /* MHD is done with it, and has its connection still */
void stream_finish(struct exchange *exchange);    /* takes it off its connection; its owner is told later */
void stream_call(struct exchange *exchange, enum exchange_call call);
void exchange_stream_free(struct stream *stream); /* NULL does nothing */

/* ---- callbacks.c: the calls to owners ---- */

void exchange_tell_later(struct exchange *exchange, enum exchange_call call); /* in place of what it was to be told */
void exchange_tell_not(struct exchange *exchange);
void server_tell(struct http_server *server, size_t n); /* makes up to `n` calls */

/* ---- headers.c ---- */

/* As MHD has it, and goes by itself: blanks may be left in front of it and behind it. */
struct slice exchange_raw_header(const struct exchange *exchange, const char *name, size_t *count);
void exchange_read_headers(struct exchange *exchange); /* so that asking for one that is absent costs nothing */
void exchange_read_query(struct exchange *exchange);
/* True when MHD saw the request line as it was sent. */
bool exchange_line_is_whole(const struct exchange *exchange, const char *url, const char *version);
bool exchange_is_chunked(const struct exchange *exchange);
/* Reads how long the body says it is; 0 for a chunked one, which says nothing. False when that can be read in two ways. */
bool exchange_read_length(const struct exchange *exchange, uint64_t *length);
/* What its client and its version of HTTP ask for. */
enum answer_end exchange_answer_end(const struct exchange *exchange);
/* False when the largest headers of an answer might not fit behind the request. */
bool exchange_leaves_room(const struct exchange *exchange);

#endif
