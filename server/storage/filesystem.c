#include "storage/filesystem.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "storage/storage_private.h"

/* Returns the magic number of the file system that holds `fd`, or 0 if it is unknown. */
static uint32_t filesystem_type(int fd)
{
    struct statfs status;
    return fstatfs(fd, &status) == 0 ? (uint32_t)status.f_type : 0;
}

/* NOCOW also turns off btrfs's data checksums. That is safe, because storage's files have their own checksums. */
void filesystem_disable_cow(int fd)
{
    uint32_t type = filesystem_type(fd);
    bool may_be_btrfs = type == BTRFS_SUPER_MAGIC || type == OVERLAYFS_SUPER_MAGIC;
    int flags = 0;
    if (may_be_btrfs && ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0) {
        flags |= FS_NOCOW_FL;
        (void)ioctl(fd, FS_IOC_SETFLAGS, &flags);
    }
}

/* Whether the file lacks the NOCOW attribute. False if the file can't be opened, for example because it is missing. */
static bool file_is_cow(int directory, const char *name)
{
    int fd = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    int flags = 0;
    bool is_cow = ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && (flags & FS_NOCOW_FL) == 0;
    (void)close(fd);
    return is_cow;
}

static bool log_is_cow(int directory)
{
    int fd = openat(directory, STORAGE_PATH_LOG, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    DIR *log = fdopendir(fd);
    if (log == nullptr) {
        (void)close(fd);
        return false;
    }
    bool is_cow = false;
    const struct dirent *entry;
    while (!is_cow && (entry = readdir(log)) != nullptr) {
        is_cow = entry->d_name[0] != '.' && file_is_cow(dirfd(log), entry->d_name);
    }
    (void)closedir(log);
    return is_cow;
}

static const char *directory_warning(int directory)
{
    switch (filesystem_type(directory)) {
    case EXT4_SUPER_MAGIC:
    case XFS_SUPER_MAGIC:
    case TMPFS_MAGIC:
    case OVERLAYFS_SUPER_MAGIC: /* the underlying file system is unknown */
        return nullptr;
    case BTRFS_SUPER_MAGIC:
        return file_is_cow(directory, STORAGE_PATH_VOTE) || log_is_cow(directory)
                   ? "the data directory has copy-on-write files, so a full disk stops this node: stop it and copy the "
                     "directory into one that has `chattr +C` (see \"File systems\" in docs/operations/disks.md)"
                   : nullptr;
    default:
        return "the data directory is on an unsupported file system, where a full disk may stop this node: use ext4, "
               "XFS or btrfs";
    }
}

const char *filesystem_warning(const char *directory)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return nullptr;
    }
    const char *warning = directory_warning(fd);
    (void)close(fd);
    return warning;
}
