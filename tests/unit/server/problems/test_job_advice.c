/* Each row is the status of a job, the rule that applies to it, and the resulting advice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "problems/job.h"

#define S(text)      {.base = (const uint8_t *)(text), .len = sizeof(text) - 1}
#define PROBLEM(why) .history.problem.view.record.reason = FIRING_REASON_##why
#define OPEN_PROBLEM .history.problem.view.record.state = FIRING_OPEN
#define WITH_AGENT   .has_agent = true, .has_timetable = true
#define WAITING      .cause.retry.pending.is_waiting = true

#define FAILING(why) .state = JOB_FAILING, .cause.kind = CAUSE_LAST_PROBLEM, PROBLEM(why)
#define RESTORED     .freeze.scope = S("*"), .freeze.actor = S(REVIVAL_ACTOR)
#define OVERDUE      .state = JOB_FAILING, .cause.kind = CAUSE_OVERDUE, WITH_AGENT
#define STUCK(why)   .state = JOB_STUCK, .cause.kind = CAUSE_##why, .cause.holder = S("a"), .cause.token = 7

#define PLANNED           .history.problem.view.record.planned_s = 86400
#define CHILD             FAILING(DEPENDENCY), WITH_AGENT, .cause.parent.id = S("p")
#define RESULT_IS_UNKNOWN FAILING(SERVICE_DOWN), .history.problem.view.is_result_unknown = true

/* The job is rolling, and its host `a` has caused its state. */
#define ON_HOST_A                                                                                                      \
    .constraints.job = S("j"), .cause.holder = S("a"), .cause.retry.job = S("j"), .cause.retry.host = S("a")
#define A_HAS_AGENT  .cause.retry.has_agent = true
#define A_IS_DRAINED .cause.retry.drain = {.scope = S("*"), .is_drain = true}
#define A_IS_DOWN                                                                                                      \
    ON_HOST_A, A_HAS_AGENT, .state = JOB_FAILING, .cause.kind = CAUSE_PARTICIPANT_DOWN, .cause.retry.is_away = true
#define A_HAS_FAILED(why) ON_HOST_A, .state = JOB_FAILING, .cause.kind = CAUSE_HALT, PROBLEM(why)
#define A_HALTS(why)      A_HAS_FAILED(why), .halt.job = S("j"), .halt.host = S("a")

static const struct round no_round;
static const struct round closed_round = {.counts = {[ROUND_FAILED] = 1, [ROUND_MISSED] = 2}};
static const struct round open_round = {.counts = {[ROUND_WAITING] = 2}};

struct row {
    const char *rule;
    const char *next;
    const char *alternative;
    struct job_status job;
};

