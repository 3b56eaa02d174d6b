/* Summarizes the parts of a rolling job as one job, in two walks over them. The first walk finds the job's state and
 * chooses the rounds to show. The second counts the hosts in these rounds and the conflicts, and collects the causes
 * for an acknowledgement.
 *
 * *Blame* (`reason_blame`) ranks how far a problem is the host's own fault. */
#include "base/min_max.h"
#include "core/ledger/declarers.h"
#include "core/status/parts.h"
#include "core/store/actions.h"
#include "core/store/fleet.h"
#include "core/store/job.h"
#include "core/store/view.h"

static void summary_add_differing(struct job_summary *summary, const struct lock_table *table, size_t n)
{
    for (size_t i = 0; n > 0 && i < STATUS_NAMED; i++) {
        if (summary->differing[i].len == 0) {
            name_copy_set(&summary->differing[i], part_host(table));
            notes_name_differing(&summary->notes, name_copy_get(&summary->differing[i]));
            break;
        }
    }
    summary->notes.n_differing += n;
}

/* ---- the first walk ---- */

/* Whether problem `a` is to be shown rather than `b`. The higher severity wins. Next, a host that has a halt or is down
 * wins, because it may be what keeps the other hosts from running. After that the newest round wins, and within a round
 * the host that is most to blame. */
static bool rank_is_higher(const struct problem_rank *a, const struct problem_rank *b)
{
    if (a->severity != b->severity) {
        return a->severity > b->severity;
    }
    if (a->has_halt != b->has_halt) {
        return a->has_halt;
    }
    if (a->is_down != b->is_down) {
        return a->is_down;
    }
    if (a->planned_s != b->planned_s) {
        return a->planned_s > b->planned_s;
    }
    if (a->blame != b->blame) {
        return a->blame > b->blame;
    }
    return a->problem_wall_ms > b->problem_wall_ms;
}

/* Copies the last problem of `part` into `kept` if it ranks higher than the problem there. Returns whether it did. */
static bool problem_replace(struct part_problem *kept, const struct job_status *part, unsigned severity)
{
    const struct firing_image *record = &part->history.problem.view.record;
    const struct problem_rank rank = {.severity = severity,
                                      .has_halt = part->cause.kind == CAUSE_HALT,
                                      .is_down = part->cause.kind == CAUSE_PARTICIPANT_DOWN,
                                      .planned_s = record->planned_s,
                                      .blame = reason_blame(record->reason),
                                      .problem_wall_ms = part->history.problem_wall_ms};
    if (!rank_is_higher(&rank, &kept->rank)) {
        return false;
    }
    struct job_firing *problem = &kept->history.problem;
    kept->rank = rank;
    kept->history = part->history;
    problem->view.schedule_id = slice_of(nullptr);
    problem->view.record.holder = text_keep(kept->holder, record->holder);
    problem->view.message = text_keep(kept->message, problem->view.message);
    problem->view.cause.halting_host = text_keep(kept->halting_host, problem->view.cause.halting_host);
    problem->occurrence = text_keep(kept->occurrence, problem->occurrence);
    return true;
}

static void summary_add_cause(struct job_summary *summary, const struct job_status *part, unsigned severity,
                              const struct schedule_image *image)
{
    if (severity > summary->worst_problem.rank.severity) {
        summary->since_wall_ms = part->since_wall_ms;
    } else if (severity == summary->worst_problem.rank.severity) {
        /* The job's problem began when the first host had it, and the job recovered when the last host did. */
        summary->since_wall_ms = state_is_problem(part->state) ? MIN(summary->since_wall_ms, part->since_wall_ms)
                                                               : MAX(summary->since_wall_ms, part->since_wall_ms);
    }
    if (problem_replace(&summary->worst_problem, part, severity)) {
        summary->worst_state = part->state;
        summary->cause = part->cause;
        summary->cause.holder = text_keep(summary->cause_holder, part->cause.holder);
        summary->worst_success_ms = image->has_success ? image->last_success_ms : 0;
        name_copy_set(&summary->worst, image->id);
    }
}

