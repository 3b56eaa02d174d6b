/* Loading the state that feature versions 6 to 8 add: invalid values are refused, and valid ones affect the digest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"
#include "specimen.h"

static struct firing_image record; /* the specimen's only ledger record */

/* Opens a participant whose first run has expired, whose second run is live, and whose trigger is open. All of this is
 * valid at feature version 5. */
static void open_member(struct specimen *specimen)
{
    struct fixture *f = &specimen->f;
    firings_open(f);
    struct command put = firings_put_command(f, "h1", (struct declaration){.definition = every(MINUTELY)});
    put.put_timetable.schedule_id = TEXT("job@h1");
    put.put_timetable.has_constraints = true;
    put.put_timetable.constraints = (struct constraints){.job = TEXT("job"), .parallel = 1};
    expect_code(fixture_apply(f, &put), OUTCOME_DONE);
    (void)fixture_grant(f, (struct ask){.id = "job@h1", .ttl_ms = MINUTE_MS});
    firings_at(f, 40);
    (void)fixture_grant(f, (struct ask){.id = "job@h1", .ttl_ms = MINUTE_MS});
    expect_code(firings_trigger(f, "key"), OUTCOME_DONE);
    specimen_take(specimen);
    assert_int_equal(specimen->image.n_firings, 1);
    record = specimen->image.firings[0];
    specimen->image.firings = &record;
}

#define OWN    (image->rolling.constraints)
#define REPORT (image->rolling.report)

#define SOUND(X)                                                                                                       \
    X(percent, OWN.parallel_is_percent = true)                                                                         \
    X(tolerance, (OWN.halts = true, OWN.max_failures = 1))                                                             \
    X(reboots, OWN.reboots = true)                                                                                     \
    X(fixed_stage, OWN.staging = STAGING_FIXED)                                                                        \
    X(report, REPORT.epoch = 1)                                                                                        \
    X(waiver, image->rolling.waived_token = 1)                                                                         \
    X(verifying, grants[0].phase = PHASE_VERIFYING)                                                                    \
    X(rebooting, (grants[0].phase = PHASE_REBOOTING, grants[0].has_reboot = true))                                     \
    X(unverified, runs[0].report.failure = FIRING_REASON_UNVERIFIED)                                                   \
    X(solo, record.is_solo = true)                                                                                     \
    X(given_up, record.is_given_up = true)                                                                             \
    X(remaining, record.continues_s = T0_S)                                                                            \
    X(waits_for_stage, record.reason = FIRING_REASON_STAGE)
SOUND(CHANGE_DEFINE)

#define SINCE_VERSION_7(X)                                                                                             \
    X(joined, image->rolling.joined_wall_ms = 1)                                                                       \
    X(skipped_round, image->rolling.skipped_round_s = T0_S)                                                            \
    X(rebooted, (image->rolling.last_reboot = (struct wall_span){1, 2}))                                               \
    X(returned, image->rolling.rebooted_wall_ms = 1)                                                                   \
    X(vanished, image->rolling.has_vanished = true)                                                                    \
    X(reboot_request, (rebooting(specimen), grants[0].reboot.sequence = 1))                                            \
    X(waiting, (grants[0].phase = PHASE_WAITING_TO_REBOOT, grants[0].reboot.obstacle.kind = REBOOT_AWAITS_PAUSE))      \
    X(rebooted_turn, (record.has_rebooted = true, record.token = 1, record.holder = TEXT("h1")))                       \
    X(skipped_by_old_member, (image->rolling.joined_wall_ms = 0, image->rolling.skipped_round_s = T0_S))               \
    X(short_reboot, (reboot_request(specimen), grants[0].margin_ms = MINUTE_MS, grants[0].ttl_ms = 1000,               \
                     grants[0].deadline_ms = specimen->numbers.now_ms + 1000))                                         \
    X(excused, (record.is_excused = true, record.state = FIRING_MISSED))                                               \
    X(to_be_skipped, record.skip_s = T0_S)
SINCE_VERSION_7(CHANGE_DEFINE)

#define SINCE_VERSION_8(X)                                                                                             \
    X(lets_expire, runs[1].lets_expire = true)                                                                         \
    X(takes_triggers, runs[0].takes_triggers = true)                                                                   \
    X(unreported, (record.is_unreported = true, record.state = FIRING_SUCCEEDED, record.reason = FIRING_REASON_NONE))
SINCE_VERSION_8(CHANGE_DEFINE)

static void outlive(struct specimen *specimen)
{
    struct run_image *run = &specimen->runs[0];
    run->is_scripted = true;
    run->late_outcome = RUN_FAILED;
    run->outlived_ms = 1;
}

