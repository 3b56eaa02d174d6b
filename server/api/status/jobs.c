/* jobs: renders the status of a job, and pages of such jobs, for GET /status. */
#include "api/status/jobs.h"

#include "api/render.h"
#include "api/status/actions.h"
#include "api/status/problems.h"
#include "api/status/rounds.h"
#include "problems/job.h"

/* ---- a job ---- */

static void put_agent_unless_up(struct json_writer *json, enum agent_state state)
{
    if (state != AGENT_UP) {
        json_put_word(json, "agent", agent_state_name(state));
    }
}

/* Long names and the reason of a pause can make the text longer than the API allows here. The entry in `problems` has
 * the whole text. */
static void shorten_cause_text(struct buffer *text)
{
    enum { MAX_BYTES = 1024 };
    if (text->len <= MAX_BYTES) {
        return;
    }
    text->len = MAX_BYTES - strlen("…");
    while ((text->base[text->len] & 0xc0) == 0x80) { /* cut before a UTF-8 sequence, not inside it */
        text->len--;
    }
    buffer_printf(text, "…");
}

static void put_cause(struct json_writer *json, const struct job_status *job)
{
    if (job->cause.kind == CAUSE_NONE) {
        json_put_null(json, "cause");
        return;
    }
    struct buffer text = {0};
    json_begin(json, "cause", '{');
    json_put_word(json, "code", job_describe_cause(job, &text));
    json_put_text_or_null(json, "holder", job_cause_host(job));
    shorten_cause_text(&text);
    json_put_text(json, "text", buffer_slice(&text));
    put_agent_unless_up(json, job_missed_for(job, FIRING_REASON_HALTED) ? AGENT_UP : job->cause.agent);
    if (job_missed_for(job, FIRING_REASON_DEPENDENCY) && slice_is_present(job->cause.parent.id)) {
        json_begin(json, "parent", '{');
        json_put_text(json, "id", job->cause.parent.id);
        json_put_flag(json, "rolling", job->cause.parent.is_rolling);
        json_end(json, '}');
    }
    json_end(json, '}');
    buffer_close(&text);
}

static void put_exit_code(struct json_writer *json, const struct firing_image *record)
{
    if (record->has_exit_code) {
        json_put_signed(json, "exit_code", record->exit_code);
    } else {
        json_put_null(json, "exit_code");
    }
}

/* Whether the last problem of a rolling job is over while the job has another one, such as a host that is down. A
 * reader would take the old problem for the cause. */
static bool last_problem_misleads(const struct job_status *job)
{
    bool is_over = job->history.n_problems == 0 && job->history.problem_wall_ms <= job->success_wall_ms;
    return slice_is_present(job->constraints.job) && is_over && (JOB_STATE_BIT(job->state) & JOB_STATES_PROBLEM) != 0 &&
           job->cause.kind != CAUSE_HALT;
}

static void put_last_problem(struct json_writer *json, const struct job_status *job)
{
    const struct job_history *history = &job->history;
    const struct job_firing *problem = &history->problem;
    const struct firing_image *record = &problem->view.record;
    char name[FIRING_NAME_BYTES];
    if (history->problem_wall_ms == 0 || last_problem_misleads(job)) {
        json_put_null(json, "last_problem");
        return;
    }
    json_begin(json, "last_problem", '{');
    json_put_instant(json, "at", history->problem_wall_ms);
    json_put_word(json, "state", firing_state_name(record->state));
    json_put_word(json, "reason", job_firing_code(problem));
    json_put_text_or_null(json, "occurrence", problem->is_run ? problem->occurrence : firing_name(record, name));
    json_put_instant_or_null(json, "planned_at", !problem->is_run, record->planned_s * 1000);
    json_put_text_or_null(json, "holder", record->holder);
    put_exit_code(json, record);
    json_put_text_or_null(json, "message", problem->view.message);
    render_round_text(json, "round", job->problem_round);
    json_end(json, '}');
}

static void put_failed_hosts(struct json_writer *json, const struct job_status *job)
{
    if (job->n_failed_hosts > 0) {
        json_begin(json, "failed_hosts", '[');
        for (size_t i = 0; i < job->n_failed_hosts; i++) {
            json_put_text(json, nullptr, job->failed_hosts[i]);
        }
        json_end(json, ']');
    }
}

static void put_holders(struct json_writer *json, const struct job_status *job)
{
    json_put_flag(json, "running", job->n_holders > 0);
    json_begin(json, "holders", '[');
    for (const struct job_holder *holder = job->holders; holder < job->holders + job->n_holders; holder++) {
        json_begin(json, nullptr, '{');
        json_put_text(json, "holder", holder->holder);
        json_put_number(json, "token", holder->token);
        json_put_text_or_null(json, "occurrence", holder->occurrence);
        json_put_instant(json, "started_at", holder->started_wall_ms);
        render_phase(json, holder->phase, holder->phase_wall_ms);
        json_end(json, '}');
    }
    json_end(json, ']');
}

