/* Builds this node's health report for the other cluster members, and combines all members' reports into one list. The
 * entries of a report are called *reasons*. Each is a problem, or a note. */
#include "problems/members.h"

#include <stdio.h>

#include "core/hosts.h"

static struct frame_health_reason reason_of(const struct problem *problem)
{
    struct frame_health_reason reason = {.code = slice_of(problem->code),
                                         .node = problem_name(problem),
                                         .text = buffer_slice(&problem->text),
                                         .alert_after_ms = problem->alert_after_ms,
                                         .is_note = problem->is_note,
                                         .since_wall_ms = problem->since_wall_ms};
    if (problem->host.len > 0) {
        reason.host = buffer_slice(&problem->host);
    }
    if (problem->advice.has_action) {
        const struct advised_action *action = &problem->advice.action;
        reason.verb = slice_of(advice_verb_name(action->verb));
        reason.action_job = action->job;
        reason.action_host = action->host;
        reason.action_node = action->node;
    }
    return reason;
}

void own_health_collect(const struct health_facts *facts, enum health_audience audience, struct own_health *own)
{
    own->problems = (struct problem_list){0};
    own->report = (struct frame_health){.reasons = own->reasons};
    (void)node_check_health(facts, &own->problems);
    for (size_t i = 0; i < problem_list_size(&own->problems); i++) {
        const struct problem *problem = problem_list_at(&own->problems, i);
        if (audience == FOR_THIS_NODE || !problem->is_local) {
            own->reasons[own->report.n_reasons++] = reason_of(problem);
        }
    }
}

static bool node_is_rebooting(struct node_hosts hosts, struct slice node)
{
    return hosts.table != nullptr && lock_table_node_is_rebooting(hosts.table, node);
}

/* Gives the problem a host and an advised action if it has none. `node` is the node with the fault, whose host is
 * used. */
static void problem_set_defaults(struct problem *problem, struct node_hosts hosts, struct slice node)
{
    if (problem->host.len == 0 && hosts.table != nullptr && hosts.are_visible) {
        problem_set_host(problem, lock_table_node_host(hosts.table, node));
    }
    if (!problem->advice.has_action) {
        advice_set(&problem->advice, (struct advised_action){.verb = ADVISE_CLUSTER});
    }
}

static struct problem *list_reason(struct problem_list *list, struct slice name,
                                   const struct frame_health_reason *reason)
{
    char code[LIMIT_PROBLEM_CODE_BYTES + 1];
    (void)snprintf(code, sizeof code, "%.*s", SLICE_PRINT(reason->code));
    struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, name, code);
    buffer_append_slice(&problem->text, reason->text);
    problem->alert_after_ms = reason->alert_after_ms;
    problem->is_note = reason->is_note;
    problem->since_wall_ms = reason->since_wall_ms;
    problem_set_host(problem, reason->host);
    struct advised_action action = {
        .job = reason->action_job, .host = reason->action_host, .node = reason->action_node};
    if (advice_verb_parse(reason->verb, &action.verb)) {
        advice_set(&problem->advice, action);
    }
    return problem;
}

static bool is_about_missing_voter(const struct problem *problem, const struct replica_status *status)
{
    for (size_t i = 0; strcmp(problem->code, "member_unreachable") == 0 && i < status->n_members; i++) {
        if (slice_equal(slice_of(status->members[i].name), problem_name(problem))) {
            return slice_equal(slice_of(status->members[i].role), slice_of("voter"));
        }
    }
    return false;
}

static void explain_waiting_reboot(struct problem *problem, struct node_hosts hosts)
{
    const struct slice waiting =
        hosts.table != nullptr ? lock_table_host_awaiting_majority(hosts.table) : slice_of(nullptr);
    if (!slice_is_present(waiting)) {
        return;
    }
    const struct slice node = problem_name(problem);
    const struct slice shown = hosts.are_visible ? waiting : slice_of("a host");
    buffer_printf(&problem->text,
                  " Until it is started or removed, %.*s waits to reboot, so that baton keeps its majority.",
                  SLICE_PRINT(shown));
    advice_set(&problem->advice, (struct advised_action){ADVISE_START_NODE, .node = node});
    advice_set_alternative(
        &problem->advice,
        "If it is gone for good, add a new node, then remove this one, which lets the reboot go ahead",
        (struct advised_action){ADVISE_MEMBER_RM, .node = node});
}

