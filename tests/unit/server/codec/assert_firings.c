/* Equality of timetables and firings, field by field. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sample.h"

#define SAME(field)       assert_int_equal(a->field, b->field)
#define SAME_SLICE(field) assert_slice_equal(a->field, b->field)

static void assert_definition_equal(const struct timetable_definition *a, const struct timetable_definition *b)
{
    SAME_SLICE(cron);
    SAME(every_ms);
    SAME_SLICE(timezone);
    SAME(window_ms);
    SAME(retry_delay_ms);
    SAME(max_attempts);
    SAME(is_enforced);
}

static void assert_constraints_equal(const struct constraints *a, const struct constraints *b)
{
    SAME_SLICE(job);
    SAME_SLICE(group);
    SAME_SLICE(after);
    SAME(pause_ms);
    SAME(parallel);
    SAME(halts);
    SAME(parallel_is_percent);
    SAME(max_failures);
    SAME(max_failures_is_percent);
    SAME(reboots);
    SAME(staging);
    SAME(stage);
}

void assert_report_equal(const struct run_report *a, const struct run_report *b)
{
    SAME_SLICE(message);
    SAME(has_exit_code);
    SAME(exit_code);
    SAME(failure);
}

static void assert_firing_equal(const struct firing_image *a, const struct firing_image *b)
{
    SAME(planned_s);
    SAME(first_s);
    SAME(count);
    SAME(window_end_ms);
    SAME(local_s);
    SAME(trigger);
    SAME(trigger_key);
    SAME(rerun_of_s);
    SAME(is_forced);
    SAME(is_solo);
    SAME(is_given_up);
    SAME(skip_s);
    SAME(is_excused);
    SAME(continues_s);
    SAME(joined_round);
    SAME(state);
    SAME(reason);
    SAME(attempts);
    SAME(is_ahead);
    SAME(is_unplanned);
    SAME(is_claimed);
    SAME(is_unreported);
    SAME(lacks_result);
    SAME(is_in_doubt);
    SAME(is_paused_later);
    SAME(ttl_refusal);
    SAME(has_host_pause);
    SAME(was_missed);
    SAME(has_exit_code);
    SAME(exit_code);
    SAME(token);
    SAME_SLICE(holder);
    SAME(started_wall_ms);
    SAME(ended_wall_ms);
}

/* ---- commands ---- */

static void assert_declaration_equal(const struct declaration *a, const struct declaration *b)
{
    SAME(keeps_existing);
    SAME(is_admin);
    assert_definition_equal(&a->definition, &b->definition);
}

static void assert_facts_equal(const struct firing_facts *a, const struct firing_facts *b)
{
    SAME(declared_hash);
    SAME(declared_next_s);
    SAME(hash);
    SAME(instant_s);
    SAME(is_planned);
    SAME(previous_s);
    SAME(next_s);
    SAME(local_s);
    SAME(stray_s);
    SAME(own.previous_s);
    SAME(own.instant_s);
    SAME(own.next_s);
    SAME(gap.hash);
    SAME(gap.earlier_s);
    SAME(gap.start_s);
    SAME(gap.end_s);
}

void assert_acquire_firing_equal(const struct acquire_command *a, const struct acquire_command *b)
{
    SAME(wants_firing);
    SAME(is_provisional);
    SAME(is_standby);
    SAME(knows_reruns);
    SAME(may_overlap);
    SAME(has_stage);
    SAME(stage);
    SAME(wait_age);
    SAME(has_stage_failed);
    SAME(start_within_ms);
    SAME(lets_expire);
    SAME(skips_overlap);
    SAME(decline);
    SAME_SLICE(decline_message);
    SAME(has_constraints);
    assert_constraints_equal(&a->constraints, &b->constraints);
    assert_memory_equal(&a->parents, &b->parents, sizeof a->parents);
    assert_facts_equal(&a->facts, &b->facts);
    assert_int_equal(a->declaration != nullptr, b->declaration != nullptr);
    if (a->declaration != nullptr && b->declaration != nullptr) {
        assert_declaration_equal(a->declaration, b->declaration);
    }
}

