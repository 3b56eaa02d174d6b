/* Counts outcomes for the minimums in counts.h. */
#include <string.h>

#include "audit_private.h"

void audit_count_refusal(struct counts *counts, const char *code, bool is_below_floor)
{
    counts->below_floor += is_below_floor;
#define COUNT(name) counts->refused_##name += strcmp(code, #name) == 0
    COUNT(lock_held);
    COUNT(group_full);
    COUNT(cooling_down);
    COUNT(frozen);
    COUNT(lock_lost);
    COUNT(grant_ended);
    COUNT(occurrence_done);
    COUNT(attempts_exhausted);
    COUNT(idempotency_conflict);
    COUNT(ttl_too_short);
    COUNT(ttl_too_long);
    COUNT(invalid_field);
    COUNT(not_found);
    COUNT(unknown_group);
    COUNT(group_in_use);
    COUNT(capacity);
    COUNT(unknown_revision);
#undef COUNT
}

static void count_grant(struct audit *audit, const struct contract_run *run)
{
    struct counts *counts = audit->counts;
    const struct contract_run *holders[CONTRACT_SLOTS];
    counts->grants++;
    counts->grants_again += run->attempt > 1;
    counts->grants_beside += contract_model_holders(audit->model, run->schedule, holders) > 1;
    counts->grants_short += run->ttl_ms < LIMIT_DEFAULT_MARGIN_MS;
    counts->grants_of_group += run->group[0] != '\0';
}

static void count_renewal(struct audit *audit, bool of_batch, const struct contract_run *run)
{
    struct contract_policy_answer policy;
    audit->counts->renewals++;
    audit->counts->renewals_of_batch += of_batch;
    audit->counts->renewals_on_old_terms +=
        contract_model_policy(audit->model, run->schedule, &policy) &&
        (policy.policy.margin_ms != run->margin_ms || policy.policy.max_ttl_ms != run->max_ttl_ms);
}

static void count_policy(struct audit *audit, const struct contract_command *command)
{
    const struct contract_run *holders[CONTRACT_SLOTS];
    size_t n_holders = contract_model_holders(audit->model, command->name, holders);
    audit->counts->policies_put++;
    audit->counts->policies_changed_held += n_holders > 0;
    audit->counts->slots_lowered += n_holders > command->policy.slots;
}

static void count_revocation(struct counts *counts, const struct contract_command *command,
                             const struct contract_answer *answer)
{
    counts->revoked_again += answer->repeated;
    for (size_t i = 0; i < answer->n_revoked; i++) {
        counts->revoked_soft += answer->is_newly_revoked[i] && !command->force;
        counts->revoked_forced += answer->is_newly_revoked[i] && command->force;
        counts->revoked_by_token += answer->is_newly_revoked[i] && command->token != 0;
        counts->revoking_forced += answer->is_newly_freed[i] && !answer->is_newly_revoked[i];
    }
}

static bool is_revoking(const struct audit *audit, const struct contract_renewal *renewal)
{
    const struct contract_run *holders[CONTRACT_SLOTS];
    size_t n_holders = contract_model_holders(audit->model, renewal->schedule, holders);
    for (size_t i = 0; i < n_holders; i++) {
        if (holders[i]->token == renewal->token) {
            return holders[i]->outcome == CONTRACT_REVOKED;
        }
    }
    return false;
}

/* Copies the counters that the model keeps. */
static void count_model(struct audit *audit)
{
    struct contract_counts counts;
    contract_model_count(audit->model, &counts);
    audit->counts->expiries = counts.expired;
    audit->counts->freezes_over = counts.thawed;
    audit->counts->floors_raised = counts.floors_raised;
    audit->counts->strings_forgotten = counts.strings_forgotten;
    audit->counts->late_successes = counts.late_successes;
    audit->counts->unkept_successes = counts.unkept_successes;
    audit->counts->late_outdated = counts.outdated_successes;
    audit->counts->grants_unconfirmed = counts.unconfirmed;
    audit->counts->grants_superseded = counts.superseded;
    audit->counts->futures_forgotten = counts.futures_forgotten;
    audit->counts->outages = counts.outages;
    audit->counts->agents_down = counts.agents_down;
    audit->counts->agents_forgotten = counts.agents_forgotten;
    audit->counts->orphans_replaced = counts.orphans_replaced;
    audit->counts->halts = counts.halts;
    audit->counts->halts_recovered = counts.recoveries;
    audit->counts->members_forgotten = counts.members_forgotten;
}

void audit_count_answer(struct audit *audit, const struct contract_command *command,
                        const struct contract_answer *answer)
{
    struct counts *counts = audit->counts;
    count_model(audit);
    if (strcmp(answer->code, "done") != 0) {
        audit_count_refusal(counts, answer->code, answer->notes.is_below_floor);
        counts->renewals_of_revoking += command->kind == CONTRACT_RENEW && is_revoking(audit, &command->renewals[0]);
        return;
    }
    switch (command->kind) {
    case CONTRACT_ACQUIRE:
        counts->repeats += answer->repeated;
        if (!answer->repeated) {
            count_grant(audit, &answer->grant);
        }
        break;
    case CONTRACT_RENEW:
    case CONTRACT_RENEW_BATCH:
        if (answer->has_grant) {
            count_renewal(audit, command->kind == CONTRACT_RENEW_BATCH, &answer->grant);
        }
        break;
    case CONTRACT_RELEASE:
        counts->releases += !answer->repeated;
        counts->releases_of_revoking += !answer->repeated && answer->run.outcome == CONTRACT_REVOKED;
        break;
    case CONTRACT_REVOKE:
        count_revocation(counts, command, answer);
        break;
    case CONTRACT_PUT_SCHEDULE:
        count_policy(audit, command);
        break;
    case CONTRACT_DELETE_SCHEDULE:
        counts->policies_deleted++;
        break;
    case CONTRACT_PUT_GROUP:
        counts->groups_put++;
        break;
    case CONTRACT_DELETE_GROUP:
        counts->groups_deleted++;
        break;
    case CONTRACT_PUT_FREEZE:
        counts->freezes_put++;
        break;
    case CONTRACT_DELETE_FREEZE:
        counts->freezes_deleted++;
        break;
    case CONTRACT_TRIGGER:
        counts->triggers += !answer->repeated;
        break;
    default:
        break;
    }
}
