/* baton acquire: acquires a lock for a shell script. Standard output gets only the fencing token, or with --json the
 * lock.
 *
 * An occurrence names one planned execution of the job, usually by its time, so that the service does not grant that
 * execution again once it has succeeded. */
#include <stdio.h>
#include <stdlib.h>

#include "cli/api/request.h"
#include "cli/cmd/command.h"
#include "lib/acquire.h"
#include "lib/random.h"
#include "run/occurrence/occurrence.h"

struct wanted {
    uint64_t ttl_ms;
    uint64_t estimate_ms;
    uint64_t wait_ms;
    const char *occurrence;
    const char *metadata;
    const char *key;
};

/* Builds the body of the acquire request. Returns NULL after printing an error. */
static json_t *body_of(struct request *request, const struct wanted *wanted)
{
    char instant[CLOCK_TEXT_BYTES];
    const char *occurrence = occurrence_expand(wanted->occurrence, instant);
    occurrence = occurrence != nullptr ? occurrence : wanted->occurrence; /* the service refuses an unknown keyword */
    /* The service takes a holder whose grant is not provisional for a script, which may outlive its lock. The field is
     * sent all the same, because the response then has the notes that `warn` prints. */
    json_t *body = json_pack("{s:s, s:s*, s:b}", "holder", baton_holder(request->client), "occurrence", occurrence,
                             "provisional", false);
    if (body == nullptr) {
        command_complain("--holder and --occurrence are printable ASCII without blanks");
        return nullptr;
    }
    request_set_number(body, "ttl_ms", wanted->ttl_ms);
    request_set_number(body, "estimated_duration_ms", wanted->estimate_ms);
    request_set_number(body, "wait_ms", wanted->wait_ms);
    if (wanted->metadata != nullptr) {
        json_error_t error;
        json_t *metadata = json_loads(wanted->metadata, JSON_REJECT_DUPLICATES, &error);
        if (!json_is_object(metadata)) {
            command_complain("--metadata requires a JSON object such as {\"pid\": 4711}%s%s",
                             metadata == nullptr ? ": " : "", metadata == nullptr ? error.text : "");
            json_decref(metadata);
            json_decref(body);
            return nullptr;
        }
        json_object_set_new(body, "metadata", metadata);
    }
    return body;
}

/* Releases a lock whose token could not be passed to the calling script. Otherwise the lock would stay held until it
 * expires, with no job running. */
static void give_back(struct request *request, const char *schedule, const char *token)
{
    char *path =
        request_query(request_query(request_path("/locks/", schedule, ""), "token", token), "outcome", "abandoned");
    (void)baton_call(request->client, &(struct baton_call){.method = "DELETE", .path = path, .may_repeat = true},
                     nullptr, nullptr);
    free(path);
}

/* Renews the new lock, so that its TTL counts from now. After --wait, a retry or a repeat with --key, the lock may have
 * been granted a while ago. */
static json_t *renew(struct request *request, const char *schedule, json_t *lock)
{
    json_t *body = json_pack("{s:O}", "token", json_object_get(lock, "token"));
    json_t *renewed = request_fetch(request, "POST", request_path("/locks/", schedule, "/renew"), body);
    json_decref(body);
    return renewed;
}

static void print_warning(void *context, const char *code, const char *line)
{
    (void)context;
    (void)code;
    command_complain("warning: %s", line);
}

static void warn(struct request *request, const struct baton_request *asked, struct acquire_reply *reply)
{
    char warning[OCCURRENCE_WARNING_BYTES];
    acquire_read_facts(reply);
    acquire_each_warning(asked, reply, print_warning, nullptr);
    uint64_t age_ms = occurrence_own_run_age_ms(reply->response, baton_holder(request->client));
    if (occurrence_is_too_coarse(asked->occurrence, age_ms, warning)) {
        command_complain("warning: schedule %s: %s", asked->schedule, warning);
    }
}

/* Sends the acquire request and prints any warnings. Returns the grant, which the caller releases with `json_decref`,
 * or NULL after printing an error. */