/* Returns a part's priority for the limited list of hosts that status shows. Hosts that are stuck, are down or have a
 * halt come first, then those with another problem in the order of their blame, and healthy hosts last. */
static unsigned part_weight(const struct job_status *status, unsigned flags)
{
    if ((flags & PART_BLOCKS) != 0 || status->state == JOB_STUCK) {
        return 1 + BLAMES;
    }
    return state_is_problem(status->state) ? 1 + reason_blame(status->history.problem.view.record.reason) : 0;
}

/* Offers a part for `summary->shown`, the list of up to STATUS_DETAILS parts whose hosts status shows. The list stays
 * in the order of the walk. Once it is full, a new part gets in only if its weight exceeds the lowest in the list, and
 * the last part with that lowest weight is dropped. */
static void summary_add_shown(struct job_summary *summary, struct slice id, unsigned weight)
{
    if (summary->n_shown == STATUS_DETAILS) {
        size_t least = 0;
        for (size_t i = 1; i < STATUS_DETAILS; i++) {
            least = summary->shown[i].weight <= summary->shown[least].weight ? i : least;
        }
        if (weight <= summary->shown[least].weight) {
            return;
        }
        summary->n_shown--;
        memmove(&summary->shown[least], &summary->shown[least + 1],
                (summary->n_shown - least) * sizeof summary->shown[0]);
    }
    name_copy_set(&summary->shown[summary->n_shown].id, id);
    summary->shown[summary->n_shown++].weight = weight;
}

/* Counts the participant's timetable in a Boyer-Moore majority vote, which finds the timetable that more than half of
 * the participants have, if there is one. Also tracks the job's next firing. */
static void summary_add_timetable(struct job_summary *summary, const struct schedule_image *image)
{
    const struct timetable_image *timetable = &image->timetable;
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    if (summary->n_votes == 0) {
        summary->typical_hash = hash;
        name_copy_set(&summary->typical, image->id);
    }
    summary->n_votes =
        timetable_hashes_agree(hash, summary->typical_hash) ? summary->n_votes + 1 : summary->n_votes - 1;
    if (timetable->next_s > 0 && timetable->next_s < FIRING_NEVER_S &&
        (summary->next_s == 0 || timetable->next_s < summary->next_s)) {
        summary->next_s = timetable->next_s;
    }
}

/* Counts the hash of a host's job definition in a majority vote, which finds `typical_definition`. A `definition` of 0
 * is unknown, and has no vote. */
static void summary_add_definition(struct job_summary *summary, uint32_t definition, struct slice group)
{
    if (definition == 0) {
        return;
    }
    if (summary->n_definition_votes == 0) {
        summary->typical_definition = definition;
        name_copy_set(&summary->typical_group, group);
    }
    summary->n_definition_votes =
        definition == summary->typical_definition ? summary->n_definition_votes + 1 : summary->n_definition_votes - 1;
}

static void overdue_hosts_add(struct overdue_hosts *hosts, const struct part *part, const struct overdue *overdue)
{
    hosts->all_since_wall_ms = MAX(hosts->all_since_wall_ms, overdue->since_wall_ms);
    if (hosts->n++ == 0 || overdue->since_wall_ms < hosts->longest.since_wall_ms) {
        hosts->longest = *overdue;
        name_copy_set(&hosts->id, part->id);
        name_copy_set(&hosts->host, part->host);
    }
}

