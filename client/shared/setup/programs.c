/* Installs the unpacked release archive, from which this program runs, in /usr/local, or removes the installation.
 *
 * All changed files are copied before the first one is replaced, so a full disk leaves the old version intact. The
 * folder lib/baton/server is replaced as a whole, since its loader and libraries must match.
 *
 * The manifest describes the installation. It is saved before and after the change, as a JSON object with these keys:
 *
 *   version     the installed archive's version
 *   files       the installed paths below the prefix, as keys
 *   restarts    the units that still run replaced programs, each with its `restart_mark`
 *
 * The agent, whose units this file also handles, is the service that starts a host's jobs. */
#include <elf.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"

#define SERVER       "lib/baton/server"
#define MANIFEST     "lib/baton/installed.json"
#define SANDBOX      "baton-agent-sandbox"
#define GUARD        "bin/guard.sh"
#define GUARD_MANUAL "share/man/man1/guard.sh.1.gz"

static const char *const units[] = {"batond", "baton-notify", "baton-agent", "baton-cron"};

/* The files and folders to install. They are listed by name, since the archive's folder may also contain other
 * software. It may even be /usr/local itself. */
static const char *const parts[] = {"bin/baton",
                                    "lib/baton/baton-agent-stop",
                                    "lib/baton/batond-configured",
                                    "lib/baton/server",
                                    "lib/systemd/system/baton-agent-sandbox.service",
                                    "lib/systemd/system/baton-agent.service",
                                    "lib/systemd/system/baton-notify.service",
                                    "lib/systemd/system/batond.service",
                                    "lib/sysusers.d/baton-agent.conf",
                                    "lib/sysusers.d/baton-notify.conf",
                                    "lib/sysusers.d/batond.conf",
                                    "sbin/batond",
                                    "share/bash-completion/completions/baton",
                                    "share/bash-completion/completions/batond",
                                    "share/doc/baton",
                                    "share/doc/batond",
                                    "share/man/man1/baton.1.gz",
                                    "share/man/man8/batond.8.gz"};

struct programs {
    struct setup *setup;
    const char *archive, *prefix;
    bool has_server;
    json_t *manifest, *files, *restarts; /* `files` and `restarts` are members of `manifest` */
    json_t *wanted, *changed; /* sets of paths: all that the archive installs, and those that must be replaced */
};

static const char *source_of(const struct programs *programs, const char *file)
{
    return setup_format(programs->setup, "%s/%s", programs->archive, file);
}

static const char *target_of(const struct programs *programs, const char *file)
{
    return setup_format(programs->setup, "%s/%s", programs->prefix, file);
}

static bool is_of_server(const char *file)
{
    return strstr(file, "batond") != nullptr || strcmp(file, SERVER) == 0;
}

static bool is_of_guard(const char *file)
{
    return strcmp(file, GUARD) == 0 || strcmp(file, GUARD_MANUAL) == 0;
}

/* Whether `file` is a path that setup may install or delete. This guards against a damaged manifest. */
static bool is_ours(const char *file)
{
    return is_of_guard(file) ||
           (strstr(file, "baton") != nullptr && strstr(file, "..") == nullptr && strcmp(file, MANIFEST) != 0);
}

/* ---- checks before an installation ---- */

/* Returns the ELF machine type of a program, or 0 if it is not a 64-bit program. The caller takes the host's
 * architecture from /bin/sh, because a 64-bit kernel may run a 32-bit system. */
static unsigned machine_of(const char *path)
{
    Elf64_Ehdr header = {0};
    int file = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = read(file, &header, sizeof header) == sizeof header;
    (void)close(file);
    return is_read && header.e_ident[EI_CLASS] == ELFCLASS64 ? header.e_machine : 0;
}

/* Whether the program runs `--version` successfully. The output goes to a memory file, since a minimal root file system
 * may have no /dev/null. */
static bool program_runs(const char *path)
{
    FILE *output = system_require(fdopen(memfd_create("version", MFD_CLOEXEC), "w"));
    int code = system_run_into((const char *[]){path, "--version", nullptr}, output);
    (void)fclose(output);
    return code == 0;
}

/* Returns the path of a part of the archive that is missing, empty or does not run, or NULL if there is none. On a full
 * disk, tar leaves the remaining files empty, and systemd would treat an empty unit file as a masked unit. */
