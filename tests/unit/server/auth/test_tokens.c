/* Parsing of the --tokens file, and the per-address rate limit on unknown API tokens. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "auth/rate_limit.h"
#include "auth/tokens.h"

/* SHA-256 of "a", "b" and "c". */
#define A "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb"
#define B "3e23e8160039594a33894f6564e1b1348bbd7a0088d42c4acb73eeaed59c009d"
#define C "2e7d2c03a9507ae265ecf5b5356885a53393a2029d241394997265a1a25aefc6"

static struct tokens *parse(const char *text)
{
    struct error_text error = {{0}};
    struct tokens *tokens = nullptr;
    enum error failed = tokens_parse(slice_of(text), &tokens, &error);
    assert_string_equal(error.text, "");
    assert_int_equal(failed, ERROR_NONE);
    return tokens;
}

static void a_line_is_a_token(void **state)
{
    (void)state;
    struct tokens *tokens = parse("# comment\n\n  #\r\n"
                                  "ops admin * " A "\r\n"
                                  "\tweb-1  lock\tweb.*,app.*,web.a.*  host-1 " B "\n"
                                  "ro read b*,*,a* " C);
    assert_int_equal(tokens->n, 3);
    const struct token *ops = tokens_find(tokens, slice_of("a"));
    const struct token *web = tokens_find(tokens, slice_of("b"));
    const struct token *ro = tokens_find(tokens, slice_of("c"));
    assert_null(tokens_find(tokens, slice_of("d")));
    assert_null(tokens_find(tokens, slice_of("")));
    assert_null(tokens_find(tokens, slice_of(A)));
    assert_true(ops->permit.role == PERMIT_ADMIN && permit_covers_all(&ops->permit));
    assert_false(slice_is_present(ops->permit.holder));
    assert_int_equal(web->permit.role, PERMIT_LOCK);
    assert_true(slice_equal(web->permit.name, slice_of("web-1")) &&
                slice_equal(web->permit.holder, slice_of("host-1")));
    assert_int_equal(web->permit.n_prefixes, 2); /* sorted, and the redundant third prefix is dropped */
    assert_true(slice_equal(web->permit.prefixes[0], slice_of("app.")));
    assert_true(slice_equal(web->permit.prefixes[1], slice_of("web.")));
    assert_true(ro->permit.role == PERMIT_READ && ro->permit.n_prefixes == 1 && permit_covers_all(&ro->permit));
    tokens_close(tokens);
}

static void what_editors_add_is_ignored(void **state)
{
    (void)state;
    struct tokens *tokens = parse("\xef\xbb\xbf# comment\r\n \t\r\nops admin * " A " \t\r\n\xef\xbb\xbf"
                                  "ro read * " B "\r");
    assert_int_equal(tokens->n, 2);
    assert_true(slice_equal(tokens_find(tokens, slice_of("b"))->permit.name, slice_of("ro")));
    tokens_close(tokens);
}

static void a_comment_may_hold_any_byte_but_utf16_is_refused(void **state)
{
    (void)state;
    static const uint8_t commented[] = "# \0\xff\nops admin * " A;
    static const uint8_t utf16[] = "\xff\xfe#\0\n\0";
    struct error_text error;
    struct tokens *tokens;
    assert_int_equal(tokens_parse((struct slice){commented, sizeof commented - 1}, &tokens, &error), ERROR_NONE);
    tokens_close(tokens);
    assert_int_equal(tokens_parse((struct slice){utf16, sizeof utf16 - 1}, &tokens, &error), ERROR_INVALID);
    assert_non_null(strstr(error.text, "save the file as UTF-8"));
}

static void quotas_follow_the_digest(void **state)
{
    (void)state;
    struct tokens *tokens;
    struct error_text error;
    const char *text = "a lock * cn=h " A " max_waiters=0 max_schedules=999999999\nb lock * cn=h " B;
    assert_int_equal(tokens_parse(slice_of(text), &tokens, &error), ERROR_NONE);
    assert_int_equal(tokens->list[0]->max_waiters, 0);
    assert_int_equal(tokens->list[0]->max_schedules, 999999999);
    assert_true(tokens->list[1]->max_waiters == TOKEN_NO_QUOTA && tokens->list[1]->max_schedules == TOKEN_NO_QUOTA);
    for (size_t i = 0; i < 2; i++) {
        assert_true(slice_equal(tokens->list[i]->permit.holder, slice_of("cn=h")));
    }
    tokens_close(tokens);
}

