/* Weekday offsets and periods with a start in each program that takes a timetable, and what `baton next` foresees. */
#include "scenario.h"

SCENARIO(an_agent_follows_offsets_and_starts)
{
    struct agent *a = agent_start("a", "defaults: {shell: work 1m, timezone: Europe/Berlin}\njobs:\n"
                                       "- {job: patch, cron: '0 4 * feb friL+3'}\n"
                                       "- {job: dump, every: 14d from 2027-03-01 04:10}\n"
                                       "- {job: copy, after: dump}\n"
                                       "- {job: poll, cron: '@every 7min from 2027-03-01 04:20'}\n");
    expect_json(timetable_of("copy"), "{'cron': '@every 2w from 2027-03-01 04:10', 'timezone': 'Europe/Berlin'}");
    expect_contains(baton_ok("next --prefix dump --for 5w"), "2027-03-29T02:10:00");
    advance_to("03:30");
    expect_runs("patch 03:00 on a at 03:00", "dump 03:10 on a at 03:10", "copy 03:10 on a at 03:11..03:12",
                "poll 03:20 on a at 03:20", "poll 03:27 on a at 03:27");
    expect_text(warnings_of(a), "");
    baton_ok("status --strict");
}

SCENARIO(baton_run_skips_until_the_start)
{
#define FORTNIGHTLY "dump --every '2w from 2027-03-01 12:00' --timezone Asia/Tokyo"
    expect_text(errors_of(baton("run " FORTNIGHTLY " -- work 1s")), "");
    baton_ok("schedule set " FORTNIGHTLY);
    expect_json(timetable_of("dump"),
                "{'cron': '@every 2w from 2027-03-01 12:00', 'timezone': 'Asia/Tokyo', 'conflicts': []}");
    advance_to("03:00");
    baton_ok("run " FORTNIGHTLY " -- work 1s");
    baton_ok("run " FORTNIGHTLY " -- work 1s");
    expect_runs("dump 03:00 on office at 03:00");
    expect_contains(errors_of(baton("run late --every '2w from 2127-03-01 12:00' -- true")), "12 years");
    expect_contains(errors_of(baton("schedule set late --every '2w from 2127-03-01 12:00'")), "12 years");
}
