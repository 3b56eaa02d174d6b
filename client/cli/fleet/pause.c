/* baton pause, resume and stop. The scope of a pause is a job, one host of a rolling job (JOB@HOST), or a prefix
 * followed by `*`. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/api/actor.h"
#include "cli/api/rolling.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/halt.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/period.h"
#include "cli/fleet/status_item.h"
#include "lib/result.h"
#include "shared/system/errors.h"

static bool is_pattern(const char *id)
{
    return strchr(id, '*') != nullptr;
}

/* Fails the request if the job is unknown. A prefix pattern is not checked. */
static void job_require(struct request *request, const char *id)
{
    if (is_pattern(id)) {
        return;
    }
    json_t *job = request_try(request, "GET", request_path(collection_jobs.item_path, id, ""));
    if (job == nullptr && request->code == 0) {
        char names[SUGGESTION_BYTES];
        suggest_names(request->client, &collection_jobs, id, names);
        command_complain("there is no job %.256s%s", id, names[0] != 0 ? names : " (baton freeze takes any name)");
        request_fail(request, EXIT_REFUSED);
    }
    json_decref(job);
}

/* Checks that each argument is a valid job id or a prefix pattern. Returns false after reporting one that is not. */
static bool ids_check(struct request *request)
{
    for (int i = 0; i < request->arguments.count && request->code == 0; i++) {
        const char *id = request->arguments.list[i];
        if (!is_pattern(id) && !name_is_schedule(id)) {
            command_complain("\"%.256s\" is not a job's id: baton status lists them", id);
            request_fail(request, EXIT_USAGE);
        }
    }
    return request->code == 0;
}

/* Detects missing quotes, as in `--until monday 06:00`, where "06:00" becomes a separate argument. Returns false after
 * reporting that mistake. */
static bool time_check_quotes(const struct arguments *arguments, const char *option, const char *value)
{
    for (int i = 0; value != nullptr && i < arguments->count; i++) {
        const char *word = arguments->list[i];
        if (strchr(value, ':') == nullptr && strchr(word, ':') != nullptr && word[strspn(word, "0123456789:")] == 0) {
            command_complain("quote the time: %s '%.100s %.100s'", option, value, word);
            return false;
        }
    }
    return true;
}

/* Returns the last of the values of --from, or NULL if there is none. */
static const char *start_choose(const char *const starts[OPTIONS_ARGUMENTS], const char *command)
{
    int count = 1;
    while (count < OPTIONS_ARGUMENTS && starts[count] != nullptr) {
        count++;
    }
    if (count > 1) {
        command_complain("--from was given %d times, and only the last one counts (%.100s): run baton %s once for each",
                         count, starts[count - 1], command);
    }
    return starts[count - 1];
}

/* ---- pause ---- */

/* `plan` is the response to `baton pause --from`. This warns if the same pause was planned before, has begun, and was
 * ended early by a resume. Planning it again does not undo the resume, so that a list of holidays can be reapplied at
 * any time. But the response looks like a success, so the user has to be told that the jobs are not paused. */
static void plan_warn_if_resumed(struct request *request, const json_t *plan)
{
    const char *scope = result_string(plan, "scope");
    long long remaining_ms = field_number(plan, "remaining_ms");
    bool is_under_way = remaining_ms > 0 && remaining_ms < field_number(plan, "ttl_ms");
    if (!json_is_false(json_object_get(plan, "changed")) || !is_under_way) {
        return;
    }
    json_t *freeze = request_try(request, "GET", request_path("/freezes/", scope, ""));
    if (freeze == nullptr && request->code == 0) {
        command_complain(
            "%.256s is not paused: this pause has begun and was ended early, and planning it again changes "
            "nothing; baton pause without --from pauses it now",
            scope);
    }
    json_decref(freeze);
}

static void prefixes_warn_if_unmatched(struct request *request)
{
    for (int i = 0; i < request->arguments.count && request->code == 0; i++) {
        const char *scope = request->arguments.list[i];
        char names[SUGGESTION_BYTES];
        if (is_pattern(scope) && suggest_if_unmatched(request->client, scope, names)) {
            command_complain("'%.256s' matches no job%s (the pause is set; --allow-empty omits this warning)", scope,
                             names);
        }
    }
}

