/* Runs the three services, either through systemd or in the foreground with the settings that their units would have.
 * They are the node (batond), the agent and the notifier. */
#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"
#include "shared/system/errors.h"
#include "shared/system/own_program.h"

static const struct {
    const char *name; /* the name of both the unit and its user */
    const char *command, *file, *installer;
} services[] = {
    [SETUP_NODE] = {"batond", "batond service", "node.env", "batond setup NODE.bundle"},
    [SETUP_AGENT] = {"baton-agent", "baton service agent", "agent.yaml", "baton setup hosts.bundle"},
    [SETUP_NOTIFIER] = {"baton-notify", "baton service notify", "notify.env",
                        "setup with --webhook-file or --notify-command"},
};

const char *units_name(enum setup_service service)
{
    return services[service].name;
}

const char *units_command(struct setup *setup, enum setup_service service)
{
    const char *folder =
        setup_format(setup, "%s" SYSTEM_PREFIX "/%s/", setup->root, service == SETUP_NODE ? "sbin" : "bin");
    return setup_format(setup, "%s%s%s%s", programs_are_installed(setup) ? env_file_quote(setup, folder) : "",
                        services[service].command, setup->root[0] != 0 ? " --root " : "",
                        env_file_quote(setup, setup->root));
}

const char *units_show(struct setup *setup, const char *unit, const char *property)
{
    if (!setup->is_system || !system_has_systemd()) {
        return "";
    }
    char line[16384] = "";
    FILE *output = system_require(fdopen(memfd_create("systemctl", MFD_CLOEXEC), "w+"));
    const char *argv[] = {"systemctl", "show", "--value", "-p", property, unit, nullptr};
    if (system_run_into(argv, output) != 0 || fseek(output, 0, SEEK_SET) != 0 ||
        fgets(line, sizeof line, output) == nullptr) {
        line[0] = 0;
    }
    (void)fclose(output);
    return setup_format(setup, "%.*s", (int)strcspn(line, "\n"), line);
}

const char *units_property(struct setup *setup, enum setup_service service, const char *property)
{
    return units_show(setup, units_name(service), property);
}

/* Whether systemd has the service's unit. A masked unit counts as absent, because the operator wants it to stay off. */
bool units_has(struct setup *setup, enum setup_service service)
{
    const char *state = units_property(setup, service, "LoadState");
    return state[0] != 0 && strcmp(state, "not-found") != 0 && strcmp(state, "masked") != 0;
}

void units_print_log(struct setup *setup, enum setup_service service)
{
    const char *since = setup_format(setup, "--since=@%lld", (long long)setup->began_s);
    command_complain("the end of journalctl -u %s:", units_name(service));
    (void)system_run_into((const char *[]){"journalctl", "--no-pager", "-q", "-o", "cat", "-n", "10", since, "-u",
                                           units_name(service), nullptr},
                          stderr);
}

bool units_check_active(struct setup *setup, enum setup_service service)
{
    if (strcmp(units_property(setup, service, "SubState"), "running") == 0) {
        return true;
    }
    command_complain("the unit %s failed: correct the cause, and repeat this command", units_name(service));
    units_print_log(setup, service);
    return false;
}

static bool systemctl(struct setup *setup, const char *verb, enum setup_service service)
{
    if (system_run((const char *[]){"systemctl", "--quiet", verb, units_name(service), nullptr}) == 0) {
        return true;
    }
    command_complain("systemctl %s %s failed: correct the cause, and repeat this command", verb, units_name(service));
    units_print_log(setup, service);
    return false;
}

bool units_stop(struct setup *setup, enum setup_service service)
{
    if (strcmp(units_property(setup, service, "ActiveState"), "active") != 0) {
        return true;
    }
    command_say("stopping %s until the bundle is installed", units_name(service));
    return systemctl(setup, "stop", service);
}

