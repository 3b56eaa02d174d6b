/* Queries systemd's shutdown inhibitors, so that a reboot can wait for them. `systemctl reboot` doesn't wait: up to
 * systemd 256 it ignores them for root, and later versions fail. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/result.h"
#include "run/attempt.h"

enum { QUERY_LIMIT_MS = 10000 };

/* Returns the next quoted string in `*rest`, terminated in place, and advances `*rest` past it. Escape sequences are
 * not decoded. Returns NULL if there is no such string. */
static const char *next_string(char **rest)
{
    char *begin = strchr(*rest, '"');
    if (begin == nullptr) {
        return nullptr;
    }
    for (char *at = begin + 1; *at != 0; at++) {
        if (*at == '"') {
            *at = 0;
            *rest = at + 1;
            return begin + 1;
        }
        if (*at == '\\' && at[1] != 0) {
            at++;
        }
    }
    return nullptr;
}

/* Finds the first inhibitor that blocks a shutdown in busctl's reply, which looks like this:
 * a(ssssuu) 1 "shutdown:sleep" "WHO" "WHY" "block" UID PID
 * busctl's JSON output is not used, because it needs systemd 240. */
static void find_in_reply(char *reply, char inhibitor[INHIBITOR_BYTES])
{
    for (;;) {
        const char *what = next_string(&reply);
        const char *who = next_string(&reply);
        const char *why = next_string(&reply);
        const char *mode = next_string(&reply);
        if (what == nullptr || who == nullptr || why == nullptr || mode == nullptr) {
            return;
        }
        if (strstr(what, "shutdown") != nullptr && strcmp(mode, "block") == 0) {
            (void)snprintf(inhibitor, INHIBITOR_BYTES, "%.100s (%.100s)", who, why);
            result_make_utf8(inhibitor);
            return;
        }
    }
}

void inhibitor_update(struct attempt *attempt, char inhibitor[INHIBITOR_BYTES])
{
    static const char *const query[] = {
        "busctl",         "call", "org.freedesktop.login1", "/org/freedesktop/login1", "org.freedesktop.login1.Manager",
        "ListInhibitors", nullptr};
    char *output = attempt_run_query(attempt, (char *const *)query, QUERY_LIMIT_MS);
    char *reply = output != nullptr ? strstr(output, "a(ssssuu)") : nullptr;
    if (reply != nullptr) {
        inhibitor[0] = 0;
        find_in_reply(reply, inhibitor);
    }
    free(output);
}
