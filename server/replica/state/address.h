/* address: parses and renders the address string that libraft stores for each server. baton puts four words into it:
 * NAME INCARNATION RAFT_HOST:PORT HTTP_HOST:PORT. libraft never connects to an address. It only refuses duplicates, and
 * replicates the addresses as part of the Raft configuration. */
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
/* Sets the Raft address from `text`, which has the form HOST:PORT. Returns false, and changes nothing, if `text` is
 * malformed. */
bool address_set_raft(struct address *address, struct slice text);
void address_render(const char *name, const uint8_t incarnation[16], const struct replica_member *spec,
                    struct buffer *text);
void address_render_host_port(const char *host, uint16_t port, struct buffer *text);

#endif
