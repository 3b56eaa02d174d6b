/* baton schedule set: changes settings of a job's policy, its timetable, or both. A PUT replaces the whole policy or
 * timetable, so the command reads the stored one and sends it back with the changes.
 *
 * Each host of a rolling job has its own timetable, so the changes go to each of those. The job itself has a timetable
 * only while that is enforced, and the service then copies it to the hosts. */
#include <sys/param.h>
#include <time.h>

#include "base/run_defaults.h"
#include "cli/api/rolling.h"
#include "cli/schedule/schedule.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"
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

/* The policy or the timetable. */
struct part {
    json_t *changes; /* the fields that the options name; null resets a field to the service's default */
    json_t *stored;  /* NULL if the job has no such part, or if it was not needed */
    json_t *body;    /* the stored settings with the changes */
};

/* What a change of the timetable means for a rolling job. Zero for other jobs, and for an enforced timetable. */
struct rolling_change {
    json_t *timetables; /* the stored timetables that get the changes */
    json_t *writes;     /* for `rolling_write`: the new bodies of those that don't have the changes yet */
    bool has_stray;     /* the job has a timetable of its own that no host serves */
};

static void part_close(struct part *part)
{
    json_decref(part->changes);
    json_decref(part->stored);
    json_decref(part->body);
}

/* ---- from options to changes ---- */

/* Returns false if `text` is not UTF-8. */
static bool text_change(json_t *changes, const char *key, const char *text)
{
    return text == nullptr || json_object_set_new(changes, key, text[0] != 0 ? json_string(text) : json_null()) == 0;
}

static void number_change(json_t *changes, const char *key, uint64_t number)
{
    if (number == 0 || number == OPTION_EMPTY) {
        json_object_set_new(changes, key, json_null());
    } else {
        request_set_number(changes, key, number);
    }
}

/* Returns false after reporting an error. */
static bool policy_fill(json_t *changes, const struct policy_options *policy)
{
    if (!text_change(changes, "group", policy->group) || !text_change(changes, "description", policy->description)) {
        command_complain("--group and --description must be UTF-8");
        return false;
    }
    number_change(changes, "estimated_duration_ms", policy->estimate_ms);
    number_change(changes, "safety_margin_ms", policy->margin_ms);
    if (policy->margin_ms == 0) { /* the only setting for which 0 is valid and differs from the default */
        request_set_number(changes, "safety_margin_ms", 0);
    }
    number_change(changes, "max_ttl_ms", policy->max_ttl_ms);
    number_change(changes, "min_hold_ms", policy->min_hold_ms);
    number_change(changes, "slots", policy->slots);
    number_change(changes, "max_attempts", policy->attempts);
    number_change(changes, "expected_every_ms", policy->expected_every_ms);
    return true;
}

/* A zone in the expression replaces the stored zone. */
static bool cron_fill(json_t *changes, const char *cron)
{
    struct timetable parsed;
    char zone[ZONE_NAME_BYTES];
    char why[512];
    if (!timetable_parse(cron, &parsed, zone, why, sizeof why)) {
        command_complain("--cron: %s", why);
        return false;
    }
    if (zone[0] != 0 && json_object_get(changes, "timezone") == nullptr) {
        json_object_set_new(changes, "timezone", json_null());
    }
    json_object_set_new(changes, "every_ms", json_null());
    return true;
}

/* A period with "from" is stored as a cron expression. Any other period has no zone. */
static bool every_fill(json_t *changes, const char *every)
{
    struct timetable parsed;
    char why[256];
    if (!timetable_parse_every(every, &parsed, why, sizeof why)) {
        command_complain("--every: %s", why);
        return false;
    }
    if (timetable_has_start(&parsed)) {
        char text[CRON_SPELLED_BYTES];
        json_object_set_new(changes, "every_ms", json_null());
        return text_change(changes, "cron", cron_spell(&parsed.cron, text));
    }
    request_set_number(changes, "every_ms", (uint64_t)parsed.every_s * 1000);
    json_object_set_new(changes, "cron", json_null());
    if (json_object_get(changes, "timezone") == nullptr) {
        json_object_set_new(changes, "timezone", json_null());
    }
    return true;
}

