#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "status_fixture.h"

struct job_summary summary;
struct job_status job;

struct status_time now_of(const struct fixture *f)
{
    return (struct status_time){.now_ms = f->now_ms, .wall_ms = firings_wall_ms(f)};
}

int64_t wall_of(int64_t s)
{
    return (T0_S + s) * 1000;
}

const char *scan_all(struct fixture *f, struct status_scan *scan)
{
    static char ids[256];
    size_t len = 0;
    ids[0] = 0;
    for (struct status_match match; !scan->is_done;) {
        if (status_scan_step(f->table, scan, now_of(f), &match)) {
            len += (size_t)snprintf(ids + len, sizeof ids - len, "%.*s ", SLICE_PRINT(match.id));
            assert_true(len < sizeof ids);
        }
    }
    return ids;
}

bool finish_summary(struct fixture *f)
{
    while (!job_summary_step(&summary, f->table, now_of(f))) {
    }
    return status_of_job(f->table, &summary, now_of(f), &job);
}

const char *look(struct fixture *f)
{
    struct status_scan scan = {.filter.states = JOB_STATES_ALL};
    const char *ids = scan_all(f, &scan);
    struct status_scan count = {0};
    for (struct status_match match; !count.is_done;) {
        assert_false(status_count_step(f->table, &count, now_of(f), &match));
    }
    assert_memory_equal(count.counts, scan.counts, sizeof scan.counts);
    job_summary_begin(&summary, f->table, nullptr, slice_of("job"));
    bool is_job = finish_summary(f);
    assert_string_equal(ids, is_job ? "job " : "");
    assert_true(!is_job || scan.counts[job.state] == 1);
    return is_job ? job_state_names[job.state] : "no job";
}

void beat(struct fixture *f, struct beat given)
{
    const struct agent_report report = {.version = slice_of("1"),
                                        .forget_after_ms = HOUR_MS,
                                        .jobs = slice_of(given.jobs != nullptr ? given.jobs : "job\n"),
                                        .cannot_start = slice_of(given.cannot_start ? "job no such file\n" : "")};
    const struct command command = {.kind = COMMAND_HEARTBEAT,
                                    .heartbeat = {.host = slice_of(given.host),
                                                  .agent = slice_of(given.agent != nullptr ? given.agent : "a"),
                                                  .report = report,
                                                  .is_stopping = given.is_stopping}};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

void time_out(struct fixture *f, const char *host)
{
    const struct command command = {.kind = COMMAND_AGENT_TIMEOUT,
                                    .agent_timeout = {.host = slice_of(host), .agent = slice_of("a")}};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

void drain(struct fixture *f, const char *host)
{
    const struct put_drain_command command = {slice_of(host), slice_of("ops"), slice_of("why"), 0};
    expect_code(fixture_apply(f, &(struct command){COMMAND_PUT_DRAIN, .put_drain = command}), OUTCOME_DONE);
}

void declare(struct fixture *f, const char *host, uint64_t estimate_ms)
{
    const struct declaration declaration = {
        .definition = every(HOURLY), .has_estimate = estimate_ms != 0, .info.estimate_ms = estimate_ms};
    expect_code(firings_put(f, host, declaration), OUTCOME_DONE);
}

void open_with_agents(struct fixture *f)
{
    firings_open(f);
    beat(f, (struct beat){.host = "h1"});
    beat(f, (struct beat){.host = "h2"});
    declare(f, "h1", 0);
    declare(f, "h2", 0);
}

void outage(struct fixture *f, int64_t s)
{
    fixture_tick(f);
    f->wall_ahead_ms += s * 1000 - 1;
    f->now_ms++;
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_LEADER}), OUTCOME_DONE);
}

void entry_at(struct fixture *f, int64_t s)
{
    firings_at(f, s);
    fixture_tick(f);
}

uint64_t grant_for_an_hour(struct fixture *f, const char *holder)
{
    return fixture_grant(f, (struct ask){.holder = holder, .ttl_ms = HOUR_MS});
}

void run_planned(struct fixture *f, int64_t s)
{
    firings_tick_at(f, s);
    firings_run(f, s, RUN_SUCCEEDED);
}