static void summary_add_part(struct job_summary *summary, struct lock_table *table, const struct job_status *status,
                             unsigned flags)
{
    const struct schedule_image *image = &table->draft.image;
    const struct part part = {image->id, part_host(table), status->state, flags};
    enum precedence precedence = tally_add(&summary->tally, table, &part);
    summary_add_cause(summary, status, part_severity(precedence, status->state), image);
    if ((flags & PART_ANY_OVERDUE) != 0 && drains_find(table, part.host) == nullptr) {
        overdue_hosts_add((flags & PART_OVERDUE) != 0 ? &summary->overdue : &summary->overdue_skipping, &part,
                          &status->overdue);
        uint64_t seen_token = schedule_find_seen_token(&table->draft);
        summary->overdue_seen_token = MAX(summary->overdue_seen_token, seen_token);
    }
    /* A problem that still counts outranks every repaired one. */
    bool still_counts = precedence == PRECEDENCE_COUNTED && status->history.n_problems > 0;
    (void)problem_replace(&summary->newest_problem, status, still_counts ? 2 : status->history.problem_wall_ms != 0);
    summary->n_problems[precedence] = MAX(summary->n_problems[precedence], status->history.n_problems);
    summary_add_shown(summary, image->id, part_weight(status, flags));
    summary->hostless_wall_ms = MAX(summary->hostless_wall_ms, status->hostless_wall_ms);
    int64_t usual_ms = job_usual_ms(image, &status->history);
    summary->usual_ms = MAX(summary->usual_ms, usual_ms);
    if (precedence == PRECEDENCE_COUNTED && summary->unable.len == 0) {
        name_copy_set(&summary->unable, job_unable_host(table, image->id));
    }
    if (!schedule_has_job(image) && summary->typical.len > 0) {
        /* A host that uses plain JOB runs the job as an ordinary one, while the participants run it as a rolling job.
         * So each such host counts as a conflict. */
        struct job_host hosts[STATUS_DETAILS];
        size_t n_listing = job_list_hosts(table, image->id, hosts);
        bool has_only_halt = flags == PART_BLOCKS;
        size_t n_conflicts = has_only_halt ? 0 : MAX(n_listing, 1);
        summary->n_conflicts += n_conflicts;
        summary_add_differing(summary, table, n_conflicts);
    } else if (image->has_timetable) {
        summary_add_timetable(summary, image);
        summary_add_definition(summary, job_definition_on(table, image->id, part.host),
                               image->rolling.constraints.group);
    } else if (summary->typical.len == 0) {
        name_copy_set(&summary->typical, image->id);
    }
}

/* Adds a host that skips the job to `policy_skipping`, if its own last success is older than the policy allows. */
static void summary_add_skipping(struct job_summary *summary, struct derivation *derivation)
{
    const struct lock_table *table = derivation->table;
    const struct part part = {.id = table->draft.image.id, .host = part_host(table)};
    struct overdue overdue;
    if (drains_find(table, part.host) == nullptr && participant_is_behind_policy(derivation, &overdue)) {
        overdue_hosts_add(&summary->policy_skipping, &part, &overdue);
    }
}

static void summary_visit_first(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct job_summary *summary = arg;
    struct schedule_draft *draft = &derivation->table->draft;
    struct job_status status;
    if (!participant_walk_open(&summary->walk, derivation->table, slot)) {
        return;
    }
    unsigned flags = part_derive(derivation, &status);
    if (flags != 0) {
        summary_add_part(summary, derivation->table, &status, flags);
        job_find_notes(derivation, &status.history, &summary->notes);
    }
    if ((flags & PART_SKIPPED) != 0) {
        summary_add_skipping(summary, derivation);
    }
    if (draft->image.has_success) {
        summary->success_wall_ms = MAX(summary->success_wall_ms, draft->image.last_success_wall_ms);
        summary->success_ms = MAX(summary->success_ms, draft->image.last_success_ms);
    }
    if (schedule_has_job(&draft->image)) {
        round_find_newest(draft, (struct round_key){0}, &summary->newest);
        round_find_running(draft, &summary->round.key);
        round_find_whole(draft, &summary->whole);
    } else if (tally_add_policy(&summary->tally, derivation, &status)) {
        summary->cause = status.cause;
        summary->since_wall_ms = status.since_wall_ms;
    }
}

/* ---- the second walk ---- */

/* Prepares the second walk: chooses the history and the rounds to show. The problems of paused hosts still count
 * towards `n_problems`, because a pause is not a recovery. Nor is a drain or a skip. So unless the job has another
 * problem to show, the host of the last problem counts too, and readers can tell that it has not succeeded since. */
