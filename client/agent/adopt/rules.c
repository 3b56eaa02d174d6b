/* Decides which lines `baton adopt` leaves with cron instead of moving them to the agent: lines that cron doesn't run,
 * lines that the agent would run differently, and host-local lines, which maintain their own host. --force overrides
 * some of these obstacles. One invalid line makes Debian's cron ignore the whole file, while cronie ignores only that
 * line. */
#include <pwd.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/adopt/adopt.h"
#include "agent/crontab/host_local.h"
#include "shared/system/text.h"
#include "shared/time/cron.h"

#define IGNORED "cron ignores this file: "

enum { LINES_MAX = 10000 };

static bool matches(const char *text, const char *pattern)
{
    regex_t regex;
    bool is_compiled = regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) == 0;
    bool is_match = regexec(system_require(is_compiled ? &regex : nullptr), text, 0, nullptr, 0) == 0;
    regfree(&regex);
    return is_match;
}

/* ---- checks of whole files ---- */

static bool has_readable_name(const struct daemon *cron, const char *name)
{
    if (cron->kind == DAEMON_CRONIE) {
        return !matches(name, "^#|~$|.\\.rpm(save|orig|new)$");
    }
    if (daemon_has_flag(cron, 'l')) {
        return matches(name, "^[a-z0-9][a-z0-9-]*$|^_?([a-z0-9_.]+-)+[a-z0-9]+$") && !matches(name, "dpkg-(old|dist)$");
    }
    return name[strspn(name, CRONTAB_NAME_CHARACTERS)] == 0;
}

static bool has_readable_mode(const struct daemon *cron, const struct source *source)
{
    mode_t mode = source->status.st_mode & 07777;
    if (cron->kind == DAEMON_CRONIE && !daemon_has_flag(cron, 'p')) {
        return (mode & ~(mode_t)(S_IWUSR | S_IRGRP | S_IROTH)) == S_IRUSR;
    }
    return cron->kind == DAEMON_DEBIAN && source->owner != nullptr ? mode == 0600 : (mode & (S_IWGRP | S_IWOTH)) == 0;
}

static const char *check_status(const struct daemon *cron, const struct source *source)
{
    const char *name = strrchr(source->path, '/') + 1;
    const struct passwd *owner = source->owner != nullptr ? getpwnam(source->owner) : nullptr;
    bool is_known = cron->kind != DAEMON_UNKNOWN;
    if (is_known && source->owner != nullptr &&
        (strlen(cron->spool) != (size_t)(name - source->path) || strstr(source->path, cron->spool) != source->path)) {
        return IGNORED "it reads users' crontabs from another directory";
    }
    if (!text_is_plain(name) || (is_known && source->owner == nullptr && !has_readable_name(cron, name))) {
        return IGNORED "it reads no such name";
    }
    bool has_owner = source->status.st_uid == 0 || (owner != nullptr && source->status.st_uid == owner->pw_uid);
    if (!has_owner || !has_readable_mode(cron, source)) {
        return daemon_has_flag(cron, 'p') ? "other users can write the file"
               : has_owner                ? IGNORED "wrong mode"
                                          : IGNORED "wrong owner";
    }
    if (source->status.st_nlink != 1) {
        return cron->kind == DAEMON_DEBIAN ? IGNORED "it has several hard links" : "the file has several hard links";
    }
    return source->is_link                  ? "the file is a symbolic link"
           : source->line_count > LINES_MAX ? "the file is too long for cron"
                                            : nullptr;
}

/* ---- checks of lines ---- */

static bool is_unterminated(const struct source_line *line)
{
    return line->len > 0 && line->text[line->len - 1] != '\n';
}

static enum reading compare_line(const struct daemon *cron, const struct source *source, const struct source_line *line)
{
    const char *start = line->text + strspn(line->text, " \t");
    if (cron->kind == DAEMON_UNKNOWN || strchr("#\n", start[0]) != nullptr) {
        return READ_ALIKE;
    }
    char *text = system_require(strndup(start, strcspn(start, "\n")));
    enum reading reading = syntax_compare(cron, text, source->owner == nullptr);
    free(text);
    return is_unterminated(line) && !line->is_moved ? READ_REJECTED : reading;
}

static const char *check_text(const struct daemon *cron, struct source *source)
{
    for (int i = 0; cron->kind == DAEMON_DEBIAN && i < source->line_count; i++) {
        const struct source_line *line = &source->lines[i];
        if (!line->is_moved && compare_line(cron, source, line) == READ_REJECTED) {
            bool has_user = line->job == nullptr || getpwnam(source_user(source, line->job)) != nullptr;
            (void)snprintf(source->remark, sizeof source->remark, IGNORED "line %d %s", i + 1,
                           is_unterminated(line) ? "has no newline"
                           : has_user            ? "is invalid for cron"
                                                 : "has an unknown user");
            return source->remark;
        }
    }
    return source->error[0] != 0 ? source->error : nullptr;
}

static const char *check_entry(const struct daemon *cron, const struct source *source, const struct source_line *line)
{
    struct cron timetable;
    char why[256];
    if (line->job != nullptr && getpwnam(source_user(source, line->job)) == nullptr) {
        return "unknown user";
    }
    enum reading reading = compare_line(cron, source, line);
    if (reading == READ_REJECTED) {
        return is_unterminated(line) ? "cron ignores this line: it has no newline"
                                     : "cron ignores this line: it is invalid for cron";
    }
    if (line->job != nullptr && strcasecmp(line->job->timetable, "@reboot") == 0) {
        return "runs at boot";
    }
    if (line->job == nullptr || !cron_parse(line->job->timetable, &timetable, why, sizeof why)) {
        return "the agent can't read this line";
    }
    return reading == READ_DIFFERENTLY ? "cron and the agent read this line differently" : nullptr;
}

