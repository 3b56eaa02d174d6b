#include "command/run/target.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/errors.h"
#include "lib/result.h"

enum { PAUSE_MAX_MS = 7 * 24 * RUN_HOUR_MS }; /* the API's */

static bool starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Within a job, a name that is made from BATON_SCHEDULE has the prefix already. */
static const char *prefix_for(const struct run_options *options, const char *name)
{
    const char *outer = getenv("BATON_SCHEDULE");
    const char *prefix = options->prefix != NULL ? options->prefix : "";
    return outer != NULL && starts_with(outer, prefix) && starts_with(name, prefix) ? "" : prefix;
}

static bool write_id(char id[BATON_NAME_MAX + 1], const struct run_options *options, const char *place,
                     const char *name)
{
    const char *prefix = prefix_for(options, name);
    if (snprintf(id, BATON_NAME_MAX + 1, "%s%s", prefix, name) <= BATON_NAME_MAX && name[0] != 0 &&
        name_is_schedule(id)) {
        return true;
    }
    command_complain("%s \"%.100s%.100s\"%s: an id is 1 to %d of A-Z a-z 0-9 . _ : @ ~ - and a letter or digit first",
                     place, prefix, name, prefix[0] != 0 ? " (with --prefix or BATON_PREFIX)" : "", BATON_NAME_MAX);
    return false;
}

static bool parse_parallel(const char *text, uint64_t *parallel)
{
    *parallel = BATON_PARALLEL_ALL;
    return strcmp(text, "all") == 0 ||
           (options_parse_number(text, parallel) && *parallel >= 1 && *parallel <= RUN_PARALLEL_MAX);
}

static bool read_turns(struct baton_constraints *constraints, const struct run_options *options)
{
    const char *on_error = constraints->on_error = options->on_error;
    bool has_pause = options->pause_ms != OPTION_ABSENT;
    constraints->pause_ms = has_pause ? options->pause_ms : 0;
    if (!options->each_host && (options->parallel != NULL || has_pause || on_error != NULL)) {
        command_complain("%s is for a job that runs on every host: add --each-host", has_pause          ? "--pause"
                                                                                     : on_error != NULL ? "--on-error"
                                                                                                        : "--parallel");
    } else if (options->parallel != NULL && !parse_parallel(options->parallel, &constraints->parallel)) {
        command_complain("--parallel is the number of hosts at a time, 1 to %d, or all; not \"%.100s\"",
                         RUN_PARALLEL_MAX, options->parallel);
    } else if (constraints->pause_ms > PAUSE_MAX_MS) {
        command_complain("--pause: at most 7 days");
    } else if (on_error != NULL && strcmp(on_error, "stop") != 0 && strcmp(on_error, "continue") != 0) {
        command_complain("--on-error is stop or continue, not \"%.100s\"", on_error);
    } else {
        return true;
    }
    return false;
}

static bool read_parents(struct target *target, const struct run_options *options)
{
    if (options->after.count > RUN_PARENTS_MAX) {
        command_complain("--after: at most %d jobs", RUN_PARENTS_MAX);
        return false;
    }
    for (size_t i = 0; i < options->after.count; i++) {
        const char *parent = target->after[i] = target->parents[i];
        if (!write_id(target->parents[i], options, "--after", options->after.list[i])) {
            return false;
        }
        if (strcmp(parent, target->job) == 0) {
            command_complain("--after %s is a cycle: a job can't wait for itself", parent);
            return false;
        }
        for (size_t j = 0; j < i; j++) {
            if (strcmp(parent, target->parents[j]) == 0) {
                command_complain("--after names %s twice: remove one", parent);
                return false;
            }
        }
    }
    return true;
}

bool target_open(struct target *target, struct run_options *options, const char *holder)
{
    struct baton_result result;
    if (options->children != NULL && strcmp(options->children, "stop") != 0 && strcmp(options->children, "keep") != 0) {
        command_complain("--children is stop or keep, not \"%.100s\"", options->children);
        return false;
    }
    if (options->overlap != NULL && strcmp(options->overlap, "allow") != 0 && strcmp(options->overlap, "forbid") != 0) {
        command_complain("--overlap is allow or forbid, not \"%.100s\"", options->overlap);
        return false;
    }
    if (!read_turns(&target->constraints, options)) {
        return false;
    }
    if (options->prefix == NULL && !run_options_have_constraints(options)) {
        return true; /* the acquire checks the id, and so reports to the status file */
    }
    if (!write_id(target->job, options, "schedule", options->schedule) || !read_parents(target, options) ||
        (options->group != NULL && !write_id(target->group, options, "--group", options->group))) {
        return false;
    }
    if (options->each_host && !name_member(target->job, holder, target->member, &result)) {
        command_complain("--each-host: %s with --holder", result.text);
        return false;
    }
    target->constraints.job = options->each_host ? target->job : NULL;
    target->constraints.group = result_nonempty(target->group);
    target->constraints.after = target->after;
    options->schedule = options->each_host ? target->member : target->job;
    return true;
}
