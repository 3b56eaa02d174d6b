/* Fixed samples of timetables and firings. The fields of a sample all differ, so that tests detect swapped fields. */
#include "sample.h"

#define AT_S 1803870000

static struct timetable_definition fixed_definition(void)
{
    return (struct timetable_definition){.cron = slice_of("0 3 * * *"),
                                         .timezone = slice_of("Europe/Berlin"),
                                         .window_ms = 600000,
                                         .retry_delay_ms = 5000,
                                         .max_attempts = 3,
                                         .is_enforced = true};
}

static struct run_report fixed_report(void)
{
    return (struct run_report){.message = slice_of("d\xc3\xa9j\xc3\xa0 vu"),
                               .has_exit_code = true,
                               .exit_code = -9,
                               .failure = FIRING_REASON_MAX_RUNTIME};
}

/* Returns one of three ledger records: a failure with every field set, a range, or a trigger. */
static struct firing_image fixed_firing(size_t which)
{
    const struct firing_image firings[] = {
        {.planned_s = AT_S,
         .first_s = AT_S,
         .count = 1,
         .window_end_ms = 1803870600000,
         .state = FIRING_FAILED,
         .reason = FIRING_REASON_EXIT_CODE,
         .attempts = 2,
         .is_ahead = true,
         .has_exit_code = true,
         .token = 12,
         .holder = slice_of("host-1"),
         .started_wall_ms = 1803870000100,
         .ended_wall_ms = 1803870009000},
        {.planned_s = AT_S - 60,
         .first_s = AT_S - 6000,
         .count = 99,
         .window_end_ms = 1803870000000,
         .state = FIRING_MISSED,
         .reason = FIRING_REASON_SERVICE_DOWN,
         .is_unplanned = true},
        {.planned_s = AT_S - 7000,
         .first_s = AT_S - 7000,
         .count = 1,
         .window_end_ms = 1803873600000,
         .trigger = 7,
         .trigger_key = UINT64_MAX,
         .state = FIRING_OPEN,
         .reason = FIRING_REASON_NOBODY_ASKED,
         .is_claimed = true},
    };
    return firings[which];
}

/* ---- commands ---- */

static void fixed_acquires(struct arena *arena, struct command commands[2])
{
    struct declaration *declaration = arena_alloc(arena, sizeof *declaration);
    *declaration = (struct declaration){
        .definition = {.every_ms = 60000, .timezone = slice_of("UTC"), .max_attempts = 1}, .keeps_existing = true};
    commands[0] = (struct command){
        .kind = COMMAND_ACQUIRE,
        .acquire = {.schedule_id = slice_of("s"), .holder = slice_of("h"), .idempotency_key = slice_of("k")}};
    commands[1] = commands[0];
    commands[0].acquire.wants_firing = true;
    commands[0].acquire.is_standby = true;
    commands[1].acquire.is_provisional = true;
    commands[1].acquire.declaration = declaration;
    commands[1].acquire.facts = (struct firing_facts){.declared_hash = 5,
                                                      .declared_next_s = AT_S + 120,
                                                      .hash = UINT64_MAX,
                                                      .instant_s = AT_S,
                                                      .is_planned = true,
                                                      .previous_s = AT_S - 60,
                                                      .next_s = AT_S + 60};
}

void sample_firings_entry(struct arena *arena, struct entry *entry)
{
    static const int64_t instants_s[] = {AT_S, AT_S + 60};
    const size_t n = 10;
    const struct slice id = slice_of("s");
    struct command *commands = arena_alloc(arena, n * sizeof *commands);
    fixed_acquires(arena, commands);
    commands[2] = (struct command){
        .kind = COMMAND_RELEASE, .release = {.schedule_id = id, .token = 7, .has_outcome = true, .outcome = RUN_ENDED}};
    commands[3] = commands[2];
    commands[3].release.outcome = RUN_FAILED;
    commands[3].release.report = fixed_report();
    commands[4] =
        (struct command){.kind = COMMAND_PUT_TIMETABLE,
                         .put_timetable = {.schedule_id = id,
                                           .holder = slice_of("h"),
                                           .declaration = {.definition = fixed_definition(), .is_admin = true},
                                           .facts = {.declared_hash = 9, .declared_next_s = AT_S},
                                           .needs_policy = true,
                                           .quota_prefixes = slice_of("s*"),
                                           .max_schedules = 4}};
    commands[5] = (struct command){.kind = COMMAND_DELETE_TIMETABLE,
                                   .delete_timetable = {.schedule_id = id, .holder = slice_of("h"), .is_admin = true}};
    commands[6] = (struct command){.kind = COMMAND_TICK,
                                   .tick = {.schedule_id = id,
                                            .hash = 9,
                                            .expected_next_s = AT_S - 6060,
                                            .next_s = AT_S + 120,
                                            .gap_count = 100,
                                            .gap_first_s = AT_S - 6000,
                                            .gap_last_s = AT_S - 60,
                                            .instants_s = instants_s,
                                            .n_instants = 2,
                                            .outage_from_ms = 1803863000000,
                                            .outage_to_ms = 1803870061000}};
    commands[7] = (struct command){.kind = COMMAND_TRIGGER,
                                   .trigger = {.schedule_id = id,
                                               .idempotency_key = slice_of("k"),
                                               .actor = slice_of("kim"),
                                               .reason = slice_of("once more")}};
    commands[8] = (struct command){.kind = COMMAND_CLEAR_OCCURRENCES, .clear_occurrences = {id}};
    commands[9] = (struct command){.kind = COMMAND_PURGE_SCHEDULE, .purge_schedule = {id}};
    *entry = (struct entry){.batch = 9,
                            .now_ms = 1002,
                            .wall_ms = 1803870061000,
                            .wall_is_agreed = true,
                            .rules_version = 4,
                            .commands = commands,
                            .n_commands = n};
    sample_fill(entry->run_id, sizeof entry->run_id, 0x10);
}

