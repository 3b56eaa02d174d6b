/* address: libraft's address of a server, a text of four words: NAME INCARNATION RAFT_HOST:PORT HTTP_HOST:PORT.
 * libraft refuses equal addresses, never dials them, and replicates them with the configuration. */
#ifndef BATON_REPLICA_STATE_ADDRESS_H
#define BATON_REPLICA_STATE_ADDRESS_H

#include "base/limits.h"
#include "replica/replica.h"

struct address {
    char name[LIMIT_NAME_BYTES + 1];
    uint8_t incarnation[16];
    char raft_host[LIMIT_NAME_BYTES + 1];
    uint16_t raft_port;
    char raft[LIMIT_NAME_BYTES + 16];
    char http[LIMIT_NAME_BYTES + 16];
};

bool address_parse(const char *text, struct address *address);
/* Sets the Raft address to HOST:PORT. False: `text` is not one, and nothing has changed. */
bool address_set_raft(struct address *address, struct slice text);
void address_render(const char *name, const uint8_t incarnation[16], const struct replica_member *spec,
                    struct buffer *text);
void address_render_host_port(const char *host, uint16_t port, struct buffer *text);

#endif
