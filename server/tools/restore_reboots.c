/* restore_reboots: after a restore or recovery, lists the non-expiring locks that rebooting machines held through the
 * FleetLock protocol. The old cluster may have granted locks that the saved state lacks. So the new cluster starts with
 * a freeze, which by default lasts until such locks have expired. That doesn't work for locks that never expire, so the
 * operator who lifts the freeze must know about these machines. */
#include <stdio.h>
#include <stdlib.h>

#include "api/api.h"
#include "base/check.h"
#include "base/limits.h"
#include "core/reboot_lock.h"
#include "tools/new_cluster.h"
#include "tools/printer.h"

static void print_one(const struct grant_view *lock, bool is_first)
{
    char since[PRINTER_INSTANT_BYTES];
    printer_instant_text(lock->acquired_wall_ms, since);
    (void)printf("%s  %.*s by %.*s since %s, token %llu\n",
                 is_first ? "\nnon-expiring locks of machines that were rebooting (FleetLock):\n" : "",
                 SLICE_PRINT(lock->schedule_id), SLICE_PRINT(lock->holder), since, (unsigned long long)lock->token);
}

void new_cluster_print_reboots(const struct new_cluster *tool)
{
    struct grant_view *page = calloc(LIMIT_LIST, sizeof *page);
    struct list_query query = {.prefix = slice_of(REBOOT_LOCK_PREFIX), .limit = LIMIT_LIST};
    enum list_rest rest = LIST_REST_OTHERS;
    bool is_first = true;
    CHECK(page != nullptr);
    while (rest != LIST_REST_NONE) {
        size_t n = lock_table_list_locks(tool->table, &query, page, &rest);
        for (size_t i = 0; i < n; i++) {
            if (grant_is_endless(&page[i])) {
                print_one(&page[i], is_first);
                is_first = false;
            }
        }
        if (rest != LIST_REST_NONE) {
            query.after_id = page[n - 1].schedule_id;
            query.after_token = rest == LIST_REST_SAME ? page[n - 1].token : 0;
        }
    }
    if (!is_first) {
        (void)printf(
            "Later grants may be missing from this list. Before you end the pause, check that every machine is back, "
            "and revoke the locks of those that are: baton revoke JOB TOKEN --reason restored\n");
    }
    free(page);
}
