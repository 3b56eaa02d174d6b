/* reload: applies changed token, certificate, key and CA files to a running node.
 *
 * A pool thread reads the files once a second, so a file system that hangs doesn't stall the event loop. It opens them
 * by path, so they may be rewritten, renamed or swapped behind a symlink. A change is applied when two reads in a row
 * agree, or at once on SIGHUP, and exactly the bytes that were read are applied. The TLS files change together or not
 * at all. If a change is rejected, the node keeps its current settings, logs the reason once (and again for each
 * SIGHUP), and reports /health as degraded until a reload succeeds. */
#ifndef BATON_BATOND_RELOAD_H
#define BATON_BATOND_RELOAD_H

struct node;
struct reload;

/* Records the current contents of the files. Call it before node_start. Never returns NULL. */
struct reload *reload_open(struct node *node);
/* Starts polling, if any files are configured. Call it after node_start has succeeded. */
void reload_start(struct reload *reload);
/* Handles SIGHUP: reads and applies all files before it returns, whether they have changed or not. */
void reload_now(struct reload *reload);
/* Ends polling; a read may still be under way. */
void reload_stop(struct reload *reload);
bool reload_is_reading(const struct reload *reload);
/* Call it only after reload_stop, and once reload_is_reading is false. */
void reload_close(struct reload *reload);

#endif
