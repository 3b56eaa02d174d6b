/* A rolling job as one job. The first walk over its parts finds the state and the rounds to show; the second counts these rounds
 * and the conflicts. */
#include "core/ledger/declarers.h"
#include "core/status/derive.h"
#include "core/store/job.h"
#include "core/store/view.h"

#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))

/* ---- the first walk ---- */

static int compare_ranks(const struct part_rank *a, const struct part_rank *b)
{
    for (size_t i = 0; i < sizeof a->keys / sizeof a->keys[0]; i++) {
        if (a->keys[i] != b->keys[i]) {
            return a->keys[i] > b->keys[i] ? 1 : -1;
        }
    }
    return 0;
}

/* Among parts of one severity: a host that halts the others, then the newest round, and in it a culprit before its victims.
 * False: `kept` ranks no lower, and stays. */
static bool problem_replace(struct part_problem *kept, const struct job_status *part, int64_t severity)
{
    const struct firing_image *record = &part->history.problem.view.record;
    const struct part_rank rank = {{severity, part->cause.kind == CAUSE_HALT, part->cause.kind == CAUSE_MEMBER_DOWN,
                                    record->planned_s, reason_blame(record->reason), part->history.problem_wall_ms}};
    if (compare_ranks(&rank, &kept->rank) <= 0) {
        return false;
    }
    struct job_firing *problem = &kept->history.problem;
    kept->rank = rank;
    kept->history = part->history;
    problem->view.schedule_id = slice_of(NULL);
    problem->view.record.holder = text_keep(kept->holder, record->holder);
    problem->view.message = text_keep(kept->message, problem->view.message);
    problem->occurrence = text_keep(kept->occurrence, problem->occurrence);
    return true;
}

static void survey_add_cause(struct job_survey *survey, const struct job_status *part, int64_t severity,
                             struct slice id)
{
    if (severity > survey->worst_problem.rank.keys[0]) {
        survey->since_wall_ms = part->since_wall_ms;
    } else if (severity == survey->worst_problem.rank.keys[0]) {
        survey->since_wall_ms = part->state <= JOB_FAILING ? MIN(survey->since_wall_ms, part->since_wall_ms)
                                                           : MAX(survey->since_wall_ms, part->since_wall_ms);
    }
    if (problem_replace(&survey->worst_problem, part, severity)) {
        survey->worst_state = part->state;
        survey->cause = part->cause;
        survey->cause.holder = text_keep(survey->cause_holder, part->cause.holder);
        name_copy_set(&survey->worst, id);
    }
}

/* The first parts by id are shown, but a worse one takes the place of the last among the least bad. */
static void survey_add_shown(struct job_survey *survey, struct slice id, unsigned weight)
{
    if (survey->n_shown == STATUS_DETAILS) {
        size_t least = 0;
        for (size_t i = 1; i < STATUS_DETAILS; i++) {
            least = survey->shown[i].weight <= survey->shown[least].weight ? i : least;
        }
        if (weight <= survey->shown[least].weight) {
            return;
        }
        survey->n_shown--;
        memmove(&survey->shown[least], &survey->shown[least + 1], (survey->n_shown - least) * sizeof survey->shown[0]);
    }
    name_copy_set(&survey->shown[survey->n_shown].id, id);
    survey->shown[survey->n_shown++].weight = weight;
}

/* Boyer and Moore's vote finds the timetable that most members have, if there is one. */
static void survey_add_timetable(struct job_survey *survey, const struct schedule_image *image)
{
    const struct timetable_image *timetable = &image->timetable;
    uint64_t hash = timetable_definition_hash(&timetable->definition);
    if (survey->n_votes == 0) {
        survey->typical_hash = hash;
        name_copy_set(&survey->typical, image->id);
    }
    survey->n_votes = timetable_hashes_agree(hash, survey->typical_hash) ? survey->n_votes + 1 : survey->n_votes - 1;
    if (timetable->next_s > 0 && timetable->next_s < FIRING_NEVER_S &&
        (survey->next_s == 0 || timetable->next_s < survey->next_s)) {
        survey->next_s = timetable->next_s;
    }
}

