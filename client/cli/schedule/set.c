/* baton schedule set: replaces a job's policy, its timetable, or both. */
#include <time.h>

#include "base/run_defaults.h"
#include "cli/schedule/schedule.h"
#include "shared/system/errors.h"
#include "shared/time/duration.h"
#include "shared/time/timetable.h"

struct policy_options {
    uint64_t estimate_ms, margin_ms, max_ttl_ms, min_hold_ms, expected_every_ms;
    uint64_t slots, attempts;
    const char *group;
    const char *description;
};

struct timetable_options {
    const char *cron;
    const char *every;
    const char *timezone;
    uint64_t window_ms, retry_delay_ms, attempts;
    bool enforced;
};

/* ---- request bodies: an option that is not given is left out, and gets the service's default ---- */

/* Sets the field `key`, unless `text` is NULL. Returns false if the text is not UTF-8. */
static bool text_set(json_t *body, const char *key, const char *text)
{
    return text == NULL || json_object_set_new(body, key, json_string(text)) == 0;
}

/* Adds the given policy options to `body`. Returns false after reporting an error. */
static bool policy_fill(json_t *body, const struct policy_options *policy)
{
    if (!text_set(body, "group", policy->group) || !text_set(body, "description", policy->description)) {
        command_complain("--group and --description must be UTF-8");
        return false;
    }
    request_set_number(body, "estimated_duration_ms", policy->estimate_ms);
    request_set_number(body, "safety_margin_ms", policy->margin_ms);
    request_set_number(body, "max_ttl_ms", policy->max_ttl_ms);
    request_set_number(body, "min_hold_ms", policy->min_hold_ms);
    request_set_number(body, "slots", policy->slots);
    request_set_number(body, "max_attempts", policy->attempts);
    request_set_number(body, "expected_every_ms", policy->expected_every_ms);
    return true;
}

static bool every_fill(json_t *body, const char *every)
{
    struct timetable parsed;
    char why[256];
    if (!timetable_parse_every(every, &parsed, why, sizeof why)) {
        command_complain("--every: %s", why);
        return false;
    }
    if (timetable_has_start(&parsed)) {
        char text[CRON_SPELLED_BYTES];
        return text_set(body, "cron", cron_spell(&parsed.cron, text));
    }
    request_set_number(body, "every_ms", (uint64_t)parsed.every_s * 1000);
    return true;
}

/* Adds the given timetable options to `body`, which stays empty if there are none. Returns false after reporting an
 * error. */
static bool timetable_fill(json_t *body, const struct timetable_options *timetable)
{
    if (!text_set(body, "cron", timetable->cron) || !text_set(body, "timezone", timetable->timezone)) {
        command_complain("--cron and --timezone must be UTF-8");
        return false;
    }
    if (timetable->every != NULL && !every_fill(body, timetable->every)) {
        return false;
    }
    request_set_number(body, "window_ms", timetable->window_ms);
    request_set_number(body, "retry_delay_ms", timetable->retry_delay_ms);
    request_set_number(body, "max_attempts", timetable->attempts);
    if (timetable->enforced) {
        json_object_set_new(body, "enforced", json_true());
    }
    if (json_object_size(body) > 0 && (timetable->cron != NULL) == (timetable->every != NULL)) {
        command_complain("a timetable requires either --cron or --every (see baton schedule set --help)");
        return false;
    }
    return true;
}

/* ---- timetable checks: done before any write, so that an invalid timetable leaves the policy unchanged ---- */

static bool cron_check(const struct timetable_options *options, const char *cron)
{
    struct timetable timetable;
    struct zone zone;
    char prefix[ZONE_NAME_BYTES];
    char why[512];
    int64_t now_s = time(NULL);
    if (!timetable_parse(cron, &timetable, prefix, why, sizeof why)) {
        command_complain("--cron: %s", why);
        return false;
    }
    if (prefix[0] != 0 && options->timezone != NULL) {
        command_complain("--cron already names the time zone %s: omit --timezone", prefix);
        return false;
    }
    const char *name = options->timezone != NULL ? options->timezone : prefix[0] != 0 ? prefix : "UTC";
    if (!zone_make(&zone, name, now_s, why, sizeof why)) {
        command_complain("%s: %s", prefix[0] != 0 ? "--cron" : "--timezone", why);
        return false;
    }
    timetable.zone = &zone;
    if (timetable_never_fires(&timetable, now_s)) {
        command_complain("%s: \"%.200s\" never fires: %s", options->every != NULL ? "--every" : "--cron", cron,
                         timetable_has_start(&timetable) ? "it is more than 12 years ahead" : "no date matches it");
        return false;
    }
    if (timetable_is_spent(&timetable, now_s)) {
        command_complain("warning: --cron: \"%.200s\" is in the past in the time zone %s", cron, name);
    }
    return true;
}

