/* The lock of a job without `ttl` grows with the time that the job has run. */
#include "scenario.h"

#define RUN_NIGHTLY "--cron '0 3 * * *'"

static json_int_t number_of(const char *schedule, const char *field)
{
    const json_t *holder = json_array_get(json_object_get(lock_of(schedule), "holders"), 0);
    return json_integer_value(json_object_get(holder, field));
}

static json_int_t ttl_of(const char *schedule)
{
    return number_of(schedule, "ttl_ms");
}

SCENARIO(a_long_job_survives_an_outage_of_nine_minutes)
{
    agent_start("a", "jobs: [{schedule: backup, " NIGHTLY ", shell: work 1h}]");
    advance_to("03:00");
    struct process *run = baton_start("b", "run dump " RUN_NIGHTLY " -- work 1h");
    struct process *plain = baton_start("b", "run plain --estimate 30s -- work 1h");
    advance_to("03:04");
    expect_between(ttl_of("backup"), 210 * SECOND_MS, 4 * MINUTE_MS);
    advance_to("03:30");
    expect_int(ttl_of("backup"), 10 * MINUTE_MS);
    node_kill(0);
    advance_to("03:39");
    node_start(0);
    advance_to("04:01");
    expect_exit(run, 0, "04:00..04:00:05");
    expect_exit(plain, 0, "04:00..04:00:05");
    expect_text(attempts_of("backup"), "a succeeded");
}

SCENARIO(a_lock_keeps_its_ttl_if_that_is_given_or_somebody_may_need_the_lock)
{
    agent_start("a", "defaults: {shell: work 1h}\njobs:\n"
                     "- {schedule: given, " NIGHTLY ", ttl: 1m}\n"
                     "- {schedule: twice, " NIGHTLY ", attempts: 2, window: 20m}\n"
                     "- {schedule: long, " NIGHTLY ", estimate: 20m}\n");
    advance_to("03:00");
    baton_start("b", "run option " RUN_NIGHTLY " --ttl 1m -- work 1h");
    advance_to("03:19");
    expect_int(ttl_of("given"), MINUTE_MS);
    expect_int(ttl_of("option"), MINUTE_MS);
    expect_int(ttl_of("twice"), MINUTE_MS);
    expect_int(ttl_of("long"), 20 * MINUTE_MS + 30 * SECOND_MS);
    advance_to("03:21");
    expect_int(ttl_of("twice"), 10 * MINUTE_MS); /* its window has closed */
}

SCENARIO(a_lock_grows_up_to_the_maximum_of_its_policy)
{
    baton_ok("schedule set backup --max-ttl 2m");
    advance_to("03:00");
    struct process *run = baton_start("a", "run backup " RUN_NIGHTLY " -- work 20m");
    advance_to("03:02:30");
    expect_int(ttl_of("backup"), 2 * MINUTE_MS);
    advance_to("03:21");
    expect_exit(run, 0, "03:20..03:20:05");
    expect_text(errors_of(run), "");
}

/* The runs outlast the firing of 03:15, so the one that counts is not the successor of their own. */
SCENARIO(a_grown_lock_ends_before_the_next_firing)
{
    static const char *const jobs[] = {"period", "cron", "run"};
    agent_start("a", "defaults: {shell: work 1h}\njobs:\n"
                     "- {schedule: period, every: 15m}\n"
                     "- {schedule: cron, cron: '0,15,30 4 * * *', timezone: Europe/Berlin}\n");
    advance_to("03:00");
    baton_start("a", "run run --every 15m -- work 1h");
    advance_to("03:28");
    for (size_t i = 0; i < _Countof(jobs); i++) {
        expect_between(number_of(jobs[i], "remaining_ms"), 100 * SECOND_MS, 110 * SECOND_MS);
    }
}

SCENARIO(a_grown_lock_ends_before_the_next_period_of_its_occurrence)
{
    advance_to("03:40");
    baton_start("a", "run job --occurrence @hour --estimate 30s -- work 1h");
    advance_to("03:58");
    expect_between(number_of("job", "remaining_ms"), 100 * SECOND_MS, 110 * SECOND_MS);
}
