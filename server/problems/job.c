/* The problem and the notes of a job in GET /status. A problem's *root* is the problem that caused it, and into which
 * merge.c merges it. */
#include "problems/job.h"

#include "core/model/instant.h"
#include "problems/text.h"

static void problem_set_root(struct problem *problem, enum problem_kind kind, struct slice name)
{
    problem->root_kind = kind;
    buffer_append_slice(&problem->root_name, name);
}

static void problem_find_root(struct problem *problem, const struct job_status *job)
{
    const struct job_cause *cause = &job->cause;
    if (cause->kind == CAUSE_NO_HOST) {
        problem_set_root(problem, PROBLEM_OF_HOST, job->absent_host.name);
    } else if (cause->kind == CAUSE_HOST_DOWN ||
               (cause->kind == CAUSE_PARTICIPANT_DOWN && cause->agent == AGENT_DOWN)) {
        problem_set_root(problem, PROBLEM_OF_HOST, cause->holder);
    } else if (job_missed_for(job, FIRING_REASON_HALTED)) {
        problem_set_root(problem, PROBLEM_OF_JOB, job->halt.job);
    } else if (job_missed_for(job, FIRING_REASON_DEPENDENCY)) {
        problem_set_root(problem, PROBLEM_OF_JOB, cause->parent.id);
    }
}

/* Returns the name of the first unacknowledged job in the list that missed a firing because the service was down. An
 * outage has no entry of its own, so that job's problem serves as the root of the others. Unknown results have another
 * text and advice than real misses, and so have their own root. */
static struct slice find_outage(const struct problem_list *list, bool is_result_unknown)
{
    for (size_t i = 0; i < problem_list_size(list); i++) {
        const struct problem *problem = problem_list_at(list, i);
        if (!problem->is_acknowledged && problem->is_result_unknown == is_result_unknown &&
            strcmp(problem->code, firing_reason_name(FIRING_REASON_SERVICE_DOWN)) == 0) {
            return buffer_slice(&problem->name);
        }
    }
    return slice_of(nullptr);
}

void job_add_problem(const struct job_status *job, struct problem_list *list)
{
    if ((JOB_STATE_BIT(job->state) & JOB_STATES_PROBLEM) == 0) {
        return;
    }
    struct buffer text = {0};
    struct problem *problem = problem_list_add(list, PROBLEM_OF_JOB, job->id, job_describe_cause(job, &text));
    problem->text = text;
    problem->since_wall_ms = job->since_wall_ms;
    problem->is_result_unknown = job_result_is_unknown(job);
    problem->is_acknowledged = job->ack != nullptr;
    if (job->ack != nullptr) {
        buffer_append_slice(&problem->ack_causes, job->ack->causes);
    }
    problem->advice = job_advice(job);
    if (job->cause.kind == CAUSE_NO_HOST) {
        problem_set_host(problem, job->absent_host.name);
    } else {
        /* The host with the fault is normally `cause.holder`. If another host's halt made the job miss a firing, that
         * other host has the fault, and `cause.holder` is only listed as affected. */
        buffer_append_slice(&problem->host, job_cause_host(job));
        problem_add_affected_host(problem, job->cause.holder);
    }
    if (job_missed_for(job, FIRING_REASON_SERVICE_DOWN)) {
        problem_set_root(problem, PROBLEM_OF_JOB, find_outage(list, problem->is_result_unknown));
    } else {
        problem_find_root(problem, job);
    }
}

/* ---- notes ---- */

static void note_conflicts(const struct job_status *job, struct problem_list *list)
{
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id,
                                                 job->n_conflicts > 0 ? "timetables_differ" : "definitions_differ");
    size_t n_named = 0;
    buffer_printf(&note->text, "%s ", job->n_conflicts > 0 ? "The timetable or a constraint" : "The job's definition");
    for (; n_named < STATUS_NAMED && slice_is_present(job->notes.differing[n_named]); n_named++) {
        buffer_printf(&note->text, "%s%.*s", n_named > 0 ? ", " : "on ", SLICE_PRINT(job->notes.differing[n_named]));
        problem_add_affected_host(note, job->notes.differing[n_named]);
    }
    if (n_named == 0) {
        buffer_printf(&note->text, "that was declared without a host");
    } else if (job->notes.n_differing > n_named) {
        buffer_printf(&note->text, " and %zu more", job->notes.n_differing - n_named);
    }
    if (job->n_conflicts > 0) {
        buffer_printf(&note->text, " differs from the one in force.");
        advice_set(&note->advice, (struct advised_action){ADVISE_SCHEDULE_GET, .job = job->id});
    } else {
        const struct slice other =
            slice_is_present(job->notes.reference) ? job->notes.reference : slice_of("another host");
        buffer_printf(&note->text, " differs from that on %.*s.", SLICE_PRINT(other));
    }
    buffer_printf(&note->text, " Compare the hosts' files, and correct the wrong one.");
}

static void note_two_lines(const struct job_status *job, struct problem_list *list)
{
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "two_lines");
    job_describe_two_lines(job, &note->text);
}

