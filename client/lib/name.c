/* Converts job names into schedule ids. baton.hpp and the packages for other languages use the same escaping;
 * tests/conformance has the test vectors. */
#include <stdio.h>
#include <string.h>

#include "baton.h"
#include "lib/result.h"

static bool is_alphanumeric(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

enum baton_status baton_escape_name(const char *name, char id[BATON_NAME_MAX + 1], struct baton_result *result)
{
    char escaped[BATON_NAME_MAX + sizeof "~XX"] = "x~~";
    id[0] = 0;
    if (name == NULL || name[0] == 0) {
        return result_set(result, BATON_INVALID, "the job name is empty");
    }
    size_t len = is_alphanumeric(name[0]) ? 0 : strlen(escaped);
    for (const char *at = name; *at != 0 && len <= BATON_NAME_MAX; at++) {
        bool is_plain = is_alphanumeric(*at) || strchr("._:@-", *at) != NULL;
        len += (size_t)snprintf(escaped + len, sizeof escaped - len, is_plain ? "%c" : "~%02X", (unsigned char)*at);
    }
    if (len > BATON_NAME_MAX) {
        return result_set(result, BATON_INVALID,
                          "the job name is too long: at most %d bytes, where each byte outside A-Z a-z 0-9 . _ : @ - "
                          "counts as 3",
                          BATON_NAME_MAX);
    }
    memcpy(id, escaped, len + 1);
    return result_set(result, BATON_OK, "%s", "");
}

bool name_participant(const char *job, const char *holder, char id[BATON_NAME_MAX + 1], struct baton_result *result)
{
    if (snprintf(id, BATON_NAME_MAX + 1, "%s@%s", job, holder) <= BATON_NAME_MAX && name_is_schedule(id)) {
        return true;
    }
    (void)result_set(
        result, BATON_INVALID,
        "the host name \"%s\" doesn't fit into the id %s@HOST, which is at most %d of A-Z a-z 0-9 . _ : @ ~ -: "
        "set another holder",
        holder, job, BATON_NAME_MAX);
    return false;
}
