/* reload: applies changed token, certificate, key and CA files to a running node.
 *
 * A pool thread reads the files once a second, by path, so it makes no difference whether they are rewritten, renamed or
 * swapped behind a symlink, and a file system that hangs doesn't stall the loop. A change is applied when two reads in a row
 * agree, and exactly the bytes that were read are applied. The TLS files change together or not at all. What is refused leaves
 * everything as it was, is logged once, and degrades /health until it is corrected. */
#ifndef BATON_BATOND_RELOAD_H
#define BATON_BATOND_RELOAD_H

#include <stdbool.h>

struct node;
struct reload;

/* Before the node starts: records what the files contain. Never NULL. */
struct reload *reload_open(struct node *node);
/* The node runs: begins to poll, if there are files. */
void reload_start(struct reload *reload);
/* SIGHUP: reads and applies all files before it returns, changed or not. */
void reload_now(struct reload *reload);
/* Ends polling; a read may still be under way. */
void reload_stop(struct reload *reload);
bool reload_is_reading(const struct reload *reload);
/* After reload_stop, when it isn't reading. */
void reload_close(struct reload *reload);

#endif
