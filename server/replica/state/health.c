#include "replica/state/health.h"

#include "base/min_max.h"

#define REPORT_LIFE_NS (NS_PER_MS * 5 * REPLICA_HEALTH_EVERY_MS)

void replica_send_health(struct replica *replica, const struct frame_health *report)
{
    if (!replica_running(replica)) {
        return;
    }
    struct frame frame = {.kind = FRAME_HEALTH, .health = *report};
    frame.health.boot_id = slice_of(replica->options.boot_id);
    for (size_t i = 0; i < replica->members.n; i++) {
        const struct member *member = replica->members.list[i];
        if (member->peer != nullptr && !peer_send(member->peer, &frame)) {
            continue; /* a lost report does no harm, because the next one replaces it */
        }
    }
}

void member_health_store(const struct replica *replica, struct member *member, const struct frame_health *report)
{
    struct member_health *health = &member->health;
    arena_clear(&health->arena);
    struct frame_health_reason *reasons = arena_alloc(&health->arena, report->n_reasons * sizeof *reasons);
    for (size_t i = 0; i < report->n_reasons; i++) {
        reasons[i] = report->reasons[i];
        reasons[i].code = arena_copy(&health->arena, reasons[i].code);
        reasons[i].node = arena_copy(&health->arena, reasons[i].node);
        reasons[i].text = arena_copy(&health->arena, reasons[i].text);
        reasons[i].host = arena_copy(&health->arena, reasons[i].host);
        reasons[i].verb = arena_copy(&health->arena, reasons[i].verb);
        reasons[i].action_job = arena_copy(&health->arena, reasons[i].action_job);
        reasons[i].action_host = arena_copy(&health->arena, reasons[i].action_host);
        reasons[i].action_node = arena_copy(&health->arena, reasons[i].action_node);
    }
    health->report = (struct frame_health){
        .reasons = reasons, .n_reasons = report->n_reasons, .boot_id = arena_copy(&health->arena, report->boot_id)};
    health->expires_ns = replica_now_ns(replica) + REPORT_LIFE_NS;
}

void member_health_forget(struct member *member)
{
    arena_close(&member->health.arena);
    member->health = (struct member_health){0};
}

const struct frame_health *member_health_get(const struct replica *replica, const struct member *member)
{
    return replica_now_ns(replica) < member->health.expires_ns ? &member->health.report : nullptr;
}

bool member_has_stopped_reporting(const struct replica *replica, const struct member *member)
{
    uint64_t patience_ns = MAX(REPORT_LIFE_NS, member_silence_ns(replica));
    return !member->is_self && replica_now_ns(replica) - member->alive_ns >= patience_ns;
}
