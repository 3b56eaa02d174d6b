/* Membership changes in the table: only one may be pending, and the leader's facts about the members can refuse it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "fixture.h"

struct told {
    unsigned n;
    enum member_step steps[8];
    uint64_t ids[8];
};

static void hear(void *arg, const struct event *event)
{
    struct told *told = arg;
    assert_int_equal(event->kind, EVENT_MEMBER);
    assert_true(told->n < 8);
    told->steps[told->n] = event->member.step;
    told->ids[told->n++] = event->member.id;
}

static const struct outcome *add(struct fixture *f, const char *name, uint8_t incarnation, struct member_facts facts)
{
    struct command command = {
        .kind = COMMAND_ADD_MEMBER,
        .add_member = {.name = slice_of(name), .http = slice_of("h:1"), .raft = slice_of("h:2"), .facts = facts},
    };
    memset(command.add_member.incarnation, incarnation, 16);
    return fixture_apply(f, &command);
}

static const struct outcome *drop(struct fixture *f, const char *name, struct member_facts facts)
{
    return fixture_apply(
        f, &(struct command){.kind = COMMAND_REMOVE_MEMBER, .remove_member = {.name = slice_of(name), .facts = facts}});
}

static void end(struct fixture *f, uint64_t id, bool removes)
{
    const struct command command = {.kind = COMMAND_END_CHANGE, .end_change = {.id = id, .removes = removes}};
    expect_code(fixture_apply(f, &command), OUTCOME_DONE);
}

static void open_three(struct fixture *f)
{
    fixture_open_newest(f);
    (void)fixture_apply(f, &(struct command){.kind = COMMAND_LEADER, .leader = {.member_id_floor = 4}});
}

static void one_membership_change_is_pending_at_a_time(void **state)
{
    (void)state;
    struct fixture f;
    struct told told = {0};
    open_three(&f);
    lock_table_observe(f.table, hear, &told);
    const struct outcome *outcome = add(&f, "n4", 1, (struct member_facts){0});
    expect_code(outcome, OUTCOME_DONE);
    assert_int_equal(outcome->member.id, 4);
    outcome = add(&f, "n4", 1, (struct member_facts){0});
    assert_true(outcome->repeated);
    assert_int_equal(outcome->member.id, 4);
    outcome = add(&f, "n4", 2, (struct member_facts){0});
    expect_code(outcome, OUTCOME_CHANGE_IN_PROGRESS);
    expect_text(outcome->member.name, "n4");
    expect_code(drop(&f, "n1", (struct member_facts){.id = 1}), OUTCOME_CHANGE_IN_PROGRESS);
    end(&f, 3, false); /* ends a different change, so it is ignored */
    assert_int_equal(lock_table_member_change(f.table)->id, 4);
    end(&f, 4, false);
    assert_int_equal(lock_table_member_change(f.table)->kind, MEMBER_CHANGE_NONE);
    outcome = add(&f, "n4", 1, (struct member_facts){.id = 4, .is_same = true});
    assert_true(outcome->repeated && outcome->member.id == 4);
    expect_code(drop(&f, "n1", (struct member_facts){.id = 1}), OUTCOME_DONE);
    assert_true(drop(&f, "n1", (struct member_facts){.id = 1})->repeated);
    end(&f, 1, true);
    assert_int_equal(told.n, 4);
    static const enum member_step steps[] = {MEMBER_JOINING, MEMBER_JOINED, MEMBER_LEAVING, MEMBER_REMOVED};
    assert_memory_equal(told.steps, steps, sizeof steps);
    fixture_close(&f);
}

static void an_addition_can_be_given_up_and_its_id_is_not_reused(void **state)
{
    (void)state;
    struct fixture f;
    open_three(&f);
    assert_int_equal(add(&f, "n4", 1, (struct member_facts){0})->member.id, 4);
    assert_int_equal(drop(&f, "n4", (struct member_facts){0})->member.id, 4);
    end(&f, 4, false); /* the addition completes after the removal was requested */
    assert_int_equal(lock_table_member_change(f.table)->kind, MEMBER_CHANGE_REMOVE);
    end(&f, 4, true);
    assert_int_equal(add(&f, "n4", 1, (struct member_facts){0})->member.id, 5);
    fixture_close(&f);
}

