/* file: helpers for all files in the data directory: their paths, the prefix that each begins with, directory listings,
 * and wrappers of the disk.h calls that record the details of a failure. */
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

/* The cluster and the incarnation that the files belong to, and the directory's salt. The salt is 16 random bytes that
 * never leave the directory. It goes into the header checksum of each WAL record, so that a client can't craft a
 * payload that looks like a record. */
struct storage_owner {
    uint8_t cluster_id[16];
    uint8_t incarnation[16];
    uint8_t salt[16];
};

/* The size of the prefix that every file except the lock file begins with: magic, format, cluster id, incarnation and a
 * checksum of these. Later formats keep this layout. */
#define STORAGE_PREFIX_BYTES 56u
void storage_prefix_encode(uint8_t *p, enum storage_file kind, const struct storage_owner *owner);
/* Verifies the prefix at `p`. Returns ERROR_CORRUPT for a bad checksum or magic, ERROR_VERSION for another format, and
 * ERROR_FOREIGN if the file doesn't belong to `owner`. A NULL `owner` accepts any. storage_prefix_refuse makes the
 * error message. */
enum error storage_prefix_check(const uint8_t *p, enum storage_file kind, const struct storage_owner *owner) MUST_CHECK;
/* Writes the message for an `error` from storage_prefix_check into `text`, and returns `error`. `p` is the prefix that
 * was checked, and is read only for ERROR_VERSION. */
enum error storage_prefix_refuse(enum error error, const uint8_t *p, const char *path, struct error_text *text);

void storage_path_segment(char path[STORAGE_PATH_BYTES], uint64_t number);
void storage_path_snapshot(char path[STORAGE_PATH_BYTES], uint64_t index);
/* Parses a file name that consists of a positive 20-digit number and `suffix`. Returns false for any other name. */
bool storage_name_number(const char *name, const char *suffix, uint64_t *number);

/* The details of a failed disk call, kept until they can be passed to `fatal` or formatted as an error message. */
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
/* Unlinks `path`. With `missing_ok`, a file that doesn't exist is no error. */
enum error storage_io_unlink(const struct disk *disk, const char *path, bool missing_ok,
                             struct storage_failure *failure) MUST_CHECK;
/* Opens, syncs and closes a file that exists. */
enum error storage_io_sync_path(const struct disk *disk, const char *path, struct storage_failure *failure) MUST_CHECK;

struct storage_names {
    char (*names)[STORAGE_PATH_BYTES];
    size_t n_names;
    size_t capacity;
};
/* Lists the directory `path` into `names`, or returns ERROR_NOT_FOUND if it is missing. Skips names that are too long
 * to be files of storage. */
enum error storage_names_read(struct storage_names *names, const struct disk *disk, const char *path,
                              struct storage_failure *failure) MUST_CHECK;
void storage_names_add(struct storage_names *names, const char *name);
bool storage_names_contain(const struct storage_names *names, const char *name);
void storage_names_close(struct storage_names *names);

#endif