static const char *missing_part(const struct programs *programs)
{
    for (size_t i = 0; i < _Countof(parts); i++) {
        const char *path = source_of(programs, parts[i]);
        struct stat status;
        if ((programs->has_server || !is_of_server(parts[i])) &&
            (stat(path, &status) != 0 || (S_ISREG(status.st_mode) && status.st_size == 0) ||
             (strstr(parts[i], "bin/") != nullptr && !program_runs(path)))) {
            return path;
        }
    }
    return nullptr;
}

static bool archive_check(const struct programs *programs)
{
    const char *packaged = links_packaged_program(programs->setup);
    if (packaged != nullptr) {
        command_complain("%s is installed, and the archive would hide it. Run that program's setup, and upgrade its "
                         "package. Or remove the packages baton and batond first, which keeps settings and data",
                         packaged);
        return false;
    }
    unsigned native = programs->setup->is_system ? machine_of("/bin/sh") : 0;
    if (native != 0 && native != machine_of(source_of(programs, "bin/baton"))) {
        command_complain("this archive is for another architecture, and runs here only in an emulator: use that for %s",
                         native == EM_AARCH64 ? "arm64" : "amd64");
        return false;
    }
    const char *missing = missing_part(programs);
    if (missing != nullptr) {
        command_complain("%s is missing, empty or does not run: unpack the archive again", missing);
    }
    return missing == nullptr;
}

static bool version_check(const struct programs *programs)
{
    const char *installed = field_get(programs->manifest, "version");
    if (installed == nullptr || strverscmp(installed, BATON_VERSION) <= 0 || programs->setup->request->may_downgrade) {
        return true;
    }
    command_complain("this archive has version " BATON_VERSION ", but %s is installed in %s: run the installed "
                     "program's setup, or add --downgrade",
                     installed, programs->prefix);
    return false;
}

/* ---- the manifest ---- */

static json_t *manifest_section(json_t *manifest, const char *key)
{
    if (!json_is_object(json_object_get(manifest, key))) {
        (void)json_object_set_new(manifest, key, json_object());
    }
    return system_require(json_object_get(manifest, key));
}

/* Loads the manifest. If it is missing or damaged, starts with an empty one, which the installation fills again. */
static void manifest_load(struct programs *programs)
{
    json_t *manifest = setup_keep(programs->setup, json_load_file(target_of(programs, MANIFEST), 0, nullptr));
    programs->manifest =
        json_is_object(manifest) ? manifest : system_require(setup_keep(programs->setup, json_object()));
    programs->files = manifest_section(programs->manifest, "files");
    programs->restarts = manifest_section(programs->manifest, "restarts");
}

static bool manifest_save(const struct programs *programs)
{
    const struct stat public = {.st_uid = geteuid(), .st_gid = getegid(), .st_mode = 0644};
    const char *path = target_of(programs, MANIFEST);
    char *text = system_require(json_dumps(programs->manifest, JSON_INDENT(2) | JSON_SORT_KEYS));
    bool is_saved = text_is_same(setup_read(programs->setup, path), text) || system_write(path, text, &public);
    free(text);
    return is_saved;
}

/* ---- files ---- */

static void files_find(struct programs *programs, const char *file)
{
    if (is_of_server(file) && !programs->has_server) {
        return;
    }
    json_t *names = strcmp(file, SERVER) == 0 ? nullptr : tree_names(programs->setup, source_of(programs, file));
    for (void *at = json_object_iter(names); at != nullptr; at = json_object_iter_next(names, at)) {
        files_find(programs, setup_format(programs->setup, "%s/%s", file, json_object_iter_key(at)));
    }
    if (names == nullptr && is_ours(file)) {
        field_set(programs->wanted, file, "");
        /* If the new archive was unpacked over the installation, source and target are the same file. Only the version
         * in the manifest then shows that the file has changed. */
        if (!text_is_same(field_get(programs->manifest, "version"), BATON_VERSION) ||
            !tree_is_same(programs->setup, source_of(programs, file), target_of(programs, file))) {
            field_set(programs->changed, file, "");
        }
    }
}

