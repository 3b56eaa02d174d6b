/* baton trigger: opens an extra firing of a job, and warns about the usual obstacles to its start. */
#include "cli/fleet/trigger.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/api/actor.h"
#include "cli/api/rolling.h"
#include "cli/fleet/fleet.h"
#include "cli/fleet/lookup.h"
#include "cli/fleet/status_item.h"
#include "lib/random.h"
#include "lib/result.h"
#include "shared/system/errors.h"

struct trigger {
    const char *actor;
    const char *reason;
    const char *firing;
    uint64_t seen; /* OPTION_ABSENT: a plain trigger */
    bool is_forced;
    bool is_for_remaining;
    bool waits;
};

/* Returns whether the trigger waits for a parent. */
static bool parents_warn(const struct request *request, const json_t *job)
{
    bool waits = false;
    const json_t *parents = json_object_get(json_object_get(job, "constraints"), "after");
    for (size_t i = 0; json_is_string(json_array_get(parents, i)); i++) {
        const char *id = json_string_value(json_array_get(parents, i));
        json_t *parent = lookup_peek_job(request, id);
        if (!result_has_string(parent, "state", "ok") || field_flag(parent, "running")) {
            command_complain("the trigger waits until %s has succeeded: see baton status %s", id, id);
            waits = true;
        }
        json_decref(parent);
    }
    return waits;
}

static bool job_shows_run(const json_t *job)
{
    const json_t *recent = json_object_get(job, "recent");
    for (size_t i = 0; i < json_array_size(recent); i++) {
        if (field_number(json_array_get(recent, i), "token") != 0) {
            return true;
        }
    }
    return result_string(job, "last_success_at")[0] != 0;
}

/* Warns that the rerun may never start. A script that takes the job's lock over HTTP gets a rerun only if it sends
 * "reruns": true. If a job has no agent and has never run, it is unknown whether it uses such a script or `baton run
 * --cron`, so the warning is then worded with an "if". */
static void rerun_warn(const json_t *job, const char *id)
{
    bool is_scripted = field_flag(job, "scripted");
    if (is_scripted || (field_flag(job, "agentless") && !job_shows_run(job))) {
        command_complain("no agent has this job%s this rerun unless it sends \"reruns\": true in JSON: instead, run "
                         "baton trigger %s without --firing, and then the script on one host",
                         is_scripted ? ", and its script will miss" : "; if a script takes its lock, it will miss", id);
    }
}

/* Whether a host has declared the job's timetable, as `baton run --cron` does. `baton schedule set` names no host. */
static bool is_declared_by_host(const struct request *request)
{
    json_t *timetable =
        request_peek(request->client, request_path("/schedules/", request->arguments.list[0], "/timetable"));
    const json_t *declarers = json_object_get(timetable, "declarers");
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(declarers); i++) {
        is_found |= json_string_length(json_array_get(declarers, i)) > 0;
    }
    json_decref(timetable);
    return is_found;
}

/* Says how to start a job that has no agent. A script takes an open trigger when it next runs. `baton run --cron` names
 * its firing by the clock, so it must be given the trigger's name.
 *
 * If no host has declared the timetable, the caller may be a program that serves its own triggers and treats any text
 * on standard error as a failure. Only a terminal gets the advice then. */
static void start_advise(const struct request *request, const json_t *job, const json_t *opened,
                         const struct trigger *trigger, bool has_obstacle)
{
    static const char lead[] = "no agent has this job, so the trigger starts nothing by itself";
    bool is_rolling = rolling_is_job(job);
    const char *where = is_rolling ? "on each host that should run it" : "on one host";
    bool is_rerun = trigger->firing != nullptr;
    const char *when = "now";
    if (has_obstacle) {
        when = "when it no longer waits,";
    } else if (!is_rolling && field_flag(job, "running")) {
        when = "when its lock is free,";
    }
    if (field_flag(job, "scripted")) {
        if (!is_rerun) { /* rerun_warn has advised a plain trigger instead */
            command_complain("%s: %s run its script %s", lead, when, where);
        }
    } else if (isatty(STDERR_FILENO) || is_rolling || is_declared_by_host(request)) {
        bool may_have_script = !is_rerun && (is_rolling || !job_shows_run(job));
        command_complain("%s: %s run %sits baton run line with the extra option --occurrence %s, %s", lead, when,
                         may_have_script ? "its script, or " : "", result_string(opened, "occurrence"), where);
    }
}

