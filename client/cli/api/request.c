#include "cli/api/request.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/format/explain.h"
#include "cli/api/actor.h"
#include "cli/api/suggest.h"
#include "lib/result.h"
#include "shared/system/errors.h"

bool request_parse(struct request *request, const struct usage *usage, int argc, char **argv)
{
    struct usage with_common = *usage;
    with_common.common = &request->common;
    *request = (struct request){.records_actor = usage->records_actor};
    const struct option_entry origin[] = {
        {"reason", 'r', "TEXT", "shown by baton history", .text = &request->reason},
        ACTOR_OPTION(&request->actor),
        {0},
    };
    with_common.more_options = usage->records_actor ? origin : usage->more_options;
    int code = options_parse(&with_common, argc, argv, &request->arguments);
    if (code != OPTIONS_GO_ON) {
        request->code = code;
        return false;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    output_init(&request->output, stdout);
    return true;
}

bool request_connect(struct request *request)
{
    int code = common_open(&request->common, &request->client);
    request_fail(request, code == OPTIONS_GO_ON ? EXIT_DONE : code);
    if (code == OPTIONS_GO_ON && request->records_actor) {
        actor_send_with_calls(request);
    }
    return code == OPTIONS_GO_ON;
}

bool request_open(struct request *request, const struct usage *usage, int argc, char **argv)
{
    return request_parse(request, usage, argc, argv) && request_connect(request);
}

void request_report_error(struct request *request, const struct baton_result *result, const json_t *problem)
{
    char text[4096];
    if (request_is_not_found(result) && request->what != nullptr) {
        (void)snprintf(text, sizeof text, "there is no %s %s%s", request->what, request->arguments.list[0],
                       request->hint != nullptr ? request->hint : "");
    } else if (strcmp(result->code, "firing_open") == 0) {
        (void)snprintf(text, sizeof text, "this firing, or a rerun of it, is still open: wait, or use baton stop %s",
                       request->arguments.list[0]);
    } else {
        explain(result, problem, text, sizeof text);
    }
    char names[SUGGESTION_BYTES] = "";
    bool lacks_timetable = strcmp(result->code, "no_timetable") == 0;
    bool is_unknown = request->names_job && (request_is_not_found(result) || lacks_timetable) &&
                      suggest_if_unknown(request->client, &collection_jobs, request->arguments.list[0], names);
    if (names[0] != 0 && request->what == nullptr) {
        (void)snprintf(text, sizeof text, "there is no timetable for schedule %s", request->arguments.list[0]);
    } else if (is_unknown && lacks_timetable) {
        (void)snprintf(text, sizeof text,
                       "there is no job %s, and no timetable of that name: baton status lists the jobs",
                       request->arguments.list[0]);
    }
    command_complain("%s%s", text, names);
    request_fail(request, common_exit(result));
}

void request_fail(struct request *request, int code)
{
    request->code = request->code != 0 ? request->code : code;
}

int request_close(struct request *request)
{
    baton_close(request->client);
    free(request->headers[0]);
    free(request->headers[1]);
    if (request->output.file != nullptr && !output_finish(&request->output)) {
        request_fail(request, EXIT_OUTPUT);
    }
    return request->code;
}

static void request_report_failure(struct request *request, const struct baton_result *result, const json_t *answer)
{
    if (result->status == BATON_OK) {
        command_complain("the endpoint isn't baton: check --endpoint");
        request_fail(request, EXIT_UNAVAILABLE);
        return;
    }
    request_report_error(request, result, answer);
    if (request->common.json && !request->has_begun && answer != nullptr) {
        output_json(&request->output, answer);
    }
}

bool request_check(struct request *request, const struct baton_result *result, const json_t *answer)
{
    if (result->status == BATON_OK && json_is_object(answer)) {
        return true;
    }
    if (request->original == nullptr) {
        request_report_failure(request, result, answer);
        return false;
    }
    request_fail(request, EXIT_UNAVAILABLE); /* only stops the copy; the original has the exit code */
    if (!atomic_exchange(request->has_any_copy_failed, true)) {
        request_report_failure(request->original, result, answer);
    }
    return false;
}

static json_t *call_checked(struct request *request, struct baton_call *call, bool may_be_missing)
{
    struct baton_result result;
    json_t *answer = nullptr;
    (void)baton_call(request->client, call, &answer, &result);
    if ((may_be_missing && request_is_not_found(&result)) || !request_check(request, &result, answer)) {
        json_decref(answer);
        return nullptr;
    }
    return answer;
}

json_t *request_call(struct request *request, struct baton_call *call)
{
    return call_checked(request, call, false);
}

json_t *request_find(struct request *request, struct baton_call *call)
{
    return call_checked(request, call, true);
}

/* ---- requests for a single object ---- */

void request_set_number(json_t *body, const char *key, uint64_t value)
{
    if (value != OPTION_ABSENT) {
        json_object_set_new(body, key, json_integer((json_int_t)value));
    }
}

void request_print(struct request *request, json_t *answer, const struct show_field *fields)
{
    if (answer != nullptr && request->common.json) {
        output_json(&request->output, answer);
    } else if (answer != nullptr && fields != nullptr) {
        show_record(&request->output, fields, answer);
    }
    json_decref(answer);
}

json_t *request_fetch(struct request *request, const char *method, char *path, const json_t *body)
{
    json_t *answer =
        request_call(request, &(struct baton_call){.method = method, .path = path, .body = body, .may_repeat = true});
    free(path);
    return answer;
}

json_t *request_try(struct request *request, const char *method, char *path)
{
    struct baton_call call = {.method = method, .path = path, .may_repeat = true};
    json_t *response = request->code == 0 ? request_find(request, &call) : nullptr;
    free(path);
    return response;
}

json_t *request_peek(struct baton *client, char *path)
{
    struct baton_call call = {.method = "GET", .path = path, .timeout_ms = REQUEST_PEEK_MS, .may_repeat = true};
    struct baton_result result;
    json_t *response = nullptr;
    if (baton_call(client, &call, &response, &result) != BATON_OK) {
        json_decref(response);
        response = nullptr;
    }
    free(path);
    return response;
}

void request_record(struct request *request, const char *method, char *path, const json_t *body,
                    const struct show_field *fields)
{
    request_print(request, request_fetch(request, method, path, body), fields);
}

int request_by_name(int argc, char **argv, const struct named *named)
{
    struct request request;
    const struct usage usage = {.name = named->name,
                                .arguments = named->argument,
                                .about = named->about,
                                .example = named->example,
                                .records_actor = strcmp(named->method, "GET") != 0};
    if (request_open(&request, &usage, argc, argv)) {
        request.what = named->what;
        request.names_job = named->names_job;
        request_record(&request, named->method, request_path(named->path, request.arguments.list[0], ""), nullptr,
                       named->fields);
        if (named->follow_up != nullptr) {
            named->follow_up(&request);
        }
    }
    return request_close(&request);
}
