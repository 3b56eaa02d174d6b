/* What this node answers by itself, also while it starts or stops: how it is. */
#include "base/check.h"
#include "metrics/health.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"

struct health_facts service_health_facts(const struct service *service, struct replica_status *status)
{
    *status = (struct replica_status){0};
    uint64_t now_ms = loop_mono_ms(service->options.loop);
    if (service->replica != NULL) {
        replica_status(service->replica, status);
    }
    struct health_facts facts = {
        .node = service->options.node,
        .uptime_ms = now_ms - service->opened_ms,
        .certificate_expiry_s = service->http == NULL ? 0 : http_certificate_expiry_s(service->http),
        .wall_s = loop_wall_ms(service->options.loop) / 1000,
        .stopping = service->stopping,
        .tokens_refusal = service->tokens_refusal.text,
        .tls_refusal = service->tls_refusal.text,
        .status = service->replica == NULL ? NULL : status,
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

static void show_health(const struct request *request, struct api_answer *answer)
{
    struct replica_status status;
    const struct health_facts facts = service_health_facts(request->service, &status);
    health_render(&facts, answer);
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
        CHECK(false); /* no other route is answered here */
    }
    request_answer(request, &answer);
}