/* Returns the plan of exactly this scope and start, or NULL if there is none. The caller releases it. */
static json_t *plan_find(struct request *request, const char *scope, int64_t start_s)
{
    char prefix[SUGGESTION_BYTES];
    (void)snprintf(prefix, sizeof prefix, "%.*s", (int)strcspn(scope, "*"), scope);
    char *path = request_path("/freezes?planned=true&limit=1000", "", "");
    struct pages pages = {
        .request = request, .path = request_query(path, "prefix", result_nonempty(prefix)), .key = "freezes"};
    json_t *start = field_instant_new(start_s);
    json_t *found = nullptr;
    for (const json_t *plan; found == nullptr && (plan = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        if (result_has_string(plan, "scope", scope) && json_equal(json_object_get(plan, "starts_at"), start)) {
            found = json_deep_copy(plan);
        }
    }
    json_decref(start);
    pages_close(&pages);
    return found;
}

static void longer_pause_report(const struct output *output, const json_t *pause)
{
    char until[64];
    char reason[1100];
    (void)show_value(output, &(struct show_field){.key = "expires_at", .kind = SHOW_ZONED}, pause, until, sizeof until);
    (void)show_value(output, &(struct show_field){.key = "reason", .kind = SHOW_REMARK}, pause, reason, sizeof reason);
    const char *scope = result_string(pause, "scope");
    const char *start = result_string(pause, "starts_at");
    const char *quote = is_pattern(scope) ? "'" : "";
    bool is_planned = start[0] != 0;
    command_complain("%s%s%s %s until %s, by %s%s%s; your pause would shorten that one, so it was not set: "
                     "baton resume %s%s%s%s%s %s",
                     quote, scope, quote,
                     is_planned ? "already has a pause planned from that time" : "is already paused", until,
                     result_string(pause, "actor"), reason[0] != 0 ? ": " : "", reason, quote, scope, quote,
                     is_planned ? " --from " : "", start, is_planned ? "cancels the plan" : "ends the longer pause");
}

/* A new pause replaces the scope's active pause, and a new plan replaces the scope's plan with the same start. Returns
 * true, after reporting it, if the one that would be replaced ends later. */
static bool pause_would_shorten(struct request *request, const char *scope, const struct period *period)
{
    /* --until is sent as a duration, so the end that an earlier command set is off by that request's delay. This margin
     * lets the same command run again. */
    enum { UNTIL_MARGIN_MS = 5000 };
    bool is_planned = period->from != nullptr;
    json_t *old = is_planned ? plan_find(request, scope, period->from_s)
                             : request_try(request, "GET", request_path("/freezes/", scope, ""));
    int64_t margin_ms = !is_planned && period->until != nullptr ? UNTIL_MARGIN_MS : 0;
    bool is_longer = field_number(old, is_planned ? "ttl_ms" : "remaining_ms") > (int64_t)period->ttl_ms + margin_ms;
    if (is_longer) {
        longer_pause_report(&request->output, old);
    }
    json_decref(old);
    return is_longer;
}

/* Pauses each argument. One that has a longer pause keeps it and fails the command, but the others are still paused. */
static void jobs_pause(struct request *request, const struct period *period, const json_t *body)
{
    static const struct show_field fields[] = {
        {"PAUSED", "scope", SHOW_TEXT, false},
        {"UNTIL", "expires_at", SHOW_ZONED, false},
        {"LEFT", "remaining_ms", SHOW_TIME, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    static const struct show_field planned_fields[] = {
        {"PAUSED", "scope", SHOW_TEXT, false},
        {"FROM", "starts_at", SHOW_ZONED, false},
        {"UNTIL", "expires_at", SHOW_ZONED, false},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    bool is_planned = period->from != nullptr;
    bool is_any_refused = false;
    json_t *freezes = json_array();
    for (int i = 0; i < request->arguments.count && request->code == 0; i++) {
        const char *scope = request->arguments.list[i];
        if (pause_would_shorten(request, scope, period)) {
            is_any_refused = true;
        } else if (request->code == 0) {
            char *path = request_path("/freezes/", scope, "");
            (void)json_array_append_new(freezes, request_fetch(request, "PUT", path, body));
        }
    }
    if (request->code == 0 || !request->common.json) {
        listing_print_response(request, json_pack("{s:O}", "freezes", freezes), "freezes",
                               &(struct list_layout){.fields = is_planned ? planned_fields : fields});
    }
    const json_t *first = json_array_get(freezes, 0);
    if (is_planned && request->code == 0 && first != nullptr && field_number(first, "remaining_ms") == 0) {
        command_complain("this pause is already over, so nothing was changed");
    }
    for (size_t i = 0; i < json_array_size(freezes); i++) {
        plan_warn_if_resumed(request, json_array_get(freezes, i));
    }
    json_decref(freezes);
    request_fail(request, is_any_refused ? EXIT_REFUSED : EXIT_DONE);
}

static bool period_check(const struct arguments *arguments, struct period *period)
{
    if (!time_check_quotes(arguments, "--from", period->from) ||
        !time_check_quotes(arguments, "--until", period->until)) {
        return false;
    }
    if (period->until == nullptr && period->ttl_ms == OPTION_ABSENT) {
        command_complain("a pause needs an end: --until 'monday 06:00' or --for 2h, 2d or 1w (see baton pause --help)");
        return false;
    }
    return period_resolve(period, "pause");
}

int fleet_pause(int argc, char **argv)
{
    struct request request;
    struct period period = {.ttl_ms = OPTION_ABSENT};
    const char *reason = DEFAULT_PAUSE_REASON;
    const char *actor = nullptr;
    const char *starts[OPTIONS_ARGUMENTS] = {nullptr};
    bool allows_empty = false;
    const struct option_entry options[] = {
        {"from", 0, "TIME", "plan it for this local time, from which --for and --until count", .text = starts,
         .repeats_max = OPTIONS_ARGUMENTS},
        {"for", 0, "DUR", "end the pause after this long, at most 365d; with --from, whole days keep the time of day",
         .duration_ms = &period.ttl_ms, .as_typed = &period.ttl_text},
        {"until", 0, "TIME", PERIOD_UNTIL_HELP, .text = &period.until},
        {"allow-empty", 0, nullptr, "don't warn of a prefix that matches no job yet", .flag = &allows_empty},
        {"reason", 'r', "TEXT", "shown by baton status and to refused clients", .text = &reason},
        ACTOR_OPTION(&actor),
        {0},
    };
    const struct usage usage = {
        .name = "pause",
        .arguments = "JOB...",
        .about = "Keeps jobs from starting until the given time, or until baton resume. Running jobs finish, but don't "
                 "reboot.\n"
                 "JOB is an id, JOB@HOST for one host of a rolling job, or a quoted prefix followed by *.\n"
                 "If one of the jobs is unknown, none is paused. A job that has a longer pause keeps it.",
        .example = "baton pause backup report --until 'monday 06:00'\n"
                   "baton pause 'billing.*' --from 2027-12-24 --for 3d --reason holidays",
        .exits = "1    a job is unknown, or already has a longer pause",
        .options = options};
    if (!request_open(&request, &usage, argc, argv) || !ids_check(&request)) {
        return request_close(&request);
    }
    period.from = start_choose(starts, usage.name);
    request_fail(&request, period_check(&request.arguments, &period) ? EXIT_DONE : EXIT_USAGE);
    for (int i = 0; i < request.arguments.count; i++) {
        job_require(&request, request.arguments.list[i]);
    }
    json_t *body = request.code == 0 ? actor_body(&request, actor, reason) : nullptr;
    if (body != nullptr) {
        request_set_number(body, "ttl_ms", period.ttl_ms);
        if (period.from != nullptr) {
            (void)json_object_set_new(body, "starts_at", field_instant_new(period.from_s));
        }
        actor_warn_of_holder(&request, usage.name);
        jobs_pause(&request, &period, body);
    }
    if (!allows_empty) {
        prefixes_warn_if_unmatched(&request);
    }
    json_decref(body);
    return request_close(&request);
}

/* ---- resume ---- */

static bool freeze_end(struct request *request, const char *scope)
{
    json_t *response = request_try(request, "DELETE", request_path("/freezes/", scope, ""));
    bool has_ended = response != nullptr;
    json_decref(response);
    return has_ended;
}

/* Ends the pause of `id`. For a rolling job, also ends the pauses of individual hosts (JOB@HOST). Returns how many
 * pauses ended. */
static int64_t pauses_end(struct request *request, const char *id)
{
    int64_t count = freeze_end(request, id);
    json_t *job = lookup_peek_job(request, id);
    struct pages pages = {.request = request, .path = request_path("/freezes?prefix=", id, "%40"), .key = "freezes"};
    for (const json_t *freeze; rolling_is_job(job) && (freeze = pages_peek(&pages)) != nullptr; pages_advance(&pages)) {
        count += freeze_end(request, result_string(freeze, "scope"));
    }
    pages_close(&pages);
    json_decref(job);
    if (count == 0) {
        job_require(request, id);
    }
    return count;
}

void fleet_warn_if_all_stay_paused(struct request *request)
{
    if (request->code != 0 || strcmp(request->arguments.list[0], "*") != 0) {
        return;
    }
    json_t *freeze = request_peek(request->client, request_path("/freezes/", "*", ""));
    json_t *all_jobs = json_pack("{s:o?}", "freeze", freeze);
    (void)status_item_warn_of_pause(&request->output, all_jobs, "all jobs are still", "");
    json_decref(all_jobs);
}

static void job_resume(struct request *request, const char *id, bool is_halt, const char *without)
{
    int64_t count = without != nullptr ? halt_leave_out(request, without)
                    : is_halt          ? halt_end_all(request)
                                       : pauses_end(request, id);
    if (request->code != 0) {
        return;
    }
    request_print(request, json_pack("{s:I}", "resumed", (json_int_t)count), nullptr);
    fleet_warn_if_all_stay_paused(request);
    char lead[512];
    (void)snprintf(lead, sizeof lead, "%.256s is still", id);
    json_t *job = lookup_peek_job(request, id);
    bool is_paused = status_item_warn_of_pause(&request->output, job, lead, "");
    bool is_halted = status_item_warn_of_halt(job, lead);
    if (without != nullptr && !is_halted && field_number(json_object_get(job, "round"), "missed") > 0) {
        command_complain("the round's window has closed: baton trigger %s --remaining runs the hosts that it left out",
                         id);
    }
    json_decref(job);
    bool has_no_effect = count == 0 && without == nullptr;
    if (has_no_effect && (is_paused || is_halted)) {
        request_fail(request, EXIT_REFUSED);
    } else if (has_no_effect) {
        command_complain("%s was not %s", id, is_halt ? "halted" : "paused");
    }
}

static void planned_pause_cancel(struct request *request, const char *id, struct period *period)
{
    if (!period_resolve_start(period, time(nullptr))) {
        request_fail(request, EXIT_USAGE);
        return;
    }
    json_t *start = field_instant_new(period->from_s);
    char *path = request_query(request_path("/freezes/", id, ""), "starts_at", json_string_value(start));
    json_t *response = request_try(request, "DELETE", path);
    if (request->code == 0) {
        request_print(request, json_pack("{s:i}", "cancelled", response != nullptr), nullptr);
    }
    if (request->code == 0 && response == nullptr) {
        command_complain("no pause of %.256s is planned from %.100s: give the job, JOB@HOST or prefix and the time "
                         "that baton freezes --planned lists; baton resume without --from ends one that has begun",
                         id, period->from);
        request_fail(request, EXIT_REFUSED);
    }
    json_decref(response);
    json_decref(start);
}

int fleet_resume(int argc, char **argv)
{
    struct request request;
    bool is_halt = false;
    const char *without = nullptr;
    const char *starts[OPTIONS_ARGUMENTS] = {nullptr};
    const struct option_entry options[] = {
        {"from", 0, "TIME", "cancel the pause that is planned from this time instead", .text = starts,
         .repeats_max = OPTIONS_ARGUMENTS},
        {"halt", 0, nullptr, "end the halt after a failed host instead, so that the others go on", .flag = &is_halt},
        {"without", 0, "HOST",
         "go on without this dead host: drain it, and end its halt, also one that\nits lock has yet to cause",
         .text = &without},
        {0},
    };
    const struct usage usage = {
        .name = "resume",
        .records_actor = true,
        .arguments = "JOB",
        .about = "Ends the pause of a job, and those of its single hosts. Says if a wider pause or a halt remains.\n"
                 "Planned pauses stay.",
        .example = "baton resume backup\nbaton resume compact --halt\nbaton resume patch --without db-2",
        .exits =
            "1    there is no such job, host or planned pause, or nothing was ended and it is still paused or halted",
        .options = options};
    if (!request_open(&request, &usage, argc, argv) || !ids_check(&request)) {
        return request_close(&request);
    }
    struct period period = {.from = start_choose(starts, usage.name)};
    if (period.from == nullptr) {
        job_resume(&request, request.arguments.list[0], is_halt, without);
    } else if (is_halt || without != nullptr) {
        command_complain("--from goes with neither --halt nor --without (see baton resume --help)");
        request_fail(&request, EXIT_USAGE);
    } else {
        planned_pause_cancel(&request, request.arguments.list[0], &period);
    }
    return request_close(&request);
}

/* ---- stop ---- */

static void job_stop(struct request *request, const char *id, const json_t *body)
{
    static const struct show_field fields[] = {
        {"STOPPED ON", "holder", SHOW_TEXT, false}, {"TOKEN", "token", SHOW_NUMBER, false},
        {"AFTER", "duration_ms", SHOW_TIME, false}, {"OCCURRENCE", "occurrence", SHOW_TEXT, true},
        {nullptr, nullptr, SHOW_TEXT, false},
    };
    char *path = request_path("/schedules/", id, "/stop");
    /* `may_repeat` is not set, because sending the request again could stop the job's next run. */
    json_t *response = lookup_send(request, &collection_jobs, "job",
                                   &(struct baton_call){.method = "POST", .path = path, .body = body});
    free(path);
    if (response == nullptr) {
        return;
    }
    bool was_running = json_array_size(json_object_get(response, "runs")) > 0;
    long long firings = field_number(response, "stopped");
    listing_print_response(request, response, "runs", &(struct list_layout){.fields = fields});
    json_t *job = was_running ? lookup_peek_job(request, id) : nullptr;
    if (job != nullptr && result_string(job, "source")[0] == 0) { /* no agent's file defines the job */
        command_complain(
            "the lock is revoked: baton run ends its command, but a script keeps running until you end it");
    }
    if (rolling_is_job(job) && result_has_string(json_object_get(job, "constraints"), "on_error", "stop")) {
        command_complain("a stopped host halts the others, also in later rounds: once it has exited, baton resume %s "
                         "--halt ends that",
                         id);
    }
    if (rolling_is_job(job) && field_number(json_object_get(job, "round"), "missed") > 0) {
        command_complain("cancelled turns do not start again: baton trigger %s --remaining finishes the round", id);
    } else if (!was_running && firings > 0) {
        command_complain("%s was not running: %lld open firing%s cancelled", id, firings,
                         firings == 1 ? " was" : "s were");
    } else if (!was_running) {
        command_complain("%s is not running: nothing was stopped (baton pause keeps it from starting)", id);
    }
    json_decref(job);
}

int fleet_stop(int argc, char **argv)
{
    struct request request;
    const char *reason = DEFAULT_STOP_REASON;
    const char *actor = nullptr;
    const struct option_entry options[] = {
        {"reason", 'r', "TEXT", "shown by baton history", .text = &reason},
        ACTOR_OPTION(&actor),
        {0},
    };
    const struct usage usage = {
        .name = "stop",
        .arguments = "JOB",
        .about = "Revokes the lock of the running job, and no other host starts this firing. An agent or baton run\n"
                 "then ends the command. A script keeps running until you end it on its host.\n"
                 "If the job is not running, its open firings are cancelled. JOB covers all hosts of a rolling job,\n"
                 "and JOB@HOST one.",
        .example = "baton stop backup --reason \"the disk is filling\"",
        .options = options};
    if (request_open(&request, &usage, argc, argv) && ids_check(&request)) {
        json_t *body = actor_body(&request, actor, reason);
        if (body != nullptr) {
            job_stop(&request, request.arguments.list[0], body);
        }
        json_decref(body);
    }
    return request_close(&request);
}
