/* Carries requests from clients to a member's replica and responses back, and reports both to the audit. */
#include <stdlib.h>

#include "cluster.h"
#include "core/model/released_outcome.h"

/* A request without a response after this long fails the run. It covers two election timeouts, the commit timeout
 * and any repeats. */
#define FORGOTTEN_NS (20 * SIM_S)
#define WAITED_NS    (300 * SIM_MS)

static void request_link(struct request *request)
{
    struct member *member = request->member;
    request->next = member->requests;
    if (member->requests != nullptr) {
        member->requests->previous = request;
    }
    member->requests = request;
}

static void request_free(struct request *request)
{
    if (request->previous != nullptr) {
        request->previous->next = request->next;
    } else {
        request->member->requests = request->next;
    }
    if (request->next != nullptr) {
        request->next->previous = request->previous;
    }
    if (request->client != nullptr) {
        request->client->request = nullptr;
    }
    sending_drop(request->sending);
    free(request);
}

/* Whether the status guarantees that the request had no effect, and will have none. */
static bool not_proposed(enum operation_status status)
{
    return status == OPERATION_NO_LEADER || status == OPERATION_NOT_READY || status == OPERATION_OVERLOADED ||
           status == OPERATION_CANCELLED;
}

static bool may_be_waited_out(enum outcome_code code)
{
    return code == OUTCOME_LOCK_HELD || code == OUTCOME_COOLING_DOWN || code == OUTCOME_GROUP_FULL;
}

/* Counts how a wait ended, and checks that it didn't end early. A grant that took WAITED_NS or longer counts as
 * waited for. */
static void count_wait(const struct request *request)
{
    struct cluster *cluster = request->member->cluster;
    struct counts *counts = &cluster->counts;
    bool applied = request->status == OPERATION_APPLIED;
    if (request->sending == nullptr || request->sending->wait_ms == 0 || !request->submitted) {
        return;
    }
    counts->waits++;
    counts->cancels += request->cancelled_ns != 0;
    counts->cancels_taken += request->status == OPERATION_CANCELLED;
    counts->cancels_crossed += request->cancelled_ns != 0 && applied;
    bool was_awaited = applied && request->outcome.code == OUTCOME_DONE && !request->outcome.repeated &&
                       request->answered_ns - request->submitted_ns >= WAITED_NS;
    counts->waits_granted += was_awaited;
    counts->turns_awaited += was_awaited && request->sending->command.has_constraints;
    counts->waits_ended += applied && may_be_waited_out(released_code(request->outcome.code));
    counts->waits_answered += applied && request->outcome.code != OUTCOME_DONE &&
                              !may_be_waited_out(released_code(request->outcome.code)) &&
                              request->answered_ns - request->submitted_ns >= WAITED_NS;
    counts->waits_given_up += request->status == OPERATION_NO_LEADER;
    counts->waits_unknown += request->status == OPERATION_UNKNOWN;
    if (request->status == OPERATION_CANCELLED && request->cancelled_ns == 0) {
        sim_fail(&cluster->world, "%s cancelled a request that nobody took back", request->member->node->name);
    }
    uint64_t wait_ns = request->sending->wait_ms * SIM_MS;
    if (applied && may_be_waited_out(released_code(request->outcome.code)) && request->cancelled_ns == 0 &&
        !request->outcome.notes.is_surplus_standby &&
        !audit_window_may_be_over(cluster->audit, &request->sending->command) &&
        request->answered_ns + 2 * SIM_MS <
            request->submitted_ns + wait_ns - wait_ns / 1000000 * 2 * (unsigned)cluster->world.rate_ppm) {
        sim_fail(&cluster->world, "%s answered %s before the wait was over", request->member->node->name,
                 outcome_code_name(request->outcome.code));
    }
}

static void tell_audit(const struct request *request)
{
    struct audit *audit = request->member->cluster->audit;
    if (request->sending == nullptr) {
        return;
    }
    if (request->status == OPERATION_APPLIED) {
        const struct audit_answer answer = {.ask = request->ask,
                                            .times = request->times,
                                            .heard = request->client != nullptr || request->script_waits,
                                            .outcome = &request->outcome,
                                            .fingerprint = request->fingerprint};
        audit_answered(audit, &answer);
    } else if (not_proposed(request->status)) {
        audit_not_proposed(audit, request->ask, request->times.this_ns);
    }
}