static void summary_begin_counting(struct job_summary *summary)
{
    struct job_history *history = &summary->history;
    *history = summary->worst_problem.history.n_problems > 0 ? summary->worst_problem.history
                                                             : summary->newest_problem.history;
    uint64_t n_counted = MAX(summary->n_problems[summary->tally.precedence], summary->n_problems[PRECEDENCE_PAUSED]);
    history->n_problems = state_is_problem(summary->tally.state) ? n_counted : MAX(n_counted, history->n_problems);
    if (!history->problem.is_run) {
        summary->problem_round.key = round_key_of(&history->problem.view.record);
    }
    summary->round.key = summary->round.key.planned_s != 0 ? summary->round.key : summary->newest;
    summary->whole_round.key = summary->whole.running.planned_s != 0 ? summary->whole.running : summary->whole.newest;
    summary->whole_round.counts_retries = true;
    summary->is_counting = true;
    participant_walk_rewind(&summary->walk);
}

static bool participant_conflicts(const struct job_summary *summary, const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    const struct agent_image *agent = job_deciding_agent(table, part_host(table), image->id);
    struct slice names[LIMIT_DECLARERS];
    if (agent != nullptr && agent->state != AGENT_UP) {
        return false;
    }
    const struct constraints *own = &image->rolling.constraints;
    const struct constraints per_host = {
        .group = own->group, .reboots = own->reboots, .staging = own->staging, .stage = own->stage};
    const struct constraints in_force = job_constraints(table, name_copy_get(&summary->walk.job), &per_host);
    return !constraints_equal(own, &in_force) ||
           (image->has_timetable &&
            (!timetable_hashes_agree(timetable_definition_hash(&image->timetable.definition), summary->typical_hash) ||
             timetable_conflicts(table, image, names) > 0));
}

static void summary_visit_second(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct job_summary *summary = arg;
    struct lock_table *table = derivation->table;
    struct firing_view view;
    if (!participant_walk_open(&summary->walk, table, slot)) {
        return;
    }
    (void)round_add_host(&summary->round, table, summary->permit, &view);
    (void)round_add_host(&summary->whole_round, table, summary->permit, &view);
    (void)round_add_host(&summary->problem_round, table, summary->permit, &view);
    if (summary->wants_causes) {
        summary_add_causes(summary, derivation);
    }
    if (table->draft.image.rolling.participation != PARTICIPATION_ACTIVE) {
        return;
    }
    bool conflicts = participant_conflicts(summary, table);
    uint32_t definition = job_definition_on(table, table->draft.image.id, part_host(table));
    if (definition != 0 && definition == summary->typical_definition && summary->reference.len == 0) {
        name_copy_set(&summary->reference, part_host(table));
        summary->notes.reference = name_copy_get(&summary->reference);
    }
    summary->n_conflicts += conflicts;
    /* The hash of a definition includes the group, and hosts may have different groups. So definitions are compared
     * only among hosts with the same group. */
    bool is_comparable =
        slice_equal(table->draft.image.rolling.constraints.group, name_copy_get(&summary->typical_group));
    bool has_other_definition = is_comparable && definition != 0 && definition != summary->typical_definition;
    if (conflicts || has_other_definition) {
        summary_add_differing(summary, table, 1);
    }
}

void job_summary_begin(struct job_summary *summary, const struct lock_table *table, const struct permit *permit,
                       struct slice id)
{
    *summary = (struct job_summary){.permit = permit, .is_rolling = job_is_rolling(table, id), .usual_ms = -1};
    summary->wants_causes = acks_find(table, id) != nullptr;
    name_copy_set(&summary->walk.job, id);
}

bool job_summary_step(struct job_summary *summary, struct lock_table *table, struct status_time now)
{
    if (!summary->is_rolling) {
        return true;
    }
    participant_walk_step(&summary->walk, &(struct derivation){.table = table, .now = now},
                          summary->is_counting ? summary_visit_second : summary_visit_first, summary);
    if (summary->walk.is_done && !summary->is_counting) {
        summary_begin_counting(summary);
    }
    return summary->walk.is_done;
}
