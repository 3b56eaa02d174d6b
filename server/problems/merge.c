/* Merges problems into their root cause, so that GET /status shows the cause once. For example, a host that is down has
 * one entry, which names the jobs that it has stopped, and advises only the host's next step. Problems that an operator
 * has acknowledged are not merged. */
#include "core/model/fleet.h"
#include "core/status.h"
#include "problems/problem.h"

#define ROOTS_MAX 8 /* the longest chain of causes to follow, since jobs with `after` may form a cycle */

static bool is_root_of(const struct problem *cause, const struct problem *effect)
{
    return cause != effect && cause->kind == effect->root_kind && !cause->is_note &&
           slice_equal(buffer_slice(&cause->name), buffer_slice(&effect->root_name));
}

/* Returns the problem that directly caused `effect`, or NULL if the list has none. An acknowledged problem counts as
 * neither cause nor effect, because an acknowledgement covers only the problem that was shown. */
static struct problem *find_cause(const struct problem_list *list, const struct problem *effect)
{
    for (size_t i = 0; effect->root_name.len > 0 && !effect->is_acknowledged && i < problem_list_size(list); i++) {
        struct problem *cause = problem_list_at(list, i);
        if (is_root_of(cause, effect) && !cause->is_acknowledged) {
            return cause;
        }
    }
    return nullptr;
}

static void problem_merge(struct problem *root, struct problem *effect)
{
    effect->is_merged = true;
    buffer_append_slice(&root->jobs, buffer_slice(&effect->jobs));
    struct slice hosts = buffer_slice(&effect->hosts);
    for (struct slice host; lines_next(&hosts, &host);) {
        problem_add_affected_host(root, host);
    }
    if (root->is_absence && slice_is_present(effect->advice.alternative.without)) {
        if (!slice_is_present(root->advice.alternative.without)) {
            buffer_printf(&root->text, " Bring that host back first.");
        }
        /* The job offers `resume --without`, which lets its other hosts go on without this one. That replaces the
         * host's own alternative, a drain, because a drain alone would leave the job halted. */
        advice_set_alternative(&root->advice, effect->advice.purpose, effect->advice.alternative);
    }
}

/* Whether the problem of an absent host counts as acknowledged. It is shown as the cause of its jobs' problems, so it
 * is acknowledged once all of those are. A job's problem has only one root, but its acknowledgement may cover other
 * absent hosts too, and then also counts for those. */
static bool host_is_acknowledged(const struct problem_list *list, const struct problem *host)
{
    bool has_effect = false;
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *effect = problem_list_at(list, i);
        if (effect->root_kind == PROBLEM_OF_HOST &&
            slice_equal(buffer_slice(&effect->root_name), buffer_slice(&host->name))) {
            if (!effect->is_acknowledged) {
                return false;
            }
            has_effect = true;
        }
        has_effect = has_effect || (effect->is_acknowledged &&
                                    causes_cover_absence(buffer_slice(&effect->ack_causes), buffer_slice(&host->name)));
    }
    return has_effect;
}

/* Whether the problem that a note predicts is already in the list, acknowledged or not. The note is then redundant. */
static bool note_has_come_true(const struct problem_list *list, const struct problem *note)
{
    for (size_t i = 0; note->root_name.len > 0 && i < problem_list_size(list); i++) {
        if (is_root_of(problem_list_at(list, i), note)) {
            return true;
        }
    }
    return false;
}

void problem_list_merge(struct problem_list *list)
{
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *host = problem_list_at(list, i);
        if (host->is_absence) {
            host->is_acknowledged = host_is_acknowledged(list, host);
        }
    }
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *effect = problem_list_at(list, i);
        if (effect->is_note) {
            effect->is_merged = note_has_come_true(list, effect);
            continue;
        }
        struct problem *root = effect;
        struct problem *cause = find_cause(list, root);
        for (int n = 0; cause != nullptr && n < ROOTS_MAX; n++) {
            root = cause;
            cause = find_cause(list, root);
        }
        if (cause == nullptr && root != effect) {
            problem_merge(root, effect);
        }
    }
}
