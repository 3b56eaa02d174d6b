/* peer_auth: the cryptography for the cluster key, the secret that all members share. peer_handshake.c uses it to prove
 * knowledge of the key, and to derive a key for each direction of a connection. peer_framing.c uses those keys for the
 * MAC ("tag") of each frame.
 *
 * Proofs and derived keys depend on the transcript: both hello frames exactly as they were sent, with their names,
 * nonces and ids. So a handshake with an altered or replayed hello fails. They also depend on the sender's side (dialer
 * or acceptor), so nothing that one side sends is valid when it is reflected back. */
#ifndef BATON_PEER_PEER_AUTH_H
#define BATON_PEER_PEER_AUTH_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

#define AUTH_KEY_BYTES_MIN 32u
#define AUTH_MAC_BYTES     32u
#define AUTH_TAG_BYTES     16u

enum auth_side { AUTH_DIALER, AUTH_ACCEPTOR };

struct auth_transcript { /* bodies of the two hello frames */
    struct slice dialer;
    struct slice acceptor;
};

/* Computes the MAC that `side` sends in the handshake to prove that it knows `key`. */
void auth_prove(struct slice key, enum auth_side side, const struct auth_transcript *transcript,
                uint8_t mac[AUTH_MAC_BYTES]);
/* Compares in constant time. */
bool auth_equal(const uint8_t *a, const uint8_t *b, size_t len);

/* A tagger holds the derived key for the frames that `side` sends on one connection. Free it with auth_close, which
 * accepts NULL. */
struct auth_tagger;
struct auth_tagger *auth_open(struct slice key, enum auth_side side, const struct auth_transcript *transcript);
void auth_close(struct auth_tagger *tagger);
/* Computes the MAC of a frame from its sequence number, header and body. */
void auth_tag(struct auth_tagger *tagger, uint64_t number, struct slice header, struct slice body,
              uint8_t tag[AUTH_TAG_BYTES]);

#endif
