#include "service/declare.h"

#include <stdio.h>

#include "core/model/feature_version.h"
#include "cron/definition.h"
#include "service/response.h"
#include "service/service_private.h"

enum { DETAIL_BYTES = CRON_WHY_BYTES + 128 };

struct problem {
    const char *field;
    char detail[DETAIL_BYTES];
};

/* The request's arena has room for far more than the few short texts of an acquire or a timetable. */
static struct slice request_copy(struct request *request, struct slice text)
{
    return slice_is_present(text) ? arena_copy(&request->arena, text) : text;
}

static bool definition_normalize(struct request *request, struct timetable_definition *definition,
                                 struct problem *problem)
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
    /* An older member couldn't parse the marker as the leader. Without it, the job still has a ledger and its attempts. */
    if (timetable_has_marker(definition) &&
        replica_rules_wait_for(service->replica, RULES_VERSION_DST_MARKER) != NULL) {
        *definition = timetable_without_marker(definition);
    }
    return true;
}

static bool prepare_put(struct request *request)
{
    struct problem problem;
    if (definition_normalize(request, &request->parsed.command.put_timetable.declaration.definition, &problem)) {
        return true;
    }
    struct api_answer answer;
    api_answer_init(&answer);
    api_render_problem(API_INVALID_FIELD, problem.field, problem.detail, &answer);
    request_answer(request, &answer);
    return false;
}

/* A bad timetable never stops the job: the host may know a time zone that this node lacks. */
static void prepare_inline(struct request *request)
{
    struct api_inline_timetable *timetable = &request->parsed.timetable;
    struct problem problem;
    if (definition_normalize(request, &timetable->declaration.definition, &problem)) {
        request->parsed.command.acquire.declaration = &timetable->declaration;
    } else {
        timetable->problem = request_copy(request, slice_of(problem.detail));
    }
}

static bool cluster_is_too_old(const struct request *request)
{
    return replica_rules_wait_for(request->service->replica, RULES_VERSION_FIRINGS) != NULL;
}

static void prepare_acquire(struct request *request)
{
    struct api_request *parsed = &request->parsed;
    if (parsed->wants_notes && cluster_is_too_old(request)) {
        parsed->wants_notes = false;
        parsed->command.acquire.is_provisional = false;
        parsed->command.acquire.is_standby = false;
    } else if (parsed->timetable.is_given) {
        prepare_inline(request);
    }
}

static void prepare_release(struct request *request)
{
    struct release_command *release = &request->parsed.command.release;
    if (rules_version_needed(&request->parsed.command) >= RULES_VERSION_FIRINGS && cluster_is_too_old(request)) {
        release->report = (struct run_report){0};
        release->outcome = release->outcome == RUN_ENDED ? RUN_SUCCEEDED : release->outcome;
    }
}

bool request_prepare_declaration(struct request *request)
{
    switch (request->parsed.command.kind) {
    case COMMAND_PUT_TIMETABLE:
        return prepare_put(request);
    case COMMAND_ACQUIRE:
        prepare_acquire(request);
        return true;
    case COMMAND_RELEASE:
        prepare_release(request);
        return true;
    default:
        return true;
    }
}
