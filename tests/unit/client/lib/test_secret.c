/* Token files as editors and shells write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "baton.h"
#include "lib/secret.h"

#define BYTES(text_) text_, sizeof(text_) - 1

static int file;
static char path[64];

static void file_set(const char *bytes, size_t len)
{
    assert_int_equal(ftruncate(file, 0), 0);
    assert_int_equal(pwrite(file, bytes, len, 0), len);
}

static void test_encodings_line_ends_and_blanks_give_the_same_secret(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        size_t len;
    } files[] = {
        {BYTES("xyz")},
        {BYTES("xyz\r\n")},
        {BYTES("xyz \n")},
        {BYTES("\n\t xyz\t\r\n\r\n")},
        {BYTES("\xef\xbb\xbfxyz\r\n")},
    };
    for (size_t i = 0; i < _Countof(files); i++) {
        char secret[SECRET_BYTES_MAX + 1];
        char why[256];
        file_set(files[i].bytes, files[i].len);
        assert_int_equal(secret_read(path, secret, why, sizeof why), SECRET_OK);
        assert_string_equal(secret, "xyz");
    }
}

static void assert_open_fails(const char *token_file, const char *cause)
{
    struct baton *client;
    struct baton_result result;
    assert_int_equal(baton_open(&(struct baton_options){.token_file = token_file}, &client, &result), BATON_INVALID);
    assert_null(client);
    assert_non_null(strstr(result.text, cause));
    assert_null(strstr(result.text, "xyz"));
}

static void test_a_malformed_secret_is_refused_at_open(void **state)
{
    (void)state;
    static const struct {
        const char *bytes;
        size_t len;
        const char *cause;
    } files[] = {
        {BYTES("Bearer xyz\n"), "blank"},
        {BYTES("# web-1\nxyz\n"), "several lines"},
        {BYTES("xyz\xc2\xa0\n"), "ASCII"},
        {BYTES("xyz\0"), "ASCII"},
        {BYTES("\xff\xfex\0y\0z\0\r\0\n\0"), "save the file as UTF-8"},
        {BYTES("\0x\0y\0z\0\n"), "save the file as UTF-8"},
    };
    for (size_t i = 0; i < _Countof(files); i++) {
        file_set(files[i].bytes, files[i].len);
        assert_open_fails(path, files[i].cause);
    }
    assert_open_fails("/", "Is a directory");
    assert_open_fails("/etc/baton/token\r", "control character");
}

static void test_the_length_has_a_limit(void **state)
{
    (void)state;
    char bytes[3 * SECRET_BYTES_MAX];
    memset(bytes, 'x', sizeof bytes);
    file_set(bytes, SECRET_BYTES_MAX);
    assert_int_equal(secret_check(path, nullptr, nullptr), SECRET_OK);
    file_set(bytes, SECRET_BYTES_MAX + 1);
    assert_open_fails(path, "too long");
    file_set(bytes, sizeof bytes);
    assert_open_fails(path, "too long");
}

static void test_an_empty_file_fails_the_first_call(void **state)
{
    (void)state;
    struct baton_options options = {.endpoints = "127.0.0.1:1\r\n", .holder = "a", .token_file = path};
    struct baton *client;
    struct baton_lock *lock;
    struct baton_result result;
    file_set(BYTES("\r\n"));
    assert_int_equal(baton_open(&options, &client, &result), BATON_OK);
    assert_int_equal(baton_acquire(client, &(struct baton_request){.schedule = "a"}, &lock, &result), BATON_INVALID);
    assert_non_null(strstr(result.text, "is empty"));
    baton_close(client);
}

int main(void)
{
    file = memfd_create("secret", MFD_CLOEXEC);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_encodings_line_ends_and_blanks_give_the_same_secret),
        cmocka_unit_test(test_a_malformed_secret_is_refused_at_open),
        cmocka_unit_test(test_the_length_has_a_limit),
        cmocka_unit_test(test_an_empty_file_fails_the_first_call),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
