/* Restarts the units whose programs were replaced. It follows the same rules as the scripts of the Debian packages.
 *
 * `baton adopt` creates a unit that runs an agent for crontabs. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

static bool has(struct setup *setup, const char *unit, const char *property, const char *value)
{
    return strcmp(units_show(setup, unit, property), value) == 0;
}

/* Whether restarting the unit leaves its jobs running. This holds for the agent's unit and for the unit of `baton
 * adopt`, unless a drop-in changes them. systemd before version 244 has no RestartKillSignal, and uses KillSignal. */
static bool restart_leaves_jobs(struct setup *setup, const char *unit)
{
    const char *signal = units_show(setup, unit, "RestartKillSignal");
    signal = signal[0] != 0 ? signal : units_show(setup, unit, "KillSignal");
    return has(setup, unit, "KillMode", "process") && strtol(signal, nullptr, 10) == SIGUSR1;
}

/* Whether the agent in `unit` runs no jobs, which is so if the unit's control group has at most one process. */
static bool is_idle(struct setup *setup, const char *unit)
{
    const char *group = units_show(setup, unit, "ControlGroup");
    FILE *file = fopen(setup_format(setup, "/sys/fs/cgroup%s/cgroup.procs", group), "re");
    file = file != nullptr ? file : fopen(setup_format(setup, "/sys/fs/cgroup/systemd%s/cgroup.procs", group), "re");
    if (file == nullptr) {
        return false;
    }
    char line[32];
    int count = 0;
    while (fgets(line, sizeof line, file) != nullptr) {
        count++;
    }
    (void)fclose(file);
    return count <= 1;
}

const char *restart_mark(struct setup *setup, const char *unit)
{
    return units_show(setup, unit, "InvocationID");
}

enum restart_result restart_unit(struct setup *setup, const char *unit, const char *mark)
{
    bool is_running = has(setup, unit, "SubState", "running");
    if (has(setup, unit, "ActiveState", "inactive") || !has(setup, unit, "LoadState", "loaded") ||
        (is_running && strcmp(restart_mark(setup, unit), mark) != 0)) {
        return RESTART_DONE;
    }
    bool has_jobs = strcmp(unit, units_name(SETUP_NODE)) != 0 && strcmp(unit, units_name(SETUP_NOTIFIER)) != 0;
    if (is_running && has_jobs && !restart_leaves_jobs(setup, unit) && !is_idle(setup, unit)) {
        command_say("%s has jobs running and goes on with the old program. Afterwards: systemctl restart %s", unit,
                    unit);
        return RESTART_DEFERRED;
    }
    (void)system_run((const char *[]){"systemctl", "--quiet", "reset-failed", unit, nullptr});
    if (system_run((const char *[]){"systemctl", "--quiet", "restart", unit, nullptr}) == 0) {
        (void)sleep(1); /* systemd reports success before the program has read its files */
        if (has(setup, unit, "SubState", "running")) {
            command_say("restarted %s", unit);
            return RESTART_DONE;
        }
    }
    command_complain("%s failed to restart: see journalctl -u %s, correct the cause, and repeat this command", unit,
                     unit);
    return RESTART_FAILED;
}
