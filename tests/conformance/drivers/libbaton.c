/* The conformance driver for libbaton. See ../README.md. */
#include <jansson.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "baton.h"

static atomic_bool is_cancelled;

static json_t *receive(void)
{
    return json_loadf(stdin, JSON_DISABLE_EOF_CHECK, NULL);
}

static void emit(json_t *event)
{
    char *line = json_dumps(event, JSON_COMPACT);
    (void)printf("%s\n", line);
    (void)fflush(stdout);
    free(line);
    json_decref(event);
}

static const char *text(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static uint64_t number(const json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

static void on_log(void *context, enum baton_level level, const char *line)
{
    static const char *const levels[] = {"debug", "info", "warning", "error"};
    (void)context;
    emit(json_pack("{ss ss ss}", "event", "log", "level", levels[level], "line", line));
}

static void on_event(void *context, struct baton_lock *lock, enum baton_event event, const struct baton_result *result)
{
    (void)context, (void)lock, (void)result;
    if (event != BATON_RENEWED && !atomic_exchange(&is_cancelled, true)) {
        emit(json_pack("{ss}", "event", "cancelled"));
    }
}

static const char *classify(const struct baton_result *result)
{
    if (result->http_status == 401 || result->http_status == 403) {
        return "denied";
    }
    if (result->status == BATON_UNAVAILABLE) {
        return result->endpoint_error[0] != 0 ? "endpoint" : "unavailable";
    }
    return result->http_status == 409 ? "skipped" : "invalid";
}

static void run(struct baton_lock *lock)
{
    if (baton_keep(lock, on_event, NULL) != BATON_OK) {
        abort();
    }
    emit(json_pack("{ss sI ss?}", "event", "started", "token", (json_int_t)baton_lock_token(lock), "occurrence",
                   baton_lock_occurrence(lock)));
    json_t *command = receive();
    const char *message = text(command, "message");
    const bool has_failed = is_cancelled || message != NULL;
    const struct baton_ending ending = {.outcome = has_failed ? BATON_FAILED : BATON_SUCCEEDED, .message = message};
    const char *result = has_failed ? "failed" : "ran";
    (void)baton_report(lock, &ending, NULL);
    emit(json_pack("{ss ss ss?}", "event", "result", "result", is_cancelled ? "lost" : result, "message", message));
    json_decref(command);
}

static enum baton_status acquire(struct baton *client, const json_t *call, struct baton_lock **lock,
                                 struct baton_result *result)
{
    char schedule[BATON_NAME_MAX + 1];
    const struct baton_timetable timetable = {
        .cron = text(call, "cron"), .timezone = text(call, "timezone"), .max_attempts = number(call, "attempts")};
    struct baton_request request = {.schedule = schedule,
                                    .ttl_ms = number(call, "ttl_ms"),
                                    .wait_ms = number(call, "wait_ms"),
                                    .occurrence = text(call, "occurrence")};
    if (timetable.cron != NULL) {
        request.timetable = &timetable;
        request.occurrence = request.occurrence != NULL ? request.occurrence : BATON_FIRING;
    }
    const json_t *each = json_object_get(call, "each_host");
    const struct baton_constraints constraints = {.parallel = text(each, "parallel") != NULL ? BATON_PARALLEL_ALL
                                                                                             : number(each, "parallel"),
                                                  .pause_ms = number(each, "pause_ms"),
                                                  .on_error = text(each, "on_error"),
                                                  .group = text(each, "group")};
    request.flags = each != NULL ? BATON_EACH_HOST : 0;
    request.constraints = json_object_size(each) > 0 ? &constraints : NULL;
    enum baton_status status = baton_escape_name(text(call, "name"), schedule, result);
    return status == BATON_OK ? baton_acquire(client, &request, lock, result) : status;
}

struct batch_job {
    struct baton *client; /* A client belongs to one thread, so each job has its own. */
    char schedule[BATON_NAME_MAX + 1];
    pthread_t thread;
    bool has_run;
};

static void *batch_job_run(void *argument)
{
    struct batch_job *job = argument;
    const struct baton_request request = {.schedule = job->schedule, .ttl_ms = 60000};
    struct baton_lock *lock = NULL;
    job->has_run = baton_acquire(job->client, &request, &lock, NULL) == BATON_OK &&
                   baton_report(lock, &(struct baton_ending){.outcome = BATON_SUCCEEDED}, NULL) == BATON_OK;
    return NULL;
}

static void run_batch(const struct baton_options *options, const char *name, size_t count)
{
    struct batch_job *jobs = calloc(count, sizeof *jobs);
    if (jobs == NULL) {
        abort();
    }
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(jobs[i].schedule, sizeof jobs[i].schedule, "%s.%zu", name, i);
        if (baton_open(options, &jobs[i].client, NULL) != BATON_OK) {
            abort();
        }
        if (pthread_create(&jobs[i].thread, NULL, batch_job_run, &jobs[i]) != 0) {
            abort();
        }
    }
    int ran = 0;
    for (size_t i = 0; i < count; i++) {
        (void)pthread_join(jobs[i].thread, NULL);
        ran += jobs[i].has_run;
        baton_close(jobs[i].client);
    }
    free(jobs);
    emit(json_pack("{ss si}", "event", "batch", "ran", ran));
    json_decref(receive());
}

int main(void)
{
    json_t *call = receive();
    const struct baton_options options = {.endpoints = text(call, "endpoints"),
                                          .holder = text(call, "holder"),
                                          .token_file = text(call, "token_file"),
                                          .ca_file = text(call, "ca_file"),
                                          .timeout_ms = number(call, "timeout_ms"),
                                          .log = on_log};
    struct baton *client = NULL;
    struct baton_lock *lock = NULL;
    struct baton_result result;
    const bool is_open = baton_open(&options, &client, &result) == BATON_OK;
    if (is_open && number(call, "batch") > 0) {
        run_batch(&options, text(call, "name"), number(call, "batch"));
    }
    if (is_open && acquire(client, call, &lock, &result) == BATON_OK) {
        run(lock);
    } else {
        emit(json_pack("{ss ss ss ss ss ss ss}", "event", "result", "result", classify(&result), "code", result.code,
                       "holder", result.holder, "message", result.text, "endpoint_error", result.endpoint_error,
                       "blocked_by", result.blocked_by));
    }
    baton_close(client);
    json_decref(call);
    return 0;
}