static const struct row rows[] = {
    {nullptr, "", nullptr, {.state = JOB_OK, WITH_AGENT}},
    {"hosts disagree", "baton schedule get j", nullptr, {.state = JOB_FAILING, .cause.kind = CAUSE_SIDES, WITH_AGENT}},
    {"hosts disagree", "baton schedule get j", nullptr, {.state = JOB_FAILING, .cause.kind = CAUSE_RUNS_TWICE}},

    /* Pauses and drains restrict the advice of every rule. */
    {nullptr, "", "baton resume j", {.state = JOB_PAUSED, .freeze.scope = S("j")}},
    {nullptr, "baton unfreeze '*'", nullptr, {.state = JOB_PAUSED, RESTORED}},
    {"overdue", "baton unfreeze '*'", nullptr, {OVERDUE, RESTORED}},
    {"overdue", "baton freezes", "baton trigger j --force --seen 2", {OVERDUE, .freeze.scope = S("*")}},
    {"overdue", "baton freezes j", "baton trigger j --force", {OVERDUE, .freeze.scope = S("j*"), WAITING}},
    {"canary is missing",
     "baton freezes j",
     "baton resume j",
     {OVERDUE, .freeze.scope = S("j"), .cause.retry.missing_canary = S("a")}},
    {"host died in its turn",
     "baton hosts a",
     "baton resume j --without a",
     {A_HALTS(HOLDER_LOST), A_HAS_AGENT, A_IS_DRAINED, .cause.retry.is_away = true, .cause.retry.is_unfinished = true}},
    {"halt with an agent",
     "baton history j@a",
     "baton resume j --halt",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, A_IS_DRAINED, .cause.retry.state = RETRY_RUNNING}},
    {"halt with an agent", "baton hosts a", "baton resume j --halt", {A_HALTS(EXIT_CODE), A_HAS_AGENT, A_IS_DRAINED}},
    {"halt with an agent",
     "baton freezes j@a",
     "baton resume j --halt",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, .cause.retry.pause.scope = S("j@a")}},
    {"halt with an agent",
     "baton freezes j",
     "baton trigger j@a --force --seen 1",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, .freeze.scope = S("j")}},
    {"waits for a parent",
     "baton freezes p",
     "baton trigger p --force --seen 3",
     {CHILD, .cause.parent.hold.scope = S("p")}},

    {"canary is missing",
     "baton hosts c",
     "baton resume j --without c",
     {A_IS_DOWN, .cause.retry.is_unfinished = true, .cause.retry.missing_canary = S("c")}},
    {"host died in its turn",
     "baton hosts a",
     "baton resume j --without a",
     {A_IS_DOWN, .cause.retry.is_unfinished = true, WAITING}},
    {"host died in its turn",
     "baton trigger j@a --seen 1",
     "baton resume j --without a",
     {A_IS_DOWN, .cause.retry.is_unfinished = true}},
    {"host died in its turn",
     "baton hosts a",
     "baton resume j --without a",
     {A_IS_DOWN, .cause.retry.is_unfinished = true, .cause.retry.state = RETRY_RUNNING}},
    {"host is missing", "baton hosts a", "baton resume j --without a", {A_IS_DOWN, .constraints.halts = true}},
    {"host is missing", "baton hosts a", "baton drain a", {A_IS_DOWN}},
    {"canary is missing",
     "baton hosts c",
     "baton resume j --without c",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, .cause.retry.missing_canary = S("c")}},

    {"lock is revoked",
     "baton hosts a",
     "baton revoke j 7 --reason stuck --force",
     {STUCK(OVERRUN), .cause.is_revoked = true}},
    {"holder is down", "baton hosts a", "baton revoke j 7 --reason stuck", {STUCK(HOST_DOWN)}},
    {"overrun", "baton show j", "baton revoke j 7 --reason stuck", {STUCK(OVERRUN)}},
    {"overrun", "baton show j@a", "baton revoke j@a 7 --reason stuck", {STUCK(OVERRUN), .constraints.job = S("j")}},

    {"halt by a hidden host",
     "baton hosts",
     "baton drain another-host",
     {FAILING(HALTED), .halt.job = S("*"), .halt.host = S("another-host")}},
    {"halt with an agent",
     "baton history j@a",
     "baton trigger j@a",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, .cause.retry.state = RETRY_SKIPPED}},
    {"halt with an agent", "baton history j@a", "baton resume j --halt", {A_HALTS(EXIT_CODE), A_HAS_AGENT, WAITING}},
    {"halt with an agent",
     "baton hosts --prefix j",
     "baton trigger j@a",
     {A_HALTS(HOLDER_LOST), A_HAS_AGENT, .history.problem.view.is_result_unknown = true}},
    {"halt by another job",
     "baton status k",
     nullptr,
     {FAILING(HALTED), WITH_AGENT, .halt = {S("a"), S("k"), .reason = FIRING_REASON_EXIT_CODE, .retry.job = S("k")}}},
    {"halt with an agent", "baton trigger j@a --seen 1", "baton resume j --halt", {A_HALTS(EXIT_CODE), A_HAS_AGENT}},
    {"halt with an agent",
     "baton trigger j --remaining --seen 2",
     "baton resume j --halt",
     {A_HALTS(EXIT_CODE), A_HAS_AGENT, .round = &closed_round}},
    {"halt that is safe to waive",
     "baton resume j --halt",
     "baton trigger j@a",
     {A_HALTS(EXIT_CODE), .has_timetable = true}},
    {"halt that is safe to waive", "baton resume j --halt", "baton trigger j@a", {A_HALTS(HOLDER_LOST)}},
    {"halt that is safe to waive",
     "baton resume j@a --halt",
     "baton trigger j@a",
     {A_HALTS(EXIT_CODE), .cause.retry.has_other_failures = true}},
    {"halt without an agent",
     "baton history j@a",
     "baton resume j --halt",
     {A_HALTS(HOLDER_LOST), .has_timetable = true}},
    {"halt without an agent",
     "baton history j@a",
     "baton resume j --halt",
     {A_HALTS(EXIT_CODE), .has_timetable = true, .cause.retry.has_stage = true}},

    {"hosts are forgotten",
     "baton hosts --prefix j",
     "baton schedule rm j --purge",
     {.state = JOB_NO_HOST, .has_only_forgotten_hosts = true}},
    {"no host can start", "baton hosts --prefix j", nullptr, {.state = JOB_NO_HOST}},
    {"drained host is missing", "baton hosts a", "baton host rm a", {A_IS_DOWN, A_IS_DRAINED}},

    {"rerun",
     "baton history j",
     "baton trigger j",
     {FAILING(EXIT_CODE), WITH_AGENT, .cause.retry.state = RETRY_SKIPPED}},
    {"script has to run",
     "baton history j",
     "baton trigger j",
     {FAILING(HOLDER_LOST), .has_timetable = true, .history.problem.may_still_run = true}},
    {"script has to run",
     "baton history j",
     nullptr,
     {FAILING(HOLDER_LOST), .has_timetable = true, .history.problem.may_still_run = true,
      .cause.retry.has_open_firing = true}},
    {"script has to run", "baton trigger j --seen 2", nullptr, {FAILING(EXIT_CODE), .naming = NAMING_BY_SERVICE}},
    {"script has to run",
     "baton firings j",
     nullptr,
     {FAILING(EXIT_CODE), .naming = NAMING_BY_SERVICE, .cause.retry.has_open_firing = true}},
    {"failed host cannot retry", "baton resume j --halt", nullptr, {A_HAS_FAILED(EXIT_CODE), WITH_AGENT}},
    {"failed host cannot retry", "baton history j@a", "baton resume j --halt", {A_HAS_FAILED(HOLDER_LOST), WITH_AGENT}},
    {"host does not list the job",
     "baton firings j@a",
     "baton schedule rm j@a --timetable",
     {FAILING(NOBODY_ASKED), ON_HOST_A, WITH_AGENT, .cause.is_unlisted = true}},

    {"stage command fails", "baton firings j@a", nullptr, {FAILING(DECLINED), OPEN_PROBLEM, ON_HOST_A, WITH_AGENT}},
    {"rerun", "baton history j", "baton trigger j", {FAILING(EXIT_CODE), WITH_AGENT, WAITING}},
    {"rerun", "baton hosts a", "baton undrain a", {FAILING(EXIT_CODE), ON_HOST_A, WITH_AGENT, WAITING, A_IS_DRAINED}},

    {"overdue",
     "baton trigger j --seen 2",
     nullptr,
     {.state = JOB_FAILING, .cause.kind = CAUSE_OVERDUE, ON_HOST_A, WITH_AGENT, .cause.n_others = 1}},
    {"overdue",
     "baton trigger j@a --seen 1",
     nullptr,
     {.state = JOB_FAILING,
      .cause.kind = CAUSE_OVERDUE,
      ON_HOST_A,
      WITH_AGENT,
      .cause.n_others = 1,
      .round = &open_round}},
    {"waits for a parent", "baton status p", nullptr, {CHILD, .cause.parent.has_problem = true}},
    {"waits for a parent", "baton status p", nullptr, {CHILD, .cause.parent.is_hidden = true}},
    {"waits for a parent", "baton status p", nullptr, {CHILD, .cause.parent.pending.firing.waits_for_parent = true}},
    {"waits for a parent", "baton trigger p --seen 3", nullptr, {CHILD}},
    {"waits for a parent", "baton trigger p --seen 3", nullptr, {CHILD, WAITING}},
    {"waits for a parent", "baton trigger p --remaining --seen 3", nullptr, {CHILD, .cause.parent.has_round = true}},
    {"waits for a parent", "baton history p", "baton trigger p", {CHILD, .cause.parent.pending.is_running = true}},
    {"waits for a parent", "baton history p", "baton trigger p", {CHILD, .cause.parent.may_still_run = true}},
    {"rerun", "baton history j", "baton trigger j", {CHILD, .cause.retry.pending.is_running = true}},
    {"rerun", "baton trigger j --seen 2", nullptr, {FAILING(DEPENDENCY), WITH_AGENT, PLANNED}},
    {"rerun",
     "baton trigger j --seen 2",
     nullptr,
     {FAILING(HALTED), WITH_AGENT, PLANNED, .cause.is_rerun_blocked = true}},
    {"rerun", "baton hosts --prefix j", "baton trigger j", {RESULT_IS_UNKNOWN, WITH_AGENT}},
    {"script has to run",
     "baton history j",
     "baton trigger j",
     {RESULT_IS_UNKNOWN, .has_timetable = true, .naming = NAMING_BY_SERVICE}},
    {"rerun",
     "baton trigger j --firing 1970-01-02T00:00:00Z --seen 2",
     nullptr,
     {FAILING(EXIT_CODE), WITH_AGENT, PLANNED}},
    {"rerun",
     "baton trigger j --remaining --seen 2",
     nullptr,
     {FAILING(GROUP_FULL), ON_HOST_A, WITH_AGENT, .round = &closed_round}},
    {"no agent", "baton runs j", nullptr, {FAILING(EXIT_CODE)}},
    {"no agent", "baton group get g", nullptr, {FAILING(GROUP_FULL), .group = S("g")}},
};
#define ROWS _Countof(rows)