static void quotas_of_agents_and_schedules_imply_those_of_hosts_and_lists(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        uint64_t host_agents;
        uint64_t listed_jobs;
    } cases[] = {
        {"a lock * " A " max_waiters=1", TOKEN_NO_QUOTA, TOKEN_NO_QUOTA},
        {"a lock * " A " max_schedules=500 max_agents=200", 16, 100000},
        {"a lock * " A " max_schedules=0 max_agents=3", 16, 10000},
        {"a lock * " A " max_schedules=999999999 max_agents=999999999", 16, 500000},
        {"a lock * " A " max_schedules=500", TOKEN_NO_QUOTA, 500000},
        {"a lock * " A " max_agents=200 max_host_agents=64 max_listed_jobs=7", 64, 7},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        struct tokens *tokens;
        struct error_text error;
        assert_int_equal(tokens_parse(slice_of(cases[i].line), &tokens, &error), ERROR_NONE);
        assert_int_equal(tokens->list[0]->max_host_agents, cases[i].host_agents);
        assert_int_equal(tokens->list[0]->max_listed_jobs, cases[i].listed_jobs);
        tokens_close(tokens);
    }
}

static void a_wrong_line_is_named_and_not_repeated(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        const char *says;
    } wrong[] = {
        {"", "it contains no token"},
        {"SECRET", "line 1: a line is NAME ROLE"},
        {"a read SECRET", "line 1: a line is NAME ROLE"},
        {"a lock * h " A " more", "line 1: a line is NAME ROLE"},
        {"ok read * " B "\n\na/SECRET read * " A, "line 3: the name is"},
        {"a SECRET * " A, "line 1: the role is not one of"},
        {"a read SECRET " A, "line 1: each prefix ends with a *"},
        {"a read a*, " A, "line 1: each prefix ends with a *"},
        {"a read SECRET/* " A, "line 1: a prefix is not a valid start"},
        {"a read a*b* " A, "line 1: a prefix is not a valid start"},
        {"a admin a* " A, "line 1: an admin has full access"},
        {"a lock web.* cache.* " A, "line 1: the holder ends in *"},
        {"a read web.* cache.* " A, "line 1: the holder ends in *"},
        {"a admin * " A "  -", "line 1: remove the \"-\""},
        {"a lock * h " A " *- max_waiters=1", "line 1: remove the \"-\""},
        {"a admin * " A " SECRET", "line 1: only quotas may follow"},
        {"# comment\ra read * " A "\r", "its lines end in CR alone"},
        {"a read * h " A, "line 1: only a token with the role lock"},
        {"a lock * SECRET\x80 " A, "line 1: the holder is"},
        {"a lock * SECRET", "line 1: the last field is not a SHA-256"},
        {"a read * " A "0", "line 1: the last field is not a SHA-256"},
        {"a lock * " A " max_locks=1", "line 1: a quota is"},
        {"a lock * " A " max_listed_jobs=0", "line 1: max_host_agents and max_listed_jobs are at least 1"},
        {"a lock * " A " max_waiters=", "line 1: a quota is"},
        {"a lock * " A " max_waiters=SECRET", "line 1: a quota is"},
        {"a lock * " A " max_waiters=-1", "line 1: a quota is"},
        {"a lock * " A " max_schedules=1000000000", "line 1: a quota is"},
        {"a lock * " A " max_waiters=1 max_waiters=1", "line 1: a quota is"},
        {"a lock * h " A
         " max_waiters=1 max_schedules=1 max_streams=1 max_agents=1 expires=2027-01-01T00:00:00Z max_waiters=1"
         " max_host_agents=1 max_listed_jobs=1",
         "line 1: a line is NAME ROLE"},
        {"a lock * " A " expires=2027-01-01", "line 1: expires= takes"},
        {"a lock * " A " expires=1969-01-01T00:00:00Z", "line 1: expires= takes"},
        {"a lock * " A " expires=2027-01-01T00:00:00Z expires=2028-01-01T00:00:00Z", "line 1: expires= takes"},
        {"a lock * expires=2027-01-01T00:00:00Z " A, "line 1: expires= goes at the end"},
        {"a lock * max_waiters=1 " A, "line 1: quotas go at the end"},
        {"a read * g" B, "line 1: the last field is not a SHA-256"},
        {"a read * " A "\na read * " B, "line 2: the name duplicates an earlier line"},
        {"a read * " A "\nb read * " A, "line 2: the secret duplicates an earlier line"},
    };
    for (size_t i = 0; i < _Countof(wrong); i++) {
        struct error_text error;
        struct tokens *tokens;
        assert_int_equal(tokens_parse(slice_of(wrong[i].line), &tokens, &error), ERROR_INVALID);
        assert_null(tokens);
        if (strncmp(error.text, wrong[i].says, strlen(wrong[i].says)) != 0 ||
            strstr(error.text, "SECRET ") != nullptr) {
            assert_string_equal(error.text, wrong[i].says);
        }
    }
}

