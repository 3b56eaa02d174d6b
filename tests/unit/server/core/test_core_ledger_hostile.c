/* Fuzzes the ledger with random commands, many with false facts, and with damaged images. Applying a command must never
 * abort, nor produce a state that loading refuses. A damaged image that does load must be just as safe to use. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "firings.h"

#include <stdio.h>
#include <string.h>

static uint64_t seed;

static uint64_t below(uint64_t n)
{
    seed = seed * 6364136223846793005ull + 1442695040888963407ull;
    return (seed >> 33) % n;
}

static void maybe_falsify(int64_t *instant)
{
    static const int64_t extremes[] = {0, -1, FIRING_NEVER_S, FIRING_NEVER_S - 1, INT64_MAX, INT64_MIN};
    if (below(60) == 0) {
        *instant = below(2) == 0 ? extremes[below(6)] : T0_S + (int64_t)below(10000);
    }
}

static const char *draw_holder(void)
{
    static const char *const holders[] = {"a", "b", "a-longer-name"};
    return holders[below(3)];
}

static struct declaration draw_declaration(void)
{
    struct timetable_definition definition = {.every_ms = below(8) == 0 ? 20000 : 10000,
                                              .window_ms = below(3) * 15000,
                                              .max_attempts = 1 + (uint32_t)below(3),
                                              .retry_delay_ms = below(2) * 1000};
    return (struct declaration){.definition = every(definition), .keeps_existing = below(2) == 0};
}

static struct command draw_acquire(struct fixture *f, struct declaration *declaration)
{
    static const int64_t offsets_s[] = {0, 0, 0, 0, -10, -10, 10, 3, -200, -300, 9000};
    *declaration = draw_declaration();
    struct command command = firings_acquire_command(
        f, (struct firing_ask){.holder = draw_holder(),
                               .key = below(10) == 0 ? "k" : nullptr,
                               .at_s = firings_wall_ms(f) / 10000 * 10 - T0_S + offsets_s[below(11)],
                               .wants_firing = below(8) == 0,
                               .is_bare = below(20) == 0,
                               .is_provisional = below(2) == 0,
                               .declaration = below(15) == 0 ? declaration : nullptr});
    maybe_falsify(&command.acquire.facts.instant_s);
    maybe_falsify(&command.acquire.facts.previous_s);
    maybe_falsify(&command.acquire.facts.next_s);
    return command;
}

static struct command draw_tick(const struct fixture *f, int64_t instants_s[LIMIT_TICK_INSTANTS])
{
    struct command command = firings_tick_command(f, instants_s);
    maybe_falsify(&command.tick.next_s);
    maybe_falsify(&command.tick.gap_first_s);
    maybe_falsify(&command.tick.gap_last_s);
    maybe_falsify(&command.tick.outage_to_ms);
    maybe_falsify(&instants_s[0]);
    return command;
}

static void apply_rare(struct fixture *f)
{
    struct declaration declaration = draw_declaration();
    char key[16];
    switch (below(12)) {
    case 0:
        (void)firings_delete(f, below(2) == 0 ? nullptr : draw_holder(), true);
        break;
    case 1:
        (void)fixture_apply(
            f, &(struct command){.kind = COMMAND_CLEAR_OCCURRENCES, .clear_occurrences.schedule_id = slice_of("job")});
        break;
    case 2:
        fixture_slots(f, 1 + (uint32_t)below(3));
        break;
    case 3:
        f->wall_ahead_ms += (int64_t)below(600000) - 250000;
        (void)fixture_apply(f, &(struct command){.kind = COMMAND_LEADER});
        break;
    case 4:
    case 5:
        declaration.is_admin = true;
        declaration.definition.is_enforced = below(4) == 0;
        (void)firings_put(f, below(3) == 0 ? nullptr : draw_holder(), declaration);
        break;
    case 6:
        (void)snprintf(key, sizeof key, "k%u", (unsigned)below(100));
        (void)firings_trigger(f, key);
        break;
    default:
        (void)fixture_revoke(f, (struct revoke_ask){.force = below(2) == 0});
    }
}

static void apply_random(struct fixture *f)
{
    static const enum run_outcome outcomes[] = {RUN_SUCCEEDED, RUN_FAILED, RUN_FAILED, RUN_ABANDONED, RUN_ENDED};
    int64_t instants_s[LIMIT_TICK_INSTANTS];
    struct declaration declaration;
    f->now_ms += below(40) == 0 ? below(300000) : below(2500);
    f->wall_is_agreed = below(20) != 0;
    uint64_t token = fixture_count(f).next_token - 1 - (below(3) == 0 ? below(5) : 0);
    uint64_t choice = below(20);
    if (choice < 11) {
        const struct command command = choice < 7 ? draw_acquire(f, &declaration) : draw_tick(f, instants_s);
        (void)fixture_apply(f, &command);
    } else if (choice < 13) {
        (void)fixture_renew(f, "job", token, 0);
    } else if (choice < 18) {
        (void)firings_report(f, token, outcomes[below(5)], (struct run_report){.message = slice_of(draw_holder())});
    } else {
        apply_rare(f);
    }
}

static unsigned states_in_ledger(struct fixture *f)
{
    unsigned states = 0;
    for (size_t i = firings_count(f); i-- > 0;) {
        states |= 1u << firings_record(f, i).record.state;
    }
    return states;
}

static void random_commands_keep_the_table_sound(void **state)
{
    (void)state;
    struct fixture f;
    unsigned states = 0;
    for (uint64_t round = 1; round <= 4; round++) {
        seed = round;
        firings_open_with(&f, MINUTELY);
        for (int i = 1; i <= 5000; i++) {
            apply_random(&f);
            if (i % 50 == 0) {
                struct lock_table *copy = table_copy(f.table);
                expect_equal_digests(f.table, copy);
                lock_table_close(copy);
                states |= states_in_ledger(&f);
            }
        }
        fixture_close(&f);
    }
    assert_int_equal(states, (2u << FIRING_MISSED) - 1);
}

/* Flips one bit of one number. */
static void damage(struct schedule_image *image, struct firing_image *record)
{
    uint64_t bit = 1ull << below(below(2) == 0 ? 6 : 63);
    int64_t *const instants[] = {&record->planned_s,
                                 &record->first_s,
                                 &record->window_end_ms,
                                 &record->started_wall_ms,
                                 &record->ended_wall_ms,
                                 &image->timetable.next_s,
                                 &image->timetable.last_closed_s,
                                 &image->timetable.idle_since_s,
                                 &image->timetable.changed_wall_ms};
    uint64_t *const numbers[] = {&record->count, &record->trigger, &record->token, &image->timetable.changed_ms,
                                 &image->timetable.definition.window_ms};
    bool *const flags[] = {&record->is_ahead, &record->is_unplanned, &record->is_claimed, &record->was_missed};
    switch (below(5)) {
    case 0:
        *instants[below(9)] ^= (int64_t)bit;
        break;
    case 1:
        *numbers[below(5)] ^= bit;
        break;
    case 2:
        *flags[below(4)] ^= true;
        break;
    case 3:
        record->state = (enum firing_state)(record->state ^ 1u << below(3));
        break;
    default:
        record->reason = (enum firing_reason)(record->reason ^ 1u << below(4));
    }
}