static void assert_put_timetable_equal(const struct put_timetable_command *a, const struct put_timetable_command *b)
{
    SAME_SLICE(schedule_id);
    SAME_SLICE(holder);
    SAME(needs_policy);
    SAME_SLICE(quota_prefixes);
    SAME(max_schedules);
    SAME(has_constraints);
    assert_constraints_equal(&a->constraints, &b->constraints);
    assert_declaration_equal(&a->declaration, &b->declaration);
    assert_facts_equal(&a->facts, &b->facts);
}

static void assert_tick_equal(const struct tick_command *a, const struct tick_command *b)
{
    SAME_SLICE(schedule_id);
    SAME(hash);
    SAME(expected_next_s);
    SAME(next_s);
    SAME(gap_count);
    SAME(gap_first_s);
    SAME(gap_last_s);
    SAME(outage_from_ms);
    SAME(outage_to_ms);
    SAME(n_instants);
    for (size_t i = 0; i < a->n_instants; i++) {
        SAME(instants_s[i]);
    }
    assert_int_equal(a->locals_s != nullptr, b->locals_s != nullptr);
    for (size_t i = 0; a->locals_s != nullptr && b->locals_s != nullptr && i < a->n_instants; i++) {
        SAME(locals_s[i]);
    }
}

void assert_timetable_command_equal(const struct command *a, const struct command *b)
{
    switch (a->kind) {
    case COMMAND_PUT_TIMETABLE:
        assert_put_timetable_equal(&a->put_timetable, &b->put_timetable);
        break;
    case COMMAND_DELETE_TIMETABLE:
        SAME_SLICE(delete_timetable.schedule_id);
        SAME_SLICE(delete_timetable.holder);
        SAME(delete_timetable.is_admin);
        break;
    case COMMAND_TICK:
        assert_tick_equal(&a->tick, &b->tick);
        break;
    case COMMAND_TRIGGER:
        SAME_SLICE(trigger.schedule_id);
        SAME_SLICE(trigger.idempotency_key);
        SAME_SLICE(trigger.actor);
        SAME_SLICE(trigger.reason);
        SAME(trigger.rerun_of_s);
        SAME(trigger.is_forced);
        SAME(trigger.is_for_remaining);
        SAME(trigger.has_seen);
        SAME(trigger.seen_token);
        break;
    case COMMAND_PUT_ACK:
        SAME_SLICE(put_ack.schedule_id);
        SAME_SLICE(put_ack.causes);
        SAME(put_ack.ttl_ms);
        break;
    case COMMAND_DELETE_ACK:
        SAME_SLICE(delete_ack.schedule_id);
        break;
    case COMMAND_RESUME:
        SAME_SLICE(resume.schedule_id);
        SAME_SLICE(resume.host);
        break;
    case COMMAND_CLEAR_OCCURRENCES:
        SAME_SLICE(clear_occurrences.schedule_id);
        break;
    case COMMAND_PURGE_SCHEDULE:
        SAME_SLICE(purge_schedule.schedule_id);
        break;
    default:
        fail();
    }
}

/* ---- outcomes ---- */

static void assert_notes_equal(const struct acquire_notes *a, const struct acquire_notes *b)
{
    SAME(has_attempts_left);
    SAME(attempts_left);
    SAME(is_same_occurrence);
    SAME(is_retry_delay);
    SAME(is_below_floor);
    SAME(is_ahead);
    SAME(is_unplanned);
    SAME(is_surplus_standby);
    SAME(next_s);
    SAME(declaration);
    SAME(planned_s);
    SAME(is_rerun);
    SAME(refused_wall_ms);
    SAME(start_left_ms);
    SAME(n_conflicts);
    for (size_t i = 0; i < a->n_conflicts; i++) {
        SAME_SLICE(conflicts[i]);
    }
}

