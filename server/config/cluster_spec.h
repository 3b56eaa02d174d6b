/* cluster_spec: parses addresses and a SPEC, the list of a cluster's members. It resolves no names and opens no
 * sockets.
 *
 * A SPEC is `NAME=HOST[:HTTP_PORT[:RAFT_PORT]],…`, with an IPv6 address in brackets. HTTP_PORT defaults to 7420, and
 * RAFT_PORT to HTTP_PORT + 1. */
#ifndef BATON_CONFIG_CLUSTER_SPEC_H
#define BATON_CONFIG_CLUSTER_SPEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/slice.h"
#include "replica/replica.h"

enum { SPEC_HTTP_PORT = 7420, SPEC_RAFT_PORT = 7421 };

struct address {
    char host[LIMIT_NAME_BYTES + 1]; /* without brackets; "" means all addresses */
    uint16_t port;
};

/* HOST:PORT as text, with an IPv6 address in brackets. It has room for the longest host. */
struct address_text {
    char text[LIMIT_NAME_BYTES + 16];
};

struct spec {
    struct replica_member *members; /* sorted by name; names and addresses in `arena` */
    size_t n_members;
    struct arena arena;
};

/* Parses HOST:PORT, [IPV6]:PORT or :PORT (all addresses). On ERROR_INVALID, `error` names the invalid part. */
enum error spec_address_parse(const char *text, struct address *address, struct error_text *error) MUST_CHECK;
void spec_address_print(const char *host, uint16_t port, struct address_text *text);
/* True for "", 0.0.0.0 and ::, which listen on all addresses. */
bool host_is_any(const char *host);

/* Parses a SPEC into `spec`, which the caller must close whatever the result. Returns ERROR_INVALID for an invalid
 * name, host or port, a duplicate name or address, or more than LIMIT_MEMBERS members. */
enum error spec_parse(struct slice text, struct spec *spec, struct error_text *error) MUST_CHECK;
/* Makes the SPEC of a cluster with one node. The caller has validated `name`. */
void spec_single(const char *name, const char *host, uint16_t http_port, uint16_t raft_port, struct spec *spec);
void spec_close(struct spec *spec);
const struct replica_member *spec_find(const struct spec *spec, const char *name); /* NULL when it isn't there */
bool spec_equal(const struct spec *a, const struct spec *b);
bool spec_member_equal(const struct replica_member *a, const struct replica_member *b);

#endif