/* Returns false after reporting an error. */
static bool timetable_fill(json_t *changes, const struct timetable_options *timetable)
{
    const char *times = timetable->cron != nullptr ? timetable->cron : timetable->every;
    if (timetable->cron != nullptr && timetable->every != nullptr) {
        command_complain("give either --cron or --every, not both");
        return false;
    }
    if (text_is_same(times, "") || text_is_same(times, "0")) {
        command_complain("--cron and --every have no default: to remove the timetable, run baton schedule rm JOB "
                         "--timetable");
        return false;
    }
    if (!text_change(changes, "cron", timetable->cron) || !text_change(changes, "timezone", timetable->timezone)) {
        command_complain("--cron and --timezone must be UTF-8");
        return false;
    }
    number_change(changes, "window_ms", timetable->window_ms);
    number_change(changes, "retry_delay_ms", timetable->retry_delay_ms);
    number_change(changes, "max_attempts", timetable->attempts);
    if (timetable->enforced) {
        json_object_set_new(changes, "enforced", json_true());
    }
    return times == nullptr || (timetable->cron != nullptr ? cron_fill(changes, times) : every_fill(changes, times));
}

/* ---- from changes to request bodies ---- */

static bool part_is_changed(const struct part *part)
{
    return json_object_size(part->changes) > 0;
}

static bool part_changes(const struct part *part, const char *key)
{
    return json_object_get(part->changes, key) != nullptr;
}

static uint64_t part_number(const struct part *part, const char *key, uint64_t otherwise)
{
    uint64_t number;
    return result_number(part->body, key, &number) ? number : otherwise;
}

/* Returns a new object with the `keys` of `changes`, or else of `stored`, except those that are null. */
static json_t *body_make(const char *const *keys, const json_t *stored, const json_t *changes)
{
    json_t *body = json_object();
    for (; *keys != nullptr; keys++) {
        json_t *value = json_object_get(json_object_get(changes, *keys) != nullptr ? changes : stored, *keys);
        if (value != nullptr && !json_is_null(value)) {
            json_object_set(body, *keys, value);
        }
    }
    return body;
}

static json_t *policy_body(const json_t *stored, const json_t *changes)
{
    static const char *const keys[] = {
        "estimated_duration_ms", "safety_margin_ms",  "max_ttl_ms",  "min_hold_ms", "slots", "group",
        "max_attempts",          "expected_every_ms", "description", nullptr};
    return body_make(keys, stored, changes);
}

json_t *schedule_timetable_body(const json_t *stored, const json_t *changes)
{
    static const char *const keys[] = {"cron",         "every_ms",       "timezone", "window_ms",
                                       "max_attempts", "retry_delay_ms", "enforced", nullptr};
    return body_make(keys, stored, changes);
}

/* Whether a host has declared the timetable, or has run its last firing. That can be true of a rolling job's own
 * timetable while the hosts are being converted to or from an ordinary job. */
static bool timetable_is_served(const json_t *timetable)
{
    const json_t *last_firing = json_object_get(timetable, "last_firing");
    return schedule_has_declaring_host(timetable) || json_integer_value(json_object_get(last_firing, "attempts")) > 0;
}

/* Fills `rolling` if the job is a rolling job. With --enforced, the job's new timetable instead starts from that of its
 * first host, which is also the one that `baton schedule get` shows. */
static void rolling_read(struct request *request, struct part *timetable, struct rolling_change *rolling)
{
    json_t *participants = rolling_participants(request, request->arguments.list[0]);
    bool is_rolling = json_array_size(participants) > 0;
    bool is_served = timetable_is_served(timetable->stored);
    if (is_rolling && !part_changes(timetable, "enforced")) {
        rolling->timetables = json_incref(participants);
        rolling->has_stray = timetable->stored != nullptr && !is_served;
        if (is_served) {
            (void)json_array_append(rolling->timetables, timetable->stored);
        }
    } else if (is_rolling && !is_served) {
        json_decref(timetable->stored);
        timetable->stored = json_incref(json_array_get(participants, 0));
    }
    json_decref(participants);
}

/* An enforced timetable's number of attempts overrides the policy's. So unless --attempts is given, the timetable
 * follows --max-attempts, and a timetable that becomes enforced gets the number that applied before: the larger one. */
static void attempts_follow_policy(struct part *timetable, const struct part *policy)
{
    if (!json_is_true(json_object_get(timetable->body, "enforced")) || part_changes(timetable, "max_attempts")) {
        return;
    }
    uint64_t attempts = part_number(policy, "max_attempts", 1);
    if (!part_changes(policy, "max_attempts")) {
        if (json_is_true(json_object_get(timetable->stored, "enforced"))) {
            return;
        }
        attempts = MAX(attempts, part_number(timetable, "max_attempts", 1));
    }
    request_set_number(timetable->changes, "max_attempts", attempts);
    request_set_number(timetable->body, "max_attempts", attempts);
}

