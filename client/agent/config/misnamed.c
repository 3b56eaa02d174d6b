/* Recognizes a *misnamed crontab*: a file that has job lines, but is not read because its name is not allowed in a
 * directory of crontabs. Such a file is reported and never run, since it may just as well be an old copy. */
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/files.h"
#include "agent/crontab/crontab.h"
#include "shared/time/cron.h"

/* Only the start of a file is read, because each poll repeats the search, and the file may be a large log. */
enum { SEARCHED_BYTES = 128 << 10 };

static bool is_set_aside(const char *name)
{
    static const char *const patterns[] = {
        ".*", "*.off", "*.disabled", "*.backup", "*.bak", "*.bak[-._0-9]*", "*.old", "*.old[-._0-9]*", "*.save", "*,v"};
    for (size_t i = 0; i < _Countof(patterns); i++) {
        if (fnmatch(patterns[i], name, FNM_CASEFOLD) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_timetable(const char *text)
{
    struct cron cron;
    char why[256];
    return strncasecmp(text, "@every ", strlen("@every ")) == 0 || strncasecmp(text, "@at ", strlen("@at ")) == 0 ||
           cron_parse(text, &cron, why, sizeof why);
}

static bool is_job_line(char *line, bool has_seconds)
{
    struct crontab crontab = {0};
    bool is_job = (has_seconds ? crontab_parse_with_seconds : crontab_parse)(line, strlen(line), false, &crontab) &&
                  crontab.count == 1 && crontab.items[0].kind == CRONTAB_JOB &&
                  is_timetable(crontab.items[0].timetable);
    free(crontab.items);
    return is_job;
}

bool misnamed_is_crontab(const char *path, bool has_seconds)
{
    struct stat status;
    bool is_candidate = !is_set_aside(basename(path)) && stat(path, &status) == 0 && S_ISREG(status.st_mode);
    int fd = is_candidate ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY) : -1;
    if (fd < 0) {
        return false;
    }
    char *text = calloc(SEARCHED_BYTES + 1, 1);
    char *rest = text != nullptr && read(fd, text, SEARCHED_BYTES) > 0 ? text : nullptr;
    bool has_job = false;
    while (!has_job && rest != nullptr) {
        has_job = is_job_line(strsep(&rest, "\n"), has_seconds);
    }
    free(text);
    (void)close(fd);
    return has_job;
}

void misnamed_describe(const char *path, char why[CONFIG_WHY_BYTES])
{
    char renamed[PATH_MAX + NAME_MAX + 16];
    int len = snprintf(renamed, PATH_MAX + NAME_MAX, "%s", path);
    char *name = renamed + (basename(path) - path);
    for (char *at = name; *at != 0; at++) {
        if (strchr(CRONTAB_NAME_CHARACTERS, *at) == nullptr) {
            *at = '-';
        }
    }
    for (int number = 2; access(renamed, F_OK) == 0; number++) {
        (void)snprintf(renamed + len, sizeof renamed - (size_t)len, "-%d", number);
    }
    (void)snprintf(why, CONFIG_WHY_BYTES,
                   "its jobs don't run, because a name here may have only letters, digits, _ and -: rename it to "
                   "%.255s, or append .off if it shouldn't run",
                   name);
}
