/* authorize: authenticates a parsed request by its bearer token, and checks the token's role, prefixes and bound holder
 * before the request is dispatched. Limits that depend on replicated state, such as quotas, are copied into the
 * command, and the state machine enforces them. This file also names the holder of an acquire that has none, and
 * filters outcomes before they are rendered.
 *
 * Open routes need no token, and no route does if API tokens are disabled. FleetLock is a protocol for coordinating
 * reboots. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "auth/scoped_jobs.h"
#include "base/check.h"
#include "core/capacity.h"
#include "core/reboot_lock.h"
#include "service/acquire_batch.h"
#include "service/authorize.h"
#include "service/response.h"
#include "service/service_private.h"

static const char scheme[] = "Bearer ";

/* Returns the bearer token's secret; absent unless the request has exactly one Authorization header, of that scheme. */
static struct slice request_secret(const struct request *request)
{
    size_t n;
    struct slice value = exchange_header(request->exchange, "Authorization", &n);
    size_t len = sizeof scheme - 1;
    if (n != 1 || value.len <= len || strncasecmp((const char *)value.base, scheme, len) != 0) {
        return (struct slice){0};
    }
    value.base += len;
    value.len -= len;
    while (value.len > 0 && value.base[0] == ' ') {
        value.base++;
        value.len--;
    }
    return value;
}

static void refuse_unknown(struct request *request)
{
    struct service *service = request->service;
    uint8_t address[HTTP_ADDRESS_BYTES];
    static_assert(sizeof address == RATE_LIMIT_ADDRESS_BYTES, "the same addresses");
    exchange_client_address(request->exchange, address);
    uint64_t wait_ms = rate_limit_count_failure(&service->rate_limit, address, loop_mono_ms(service->options.loop));
    if (wait_ms == 0) {
        request_refuse(request, API_UNAUTHENTICATED,
                       "Unknown API token. Check that it is complete and listed in this node's --tokens file. After a "
                       "rotation, set up the current bundle.");
        return;
    }
    struct api_answer answer;
    request_init_answer(request, &answer);
    api_render_problem(API_TOO_MANY_FAILURES, nullptr,
                       "Too many unknown tokens came from this address. Send a valid one, or wait.", &answer);
    answer.retry_after_s = (unsigned)((wait_ms + 999) / 1000);
    request_answer(request, &answer);
}

/* ---- the default holder ---- */

enum { MAPPED_IPV4_OFFSET = 12, IPV4_LOOPBACK_NETWORK = 127 };

/* Returns this node's name for a loopback client, and otherwise the client's IP address; absent if that is unknown. */
static struct slice client_name(struct request *request)
{
    struct in6_addr address;
    static_assert(sizeof address.s6_addr == HTTP_ADDRESS_BYTES, "http reports an IPv6 address");
    exchange_client_address(request->exchange, address.s6_addr);
    if (IN6_IS_ADDR_UNSPECIFIED(&address)) {
        return slice_of(nullptr);
    }
    bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&address);
    const uint8_t *ipv4 = address.s6_addr + MAPPED_IPV4_OFFSET;
    if (IN6_IS_ADDR_LOOPBACK(&address) || (is_ipv4 && ipv4[0] == IPV4_LOOPBACK_NETWORK)) {
        return slice_of(request->service->options.node);
    }
    char text[INET6_ADDRSTRLEN];
    const char *printed =
        is_ipv4 ? inet_ntop(AF_INET, ipv4, text, sizeof text) : inet_ntop(AF_INET6, &address, text, sizeof text);
    return arena_copy(&request->arena, slice_of(printed));
}

bool request_default_holder(struct request *request)
{
    if (request->parsed.route != API_ACQUIRE || slice_is_present(request->parsed.command.acquire.holder)) {
        return true;
    }
    bool is_bound = request->token != nullptr && slice_is_present(request->token->permit.holder);
    struct slice holder = is_bound ? request->token->permit.holder : client_name(request);
    struct api_answer problem;
    request_init_answer(request, &problem);
    if (!api_set_holder(&request->parsed, holder, &problem)) {
        request_answer(request, &problem);
        return false;
    }
    api_answer_close(&problem);
    return true;
}

/* ---- permissions ---- */

/* Copies the API token's bound holder, if any, into the command. The state machine then renews or releases only that
 * holder's locks. For a timetable, the bound holder is the default declarer. */
static void command_bind(struct command *command, struct slice holder)
{
    if (command->kind == COMMAND_RENEW) {
        command->renew.bound_holder = holder;
    } else if (command->kind == COMMAND_RELEASE) {
        command->release.bound_holder = holder;
    } else if (command->kind == COMMAND_RENEW_BATCH) {
        command->renew_batch.bound_holder = holder;
    } else if (command->kind == COMMAND_PUT_NOTIFIER) {
        command->put_notifier.bound_holder = holder;
    } else if (command->kind == COMMAND_PUT_TIMETABLE && !slice_is_present(command->put_timetable.holder)) {
        command->put_timetable.holder = holder;
    } else if (command->kind == COMMAND_DELETE_TIMETABLE && !slice_is_present(command->delete_timetable.holder)) {
        command->delete_timetable.holder = holder;
    }
}

