/* Creates the users and groups that lib/sysusers.d defines, with the tools of systemd, shadow-utils or BusyBox,
 * whichever this system has. */
#include <grp.h>
#include <pwd.h>
#include <string.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

static bool runs(const char *const *argv)
{
    return system_run(argv) == 0;
}

bool accounts_add_group(const char *name)
{
    return getgrnam(name) != nullptr || runs((const char *[]){"groupadd", "--system", name, nullptr}) ||
           runs((const char *[]){"addgroup", "-S", name, nullptr});
}

static bool user_add(const char *name, const char *home)
{
    const char *shell = access("/usr/sbin/nologin", X_OK) == 0 ? "/usr/sbin/nologin" : "/sbin/nologin";
    return getpwnam(name) != nullptr ||
           (accounts_add_group(name) &&
            (runs((const char *[]){"useradd", "--system", "-g", name, "-M", "-d", home, "-s", shell, name, nullptr}) ||
             runs((const char *[]){"adduser", "-S", "-D", "-G", name, "-H", "-h", home, "-s", shell, name, nullptr})));
}

static bool group_join(const char *name)
{
    const struct group *group = getgrnam("baton");
    for (size_t i = 0; group != nullptr && group->gr_mem[i] != nullptr; i++) {
        if (strcmp(group->gr_mem[i], name) == 0) {
            return true;
        }
    }
    return runs((const char *[]){"usermod", "-a", "-G", "baton", name, nullptr}) ||
           runs((const char *[]){"addgroup", name, "baton", nullptr});
}

bool accounts_add(struct setup *setup, const char *archive, enum setup_service service)
{
    const char *name = units_name(service);
    if (runs((const char *[]){"systemd-sysusers", setup_format(setup, "%s/lib/sysusers.d/%s.conf", archive, name),
                              nullptr})) {
        return true;
    }
    const char *home = setup_format(setup, "/var/lib/%s", service == SETUP_NODE ? "baton" : name);
    if (accounts_add_group("baton") && user_add(name, home) && (service == SETUP_NODE || group_join(name))) {
        return true;
    }
    if (system_has_systemd()) {
        command_complain("can't create the user %s: create it as lib/sysusers.d says, and repeat this command", name);
        return false;
    }
    command_complain("warning: can't create the user %s, so that service runs as the user who starts it", name);
    return true;
}
