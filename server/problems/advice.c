#include "problems/advice.h"

#include <inttypes.h>

#include "base/shell.h"
#include "core/model/instant.h"

static const struct {
    const char *name;
    bool only_reads;
} verbs[] = {
    [ADVISE_TRIGGER] = {.name = "trigger"},
    [ADVISE_RESUME] = {.name = "resume"},
    [ADVISE_UNFREEZE] = {.name = "unfreeze"},
    [ADVISE_REVOKE] = {.name = "revoke"},
    [ADVISE_DRAIN] = {.name = "drain"},
    [ADVISE_UNDRAIN] = {.name = "undrain"},
    [ADVISE_HOST_RM] = {.name = "host rm"},
    [ADVISE_SCHEDULE_RM] = {.name = "schedule rm"},
    [ADVISE_MEMBER_RM] = {.name = "member rm"},
    [ADVISE_START_NODE] = {.name = "start node"},
    [ADVISE_CLUSTER] = {.name = "cluster", .only_reads = true},
    [ADVISE_FIRINGS] = {.name = "firings", .only_reads = true},
    [ADVISE_FREEZES] = {.name = "freezes", .only_reads = true},
    [ADVISE_GROUP_GET] = {.name = "group get", .only_reads = true},
    [ADVISE_HISTORY] = {.name = "history", .only_reads = true},
    [ADVISE_HOSTS] = {.name = "hosts", .only_reads = true},
    [ADVISE_RUNS] = {.name = "runs", .only_reads = true},
    [ADVISE_SCHEDULE_GET] = {.name = "schedule get", .only_reads = true},
    [ADVISE_SCHEDULE_LIST] = {.name = "schedule list", .only_reads = true},
    [ADVISE_SHOW] = {.name = "show", .only_reads = true},
    [ADVISE_STATUS] = {.name = "status", .only_reads = true},
};

const char *advice_verb_name(enum advice_verb verb)
{
    return verbs[verb].name;
}

bool advice_verb_parse(struct slice name, enum advice_verb *verb)
{
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (slice_equal(name, slice_of(verbs[i].name))) {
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
        {"wait", action->wait, {0}},
    };
    for (size_t i = 0; i < sizeof options / sizeof options[0]; i++) {
        if (options[i].is_set) {
            visit(arg, options[i].name, options[i].value);
        }
    }
}

static bool actions_equal(const struct advised_action *a, const struct advised_action *b)
{
    return a->verb == b->verb && slice_equal(a->job, b->job) && slice_equal(a->host, b->host) &&
           slice_equal(a->group, b->group) && slice_equal(a->node, b->node) && a->token == b->token &&
           slice_equal(a->without, b->without) && slice_equal(a->prefix, b->prefix) &&
           slice_equal(a->reason, b->reason) && a->firing_s == b->firing_s && a->remaining == b->remaining &&
           a->halt == b->halt && a->force == b->force && a->timetable == b->timetable && a->purge == b->purge &&
           a->wait == b->wait && a->all == b->all;
}

/* ---- the command line of an action ---- */

static bool looks_like_option(struct slice word)
{
    return slice_begins(word, slice_of("-"));
}

static void append_option(void *line, const char *name, struct slice value)
{
    buffer_printf(line, " --%s", name);
    if (slice_is_present(value)) {
        buffer_printf(line, looks_like_option(value) ? "=" : " ");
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
        buffer_printf(line, looks_like_option(buffer_slice(&word)) ? " -- " : " ");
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
    buffer_printf(line, "baton %s", verbs[action->verb].name);
    append_argument(line, action);
    if (action->token != 0) {
        buffer_printf(line, " %" PRIu64, action->token);
    }
    advised_action_visit_options(action, append_option, line);
}

/* ---- the actions of one problem ---- */

static struct advised_action advice_copy_action(struct advice *advice, struct advised_action action)
{
    struct slice *texts[] = {&action.job,     &action.host,   &action.group, &action.node,
                             &action.without, &action.prefix, &action.reason};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        *texts[i] = arena_copy(&advice->texts, *texts[i]);
    }
    return action;
}

void advice_add(struct advice *advice, struct advised_action action)
{
    const struct advised_action copy = advice_copy_action(advice, action);
    buffer_append(&advice->actions, &copy, sizeof copy);
}

void advice_set_alternative(struct advice *advice, const char *purpose, struct advised_action action)
{
    advice->purpose = purpose;
    advice->alternative = advice_copy_action(advice, action);
}

size_t advice_size(const struct advice *advice)
{
    return advice->actions.len / sizeof(struct advised_action);
}

struct advised_action *advice_at(const struct advice *advice, size_t position)
{
    return (struct advised_action *)(void *)advice->actions.base + position;
}

void advice_close(struct advice *advice)
{
    buffer_close(&advice->actions);
    arena_close(&advice->texts);
}

/* ---- the actions of several problems in one list ---- */

bool advice_only_reads(const struct advice *advice)
{
    size_t size = advice_size(advice);
    return size > 0 && verbs[advice_at(advice, size - 1)->verb].only_reads;
}

/* Appends `action` unless the list already has it.
 *
 * A job with the key `after` waits for other jobs, its ancestors. Its advice may trigger an ancestor with `--wait`, and
 * the ancestor's own advice may trigger that ancestor too. The two triggers become one: it has the options of the
 * ancestor's own trigger plus `--wait`, and takes the earlier of the two positions. */
static void advice_merge_action(struct advice *advice, const struct advised_action *action)
{
    for (size_t i = 0; i < advice_size(advice); i++) {
        struct advised_action *listed = advice_at(advice, i);
        bool triggers_same_job =
            action->verb == ADVISE_TRIGGER && listed->verb == ADVISE_TRIGGER && slice_equal(action->job, listed->job);
        if (triggers_same_job && (action->wait || listed->wait)) {
            if (!action->wait) {
                *listed = advice_copy_action(advice, *action);
            }
            listed->wait = true;
            return;
        }
        if (actions_equal(action, listed)) {
            return;
        }
    }
    advice_add(advice, *action);
}

void advice_merge(struct advice *advice, const struct advice *effect)
{
    if (advice_only_reads(effect) || advice->bars_triggers) {
        return;
    }
    if (advice_only_reads(advice)) {
        buffer_clear(&advice->actions);
    }
    for (size_t i = effect->n_root_actions; i < advice_size(effect); i++) {
        advice_merge_action(advice, advice_at(effect, i));
    }
}
