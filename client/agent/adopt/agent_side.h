/* The part of `baton adopt` that runs in the agent which reads ADOPT_DIRECTORY.
 *
 * The agent confirms each file with a receipt: a read lock on one byte of the directory. A receipt ends with the agent, and needs
 * neither the service nor the agent's holder and prefix to be checked. */
#ifndef BATON_AGENT_ADOPT_AGENT_SIDE_H
#define BATON_AGENT_ADOPT_AGENT_SIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ADOPT_DIRECTORY "/etc/baton/adopted"

/* All zero at first. */
struct receipts {
    bool is_open;
    int directory;
    uint64_t hash; /* of what they confirm */
};

/* Whether one of an agent's paths is ADOPT_DIRECTORY. Lists end with NULL. */
bool receipts_are_expected(const char *const *paths);
/* Announces the agent, and confirms just the files with these base names. */
void receipts_set(struct receipts *receipts, const char *const *names);
void receipts_withdraw(struct receipts *receipts);

/* Writes which of the agent's lines cron's files no longer have as they were moved, and what to do; "": none. It quotes nothing
 * from a file. While `baton adopt` is changing the files, no new difference counts. */
void moved_describe_stale(char *text, size_t size);

#endif
