/* Form-encoded bodies: a form gives the same command as the equivalent JSON, an error shows the correct form, and the
 * response is a line of text. */
#include <string.h>

#include "sample.h"

#define FORM        "application/x-www-form-urlencoded"
#define TEXT        "text/plain; charset=utf-8"
#define PLUS_ADVICE "In a form, + stands for a space: write a plus sign as %2B."

struct sent {
    const char *path; /* NULL: the path of an acquire */
    const char *content_type;
    const char *accept;
    const char *body;
};

static void parse(struct parsed *parsed, struct sent sent)
{
    const struct api_input input = {.method = slice_of("POST"),
                                    .path = slice_of(sent.path != nullptr ? sent.path : "/locks/a"),
                                    .content_type = slice_of(sent.content_type),
                                    .accept = slice_of(sent.accept),
                                    .body = slice_of(sent.body)};
    parsed_input(parsed, &input);
}

static void assert_same_acquire(const struct api_request *form, const struct api_request *json)
{
    const struct acquire_command *a = &form->command.acquire;
    const struct acquire_command *b = &json->command.acquire;
    assert_true(slice_equal(a->schedule_id, b->schedule_id) && slice_equal(a->holder, b->holder));
    assert_true(slice_equal(a->occurrence, b->occurrence) && a->wants_firing == b->wants_firing);
    assert_true(a->has_ttl == b->has_ttl && a->ttl_ms == b->ttl_ms);
    assert_true(a->has_estimate == b->has_estimate && a->estimate_ms == b->estimate_ms);
    assert_int_equal(a->lets_expire, b->lets_expire);
    assert_true(form->wait_ms == json->wait_ms && form->wants_notes == json->wants_notes);
    assert_int_equal(form->timetable.is_given, json->timetable.is_given);
    if (json->timetable.is_given) {
        assert_int_equal(timetable_definition_hash(&form->timetable.declaration.definition),
                         timetable_definition_hash(&json->timetable.declaration.definition));
    }
}

static void a_form_gives_the_command_of_its_json_twin(void **state)
{
    (void)state;
    static const char nightly[] = "{\"occurrence\":\"@firing\",\"timetable\":{\"cron\":\"0 3 * * *\"}}";
    static const char *const twins[][2] = {
        {"ttl=1h", "{\"ttl_ms\":3600000}"},
        {"\xef\xbb\xbf"
         "ttl=1h&&\r\n",
         "{\"ttl_ms\":3600000}"},
        {"holder=db%2B1&ttl=1h30m&estimate=250ms&wait=0&occurrence=@day",
         "{\"holder\":\"db+1\",\"ttl_ms\":5400000,\"estimated_duration_ms\":250,\"occurrence\":\"@day\"}"},
        {"release=no", "{\"release\":false}"},
        {"release=yes", "{}"},
        {"release=False", "{\"release\":false}"},
        {"release=NO", "{\"release\":false}"},
        {"release=True", "{}"},
        {"release=Yes", "{}"},
        {"holder=a=b&wait=1h", "{\"holder\":\"a=b\",\"wait_ms\":3600000}"},
        {"occurrence=2027-03-01+03:00:00+%2B0100", "{\"occurrence\":\"2027-03-01 03:00:00 +0100\"}"},
        {"cron=0 3 * * *", nightly},
        {"cron=0+3+*+*+*", nightly},
        {"cron=0%203%20%2A%20%2a%20*", nightly},
        {"timezone=Asia/Tokyo&window=2h&attempts=3&cron=@daily",
         "{\"occurrence\":\"@firing\",\"timetable\":{\"cron\":\"@daily\",\"timezone\":\"Asia/Tokyo\","
         "\"window_ms\":7200000,\"max_attempts\":3}}"},
        {"every=2w from 2027-01-03 01:00&occurrence=2027-01-03T01:00:00Z",
         "{\"occurrence\":\"2027-01-03T01:00:00Z\",\"timetable\":{\"cron\":\"@every 2w from 2027-01-03 01:00\"}}"},
    };
    for (size_t i = 0; i < _Countof(twins); i++) {
        struct parsed form;
        struct parsed json;
        parse(&form, (struct sent){.content_type = FORM, .body = twins[i][0]});
        parse(&json, (struct sent){.content_type = FORM, .body = twins[i][1]});
        if (!form.ok || !json.ok) {
            fail_msg("%s: %.*s", twins[i][0],
                     SLICE_PRINT(buffer_slice(form.ok ? &json.answer.body : &form.answer.body)));
        }
        assert_same_acquire(&form.request, &json.request);
        assert_true(form.request.wants_text && !json.request.wants_text);
        parsed_close(&form);
        parsed_close(&json);
    }
}

