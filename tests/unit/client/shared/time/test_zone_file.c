/* Where zones are looked up, and files that the C library would silently read as UTC. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "shared/time/zone.h"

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

/* TZDIR first has no Etc/UTC, as in an image without tzdata, and then a mounted /etc/localtime in its place. */
static void test_utc_needs_no_file(void **state)
{
    (void)state;
    static const char *const names[] = {"UTC", "Etc/UTC", "etc/utc"};
    char folder[] = "/tmp/baton-utc-XXXXXX";
    char etc[64];
    char covered[64];
    assert_non_null(mkdtemp(folder));
    (void)snprintf(etc, sizeof etc, "%s/Etc", folder);
    (void)snprintf(covered, sizeof covered, "%s/Etc/UTC", folder);
    assert_int_equal(mkdir(etc, 0700) | setenv("TZDIR", folder, 1), 0);
    for (int is_covered = 0; is_covered <= 1; is_covered++) {
        assert_true(!is_covered || symlink("/usr/share/zoneinfo/Asia/Tokyo", covered) == 0);
        for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
            struct zone zone;
            char why[256];
            assert_true(zone_make(&zone, names[i], WINTER_S, why, sizeof why));
            assert_int_equal(zone_offset(&zone, WINTER_S), 0);
            assert_string_equal(zone.name, names[i]);
            assert_true(zone_names_match(names[i], "UTC"));
        }
    }
    assert_int_equal(unsetenv("TZDIR") | unlink(covered), 0);
    assert_int_equal(rmdir(etc), 0);
    assert_int_equal(rmdir(folder), 0);
}

/* Slim files are zic's default, and Alpine ships them. They omit the transitions that the footer's rule implies. */
static void test_slim_files_equal_the_system_ones(void **state)
{
    (void)state;
    static const char *const names[] = {"Europe/Berlin",     "Europe/Dublin",       "America/New_York", "America/Nuuk",
                                        "Africa/Casablanca", "Australia/Lord_Howe", "Asia/Tokyo",       "Etc/GMT-14"};
    char folder[] = "/tmp/baton-slim-XXXXXX";
    char command[256];
    assert_non_null(mkdtemp(folder));
    (void)snprintf(command, sizeof command, "/usr/sbin/zic -b slim -d %s /usr/share/zoneinfo/tzdata.zi", folder);
    assert_int_equal(system(command), 0);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct zone slim;
        struct zone usual;
        char why[256];
        assert_true(zone_make(&usual, names[i], WINTER_S, why, sizeof why));
        assert_int_equal(setenv("TZDIR", folder, 1), 0);
        assert_true(zone_make(&slim, names[i], WINTER_S, why, sizeof why));
        assert_int_equal(unsetenv("TZDIR"), 0);
        for (int64_t at_s = WINTER_S; at_s < usual.end_s; at_s += 1800) {
            assert_int_equal(zone_offset(&slim, at_s), zone_offset(&usual, at_s));
        }
    }
    (void)snprintf(command, sizeof command, "rm -r %s", folder);
    assert_int_equal(system(command), 0);
}

static void test_a_file_without_transitions_follows_its_footer(void **state)
{
    (void)state;
    /* A minimal TZif block: the header, one local time type, and one byte of abbreviations. */
    const uint8_t block[44 + 6 + 1] = {'T', 'Z', 'i', 'f', '2', [39] = 1, [43] = 1};
    char path[] = "/tmp/baton-zone-XXXXXX";
    int file = mkstemp(path);
    assert_int_equal(write(file, block, sizeof block), sizeof block);
    assert_int_equal(write(file, block, sizeof block), sizeof block);
    assert_true(dprintf(file, "\nCET-1CEST,M3.5.0,M10.5.0/3\n") > 0);
    assert_int_equal(setenv("TZDIR", "/tmp", 1), 0);

    struct zone zone;
    char why[256];
    assert_true(zone_make(&zone, path + strlen("/tmp/"), WINTER_S, why, sizeof why));
    assert_int_equal(zone_offset(&zone, WINTER_S), 3600);
    assert_int_equal(zone_offset(&zone, WINTER_S + 180 * 86400), 7200);
    assert_int_equal(unsetenv("TZDIR") | close(file) | unlink(path), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_letter_case_does_not_matter),
        cmocka_unit_test(test_tzdir_is_honoured_and_every_truncation_is_refused),
        cmocka_unit_test(test_utc_needs_no_file),
        cmocka_unit_test(test_slim_files_equal_the_system_ones),
        cmocka_unit_test(test_a_file_without_transitions_follows_its_footer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
