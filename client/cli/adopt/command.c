/* baton adopt: parses the command line, and determines which crontab lines the operator wants to move from cron to the
 * agent. The agent gets one file in ADOPT_DIRECTORY for each moved line. */
#include "cli/adopt/command.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/adopt/adopt.h"
#include "cli/adopt/handover.h"
#include "cli/adopt/unit.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"

struct adopt_options {
    struct common service;
    struct arguments names;
    bool apply, sync, undo, force, no_unit;
};

static void inventory_read(struct inventory *inventory)
{
    inventory->sources = sources_read();
    inventory->files = moved_read();
    for (struct source *source = inventory->sources; source != nullptr; source = source->next) {
        rules_apply(&inventory->cron, source);
        moved_pair(inventory->files, source);
    }
}

static void inventory_close(struct inventory *inventory)
{
    sources_free(inventory->sources);
    moved_free(inventory->files);
}

static void describe_cron(const struct daemon *cron)
{
    char text[sizeof cron->path + 256];
    if (cron->doubt != nullptr) {
        return;
    }
    (void)snprintf(text, sizeof text, "this host has %s, with PATH=%s and the time zone %s",
                   cron->kind == DAEMON_CRONIE ? "cronie" : "Debian's cron",
                   cron->path[0] != 0 ? cron->path : "/usr/bin:/bin", cron->zone);
    command_log("info", text);
    if (!cron->is_running && geteuid() == 0) {
        command_log("warning", "cron is not running, so a line that you move begins to run");
    }
}

/* Selects `line` to be moved to the agent. The agent may already have a file for the line, with a hash (`context`) of
 * the variables and settings that applied to the line then. If those have changed, the file is marked for removal
 * (`is_retired`), so that a new one replaces it. */
static void choose(const struct source *source, struct source_line *line)
{
    line->is_chosen = true;
    if (line->file != nullptr && line->file->context != 0) {
        line->file->is_retired = line->file->context != source_hash_context(source, line->job);
    }
}

static bool choose_named(struct source *sources, const char *name, bool is_forced)
{
    const char *colon = strrchr(name, ':');
    uint64_t number = 0;
    bool has_number = colon != nullptr && options_parse_number(colon + 1, &number);
    char *path = system_require(strndup(name, has_number ? (size_t)(colon - name) : strlen(name)));
    struct stat file;
    struct source *source = nullptr;
    for (struct source *other = stat(path, &file) == 0 ? sources : nullptr; other != nullptr; other = other->next) {
        if (other->status.st_dev == file.st_dev && other->status.st_ino == file.st_ino &&
            (source == nullptr || strcmp(other->path, path) == 0)) {
            source = other;
        }
    }
    free(path);
    struct obstacle obstacle = {.why = "no such job"};
    bool has_chosen = false;
    for (int i = 0; source != nullptr && i < source->line_count; i++) {
        struct source_line *line = &source->lines[i];
        if (!line->is_entry || (has_number && number != (uint64_t)i + 1)) {
            continue;
        }
        if (rules_reason_to_stay(line, is_forced && has_number) == nullptr) {
            choose(source, line);
            has_chosen = true;
        } else {
            obstacle = line->obstacle;
        }
    }
    if (!has_chosen) {
        command_complain("can't move %s (%s): %s", name, obstacle.why,
                         obstacle.yields_to_force ? "to share it anyway, give --force FILE:LINE"
                                                  : "baton adopt lists the lines");
    }
    return has_chosen;
}

static bool choose_on_terminal(struct source *sources)
{
    bool has_chosen = false;
    char *answer = nullptr;
    size_t size = 0;
    for (struct source *source = sources; source != nullptr; source = source->next) {
        for (struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
            if (!feof(stdin) && line->is_entry && !line->is_moved && rules_reason_to_stay(line, false) == nullptr) {
                plan_print_line(source, line, "share", nullptr);
                printf("Run this line on only one of the hosts? [y/N] ");
                (void)fflush(stdout);
                if (getline(&answer, &size, stdin) > 0 &&
                    (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0)) {
                    choose(source, line);
                    has_chosen = true;
                }
            }
        }
    }
    (void)putchar('\n');
    free(answer);
    return has_chosen;
}

/* For --sync: selects the lines of the cron file `source` that were moved to the agent and edited afterwards. If one of
 * these lines can't be moved, selects none and returns false. The agent then keeps all its old files for `source`. */
static bool choose_edited(struct moved_file *files, const struct source *source)
{
    bool is_valid = true;
    for (int i = 0; i < source->line_count; i++) {
        const struct source_line *line = &source->lines[i];
        if (moved_is_edited(files, source, line) && rules_reason_to_stay(line, true) != nullptr) {
            command_complain("can't move %s:%d (%s): correct or delete it, then repeat --sync", source->path, i + 1,
                             line->obstacle.why);
            is_valid = false;
        }
    }
    for (int i = 0; is_valid && i < source->line_count; i++) {
        struct source_line *line = &source->lines[i];
        line->is_chosen = moved_is_edited(files, source, line);
        if (line->is_chosen && line->obstacle.why != nullptr) {
            command_complain("warning: check %s:%d (%s)", source->path, i + 1, line->obstacle.why);
        }
    }
    for (struct moved_file *file = files; !is_valid && file != nullptr; file = file->next) {
        file->is_retired = file->is_retired && !text_is_same(file->origin, source->path);
    }
    return is_valid;
}

static void print_result(struct inventory *inventory)
{
    inventory_close(inventory);
    inventory_read(inventory);
    plan_print(inventory, true);
    command_log("info",
                "moved lines are in " ADOPT_DIRECTORY " and send mail only with MAILTO; backups are in " ADOPT_BACKUPS);
}

