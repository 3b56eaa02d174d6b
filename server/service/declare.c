/* declare: prepares each kind of command for the cluster's feature version, and normalizes timetables.
 *
 * During a rolling upgrade, some nodes can't apply the newest fields. Some fields are then dropped, so that jobs keep
 * running. Others are rejected as unknown, as an older node would, so that the client can retry without them. A command
 * that still needs a newer version, for example because of its constraints, is refused. */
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
    /* A cron expression can begin with a marker for its daylight saving (DST) rule. An older member couldn't parse that
     * if it became the leader, so the marker is dropped while there is such a member. The job's firings are then still
     * recorded, and can still be retried. */
    if (timetable_has_marker(definition) &&
        replica_rules_wait_for(service->replica, RULES_VERSION_DST_MARKER) != NULL) {
        *definition = timetable_without_marker(definition);
    }
    return true;
}

static bool cluster_lacks_fleet(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_FLEET) != NULL;
}

static bool cluster_lacks_reports(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_REPORTS) != NULL;
}

static void prepare_info(const struct request *request, struct declaration *declaration)
{
    if (declaration->has_expected_every && cluster_lacks_reports(request)) {
        declaration->info.expected_every_ms = 0;
        declaration->info.first_request_within_ms = 0;
        declaration->info.last_request_within_ms = 0;
        declaration->has_expected_every = false;
    }
    if (declaration_informs(declaration) && cluster_lacks_fleet(request)) {
        declaration->info = (struct job_info){0};
        declaration->has_estimate = false;
    }
}

/* A request with empty constraints clears the stored ones. A cluster below RULES_VERSION_FLEET stores none, so there
 * such a request is treated as if it had no constraints. */
static void prepare_constraints(const struct request *request, const struct constraints *constraints, bool *are_given)
{
    if (*are_given && constraints_are_empty(constraints) && cluster_lacks_fleet(request)) {
        *are_given = false;
    }
}

/* If the command needs RULES_VERSION_ROLLING or a later feature version, and the cluster lacks that version, refuses
 * the request and returns false. The replica would refuse the command too, but in a batch of acquires that would make
 * the remaining items fail. */
static bool check_feature_version(struct request *request)
{
    uint32_t needed = rules_version_needed(&request->parsed.command);
    const char *awaited =
        needed < RULES_VERSION_ROLLING ? NULL : replica_rules_wait_for(request->service->replica, needed);
    if (awaited == NULL) {
        return true;
    }
    const struct command *command = &request->parsed.command;
    struct api_answer answer;
    request_init_answer(request, &answer);
    if (needed < RULES_VERSION_ROUNDS && command->kind == COMMAND_ACQUIRE && command->acquire.may_overlap) {
        /* Respond as an older node would, so that the client retries without the field. */
        api_render_problem(API_UNKNOWN_FIELD, "overlap", "Upgrade all nodes to use overlap, or leave it out.", &answer);
    } else if (command->kind == COMMAND_ACQUIRE && command->acquire.skips_overlap) {
        api_render_problem(API_UNKNOWN_FIELD, "skip_overlap", "Upgrade all nodes to use skip_overlap, or leave it out.",
                           &answer);
    } else {
        request_count_unproposed(request, OPERATION_NOT_READY);
        api_render_too_new(needed, awaited, &answer);
    }
    request_answer(request, &answer);
    return false;
}

/* Prepares the deletion of a timetable. The agent's name points into the query, which becomes invalid while the request
 * is pending, so the name is copied. It is dropped if the cluster is too old for it. */
static void prepare_withdrawal(struct request *request)
{
    struct slice *agent = &request->parsed.command.delete_timetable.agent;
    *agent = cluster_lacks_fleet(request) ? slice_of(NULL) : request_copy(request, *agent);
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
    prepare_constraints(request, &put->constraints, &put->has_constraints);
    prepare_info(request, &put->declaration);
    return definition_normalize(request, &put->declaration.definition, &problem) ||
           refuse_definition(request, &problem);
}

/* Normalizes the timetable that an acquire contains. If it is invalid, a form request is refused. A JSON request goes
 * on without the timetable, and its response reports the problem: the host may know a time zone that this node
 * lacks. */
static bool prepare_inline(struct request *request)
{
    struct api_inline_timetable *timetable = &request->parsed.timetable;
    struct invalid_field problem;
    prepare_info(request, &timetable->declaration);
    if (definition_normalize(request, &timetable->declaration.definition, &problem)) {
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

static bool cluster_is_too_old(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_FIRINGS) != NULL;
}

static bool cluster_lacks_causes(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_CAUSES) != NULL;
}

static bool cluster_lacks_start_window(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_START_WINDOW) != NULL;
}

static bool prepare_acquire(struct request *request)
{
    struct api_request *parsed = &request->parsed;
    prepare_constraints(request, &parsed->command.acquire.constraints, &parsed->command.acquire.has_constraints);
    if (parsed->command.acquire.has_stage_failed && cluster_lacks_causes(request)) {
        parsed->command.acquire.has_stage_failed = false;
    }
    if (parsed->command.acquire.start_within_ms != 0 && cluster_lacks_start_window(request)) {
        parsed->command.acquire.start_within_ms = 0;
    }
    if (parsed->wants_notes && timetable_repeats(&parsed->timetable.declaration.definition) &&
        !parsed->timetable.calendar && cluster_is_too_old(request)) {
        parsed->wants_notes = false;
        parsed->command.acquire.is_provisional = false;
        parsed->command.acquire.is_standby = false;
        return true;
    }
    return !parsed->timetable.is_given || prepare_inline(request);
}