static void put_planned_pauses(struct json_writer *json, const struct job_status *job)
{
    if (job->n_planned_pauses == 0) {
        return;
    }
    json_begin(json, "planned_pauses", '[');
    for (size_t i = 0; i < job->n_planned_pauses; i++) {
        const struct planned_pause *pause = job->planned_pauses[i];
        json_begin(json, nullptr, '{');
        render_plan_fields(json, pause);
        json_put_flag_if_set(json, "partial", planned_pause_is_of_participants(pause, job->id));
        json_end(json, '}');
    }
    json_end(json, ']');
}

static void put_freeze(struct json_writer *json, const struct job_status *job)
{
    if (!slice_is_present(job->freeze.scope)) {
        json_put_null(json, "freeze");
        return;
    }
    json_begin(json, "freeze", '{');
    json_put_text(json, "scope", job->freeze.scope);
    json_put_text(json, "actor", job->freeze.actor);
    json_put_text(json, "reason", job->freeze.reason);
    json_put_instant(json, "expires_at", job->freeze.expires_wall_ms);
    json_end(json, '}');
}

static void put_constraints(struct json_writer *json, const struct constraints *constraints)
{
    bool is_rolling = slice_is_present(constraints->job);
    if (constraints_are_empty(constraints)) {
        json_put_null(json, "constraints");
        return;
    }
    json_begin(json, "constraints", '{');
    json_put_word(json, "hosts", is_rolling ? "each" : "one");
    if (is_rolling) {
        render_host_count(json, "parallel", constraints->parallel, constraints->parallel_is_percent);
    } else {
        json_put_null(json, "parallel");
    }
    json_put_number_or_null(json, "pause_ms", is_rolling, constraints->pause_ms);
    json_put_text_or_null(json, "on_error", slice_of(!is_rolling ? nullptr : constraints->halts ? "stop" : "continue"));
    json_put_text_or_null(json, "group", constraints->group);
    json_begin(json, "after", '[');
    struct slice parents = constraints->after;
    for (struct slice parent; lines_next(&parents, &parent);) {
        json_put_text(json, nullptr, parent);
    }
    json_end(json, ']');
    render_round_keys(json, constraints);
    json_end(json, '}');
}

static void put_halt(struct json_writer *json, const struct halt_status *halt)
{
    if (!slice_is_present(halt->host)) {
        json_put_null(json, "halt");
        return;
    }
    json_begin(json, "halt", '{');
    json_put_text(json, "host", halt->host);
    json_put_text(json, "job", halt->job);
    json_put_text_or_null(json, "group", halt->group);
    json_put_word(json, "reason", halt->reason == FIRING_REASON_NONE ? "host_down" : firing_reason_name(halt->reason));
    json_put_instant(json, "since", halt->since_wall_ms);
    put_agent_unless_up(json, halt->agent);
    json_end(json, '}');
}

/* Writes a run that belongs to no firing of a timetable, with the main fields that render_firing_fields writes for a
 * firing. Such a run has no planned time, so `planned_at` is its start. Its `occurrence` is whatever string the client
 * sent, or null. */
static void put_run_as_firing(struct json_writer *json, const struct job_firing *run)
{
    const struct firing_image *record = &run->view.record;
    bool has_reason = record->reason != FIRING_REASON_NONE;
    json_put_instant(json, "planned_at", record->started_wall_ms);
    json_put_text_or_null(json, "occurrence", run->occurrence);
    json_put_word(json, "state", firing_state_name(record->state));
    json_put_text_or_null(json, "reason", slice_of(has_reason ? firing_reason_name(record->reason) : nullptr));
    json_put_number(json, "attempts", record->attempts);
    json_put_text(json, "holder", record->holder);
    json_put_number(json, "token", record->token);
    json_put_instant(json, "started_at", record->started_wall_ms);
    json_put_instant_or_null(json, "ended_at", record->state != FIRING_RUNNING, record->ended_wall_ms);
    put_exit_code(json, record);
    json_put_text_or_null(json, "message", run->view.message);
    render_outlived_lock(json, record);
    json_put_number(json, "count", 1);
    render_unreported(json, record->is_unreported, record->lacks_result);
}

