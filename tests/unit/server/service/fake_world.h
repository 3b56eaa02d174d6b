/* fake_world: what service sees of the rest of the program, under a test's hand: exchanges that were never on a socket, a
 * replica that decides nothing by itself, and a loop whose clock stands still. The functions have the real ones' names
 * (http.h, replica.h, storage.h) and are linked in their place. */
#ifndef BATON_TESTS_NODE_FAKE_WORLD_H
#define BATON_TESTS_NODE_FAKE_WORLD_H

#include <stdbool.h>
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
    char target[FAKE_TARGET_BYTES]; /* what path and query point into, when they were cut out of it */
    struct http_pair query[FAKE_QUERY];
    size_t n_query;
    const char *body;
    struct http_header headers[FAKE_HEADERS];
    size_t n_headers;
    bool is_gone;
    bool finds_no_connection; /* exchange_admit_long says no */
    uint64_t age_ms;
    uint64_t deferred_ms;
    void (*gone)(void *arg); /* set by exchange_watch */
    void *gone_arg;
    /* what was answered */
    unsigned answers;
    unsigned status;
    struct buffer answer_headers; /* "Name: value\n" each */
    struct buffer answer_body;    /* with a zero behind it */
    /* … or the stream that was begun */
    bool is_stream;
    struct exchange_stream stream;
    struct buffer streamed; /* all that was written, with a zero behind it */
    size_t writes;
    size_t unsent; /* bytes that the client hasn't taken; it takes none before the test says so */
    bool is_cut;
    bool is_ended;
};

void exchange_open(struct exchange *exchange, const char *method, const char *path, const char *body);
void exchange_add_header(struct exchange *exchange, const char *name, const char *value);
void exchange_close(struct exchange *exchange);
bool exchange_has_header(const struct exchange *exchange, const char *line);
bool exchange_body_has(const struct exchange *exchange, const char *text);

/* The client hangs up: whoever watches hears of it. */
void fake_exchange_hang_up(struct exchange *exchange);
bool exchange_streamed(const struct exchange *exchange, const char *text);
size_t exchange_streamed_times(const struct exchange *exchange, const char *text);
void fake_exchange_take(struct exchange *exchange, size_t bytes); /* the client takes so many; tells of room */
void fake_exchange_closed(struct exchange *exchange);             /* the stream's connection is over */

/* What was submitted and isn't done yet, in order. Decided by the test. */
struct replica {
    struct operation *operations[FAKE_PENDING];
    size_t n_operations;
    struct replica_read *reads[FAKE_PENDING];
    size_t n_reads;
    struct lock_table *table;
    struct replica_status status;
    struct operation *cancelled; /* the last one */
    size_t cancels;
    size_t n_sent_reasons;       /* in the last report of health */
    uint64_t waiting;            /* what replica_waiting says */
    uint64_t now_ms;             /* what replica_now_estimate_ms says */
    int64_t wall_ms;             /* what replica_wall_time says */
    const char *rules_wait_for;  /* what keeps the rules from being raised; NULL: nothing */
    uint32_t versions_asked_for; /* a bit for each */
    uint32_t rules_supported;    /* `rules_wait_for` applies only above it */
    struct replica_image *image; /* wants the table, or has it */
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

/* Takes the oldest operation from the queue and calls its done. */
void fake_replica_decide(struct replica *replica, enum operation_status status, const struct outcome *outcome);
void fake_replica_decide_read(struct replica *replica, enum operation_status status);
void fake_replica_lend(struct replica *replica, bool closes); /* the table, or nothing */

struct fake_loop {
    struct loop loop;
    uint64_t now_ns;
    int64_t wall_ms;
    uint8_t random; /* the next byte */
    struct timer *timers;
    struct post *posts;
    struct work *work; /* for the pool: one at a time */
    struct buffer log; /* lines, without time */
    struct log sink;
};

void fake_loop_open(struct fake_loop *fake);
void fake_loop_close(struct fake_loop *fake);             /* every timer must be closed */
void fake_loop_pass(struct fake_loop *fake, uint64_t ms); /* moves the clock, and fires what is due */
bool fake_loop_turn(struct fake_loop *fake);              /* runs what is posted; true: something is posted again */
void fake_loop_settle(struct fake_loop *fake);            /* … until nothing is */
bool fake_loop_work(struct fake_loop *fake);              /* what the pool was given; false: nothing */
bool fake_loop_logged(const struct fake_loop *fake, const char *text);

#endif
