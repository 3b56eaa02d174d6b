/* file: names, the prefix of every file, and disk calls that record what failed. */
#ifndef BATON_STORAGE_FILE_H
#define BATON_STORAGE_FILE_H

#include "storage/storage.h"

#define STORAGE_PATH_BYTES 64u
#define STORAGE_ADVICE     "nothing was changed; replace this member, or restore a backup"

enum storage_file {
    STORAGE_FILE_IDENTITY,
    STORAGE_FILE_VOTE,
    STORAGE_FILE_HIGHEST,
    STORAGE_FILE_NEWEST,
    STORAGE_FILE_SEGMENT,
    STORAGE_FILE_SNAPSHOT,
};

#define STORAGE_PATH_LOCK         "lock"
#define STORAGE_PATH_IDENTITY     "identity"
#define STORAGE_PATH_IDENTITY_TMP "identity.tmp"
#define STORAGE_PATH_VOTE         "vote"
#define STORAGE_PATH_LOG          "log"
#define STORAGE_PATH_HIGHEST      "log/highest"
#define STORAGE_PATH_SEGMENT_TMP  "log/segment.tmp"
#define STORAGE_PATH_SNAPSHOT     "snapshot"
#define STORAGE_PATH_NEWEST       "snapshot/newest"
#define STORAGE_PATH_TAKING       "snapshot/taking.tmp"
#define STORAGE_PATH_RECEIVING    "snapshot/receiving.tmp"

/* Whose file it is, and the salt: 16 random bytes that never leave the directory. They go into every checksum of a
 * record's header, so that no payload (which clients choose) can look like a record. */
struct storage_owner {
    uint8_t cluster_id[16];
    uint8_t incarnation[16];
    uint8_t salt[16];
};

/* Magic, format, cluster id, incarnation and a checksum of these: the same in every file, and in every later format. */
#define STORAGE_PREFIX_BYTES 56u
void storage_prefix_encode(uint8_t *p, enum storage_file kind, const struct storage_owner *owner);
/* NONE, CORRUPT (bad checksum or magic), VERSION, FOREIGN; `owner` NULL: anybody's. No text. */
enum error storage_prefix_check(const uint8_t *p, enum storage_file kind, const struct storage_owner *owner) MUST_CHECK;
/* The sentence for what storage_prefix_check returned; VERSION: `p` is what it looked at. */
enum error storage_prefix_refuse(enum error error, const uint8_t *p, const char *path, struct error_text *text);

void storage_path_segment(char path[STORAGE_PATH_BYTES], uint64_t number);
void storage_path_snapshot(char path[STORAGE_PATH_BYTES], uint64_t index);
/* 20 digits and the suffix; false for anything else. */
bool storage_name_number(const char *name, const char *suffix, uint64_t *number);

/* What the disk refused, kept until it can be told: to `fatal`, or in a sentence. */
struct storage_failure {
    enum error error;
    int os_error;
    uint64_t offset;
    const char *what;
    char path[STORAGE_PATH_BYTES];
};
enum error storage_failure_set(struct storage_failure *failure, enum error error, const char *path, uint64_t offset,
                               const char *what, int os_error);
enum error storage_failure_tell(const struct storage_failure *failure, struct error_text *text);

enum error storage_io_open(const struct disk *disk, const char *path, enum disk_mode mode, struct disk_file **file,
                           struct storage_failure *failure) MUST_CHECK;
enum error storage_io_size(const struct disk *disk, struct disk_file *file, const char *path, uint64_t *bytes,
                           struct storage_failure *failure) MUST_CHECK;
enum error storage_io_read(const struct disk *disk, struct disk_file *file, const char *path, uint64_t offset,
                           void *base, size_t len, size_t *got, struct storage_failure *failure) MUST_CHECK;
enum error storage_io_write(const struct disk *disk, struct disk_file *file, const char *path, uint64_t offset,
                            const void *base, size_t len, struct storage_failure *failure) MUST_CHECK;
enum error storage_io_sync(const struct disk *disk, struct disk_file *file, const char *path,
                           struct storage_failure *failure) MUST_CHECK;
enum error storage_io_rename(const struct disk *disk, const char *from, const char *to, struct storage_failure *failure)
    MUST_CHECK;
enum error storage_io_sync_directory(const struct disk *disk, const char *path, struct storage_failure *failure)
    MUST_CHECK;
/* `missing_ok`: what isn't there is no failure. */
enum error storage_io_unlink(const struct disk *disk, const char *path, bool missing_ok,
                             struct storage_failure *failure) MUST_CHECK;
/* Opens, syncs and closes a file that exists. */
enum error storage_io_sync_path(const struct disk *disk, const char *path, struct storage_failure *failure) MUST_CHECK;

struct storage_names {
    char (*names)[STORAGE_PATH_BYTES];
    size_t n_names;
    size_t capacity;
};
/* NOT_FOUND when the directory is missing. Names too long to be ours are left out. */
enum error storage_names_read(struct storage_names *names, const struct disk *disk, const char *path,
                              struct storage_failure *failure) MUST_CHECK;
void storage_names_add(struct storage_names *names, const char *name);
bool storage_names_contain(const struct storage_names *names, const char *name);
void storage_names_close(struct storage_names *names);

#endif
