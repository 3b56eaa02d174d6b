/* Liveness checks under an undisturbed leader: locks and freezes end soon after their deadlines, and a waiter gets
 * its response soon after the model would give one. */
#include <string.h>

#include "audit_private.h"

#define SETTLED_NS   (2 * SIM_S)  /* time after the last fault for all nodes to find the leader */
#define ROOM_NS      (10 * SIM_S) /* time after the last fault for all nodes to notice free disk space */
/* How late an expiry may be. The leader proposes an entry at the deadline, but a slow write can take 1.2 s, and two
 * entries may be ahead of it. */
#define LATE_MS      3000u
/* A waiter that can proceed must get its response within this time or this many entries. Two entries may be ahead of
 * it, and each of three network hops can take 200 ms. */
#define WAKE_NS      (650 * SIM_MS)
#define WAKE_ENTRIES 6u

void audit_watch(struct audit *audit, bool is_undisturbed)
{
    uint64_t now_ns = audit->world->now_ns;
    if (!contract_model_time(audit->model).wall_is_agreed) {
        audit->disagreed_ns = now_ns;
    }
    if (!is_undisturbed || audit->lives_ns == 0) {
        audit->lives_ns = is_undisturbed ? now_ns : 0;
        return;
    }
    uint64_t since_ns = audit->lives_ns + SETTLED_NS;
    if (now_ns < since_ns) {
        return;
    }
    if (now_ns >= audit->lives_ns + ROOM_NS) {
        audit->capacity_allowed = false;
    }
    audit_watch_hosts(audit, since_ns);
    struct contract_counts counts;
    contract_model_count(audit->model, &counts);
    /* Compute a lower bound of cluster time: the last entry's time, plus the time since then on a slow clock. */
    since_ns = audit->moved_ns > since_ns ? audit->moved_ns : since_ns;
    uint64_t now_ms = counts.now_ms + (now_ns - since_ns) / 1000 * 999 / SIM_MS;
    if (counts.next_end_ms != UINT64_MAX && now_ms > counts.next_end_ms + LATE_MS) {
        sim_fail(audit->world, "something should have ended %" PRIu64 " ms ago, and a leader lives",
                 now_ms - counts.next_end_ms);
    }
}

/* Returns the token of the newest grant of the same job or group, or 0. */
static uint64_t newest_grant_beside(const struct audit *audit, const char *schedule)
{
    char group[CONTRACT_TEXT];
    contract_model_group_of(audit->model, schedule, group);
    for (size_t i = audit->n_grants; i > 0; i--) {
        const struct grant *grant = &audit->grants[i - 1];
        if (audit_is_same_job(grant->schedule, schedule) || (group[0] != '\0' && strcmp(grant->group, group) == 0)) {
            return grant->token;
        }
    }
    return 0;
}

void audit_waiting(struct audit *audit, uint64_t number, uint64_t arrived_ns, struct audit_patience *patience)
{
    const struct ask *ask = &audit->asks[number];
    uint64_t now_ns = audit->world->now_ns;
    struct contract_answer answer;
    struct contract_command waiting = ask->command;
    waiting.wait_age = now_ns < arrived_ns + LIMIT_TURN_HOLD_MS * SIM_MS ? CONTRACT_WAIT_BRIEF : CONTRACT_WAIT_LONG;
    const char *code = contract_model_probe(audit->model, &waiting, &answer);
    /* The probe has the facts of the request's own timetable. If its host is outdated, or the service is to name the
     * firing, only the leader has the others. The model then can't tell whether a participant awaits its turn. */
    bool lacks_facts = strcmp(code, "not_ready") == 0;
    bool is_child = waiting.constraints.after[0] != '\0'; /* children queue apart, and are not checked */
    bool may_await_turn =
        lacks_facts && waiting.has_constraints && !is_child && waiting.wait_age == CONTRACT_WAIT_BRIEF;
    if (may_await_turn || (answer.notes.blocked_by != nullptr && strcmp(answer.notes.blocked_by, "order") == 0)) {
        audit->turn_kept_ns = now_ns; /* those behind it in the queue wait too */
    }
    uint64_t token = newest_grant_beside(audit, ask->command.name);
    /* A request from before the cluster settled may have been lost with an old leader, so it is not checked. */
    bool is_settled = audit->lives_ns != 0 && arrived_ns >= audit->lives_ns + SETTLED_NS;
    bool is_named = ask->command.body.wants_firing || is_child ||
                    strcmp(ask->command.name, jobs[JOBS - 1].name) == 0; /* the leader resolves these */
    bool is_drained = answer.has_freeze && answer.freeze.is_drain;       /* refused only at the head of the queue */
    if (!is_settled || is_named || lacks_facts || is_drained || audit_may_be_waited_out(code)) {
        patience->since_ns = 0;
    } else if (patience->since_ns <= audit->turn_kept_ns || patience->token != token) { /* another client came first */
        *patience = (struct audit_patience){.since_ns = now_ns, .index = audit->index, .token = token};
    } else if (now_ns > patience->since_ns + LATE_MS * SIM_MS ||
               (now_ns > patience->since_ns + WAKE_NS && audit->index > patience->index + WAKE_ENTRIES)) {
        sim_fail(audit->world, "since %" PRIu64 " ms this could be answered with %s, and still waits: %s",
                 (uint64_t)((now_ns - patience->since_ns) / SIM_MS), code, audit_tell(audit, ask));
    }
}