/* Returns false after reporting an error. */
static bool parts_read(struct request *request, struct part *policy, struct part *timetable,
                       struct rolling_change *rolling)
{
    const char *job = request->arguments.list[0];
    policy->stored = request_try(request, "GET", request_path("/schedules/", job, ""));
    if (part_is_changed(timetable) || part_changes(policy, "max_attempts")) {
        timetable->stored = request_try(request, "GET", request_path("/schedules/", job, "/timetable"));
    }
    bool is_enforced = json_is_true(json_object_get(timetable->stored, "enforced"));
    if (request->code == 0 && part_is_changed(timetable) && !is_enforced) {
        rolling_read(request, timetable, rolling);
    }
    policy->body = policy_body(policy->stored, policy->changes);
    timetable->body = schedule_timetable_body(timetable->stored, timetable->changes);
    attempts_follow_policy(timetable, policy);
    return request->code == 0;
}

/* ---- timetable checks: done before any write, so that an invalid timetable leaves the policy unchanged ---- */

/* `option` is the option that an error about the expression names. `zone_name` may be NULL. */
static bool cron_check(const char *option, const char *cron, const char *zone_name)
{
    struct timetable timetable;
    struct zone zone;
    char prefix[ZONE_NAME_BYTES];
    char why[512];
    int64_t now_s = time(nullptr);
    if (!timetable_parse(cron, &timetable, prefix, why, sizeof why)) {
        command_complain("%s: %s", option, why);
        return false;
    }
    if (prefix[0] != 0 && zone_name != nullptr) {
        command_complain("the cron expression already names the time zone %s: omit --timezone, or give --cron without "
                         "a zone",
                         prefix);
        return false;
    }
    const char *name = zone_name != nullptr ? zone_name : prefix[0] != 0 ? prefix : "UTC";
    if (!zone_make(&zone, name, now_s, why, sizeof why)) {
        command_complain("%s: %s", prefix[0] != 0 ? "--cron" : "--timezone", why);
        return false;
    }
    timetable.zone = &zone;
    if (timetable_never_fires(&timetable, now_s)) {
        command_complain("%s: \"%.200s\" never fires: %s", option, cron,
                         timetable_has_start(&timetable) ? "it is more than 12 years ahead" : "no date matches it");
        return false;
    }
    if (timetable_is_spent(&timetable, now_s)) {
        command_complain("warning: --cron: \"%.200s\" is in the past in the time zone %s", cron, name);
    }
    return true;
}

static bool window_check(const struct part *timetable, const struct part *policy)
{
    bool is_affected = part_changes(timetable, "window_ms") || part_changes(policy, "estimated_duration_ms") ||
                       part_changes(policy, "safety_margin_ms");
    uint64_t estimate_ms = part_number(policy, "estimated_duration_ms", 0);
    uint64_t least_ms = estimate_ms + part_number(policy, "safety_margin_ms", RUN_MARGIN_MS);
    if (!is_affected || estimate_ms == 0 || part_number(timetable, "window_ms", UINT64_MAX) >= least_ms) {
        return true;
    }
    command_complain("--window is shorter than the estimate plus the margin: give --window %s or more",
                     DURATION_TEXT(least_ms));
    return false;
}

static bool timetable_check(const struct part *timetable, const struct part *policy,
                            const struct timetable_options *options)
{
    const char *cron = json_string_value(json_object_get(timetable->body, "cron"));
    const char *zone_name = json_string_value(json_object_get(timetable->body, "timezone"));
    if (cron == nullptr && json_object_get(timetable->body, "every_ms") == nullptr) {
        command_complain("a new timetable requires either --cron or --every (see baton schedule set --help)");
        return false;
    }
    if (cron == nullptr && json_is_string(json_object_get(timetable->changes, "timezone"))) {
        command_complain("--timezone requires --cron: --every is counted from the Unix epoch, unless it has \"from\"");
        return false;
    }
    bool moves_cron = cron != nullptr && (part_changes(timetable, "cron") || part_changes(timetable, "timezone"));
    return window_check(timetable, policy) &&
           (!moves_cron || cron_check(options->every != nullptr ? "--every" : "--cron", cron, zone_name));
}

