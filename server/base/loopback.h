/* loopback: recognizes loopback addresses, and words the advice for a member that other hosts can't reach because it
 * has one. It resolves no names. */
#ifndef BATON_BASE_LOOPBACK_H
#define BATON_BASE_LOOPBACK_H

#include "base/error.h"

/* True for localhost, *.localhost, 127.0.0.0/8 and ::1. False for "", which listens on all addresses. */
bool host_is_loopback(const char *host);

/* A member of the cluster. Both addresses are HOST:PORT, or both are NULL if unknown. */
struct loopback_member {
    const char *name;
    const char *http;
    const char *raft;
};

/* For two members that aren't connected: returns true if exactly one of them has a loopback address for Raft, and then
 * writes that address and the repair into `advice`. Such a pair can connect only if both run on the same host. */
bool loopback_explain(struct loopback_member a, struct loopback_member b, struct error_text *advice);

#endif
