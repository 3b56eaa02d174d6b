/* bootstrap: decides whether a node with an empty data directory may help to found the cluster. It does no I/O:
 * startup.c asks the other members of SPEC (the list of members that the node was started with), and each response is
 * passed to founding_take.
 *
 * The founders are the cluster's initial members, each with its incarnation. Among members with the same SPEC, the
 * responses decide as follows:
 *
 * - A member lists this node's incarnation as a founder: this node adopts that list.
 * - All members are empty too: they are the founders.
 * - A member lists another incarnation for this node, or has no founders because it joined later or was restored: the
 *   cluster already exists, so this node has lost its data and must join as a new member.
 *
 * docs/internals/membership.md ("Identity and first start") gives the reasons. The other files of this folder maintain
 * the member list, change the membership, and speed up elections. */
#ifndef BATON_REPLICA_CLUSTER_BOOTSTRAP_H
#define BATON_REPLICA_CLUSTER_BOOTSTRAP_H

#include <stddef.h>

#include "base/slice.h"
#include "codec/frame.h"
#include "replica/replica.h"

struct founding;

/* Appends the canonical form of SPEC to `spec`: NAME=HOST:HTTP_PORT:RAFT_PORT,… sorted by name. Two SPECs have the same
 * form exactly if they have the same members. */
void founding_render_spec(const struct replica_member *members, size_t n_members, struct buffer *spec);

/* Computes the cluster id as the XXH3-128 hash of SPEC and the founders, sorted by name, so that every founder gets the
 * same id. */
void founding_compute_cluster_id(struct slice spec, const struct frame_member *founders, size_t n_founders,
                                 uint8_t cluster_id[16]);

/* Encode and decode the founders for the identity file. Decoding validates the bytes, and its result points into
 * `bytes` and `arena`. */
void founding_encode_founders(const struct frame_member *founders, size_t n_founders, struct buffer *bytes);
enum error founding_decode_founders(struct slice bytes, struct arena *arena, const struct frame_member **founders,
                                    size_t *n_founders) MUST_CHECK;

enum founding_verdict {
    FOUNDING_WAIT,    /* keep asking; founding_waiting says which responses are missing */
    FOUNDING_DECIDED, /* bootstrap with founding_result */
    FOUNDING_LOST,    /* this node has lost its data: exit with 65 and the message of founding_waiting */
};

/* Starts the decision for an empty node, and copies the arguments. A SPEC with one member is decided at once. */
struct founding *founding_open(const struct replica_member *members, size_t n_members, const char *name,
                               const uint8_t incarnation[16]);
void founding_close(struct founding *founding);
enum founding_verdict founding_verdict(const struct founding *founding);
/* Records the response of the member named `from`, in place of any earlier one, and returns the new verdict. */
enum founding_verdict founding_take(struct founding *founding, const char *from,
                                    const struct frame_founding_answer *answer);
/* Explains the current verdict to the operator. The text is valid until the next call. */
const char *founding_waiting(struct founding *founding);
/* Returns the founders, sorted by name. Their member ids are 1 to n in that order. The verdict must be
 * FOUNDING_DECIDED, and the result is valid until founding_close. */
void founding_result(const struct founding *founding, const struct frame_member **founders, size_t *n_founders);

/* Fills in this node's response to another node's question about the founders. A node that isn't `empty` has no
 * founders if it joined later or was restored. */
void founding_reply(struct slice own_spec, const char *own_name, const uint8_t own_incarnation[16],
                    const struct frame_member *founders, size_t n_founders, bool empty,
                    struct frame_founding_answer *answer);

#endif
