/* Compares the first node to apply each index with the model, and all other nodes with the first. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "audit_private.h"
#include "base/checksum.h"
#include "core/model/released_outcome.h"

#define TERMS_STEP   64u
#define CHECK_EVERY  32u /* lock_table_check runs after one entry in this many */
#define MODEL_EVERY  4u  /* one unlogged refusal in this many is checked against the model */
#define DIGEST_EVERY 4u  /* a digest is costly, and diverged states stay diverged */

/* ---- comparing ---- */

/* Fails the run if `found` differs from `expected`, and shows the text around the first difference. */
static void compare(struct audit *audit, const char *node, const char *what)
{
    const char *found = audit->found.text;
    const char *expected = audit->expected.text;
    size_t from = 0;
    if (audit->found.len == audit->expected.len && memcmp(found, expected, audit->found.len) == 0) {
        return;
    }
    while (found[from] == expected[from]) {
        from++;
    }
    from = from < 200 ? 0 : from - 200;
    sim_fail(audit->world, "%s at index %" PRIu64 ": %.150s is …%.360s… instead of …%.360s…", node,
             audit->hearing.index, what, found + from, expected + from);
}

/* Compares a sample of the table with the model: the counts, one schedule, and a random page of the lists. The whole
 * state would be too much text. */
static void look(struct audit *audit, const char *node, struct lock_table *table)
{
    static const char *const prefixes[] = {"", "schedule-", "schedule-1", "schedule-2", "schedule-7", "z"};
    struct contract_command look = {.slots = 1 + (uint32_t)rng_below(&audit->rng, 8)};
    const char *ids[CONTRACT_SCHEDULES];
    const struct contract_run *holders[CONTRACT_SLOTS];
    size_t n_ids = contract_model_schedules(audit->model, ids);
    bool is_any = n_ids > 0 && (audit->touched[0] == '\0' || rng_chance(&audit->rng, 300));
    memcpy(look.name, is_any ? ids[rng_below(&audit->rng, n_ids)] : audit->touched, sizeof look.name);
    (void)snprintf(look.key, sizeof look.key, "%s", prefixes[rng_below(&audit->rng, 6)]);
    if (rng_chance(&audit->rng, 300) && contract_model_holders(audit->model, look.name, holders) > 0) {
        memcpy(look.body.holder, holders[0]->body.holder, sizeof look.body.holder);
    }
    text_clear(&audit->expected);
    text_clear(&audit->found);
    contract_shown_look(audit->model, &look, &audit->expected);
    contract_core_look(&(struct contract_core){.table = table}, &look, &audit->found);
    compare(audit, node, look.name);
    audit->counts->looks++;
}

/* ---- what is applied ---- */

/* Hashes an outcome without overdue_ms, which members don't send to each other. */
static uint64_t fingerprint_outcome(struct audit *audit, const struct outcome *outcome)
{
    struct outcome shown = *outcome;
    shown.policy.overdue_ms = 0;
    text_clear(&audit->found);
    core_show_outcome(&shown, &audit->found);
    return checksum_64(audit->found.text, audit->found.len);
}

/* A waiter reports "declared" if any of its tries declared, so both statuses count as one. */
uint64_t audit_fingerprint(struct audit *audit, const struct outcome *outcome)
{
    struct outcome shown = *outcome;
    if (shown.notes.declaration == DECLARATION_DECLARED) {
        shown.notes.declaration = DECLARATION_UNCHANGED;
    }
    return fingerprint_outcome(audit, &shown);
}

static void hear(struct audit *audit, uint64_t fact)
{
    uint64_t facts[] = {audit->hearing.fingerprint, fact};
    audit->hearing.fingerprint = checksum_64(facts, sizeof facts);
}

static void move_time(struct audit *audit, const struct contract_entry *entry)
{
    const struct contract_event *events;
    contract_model_advance(audit->model, entry);
    if (audit->promise != nullptr) {
        contract_promise_advance(audit->promise, entry->now_ms);
    }
    size_t n_events = contract_model_events(audit->model, &events);
    for (size_t i = 0; i < n_events; i++) {
        if (events[i].kind == CONTRACT_EVENT_EXPIRED) {
            audit->counts->revoking_overdue += events[i].outcome == CONTRACT_REVOKED;
            audit_believe_expired(audit, events[i].token);
        }
    }
    audit->moved_ns = audit->world->now_ns;
}

