/* Assembles everything that status shows of one job: from its schedule, or for a rolling job from the summary of its
 * parts (rolling_summary.c). */
#include "core/store/job.h"
#include "core/ledger/declarers.h"
#include "core/model/instant.h"
#include "core/status/holds.h"
#include "core/status/parts.h"
#include "core/store/draft.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/job_halt.h"
#include "core/store/planned_pauses.h"
#include "core/store/slab.h"

/* Whether the agents have dropped the job, and a script has taken it back. */
static bool job_has_left_agents(const struct lock_table *table, const struct schedule_image *image)
{
    return image->has_timetable && image->timetable.has_had_agent && !job_is_listed(table, image->id) &&
           !timetable_depends_on_agents(table, image);
}

static bool job_has_agent(const struct lock_table *table, const struct schedule_image *image)
{
    return job_is_listed(table, image->id) ||
           (image->has_timetable && image->timetable.info.source.len > 0 && !job_has_left_agents(table, image));
}

static enum run_naming job_naming(const struct lock_table *table, const struct schedule_image *image)
{
    if (!image->has_timetable || image->n_runs == 0 || job_has_agent(table, image)) {
        return NAMING_UNKNOWN;
    }
    const struct run_image *newest = &image->runs[image->n_runs - 1];
    if (newest->takes_triggers) {
        return NAMING_BY_SERVICE;
    }
    struct instant instant;
    bool names_firing = instant_parse(newest->occurrence, &instant) ||
                        slice_begins(newest->occurrence, slice_of(FIRING_TRIGGER_PREFIX));
    return names_firing ? NAMING_BY_CLIENT : NAMING_OMITTED;
}

bool job_is_scripted(const struct lock_table *table, const struct schedule_image *image)
{
    return job_naming(table, image) == NAMING_BY_SERVICE;
}

static void describe_definition(const struct lock_table *table, struct job_status *status)
{
    const struct schedule_image *image = &table->draft.image;
    const struct timetable_image *timetable = &image->timetable;
    struct slice conflicts[LIMIT_DECLARERS];
    status->n_conflicts = image->has_timetable ? timetable_conflicts(table, image, conflicts) : 0;
    status->notes = (struct job_notes){.n_differing = status->n_conflicts};
    for (size_t i = 0; i < status->n_conflicts; i++) {
        notes_name_differing(&status->notes, conflicts[i]);
    }
    status->has_agent = job_has_agent(table, image);
    status->naming = job_naming(table, image);
    status->has_timetable = image->has_timetable;
    status->definition = image->has_timetable ? timetable->definition : (struct timetable_definition){0};
    status->next_s = image->has_timetable && timetable->next_s < FIRING_NEVER_S ? timetable->next_s : 0;
    status->info = image->has_timetable ? timetable->info : (struct job_info){0};
    if (job_has_left_agents(table, image)) {
        status->info.source = (struct slice){0};
    }
    status->info.estimate_ms = job_estimate_ms(table, image->n_grants > 0 ? &image->grants[0] : nullptr);
}

static void add_holders(const struct schedule_image *image, struct job_status *status)
{
    for (size_t i = 0; i < image->n_grants && status->n_holders < LIMIT_SLOTS; i++) {
        const struct run_image *run = job_started_run(image, &image->grants[i]);
        if (run != nullptr) {
            status->holders[status->n_holders++] =
                (struct job_holder){run->holder,           run->occurrence,        run->token,
                                    run->acquired_wall_ms, image->grants[i].phase, image->grants[i].phase_wall_ms};
        }
    }
}

static void add_part_holders(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct job_status *status = arg;
    struct schedule_draft *draft = &derivation->table->draft;
    schedule_unpack(table_schedule_at(derivation->table, slot), draft);
    if (slice_equal(schedule_job(&draft->image), status->id)) {
        add_holders(&draft->image, status);
    }
}

static void add_failed_host(void *arg, const struct firing_image *failure, const struct run_image *run)
{
    struct job_status *status = arg;
    (void)run;
    if (failure->reason != status->history.problem.view.record.reason) {
        return;
    }
    const struct slice host = failure->holder;
    struct slice *hosts = status->failed_hosts;
    size_t at = 0;
    while (at < status->n_failed_hosts && slice_compare(hosts[at], host) < 0) {
        at++;
    }
    if (status->n_failed_hosts < STATUS_DETAILS && (at == status->n_failed_hosts || !slice_equal(hosts[at], host))) {
        memmove(&hosts[at + 1], &hosts[at], (status->n_failed_hosts++ - at) * sizeof *hosts);
        hosts[at] = host;
    }
}