static void a_renewal_is_a_token_and_perhaps_a_ttl(void **state)
{
    (void)state;
    struct parsed parsed;
    parse(&parsed, (struct sent){"/locks/a/renew", FORM, .body = "ttl=2m&token=7"});
    const struct renew_command *renewal = &parsed.request.command.renew;
    assert_true(parsed.ok && renewal->token == 7 && renewal->has_ttl && renewal->ttl_ms == 120000);
    parsed_close(&parsed);
    parse(&parsed, (struct sent){"/locks/a/renew", FORM, .body = "ttl=2m"});
    assert_answer(&parsed.answer, 400, TEXT, "The required field token is missing. Example: token=7&ttl=1h\n");
    parsed_close(&parsed);
}

static void every_other_body_is_json(void **state)
{
    (void)state;
    static const struct sent others[] = {
        {.body = "ttl=1h"},
        {.content_type = "application/json", .body = "ttl=1h"},
        {.content_type = "text/plain", .body = "ttl=1h"},
        {.content_type = FORM, .body = ""},
        {.content_type = FORM, .body = "ttl"},
        {.content_type = FORM, .body = "=1h"},
        {.content_type = FORM, .body = "{ttl=1h}"},
        {"/locks/a/revoke", FORM, .body = "reason=r&actor=a"},
    };
    for (size_t i = 0; i < _Countof(others); i++) {
        struct parsed parsed;
        parse(&parsed, others[i]);
        assert_problem(&parsed.answer, 400, "malformed_json", "body");
        parsed_close(&parsed);
    }
}

static void the_error_for_a_multipart_form_names_the_right_option(void **state)
{
    (void)state;
    static const char multipart[] = "multipart/form-data; boundary=x";
    static const char body[] = "--x\r\nContent-Disposition: form-data; name=\"ttl\"\r\n\r\n1h\r\n--x--\r\n";
    static const char advice[] = "use -d instead of -F";
    struct parsed parsed;
    parse(&parsed, (struct sent){.content_type = multipart, .body = body});
    assert_problem(&parsed.answer, 400, "malformed_json", "body");
    assert_non_null(memmem(parsed.answer.body.base, parsed.answer.body.len, advice, strlen(advice)));
    parsed_close(&parsed);

    parse(&parsed, (struct sent){.content_type = multipart, .body = "{\"ttl_ms\":60000}"});
    assert_true(parsed.ok);
    parsed_close(&parsed);
}

static void a_client_can_ask_for_json(void **state)
{
    (void)state;
    static const struct {
        const char *accept;
        bool wants_text;
    } clients[] = {
        {"*/*", true},
        {"text/plain", true},
        {"application/json", false},
        {"text/html, Application/JSON; q=0.9", false},
    };
    for (size_t i = 0; i < _Countof(clients); i++) {
        struct parsed parsed;
        parse(&parsed,
              (struct sent){nullptr, "Application/X-WWW-Form-URLencoded; charset=UTF-8", clients[i].accept, "ttl=60"});
        if (clients[i].wants_text) {
            assert_string_equal(parsed.answer.content_type, TEXT);
        } else {
            assert_problem(&parsed.answer, 400, "invalid_field", "ttl");
        }
        parsed_close(&parsed);
    }
}

