#include "api/status/jobs.h"
#include "api/status/actions.h"

#include <inttypes.h>

#include "api/render.h"
#include "api/status/job_problems.h"
#include "api/status/rounds.h"
#include "api/text/names.h"
#include "core/model/instant.h"

/* ---- causes ---- */

static const char *problem_code(const struct job_firing *problem)
{
    return problem->has_expired ? "expired" : firing_reason_name(problem->view.record.reason);
}

static const char *const reason_phrases[FIRING_REASONS] = {
    [FIRING_REASON_NONE] = "was missed, and is being run late",
    [FIRING_REASON_EXIT_CODE] = "failed",
    [FIRING_REASON_HOLDER_LOST] = "lost its lock without a result",
    [FIRING_REASON_REVOKED] = "was revoked",
    [FIRING_REASON_INTERRUPTED] = "was interrupted",
    [FIRING_REASON_MAX_RUNTIME] = "was stopped at its maximum runtime",
    [FIRING_REASON_NOBODY_ASKED] = "was missed because no host asked for it",
    [FIRING_REASON_PREVIOUS_RUNNING] = "was missed because the previous run had not ended",
    [FIRING_REASON_FROZEN] = "was missed because the job was paused",
    [FIRING_REASON_GROUP_FULL] = "was missed because its group had no free slot",
    [FIRING_REASON_COOLING_DOWN] = "was missed because the job was cooling down",
    [FIRING_REASON_COULD_NOT_START] = "could not start",
    [FIRING_REASON_SERVICE_DOWN] = "was missed because the service was down",
    [FIRING_REASON_DRAINED] = "was missed because only drained hosts asked for it",
    [FIRING_REASON_HALTED] = "was missed because the job was halted",
    [FIRING_REASON_DECLINED] = "was missed because its condition was not met",
    [FIRING_REASON_SKIPPED] = "was skipped",
    [FIRING_REASON_HOSTS_BUSY] = "was missed because its hosts were at their limit of jobs",
    [FIRING_REASON_DEPENDENCY] = "was missed because a job that it runs after had not succeeded",
    [FIRING_REASON_CANCELLED] = "was stopped by an admin before it started",
    [FIRING_REASON_STOPPED] = "was stopped by an admin",
    [FIRING_REASON_UNVERIFIED] = "was not verified",
    [FIRING_REASON_STAGE] = "was missed because an earlier stage had not finished",
    [FIRING_REASON_REBOOTING] = "was missed because its host was rebooting",
};

/* Where a host of a rolling job needs other words. */
static const char *const member_phrases[FIRING_REASONS] = {
    [FIRING_REASON_NOBODY_ASKED] = "was missed because that host did not ask for it",
    [FIRING_REASON_GROUP_FULL] = "was missed because the window closed before its turn",
    [FIRING_REASON_HOSTS_BUSY] = "was missed because that host was at its limit of jobs",
    [FIRING_REASON_REBOOTING] = "was missed because that host was rebooting",
};

/* The host whose halt made the job miss its last firing; absent: none, or unknown. Once the halt has ended, only the message of
 * the refusal names it. */
static struct slice halting_host(const struct job_status *job)
{
    const struct firing_view *problem = &job->history.problem.view;
    const struct slice words = slice_of("halted by ");
    if (!job_missed_for(job, FIRING_REASON_HALTED)) {
        return slice_of(NULL);
    }
    if (!slice_begins(problem->message, words)) {
        return job->halt.host;
    }
    struct slice host = {.base = problem->message.base + words.len, .len = problem->message.len - words.len};
    const uint8_t *comma = memchr(host.base, ',', host.len);
    host.len = comma != NULL ? (size_t)(comma - host.base) : host.len;
    return text_is_visible(host, LIMIT_NAME_BYTES) ? host : job->halt.host;
}

/* For a client that relies on the TTL alone. A late release still records the outcome. */
static void describe_release(const struct job_status *job, struct buffer *text)
{
    const struct firing_image *record = &job->history.problem.view.record;
    buffer_printf(text, " An expired lock counts as a failure. When the job has ended, release its lock with");
    buffer_printf(text, " DELETE /locks/%.*s", SLICE_PRINT(job->id));
    if (slice_is_present(job->constraints.job)) {
        buffer_printf(text, "@%.*s", SLICE_PRINT(record->holder));
    }
    buffer_printf(text, "?token=%" PRIu64 "&outcome=succeeded (or failed).", record->token);
    buffer_printf(text, " A late release gets lock_lost, but its outcome is recorded.");
}

