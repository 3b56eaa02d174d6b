/* disk_uv: implements disk.h on a real directory. batond and its subcommands open it before the storage, and close it
 * afterwards. Log writes use kernel AIO with O_DIRECT and RWF_DSYNC if the file system supports that, and otherwise
 * O_DSYNC on libuv's thread pool. */
#ifndef BATON_STORAGE_DISK_UV_H
#define BATON_STORAGE_DISK_UV_H

#include <uv.h>

#include "base/error.h"
#include "storage/disk.h"

/* How the log is written: with kernel AIO, on the thread pool, or (DISK_UV_AUTO) with AIO if the file system supports
 * it. DISK_UV_LOOK is for read-only use: opening writes nothing, and a missing directory is an error. */
enum disk_uv_io { DISK_UV_AUTO, DISK_UV_AIO, DISK_UV_POOL, DISK_UV_LOOK };

/* Opens the data directory and fills in `disk`. Except with DISK_UV_LOOK, a missing directory is created with mode
 * 0700; its parent must exist. */
enum error disk_uv_open(struct disk *disk, uv_loop_t *loop, const char *directory, enum disk_uv_io io,
                        struct error_text *text) MUST_CHECK;
/* Releases the directory's lock and frees the disk. No file may be open. `closed` is called later, on the loop. */
void disk_uv_close(struct disk *disk, void (*closed)(void *arg), void *arg);

#endif
