/* load: the interface between the load generator (load.c) and the protocols (speak_*.c).
 *
 * A client is one connection with its own lock, which it alternately acquires and releases, one request at a time.
 * Any response other than a success ends the program, so that no refusal is counted as work. */
#ifndef BATON_TESTS_BENCH_LOAD_H
#define BATON_TESTS_BENCH_LOAD_H

#include <gnutls/gnutls.h>

#include "base/slice.h"

#define ETCD_LEASE 1 /* the lease id; the script that starts etcd grants this lease */

struct client {
    char name[16];     /* both the lock's name and the holder's */
    bool holds;        /* it holds its lock, so its next request is a release */
    uint64_t token;    /* for the protocol's own use */
    void *session;     /* for the protocol's own use */
    struct buffer in;  /* bytes received since the last complete response, NUL-terminated */
    struct buffer out; /* the bytes to send, written by `ask` */
    int fd;
    gnutls_session_t tls; /* NULL: none */
    uint64_t due_ns;      /* when its request was due; 0: no request is pending */
};

struct protocol {
    const char *name;
    void (*open)(struct client *client); /* may be NULL */
    void (*ask)(struct client *client);
    bool (*hear)(struct client *client);  /* called when `in` has grown; true if the response is complete */
    void (*close)(struct client *client); /* may be NULL */
};

extern const struct protocol speak_baton, speak_baton_form, speak_empty, speak_etcd_json, speak_etcd_grpc,
    speak_zookeeper, speak_redis;

/* Blocking I/O for a protocol's `open` and `close`: the first sends `out`, and the second waits for more bytes in
 * `in`. */
void client_send(struct client *client);
void client_receive(struct client *client);
/* Ends the program unless `is_success` is true. */
void client_expect(const struct client *client, bool is_success);

#endif