static bool last_success_is_unreported(const struct schedule_image *image)
{
    for (const struct run_image *run = image->runs; run < image->runs + image->n_runs; run++) {
        if (run_is_unreported(run) && run->ended_ms == image->last_success_ms) {
            return true;
        }
    }
    return false;
}

static bool last_run_lacks_result(const struct schedule_image *image)
{
    for (size_t i = image->n_runs; i-- > 0;) {
        if (image->runs[i].outcome != RUN_RUNNING && run_counts(&image->runs[i])) {
            return run_lacks_result(&image->runs[i]);
        }
    }
    return false;
}

static bool describe_schedule(struct derivation *derivation, struct job_status *status)
{
    const struct schedule_image *image = &derivation->table->draft.image;
    if (table_open_draft(derivation->table, status->id) == nullptr || !job_derive_state(derivation, status)) {
        return false;
    }
    describe_definition(derivation->table, status);
    job_find_notes(derivation, &status->history, &status->notes);
    if (status->n_conflicts == 0) { /* otherwise the timetable in force decides which hosts differ, not the majority */
        job_find_differing(derivation->table, status->id, &status->notes);
    }
    bool is_drained =
        schedule_has_job(image) && drains_find(derivation->table, part_host(derivation->table)) != nullptr;
    if (is_drained || overdue_derive(derivation, &status->overdue) != PART_OVERDUE) {
        status->overdue = (struct overdue){0};
    }
    add_holders(image, status);
    if (!schedule_has_job(image)) {
        job_visit_failures(&derivation->table->draft, &status->history, add_failed_host, status);
    }
    status->usual_ms = job_usual_ms(image, &status->history);
    status->success_wall_ms = image->has_success ? image->last_success_wall_ms : 0;
    status->success_ms = image->has_success ? image->last_success_ms : 0;
    status->is_unreported = last_success_is_unreported(image);
    status->lacks_result = last_run_lacks_result(image);
    return true;
}

static const struct overdue_hosts *overdue_hosts_of(const struct job_summary *summary)
{
    return summary->overdue.n > 0 ? &summary->overdue : &summary->overdue_skipping;
}

/* Returns when the rolling job entered its state, or 0 if that is unknown. It is unknown if the job became `ok` because
 * a failed host stopped counting, for example by a drain, since no time is recorded for that. */
static int64_t rolling_since_wall_ms(const struct job_summary *summary)
{
    const struct job_history *newest = &summary->newest_problem.history;
    bool has_failed_since = newest->n_problems > 0 && newest->problem_wall_ms > summary->since_wall_ms;
    return has_failed_since && summary->tally.state == JOB_OK ? 0 : summary->since_wall_ms;
}

/* Fills `status` from the summary of a rolling job, and returns false if the summary found no part. Leaves the
 * participant whose definition is shown (`summary->typical`) in the draft. */
static bool describe_rolling(struct derivation *derivation, const struct job_summary *summary,
                             struct job_status *status)
{
    if (summary->typical.len == 0) {
        return false;
    }
    participant_walk_held(&(struct participant_walk){.job = summary->walk.job}, derivation, add_part_holders, status);
    (void)table_open_draft(derivation->table, status->id);
    job_find_double_runs(derivation, &status->double_runs); /* among the hosts that use plain JOB */
    (void)table_open_draft(derivation->table, name_copy_get(&summary->typical));
    describe_definition(derivation->table, status);
    status->state = tally_state(&summary->tally);
    status->since_wall_ms = rolling_since_wall_ms(summary);
    status->cause = summary->cause;
    if (status->state == JOB_NO_HOST) {
        status->since_wall_ms = summary->hostless_wall_ms;
        status->cause = (struct job_cause){.kind = CAUSE_NO_HOST};
    }
    status->history = summary->history;
    status->success_wall_ms = summary->success_wall_ms;
    status->success_ms = summary->success_ms;
    status->is_unreported = false;
    status->lacks_result = false;
    status->next_s = summary->next_s;
    status->usual_ms = summary->usual_ms;
    status->n_conflicts = summary->n_conflicts;
    status->notes = summary->notes;
    status->overdue =
        flags_are_overdue(summary->tally.flags) ? overdue_hosts_of(summary)->longest : (struct overdue){0};
    const struct overdue_hosts *skipping = &summary->policy_skipping;
    if (skipping->n > 0 &&
        derivation->now.wall_ms < summary->success_wall_ms + (int64_t)skipping->longest.expected_ms) {
        status->notes.skipping = skipping; /* another host's success meets the policy */
    }
    if (flags_have_covered_skips(summary->tally.flags)) {
        status->notes.skipping = &summary->overdue_skipping;
    } else if (summary->overdue.n == 0) {
        /* No host that runs the job is overdue. If hosts that skip it are, the job has been overdue since the last of
         * them became so. */
        status->overdue.since_wall_ms = summary->overdue_skipping.all_since_wall_ms;
    }
    return true;
}

