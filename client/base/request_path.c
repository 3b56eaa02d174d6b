#include "base/request_path.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/options.h"
#include "lib/call.h"

char *request_path(const char *before, const char *name, const char *after)
{
    char *escaped = baton_call_escape(name);
    char *path;
    if (escaped == nullptr || asprintf(&path, "%s%s%s", before, escaped, after) < 0) {
        abort();
    }
    free(escaped);
    return path;
}

char *request_query(char *path, const char *key, const char *value)
{
    if (value == nullptr) {
        return path;
    }
    char *escaped = baton_call_escape(value);
    char *longer;
    char mark = strchr(path, '?') == nullptr ? '?' : '&';
    if (escaped == nullptr || asprintf(&longer, "%s%c%s=%s", path, mark, key, escaped) < 0) {
        abort();
    }
    free(escaped);
    free(path);
    return longer;
}

char *request_query_number(char *path, const char *key, uint64_t value)
{
    char number[32];
    (void)snprintf(number, sizeof number, "%" PRIu64, value);
    return request_query(path, key, value != OPTION_ABSENT ? number : nullptr);
}

bool request_is_not_found(const struct baton_result *result)
{
    return strcmp(result->code, "not_found") == 0;
}
