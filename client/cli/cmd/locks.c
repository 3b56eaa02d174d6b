/* baton renew, release and revoke: the commands that act on a held lock. */
#include <stdlib.h>

#include "base/format/phrase.h"
#include "cli/api/actor.h"
#include "cli/api/rolling.h"
#include "cli/cmd/command.h"
#include "cli/fleet/lookup.h"
#include "lib/result.h"

static const char lost_code[] = "76   the lock is no longer held with this token: stop the job";

/* Parses a fencing token as `baton acquire` prints it. If `text` is not one, prints an error and returns 0. */
static json_int_t token_of(const char *text, const char *command)
{
    uint64_t token = 0;
    if (text[0] == '0' || !options_parse_number(text, &token)) {
        command_complain(
            "\"%.100s\" is not a fencing token: pass the number that baton acquire printed (see baton %s --help)", text,
            command);
    }
    return (json_int_t)token;
}

/* ---- renew ---- */

int command_renew(int argc, char **argv)
{
    struct request request;
    uint64_t ttl_ms = OPTION_ABSENT;
    const struct option_entry options[] = {
        {"ttl", 0, "DUR", "new TTL, counted from now (default: the current TTL)", .duration_ms = &ttl_ms},
        {0},
    };
    const struct usage usage = {.name = "renew",
                                .arguments = "JOB TOKEN",
                                .about = "Extends a lock. Prints nothing on success.",
                                .example = "baton renew nightly \"$token\" --ttl 10m || exit",
                                .exits = lost_code,
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        json_int_t token = token_of(request.arguments.list[1], usage.name);
        if (token == 0) {
            request_fail(&request, EXIT_USAGE);
        } else {
            json_t *body = json_pack("{s:I}", "token", token);
            request_set_number(body, "ttl_ms", ttl_ms);
            char *path = request_path("/locks/", request.arguments.list[0], "/renew");
            baton_call_trust_endpoints(request.client);
            request_record(&request, "POST", path, body, nullptr);
            json_decref(body);
        }
    }
    return request_close(&request);
}

/* ---- release ---- */

struct release {
    const char *schedule;
    const char *token;
    const char *outcome;
    const char *message;
    uint64_t exit_code;
};

static char *release_path(const struct release *release)
{
    char *path = request_query(request_path("/locks/", release->schedule, ""), "token", release->token);
    path = request_query(request_query(path, "outcome", release->outcome), "message", release->message);
    return request_query_number(path, "exit_code", release->exit_code);
}

int command_release(int argc, char **argv)
{
    struct request request;
    struct release release = {.exit_code = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"outcome", 0, "WORD",
         "succeeded, failed, abandoned (never started) or ended (it ran, result\n"
         "unknown); default: by --exit-code, or else ended",
         .text = &release.outcome},
        {"exit-code", 0, "N", "the job's exit code; without --outcome, 0 is succeeded, others failed",
         .number = &release.exit_code},
        {"message", 0, "TEXT", "shown with the run and its firing; at most 1 KiB", .text = &release.message},
        {0},
    };
    const struct usage usage = {.name = "release",
                                .arguments = "JOB TOKEN",
                                .about = "Releases a lock and reports the job's outcome. Prints nothing on success.",
                                .example = "/usr/local/bin/nightly-job\n"
                                           "baton release nightly \"$token\" --exit-code $?",
                                .exits = lost_code,
                                .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        release.schedule = request.arguments.list[0];
        release.token = request.arguments.list[1];
        if (token_of(release.token, usage.name) == 0) {
            request_fail(&request, EXIT_USAGE);
        } else {
            baton_call_trust_endpoints(request.client);
            request_record(&request, "DELETE", release_path(&release), nullptr, nullptr);
        }
    }
    return request_close(&request);
}

/* ---- revoke ---- */

static const struct show_field revoked_fields[] = {
    {"TOKEN", "token", SHOW_NUMBER, false},      {"HOLDER", "holder", SHOW_TEXT, false},
    {"OUTCOME", "outcome", SHOW_OUTCOME, false}, {"STARTED", "acquired_at", SHOW_INSTANT, false},
    {"TOOK", "duration_ms", SHOW_TIME, false},   {"OCCURRENCE", "occurrence", SHOW_TEXT, true},
    {nullptr, nullptr, SHOW_TEXT, false},
};

/* Whether the revoked `run` may be attempted again. Only a run with an occurrence may. The occurrence names the run's
 * firing, the time at which the job was due. If the service has a record of that firing, any state but "failed" means
 * yes. Without a record, the number of this attempt is compared with the "max_attempts" of the job's policy. */