static enum agent_state agent_state_of(const struct lock_table *table, struct slice id, struct slice host)
{
    const struct agent_image *agent = job_deciding_agent(table, host, id);
    return agent == nullptr || host_is_rebooting(table, host) ? AGENT_UP : agent->state;
}

static void describe_halt(struct derivation *derivation, const struct permit *permit, struct job_status *status)
{
    struct lock_table *table = derivation->table;
    const struct slice job = schedule_job(&table->draft.image);
    struct constraints in_force = status->constraints;
    in_force.group = status->group;
    const struct job_halt halt = job_find_halt(table, job, &in_force, slice_of(nullptr));
    status->is_halted = job_is_halted(table, job);
    status->has_host_failed = !slice_equal(status->id, job) && table->draft.image.rolling.halt.token != 0;
    status->halt = (struct halt_status){0};
    if (halt.code == OUTCOME_DONE) {
        return;
    }
    const struct halt_image *stored = &halt.entry->rolling.halt;
    status->halt = (struct halt_status){.host = halt.host,
                                        .job = halt.entry->job,
                                        .group = stored->group,
                                        .reason = stored->reason,
                                        .since_wall_ms = stored->since_wall_ms,
                                        .agent = agent_state_of(table, halt.entry->id, halt.host)};
    if (halt.code == OUTCOME_HOST_DOWN) {
        status->halt.group = halt.entry->rolling.constraints.group;
        status->halt.reason = FIRING_REASON_NONE;
        status->halt.since_wall_ms = participant_absent_agent(table, halt.entry->id)->since_wall_ms;
    }
    if (!permit_covers(permit, halt.entry->id)) {
        status->halt.host = slice_of("another-host"); /* a refusal hides the host's name in the same way */
        status->halt.job = slice_of("*");
        status->halt.agent = AGENT_UP;
    } else {
        status->halt.retry = retry_find_facts(derivation, halt.entry->id, halt.host);
    }
}

/* For a rolling job or a participant, sets `agent` and `is_unlisted` in the cause, from the agents on the cause's host.
 * The advice that status gives depends on these fields. */
static void describe_cause(struct lock_table *table, const struct job_summary *summary, struct job_status *status)
{
    struct job_cause *cause = &status->cause;
    if (slice_is_present(status->constraints.job) && slice_is_present(cause->holder)) {
        const struct slice id = summary->is_rolling ? name_copy_get(&summary->worst) : status->id;
        const struct job_host host = job_host_named(table, id, cause->holder);
        cause->agent = agent_state_of(table, id, cause->holder);
        cause->is_unlisted = !host.has_agent && agents_count_of(table, cause->holder) > 0;
    }
}

static struct retry_facts find_retry(struct derivation *derivation, const struct job_summary *summary,
                                     const struct job_status *status)
{
    const struct job_cause *cause = &status->cause;
    if (!summary->is_rolling || !slice_is_present(cause->holder)) {
        return retry_find_facts(derivation, status->id, status->is_participant ? cause->holder : slice_of(nullptr));
    }
    const struct name_copy *id = cause->kind == CAUSE_OVERDUE ? &overdue_hosts_of(summary)->id : &summary->worst;
    return retry_find_facts(derivation, name_copy_get(id), cause->holder);
}

/* Call this once `status->cause.retry` is set. */
static uint64_t find_seen_token(const struct derivation *derivation, const struct job_summary *summary,
                                const struct job_status *status)
{
    if (status->cause.kind == CAUSE_OVERDUE && overdue_hosts_of(summary)->n > 0) {
        return summary->overdue_seen_token; /* the trigger then leaves out the hosts that have succeeded later */
    }
    if (!summary->is_rolling && status->state == JOB_FAILING && !cause_is_double_runs(status->cause.kind)) {
        return status->cause.retry.seen_token; /* these facts are about the same schedule */
    }
    bool may_need_trigger = status->state == JOB_FAILING || slice_is_present(status->halt.host);
    return may_need_trigger ? job_find_seen_token(derivation->table, status->id) : 0;
}