void audit_begins(struct audit *audit, struct lock_table *table, const struct apply_context *context)
{
    const struct contract_entry entry = {.index = context->index,
                                         .now_ms = context->now_ms,
                                         .wall_ms = context->wall_ms,
                                         .no_growth = context->no_growth,
                                         .wall_is_agreed = context->wall_is_agreed};
    audit->hearing = (struct hearing){.table = table,
                                      .index = context->index,
                                      .wall_ms = context->wall_ms,
                                      .is_first = context->index > audit->index};
    hear(audit, entry.now_ms);
    hear(audit, (uint64_t)entry.wall_ms);
    hear(audit, entry.no_growth);
    hear(audit, entry.wall_is_agreed);
    if (!audit->hearing.is_first) {
        return;
    }
    if (context->no_growth && !audit->capacity_allowed) {
        sim_fail(audit->world, "index %" PRIu64 " says that there is no reserve, and no disk was ever full",
                 context->index);
    }
    move_time(audit, &entry);
    audit->hearing.now_ms = contract_model_time(audit->model).now_ms;
    audit_check_wall_clock(audit, context);
    if (context->wall_is_agreed) {
        audit_end_drains_by_wall(audit, context->wall_ms);
    }
}

static void note_application(struct audit *audit, struct ask *ask, const char *code, uint64_t fingerprint)
{
    size_t number = ++audit->n_applications;
    audit->applications =
        audit_grow(audit->applications, number, &audit->applications_capacity, sizeof *audit->applications);
    audit->applications[number] = (struct application){
        .index = audit->hearing.index, .fingerprint = fingerprint, .previous = ask->last_application};
    ask->last_application = number;
    ask->applications += !ask->waits || !audit_may_be_waited_out(code);
    if (ask->applications > ask->attempts && !(ask->repeats && ask->attempts > 0)) {
        sim_fail(audit->world,
                 "a command of kind %d was applied %" PRIu64 " times, at last at index %" PRIu64
                 ", and asked for %" PRIu64 " times",
                 (int)ask->command.kind, ask->applications, audit->hearing.index, ask->attempts);
    }
}

/* Handles a command that concerns the cluster itself. Of membership changes, it checks only that new ids are
 * consecutive. */
static void came_out_of_cluster(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    bool is_new = command->kind == COMMAND_ADD_MEMBER && outcome->code == OUTCOME_DONE && !outcome->repeated;
    if (is_new && outcome->member.id != audit->next_member_id) {
        sim_fail(audit->world, "a new member has id %" PRIu64 " instead of %" PRIu64, outcome->member.id,
                 audit->next_member_id);
    }
    audit->next_member_id += is_new;
    audit->counts->refused_change_in_progress += outcome->code == OUTCOME_CHANGE_IN_PROGRESS;
    audit->counts->refused_name_in_use += outcome->code == OUTCOME_NAME_IN_USE;
    audit->counts->refused_last_voter += outcome->code == OUTCOME_LAST_VOTER;
    audit->counts->refused_would_lose_quorum += outcome->code == OUTCOME_WOULD_LOSE_QUORUM;
    audit->counts->replacements += command->kind == COMMAND_END_CHANGE;
    if (command->kind == COMMAND_LEADER) {
        audit->leader_index = audit->hearing.index;
        audit->leader_ms = audit->hearing.now_ms;
        struct contract_answer answer;
        contract_model_apply(audit->model, &(struct contract_command){.kind = CONTRACT_LEADER}, &answer);
    }
    if (command->kind == COMMAND_RULES) {
        contract_model_raise_rules(audit->model, command->rules.version);
    } else if (command->kind == COMMAND_LEADER && command->leader.member_id_floor > audit->next_member_id) {
        audit->next_member_id = command->leader.member_id_floor;
    }
}

static bool is_asked_for(enum command_kind kind)
{
    return kind != COMMAND_NOOP && kind != COMMAND_LEADER && kind != COMMAND_RULES && kind != COMMAND_PUT_NODE &&
           (kind < COMMAND_ADD_MEMBER || kind > COMMAND_TRANSFER);
}

