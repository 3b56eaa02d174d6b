/* load: what the generator (load.c) and the protocols (speak_*.c) know of each other.
 *
 * A client is one connection with a lock of its own, which it acquires and releases in turns, one request at a time. Each answer
 * is checked: one that isn't a success ends the program, so that no refusal is ever counted as work. */
#ifndef BATON_TESTS_BENCH_LOAD_H
#define BATON_TESTS_BENCH_LOAD_H

#include <gnutls/gnutls.h>
#include <stdbool.h>

#include "base/slice.h"

#define ETCD_LEASE 1 /* granted once, by whoever starts etcd */

struct client {
    char name[16];     /* of its lock, and of itself as the holder */
    bool holds;        /* so its next request releases */
    uint64_t token;    /* for the protocol … */
    void *session;     /* … likewise */
    struct buffer in;  /* what came since the last whole answer, with a zero byte behind it */
    struct buffer out; /* what `ask` wants sent */
    int fd;
    gnutls_session_t tls; /* NULL: none */
    uint64_t due_ns;      /* when its request was to leave; 0: it has none */
};

struct protocol {
    const char *name;
    void (*open)(struct client *client); /* may be NULL */
    void (*ask)(struct client *client);
    bool (*hear)(struct client *client);  /* more is in `in`; true when the answer is whole */
    void (*close)(struct client *client); /* may be NULL */
};

extern const struct protocol speak_baton, speak_baton_form, speak_empty, speak_etcd_json, speak_etcd_grpc,
    speak_zookeeper, speak_redis;

/* For a protocol's `open` and `close`: sends `out`; waits for more in `in`. */
void client_send(struct client *client);
void client_receive(struct client *client);
/* Ends the program unless the answer `is_success`. */
void client_expect(const struct client *client, bool is_success);

#endif