/* ---- outcomes ---- */

struct timetable_view *sample_timetable_view(struct arena *arena)
{
    const struct slice id = slice_of("s");
    struct timetable_view *view = arena_alloc(arena, sizeof *view);
    *view = (struct timetable_view){
        .plan =
            {.schedule_id = id, .definition = fixed_definition(), .hash = 9, .next_s = AT_S + 60, .due_s = AT_S + 2},
        .has_changed = true,
        .changed_ms = -5,
        .declarers = {{.name = slice_of("h")}, {.name = slice_of(""), .is_conflict = true}},
        .n_declarers = 2,
        .unplanned_occurrence = slice_of("2027-03-01T03:00:07Z"),
        .unplanned_holder = slice_of("host-2"),
        .has_last_firing = true,
        .last_firing = {.schedule_id = id, .record = fixed_firing(0), .message = slice_of("no luck")},
        .has_last_problem = true,
        .last_problem = {.schedule_id = id, .record = fixed_firing(1)},
        .triggers = {{.schedule_id = id, .record = fixed_firing(2)}},
        .n_triggers = 1,
    };
    return view;
}

void sample_firings_outcomes(struct arena *arena, struct frame_outcomes *outcomes)
{
    static const struct slice conflicts[] = {{(const uint8_t *)"host-2", 6}, {(const uint8_t *)"", 0}};
    const struct timetable_view *view = sample_timetable_view(arena);
    const struct outcome all[] = {
        {.has_grant = true,
         .grant = {.schedule_id = slice_of("s"), .holder = slice_of("h"), .is_provisional = true},
         .notes = {.has_attempts_left = true,
                   .is_ahead = true,
                   .declaration = DECLARATION_DIFFERS,
                   .conflicts = conflicts,
                   .n_conflicts = 2}},
        {.code = OUTCOME_COOLING_DOWN,
         .notes = {.has_attempts_left = true, .attempts_left = 2, .is_retry_delay = true, .is_surplus_standby = true}},
        {.code = OUTCOME_OCCURRENCE_DONE, .notes = {.is_below_floor = true, .is_unplanned = true}},
        {.code = OUTCOME_OUTSIDE_WINDOW, .notes = {.is_same_occurrence = true, .next_s = FIRING_NEVER_S}},
        {.code = OUTCOME_NO_TIMETABLE},
        {.code = OUTCOME_NOT_READY},
        {.has_run = true,
         .run = {.schedule_id = slice_of("s"),
                 .holder = slice_of("h"),
                 .outcome = RUN_EXPIRED,
                 .late_outcome = RUN_ENDED,
                 .report = fixed_report()}},
        {.timetable = view, .is_timetable_gone = true},
        {.firing = &view->triggers[0]},
    };
    const size_t n = _Countof(all);
    struct frame_operation_result *results = arena_alloc(arena, n * sizeof *results);
    for (size_t i = 0; i < n; i++) {
        results[i] = (struct frame_operation_result){.number = 1 + i, .status = OPERATION_APPLIED, .outcome = all[i]};
    }
    *outcomes = (struct frame_outcomes){.index = 80, .results = results, .n_results = n};
    sample_fill(outcomes->run_id, 16, 0x30);
}

/* ---- snapshots ---- */

struct schedule_image *sample_timetabled_schedule(struct arena *arena)
{
    struct declarer_image *declarers = arena_alloc(arena, 2 * sizeof *declarers);
    struct firing_image *firings = arena_alloc(arena, 3 * sizeof *firings);
    struct run_image *runs = arena_alloc(arena, 2 * sizeof *runs);
    struct schedule_image *schedule = arena_alloc(arena, sizeof *schedule);
    declarers[0] = (struct declarer_image){.name = slice_of("h"), .hash = 1, .seen_wall_ms = 1803870000000};
    declarers[1] = (struct declarer_image){.name = slice_of(""), .hash = UINT64_MAX, .seen_wall_ms = -1};
    for (size_t i = 0; i < 3; i++) {
        firings[i] = fixed_firing(i);
    }
    runs[0] = (struct run_image){.token = 1,
                                 .holder = slice_of("h"),
                                 .outcome = RUN_ENDED,
                                 .late_outcome = RUN_OUTCOME_NONE,
                                 .is_named = true,
                                 .report = fixed_report()};
    runs[1] = (struct run_image){.token = 2,
                                 .holder = slice_of("h"),
                                 .outcome = RUN_ABANDONED,
                                 .late_outcome = RUN_OUTCOME_NONE,
                                 .is_unconfirmed = true};
    *schedule = (struct schedule_image){
        .id = slice_of("s"),
        .runs = runs,
        .n_runs = 2,
        .has_timetable = true,
        .timetable = {.definition = fixed_definition(),
                      .next_s = AT_S + 60,
                      .has_changed = true,
                      .changed_ms = 700,
                      .changed_wall_ms = 1803860000000,
                      .last_closed_s = AT_S,
                      .idle_since_s = AT_S - 6000,
                      .unplanned_occurrence = slice_of("2027-03-01T03:00:07Z"),
                      .unplanned_holder = slice_of("host-2"),
                      .declarers = declarers,
                      .n_declarers = 2},
        .firings = firings,
        .n_firings = 3,
    };
    return schedule;
}