static bool is_retried(const struct request *request, const char *id, const json_t *run)
{
    const char *occurrence = result_nonempty(result_string(run, "occurrence"));
    if (occurrence == nullptr) {
        return false;
    }
    json_t *policy = request_peek(request->client, request_path("/schedules/", id, ""));
    bool has_attempts = field_number(policy, "max_attempts") > field_number(run, "attempt");
    json_t *ledger = request_peek(request->client, request_path("/schedules/", id, "/firings"));
    const json_t *firings = json_object_get(ledger, "firings");
    for (size_t i = 0; i < json_array_size(firings); i++) {
        if (result_has_string(json_array_get(firings, i), "occurrence", occurrence)) {
            has_attempts = !result_has_string(json_array_get(firings, i), "state", "failed");
        }
    }
    json_decref(ledger);
    json_decref(policy);
    return has_attempts;
}

static void successor_warn(const struct request *request, const char *id, const json_t *run)
{
    static const struct part expiry[] = {{" (within ", "remaining_ms", SHOW_TIME, ")"},
                                         {nullptr, nullptr, SHOW_TEXT, nullptr}};
    json_t *lock = request_peek(request->client, request_path("/locks/", id, ""));
    char within[64];
    phrase(&request->output, expiry, result_find_holder(lock, (uint64_t)field_number(run, "token")), within,
           sizeof within);
    if (is_retried(request, id, run)) {
        command_complain("the firing has attempts left, so this or another host will start it again once the lock is "
                         "free%s: baton stop %s prevents that",
                         within, id);
    } else if (result_string(run, "occurrence")[0] == 0 && field_number(lock, "waiting") > 0) {
        command_complain("another host is waiting, and will start once the lock is free%s", within);
    }
    json_decref(lock);
}

static void revoked_print(struct request *request, json_t *response)
{
    const char *id = request->arguments.list[0];
    const json_t *run = json_array_get(json_object_get(response, "revoked"), 0);
    listing_print_response(request, json_incref(response), "revoked", &(struct list_layout){.fields = revoked_fields});
    if (run != nullptr) {
        successor_warn(request, id, run);
    } else if (response != nullptr && !request->common.json) {
        char names[SUGGESTION_BYTES];
        (void)suggest_if_unknown(request->client, &collection_jobs, id, names);
        json_t *job = lookup_peek_job(request, id);
        command_complain("the lock was not held: nothing was revoked%s",
                         rolling_is_job(job) && field_flag(job, "running")
                             ? "; a rolling job takes JOB@HOST, or baton stop"
                             : names);
        json_decref(job);
    }
    json_decref(response);
}

struct revocation {
    const char *actor;
    const char *reason;
    bool force;
};

static void revoke(struct request *request, const char *schedule, json_int_t token, const struct revocation *revocation)
{
    json_t *body = actor_body(request, revocation->actor, revocation->reason);
    if (body == nullptr) {
        return;
    }
    json_object_set_new(body, "force", json_boolean(revocation->force));
    if (token != 0) {
        json_object_set_new(body, "token", json_integer(token));
    }
    char *path = request_path("/locks/", schedule, "/revoke");
    /* The request may be retried only if it has a token. Without one, a retry could revoke the lock of the next
     * holder. */
    revoked_print(request,
                  request_call(request, &(struct baton_call){
                                            .method = "POST", .path = path, .body = body, .may_repeat = token != 0}));
    free(path);
    json_decref(body);
}

int command_revoke(int argc, char **argv)
{
    struct request request;
    struct revocation revocation = {0};
    const struct option_entry options[] = {
        REASON_OPTION(&revocation.reason),
        ACTOR_OPTION(&revocation.actor),
        {"force", 0, nullptr, "free the lock immediately; only if the job is certainly dead",
         .flag = &revocation.force},
        {0},
    };
    const struct usage usage = {
        .name = "revoke",
        .arguments = "JOB [TOKEN]",
        .about = "Revokes the lock with TOKEN, or all locks of the job if TOKEN is omitted.\n"
                 "A revoked lock can't be renewed, and becomes free when it is released or expires.\n"
                 "An agent or baton run ends its command. A script keeps running until you end it on its host.\n"
                 "Another host retries the firing if it has attempts left; baton stop prevents that.",
        .example = "baton revoke nightly --reason \"the database is being moved\"",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        json_int_t token = request.arguments.count > 1 ? token_of(request.arguments.list[1], usage.name) : 0;
        if ((request.arguments.count > 1 && token == 0) || !reason_check(revocation.reason, usage.name)) {
            request_fail(&request, EXIT_USAGE);
        } else {
            revoke(&request, request.arguments.list[0], token, &revocation);
        }
    }
    return request_close(&request);
}