static void survey_add_part(struct job_survey *survey, const struct lock_table *table, const struct job_status *status,
                            unsigned marks)
{
    const struct schedule_image *image = &table->draft.image;
    const struct part part = {image->id, part_host(table), status->state, marks};
    enum standing standing = tally_add(&survey->tally, table, &part);
    survey_add_cause(survey, status, ((int64_t)standing + 1) * JOB_STATES - status->state, image->id);
    (void)problem_replace(&survey->newest_problem, status, status->history.problem_wall_ms != 0 ? 1 : 0);
    survey->n_problems[standing] = MAX(survey->n_problems[standing], status->history.n_problems);
    unsigned weight = status->state <= JOB_FAILING ? 1 + reason_blame(status->history.problem.view.record.reason) : 0;
    survey_add_shown(survey, image->id, (marks & PART_BLOCKS) != 0 || status->state == JOB_STUCK ? BLAMES + 1 : weight);
    survey->hostless_wall_ms = MAX(survey->hostless_wall_ms, status->hostless_wall_ms);
    int64_t usual_ms = job_usual_ms(image, &status->history);
    survey->usual_ms = MAX(survey->usual_ms, usual_ms);
    if (standing == STANDING_COUNTED && survey->unable.len == 0) {
        name_copy_set(&survey->unable, job_unable_host(table, image->id));
    }
    if (!schedule_has_job(image) && survey->typical.len > 0) {
        struct job_host hosts[STATUS_DETAILS];
        size_t n_listing = job_list_hosts(table, image->id, hosts);
        survey->n_conflicts += marks == PART_BLOCKS ? 0 : MAX(n_listing, 1);
    } else if (image->has_timetable) {
        survey_add_timetable(survey, image);
    } else if (survey->typical.len == 0) {
        name_copy_set(&survey->typical, image->id);
    }
}

static void survey_visit_first(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct job_survey *survey = arg;
    struct schedule_draft *draft = &derivation->table->draft;
    struct job_status status;
    if (!member_walk_open(&survey->walk, derivation->table, slot)) {
        return;
    }
    unsigned marks = part_derive(derivation, &status);
    if (marks != 0) {
        survey_add_part(survey, derivation->table, &status, marks);
    }
    if (draft->image.has_success) {
        survey->success_wall_ms = MAX(survey->success_wall_ms, draft->image.last_success_wall_ms);
    }
    if (schedule_has_job(&draft->image)) {
        round_find_newest(draft, (struct round_key){0}, &survey->newest);
        round_find_running(draft, &survey->round.key);
    } else if (tally_add_policy(&survey->tally, derivation, &status)) {
        survey->cause = status.cause;
        survey->since_wall_ms = status.since_wall_ms;
    }
}

/* ---- the second walk ---- */

/* A paused host keeps its count of problems, as a paused job does: a pause is no recovery. */
static void survey_begin_counting(struct job_survey *survey)
{
    struct job_history *history = &survey->history;
    *history =
        survey->worst_problem.history.n_problems > 0 ? survey->worst_problem.history : survey->newest_problem.history;
    history->n_problems = MAX(survey->n_problems[survey->tally.standing], survey->n_problems[STANDING_PAUSED]);
    if (!history->problem.is_run) {
        survey->problem_round.key = round_key_of(&history->problem.view.record);
    }
    survey->round.key = survey->round.key.planned_s != 0 ? survey->round.key : survey->newest;
    survey->is_counting = true;
    member_walk_rewind(&survey->walk);
}

static bool member_conflicts(const struct job_survey *survey, const struct lock_table *table)
{
    const struct schedule_image *image = &table->draft.image;
    const struct agent_image *agent = job_deciding_agent(table, part_host(table), image->id);
    struct slice names[LIMIT_DECLARERS];
    if (agent != NULL && agent->state != AGENT_UP) {
        return false;
    }
    const struct constraints in_force =
        job_constraints(table, name_copy_get(&survey->walk.job), &(struct constraints){0});
    return !constraints_equal(&image->rolling.constraints, &in_force) ||
           (image->has_timetable &&
            (!timetable_hashes_agree(timetable_definition_hash(&image->timetable.definition), survey->typical_hash) ||
             timetable_conflicts(table, image, names) > 0));
}

static void survey_visit_second(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct job_survey *survey = arg;
    struct lock_table *table = derivation->table;
    struct firing_view view;
    if (!member_walk_open(&survey->walk, table, slot)) {
        return;
    }
    (void)round_add_host(&survey->round, table, &view);
    (void)round_add_host(&survey->problem_round, table, &view);
    if (table->draft.image.rolling.membership == MEMBERSHIP_ACTIVE && member_conflicts(survey, table)) {
        survey->n_conflicts++;
    }
}

void job_survey_begin(struct job_survey *survey, const struct lock_table *table, const struct permit *permit,
                      struct slice id)
{
    *survey = (struct job_survey){.permit = permit, .is_rolling = job_is_rolling(table, id), .usual_ms = -1};
    name_copy_set(&survey->walk.job, id);
}

bool job_survey_step(struct job_survey *survey, struct lock_table *table, struct status_time now)
{
    if (!survey->is_rolling) {
        return true;
    }
    member_walk_step(&survey->walk, &(struct derivation){.table = table, .now = now},
                     survey->is_counting ? survey_visit_second : survey_visit_first, survey);
    if (survey->walk.is_done && !survey->is_counting) {
        survey_begin_counting(survey);
    }
    return survey->walk.is_done;
}
