#include "problems/cluster.h"

#include "core/capacity.h"
#include "problems/text.h"

#define OLD_FREEZE_MS        (7 * 86400000LL)
#define NEARLY_FULL_PERMILLE 800u /* the same threshold as BatonNearCapacity in deploy/prometheus/alerts.yaml */

/* Only the user knows which names are unused, so the advised action lists them, and the text says how to delete
 * them. */
#define HOW_TO_PURGE "To make room, delete unused names with baton schedule rm 'PREFIX*' --purge."

static const struct {
    const char *problem_code;
    const char *note_code;
    const char *subject;
    const char *effect;
    const char *remedy;
    struct advised_action listing;
} capacities[CAPACITIES] = {
    [CAPACITY_NAMES] = {"names_full",
                        "names_nearly_full",
                        "job names",
                        "new jobs are refused and don't run",
                        "Look for a program that takes a new lock id for each request. " HOW_TO_PURGE,
                        {ADVISE_STATUS, .all = true}},
    [CAPACITY_TIMETABLES] = {"timetables_full",
                             "timetables_nearly_full",
                             "timetables",
                             "new timetables are refused, and their jobs can miss firings unnoticed",
                             "To make room, delete unused jobs with baton schedule rm JOB --purge.",
                             {.verb = ADVISE_SCHEDULE_LIST}},
    [CAPACITY_STATE] = {"state_full",
                        "state_nearly_full",
                        "the size of its state",
                        "jobs without a policy are refused and don't run",
                        HOW_TO_PURGE,
                        {ADVISE_STATUS, .all = true}},
};

/* Adds a note if the cluster is near this capacity limit, or a problem if it has reached the limit. The entry names no
 * job, and is shown even to a client whose API token covers only some jobs, because the limit affects those jobs
 * too. */
static void cluster_add_capacity(const struct lock_table *table, enum capacity capacity, struct problem_list *list)
{
    uint64_t permille = capacity_used_permille(table, capacity);
    if (permille < NEARLY_FULL_PERMILLE) {
        return;
    }
    struct problem *entry;
    if (permille >= CAPACITY_FULL_PERMILLE) {
        entry = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(nullptr), capacities[capacity].problem_code);
        buffer_printf(&entry->text, "The cluster has reached its limit on %s, so ", capacities[capacity].subject);
    } else {
        entry = problem_list_add_note(list, PROBLEM_OF_CLUSTER, slice_of(nullptr), capacities[capacity].note_code);
        buffer_printf(&entry->text, "The cluster has used %u%% of its limit on %s. At the limit, ",
                      (unsigned)(permille / 10), capacities[capacity].subject);
    }
    buffer_printf(&entry->text, "%s. %s", capacities[capacity].effect, capacities[capacity].remedy);
    advice_set(&entry->advice, capacities[capacity].listing);
}

void cluster_add_problems(const struct lock_table *table, struct problem_list *list)
{
    if (status_is_restored(table)) {
        struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(nullptr), "restored");
        problem->alert_after_ms = 0;
        buffer_printf(&problem->text, "No job starts, because the cluster was restored from a backup. End the pause "
                                      "once no job of the old cluster is running.");
        advice_set(&problem->advice, (struct advised_action){ADVISE_UNFREEZE, .job = slice_of("*")});
    }
    for (enum capacity capacity = 0; capacity < CAPACITIES; capacity++) {
        cluster_add_capacity(table, capacity, list);
    }
}

void cluster_add_notifier_problem(const struct notifier_fault *fault, struct problem_list *list)
{
    struct problem *problem =
        problem_list_add(list, PROBLEM_OF_CLUSTER, fault->id, fault->is_silent ? "notifier_down" : "undelivered");
    problem->since_wall_ms = fault->since_wall_ms;
    buffer_printf(&problem->text, "Alerts can't be delivered: the notifier %.*s ", SLICE_PRINT(fault->id));
    if (!fault->is_silent) {
        buffer_printf(&problem->text, "has failed to send a message for 5 minutes (%.*s). Repair its receiver.",
                      SLICE_PRINT(fault->error));
    } else if (fault->is_held) {
        buffer_printf(&problem->text,
                      "no longer works, although %.*s holds its lock. Stop it there, and start baton notify.",
                      SLICE_PRINT(fault->holder));
    } else {
        buffer_printf(&problem->text, "no longer works. Start baton notify again.");
    }
    advice_set(&problem->advice, (struct advised_action){ADVISE_SHOW, .job = fault->id});
    advice_set_alternative(&problem->advice, "To retire the notifier once it is stopped",
                           (struct advised_action){ADVISE_SCHEDULE_RM, .job = fault->id, .purge = true});
}

/* The truncation is a problem in its own right: no later page has the omitted entries, and all listed problems may be
 * acknowledged, so the cluster could otherwise look healthy. */
void cluster_add_truncation(struct problem_list *list)
{
    list->is_truncated = true;
    struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, slice_of(nullptr), "list_truncated");
    buffer_printf(&problem->text, "Not all hosts or notifiers were checked, because there are too many to list.");
    advice_set(&problem->advice, (struct advised_action){.verb = ADVISE_HOSTS});
}

bool freeze_is_old(const struct freeze_view *freeze, int64_t wall_ms)
{
    return wall_ms - freeze->created_wall_ms > OLD_FREEZE_MS;
}

void cluster_note_old_freeze(struct slice name, const struct freeze_view *freeze, struct problem_list *list)
{
    struct problem *note;
    if (freeze->is_drain) {
        note = problem_list_add_note(list, PROBLEM_OF_HOST, name, "old_drain");
        advice_set(&note->advice, (struct advised_action){ADVISE_UNDRAIN, .host = name});
    } else {
        note = problem_list_add_note(list, PROBLEM_OF_JOB, name, "old_pause");
        bool is_prefix = memchr(name.base, '*', name.len) != nullptr;
        advice_set(&note->advice, (struct advised_action){is_prefix ? ADVISE_UNFREEZE : ADVISE_RESUME, .job = name});
    }
    note->since_wall_ms = freeze->created_wall_ms;
    buffer_printf(&note->text, "It has been %s for more than a week, ", freeze->is_drain ? "drained" : "paused");
    append_actor_and_reason(&note->text, freeze);
}