static void expect_command(bool is_set, const struct advised_action *action, const char *wanted)
{
    struct buffer line = {0};
    if (is_set) {
        advised_action_render(action, &line);
    }
    buffer_append(&line, "", 1);
    assert_string_equal((const char *)line.base, wanted);
    buffer_close(&line);
}

static void each_status_gets_its_advice(void **state)
{
    (void)state;
    for (const struct row *row = rows; row < rows + ROWS; row++) {
        struct job_status job = row->job;
        job.id = slice_of("j");
        job.round = job.round != nullptr ? job.round : &no_round;
        job.whole_round = job.round;
        job.cause.retry.seen_token = 1;
        job.seen_token = 2;
        job.cause.parent.seen_token = 3;
        const char *rule = job_advice_rule(&job);
        assert_string_equal(rule != nullptr ? rule : "none", row->rule != nullptr ? row->rule : "none");
        struct advice advice = job_advice(&job);
        expect_command(advice.has_action, &advice.action, row->next);
        expect_command(advice.purpose != nullptr, &advice.alternative,
                       row->alternative != nullptr ? row->alternative : "");
        advice_close(&advice);
    }
}

static void each_rule_has_a_row(void **state)
{
    (void)state;
    const char *rule;
    for (size_t position = 0; (rule = job_advice_rule_at(position)) != nullptr; position++) {
        bool has_row = false;
        for (const struct row *row = rows; row < rows + ROWS; row++) {
            has_row |= row->rule != nullptr && strcmp(row->rule, rule) == 0;
        }
        if (!has_row) {
            fail_msg("no row has the rule \"%s\"", rule);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_status_gets_its_advice),
        cmocka_unit_test(each_rule_has_a_row),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