static void assert_firing_view_equal(const struct firing_view *a, const struct firing_view *b)
{
    SAME_SLICE(schedule_id);
    SAME_SLICE(message);
    assert_firing_equal(&a->record, &b->record);
}

static void assert_timetable_view_equal(const struct timetable_view *a, const struct timetable_view *b)
{
    SAME_SLICE(plan.schedule_id);
    SAME(plan.hash);
    SAME(plan.next_s);
    SAME(plan.due_s);
    SAME(has_changed);
    SAME(changed_ms);
    SAME_SLICE(unplanned_occurrence);
    SAME_SLICE(unplanned_holder);
    SAME(n_declarers);
    SAME(n_triggers);
    SAME(has_last_firing);
    SAME(has_last_problem);
    assert_constraints_equal(&a->constraints, &b->constraints);
    assert_definition_equal(&a->plan.definition, &b->plan.definition);
    for (size_t i = 0; i < a->n_declarers; i++) {
        SAME_SLICE(declarers[i].name);
        SAME(declarers[i].is_conflict);
    }
    for (size_t i = 0; i < a->n_triggers; i++) {
        assert_firing_view_equal(&a->triggers[i], &b->triggers[i]);
    }
    if (a->has_last_firing) {
        assert_firing_view_equal(&a->last_firing, &b->last_firing);
    }
    if (a->has_last_problem) {
        assert_firing_view_equal(&a->last_problem, &b->last_problem);
    }
}

void assert_outcome_firings_equal(const struct outcome *a, const struct outcome *b)
{
    SAME(is_timetable_gone);
    SAME(n_affected);
    SAME(cover);
    assert_notes_equal(&a->notes, &b->notes);
    assert_int_equal(a->timetable != nullptr, b->timetable != nullptr);
    if (a->timetable != nullptr && b->timetable != nullptr) {
        assert_timetable_view_equal(a->timetable, b->timetable);
    }
    assert_int_equal(a->firing != nullptr, b->firing != nullptr);
    if (a->firing != nullptr && b->firing != nullptr) {
        assert_firing_view_equal(a->firing, b->firing);
    }
}

/* ---- snapshots ---- */

static void assert_side_equal(const struct side_image *a, const struct side_image *b)
{
    assert_definition_equal(&a->definition, &b->definition);
    SAME_SLICE(holder);
    SAME(first_s);
    SAME(asked_s);
    SAME(next_s);
    SAME(asked_wall_ms);
    SAME(alternates_with);
    SAME(differs_from);
    SAME(presence);
}

static void assert_timetable_image_equal(const struct timetable_image *a, const struct timetable_image *b)
{
    SAME(next_s);
    SAME(has_changed);
    SAME(changed_ms);
    SAME(changed_wall_ms);
    SAME(last_closed_s);
    SAME(idle_since_s);
    SAME_SLICE(ttl_refused_holder);
    SAME_SLICE(unplanned_occurrence);
    SAME_SLICE(unplanned_holder);
    SAME(n_declarers);
    assert_definition_equal(&a->definition, &b->definition);
    for (size_t i = 0; i < a->n_declarers; i++) {
        SAME_SLICE(declarers[i].name);
        SAME(declarers[i].hash);
        SAME(declarers[i].seen_wall_ms);
    }
    SAME(n_sides);
    for (size_t i = 0; i < a->n_sides; i++) {
        assert_side_equal(&a->sides[i], &b->sides[i]);
    }
}

void assert_ledger_equal(const struct schedule_image *a, const struct schedule_image *b)
{
    SAME(has_timetable);
    SAME(n_firings);
    assert_timetable_image_equal(&a->timetable, &b->timetable);
    for (size_t i = 0; i < a->n_firings; i++) {
        assert_firing_equal(&a->firings[i], &b->firings[i]);
    }
}