static void the_leaders_facts_can_refuse_a_change(void **state)
{
    (void)state;
    static const struct {
        enum member_objection objection;
        enum outcome_code code;
    } rows[] = {
        {OBJECTION_UNKNOWN, OUTCOME_NOT_FOUND},
        {OBJECTION_NAME_IN_USE, OUTCOME_NAME_IN_USE},
        {OBJECTION_FULL, OUTCOME_CAPACITY},
        {OBJECTION_LAST_VOTER, OUTCOME_LAST_VOTER},
        {OBJECTION_QUORUM, OUTCOME_WOULD_LOSE_QUORUM},
    };
    struct fixture f;
    open_three(&f);
    for (size_t i = 0; i < _Countof(rows); i++) {
        const struct member_facts facts = {.id = 2, .objection = rows[i].objection};
        expect_code(add(&f, "n2", 1, facts), rows[i].code);
        expect_code(drop(&f, "n2", facts), rows[i].code);
        struct command transfer = {.kind = COMMAND_TRANSFER, .transfer = {.to = slice_of("n2"), .facts = facts}};
        expect_code(fixture_apply(&f, &transfer), rows[i].code);
    }
    expect_code(drop(&f, "n9", (struct member_facts){0}), OUTCOME_NOT_FOUND);
    f.no_growth = true;
    expect_code(add(&f, "n4", 1, (struct member_facts){0}), OUTCOME_CAPACITY);
    assert_int_equal(lock_table_member_change(f.table)->kind, MEMBER_CHANGE_NONE);
    fixture_close(&f);
}

static void a_pending_change_survives_a_snapshot(void **state)
{
    (void)state;
    struct fixture f;
    open_three(&f);
    struct digest128 before = lock_table_digest(f.table);
    expect_code(add(&f, "n2", 7, (struct member_facts){.id = 2}), OUTCOME_DONE);
    struct digest128 after = lock_table_digest(f.table);
    assert_false(digest128_equal(&before, &after));
    struct lock_table *copy = table_copy(f.table);
    const struct member_change change = *lock_table_member_change(copy);
    assert_int_equal(change.replaced_id, 2);
    assert_string_equal(change.raft, "h:2");
    expect_equal_digests(copy, f.table);
    lock_table_close(copy);
    struct table_image image = {.next_token = 1, .next_member_id = 4, .rules_version = 2, .change = change};
    struct lock_table *table = lock_table_open();
    image.change.id = 4; /* an id that has not been assigned yet */
    assert_int_equal(lock_table_load_table(table, &image), ERROR_CORRUPT);
    image.change.id = 3;
    memset(image.change.name, 'x', sizeof image.change.name);
    assert_int_equal(lock_table_load_table(table, &image), ERROR_CORRUPT);
    lock_table_close(table);
    fixture_close(&f);
}

static enum error load_change(const struct member_change *change)
{
    const struct table_image image = {.next_token = 1, .next_member_id = 4, .rules_version = 2, .change = *change};
    struct lock_table *table = lock_table_open();
    enum error error = lock_table_load_table(table, &image);
    lock_table_close(table);
    return error;
}

/* Each line turns a valid addition of a member into a change that no command could produce. */
#define HOSTILE(X)                                                                                                     \
    X(change.id = 0)                                                                                                   \
    X(change.replaced_id = change.id)                                                                                  \
    X(change.name[0] = 0)                                                                                              \
    X(change.http[0] = 0)                                                                                              \
    X(change.raft[0] = 0)                                                                                              \
    X(change.kind = MEMBER_CHANGE_NONE)                                                                                \
    X(change.kind = MEMBER_CHANGE_REMOVE) /* a removal has no address */                                               \
    X(change.kind = (enum member_change_kind)(MEMBER_CHANGE_REMOVE + 1))

static void only_a_valid_pending_change_is_loaded(void **state)
{
    (void)state;
    const struct member_change removal = {.kind = MEMBER_CHANGE_REMOVE, .id = 3, .name = "n3"};
    assert_int_equal(load_change(&removal), ERROR_NONE);
    const struct member_change addition = {
        .kind = MEMBER_CHANGE_ADD, .id = 3, .replaced_id = 2, .name = "n3", .http = "h:1", .raft = "h:2"};
    assert_int_equal(load_change(&addition), ERROR_NONE);
#define HOSTILE_ROW(fault)                                                                                             \
    {                                                                                                                  \
        struct member_change change = addition;                                                                        \
        (void)(fault);                                                                                                 \
        if (load_change(&change) != ERROR_CORRUPT) {                                                                   \
            fail_msg("%s was taken", #fault);                                                                          \
        }                                                                                                              \
    }
    HOSTILE(HOSTILE_ROW)
#undef HOSTILE_ROW
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_membership_change_is_pending_at_a_time),
        cmocka_unit_test(an_addition_can_be_given_up_and_its_id_is_not_reused),
        cmocka_unit_test(the_leaders_facts_can_refuse_a_change),
        cmocka_unit_test(a_pending_change_survives_a_snapshot),
        cmocka_unit_test(only_a_valid_pending_change_is_loaded),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