static void describe_problem(const struct job_status *job, struct buffer *text)
{
    const struct job_firing *problem = &job->history.problem;
    const struct firing_image *record = &problem->view.record;
    const struct slice culprit = halting_host(job);
    const char *lead = job->cause.kind == CAUSE_HALT && job->is_halted ? "The job is halted because " : "";
    if (problem->is_unreturned) {
        buffer_printf(text, "%s%.*s did not return from its reboot in time.", lead, SLICE_PRINT(record->holder));
        return;
    }
    const char *subject = lead[0] != 0                    ? "a run"
                          : job->cause.kind == CAUSE_HALT ? "A run"
                          : problem->is_run               ? "The last run"
                                                          : "The last firing";
    buffer_printf(text, "%s", lead);
    bool lacks_stage = firing_lacks_stage(&problem->view);
    const char *phrase = !lacks_stage                   ? reason_phrases[record->reason]
                         : record->state == FIRING_OPEN ? "cannot start because its stage command fails"
                                                        : "was missed because its stage command failed";
    if (slice_is_present(job->constraints.job) && !firing_reason_is_failure(record->reason)) {
        phrase = member_phrases[record->reason] != NULL ? member_phrases[record->reason] : phrase;
        buffer_printf(text, "%s on %.*s %s", subject, SLICE_PRINT(record->holder), phrase);
    } else if (slice_is_present(record->holder) && record->reason != FIRING_REASON_NONE) {
        buffer_printf(text, "%s %s on %.*s", subject, phrase, SLICE_PRINT(record->holder));
    } else {
        buffer_printf(text, "%s %s", subject, phrase);
    }
    if (record->has_exit_code && record->reason == FIRING_REASON_EXIT_CODE) {
        buffer_printf(text, " with exit code %d", (int)record->exit_code);
    } else if (slice_is_present(culprit)) {
        buffer_printf(text, " by %.*s", SLICE_PRINT(culprit));
    } else if (record->reason == FIRING_REASON_DEPENDENCY && slice_is_present(problem->view.message)) {
        buffer_printf(text, " (%.*s)", SLICE_PRINT(problem->view.message));
    }
    buffer_printf(text, ".");
    if (record->reason == FIRING_REASON_HOLDER_LOST && !job->has_agent) {
        describe_release(job, text);
    }
}

/* The placeholder of an invalid crontab has the same in its description. */
static void describe_obstacle(const struct job_status *job, struct buffer *text)
{
    const struct slice message = job->cause.message;
    const struct slice known = job->info.description;
    bool is_known = known.len > 0 && known.len <= message.len &&
                    memcmp(message.base + message.len - known.len, known.base, known.len) == 0;
    if (message.len > 0 && !is_known) {
        buffer_printf(text, " On %.*s: %.*s.", SLICE_PRINT(job->cause.holder), SLICE_PRINT(message));
    }
}

void append_duration(struct buffer *text, uint64_t ms)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (units[i].ms > 1 && ms < units[i].ms) {
        i++;
    }
    buffer_printf(text, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
    if (units[i].ms > 1000 && ms % units[i].ms >= units[i + 1].ms) {
        buffer_printf(text, "%" PRIu64 "%s", ms % units[i].ms / units[i + 1].ms, units[i + 1].name);
    }
}

static void describe_overdue(const struct job_status *job, struct buffer *text)
{
    const struct job_cause *cause = &job->cause;
    buffer_printf(text, "No run has succeeded ");
    if (slice_is_present(cause->holder)) {
        buffer_printf(text, "on %.*s ", SLICE_PRINT(cause->holder));
    }
    if (cause->n_others > 0) {
        buffer_printf(text, "and %zu more ", cause->n_others);
    }
    buffer_printf(text, "within ");
    append_duration(text, cause->expected_ms);
    buffer_printf(text, slice_is_present(job->freeze.scope) ? ". It is paused." : ".");
}

