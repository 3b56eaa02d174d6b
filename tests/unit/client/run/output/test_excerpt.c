/* What a failed job reports of its output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "run/output/excerpt.h"

static char *variables[] = {(char[]){"DB_Password=two words"},
                            (char[]){"SSH_KEY=first line\r\nsecond line"},
                            (char[]){"OTHER_SECRET=words apart"},
                            (char[]){"PASSES=1"},
                            (char[]){"HOME=/root"},
                            (char[]){"MYSQL_PWD=hunter2"},
                            (char[]){"PWD=/srv/app"},
                            (char[]){"OLDPWD=/srv/old"},
                            nullptr};

static void expect(const char *output, size_t size, const char *expected)
{
    char text[256];
    excerpt_render(output, strlen(output), variables, text, size);
    assert_string_equal(text, expected);
}

static void secrets_are_masked(void **state)
{
    static const char *const rows[][2] = {
        {"said two words, exit 1 in /root", "said ***, exit 1 in /root"},
        {"two words apart.", "***."},
        {"> first line\n> second line", "> ***\n> ***"},
        {"two \x1b[1mwords\x1b[0m", "***"},
        {"API_TOKEN=abc USER=me --api-key=k=1 x", "API_TOKEN=*** USER=me --api-key=*** x"},
        {"PASS='a b' secret = \"c \\\" d\" KEY= e", "PASS=*** secret = *** KEY= e"},
        {"KEY=\"open\nnext", "KEY=***\nnext"},
        {"Get \"http://h/?token=abc\": refused", "Get \"http://h/?token=*** refused"},
        {"hunter2 in /srv/app and /srv/old, PWD=/srv Pwd=x", "*** in /srv/app and /srv/old, PWD=/srv Pwd=***"},
        {"{\"password\": \"a b\", \"id\": 1, 'api_key':'c' }", "{\"password\": *** \"id\": 1, 'api_key':*** }"},
        {"password: x y\nsecret:\nkey.c:12", "password: *** y\nsecret:\nkey.c:12"},
        {"Authorization: Bearer a.b-c failed; token: bearer d", "Authorization: Bearer *** failed; token: *** ***"},
        {"{\"secret\": {\"password\": \"a b\"}} c", "{\"secret\": *** *** c"},
        {"invalid token: password: a key=pass='b c' d", "invalid token: *** *** key=*** d"},
        {"UID=sa;PWD=a \"PWD\": \"b\" \"OLDPWD\": \"/srv\"", "UID=sa;PWD=*** \"PWD\": *** \"OLDPWD\": \"/srv\""},
        {"KeyError: 'id' (id)=(1)", "KeyError: 'id' (id)=(1)"},
        {"{User:a Password:b} Key:\"c d\" PKey::Error", "{User:a Password:*** Key:*** PKey::Error"},
        {"u:p:@/s@tcp(db:3306)/app u:p@/app u:p@tcp/app", "u:***@tcp(db:3306)/app u:***@/app u:***@tcp/app"},
        {"app:1@sha256:2 at: u@tcp(db:3306)/app", "app:1@sha256:2 at: u@tcp(db:3306)/app"},
        {"pg://u:p@h/a@b redis://:p@ss@h", "pg://u:***@h/a@b redis://:***@h"},
        {"s3://id:ab/c+d@h,ftp://a:b@c", "s3://id:***@h,ftp://a:***@c"},
        {"http://h:80/a@b ssh://git@h:22 http://h/a:b@c", "http://h:80/a@b ssh://git@h:22 http://h/a:b@c"},
    };
    (void)state;
    for (size_t i = 0; i < _Countof(rows); i++) {
        expect(rows[i][0], 256, rows[i][1]);
    }
}

static void a_short_word_is_a_plain_setting_unless_its_name_suggests_a_secret(void **state)
{
    static const char *const plain[] = {"SESSION_DRIVER=file", "FILESYSTEM_DISK=local", "APP_DEBUG=true",
                                        "DB_HOST=primary",     "MAPPING=none",          "MODE=secret"};
    static const char *const masked[] = {"A=abcdefgh",   "A=File",       "A=file1",        "A=a file",
                                         "db_pass=file", "DBPW=file",    "SIM_PIN=file",   "SMTP_AUTH=file",
                                         "CREDS=file",   "WP_SALT=file", "DOOR_CODE=file", "SNMP_COMMUNITY=public"};
    (void)state;
    for (size_t i = 0; i < _Countof(plain); i++) {
        assert_true(excerpt_is_plain_setting(plain[i]));
    }
    for (size_t i = 0; i < _Countof(masked); i++) {
        assert_false(excerpt_is_plain_setting(masked[i]));
    }
}

static void the_cut_follows_the_masks_and_keeps_lines_and_characters_whole(void **state)
{
    (void)state;
    expect("one\ntwo\nsix\n\n", 12, "one\ntwo\nsix");
    expect("one\ntwo\nsix\n", 11, "two\nsix");
    expect("one\ntwo\nsix\n", 8, "two\nsix");
    expect("one\ntwo\nsix\n", 7, "six");
    expect("one\näöü", 6, "öü");
    expect("a long cause\nend", 12, "g cause\nend");
    expect("it is TOKEN=0123456789", 6, "N=***");
    expect("text", 1, "");
    expect("\n\n", 256, "");
}

static void expect_after_cut(const char *output, const char *expected)
{
    char text[256];
    struct screen *screen = test_calloc(1, sizeof *screen);
    screen_write(screen, output, strlen(output));
    screen->is_cut = true;
    excerpt_render_screen(screen, variables, text, sizeof text);
    assert_string_equal(text, expected);
    test_free(screen);
}

static void a_secret_that_began_before_the_output_stays_hidden(void **state)
{
    static char long_value[2 * SCREEN_BYTES];
    (void)state;
    expect_after_cut("wo words\nthe last line", "***\nthe last line");
    expect_after_cut("wo words, at the end", "***at the end");
    memset(long_value, 'x', SCREEN_BYTES);
    memset(long_value + SCREEN_BYTES, '\n', SCREEN_BYTES - 1);
    expect(long_value, 256, "***");
}

static void a_meter_leaves_its_last_step_however_the_output_is_split(void **state)
{
    static const char *const rows[][2] = {
        {"error\n\r  1%\r 50%\r100%", "error\n100%"},
        {"(Reading ... 5%\r(Reading ... 9 files)\r\r\nE: full\r\n", "(Reading ... 9 files)\nE: full"},
        {"1%\r2%\r", "2%"},
        {"a long step\rerror\n", "error"},
        {"error\n50%\r   \r", "error"},
        {"a\n\bb 10%\b\b\b20%\b\b\b", "a\nb 20%"},
        {"wait ◐\b◓\033[Ddone", "wait done"},
        {"error\n\033[?25l1%\033[1G2%\r\033[K", "error"},
        {"1%\033[2Kerror\033[K\n", "error"},
        {"error\na 1%\nb 1%\n\033[2Aa 2%\nb 2%\n", "error\na 2%\nb 2%"},
        {"error\n1%\n\033[1A2%\r\033[1B\033[1A3%\r\033[1Bend", "error\n3%\nend"},
        {"a\n\0337\033[24;0f\033[42mProgress: [ 20%]\033[49m\0338E: full", "a\nE: full"},
        {"\033[serror\n\033[u\033[2Jend", "error\nend"},
        {"a\033[99999999999Ab\033[1\nc", "b\nc"},
        {"TOKEN=abcdef\r100% ok", "100% ok"},
        {"hunx\bter2", "***"},
        {"trying two words\b|\b/", "trying ***/"},
        {"trying two words\b\b| \b\b/ \nfailed", "trying ***/ \nfailed"},
        {"hunter2\033[3D\033[K\nhunter2\b\b\b\b|", "***\nhun|"},
        {"1%\b\b2% two worlds", "2% two worlds"},
        {"hunter2\b\b|\rhunted", "hunted"},
    };
    (void)state;
    for (size_t i = 0; i < _Countof(rows); i++) {
        for (size_t split = 0; rows[i][0][split] != 0; split++) {
            char text[256];
            struct screen *screen = test_calloc(1, sizeof *screen);
            screen_write(screen, rows[i][0], split);
            screen_write(screen, rows[i][0] + split, strlen(rows[i][0] + split));
            excerpt_render_screen(screen, variables, text, sizeof text);
            assert_string_equal(text, rows[i][1]);
            test_free(screen);
        }
    }
}

