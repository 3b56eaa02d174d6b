/* Tests of the judge. For each rule, one function builds a journal that breaks it (`is_broken`) and a similar one that
 * doesn't. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "history.h"
#include "judge.h"
#include "test_builder.h"

/* ---- 1. Once ---- */

static void second_attempt(struct builder *builder, bool is_broken)
{
    builder->job->attempts = is_broken ? 1 : 2;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_run(builder, JOB, B, 62, 63, COMMAND_FAILED);
}

static void clones_run_one_turn(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_event(builder, 0, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
    add_run(builder, JOB, A, 60, 63, COMMAND_SUCCEEDED);
    add_run(builder, JOB, is_broken ? CLONE_OF_A : B, 60, 63, COMMAND_SUCCEEDED);
}

static void attempt_after_success(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED)->recorded_success_ms = minute(is_broken ? 61 : 70);
    add_run(builder, JOB, B, 65, 66, COMMAND_SUCCEEDED);
}

static void command_outlives_lock(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    add_event(builder, 61, ENTRY_FROZEN, A, !is_broken);
    add_run(builder, JOB, A, 60, 70, COMMAND_STOPPED)->unlocked_ms = minute(62);
    add_run(builder, JOB, B, 63, 64, COMMAND_SUCCEEDED);
}

static void remaining_host_had_succeeded(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 61, is_broken ? COMMAND_SUCCEEDED : COMMAND_FAILED);
    add_remaining(builder, 200);
    add_run(builder, JOB, A, 200, 201, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
}

static void estimate_no_longer_fits(struct builder *builder, bool is_broken)
{
    builder->job->estimate_ms = 10 * MINUTE_MS;
    add_run(builder, JOB, A, is_broken ? 110 : 109, 115, COMMAND_SUCCEEDED);
}

static void host_is_early(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, is_broken ? 58 : 59, 61, COMMAND_SUCCEEDED);
}

static void trigger_starts_late(struct builder *builder, bool is_broken)
{
    add_action(builder, 200, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, A, is_broken ? 260 : 259, 261, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
}

static void host_was_off_during_pause(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->window_ms = 0;
    add_event(builder, 40, ENTRY_AGENT_EXITED, A, true);
    add_action(builder, 50, VERB_PAUSE, JOB, is_broken ? NONE : B)->until_ms = minute(70);
    add_event(builder, 200, ENTRY_AGENT_STARTED, A, true);
    add_run(builder, JOB, A, 200, 201, COMMAND_SUCCEEDED);
}

static void at_job_outlasts_pause(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->window_ms = 0;
    builder->job->period_ms = is_broken ? DAY_MS : 0;
    add_action(builder, 50, VERB_PAUSE, JOB, NONE)->until_ms = minute(70);
    add_run(builder, JOB, A, 70, 71, COMMAND_SUCCEEDED);
}

static void restart_follows_repair(struct builder *builder, bool is_broken)
{
    add_condition(builder, 50, A, CONDITION_NO_PROGRAM, true);
    add_condition(builder, is_broken ? 70 : 79, A, CONDITION_NO_PROGRAM, false);
    add_event(builder, 80, ENTRY_AGENT_EXITED, A, true);
    add_event(builder, 81, ENTRY_AGENT_STARTED, A, true);
    add_run(builder, JOB, A, 81, 82, COMMAND_SUCCEEDED);
}

/* ---- 2. One at a time ---- */

static void two_turns(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->parallel.amount = is_broken ? 1 : 2;
    add_run(builder, JOB, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, 61, 65, COMMAND_SUCCEEDED);
}

static void two_jobs_of_a_group(struct builder *builder, bool is_broken)
{
    builder->other->is_listed = true;
    builder->other->group = 1;
    builder->job->group = is_broken ? 1 : 2;
    add_run(builder, OTHER, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, 61, 65, COMMAND_SUCCEEDED);
}

static void start_during_pause(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->pause_ms = 2 * MINUTE_MS;
    add_run(builder, JOB, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, is_broken ? 66 : 67, 70, COMMAND_SUCCEEDED);
}

static void start_after_failure(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_action(builder, 62, is_broken ? VERB_RESUME : VERB_RESUME_HALT, JOB, NONE);
    add_run(builder, JOB, B, 65, 70, COMMAND_SUCCEEDED);
}

static void start_after_clean_stop(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_action(builder, 40, VERB_DRAIN, NONE, is_broken ? C : A);
    add_event(builder, 50, ENTRY_AGENT_EXITED, A, true);
    add_run(builder, JOB, B, 60, 70, COMMAND_SUCCEEDED);
}

static void start_after_death(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_event(builder, is_broken ? 59 : 60, ENTRY_AGENT_KILLED, A, true);
    add_run(builder, JOB, B, 60, 70, COMMAND_SUCCEEDED);
}

static void absent_host_gets_its_turn(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_event(builder, 50, ENTRY_CUT_OFF, A, true);
    add_event(builder, 61, ENTRY_CUT_OFF, A, false);
    add_run(builder, JOB, A, 60, 70, COMMAND_SUCCEEDED)->started_ms += is_broken ? 0 : 2 * MINUTE_MS;
}

static void drain_lowers_percentage(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->parallel = (struct share){.amount = 67, .is_percent = true};
    add_action(builder, is_broken ? 50 : 70, VERB_DRAIN, NONE, C);
    add_run(builder, JOB, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, 61, 65, COMMAND_SUCCEEDED);
}

static void absence_adds_to_failure(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->max_failures = (struct share){.amount = 50, .is_percent = true};
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_event(builder, is_broken ? 62 : 70, ENTRY_AGENT_EXITED, C, true);
    add_run(builder, JOB, B, 65, 70, COMMAND_SUCCEEDED);
}

static void resume_precedes_expiry(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 80, COMMAND_KILLED);
    add_action(builder, 70, VERB_RESUME_HALT, JOB, A)->is_without = !is_broken;
    add_run(builder, JOB, B, 81, 82, COMMAND_SUCCEEDED);
}

static void check_passes_late(struct builder *builder, bool is_broken)
{
    builder->job->has_verify = true;
    struct run *run = add_run(builder, JOB, A, 60, 65, COMMAND_SUCCEEDED);
    run->ended_ms = minute(61);
    run->verified_ms = minute(is_broken ? 66 : 65);
}

static void check_precedes_boot(struct builder *builder, bool is_broken)
{
    builder->job->has_verify = true;
    add_reboot(builder, JOB, A, 60, 70)->verified_ms = minute(is_broken ? 61 : 70);
}

static void lock_ends_during_reboot(struct builder *builder, bool is_broken)
{
    struct run *run = add_reboot(builder, JOB, A, 60, 90);
    builder->job->stops_on_error = false;
    run->unlocked_ms = minute(62);
    run->recorded_success_ms = NEVER;
    add_run(builder, JOB, B, is_broken ? 70 : 76, 80, COMMAND_SUCCEEDED);
}

static void two_jobs_reboot(struct builder *builder, bool is_broken)
{
    builder->job->parallel.amount = is_broken ? 1 : 2;
    add_reboot(builder, OTHER, A, 60, 70);
    struct run *run = add_reboot(builder, JOB, B, 60, 70);
    run->reboot_granted_ms += SECOND_MS;
    run->rebooted_ms += SECOND_MS;
}

/* `other` has room for two reboots. `job` has not, and may only share a reboot that `other` orders. */
static void job_shares_reboot(struct builder *builder, bool is_broken)
{
    builder->other->parallel.amount = 2;
    add_reboot(builder, OTHER, B, 60, 70);
    struct run *run = add_reboot(builder, JOB, A, 61, 70);
    run->rebooted_ms = is_broken ? run->rebooted_ms : NEVER;
    add_reboot(builder, OTHER, A, 61, 70);
}

static void reboot_precedes_consent(struct builder *builder, bool is_broken)
{
    add_reboot(builder, JOB, A, 60, 70)->reboot_granted_ms += is_broken ? SECOND_MS : 0;
}

static void reboot_cuts_run_short(struct builder *builder, bool is_broken)
{
    builder->other->is_listed = true;
    add_run(builder, OTHER, is_broken ? A : B, 60, 62, COMMAND_KILLED);
    add_reboot(builder, JOB, A, 60, 70);
}

static void another_node_is_down(struct builder *builder, bool is_broken)
{
    place_nodes(builder, 3);
    add_node_outage(builder, is_broken ? B : A, 50, 80);
    add_reboot(builder, JOB, A, 60, 70);
}

static void two_nodes_reboot(struct builder *builder, bool is_broken)
{
    place_nodes(builder, 3);
    add_reboot(builder, OTHER, A, 60, is_broken ? 70 : 64);
    add_reboot(builder, JOB, B, 65, 75);
}

static void host_has_two_nodes(struct builder *builder, bool is_broken)
{
    place_nodes(builder, 3);
    builder->journal.node_machines[1] = is_broken ? NONE : A;
    add_node_outage(builder, C, 50, 80);
    add_reboot(builder, JOB, A, 60, 70);
}

static void paused_host_reboots(struct builder *builder, bool is_broken)
{
    add_action(builder, 60, VERB_PAUSE, JOB, is_broken ? A : B);
    add_reboot(builder, JOB, A, 60, 70);
}

static void trigger_reboots_during_pause(struct builder *builder, bool is_broken)
{
    struct action *trigger = add_action(builder, 200, VERB_TRIGGER, JOB, NONE);
    trigger->trigger = 1;
    trigger->is_forced = !is_broken;
    add_action(builder, 200, VERB_PAUSE, JOB, NONE);
    add_reboot(builder, JOB, A, 200, 210)->firing = (struct firing_id){.trigger = 1};
}