static void a_wrong_form_is_shown_the_right_one(void **state)
{
    (void)state;
    static const char *const wrong[][2] = {
        {"ttl=60",
         "The field ttl must be a duration with a unit, such as 90s, 10m, 1h30m, 2d or 1w. Example: ttl=1h\n"},
        {"ttl=0", "The field ttl must be at least 1ms. Example: ttl=1h\n"},
        {"ttl=1h%00", "The field ttl must be printable ASCII, with a percent sign written as %25. Example: ttl=1h\n"},
        {"holder=50%", "with a percent sign written as %25. Example: holder=db-1\n"},
        {"wait=2h", "The field wait must be at most 1h. Example: wait=30s\n"},
        {"ttl=1h&ttl=2h", "The field ttl must be given only once. Example: ttl=1h\n"},
        {"ttl=1h&holder=", "The field holder must have a value. Example: holder=db-1\n"},
        {"ttl=1h&cron", "The field cron must have a value. Example: cron='0 3 * * *'\n"},
        {"ttl_ms=60000", "There is no field ttl_ms. Did you mean ttl? Example: ttl=1h&holder=db-1\n"},
        {"ttl=1h&%0A=1", "There is no field %0A. Remove it: this request accepts holder, ttl,"},
        {"ttl=1h&\n=1", "There is no field with this name."},
        {"release=0", "The field release must be yes or no. Example: release=yes\n"},
        {"release=no&every=1d&attempts=2", "The field release can't be off with several attempts"},
        {"cron=0 3 * *", "The field cron is invalid: "},
        {"every=90", "The field every is invalid: \"90\" isn't a duration"},
        {"cron=@daily&every=1d", "A timetable has cron or every, not both."},
        {"every=1d&attempts=0", "The field attempts must be an integer from 1 to 1000000. Example: attempts=3\n"},
        {"every=1d&occurrence=@day", "The timetable already names the firing: remove occurrence=@day.\n"},
        {"occurrence=@daily", "The field occurrence must be an instant, @minute, @hour, @day or @firing, or a name"},
        {"occurrence=Daily", "under the fixed name Daily, the job would run only once. Use @day"},
        {"occurrence=backup-$DATE", "placeholder"},
        {"occurrence=`date`", "placeholder"},
        {"occurrence={{ ds }}", "placeholder"},
        {"occurrence=backup-%25F", "placeholder"},
        {"timezone=UTC", "The field timezone needs a timetable: add cron='0 3 * * *' or every=15m.\n"},
        {"window=1h", "The field window needs a timetable"},
        {"occurrence=@day&attempts=2", "The field attempts needs a timetable"},
        {"holder=db+1", PLUS_ADVICE " Example: holder=db-1\n"},
        {"occurrence=2027-03-01T03:00:00+01:00", PLUS_ADVICE},
        {"cron=@daily&timezone=Etc/GMT+1", PLUS_ADVICE},
        {"cron=0 3 * * tue#2+2", PLUS_ADVICE},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct parsed parsed;
        parse(&parsed, (struct sent){.content_type = FORM, .body = wrong[i][0]});
        const struct slice line = buffer_slice(&parsed.answer.body);
        if (parsed.answer.status != 400 || memmem(line.base, line.len, wrong[i][1], strlen(wrong[i][1])) == nullptr) {
            fail_msg("%s: %u %.*s", wrong[i][0], parsed.answer.status, SLICE_PRINT(line));
        }
        parsed_close(&parsed);
    }
}

static void an_outcome_is_one_line_with_its_numbers(void **state)
{
    (void)state;
    const struct grant_view grant = full_grant();
    const struct {
        struct outcome outcome;
        unsigned status;
        const char *line;
    } cases[] = {
        {{.code = OUTCOME_DONE, .has_grant = true, .grant = grant}, 201, "9007199254740991\n"},
        {{.code = OUTCOME_LOCK_HELD, .holders = &grant, .n_holders = 1},
         409,
         "schedule db.backup skipped — lock held by peer n1\n"},
        {{.code = OUTCOME_OUTSIDE_WINDOW, .notes.next_s = 1772330400},
         409,
         "schedule db.backup skipped — no firing is due; the next firing is at 2026-03-01T02:00:00Z\n"},
        {{.code = OUTCOME_COOLING_DOWN, .remaining_ms = 299001},
         409,
         "schedule db.backup skipped — the job is cooling down; try again in 5m\n"},
        {{.code = OUTCOME_FROZEN, .has_freeze = true, .freeze = full_freeze()},
         409,
         "schedule db.backup skipped — paused by kim (scope db.*) for another 30m1s\n"},
        {{.code = OUTCOME_TTL_TOO_SHORT, .minimum_ms = 630000, .maximum_ms = 3600000, .margin_ms = 30000},
         422,
         "The TTL must cover the job's estimate and a safety margin of 30s. Send ttl=10m30s or more.\n"},
        {{.code = OUTCOME_TTL_TOO_LONG, .minimum_ms = 30000, .maximum_ms = 3600000},
         422,
         "The TTL is longer than the job allows. Send ttl=1h or less.\n"},
        {{.code = OUTCOME_TTL_TOO_LONG, .minimum_ms = 7230000, .maximum_ms = 3600000},
         422,
         "No TTL is possible: the estimate and the safety margin need 2h30s, and the job allows 1h. Send a smaller "
         "estimate.\n"},
        {{.code = OUTCOME_INVALID_FIELD, .field = "ttl_ms"},
         400,
         "The job has no estimate to derive a TTL from. Send ttl or estimate. Example: ttl=1h\n"},
        {{.code = OUTCOME_NO_TIMETABLE},
         422,
         "The job has no timetable, so it has no firings. Add cron='0 3 * * *' or every=15m.\n"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct api_answer answer;
        api_answer_init(&answer);
        answer.is_text = true;
        api_render_outcome(&acquire_request, &cases[i].outcome, &answer);
        assert_answer(&answer, cases[i].status, TEXT, cases[i].line);
        api_answer_close(&answer);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_form_gives_the_command_of_its_json_twin),
        cmocka_unit_test(a_renewal_is_a_token_and_perhaps_a_ttl),
        cmocka_unit_test(every_other_body_is_json),
        cmocka_unit_test(the_error_for_a_multipart_form_names_the_right_option),
        cmocka_unit_test(a_client_can_ask_for_json),
        cmocka_unit_test(a_wrong_form_is_shown_the_right_one),
        cmocka_unit_test(an_outcome_is_one_line_with_its_numbers),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
