#include "problems/members.h"

#include <stdio.h>

#include "core/hosts.h"

void own_health_collect(const struct health_facts *facts, enum health_audience audience, struct own_health *own)
{
    own->problems = (struct problem_list){0};
    own->report = (struct frame_health){.reasons = own->reasons};
    (void)node_check_health(facts, &own->problems);
    for (size_t i = 0; i < problem_list_size(&own->problems); i++) {
        const struct problem *problem = problem_list_at(&own->problems, i);
        if (audience == FOR_THIS_NODE || !problem->is_local) {
            own->reasons[own->report.n_reasons++] =
                (struct frame_health_reason){.code = slice_of(problem->code),
                                             .node = problem_name(problem),
                                             .text = buffer_slice(&problem->text),
                                             .alert_after_ms = problem->alert_after_ms,
                                             .is_note = problem->is_note};
        }
    }
}

static bool node_is_rebooting(const struct lock_table *table, struct slice node)
{
    struct host_view host;
    const struct slice name = table != NULL ? lock_table_node_host(table, node) : (struct slice){0};
    return slice_is_present(name) && lock_table_host(table, name, &host) && host.phase != PHASE_NONE;
}

static void list_reason(struct problem_list *list, struct slice name, const struct frame_health_reason *reason)
{
    char code[LIMIT_PROBLEM_CODE_BYTES + 1];
    (void)snprintf(code, sizeof code, "%.*s", SLICE_PRINT(reason->code));
    struct problem *problem = node_add_problem(list, name, code, reason->text);
    problem->alert_after_ms = reason->alert_after_ms;
    problem->is_note = reason->is_note;
}

static void list_own_report(struct problem_list *list, const struct lock_table *table,
                            const struct frame_health *report)
{
    for (size_t i = 0; i < report->n_reasons; i++) {
        if (!node_is_rebooting(table, report->reasons[i].node)) {
            list_reason(list, report->reasons[i].node, &report->reasons[i]);
        }
    }
}

void members_add_own_health(const struct health_facts *facts, const struct lock_table *table, struct problem_list *list)
{
    struct own_health own;
    own_health_collect(facts, FOR_THIS_NODE, &own);
    list_own_report(list, table, &own.report);
    problem_list_close(&own.problems);
}

/* This node's comes first. */
struct listed_reports {
    const struct frame_health *reports[LIMIT_MEMBERS + 1]; /* this node may not be a member yet */
    size_t n;
};

/* Nodes describe one fault of a member each with their own measurement. Without a member, other words mean another fault, such as
 * another CA. */
static bool report_has_reason(const struct frame_health *report, const struct frame_health_reason *reason)
{
    for (size_t i = 0; i < report->n_reasons; i++) {
        const struct frame_health_reason *other = &report->reasons[i];
        if (slice_equal(other->code, reason->code) && slice_equal(other->node, reason->node) &&
            (slice_is_present(reason->node) || slice_equal(other->text, reason->text))) {
            return true;
        }
    }
    return false;
}

/* A fault of the cluster that this node does not see is one of each node that does. */
static bool reason_is_listed(const struct listed_reports *listed, const struct frame_health_reason *reason)
{
    size_t n_compared = slice_is_present(reason->node) ? listed->n : 1;
    for (size_t i = 0; i < n_compared; i++) {
        if (report_has_reason(listed->reports[i], reason)) {
            return true;
        }
    }
    return false;
}

/* The reasons get the name of the member that reports them, which their texts call "this node". */
static void list_member_report(struct problem_list *list, const struct lock_table *table,
                               const struct replica_member_status *member, struct listed_reports *listed)
{
    for (size_t i = 0; i < member->health->n_reasons; i++) {
        const struct frame_health_reason *reason = &member->health->reasons[i];
        if (!reason_is_listed(listed, reason) && !node_is_rebooting(table, reason->node)) {
            list_reason(list, slice_of(member->name), reason);
        }
    }
    CHECK(listed->n <= LIMIT_MEMBERS);
    listed->reports[listed->n++] = member->health;
}

void members_add_all_health(const struct health_facts *facts, const struct lock_table *table, struct problem_list *list)
{
    struct own_health own;
    own_health_collect(facts, FOR_THIS_NODE, &own);
    list_own_report(list, table, &own.report);
    struct listed_reports listed = {{&own.report}, 1};
    for (size_t i = 0; i < facts->status->n_members; i++) {
        const struct replica_member_status *member = &facts->status->members[i];
        bool is_known = member->is_self || member->health != NULL;
        bool is_listed = is_known && !node_is_rebooting(table, slice_of(member->name));
        buffer_printf(is_listed ? &list->listed_members : &list->missing_members, "%s\n", member->name);
        if (is_listed && !member->is_self) {
            list_member_report(list, table, member, &listed);
        }
    }
    problem_list_close(&own.problems);
}
