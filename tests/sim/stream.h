/* stream: a simulated TCP connection. Each direction has a queue of pieces in transit and a receive buffer.
 *
 * Bytes arrive complete and in order until the stream ends. It ends as in TCP: with end of file after all sent data,
 * with a reset that discards data in transit, or silently. The sender detects silence by its timeout, and the
 * receiver by keep-alive. A stream is freed when neither process holds its end.
 *
 * Only stream.c and sim_network.c use this header. */
#ifndef BATON_SIM_STREAM_H
#define BATON_SIM_STREAM_H

#include "base/slice.h"
#include "world.h"

#define NODES_MAX          8u
#define DIAL_TIMEOUT_NS    (2 * SIM_S)
#define KEEP_ALIVE_IDLE_NS (5 * SIM_S)
#define KEEP_ALIVE_MOST    3u /* unanswered probes, a second apart, before a timeout */

struct piece {
    uint64_t due_ns;
    size_t len;
    uint8_t *bytes;
    struct piece *next;
};

enum ending { ENDING_NOT, ENDING_FIN, ENDING_DONE };

struct stream;

struct connection { /* one end of a stream */
    struct stream *stream;
    unsigned side;
    struct sim_node *node;
    const struct connection_handlers *handlers; /* NULL: not accepted yet */
    void *arg;
    bool open; /* the dial has succeeded, or it was accepted */
    bool held; /* the process has a pointer to it */
    bool gone; /* the process closed it, was told of its end, or died */

    /* What goes out. */
    struct piece *first, *last;
    size_t on_wire;       /* bytes in pieces */
    bool waited;          /* the send window was full, so `drained` must be called */
    uint64_t last_due;    /* pieces arrive in order */
    uint64_t progress_ns; /* last arrival, or when the wire stopped being empty */
    enum ending ending;
    bool stalled; /* the first piece (or the end) waits for the line to be healed or for the reader */
    struct sim_event *arrival;
    struct sim_event *timeout;
    struct sim_event *keep_alive;
    unsigned unheard; /* consecutive unanswered keep-alive probes */

    /* What came in and wasn't read. */
    struct buffer in;
    bool in_end; /* end of file follows the bytes in `in` */
    struct sim_event *received;

    struct sim_event *opened; /* the event that reports the open or the accept */
    struct sim_event *drained;
    struct sim_event *closed;
    enum connection_end closed_how;
};

struct stream {
    struct sim_fabric *fabric;
    uint64_t number;
    struct connection ends[2]; /* ends[0] is the dialler */
    uint16_t port;
    uint64_t dial_until;
    struct sim_event *dial;
    bool silent; /* drops all traffic without telling either end */
    struct stream *next, *previous;
};

struct listener {
    struct sim_node *node;
    uint16_t port;
    void (*accepted)(void *arg, struct connection *connection, const char *remote);
    void *arg;
    struct listener *next;
};

struct line { /* from one node to another */
    bool blocked;
    uint64_t delay_ns;
    uint64_t ns_per_byte;
};

struct sim_fabric {
    struct sim_world *world;
    struct line lines[NODES_MAX][NODES_MAX];
    uint64_t latency_ns;
    uint64_t user_timeout_ns; /* how long a sender waits for an acknowledgement */
    size_t window;            /* bytes that the kernels take before a sender has to wait */
    struct stream *streams;
    size_t n_streams;
    uint64_t next_number;
    struct listener *listeners;
    bool garble;
};

struct stream *sim_stream_new(struct sim_fabric *fabric, struct sim_node *from, struct sim_node *to);
/* Frees the stream if both ends are gone and no process holds one. */
void sim_stream_release(struct stream *stream);
struct connection *sim_stream_other_end(struct connection *connection);
struct line *sim_stream_line(struct connection *from);
uint64_t sim_stream_latency_ns(struct sim_fabric *fabric, const struct line *line);
/* Marks this end as open and starts its keep-alive. Call it just before notifying the process. */
void sim_stream_opened(struct connection *connection);
/* Schedules whatever this direction has to do next. */
void sim_stream_kick(struct connection *from);
void sim_stream_drop_pieces(struct connection *connection);
/* Cancels the pending callbacks to this end's process. */
void sim_stream_cancel_process_events(struct connection *connection);
/* Reports the end of the connection to this end's process after `delay_ns`. Later calls are ignored. */
void sim_stream_end_with(struct connection *connection, enum connection_end how, uint64_t delay_ns);
/* Closes this end. Data in the kernel's send buffer is still delivered, unless `reset` is set. */
void sim_stream_leave(struct connection *connection, bool reset);

/* These implement the functions of struct network. */
void sim_stream_send(struct connection *from, const void *bytes, size_t len);
size_t sim_stream_unsent(const struct connection *connection);
void sim_stream_set_handlers(struct connection *connection, const struct connection_handlers *handlers, void *arg);
void sim_stream_close(struct connection *connection);

#endif