static bool window_check(uint64_t window_ms, const struct policy_options *policy)
{
    bool has_estimate = policy->estimate_ms != OPTION_ABSENT && policy->estimate_ms != 0;
    uint64_t margin_ms = policy->margin_ms != OPTION_ABSENT ? policy->margin_ms : RUN_MARGIN_MS;
    if (!has_estimate || window_ms == OPTION_ABSENT || window_ms >= policy->estimate_ms + margin_ms) {
        return true;
    }
    command_complain("--window is shorter than the estimate plus the margin: give --window %s or more",
                     DURATION_TEXT(policy->estimate_ms + margin_ms));
    return false;
}

static bool timetable_check(const json_t *body, const struct timetable_options *timetable,
                            const struct policy_options *policy)
{
    const char *cron = json_string_value(json_object_get(body, "cron"));
    if (timetable->window_ms == 0 || timetable->attempts == 0) {
        command_complain("%s must be greater than 0", timetable->window_ms == 0 ? "--window" : "--attempts");
        return false;
    }
    if (cron == NULL && timetable->timezone != NULL) {
        command_complain("--timezone requires --cron: --every is counted from the Unix epoch, unless it has \"from\"");
        return false;
    }
    return window_check(timetable->window_ms, policy) && (cron == NULL || cron_check(timetable, cron));
}

/* ---- writing ---- */

static const struct show_field policy_resets[] = {
    {"--estimate", "estimated_duration_ms", SHOW_DURATION, false},
    {"--margin", "safety_margin_ms", SHOW_DURATION, false},
    {"--max-ttl", "max_ttl_ms", SHOW_DURATION, false},
    {"--min-hold", "min_hold_ms", SHOW_DURATION, false},
    {"--slots", "slots", SHOW_NUMBER, false},
    {"--group", "group", SHOW_TEXT, false},
    {"--max-attempts", "max_attempts", SHOW_NUMBER, false},
    {"--expected-every", "expected_every_ms", SHOW_DURATION, false},
    {"--description", "description", SHOW_TEXT, false},
    {NULL, NULL, SHOW_TEXT, false},
};

static const struct show_field timetable_resets[] = {
    {"--timezone", "timezone", SHOW_TEXT, false},       {"--window", "window_ms", SHOW_DURATION, false},
    {"--attempts", "max_attempts", SHOW_NUMBER, false}, {"--retry-delay", "retry_delay_ms", SHOW_DURATION, false},
    {"--enforced", "enforced", SHOW_FLAG, false},       {NULL, NULL, SHOW_TEXT, false},
};

/* Warns about settings that the PUT has reset: those that `body` omits, and whose value differs between `before` and
 * `after`. */
static void resets_warn(const struct output *output, const struct show_field *options, const json_t *body,
                        const json_t *before, const json_t *after)
{
    char list[4096] = "";
    size_t len = 0;
    for (; options->title != NULL; options++) {
        char old[256];
        (void)show_value(output, options, before, old, sizeof old);
        if (old[0] != 0 && json_object_get(body, options->key) == NULL &&
            !json_equal(json_object_get(before, options->key), json_object_get(after, options->key))) {
            len += (size_t)snprintf(list + len, sizeof list - len, "%s%s (was %s)", len > 0 ? ", " : "", options->title,
                                    old);
        }
    }
    if (len > 0) {
        command_complain("warning: options that were not given are reset: %s", list);
    }
}

/* Replaces the policy or the timetable, as `route` selects, with `body`. Returns the new one, or NULL after reporting
 * an error. */
static json_t *part_replace(struct request *request, const char *route, const json_t *body,
                            const struct show_field *options)
{
    const char *schedule = request->arguments.list[0];
    json_t *before = request_try(request, "GET", request_path("/schedules/", schedule, route));
    json_t *after =
        request->code == 0 ? request_fetch(request, "PUT", request_path("/schedules/", schedule, route), body) : NULL;
    if (after != NULL) {
        resets_warn(&request->output, options, body, before, after);
    }
    json_decref(before);
    return after;
}

/* Writes the policy and then the timetable, each only if its body is not empty. If both are empty, the policy is reset
 * to the defaults. */
