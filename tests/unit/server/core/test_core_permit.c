/* Permits: which commands an API token allows, and tokens that are bound to one holder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fixture.h"

#include "core/model/permit.h"

static const struct slice some_prefixes[] = {{(const uint8_t *)"app.", 4}, {(const uint8_t *)"web", 3}};
static const struct slice every_prefix[] = {{(const uint8_t *)"", 0}};

static struct permit permit_of(enum permit_role role)
{
    return (struct permit){.name = slice_of("t"), .role = role, .prefixes = some_prefixes, .n_prefixes = 2};
}

static void prefixes_cover_names_and_meet_scopes(void **state)
{
    (void)state;
    const struct permit permit = permit_of(PERMIT_READ);
    const struct {
        const char *name;
        bool is_met;
    } names[] = {{"app.", true},    {"app.x", true},  {"app", false}, {"web", true},
                 {"website", true}, {"db", false},    {"", false},    {"*", true},
                 {"a*", true},      {"app.x*", true}, {"b*", false},  {"apps*", false}};
    for (size_t i = 0; i < _Countof(names); i++) {
        bool is_scope = slice_of(names[i].name).len > 0 && names[i].name[slice_of(names[i].name).len - 1] == '*';
        assert_int_equal(permit_meets(&permit, slice_of(names[i].name)), names[i].is_met);
        assert_true(is_scope || permit_covers(&permit, slice_of(names[i].name)) == names[i].is_met);
    }
    assert_false(permit_covers_all(&permit));
    assert_true(permit_covers_all(nullptr));
    assert_true(permit_covers(nullptr, slice_of("db")) && permit_meets(nullptr, slice_of("b*")));
    const struct permit all = {.role = PERMIT_READ, .prefixes = every_prefix, .n_prefixes = 1};
    assert_true(permit_covers_all(&all) && permit_covers(&all, slice_of("db")) && permit_meets(&all, slice_of("b*")));
}

static bool is_allowed(enum permit_role role, const struct command *command)
{
    const struct permit permit = permit_of(role);
    return permit_refuse(&permit, command) == nullptr;
}

static void a_role_allows_some_commands(void **state)
{
    (void)state;
    for (int kind = COMMAND_NOOP; kind <= COMMAND_DELETE_FREEZE; kind++) {
        struct command command = {.kind = (enum command_kind)kind};
        struct renew_command renewal = {.schedule_id = slice_of("app.x")};
        bool is_lock = true;
        if (kind == COMMAND_ACQUIRE) {
            command.acquire.schedule_id = slice_of("app.x");
        } else if (kind == COMMAND_RENEW) {
            command.renew.schedule_id = slice_of("app.x");
        } else if (kind == COMMAND_RELEASE) {
            command.release.schedule_id = slice_of("app.x");
        } else if (kind == COMMAND_RENEW_BATCH) {
            command.renew_batch = (struct renew_batch_command){.renewals = &renewal, .n_renewals = 1};
        } else {
            is_lock = false;
        }
        assert_false(is_allowed(PERMIT_READ, &command));
        assert_int_equal(is_allowed(PERMIT_LOCK, &command), is_lock);
        assert_true(is_allowed(PERMIT_ADMIN, &command));
        assert_null(permit_refuse(nullptr, &command));
    }
}

static void a_lock_is_taken_within_the_prefixes_and_as_the_holder(void **state)
{
    (void)state;
    struct permit permit = permit_of(PERMIT_LOCK);
    struct command acquire = {.kind = COMMAND_ACQUIRE,
                              .acquire = {.schedule_id = slice_of("db"), .holder = slice_of("h1")}};
    assert_non_null(permit_refuse(&permit, &acquire));
    acquire.acquire.schedule_id = slice_of("web");
    assert_null(permit_refuse(&permit, &acquire));
    permit.holder = slice_of("h2");
    assert_non_null(permit_refuse(&permit, &acquire));
    permit.holder = slice_of("h1");
    assert_null(permit_refuse(&permit, &acquire));
    struct command renew = {.kind = COMMAND_RENEW, .renew = {.schedule_id = slice_of("web")}};
    assert_non_null(permit_refuse(&permit, &renew)); /* the command must carry bound_holder for the table to check */
    renew.renew.bound_holder = slice_of("h1");
    assert_null(permit_refuse(&permit, &renew));
}

