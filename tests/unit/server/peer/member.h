/* member: a peer set in a simulated world (world.h). Its handlers record each callback as a line of text, which tests
 * compare. Member i is named "n<i>", listens on port 7000 + i, and has incarnation i. */
#ifndef BATON_TESTS_PEER_MEMBER_H
#define BATON_TESTS_PEER_MEMBER_H

#include "peer/peer.h"
#include "world.h"

#define MEMBERS_MAX 3u

struct member {
    struct world *world;
    unsigned number;
    uint8_t run;
    struct peer_set *set;                /* NULL: closed */
    struct peer *peers[MEMBERS_MAX + 1]; /* by number */
    struct buffer events;
    struct buffer notes;
    size_t n_notes;
    uint64_t terms_seen; /* the number of frames received */
    /* What to do inside the next callback. */
    enum { DO_NOTHING, DO_REMOVE_PEER, DO_CLOSE_SET } on_frame, on_up, on_down, on_note;
    struct frame_founding_answer answer;
    bool has_answer;
    enum peer_stranger verdict; /* returned for every unknown member that connects */
};

struct member_options {
    struct world *world;
    unsigned number;
    uint8_t run;                /* distinguishes the run ids of a member's processes */
    const char *key;            /* NULL: none */
    const char *key_also;       /* a second accepted key; NULL: none */
    const char *name;           /* NULL: n<number> */
    const uint8_t *incarnation; /* NULL: derived from `number` */
    bool introduces;            /* the hello includes the member's id (`number`) and address */
};

#define TEST_KEY "0123456789abcdef0123456789abcdef"

void member_open(struct member *member, const struct member_options *options);
/* Adds member `other` as a peer, and dials it. */
void member_add(struct member *member, unsigned other);
void member_join(struct member *member);
/* Opens n1 or n2, joins it to the cluster, and adds the other of the two as its peer. */
void member_open_half(struct member *member, const struct member_options *options);
void member_close(struct member *member);

/* Opens n1 … nN that know each other and have joined one cluster, and lets them connect. */
void members_open(struct member *members, unsigned n, struct world *world, const char *key);
void members_close(struct member *members, unsigned n);

void incarnation_of(unsigned number, uint8_t incarnation[16]);
void cluster_id_of_test(uint8_t cluster_id[16]);

/* Returns a RequestVote frame with this term. */
struct frame vote_frame(uint64_t term);
bool member_send_vote(struct member *member, unsigned to, uint64_t term);
/* Returns the valid hello that member `from` would send to n1. Tests then corrupt it. */
struct frame hello_frame(unsigned from, uint64_t connection_number);
/* Sends a frame with a valid checksum over a raw connection. */
void raw_send_frame(struct raw *raw, const struct frame *frame);
/* Asserts that the recorded events equal `events`, and clears them. */
void expect_events(struct member *member, const char *events);
void expect_note(struct member *member, const char *part); /* "" : none */

#endif