static void write_parts(struct request *request, const json_t *policy, const json_t *timetable)
{
    bool sets_timetable = json_object_size(timetable) > 0;
    bool sets_policy = json_object_size(policy) > 0 || !sets_timetable;
    json_t *new_policy = NULL;
    json_t *new_timetable = NULL;
    if (sets_policy) {
        new_policy = part_replace(request, "", policy, policy_resets);
    }
    if (sets_timetable && request->code == 0) {
        new_timetable = part_replace(request, "/timetable", timetable, timetable_resets);
    }
    if (request->code == 0) {
        schedule_print(request, new_policy, new_timetable);
    } else if (new_policy != NULL) {
        command_complain("the policy was set, but the timetable was not");
        json_decref(new_policy);
    }
}

static void set(struct request *request, const struct policy_options *policy, const struct timetable_options *timetable)
{
    json_t *policy_body = json_object();
    json_t *timetable_body = json_object();
    if (policy_fill(policy_body, policy) && timetable_fill(timetable_body, timetable) &&
        timetable_check(timetable_body, timetable, policy)) {
        /* With --enforced, the timetable's number of attempts overrides the policy's, and defaults to 1. So unless
         * --attempts was given, copy --max-attempts into the timetable, or it would have no effect. */
        if (timetable->enforced && timetable->attempts == OPTION_ABSENT) {
            request_set_number(timetable_body, "max_attempts", policy->attempts);
        }
        write_parts(request, policy_body, timetable_body);
    } else {
        request_fail(request, EXIT_USAGE);
    }
    json_decref(timetable_body);
    json_decref(policy_body);
}

int schedule_set(int argc, char **argv)
{
    struct request request;
    struct policy_options policy = {OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT,
                                    OPTION_ABSENT, OPTION_ABSENT, NULL,          NULL};
    struct timetable_options timetable = {
        .window_ms = OPTION_ABSENT, .retry_delay_ms = OPTION_ABSENT, .attempts = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"estimate", 0, "DUR", "policy: expected run time (default: 0)", .duration_ms = &policy.estimate_ms},
        {"margin", 0, "DUR", "policy: how much a TTL must exceed the estimate (default: 30s)",
         .duration_ms = &policy.margin_ms},
        {"max-ttl", 0, "DUR", "policy: longest TTL (default and maximum: 7d)", .duration_ms = &policy.max_ttl_ms},
        {"min-hold", 0, "DUR", "policy: minimum time between two grants (default: 0)",
         .duration_ms = &policy.min_hold_ms},
        {"slots", 0, "N", "policy: number of concurrent runs (default: 1)", .number = &policy.slots},
        {"group", 0, "NAME", "policy: concurrency group (default: none)", .text = &policy.group},
        {"max-attempts", 0, "N", "policy: attempts per occurrence (default: 1)", .number = &policy.attempts},
        {"expected-every", 0, "DUR", "policy: overdue after this long without a success (default: never)",
         .duration_ms = &policy.expected_every_ms},
        {"description", 0, "TEXT", "policy: free text", .text = &policy.description},
        {"cron", 0, "EXPR", "timetable: a cron expression, @manual, or '@at 2027-01-08 02:00'",
         .text = &timetable.cron},
        {"every", 0, "DUR", "timetable: a period, aligned to the Unix epoch, or '2w from 2027-01-03 01:00'",
         .text = &timetable.every},
        {"timezone", 0, "ZONE", "timetable: IANA time zone of --cron (default: UTC)", .text = &timetable.timezone},
        {"window", 0, "DUR", "timetable: how late a firing may start (default: until the next one)",
         .duration_ms = &timetable.window_ms},
        {"attempts", 0, "N",
         "timetable: attempts per firing (default: 1); the larger of this and\nthe policy's applies, unless --enforced",
         .number = &timetable.attempts},
        {"retry-delay", 0, "DUR", "timetable: minimum time between two attempts (default: 0)",
         .duration_ms = &timetable.retry_delay_ms},
        {"enforced", 0, NULL,
         "timetable: only admins can change it, and every acquire without an\noccurrence counts as the current firing",
         .flag = &timetable.enforced},
        {0},
    };
    const struct usage usage = {
        .name = "schedule set",
        .records_actor = true,
        .arguments = "JOB",
        .about =
            "Sets the policy of a job, its timetable, or both. Each is replaced completely if one of its options\n"
            "is given, and is left alone otherwise; without any option, the policy is reset to the defaults. Held\n"
            "locks keep their terms. A timetable only records when a job is due: the hosts run it.",
        .example = "baton schedule set nightly --estimate 45m --margin 5m --max-attempts 3 --expected-every 1d\n"
                   "baton schedule set nightly --cron '0 3 * * *' --timezone Europe/Berlin --window 2h --enforced",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        set(&request, &policy, &timetable);
    }
    return request_close(&request);
}