/* guard.sh is not among the `parts`, because a host may have a copy that somebody has installed by hand and edited.
 * Crontabs depend on that copy, so it stays. */
static void guard_find(struct programs *programs)
{
    const char *target = target_of(programs, GUARD);
    const char *offered = setup_read(programs->setup, source_of(programs, GUARD));
    const char *present = setup_read(programs->setup, target);
    if (offered == nullptr) {
        return;
    }
    if (present != nullptr && !text_is_same(present, offered) && json_object_get(programs->files, GUARD) == nullptr) {
        command_say("kept your own %s: to get this release's, delete it and repeat this command", target);
        return;
    }
    files_find(programs, GUARD);
    files_find(programs, GUARD_MANUAL);
}

/* Removes the files in the manifest that are not in `wanted`, and baton's own directories once they are empty. Also
 * removes all temporary copies that were not moved into place. */
static bool files_prune(struct programs *programs)
{
    json_t *files = system_require(setup_keep(programs->setup, json_copy(programs->files)));
    for (void *at = json_object_iter(files); at != nullptr; at = json_object_iter_next(files, at)) {
        const char *file = json_object_iter_key(at);
        bool is_wanted = json_object_get(programs->wanted, file) != nullptr;
        if (!is_ours(file)) {
            continue;
        }
        if (!tree_discard(programs->setup, target_of(programs, file)) ||
            (!is_wanted && !tree_remove(programs->setup, target_of(programs, file)))) {
            return false;
        }
        const char *own = strstr(file, "baton");
        for (const char *end = file + strlen(file); !is_wanted && own != nullptr && end > own; end--) {
            if (*end == '/') {
                (void)rmdir(target_of(programs, setup_format(programs->setup, "%.*s", (int)(end - file), file)));
            }
        }
        field_set(programs->files, file, is_wanted ? "" : nullptr);
    }
    return true;
}

static bool has_failed(struct setup *setup, const char *unit)
{
    return strcmp(units_show(setup, unit, "ActiveState"), "failed") == 0;
}

static void restarts_plan(struct programs *programs)
{
    json_t *changed = programs->changed;
    for (size_t i = 0; i < _Countof(units); i++) {
        if (has_failed(programs->setup, units[i]) &&
            strcmp(units_show(programs->setup, units[i], "LoadState"), "not-found") == 0) {
            continue; /* a failed unit without a file is left over from a removed installation */
        }
        for (void *at = json_object_iter(changed); at != nullptr; at = json_object_iter_next(changed, at)) {
            const char *file = json_object_iter_key(at);
            bool is_of_service = strncmp(file, "share/", strlen("share/")) != 0 && !is_of_guard(file);
            if (is_of_service && is_of_server(file) == is_of_server(units[i])) {
                field_set(programs->restarts, units[i], restart_mark(programs->setup, units[i]));
                break;
            }
        }
    }
}

static bool files_replace(struct programs *programs)
{
    struct setup *setup = programs->setup;
    json_t *changed = programs->changed;
    bool is_done = true;
    for (void *at = json_object_iter(changed); is_done && at != nullptr; at = json_object_iter_next(changed, at)) {
        const char *file = json_object_iter_key(at);
        is_done = tree_stage(setup, source_of(programs, file), target_of(programs, file));
    }
    restarts_plan(programs);
    (void)json_object_update(programs->files, programs->wanted);
    field_set(programs->manifest, "version", BATON_VERSION);
    is_done = is_done && manifest_save(programs);
    bool has_selinux = setup->is_system && access("/sys/fs/selinux/enforce", F_OK) == 0;
    for (void *at = json_object_iter(changed); at != nullptr; at = json_object_iter_next(changed, at)) {
        const char *target = target_of(programs, json_object_iter_key(at));
        is_done = is_done && tree_commit(setup, target);
        (void)tree_discard(setup, target);
        if (is_done && has_selinux) { /* a unit file in a new directory has inherited the SELinux label of libraries */
            (void)system_run((const char *[]){"restorecon", "-R", target, nullptr});
        }
    }
    return is_done && files_prune(programs) && manifest_save(programs);
}

/* ---- services ---- */

