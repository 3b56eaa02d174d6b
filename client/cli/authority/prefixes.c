#include "cli/authority/prefixes.h"

#include <stdio.h>
#include <string.h>

#include "lib/result.h"

enum { PREFIXES_MOST = 16 /* the most that `batond` accepts for one token */ };

/* Whether the first `len` bytes of `text` can be the beginning of a schedule id. True if `len` is 0. */
static bool is_name_begin(const char *text, size_t len)
{
    char name[BATON_NAME_MAX + 2];
    (void)snprintf(name, sizeof name, "%.*s", (int)len, text);
    return len == 0 || name_is_schedule(name);
}

static bool are_prefixes(const char *text)
{
    int n = 0;
    for (const char *at = text; n <= PREFIXES_MOST; at++) {
        size_t len = strcspn(at, ",");
        if (len == 0 || at[len - 1] != '*' || !is_name_begin(at, len - 1)) {
            return false;
        }
        n++;
        at += len;
        if (*at == 0) {
            return n <= PREFIXES_MOST;
        }
    }
    return false;
}

const char *prefixes_complaint(const char *text)
{
    return are_prefixes(text) ? nullptr
                              : "--prefixes is up to 16 job id prefixes, each followed by *, as in web.*,cache.*";
}