static void a_batch_is_refused_for_any_of_its_renewals(void **state)
{
    (void)state;
    const struct permit permit = permit_of(PERMIT_LOCK);
    const struct renew_command renewals[] = {
        {.schedule_id = slice_of("web")}, {.schedule_id = slice_of("db")}, {.schedule_id = slice_of("app.x")}};
    struct command batch = {.kind = COMMAND_RENEW_BATCH, .renew_batch = {.renewals = renewals, .n_renewals = 3}};
    assert_non_null(permit_refuse(&permit, &batch));
    batch.renew_batch.n_renewals = 1;
    assert_null(permit_refuse(&permit, &batch));
}

/* Otherwise an agent could make its rejection appear in the status of another team's jobs. */
static void a_heartbeat_reports_a_rejection_only_within_the_prefixes(void **state)
{
    (void)state;
    struct command command = {.kind = COMMAND_HEARTBEAT, .heartbeat = {.prefixes = slice_of("app.*web*")}};
    command.heartbeat.report.rejection_prefixes = slice_of("app.x*web*");
    assert_true(is_allowed(PERMIT_LOCK, &command));
    command.heartbeat.report.rejection_prefixes = slice_of("app.x*db*web*");
    assert_false(is_allowed(PERMIT_LOCK, &command));
}

static enum outcome_code renew_as(struct fixture *f, uint64_t token, const char *holder)
{
    const struct command command = {
        .kind = COMMAND_RENEW,
        .renew = {.schedule_id = slice_of("job"), .token = token, .bound_holder = slice_of(holder)}};
    return fixture_apply(f, &command)->code;
}

static enum outcome_code release_as(struct fixture *f, uint64_t token, const char *holder)
{
    const struct command command = {
        .kind = COMMAND_RELEASE,
        .release = {.schedule_id = slice_of("job"), .token = token, .bound_holder = slice_of(holder)}};
    return fixture_apply(f, &command)->code;
}

/* The fixture also checks that each refusal leaves the state unchanged. */
static void another_holders_run_gives_forbidden_rather_than_lock_lost(void **state)
{
    (void)state;
    struct fixture f;
    fixture_open_newest(&f);
    uint64_t token = fixture_grant(&f, (struct ask){.ttl_ms = MINUTE_MS});
    assert_int_equal(renew_as(&f, token, "h2"), OUTCOME_FORBIDDEN);
    assert_int_equal(release_as(&f, token, "h2"), OUTCOME_FORBIDDEN);
    assert_int_equal(renew_as(&f, token + 1, "h2"), OUTCOME_LOCK_LOST); /* no grant has this token */
    assert_int_equal(renew_as(&f, token, "h1"), OUTCOME_DONE);
    assert_int_equal(release_as(&f, token, "h1"), OUTCOME_DONE);
    assert_int_equal(release_as(&f, token, "h1"), OUTCOME_DONE);
    assert_int_equal(renew_as(&f, token, "h1"), OUTCOME_LOCK_LOST);
    assert_int_equal(renew_as(&f, token, "h2"), OUTCOME_FORBIDDEN);
    assert_int_equal(release_as(&f, token, "h2"), OUTCOME_FORBIDDEN);
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prefixes_cover_names_and_meet_scopes),
        cmocka_unit_test(a_role_allows_some_commands),
        cmocka_unit_test(a_lock_is_taken_within_the_prefixes_and_as_the_holder),
        cmocka_unit_test(a_batch_is_refused_for_any_of_its_renewals),
        cmocka_unit_test(another_holders_run_gives_forbidden_rather_than_lock_lost),
        cmocka_unit_test(a_heartbeat_reports_a_rejection_only_within_the_prefixes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
