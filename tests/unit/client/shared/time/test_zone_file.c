/* Where zones are looked up, and files that the C library would silently read as UTC. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "shared/time/zone.h"
#include "shared/time/zone_cache.h"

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
        for (size_t i = 0; i < _Countof(names); i++) {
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

/* ---- links in tzdata.zi ---- */

/* Makes a temporary TZDIR the working directory. Its only zones are East (+09:00) and West (-05:00). */
static int enter_folder(void **state)
{
    char *folder = strdup("/tmp/baton-links-XXXXXX");
    *state = folder;
    assert_non_null(mkdtemp(folder));
    assert_int_equal(chdir(folder) | setenv("TZDIR", folder, 1), 0);
    return symlink("/usr/share/zoneinfo/Asia/Tokyo", "East") | symlink("/usr/share/zoneinfo/America/New_York", "West");
}

static int leave_folder(void **state)
{
    int result = unlink("East") | unlink("West") | unlink("tzdata.zi") | unsetenv("TZDIR") | chdir("/");
    result |= rmdir(*state);
    free(*state);
    return result;
}

static void write_source(const char *text)
{
    FILE *file = fopen("tzdata.zi", "w");
    assert_non_null(file);
    assert_true(fprintf(file, "# version 2027a\n%s", text) > 0);
    assert_int_equal(fclose(file), 0);
}

static void assert_zone(const char *name, int64_t offset_h)
{
    struct zone zone;
    char why[256];
    assert_true(zone_make(&zone, name, WINTER_S, why, sizeof why));
    assert_int_equal(zone_offset(&zone, WINTER_S), offset_h * 3600);
    assert_string_equal(zone.name, name);
}

static void assert_unknown(const char *name)
{
    struct zone zone;
    char why[256];
    char wanted[128];
    assert_false(zone_make(&zone, name, WINTER_S, why, sizeof why));
    (void)snprintf(wanted, sizeof wanted, "there is no time zone \"%s\"", name);
    assert_non_null(strstr(why, wanted));
}

static void test_a_name_without_a_file_follows_its_link(void **state)
{
    (void)state;
    write_source("Z Ruled 1 - CET\nL US/Eastern Chained\nL East US/Eastern-2\nL West US/Eastern\nL West East\n");
    assert_zone("US/Eastern", -5);
    assert_zone("us/EASTERN", -5);
    assert_zone("Chained", -5);
    assert_zone("East", 9); /* a file wins over a link */
    assert_unknown("US/East");
    assert_unknown("Eastern");
    assert_unknown("Ruled");
    assert_true(zone_has_file("East"));
    assert_false(zone_has_file("US/Eastern"));
}

static void test_a_missing_or_damaged_source_only_loses_links(void **state)
{
    (void)state;
    static const char *const damaged[] = {
        "L West Old", /* the name may have been longer */
        "L West",
        "L ",
        "L West\nOld\n",
        "L  Old\n",
        "L Gone Old\n",
        "L tzdata.zi Old\n",
        "L Old Old\n",
        "L Older Old\nL Old Older\n",
        "L West/4567890123456789012345678901234567890123456789012345678901234567890 Old\n",
    };
    assert_unknown("Old");
    for (size_t i = 0; i < _Countof(damaged); i++) {
        write_source(damaged[i]);
        assert_unknown("Old");
        assert_zone("West", -5);
    }
    assert_int_equal(unlink("tzdata.zi"), 0);
    assert_int_equal(mkfifo("tzdata.zi", 0600), 0);
    assert_unknown("Old");
}

static void test_a_cached_zone_follows_an_update_of_its_link(void **state)
{
    (void)state;
    struct zone_cache cache = {0};
    char why[256];
    int64_t now_s = time(nullptr) + 10; /* the cache does not trust the timestamp of a file that was just written */
    write_source("L West Old\n");
    const struct zone *zone = zone_cache_get(&cache, "Old", now_s, why, sizeof why);
    assert_non_null(zone);
    zone_cache_refresh(&cache, now_s + 1);
    assert_int_equal(zone->made_s, now_s);
    write_source("L East Old\n");
    zone_cache_refresh(&cache, now_s + 2);
    assert_int_equal(zone_offset(zone, now_s), 9 * 3600);
    zone_cache_close(&cache);
}

/* ---- kinds of zone files ---- */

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
    for (size_t i = 0; i < _Countof(names); i++) {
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
        cmocka_unit_test_setup_teardown(test_a_name_without_a_file_follows_its_link, enter_folder, leave_folder),
        cmocka_unit_test_setup_teardown(test_a_missing_or_damaged_source_only_loses_links, enter_folder, leave_folder),
        cmocka_unit_test_setup_teardown(test_a_cached_zone_follows_an_update_of_its_link, enter_folder, leave_folder),
        cmocka_unit_test(test_slim_files_equal_the_system_ones),
        cmocka_unit_test(test_a_file_without_transitions_follows_its_footer),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