static void rebooting_host_starts(struct builder *builder, bool is_broken)
{
    add_reboot(builder, OTHER, A, 60, 70)->rebooted_ms = minute(61) + SECOND_MS;
    add_run(builder, JOB, is_broken ? A : B, 65, 66, COMMAND_SUCCEEDED);
}

static void member_reboots_for_other_job(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->stops_on_error = is_broken;
    builder->job->parallel.amount = 2;
    add_reboot(builder, OTHER, A, 60, 70);
    add_run(builder, JOB, B, 65, 66, COMMAND_SUCCEEDED);
}

static void slot_passes_on_beside_reboot(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->stops_on_error = false;
    builder->job->parallel.amount = 2;
    add_reboot(builder, OTHER, A, 60, 70);
    add_run(builder, JOB, B, 64, 65, COMMAND_SUCCEEDED)->unlocked_ms = minute(65) + (is_broken ? 1 : 0);
    add_run(builder, JOB, C, 65, 66, COMMAND_SUCCEEDED)->granted_ms = minute(65);
}

/* ---- 3. In order ---- */

static void drained_parent_runs(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    add_run(builder, OTHER, A, 60, 61, COMMAND_SUCCEEDED);
    add_run(builder, OTHER, B, 61, 62, COMMAND_SUCCEEDED);
    add_run(builder, OTHER, C, 62, 70, COMMAND_SUCCEEDED);
    add_action(builder, 63, VERB_DRAIN, NONE, C);
    add_run(builder, JOB, A, is_broken ? 64 : 70, 75, COMMAND_SUCCEEDED);
}

static void parent_fails(struct builder *builder, bool is_broken)
{
    make_child(builder);
    add_run(builder, OTHER, A, 60, 61, is_broken ? COMMAND_FAILED : COMMAND_SUCCEEDED);
    add_run(builder, JOB, A, 62, 63, COMMAND_SUCCEEDED);
}

static void at_parent_is_rerun(struct builder *builder, bool is_broken)
{
    make_child(builder);
    builder->other->period_ms = 0;
    builder->other->offset_ms = minute(DUE);
    struct action *action = add_action(builder, 70, VERB_TRIGGER, OTHER, NONE);
    action->trigger = 1;
    action->rerun_ms = minute(DUE);
    add_run(builder, OTHER, A, 70, 71, is_broken ? COMMAND_FAILED : COMMAND_SUCCEEDED)->firing =
        (struct firing_id){.trigger = 1};
    add_run(builder, JOB, A, 72, 73, COMMAND_SUCCEEDED);
}

static void parent_omits_undrained_host(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    add_action(builder, 50, VERB_DRAIN, NONE, C)->until_ms = minute(is_broken ? 62 : 80);
    add_run(builder, OTHER, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, OTHER, B, 65, 70, COMMAND_SUCCEEDED);
    add_run(builder, JOB, A, 70, 75, COMMAND_SUCCEEDED);
}

static void both_are_triggered(struct builder *builder, bool is_broken)
{
    make_child(builder);
    add_run(builder, OTHER, A, 60, 61, COMMAND_SUCCEEDED);
    add_action(builder, is_broken ? 200 : 202, VERB_TRIGGER, OTHER, NONE)->trigger = 1;
    add_action(builder, 201, VERB_TRIGGER, JOB, NONE)->trigger = 2;
    add_run(builder, OTHER, A, 202, 203, COMMAND_FAILED)->firing = (struct firing_id){.trigger = 1};
    add_run(builder, JOB, A, 204, 205, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 2};
}

static void canary_is_passed_over(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    add_action(builder, 50, VERB_DRAIN, NONE, is_broken ? C : A);
    add_staged_run(builder, B, 2, 62, COMMAND_SUCCEEDED);
}

static void canary_still_runs(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->parallel.amount = PARALLEL_ALL;
    add_staged_run(builder, A, 1, 61, COMMAND_SUCCEEDED);
    add_staged_run(builder, B, 2, is_broken ? 62 : 63, COMMAND_SUCCEEDED);
}

static void tolerated_canary_fails(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->max_failures.amount = 1;
    add_staged_run(builder, A, 1, 61, COMMAND_FAILED);
    add_action(builder, is_broken ? 70 : 64, VERB_RESUME_HALT, JOB, NONE);
    add_staged_run(builder, B, 2, 65, COMMAND_SUCCEEDED);
}

static void stage_changes_outside_round(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->attempts = 2;
    builder->job->max_failures.amount = 1;
    add_staged_run(builder, A, 1, 61, COMMAND_SUCCEEDED);
    add_staged_run(builder, C, 2, 63, COMMAND_FAILED);
    if (!is_broken) {
        add_action(builder, 65, VERB_TRIGGER, JOB, C)->trigger = 1;
    }
    add_stage(builder, 66, C, 0);
    add_staged_run(builder, B, 2, 70, COMMAND_SUCCEEDED);
}

static void stage_changes_during_drain(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->attempts = 2;
    builder->job->max_failures.amount = 1;
    add_staged_run(builder, A, 1, 61, COMMAND_SUCCEEDED);
    add_staged_run(builder, C, 2, 63, COMMAND_FAILED);
    add_action(builder, is_broken ? 67 : 65, VERB_DRAIN, NONE, C);
    add_stage(builder, 66, C, 0);
    add_action(builder, 68, VERB_UNDRAIN, NONE, C);
    add_staged_run(builder, B, 2, 70, COMMAND_SUCCEEDED);
}

static void stage_changes_after_turn(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->attempts = is_broken ? 2 : 1;
    builder->job->max_failures.amount = 1;
    add_staged_run(builder, A, 1, 61, COMMAND_SUCCEEDED);
    add_staged_run(builder, C, 2, 63, COMMAND_FAILED);
    add_stage(builder, 66, C, 0);
    add_staged_run(builder, B, 2, 70, COMMAND_SUCCEEDED);
}

static void leader_moves(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    add_stage(builder, 65, A, 2);
    add_stage(builder, 65, B, 2);
    add_stage(builder, is_broken ? 64 : 65, C, 2);
    add_staged_run(builder, A, 2, 66, COMMAND_SUCCEEDED);
}

static void early_host_reports_stage(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->stage_key = STAGE_KEY_COMMAND;
    add_entry(builder, 50, (struct journal_entry){.kind = ENTRY_CLOCK, .machine = C, .ahead_ms = MINUTE_MS});
    add_stage(builder, DUE - (is_broken ? 2 : 1), C, 2);
    add_stage(builder, DUE, B, 2);
    add_staged_run(builder, A, 1, DUE, COMMAND_SUCCEEDED);
}

static void stage_is_not_checked_again(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    add_stage(builder, is_broken ? 61 : 62, A, 1);
    add_run(builder, JOB, A, 62, 63, COMMAND_SUCCEEDED);
}

/* ---- 4. Nothing is lost needlessly ---- */

static void pause_ends_in_window(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_PAUSE, JOB, NONE)->until_ms = minute(is_broken ? 115 : 118);
}

static void blocked_firing_is_skipped(struct builder *builder, bool is_broken)
{
    builder->job->skips_if_blocked = !is_broken;
    add_action(builder, 50, VERB_PAUSE, JOB, NONE)->until_ms = minute(70);
}

/* A trigger waits for its whole window, even with `if_blocked: skip`. Only host b is not drained for good. The planned
 * firing is skipped. */
static void add_blocked_trigger(struct builder *builder, enum verb verb, bool ends_in_time)
{
    builder->job->window_ms = 3 * HOUR_MS;
    builder->job->skips_if_blocked = true;
    add_action(builder, 5, VERB_DRAIN, NONE, A);
    add_action(builder, 5, VERB_DRAIN, NONE, C);
    add_action(builder, 50, verb, verb == VERB_PAUSE ? JOB : NONE, verb == VERB_PAUSE ? NONE : B)->until_ms =
        minute(ends_in_time ? 365 : 485);
    add_action(builder, 300, VERB_TRIGGER, JOB, NONE)->trigger = 1;
}

static void drain_outlasts_trigger(struct builder *builder, bool is_broken)
{
    add_blocked_trigger(builder, VERB_DRAIN, is_broken);
}

static void pause_outlasts_trigger(struct builder *builder, bool is_broken)
{
    add_blocked_trigger(builder, VERB_PAUSE, is_broken);
}

static void drain_outlasts_triggered_turn(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_blocked_trigger(builder, VERB_DRAIN, is_broken);
}

static void pause_outlasts_triggered_turn(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_blocked_trigger(builder, VERB_PAUSE, is_broken);
}

static void min_hold_fills_window(struct builder *builder, bool is_broken)
{
    add_action(builder, 5, VERB_SET_POLICY, JOB, NONE)->min_hold_ms = 2 * HOUR_MS;
    add_run(builder, JOB, A, 10, 11, COMMAND_SUCCEEDED)->firing.planned_ms = minute(DUE - DAY);
    add_action(builder, is_broken ? 100 : 125, VERB_RM_POLICY, JOB, NONE);
}

static void agents_start_late(struct builder *builder, bool is_broken)
{
    builder->job->runs_misfire = is_broken;
    for (int machine = A; machine <= C; machine++) {
        add_event(builder, 50, ENTRY_AGENT_EXITED, machine, true);
        add_event(builder, 70, ENTRY_AGENT_STARTED, machine, true);
    }
}

/* The agents must catch up only if the service was down at the firing too. */
static void agents_start_after_blackout(struct builder *builder, bool is_broken)
{
    for (int machine = A; machine <= C; machine++) {
        add_event(builder, 50, ENTRY_AGENT_KILLED, machine, true);
        add_event(builder, 70, ENTRY_AGENT_STARTED, machine, true);
    }
    add_event(builder, 50, ENTRY_SERVICE, NONE, false);
    add_event(builder, is_broken ? 75 : 55, ENTRY_SERVICE, NONE, true);
}