/* Applies `changes` to each host's timetable, checks the results, and fills `rolling->writes`. A host that already has
 * the changes is left out: the write would make the admin a declarer, and the timetable would then outlast its host's
 * withdrawal. Returns false after reporting an error. */
static bool rolling_plan(struct rolling_change *rolling, json_t *changes, const struct part *policy,
                         const struct timetable_options *options)
{
    rolling->writes = json_array();
    json_t *checked = nullptr; /* most hosts have the same timetable, which needs one check and at most one warning */
    bool is_valid = true;
    for (size_t i = 0; is_valid && i < json_array_size(rolling->timetables); i++) {
        json_t *stored = json_array_get(rolling->timetables, i);
        struct part host = {json_copy(changes), json_incref(stored), schedule_timetable_body(stored, changes)};
        attempts_follow_policy(&host, policy);
        is_valid = json_equal(host.body, checked) || timetable_check(&host, policy, options);
        json_decref(checked);
        checked = json_incref(host.body);
        json_t *before = schedule_timetable_body(stored, nullptr);
        if (!json_equal(host.body, before)) {
            const char *id = result_string(stored, "schedule_id");
            (void)json_array_append_new(rolling->writes, json_pack("{s:s, s:O}", "schedule_id", id, "body", host.body));
        }
        json_decref(before);
        part_close(&host);
    }
    json_decref(checked);
    return is_valid;
}

/* ---- writing ---- */

/* Returns the new policy or timetable, as `route` selects. Returns NULL if it has no changes, or after an error. */
static json_t *part_write(struct request *request, const char *route, const struct part *part)
{
    if (request->code != 0 || !part_is_changed(part)) {
        return nullptr;
    }
    return request_fetch(request, "PUT", request_path("/schedules/", request->arguments.list[0], route), part->body);
}

static void parts_write(struct request *request, const struct part *policy, const struct part *timetable)
{
    json_t *new_policy = part_write(request, "", policy);
    json_t *new_timetable = part_write(request, "/timetable", timetable);
    if (request->code == 0) {
        schedule_print(request, new_policy, new_timetable);
    } else if (new_policy != nullptr) {
        command_complain("the policy was set, but the timetable was not");
        json_decref(new_policy);
    }
}

static void rolling_parts_write(struct request *request, const struct part *policy,
                                const struct rolling_change *rolling)
{
    const char *job = request->arguments.list[0];
    json_t *new_policy = part_write(request, "", policy);
    json_t *responses = rolling_write(request, "PUT", "/timetable", rolling->writes);
    if (rolling->has_stray) {
        json_decref(request_try(request, "DELETE", request_path("/schedules/", job, "/timetable")));
    }
    json_t *merged = request->code == 0 ? schedule_merge_participants(request, job) : nullptr;
    if (request->code == 0) {
        schedule_print(request, json_incref(new_policy), merged);
    } else if (new_policy != nullptr || json_array_size(responses) > 0) {
        command_complain("%s%zu of %zu hosts' timetables were changed: run the command again",
                         new_policy != nullptr ? "the policy was set, and " : "", json_array_size(responses),
                         json_array_size(rolling->writes));
    }
    json_decref(responses);
    json_decref(new_policy);
}

static void set(struct request *request, const struct policy_options *policy_options,
                const struct timetable_options *timetable_options)
{
    struct part policy = {.changes = json_object()};
    struct part timetable = {.changes = json_object()};
    struct rolling_change rolling = {0};
    if (!policy_fill(policy.changes, policy_options) || !timetable_fill(timetable.changes, timetable_options)) {
        request_fail(request, EXIT_USAGE);
    } else if (!part_is_changed(&policy) && !part_is_changed(&timetable)) {
        command_complain("give a setting to change, or reset the policy with baton schedule rm (see --help)");
        request_fail(request, EXIT_USAGE);
    } else if (parts_read(request, &policy, &timetable, &rolling)) {
        bool is_rolling = rolling.timetables != nullptr;
        bool is_valid = is_rolling
                            ? rolling_plan(&rolling, timetable.changes, &policy, timetable_options)
                            : !part_is_changed(&timetable) || timetable_check(&timetable, &policy, timetable_options);
        if (!is_valid) {
            request_fail(request, EXIT_USAGE);
        } else if (is_rolling) {
            rolling_parts_write(request, &policy, &rolling);
        } else {
            parts_write(request, &policy, &timetable);
        }
    }
    json_decref(rolling.timetables);
    json_decref(rolling.writes);
    part_close(&timetable);
    part_close(&policy);
}

