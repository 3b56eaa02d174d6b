/* Cron passes a crontab's variables to its jobs, but mostly ignores them when it decides when a line is due. Debian's
 * and BusyBox's cron ignore both CRON_TZ and TZ in a crontab, and cronie obeys only CRON_TZ. All of them obey the TZ
 * that the daemon itself was started with. */
#include "run/occurrence/cron_zone.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "run/job/tree.h"

enum { ANCESTORS_MAX = 64, PROC_PATH_BYTES = 48 };

struct process {
    pid_t id;
    char command[TREE_NAME_BYTES];
};

static bool find_daemon(struct process *process)
{
    process->id = getppid();
    for (int i = 0; i < ANCESTORS_MAX && process->id > 0; i++) {
        pid_t parent = tree_parent_of(process->id, process->command);
        if (strcasecmp(process->command, "cron") == 0 || strcasecmp(process->command, "crond") == 0) {
            return true;
        }
        process->id = parent;
    }
    return false;
}

bool cron_zone_has_daemon(void)
{
    struct process daemon;
    return find_daemon(&daemon);
}

/* Guesses whether the daemon is cronie. The name alone doesn't tell: cronie's daemon is "crond", as is BusyBox's, and
 * on SUSE it is "cron", as is Debian's. */
static bool is_cronie(const struct process *daemon)
{
    if (strcasecmp(daemon->command, "cron") == 0) {
        return access("/etc/debian_version", F_OK) != 0;
    }
    char link[PROC_PATH_BYTES];
    char program[PATH_MAX];
    (void)snprintf(link, sizeof link, "/proc/%d/exe", (int)daemon->id); /* only root may read this link */
    bool is_known = realpath(link, program) != nullptr || realpath("/usr/sbin/crond", program) != nullptr;
    return !is_known || strstr(program, "busybox") == nullptr;
}

/* Copies the value of a time zone variable to `name`, without a leading colon. Returns false if the variable is unset
 * or empty. */
static bool take_value(const char *value, char name[ZONE_NAME_BYTES])
{
    if (value == nullptr || value[value[0] == ':'] == 0) {
        return false;
    }
    (void)snprintf(name, ZONE_NAME_BYTES, "%s", value + (value[0] == ':'));
    return true;
}

/* Copies TZ from the cron daemon's own environment, which is how containers often set their zone. That environment is
 * readable only if the job runs as the daemon's user. */
static bool take_daemon_tz(const struct process *daemon, char name[ZONE_NAME_BYTES])
{
    char path[PROC_PATH_BYTES];
    (void)snprintf(path, sizeof path, "/proc/%d/environ", (int)daemon->id);
    FILE *file = fopen(path, "re");
    if (file == nullptr) {
        return false;
    }
    char *entry = nullptr;
    size_t size = 0;
    bool is_taken = false;
    while (!is_taken && getdelim(&entry, &size, 0, file) > 0) {
        is_taken = strncmp(entry, "TZ=", 3) == 0 && strncmp(entry, "TZ=:/", 5) != 0 && take_value(entry + 3, name);
    }
    free(entry);
    (void)fclose(file);
    return is_taken;
}

bool cron_zone_name(char name[ZONE_NAME_BYTES], const char **source, char *why, size_t why_size)
{
    struct process daemon;
    bool has_daemon = find_daemon(&daemon);
    if ((!has_daemon || is_cronie(&daemon)) && take_value(getenv("CRON_TZ"), name)) {
        *source = "CRON_TZ";
        return true;
    }
    if (has_daemon && take_daemon_tz(&daemon, name)) {
        *source = "the cron daemon's TZ";
        return true;
    }
    *source = !has_daemon && getenv("TZ") != nullptr ? "TZ" : "this host's time zone";
    return zone_host_name(!has_daemon, name, why, why_size);
}

static bool has_unmarked_wildcard(const struct timetable *timetable)
{
    struct timetable parts[TIMETABLE_PARTS];
    size_t count = timetable_split(timetable, parts);
    for (size_t i = 0; i < count; i++) {
        if (parts[i].cron.is_wildcard && !parts[i].cron.follows_clock) {
            return true;
        }
    }
    return false;
}

/* The marker "DST=cron" makes a cron expression handle daylight saving time as the cron daemon does. It is added only
 * to expressions whose minute or hour field begins with a wildcard, because for the others BusyBox's cron behaves
 * differently from Debian's and cronie. It is added only near a clock change, as in earlier releases: hosts that
 * declare different texts for the same job are in conflict. */
bool cron_zone_mark_dst(struct timetable *timetable, const char *text, int64_t now_s, char marked[TIMETABLE_TEXT_BYTES])
{
    int64_t next_s;
    return timetable->every_s == 0 && has_unmarked_wildcard(timetable) &&
           timetable_next(timetable, now_s + TIMETABLE_EARLY_MS / 1000, &next_s) && cron_zone_has_daemon() &&
           timetable_mark_dst(timetable, text, now_s, next_s, marked);
}