/* Gives a timetable command admin rights. Called for an admin token, and for all requests if API tokens are disabled. A
 * request that names a holder comes from a host that runs the job, which must not override an enforced timetable by
 * accident. So such a request gets the rights only if it is a PUT with the field `enforced`. */
static void request_act_as_admin(struct api_request *parsed)
{
    struct command *command = &parsed->command;
    if (parsed->route == API_TIMETABLE_PUT) {
        command->put_timetable.declaration.is_admin =
            parsed->has_enforced || !slice_is_present(command->put_timetable.holder);
    } else if (parsed->route == API_TIMETABLE_DELETE) {
        command->delete_timetable.is_admin = !slice_is_present(command->delete_timetable.holder);
    }
}

/* Removes the renewals that the API token doesn't cover, so that they don't fail the others. results_widen later adds
 * their refusals to the response. Returns false if no renewal is covered, or the arena is full. */
static bool batch_narrow(struct request *request, const struct permit *permit)
{
    struct renew_batch_command *batch = &request->parsed.command.renew_batch;
    size_t n = 0;
    for (size_t i = 0; i < batch->n_renewals; i++) {
        n += permit_covers(permit, batch->renewals[i].schedule_id);
    }
    if (n == batch->n_renewals || n == 0) {
        return n > 0;
    }
    struct renew_command *covered = arena_alloc(&request->arena, n * sizeof *covered);
    if (covered == nullptr) {
        return false;
    }
    request->asked_renewals = *batch;
    batch->renewals = covered;
    batch->n_renewals = n;
    for (size_t i = 0; i < request->asked_renewals.n_renewals; i++) {
        if (permit_covers(permit, request->asked_renewals.renewals[i].schedule_id)) {
            *covered++ = request->asked_renewals.renewals[i];
        }
    }
    return true;
}

static const char not_covered[] = "The token's prefixes don't cover this name. Use a token that covers it.";

static const char *refuse_read(const struct permit *permit, const struct api_request *parsed)
{
    bool is_covered = (!slice_is_present(parsed->schedule_id) || permit_covers(permit, parsed->schedule_id)) &&
                      (!slice_is_present(parsed->events.schedule) || permit_covers(permit, parsed->events.schedule)) &&
                      (!slice_is_present(parsed->name) || permit_meets(permit, parsed->name));
    return is_covered ? nullptr : not_covered;
}

/* Joins the API token's prefixes in the format that commands use. Returns false if the arena is full. */
static bool bind_prefixes(struct request *request, struct slice *prefixes)
{
    const struct token *token = request->token;
    return prefixes_join(token->prefixes, token->permit.n_prefixes, &request->arena, prefixes);
}

/* Copies the API token's quota of schedules and its prefixes into the command. The state machine does the counting, so
 * the quota holds whichever node receives the request, and across restarts. Returns false if the arena is full. */
static bool bind_quota(struct request *request, struct slice *quota_prefixes, uint64_t *max_schedules)
{
    if (request->token->max_schedules == TOKEN_NO_QUOTA) {
        return true;
    }
    *max_schedules = request->token->max_schedules;
    return bind_prefixes(request, quota_prefixes);
}

static bool bind_heartbeat(struct request *request, struct heartbeat_command *heartbeat)
{
    const struct token *token = request->token;
    heartbeat->max_agents = token->max_agents == TOKEN_NO_QUOTA ? 0 : token->max_agents;
    if (heartbeat->revision == 0) {
        heartbeat->max_host_agents = token->max_host_agents == TOKEN_NO_QUOTA ? 0 : token->max_host_agents;
        heartbeat->max_listed_jobs = token->max_listed_jobs == TOKEN_NO_QUOTA ? 0 : token->max_listed_jobs;
    }
    return bind_prefixes(request, &heartbeat->prefixes) &&
           api_heartbeat_narrow(&request->parsed, &token->permit, &request->arena);
}

static bool command_bind_quota(struct request *request)
{
    struct command *command = &request->parsed.command;
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return bind_quota(request, &command->acquire.quota_prefixes, &command->acquire.max_schedules);
    case COMMAND_PUT_TIMETABLE:
        return bind_quota(request, &command->put_timetable.quota_prefixes, &command->put_timetable.max_schedules);
    case COMMAND_PUT_NOTIFIER:
        return bind_quota(request, &command->put_notifier.quota_prefixes, &command->put_notifier.max_schedules);
    case COMMAND_HEARTBEAT:
        return bind_heartbeat(request, &command->heartbeat);
    default:
        return true;
    }
}

