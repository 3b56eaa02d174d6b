/* Manages the symbolic links /usr/bin/baton and /usr/sbin/batond, which point to the archive's programs in /usr/local.
 * A package would install the programs themselves at these paths. The links are needed because cron, the agent's
 * crontabs and RHEL's sudo don't have /usr/local in their PATH.
 *
 * The archive is baton's release tarball, which setup installs in /usr/local. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

static const char *const commands[] = {"bin/baton", "sbin/batond"};

static const char *link_of(struct setup *setup, const char *command)
{
    return setup_format(setup, "%s/usr/%s", setup->root, command);
}

static const char *program_of(struct setup *setup, const char *command)
{
    return setup_format(setup, "%s" SYSTEM_PREFIX "/%s", setup->root, command);
}

static bool is_linked(struct setup *setup, const char *command)
{
    struct stat link;
    struct stat program;
    return lstat(link_of(setup, command), &link) == 0 && S_ISLNK(link.st_mode) &&
           stat(link_of(setup, command), &link) == 0 && stat(program_of(setup, command), &program) == 0 &&
           link.st_dev == program.st_dev && link.st_ino == program.st_ino;
}

void links_add(struct setup *setup)
{
    for (size_t i = 0; i < _Countof(commands); i++) {
        const char *link = link_of(setup, commands[i]);
        const char *program = program_of(setup, commands[i]);
        if (access(program, F_OK) == 0 && !is_linked(setup, commands[i]) &&
            symlink(setup_format(setup, "../local/%s", commands[i]), link) != 0 && setup->is_system) {
            command_complain("warning: can't create the link %s: %s. In crontabs, write %s", link, strerror(errno),
                             program);
        }
    }
}

bool links_remove(struct setup *setup)
{
    for (size_t i = 0; i < _Countof(commands); i++) {
        if (is_linked(setup, commands[i]) && !tree_remove(setup, link_of(setup, commands[i]))) {
            return false;
        }
    }
    return true;
}

bool links_include(struct setup *setup, const char *path)
{
    for (size_t i = 0; i < _Countof(commands); i++) {
        if (strcmp(path, link_of(setup, commands[i])) == 0) {
            return is_linked(setup, commands[i]);
        }
    }
    return false;
}

const char *links_packaged_program(struct setup *setup)
{
    for (size_t i = 0; i < _Countof(commands); i++) {
        struct stat status;
        if (lstat(link_of(setup, commands[i]), &status) == 0 && S_ISREG(status.st_mode)) {
            return link_of(setup, commands[i]);
        }
    }
    return nullptr;
}
