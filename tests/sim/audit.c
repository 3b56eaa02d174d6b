/* The audit's record of the commands that clients have sent. */
#include <stdlib.h>
#include <string.h>

#include "audit_private.h"
#include "codec/entry.h"
#include "core/model/feature_version.h"

void *audit_grow(void *base, size_t n, size_t *capacity, size_t size)
{
    if (n < *capacity) {
        return base;
    }
    size_t wanted = *capacity == 0 ? 64 : *capacity * 2;
    while (wanted <= n) {
        wanted *= 2;
    }
    base = realloc(base, wanted * size);
    CHECK(base != nullptr);
    memset((char *)base + *capacity * size, 0, (wanted - *capacity) * size);
    *capacity = wanted;
    return base;
}

struct audit *audit_open(struct sim_world *world, struct counts *counts)
{
    struct audit *audit = calloc(1, sizeof *audit);
    CHECK(audit != nullptr);
    audit->world = world;
    audit->counts = counts;
    audit->model = contract_model_open(contract_core_rule);
    audit->next_member_id = 1;
    audit->rules_version = rules_version_newest(); /* no node runs yet, so this is the real newest version */
    contract_model_set_rules(audit->model, 1);     /* a new cluster starts at feature version 1 */
    for (unsigned i = 0; i < JOBS; i++) {
        audit->jobs[i] = (struct followed_job){.job = &jobs[i], .timetable = {.max_attempts = 1}};
    }
    rng_seed(&audit->rng, world->seed, 13);
    buffer_init(&audit->encoded);
    return audit;
}

void audit_close(struct audit *audit)
{
    for (size_t i = 0; i < audit->n_grants; i++) {
        free(audit->grants[i].unheard);
    }
    for (unsigned i = 0; i < JOBS; i++) {
        free(audit->jobs[i].due);
    }
    contract_promise_close(audit->promise);
    contract_model_close(audit->model);
    buffer_close(&audit->encoded);
    free(audit->asks);
    free(audit->buckets);
    free(audit->applications);
    free(audit->refusals);
    free(audit->points);
    free(audit->leaders);
    free(audit->grants);
    free(audit->attempts);
    free(audit);
}

uint64_t audit_index(const struct audit *audit)
{
    return audit->index;
}

uint64_t audit_floor(const struct audit *audit)
{
    return audit->floor;
}

void audit_allow_capacity(struct audit *audit)
{
    audit->capacity_allowed = true;
}

bool audit_may_be_waited_out(const char *code)
{
    return strcmp(code, "lock_held") == 0 || strcmp(code, "cooling_down") == 0 || strcmp(code, "group_full") == 0;
}

const char *audit_tell(struct audit *audit, const struct ask *ask)
{
    struct contract_step step = {.kind = CONTRACT_STEP_COMMAND, .command = ask->command};
    text_clear(&audit->told);
    contract_shown_step(&step, &audit->told);
    return audit->told.text;
}

/* ---- finding an ask by its fingerprint ---- */

/* Two commands are the same when their bytes in the log are. */
uint64_t audit_fingerprint_command(struct audit *audit, const struct command *command)
{
    buffer_clear(&audit->encoded);
    entry_encode(&(struct entry){.rules_version = audit->rules_version, .commands = command, .n_commands = 1},
                 &audit->encoded);
    return checksum_64(audit->encoded.base, audit->encoded.len);
}

static uint64_t *find_bucket(struct audit *audit, uint64_t fingerprint)
{
    size_t at = fingerprint % audit->n_buckets;
    while (audit->buckets[at] != 0 && audit->asks[audit->buckets[at] - 1].fingerprint != fingerprint) {
        at = (at + 1) % audit->n_buckets;
    }
    return &audit->buckets[at];
}

static void make_buckets(struct audit *audit)
{
    if (audit->n_asks * 2 < audit->n_buckets) {
        return;
    }
    audit->n_buckets = audit->n_buckets == 0 ? 1024 : audit->n_buckets * 2;
    free(audit->buckets);
    audit->buckets = calloc(audit->n_buckets, sizeof *audit->buckets);
    CHECK(audit->buckets != nullptr);
    for (size_t i = 0; i < audit->n_asks; i++) {
        *find_bucket(audit, audit->asks[i].fingerprint) = i + 1;
    }
}

struct ask *audit_find_ask(struct audit *audit, uint64_t fingerprint)
{
    make_buckets(audit);
    uint64_t ask = *find_bucket(audit, fingerprint);
    return ask == 0 ? nullptr : &audit->asks[ask - 1];
}

/* ---- what clients ask ---- */

static struct ask *make_ask(struct audit *audit, const struct contract_command *command, uint64_t fingerprint)
{
    audit->asks = audit_grow(audit->asks, audit->n_asks, &audit->asks_capacity, sizeof *audit->asks);
    struct ask *ask = &audit->asks[audit->n_asks++];
    *ask = (struct ask){.command = *command, .fingerprint = fingerprint, .first_ns = audit->world->now_ns};
    make_buckets(audit);
    *find_bucket(audit, fingerprint) = audit->n_asks;
    return ask;
}

uint64_t audit_asked(struct audit *audit, const struct contract_command *command, bool waits)
{
    struct core_command_parts parts;
    const struct command made = core_command(command, &parts);
    uint64_t fingerprint = audit_fingerprint_command(audit, &made);
    struct ask *ask = audit_find_ask(audit, fingerprint);
    ask = ask == nullptr ? make_ask(audit, command, fingerprint) : ask;
    ask->attempts++;
    ask->waits = ask->waits || waits;
    audit_believe_asked(audit, command);
    if (command->kind == CONTRACT_HEARTBEAT) {
        audit_heartbeat_sent(audit, command);
    }
    return (uint64_t)(ask - audit->asks);
}

void audit_allow_repeats(struct audit *audit, uint64_t ask)
{
    audit->asks[ask].repeats = true;
}

void audit_not_proposed(struct audit *audit, uint64_t number, uint64_t asked_ns)
{
    struct ask *ask = &audit->asks[number];
    CHECK(ask->attempts > 0);
    ask->attempts--;
    if (ask->applications > ask->attempts) {
        sim_fail(audit->world, "a command was applied, and its client was told that it wasn't proposed");
    }
    audit_believe_settled(audit, &ask->command, asked_ns);
}
