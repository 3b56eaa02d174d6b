/* Simulated clients. Each acquires a lock, renews it, and releases it or lets it expire. Sometimes it reads, or acts
 * as an admin. A request without a response is resent unchanged to a random member. */
#include "cluster.h"

#define PATIENCE_NS (8 * SIM_S) /* a client's request timeout */
#define ATTEMPTS    12u
#define LATE_MS     40000u /* the longest that a client waits for its lock to expire */

/* Some writes are held up on their way, as in the socket buffer of a paused node. The client abandons the attempt and
 * retries, so the write arrives after its successors. */
#define DELAYED_PER_MILLE 40u
#define DELAY_MS          8000u
#define ABANDON_MS        300u

static void client_wake(void *arg);

static void wake_in(struct client *client, uint64_t ns)
{
    struct sim_world *world = &client->cluster->world;
    sim_cancel(world, client->wake);
    client->wake = sim_schedule(world, nullptr, ns, SIM_SCENARIO, client_wake, client);
}

/* Sends the current request to a random member. */
static void client_send(struct client *client)
{
    struct cluster *cluster = client->cluster;
    struct member *member = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    if (client->attempts++ == 0) {
        client->first_ns = cluster->world.now_ns;
    }
    if (member->state != MEMBER_UP) { /* connection refused: the next member, in a moment */
        wake_in(client, rng_between(&cluster->rng, 10, 100) * SIM_MS);
        return;
    }
    if (client->current != nullptr && !cluster->calm && rng_chance(&cluster->rng, DELAYED_PER_MILLE)) {
        request_send(member, client, client->current, rng_between(&cluster->rng, ABANDON_MS, DELAY_MS) * SIM_MS);
        client->hangs_up = false;
        wake_in(client, rng_below(&cluster->rng, ABANDON_MS) * SIM_MS);
        return;
    }
    request_send(member, client, client->current, 0);
    uint64_t wait_ns = client->current == nullptr ? 0 : client->current->wait_ms * SIM_MS;
    client->hangs_up = wait_ns > 0 && rng_chance(&cluster->rng, 250);
    wake_in(client, client->hangs_up ? rng_below(&cluster->rng, wait_ns) : wait_ns + PATIENCE_NS);
}

/* Enters `state`, takes ownership of `sending`, and sends it. */
static void begin(struct client *client, enum client_state state, struct sending *sending)
{
    sending_drop(client->current);
    client->current = sending;
    client->state = state;
    client->attempts = 0;
    client_send(client);
}

/* ---- a client's life ---- */

static void rest(struct client *client)
{
    sending_drop(client->current);
    client->current = nullptr;
    client->state = CLIENT_IDLE;
    client->attempts = 0;
    wake_in(client, rng_below(&client->cluster->rng, 2 * client->cluster->think_ms * SIM_MS) + SIM_MS);
}

static void hold(struct client *client)
{
    client->state = CLIENT_HOLDING;
    client->attempts = 0;
    wake_in(client, rng_below(&client->cluster->rng, 3 * client->cluster->think_ms * SIM_MS) + SIM_MS);
}

static void begin_acquire(struct client *client)
{
    sending_drop(client->acquire);
    client->acquire = make_acquire(client);
    client->token = 0;
    begin(client, CLIENT_ACQUIRING, sending_use(client->acquire));
}

/* Repeats the acquire, which must return the same token. Sometimes reuses its key with another TTL, which must be
 * refused. */
static void acquire_again(struct client *client)
{
    bool altered = rng_chance(&client->cluster->rng, 200);
    begin(client, CLIENT_ACQUIRING, altered ? make_altered(client->acquire) : sending_use(client->acquire));
}

static void wait_until_expired(struct client *client)
{
    uint64_t ttl_ms = client->ttl_ms < LATE_MS ? client->ttl_ms : LATE_MS;
    client->late = true;
    workload_failed(client);
    wake_in(client, (ttl_ms + rng_below(&client->cluster->rng, 6000)) * SIM_MS);
}

static void go_on_holding(struct client *client)
{
    uint64_t die = rng_below(&client->cluster->rng, 1000);
    client->attempts = 0;
    if (client->late) {
        client->late = false;
        begin(client, CLIENT_RELEASING, make_release(client));
    } else if (die < 250) {
        begin(client, CLIENT_RENEWING, make_renew(client));
    } else if (die < 350) {
        acquire_again(client);
    } else if (die < 480) { /* dies: the lock expires */
        workload_failed(client);
        rest(client);
    } else if (die < 530) { /* reports after its lock has expired */
        wait_until_expired(client);
    } else {
        begin(client, CLIENT_RELEASING, make_release(client));
    }
}

