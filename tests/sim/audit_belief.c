/* Checks mutual exclusion in real time: tracks until when each client may believe that it holds a lock, and fails if
 * the lock expires or its slot is granted again before then. */
#include <stdlib.h>
#include <string.h>

#include "audit_private.h"

struct grant *audit_find_grant(struct audit *audit, uint64_t token)
{
    for (size_t i = audit->n_grants; i > 0 && audit->grants[i - 1].token >= token; i--) {
        if (audit->grants[i - 1].token == token) {
            return &audit->grants[i - 1];
        }
    }
    return nullptr;
}

/* Until when a client trusts a lease of `ms`: it subtracts 0.1 % for drift, and its own clock is 500 ppm slow. */
static uint64_t believe_until(uint64_t since_ns, uint64_t ms)
{
    return since_ns + ms * (1000000 - 1000) / 999500 * SIM_MS;
}

/* ---- requests ---- */

void audit_believe_asked(struct audit *audit, const struct contract_command *command)
{
    uint64_t now_ns = audit->world->now_ns;
    struct grant *grant = command->kind == CONTRACT_RELEASE ? audit_find_grant(audit, command->token) : nullptr;
    if (grant != nullptr) {
        grant->given_back = true;
    }
    for (int i = 0; i < command->n_renewals; i++) {
        const struct contract_renewal *renewal = &command->renewals[i];
        grant = audit_find_grant(audit, renewal->token);
        if (grant != nullptr) {
            grant->unheard =
                audit_grow(grant->unheard, grant->n_unheard, &grant->unheard_capacity, sizeof *grant->unheard);
            grant->unheard[grant->n_unheard++] = (struct unheard){.asked_ns = now_ns, .from_ns = now_ns};
        }
    }
}

void audit_believe_settled(struct audit *audit, const struct contract_command *command, uint64_t asked_ns)
{
    for (int i = 0; i < command->n_renewals; i++) {
        struct grant *grant = audit_find_grant(audit, command->renewals[i].token);
        for (size_t j = 0; grant != nullptr && j < grant->n_unheard; j++) {
            if (grant->unheard[j].asked_ns == asked_ns) {
                grant->unheard[j] = grant->unheard[--grant->n_unheard];
                break;
            }
        }
    }
}

/* ---- responses ---- */

static void believe(struct audit *audit, uint64_t token, size_t application, uint64_t until_ns)
{
    struct grant *grant = audit_find_grant(audit, token);
    if (grant != nullptr && application >= grant->belief_by) {
        grant->belief_by = application;
        grant->belief_ns = until_ns;
    }
}

/* The renewal sent at `asked_ns` has succeeded. An earlier unanswered renewal now matters only if it is applied
 * after that. */
static void overtake(struct audit *audit, uint64_t token, uint64_t asked_ns)
{
    struct grant *grant = audit_find_grant(audit, token);
    for (size_t i = 0; grant != nullptr && i < grant->n_unheard; i++) {
        struct unheard *unheard = &grant->unheard[i];
        unheard->from_ns = unheard->from_ns > asked_ns ? unheard->from_ns : asked_ns;
    }
}

static void hear_acquired(struct audit *audit, const struct audit_answer *answer, size_t application)
{
    const struct outcome *outcome = answer->outcome;
    if (outcome->code == OUTCOME_DONE && !outcome->grant.is_provisional) { /* a provisional grant starts no job yet */
        uint64_t first_ns = believe_until(answer->times.first_ns, outcome->grant.ttl_ms);
        uint64_t this_ns = believe_until(answer->times.this_ns, outcome->grant.remaining_ms);
        believe(audit, outcome->grant.token, application, first_ns < this_ns ? first_ns : this_ns);
    } else if (outcome->code == OUTCOME_GRANT_ENDED) {
        believe(audit, outcome->run.token, application, 0);
    }
}

void audit_believe_heard(struct audit *audit, const struct audit_answer *answer, size_t application)
{
    const struct contract_command *command = &audit->asks[answer->ask].command;
    if (command->kind == CONTRACT_ACQUIRE) {
        hear_acquired(audit, answer, application);
        return;
    }
    audit_believe_settled(audit, command, answer->times.this_ns);
    for (int i = 0; i < command->n_renewals; i++) {
        const struct outcome *result =
            command->kind == CONTRACT_RENEW_BATCH ? &answer->outcome->results[i] : answer->outcome;
        if (result->code == OUTCOME_DONE) {
            believe(audit, command->renewals[i].token, application,
                    believe_until(answer->times.this_ns, result->grant.remaining_ms));
            overtake(audit, command->renewals[i].token, answer->times.this_ns);
        } else if (result->code == OUTCOME_LOCK_LOST) {
            believe(audit, command->renewals[i].token, application, 0);
        }
    }
}

/* ---- applied commands ---- */

/* A client relies on its last response, as libbaton does, even if it abandoned a renewal before. */
static bool is_believed(const struct audit *audit, const struct grant *grant)
{
    return !grant->given_back && !grant->declared_dead && grant->belief_ns > audit->world->now_ns;
}

static uint32_t slots_of(const struct audit *audit, const char *schedule)
{
    struct contract_policy_answer policy;
    return contract_model_policy(audit->model, schedule, &policy) ? policy.policy.slots : 1;
}

/* Checks a new grant against the clients that may still believe that they hold a slot. Together they must fit into
 * the slots of the schedule and of its group, and no holder may get a second slot of the schedule. */
