/* baton schedule rm: removes one part of a schedule, or purges all of it. */
#include <stdlib.h>
#include <string.h>

#include "cli/api/rolling.h"
#include "cli/schedule/schedule.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/system/system.h"

struct removal {
    bool timetable;
    bool occurrences;
    bool purge;
};

/* Sends DELETE to `route` of each participant of a rolling job. If `is_timetable` is set, participants with an enforced
 * timetable (one that only admins can change) are skipped. Returns the last successful response, or NULL if there was
 * none. */
static json_t *participants_remove(struct request *request, const json_t *participants, const char *route,
                                   bool is_timetable)
{
    json_t *last = NULL;
    for (size_t i = 0; i < json_array_size(participants); i++) {
        const json_t *participant = json_array_get(participants, i);
        if (is_timetable && json_is_true(json_object_get(participant, "enforced"))) {
            /* An enforced timetable of a host is only a copy of the job's, so skip it. When the caller removes the
             * job's timetable, the copy stays but ceases to be enforced, and the host controls it again. */
            continue;
        }
        json_t *response = request_try(request, "DELETE",
                                       request_path("/schedules/", result_string(participant, "schedule_id"), route));
        if (response != NULL) {
            json_decref(last);
            last = response;
        }
    }
    return last;
}

/* Fails the request if a host of the rolling job `id` holds its lock. Before feature version 7, the hosts are purged
 * one by one. Without this check, some could already be gone when the purge is refused for the running host. */
static void idle_require(struct request *request, const char *id)
{
    json_t *job = request_try(request, "GET", request_path("/status/", id, ""));
    if (rolling_is_job(job) && json_is_true(json_object_get(job, "running"))) {
        command_complain("the lock of a host is held: wait for the job, or use baton stop %s", id);
        request_fail(request, EXIT_REFUSED);
    }
    json_decref(job);
}

/* Purges the job and its participants. Before feature version 7, the service purges only the named schedule, so each
 * participant then needs its own request. Returns the last successful response, or NULL if there was none. */
static json_t *job_purge(struct request *request, const char *job, json_t *participants)
{
    json_t *response = request_try(request, "DELETE", request_path("/schedules/", job, PURGE_ROUTE));
    if (json_object_get(response, "hosts") != NULL) {
        return response;
    }
    rolling_add_former_participants(request, job, participants);
    json_t *last = participants_remove(request, participants, PURGE_ROUTE, false);
    if (last == NULL) {
        return response;
    }
    json_decref(request_try(request, "DELETE", request_path("/schedules/", job, "/ack")));
    json_decref(response);
    return last;
}

static void remove_part(struct request *request, const char *schedule, const struct removal *removal)
{
    const char *route = "";
    if (removal->timetable) {
        route = "/timetable";
        request->what = "timetable for schedule";
        request->feature = "timetables";
    } else if (removal->occurrences) {
        route = "/occurrences";
        request->what = "job";
        request->feature = "clearing the occurrence memory";
    } else if (removal->purge) {
        route = PURGE_ROUTE;
        request->what = "job";
        request->feature = "--purge";
        idle_require(request, schedule);
    } else {
        request->what = "policy for schedule";
    }
    request->names_job = true;
    json_t *participants = route[0] != 0 ? rolling_participants(request, schedule) : NULL;
    json_t *response = removal->purge ? job_purge(request, schedule, participants)
                                      : participants_remove(request, participants, route, removal->timetable);
    json_decref(participants);
    if (response != NULL) {
        if (!removal->purge) {
            json_decref(request_try(request, "DELETE", request_path("/schedules/", schedule, route)));
        }
        json_object_set_new(response, "schedule_id", json_string(schedule));
        request_print(request, request->code == 0 ? json_incref(response) : NULL, NULL);
    } else if (request->code == 0) {
        request_record(request, "DELETE", request_path("/schedules/", schedule, route), NULL, NULL);
    }
    json_decref(response);
}

static void remove_by_pattern(struct request *request, const char *pattern, const struct removal *removal)
{
    size_t prefix_len = strcspn(pattern, "*");
    if (!removal->purge) {
        command_complain("'PREFIX*' works only with --purge: otherwise name one job");
        request_fail(request, EXIT_USAGE);
    } else if (prefix_len == 0 || pattern[prefix_len + 1] != 0) {
        command_complain("* must follow a prefix and end the name, as in 'request-*'");
        request_fail(request, EXIT_USAGE);
    } else {
        char *prefix = system_require(strndup(pattern, prefix_len));
        schedule_purge_prefix(request, prefix);
        free(prefix);
    }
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
        .records_actor = true,
        .arguments = "JOB",
        .about = "Removes the policy of a job, so that the defaults apply. Locks, runs and the timetable remain.\n"
                 "It also ends the note about a job that was removed from all hosts.\n"
                 "The options cover all hosts of a rolling job. baton schedule delete is an alias.\n"
                 "\n"
                 "With --purge, JOB can be 'PREFIX*'. The jobs that begin with PREFIX are then purged one by one,\n"
                 "except rolling jobs and those with a timetable, a policy, an agent or a held lock. The command\n"
                 "prints how many it purged and kept. After an interruption, run it again.",
        .example =
            "baton schedule rm nightly\nbaton schedule rm nightly --purge\nbaton schedule rm 'request-*' --purge",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        if (removal.timetable + removal.occurrences + removal.purge > 1) {
            command_complain("give only one of --timetable, --occurrences and --purge (see baton schedule rm --help)");
            request_fail(&request, EXIT_USAGE);
        } else if (strchr(request.arguments.list[0], '*') != NULL) {
            remove_by_pattern(&request, request.arguments.list[0], &removal);
        } else {
            remove_part(&request, request.arguments.list[0], &removal);
        }
    }
    return request_close(&request);
}
