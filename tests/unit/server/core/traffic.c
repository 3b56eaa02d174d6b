#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "core/hosts.h"
#include "core/model/instant.h"
#include "core/rounds.h"
#include "traffic.h"

const char *const traffic_jobs[TRAFFIC_JOBS] = {"job", "next", "job@h0"}; /* the last id looks like a participant's */
static const char *const hosts[TRAFFIC_HOSTS] = {"h0", "h1", "h2", "h3", "h4"};

uint32_t traffic_below(struct traffic *t, uint32_t n)
{
    t->random = t->random * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(t->random >> 33) % n;
}

static bool often(struct traffic *t)
{
    return traffic_below(t, 2) == 0;
}

static bool rarely(struct traffic *t)
{
    return traffic_below(t, t->rarity) == 0;
}

static int64_t now_s(const struct traffic *t)
{
    return firings_wall_ms(&t->f) / 1000;
}

/* Whether the leader would answer without a log entry. */
static bool is_answered_early(struct fixture *f, const struct command *command, struct outcome *outcome)
{
    switch (command->kind) {
    case COMMAND_ACQUIRE:
        return lock_table_refuses(f->table, &f->context, &command->acquire, outcome);
    case COMMAND_PUT_TIMETABLE:
        return lock_table_put_is_unchanged(f->table, &command->put_timetable, f->context.wall_ms, outcome);
    case COMMAND_HEARTBEAT:
        return lock_table_heartbeat_is_unchanged(f->table, &command->heartbeat, outcome);
    default:
        return false;
    }
}

static void apply(struct traffic *t, struct command command)
{
    struct fixture *f = &t->f;
    struct outcome early;
    fixture_begin_entry(f);
    bool is_early = is_answered_early(f, &command, &early);
    lock_table_apply(f->table, &f->context, &command, &f->outcome);
    if (is_early) {
        expect_code(&f->outcome, early.code);
    }
}

/* ---- hosts ---- */

static struct constraints draw_constraints(struct traffic *t)
{
    struct constraints constraints = {.group = slice_of(rarely(t) ? "group" : nullptr)};
    if (t->job == traffic_jobs[1] && rarely(t)) {
        constraints.after = slice_of("job\n");
    }
    if (t->is_member) {
        constraints.job = slice_of(t->job);
        constraints.parallel = rarely(t) ? PARALLEL_ALL : 2;
        constraints.pause_ms = rarely(t) ? 5000 : 0;
        constraints.halts = t->halts;
    }
    return constraints;
}

static struct declaration draw_declaration(struct traffic *t)
{
    struct declaration declaration = {.definition = every(MINUTELY)};
    declaration.definition.every_ms *= rarely(t) ? 2 : 1;
    declaration.definition.window_ms = rarely(t) ? 5 * MINUTE_MS : 0;
    declaration.definition.max_attempts = rarely(t) ? 2 : 1;
    declaration.keeps_existing = rarely(t);
    declaration.has_estimate = rarely(t);
    declaration.info.estimate_ms = declaration.has_estimate ? 1000 : 0;
    declaration.info.description = slice_of(rarely(t) ? "described" : nullptr);
    declaration.info.source = slice_of(rarely(t) ? "a file" : nullptr);
    return declaration;
}