/* ---- obstacles that --force overrides ---- */

static const char *check_mail(const struct daemon *cron, const struct source *source, const struct crontab_item *job)
{
    const char *to = source_variable(source, job, "MAILTO");
    const char *from = source_variable(source, job, "MAILFROM");
    if (to == nullptr || to[0] == 0) {
        return nullptr;
    }
    if (cron->kind == DAEMON_DEBIAN) {
        return matches(to, "^[A-Za-z0-9][A-Za-z0-9@!:%.,_+=/-]*$")
                   ? nullptr
                   : "cron sends no mail to this MAILTO, but the agent would: write only addresses and commas";
    }
    /* cronie expands $NAME in MAILTO and MAILFROM. Its manual says that it uses the job's variables for that, but its
     * code uses the daemon's environment. */
    if (strchr(to, '$') != nullptr || (from != nullptr && strchr(from, '$') != nullptr)) {
        return "cronie expands variables in MAILTO and MAILFROM, and the agent doesn't: write the addresses out";
    }
    return daemon_has_flag(cron, 'm') || daemon_has_flag(cron, 's')
               ? "cronie runs with -m or -s, but the agent would send mail to MAILTO"
               : nullptr;
}

static const char *check_cronie(const struct daemon *cron, const struct source *source, const struct crontab_item *job)
{
    const char *delay = source_variable(source, job, "RANDOM_DELAY");
    const char *zone = source_variable(source, job, "CRON_TZ");
    if (source->owner != nullptr && daemon_has_flag(cron, 'c')) {
        return "can't tell whether cronie runs it on this host: it has the option -c";
    }
    if (delay != nullptr && strtol(delay, nullptr, 10) > 0 && source_setting(source, job, "jitter") == nullptr) {
        return "cronie delays it by RANDOM_DELAY, and the agent doesn't: add # baton: jitter=DURATION";
    }
    return zone != nullptr && zone[0] != 0 && !zone_is_utc(zone) && !zone_has_file(zone)
               ? "can't tell its time zone: CRON_TZ names none"
               : nullptr;
}

static const char *check_behaviour(const struct daemon *cron, const struct source *source,
                                   const struct crontab_item *job)
{
    const char *why = cron->doubt;
    if (why == nullptr && access_may_be_denied(cron, source_user(source, job), source->owner == nullptr)) {
        return "can't tell whether cron runs it: PAM may deny this user, and the agent doesn't ask PAM";
    }
    why = why == nullptr && cron->kind == DAEMON_CRONIE ? check_cronie(cron, source, job) : why;
    return why != nullptr ? why : check_mail(cron, source, job);
}

static bool is_packaged(const struct source *source)
{
    return source->owner == nullptr && strcmp(source->path, "/etc/crontab") != 0 &&
           (host_local_is_packaged(source->path) ||
            system_run((const char *[]){"rpm", "--quiet", "-qf", source->path, nullptr}) == 0);
}

static bool looks_host_local(const struct source *source, const struct crontab_item *job)
{
    bool is_local = host_local_program(job->command) != nullptr;
    char name[HOST_LOCAL_NAME_BYTES];
    for (const char *at = job->command; !is_local && host_local_next_variable(&at, name);) {
        const char *value = source_variable(source, job, name);
        is_local = value != nullptr && host_local_program(value) != nullptr;
    }
    return is_local;
}

/* Whether a comment asks for more than one host, but would be lost in the move because it is in a user's crontab. */
static bool loses_hosts(const struct source *source, const struct crontab_item *job)
{
    struct source as_system_file = *source;
    as_system_file.owner = nullptr;
    const char *hosts = source_setting(&as_system_file, job, "hosts");
    return hosts != nullptr && strcmp(hosts, "one") != 0;
}

/* Returns why the line looks host-local, or NULL. A line that is already moved or has an explicit `hosts` setting
 * passes, because the operator has made a choice. */
static const char *check_host_local(const struct source *source, const struct source_line *line, bool is_of_package)
{
    if (line->is_moved || source_setting(source, line->job, "hosts") != nullptr) {
        return nullptr;
    }
    if (loses_hosts(source, line->job)) {
        return "hosts= isn't copied from a user's crontab, so only one host would run it: move it to /etc/cron.d first";
    }
    return is_of_package ? "host-local: file of a package"
           : looks_host_local(source, line->job)
               ? "host-local: without hosts=each, only one host runs it; use --force if that is meant"
               : nullptr;
}

void rules_apply(const struct daemon *cron, struct source *source)
{
    const char *of_file = check_status(cron, source);
    of_file = of_file != nullptr ? of_file : check_text(cron, source);
    bool is_of_package = of_file == nullptr && is_packaged(source);
    const char *of_variable = nullptr;
    for (struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
        if (!line->is_entry) {
            if (compare_line(cron, source, line) != READ_ALIKE) {
                of_variable = "cron and the agent read a variable above it differently";
            }
            continue;
        }
        line->obstacle.why = of_file != nullptr ? of_file : check_entry(cron, source, line);
        if (line->obstacle.why == nullptr && line->job != nullptr) {
            const char *why = of_variable != nullptr ? of_variable : check_behaviour(cron, source, line->job);
            line->obstacle =
                (struct obstacle){why != nullptr ? why : check_host_local(source, line, is_of_package), true};
        }
    }
}

const char *rules_reason_to_stay(const struct source_line *line, bool is_forced)
{
    return (is_forced || line->is_moved) && line->obstacle.yields_to_force ? nullptr : line->obstacle.why;
}