static void begin_something(struct client *client)
{
    uint64_t die = rng_below(&client->cluster->rng, 1000);
    if (client->cluster->quiet) {
        wake_in(client, 100 * SIM_MS);
    } else if (client->cluster->only_agents || client->cluster->options->is_rolling) {
        wake_in(client, SIM_S);
    } else if (die < 100) {
        begin(client, CLIENT_IDLE, nullptr); /* a read */
    } else if (die < 180) {
        begin(client, CLIENT_OPERATING, make_order(client));
    } else {
        begin_acquire(client);
    }
}

static void retry(struct client *client, uint64_t least_ms)
{
    if (client->attempts >= ATTEMPTS) {
        rest(client);
        return;
    }
    wake_in(client, rng_between(&client->cluster->rng, least_ms, least_ms + 300) * SIM_MS);
}

/* ---- answers ---- */

static void acquire_answered(struct client *client, const struct outcome *outcome)
{
    struct rng *rng = &client->cluster->rng;
    if (outcome->code == OUTCOME_DONE) {
        client->token = outcome->grant.token;
        client->ttl_ms = outcome->grant.ttl_ms;
        if (client->current->wait_ms > 0 && rng_chance(rng, 400)) {
            begin(client, CLIENT_RENEWING, make_renew(client)); /* its belief counts from before the wait */
        } else {
            hold(client);
        }
    } else if (outcome->code == OUTCOME_IDEMPOTENCY_CONFLICT && client->token != 0) {
        hold(client);
    } else if (outcome->code == OUTCOME_LOCK_HELD && rng_chance(rng, 100)) {
        retry(client, 1000); /* with the same key, which a refusal doesn't use up */
    } else if (outcome_is_delay(outcome->code) && rng_chance(rng, 500)) {
        retry(client, outcome->remaining_ms);
    } else {
        rest(client);
    }
}

static void renew_answered(struct client *client, const struct outcome *outcome)
{
    outcome = outcome->n_results > 0 ? &outcome->results[0] : outcome; /* the client's own lock is first in a batch */
    if (outcome->code != OUTCOME_LOCK_LOST) {
        client->ttl_ms = outcome->code == OUTCOME_DONE ? outcome->grant.ttl_ms : client->ttl_ms;
        hold(client);
    } else if (rng_chance(&client->cluster->rng, 700)) { /* it was revoked, or has expired: the job is stopped */
        begin(client, CLIENT_RELEASING, make_release(client));
    } else {
        rest(client);
    }
}

/* After a release or an admin's command, one client in ten repeats it, or repeats the acquire of the released lock. */
static void done_answered(struct client *client)
{
    struct rng *rng = &client->cluster->rng;
    if (!rng_chance(rng, 100)) {
        rest(client);
        return;
    }
    if (client->state == CLIENT_RELEASING && rng_chance(rng, 500)) {
        client->state = CLIENT_ACQUIRING;
        sending_drop(client->current);
        client->current = sending_use(client->acquire);
    }
    client->attempts = ATTEMPTS - 2;
    wake_in(client, SIM_MS);
}

static void client_answered(struct client *client, enum operation_status status, const struct outcome *outcome)
{
    if (client->state == CLIENT_IDLE) {
        rest(client);
    } else if (status != OPERATION_APPLIED) {
        retry(client, 5);
    } else if (client->state == CLIENT_ACQUIRING) {
        acquire_answered(client, outcome);
    } else if (client->state == CLIENT_RENEWING) {
        renew_answered(client, outcome);
    } else {
        done_answered(client);
    }
}

/* After cancelling a wait, some clients retry with the same key. */
static void hung_up(struct client *client)
{
    if (rng_chance(&client->cluster->rng, 300)) {
        retry(client, 1);
    } else {
        rest(client);
    }
}

static void client_wake(void *arg)
{
    struct client *client = arg;
    struct cluster *cluster = client->cluster;
    client->wake = nullptr;
    if (client->request != nullptr && client->hangs_up) {
        request_cancel(client->request);
        hung_up(client);
    } else if (client->request != nullptr) { /* timed out; the request may still take effect */
        client->request->client = nullptr;
        client->request = nullptr;
        cluster->counts.unknowns++;
        retry(client, 1);
    } else if (client->state == CLIENT_IDLE) {
        begin_something(client);
    } else if (client->state == CLIENT_HOLDING) {
        go_on_holding(client);
    } else if (client->attempts >= ATTEMPTS) {
        rest(client);
    } else {
        client_send(client);
    }
}

void client_open(struct client *client, struct cluster *cluster, unsigned index)
{
    client->cluster = cluster;
    client->index = index;
    client->answered = client_answered;
    client->state = CLIENT_IDLE;
    wake_in(client, rng_below(&cluster->rng, SIM_S));
}

void client_close(struct client *client)
{
    sim_cancel(&client->cluster->world, client->wake);
    client->wake = nullptr;
    if (client->request != nullptr) {
        client->request->client = nullptr;
    }
    sending_drop(client->current);
    sending_drop(client->acquire);
}
