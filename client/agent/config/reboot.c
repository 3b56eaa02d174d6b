#include "agent/config/reboot.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "agent/config/unit.h"

/* systemd sets STATE_DIRECTORY. If the unit has several, it is a list with colons, whose first entry is used. */
bool state_directory_find(char path[PATH_MAX])
{
    const char *list = getenv("STATE_DIRECTORY");
    return list != nullptr && list[0] == '/' &&
           snprintf(path, PATH_MAX, "%.*s", (int)strcspn(list, ":"), list) < PATH_MAX;
}

bool reboot_can_store(char why[PROGRAM_WHY_BYTES])
{
    char path[PATH_MAX + sizeof "/."];
    if (!state_directory_find(path)) {
        (void)snprintf(why, PROGRAM_WHY_BYTES,
                       "reboot_if needs STATE_DIRECTORY: set it to the absolute path of a directory that survives a "
                       "reboot, as StateDirectory= does in a systemd unit");
        return false;
    }
    memcpy(path + strlen(path), "/.", sizeof "/."); /* with "/.", access() fails for a regular file */
    if (access(path, W_OK) != 0) {
        (void)snprintf(why, PROGRAM_WHY_BYTES, "reboot_if needs a STATE_DIRECTORY that the agent can write to: %s",
                       strerror(errno));
        return false;
    }
    return true;
}

bool reboot_is_permitted(const struct config *config, const struct config_job *job, const struct user *user,
                         char why[PROGRAM_WHY_BYTES])
{
    static const char remedy[] =
        "as root (the packaged unit needs as-root.conf from share/doc/baton/examples), or set reboot_command";
    if (job->spec.reboot_if == nullptr || strcmp(job->spec.reboot_command[0], "systemctl") != 0) {
        return true;
    }
    if (user != nullptr && user->uid != 0) {
        (void)snprintf(why, PROGRAM_WHY_BYTES, "reboot_if: \"%.60s\" may not run systemctl reboot: run the job %s",
                       user->name, remedy);
        return false;
    }
    (void)snprintf(why, PROGRAM_WHY_BYTES, "reboot_if: only root may run systemctl reboot: run the agent %s", remedy);
    return unit_is_elsewhere(config) ? unit_is_root() : geteuid() == 0;
}

bool reboot_check_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                      struct config_job *job, const struct user *user)
{
    const struct value *command = value_get(mapping, "reboot_command");
    const struct value *check = value_or_default(mapping, defaults, "reboot_if");
    char why[PROGRAM_WHY_BYTES];
    if (config_job_owner(job) != nullptr && job->spec.is_rolling && !value_is_off(check)) {
        loader_warn(loader, mapping->place,
                    "reboot_if is ignored in the crontab of user \"%s\", since a reboot holds back all jobs of the "
                    "host: remove it, or move the job to a file of root",
                    config_job_owner(job));
        return true;
    }
    if (job->spec.reboot_if == nullptr) {
        if (!value_is_off(command) && check == nullptr) {
            return job_refuse(loader, job, command->place,
                              "reboot_command never runs without reboot_if: add reboot_if, or remove reboot_command");
        }
        const struct value *timeout = value_get(mapping, "verify_timeout");
        if (timeout != nullptr && job->spec.verify == nullptr) {
            loader_warn(loader, timeout->place, "verify_timeout has no effect without verify or reboot_if");
        }
        return true;
    }
    if (loader->options->is_portable) {
        return true;
    }
    const struct place place = check->place;
    if (!unit_is_elsewhere(loader->config) && !reboot_can_store(why)) {
        loader_warn(loader, place, "%s", why);
    }
    if (!reboot_is_permitted(loader->config, job, user, why)) {
        loader_warn(loader, place, "%s", why);
    }
    return true;
}