/* Returns whether the trigger has to wait for an obstacle. */
static bool obstacles_warn(const struct request *request, const json_t *job, const struct trigger *trigger)
{
    static const char lead[] = "the trigger waits, because the job is";
    const char *id = request->arguments.list[0];
    json_t *overview = request_peek(request->client, request_path("/status?limit=1&prefix=", id, ""));
    bool waits = field_flag(overview, "restored");
    if (waits) {
        command_complain("the trigger waits for the end of the pause after a restore: see baton status");
    } else if (!trigger->is_forced) {
        waits = status_item_warn_of_pause(&request->output, job, lead, "; a trigger with --force passes it");
    }
    json_decref(overview);
    const json_t *halt = json_object_get(job, "halt");
    const char *host = strchr(id, '@') != nullptr ? strchr(id, '@') + 1 : nullptr;
    bool is_retry = field_flag(job, "host_failed"); /* a retry waits neither for the halt nor for parents */
    /* A halt never blocks the host that has caused it, even in another job of the group. */
    bool passes_halt = trigger->is_for_remaining
                           ? result_has_string(halt, "job", id) && json_object_get(halt, "agent") == nullptr
                           : is_retry || result_has_string(halt, "host", host);
    if (!passes_halt) {
        waits |= status_item_warn_of_halt(job, lead);
    }
    const json_t *hosts = json_object_get(job, "hosts");
    bool has_host = json_array_size(hosts) == 0 && !result_has_string(job, "state", "no_host");
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        has_host |= (field_flag(job, "agentless") || result_has_string(json_array_get(hosts, i), "state", "up") ||
                     field_flag(json_array_get(hosts, i), "rebooting")) &&
                    !field_flag(json_array_get(hosts, i), "drained");
    }
    if (!has_host) {
        command_complain(
            "the trigger waits, because the job's hosts are down, stopped or drained: see baton hosts --prefix %s", id);
    }
    /* A job with `after` waits for other jobs, its parents. For a rerun, their past firings count and not their present
     * state, so there is no warning about them. */
    if (trigger->firing != nullptr) {
        rerun_warn(job, id);
    } else if (!is_retry) {
        waits |= parents_warn(request, job);
    }
    return waits || !has_host;
}

/* Whether the host that caused the halt is running the job again. If that run succeeds, the halt ends. */
static bool halting_host_runs(const json_t *job)
{
    const char *host = result_string(json_object_get(job, "halt"), "host");
    const json_t *holders = json_object_get(job, "holders");
    for (size_t i = 0; i < json_array_size(holders); i++) {
        if (result_has_string(json_array_get(holders, i), "holder", host)) {
            return true;
        }
    }
    return false;
}

/* Handles the error `none_remaining`, with which the service refuses --remaining if every host has succeeded in the
 * newest round, or is still running or waiting in it. If that round is still open, --wait follows it instead of a new
 * one. */
static void none_remaining_report(struct request *request, const struct trigger *trigger)
{
    json_t *job = lookup_peek_job(request, request->arguments.list[0]);
    const json_t *round = json_object_get(job, "round");
    bool is_open = field_number(round, "running") + field_number(round, "waiting") > 0;
    if (is_open) {
        command_complain("nothing was triggered, because the hosts that remain still have their turn: %s",
                         result_string(round, "text"));
        if (field_flag(round, "paused")) {
            command_complain(
                "a host without a window has skipped a firing that came due during a pause: to run it, trigger "
                "the job without --remaining");
        }
    } else {
        command_complain("nothing was triggered, because no host remains: %s",
                         json_is_object(round)
                             ? "all have succeeded in the newest round, or still have their turn in it"
                             : "the newest firing has succeeded or is still open");
    }
    if (is_open && !halting_host_runs(job) && status_item_warn_of_halt(job, "the round is")) {
        request_fail(request, EXIT_REFUSED);
    }
    if (is_open && trigger->waits && request->code == 0) {
        json_t *opened = json_pack("{s:O, s:O, s:O*}", "occurrence", json_object_get(round, "occurrence"), "hosts",
                                   json_object_get(round, "total"), "retried", json_object_get(round, "retried"));
        trigger_follow(request, opened, job);
        json_decref(opened);
    } else {
        request_print(request, json_pack("{s:n, s:i}", "occurrence", "hosts", 0), nullptr);
    }
    json_decref(job);
}

static json_t *trigger_send(struct request *request, const struct trigger *trigger, struct baton_call *call)
{
    struct baton_result result;
    json_t *response = nullptr;
    (void)baton_call(request->client, call, &response, &result);
    if (strcmp(result.code, "none_remaining") == 0) {
        none_remaining_report(request, trigger);
    } else if (request_check(request, &result, response)) {
        return response;
    }
    json_decref(response);
    return nullptr;
}

/* Sends the trigger, and returns the firing that it opened, or that makes it needless. Returns NULL after reporting why
 * there is neither. */
