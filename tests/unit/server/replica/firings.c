#include "firings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

void firings_set_time(struct cluster *cluster, int64_t at_s)
{
    for (unsigned i = 0; i < cluster->n; i++) {
        cluster->nodes[i].sim->wall_ms = at_s * 1000 - (int64_t)cluster_now_ms(cluster);
    }
    cluster_run(cluster, 1000);
}

struct node *firings_begin(struct cluster *cluster, unsigned n, uint64_t seed)
{
    cluster_open(cluster, n, seed);
    cluster_start_all(cluster);
    (void)cluster_wait_leader(cluster);
    cluster_run(cluster, 2500); /* all streams are up */
    firings_set_time(cluster, NOON_S);
    return cluster_wait_leader(cluster);
}

int64_t firings_now_ms(const struct cluster *cluster)
{
    return cluster->nodes[cluster->n - 1].sim->wall_ms + (int64_t)cluster_now_ms(cluster);
}

void firings_run_until(struct cluster *cluster, int64_t at_s, uint64_t later_ms)
{
    int64_t left_ms = at_s * 1000 + (int64_t)later_ms - firings_now_ms(cluster);
    assert_true(left_ms >= 0);
    cluster_run(cluster, (uint64_t)left_ms);
}

/* ---- requests ---- */

struct declaration declaration_cron(const char *cron, const char *zone)
{
    return (struct declaration){.definition = {.cron = slice_of(cron), .timezone = slice_of(zone), .max_attempts = 1}};
}

struct declaration declaration_every(uint64_t every_ms)
{
    return (struct declaration){.definition = {.every_ms = every_ms, .timezone = slice_of("UTC"), .max_attempts = 1}};
}

static void request_done(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct request *request = OWNER_OF(operation, struct request, ask.operation);
    struct ask *ask = &request->ask;
    assert_false(ask->answered);
    ask->answered = true;
    ask->status = status;
    ask->answered_ns = ask->cluster->world.now_ns;
    if (status != OPERATION_APPLIED) {
        return;
    }
    ask->code = outcome->code;
    request->notes = outcome->notes;
    request->repeated = outcome->repeated;
    if (outcome->has_grant) {
        ask->token = outcome->grant.token;
        (void)snprintf(request->granted, sizeof request->granted, "%.*s", SLICE_PRINT(outcome->grant.occurrence));
    }
}

static void request_begin(struct node *node, struct request *request)
{
    memset(request, 0, sizeof *request);
    ask_begin(node, &request->ask);
    request->ask.operation.done = request_done;
}

void request_put(struct node *node, struct request *request, const char *schedule, struct declaration declaration)
{
    request_begin(node, request);
    (void)snprintf(request->ask.schedule, sizeof request->ask.schedule, "%s", schedule);
    request->ask.operation.command = (struct command){
        .kind = COMMAND_PUT_TIMETABLE,
        .put_timetable = {.schedule_id = slice_of(request->ask.schedule), .declaration = declaration},
    };
    replica_submit(node->replica, &request->ask.operation);
}

void declare(struct node *node, const char *schedule, struct declaration declaration)
{
    struct request request;
    request_put(node, &request, schedule, declaration);
    expect_done(node->cluster, &request.ask);
}

void request_acquire(struct node *node, struct request *request, struct acquire_command acquire, uint64_t wait_ms)
{
    request_begin(node, request);
    acquire.holder = acquire.idempotency_key = slice_of(request->ask.key);
    acquire.has_ttl = true;
    acquire.ttl_ms = 600000;
    if (acquire.declaration != nullptr) {
        request->declaration = *acquire.declaration;
        acquire.declaration = &request->declaration;
    }
    request->ask.operation.command = (struct command){.kind = COMMAND_ACQUIRE, .acquire = acquire};
    request->ask.operation.wait_ms = wait_ms;
    replica_submit(node->replica, &request->ask.operation);
}

/* ---- the table ---- */

static struct firing_view views[FIRINGS_MAX];

size_t ledger_size(struct node *node, const char *schedule)
{
    return lock_table_firings(replica_table(node->replica), slice_of(schedule), FIRINGS_MAX, views);
}

struct firing_image ledger_record(struct node *node, const char *schedule, size_t i)
{
    assert_true(i < ledger_size(node, schedule));
    return views[i].record;
}

int64_t cursor_s(struct node *node, const char *schedule)
{
    struct timetable_plan plan;
    assert_true(lock_table_plan(replica_table(node->replica), slice_of(schedule), &plan));
    return plan.next_s;
}
