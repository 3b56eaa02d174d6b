/* The locks by which an agent confirms that it runs its files (see agent_side.h). They are open file description locks.
 * A process would lose ordinary POSIX locks whenever it closes any descriptor of the directory, as it does after
 * listing it. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/adopt/adopt.h"

enum { BYTE_OF_AGENT, BYTE_OF_ZONE, BYTE_OF_FIRST_FILE };

static off_t byte_of(const char *name)
{
    return BYTE_OF_FIRST_FILE + (off_t)(crontab_hash(CRONTAB_HASH_START, name) >> (66 - 8 * sizeof(off_t)));
}

static int directory_open(void)
{
    return open(ADOPT_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static void lock(int directory, off_t byte)
{
    (void)fcntl(directory, F_OFD_SETLK, &(struct flock){.l_type = F_RDLCK, .l_start = byte, .l_len = 1});
}

static bool is_locked(off_t byte)
{
    int directory = directory_open();
    if (directory < 0) {
        return false;
    }
    struct flock query = {.l_type = F_WRLCK, .l_start = byte, .l_len = 1};
    bool is_held = fcntl(directory, F_OFD_GETLK, &query) == 0 && query.l_type != F_UNLCK;
    (void)close(directory);
    return is_held;
}

bool receipts_are_expected(const char *const *paths)
{
    char real[PATH_MAX];
    char own[PATH_MAX];
    while (*paths != nullptr && strcmp(*paths, ADOPT_DIRECTORY) != 0 &&
           (realpath(*paths, real) == nullptr || realpath(ADOPT_DIRECTORY, own) == nullptr || strcmp(real, own) != 0)) {
        paths++;
    }
    return *paths != nullptr;
}

void receipts_withdraw(struct receipts *receipts)
{
    if (receipts->is_open) {
        (void)close(receipts->directory);
    }
    receipts->is_open = false;
}

void receipts_set(struct receipts *receipts, const char *const *names)
{
    struct stat status;
    /* The hash includes the inode number, because a directory that has been replaced needs new locks. */
    uint64_t hash = stat(ADOPT_DIRECTORY, &status) == 0 ? status.st_ino : 0;
    for (const char *const *name = names; *name != nullptr; name++) {
        hash = crontab_hash(hash, *name);
    }
    int directory = receipts->is_open && hash == receipts->hash ? -1 : directory_open();
    if (directory < 0) {
        return;
    }
    if (getenv("TZ") != nullptr) {
        lock(directory, BYTE_OF_ZONE);
    }
    lock(directory, BYTE_OF_AGENT);
    for (const char *const *name = names; *name != nullptr; name++) {
        lock(directory, byte_of(*name));
    }
    receipts_withdraw(receipts);
    *receipts = (struct receipts){.is_open = true, .directory = directory, .hash = hash};
}

bool receipt_has_agent(void)
{
    return is_locked(BYTE_OF_AGENT);
}

bool receipt_has_agent_with_zone(void)
{
    return is_locked(BYTE_OF_ZONE);
}

bool receipt_has_file(const char *path)
{
    return is_locked(byte_of(strrchr(path, '/') + 1));
}