static const char *describe_cause(const struct job_status *job, struct buffer *text)
{
    const struct job_cause *cause = &job->cause;
    switch (cause->kind) {
    case CAUSE_FROZEN:
        buffer_printf(text, "Paused by %.*s, with a freeze of %.*s.", SLICE_PRINT(job->freeze.actor),
                      SLICE_PRINT(job->freeze.scope));
        return "frozen";
    case CAUSE_NO_HOST:
        buffer_printf(text, "No host that has this job is up and undrained.");
        return "no_host";
    case CAUSE_HOST_DOWN:
        buffer_printf(text, "It holds its lock on %.*s, whose agent is down.", SLICE_PRINT(cause->holder));
        return "host_down";
    case CAUSE_MEMBER_DOWN:
        buffer_printf(text, "Its agent on %.*s %s%s.", SLICE_PRINT(cause->holder),
                      cause->agent == AGENT_STOPPED ? "has stopped" : "is down",
                      job->constraints.halts && job->is_halted ? ", so the other hosts are halted" : "");
        return "host_down";
    case CAUSE_OVERRUN:
        buffer_printf(text, "It is still running on %.*s, far beyond its %s of ", SLICE_PRINT(cause->holder),
                      cause->is_estimate ? "estimate" : "longest recent success");
        append_duration(text, cause->expected_ms);
        buffer_printf(text, ".");
        return "overrun";
    case CAUSE_OVERDUE:
        if (cause->expected_ms == 0) {
            buffer_printf(text, "Its only firing was missed because the job was paused.");
            return firing_reason_name(FIRING_REASON_FROZEN);
        }
        describe_overdue(job, text);
        return "overdue";
    case CAUSE_CANNOT_START:
        if (slice_is_present(job->constraints.job)) {
            buffer_printf(text, "%.*s cannot start it, and will miss its next firing.", SLICE_PRINT(cause->holder));
        } else {
            buffer_printf(text, "No available host can start it%s.",
                          job->next_s != 0 ? ", so its next firing will be missed" : "");
        }
        describe_obstacle(job, text);
        return firing_reason_name(FIRING_REASON_COULD_NOT_START);
    case CAUSE_HALT:
    case CAUSE_LAST_PROBLEM:
    case CAUSE_NONE:
        break;
    }
    describe_problem(job, text);
    return problem_code(&job->history.problem);
}

void append_certificate_lapse(struct buffer *text, int64_t expired_s)
{
    char instant[INSTANT_TEXT_BYTES];
    if (expired_s != 0) {
        instant_render(expired_s, instant);
        buffer_printf(text, " A certificate of the service expired at %s, so hosts could not connect.", instant);
    }
}

const char *job_describe_cause(const struct job_status *job, struct buffer *text)
{
    const char *code = describe_cause(job, text);
    if (job->cause.is_revoked) {
        buffer_printf(text, " The lock is revoked, and ends when that host releases it or at its deadline.");
    }
    append_certificate_lapse(text, job->cause.certificate_expired_s);
    return code;
}

static void put_agent_unless_up(struct json_writer *json, enum agent_state state)
{
    if (state != AGENT_UP) {
        json_put_word(json, "agent", agent_state_name(state));
    }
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
    json_put_text_or_null(json, "holder",
                          job_missed_for(job, FIRING_REASON_HALTED) ? halting_host(job) : job->cause.holder);
    json_put_text(json, "text", buffer_slice(&text));
    put_agent_unless_up(json, job_missed_for(job, FIRING_REASON_HALTED) ? AGENT_UP : job->cause.agent);
    if (job->cause.ancestors.count > 0) {
        json_begin(json, "parent", '{');
        json_put_text(json, "id", job->cause.ancestors.list[0].id);
        json_put_flag(json, "rolling", job->cause.ancestors.list[0].is_rolling);
        json_end(json, '}');
    }
    json_end(json, '}');
    buffer_close(&text);
}

/* ---- a job ---- */

static void put_exit_code(struct json_writer *json, const struct firing_image *record)
{
    if (record->has_exit_code) {
        json_put_signed(json, "exit_code", record->exit_code);
    } else {
        json_put_null(json, "exit_code");
    }
}

static void put_last_problem(struct json_writer *json, const struct job_status *job)
{
    const struct job_history *history = &job->history;
    const struct job_firing *problem = &history->problem;
    const struct firing_image *record = &problem->view.record;
    char name[FIRING_NAME_BYTES];
    if (history->problem_wall_ms == 0) {
        json_put_null(json, "last_problem");
        return;
    }
    json_begin(json, "last_problem", '{');
    json_put_instant(json, "at", history->problem_wall_ms);
    json_put_word(json, "state", firing_state_name(record->state));
    json_put_word(json, "reason", problem_code(problem));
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
            json_put_text(json, NULL, job->failed_hosts[i]);
        }
        json_end(json, ']');
    }
}