static void describe_constraints(const struct lock_table *table, struct job_status *status)
{
    const struct schedule_image *image = &table->draft.image;
    struct policy policy;
    if (!job_policy(table, image->rolling.constraints.job, &policy)) {
        policy = (struct policy){0};
    }
    status->constraints = job_constraints(table, schedule_job(image), &image->rolling.constraints);
    status->group = slice_is_present(policy.group) ? policy.group : status->constraints.group;
    if (!slice_is_present(status->info.description)) {
        status->info.description = policy.description;
    }
}

static struct job_host find_absent_host(struct lock_table *table, const struct job_summary *summary)
{
    struct job_host hosts[STATUS_DETAILS];
    struct job_host absent = {0};
    for (size_t i = status_job_hosts(table, summary, hosts); i-- > 0;) {
        if (hosts[i].has_agent && hosts[i].state == AGENT_DOWN && !hosts[i].is_drained) {
            return hosts[i];
        }
        absent = hosts[i].has_agent && hosts[i].state == AGENT_UP && hosts[i].is_drained ? hosts[i] : absent;
    }
    return absent;
}

static bool hosts_have_agent(struct lock_table *table, const struct job_summary *summary)
{
    struct job_host hosts[STATUS_DETAILS];
    for (size_t i = status_job_hosts(table, summary, hosts); i-- > 0;) {
        if (hosts[i].has_agent) {
            return true;
        }
    }
    return false;
}

static void describe_overdue(const struct lock_table *table, const struct job_summary *summary,
                             struct job_status *status)
{
    const struct overdue_hosts *hosts = overdue_hosts_of(summary);
    status->state = JOB_FAILING;
    status->since_wall_ms = status->overdue.since_wall_ms;
    status->cause = (struct job_cause){.kind = CAUSE_OVERDUE, .expected_ms = status->overdue.expected_ms};
    if (hosts->n > 0) {
        const struct table_freeze *freeze = freezes_find_over(table, name_copy_get(&hosts->id));
        status->cause.holder = name_copy_get(&hosts->host);
        status->cause.n_others = hosts->n - 1;
        status->is_caused_by_plain = slice_equal(name_copy_get(&hosts->id), status->id);
        status->freeze = freeze != nullptr && !slice_is_present(status->freeze.scope) ? freeze_view_of(table, freeze)
                                                                                      : status->freeze;
    }
}

/* Returns the message in which the host `status->cause.holder` reports why it cannot start the job. For a rolling job,
 * the message is stored under the participant's id, JOB@HOST. */
static struct slice find_cannot_start_message(const struct lock_table *table, const struct job_status *status,
                                              bool is_rolling)
{
    const struct slice host = status->cause.holder;
    uint8_t participant[2 * LIMIT_NAME_BYTES + 1];
    memcpy(participant, status->id.base, status->id.len);
    participant[status->id.len] = '@';
    memcpy(participant + status->id.len + 1, host.base, host.len);
    const struct slice id = {.base = participant, .len = status->id.len + (is_rolling ? 1 + host.len : 0)};
    return job_host_named(table, id, host).cannot_start;
}