static void expect(struct audit *audit, const struct ask *ask, struct contract_answer *answer)
{
    audit_count_answer(audit, &ask->command, answer);
    audit_believe_applied(audit, ask, answer);
    answer->policy.overdue_ms = 0; /* as in fingerprint_outcome */
    contract_shown_answer(audit->model, &ask->command, answer, &audit->expected);
}

/* Applies the command to the model, and returns the code of the model's answer. */
static const char *apply_to_model(struct audit *audit, const struct ask *ask)
{
    const struct contract_command *command = &ask->command;
    struct contract_answer answer;
    text_clear(&audit->expected);
    contract_model_apply(audit->model, command, &answer);
    const char *code = answer.code;
    expect(audit, ask, &answer);
    for (int i = 0; command->kind == CONTRACT_RENEW_BATCH && i < command->n_renewals; i++) {
        contract_model_renew(audit->model, &command->renewals[i], &answer);
        expect(audit, ask, &answer);
    }
    const char *schedule = command->n_renewals > 0 ? command->renewals[0].schedule : command->name;
    memcpy(audit->touched, schedule, sizeof audit->touched);
    return code;
}

/* Ticks and agent timeouts come from the leader, so they have no ask. Only their outcomes are compared with the
 * model. */
static void came_out_of_leader(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    const struct ask own = {.command = command->kind == COMMAND_TICK ? core_tick(&command->tick)
                                                                     : core_agent_timeout(&command->agent_timeout)};
    (void)apply_to_model(audit, &own);
    audit_follow_hosts(audit, &own.command, outcome);
    compare(audit, "the first to apply", audit_tell(audit, &own));
}

/* Finds the ask for an applied command, after undoing the leader's changes: it adds facts, and sets keeps_existing
 * in a waiter's later tries. No simulated client sets keeps_existing in an acquire. */
static struct ask *find_ask(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    struct command asked = *command;
    struct firing_facts *added = asked.kind == COMMAND_ACQUIRE         ? &asked.acquire.facts
                                 : asked.kind == COMMAND_PUT_TIMETABLE ? &asked.put_timetable.facts
                                                                       : nullptr;
    struct contract_facts facts = {0};
    if (added != nullptr) {
        facts = core_facts(added);
        *added = (struct firing_facts){0};
    }
    if (asked.kind == COMMAND_ACQUIRE) {
        asked.acquire.parents = (struct parent_facts){0};
        asked.acquire.wait_age = WAIT_NONE;
    }
    if (asked.kind == COMMAND_RENEW) {
        asked.renew.reboot.n_voters = 0;
    }
    struct declaration declaration;
    bool is_later_try = asked.kind == COMMAND_ACQUIRE && asked.acquire.declaration != nullptr &&
                        asked.acquire.declaration->keeps_existing;
    if (is_later_try) {
        declaration = *asked.acquire.declaration;
        declaration.keeps_existing = false;
        asked.acquire.declaration = &declaration;
    }
    struct ask *ask = audit_find_ask(audit, audit_fingerprint_command(audit, &asked));
    if (ask == nullptr || (is_later_try && (!ask->waits || ask->last_application == 0))) {
        return nullptr;
    }
    ask->command.facts = facts;
    if (asked.kind == COMMAND_ACQUIRE) {
        ask->command.declaration.keeps_existing = is_later_try;
        ask->command.wait_age = (enum contract_wait_age)command->acquire.wait_age;
        ask->command.parents = audit_parent_facts(&command->acquire.parents, outcome);
    }
    return ask;
}