/* Delivers the response to the audit and the client, and frees the request. */
static void request_finish(void *arg)
{
    struct request *request = arg;
    struct cluster *cluster = request->member->cluster;
    struct client *client = request->client;
    cluster->counts.not_proposed += not_proposed(request->status);
    cluster->counts.unknowns += request->status == OPERATION_UNKNOWN;
    cluster->counts.applied_late += request->is_delayed && request->status == OPERATION_APPLIED;
    count_wait(request);
    tell_audit(request);
    if (request->status == OPERATION_APPLIED && request->sending != nullptr) {
        workload_learn(cluster, request->sending, &request->outcome);
    }
    request->client = nullptr;
    if (client != nullptr) {
        client->request = nullptr;
        client->answered(client, request->status, &request->outcome);
    }
    request_free(request);
}

/* Copies the outcome, and clears its pointers to the replica's memory. Clients need only the numbers. */
static void copy_outcome(struct request *request, const struct outcome *outcome)
{
    request->outcome = *outcome;
    request->fingerprint = audit_fingerprint(request->member->cluster->audit, outcome);
    for (size_t i = 0; i < outcome->n_results; i++) {
        request->results[i] = outcome->results[i];
    }
    request->outcome.results = request->results;
    request->outcome.holders = nullptr;
    request->outcome.runs = nullptr;
    request->outcome.timetable = nullptr;
    request->outcome.firing = nullptr;
    request->outcome.notes.conflicts = nullptr;
}

static void request_answer(struct request *request, enum operation_status status, const struct outcome *outcome)
{
    struct cluster *cluster = request->member->cluster;
    if (request->member->node->doomed) {
        return; /* the member died before responding; requests_drop cleans up */
    }
    request->answered = true;
    request->answered_ns = cluster->world.now_ns;
    request->status = status;
    if (outcome != nullptr && status == OPERATION_APPLIED) {
        copy_outcome(request, outcome);
    }
    (void)sim_schedule(&cluster->world, nullptr, rng_below(&cluster->rng, 500 * SIM_US), SIM_SCENARIO, request_finish,
                       request);
}

static void operation_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    const struct request *request = operation->data;
    sim_trace(&request->member->cluster->world, 0x0d0e + (uint64_t)status);
    if (status == OPERATION_APPLIED && request->probe != nullptr) {
        *request->probe = true;
    }
    if (request->sending->is_script) {
        script_decided(request, status, outcome);
    }
    request_answer(operation->data, status, outcome);
}

static void read_done(struct replica_read *read, enum operation_status status)
{
    struct request *request = read->data;
    struct member *member = request->member;
    if (status == OPERATION_APPLIED && !member->node->doomed) {
        audit_read(member->cluster->audit, member->node->name, request->floor, replica_table(member->replica));
        if (request->probe != nullptr) {
            *request->probe = true;
        }
    }
    request_answer(request, status, nullptr);
}

static void request_arrives(void *arg)
{
    struct request *request = arg;
    struct member *member = request->member;
    request->submitted = true;
    request->submitted_ns = member->cluster->world.now_ns;
    bool is_dropped = request->is_delayed && member->cluster->quiet; /* the final checks need a state at rest */
    if (member->state != MEMBER_UP || member->replica == nullptr || is_dropped) {
        request_answer(request, OPERATION_NO_LEADER, nullptr); /* the member no longer accepts requests */
    } else if (request->sending == nullptr) {
        request->read.done = read_done;
        request->read.data = request;
        replica_read(member->replica, &request->read);
    } else {
        request->operation.command = core_command(&request->sending->command, &request->parts);
        request->operation.wait_ms = request->sending->wait_ms;
        request->operation.repeats_if_unknown = request->sending->is_script;
        request->operation.done = operation_done;
        request->operation.data = request;
        replica_submit(member->replica, &request->operation);
    }
}

static struct request *request_new(struct member *member)
{
    struct cluster *cluster = member->cluster;
    struct request *request = calloc(1, sizeof *request);
    CHECK(request != nullptr);
    request->member = member;
    request->floor = audit_floor(cluster->audit);
    request->times.this_ns = cluster->world.now_ns;
    request->times.index = audit_index(cluster->audit);
    request_link(request);
    return request;
}

/* Takes ownership of `sending`, and registers it with the audit. */
static void request_set_write(struct request *request, struct sending *sending)
{
    request->sending = sending;
    request->ask = audit_asked(request->member->cluster->audit, &sending->command, sending->wait_ms > 0);
}

