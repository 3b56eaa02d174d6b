#include "notify/legacy.h"

#include <stdio.h>
#include <string.h>

#include "base/status_entries.h"
#include "lib/result.h"
#include "notify/observation.h"

enum { ALERT_AFTER_MS = 30000, SLOW_ALERT_AFTER_MS = 300000, CERTIFICATE_WARNING_MS = 14 * 86400000 };

static bool is_among(const char *code, const char *const *codes)
{
    while (*codes != NULL && strcmp(code, *codes) != 0) {
        codes++;
    }
    return *codes != NULL;
}

int64_t legacy_alert_after_ms(const json_t *problem)
{
    static const char *const urgent[] = {"restored", "certificate_expiring", "certificate_expired", NULL};
    static const char *const slow[] = {"stalled_loop", "disk_slow", NULL};
    const json_t *stated = json_object_get(problem, "alert_after_ms");
    if (stated != NULL) {
        return json_integer_value(stated);
    }
    if (is_among(result_string(problem, "code"), urgent)) {
        return 0;
    }
    return is_among(result_string(problem, "code"), slow) ? SLOW_ALERT_AFTER_MS : ALERT_AFTER_MS;
}

bool legacy_key_lacks_node(const char *code)
{
    static const char *const codes[] = {"member_rolled_back",
                                        "member_clock",
                                        "member_timezone",
                                        "leader_disk",
                                        "clock_disagreement",
                                        "timezone_missing",
                                        NULL};
    return is_among(code, codes);
}

void legacy_add_restore(json_t *problems, const json_t *page)
{
    if (json_is_true(json_object_get(page, "restored"))) {
        status_entries_add_cluster(problems, "", "restored",
                                   "The cluster was restored from a backup and is paused, so no job starts.");
    }
}

void legacy_add_member(json_t *problems, const json_t *member, const json_t *health, int64_t now_ms)
{
    const char *node = result_string(member, "name");
    if (json_is_false(json_object_get(member, "reachable"))) {
        status_entries_add_cluster(problems, node, "member_unreachable",
                                   "The member can't be reached: check that it is running.");
    }
    int64_t expiry_ms = instant_of(health, "certificate_expires_at");
    if (expiry_ms != 0 && expiry_ms - now_ms < CERTIFICATE_WARNING_MS) {
        char text[128];
        (void)snprintf(text, sizeof text, "The node's certificate expires at %.19sZ: renew it.",
                       result_string(health, "certificate_expires_at"));
        status_entries_add_cluster(problems, node, "certificate_expiring", text);
    }
}
