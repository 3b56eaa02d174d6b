/* Finds the notifiers that don't work. The active notifier ends its stored state with a report line, which it rewrites
 * every 20 s:
 *
 *     report FEATURE_VERSION UNIX_MS UNDELIVERED_MS ERROR
 *
 * The report is part of the stored state so that standby notifiers can read it from a cluster of any version. */
#include "core/model/feature_version.h"
#include "core/status/parts.h"
#include "core/store/pools.h"
#include "core/store/slab.h"

#define REPORT_BYTES 512u

struct report {
    int64_t wall_ms;
    int64_t undelivered_ms;
    struct slice error;
};

/* Consumes a number of up to 15 digits and the blank after it. -1: there is none. */
static int64_t parse_number(struct slice *rest)
{
    int64_t number = 0;
    size_t len = 0;
    for (; len < rest->len && len < 15 && rest->base[len] >= '0' && rest->base[len] <= '9'; len++) {
        number = number * 10 + (rest->base[len] - '0');
    }
    if (len == 0 || len == rest->len || rest->base[len] != ' ') {
        return -1;
    }
    *rest = (struct slice){.base = rest->base + len + 1, .len = rest->len - len - 1};
    return number;
}

/* Parses the report on the last line of a notifier's `state`. Returns false if there is no valid report, or if its
 * feature version is below RULES_VERSION_NOTIFIER_WORK. */
static bool report_parse(struct slice state, struct report *report)
{
    const struct slice mark = slice_of("\nreport ");
    size_t len = 1;
    while (len < state.len && len < REPORT_BYTES && state.base[state.len - len] != '\n') {
        len++;
    }
    if (state.len == 0 || !slice_begins((struct slice){.base = state.base + state.len - len, .len = len}, mark)) {
        return false;
    }
    report->error = (struct slice){.base = state.base + state.len - len + mark.len, .len = len - mark.len};
    int64_t version = parse_number(&report->error);
    report->wall_ms = parse_number(&report->error);
    report->undelivered_ms = parse_number(&report->error);
    return version >= RULES_VERSION_NOTIFIER_WORK && report->undelivered_ms >= 0;
}

static bool notifier_find_fault(struct derivation *derivation, struct notifier_fault *fault)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    struct report report;
    if (!report_parse(image->notifier_state, &report)) {
        return false;
    }
    *fault = (struct notifier_fault){.id = image->id, .is_held = image->n_grants > 0, .error = report.error};
    if (image->n_runs > 0) {
        fault->holder = image->runs[image->n_runs - 1].holder;
        if (host_is_rebooting(derivation->table, fault->holder)) {
            return false;
        }
    }
    /* A report that is dated far in the future counts as no report. Otherwise, if a notifier with a fast clock died,
     * that would go unnoticed until the report's date. */
    bool is_from_future = report.wall_ms > derivation->now.wall_ms + STATUS_NO_REPORT_MS;
    fault->is_silent = return_is_overdue(derivation, report.wall_ms + STATUS_NO_REPORT_MS) || is_from_future;
    fault->since_wall_ms = report.wall_ms - (fault->is_silent ? 0 : report.undelivered_ms);
    if (fault->since_wall_ms < 0 || fault->since_wall_ms > derivation->now.wall_ms) {
        fault->since_wall_ms = 0;
    }
    return fault->is_silent || report.undelivered_ms >= STATUS_UNDELIVERED_MS;
}

bool status_visit_notifiers(struct lock_table *table, struct slice prefix, struct status_time now,
                            void (*visit)(void *arg, const struct notifier_fault *fault), void *arg)
{
    struct table_cursor at = {.table = table};
    const struct table_handle *handle = table_seek_after(&table->index.notifiers, prefix, slice_of(nullptr), &at);
    for (size_t n = 0; handle != nullptr && slice_begins(schedule_id(table_schedule(table, handle)), prefix); n++) {
        struct notifier_fault fault;
        if (n == LIMIT_LIST) {
            return false;
        }
        schedule_unpack(table_schedule(table, handle), &table->draft);
        if (notifier_find_fault(&(struct derivation){.table = table, .now = now}, &fault)) {
            visit(arg, &fault);
        }
        handle = table_next(&at);
    }
    return true;
}