/* Whether the host has agents, and none of them lists a job that the permit covers. */
static bool host_is_foreign(const struct lock_table *table, const struct permit *permit, struct slice name)
{
    struct host_view host;
    struct job_scope scope;
    if (!lock_table_host(table, name, &host)) {
        return false;
    }
    job_scope_init(&scope, permit, slice_of(nullptr));
    for (size_t i = 0; i < host.n_agents; i++) {
        if (job_scope_count(&scope, host.agents[i].jobs) > 0) {
            return false;
        }
    }
    return host.n_agents > 0;
}

/* Whether a renewal asks to reboot a host on which the API token covers no job. That is forbidden, because a reboot
 * holds back all jobs of the host. The schedule id is JOB@HOST, and every @ is tried as the separator: both parts may
 * contain an @, and this node may not have the lock yet. An API token that is bound to a holder is exempt, because it
 * can renew only that holder's locks, and so can't reboot another host. */
static bool request_reboots_foreign_host(const struct request *request, const struct permit *permit)
{
    const struct command *command = &request->parsed.command;
    struct replica *replica = request->service->replica;
    if (command->kind != COMMAND_RENEW || command->renew.phase != PHASE_REBOOTING || permit_covers_all(permit) ||
        slice_is_present(permit->holder) || replica == nullptr || replica_table(replica) == nullptr) {
        return false;
    }
    const struct slice id = command->renew.schedule_id;
    for (size_t len = 1; len < id.len; len++) {
        const struct slice host = participant_host(id, (struct slice){.base = id.base, .len = len});
        if (slice_is_present(host) && host_is_foreign(replica_table(replica), permit, host)) {
            return true;
        }
    }
    return false;
}

static const char *request_refuse_permit(struct request *request, const struct permit *permit)
{
    struct api_request *parsed = &request->parsed;
    static const enum permit_role needed[] = {
        [API_ACCESS_READ] = PERMIT_READ, [API_ACCESS_LOCK] = PERMIT_LOCK, [API_ACCESS_ADMIN] = PERMIT_ADMIN};
    enum permit_role least = needed[api_route_access(parsed->route)];
    if (permit->role < least) {
        return permit_role_refusal(least);
    }
    if (api_route_kind(parsed->route) != API_KIND_WRITE) {
        return refuse_read(permit, parsed);
    }
    if (parsed->route == API_ACQUIRE_BATCH) {
        return nullptr; /* the batch checks each item separately */
    }
    command_bind(&parsed->command, permit->holder);
    if (permit->role == PERMIT_ADMIN) {
        request_act_as_admin(parsed);
    }
    if (parsed->route == API_RENEW_BATCH && !batch_narrow(request, permit)) {
        return not_covered;
    }
    if (!command_bind_quota(request)) {
        return "The request is too large for a token with a quota. Send a smaller request.";
    }
    const char *refused = permit_refuse(permit, &parsed->command);
    if (refused == nullptr && request_reboots_foreign_host(request, permit)) {
        return "The token's prefixes cover no job of this host's agents, so it can't reboot the host. Use a token that "
               "covers one, or that is bound to this host.";
    }
    return refused;
}

bool request_check_permit(struct request *request)
{
    const char *refused = request->token == nullptr ? nullptr : request_refuse_permit(request, &request->token->permit);
    if (refused != nullptr) {
        request_refuse(request, API_FORBIDDEN, refused);
    }
    return refused == nullptr;
}

bool request_authorize(struct request *request)
{
    const struct tokens *tokens = request->service->tokens;
    if (tokens == nullptr) {
        request_act_as_admin(&request->parsed);
        return request_default_holder(request);
    }
    if (api_route_access(request->parsed.route) == API_ACCESS_OPEN) {
        /* FleetLock clients are unauthenticated and their locks never expire, so they could fill the lock table with
         * new names. With API tokens enabled, they may therefore lock only schedules that have a policy. */
        if (request->parsed.route == API_FLEETLOCK_LOCK) {
            request->parsed.command.acquire.needs_policy = true;
        }
        return true;
    }
    struct slice secret = request_secret(request);
    if (!slice_is_present(secret)) {
        request_refuse(request, API_UNAUTHENTICATED, "Send a token: Authorization: Bearer SECRET.");
        return false;
    }
    request->token = token_use(tokens_find(tokens, secret));
    if (request->token == nullptr) {
        refuse_unknown(request);
        return false;
    }
    return token_expiry_check(request) && request_default_holder(request) && request_check_permit(request);
}