static void tokens_and_prefixes_are_limited(void **state)
{
    (void)state;
    struct buffer text;
    struct error_text error;
    struct tokens *tokens;
    buffer_init(&text);
    for (unsigned i = 0; i <= LIMIT_TOKENS; i++) {
        if (i == LIMIT_TOKENS) {
            assert_int_equal(tokens_parse(buffer_slice(&text), &tokens, &error), ERROR_NONE);
            tokens_close(tokens);
        }
        buffer_printf(&text, "t%u read * %064x\n", i, i);
    }
    assert_int_equal(tokens_parse(buffer_slice(&text), &tokens, &error), ERROR_INVALID);
    assert_string_equal(error.text, "line 1001: there are more than 1000 tokens");
    buffer_clear(&text);
    buffer_printf(&text, "t read ");
    for (unsigned i = 0; i < LIMIT_TOKEN_PREFIXES; i++) {
        buffer_printf(&text, "%s%c*", i == 0 ? "" : ",", 'a' + (int)i);
    }
    size_t len = text.len;
    buffer_printf(&text, " " A);
    assert_int_equal(tokens_parse(buffer_slice(&text), &tokens, &error), ERROR_NONE);
    tokens_close(tokens);
    text.len = len;
    buffer_printf(&text, ",z* " A);
    assert_int_equal(tokens_parse(buffer_slice(&text), &tokens, &error), ERROR_INVALID);
    assert_string_equal(error.text, "line 1: there are more than 16 prefixes");
    buffer_close(&text);
}

static void write_file(const char *path, size_t comment_bytes)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    (void)fprintf(file, "a read * " A "\n#");
    for (size_t i = 0; i < comment_bytes; i++) {
        (void)fputc('x', file);
    }
    assert_int_equal(fclose(file), 0);
}

static void a_file_is_read_up_to_its_bound(void **state)
{
    (void)state;
    char path[] = "/tmp/baton-tokens-XXXXXX";
    int fd = mkstemp(path);
    size_t rest = LIMIT_TOKENS_FILE_BYTES - strlen("a read * " A "\n#");
    struct error_text error;
    struct tokens *tokens;
    assert_true(fd >= 0);
    write_file(path, rest);
    assert_int_equal(tokens_read(path, &tokens, &error), ERROR_NONE);
    tokens_close(tokens);
    write_file(path, rest + 1);
    assert_int_equal(tokens_read(path, &tokens, &error), ERROR_INVALID);
    assert_non_null(strstr(error.text, "it is longer than 1048576 bytes"));
    (void)remove(path);
    assert_int_equal(tokens_read(path, &tokens, &error), ERROR_INVALID);
    assert_non_null(strstr(error.text, "can't open /tmp/baton-tokens-"));
    assert_int_equal(tokens_read("/tmp", &tokens, &error), ERROR_INVALID);
    assert_string_equal(error.text, "/tmp: it is not a file");
}

static void a_token_with_the_same_line_stays(void **state)
{
    (void)state;
    struct tokens *tokens = parse("a read * " A "\nb read * " B "\nc read * " C);
    struct token *a = token_use(tokens_find(tokens, slice_of("a")));
    struct token *b = token_use(tokens_find(tokens, slice_of("b")));
    struct token *c = token_use(tokens_find(tokens, slice_of("c")));
    tokens_replace(&tokens, parse("c read x* " C "\na read * " A));
    assert_true(a->is_current && !b->is_current && !c->is_current);
    assert_ptr_equal(tokens_find(tokens, slice_of("a")), a);
    assert_null(tokens_find(tokens, slice_of("b")));
    assert_int_equal(b->permit.role, PERMIT_READ); /* a removed token stays valid memory while in use */
    token_let_go(b);
    token_let_go(c);
    tokens_close(tokens);
    assert_false(a->is_current);
    token_let_go(a);
}

/* Returns the roles of the secrets "a", "b" and "c": r for read, l for lock, a for admin, and - if it is unknown. */
static const char *roles(const struct tokens *tokens)
{
    static char text[4];
    for (size_t i = 0; i < 3; i++) {
        const struct token *token = tokens_find(tokens, (struct slice){.base = (const uint8_t *)"abc" + i, .len = 1});
        text[i] = "-rla"[token == nullptr ? 0 : token->permit.role];
    }
    return text;
}