static void put_detail(struct json_writer *json, const struct api_job_detail *detail)
{
    json_begin(json, "recent", '[');
    for (const struct job_firing *firing = detail->recent; firing < detail->recent + detail->n_recent; firing++) {
        json_begin(json, nullptr, '{');
        if (slice_is_present(firing->host)) {
            json_put_text(json, "host", firing->host);
        }
        if (firing->is_run) {
            put_run_as_firing(json, firing);
        } else {
            render_firing_fields(json, &firing->view);
        }
        json_end(json, '}');
    }
    json_end(json, ']');
    json_begin(json, "upcoming", '[');
    for (size_t i = 0; i < detail->n_upcoming; i++) {
        json_put_instant(json, nullptr, detail->upcoming_s[i] * 1000);
    }
    json_end(json, ']');
    json_begin(json, "hosts", '[');
    for (const struct job_host *host = detail->hosts; host < detail->hosts + detail->n_hosts; host++) {
        json_begin(json, nullptr, '{');
        json_put_text(json, "name", host->name);
        json_put_text_or_null(json, "state", slice_of(host->has_agent ? agent_state_name(host->state) : nullptr));
        json_put_flag(json, "drained", host->is_drained);
        json_put_flag_if_set(json, "rebooting", host->is_rebooting);
        json_put_text_or_null(json, "cannot_start", host->cannot_start);
        json_end(json, '}');
    }
    json_end(json, ']');
}

static void put_problems(struct json_writer *json, const struct job_status *job)
{
    struct problem_list list = {0};
    job_add_problem(job, &list);
    job_add_notes(job, &list);
    render_problem_list(json, &list);
    problem_list_close(&list);
}

static void put_job_fields(struct json_writer *json, const struct job_status *job, const struct api_job_detail *detail)
{
    json_put_text(json, "id", job->id);
    json_put_word(json, "state", job_state_names[job->state]);
    json_put_instant_or_null(json, "since", job->since_wall_ms != 0, job->since_wall_ms);
    put_cause(json, job);
    put_holders(json, job);
    json_put_number(json, "consecutive_problems", job->history.n_problems);
    json_put_instant_or_null(json, "last_success_at", job->success_wall_ms != 0, job->success_wall_ms);
    render_unreported(json, job->is_unreported, job->lacks_result);
    put_last_problem(json, job);
    put_failed_hosts(json, job);
    json_put_instant_or_null(json, "next_at", job->next_s > 0, job->next_s * 1000);
    json_put_text_or_null(json, "cron", job->definition.cron);
    json_put_number_or_null(json, "every_ms", job->definition.every_ms != 0, job->definition.every_ms);
    json_put_text_or_null(json, "timezone", job->definition.timezone);
    json_put_number(json, "conflicts", job->n_conflicts);
    json_put_text_or_null(json, "group", job->group);
    json_put_number_or_null(json, "estimated_duration_ms", job->info.estimate_ms != 0, job->info.estimate_ms);
    json_put_number_or_null(json, "usual_duration_ms", job->usual_ms >= 0, (uint64_t)job->usual_ms);
    json_put_text_or_null(json, "description", job->info.description);
    json_put_text_or_null(json, "source", job->info.source);
    json_put_flag_if_set(json, "agentless", !job->has_agent);
    json_put_flag_if_set(json, "scripted", job->naming == NAMING_BY_SERVICE);
    put_freeze(json, job);
    put_planned_pauses(json, job);
    render_ack(json, "acknowledgement", job->ack);
    put_constraints(json, &job->constraints);
    put_halt(json, &job->halt);
    json_put_flag_if_set(json, "host_failed", job->has_host_failed);
    render_round(json, "round", job->whole_round);
    struct advice advice = job_advice(job);
    if (advice.has_action || advice.purpose != nullptr) {
        render_advice(json, "next_commands", &advice);
    }
    advice_close(&advice);
    if (detail != nullptr) {
        put_detail(json, detail);
        put_problems(json, job);
    }
}

void api_render_job(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    put_job_fields(&json, job, detail);
    answer_end(&json);
}

/* ---- a page of jobs ---- */

void api_render_jobs_begin(struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "jobs", '[');
}

void api_render_jobs_item(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body, .follows = answer->body.base[answer->body.len - 1] != '['};
    json_begin(&json, nullptr, '{');
    put_job_fields(&json, job, detail);
    json_end(&json, '}');
}

void api_render_jobs_end(const struct api_jobs_summary *summary, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body};
    json_end(&json, ']');
    json_put_text_or_null(&json, "next", summary->next);
    json_begin(&json, "counts", '{');
    for (unsigned state = 0; state < JOB_STATES; state++) {
        json_put_number(&json, job_state_names[state], summary->counts[state]);
    }
    json_end(&json, '}');
    render_problem_list(&json, summary->problems);
    if (summary->is_first) {
        render_member_health(&json, summary->problems);
        json_begin(&json, "quiet_since", '{');
        json_put_instant_or_null(&json, "jobs", summary->jobs_quiet_wall_ms != 0, summary->jobs_quiet_wall_ms);
        json_put_instant_or_null(&json, "hosts", summary->hosts_quiet_wall_ms != 0, summary->hosts_quiet_wall_ms);
        json_end(&json, '}');
    }
    json_put_flag(&json, "restored", summary->is_restored);
    json_put_instant(&json, "now", summary->wall_ms);
    answer_end(&json);
}