int schedule_set(int argc, char **argv)
{
    struct request request;
    struct policy_options policy = {OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT, OPTION_ABSENT,
                                    OPTION_ABSENT, OPTION_ABSENT, nullptr,       nullptr};
    struct timetable_options timetable = {
        .window_ms = OPTION_ABSENT, .retry_delay_ms = OPTION_ABSENT, .attempts = OPTION_ABSENT};
    const struct option_entry options[] = {
        {"estimate", 0, "DUR", "policy: expected run time (default: 0)", .duration_ms = &policy.estimate_ms,
         .may_be_empty = true},
        {"margin", 0, "DUR", "policy: how much a TTL must exceed the estimate (default: 30s)",
         .duration_ms = &policy.margin_ms, .may_be_empty = true},
        {"max-ttl", 0, "DUR", "policy: longest TTL (default and maximum: 7d)", .duration_ms = &policy.max_ttl_ms,
         .may_be_empty = true},
        {"min-hold", 0, "DUR", "policy: minimum time between two grants (default: 0)",
         .duration_ms = &policy.min_hold_ms, .may_be_empty = true},
        {"slots", 0, "N", "policy: number of concurrent runs (default: 1)", .number = &policy.slots,
         .may_be_empty = true},
        {"group", 0, "NAME", "policy: concurrency group (default: none)", .text = &policy.group, .may_be_empty = true},
        {"max-attempts", 0, "N", "policy: attempts per occurrence (default: 1)", .number = &policy.attempts,
         .may_be_empty = true},
        {"expected-every", 0, "DUR", "policy: overdue after this long without a success (default: never)",
         .duration_ms = &policy.expected_every_ms, .may_be_empty = true},
        {"description", 0, "TEXT", "policy: free text", .text = &policy.description, .may_be_empty = true},
        {"cron", 0, "EXPR", "timetable: a cron expression, a list 'EXPR; EXPR', @manual, or '@at 2027-01-08 02:00'",
         .text = &timetable.cron, .may_be_empty = true},
        {"every", 0, "DUR", "timetable: a period, aligned to the Unix epoch, or '2w from 2027-01-03 01:00'",
         .text = &timetable.every, .may_be_empty = true},
        {"timezone", 0, "ZONE", "timetable: IANA time zone of --cron (default: UTC)", .text = &timetable.timezone,
         .may_be_empty = true},
        {"window", 0, "DUR", "timetable: how late a firing may start (default: until the next one)",
         .duration_ms = &timetable.window_ms, .may_be_empty = true},
        {"attempts", 0, "N",
         "timetable: attempts per firing (default: 1); the larger of this and\nthe policy's applies, unless --enforced",
         .number = &timetable.attempts, .may_be_empty = true},
        {"retry-delay", 0, "DUR", "timetable: minimum time between two attempts (default: 0)",
         .duration_ms = &timetable.retry_delay_ms, .may_be_empty = true},
        {"enforced", 0, nullptr,
         "timetable: only admins can change it, and every acquire without an\noccurrence counts as the current firing; "
         "a later move\n"
         "or rollback that you don't declare can lose a run",
         .flag = &timetable.enforced},
        {0},
    };
    const struct usage usage = {
        .name = "schedule set",
        .records_actor = true,
        .arguments = "JOB",
        .about =
            "Changes the policy of a job, its timetable, or both. Settings that you don't name keep their values.\n"
            "Held locks keep their terms. A timetable only records when a job is due: the hosts run it.\n"
            "For a rolling job, it changes the timetable of each host. Name JOB@HOST to change only one.\n"
            "\n"
            "To reset a setting to its default, give it an empty value, as in --group ''. For a number or duration, 0\n"
            "does the same, except that --margin 0 means no margin. See also baton schedule rm.",
        .example = "baton schedule set nightly --estimate 45m --margin 5m --max-attempts 3 --expected-every 26h\n"
                   "baton schedule set nightly --cron '0 3 * * *' --timezone Europe/Berlin --window 2h --enforced",
        .options = options};
    if (request_open(&request, &usage, argc, argv)) {
        set(&request, &policy, &timetable);
    }
    return request_close(&request);
}