static void note_slow_run(const struct job_status *job, struct problem_list *list)
{
    const struct slow_run *run = &job->notes.slow_run;
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "slow_run");
    note->since_wall_ms = run->ended_wall_ms;
    buffer_printf(&note->text, "Its last successful run, on %.*s, took ", SLICE_PRINT(name_copy_get(&run->holder)));
    append_duration(&note->text, run->duration_ms);
    buffer_printf(&note->text, " instead of the usual ");
    append_duration(&note->text, run->usual_ms);
    buffer_printf(&note->text, ".");
    problem_set_host(note, name_copy_get(&run->holder));
    advice_set(&note->advice, (struct advised_action){ADVISE_HISTORY, .job = job->id});
}

static void note_outlived_lock(const struct job_status *job, struct problem_list *list)
{
    const struct outlived_lock *run = &job->notes.outlived_lock;
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "outlived_lock");
    note->since_wall_ms = run->expired_wall_ms;
    buffer_printf(&note->text, "Its last run, on %.*s, outlived its lock: it took up to ",
                  SLICE_PRINT(name_copy_get(&run->holder)));
    append_duration(&note->text, run->duration_ms);
    buffer_printf(&note->text, ", and the lock expired after ");
    append_duration(&note->text, run->held_ms);
    buffer_printf(&note->text, ". Raise the script's ttl or the job's estimate, or two runs can overlap.");
    problem_set_host(note, name_copy_get(&run->holder));
    advice_set(&note->advice, (struct advised_action){ADVISE_HISTORY, .job = job->id});
}

static void note_closed_firing(const struct job_status *job, struct problem_list *list)
{
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "firing_closed");
    char instant[INSTANT_TEXT_BYTES];
    instant_render(job->notes.closed_s, instant);
    buffer_printf(&note->text,
                  "The coming firing %s is already closed, because a host asked for it early, so it will not run. "
                  "Check the hosts' clocks, and trigger the job at that time.",
                  instant);
    advice_set(&note->advice, (struct advised_action){ADVISE_FIRINGS, .job = job->id});
}

static void note_skipping_hosts(const struct job_status *job, struct problem_list *list)
{
    const struct overdue_hosts *hosts = job->notes.skipping;
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "host_skipping");
    note->since_wall_ms = hosts->longest.since_wall_ms;
    problem_set_host(note, name_copy_get(&hosts->host));
    buffer_printf(&note->text, "It is being skipped on %.*s", SLICE_PRINT(name_copy_get(&hosts->host)));
    if (hosts->n > 1) {
        buffer_printf(&note->text, " and %zu more", hosts->n - 1);
    }
    buffer_printf(&note->text, ", and has not succeeded there for over ");
    append_duration(&note->text, hosts->longest.expected_ms);
    buffer_printf(&note->text, ". Check its skip_if, or remove the job from a host that should never run it.");
    advice_set(&note->advice, (struct advised_action){ADVISE_HISTORY, .job = job->id});
}

static void note_long_lock(const struct job_status *job, struct problem_list *list)
{
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "ttl_covers_firing");
    const struct expiring_lock *lock = &job->notes.long_lock.newest;
    buffer_printf(&note->text, "Its lock has release=no and %s ",
                  lock->has_expired ? "was held until its TTL ran out, for" : "a TTL of");
    append_duration(&note->text, lock->length_ms);
    buffer_printf(&note->text, ", so it blocks a firing that comes ");
    append_duration(&note->text, job->notes.long_lock.gap_ms);
    buffer_printf(&note->text, " later. Send a shorter ttl than that, or release the lock when the job ends.");
    advice_set(&note->advice, (struct advised_action){ADVISE_FIRINGS, .job = job->id});
}

static void note_early_script(const struct job_status *job, struct problem_list *list)
{
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, job->id, "asks_early");
    buffer_printf(&note->text, "Its script asks about ");
    append_duration(&note->text, (job->notes.early_lead_ms + 30000) / 60000 * 60000);
    buffer_printf(&note->text,
                  " before each firing is due, and so gets the firing before it. Check that cron='%.*s' and "
                  "timezone=%.*s match the crontab and the time zone of its hosts.",
                  SLICE_PRINT(job->definition.cron), SLICE_PRINT(job->definition.timezone));
    advice_set(&note->advice, (struct advised_action){ADVISE_HISTORY, .job = job->id});
}

void job_add_notes(const struct job_status *job, struct problem_list *list)
{
    if (job->notes.n_differing > 0) {
        note_conflicts(job, list);
    }
    if (job->double_runs.has_two_lines) {
        note_two_lines(job, list);
    }
    if (job->notes.slow_run.duration_ms != 0) {
        note_slow_run(job, list);
    }
    if (job->notes.outlived_lock.duration_ms != 0) {
        note_outlived_lock(job, list);
    }
    if (job->notes.skipping != nullptr) {
        note_skipping_hosts(job, list);
    }
    if (job->notes.closed_s != 0) {
        note_closed_firing(job, list);
    }
    if (job->notes.long_lock.newest.length_ms != 0) {
        note_long_lock(job, list);
    }
    if (job->notes.early_lead_ms != 0) {
        note_early_script(job, list);
    }
}