static void clone_starts_after_skip(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->has_only_if = builder->job->has_skip_if = true;
    add_condition(builder, 50, A, is_broken ? CONDITION_DECLINES : CONDITION_SKIPS, true);
    add_event(builder, 70, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
}

static void clocks_stay_wrong(struct builder *builder, bool is_broken)
{
    for (int machine = A; machine <= (is_broken ? B : C); machine++) {
        add_entry(builder, 50, (struct journal_entry){.kind = ENTRY_CLOCK, .machine = machine, .ahead_ms = -DAY_MS});
    }
}

static void group_pause_fills_window(struct builder *builder, bool is_broken)
{
    builder->other->is_listed = true;
    make_rolling(builder->other);
    builder->other->group = builder->job->group = 1;
    builder->other->pause_ms = (is_broken ? 1 : 10) * MINUTE_MS;
    add_run(builder, OTHER, A, 60, 110, COMMAND_SUCCEEDED);
}

static void parent_is_rerun(struct builder *builder, bool is_broken)
{
    make_child(builder);
    builder->job->offset_ms = (DUE + 30) * MINUTE_MS;
    add_run(builder, OTHER, A, 60, 61, COMMAND_SUCCEEDED);
    struct action *rerun = add_action(builder, 70, VERB_TRIGGER, OTHER, NONE);
    rerun->trigger = 1;
    rerun->rerun_ms = minute(DUE);
    add_run(builder, OTHER, A, 71, 72, is_broken ? COMMAND_SUCCEEDED : COMMAND_FAILED)->firing =
        (struct firing_id){.trigger = 1};
}

static void host_joins_parent(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    builder->job->offset_ms = 300 * MINUTE_MS;
    memcpy(builder->journal.hosts[CLONE_OF_A], "d", 2);
    add_event(builder, is_broken ? 200 : 30, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
    for (int machine = A; machine <= C; machine++) {
        add_run(builder, OTHER, machine, 60 + machine, 61 + machine, COMMAND_SUCCEEDED);
    }
}

static void oldest_was_drained(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->window_ms = 0;
    builder->job->period_ms = 4 * HOUR_MS;
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, 61, 62, COMMAND_SUCCEEDED);
    add_run(builder, JOB, C, 62, 63, COMMAND_SUCCEEDED);
    add_action(builder, 290, VERB_DRAIN, NONE, A);
    add_run(builder, JOB, B, 300, 370, COMMAND_SUCCEEDED)->firing.planned_ms = minute(300);
    add_action(builder, is_broken ? 350 : 365, VERB_UNDRAIN, NONE, A);
    add_run(builder, JOB, C, 370, 371, COMMAND_SUCCEEDED)->firing.planned_ms = minute(300);
}

static void second_round(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->journal.end_ms = minute(2 * DAY);
    add_run(builder, JOB, A, 60, 90, COMMAND_SUCCEEDED);
    add_run(builder, JOB, B, 90, 130, COMMAND_SUCCEEDED);
    add_run(builder, JOB, is_broken ? A : C, DAY + 60, DAY + 90, COMMAND_SUCCEEDED)->firing.planned_ms =
        minute(DAY + DUE);
}

static void success_in_outage(struct builder *builder, bool is_broken)
{
    add_event(builder, 61, ENTRY_SERVICE, NONE, false);
    add_event(builder, 70, ENTRY_SERVICE, NONE, true);
    add_event(builder, is_broken ? 73 : 71, ENTRY_AGENT_KILLED, A, true);
    add_run(builder, JOB, A, 60, 62, COMMAND_SUCCEEDED)->recorded_success_ms = NEVER;
}

static void failure_is_tolerated(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->max_failures.amount = is_broken ? 1 : 0;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_run(builder, JOB, B, 61, 62, COMMAND_SUCCEEDED);
}

static void later_stage_never_starts(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->stops_on_error = false;
    add_action(builder, 50, VERB_DRAIN, NONE, C);
    add_staged_run(builder, A, 1, 61, is_broken ? COMMAND_SUCCEEDED : COMMAND_FAILED);
}

static void remaining_host_never_starts(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_action(builder, 50, VERB_PAUSE, JOB, C)->until_ms = minute(150);
    for (int machine = A; machine <= (is_broken ? B : C); machine++) {
        add_run(builder, JOB, machine, 60 + machine, 61 + machine, COMMAND_SUCCEEDED);
    }
    add_remaining(builder, 200);
}

static void remaining_meets_later_round(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->parallel.amount = PARALLEL_ALL;
    add_action(builder, 50, VERB_DRAIN, NONE, C);
    add_action(builder, 50, VERB_PAUSE, JOB, B)->until_ms = minute(210);
    if (is_broken) { /* otherwise the canary is among the remaining hosts */
        add_staged_run(builder, A, 1, 61, COMMAND_SUCCEEDED);
    }
    add_remaining(builder, 200);
    add_action(builder, 201, VERB_TRIGGER, JOB, NONE)->trigger = 2;
    add_run(builder, JOB, A, 201, 270, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 2};
}

static void remaining_omits_newcomer(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    memcpy(builder->journal.hosts[CLONE_OF_A], "d", 2);
    add_event(builder, is_broken ? 150 : 210, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
    for (int machine = A; machine <= C; machine++) {
        add_run(builder, JOB, machine, 60 + machine, 61 + machine, COMMAND_SUCCEEDED);
    }
    add_remaining(builder, 200);
}

static void wait_ends_inside_window(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = is_broken ? HOUR_MS : 0;
    add_action(builder, 60, VERB_PAUSE, JOB, NONE);
    add_vain_wait(builder, A, 76);
}

static void wait_outlasts_window(struct builder *builder, bool is_broken)
{
    add_action(builder, 60, VERB_PAUSE, JOB, NONE);
    add_vain_wait(builder, A, is_broken ? 125 : 120);
}

static void wait_outlasts_default_window(struct builder *builder, bool is_broken)
{
    add_action(builder, 60, VERB_PAUSE, JOB, NONE);
    add_vain_wait(builder, A, 120);
    builder->job->window_ms = 0;
    builder->job->period_ms = is_broken ? DAY_MS : 0;
    builder->job->offset_ms = is_broken ? builder->job->offset_ms : minute(DUE);
}

static void host_without_node_waits(struct builder *builder, bool is_broken)
{
    place_nodes(builder, 3);
    builder->journal.node_machines[0] = is_broken ? NONE : A;
    add_node_outage(builder, B, 50, 130);
    add_vain_wait(builder, A, 120);
}

static void outage_stops_upgrade(struct builder *builder, bool is_broken)
{
    builder->job->has_reboot_if = true;
    add_event(builder, 61, ENTRY_SERVICE, NONE, false);
    add_run(builder, JOB, A, 60, is_broken ? 62 : 75, COMMAND_STOPPED);
}

/* The wait to reboot ends at minute 76, but the lock outlasts it. */
static void other_job_reboots_after_the_wait(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 0;
    add_vain_wait(builder, A, 100);
    add_reboot(builder, OTHER, A, is_broken ? 70 : 80, is_broken ? 75 : 85);
}

static void turn_ends_at_boot(struct builder *builder, bool is_broken)
{
    builder->job->has_verify = true;
    add_condition(builder, 60, A, CONDITION_UNHEALTHY, true);
    add_condition(builder, is_broken ? 73 : 75, A, CONDITION_UNHEALTHY, false);
    add_reboot(builder, JOB, A, 60, 70)->recorded_success_ms = NEVER;
}

static void calm_without_a_run(struct builder *builder, bool is_broken)
{
    builder->journal.end_ms = minute(2 * DAY);
    add_event(builder, 200, ENTRY_CALM, NONE, true);
    add_run(builder, JOB, A, is_broken ? 60 : 300, is_broken ? 61 : 301, COMMAND_SUCCEEDED);
}

static void group_is_busy_in_calm(struct builder *builder, bool is_broken)
{
    builder->journal.end_ms = minute(2 * DAY);
    builder->other->is_listed = true;
    builder->other->group = builder->job->group = 1;
    add_event(builder, 200, ENTRY_CALM, NONE, true);
    add_run(builder, OTHER, A, DAY + DUE, DAY + (is_broken ? 70 : 119), COMMAND_SUCCEEDED);
}

static void attempt_is_left(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    builder->job->retry_delay_ms = (is_broken ? 50 : 58) * MINUTE_MS;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
}

static void failed_canary_is_drained(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->stops_on_error = false;
    add_action(builder, 5, VERB_DRAIN, NONE, C);
    add_run(builder, JOB, A, 10, 11, COMMAND_FAILED)->firing.planned_ms = minute(DUE - DAY);
    add_action(builder, 20, is_broken ? VERB_DRAIN : VERB_PAUSE, is_broken ? NONE : JOB, A);
}

/* ---- 5. Green means done ---- */

static void failure_is_shown_late(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_probes(builder, 0, is_broken ? 64 : 63, "ok", "");
    add_probes(builder, 64, END, "failing", "exit_code");
}

static void retry_never_begins(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    builder->job->retry_delay_ms = 10 * MINUTE_MS;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_probes(builder, 0, is_broken ? 74 : 73, "ok", "");
    add_probes(builder, 74, END, "failing", "exit_code");
}

static void retry_succeeds_late(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_run(builder, JOB, A, is_broken ? 70 : 62, 80, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

static void rerun_hides_failure(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    struct action *action = add_action(builder, 100, VERB_TRIGGER, JOB, NONE);
    action->trigger = 1;
    action->rerun_ms = minute(is_broken ? DUE - DAY : DUE);
    add_run(builder, JOB, A, 100, 101, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    add_probes(builder, 61, 101, "failing", "exit_code");
    add_probes(builder, 101, END, "ok", "");
}

static void two_triggers_share_a_run(struct builder *builder, bool is_broken)
{
    add_action(builder, 200, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_action(builder, is_broken ? 201 : 200, VERB_TRIGGER, JOB, NONE)->trigger = 2;
    add_run(builder, JOB, A, 200, 270, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    add_probes(builder, 270, END, "ok", "");
}

/* The trigger's first attempt fails before the planned firing is due. Nobody runs that firing. */
static void retry_of_trigger_makes_up_for_loss(struct builder *builder, bool is_broken)
{
    builder->job->attempts = 2;
    builder->job->window_ms = HOUR_MS;
    add_action(builder, 50, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, A, 50, 51, COMMAND_FAILED)->firing = (struct firing_id){.trigger = 1};
    add_run(builder, JOB, A, is_broken ? 59 : 61, 119, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    add_probes(builder, 119, END, "ok", "");
}

static void undrained_host_omits_trigger(struct builder *builder, bool is_broken)
{
    drain_outlasts_triggered_turn(builder, is_broken);
    add_probes(builder, 0, END, "ok", "");
}

static void all_hosts_decline(struct builder *builder, bool is_broken)
{
    builder->job->has_only_if = true;
    builder->job->window_ms = is_broken ? 0 : DAY_MS;
    builder->journal.end_ms = minute(2 * DAY);
    for (int machine = A; machine <= C; machine++) {
        add_condition(builder, 10, machine, CONDITION_DECLINES, true);
    }
    add_probes(builder, 0, END, "ok", "");
}

/* The run of minute 60 starts late, and so blocks the firing of minute 120. */
static void delayed_run_blocks_firing(struct builder *builder, bool is_broken)
{
    builder->job->period_ms = HOUR_MS;
    builder->job->window_ms = 0;
    builder->journal.end_ms = minute(181);
    add_run(builder, JOB, A, 0, 1, COMMAND_SUCCEEDED)->firing.planned_ms = minute(0);
    if (!is_broken) {
        add_reboot(builder, OTHER, B, DUE, 70);
    }
    add_run(builder, JOB, A, 70, 125, COMMAND_SUCCEEDED);
    add_probes(builder, 125, 179, "ok", "");
}

static void wait_delays_loss(struct builder *builder, bool is_broken)
{
    all_hosts_decline(builder, true);
    builder->job->wait_ms = (is_broken ? END - 70 : END) * MINUTE_MS;
}

static void parent_was_paused(struct builder *builder, bool is_broken)
{
    make_child(builder);
    builder->job->offset_ms = 300 * MINUTE_MS;
    add_action(builder, 50, VERB_PAUSE, OTHER, NONE)->until_ms = minute(is_broken ? 200 : 310);
    add_probes(builder, 0, END, "ok", "");
}

static void pause_ends_wait_of_parent(struct builder *builder, bool is_broken)
{
    make_child(builder);
    builder->other->window_ms = is_broken ? HOUR_MS : 0;
    builder->other->has_limit = builder->job->has_limit = true;
    builder->file.limit = 1;
    for (int machine = A; machine <= C; machine++) {
        add_run(builder, JOB, machine, 50, 130, COMMAND_SUCCEEDED)->firing.planned_ms = 0;
    }
    add_action(builder, 70, VERB_PAUSE, OTHER, NONE)->until_ms = minute(71);
    add_probes(builder, 0, END, "ok", "");
}

/* The parent's round is paused before the turn of host c. The child's window closes at minute 90. */
static void pause_of_parent_outlasts_child(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    builder->job->window_ms = 30 * MINUTE_MS;
    add_run(builder, OTHER, A, 60, 65, COMMAND_SUCCEEDED);
    add_run(builder, OTHER, B, 65, 75, COMMAND_SUCCEEDED);
    add_action(builder, 70, VERB_PAUSE, OTHER, NONE)->until_ms = minute(is_broken ? 80 : 100);
    add_run(builder, OTHER, C, is_broken ? 80 : 100, 110, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

/* The pause holds nothing back if the parent's last host has started before it. */
static void parent_runs_on_in_pause(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    builder->job->window_ms = 30 * MINUTE_MS;
    add_run(builder, OTHER, A, 60, 62, COMMAND_SUCCEEDED);
    add_run(builder, OTHER, B, 62, is_broken ? 65 : 75, COMMAND_SUCCEEDED);
    add_action(builder, 70, VERB_PAUSE, OTHER, NONE)->until_ms = minute(100);
    add_run(builder, OTHER, C, is_broken ? 65 : 100, 110, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

static void halt_is_not_shown(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_action(builder, is_broken ? 70 : 62, VERB_PAUSE, JOB, NONE);
    add_probes(builder, 0, END, "ok", "");
}

static void absence_is_not_shown(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->stops_on_error = is_broken;
    add_event(builder, 10, ENTRY_AGENT_EXITED, A, true);
    add_probes(builder, 0, 30, "ok", "");
}

static void overrun_is_not_shown(struct builder *builder, bool is_broken)
{
    builder->job->estimate_ms = 5 * MINUTE_MS;
    add_run(builder, JOB, A, 60, is_broken ? 74 : 73, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

static void file_is_rejected(struct builder *builder, bool is_broken)
{
    static const struct job_file typo = {.has_typo = true};
    add_entry(builder, 10, (struct journal_entry){.kind = ENTRY_AGENT_RELOADED, .machine = A, .file = &typo});
    add_probes(builder, 0, 30, "failing", is_broken ? "b has rejected its file" : "a has rejected its file");
}

static void machine_is_cloned(struct builder *builder, bool is_broken)
{
    add_event(builder, 10, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
    add_event(builder, is_broken ? 20 : 11, ENTRY_AGENT_KILLED, A, true);
    add_probes(builder, 0, 30, "ok", "");
}

static void clone_is_rebooting(struct builder *builder, bool is_broken)
{
    add_reboot(builder, JOB, is_broken ? B : A, 60, 90);
    add_event(builder, 10, ENTRY_AGENT_STARTED, CLONE_OF_A, true);
    add_probes(builder, 62, 65, "ok", "");
}

static void receiver_refuses(struct builder *builder, bool is_broken)
{
    add_event(builder, 10, ENTRY_RECEIVER, NONE, false);
    add_event(builder, is_broken ? 80 : 66, ENTRY_RECEIVER, NONE, true);
    add_probes(builder, 61, END, "failing", "exit_code");
}

static void problem_exits_with_0(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_probes(builder, 61, END, "failing", "exit_code")->exit_code = is_broken ? 0 : 1;
}

static void failure_has_another_cause(struct builder *builder, bool is_broken)
{
    /* An early success is needed, because the judge accepts any cause before the first one. */
    add_action(builder, 10, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, A, 10, 11, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    add_run(builder, JOB, A, 60, 61, is_broken ? COMMAND_FAILED : COMMAND_KILLED);
    add_probes(builder, 61, END, "failing", "holder_lost");
}

static void failure_outlasts_success(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED);
    add_action(builder, 100, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, A, 100, 101, COMMAND_FAILED)->firing = (struct firing_id){.trigger = 1};
    add_action(builder, 110, VERB_TRIGGER, JOB, NONE)->trigger = 2;
    add_run(builder, JOB, A, 110, 111, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 2};
    add_probes(builder, 101, is_broken ? 120 : 112, "failing", "exit_code");
}

static void lost_firing_is_taken_up(struct builder *builder, bool is_broken)
{
    add_action(builder, 10, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, A, 10, 11, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    for (int machine = A; machine <= C; machine++) {
        add_event(builder, 50, ENTRY_CUT_OFF, machine, true);
    }
    add_event(builder, is_broken ? 70 : 100, ENTRY_CUT_OFF, A, false);
    add_run(builder, JOB, A, 100, 101, COMMAND_SUCCEEDED);
    add_probes(builder, 62, 100, "failing", "nobody_asked");
}

static void canary_waits_for_group(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    builder->job->window_ms = 30 * MINUTE_MS;
    builder->job->group = 1;
    builder->other->is_listed = true;
    builder->other->group = is_broken ? 0 : 1;
    add_action(builder, 10, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    for (int machine = A; machine <= C; machine++) {
        add_staged_run(builder, machine, 1, 10 + 2 * machine, COMMAND_SUCCEEDED)->firing =
            (struct firing_id){.trigger = 1};
    }
    add_run(builder, OTHER, A, 60, 100, COMMAND_SUCCEEDED);
    add_probes(builder, 91, 95, "failing", "stage");
}

static void drained_host_is_down(struct builder *builder, bool is_broken)
{
    add_action(builder, 10, VERB_DRAIN, NONE, is_broken ? A : B);
    add_event(builder, 20, ENTRY_AGENT_KILLED, A, true);
    add_probes(builder, 21, 30, "down", "");
}

static void late_host_keeps_its_lock(struct builder *builder, bool is_broken)
{
    add_reboot(builder, JOB, A, 60, 180);
    add_probes(builder, 62, is_broken ? 80 : 77, "ok", "");
}

static void node_of_rebooting_host_is_missed(struct builder *builder, bool is_broken)
{
    place_nodes(builder, 3);
    add_reboot(builder, JOB, A, 60, 70);
    add_node_outage(builder, A, 62, is_broken ? 70 : 80);
    struct finding *finding = add_probes(builder, 71, 73, "degraded", "")->findings;
    finding->kind = builder_copy_text(builder, "cluster");
    finding->name = builder_copy_text(builder, "n1");
}

static void reboot_costs_a_firing(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = is_broken ? 0 : 5 * MINUTE_MS;
    add_reboot(builder, OTHER, A, 55, 70);
    add_message(builder, 66, "failing", false);
}

static void window_closes_after_recovery(struct builder *builder, bool is_broken)
{
    add_action(builder, 70, VERB_TRIGGER, JOB, NONE)->trigger = 1;
    add_run(builder, JOB, B, 70, 71, COMMAND_SUCCEEDED)->firing = (struct firing_id){.trigger = 1};
    add_reboot(builder, OTHER, A, 118, 130);
    add_message(builder, is_broken ? 128 : 121, "failing", true);
}

static void waiting_host_is_a_problem(struct builder *builder, bool is_broken)
{
    add_vain_wait(builder, A, 120);
    add_probes(builder, is_broken ? 100 : 121, 125, "failing", "unverified");
}

static void rebooting_host_is_down(struct builder *builder, bool is_broken)
{
    add_reboot(builder, JOB, A, 60, 90)->unlocked_ms = minute(76);
    add_probes(builder, is_broken ? 70 : 77, 80, "down", "");
}

static void advice_changes_nothing(struct builder *builder, bool is_broken)
{
    add_probes(builder, 90, is_broken ? END : 101, "failing", "exit_code");
    add_probes(builder, is_broken ? END : 101, END, "ok", "");
    add_advice(builder, 100, VERB_READ);
}

static void fault_follows_advice(struct builder *builder, bool is_broken)
{
    add_probes(builder, 90, END, "failing", "exit_code");
    add_advice(builder, 100, VERB_READ);
    add_action(builder, 101, VERB_STOP, is_broken ? OTHER : JOB, NONE);
}

static void advise(struct builder *builder, int from, int to, const char *next)
{
    add_probes(builder, from, to, "failing", "exit_code")->findings->next = builder_copy_text(builder, next);
}

static void add_look(struct builder *builder, int job, const char *line)
{
    struct action *look = add_advice(builder, 100, VERB_READ);
    look->job = job;
    look->line = builder_copy_text(builder, line);
}

static void advice_goes_in_circle(struct builder *builder, bool is_broken)
{
    advise(builder, 90, 101, "baton trigger job");
    add_advice(builder, 100, VERB_TRIGGER);
    advise(builder, 101, 110, "baton trigger other");
    advise(builder, 110, END, is_broken ? "baton trigger job" : "baton trigger job@a");
}

static void advised_run_fails(struct builder *builder, bool is_broken)
{
    advise(builder, 90, is_broken ? END : 110, "baton trigger job");
    add_probes(builder, is_broken ? END : 110, END, "ok", "");
    add_advice(builder, 100, VERB_TRIGGER)->trigger = 1;
    add_run(builder, JOB, A, 105, 110, is_broken ? COMMAND_FAILED : COMMAND_SUCCEEDED)->firing =
        (struct firing_id){.trigger = 1};
}

/* The advice may show the history only while a run is due, and not until a later firing clears the problem. */
static void advice_awaits_run(struct builder *builder, bool is_broken)
{
    advise(builder, 90, 120, "baton history job");
    add_probes(builder, 120, END, "ok", "");
    add_look(builder, JOB, "baton history job");
    add_run(builder, JOB, A, 110, 120, COMMAND_SUCCEEDED)->firing.planned_ms = minute(is_broken ? 110 : 95);
}

static void advice_shows_parent(struct builder *builder, bool is_broken)
{
    make_child(builder);
    struct status *status = add_probes(builder, 90, END, "failing", "dependency");
    struct finding *findings = arena_allocate(&builder->arena, 2, sizeof *findings);
    findings[0] = findings[1] = *status->findings;
    findings[0].next = builder_copy_text(builder, "baton status other");
    findings[1].name = builder_copy_text(builder, "other");
    findings[1].state = builder_copy_text(builder, is_broken ? "ok" : "failing");
    *status = (struct status){.exit_code = 1, .findings = findings, .finding_count = 2};
    add_look(builder, OTHER, "baton status other");
}

/* Host c never returns. The advice may keep showing the parent only if that parent needs c. */
static void advice_shows_parent_that_lacks_host(struct builder *builder, bool is_broken)
{
    make_child(builder);
    make_rolling(builder->other);
    add_event(builder, 50, ENTRY_AGENT_KILLED, C, true);
    add_action(builder, 70, VERB_DRAIN, NONE, is_broken ? C : B);
    advise(builder, 90, END, "baton history other");
    add_look(builder, OTHER, "baton history other");
}

static void advice_shows_unusable_hosts(struct builder *builder, bool is_broken)
{
    add_event(builder, 50, ENTRY_AGENT_KILLED, A, true);
    add_action(builder, 70, VERB_DRAIN, NONE, B);
    add_action(builder, 70, VERB_DRAIN, NONE, is_broken ? A : C);
    add_probes(builder, 90, END, "no_host", "no_host")->findings->next =
        builder_copy_text(builder, "baton hosts --prefix job");
    add_look(builder, JOB, "baton hosts --prefix job");
}

/* Only a wait that began after the step is a new failure. */
static void advised_run_gives_up_reboot(struct builder *builder, bool is_broken)
{
    add_vain_wait(builder, A, 80);
    advise(builder, 50, END, "baton trigger job");
    add_advice(builder, is_broken ? 100 : DUE - 1, VERB_TRIGGER);
}

static void advice_joins_commands(struct builder *builder, bool is_broken)
{
    advise(builder, 90, 100, is_broken ? "baton trigger other && baton trigger job" : "baton trigger other");
}

static void advice_revokes(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 100, COMMAND_SUCCEEDED);
    advise(builder, 90, 100, is_broken ? "baton revoke job 1 --reason stuck" : "baton show job");
}

static void advice_triggers_waiting_job(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = HOUR_MS;
    add_run(builder, JOB, A, 80, 81, COMMAND_SUCCEEDED);
    advise(builder, 70, 75, is_broken ? "baton trigger job" : "baton history job");
}

static void advice_triggers_waiting_retry(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = HOUR_MS;
    builder->job->attempts = 2;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_run(builder, JOB, A, 80, 81, COMMAND_SUCCEEDED);
    advise(builder, 70, 75, is_broken ? "baton trigger job" : "baton history job");
}

/* The retry never starts, but status can't know that while the firing is open, so it must not advise a trigger. */
static void advice_triggers_late_retry(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 0;
    builder->job->attempts = is_broken ? 2 : 1;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    advise(builder, 70, 75, "baton trigger job");
}

/* The first attempt no longer awaits a retry once the second has begun. The second does, after it has failed too. */
static void advice_triggers_during_retry(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 0;
    builder->job->attempts = 3;
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_run(builder, JOB, A, 62, is_broken ? 63 : 80, COMMAND_KILLED);
    advise(builder, 70, 75, "baton trigger job");
}

/* The first success of the trigger and the waiting firing is enough. */
static void add_shared_run(struct builder *builder, bool trigger_is_first, bool runs_twice)
{
    builder->job->window_ms = HOUR_MS;
    advise(builder, 65, 71, "baton trigger job --seen 0");
    struct action *action = add_advice(builder, 70, VERB_TRIGGER);
    action->line = builder_copy_text(builder, "baton trigger job --seen 0");
    action->trigger = 1;
    const struct firing_id firings[] = {{.planned_ms = minute(DUE)}, {.trigger = 1}};
    add_run(builder, JOB, A, 71, 72, COMMAND_SUCCEEDED)->firing = firings[trigger_is_first];
    if (runs_twice) {
        add_run(builder, JOB, B, 80, 81, COMMAND_SUCCEEDED)->firing = firings[!trigger_is_first];
    }
}

static void firing_follows_seen_trigger(struct builder *builder, bool is_broken)
{
    add_shared_run(builder, true, is_broken);
}

static void seen_trigger_follows_firing(struct builder *builder, bool is_broken)
{
    add_shared_run(builder, false, is_broken);
}

static void seen_rerun_follows_rerun(struct builder *builder, bool is_broken)
{
    static const char line[] = "baton trigger job --firing T --seen 0";
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    advise(builder, 65, is_broken ? 70 : 76, line);
    for (int i = 0; i < 2; i++) {
        struct action *action = add_advice(builder, 70 + 6 * i, VERB_TRIGGER);
        action->line = builder_copy_text(builder, line);
        action->trigger = (uint64_t)i + 1;
        action->rerun_ms = minute(DUE);
        add_run(builder, JOB, A, 71 + 6 * i, 72 + 6 * i, COMMAND_SUCCEEDED)->firing =
            (struct firing_id){.trigger = action->trigger};
    }
}

static void advice_ends_freeze(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_FREEZE, NONE, NONE);
    advise(builder, 70, 75, is_broken ? "baton resume '*'" : "baton freezes");
}

static void advice_forces_paused_job(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_PAUSE, JOB, NONE);
    advise(builder, 70, 75, is_broken ? "baton trigger job --force" : "baton resume job --halt");
}

static void advice_undrains_spare_host(struct builder *builder, bool is_broken)
{
    for (int machine = A; machine <= (is_broken ? B : C); machine++) {
        add_action(builder, 50, VERB_DRAIN, NONE, machine);
    }
    advise(builder, 70, 75, "baton undrain a");
}

static void advice_ends_timed_drain(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_DRAIN, NONE, A)->until_ms = is_broken ? minute(200) : NEVER;
    add_action(builder, 50, VERB_DRAIN, NONE, B);
    add_action(builder, 50, VERB_DRAIN, NONE, C);
    advise(builder, 70, 75, "baton undrain a");
}

static void problem_omits_pause(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_PAUSE, JOB, NONE);
    struct finding *finding = add_probes(builder, 70, 75, "failing", "overdue")->findings;
    finding->cause = builder_copy_text(builder, is_broken ? "It is paused." : "It is paused by ann: freeze.");
    finding->next = builder_copy_text(builder, "baton freezes job");
}

static void advice_shows_absent_pause(struct builder *builder, bool is_broken)
{
    add_action(builder, 80, VERB_PAUSE, is_broken ? OTHER : JOB, NONE);
    advise(builder, 90, END, "baton freezes");
    add_look(builder, NONE, "baton freezes");
}

static void advice_leaves_out_fallen_host(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED);
    add_event(builder, is_broken ? 62 : 90, ENTRY_AGENT_KILLED, A, true);
    advise(builder, 100, 105, "baton resume job --without a");
}

static void advice_overtakes_canary(struct builder *builder, bool is_broken)
{
    make_staged(builder);
    add_event(builder, 90, ENTRY_AGENT_KILLED, is_broken ? A : C, true);
    advise(builder, 100, 105, "baton trigger job@b");
}

static void problem_outlasts_calm(struct builder *builder, bool is_broken)
{
    add_event(builder, 200, ENTRY_CALM, NONE, true);
    add_probes(builder, 61, 300, "failing", "exit_code");
    add_probes(builder, 300, END, is_broken ? "failing" : "ok", "exit_code");
}

static void failure_blames_other_host(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, is_broken ? B : C, 60, 61, COMMAND_FAILED);
    add_probes(builder, 61, END, "failing", "exit_code")->findings->cause =
        builder_copy_text(builder, "It failed on c. Round: b failed.");
}

static void stop_follows_attempt(struct builder *builder, bool is_broken)
{
    builder->job->attempts = is_broken ? 1 : 2;
    add_run(builder, JOB, C, 60, 61, COMMAND_FAILED);
    add_action(builder, 62, VERB_STOP, JOB, NONE);
    add_probes(builder, 63, END, "failing", "stopped")->findings->cause =
        builder_copy_text(builder, "It was stopped on c.");
}

static void miss_blames_other_host(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, is_broken ? C : B, 60, 61, COMMAND_SUCCEEDED);
    add_probes(builder, 121, END, "failing", "nobody_asked")->findings->cause =
        builder_copy_text(builder, "The last firing on c was missed.");
}

/* The hosts are off from minute 55 to 200. A pause of all jobs lasts from minute 50 to `until`. */
static void add_night(struct builder *builder, int until)
{
    builder->journal.machine_count = C + 1; /* without the clone, which is always off */
    add_action(builder, 50, VERB_FREEZE, NONE, NONE)->until_ms = minute(until);
    for (int machine = A; machine <= C; machine++) {
        add_event(builder, 55, ENTRY_AGENT_EXITED, machine, false);
        add_event(builder, 200, ENTRY_AGENT_STARTED, machine, true);
    }
}

static void night_raises_alert(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 0;
    add_night(builder, 70);
    add_probes(builder, 210, END, is_broken ? "failing" : "ok", is_broken ? "nobody_asked" : "");
}

/* The cause `nobody_asked` is true only if the hosts are still off when the pause ends and the firing could start. */
static void night_ends_in_window(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 5 * HOUR_MS;
    add_night(builder, is_broken ? 210 : 190);
    add_probes(builder, 361, END, "failing", "nobody_asked");
}

static void night_is_caught_up(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = 5 * HOUR_MS;
    builder->job->runs_misfire = true;
    builder->job->skips_if_blocked = is_broken;
    add_night(builder, 190);
    add_run(builder, JOB, A, 200, 201, COMMAND_SUCCEEDED);
}

static void night_costs_open_window(struct builder *builder, bool is_broken)
{
    builder->job->window_ms = (is_broken ? 5 : 2) * HOUR_MS;
    add_night(builder, 210);
}

static void night_covers_outage(struct builder *builder, bool is_broken)
{
    add_night(builder, is_broken ? 210 : 150);
    add_event(builder, 56, ENTRY_SERVICE, NONE, false);
    add_event(builder, 190, ENTRY_SERVICE, NONE, true);
    add_probes(builder, 211, END, "failing", "service_down");
}

static void drain_hides_loss(struct builder *builder, bool is_broken)
{
    add_action(builder, 50, VERB_DRAIN, NONE, A);
    add_probes(builder, 121, END, is_broken ? "ok" : "failing", "drained");
}

static void success_is_overdue(struct builder *builder, bool is_broken)
{
    builder->job->expected_every_ms = (is_broken ? 2 : 12) * HOUR_MS;
    add_action(builder, 10, VERB_DRAIN, NONE, B);
    add_action(builder, 10, VERB_DRAIN, NONE, C);
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

static void skipping_host_is_overdue(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    builder->job->has_skip_if = true;
    builder->job->expected_every_ms = 11 * HOUR_MS + 30 * MINUTE_MS;
    add_action(builder, 10, VERB_DRAIN, NONE, C);
    add_condition(builder, 10, B, CONDITION_SKIPS, !is_broken);
    add_run(builder, JOB, A, 60, 61, COMMAND_SUCCEEDED);
    add_probes(builder, 0, END, "ok", "");
}

static void acknowledgement_ends(struct builder *builder, bool is_broken)
{
    add_run(builder, JOB, A, 60, 61, COMMAND_FAILED);
    add_action(builder, 62, VERB_ACK, JOB, NONE)->until_ms = minute(is_broken ? 100 : END);
    add_probes(builder, 62, END, "failing", "exit_code")->exit_code = 0;
}

static void advice_is_refused(struct builder *builder, bool is_broken)
{
    add_probes(builder, 90, END, "failing", "exit_code");
    add_advice(builder, 100, VERB_TRIGGER)->exit_code = is_broken ? 1 : 0;
}

static void resume_before_expiry(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_run(builder, JOB, A, 60, 100, COMMAND_KILLED);
    add_event(builder, 61, ENTRY_AGENT_KILLED, A, true);
    add_action(builder, 70, VERB_RESUME_HALT, JOB, NONE)->output =
        builder_copy_text(builder, is_broken ? "" : "the lock of a will halt the job");
}

/* ---- 6. Somebody is told ---- */

static void problem_is_told_late(struct builder *builder, bool is_broken)
{
    add_pings(builder, END);
    add_probes(builder, 61, END, "failing", "exit_code");
    add_message(builder, is_broken ? 75 : 70, "failing", false);
}

static void pings_go_on(struct builder *builder, bool is_broken)
{
    add_event(builder, 10, ENTRY_RECEIVER, NONE, false);
    add_pings(builder, is_broken ? END : 70);
    add_probes(builder, 61, END, "failing", "exit_code");
}

static void outage_is_not_told(struct builder *builder, bool is_broken)
{
    add_event(builder, 10, ENTRY_SERVICE, NONE, false);
    add_pings(builder, is_broken ? END : 12);
}

static void recovery_is_not_told(struct builder *builder, bool is_broken)
{
    add_message(builder, 61, "failing", false);
    add_probes(builder, 100, END, "ok", "");
    add_message(builder, is_broken ? 120 : 106, "ok", false);
}

static void failure_follows_blip(struct builder *builder, bool is_broken)
{
    add_message(builder, 61, "failing", is_broken);
    add_probes(builder, 62, END, "failing", "exit_code");
}

static void add_repaired_miss(struct builder *builder)
{
    add_probes(builder, 62, 100, "failing", "nobody_asked");
    add_message(builder, 62, "failing", false);
    add_probes(builder, 100, 200, "ok", "");
    add_message(builder, 105, "ok", false);
}

static void repaired_miss_is_repeated(struct builder *builder, bool is_broken)
{
    add_repaired_miss(builder);
    add_message(builder, 200, "failing", true)->firing = builder_copy_text(builder, is_broken ? "first" : "second");
}

static void job_breaks_again(struct builder *builder, bool is_broken)
{
    add_repaired_miss(builder);
    add_probes(builder, 200, END, is_broken ? "ok" : "failing", is_broken ? "" : "nobody_asked");
    add_message(builder, 200, "failing", false);
}

static void run_fails_between_probes(struct builder *builder, bool is_broken)
{
    add_repaired_miss(builder);
    add_run(builder, JOB, A, 198, 199, is_broken ? COMMAND_SUCCEEDED : COMMAND_FAILED);
    add_message(builder, 200, "ok", true);
}

static void successor_repeats(struct builder *builder, bool is_broken)
{
    add_repaired_miss(builder);
    add_event(builder, is_broken ? 30 : 105, ENTRY_NOTIFIER, NONE, false);
    add_event(builder, is_broken ? 31 : 106, ENTRY_NOTIFIER, NONE, true);
    add_message(builder, 107, "ok", true);
}

static void reminder_is_no_announcement(struct builder *builder, bool is_broken)
{
    add_repaired_miss(builder);
    add_message(builder, 200, "failing", false)->is_reminder = !is_broken;
}

static void add_message_about(struct builder *builder, int at, const char *type, const char *name, const char *state)
{
    struct change *change = add_message(builder, at, state, false);
    change->type = builder_copy_text(builder, type);
    change->name = builder_copy_text(builder, name);
}

static void host_outage_is_repeated(struct builder *builder, bool is_broken)
{
    add_message_about(builder, 62, "host", "a", "down");
    add_message_about(builder, 100, "host", "a", "up");
    add_event(builder, 198, ENTRY_POWER, is_broken ? B : A, false);
    add_message_about(builder, 200, "host", "a", "down");
}

static void failing_job_is_said_to_recover(struct builder *builder, bool is_broken)
{
    add_message(builder, 61, "failing", false);
    add_probes(builder, 61, is_broken ? 110 : 100, "failing", "exit_code");
    add_probes(builder, is_broken ? 110 : 100, 120, "ok", "");
    add_message(builder, 105, "ok", false);
}

static void drain_ends_problem_between_probes(struct builder *builder, bool is_broken)
{
    make_rolling(builder->job);
    add_message(builder, 61, "failing", false);
    add_probes(builder, 61, 105, "failing", "exit_code");
    add_action(builder, is_broken ? 100 : 104, VERB_DRAIN, NONE, B);
    add_message(builder, 105, "ok", false);
    add_run(builder, JOB, B, 90, 106, COMMAND_FAILED);
    add_probes(builder, 106, 120, "failing", "exit_code");
}

static void add_node_probes(struct builder *builder, int from, int to, const char *node, const char *code)
{
    struct finding *finding = add_probes(builder, from, to, "degraded", code)->findings;
    finding->kind = builder_copy_text(builder, "cluster");
    finding->name = builder_copy_text(builder, node);
}

static void worse_problem_is_called_recovery(struct builder *builder, bool is_broken)
{
    add_message_about(builder, 61, "cluster", "n1/certificate_expiring", "degraded");
    add_node_probes(builder, 61, 100, "n1", "certificate_expiring");
    add_node_probes(builder, 100, 120, is_broken ? "n1" : "n2", "certificate_expired");
    add_message_about(builder, 101, "cluster", "n1/certificate_expiring", "ok");
}

static void older_fault_shows_again(struct builder *builder, bool is_broken)
{
    add_message_about(builder, 50, "cluster", "n1/storage_full", "degraded");
    if (is_broken) {
        add_message_about(builder, 55, "cluster", "n1/storage_full", "ok");
    }
    add_message_about(builder, 61, "cluster", "n1/certificate_expiring", "degraded");
    add_node_probes(builder, 61, 100, "n1", "certificate_expiring");
    add_node_probes(builder, 100, 120, "n1", "storage_full");
    add_message_about(builder, 101, "cluster", "n1/certificate_expiring", "ok");
}

/* ---- the cases ---- */

struct test_case {
    const char *name;
    void (*build)(struct builder *builder, bool is_broken);
    const char *rule;
    const char *tag;
};

#define CASE(build, rule, tag) {#build, build, rule, tag}

static const struct test_case cases[] = {
    CASE(second_attempt, "1.too-many-attempts", "single"),
    CASE(clones_run_one_turn, "1.too-many-attempts", "clone"),
    CASE(attempt_after_success, "1.attempt-after-success", "single"),
    CASE(command_outlives_lock, "1.overlap", "command-stopped"),
    CASE(remaining_host_had_succeeded, "1.attempt-after-success", "remaining"),
    CASE(estimate_no_longer_fits, "1.start-outside-window", "late"),
    CASE(host_is_early, "1.start-outside-window", "early"),
    CASE(trigger_starts_late, "1.start-outside-window", "triggered"),
    CASE(host_was_off_during_pause, "1.skipped-round-starts", "rolling"),
    CASE(at_job_outlasts_pause, "1.skipped-round-starts", "rolling"),
    CASE(restart_follows_repair, "1.restart-revives-firing", "single"),
    CASE(two_turns, "2.too-many-turns", "parallel"),
    CASE(two_jobs_of_a_group, "2.too-many-turns", "group"),
    CASE(start_during_pause, "2.pause-cut-short", "parallel"),
    CASE(start_after_failure, "2.start-while-failed", "same-job"),
    CASE(start_after_clean_stop, "2.start-while-absent", "agent-stopped"),
    CASE(start_after_death, "2.start-while-absent", "agent-down"),
    CASE(absent_host_gets_its_turn, "2.start-while-absent", "agent-down"),
    CASE(drain_lowers_percentage, "2.too-many-turns", "parallel"),
    CASE(absence_adds_to_failure, "2.start-while-absent", "agent-stopped"),
    CASE(resume_precedes_expiry, "2.start-while-failed", "same-job"),
    CASE(check_passes_late, "2.success-before-verified", "single"),
    CASE(check_precedes_boot, "2.success-before-verified", "rebooted"),
    CASE(lock_ends_during_reboot, "2.too-many-turns", "rebooted"),
    CASE(two_jobs_reboot, "2.too-many-reboots", "rolling"),
    CASE(job_shares_reboot, "2.too-many-reboots", "rolling"),
    CASE(reboot_precedes_consent, "2.reboot-without-consent", "rolling"),
    CASE(reboot_cuts_run_short, "2.reboot-during-run", "rolling"),
    CASE(another_node_is_down, "2.reboot-costs-majority", "node-down"),
    CASE(two_nodes_reboot, "2.reboot-costs-majority", "other-reboot"),
    CASE(host_has_two_nodes, "2.reboot-costs-majority", "node-down"),
    CASE(paused_host_reboots, "2.reboot-during-pause", "rolling"),
    CASE(trigger_reboots_during_pause, "2.reboot-during-pause", "rolling"),
    CASE(rebooting_host_starts, "2.start-while-rebooting", "own-host"),
    CASE(slot_passes_on_beside_reboot, "2.start-while-rebooting", "other-member"),
    CASE(member_reboots_for_other_job, "2.start-while-rebooting", "other-member"),
    CASE(drained_parent_runs, "3.parent-still-running", "parent-drained"),
    CASE(parent_fails, "3.parent-not-succeeded", "parent-planned"),
    CASE(at_parent_is_rerun, "3.parent-not-succeeded", "parent-planned"),
    CASE(parent_omits_undrained_host, "3.parent-not-succeeded", "parent-rolling"),
    CASE(both_are_triggered, "3.parent-not-succeeded", "parent-triggered"),
    CASE(canary_is_passed_over, "3.lower-stage-unfinished", "waiting"),
    CASE(canary_still_runs, "3.lower-stage-unfinished", "running"),
    CASE(tolerated_canary_fails, "3.lower-stage-failed", "failed"),
    CASE(stage_changes_outside_round, "3.lower-stage-failed", "failed"),
    CASE(stage_changes_during_drain, "3.lower-stage-failed", "failed"),
    CASE(stage_changes_after_turn, "3.lower-stage-failed", "failed"),
    CASE(early_host_reports_stage, "3.stage-not-reported", "first"),
    CASE(leader_moves, "3.stage-not-reported", "after-change"),
    CASE(stage_is_not_checked_again, "3.stage-not-reported", "before-start"),
    CASE(pause_ends_in_window, "4.firing-not-started", "waited-for-pause"),
    CASE(blocked_firing_is_skipped, "4.firing-not-started", "waited-for-pause"),
    CASE(drain_outlasts_trigger, "4.firing-not-started", "triggered"),
    CASE(pause_outlasts_trigger, "4.firing-not-started", "triggered"),
    CASE(drain_outlasts_triggered_turn, "4.firing-not-started", "triggered"),
    CASE(pause_outlasts_triggered_turn, "4.firing-not-started", "triggered"),
    CASE(min_hold_fills_window, "4.firing-not-started", "waited-for-min-hold"),
    CASE(agents_start_late, "4.firing-not-started", "waited-for-agent"),
    CASE(agents_start_after_blackout, "4.firing-not-started", "waited-for-service"),
    CASE(clone_starts_after_skip, "4.firing-not-started", "clone"),
    CASE(clocks_stay_wrong, "4.firing-not-started", "single"),
    CASE(group_pause_fills_window, "4.firing-not-started", "single"),
    CASE(parent_is_rerun, "4.firing-not-started", "child"),
    CASE(host_joins_parent, "4.firing-not-started", "child"),
    CASE(oldest_was_drained, "4.oldest-not-first", "lost-its-turn"),
    CASE(second_round, "4.oldest-not-first", "rolling"),
    CASE(success_in_outage, "4.success-not-recorded", "outage"),
    CASE(failure_is_tolerated, "4.firing-not-started", "rolling"),
    CASE(later_stage_never_starts, "4.firing-not-started", "waited-for-stage"),
    CASE(remaining_host_never_starts, "4.firing-not-started", "remaining"),
    CASE(remaining_meets_later_round, "4.firing-not-started", "remaining"),
    CASE(remaining_omits_newcomer, "4.firing-not-started", "remaining"),
    CASE(wait_ends_inside_window, "4.wrong-wait-for-reboot", "given-up-early"),
    CASE(wait_outlasts_window, "4.wrong-wait-for-reboot", "past-limit"),
    CASE(wait_outlasts_default_window, "4.wrong-wait-for-reboot", "past-limit"),
    CASE(host_without_node_waits, "4.wrong-wait-for-reboot", "no-reason"),
    CASE(outage_stops_upgrade, "4.upgrade-stopped", "outage"),
    CASE(turn_ends_at_boot, "4.healthy-host-failed", "rebooted"),
    CASE(other_job_reboots_after_the_wait, "4.healthy-host-failed", "lock-released"),
    CASE(calm_without_a_run, "4.job-never-runs-again", "single"),
    CASE(group_is_busy_in_calm, "4.job-never-runs-again", "single"),
    CASE(attempt_is_left, "4.attempt-not-used", "single"),
    CASE(failed_canary_is_drained, "4.firing-not-started", "rolling"),
    CASE(failure_is_shown_late, "5.problem-not-shown", "failed"),
    CASE(retry_never_begins, "5.problem-not-shown", "late-retry"),
    CASE(retry_succeeds_late, "5.problem-not-shown", "late-retry"),
    CASE(rerun_hides_failure, "5.problem-not-shown", "older-rerun-succeeded"),
    CASE(two_triggers_share_a_run, "5.problem-not-shown", "triggered"),
    CASE(retry_of_trigger_makes_up_for_loss, "5.problem-not-shown", "lost"),
    CASE(undrained_host_omits_trigger, "5.problem-not-shown", "given-up"),
    CASE(all_hosts_decline, "5.problem-not-shown", "given-up"),
    CASE(delayed_run_blocks_firing, "5.problem-not-shown", "given-up"),
    CASE(wait_delays_loss, "5.problem-not-shown", "wait"),
    CASE(parent_was_paused, "5.problem-not-shown", "parent-paused"),
    CASE(pause_ends_wait_of_parent, "5.problem-not-shown", "parent-paused"),
    CASE(pause_of_parent_outlasts_child, "5.problem-not-shown", "lost"),
    CASE(parent_runs_on_in_pause, "5.problem-not-shown", "lost"),
    CASE(halt_is_not_shown, "5.problem-not-shown", "halted"),
    CASE(absence_is_not_shown, "5.problem-not-shown", "absent"),
    CASE(overrun_is_not_shown, "5.problem-not-shown", "overrun"),
    CASE(file_is_rejected, "5.problem-not-shown", "rejected-file"),
    CASE(machine_is_cloned, "5.problem-not-shown", "clone"),
    CASE(clone_is_rebooting, "5.problem-not-shown", "clone"),
    CASE(receiver_refuses, "5.problem-not-shown", "undelivered"),
    CASE(problem_exits_with_0, "5.wrong-exit-code", "failed"),
    CASE(failure_has_another_cause, "5.cause-not-named", "cause-holder_lost"),
    CASE(failure_has_another_cause, "5.false-cause", "cause-holder_lost"),
    CASE(failure_outlasts_success, "5.false-cause", "repeats-success"),
    CASE(lost_firing_is_taken_up, "5.false-cause", "cause-nobody_asked"),
    CASE(canary_waits_for_group, "5.false-cause", "cause-stage"),
    CASE(drained_host_is_down, "5.drained-host-is-problem", "host"),
    CASE(late_host_keeps_its_lock, "5.problem-not-shown", "unreturned"),
    CASE(node_of_rebooting_host_is_missed, "5.reboot-raises-alert", "cluster"),
    CASE(reboot_costs_a_firing, "5.reboot-raises-alert", "message"),
    CASE(window_closes_after_recovery, "5.reboot-raises-alert", "message"),
    CASE(waiting_host_is_a_problem, "5.reboot-raises-alert", "status"),
    CASE(rebooting_host_is_down, "5.false-cause", "rebooting"),
    CASE(advice_changes_nothing, "5.advice-leads-nowhere", "cause-exit_code"),
    CASE(fault_follows_advice, "5.advice-leads-nowhere", "unchanged"),
    CASE(advice_goes_in_circle, "5.advice-leads-nowhere", "circle"),
    CASE(advised_run_fails, "5.advice-leads-nowhere", "next-is-trigger"),
    CASE(advice_awaits_run, "5.advice-leads-nowhere", "unchanged"),
    CASE(advice_shows_parent, "5.advice-leads-nowhere", "next-is-status"),
    CASE(advice_shows_parent_that_lacks_host, "5.advice-leads-nowhere", "child"),
    CASE(advice_shows_unusable_hosts, "5.advice-leads-nowhere", "shown-no_host"),
    CASE(advised_run_gives_up_reboot, "5.advice-leads-nowhere", "next-is-trigger"),
    CASE(advice_joins_commands, "5.advice-has-several-steps", "next-is-trigger"),
    CASE(advice_revokes, "5.advice-kills-run", "next-is-revoke"),
    CASE(advice_triggers_waiting_job, "5.advice-runs-job-twice", "next-is-trigger"),
    CASE(advice_triggers_waiting_retry, "5.advice-runs-job-twice", "next-is-trigger"),
    CASE(advice_triggers_late_retry, "5.advice-repeats-retry", "next-is-trigger"),
    CASE(advice_triggers_during_retry, "5.advice-repeats-retry", "next-is-trigger"),
    CASE(firing_follows_seen_trigger, "5.advice-runs-job-twice", "shared-run"),
    CASE(seen_trigger_follows_firing, "5.advice-runs-job-twice", "shared-run"),
    CASE(seen_rerun_follows_rerun, "5.advice-runs-job-twice", "shared-run"),
    CASE(advice_ends_freeze, "5.advice-defeats-pause", "next-is-resume"),
    CASE(advice_forces_paused_job, "5.advice-defeats-pause", "next-is-trigger"),
    CASE(advice_undrains_spare_host, "5.advice-defeats-drain", "next-is-undrain"),
    CASE(advice_ends_timed_drain, "5.advice-defeats-drain", "next-is-undrain"),
    CASE(problem_omits_pause, "5.pause-not-shown", "cause-overdue"),
    CASE(advice_shows_absent_pause, "5.advice-leads-nowhere", "next-is-freezes"),
    CASE(advice_leaves_out_fallen_host, "5.advice-passes-missing-host", "next-is-resume"),
    CASE(advice_overtakes_canary, "5.advice-passes-missing-host", "next-is-trigger"),
    CASE(problem_outlasts_calm, "5.red-after-calm", "job"),
    CASE(failure_blames_other_host, "5.false-host", "cause-exit_code"),
    CASE(stop_follows_attempt, "5.false-host", "cause-stopped"),
    CASE(miss_blames_other_host, "5.false-host", "cause-nobody_asked"),
    CASE(night_raises_alert, "5.false-cause", "maintenance-night"),
    CASE(night_ends_in_window, "5.false-cause", "maintenance-night"),
    CASE(night_is_caught_up, "1.paused-firing-starts", "single"),
    CASE(night_costs_open_window, "4.firing-not-started", "waited-for-pause"),
    CASE(night_covers_outage, "5.false-cause", "maintenance-night"),
    CASE(drain_hides_loss, "5.problem-not-shown", "lost"),
    CASE(success_is_overdue, "5.problem-not-shown", "overdue"),
    CASE(skipping_host_is_overdue, "5.problem-not-shown", "overdue"),
    CASE(acknowledgement_ends, "5.wrong-exit-code", "failed"),
    CASE(advice_is_refused, "5.advice-fails", "next-is-trigger"),
    CASE(resume_before_expiry, "5.coming-halt-not-named", "rolling"),
    CASE(problem_is_told_late, "6.problem-not-told", "receiver-accepts"),
    CASE(pings_go_on, "6.problem-not-told", "receiver-refuses"),
    CASE(outage_is_not_told, "6.problem-not-told", "service"),
    CASE(recovery_is_not_told, "6.last-message-wrong", "problem-is-over"),
    CASE(failure_follows_blip, "6.last-message-wrong", "told-meanwhile"),
    CASE(repaired_miss_is_repeated, "6.problem-repeated", "job"),
    CASE(job_breaks_again, "6.problem-repeated", "job"),
    CASE(run_fails_between_probes, "6.problem-repeated", "job"),
    CASE(successor_repeats, "6.problem-repeated", "job"),
    CASE(reminder_is_no_announcement, "6.problem-repeated", "job"),
    CASE(host_outage_is_repeated, "6.problem-repeated", "host"),
    CASE(failing_job_is_said_to_recover, "6.false-recovery", "job"),
    CASE(drain_ends_problem_between_probes, "6.false-recovery", "job"),
    CASE(worse_problem_is_called_recovery, "6.false-recovery", "cluster"),
    CASE(older_fault_shows_again, "6.false-recovery", "cluster"),
};

enum { CASE_COUNT = _Countof(cases) };

struct tally {
    const struct test_case *test;
    int count;
};

static void tally_add(void *context, const struct breach *breach)
{
    struct tally *tally = context;
    if (strcmp(breach->rule, tally->test->rule) == 0 && text_has_name(breach->circumstances, tally->test->tag)) {
        tally->count++;
    }
}

static int case_count_breaches(const struct test_case *test, bool is_broken)
{
    struct builder builder;
    struct tally tally = {test, 0};
    builder_init(&builder);
    test->build(&builder, is_broken);
    judge_journal(&builder.journal, tally_add, &tally);
    builder_free(&builder);
    return tally.count;
}

static void case_run(void **state)
{
    const struct test_case *test = *state;
    assert_int_equal(case_count_breaches(test, true), 1);
    assert_int_equal(case_count_breaches(test, false), 0);
}

static bool is_harm(const char *rule, const char *circumstances)
{
    struct breach breach = {.rule = rule};
    (void)snprintf(breach.circumstances, sizeof breach.circumstances, "%s", circumstances);
    return breach_is_harm(&breach);
}

static void breaches_are_sorted(void **state)
{
    (void)state;
    assert_true(is_harm("5.problem-not-shown", "lost"));
    assert_true(is_harm("5.rule-of-tomorrow", ""));
    assert_false(is_harm("5.false-cause", "single"));
    assert_true(is_harm("5.false-cause", "single repeats-success"));
    assert_false(is_harm("6.last-message-wrong", "shown-ok problem-is-over"));
    assert_true(is_harm("6.last-message-wrong", "shown-failed"));
    assert_true(is_harm("6.false-recovery", "cluster"));
}

int main(void)
{
    struct test_case copies[CASE_COUNT]; /* cmocka's state is not const */
    struct CMUnitTest tests[CASE_COUNT + 1] = {[CASE_COUNT] = cmocka_unit_test(breaches_are_sorted)};
    for (size_t i = 0; i < CASE_COUNT; i++) {
        copies[i] = cases[i];
        tests[i] = (struct CMUnitTest){.name = cases[i].name, .test_func = case_run, .initial_state = &copies[i]};
    }
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
