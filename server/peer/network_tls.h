/* network_tls: implements network.h with mutual TLS, on top of another network. batond puts it between the peer module
 * and TCP when peer certificates are configured. It owns the credentials and the TLS sessions.
 *
 * Both sides must present a certificate from the configured CA. Otherwise the connection is closed before any data is
 * delivered. The name in the certificate is checked later, through `proves`, by the peer handshake, which knows which
 * member to expect. */
#ifndef BATON_PEER_NETWORK_TLS_H
#define BATON_PEER_NETWORK_TLS_H

#include "base/slice.h"
#include "peer/network.h"

struct network_tls;

struct network_tls_files {   /* PEM files that the caller has read; the paths are only for messages */
    const char *certificate; /* this node's certificate, followed by any intermediates */
    const char *key;
    const char *authority;
    struct slice certificate_pem;
    struct slice key_pem;
    struct slice authority_pem;
};

/* Loads the credentials, and fills in `network` with a TLS layer on top of `below`, which must outlive it. Returns
 * ERROR_INVALID if a file is unusable; `text` then names the file. */
enum error network_tls_open(const struct network *below, const struct network_tls_files *files, struct network *network,
                            struct network_tls **tls, struct error_text *text) MUST_CHECK;
/* Reloads the files for new connections; open ones are unaffected. If loading or network_tls_check would fail, it
 * returns the error and keeps the old credentials. */
enum error network_tls_reload(struct network_tls *tls, const struct network_tls_files *files, struct error_text *text)
    MUST_CHECK;
/* Returns ERROR_INVALID if other members would reject this node's certificate, for example because it has expired or is
 * from another CA. Its names aren't checked, because only the other members know which name they expect. */
enum error network_tls_check(const struct network_tls *tls, struct error_text *text) MUST_CHECK;
/* Frees `tls`. The caller must have closed every connection and listener. */
void network_tls_close(struct network_tls *tls);

#endif