static bool users_add(const struct programs *programs)
{
    struct setup *setup = programs->setup;
    return !setup->is_system || ((!programs->has_server || accounts_add(setup, programs->archive, SETUP_NODE)) &&
                                 accounts_add(setup, programs->archive, SETUP_AGENT) &&
                                 accounts_add(setup, programs->archive, SETUP_NOTIFIER));
}

static bool units_reload(const struct setup *setup)
{
    return !setup->is_system || !system_has_systemd() ||
           system_run((const char *[]){"systemctl", "daemon-reload", nullptr}) == 0;
}

/* Whether `command`, an ExecStart as systemctl shows it, runs one of the archive's installed programs. The command may
 * also name a link such as /usr/bin/baton (see links.c), if its unit was written while baton was installed from a
 * package. */
static bool runs_installed(struct setup *setup, const char *command)
{
    char path[64] = "";
    (void)sscanf(command, "{ path=%63s", path);
    return strstr(command, SYSTEM_PREFIX "/") != nullptr || links_include(setup, path);
}

static bool units_restart(struct programs *programs)
{
    struct setup *setup = programs->setup;
    if (json_object_size(programs->restarts) > 0 && !units_reload(setup)) {
        command_complain("systemctl daemon-reload failed: correct the cause, and repeat this command");
        return false;
    }
    bool is_done = true;
    for (size_t i = 0; i < _Countof(units); i++) {
        const char *command = units_show(setup, units[i], "ExecStart");
        if (command[0] != 0 && !runs_installed(setup, command)) {
            command_complain("warning: %s runs a program outside " SYSTEM_PREFIX ": correct the ExecStart that "
                             "systemctl cat %s shows",
                             units[i], units[i]);
            field_set(programs->restarts, units[i], nullptr);
        }
        const char *mark = field_get(programs->restarts, units[i]);
        enum restart_result result = mark != nullptr ? restart_unit(setup, units[i], mark) : RESTART_DONE;
        if (result == RESTART_DONE) {
            field_set(programs->restarts, units[i], nullptr);
        }
        is_done = is_done && result != RESTART_FAILED;
    }
    return manifest_save(programs) && is_done;
}

static bool is_of_archive(struct setup *setup, const char *unit)
{
    return strstr(units_show(setup, unit, "FragmentPath"), SYSTEM_PREFIX "/") != nullptr ||
           runs_installed(setup, units_show(setup, unit, "ExecStart"));
}

static bool units_disable(struct setup *setup)
{
    for (enum setup_service service = SETUP_NOTIFIER + 1; service-- > SETUP_NODE;) {
        const char *unit = units_name(service);
        if (!is_of_archive(setup, unit)) {
            continue;
        }
        if (system_run((const char *[]){"systemctl", "--quiet", "disable", "--now", unit, nullptr}) != 0) {
            command_complain("can't stop %s: correct the cause, and repeat this command", unit);
            return false;
        }
        if (has_failed(setup, unit)) { /* otherwise systemd would still list the unit after its file is gone */
            (void)system_run((const char *[]){"systemctl", "--quiet", "reset-failed", unit, nullptr});
        }
    }
    return true;
}

/* Stops the unit baton-agent-sandbox, which deletes the private /tmp of the agent's jobs. So if jobs may still be
 * running, this only warns. The agent's unit keeps its control group as long as any of its jobs runs. */
static void sandbox_stop(struct setup *setup)
{
    if (!is_of_archive(setup, SANDBOX) || strcmp(units_show(setup, SANDBOX, "ActiveState"), "inactive") == 0) {
        return;
    }
    if (units_property(setup, SETUP_AGENT, "ControlGroup")[0] != 0) {
        command_complain(
            "warning: jobs of baton-agent may still be running. Once they have ended, run: systemctl stop " SANDBOX);
        return;
    }
    (void)system_run((const char *[]){"systemctl", "--quiet", "stop", SANDBOX, nullptr});
}

/* ---- installation and removal ---- */