void audit_came_out(struct audit *audit, const struct command *command, const struct outcome *outcome)
{
    uint64_t of_command = audit_fingerprint_command(audit, command);
    uint64_t of_outcome = fingerprint_outcome(audit, outcome);
    hear(audit, of_command);
    hear(audit, of_outcome);
    if (!audit->hearing.is_first || audit->world->failed) {
        return;
    }
    if (!is_asked_for(command->kind)) {
        came_out_of_cluster(audit, command, outcome);
        return;
    }
    audit_follow_jobs(audit, command, outcome);
    if (command->kind == COMMAND_TICK || command->kind == COMMAND_AGENT_TIMEOUT) {
        came_out_of_leader(audit, command, outcome);
        return;
    }
    struct ask *ask = find_ask(audit, command, outcome);
    if (ask == nullptr) {
        sim_fail(audit->world, "index %" PRIu64 " has a command of kind %d that nobody asked for", audit->hearing.index,
                 (int)command->kind);
        return;
    }
    const char *code = apply_to_model(audit, ask);
    audit_check_late_grant(audit, ask, outcome);
    audit_follow_rolling(audit, &ask->command, outcome);
    audit_follow_hosts(audit, &ask->command, outcome);
    compare(audit, "the first to apply", audit_tell(audit, ask));
    note_application(audit, ask, code, audit_fingerprint(audit, outcome));
}

/* ---- what is refused without an entry ---- */

/* Checks an unlogged refusal on a copy of the model: logging the command would give the same outcome, and no event. */
static void judge_refusal(struct audit *audit, const struct apply_context *context, const struct ask *ask,
                          const struct outcome *outcome)
{
    struct contract_entry entry = contract_model_time(audit->model);
    if (context != nullptr) {
        entry = (struct contract_entry){
            .now_ms = context->now_ms, .wall_ms = context->wall_ms, .wall_is_agreed = context->wall_is_agreed};
    }
    const struct contract_event *events;
    struct contract_answer answer;
    struct contract_model *model = contract_model_copy(audit->model);
    contract_model_advance(model, &entry);
    size_t n_events = contract_model_events(model, &events);
    contract_model_apply(model, &ask->command, &answer);
    n_events += contract_model_events(model, &events);
    text_clear(&audit->expected);
    contract_shown_answer(model, &ask->command, &answer, &audit->expected);
    contract_model_close(model);
    (void)fingerprint_outcome(audit, outcome);
    compare(audit, "a refusal without an entry", audit_tell(audit, ask));
    if (n_events > 0) {
        sim_fail(audit->world, "this needs an entry, and was refused without one: %s", audit_tell(audit, ask));
    }
}

void audit_unlogged(struct audit *audit, const struct lock_table *table, const struct apply_context *context,
                    const struct command *command, const struct outcome *outcome)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    struct ask *ask = find_ask(audit, command, outcome);
    if (ask == nullptr) {
        sim_fail(audit->world, "a command that nobody asked for was answered at index %" PRIu64, counts.index);
        return;
    }
    size_t number = ++audit->n_refusals;
    audit->refusals = audit_grow(audit->refusals, number, &audit->refusals_capacity, sizeof *audit->refusals);
    audit->refusals[number] = (struct unlogged_refusal){.index = counts.index,
                                                        .at_ns = audit->world->now_ns,
                                                        .fingerprint = audit_fingerprint(audit, outcome),
                                                        .previous = ask->last_refusal};
    ask->last_refusal = number;
    audit_count_refusal(audit->counts, released_code_name(outcome->code), outcome->notes.is_below_floor);
    if (counts.index == audit->index && number % MODEL_EVERY == 0) {
        judge_refusal(audit, context, ask, outcome);
    }
}

/* ---- after each entry ---- */

static struct audit_content content_of(const struct audit *audit)
{
    struct contract_counts counts;
    contract_model_count(audit->model, &counts);
    struct audit_content content = {.policies = (unsigned)counts.policies};
    const char *ids[CONTRACT_SCHEDULES];
    size_t n_ids = contract_model_schedules(audit->model, ids);
    for (size_t i = 0; i < n_ids; i++) {
        const struct contract_run *holders[CONTRACT_SLOTS];
        size_t n_holders = contract_model_holders(audit->model, ids[i], holders);
        for (size_t j = 0; j < n_holders; j++) {
            content.revoking += holders[j]->outcome == CONTRACT_REVOKED;
        }
    }
    return content;
}

static void move_on(struct audit *audit, const char *node, uint64_t index, struct lock_table *table)
{
    audit->points = audit_grow(audit->points, index, &audit->points_capacity, sizeof *audit->points);
    audit->points[index] = (struct point){.known = true,
                                          .digest = lock_table_digest(table),
                                          .commands = audit->hearing.fingerprint,
                                          .content = content_of(audit)};
    audit->index = index;
    audit->counts->entries++;
    audit_follow_ledgers(audit, table);
    look(audit, node, table);
}

