/* declare: completes each kind of command with what the parser can't know, such as the normal form of a timetable,
 * and checks the command against the cluster's feature version. */
#include "service/declare.h"

#include <stdio.h>

#include "auth/scoped_jobs.h"
#include "core/model/feature_version.h"
#include "core/model/legacy_text.h"
#include "cron/definition.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

enum { DETAIL_BYTES = CRON_WHY_BYTES + 192 };

struct invalid_field {
    const char *field;
    char detail[DETAIL_BYTES];
};

/* Copies `text` into the request's arena. Callers don't check for failure, because the arena has room for far more than
 * the few short texts of an acquire or a timetable. */
static struct slice request_copy(struct request *request, struct slice text)
{
    return slice_is_present(text) ? arena_copy(&request->arena, text) : text;
}

static bool definition_normalize(struct request *request, struct timetable_definition *definition,
                                 struct invalid_field *problem)
{
    struct service *service = request->service;
    struct cron_definition given = {
        .cron = definition->cron, .every_ms = definition->every_ms, .timezone = definition->timezone};
    struct cron_normal normal;
    struct cron_problem found;
    if (!cron_definition_normalize(service->cron_cache, &given, replica_wall_time(service->replica).ms, &normal,
                                   &found)) {
        problem->field = found.field;
        (void)snprintf(problem->detail, sizeof problem->detail, "The timetable's %s is invalid: %s.%s", found.field,
                       found.why,
                       found.is_unknown_zone ? " If the name is right, install or update tzdata on the servers." : "");
        return false;
    }
    definition->cron = request_copy(request, normal.definition.cron);
    definition->every_ms = normal.definition.every_ms;
    definition->timezone = request_copy(request, normal.definition.timezone);
    definition->window_ms = definition->window_ms != 0 ? definition->window_ms : normal.default_window_ms;
    return true;
}

/* If the command needs a feature version that the cluster lacks, refuses the request and returns false. The replica
 * would refuse the command too, but without naming the member to upgrade. In a batch of acquires, the replica's refusal
 * would also make the remaining items fail. */
static bool check_feature_version(struct request *request)
{
    uint32_t needed = rules_version_needed(&request->parsed.command);
    const char *awaited = replica_rules_wait_for(request->service->replica, needed);
    if (awaited == nullptr) {
        return true;
    }
    struct api_answer answer;
    request_init_answer(request, &answer);
    request_count_unproposed(request, OPERATION_NOT_READY);
    api_render_too_new(needed, awaited, &answer);
    request_answer(request, &answer);
    return false;
}

static bool refuse_definition(struct request *request, const struct invalid_field *problem)
{
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_problem(API_INVALID_FIELD, problem->field, problem->detail, &answer);
    request_answer(request, &answer);
    return false;
}

static bool prepare_put(struct request *request)
{
    struct invalid_field problem;
    struct put_timetable_command *put = &request->parsed.command.put_timetable;
    return definition_normalize(request, &put->declaration.definition, &problem) ||
           refuse_definition(request, &problem);
}

/* Returns false and fills `problem` if the definition is a list of expressions, and a member is too old for lists. */
static bool check_list_support(struct request *request, const struct timetable_definition *definition,
                               struct invalid_field *problem)
{
    const char *awaited = timetable_has_list(definition)
                              ? replica_rules_wait_for(request->service->replica, RULES_VERSION_CRON_LISTS)
                              : nullptr;
    if (awaited != nullptr) {
        problem->field = "cron";
        (void)snprintf(problem->detail, sizeof problem->detail,
                       "A list of cron expressions requires cluster feature version %u: %s.", RULES_VERSION_CRON_LISTS,
                       awaited);
    }
    return awaited == nullptr;
}

/* Normalizes the timetable that an acquire contains. If it is invalid, a form request is refused. A JSON request goes
 * on without the timetable, and its response reports the problem: the host may know a time zone that this node
 * lacks. A list that the cluster can't store yet counts as invalid, so that the job runs during a rolling upgrade. */
static bool prepare_inline(struct request *request)
{
    struct api_inline_timetable *timetable = &request->parsed.timetable;
    struct invalid_field problem;
    struct timetable_definition *definition = &timetable->declaration.definition;
    if (definition_normalize(request, definition, &problem) && check_list_support(request, definition, &problem)) {
        request->parsed.command.acquire.declaration = &timetable->declaration;
        return true;
    }
    if (timetable->must_be_valid) {
        size_t len = strlen(problem.detail);
        (void)snprintf(problem.detail + len, sizeof problem.detail - len, "%s",
                       " Example: cron='0 3 * * *' and timezone=Europe/Berlin");
        return refuse_definition(request, &problem);
    }
    timetable->problem = request_copy(request, slice_of(problem.detail));
    return true;
}

/* If an agent reports that it has rejected a configuration file, chooses the job id prefixes whose clients get to see
 * that. Clients normally see an agent through its jobs, but a file that was never valid has added no jobs. So the
 * prefix that the agent names is used, narrowed to the prefixes of its API token. If the agent names no prefix and has
 * no jobs, all of the token's prefixes are used. A result that covers all ids, or none, is not stored. Returns false if
 * the arena is full. */
static bool bind_rejection_prefixes(struct request *request)
{
    struct agent_report *report = &request->parsed.command.heartbeat.report;
    const struct slice named = request->parsed.rejected_prefix;
    struct job_scope scope;
    job_scope_init(&scope, token_permit(request->token), named);
    bool has_rejected_file =
        slice_is_present(report->rejection) && agent_report_rejection(report).kind == REJECTION_FILE;
    bool is_found_by_jobs = report->jobs.len > 0 && !slice_is_present(named);
    if (!has_rejected_file || is_found_by_jobs || scope.n == 0 || job_scope_is_whole(&scope)) {
        return true;
    }
    return prefixes_join(scope.prefixes, scope.n, &request->arena, &report->rejection_prefixes);
}

static bool prepare_heartbeat(struct request *request)
{
    if (!bind_rejection_prefixes(request)) {
        request_refuse(request, API_FORBIDDEN, "The request is too large. Send a smaller request.");
        return false;
    }
    return true;
}

/* A text that points into the query is copied, because the query becomes invalid while the request is pending. */
static bool prepare_by_kind(struct request *request)
{
    struct command *command = &request->parsed.command;
    switch (command->kind) {
    case COMMAND_HEARTBEAT:
        return prepare_heartbeat(request);
    case COMMAND_PUT_TIMETABLE:
        return prepare_put(request);
    case COMMAND_ACQUIRE:
        return !request->parsed.timetable.is_given || prepare_inline(request);
    case COMMAND_DELETE_TIMETABLE:
        command->delete_timetable.agent = request_copy(request, command->delete_timetable.agent);
        return true;
    case COMMAND_RESUME:
        command->resume.host = request_copy(request, command->resume.host);
        return true;
    default:
        return true;
    }
}

bool request_prepare_command(struct request *request)
{
    struct api_request *parsed = &request->parsed;
    if (!prepare_by_kind(request) || !check_feature_version(request)) {
        return false;
    }
    if (is_admin_call(parsed)) {
        api_complete_origin(parsed, request->token != nullptr ? request->token->permit.name : slice_of(nullptr));
        parsed->command.origin = parsed->origin;
    }
    return true;
}