bool units_start(struct setup *setup, enum setup_service service)
{
    json_t *actions = setup_section(setup, "actions");
    const char *state = units_property(setup, service, "ActiveState");
    const char *verb = strcmp(state, "active") == 0 ? field_get(actions, units_name(service)) : "start";
    if ((strcmp(units_property(setup, service, "UnitFileState"), "disabled") == 0 &&
         !systemctl(setup, "enable", service)) ||
        (strcmp(state, "failed") == 0 && !systemctl(setup, "reset-failed", service)) ||
        (verb != nullptr && !systemctl(setup, verb, service))) {
        return false;
    }
    if (verb != nullptr) {
        command_say("%sed %s", verb, units_name(service));
        (void)sleep(1); /* systemd may report success before the program has read its files */
    }
    field_set(actions, units_name(service), nullptr);
    return install_save_record(setup) && units_check_active(setup, service);
}

/* ---- services in the foreground ---- */

/* Adds `variables` to the environment. A variable that is already set keeps its value. */
static bool variables_export(json_t *variables)
{
    for (void *at = json_object_iter(variables); at != nullptr; at = json_object_iter_next(variables, at)) {
        if (setenv(json_object_iter_key(at), json_string_value(json_object_iter_value(at)), 0) != 0) {
            return system_fail("set", json_object_iter_key(at));
        }
    }
    return true;
}

static bool user_switch(const struct setup *setup, const char *name)
{
    const struct passwd *user = setup->is_system && geteuid() == 0 ? getpwnam(name) : nullptr;
    return user == nullptr ||
           (setenv("HOME", user->pw_dir, 1) == 0 && setenv("USER", name, 1) == 0 && setenv("LOGNAME", name, 1) == 0 &&
            initgroups(name, user->pw_gid) == 0 && setgid(user->pw_gid) == 0 && setuid(user->pw_uid) == 0) ||
           system_fail("switch to the user", name);
}

static bool service_prepare(struct setup *setup, enum setup_service service)
{
    const char *name = units_name(service);
    const char *file = setup_path(setup, services[service].file);
    if (access(file, R_OK) != 0) {
        command_complain("can't read %s: %s; run %s", file, strerror(errno),
                         errno == ENOENT ? services[service].installer : "this as root");
        return false;
    }
    if (service == SETUP_NODE) {
        return env_file_check(setup, "batond.env") && env_file_check(setup, "node.env") &&
               variables_export(env_file_read(setup, "batond.env")) &&
               variables_export(env_file_read(setup, "node.env")) &&
               setenv("BATON_DATA_DIR", setup_format(setup, "%s/var/lib/baton", setup->root), 0) == 0 &&
               (chdir("/") == 0 || system_fail("enter", "/")) && user_switch(setup, name);
    }
    const char *state = setup_format(setup, "%s/var/lib/%s", setup->root, name);
    return (service == SETUP_AGENT ||
            (env_file_check(setup, "notify.env") && variables_export(env_file_read(setup, "notify.env")))) &&
           setenv("BATON_CLIENT_CONFIG", setup_path(setup, "client.env"), 1) == 0 &&
           setenv("STATE_DIRECTORY", state, 0) == 0 && install_directory(setup, state, 0755, name) &&
           (chdir(state) == 0 || system_fail("enter", state)) && user_switch(setup, name);
}

static void service_exec(struct setup *setup, enum setup_service service, char *const *arguments)
{
    size_t count = 0;
    while (arguments[count] != nullptr) {
        count++;
    }
    const char **argv = system_require(calloc(count + 5, sizeof *argv));
    const char **next = argv;
    char program[PATH_MAX];
    char launcher[PATH_MAX];
    const char *own = own_program_path(launcher);
    *next++ = realpath(own, program) != nullptr ? program : own;
    if (service == SETUP_AGENT) {
        *next++ = "agent";
        *next++ = "--config";
        *next++ = setup_path(setup, "agent.yaml");
    } else if (service == SETUP_NOTIFIER) {
        *next++ = "notify";
    }
    memcpy(next, arguments, count * sizeof *argv);
    (void)execv(argv[0], (char *const *)argv);
    (void)system_fail("run", argv[0]);
    free(argv);
}

int setup_exec_service(enum setup_service service, const char *root, char *const *arguments)
{
    struct setup setup;
    setup_init(&setup, service == SETUP_NODE);
    if (setup_locate(&setup, root) && service_prepare(&setup, service)) {
        service_exec(&setup, service, arguments);
    }
    json_decref(setup.pool);
    return EXIT_OUTPUT;
}