static void compare_state(struct audit *audit, const char *node, uint64_t index, struct lock_table *table)
{
    struct digest128 digest = lock_table_digest(table);
    audit->counts->comparisons++;
    if (!digest128_equal(&audit->points[index].digest, &digest)) {
        sim_fail(audit->world, "%s has another state than the first at index %" PRIu64, node, index);
    }
}

static void follow(struct audit *audit, const char *node, uint64_t index, struct lock_table *table)
{
    if (index > audit->index || !audit->points[index].known) {
        sim_fail(audit->world, "%s is at index %" PRIu64 ", and nobody was heard applying it", node, index);
        return;
    }
    const struct point *point = &audit->points[index];
    bool heard = audit->hearing.table == table; /* false: a snapshot was installed */
    if (!heard || index % DIGEST_EVERY == 0) {
        compare_state(audit, node, index, table);
    }
    if (heard && audit->hearing.fingerprint != point->commands) {
        sim_fail(audit->world, "%s applied something else than the first at index %" PRIu64, node, index);
    }
    if (!heard) {
        lock_table_check(table);
    }
    if (index == audit->index && (!heard || rng_chance(&audit->rng, 200))) {
        look(audit, node, table);
    }
}

void audit_applied(struct audit *audit, const char *node, struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    bool heard = audit->hearing.table == table && audit->hearing.index == counts.index;
    if (heard && audit->hearing.is_first) {
        if (counts.next_member_id != audit->next_member_id) {
            sim_fail(audit->world, "%s counts members wrong at index %" PRIu64, node, counts.index);
        }
        move_on(audit, node, counts.index, table);
    } else if (counts.index > 0) { /* index 0: a snapshot from before the first command */
        follow(audit, node, counts.index, table);
    }
    audit->hearing.table = nullptr;
    if (rng_below(&audit->rng, CHECK_EVERY) == 0) {
        lock_table_check(table);
    }
}

void audit_at_rest(struct audit *audit, const char *node, struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    if (counts.index > 0 && counts.index <= audit->index && audit->points[counts.index].known) {
        compare_state(audit, node, counts.index, table);
    }
    if (counts.index == audit->index) {
        audit_check_ledgers(audit, table);
    }
}

uint64_t audit_newest_token(const struct audit *audit)
{
    return audit->n_grants == 0 ? 0 : audit->grants[audit->n_grants - 1].token;
}

void audit_read(struct audit *audit, const char *node, uint64_t floor, struct lock_table *table)
{
    struct lock_table_counts counts;
    lock_table_count(table, &counts);
    audit->counts->reads++;
    if (counts.index < floor) {
        sim_fail(audit->world, "a read on %s shows index %" PRIu64 ", and %" PRIu64 " had been acknowledged before",
                 node, counts.index, floor);
    }
    audit->floor = counts.index > audit->floor ? counts.index : audit->floor;
    if (counts.index == audit->index && counts.index > 0) {
        look(audit, node, table);
    }
}

struct audit_content audit_content_at(const struct audit *audit, uint64_t index)
{
    while (index > 0 && (index > audit->index || !audit->points[index].known)) {
        index--; /* entries that the audit did not see have no commands */
    }
    return index == 0 ? (struct audit_content){0} : audit->points[index].content;
}

void audit_leads(struct audit *audit, const char *node, uint64_t term)
{
    if (term >= audit->n_terms) {
        audit->leaders = realloc(audit->leaders, (term + TERMS_STEP) * sizeof *audit->leaders);
        CHECK(audit->leaders != nullptr);
        memset(audit->leaders + audit->n_terms, 0, (term + TERMS_STEP - audit->n_terms) * sizeof *audit->leaders);
        audit->n_terms = term + TERMS_STEP;
    }
    uint64_t who = 1 + (uint64_t)(unsigned char)node[1];
    if (audit->leaders[term] == 0) {
        audit->leaders[term] = who;
        audit->lives_ns = 0;
        audit->counts->leader_changes++;
    } else if (audit->leaders[term] != who) {
        sim_fail(audit->world, "%s is the second leader of term %" PRIu64, node, term);
    }
}
