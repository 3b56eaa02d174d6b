/* What the command is told through its environment, and instants as text. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "command/cmd/run.h"

uint64_t run_wall_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

void run_time_format(uint64_t wall_ms, char text[RUN_TIME_BYTES])
{
    struct tm parts;
    time_t seconds = (time_t)(wall_ms / 1000);
    char whole[RUN_TIME_BYTES - 8];
    (void)strftime(whole, sizeof whole, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &parts));
    (void)snprintf(text, RUN_TIME_BYTES, "%s.%03uZ", whole, (unsigned)(wall_ms % 1000));
}

const char *run_occurrence(const char *wanted, char text[RUN_TIME_BYTES])
{
    static const struct {
        const char *name;
        uint64_t seconds;
    } words[] = {{"@minute", 60}, {"@hour", 3600}, {"@day", 86400}};
    if (wanted == NULL || wanted[0] != '@') {
        return wanted;
    }
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (strcmp(wanted, words[i].name) == 0) {
            uint64_t now = run_wall_ms();
            run_time_format(now - now % (words[i].seconds * 1000), text);
            return text;
        }
    }
    return NULL;
}

/* Options of this run, which a `baton run` within the command would take for its own, and what is told anew. */
static bool is_dropped(const char *variable)
{
    static const char *const names[] = {
        "TTL",   "ESTIMATE",    "OCCURRENCE", "WAIT",  "MAX_RUNTIME", "KILL_AFTER", "SIGNAL", "SKIP_EXIT_CODE",
        "RETRY", "STATUS_FILE", "SCHEDULE",   "TOKEN", "DEADLINE",    "ATTEMPT",    "HOLDER", "KEY"};
    if (strncmp(variable, "BATON_", 6) != 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        size_t length = strlen(names[i]);
        if (strncmp(variable + 6, names[i], length) == 0 && variable[6 + length] == '=') {
            return true;
        }
    }
    return false;
}

char **run_environment(const struct run *run)
{
    enum { ADDED = 6, ADDED_BYTES = 320 }; /* a holder or schedule has at most BATON_NAME_MAX */
    const struct run_options *options = &run->options;
    size_t count = 0;
    while (environ[count] != NULL) {
        count++;
    }
    size_t pointers = (count + ADDED + 1) * sizeof(char *);
    char **environment = malloc(pointers + (size_t)ADDED * ADDED_BYTES);
    if (environment == NULL) {
        return NULL;
    }
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_dropped(environ[i])) {
            environment[kept++] = environ[i];
        }
    }
    char(*added)[ADDED_BYTES] = (char(*)[ADDED_BYTES])((char *)environment + pointers);
    char deadline[RUN_TIME_BYTES];
    run_time_format(run_wall_ms() + baton_lock_left_ms(run->lock), deadline);
    (void)snprintf(added[0], ADDED_BYTES, "BATON_SCHEDULE=%s", options->schedule);
    (void)snprintf(added[1], ADDED_BYTES, "BATON_HOLDER=%s", baton_holder(run->client));
    (void)snprintf(added[2], ADDED_BYTES, "BATON_TOKEN=%" PRIu64, baton_lock_token(run->lock));
    (void)snprintf(added[3], ADDED_BYTES, "BATON_DEADLINE=%s", deadline);
    (void)snprintf(added[4], ADDED_BYTES, "BATON_ATTEMPT=%u", run->report.attempts);
    (void)snprintf(added[5], ADDED_BYTES, "BATON_OCCURRENCE=%s",
                   options->occurrence != NULL ? options->occurrence : "");
    for (int i = 0; i < ADDED - (options->occurrence == NULL); i++) {
        environment[kept++] = added[i];
    }
    environment[kept] = NULL;
    return environment;
}
