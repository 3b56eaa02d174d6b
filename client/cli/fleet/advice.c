/* Builds shell commands to suggest to the user. A rolling job is halted when its other hosts may not start, because one
 * host has failed or is down. A `halt` object from the job's status describes that host. */
#include "cli/fleet/advice.h"

#include <string.h>

#include "lib/result.h"

enum { WORD_BYTES = 800 };

static void word_quote(const char *text, char word[WORD_BYTES])
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@~/-";
    const char *quote = text[strspn(text, safe)] != 0 || text[0] == '~' ? "'" : "";
    size_t len = (size_t)snprintf(word, WORD_BYTES, "%s", quote);
    for (; *text != 0 && len + 6 < WORD_BYTES; text++) {
        len += (size_t)snprintf(word + len, WORD_BYTES - len, "%s%c", *text == '\'' ? "'\\'" : "", *text);
    }
    (void)snprintf(word + len, WORD_BYTES - len, "%s", quote);
}

void advice_set(struct status_item *item, const char *verb, const char *argument, const char *options)
{
    char word[WORD_BYTES];
    word_quote(argument, word);
    (void)snprintf(item->command, sizeof item->command, "baton %s %s%s%s", verb, argument[0] == '-' ? "-- " : "", word,
                   options);
}

void advice_resume_without(struct status_item *item, const char *job, const char *host)
{
    char word[WORD_BYTES];
    char options[WORD_BYTES + 16];
    word_quote(host, word);
    (void)snprintf(options, sizeof options, " --without%c%s", host[0] == '-' ? '=' : ' ', word);
    advice_set(item, "resume", job, options);
}

void advice_waive_halt(struct status_item *item, const json_t *halt)
{
    if (result_string(halt, "agent")[0] != 0) { /* the host's agent has stopped or is down */
        advice_resume_without(item, result_string(halt, "job"), result_string(halt, "host"));
    } else if (result_has_string(halt, "reason", "host_down")) {
        /* The host is down, but the halt has no "agent" field. That happens if the API token doesn't cover the job that
         * caused the halt. */
        advice_set(item, "drain", result_string(halt, "host"), "");
    } else {
        advice_set(item, "resume", result_string(halt, "job"), " --halt");
    }
}
