/* join: stores the identity of a node that joins an existing cluster.
 *
 * Such a node has no list of founders, and says so when an empty node asks for it (bootstrap.h). Its stored SPEC has
 * only its own entry, and it learns of the other members from the cluster. Its incarnation is stored before the join
 * request is sent, so that a node that is stopped in between repeats the request under the same identity. Until the
 * response arrives, the identity has JOINING_MARK in place of the founders, which keeps the node from founding a
 * cluster of its own. */
#include <stdio.h>
#include <string.h>

#include "replica/cluster/bootstrap.h"

#define JOINING_MARK "joining"

bool replica_join_is_open(const struct storage_identity *identity)
{
    return !identity->initialised && slice_equal(identity->founders, slice_of(JOINING_MARK));
}

enum error replica_join_begin(struct storage *storage, const struct loop *loop, const struct replica_member *self,
                              struct error_text *text)
{
    const struct storage_identity *known = storage_identity(storage);
    struct storage_identity identity = {.founders = slice_of(JOINING_MARK)};
    struct buffer spec;
    buffer_init(&spec);
    founding_render_spec(self, 1, &spec);
    identity.spec = buffer_slice(&spec);
    (void)snprintf(identity.name, sizeof identity.name, "%s", self->name);
    if (known != nullptr) {
        memcpy(identity.incarnation, known->incarnation, sizeof identity.incarnation);
    } else {
        loop_random(loop, identity.incarnation, sizeof identity.incarnation);
    }
    enum error error = storage_identity_begin(storage, &identity, text);
    buffer_close(&spec);
    return error;
}

enum error replica_join_end(struct storage *storage, const uint8_t cluster_id[16], uint64_t node_id,
                            struct error_text *text)
{
    struct storage_identity identity = *storage_identity(storage);
    identity.founders = (struct slice){0};
    identity.node_id = node_id;
    memcpy(identity.cluster_id, cluster_id, sizeof identity.cluster_id);
    return storage_bootstrap(storage, &identity, nullptr, text);
}
