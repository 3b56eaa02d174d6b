/* new_cluster: the steps that `batond restore` and `batond recover` (restore.c) share. Both turn a saved lock table
 * into the data directory of a new single-node cluster.
 *
 * The identity is the file in a data directory that names its node and cluster. The new files are built in the
 * subdirectory `new.tmp`, which is renamed to `new` when it is complete. */
#ifndef BATON_TOOLS_NEW_CLUSTER_H
#define BATON_TOOLS_NEW_CLUSTER_H

#include "tools/common.h"

struct new_cluster {
    struct options options;
    const char *min_token; /* the value of --min-token; NULL: not given */
    const char *from;
    uint64_t next_token;
    struct tool_world world;
    struct disk disk; /* the data directory */
    bool has_disk;
    struct spec self; /* the new cluster's member list, which has only this node */
    struct lock_table *table;
    struct buffer reason; /* the reason to store in the new cluster's initial freeze, which blocks new locks */
    /* the new directory, while it is built in `new.tmp` */
    struct disk new_disk;
    struct storage *storage;
    enum error error;
    struct error_text text; /* the error message; printed after the data directory's path */
};

/* Parses the arguments, and opens the event loop and an empty lock table. Returns EXIT_ASKED on success. Any other
 * result is the exit code, and new_cluster_end must then not be called. */
int new_cluster_begin(struct new_cluster *tool, int argc, char *argv[], bool is_restore);
/* Prints the error if there is one, frees everything, and returns the exit code. */
int new_cluster_end(struct new_cluster *tool, enum error error);

/* Sets tool->self to the name and address at which other nodes will reach this one. They come from this node's entry in
 * `spec`, or from its listen addresses if `spec` is NULL. */
enum error new_cluster_choose_self(struct new_cluster *tool, const struct spec *spec) MUST_CHECK;

/* Opens the data directory, and locks it against other processes. */
enum error new_cluster_take_directory(struct new_cluster *tool, enum disk_uv_io io) MUST_CHECK;
struct names {
    unsigned kept; /* the highest N of the subdirectories `before-recovery-N`; 0: none */
    bool has_identity;
    bool has_parts;            /* there is a log, a vote or a snapshot directory */
    bool has_others;           /* there is an identity, a `before-recovery-N`, or an unknown file */
    bool has_new, has_new_tmp; /* an interrupted attempt has left `new` or `new.tmp` */
    bool is_half;              /* stopped halfway: `new` has an identity, and the data directory has none */
    bool is_free;              /* a restore may proceed: there is nothing but an earlier attempt's leftovers */
};
enum error new_cluster_read_names(struct new_cluster *tool, struct names *names) MUST_CHECK;
/* Removes the leftovers of an interrupted attempt. If the directory has no identity, they include its log, vote and
 * snapshots, because a restore starts from an empty directory. `new` is first renamed to `new.tmp`, which is removed
 * last, so that the other files still count as leftovers if this is interrupted too. */
enum error new_cluster_clear(struct new_cluster *tool, const struct names *names) MUST_CHECK;

/* Opens the storage on `disk` read-only (`only_look`). The caller frees it with storage_crash. */
enum error new_cluster_look(struct new_cluster *tool, const struct disk *disk, struct storage **storage) MUST_CHECK;

/* Creates a new cluster from tool->table, and moves it into the data directory. The old files go to
 * `before-recovery-N`, where N is `kept`. Pass 0 if there are no old files. */
enum error new_cluster_make(struct new_cluster *tool, unsigned kept) MUST_CHECK;
/* Moves the contents of `new` into the data directory. This is the last step of new_cluster_make, and can be repeated
 * after an interruption. */
enum error new_cluster_resume(struct new_cluster *tool, unsigned kept) MUST_CHECK;
void new_cluster_print(const struct new_cluster *tool, unsigned kept);
void new_cluster_print_reboots(const struct new_cluster *tool); /* defined in restore_reboots.c */

#endif
