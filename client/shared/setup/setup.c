/* The entry point of setup, which runs the steps in order. */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "shared/setup/setup_private.h"
#include "shared/system/errors.h"
#include "shared/time/duration.h"

enum { WAIT_MS = 30000 };

static int destination_choose(struct setup *setup)
{
    const struct setup_request *request = setup->request;
    const struct bundle *bundle = &setup->bundle;
    const char *file = env_file_quote(setup, request->file);
    if (request->is_batond && bundle->kind != BUNDLE_NODE) {
        command_complain("%s is for %s, not for a node: run baton setup %s", file,
                         bundle->kind == BUNDLE_ADMIN ? "the admin" : "job hosts", file);
        return EXIT_USAGE;
    }
    if (!request->is_batond && bundle->kind == BUNDLE_NODE) {
        command_complain("%s is for the node %s: run batond setup %s there", file, bundle->name, file);
        return EXIT_USAGE;
    }
    setup->is_per_user =
        bundle->kind == BUNDLE_ADMIN || (bundle->kind == BUNDLE_HOST && geteuid() != 0 && request->root == nullptr);
    if (!setup_locate(setup, request->root)) {
        return EXIT_USAGE;
    }
    if (setup->is_system && geteuid() != 0) {
        command_complain("writing %s needs root: use sudo, or --root DIR for a trial", setup->directory);
        return EXIT_DENIED;
    }
    return EXIT_DONE;
}

static void settings_load(struct setup *setup)
{
    setup->settings = env_file_of_unit(setup, SETUP_NODE);
    (void)json_object_update(setup->settings, env_file_read(setup, "batond.env"));
    const char *data = field_get(setup->settings, "BATON_DATA_DIR");
    data = data != nullptr ? data : field_get(env_file_read(setup, "node.env"), "BATON_DATA_DIR");
    data = data != nullptr || units_has(setup, SETUP_NODE) ? data : getenv("BATON_DATA_DIR");
    setup->data_directory = data != nullptr ? data : setup_format(setup, "%s/var/lib/baton", setup->root);
}

static bool node_load(struct setup *setup)
{
    setup->self = bundle_find_node(&setup->bundle, setup->bundle.name);
    settings_load(setup);
    if (setup->data_directory[0] != '/') {
        command_complain("BATON_DATA_DIR must be an absolute path, not \"%s\"", setup->data_directory);
        return false;
    }
    return env_file_check(setup, "batond.env");
}

static bool record_load(struct setup *setup)
{
    const char *path = setup_path(setup, "setup.state");
    if (access(path, R_OK) != 0 && errno != ENOENT) {
        return system_fail("read", path);
    }
    setup->old_record = setup_keep(setup, access(path, F_OK) == 0 ? json_load_file(path, 0, nullptr) : json_object());
    if (!json_is_object(setup->old_record)) {
        command_complain("%s is damaged: delete it, and repeat this command", path);
        return false;
    }
    setup->record = system_require(setup_keep(setup, json_deep_copy(setup->old_record)));
    return true;
}

static int setup_prepare(struct setup *setup)
{
    setup->file_count = 0;
    if (!record_load(setup) || (setup->request->is_batond && !node_load(setup))) {
        return EXIT_REFUSED;
    }
    if (!plan_make(setup)) {
        return EXIT_USAGE;
    }
    return preflight_check(setup) ? EXIT_DONE : EXIT_REFUSED;
}

/* Whether the operator has already given the agent the holder that the bundle's token is bound to. */
static bool has_bound_holder(struct setup *setup)
{
    return text_is_same(preflight_own_holder(setup), setup->bundle.holder) ||
           text_is_same(field_get(env_file_read(setup, "client.env"), "BATON_HOLDER"), setup->bundle.holder);
}

static int setup_apply(struct setup *setup)
{
    /* If the holder changes, stop the agent first, because a running agent would send the new token with its old
     * holder. `verify_client` below starts the agent again. */
    const char *old_holder = has_bound_holder(setup) ? nullptr : preflight_replaced_holder(setup);
    if (old_holder != nullptr && !units_stop(setup, SETUP_AGENT)) {
        return EXIT_REFUSED;
    }
    if (!install_files(setup)) {
        return EXIT_OUTPUT;
    }
    if (old_holder != nullptr) {
        command_complain("warning: this host was %s and is now %s, a name that no other host may use. If baton hosts "
                         "lists the old name, run as the admin: baton host rm %s",
                         old_holder, setup->bundle.holder, old_holder);
    }
    preflight_warn_of_empty_move(setup);
    int edits_code = install_report_edits(setup) ? EXIT_DONE : EXIT_REFUSED;
    if (setup->root[0] != 0) {
        printf("for baton commands: export %s",
               env_file_line(setup, "BATON_CLIENT_CONFIG", setup_path(setup, "client.env")));
    } else if (setup->is_per_user && setup->bundle.kind == BUNDLE_HOST) {
        command_say("installed for this user only; as root, setup serves the whole host and starts the agent. "
                    "In that case, delete %s: it overrides the host's",
                    setup_path(setup, "client.env"));
    }
    if (setup->is_per_user && setup->root[0] == 0 && geteuid() == 0 && access("/etc/baton/client.env", F_OK) == 0) {
        command_complain("warning: root's cron lines now use the admin's token instead of this host's");
    }
    if (getenv("BATON_ENDPOINT") != nullptr) {
        command_complain("warning: BATON_ENDPOINT is set and overrides the installed endpoints: unset it");
    }
    int notifier_code = verify_notifier(setup);
    int code = setup->self != nullptr ? verify_node(setup) : verify_client(setup);
    if (code != EXIT_DONE) {
        return code;
    }
    return notifier_code != EXIT_DONE ? notifier_code : edits_code;
}