static int synchronize(struct inventory *inventory)
{
    int code = EXIT_DONE;
    for (struct moved_file *file = inventory->files; file != nullptr; file = file->next) {
        file->is_retired = file->state != MOVED_CURRENT;
    }
    for (const struct source *source = inventory->sources; source != nullptr; source = source->next) {
        code = choose_edited(inventory->files, source) ? code : EXIT_REFUSED;
    }
    if (!handover_apply(inventory, nullptr)) {
        return EXIT_REFUSED;
    }
    for (const struct moved_file *file = inventory->files; file != nullptr; file = file->next) {
        if (file->is_retired) {
            command_complain("%s %s", file->state == MOVED_OUTDATED ? "replaced" : "removed", file->path);
        }
    }
    print_result(inventory);
    return code;
}

static int adopt(const struct adopt_options *given, struct inventory *inventory)
{
    describe_cron(&inventory->cron);
    for (int i = 0; i < given->names.count; i++) {
        if (!choose_named(inventory->sources, given->names.list[i], given->force)) {
            return EXIT_USAGE;
        }
    }
    if (!given->apply) {
        plan_print(inventory, given->names.count > 0);
        command_log("info", geteuid() == 0 ? "nothing was changed: move lines with baton adopt --apply [FILE[:LINE]...]"
                                           : "only root sees all crontabs");
        return EXIT_DONE;
    }
    int code = unit_check_service(&given->service);
    if (code != EXIT_DONE) {
        command_complain("nothing was moved: check --endpoint, --ca-file and --token-file");
        return code;
    }
    if (given->names.count == 0 && !choose_on_terminal(inventory->sources)) {
        command_log("info", "no line was chosen, so nothing was changed");
        return EXIT_DONE;
    }
    if (!handover_apply(inventory, given->no_unit ? nullptr : &given->service)) {
        return EXIT_REFUSED;
    }
    print_result(inventory);
    return EXIT_DONE;
}

static const char *usage_fault(const struct adopt_options *given)
{
    if (given->service.json) {
        return "adopt has no JSON output: leave out --json";
    }
    if (given->undo && (given->apply || given->names.count > 0)) {
        return "--undo returns all lines to cron: give it without --apply and without names";
    }
    if (given->sync && (given->apply || given->undo || given->names.count > 0)) {
        return "--sync covers all moved lines: give it without --apply, --undo and names";
    }
    if ((given->apply || given->sync || given->undo) && geteuid() != 0) {
        return "--apply, --sync and --undo change root's files: run them as root";
    }
    if (given->apply && given->names.count == 0 && !isatty(STDIN_FILENO)) {
        return "name the lines to move as FILE:LINE or FILE, or confirm them on a terminal; baton adopt lists them";
    }
    if (given->apply && !given->no_unit && !system_has_systemd()) {
        return "systemd is not running: create " ADOPT_DIRECTORY ", start `baton agent --crontab " ADOPT_DIRECTORY
               " --system` as root, then add --no-unit";
    }
    return nullptr;
}

/* Takes the lock that keeps other `baton adopt` processes from changing files. Returns the descriptor that holds the
 * lock until it is closed, or -1 after printing an error. */
static int adopt_lock(void)
{
    static const char path[] = ADOPT_LOCK;
    int lock = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (lock < 0) {
        (void)system_fail("create", path);
    } else if (lockf(lock, F_TLOCK, 0) != 0) {
        command_complain("another baton adopt is running: try again when it has finished");
        (void)close(lock);
        return -1;
    }
    return lock;
}

int command_adopt(int argc, char **argv)
{
    struct adopt_options given = {0};
    const struct option_entry options[] = {
        {"apply", 0, nullptr, "move the named lines; without names, ask for each", .flag = &given.apply},
        {"sync", 0, nullptr, "make the agent follow later edits of moved lines", .flag = &given.sync},
        {"undo", 0, nullptr, "return all moved lines to cron", .flag = &given.undo},
        {"force", 0, nullptr, "move a FILE:LINE that looks host-local, or may\nbehave differently",
         .flag = &given.force},
        {"no-unit", 0, nullptr, "set up no systemd unit: your own agent is running", .flag = &given.no_unit},
        {0},
    };
    const struct usage usage = {
        .name = "adopt",
        .arguments = "[LINES]...",
        .about = "Shows which lines of /etc/crontab, /etc/cron.d and the users' crontabs hosts\n"
                 "can share, and which stay with cron. LINES is FILE:LINE or a whole FILE.\n"
                 "--apply moves them to " ADOPT_DIRECTORY " and starts " ADOPT_UNIT ".",
        .example = "baton adopt\nbaton adopt --apply /etc/cron.d/shop /etc/crontab:23",
        .exits = "1    no agent took a line, or a file or the unit could not be changed",
        .options = options,
        .common = &given.service,
    };
    int code = options_parse(&usage, argc, argv, &given.names);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    const char *fault = usage_fault(&given);
    if (fault != nullptr) {
        command_complain("%s", fault);
        return EXIT_USAGE;
    }
    int lock = -1;
    if ((given.apply || given.sync || given.undo) && (lock = adopt_lock()) < 0) {
        return EXIT_REFUSED;
    }
    (void)setvbuf(stdout, nullptr, _IOLBF, 0); /* keeps the plan on stdout in order with the messages on stderr */
    struct inventory inventory;
    daemon_find(&inventory.cron);
    inventory_read(&inventory);
    if (given.undo) {
        code = handover_undo(&inventory) ? EXIT_DONE : EXIT_REFUSED;
    } else {
        code = given.sync ? synchronize(&inventory) : adopt(&given, &inventory);
    }
    inventory_close(&inventory);
    if (lock >= 0) {
        (void)close(lock);
    }
    return code;
}
