/* baton schedule rm: removes one part of a schedule, or all of it. */
#include "command/schedule/schedule.h"
#include "common/errors.h"

struct removal {
    bool timetable;
    bool occurrences;
    bool purge;
};

static void remove_part(struct request *request, const char *schedule, const struct removal *removal)
{
    const char *route = "";
    if (removal->timetable) {
        route = "/timetable";
        request->what = "timetable for schedule";
        request->feature = "timetables";
    } else if (removal->occurrences) {
        route = "/occurrences";
        request->what = "schedule";
        request->feature = "clearing the occurrence memory";
    } else if (removal->purge) {
        route = "?purge=true";
        request->what = "schedule";
        request->feature = "--purge";
    } else {
        request->what = "policy for schedule";
    }
    request_record(request, "DELETE", request_path("/schedules/", schedule, route), NULL, NULL);
}

int schedule_rm(int argc, char **argv)
{
    struct request request;
    struct removal removal = {0};
    const struct option_entry options[] = {
        {"timetable", 0, NULL, "remove the timetable instead; clients that still have the job\ndeclare it again",
         .flag = &removal.timetable},
        {"occurrences", 0, NULL, "clear the occurrence memory instead: past firings can run again",
         .flag = &removal.occurrences},
        {"purge", 0, NULL,
         "remove everything: policy, timetable, firings, runs and\noccurrence memory; rejected while the lock is held",
         .flag = &removal.purge},
        {0},
    };
    const struct usage usage = {
        .name = "schedule rm",
        .arguments = "SCHEDULE",
        .about = "Removes the policy of a schedule, so that the defaults apply. Locks, runs and the timetable remain.\n"
                 "baton schedule delete is an alias.",
        .example = "baton schedule rm nightly\nbaton schedule rm nightly --purge",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (removal.timetable + removal.occurrences + removal.purge > 1) {
            command_complain("give only one of --timetable, --occurrences and --purge (see baton schedule rm --help)");
            request_fail(&request, EXIT_USAGE);
        } else {
            remove_part(&request, request.arguments.list[0], &removal);
        }
    }
    return request_close(&request);
}
