/* `baton adopt` moves lines from cron's files into files in ADOPT_DIRECTORY. This is the part that runs inside the
 * agent that reads that directory.
 *
 * The agent confirms that it runs a file by holding a *receipt*: a read lock on one byte of the directory, at an offset
 * derived from the file's name. The lock disappears when the agent exits. `baton adopt` can test the lock without
 * contacting the cluster, and without knowing the agent's `holder` or `prefix` setting. */
#ifndef BATON_AGENT_ADOPT_AGENT_SIDE_H
#define BATON_AGENT_ADOPT_AGENT_SIDE_H

#include <stddef.h>
#include <stdint.h>

#define ADOPT_DIRECTORY "/etc/baton/adopted"

/* The receipts that an agent holds. Initialize it to zero. */
struct receipts {
    bool is_open;
    int directory;
    uint64_t hash; /* a hash of the directory's inode number and the confirmed names, to detect a change */
};

/* Whether one of the agent's --crontab `paths` is ADOPT_DIRECTORY. The list ends with NULL. */
bool receipts_are_expected(const char *const *paths);
/* Takes a lock that shows that an agent is running, and a receipt for each file whose base name is in `names`, a list
 * that ends with NULL. Releases all earlier receipts for other files. */
void receipts_set(struct receipts *receipts, const char *const *names);
void receipts_withdraw(struct receipts *receipts);

/* Checks whether the moved lines in cron's files are unchanged since the move. If one has changed, writes a message to
 * `text` that names the first such line and says what to do; otherwise writes "". The message quotes nothing from a
 * file. While `baton adopt` is changing the files, a difference is not reported, and `text` keeps its content. */
void moved_describe_stale(char *text, size_t size);

#endif