#define LINE_A "a admin * " A "\n"
#define LINE_B "b lock * " B " max_agents=20 expires=2099-01-01T00:00:00Z\n"
#define LINE_C "c read * " C "\n"
#define BEFORE LINE_A "# the hosts\n" LINE_B LINE_C

static void a_reload_applies_valid_lines_and_keeps_mistyped_tokens(void **state)
{
    (void)state;
    static const struct {
        const char *text, *roles, *fault;
    } rows[] = {
        {LINE_A "b read * " B " expires=2099-03-01\n", "al-", "f: line 2: expires="},
        {"b lok * " B "\n # " LINE_C "a read * " A "\n", "rl-", "f: line 1: the role"},
        {LINE_A "b,lock,*,\"3E23E8160039594A33894F6564E1B1348BBD7A0088D42C4ACB73EEAED59C009D\"\n", "al-", "f: line 2"},
        {LINE_A "b lock * " B LINE_C, "alr", "f: line 2"},
        {LINE_A "b lock * host#1 " B " # replaces " C "\n", "al-", "f: line 2"},
        {LINE_A "b lock * " B "#instead of " C "\n", "al-", "f: line 2"},
        {LINE_A "gone# " LINE_C, "a--", "f: line 2"},
        {LINE_A "b lock * 3e23e816\n" LINE_C, "a-r", "f: line 2"},
        {LINE_A "a lock * " B "\n", "al-", "f: line 2: the name duplicates"},
        {"b lok * " B "\nb read * " B "\n", "-r-", "f: line 1"},
        {LINE_A "c read * " C, "a-r", ""},
        {LINE_A "# c read * " C, "a--", ""},
        {LINE_A "b lokc * " B, "al-", "f: line 2: the role"},
        {LINE_A "b lock " B, "al-", "f: line 2: a line is"},
        {LINE_A "b lock * " B " max_agent=2", "al-", "f: line 2: a quota"},
        {LINE_A "a lock * " B " max_agents=2", "al-", "f: line 2: the name duplicates"},
        {LINE_A "removed on Tuesday", "a--", "f: line 2: a line is"},
        {"", "alr", "f: it contains no token"},
        {"# " LINE_A "b lok * " B "\n", "alr", "f: line 2"},
    };
    for (size_t i = 0; i < _Countof(rows); i++) {
        struct tokens *tokens = parse(BEFORE);
        for (int round = 0; round < 2; round++) {
            struct error_text fault;
            (void)!tokens_reload(&tokens, "f", slice_of(rows[i].text), &fault);
            assert_string_equal(roles(tokens), rows[i].roles);
            fault.text[rows[i].fault[0] == 0 ? 1 : strlen(rows[i].fault)] = 0;
            assert_string_equal(fault.text, rows[i].fault);
        }
        tokens_close(tokens);
    }
}

static void a_file_that_is_cut_off_within_a_line_changes_nothing(void **state)
{
    (void)state;
    struct tokens *tokens = parse(BEFORE);
    for (struct slice text = slice_of(BEFORE); --text.len > 0;) {
        struct error_text fault;
        if (text.base[text.len] != '\n' && text.base[text.len - 1] != '\n') {
            assert_int_equal(tokens_reload(&tokens, "f", text, &fault), ERROR_INVALID);
            assert_non_null(strstr(fault.text, "f: line "));
            assert_string_equal(roles(tokens), "alr");
        }
    }
    tokens_close(tokens);
}

static void a_file_that_is_cut_off_within_a_new_line_changes_nothing(void **state)
{
    (void)state;
    static const char *const texts[] = {
        LINE_A "d admin * " B " expires=2099-04-30T23:59:59.5+05:30",
        LINE_A "d read db.*,web.* " B " max_waiters=1 max_streams=1 max_schedules=1 expires=2099-12-01T00:00:00Z",
        LINE_A "d lock * host#1 " B " max_agents=1 max_host_agents=1 max_listed_jobs=1",
    };
    struct tokens *tokens = parse(BEFORE);
    struct error_text fault;
    for (size_t i = 0; i < _Countof(texts); i++) {
        for (struct slice text = slice_of(texts[i]); --text.len > strlen(LINE_A);) {
            struct tokens *valid;
            if (tokens_parse(text, &valid, &fault) != ERROR_NONE) {
                assert_int_equal(tokens_reload(&tokens, "f", text, &fault), ERROR_INVALID);
            }
            tokens_close(valid);
        }
    }
    static const uint8_t unwritten[256] = LINE_A;
    assert_int_equal(tokens_reload(&tokens, "f", (struct slice){.base = unwritten, .len = sizeof unwritten}, &fault),
                     ERROR_INVALID);
    assert_string_equal(roles(tokens), "alr");
    tokens_close(tokens);
}

