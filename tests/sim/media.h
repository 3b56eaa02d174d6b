/* media: an in-memory file system. Each file and directory has a live content, which a process sees, and a durable
 * content, which survives a power loss.
 *
 * Writes, creates, renames and unlinks change the live content and stay pending until a sync makes them durable. A
 * power loss keeps, loses or tears each pending change independently: files by sector, directories by name. This
 * module knows nothing of processes, time or fault injection. */
#ifndef BATON_SIM_MEDIA_H
#define BATON_SIM_MEDIA_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "world.h"

#define MEDIA_NAME_BYTES 96u
#define MEDIA_NONE       UINT32_MAX
#define MEDIA_ROOT       0u

struct media_write { /* unsynced */
    uint64_t offset;
    size_t len;
    uint8_t *bytes;
};

struct media_name {
    char name[MEDIA_NAME_BYTES];
    uint32_t inode;
};

struct media_names {
    struct media_name *names;
    size_t n;
    size_t capacity;
};

enum media_change_kind { MEDIA_CREATE, MEDIA_UNLINK, MEDIA_RENAME };

struct media_change { /* of a directory, not yet synced */
    enum media_change_kind kind;
    uint32_t inode;
    char from[MEDIA_NAME_BYTES]; /* UNLINK, RENAME */
    char to[MEDIA_NAME_BYTES];   /* CREATE, RENAME */
};

struct media_inode {
    bool directory;
    unsigned opens;
    bool marked;
    /* A file. */
    struct buffer live;
    struct buffer durable;
    struct media_write *writes;
    size_t n_writes;
    size_t writes_capacity;
    bool lying;       /* a sync failed, so `live` may show data that never became durable */
    uint64_t *blocks; /* number of the asynchronous write that each block holds, 0: none */
    size_t n_blocks;
    /* A directory. */
    struct media_names live_names;
    struct media_names durable_names;
    struct media_change *changes;
    size_t n_changes;
    size_t changes_capacity;
};

/* The record of one asynchronous write. Write n is records[n − 1], and is never freed. */
struct media_record {
    uint64_t floor;    /* all writes up to this number had been acknowledged when this one was submitted */
    uint32_t n_blocks; /* how many it wrote */
    bool complete;     /* all of it is on the media */
    bool done;         /* its completion was reported to the process */
    bool acknowledged; /* it and all earlier writes are done */
};

struct media {
    unsigned sector_bytes;
    struct media_inode **inodes; /* NULL: free */
    size_t n_inodes;
    struct media_record *records;
    size_t n_records;
    size_t records_capacity;
    uint64_t floor; /* all records up to this number are done */
};

struct media *media_open(unsigned sector_bytes);
struct media *media_clone(const struct media *media);
void media_close(struct media *media);

/* What a crash did, for the counts. */
struct media_losses {
    uint64_t torn;
    uint64_t lost;
    uint64_t names;
};

/* Returns the inode, or MEDIA_NONE if the path doesn't exist. Paths are relative, such as "", "." or "a/b". */
uint32_t media_find(const struct media *media, const char *path);
/* The directory of `path` (MEDIA_NONE: missing), and the last part of the path. */
uint32_t media_parent(const struct media *media, const char *path, const char **name);
uint32_t media_create(struct media *media, uint32_t parent, const char *name, bool directory);
void media_unlink(struct media *media, uint32_t parent, const char *name);
void media_rename(struct media *media, uint32_t from_parent, const char *from, uint32_t to_parent, const char *to);
void media_write(struct media *media, uint32_t inode, uint64_t offset, const void *bytes, size_t len);
void media_sync(struct media *media, uint32_t inode);
/* Simulates a failed sync: only some pending writes become durable, and the kernel marks the rest as clean. */
void media_sync_half(struct media *media, uint32_t inode, struct rng *rng);
void media_sync_directory(struct media *media, uint32_t inode);
uint64_t media_used(const struct media *media);
/* Frees what has no name and isn't open. */
void media_collect(struct media *media);

/* Whether a power loss could undo a change to this inode's name, or to any directory's name. */
bool media_name_unsynced(const struct media *media, uint32_t inode);

/* ---- asynchronous writes ---- */
uint64_t media_record_begin(struct media *media, size_t len);
/* Stores the bytes of write `number` durably. */
void media_put(struct media *media, uint32_t inode, uint64_t number, uint64_t offset, const void *bytes, size_t len);
void media_record_done(struct media *media, uint64_t number);
/* Stores a random subset of the sectors of a write that a crash or an I/O error interrupted. */
void media_put_torn(struct media *media, uint32_t inode, uint64_t number, uint64_t offset, const uint8_t *bytes,
                    size_t len, struct rng *rng, struct media_losses *losses);
bool media_overwrites_acknowledged(const struct media *media, uint32_t inode, uint64_t offset, size_t len);
enum sim_block media_block(const struct media *media, uint32_t inode, uint64_t offset);

/* ---- crashes ---- */
/* Call this when the process has died: closes all files, and treats all earlier writes as finished. */
void media_settle(struct media *media);
void media_power_loss(struct media *media, struct rng *rng, struct media_losses *losses);
bool media_equal(const struct media *a, const struct media *b);
void media_each(const struct media *media, void (*each)(void *arg, const struct sim_file_view *file), void *arg);

#endif
