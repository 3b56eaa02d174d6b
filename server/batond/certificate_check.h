/* certificate_check: decides whether a new certificate can replace the one in use without locking out clients or peers.
 *
 * A node doesn't know by which names clients reach it: its certificate may name only a load balancer. So the new
 * certificate is compared with the one in use. The key and the CA are checked by the modules that load them (http,
 * peer). */
#ifndef BATON_BATOND_CERTIFICATE_CHECK_H
#define BATON_BATOND_CERTIFICATE_CHECK_H

#include "base/error.h"
#include "base/slice.h"

struct certificate_change {
    const char *path;
    struct slice current; /* PEM chains: the one in use, and the new one */
    struct slice next;
    const char *node;         /* this node's name */
    const char *http_address; /* the HOST:PORT that it advertises to clients */
    const char *peer_host;    /* its host in the member list; NULL: no TLS between nodes */
    bool is_confirmed;        /* after SIGHUP: `next` may lack the advertised host or intermediate CAs */
};

/* Returns ERROR_INVALID if the new certificate must not be used. The message says whether its validity period, its
 * names or its chain is wrong, and what to do. */
enum error certificate_check_change(const struct certificate_change *change, struct error_text *error) MUST_CHECK;

/* Returns ERROR_INVALID if the first certificate in `pem` is missing, has expired or is not yet valid. */
enum error certificate_check_period(const char *path, struct slice pem, struct error_text *error) MUST_CHECK;

struct certificate_period;

/* Fills `periods`, which is indexed by enum certificate_role, with the validity periods of:
 * - the node's certificate, which is the first in `pem`;
 * - the intermediate in `pem` that expires first;
 * - the root CA that expires last, among the one in `pem` and those in `authority` that have issued the chain.
 * A period is zero if there is no such certificate. `authority` may be empty. */
void certificate_read_periods(struct slice pem, struct slice authority, struct certificate_period *periods);

/* Returns false for an empty file, and for one that ends inside a PEM block. GnuTLS would accept such a truncated file,
 * and use only its complete blocks. */
bool pem_is_complete(struct slice pem);

#endif