static void put_holders(struct json_writer *json, const struct job_status *job)
{
    json_put_flag(json, "running", job->n_holders > 0);
    json_begin(json, "holders", '[');
    for (const struct job_holder *holder = job->holders; holder < job->holders + job->n_holders; holder++) {
        json_begin(json, NULL, '{');
        json_put_text(json, "holder", holder->holder);
        json_put_number(json, "token", holder->token);
        json_put_text_or_null(json, "occurrence", holder->occurrence);
        json_put_instant(json, "started_at", holder->started_wall_ms);
        render_phase(json, holder->phase, holder->phase_wall_ms);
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
    json_put_text_or_null(json, "on_error", slice_of(!is_rolling ? NULL : constraints->halts ? "stop" : "continue"));
    json_put_text_or_null(json, "group", constraints->group);
    json_begin(json, "after", '[');
    struct slice parents = constraints->after;
    for (struct slice parent; lines_next(&parents, &parent);) {
        json_put_text(json, NULL, parent);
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

/* As render_firing_members, but a run has no planned instant, and any occurrence or none. */
static void put_run_as_firing(struct json_writer *json, const struct job_firing *run)
{
    const struct firing_image *record = &run->view.record;
    bool has_reason = record->reason != FIRING_REASON_NONE;
    json_put_instant(json, "planned_at", record->started_wall_ms);
    json_put_text_or_null(json, "occurrence", run->occurrence);
    json_put_word(json, "state", firing_state_name(record->state));
    json_put_text_or_null(json, "reason", slice_of(has_reason ? firing_reason_name(record->reason) : NULL));
    json_put_number(json, "attempts", record->attempts);
    json_put_text(json, "holder", record->holder);
    json_put_number(json, "token", record->token);
    json_put_instant(json, "started_at", record->started_wall_ms);
    json_put_instant_or_null(json, "ended_at", record->state != FIRING_RUNNING, record->ended_wall_ms);
    put_exit_code(json, record);
    json_put_text_or_null(json, "message", run->view.message);
    json_put_number(json, "count", 1);
}

static void put_detail(struct json_writer *json, const struct api_job_detail *detail)
{
    json_begin(json, "recent", '[');
    for (const struct job_firing *firing = detail->recent; firing < detail->recent + detail->n_recent; firing++) {
        json_begin(json, NULL, '{');
        if (slice_is_present(firing->host)) {
            json_put_text(json, "host", firing->host);
        }
        if (firing->is_run) {
            put_run_as_firing(json, firing);
        } else {
            render_firing_members(json, &firing->view);
        }
        json_end(json, '}');
    }
    json_end(json, ']');
    json_begin(json, "upcoming", '[');
    for (size_t i = 0; i < detail->n_upcoming; i++) {
        json_put_instant(json, NULL, detail->upcoming_s[i] * 1000);
    }
    json_end(json, ']');
    json_begin(json, "hosts", '[');
    for (const struct job_host *host = detail->hosts; host < detail->hosts + detail->n_hosts; host++) {
        json_begin(json, NULL, '{');
        json_put_text(json, "name", host->name);
        json_put_text_or_null(json, "state", slice_of(host->has_agent ? agent_state_name(host->state) : NULL));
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

static void put_job_members(struct json_writer *json, const struct job_status *job, const struct api_job_detail *detail)
{
    json_put_text(json, "id", job->id);
    json_put_word(json, "state", job_state_names[job->state]);
    json_put_instant_or_null(json, "since", job->since_wall_ms != 0, job->since_wall_ms);
    put_cause(json, job);
    put_holders(json, job);
    json_put_number(json, "consecutive_problems", job->history.n_problems);
    json_put_instant_or_null(json, "last_success_at", job->success_wall_ms != 0, job->success_wall_ms);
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
    put_freeze(json, job);
    render_ack(json, "acknowledgement", job->ack);
    put_constraints(json, &job->constraints);
    put_halt(json, &job->halt);
    render_round(json, "round", job->whole_round);
    struct advice advice = job_advice(job);
    if (advice.commands.len > 0) {
        render_advice(json, "next_commands", &advice);
    }
    advice_close(&advice);
    if (detail != NULL) {
        put_detail(json, detail);
        put_problems(json, job);
    }
}

void api_render_job(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    put_job_members(&json, job, detail);
    answer_end(&json);
}

/* ---- a page ---- */

void api_render_jobs_begin(struct api_answer *answer)
{
    struct json_writer json = answer_begin(answer, 200);
    json_begin(&json, "jobs", '[');
}

void api_render_jobs_item(const struct job_status *job, const struct api_job_detail *detail, struct api_answer *answer)
{
    struct json_writer json = {.text = &answer->body, .follows = answer->body.base[answer->body.len - 1] != '['};
    json_begin(&json, NULL, '{');
    put_job_members(&json, job, detail);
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
    json_put_flag(&json, "restored", summary->is_restored);
    json_put_instant(&json, "now", summary->wall_ms);
    answer_end(&json);
}