/* FleetLock clients have no API token, but the leader requires a permit. This one covers only the reboot locks. */
static const struct slice reboots = {.base = (const uint8_t *)REBOOT_LOCK_PREFIX, .len = sizeof REBOOT_LOCK_PREFIX - 1};
static const struct permit fleetlock_permit = {.name = {.base = (const uint8_t *)"fleetlock", .len = 9},
                                               .role = PERMIT_LOCK,
                                               .prefixes = &reboots,
                                               .n_prefixes = 1};

const struct permit *request_permit(const struct request *request)
{
    bool is_fleetlock = request->parsed.route == API_FLEETLOCK_LOCK || request->parsed.route == API_FLEETLOCK_UNLOCK;
    return is_fleetlock && request->service->tokens != nullptr ? &fleetlock_permit : token_permit(request->token);
}

/* ---- filtering outcomes ---- */

/* Removes from a refusal the holders of schedules that the API token doesn't cover. `held` still counts them. */
static void holders_narrow(struct request *request, struct outcome *outcome)
{
    const struct permit *permit = token_permit(request->token);
    struct grant_view *covered = arena_alloc(&request->arena, (outcome->n_holders + 1) * sizeof *covered);
    size_t n = 0;
    for (size_t i = 0; i < outcome->n_holders && covered != nullptr; i++) {
        if (permit_covers(permit, outcome->holders[i].schedule_id)) {
            covered[n++] = outcome->holders[i];
        }
    }
    outcome->holders = covered;
    outcome->n_holders = n;
}

/* Hides the details of a halt that the API token doesn't cover, such as that of another team's job in the same
 * group. */
static void halt_narrow(const struct request *request, struct outcome *outcome)
{
    if (outcome_is_halt(outcome->code) && !permit_covers(token_permit(request->token), outcome->blocker.job)) {
        outcome->blocker.job = slice_of("*");
        outcome->blocker.host = slice_of("another-host");
        outcome->blocker.message = slice_of("halted by another job");
    }
}

/* Reverses batch_narrow for one portion: inserts a refusal for each renewal that was removed, in the client's order.
 * The caller frees the returned array. */
static struct outcome *results_widen(struct request *request, struct outcome *outcome)
{
    struct renew_batch_command *asked = &request->asked_renewals;
    struct outcome *results = calloc(asked->n_renewals, sizeof *results);
    CHECK(results != nullptr);
    size_t n = 0;
    for (size_t taken = 0; n < asked->n_renewals; n++) {
        bool is_covered = permit_covers(token_permit(request->token), asked->renewals[n].schedule_id);
        if (is_covered && taken == outcome->n_results) {
            break;
        }
        results[n] = is_covered ? outcome->results[taken++] : (struct outcome){.code = OUTCOME_FORBIDDEN};
    }
    asked->renewals += n;
    asked->n_renewals -= n;
    outcome->results = results;
    outcome->n_results = n;
    return results;
}

/* If a request was refused for lack of capacity and the outcome doesn't name the limit, sets `outcome->field` to that
 * name. The limit is found in this node's own table and status, so this also works with a leader of an older
 * release. */
static void capacity_name_limit(const struct request *request, struct outcome *outcome)
{
    bool lacks_room = outcome->code == OUTCOME_CAPACITY || outcome->notes.declaration == DECLARATION_CAPACITY;
    struct replica *replica = request->service->replica;
    if (!lacks_room || outcome->field != nullptr || replica == nullptr || replica_table(replica) == nullptr) {
        return;
    }
    struct replica_status status;
    replica_status(replica, &status);
    if (status.no_growth) {
        outcome->field = "disk";
    } else {
        outcome->field =
            capacity_find_reached(replica_table(replica), &request->parsed.command, request->parsed.schedule_id);
    }
}

void request_render_outcome(struct request *request, const struct outcome *outcome, struct api_answer *answer)
{
    if (request->parsed.route == API_HEARTBEAT && outcome->code == OUTCOME_DONE) {
        request_render_heartbeat(request, &outcome->fleet, answer);
        return;
    }
    struct outcome shown = *outcome;
    struct outcome *widened = nullptr;
    halt_narrow(request, &shown);
    capacity_name_limit(request, &shown);
    if (shown.grant.awaits_locks) {
        shown.grant.reboot_obstacle = permit_view_obstacle(token_permit(request->token), shown.grant.reboot_obstacle);
    }
    bool shows_other_schedules = outcome->code == OUTCOME_GROUP_FULL || outcome_awaits_turn(outcome->code);
    if (shows_other_schedules && !permit_covers_all(token_permit(request->token))) {
        holders_narrow(request, &shown);
    }
    if (request->batch != nullptr && shown.n_holders > 1 && acquire_batch_is_large(request)) {
        shown.n_holders = 1;
    }
    if (outcome->code == OUTCOME_DONE && request->asked_renewals.n_renewals > 0) {
        widened = results_widen(request, &shown);
    }
    api_render_outcome(&request->parsed, &shown, answer);
    free(widened);
}
