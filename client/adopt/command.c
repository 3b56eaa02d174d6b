/* The command line, the plan, and the operator's choice of lines. */
#include "adopt/command.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "adopt/adopt.h"
#include "common/errors.h"
#include "crontab/host_local.h"

struct adopt_options {
    struct common service;
    struct arguments names;
    bool apply, undo, force, no_unit;
};

/* NULL: the line can be shared. */
static const char *reason_to_stay(const struct source *source, const struct source_line *line, bool is_forced)
{
    if (source->obstacle != NULL) {
        return source->obstacle;
    }
    if (strcasecmp(line->job->timetable, "@reboot") == 0) {
        return "runs at boot";
    }
    if (getpwnam(source_user(source, line->job)) == NULL) {
        return "unknown user";
    }
    if (is_forced || line->is_moved) {
        return NULL;
    }
    return source->is_packaged                              ? "host-local: file of a package"
           : host_local_program(line->job->command) != NULL ? "host-local"
                                                            : NULL;
}

/* Users write these lines and root reads them, so only printable ASCII reaches the terminal. */
static void print_line(const struct source *source, const struct source_line *line, const char *state,
                       const char *reason)
{
    printf("%-5s  %s:%d  ", state, source->path, line->job->line);
    for (const char *at = line->text; *at != 0 && *at != '\n'; at++) {
        (void)putchar(*at == '\t' ? ' ' : *at >= ' ' && *at <= '~' ? *at : '?');
    }
    if (reason != NULL) {
        printf("  (%s)", reason);
    }
    (void)putchar('\n');
}

/* NULL: either cron or the agent has the line. Only root can tell. */
static const char *mismatch(const struct source *source, const struct source_line *line)
{
    if (geteuid() != 0 || line->is_moved == handover_has_job(source, line->job)) {
        return NULL;
    }
    return line->is_moved ? "runs nowhere: the agent's file is missing; name it with --apply"
                          : "runs twice: the agent has it too; name it with --apply";
}

static void print_plan(const struct source *sources, bool has_choice, bool is_applied)
{
    for (const struct source *source = sources; source != NULL; source = source->next) {
        for (const struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
            if (line->job != NULL) {
                const char *reason = reason_to_stay(source, line, line->is_chosen);
                bool stays = reason != NULL || (has_choice && !line->is_chosen);
                const char *fault = is_applied && line->is_chosen ? NULL : mismatch(source, line);
                print_line(source, line,
                           line->is_moved || (is_applied && !stays) ? "moved"
                           : stays                                  ? "stays"
                                                                    : "share",
                           fault != NULL ? fault : reason);
            }
        }
    }
}

static bool choose_named(struct source *sources, const char *name, bool is_forced)
{
    const char *colon = strrchr(name, ':');
    uint64_t number = 0;
    bool has_number = colon != NULL && options_parse_number(colon + 1, &number);
    char *path = system_require(strndup(name, has_number ? (size_t)(colon - name) : strlen(name)));
    struct stat file;
    struct source *source = stat(path, &file) == 0 ? sources : NULL;
    free(path);
    while (source != NULL && (source->status.st_dev != file.st_dev || source->status.st_ino != file.st_ino)) {
        source = source->next;
    }
    const char *reason = "no such job";
    bool has_chosen = false;
    for (int i = 0; source != NULL && i < source->line_count; i++) {
        struct source_line *line = &source->lines[i];
        if (line->job != NULL && (!has_number || number == (uint64_t)i + 1) &&
            (reason = reason_to_stay(source, line, is_forced && has_number)) == NULL) {
            has_chosen = line->is_chosen = true;
        }
    }
    if (!has_chosen) {
        command_complain("can't move %s (%s): %s", name, reason,
                         strstr(reason, "host-local") != NULL ? "to share it anyway, give --force FILE:LINE"
                                                              : "baton adopt lists the lines");
    }
    return has_chosen;
}

