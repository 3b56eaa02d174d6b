/* known_addresses: where each endpoint was last reached, for use when the lookup of its name is slow or fails. Private to libbaton.
 *
 * The table belongs to the process, and any thread may use it: a lock is acquired, renewed and released through different clients.
 * Behind a proxy, an endpoint's known address is the proxy's. */
#ifndef BATON_LIB_KNOWN_ADDRESSES_H
#define BATON_LIB_KNOWN_ADDRESSES_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/client.h"

/* A port and its addresses in the syntax of CURLOPT_RESOLVE, for any name: "*:7420:10.0.0.1,[fd00::1]". */
struct known_addresses {
    char text[256];
};

/* Records that the endpoint has responded over a connection to this address. An endpoint without a name is ignored. */
void known_addresses_note(const struct endpoint *endpoint, const char *address, long port);

/* False: no address is known. */
bool known_addresses_get(const struct endpoint *endpoint, struct known_addresses *known);

/* Looks the name up on another thread and records the result, so that a slow name service can still move an endpoint. */
void known_addresses_refresh(const struct endpoint *endpoint);

/* The table as an object, for another process. NULL: no memory. */
json_t *known_addresses_export(void);

/* Records what `exported`, which may be NULL, has for the client's endpoints. */
void known_addresses_import(const struct baton *client, const json_t *exported);

#endif