static void request_leave(struct request *request, uint64_t delay_ns)
{
    struct cluster *cluster = request->member->cluster;
    request->is_delayed = delay_ns > 0;
    (void)sim_schedule(&cluster->world, request->member->node, delay_ns + rng_below(&cluster->rng, 500 * SIM_US),
                       SIM_SCENARIO, request_arrives, request);
}

void request_send(struct member *member, struct client *client, struct sending *sending, uint64_t delay_ns)
{
    struct request *request = request_new(member);
    request->client = client;
    request->times.first_ns = client->first_ns;
    client->request = request;
    if (sending != nullptr) {
        request_set_write(request, sending_use(sending));
    }
    request_leave(request, delay_ns);
}

/* A request that has not reached the replica yet can't be cancelled there, so its client just stops waiting. */
void request_cancel(struct request *request)
{
    struct member *member = request->member;
    struct client *client = request->client;
    request->client = nullptr;
    client->request = nullptr;
    if (request->submitted && !request->answered && member_takes_orders(member)) {
        request->cancelled_ns = member->cluster->world.now_ns;
        replica_cancel(member->replica, &request->operation);
    }
}

void requests_drop(struct member *member)
{
    struct audit *audit = member->cluster->audit;
    struct request *next;
    for (struct request *request = member->requests; request != nullptr; request = next) {
        struct client *client = request->client;
        next = request->next;
        if (request->answered) {
            continue;
        }
        if (!request->submitted && request->sending != nullptr) {
            audit_not_proposed(audit, request->ask, request->times.this_ns);
        }
        request_free(request);
        if (client != nullptr) {
            client->answered(client, OPERATION_UNKNOWN, nullptr);
        }
    }
}

void requests_free(struct member *member)
{
    while (member->requests != nullptr) {
        request_free(member->requests);
    }
}

void requests_check(struct member *member)
{
    struct cluster *cluster = member->cluster;
    struct sim_world *world = &cluster->world;
    bool is_calm = cluster->calm && !cluster->reborn && !cluster->disks_are_slow;
    audit_watch(cluster->audit, is_calm && cluster->mend == nullptr && cluster_leader(cluster) != nullptr);
    for (struct request *request = member->requests; request != nullptr; request = request->next) {
        uint64_t wait_ns = request->sending == nullptr ? 0 : request->sending->wait_ms * SIM_MS;
        uint64_t until_ns = request->submitted_ns + wait_ns + wait_ns / 10 + FORGOTTEN_NS;
        if (request->cancelled_ns != 0 && until_ns > request->cancelled_ns + FORGOTTEN_NS) {
            until_ns = request->cancelled_ns + FORGOTTEN_NS;
        }
        if (until_ns < cluster->outage_end_ns + FORGOTTEN_NS) {
            until_ns = cluster->outage_end_ns + FORGOTTEN_NS;
        }
        if (request->submitted && !request->answered && world->now_ns > until_ns &&
            member->node->busy_until < world->now_ns && member->state == MEMBER_UP) {
            sim_fail(world, "%s has forgotten a request of kind %d", member->node->name,
                     request->sending == nullptr ? 0 : (int)request->sending->command.kind);
        }
        if (wait_ns > 0 && request->submitted && !request->answered && request->cancelled_ns == 0 &&
            member->state == MEMBER_UP) {
            audit_waiting(cluster->audit, request->ask, request->submitted_ns, &request->patience);
        }
    }
}

/* ---- probes ---- */

void request_probe(struct member *member, bool writes, bool *done)
{
    struct request *request = request_new(member);
    request->probe = done;
    if (writes) {
        request_set_write(request, make_nothing());
    }
    request_leave(request, 0);
}

void request_abandoned(struct member *member, struct sending *sending)
{
    struct request *request = request_new(member);
    request->times.first_ns = request->times.this_ns;
    request_set_write(request, sending);
    request_leave(request, 0);
}

void request_of_script(struct member *member, struct sending *sending, bool waits)
{
    struct request *request = request_new(member);
    request->times.first_ns = request->times.this_ns;
    request->script_waits = waits;
    request_set_write(request, sending);
    audit_allow_repeats(member->cluster->audit, request->ask);
    request_leave(request, 0);
}

void requests_forget_probes(struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        for (struct request *request = cluster->members[i].requests; request != nullptr; request = request->next) {
            request->probe = nullptr;
        }
    }
}