/* ---- failures ---- */

static uint64_t fail_from(struct rate_limit *rate_limit, uint32_t address, uint64_t now_ms)
{
    uint8_t bytes[RATE_LIMIT_ADDRESS_BYTES] = {[10] = 0xff, [11] = 0xff};
    memcpy(bytes + 12, &address, 4);
    return rate_limit_count_failure(rate_limit, bytes, now_ms);
}

static void failures_are_limited_per_address_and_minute(void **state)
{
    (void)state;
    struct rate_limit *rate_limit = calloc(1, sizeof *rate_limit);
    for (unsigned i = 0; i < LIMIT_TOKEN_FAILURES; i++) {
        assert_int_equal(fail_from(rate_limit, 1, 1000), 0);
    }
    assert_int_equal(fail_from(rate_limit, 1, 1000), RATE_LIMIT_WINDOW_MS);
    assert_int_equal(fail_from(rate_limit, 1, 2000), RATE_LIMIT_WINDOW_MS - 1000);
    assert_int_equal(fail_from(rate_limit, 2, 2000), 0);
    assert_int_equal(fail_from(rate_limit, 1, 1000 + RATE_LIMIT_WINDOW_MS), 0);
    free(rate_limit);
}

static void the_number_of_tracked_addresses_is_limited(void **state)
{
    (void)state;
    struct rate_limit *rate_limit = calloc(1, sizeof *rate_limit);
    for (uint32_t address = 0; address < LIMIT_TOKEN_ADDRESSES; address++) {
        for (unsigned i = 0; i < LIMIT_TOKEN_FAILURES; i++) {
            assert_int_equal(fail_from(rate_limit, address, 1000 + address), 0);
        }
    }
    assert_int_not_equal(fail_from(rate_limit, 0, 3000), 0);
    assert_int_equal(fail_from(rate_limit, LIMIT_TOKEN_ADDRESSES, 3000), 0); /* evicts the oldest address */
    assert_int_not_equal(fail_from(rate_limit, 1, 3000), 0);
    assert_int_equal(fail_from(rate_limit, 0, 3000), 0);
    free(rate_limit);
}

static void a_network_of_ipv6_is_one_address(void **state)
{
    (void)state;
    struct rate_limit *rate_limit = calloc(1, sizeof *rate_limit);
    uint8_t address[RATE_LIMIT_ADDRESS_BYTES] = {0x20, 1, 0xd, 0xb8};
    for (unsigned i = 0; i < LIMIT_TOKEN_FAILURES; i++) {
        address[15] = (uint8_t)i;
        assert_int_equal(rate_limit_count_failure(rate_limit, address, 1000), 0);
    }
    assert_int_not_equal(rate_limit_count_failure(rate_limit, address, 1000), 0);
    address[7] = 1;
    assert_int_equal(rate_limit_count_failure(rate_limit, address, 1000), 0);
    free(rate_limit);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_line_is_a_token),
        cmocka_unit_test(what_editors_add_is_ignored),
        cmocka_unit_test(a_comment_may_hold_any_byte_but_utf16_is_refused),
        cmocka_unit_test(quotas_follow_the_digest),
        cmocka_unit_test(quotas_of_agents_and_schedules_imply_those_of_hosts_and_lists),
        cmocka_unit_test(a_wrong_line_is_named_and_not_repeated),
        cmocka_unit_test(tokens_and_prefixes_are_limited),
        cmocka_unit_test(a_file_is_read_up_to_its_bound),
        cmocka_unit_test(a_token_with_the_same_line_stays),
        cmocka_unit_test(a_reload_applies_valid_lines_and_keeps_mistyped_tokens),
        cmocka_unit_test(a_file_that_is_cut_off_within_a_line_changes_nothing),
        cmocka_unit_test(a_file_that_is_cut_off_within_a_new_line_changes_nothing),
        cmocka_unit_test(failures_are_limited_per_address_and_minute),
        cmocka_unit_test(the_number_of_tracked_addresses_is_limited),
        cmocka_unit_test(a_network_of_ipv6_is_one_address),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
