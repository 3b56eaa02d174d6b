#include "cli/fleet/lookup.h"

#include <stdlib.h>
#include <time.h>

#include "lib/deadline.h"
#include "lib/result.h"
#include "shared/system/errors.h"

enum { OUTAGE_MS = 300000 };

int64_t field_number(const json_t *object, const char *key)
{
    uint64_t number;
    return result_number(object, key, &number) ? (int64_t)number : 0;
}

bool field_flag(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

json_t *field_instant_new(int64_t at_s)
{
    char instant[32] = "";
    struct tm utc;
    if (gmtime_r(&(time_t){at_s}, &utc) != nullptr) {
        (void)strftime(instant, sizeof instant, "%Y-%m-%dT%H:%M:%S.000Z", &utc);
    }
    return json_string(instant);
}

void lookup_suggest(struct request *request, const struct collection *collection, const char *sentence)
{
    char names[SUGGESTION_BYTES];
    suggest_names(request->client, collection, request->arguments.list[0], names);
    command_complain("%s%s", sentence, names);
}

json_t *lookup_send(struct request *request, const struct collection *collection, const char *noun,
                    struct baton_call *call)
{
    struct baton_result result;
    json_t *response = nullptr;
    (void)baton_call(request->client, call, &response, &result);
    if (request_is_not_found(&result)) {
        char sentence[512];
        (void)snprintf(sentence, sizeof sentence, "there is no %s %.256s", noun, request->arguments.list[0]);
        lookup_suggest(request, collection, sentence);
        request_fail(request, EXIT_REFUSED);
        if (request->common.json && response != nullptr) {
            output_json(&request->output, response);
        }
    } else if (request_check(request, &result, response)) {
        return response;
    }
    json_decref(response);
    return nullptr;
}

json_t *lookup_call(struct request *request, const struct collection *collection, const char *method,
                    const char *suffix, const json_t *body)
{
    const char *name = request->arguments.list[0];
    if (name[0] == 0) {
        command_complain("the name of the %s is empty", collection->noun);
        request_fail(request, EXIT_USAGE);
        return nullptr;
    }
    char *path = request_path(collection->item_path, name, suffix);
    struct baton_call call = {.method = method, .path = path, .body = body, .may_repeat = true};
    json_t *response = lookup_send(request, collection, suffix[0] != 0 ? "drained host" : collection->noun, &call);
    free(path);
    return response;
}

json_t *lookup_peek_job(const struct request *request, const char *id)
{
    return request->code == 0 ? request_peek(request->client, request_path(collection_jobs.item_path, id, ""))
                              : nullptr;
}

json_t *lookup_poll(struct request *request, char *path, long delay_ms)
{
    struct baton_call call = {.method = "GET", .path = path, .may_repeat = true};
    struct baton_result result;
    json_t *response = nullptr;
    uint64_t give_up_ns = deadline_now_ns() + OUTAGE_MS * NS_PER_MS;
    do {
        json_decref(response);
        response = nullptr;
        (void)nanosleep(&(struct timespec){.tv_sec = delay_ms / 1000, .tv_nsec = delay_ms % 1000 * 1000000}, nullptr);
    } while (baton_call(request->client, &call, &response, &result) == BATON_UNAVAILABLE &&
             deadline_now_ns() < give_up_ns);
    free(path);
    if (request_is_not_found(&result) || !request_check(request, &result, response)) {
        json_decref(response);
        return nullptr;
    }
    return response;
}

bool lookup_timetable(const json_t *job, struct zone_cache *zones, int64_t now_s, struct timetable *timetable,
                      char *why, size_t why_size)
{
    char zone[ZONE_NAME_BYTES] = "";
    *timetable = (struct timetable){.every_s = field_number(job, "every_ms") / 1000};
    if (timetable->every_s == 0 && !timetable_parse(result_string(job, "cron"), timetable, zone, why, why_size)) {
        return false;
    }
    const char *name = zone[0] != 0 ? zone : result_string(job, "timezone");
    timetable->zone = zone_cache_get(zones, name[0] != 0 ? name : "UTC", now_s, why, why_size);
    return timetable->zone != nullptr;
}