void members_add_own_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list)
{
    struct problem_list own = {0};
    (void)node_check_health(facts, &own);
    for (size_t i = 0; i < problem_list_size(&own); i++) {
        struct problem *problem = problem_list_at(&own, i);
        if (is_about_missing_voter(problem, facts->status)) {
            explain_waiting_reboot(problem, hosts);
        }
        if (!node_is_rebooting(hosts, problem_name(problem))) {
            problem_set_defaults(problem, hosts, problem_name(problem));
            problem_list_move(list, problem);
        }
    }
    problem_list_close(&own);
}

/* The health reports whose reasons have been added to the list so far. This node's own report is the first. */
struct listed_reports {
    const struct frame_health *reports[LIMIT_MEMBERS + 1]; /* one more, since this node may not be a member yet */
    size_t n;
};

/* Whether `report` has the same fault as `reason`. If the reason names a member, the texts are not compared, because
 * each node quotes its own measurement. If it names none, a different text means a different fault, such as the expiry
 * of another CA. */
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

/* Whether the reason is already in the list. A reason about one member is listed once, whichever nodes report it. A
 * reason about the whole cluster is compared only with this node's report: if this node doesn't see the fault, it is
 * listed for each member that does. */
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

/* Whether the member `name` reports that it can't reach `other`. */
static bool member_misses(const struct replica_status *status, struct slice name, const char *other)
{
    const struct frame_health_reason missed = {.code = slice_of("member_unreachable"), .node = slice_of(other)};
    for (size_t i = 0; i < status->n_members; i++) {
        if (slice_equal(slice_of(status->members[i].name), name)) {
            return status->members[i].health != nullptr && report_has_reason(status->members[i].health, &missed);
        }
    }
    return false;
}

/* Adds a broken link between two other members, under the name of the one that `reporter` can't reach. */
static void list_broken_link(struct problem_list *list, struct node_hosts hosts, const char *reporter,
                             struct slice missed)
{
    struct problem *problem = problem_list_add(list, PROBLEM_OF_CLUSTER, missed, "member_unreachable");
    buffer_printf(&problem->text, "%.*s is running, but can't be reached from %s: check the network between them.",
                  SLICE_PRINT(missed), reporter);
    problem_set_defaults(problem, hosts, missed);
}

/* Adds the reasons in a member's report that are not yet listed. Each is listed under that member's name, because its
 * text calls the member "this node". An unreachable node is listed only if it can't reach the member either. Otherwise
 * it has just returned, or this node misses it too. */
static void list_member_report(struct problem_list *list, struct node_hosts hosts, const struct replica_status *status,
                               const struct replica_member_status *member, struct listed_reports *listed)
{
    for (size_t i = 0; i < member->health->n_reasons; i++) {
        const struct frame_health_reason *reason = &member->health->reasons[i];
        if (reason_is_listed(listed, reason) || node_is_rebooting(hosts, reason->node)) {
            continue;
        }
        if (!slice_equal(reason->code, slice_of("member_unreachable"))) {
            problem_set_defaults(list_reason(list, slice_of(member->name), reason), hosts, reason->node);
        } else if (member_misses(status, reason->node, member->name)) {
            list_broken_link(list, hosts, member->name, reason->node);
        }
    }
    CHECK(listed->n <= LIMIT_MEMBERS);
    listed->reports[listed->n++] = member->health;
}

/* Whether a member's report can be used. One with `no_leader` or `catching_up` is ignored for one reporting interval
 * after the leader has changed: a read that waited for the election is served before the members can report that the
 * election is over. */
static bool report_is_current(const struct frame_health *report, const struct replica_status *status)
{
    for (size_t i = 0; i < report->n_reasons; i++) {
        const struct slice code = report->reasons[i].code;
        if (slice_equal(code, slice_of("no_leader")) || slice_equal(code, slice_of("catching_up"))) {
            return status->leader_age_ms > REPLICA_HEALTH_EVERY_MS;
        }
    }
    return true;
}

void members_add_all_health(const struct health_facts *facts, struct node_hosts hosts, struct problem_list *list)
{
    struct own_health own;
    own_health_collect(facts, FOR_THIS_NODE, &own);
    members_add_own_health(facts, hosts, list);
    struct listed_reports listed = {{&own.report}, 1};
    for (size_t i = 0; i < facts->status->n_members; i++) {
        const struct replica_member_status *member = &facts->status->members[i];
        bool is_known =
            member->is_self || (member->health != nullptr && report_is_current(member->health, facts->status));
        bool is_listed = is_known && !node_is_rebooting(hosts, slice_of(member->name));
        buffer_printf(is_listed ? &list->listed_members : &list->missing_members, "%s\n", member->name);
        if (is_listed && !member->is_self) {
            list_member_report(list, hosts, facts->status, member, &listed);
        }
    }
    problem_list_close(&own.problems);
}
