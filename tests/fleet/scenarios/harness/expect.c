/* Expectations, and what they print when they fail. */
#include <inttypes.h>
#include <stdio.h>

#include "harness.h"

enum { PROMPT_MS = 2000, QUOTED_BYTES = 1500 };

struct span {
    int64_t first_ms;
    int64_t last_ms;
};

void expect_at(struct place place, bool holds, const char *condition)
{
    if (!holds) {
        scenario_fail(place, "%s", condition);
    }
}

void expect_between_at(struct place place, int64_t actual, int64_t least, int64_t most)
{
    if (actual < least || actual > most) {
        scenario_fail(place, "%" PRId64 " is not from %" PRId64 " to %" PRId64, actual, least, most);
    }
}

void expect_text_at(struct place place, const char *actual, const char *wanted)
{
    if (strcmp(actual, wanted) != 0) {
        scenario_fail(place, "\"%s\" is not \"%s\"", actual, wanted);
    }
}

void expect_contains_at(struct place place, const char *text, const char *part, bool is_wanted)
{
    size_t len = strlen(text);
    if ((strstr(text, part) != nullptr) != is_wanted) {
        scenario_fail(place, "\"%s\" is %s the text that ends with:\n%s", part, is_wanted ? "not in" : "in",
                      text + (len > QUOTED_BYTES ? len - QUOTED_BYTES : 0));
    }
}

/* ---- times ---- */

static struct span span_parse(const char *text)
{
    const char *dots = strstr(text, "..");
    if (dots == nullptr) {
        return (struct span){time_ms(text), time_ms(text) + PROMPT_MS};
    }
    return (struct span){time_ms(format("%.*s", (int)(dots - text), text)), time_ms(dots + 2)};
}

static bool span_contains(struct span span, int64_t at_ms)
{
    return span.first_ms <= at_ms && at_ms <= span.last_ms;
}

void expect_time_at(struct place place, int64_t actual_ms, const char *span)
{
    if (!span_contains(span_parse(span), actual_ms)) {
        scenario_fail(place, "%s is not %s", time_text(actual_ms), span);
    }
}

void expect_exit_at(struct place place, const struct process *process, int code, const char *span)
{
    if (!process->has_exited) {
        scenario_fail(place, "the process still runs");
    } else if (process->exit_code != code || !span_contains(span_parse(span), process->exited_ms)) {
        scenario_fail(place, "it exited with %d at %s, not with %d at %s", process->exit_code,
                      time_text(process->exited_ms), code, span);
    }
}

/* ---- JSON ---- */

static bool json_matches(const json_t *actual, json_t *pattern)
{
    if (json_is_object(pattern)) {
        bool matches = json_is_object(actual);
        for (void *member = json_object_iter(pattern); member != nullptr;
             member = json_object_iter_next(pattern, member)) {
            matches = matches && json_matches(json_object_get(actual, json_object_iter_key(member)),
                                              json_object_iter_value(member));
        }
        return matches;
    }
    if (json_is_array(pattern)) {
        bool matches = json_is_array(actual) && json_array_size(actual) == json_array_size(pattern);
        for (size_t i = 0; i < json_array_size(pattern); i++) {
            matches = matches && json_matches(json_array_get(actual, i), json_array_get(pattern, i));
        }
        return matches;
    }
    return json_equal(actual != nullptr ? actual : json_null(), pattern);
}

void expect_json_at(struct place place, const json_t *actual, const char *pattern)
{
    json_t *parsed = json_loads(with_double_quotes(pattern), JSON_DECODE_ANY, nullptr);
    if (parsed == nullptr || !json_matches(actual, parsed)) {
        scenario_fail(place, "%s does not match %s", pattern,
                      actual != nullptr ? json_dumps(actual, JSON_ENCODE_ANY) : "null");
    }
}

/* ---- runs ---- */

static bool firing_matches(const char *occurrence, const char *firing)
{
    if (strcmp(firing, "trigger") == 0) {
        return strncmp(occurrence, firing, strlen(firing)) == 0;
    }
    return strcmp(occurrence, strcmp(firing, "-") == 0 ? "" : occurrence_of(firing)) == 0;
}

static bool run_matches(const struct execution *run, const char *line, const struct execution *previous)
{
    char schedule[64];
    char firing[64];
    char host_name[16];
    char when[64];
    bool is_parsed = sscanf(line, "%63s %63s on %15s %63[^\n]", schedule, firing, host_name, when) == 4;
    bool is_next = is_parsed && previous != nullptr && strcmp(when, "next") == 0;
    if (!is_parsed || (!is_next && strncmp(when, "at ", 3) != 0)) {
        scenario_abort("\"%s\" does not describe a run", line);
    }
    struct span start =
        is_next ? (struct span){previous->ended_ms, previous->ended_ms + PROMPT_MS} : span_parse(when + 3);
    return strcmp(execution_variable(run, "BATON_SCHEDULE"), schedule) == 0 &&
           firing_matches(execution_variable(run, "BATON_OCCURRENCE"), firing) &&
           (strcmp(host_name, "any") == 0 || strcmp(host_name, run->host) == 0) &&
           span_contains(start, run->started_ms);
}

static const char *runs_render(void)
{
    struct buffer text = {0};
    for (int i = 0; i < execution_count(nullptr); i++) {
        const struct execution *run = execution(nullptr, i);
        buffer_printf(&text, "\n  %s %s on %s at %s", execution_variable(run, "BATON_SCHEDULE"),
                      execution_variable(run, "BATON_OCCURRENCE"), run->host, time_text(run->started_ms));
    }
    return text_of(&text);
}

void expect_runs_at(struct place place, const char *const *lines)
{
    int count = execution_count(nullptr);
    bool *is_matched = allocate((size_t)count + 1);
    const struct execution *previous = nullptr;
    int matched = 0;
    for (; lines[matched] != nullptr; matched++) {
        int i = 0;
        while (i < count && (is_matched[i] || !run_matches(execution(nullptr, i), lines[matched], previous))) {
            i++;
        }
        if (i == count) {
            scenario_fail(place, "no run is \"%s\":%s", lines[matched], runs_render());
            return;
        }
        is_matched[i] = true;
        previous = execution(nullptr, i);
    }
    if (matched != count) {
        scenario_fail(place, "there are %d runs, not %d:%s", count, matched, runs_render());
    }
}
