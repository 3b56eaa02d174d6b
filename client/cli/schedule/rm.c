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

/* Removes the timetable or the occurrence memory, as `route` selects, from the job and from its participants. */
static void remove_from_all_hosts(struct request *request, const char *job, const char *route, bool is_timetable)
{
    json_t *participants = rolling_participants(request, job);
    for (size_t i = json_array_size(participants); is_timetable && i-- > 0;) {
        /* An enforced timetable of a host is only a copy of the job's, so skip it. When the job's timetable is removed,
         * the copy stays but ceases to be enforced, and the host controls it again. */
        if (json_is_true(json_object_get(json_array_get(participants, i), "enforced"))) {
            (void)json_array_remove(participants, i);
        }
    }
    json_t *responses = rolling_write(request, "DELETE", route, participants);
    json_t *response = json_array_get(responses, 0);
    if (response != nullptr) {
        json_decref(request_try(request, "DELETE", request_path("/schedules/", job, route)));
        json_object_set_new(response, "schedule_id", json_string(job));
        request_print(request, request->code == 0 ? json_incref(response) : nullptr, nullptr);
    } else if (request->code == 0) {
        request_record(request, "DELETE", request_path("/schedules/", job, route), nullptr, nullptr);
    }
    json_decref(responses);
    json_decref(participants);
}

bool schedule_has_declaring_host(const json_t *timetable)
{
    const json_t *declarers = json_object_get(timetable, "declarers");
    return json_array_size(declarers) > 1 || json_string_length(json_array_get(declarers, 0)) > 0;
}

/* Whether the timetable has a window, attempts or a retry delay, and no host has declared it. If a host has, the
 * settings may be copies of the host's own, so they stay until that host declares its timetable again. */
static bool has_settings_of_admin(const json_t *timetable)
{
    return !schedule_has_declaring_host(timetable) &&
           (json_integer_value(json_object_get(timetable, "window_ms")) > 0 ||
            json_integer_value(json_object_get(timetable, "max_attempts")) > 1 ||
            json_integer_value(json_object_get(timetable, "retry_delay_ms")) > 0);
}

/* Undoes what an admin has set in the timetable, apart from the times and their zone. The hosts of a rolling job each
 * have a copy of an enforced timetable, so the job's own, which no host would serve, is removed. Returns the service's
 * response, or NULL after an error. */
static json_t *timetable_reset(struct request *request, const char *job, const json_t *timetable)
{
    bool is_enforced = json_is_true(json_object_get(timetable, "enforced"));
    json_t *participants = is_enforced ? rolling_participants(request, job) : nullptr;
    json_t *resets = has_settings_of_admin(timetable)
                         ? json_pack("{s:n, s:n, s:n, s:n}", "enforced", "window_ms", "max_attempts", "retry_delay_ms")
                         : json_pack("{s:n}", "enforced");
    json_t *body = json_array_size(participants) == 0 ? schedule_timetable_body(timetable, resets) : nullptr;
    json_t *response = nullptr;
    if (request->code == 0) {
        response = request_fetch(request, body != nullptr ? "PUT" : "DELETE",
                                 request_path("/schedules/", job, "/timetable"), body);
    }
    if (response != nullptr && is_enforced) {
        command_complain("the timetable of %s is no longer enforced: its hosts can change it again", job);
    }
    json_decref(body);
    json_decref(resets);
    json_decref(participants);
    return response;
}

/* Whether an admin has set something in this very timetable. That of one host of a rolling job is only a copy, and that
 * of a FleetLock group has no effect. */
static bool is_set_by_admin(const json_t *timetable)
{
    return (json_is_true(json_object_get(timetable, "enforced")) || has_settings_of_admin(timetable)) &&
           !json_is_true(json_object_get(timetable, "fleetlock")) &&
           !json_is_string(json_object_get(json_object_get(timetable, "constraints"), "job"));
}

static bool has_participants(struct request *request, const char *job)
{
    json_t *participants = rolling_participants(request, job);
    bool has_any = json_array_size(participants) > 0;
    json_decref(participants);
    return has_any;
}

/* Removes the job's policy, and what an admin has set in its timetable. Having one of the two is enough. */
static void remove_rules(struct request *request, const char *job)
{
    json_t *timetable = request_try(request, "GET", request_path("/schedules/", job, "/timetable"));
    if (request->code == 0 && (timetable != nullptr || has_participants(request, job))) {
        request->hint = ": to remove its timetable, add --timetable, or --purge to remove its history too";
    }
    if (is_set_by_admin(timetable)) {
        json_t *policy = request_try(request, "DELETE", request_path("/schedules/", job, ""));
        json_t *ended = request->code == 0 ? timetable_reset(request, job, timetable) : nullptr;
        request_print(request, request->code == 0 ? json_incref(policy != nullptr ? policy : ended) : nullptr, nullptr);
        json_decref(ended);
        json_decref(policy);
    } else if (request->code == 0) {
        request_record(request, "DELETE", request_path("/schedules/", job, ""), nullptr, nullptr);
    }
    json_decref(timetable);
}

static void remove_part(struct request *request, const char *job, const struct removal *removal)
{
    request->names_job = true;
    if (removal->timetable) {
        request->what = "timetable for schedule";
        remove_from_all_hosts(request, job, "/timetable", true);
    } else if (removal->occurrences) {
        request->what = "job";
        remove_from_all_hosts(request, job, "/occurrences", false);
    } else if (removal->purge) { /* the service purges the participants too */
        request->what = "job";
        request_record(request, "DELETE", request_path("/schedules/", job, PURGE_ROUTE), nullptr, nullptr);
    } else {
        request->what = "policy for schedule";
        remove_rules(request, job);
    }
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
        {"timetable", 0, nullptr, "remove the timetable instead; clients that still have the job\ndeclare it again",
         .flag = &removal.timetable},
        {"occurrences", 0, nullptr, "clear the occurrence memory instead: past firings can run again",
         .flag = &removal.occurrences},
        {"purge", 0, nullptr,
         "remove everything: policy, timetable, firings, runs and\noccurrence memory; rejected while the lock is held",
         .flag = &removal.purge},
        {0},
    };
    const struct usage usage = {
        .name = "schedule rm",
        .records_actor = true,
        .arguments = "JOB",
        .about = "Removes the policy of a job, so that the defaults apply, and ends --enforced. The window, attempts\n"
                 "and retry delay are reset too, unless a host has declared the timetable. Then that host's values\n"
                 "return with its next run, or when its agent restarts. Locks, runs and the planned times remain.\n"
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
        } else if (strchr(request.arguments.list[0], '*') != nullptr) {
            remove_by_pattern(&request, request.arguments.list[0], &removal);
        } else {
            remove_part(&request, request.arguments.list[0], &removal);
        }
    }
    return request_close(&request);
}
