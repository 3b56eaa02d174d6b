/* What restore and recover share: restore.c says what for. */
#ifndef BATON_TOOLS_NEW_CLUSTER_H
#define BATON_TOOLS_NEW_CLUSTER_H

#include "tools/common.h"

struct new_cluster {
    struct options options;
    const char *min_token; /* NULL: not given */
    const char *from;
    uint64_t next_token;
    struct tool_world world;
    struct disk disk; /* the data directory */
    bool has_disk;
    struct spec self; /* of one */
    struct lock_table *table;
    struct buffer reason; /* of the freeze */
    /* the new directory */
    struct disk new_disk;
    struct storage *storage;
    enum error error;
    struct error_text text; /* what is wrong; of the data directory */
};

/* Reads the arguments and opens the loop and an empty table; else the exit code, and there is nothing to end. */
int new_cluster_begin(struct new_cluster *tool, int argc, char *argv[], bool is_restore);
int new_cluster_end(struct new_cluster *tool, enum error error); /* says what is wrong; gives the exit code */

/* Where the others will find this node: its entry in `spec`, or, when that is NULL, as it would listen. */
enum error new_cluster_choose_self(struct new_cluster *tool, const struct spec *spec) MUST_CHECK;

/* Opens the data directory, and keeps everybody else out. */
enum error new_cluster_take_directory(struct new_cluster *tool, enum disk_uv_io io) MUST_CHECK;
struct names {
    unsigned kept; /* the highest number of what was kept */
    bool has_identity;
    bool has_parts;            /* log, vote or snapshots */
    bool has_others;           /* the identity, what was kept, or something that isn't ours */
    bool has_new, has_new_tmp; /* an earlier attempt was stopped, … */
    bool is_half;              /* … when the old identity had gone and the new one hadn't come */
    bool is_free;              /* for a restore: there is nothing, or what an earlier one left */
};
enum error new_cluster_read_names(struct new_cluster *tool, struct names *names) MUST_CHECK;
/* Removes what an earlier attempt left. Where there is no identity, the parts that there are belong to it, too: a restore's, who
 * begins with nothing. `new.tmp` goes last, so that nobody takes the rest for anything else. */
enum error new_cluster_clear(struct new_cluster *tool, const struct names *names) MUST_CHECK;

/* Opens what is on `disk` to be looked at; storage_crash ends that. */
enum error new_cluster_look(struct new_cluster *tool, const struct disk *disk, struct storage **storage) MUST_CHECK;

/* Makes a new cluster of the table, and puts it into the data directory. `kept`: the number of where the old files go; 0: there
 * are none. */
enum error new_cluster_make(struct new_cluster *tool, unsigned kept) MUST_CHECK;
enum error new_cluster_resume(struct new_cluster *tool, unsigned kept) MUST_CHECK; /* after an interruption */
void new_cluster_print(const struct new_cluster *tool, unsigned kept);
void new_cluster_print_reboots(const struct new_cluster *tool); /* restore_reboots.c */

#endif
