/* network_tls: mutual TLS between members, as a network over another one. Both sides show a certificate of the same authority;
 * whose name it carries is asked by the handshake above (struct network's `proves`), which knows who should be there. What
 * isn't TLS, or shows no such certificate, is closed before anybody above has seen a byte of it. */
#ifndef BATON_PEER_NETWORK_TLS_H
#define BATON_PEER_NETWORK_TLS_H

#include "base/slice.h"
#include "peer/network.h"

struct network_tls;

struct network_tls_files {   /* PEM */
    const char *certificate; /* this node's, and those between it and the authority's */
    const char *key;
    const char *authority;
    /* Their contents, if the caller has read all three; else absent. */
    struct slice certificate_pem;
    struct slice key_pem;
    struct slice authority_pem;
};

/* Fills in `network`; `below` outlives it. ERROR_INVALID: a file can't be used; the sentence names it. */
enum error network_tls_open(const struct network *below, const struct network_tls_files *files, struct network *network,
                            struct network_tls **tls, struct error_text *text) MUST_CHECK;
/* New connections use what the files have now; those that are open stay as they are. On an error, also one that
 * network_tls_check would tell, nothing changes. */
enum error network_tls_reload(struct network_tls *tls, const struct network_tls_files *files, struct error_text *text)
    MUST_CHECK;
/* ERROR_INVALID: the others won't take this node's certificate, which has expired or is of another authority. Its names
 * aren't looked at: only the others know by which of them they call this node. */
enum error network_tls_check(const struct network_tls *tls, struct error_text *text) MUST_CHECK;
/* Every connection and listener is closed. */
void network_tls_close(struct network_tls *tls);

#endif