void run_extra(struct fixture *f, const char *host, int64_t s)
{
    char name[32] = "";
    (void)snprintf(name, sizeof name, "batch-%d", (int)s);
    firings_at(f, s);
    uint64_t token = firings_grant(f, (struct firing_ask){.holder = host, .occurrence = name});
    expect_code(fixture_release(f, "job", token, RUN_SUCCEEDED), OUTCOME_DONE);
}

const char *member_id(const char *host, const char *end)
{
    static char id[32];
    (void)snprintf(id, sizeof id, "job@%s%s", host, end);
    return id;
}

void declare_member(struct fixture *f, const char *host, struct constraints constraints, struct declaration declaration)
{
    char id[32];
    constraints.job = slice_is_present(constraints.job) ? constraints.job : slice_of("job");
    (void)snprintf(id, sizeof id, "%.*s@%s", SLICE_PRINT(constraints.job), host);
    struct command command = firings_put_command(f, host, declaration);
    command.put_timetable.schedule_id = slice_of(id);
    command.put_timetable.has_constraints = true;
    command.put_timetable.constraints = constraints;
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

void join_with(struct fixture *f, const char *host, struct constraints constraints)
{
    beat(f, (struct beat){.host = host, .jobs = member_id(host, "\n")});
    declare_member(f, host, constraints, (struct declaration){.definition = every(HOURLY)});
}

void join(struct fixture *f, const char *host, bool halts)
{
    join_with(f, host, (struct constraints){.parallel = 1, .halts = halts});
}

void open_rolling(struct fixture *f, bool halts)
{
    firings_open(f);
    join(f, "h1", halts);
    join(f, "h2", halts);
}

void tick_all_at(struct fixture *f, int64_t s)
{
    struct name_copy id = {0};
    firings_at(f, s);
    for (struct timetable_plan plan; lock_table_plan_after(f->table, name_copy_get(&id), &plan);) {
        bool is_due = plan.next_s <= T0_S + s;
        name_copy_set(&id, plan.schedule_id);
        const struct tick_command tick = {.schedule_id = name_copy_get(&id),
                                          .hash = plan.hash,
                                          .expected_next_s = plan.next_s,
                                          .next_s = plan.next_s + (is_due ? 3600 : 0),
                                          .instants_s = &plan.next_s,
                                          .n_instants = is_due ? 1 : 0};
        (void)fixture_apply(f, &(struct command){.kind = COMMAND_TICK, .tick = tick});
    }
}

const struct outcome *member_ask(struct fixture *f, const char *host, enum firing_reason decline)
{
    int64_t at_s = (firings_wall_ms(f) / 1000 - T0_S) / 3600 * 3600;
    struct command command = firings_acquire_command(f, (struct firing_ask){.holder = host, .at_s = at_s});
    command.acquire.schedule_id = slice_of(member_id(host, ""));
    command.acquire.decline = decline;
    return fixture_apply(f, &command);
}

void member_run(struct fixture *f, const char *host, enum run_outcome outcome)
{
    expect_code(member_ask(f, host, FIRING_REASON_NONE), OUTCOME_DONE);
    expect_code(fixture_release(f, member_id(host, ""), f->outcome.grant.token, outcome), OUTCOME_DONE);
}

void forget(struct fixture *f, const char *host)
{
    expect_code(fixture_apply(f, &(struct command){.kind = COMMAND_FORGET_HOST, .forget_host = {slice_of(host)}}),
                OUTCOME_DONE);
}

void begin_reboot(struct fixture *f, const char *host, const char *group)
{
    char id[32];
    (void)snprintf(id, sizeof id, "os@%s", host);
    declare_member(f, host, (struct constraints){slice_of("os"), .parallel = 1, .group = slice_of(group)},
                   (struct declaration){.definition = every(HOURLY)});
    uint64_t token = fixture_grant(f, (struct ask){.id = id, .holder = host, .ttl_ms = HOUR_MS});
    const struct renew_command renewal = {slice_of(id), token, .phase = PHASE_REBOOTING};
    expect_code(fixture_apply(f, &(struct command){COMMAND_RENEW, .renew = renewal}), OUTCOME_DONE);
}