#define SINCE_VERSION_11(X)                                                                                            \
    X(outlived_run, outlive(specimen))                                                                                 \
    X(outlived_turn, (record.outlived_ms = 1, record.token = 1, record.holder = TEXT("h1")))                           \
    X(paused_later, record.is_paused_later = true)                                                                     \
    X(in_doubt, record.is_in_doubt = true)                                                                             \
    X(no_result, (record.lacks_result = true, record.state = FIRING_SUCCEEDED, record.reason = FIRING_REASON_NONE))    \
    X(changed_at_firing, image->timetable.changed_firing_s = T0_S)                                                     \
    X(had_agent, image->timetable.has_had_agent = true)
SINCE_VERSION_11(CHANGE_DEFINE)

#define UNSOUND(X)                                                                                                     \
    X(all_percent, (OWN.parallel = PARALLEL_ALL, OWN.parallel_is_percent = true))                                      \
    X(unknown_staging, OWN.staging = STAGING_REPORTED + 1)                                                             \
    X(stage_of_no_job, image->rolling = ((struct rolling_image){.constraints.staging = STAGING_FIXED}))                \
    X(report_of_no_job, image->rolling = ((struct rolling_image){.report.epoch = 1}))                                  \
    X(time_of_no_report, REPORT.until_s = 1)                                                                           \
    X(stage_of_no_report, REPORT.stage = 1)                                                                            \
    X(high_epoch, REPORT.epoch = LIMIT_NUMBER_MAX + 1)                                                                 \
    X(early_report, (REPORT.epoch = 1, REPORT.until_s = -1))                                                           \
    X(high_report, (REPORT.epoch = 1, REPORT.stage = LIMIT_STAGE + 1))                                                 \
    X(waiver_of_no_run, image->rolling.waived_token = specimen->numbers.next_token)                                    \
    X(reboot_of_no_phase, grants[0].has_reboot = true)                                                                 \
    X(time_of_no_phase, grants[0].phase_wall_ms = 1)                                                                   \
    X(late_phase, (grants[0].phase = PHASE_VERIFYING, grants[0].phase_wall_ms = INT64_MAX))                            \
    X(phase_without_reboot, grants[0].phase = PHASE_REBOOTING)                                                         \
    X(unknown_phase, (grants[0].phase = PHASE_WAITING_TO_REBOOT + 1, grants[0].has_reboot = true))                     \
    X(reboot_of_no_job, (rebooting(specimen), image->rolling = (struct rolling_image){0}))                             \
    X(solo_instant, (record.is_solo = true, record.trigger = record.trigger_key = 0))                                  \
    X(given_up_miss, (record.is_given_up = true, record.state = FIRING_MISSED))                                        \
    X(skipped_miss, (record.skip_s = T0_S, record.state = FIRING_MISSED))                                              \
    X(reversed_reboot, (image->rolling.last_reboot = (struct wall_span){2, 1}))                                        \
    X(excused_but_open, record.is_excused = true)                                                                      \
    X(early_skip, record.skip_s = -1)                                                                                  \
    X(early_joining, image->rolling.joined_wall_ms = -1)                                                               \
    X(late_joining, image->rolling.joined_wall_ms = INT64_MAX)                                                         \
    X(joining_of_no_job, image->rolling = ((struct rolling_image){.joined_wall_ms = 1}))                               \
    X(reboot_end_of_no_job, image->rolling = ((struct rolling_image){.last_reboot.to_ms = 1}))                         \
    X(early_skipped_round, image->rolling.skipped_round_s = -1)                                                        \
    X(early_reboot, image->rolling.last_reboot.from_ms = -1)                                                           \
    X(late_reboot, image->rolling.last_reboot.to_ms = INT64_MAX)                                                       \
    X(early_return, image->rolling.rebooted_wall_ms = -1)                                                              \
    X(late_return, image->rolling.rebooted_wall_ms = INT64_MAX)                                                        \
    X(reboot_of_no_run, record.has_rebooted = true)                                                                    \
    X(wait_of_no_job, (waiting(specimen), image->rolling = (struct rolling_image){0}))                                 \
    X(wait_during_reboot, (waiting(specimen), grants[0].has_reboot = true))                                            \
    X(wait_for_nothing, grants[0].phase = PHASE_WAITING_TO_REBOOT)                                                     \
    X(token_of_no_request, grants[0].reboot.next_token = 1)                                                            \
    X(name_of_no_obstacle, grants[0].reboot.obstacle.name = TEXT("n1"))                                                \
    X(request_of_no_phase, grants[0].reboot.sequence = 1)                                                              \
    X(unknown_obstacle, (waiting(specimen), grants[0].reboot.obstacle.kind = REBOOT_OBSTACLE_KINDS))                   \
    X(long_obstacle, (waiting(specimen), grants[0].reboot.obstacle.name = long_slice(LIMIT_NAME_BYTES + 1)))           \
    X(planned_expiry_that_failed, runs[0].lets_expire = true)                                                          \
    X(unreported_but_open, record.is_unreported = true)                                                                \
    X(no_result_but_open, record.lacks_result = true)                                                                  \
    X(outlived_without_report, (runs[0].is_scripted = true, runs[0].outlived_ms = 1))                                  \
    X(outlived_without_run, record.outlived_ms = 1)                                                                    \
    X(paused_miss, (record.is_paused_later = true, record.state = FIRING_MISSED))                                      \
    X(unknown_ttl_refusal, record.ttl_refusal = TTL_REFUSAL_TOO_LONG + 1)                                              \
    X(early_change, image->timetable.changed_firing_s = -1)                                                            \
    X(late_change, image->timetable.changed_firing_s = FIRING_NEVER_S)                                                 \
    X(long_refused_holder, image->timetable.ttl_refused_holder = long_slice(LIMIT_NAME_BYTES + 1))                     \
    X(more_added_than_estimated, grants[0].added_estimate_ms = grants[0].estimate_ms + 1)                              \
    X(joined_instant, (record.joined_round = 1, record.trigger = record.trigger_key = 0))                              \
    X(joined_to_itself, record.joined_round = firing_round(&record))                                                   \
    X(early_round, record.continues_s = -1)
