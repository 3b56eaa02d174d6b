#include "problems/advice.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/shell.h"
#include "core/model/instant.h"

static const char *const verbs[] = {
    [ADVISE_TRIGGER] = "trigger",
    [ADVISE_RESUME] = "resume",
    [ADVISE_UNFREEZE] = "unfreeze",
    [ADVISE_REVOKE] = "revoke",
    [ADVISE_DRAIN] = "drain",
    [ADVISE_UNDRAIN] = "undrain",
    [ADVISE_HOST_RM] = "host rm",
    [ADVISE_SCHEDULE_RM] = "schedule rm",
    [ADVISE_MEMBER_RM] = "member rm",
    [ADVISE_START_NODE] = "start node",
    [ADVISE_CLUSTER] = "cluster",
    [ADVISE_FIRINGS] = "firings",
    [ADVISE_FREEZES] = "freezes",
    [ADVISE_GROUP_GET] = "group get",
    [ADVISE_HISTORY] = "history",
    [ADVISE_HOSTS] = "hosts",
    [ADVISE_RUNS] = "runs",
    [ADVISE_SCHEDULE_GET] = "schedule get",
    [ADVISE_SCHEDULE_LIST] = "schedule list",
    [ADVISE_SHOW] = "show",
    [ADVISE_STATUS] = "status",
};

const char *advice_verb_name(enum advice_verb verb)
{
    return verbs[verb];
}

bool advice_verb_parse(struct slice name, enum advice_verb *verb)
{
    for (size_t i = 0; i < _Countof(verbs); i++) {
        if (slice_equal(name, slice_of(verbs[i]))) {
            *verb = (enum advice_verb)i;
            return true;
        }
    }
    return false;
}

/* ---- one action ---- */

void advised_action_visit_options(const struct advised_action *action,
                                  void (*visit)(void *arg, const char *name, struct slice value), void *arg)
{
    char firing[INSTANT_TEXT_BYTES] = "";
    if (action->firing_s != 0) {
        instant_render(action->firing_s, firing);
    }
    char seen[24];
    (void)snprintf(seen, sizeof seen, "%" PRIu64, action->seen_token);
    const struct {
        const char *name;
        bool is_set;
        struct slice value;
    } options[] = {
        {"without", slice_is_present(action->without), action->without},
        {"prefix", slice_is_present(action->prefix), action->prefix},
        {"reason", slice_is_present(action->reason), action->reason},
        {"firing", action->firing_s != 0, slice_of(firing)},
        {"all", action->all, {0}},
        {"remaining", action->remaining, {0}},
        {"halt", action->halt, {0}},
        {"force", action->force, {0}},
        {"timetable", action->timetable, {0}},
        {"purge", action->purge, {0}},
        {"seen", action->has_seen, slice_of(seen)},
    };
    for (size_t i = 0; i < _Countof(options); i++) {
        if (options[i].is_set) {
            visit(arg, options[i].name, options[i].value);
        }
    }
}

/* ---- the command line of an action ---- */

static bool looks_like_option(struct slice word)
{
    return slice_begins(word, slice_of("-"));
}

static void append_option(void *line, const char *name, struct slice value)
{
    buffer_append_slice(line, slice_of(" --"));
    buffer_append_slice(line, slice_of(name));
    if (slice_is_present(value)) {
        buffer_append(line, looks_like_option(value) ? "=" : " ", 1);
        shell_append_word(line, value);
    }
}

/* Appends the command's argument, if it has one: JOB, JOB@HOST, HOST, GROUP or NODE. */
static void append_argument(struct buffer *line, const struct advised_action *action)
{
    struct buffer word = {0};
    buffer_append_slice(&word, action->job);
    if (slice_is_present(action->job) && slice_is_present(action->host)) {
        buffer_append(&word, "@", 1);
    }
    buffer_append_slice(&word, action->host);
    buffer_append_slice(&word, action->group);
    buffer_append_slice(&word, action->node);
    if (word.len > 0) {
        buffer_append_slice(line, slice_of(looks_like_option(buffer_slice(&word)) ? " -- " : " "));
        shell_append_word(line, buffer_slice(&word));
    }
    buffer_close(&word);
}

void advised_action_render(const struct advised_action *action, struct buffer *line)
{
    if (action->verb == ADVISE_START_NODE) {
        buffer_printf(line, "systemctl start batond # on the host of %.*s", SLICE_PRINT(action->node));
        return;
    }
    buffer_append_slice(line, slice_of("baton "));
    buffer_append_slice(line, slice_of(verbs[action->verb]));
    append_argument(line, action);
    if (action->token != 0) {
        buffer_printf(line, " %" PRIu64, action->token);
    }
    advised_action_visit_options(action, append_option, line);
}

/* ---- the advice for one problem ---- */

static struct advised_action advice_copy_action(struct advice *advice, struct advised_action action)
{
    struct slice *texts[] = {&action.job,     &action.host,   &action.group, &action.node,
                             &action.without, &action.prefix, &action.reason};
    for (size_t i = 0; i < _Countof(texts); i++) {
        *texts[i] = arena_copy(&advice->texts, *texts[i]);
    }
    return action;
}

void advice_set(struct advice *advice, struct advised_action action)
{
    advice->has_action = true;
    advice->action = advice_copy_action(advice, action);
}

void advice_set_alternative(struct advice *advice, const char *purpose, struct advised_action action)
{
    advice->purpose = purpose;
    advice->alternative = advice_copy_action(advice, action);
}

void advice_close(struct advice *advice)
{
    arena_close(&advice->texts);
}
