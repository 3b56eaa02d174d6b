/* disk: the file system interface that storage uses. disk_uv.c implements it with system calls. The simulator
 * implements it in memory, and can lose whatever wasn't synced. Paths are relative to the data directory, which is ".".
 *
 * Data is "durable" if it survives a power cut. The synchronous functions may be called on the thread pool, but never
 * two at once for the same file. On failure, a function returns an error and stores errno in `*os_error`. */
#ifndef BATON_STORAGE_DISK_H
#define BATON_STORAGE_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "base/check.h"
#include "base/error.h"

struct disk_file; /* owned by the implementation */

/* An asynchronous write, which is durable when `done` reports success. The caller keeps the struct and the data alive
 * until then. `offset`, `len` and the address `base` are multiples of LIMIT_BLOCK_BYTES. */
struct disk_write {
    struct disk_file *file;
    uint64_t offset;
    const void *base;
    size_t len;
    void (*done)(struct disk_write *write, enum error error, int os_error); /* short writes arrive as ERROR_IO */
    void *data;
    void *impl; /* private */
};

enum disk_mode {
    DISK_READ,   /* an existing file, read-only */
    DISK_WRITE,  /* an existing file, for synchronous reads and writes */
    DISK_CREATE, /* like DISK_WRITE, but creates the file, which must not exist */
    DISK_LOG,    /* an existing file, for asynchronous writes of whole blocks (O_DIRECT where it works) */
};

struct disk {
    void *impl;
    enum error (*open)(void *impl, const char *path, enum disk_mode mode, struct disk_file **file, int *os_error);
    void (*close)(struct disk_file *file); /* NULL is allowed; no write may be in flight */
    enum error (*size)(struct disk_file *file, uint64_t *bytes, int *os_error);
    /* Reads up to `len` bytes; `*got` is less only at the end of the file. */
    enum error (*read)(struct disk_file *file, uint64_t offset, void *base, size_t len, size_t *got, int *os_error);
    /* Writes all `len` bytes. They are durable only after `sync`. */
    enum error (*write)(struct disk_file *file, uint64_t offset, const void *base, size_t len, int *os_error);
    /* Makes the file's contents durable, and ensures that later reads return what is on the disk. The latter matters
     * after a failed sync, even in an earlier process: the page cache may then hold data that never reached the
     * disk. */
    enum error (*sync)(struct disk_file *file, int *os_error);
    /* Starts a write, and never calls back before it returns. Two writes may be in flight, and may complete in any
     * order. */
    void (*submit)(void *impl, struct disk_write *write);

    enum error (*make_directory)(void *impl, const char *path, int *os_error); /* may return ERROR_EXISTS */
    enum error (*rename)(void *impl, const char *from, const char *to,
                         int *os_error); /* durable after sync_directory */
    enum error (*unlink)(void *impl, const char *path, int *os_error);
    enum error (*sync_directory)(void *impl, const char *path, int *os_error);
    /* Calls `each` with every name in `path` but . and .., in no particular order. */
    enum error (*list)(void *impl, const char *path, void (*each)(void *arg, const char *name), void *arg,
                       int *os_error);
    enum error (*free_bytes)(void *impl, uint64_t *bytes, int *os_error);
    enum error (*total_bytes)(void *impl, uint64_t *bytes, int *os_error); /* the size of the file system */
    /* Locks `path` exclusively, creating it if needed, until the disk is closed or the process ends. Returns
     * ERROR_LOCKED if another process has the lock. */
    enum error (*lock)(void *impl, const char *path, int *os_error);
    /* Returns how `submit` writes, "aio" or "pool". Valid once a DISK_LOG file has been opened. */
    const char *(*log_mode)(void *impl);
};

#endif
