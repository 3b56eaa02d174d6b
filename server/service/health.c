/* health: collects this node's health, and reports it to the other members. This file also dispatches the routes that
 * work without the replica, even while the node starts or stops: the health checks, GET /metrics and GET /cluster. */
#include "base/check.h"
#include "problems/members.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

struct health_facts service_health_facts(const struct service *service, struct replica_status *status)
{
    *status = (struct replica_status){0};
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    if (service->replica != nullptr) {
        replica_status(service->replica, status);
    }
    struct health_facts facts = {
        .node = service->options.node,
        .uptime_ms = now_ms - service->opened_ms,
        .certificate_expiry_s = service->http == nullptr ? 0 : http_certificate_expiry_s(service->http),
        .wall_s = loop_wall_ms(service->options.loop) / 1000,
        .stopping = service->stopping,
        .tokens_refusal = service->tokens_refusal.text,
        .tls_refusal = service->tls_refusal.text,
        .status = service->replica == nullptr ? nullptr : status,
    };
    memcpy(facts.certificates, service->certificates, sizeof facts.certificates);
    if (service->stall_ns > 0 && now_ms - service->stall_seen_ms <= HEALTH_STALL_KEEP_MS) {
        facts.stall_ms = service->stall_ns / 1000000u;
        facts.stall_ago_ms = now_ms - service->stall_seen_ms;
    }
    return facts;
}

int64_t service_certificate_lapse_s(const struct service *service, int64_t wall_ms)
{
    int64_t wall_s = wall_ms / 1000;
    for (unsigned role = 0; role < CERTIFICATE_ROLES; role++) {
        if (service->certificates[role].until_s > 0 && service->certificates[role].until_s < wall_s) {
            return service->certificates[role].until_s;
        }
    }
    return service->lapse.from_s < wall_s && wall_s <= service->lapse.until_s ? service->lapse.from_s : 0;
}

void service_announce_health(struct service *service)
{
    loop_timer_start(service->options.loop, service->health_timer, 0);
}

void service_health_timer_fired(void *arg)
{
    struct service *service = arg;
    if (service->replica == nullptr) {
        return;
    }
    struct replica_status status;
    const struct health_facts facts = service_health_facts(service, &status);
    struct own_health own;
    own_health_collect(&facts, FOR_OTHER_NODES, &own);
    replica_send_health(service->replica, &own.report);
    service->n_announced_problems = problem_list_size(&own.problems);
    problem_list_close(&own.problems);
    loop_timer_start(service->options.loop, service->health_timer, REPLICA_HEALTH_EVERY_MS);
}

/* Renders the response to a health check. Its status is 200 if this node can serve requests, and 503 otherwise. */
static void health_render(const struct health_facts *facts, const struct problem_list *list, bool can_serve,
                          struct api_answer *answer)
{
    static const struct replica_status closed = {.role = REPLICA_STARTING};
    const struct replica_status *status = facts->status == nullptr ? &closed : facts->status;
    bool serving = can_serve && status->ready;
    struct api_reason shown[LIMIT_HEALTH_REASONS];
    struct api_reason notes[LIMIT_HEALTH_REASONS];
    size_t n_shown = 0;
    size_t n_notes = 0;
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *problem = problem_list_at(list, i);
        const struct api_reason reason = {problem->code, buffer_slice(&problem->text), problem_name(problem)};
        if (problem->is_note) {
            notes[n_notes++] = reason;
        } else {
            shown[n_shown++] = reason;
        }
    }
    const char *members[LIMIT_MEMBERS];
    CHECK(status->n_members <= LIMIT_MEMBERS);
    for (size_t i = 0; i < status->n_members; i++) {
        members[i] = status->members[i].name;
    }
    struct api_health health = {
        .serving = serving,
        .status = !serving      ? "unavailable"
                  : n_shown > 0 ? "degraded"
                                : "ok",
        .node = facts->node,
        .role = replica_role_name(status->role),
        .leader = status->leader,
        .term = status->term,
        .commit_index = status->commit_index,
        .applied_index = status->applied_index,
        .members = members,
        .n_members = status->n_members,
        .version = BATON_VERSION,
        .uptime_ms = facts->uptime_ms,
        .certificate_expiry_s = facts->certificate_expiry_s,
        .reasons = shown,
        .n_reasons = n_shown,
        .notes = notes,
        .n_notes = n_notes,
    };
    api_render_health(&health, answer);
}

static void show_health(const struct request *request, struct api_answer *answer)
{
    struct replica_status status;
    const struct health_facts facts = service_health_facts(request->service, &status);
    struct problem_list list = {0};
    bool can_serve = node_check_health(&facts, &list);
    health_render(&facts, &list, can_serve, answer);
    if (problem_list_size(&list) != request->service->n_announced_problems) {
        /* The number of problems has changed since the last health report. Send a new report at once, because this
         * client may next ask another node for GET /status. */
        service_announce_health(request->service);
    }
    problem_list_close(&list);
}

void request_answer_locally(struct request *request)
{
    struct api_answer answer;
    if (request->parsed.route == API_METRICS) {
        request_scrape(request);
        return;
    }
    if (request->parsed.route == API_CLUSTER) {
        request_show_cluster(request);
        return;
    }
    api_answer_init(&answer);
    switch (request->parsed.route) {
    case API_HEALTH:
    case API_HEALTH_READY:
        show_health(request, &answer);
        break;
    case API_HEALTH_LIVE:
        api_render_live(&answer);
        break;
    default:
        CHECK(false); /* request_dispatch sends no other route here */
    }
    request_answer(request, &answer);
}