/* Installs the programs, if this program runs from an unpacked archive, and then the bundle. Concurrent setups are
 * serialized by a lock on the configuration directory, and the preflight checks run under that lock. They also run once
 * before that directory is created or programs are installed, so that a refused setup leaves neither behind. */
static int setup_install(struct setup *setup)
{
    bool has_archive = programs_have_archive(setup);
    bool has_restarted = true;
    int code = !has_archive && access(setup->directory, F_OK) == 0 ? EXIT_DONE : setup_prepare(setup);
    code = code == EXIT_DONE && has_archive ? programs_change(setup, &has_restarted) : code;
    if (code != EXIT_DONE) {
        return code;
    }
    int lock = install_lock(setup, setup->directory, setup->is_per_user ? 0700 : 0755);
    if (lock < 0) {
        return EXIT_OUTPUT;
    }
    code = setup_prepare(setup);
    code = code != EXIT_DONE ? code : setup_apply(setup);
    (void)fsync(lock);
    (void)close(lock);
    /* If a unit failed to restart, try again. It may have failed only because the bundle was not installed yet. */
    if (code == EXIT_DONE && !has_restarted) {
        code = programs_change(setup, &has_restarted);
    }
    return code != EXIT_DONE || has_restarted ? code : EXIT_REFUSED;
}

static int setup_without_bundle(struct setup *setup)
{
    const struct setup_request *request = setup->request;
    char archive[PATH_MAX];
    if (!request->is_uninstall && (!system_find_archive(archive) || request->webhook_file != nullptr ||
                                   request->notify_command != nullptr || request->is_behind_nat)) {
        command_complain("give one bundle, as in: %s. Only the setup of an unpacked archive works without one, to "
                         "install or upgrade the programs",
                         request->is_batond ? "batond setup n1.bundle" : "baton setup hosts.bundle");
        return EXIT_USAGE;
    }
    if (!setup_locate(setup, request->root)) {
        return EXIT_USAGE;
    }
    bool has_work = !request->is_uninstall || programs_are_installed(setup);
    if (has_work && setup->is_system && geteuid() != 0) {
        command_complain("writing " SYSTEM_PREFIX " needs root: use sudo, or --root DIR for a trial");
        return EXIT_DENIED;
    }
    if (request->is_uninstall) { /* damaged settings must not prevent the uninstall, so errors are ignored */
        setup->record = setup_keep(setup, json_load_file(setup_path(setup, "setup.state"), 0, nullptr));
        settings_load(setup);
        leave_advise(setup);
    }
    if (!has_work) {
        command_say("no archive is installed in %s" SYSTEM_PREFIX "; a package is removed with apt or dnf",
                    setup->root);
        return EXIT_DONE;
    }
    bool has_restarted = true;
    int code = programs_change(setup, &has_restarted);
    if (code == EXIT_DONE && !request->is_uninstall && access(setup->directory, F_OK) != 0) {
        command_say("no cluster is configured here yet: run setup with this host's bundle from baton init");
    }
    return code != EXIT_DONE || has_restarted ? code : EXIT_REFUSED;
}

int setup_run(const struct setup_request *request)
{
    struct setup setup;
    setup_init(&setup, request->is_batond);
    setup.request = request;
    setup.began_s = time(nullptr);
    setup.wait_ms = WAIT_MS;
    (void)setvbuf(stdout, nullptr, _IOLBF, 0);
    (void)signal(SIGPIPE, SIG_IGN);
    /* After `su` without `-`, PATH lacks the sbin folders, which have the tools that create users. */
    const char *path = getenv("PATH");
    (void)setenv("PATH", setup_format(&setup, "%s:/usr/sbin:/sbin", path != nullptr ? path : "/usr/bin:/bin"), 1);
    int code = EXIT_REFUSED;
    if (request->wait != nullptr && !duration_parse(request->wait, &setup.wait_ms)) {
        command_complain("--wait takes a duration, such as " DURATION_FORMS);
        code = EXIT_USAGE;
    } else if (request->file == nullptr) {
        code = setup_without_bundle(&setup);
    } else if (request->is_uninstall) {
        command_complain("--uninstall takes no bundle");
        code = EXIT_USAGE;
    } else if (bundle_read(request->file, &setup.bundle)) {
        code = destination_choose(&setup);
        code = code != EXIT_DONE ? code : setup_install(&setup);
        bundle_close(&setup.bundle);
    }
    json_decref(setup.pool);
    return code;
}
