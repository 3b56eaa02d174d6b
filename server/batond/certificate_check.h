/* certificate_check: whether a new certificate can replace the one in use without locking out clients or peers.
 *
 * A node doesn't know by which names clients reach it: its certificate may be for a load balancer alone. So the certificate in
 * use is the measure. Key and CA are checked where they are loaded (http, peer). */
#ifndef BATON_BATOND_CERTIFICATE_CHECK_H
#define BATON_BATOND_CERTIFICATE_CHECK_H

#include <stdbool.h>

#include "base/error.h"
#include "base/slice.h"

struct certificate_change {
    const char *path;
    struct slice current; /* PEM chains */
    struct slice next;
    const char *node;         /* this node's name */
    const char *http_address; /* the HOST:PORT that it advertises to clients */
    const char *peer_host;    /* its host in the member list; NULL: no TLS between nodes */
    bool is_confirmed;        /* by SIGHUP: it may drop the advertised host or the intermediates */
};

/* ERROR_INVALID: the sentence says whether validity period, name or chain is wrong, and what to do. */
enum error certificate_check_change(const struct certificate_change *change, struct error_text *error) MUST_CHECK;

/* The validity period alone. */
enum error certificate_check_period(const char *path, struct slice pem, struct error_text *error) MUST_CHECK;

/* Fills the periods by enum certificate_role: of the node's certificate, of the first of its issuers to expire, and of the last CA
 * of `authority` to expire that has issued the chain. `authority` may be empty. */
struct certificate_period;
void certificate_read_periods(struct slice pem, struct slice authority, struct certificate_period *periods);

/* False for an empty file, and for one that ends inside a PEM block: GnuTLS would use the blocks before it. */
bool pem_is_complete(struct slice pem);

#endif
