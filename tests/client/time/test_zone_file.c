/* Where zones are looked up, and files that the C library would silently read as UTC. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "time/zone.h"

enum { WINTER_S = 1767225600 /* 2026-01-01T00:00:00Z */ };

static void test_letter_case_does_not_matter(void **state)
{
    (void)state;
    struct zone zone;
    char why[256];
    assert_true(zone_make(&zone, "america/NEW_YORK", WINTER_S, why, sizeof why));
    assert_int_equal(zone_offset(&zone, WINTER_S), -5 * 3600);
    assert_false(zone_make(&zone, "Right/Europe/Berlin", WINTER_S, why, sizeof why));
}

static void test_tzdir_is_honoured_and_every_truncation_is_refused(void **state)
{
    (void)state;
    char bytes[8192];
    FILE *original = fopen("/usr/share/zoneinfo/Europe/Berlin", "rb");
    assert_non_null(original);
    ssize_t len = (ssize_t)fread(bytes, 1, sizeof bytes, original);
    assert_int_equal(fclose(original), 0);
    char path[] = "/tmp/baton-zone-XXXXXX";
    int file = mkstemp(path);
    const char *name = path + strlen("/tmp/");
    assert_int_equal(write(file, bytes, (size_t)len), len);
    assert_int_equal(setenv("TZDIR", "/tmp", 1), 0);

    struct zone zone;
    char why[256];
    assert_true(zone_make(&zone, name, WINTER_S, why, sizeof why));
    assert_int_equal(zone_offset(&zone, WINTER_S), 3600);
    assert_false(zone_make(&zone, "Asia/Tokyo", WINTER_S, why, sizeof why));
    assert_non_null(strstr(why, "TZDIR"));
    while (--len >= 0) {
        assert_int_equal(ftruncate(file, len), 0);
        assert_false(zone_make(&zone, name, WINTER_S, why, sizeof why));
        assert_non_null(strstr(why, "truncated"));
    }
    assert_int_equal(unsetenv("TZDIR") | close(file) | unlink(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_letter_case_does_not_matter),
        cmocka_unit_test(test_tzdir_is_honoured_and_every_truncation_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
