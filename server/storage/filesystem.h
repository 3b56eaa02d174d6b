/* filesystem: the differences between file systems that matter when the disk is full.
 *
 * The log's segments and the dual-copy files (dual_copy.h) are allocated once and then overwritten, so a node keeps
 * working on a full disk. That needs a file system that overwrites in place: ext4 and XFS always do, and btrfs does for
 * files with the NOCOW (no copy-on-write) attribute. */
#ifndef BATON_STORAGE_FILESYSTEM_H
#define BATON_STORAGE_FILESYSTEM_H

/* Sets NOCOW on a new, empty file where the file system needs it. Best effort: filesystem_warning reports a failure. */
void filesystem_disable_cow(int fd);

/* Returns a warning, as a static string, if overwriting the files in the data directory may need free space. Otherwise
 * returns NULL. */
const char *filesystem_warning(const char *directory);

#endif