UNSOUND(CHANGE_DEFINE)

static void the_state_of_version_6_is_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {SOUND(CHANGE_ROW)};
    expect_sound(open_member, changes, _Countof(changes));
}

static void the_state_of_version_7_is_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {SINCE_VERSION_7(CHANGE_ROW)};
    expect_sound(open_member, changes, _Countof(changes));
}

static void the_state_of_scripts_is_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {SINCE_VERSION_8(CHANGE_ROW)};
    expect_sound(open_member, changes, _Countof(changes));
}

static void the_state_of_lost_locks_is_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {SINCE_VERSION_11(CHANGE_ROW)};
    expect_sound(open_member, changes, _Countof(changes));
}

#define SINCE_VERSION_12(X)                                                                                            \
    X(refused_ttl, record.ttl_refusal = TTL_REFUSAL_TOO_LONG)                                                          \
    X(refused_holder, image->timetable.ttl_refused_holder = TEXT("h1"))                                                \
    X(paused_host, record.has_host_pause = true)                                                                       \
    X(added_estimate, grants[0].added_estimate_ms = grants[0].estimate_ms = 1)                                         \
    X(joined_trigger, record.joined_round = T0_S)
SINCE_VERSION_12(CHANGE_DEFINE)

static void the_state_of_refusals_and_joined_triggers_is_in_the_digest(void **state)
{
    (void)state;
    static const struct change changes[] = {SINCE_VERSION_12(CHANGE_ROW)};
    expect_sound(open_member, changes, _Countof(changes));
}

static void unsound_state_is_refused(void **state)
{
    (void)state;
    static const struct change changes[] = {UNSOUND(CHANGE_ROW)};
    expect_hostile(open_member, changes, _Countof(changes));
}

static void a_provisional_run_cannot_be_left_to_expire(void **state)
{
    (void)state;
    static struct specimen specimen;
    struct digest128 digest;
    open_member(&specimen);
    specimen.runs[0].outcome = RUN_REVOKED; /* a revoked run may have either flag */
    specimen.runs[0].is_unconfirmed = true;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_NONE);
    specimen.runs[0].lets_expire = true;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_CORRUPT);
    specimen.runs[0].is_unconfirmed = false;
    assert_int_equal(specimen_load(&specimen, &digest), ERROR_NONE);
    specimen_close(&specimen);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_state_of_version_6_is_in_the_digest),
        cmocka_unit_test(the_state_of_version_7_is_in_the_digest),
        cmocka_unit_test(the_state_of_scripts_is_in_the_digest),
        cmocka_unit_test(the_state_of_lost_locks_is_in_the_digest),
        cmocka_unit_test(the_state_of_refusals_and_joined_triggers_is_in_the_digest),
        cmocka_unit_test(unsound_state_is_refused),
        cmocka_unit_test(a_provisional_run_cannot_be_left_to_expire),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