static void a_meter_cannot_erase_the_other_streams_error(void **state)
{
    static const char *const writes[] = {"1%\n", "disk full\n", "\033[A2%\n\033[A3%\n"};
    char text[256];
    struct screen *screen = test_calloc(1, sizeof *screen);
    (void)state;
    for (size_t i = 0; i < _Countof(writes); i++) {
        screen_change_writer(screen);
        screen_write(screen, writes[i], strlen(writes[i]));
    }
    excerpt_render_screen(screen, variables, text, sizeof text);
    assert_string_equal(text, "1%\ndisk full\n3%");
    test_free(screen);
}

static void any_byte_becomes_text(void **state)
{
    static const char output[] = "a\0b\xff\x1b]0;t\a\xc2\x9b\r\n\t20%\xe2\x80";
    char text[256];
    (void)state;
    excerpt_render(output, sizeof output - 1, variables, text, sizeof text);
    assert_string_equal(text, "a\\x00b\\xff\\x1b]0;t\\x07\\x9b\n 20%\\xe2\\x80");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(secrets_are_masked),
        cmocka_unit_test(a_short_word_is_a_plain_setting_unless_its_name_suggests_a_secret),
        cmocka_unit_test(the_cut_follows_the_masks_and_keeps_lines_and_characters_whole),
        cmocka_unit_test(a_secret_that_began_before_the_output_stays_hidden),
        cmocka_unit_test(a_meter_leaves_its_last_step_however_the_output_is_split),
        cmocka_unit_test(a_meter_cannot_erase_the_other_streams_error),
        cmocka_unit_test(any_byte_becomes_text),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