static void prepare_release(struct request *request)
{
    struct release_command *release = &request->parsed.command.release;
    if ((firing_reason_is_voluntary(release->report.failure) || release->report.failure == FIRING_REASON_UNVERIFIED) &&
        replica_rules_wait_for(request->service->replica, rules_version_needed(&request->parsed.command)) != NULL) {
        if (release->report.failure == FIRING_REASON_RETURNED) {
            /* Drop the message too: with a message but no reason, the run would count as a failed start. */
            release->report = (struct run_report){0};
        }
        release->report.failure = FIRING_REASON_NONE;
    }
    if (rules_version_needed(&request->parsed.command) >= RULES_VERSION_FIRINGS && cluster_is_too_old(request)) {
        release->report = (struct run_report){0};
        release->outcome = release->outcome == RUN_ENDED ? RUN_SUCCEEDED : release->outcome;
    }
}

/* Refuses `field` as unknown, as an older node would, so that the client retries without it. Always returns false. */
static bool refuse_as_unknown(struct request *request, const char *field, const char *detail)
{
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_problem(API_UNKNOWN_FIELD, field, detail, &answer);
    request_answer(request, &answer);
    return false;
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

static bool prepare_rejection(struct request *request)
{
    if (replica_rules_wait_for(request->service->replica, RULES_VERSION_REJECTION_PREFIXES) != NULL) {
        return !slice_is_present(request->parsed.rejected_prefix) ||
               refuse_as_unknown(request, "rejected_prefix",
                                 "Upgrade all nodes to use rejected_prefix, or leave it out.");
    }
    if (!bind_rejection_prefixes(request)) {
        request_refuse(request, API_FORBIDDEN, "The request is too large. Send a smaller request.");
        return false;
    }
    return true;
}

static bool prepare_heartbeat(struct request *request)
{
    if (cluster_lacks_start_window(request)) {
        request->parsed.command.heartbeat.report.clock_error_ms = 0;
    }
    if (agent_report_has_host_facts(&request->parsed.command.heartbeat.report) &&
        replica_rules_wait_for(request->service->replica, RULES_VERSION_HOST_FACTS) != NULL) {
        return refuse_as_unknown(request, "boot_id",
                                 "Upgrade all nodes to use boot_id and warnings, or leave them out.");
    }
    uint32_t needed = rules_version_needed(&request->parsed.command);
    if (needed >= RULES_VERSION_REPORTS && cluster_lacks_reports(request)) {
        return refuse_as_unknown(
            request, "instance",
            "Upgrade all nodes to use instance, displaced, definitions and rejected, or leave them out.");
    }
    if (needed >= RULES_VERSION_CAUSES && cluster_lacks_causes(request)) {
        return refuse_as_unknown(request, "rejected_kind", "Upgrade all nodes to use rejected_kind, or leave it out.");
    }
    return prepare_rejection(request);
}

static bool prepare_freeze(struct request *request)
{
    if (command_pause_start_s(&request->parsed.command) != 0 &&
        replica_rules_wait_for(request->service->replica, RULES_VERSION_PLANNED_PAUSES) != NULL) {
        return refuse_as_unknown(request, "starts_at", "Upgrade all nodes to plan a pause. Nothing was changed.");
    }
    return true;
}

static bool prepare_renewal(struct request *request)
{
    if (request->parsed.command.renew.reboot.sequence != 0 &&
        replica_rules_wait_for(request->service->replica, RULES_VERSION_REBOOT_WAIT) != NULL) {
        return refuse_as_unknown(request, "sequence",
                                 "Upgrade all nodes to use sequence, reboot_ttl_ms and inhibitor, or leave them out.");
    }
    return true;
}

bool request_prepare_declaration(struct request *request)
{
    switch (request->parsed.command.kind) {
    case COMMAND_HEARTBEAT:
        return prepare_heartbeat(request);
    case COMMAND_PUT_TIMETABLE:
        return prepare_put(request) && check_feature_version(request);
    case COMMAND_DELETE_TIMETABLE:
        prepare_withdrawal(request);
        return true;
    case COMMAND_ACQUIRE:
        return prepare_acquire(request) && check_feature_version(request);
    case COMMAND_RENEW:
        return prepare_renewal(request) && check_feature_version(request);
    case COMMAND_TRIGGER:
        return check_feature_version(request);
    case COMMAND_RESUME: /* `host` points into the query, which becomes invalid while the request is pending */
        request->parsed.command.resume.host = request_copy(request, request->parsed.command.resume.host);
        return !slice_is_present(request->parsed.command.resume.host) || check_feature_version(request);
    case COMMAND_PUT_FREEZE:
    case COMMAND_DELETE_FREEZE:
        return prepare_freeze(request);
    case COMMAND_RELEASE:
        prepare_release(request);
        return true;
    default:
        return true;
    }
}

bool request_prepare_origin(struct request *request)
{
    struct api_request *parsed = &request->parsed;
    struct replica *replica = request->service->replica;
    if (!is_admin_call(parsed)) {
        return true;
    }
    api_complete_origin(parsed, request->token != NULL ? request->token->permit.name : slice_of(NULL));
    bool is_ack = parsed->route == API_ACK_PUT || parsed->route == API_ACK_DELETE;
    const char *awaited = replica_rules_wait_for(replica, RULES_VERSION_ACTIONS);
    if (is_ack && awaited != NULL) {
        char detail[LIMIT_NAME_BYTES + 512];
        (void)snprintf(detail, sizeof detail, "Acknowledgements require cluster feature version %u: %s.",
                       RULES_VERSION_ACTIONS, awaited);
        request_refuse(request, API_NOT_FOUND, detail);
        return false;
    }
    parsed->command.origin = parsed->origin;
    return true;
}
