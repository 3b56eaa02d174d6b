/* Acts on the responses to heartbeats, on the sync thread (sync.h). It has the jobs' timetables declared to the service
 * again when necessary, and passes changes of state and triggers to the agent's event loop. */
#include <fnmatch.h>

#include "agent/sync/sync_private.h"
#include "lib/result.h"

/* How long declarations wait for the first heartbeat. If that heartbeat is accepted later, the declarations are
 * repeated. */
enum { FIRST_HEARTBEAT_MS = 3000 };

static void inform(struct sync *sync, const char *message, const char *text)
{
    struct sync_notice notice = {.kind = SYNC_INFO, .message = message};
    result_clean(notice.text, sizeof notice.text, text);
    sync_notify(sync, &notice);
}

static void report_changes(struct sync *sync, const struct heartbeat_news *old, const struct heartbeat_news *news)
{
    if (news->state != old->state && news->state == HEARTBEAT_FAILING) {
        sync_warn(sync, "heartbeats fail: jobs go on, but this agent is missing from baton hosts, or down", "",
                  news->text);
    } else if (news->state != old->state && old->state != HEARTBEAT_UNKNOWN) {
        inform(sync, "heartbeats accepted", "");
    }
    if (news->is_over_limit && !old->is_over_limit) {
        sync_warn(sync, "job list refused: jobs go on, but baton hosts and the state no_host leave out this list", "",
                  news->text);
    } else if (!news->is_over_limit && old->is_over_limit) {
        inform(sync, "job list accepted", "");
    }
    if (news->booted_ms != old->booted_ms) {
        sync_notify(sync, &(struct sync_notice){.kind = SYNC_CLOCK, .booted_ms = news->booted_ms});
    }
    if (news->is_drained != old->is_drained) {
        inform(sync, news->is_drained ? "host drained: no job starts until baton undrain" : "host undrained", "");
    }
    if (news->has_namesake && !old->has_namesake) {
        sync_warn(sync, "another agent has the same holder and name", "",
                  "they overwrite each other's list of jobs: give each its own \"name\" or \"holder\"");
    }
}

bool sync_is_placeholder(const char *schedule)
{
    return fnmatch("*cron.error-????????", schedule, 0) == 0;
}

/* Handles `jobs`, the ids that the service lists for this host. An agent without a state file needs them to find the
 * timetables to withdraw. Placeholder jobs (sync.h) are withdrawn at once. The other ids are queued in
 * `sync->former_jobs`, but only if `owns_former_jobs` is set and the agent has a state directory, which means that its
 * state file is missing. */
static void take_former_jobs(struct sync *sync, const json_t *jobs)
{
    json_t *placeholders = json_array();
    for (size_t i = 0; i < json_array_size(jobs); i++) {
        json_t *id = json_array_get(jobs, i);
        if (json_is_string(id) && sync_is_placeholder(json_string_value(id))) {
            (void)json_array_append(placeholders, id);
        } else if (json_is_string(id) && sync->news.owns_former_jobs && sync->state_file != nullptr) {
            (void)json_array_append(sync->former_jobs, id);
        }
    }
    declarations_reconcile(sync, placeholders);
    json_decref(placeholders);
}

uint64_t presence_work(struct sync *sync)
{
    const struct heartbeat_news old = sync->news;
    struct heartbeat_news *news = &sync->news;
    *news = heartbeat_read(sync->heartbeat);
    report_changes(sync, &old, news);
    /* A second agent with this name may have overwritten the declarations before it left. */
    bool has_namesake_left = old.has_namesake && !news->has_namesake;
    if (news->declare_round != old.declare_round || has_namesake_left) {
        declarations_confirm(sync);
    }
    /* This host's clock has turned out to be ahead. By that clock, firings that are still open seemed to be over, so
     * read them again. */
    if (news->booted_ms != 0 && old.booted_ms == 0) {
        declarations_resume(sync);
    }
    if (news->former_jobs != nullptr) {
        take_former_jobs(sync, news->former_jobs);
        json_decref(news->former_jobs);
        news->former_jobs = nullptr;
    }
    /* `former_jobs` are the jobs that the service lists for this host. Withdraw none of them while a configuration file
     * is rejected, because any of them may be defined in that file. */
    if (json_array_size(sync->former_jobs) > 0 && !sync->listing.has_rejected_file) {
        declarations_reconcile(sync, sync->former_jobs);
        (void)json_array_clear(sync->former_jobs);
    }
    if (news->has_response && !old.has_response) {
        sync->orphans_due_ms = 0;
    }
    if (news->state != old.state) {
        /* Streams that failed during an outage must not lengthen the backoff after it. */
        sync->feed.failures = 0;
    }
    for (size_t i = 0; i < json_array_size(news->triggers); i++) {
        const json_t *trigger = json_array_get(news->triggers, i);
        struct sync_notice notice;
        if (sync_notice_parse(SYNC_TRIGGERED, result_string(trigger, "schedule_id"), trigger, &notice)) {
            sync_notify(sync, &notice);
        }
    }
    json_decref(news->triggers);
    news->triggers = nullptr;
    return news->is_pending ? sync->configured_ms + FIRST_HEARTBEAT_MS : 0;
}