/* Loads a damaged snapshot of the table. Returns NULL if loading refuses it. */
static struct lock_table *load_damaged(struct lock_table *table)
{
    static struct firing_image records[FIRINGS_MAX];
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct table_image numbers;
    struct schedule_image image;
    lock_table_snapshot_table(snapshot, &numbers);
    assert_true(lock_table_snapshot_next(snapshot, &image) && image.has_timetable && image.n_firings > 4);
    image.firings = memcpy(records, image.firings, image.n_firings * sizeof records[0]);
    damage(&image, &records[below(4)]);
    struct lock_table *loaded = lock_table_open();
    assert_int_equal(lock_table_load_table(loaded, &numbers), ERROR_NONE);
    if (lock_table_load_schedule(loaded, &image) != ERROR_NONE || lock_table_load_end(loaded) != ERROR_NONE) {
        lock_table_close(loaded);
        loaded = nullptr;
    }
    lock_table_release_snapshot(table, snapshot);
    return loaded;
}

static void a_damaged_ledger_is_refused_or_safe(void **state)
{
    (void)state;
    struct fixture f;
    seed = 9;
    firings_open_with(&f, MINUTELY);
    for (int i = 0; i < 200; i++) {
        apply_random(&f);
    }
    expect_code(firings_put(&f, "a",
                            (struct declaration){.definition = every((struct timetable_definition){.every_ms = 10000}),
                                                 .is_admin = true}),
                OUTCOME_DONE);
    const struct digest128 whole = lock_table_digest(f.table);
    unsigned n_refused = 0;
    for (int i = 0; i < 500; i++) {
        struct fixture other = f;
        other.table = load_damaged(f.table);
        if (other.table == nullptr) {
            n_refused++;
            continue;
        }
        const struct digest128 damaged = lock_table_digest(other.table);
        assert_false(digest128_equal(&whole, &damaged));
        for (int j = 0; j < 20; j++) {
            apply_random(&other);
        }
        fixture_close(&other);
    }
    assert_uint_in_range(n_refused, 100, 400);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_commands_keep_the_table_sound),
        cmocka_unit_test(a_damaged_ledger_is_refused_or_safe),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