static void declare(struct traffic *t)
{
    struct command command = firings_put_command(&t->f, t->host, draw_declaration(t));
    command.put_timetable.schedule_id = slice_of(t->id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints = draw_constraints(t);
    apply(t, command);
}

static void withdraw(struct traffic *t)
{
    struct delete_timetable_command deletion = {slice_of(t->id), .is_admin = true};
    if (often(t)) {
        deletion = (struct delete_timetable_command){slice_of(t->id), slice_of(t->host),
                                                     .agent = slice_of(often(t) ? "a" : nullptr)};
    }
    apply(t, (struct command){.kind = COMMAND_DELETE_TIMETABLE, .delete_timetable = deletion});
}

static void beat(struct traffic *t)
{
    char jobs[64];
    char problem[64];
    (void)snprintf(jobs, sizeof jobs, "%s\nzzz\n", t->id);
    (void)snprintf(problem, sizeof problem, "%s gone\n", rarely(t) ? "zzz" : t->id);
    struct heartbeat_command heartbeat = {
        .host = slice_of(t->host),
        .agent = slice_of(rarely(t) ? "b" : "a"),
        .report = {.version = slice_of("1"), .forget_after_ms = 10 * MINUTE_MS, .jobs = slice_of(jobs)}};
    heartbeat.report.cannot_start = slice_of(rarely(t) ? problem : "");
    heartbeat.is_stopping = rarely(t);
    apply(t, (struct command){.kind = COMMAND_HEARTBEAT, .heartbeat = heartbeat});
}

/* Draws the occurrence of an acquire, which is usually the current firing. */
static void draw_occurrence(struct traffic *t, struct acquire_command *acquire, char name[FIRING_NAME_BYTES])
{
    struct timetable_plan plan;
    struct firing_view views[4];
    size_t n = lock_table_firings(t->f.table, acquire->schedule_id, 4, views);
    const struct firing_image *record = n > 0 && often(t) ? &views[traffic_below(t, (uint32_t)n)].record : nullptr;
    int64_t at_s = record != nullptr ? record->planned_s : (now_s(t) / 60 + (rarely(t) ? 1 : 0)) * 60;
    instant_render(at_s, name);
    acquire->occurrence = slice_of(name);
    if (record != nullptr && record->trigger != 0) {
        acquire->occurrence = firing_name(record, name);
    } else if (lock_table_plan(t->f.table, acquire->schedule_id, &plan)) {
        firings_resolve(&plan.definition, at_s, &acquire->facts);
    }
}

static void acquire(struct traffic *t)
{
    char name[FIRING_NAME_BYTES];
    struct parent_query query;
    struct command command = firings_acquire_command(&t->f, (struct firing_ask){.holder = t->host, .is_bare = true});
    struct acquire_command *ask = &command.acquire;
    ask->schedule_id = slice_of(t->id);
    ask->facts = (struct firing_facts){0};
    ask->ttl_ms = rarely(t) ? 5 * MINUTE_MS : MINUTE_MS;
    ask->is_provisional = rarely(t);
    ask->has_estimate = rarely(t);
    ask->estimate_ms = ask->has_estimate ? 2000 : 0;
    ask->knows_reruns = true;
    ask->may_overlap = rarely(t);
    ask->decline = rarely(t) ? FIRING_REASON_DECLINED + traffic_below(t, 3) : FIRING_REASON_NONE;
    ask->has_constraints = !rarely(t);
    ask->constraints = ask->has_constraints ? draw_constraints(t) : (struct constraints){0};
    if (!rarely(t)) {
        draw_occurrence(t, ask, name);
    }
    if (lock_table_parents(t->f.table, ask, &query)) {
        ask->parents = (struct parent_facts){query.hash, query.at_s, {query.at_s / 60 * 60}};
    }
    apply(t, command);
}

static void release_as(struct traffic *t, enum run_outcome outcome)
{
    struct run_view runs[2];
    size_t n = lock_table_runs(t->f.table, slice_of(t->id), rarely(t) ? 2 : 1, runs);
    if (n == 0) {
        return;
    }
    struct release_command release = {slice_of(t->id), runs[n - 1].token, .has_outcome = true, .outcome = outcome};
    release.report.message = slice_of(often(t) ? "output" : nullptr);
    release.report.has_exit_code = often(t);
    if (outcome == RUN_ABANDONED && rarely(t)) {
        release.report.failure = FIRING_REASON_DECLINED + traffic_below(t, 3);
    }
    apply(t, (struct command){.kind = COMMAND_RELEASE, .release = release});
}

static void release(struct traffic *t)
{
    release_as(t, rarely(t) ? RUN_ENDED : RUN_SUCCEEDED + traffic_below(t, 3));
}

static void run(struct traffic *t)
{
    acquire(t);
    t->f.now_ms += traffic_below(t, 2) * 1000ull;
    release(t);
}

static void fail_to_start(struct traffic *t)
{
    acquire(t);
    release_as(t, RUN_ABANDONED);
}

/* ---- the leader ---- */

static void pass_time(struct traffic *t)
{
    t->f.now_ms += traffic_below(t, rarely(t) ? 400000 : 40000);
}

static void tick(struct traffic *t)
{
    struct name_copy id = {0};
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    pass_time(t);
    for (struct timetable_plan plan; lock_table_plan_after(t->f.table, name_copy_get(&id), &plan);) {
        name_copy_set(&id, plan.schedule_id);
        if (!rarely(t)) {
            apply(t, firings_tick_command_of(&t->f, name_copy_get(&id), instants_s));
        }
    }
}

static void time_out(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_AGENT_TIMEOUT,
                              .agent_timeout = {.host = slice_of(t->host), .agent = slice_of(rarely(t) ? "b" : "a")}});
}

static void outage(struct traffic *t)
{
    t->f.wall_ahead_ms += rarely(t) ? 3 * DAY_S * 1000 : 1000LL * traffic_below(t, 60);
    t->f.now_ms++;
    apply(t, (struct command){.kind = COMMAND_LEADER});
}