static json_t *firing_open(struct request *request, const struct trigger *trigger)
{
    char key[RANDOM_KEY_BYTES]; /* the idempotency key, so that a repeated request opens no second firing */
    if (!random_key(key)) {
        command_complain(RANDOM_KEY_FAILED);
        request_fail(request, EXIT_UNAVAILABLE);
        return nullptr;
    }
    json_t *body = actor_body(request, trigger->actor, trigger->reason);
    if (body != nullptr && trigger->firing != nullptr) {
        (void)json_object_set_new(body, "rerun_of", trigger_find_original(request, trigger->firing));
    }
    if (trigger->is_forced) {
        (void)json_object_set_new(body, "force", json_true());
    }
    if (trigger->is_for_remaining) {
        (void)json_object_set_new(body, "remaining", json_true());
    }
    if (trigger->seen != OPTION_ABSENT) {
        (void)json_object_set_new(body, "seen_token", json_integer((json_int_t)trigger->seen));
    }
    request->names_job = true;
    char *path = request_path("/schedules/", request->arguments.list[0], "/trigger");
    struct baton_call call = {.method = "POST", .path = path, .body = body, .idempotency_key = key, .may_repeat = true};
    json_t *opened = request->code == 0 ? trigger_send(request, trigger, &call) : nullptr;
    free(path);
    json_decref(body);
    return opened;
}

static void trigger_run(struct request *request, const struct trigger *trigger)
{
    static const struct show_field fields[] = {
        {"occurrence", "occurrence", SHOW_TEXT, false}, {"planned", "planned_at", SHOW_INSTANT, false},
        {"state", "state", SHOW_OUTCOME, false},        {"rerun of", "rerun_of", SHOW_INSTANT, false},
        {"hosts", "hosts", SHOW_NUMBER, false},         {nullptr, nullptr, SHOW_TEXT, false},
    };
    json_t *opened = firing_open(request, trigger);
    if (opened == nullptr) {
        return;
    }
    const char *cover = result_nonempty(result_string(opened, "not_needed"));
    if (cover != nullptr) {
        command_complain("nothing was triggered, because %s %s %s", result_string(opened, "occurrence"),
                         strcmp(cover, "succeeded") == 0 ? "has already" : "is already", cover);
    }
    if (trigger->waits) {
        (void)json_object_del(opened, "state");
    }
    if (!trigger->waits || !request->common.json) {
        request_print(request, json_incref(opened), fields);
        (void)output_flush(&request->output);
    }
    json_t *job = lookup_peek_job(request, request->arguments.list[0]);
    bool is_waiting = cover == nullptr || strcmp(cover, "waiting") == 0;
    bool has_obstacle = is_waiting && job != nullptr && obstacles_warn(request, job, trigger);
    if (is_waiting && field_flag(job, "agentless")) {
        start_advise(request, job, opened, trigger, has_obstacle);
    }
    if (trigger->waits) {
        trigger_follow(request, opened, job);
    }
    json_decref(job);
    json_decref(opened);
}

int fleet_trigger(int argc, char **argv)
{
    struct request request;
    struct trigger trigger = {.seen = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"wait", 'w', nullptr, "follow the run, print its error, and exit with the job's exit code",
         .flag = &trigger.waits},
        {"firing", 0, "INSTANT",
         "rerun this past firing: its planned time, its START in baton history,\na name such as trigger-7, or a day "
         "with one firing, such as tuesday,\n"
         "yesterday or 2027-01-05",
         .text = &trigger.firing},
        {"remaining", 0, nullptr, "run only the hosts that have not succeeded in the newest round",
         .flag = &trigger.is_for_remaining},
        {"seen", 0, "N",
         "do nothing if the job is running, has succeeded since baton status\n"
         "printed this number, or has a newer trigger waiting",
         .number = &trigger.seen},
        {"force", 0, nullptr, "run although the job is paused; halts, drains and slots still apply",
         .flag = &trigger.is_forced},
        {"reason", 'r', "TEXT", "reason to record", .text = &trigger.reason},
        ACTOR_OPTION(&trigger.actor),
        {0},
    };
    const struct usage usage = {
        .name = "trigger",
        .arguments = "JOB",
        .about =
            "Opens an extra firing now, which one of the agents that have the job runs. A rolling job runs on all its\n"
            "hosts, or as JOB@HOST on one. Requires a timetable and the admin role.\n"
            "If a script takes the job's lock with curl, run that script afterwards: it gets the trigger.\n"
            "It gets a rerun only if it sends \"reruns\": true in JSON.\n"
            "If cron starts baton run, run that line afterwards with --occurrence and the trigger's name.\n"
            "To run a job once at a later time, give it the cron expression \"@at 2027-01-08 02:00\".",
        .example =
            "baton trigger nightly --wait\nbaton trigger nightly --firing tuesday --reason \"the disk was replaced\"\n"
            "baton trigger patch --remaining",
        .exits = "1    refused; with --wait also: the firing was missed, or failed without an exit code",
        .options = options};
    if (!request_open(&request, &usage, argc, argv)) {
        return request_close(&request);
    }
    if (trigger.is_for_remaining && trigger.firing != nullptr) {
        command_complain("--remaining continues the newest round, so it cannot be combined with --firing");
        request_fail(&request, EXIT_USAGE);
    } else {
        trigger_run(&request, &trigger);
    }
    return request_close(&request);
}