static json_t *ask(struct request *request, const struct baton_request *asked, json_t *body)
{
    struct acquire_reply reply = {0};
    char *path = request_path("/locks/", asked->schedule, "");
    struct baton_call call = {.path = path, .idempotency_key = asked->idempotency_key, .wait_ms = asked->wait_ms};
    (void)acquire_send(request->client, body, &call, &reply.response, &reply.result);
    free(path);
    warn(request, asked, &reply);
    if (request_check(request, &reply.result, reply.response)) {
        return reply.response;
    }
    json_decref(reply.response);
    return nullptr;
}

static void acquire(struct request *request, const char *schedule, const struct wanted *wanted, json_t *body)
{
    /* The random idempotency key. All retries use it, so that a retry recovers a grant whose response was lost. */
    char drawn[RANDOM_KEY_BYTES];
    if (wanted->key == nullptr && !random_key(drawn)) {
        command_complain(RANDOM_KEY_FAILED);
        request_fail(request, EXIT_UNAVAILABLE);
        return;
    }
    bool waits = wanted->wait_ms != OPTION_ABSENT && wanted->wait_ms > 0;
    const struct baton_request asked = {.schedule = schedule,
                                        .occurrence = wanted->occurrence,
                                        .wait_ms = waits ? wanted->wait_ms : 0,
                                        .idempotency_key = wanted->key != nullptr ? wanted->key : drawn};
    json_t *lock = ask(request, &asked, body);
    const json_t *number = json_object_get(lock, "token");
    if (lock != nullptr && (!json_is_integer(number) || json_integer_value(number) <= 0)) {
        command_complain("the response has no token: check --endpoint");
        request_fail(request, EXIT_UNAVAILABLE);
    }
    if (request->code != 0) {
        json_decref(lock);
        return;
    }
    char token[24];
    (void)snprintf(token, sizeof token, "%" JSON_INTEGER_FORMAT, json_integer_value(number));
    json_t *renewed = renew(request, schedule, lock);
    json_decref(lock);
    lock = renewed;
    if (lock != nullptr && request->common.json) {
        output_json(&request->output, lock);
    } else if (lock != nullptr) {
        (void)fprintf(request->output.file, "%s\n", token);
    }
    bool is_told = output_flush(&request->output) && lock != nullptr;
    /* Release the lock if the script did not get its token. With --key, the lock is kept instead, because the script
     * can get it by repeating the command. */
    if (!is_told && wanted->key == nullptr) {
        give_back(request, schedule, token);
    }
    json_decref(lock);
}

int command_acquire(int argc, char **argv)
{
    struct request request;
    struct wanted wanted = {.ttl_ms = OPTION_ABSENT, .estimate_ms = OPTION_ABSENT, .wait_ms = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"ttl", 0, "DUR", "how long the lock lasts unless it is renewed", .duration_ms = &wanted.ttl_ms},
        {"estimate", 0, "DUR", "expected run time; the TTL must be longer", .duration_ms = &wanted.estimate_ms},
        {"occurrence", 0, "TEXT",
         "which firing this is; one that succeeded isn't granted again:\nits planned instant; @minute, @hour or @day "
         "in UTC; or\n"
         "@firing, by the service's timetable",
         .text = &wanted.occurrence},
        {"wait", 0, "DUR", "maximum time to wait for the lock", .duration_ms = &wanted.wait_ms},
        {"metadata", 0, "JSON", "a JSON object that is shown with the lock", .text = &wanted.metadata},
        {"key", 0, "TEXT", "an idempotency key: a retry with it returns the same lock", .text = &wanted.key},
        {0},
    };
    const struct usage usage = {
        .name = "acquire",
        .arguments = "JOB",
        .about = "Acquires the lock of JOB and prints its fencing token, for renew, release and fence-check.\n"
                 "The job is not stopped when the lock expires: use baton run for that.",
        .example = "token=$(baton acquire nightly --ttl 10m) || exit\n"
                   "/usr/local/bin/nightly-job\n"
                   "baton release nightly \"$token\" --exit-code $?",
        .options = options,
    };
    if (request_open(&request, &usage, argc, argv)) {
        json_t *body = body_of(&request, &wanted);
        if (body == nullptr) {
            request_fail(&request, EXIT_USAGE);
        } else {
            acquire(&request, request.arguments.list[0], &wanted, body);
        }
        json_decref(body);
    }
    return request_close(&request);
}
