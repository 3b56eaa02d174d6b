/* Checks for --rolling runs: the guarantees of contract_promise.h, the facts that the leader adds to a participant's
 * acquire, and the waits that it ends without an entry. */
#include <string.h>

#include "audit_private.h"

void audit_watch_promise(struct audit *audit)
{
    audit->promise = contract_promise_open(audit->model);
}

bool audit_is_same_job(const char *a, const char *b)
{
    size_t len = strcspn(a, "@");
    return len == strcspn(b, "@") && strncmp(a, b, len) == 0;
}

void audit_follow_rolling(struct audit *audit, const struct contract_command *command, const struct outcome *outcome)
{
    if (audit->promise == nullptr) {
        return;
    }
    const char *complaint = contract_promise_hear(audit->promise, command, outcome);
    if (complaint[0] != '\0') {
        sim_fail(audit->world, "at index %" PRIu64 ", %s", audit->hearing.index, complaint);
    }
    struct counts *counts = audit->counts;
    bool is_grant = command->kind == CONTRACT_ACQUIRE && outcome->has_grant && !outcome->repeated;
    counts->turns += is_grant && command->has_constraints;
    counts->turns_of_plain_job += is_grant && strcmp(command->name, "roll") == 0;
    counts->turns_after_parent += is_grant && command->constraints.after[0] != '\0';
    counts->halts_resumed += command->kind == CONTRACT_RESUME ? outcome->n_affected : 0;
    counts->firings_stopped += command->kind == CONTRACT_STOP ? outcome->n_affected : 0;
    counts->blocked_by_parallel += outcome->code == OUTCOME_JOB_FULL;
    counts->blocked_by_pause += outcome->code == OUTCOME_TURN_PAUSE;
    counts->blocked_by_halt += outcome->code == OUTCOME_HALTED;
    counts->blocked_by_host_down += outcome->code == OUTCOME_HOST_DOWN;
    counts->blocked_by_stage += outcome->code == OUTCOME_EARLIER_STAGE;
    counts->blocked_by_stage_report += outcome->code == OUTCOME_STAGE_REPORT_DUE;
    counts->blocked_by_order += outcome->code == OUTCOME_OUT_OF_ORDER;
    counts->blocked_by_reboot +=
        outcome->code == OUTCOME_PARTICIPANT_REBOOTING || outcome->code == OUTCOME_HOST_REBOOTING;
    counts->reboots += command->kind == CONTRACT_RENEW && outcome->has_grant && outcome->grant.phase == PHASE_REBOOTING;
}

/* Converts the parent facts for the model. The model cannot compute the hash, so the outcome tells whether the facts
 * were current. The instant is computed here, so that a wrong one from the leader shows. */
struct contract_parent_facts audit_parent_facts(const struct parent_facts *facts, const struct outcome *outcome)
{
    return (struct contract_parent_facts){.is_current = facts->hash != 0 && outcome->code != OUTCOME_NOT_READY,
                                          .at_s = facts->at_s,
                                          .instants_s = {facts->at_s / ROUND_S * ROUND_S}};
}

bool audit_window_may_be_over(const struct audit *audit, const struct contract_command *acquire)
{
    struct contract_instant round = contract_instant_read(acquire->body.occurrence);
    return acquire->constraints.job[0] != '\0' && round.is_valid &&
           (!audit->clocks_are_sound ||
            true_wall_ms(audit->world) + AUDIT_CLOCK_ERROR_MS >= round.s * 1000 + ROUND_WINDOW_MS);
}