static bool choose_on_terminal(struct source *sources)
{
    bool has_chosen = false;
    char *answer = NULL;
    size_t size = 0;
    for (struct source *source = sources; source != NULL; source = source->next) {
        for (struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
            if (!feof(stdin) && line->job != NULL && !line->is_moved && reason_to_stay(source, line, false) == NULL) {
                print_line(source, line, "share", NULL);
                printf("Run this line on only one of the hosts? [y/N] ");
                (void)fflush(stdout);
                line->is_chosen = getline(&answer, &size, stdin) > 0 &&
                                  (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0);
                has_chosen = has_chosen || line->is_chosen;
            }
        }
    }
    (void)putchar('\n');
    free(answer);
    return has_chosen;
}

static int adopt(const struct adopt_options *given, struct source *sources)
{
    for (int i = 0; i < given->names.count; i++) {
        if (!choose_named(sources, given->names.list[i], given->force)) {
            return EXIT_USAGE;
        }
    }
    if (!given->apply) {
        print_plan(sources, given->names.count > 0, false);
        command_log("info", geteuid() == 0 ? "nothing was changed: move lines with baton adopt --apply [FILE[:LINE]...]"
                                           : "only root sees all crontabs");
        return EXIT_DONE;
    }
    int code = unit_check_service(&given->service);
    if (code != EXIT_DONE) {
        command_complain("nothing was moved: check --endpoint, --ca-file and --token-file");
        return code;
    }
    if (given->names.count == 0 && !choose_on_terminal(sources)) {
        command_log("info", "no line was chosen, so nothing was changed");
        return EXIT_DONE;
    }
    if (!handover_apply(sources, &given->service, !given->no_unit)) {
        return EXIT_REFUSED;
    }
    print_plan(sources, true, true);
    command_log("info",
                "moved lines are in " ADOPT_DIRECTORY " and send mail only with MAILTO; backups are in " ADOPT_BACKUPS);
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
    if ((given->apply || given->undo) && geteuid() != 0) {
        return "--apply and --undo change cron's files: run them as root";
    }
    if (given->apply && given->names.count == 0 && !isatty(STDIN_FILENO)) {
        return "name the lines to move as FILE:LINE or FILE, or confirm them on a terminal; baton adopt lists them";
    }
    if (given->apply && !given->no_unit && !system_has_systemd()) {
        return "systemd is not running: create " ADOPT_DIRECTORY ", start `baton agent --crontab " ADOPT_DIRECTORY
               " --system` as root, then add --no-unit";
    }
    return NULL;
}

/* Excludes other runs until the descriptor is closed. -1: the reason has been printed. */
static int adopt_lock(void)
{
    static const char path[] = "/run/baton-adopt.lock";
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
        {"apply", 0, NULL, "move the named lines; without names, ask for each", .flag = &given.apply},
        {"undo", 0, NULL, "return all moved lines to cron", .flag = &given.undo},
        {"force", 0, NULL, "move a FILE:LINE even if it looks host-local", .flag = &given.force},
        {"no-unit", 0, NULL, "set up no systemd unit: your own agent is running", .flag = &given.no_unit},
        {0},
    };
    const struct usage usage = {
        .name = "adopt",
        .arguments = "[LINES]...",
        .about = "Shows which lines of /etc/crontab, /etc/cron.d and the users' crontabs hosts\n"
                 "can share, and which stay with cron. LINES is FILE:LINE or a whole FILE.\n"
                 "--apply moves them to " ADOPT_DIRECTORY " and starts " ADOPT_UNIT ".",
        .example = "baton adopt\nbaton adopt --apply /etc/cron.d/shop /etc/crontab:23",
        .exits = "1    a line could not run, or a file or the unit could not be changed",
        .options = options,
        .common = &given.service,
    };
    int code = options_parse(&usage, argc, argv, &given.names);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    const char *fault = usage_fault(&given);
    if (fault != NULL) {
        command_complain("%s", fault);
        return EXIT_USAGE;
    }
    int lock = -1;
    if ((given.apply || given.undo) && (lock = adopt_lock()) < 0) {
        return EXIT_REFUSED;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0); /* keeps the plan and the messages in order */
    struct source *sources = sources_read();
    code = !given.undo ? adopt(&given, sources) : handover_undo(sources) ? EXIT_DONE : EXIT_REFUSED;
    sources_free(sources);
    if (lock >= 0) {
        (void)close(lock);
    }
    return code;
}
