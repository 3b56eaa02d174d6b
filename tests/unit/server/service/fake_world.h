/* fake_world: test doubles for the service's dependencies: exchanges without sockets, a replica whose outcomes the test
 * decides, and a loop with a manual clock. The functions have the real ones' names (http.h, replica.h, storage.h) and
 * are linked in their place. */
#ifndef BATON_TESTS_NODE_FAKE_WORLD_H
#define BATON_TESTS_NODE_FAKE_WORLD_H

#include <stddef.h>
#include <stdint.h>

#include "base/log.h"
#include "base/loop.h"
#include "core/lock_table.h"
#include "http/http.h"
#include "replica/replica.h"
#include "storage/storage.h"

enum { FAKE_HEADERS = 8, FAKE_QUERY = 4, FAKE_TARGET_BYTES = 512, FAKE_PENDING = 4096 };

struct exchange {
    const char *method;
    const char *path;
    char target[FAKE_TARGET_BYTES]; /* storage for `path` and the query, if they were split from one target */
    struct http_pair query[FAKE_QUERY];
    size_t n_query;
    const char *body;
    struct http_header headers[FAKE_HEADERS];
    size_t n_headers;
    bool is_gone;
    bool finds_no_connection; /* makes exchange_admit_long fail */
    uint64_t age_ms;
    uint64_t deferred_ms;
    void (*gone)(void *arg); /* set by exchange_watch */
    void *gone_arg;
    /* The recorded response. */
    unsigned answers;
    unsigned status;
    struct buffer answer_headers; /* "Name: value\n" each */
    struct buffer answer_body;    /* NUL-terminated */
    /* The recorded stream, if the response is one. */
    bool is_stream;
    struct exchange_stream stream;
    struct buffer streamed; /* everything written, NUL-terminated */
    size_t writes;
    size_t unsent; /* bytes that the client hasn't read; see fake_exchange_take */
    bool is_cut;
    bool is_ended;
};

void exchange_open(struct exchange *exchange, const char *method, const char *path, const char *body);
void exchange_add_header(struct exchange *exchange, const char *name, const char *value);
void exchange_close(struct exchange *exchange);
bool exchange_has_header(const struct exchange *exchange, const char *line);
bool exchange_body_has(const struct exchange *exchange, const char *text);

/* Simulates a client disconnect, and calls the callback of exchange_watch if one is set. */
void fake_exchange_hang_up(struct exchange *exchange);
bool exchange_streamed(const struct exchange *exchange, const char *text);
size_t exchange_streamed_times(const struct exchange *exchange, const char *text);
/* Simulates the client reading `bytes`, and tells the stream that there is room. */
void fake_exchange_take(struct exchange *exchange, size_t bytes);
/* Simulates the end of the stream's connection. */
void fake_exchange_closed(struct exchange *exchange);

/* The fake replica queues submitted operations and reads in order, until the test decides them. */
struct replica {
    struct operation *operations[FAKE_PENDING];
    size_t n_operations;
    struct replica_read *reads[FAKE_PENDING];
    size_t n_reads;
    struct lock_table *table;
    struct replica_status status;
    struct operation *cancelled; /* the most recently cancelled operation */
    size_t cancels;
    size_t n_sent_reasons;       /* in the last report of health */
    uint64_t waiting;            /* what replica_waiting says */
    uint64_t now_ms;             /* what replica_now_estimate_ms says */
    int64_t wall_ms;             /* what replica_wall_time says */
    const char *rules_wait_for;  /* what blocks a higher feature version; NULL: nothing */
    struct replica_image *image; /* the pending or active request for a table snapshot */
    struct lock_table_snapshot *table_snapshot;
};

struct storage {
    struct storage_figures figures;
    struct storage_identity identity;
};

struct http_server {
    size_t connections;
    struct http_load load;
    int64_t certificate_expiry_s;
};

/* Removes the oldest operation from the queue, and calls its `done` callback. */
void fake_replica_decide(struct replica *replica, enum operation_status status, const struct outcome *outcome);
void fake_replica_decide_read(struct replica *replica, enum operation_status status);
/* Completes the request for a table snapshot. With `closes`, it gets none. */
void fake_replica_lend(struct replica *replica, bool closes);

struct fake_loop {
    struct loop loop;
    uint64_t now_ns;
    int64_t wall_ms;
    uint8_t random; /* the next "random" byte */
    struct timer *timers;
    struct post *posts;
    struct work *work; /* the one pending job for the thread pool */
    struct buffer log; /* lines, without time */
    struct log sink;
};

void fake_loop_open(struct fake_loop *fake);
void fake_loop_close(struct fake_loop *fake);             /* every timer must be closed */
void fake_loop_pass(struct fake_loop *fake, uint64_t ms); /* moves the clock, and fires what is due */
bool fake_loop_turn(struct fake_loop *fake);              /* runs the posted callbacks; true if more were posted */
void fake_loop_settle(struct fake_loop *fake);            /* runs posted callbacks until none is left */
bool fake_loop_work(struct fake_loop *fake);              /* runs the thread pool's job; false if there is none */
bool fake_loop_logged(const struct fake_loop *fake, const char *text);

#endif
