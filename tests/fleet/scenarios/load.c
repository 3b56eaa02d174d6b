/* What many firings at once cost an agent, in requests, connections and processes. */
#include "scenario.h"

/* Nightly jobs named job-0, job-1 and so on, after the lines of `head`. */
static const char *many_jobs(const char *head, int count)
{
    for (int i = 0; i < count; i++) {
        head = format("%s- {schedule: job-%d, " NIGHTLY "}\n", head, i);
    }
    return head;
}

/* How many locks the Nth batch since proxy_clear_log asked for. 0: there is no such batch. */
static int batch_size(int index)
{
    char *rest = format("%s", proxy_log());
    for (const char *line; (line = strsep(&rest, "\n")) != nullptr;) {
        if (strstr(line, "{\"locks\":[") != nullptr && index-- == 0) {
            return count_of(line, "\"idempotency_key\"");
        }
    }
    return 0;
}

static void expect_one_run_each(int count)
{
    for (int i = 0; i < count; i++) {
        expect_text(attempts_of(format("job-%d", i)), "a succeeded");
    }
    expect_int(execution_count(nullptr), count);
}

/* An agent that starts after the instant has no random delay left, so all of its firings are due together. The
 * `window` lets it request them at once. Without one, each firing would wait until the agent has read its job's ledger. */
SCENARIO(skipped_firings_cost_one_request_and_no_process)
{
    enum { JOBS = 40 };
    advance_to("03:00");
    for (int i = 0; i < JOBS; i++) {
        const char *job = format("job-%d", i);
        peer_release(job, peer_acquire(job, format("'occurrence': '%s'", occurrence_of("03:00"))), "succeeded");
    }
    advance_to("03:00:10");
    struct agent *a = agent_start("a", many_jobs("defaults: {window: 4h, shell: work 1m}\njobs:\n", JOBS));
    advance_to("03:01");
    expect_int(count_of(log_of(a), "reason=occurrence_done"), JOBS);
    expect_int(batch_size(0), JOBS);
    expect_int(batch_size(1), 0);
    expect_lacks(proxy_log(), "POST /locks/");
    expect_between((int64_t)host("a")->opened_connections, 1, 5);
    expect_int(host("a")->started_processes, 1);
}

/* A late firing waits until its job is declared, and declaring thousands of jobs takes many seconds. */
SCENARIO(a_starting_agent_declares_the_jobs_with_the_newest_late_firings_first)
{
    advance_to("04:00:30");
    agent_start("a", format("%s- {schedule: oldest, cron: '30 3 * * *', misfire: run, window: 1h}\n"
                            "- {schedule: older, cron: '0 4 * * *'}\n- {schedule: newer, cron: '20 0 4 * * *'}\n",
                            many_jobs("defaults: {shell: work 1s}\njobs:\n", 2)));
    advance_to("04:01");
    const char *rest = proxy_log();
    static const char *const order[] = {"newer", "older", "oldest", "job-0", "job-1"};
    for (size_t i = 0; rest != nullptr && i < _Countof(order); i++) {
        rest = strstr(rest, format("PUT /schedules/%s/timetable", order[i]));
    }
    expect(rest != nullptr);
    expect_int(execution_count("work"), 2);
}

/* There are more jobs than the 64 that the agent starts at a time. */
SCENARIO(jobs_that_start_together_each_run_once)
{
    enum { JOBS = 80 };
    agent_start("a", many_jobs("defaults: {shell: work 10s}\njobs:\n", JOBS));
    advance_to("03:00:15");
    expect_one_run_each(JOBS);
    expect_time(execution(nullptr, JOBS - 1)->started_ms, "03:00");
}

/* Without that throttling, the agent would start a new process for each lapsed grant, and the overloaded host would
 * never recover. */
SCENARIO(late_confirmations_slow_down_further_starts)
{
    enum { AT_A_TIME = 64 };
    peer_acquire("blocked", "");
    proxy_hold("/renew");
    advance_to("03:00:10");
    const char *first = many_jobs("defaults: {window: 4h, shell: work 10s}\njobs:\n", AT_A_TIME);
    struct agent *a = agent_create(
        "a", format("%s- {schedule: blocked, " NIGHTLY "}\n- {schedule: job-%d, " NIGHTLY "}\n", first, AT_A_TIME));
    a->variables = "BATON_TIMEOUT=1h";
    agent_launch(a);
    advance_to("03:00:30");
    expect_int(batch_size(0), AT_A_TIME);
    expect_int(batch_size(1), 1);
    expect_int(batch_size(2), 1);
    expect_between(count_of(proxy_log(), "\"schedule_id\":\"blocked\""), 2, 20);
    expect_lacks(proxy_log(), "POST /locks/blocked ");
    proxy_pass();
    advance_to("03:02");
    expect_one_run_each(AT_A_TIME + 1);
    expect_json(lock_of("blocked"), "{'waiting': 1}");
}

/* Long-running jobs must not make the agent throttle its starts. The standby shows this: it polls for 10 s, and then
 * joins the queue only if the agent is not throttled. */
SCENARIO(long_jobs_do_not_throttle_the_agent)
{
    advance_to("03:00");
    peer_acquire("held",
                 format("'occurrence': '%s', 'timetable': {'cron': '0 3 * * *', 'timezone': 'UTC', 'max_attempts': 2}",
                        occurrence_of("03:00")));
    agent_start("a", many_jobs("defaults: {shell: work 1m}\njobs:\n- {schedule: held, " NIGHTLY ", attempts: 2}\n", 8));
    advance_to("03:00:13");
    expect_json(lock_of("held"), "{'waiting': 1}");
    advance_to("03:01:03");
    expect_one_run_each(8);
}
