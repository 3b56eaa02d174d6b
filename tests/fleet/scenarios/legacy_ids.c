/* Legacy ids. Release 0.5.0 derived an id from this crontab line that contains its password. An agent that sets that id
 * explicitly stands in for a 0.5.0 agent. */
#include "scenario.h"

#define HEAD   "# baton defaults: timezone=UTC\n"
#define LINE   "0 * * * * PW='hunter2' work 1m\n"
#define ID     "cron.work-084476778dc8"
#define LEGACY "cron.hunter2-084476778dc8"

static struct agent *start(const char *host_name, const char *crontab)
{
    struct agent *agent = agent_create(host_name, crontab);
    agent->has_crontab = true;
    agent_launch(agent);
    return agent;
}

static struct agent *start_old(void)
{
    return start("old", HEAD "# baton: schedule=" LEGACY "\n" LINE);
}

SCENARIO(no_request_of_a_new_line_has_its_password)
{
    struct agent *a = start("a", HEAD LINE);
    advance_to("03:05");
    expect_runs(ID " 03:00 on a at 03:00");
    expect_lacks(proxy_log(), "hunter2");
    expect_lacks(log_of(a), "hunter2");
    expect_text(warnings_of(a), "");
}

SCENARIO(a_new_agent_joins_the_id_of_an_old_one)
{
    const struct agent *old = start_old();
    const struct agent *a = start("a", HEAD LINE);
    expect_contains(warnings_of(a), "baton schedule rm " LEGACY " --purge");
    advance_to("03:05");
    agent_stop(old);
    advance_to("04:05");
    expect_runs(LEGACY " 03:00 on any at 03:00", LEGACY " 04:00 on a at 04:00");
    expect(timetable_of(ID) == nullptr);
    expect_json(http("GET /status"), "{'problems': []}");
}

SCENARIO(new_agents_follow_an_old_one_that_comes_later)
{
    start("a", HEAD LINE);
    start("b", HEAD LINE);
    advance_to("03:05");
    start_old();
    expect_json(http("GET /hosts/a"), "{'jobs': ['" LEGACY "']}");
    advance_to("04:05");
    expect_runs(ID " 03:00 on any at 03:00", LEGACY " 04:00 on any at 04:00");
    expect_json(http("GET /status"), "{'problems': []}");
}

SCENARIO(an_agent_without_events_changes_its_id_at_the_firing)
{
    proxy_refuse("GET /events", 403, "{}");
    start("a", HEAD LINE);
    advance_to("02:59:58");
    const struct agent *old = start_old();
    advance_to("03:05");
    agent_stop(old);
    baton_ok("schedule rm " LEGACY " --purge");
    advance_to("04:05");
    expect_runs(LEGACY " 03:00 on any at 03:00", ID " 04:00 on a at 04:00");
}

SCENARIO(a_firing_waits_for_the_lookup_of_the_legacy_id)
{
    start_old();
    proxy_refuse("GET /timetables?prefix=", 429, "{}");
    start("a", HEAD LINE);
    advance_to("03:05");
    expect_runs(LEGACY " 03:00 on old at 03:00");
}

SCENARIO(an_upgraded_agent_keeps_the_id_until_it_is_purged)
{
    struct agent *agent = start_old();
    agent_stop(agent);
    agent_edit(agent, HEAD LINE);
    proxy_clear_log();
    agent_launch(agent);
    advance_to("03:05");
    expect_lacks(proxy_log(), ID);
    baton_ok("schedule rm " LEGACY " --purge");
    advance_by(SECOND_MS);
    expect_json(http("GET /hosts/old"), "{'jobs': ['" ID "']}");
    advance_to("04:05");
    expect_runs(LEGACY " 03:00 on old at 03:00", ID " 04:00 on old at 04:00");
    expect_lacks(baton_ok("status --json"), "hunter2");
}

SCENARIO(the_members_of_a_rolling_line_with_a_prefix_share_the_id)
{
    start("old", HEAD "# baton: prefix=db. hosts=each schedule=" LEGACY "\n" LINE);
    start("a", HEAD "# baton: prefix=db. hosts=each\n" LINE);
    expect_json(http("GET /hosts/a"), "{'jobs': ['db." LEGACY "@a']}");
}

SCENARIO(an_id_written_by_adopt_also_yields_to_the_legacy_id)
{
    start("old", HEAD "# baton: schedule=cron.hunter2-0123456789ab\n" LINE);
    start("a", HEAD "# baton: schedule=cron.work-0123456789ab\n" LINE);
    advance_to("03:05");
    expect_runs("cron.hunter2-0123456789ab 03:00 on any at 03:00");
}