bool status_of_job(struct lock_table *table, const struct job_summary *summary, struct status_time now,
                   struct job_status *status)
{
    struct derivation derivation = {.table = table, .now = now};
    status->id = name_copy_get(&summary->walk.job);
    status->n_holders = 0;
    status->n_failed_hosts = 0;
    status->round = &summary->round;
    status->whole_round = summary->whole_round.n_hosts > 0 ? &summary->whole_round : &summary->round;
    status->problem_round = &summary->problem_round;
    if (summary->is_rolling ? !describe_rolling(&derivation, summary, status)
                            : !describe_schedule(&derivation, status)) {
        return false;
    }
    const struct table_freeze *freeze = freezes_find_over(table, status->id);
    if (freeze == nullptr && status->state == JOB_PAUSED) {
        freeze = freezes_find_over(table, name_copy_get(&summary->worst));
    }
    status->is_participant = !summary->is_rolling && schedule_has_job(&table->draft.image);
    status->is_caused_by_plain = slice_equal(name_copy_get(&summary->worst), status->id);
    describe_constraints(table, status);
    /* Each host has its own fixed stage, so the job as a whole shows none. */
    if (summary->is_rolling && status->constraints.staging == STAGING_FIXED) {
        status->constraints.staging = STAGING_NONE;
    }
    describe_halt(&derivation, summary->permit, status);
    describe_cause(table, summary, status);
    status->freeze = freeze != nullptr ? freeze_view_of(table, freeze) : (struct freeze_view){0};
    unsigned flags = summary->is_rolling ? summary->tally.flags : unknown_flag(status);
    if (freeze != nullptr && pause_hides_state(status->state, flags)) {
        status->state = JOB_PAUSED;
        status->since_wall_ms = status->freeze.created_wall_ms;
        status->cause = (struct job_cause){.kind = CAUSE_FROZEN};
    } else if (status->state == JOB_PAUSED) { /* the pause has ended since the summary was made */
        status->state = summary->worst_state;
    } else if (status->cause.kind == CAUSE_NONE) {
        status->cause.holder =
            summary->is_rolling ? name_copy_get(&summary->unable) : job_unable_host(table, status->id);
        status->cause.kind = slice_is_present(status->cause.holder) ? CAUSE_CANNOT_START : CAUSE_NONE;
    }
    if (status->cause.kind == CAUSE_CANNOT_START) {
        status->cause.message = find_cannot_start_message(table, status, summary->is_rolling);
    }
    if (status->overdue.since_wall_ms != 0 &&
        (!state_is_problem(status->state) || cause_is_double_runs(status->cause.kind))) {
        describe_overdue(table, summary, status);
    }
    if ((status->state == JOB_FAILING && !cause_is_double_runs(status->cause.kind)) || status->state == JOB_STUCK) {
        status->cause.retry = find_retry(&derivation, summary, status);
    }
    status->seen_token = find_seen_token(&derivation, summary, status);
    status->absent_host = status->state == JOB_NO_HOST ? find_absent_host(table, summary) : (struct job_host){0};
    status->absent_host_drain =
        status->absent_host.is_drained ? host_find_drain(table, status->absent_host.name) : (struct freeze_view){0};
    status->has_only_forgotten_hosts = status->state == JOB_NO_HOST && !hosts_have_agent(table, summary);
    status->n_planned_pauses = planned_pauses_list(table, status->id, summary->is_rolling, status->planned_pauses);
    status->ack = job_find_ack(&derivation, summary, status);
    return true;
}

bool status_is_restored(const struct lock_table *table)
{
    return freezes_find_of_restore(table) != nullptr;
}

bool freeze_is_of_restore(const struct freeze_view *freeze)
{
    return !freeze->is_drain &&
           freeze_image_is_of_restore(&(struct freeze_image){.scope = freeze->scope, .actor = freeze->actor});
}

/* ---- recent firings and hosts ---- */

size_t status_recent_firings(struct lock_table *table, const struct job_summary *summary,
                             struct job_firing firings[STATUS_RECENT])
{
    if (!summary->is_rolling) {
        (void)table_open_draft(table, name_copy_get(&summary->walk.job));
        return job_recent_firings(table, STATUS_DETAILS, firings);
    }
    size_t n = 0;
    for (size_t i = 0; i < summary->n_shown; i++) {
        (void)table_open_draft(table, name_copy_get(&summary->shown[i].id));
        const struct slice host = part_host(table);
        size_t share = STATUS_RECENT / summary->n_shown;
        size_t end = n + job_recent_firings(table, share < STATUS_DETAILS ? share : STATUS_DETAILS, &firings[n]);
        for (; n < end; n++) {
            struct job_firing firing = firings[n];
            size_t place = n;
            for (; place > 0 && firings[place - 1].view.record.planned_s < firing.view.record.planned_s; place--) {
                firings[place] = firings[place - 1];
            }
            firing.host = host;
            firings[place] = firing;
        }
    }
    return n;
}

size_t status_job_hosts(struct lock_table *table, const struct job_summary *summary,
                        struct job_host hosts[STATUS_DETAILS])
{
    if (!summary->is_rolling) {
        return job_list_hosts(table, name_copy_get(&summary->walk.job), hosts);
    }
    for (size_t i = 0; i < summary->n_shown; i++) {
        const struct slice id = name_copy_get(&summary->shown[i].id);
        (void)table_open_draft(table, id);
        hosts[i] = job_host_named(table, id, part_host(table));
    }
    return summary->n_shown;
}
