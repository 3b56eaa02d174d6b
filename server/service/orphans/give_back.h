/* give_back: releases the grant of an acquire as abandoned, and keeps trying through failures of the cluster, up to
 * a time limit. One such release is a *give-back*.
 *
 * If the acquire's outcome is unknown, this module first repeats the acquire with the same idempotency key. That
 * returns the original grant, a new one or a refusal. Any grant is then released, even one that has expired meanwhile,
 * unless the node is stopping.
 *
 * The caller decides which grants to give back (orphan_release.h). This module knows nothing of HTTP or of the rest of
 * the service, so that the cluster simulator can run it. */
#ifndef BATON_SERVICE_GIVE_BACK_H
#define BATON_SERVICE_GIVE_BACK_H

#include <stdint.h>

#include "base/limits.h"
#include "base/loop.h"
#include "replica/replica.h"

struct give_backs;

/* One acquire whose grant is given back. The caller owns the struct, and keeps it alive until `done` is called. */
struct give_back {
    struct replica *replica;
    const struct permit *permit; /* passed on as the `permit` of each operation */
    void *data;
    /* The following fields are private. */
    struct give_backs *owner;
    struct operation operation;
    uint8_t schedule_id[LIMIT_NAME_BYTES]; /* copied from the acquire, for the release command */
    size_t schedule_id_len;
    bool lets_expire;
    uint64_t until_ns;
    struct give_back *next; /* in the owner's list `delayed` */
};

struct give_back_callbacks {
    /* Called when a grant has been found, just before `release` is submitted for the first time. */
    void (*found)(struct give_back *give_back, const struct release_command *release);
    /* Optional. One attempt at the release has ended; the arguments are those of the operation's `done`. */
    void (*attempted)(struct give_back *give_back, const struct command *release, enum operation_status status,
                      const struct outcome *outcome);
    /* Called once, at the end: the release was applied or refused, there was no grant, the time limit has passed, or
     * give_backs_stop was called. */
    void (*done)(struct give_back *give_back);
};

/* The state that all give-backs of one node share. All fields are private. */
struct give_backs {
    const struct loop *loop;
    const struct give_back_callbacks *callbacks;
    struct timer *timer;
    struct give_back *delayed; /* the list of give-backs that await their next attempt */
    bool is_stopping;
};

void give_backs_init(struct give_backs *give_backs, const struct loop *loop,
                     const struct give_back_callbacks *callbacks);
/* Ends the give-backs that await their next attempt. The others end with their current attempt. */
void give_backs_stop(struct give_backs *give_backs);
void give_backs_close(struct give_backs *give_backs);

/* Whether the outcome of an acquire names a grant, which may have ended. */
bool give_back_finds_grant(const struct outcome *outcome);

/* Begins to give back the grant of `acquire`. `outcome` is either one that give_back_finds_grant accepts, or NULL if
 * the outcome is unknown. With NULL, the acquire's strings must stay valid until `done`. No client may know the
 * acquire's idempotency key, because a retry with it could get the grant and run its job without a lock. */
void give_back_start(struct give_backs *give_backs, struct give_back *give_back, const struct acquire_command *acquire,
                     const struct outcome *outcome);

#endif
