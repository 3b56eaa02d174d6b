/* network: the interface to reliable byte streams that the peer module uses. network_uv.c implements it with TCP, and
 * network_tls.c adds mutual TLS on top of another implementation. The simulator's implementation delays, cuts and
 * partitions connections. Bytes arrive complete and in order, or the connection ends.
 *
 * Callbacks come from the event loop, never from inside a call. After the `closed` callback or a call of `close`, the
 * connection must not be used, and makes no more callbacks. */
#ifndef BATON_PEER_NETWORK_H
#define BATON_PEER_NETWORK_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"

struct connection; /* owned by the implementation */
struct listener;

enum connection_end {
    CONNECTION_END_OF_FILE, /* the other side closed; every byte that it sent was delivered before */
    CONNECTION_RESET,
    CONNECTION_REFUSED,    /* dial only: nothing listens on the port */
    CONNECTION_TIMED_OUT,  /* a dial took over 2 s, or TCP_USER_TIMEOUT expired */
    CONNECTION_UNRESOLVED, /* dial only: the host name has no address */
    CONNECTION_UNTRUSTED,  /* TLS: one side rejected the other; `reason` says why */
    CONNECTION_FAILED,     /* anything else */
};

struct connection_handlers {
    void (*opened)(void *arg); /* a dial succeeded */
    void (*received)(void *arg, const uint8_t *bytes, size_t len);
    void (*drained)(void *arg); /* `unsent` has dropped to 0 */
    void (*closed)(void *arg, enum connection_end end);
};

struct network {
    void *impl;
    /* An empty `host` means all addresses. `accepted` gets each new connection, and must call set_handlers or close
     * before it returns. */
    enum error (*listen)(void *impl, const char *host, uint16_t port,
                         void (*accepted)(void *arg, struct connection *connection, const char *remote), void *arg,
                         struct listener **listener, struct error_text *text);
    uint16_t (*listener_port)(const struct listener *listener); /* the actual port, if 0 was requested */
    void (*listener_close)(struct listener *listener);
    /* Starts to connect, with a timeout of 2 s. Resolves `host` again at each call, and sets TCP_NODELAY and
     * TCP_USER_TIMEOUT. Never returns NULL: success is reported through `opened`, and failure through `closed`. */
    struct connection *(*dial)(void *impl, const char *host, uint16_t port, const struct connection_handlers *handlers,
                               void *arg);
    void (*set_handlers)(struct connection *connection, const struct connection_handlers *handlers, void *arg);
    /* Sends the bytes, and buffers a copy of those that can't be sent at once. The buffer is unbounded, so the caller
     * must limit it by checking `unsent`. */
    void (*send)(struct connection *connection, const void *bytes, size_t len);
    size_t (*unsent)(const struct connection *connection); /* bytes not yet taken by the kernel */
    void (*close)(struct connection *connection);          /* drops unsent bytes; makes no callback */
    /* Both are NULL without TLS. `proves` tells whether the other side's certificate is valid for this name or address;
     * call it only after bytes have arrived. `reason` explains CONNECTION_UNTRUSTED; call it only inside `closed`. */
    bool (*proves)(const struct connection *connection, const char *name);
    const char *(*reason)(const struct connection *connection);
};

#endif