static void check_exclusive(const struct audit *audit, const struct contract_run *run)
{
    uint32_t of_schedule = 0;
    uint32_t of_group = 0;
    struct contract_group_answer group = {.group = {.slots = UINT32_MAX}};
    if (audit->world->rate_ppm > SIM_RATE_PPM) {
        return; /* with that much drift, exclusion is not promised */
    }
    for (size_t i = 0; i < audit->n_grants; i++) {
        const struct grant *grant = &audit->grants[i];
        bool is_beside = strcmp(grant->schedule, run->schedule) == 0;
        bool is_of_group = run->group[0] != '\0' && strcmp(grant->group, run->group) == 0;
        if ((is_beside || is_of_group) && is_believed(audit, grant)) {
            of_schedule += is_beside;
            of_group += is_of_group;
            if (is_beside && strcmp(grant->holder, run->body.holder) == 0) {
                sim_fail(audit->world, "%s gets another slot of %s and may believe that it has %" PRIu64, grant->holder,
                         run->schedule, grant->token);
            }
        }
    }
    uint32_t slots = slots_of(audit, run->schedule);
    if (run->group[0] != '\0') {
        (void)contract_model_group(audit->model, run->group, &group);
    }
    if (of_schedule >= slots || of_group >= group.group.slots) {
        sim_fail(audit->world,
                 "%s is granted while %" PRIu32 " may believe that they have a slot, of %" PRIu32 ", and %" PRIu32
                 " one of its group, of %" PRIu32,
                 run->schedule, of_schedule, slots, of_group, group.group.slots);
    }
}

/* Checks that fewer than `parallel` hosts may still believe that they hold a turn of the job. */
static void check_parallel(const struct audit *audit, const struct contract_run *run)
{
    uint32_t parallel = contract_model_in_force(audit->model, run->schedule).parallel;
    uint32_t n_running = 0;
    for (size_t i = 0; i < audit->n_grants && parallel != CONTRACT_PARALLEL_ALL; i++) {
        n_running +=
            is_believed(audit, &audit->grants[i]) && audit_is_same_job(audit->grants[i].schedule, run->schedule);
    }
    if (n_running >= parallel && audit->world->rate_ppm <= SIM_RATE_PPM) {
        sim_fail(audit->world, "%s is granted while %" PRIu32 " hosts may be running its job", run->schedule,
                 n_running);
    }
}

static void add_grant(struct audit *audit, const struct ask *ask, const struct contract_run *run)
{
    if (audit->n_grants > 0 && run->token <= audit->grants[audit->n_grants - 1].token) {
        sim_fail(audit->world, "token %" PRIu64 " isn't above all that were granted before", run->token);
    }
    check_exclusive(audit, run);
    check_parallel(audit, run);
    audit->grants = audit_grow(audit->grants, audit->n_grants, &audit->grants_capacity, sizeof *audit->grants);
    struct grant *grant = &audit->grants[audit->n_grants++];
    *grant = (struct grant){
        .token = run->token,
        .ttl_ms = run->deadline_ms - run->granted_ms,
        .deadline_ms = run->deadline_ms,
        .set_ns = ask->first_ns,
    };
    memcpy(grant->schedule, run->schedule, sizeof grant->schedule);
    memcpy(grant->group, run->group, sizeof grant->group);
    memcpy(grant->holder, run->body.holder, sizeof grant->holder);
}

/* Returns the earliest time at which the renewal being applied can have been sent. It is one of the unanswered ones. */
static uint64_t renewed_since(const struct grant *grant, const struct ask *ask)
{
    uint64_t since_ns = grant->n_unheard == 0 ? ask->first_ns : UINT64_MAX;
    for (size_t i = 0; i < grant->n_unheard; i++) {
        since_ns = grant->unheard[i].from_ns < since_ns ? grant->unheard[i].from_ns : since_ns;
    }
    return since_ns;
}

void audit_believe_applied(struct audit *audit, const struct ask *ask, const struct contract_answer *answer)
{
    struct grant *grant = answer->has_grant ? audit_find_grant(audit, answer->grant.token) : nullptr;
    bool is_renewal = answer->has_grant && ask->command.kind != CONTRACT_ACQUIRE;
    if (is_renewal && answer->grant.deadline_ms == grant->deadline_ms && answer->grant.ttl_ms == grant->ttl_ms) {
        audit->counts->renewals_keeping_deadline++;
    } else if (is_renewal) {
        grant->deadline_ms = answer->grant.deadline_ms;
        grant->ttl_ms = answer->grant.ttl_ms;
        grant->set_ns = renewed_since(grant, ask);
    } else if (answer->has_grant && !answer->repeated) {
        add_grant(audit, ask, &answer->grant);
    }
    for (size_t i = 0; i < answer->n_revoked; i++) {
        grant = audit_find_grant(audit, answer->revoked[i]->token);
        grant->declared_dead = grant->declared_dead || answer->is_newly_freed[i];
    }
}

/* Checks that the lock lasted its whole TTL in real time, allowing for 500 ppm of drift and 2 ms of rounding. */
void audit_believe_expired(struct audit *audit, uint64_t token)
{
    const struct grant *grant = audit_find_grant(audit, token);
    uint64_t least_ns = grant->ttl_ms * (1000000 - 500);
    if (audit->world->rate_ppm <= SIM_RATE_PPM && audit->world->now_ns + 2 * SIM_MS < grant->set_ns + least_ns) {
        sim_fail(audit->world, "token %" PRIu64 " expired early in real time", token);
    }
    if (audit->world->rate_ppm <= SIM_RATE_PPM && audit->world->now_ns + 2 * SIM_MS < grant->belief_ns &&
        is_believed(audit, grant)) {
        sim_fail(audit->world, "token %" PRIu64 " expired while its holder relies on it", token);
    }
}
