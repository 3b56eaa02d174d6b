/* known_addresses: the IP address at which each endpoint was last reached, for use when the DNS lookup of its name is
 * slow or fails. Private to libbaton.
 *
 * The whole process shares one thread-safe table, because a lock is acquired, renewed and released through different
 * clients. Behind a proxy, an endpoint's known address is the proxy's. */
#ifndef BATON_LIB_KNOWN_ADDRESSES_H
#define BATON_LIB_KNOWN_ADDRESSES_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/client.h"

/* A port and its addresses in the syntax of CURLOPT_RESOLVE, with a wildcard for the host name:
 * "*:7420:10.0.0.1,[fd00::1]". */
struct known_addresses {
    char text[256];
};

/* Records that the endpoint has responded over a connection to this address. Does nothing if the endpoint's host is
 * that IP address itself. */
void known_addresses_note(const struct endpoint *endpoint, const char *address, long port);

/* Copies the endpoint's known addresses to `known`. Returns false if there are none. */
bool known_addresses_get(const struct endpoint *endpoint, struct known_addresses *known);

/* Looks up the endpoint's name on a background thread, and records the result. So the table follows an endpoint that
 * has moved, even if DNS is always too slow for a request. Does nothing unless the endpoint has an entry. */
void known_addresses_refresh(const struct endpoint *endpoint);

/* Returns the table as a JSON object, to pass to known_addresses_import in another process. Returns NULL if out of
 * memory. */
json_t *known_addresses_export(void);

/* Records the addresses that `exported` has for the client's endpoints. `exported` may be NULL. */
void known_addresses_import(const struct baton *client, const json_t *exported);

#endif
