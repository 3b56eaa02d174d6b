/* baton schedule rm 'PREFIX*' --purge: purges the unused jobs under a prefix, one by one. A purge deletes all that the
 * service knows about a job.
 *
 * The list of jobs is paged by id, so purging the rows of one page does not shift the next page. The service refuses to
 * purge a job whose lock is held, but not one that is in use in other ways, so this file has to check that. A page can
 * be many seconds old, so each job is read again just before its purge. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/api/collection.h"
#include "cli/api/rolling.h"
#include "cli/schedule/schedule.h"
#include "lib/result.h"
#include "shared/system/errors.h"

struct tally {
    json_int_t purged;
    json_int_t kept;
};

/* ---- one job ---- */

/* Whether `job`, an entry of GET /status, is in use: it has a timetable, a held lock or an agent, or is a rolling job.
 * Agents appear in the field "hosts", which GET /status/JOB has but the list of jobs lacks. */
static bool status_shows_use(const json_t *job)
{
    return json_is_string(json_object_get(job, "cron")) || json_is_integer(json_object_get(job, "every_ms")) ||
           json_is_true(json_object_get(job, "running")) || json_array_size(json_object_get(job, "hosts")) > 0 ||
           rolling_is_job(job);
}

/* Whether the job `id` has a policy. The policy of a JOB@HOST counts too, because purging a job that once was a rolling
 * job also purges the schedules of its former hosts. */
static bool has_policy(struct request *request, const char *id)
{
    struct pages pages = {.request = request, .path = request_path("/schedules?prefix=", id, ""), .key = "schedules"};
    size_t len = strlen(id);
    bool is_found = false;
    for (const json_t *policy; !is_found && (policy = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        const char *other = result_string(policy, "schedule_id");
        is_found = strncmp(other, id, len) == 0 && (other[len] == 0 || other[len] == '@');
    }
    pages_close(&pages);
    return is_found;
}

static void purge_send(struct request *request, const char *id, struct tally *tally)
{
    char *path = request_path("/schedules/", id, PURGE_ROUTE);
    struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true};
    struct baton_result result;
    json_t *response = nullptr;
    (void)baton_call(request->client, &call, &response, &result);
    if (strcmp(result.code, "lock_held") == 0) {
        tally->kept++;
    } else if (request_is_not_found(&result) || request_check(request, &result, response)) {
        /* A 404 counts as purged. The job existed a moment ago, so most likely the first attempt purged it, and this is
         * the response to a retry. */
        tally->purged++;
    }
    json_decref(response);
    free(path);
}

static void purge_if_unused(struct request *request, const json_t *row, struct tally *tally)
{
    const char *id = result_string(row, "id");
    if (status_shows_use(row)) {
        tally->kept++;
        return;
    }
    json_t *job = request_try(request, "GET", request_path("/status/", id, ""));
    if (job == nullptr) {
        return;
    }
    if (status_shows_use(job) || has_policy(request, id)) {
        tally->kept++;
    } else if (request->code == 0) {
        purge_send(request, id, tally);
    }
    json_decref(job);
}

/* ---- interruption: the first signal lets the current purge finish, so that the count is exact ---- */

static const int stop_signals[] = {SIGHUP, SIGINT, SIGTERM};
static volatile sig_atomic_t caught_signal;

static void signal_note(int number)
{
    caught_signal = number;
    (void)signal(number, SIG_DFL);
}

static void stop_signals_handle(void (*handler)(int))
{
    for (size_t i = 0; i < _Countof(stop_signals); i++) {
        if (signal(stop_signals[i], handler) == SIG_IGN) { /* an ignored signal stays ignored, as under nohup */
            (void)signal(stop_signals[i], SIG_IGN);
        }
    }
}

/* ---- all jobs ---- */

static void purge_pages(struct request *request, const char *prefix, struct tally *tally)
{
    struct pages pages;
    (void)collection_list(&pages, request, &collection_jobs, nullptr, prefix);
    for (const json_t *row; request->code == 0 && caught_signal == 0 && (row = pages_peek(&pages)) != nullptr;
         pages_advance(&pages)) {
        purge_if_unused(request, row, tally);
    }
    pages_close(&pages);
}

static const char *jobs_word(json_int_t count)
{
    return count == 1 ? "job" : "jobs";
}

static void tally_print(struct request *request, const char *prefix, const struct tally *tally)
{
    if (request->common.json) {
        request_print(request,
                      json_pack("{s:s, s:I, s:I}", "prefix", prefix, "purged", tally->purged, "kept", tally->kept),
                      nullptr);
        return;
    }
    FILE *file = request->output.file;
    (void)fprintf(file, "purged %lld %s", tally->purged, jobs_word(tally->purged));
    if (tally->kept > 0) {
        (void)fprintf(file, ", kept %lld with a timetable, a policy, an agent, a held lock or rolling hosts",
                      tally->kept);
    }
    (void)fputc('\n', file);
}

void schedule_purge_prefix(struct request *request, const char *prefix)
{
    struct tally tally = {0};
    stop_signals_handle(signal_note);
    purge_pages(request, prefix, &tally);
    stop_signals_handle(SIG_DFL);
    if (request->code == 0 && caught_signal == 0) {
        tally_print(request, prefix, &tally);
    } else if (tally.purged > 0 || caught_signal != 0) {
        command_complain("stopped after purging %lld %s: run the command again for the rest", tally.purged,
                         jobs_word(tally.purged));
    }
    if (caught_signal != 0) {
        (void)raise(caught_signal);
    }
}