/* ---- the operator ---- */

static struct slice job_or_member(struct traffic *t)
{
    return slice_of(often(t) ? t->job : t->id);
}

static void put_timetable(struct traffic *t)
{
    struct declaration declaration = draw_declaration(t);
    declaration.is_admin = true;
    declaration.definition.is_enforced = often(t);
    struct command command = firings_put_command(&t->f, nullptr, declaration);
    command.put_timetable.schedule_id = job_or_member(t);
    apply(t, command);
}

static void put_policy(struct traffic *t)
{
    struct policy policy = policy_default();
    policy.slots += traffic_below(t, 2);
    policy.expected_every_ms = traffic_below(t, 2) * MINUTE_MS;
    policy.group = slice_of(rarely(t) ? "group" : nullptr);
    apply(t, (struct command){.kind = COMMAND_PUT_SCHEDULE, .put_schedule = {job_or_member(t), policy}});
}

static void freeze(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_PUT_FREEZE,
                              .put_freeze = {job_or_member(t), slice_of("ops"), slice_of("why"), .ttl_ms = MINUTE_MS}});
}

static void drain(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_PUT_DRAIN,
                              .put_drain = {slice_of(t->host), slice_of("ops"), slice_of("why"), 3 * MINUTE_MS}});
}

static void trigger(struct traffic *t)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%u", traffic_below(t, 30));
    struct trigger_command command = {job_or_member(t), .idempotency_key = slice_of(key)};
    command.rerun_of_s = rarely(t) ? (now_s(t) / 60 - traffic_below(t, 3)) * 60 : 0;
    command.is_forced = rarely(t);
    apply(t, (struct command){.kind = COMMAND_TRIGGER, .trigger = command});
}

static void end_run(struct traffic *t)
{
    const struct slice id = job_or_member(t);
    apply(t, (struct command){.kind = COMMAND_REVOKE,
                              .revoke = {id, slice_of("ops"), slice_of("why"), .is_stop = often(t)}});
}

static void resume(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_RESUME, .resume.schedule_id = job_or_member(t)});
}

static void forget(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of(t->host)}});
}

static void purge(struct traffic *t)
{
    apply(t, (struct command){.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule = {job_or_member(t)}});
}

/* ---- choosing the next action ---- */

static const struct action {
    void (*perform)(struct traffic *t);
    uint32_t weight; /* out of 8 */
} actions[] = {{tick, 8},    {declare, 4},       {withdraw, 1},      {beat, 6},      {acquire, 8},
               {release, 6}, {run, 8},           {fail_to_start, 6}, {pass_time, 2}, {time_out, 3},
               {outage, 1},  {put_timetable, 1}, {put_policy, 1},    {freeze, 1},    {drain, 1},
               {trigger, 2}, {end_run, 1},       {resume, 1},        {forget, 1},    {purge, 1}};
#define ACTIONS (uint32_t)_Countof(actions)

void traffic_open(struct traffic *t, uint64_t seed)
{
    *t = (struct traffic){.random = checksum_64(&seed, sizeof seed)};
    firings_open(&t->f);
    lock_table_observe(t->f.table, nullptr, nullptr);
    for (uint32_t i = 1; i < ACTIONS; i++) {
        t->omitted |= traffic_below(t, actions[i].weight + 1) == 0 ? 1u << i : 0;
    }
    t->n_jobs = often(t) ? 1 : 1 + traffic_below(t, TRAFFIC_JOBS);
    t->n_hosts = 1 + traffic_below(t, TRAFFIC_HOSTS);
    t->member_share = traffic_below(t, 5);
    t->rarity = 3u << traffic_below(t, 3);
    t->halts = often(t);
}

void traffic_step(struct traffic *t)
{
    uint32_t i;
    do {
        i = traffic_below(t, ACTIONS);
    } while ((t->omitted >> i & 1) != 0 || traffic_below(t, 8) >= actions[i].weight);
    t->job = traffic_jobs[traffic_below(t, t->n_jobs)];
    t->host = hosts[traffic_below(t, t->n_hosts)];
    t->is_member = traffic_below(t, 4) < t->member_share;
    (void)snprintf(t->id, sizeof t->id, "%s%s%s", t->job, t->is_member ? "@" : "", t->is_member ? t->host : "");
    t->f.no_growth = traffic_below(t, 8 * t->rarity) == 0;
    t->f.wall_is_agreed = traffic_below(t, 8 * t->rarity) != 0;
    actions[i].perform(t);
}