static int archive_install(struct programs *programs)
{
    struct setup *setup = programs->setup;
    if (!version_check(programs) || !users_add(programs)) {
        return EXIT_REFUSED;
    }
    for (size_t i = 0; i < _Countof(parts); i++) {
        files_find(programs, parts[i]);
    }
    guard_find(programs);
    bool is_upgrade = field_get(programs->manifest, "version") != nullptr;
    if (!files_replace(programs)) {
        return EXIT_OUTPUT;
    }
    bool is_changed = json_object_size(programs->changed) > 0;
    command_say("%s: %s baton%s " BATON_VERSION, programs->prefix, is_changed ? "installed" : "unchanged,",
                programs->has_server ? " and batond" : "");
    if (is_changed && is_upgrade && !(setup->is_system && system_has_systemd())) {
        command_say("restart the services that run here: they still have the old programs");
    }
    links_add(setup);
    return EXIT_DONE;
}

static int archive_remove(struct programs *programs)
{
    struct setup *setup = programs->setup;
    if (runs_installed(setup, units_show(setup, "baton-cron", "ExecStart"))) {
        command_complain("baton adopt has moved jobs here from cron: give them back first, with baton adopt --undo");
        return EXIT_REFUSED;
    }
    if (!units_disable(setup)) {
        return EXIT_REFUSED;
    }
    sandbox_stop(setup);
    for (size_t i = 0; field_get(programs->manifest, "version") == nullptr && i < _Countof(parts); i++) {
        field_set(programs->files, parts[i], ""); /* the manifest is damaged, so remove every known part */
    }
    if (!links_remove(setup) || !files_prune(programs) || !tree_remove(setup, target_of(programs, MANIFEST))) {
        return EXIT_OUTPUT;
    }
    (void)rmdir(target_of(programs, "lib/baton"));
    (void)units_reload(setup);
    command_say("%s: removed baton; its users, %s/etc/baton and its data in %s/var/lib stay", programs->prefix,
                setup->root, setup->root);
    if (!(setup->is_system && system_has_systemd())) {
        command_say("stop the services that run here: without systemd, setup can't");
    }
    return EXIT_DONE;
}

static struct programs programs_of(struct setup *setup)
{
    char archive[PATH_MAX];
    struct programs programs = {
        .setup = setup,
        .archive = system_find_archive(archive) ? setup_format(setup, "%s", archive) : nullptr,
        .prefix = setup_format(setup, "%s" SYSTEM_PREFIX, setup->root),
        .wanted = system_require(setup_keep(setup, json_object())),
        .changed = system_require(setup_keep(setup, json_object())),
    };
    programs.has_server = setup->request->is_batond || access(target_of(&programs, SERVER), F_OK) == 0 ||
                          access(target_of(&programs, "sbin/batond"), F_OK) == 0;
    return programs;
}

bool programs_are_installed(struct setup *setup)
{
    return access(setup_format(setup, "%s" SYSTEM_PREFIX "/" MANIFEST, setup->root), F_OK) == 0;
}

bool programs_have_archive(struct setup *setup)
{
    const struct programs programs = programs_of(setup);
    bool may_install = setup->root[0] != 0 || geteuid() == 0;
    if (programs.archive != nullptr && !may_install && access(target_of(&programs, "bin/baton"), F_OK) != 0) {
        command_say("baton itself is not installed: copy %s to a directory in your PATH, or run as root: %s setup",
                    source_of(&programs, "bin/baton"), env_file_quote(setup, source_of(&programs, "baton")));
    }
    if (programs.archive == nullptr && programs_are_installed(setup) && links_packaged_program(setup) != nullptr) {
        command_complain("warning: the archive's installation in %s hides %s: remove the package, or run as root: "
                         "baton setup --uninstall",
                         programs.prefix, links_packaged_program(setup));
    }
    return programs.archive != nullptr && may_install;
}

int programs_change(const struct setup *setup, bool *has_restarted)
{
    /* The programs are installed for the whole host, even if the bundle is for one user only, as the admin's is. */
    struct setup host = *setup;
    host.is_system = setup->root[0] == 0;
    struct programs programs = programs_of(&host);
    bool is_removal = setup->request->is_uninstall;
    if (!is_removal && !archive_check(&programs)) {
        return EXIT_REFUSED;
    }
    int lock = install_lock(&host, programs.prefix, 0755);
    if (lock < 0) {
        return EXIT_OUTPUT;
    }
    manifest_load(&programs);
    int code = is_removal ? archive_remove(&programs) : archive_install(&programs);
    *has_restarted = is_removal || (code == EXIT_DONE && units_restart(&programs));
    (void)close(lock);
    return code;
}
