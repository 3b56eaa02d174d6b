/* Compares our parser of zone files (TZif) with the C library's. */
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
#include "shared/time/zone_rule.h"

enum { DAY_S = 86400 };
#define YEAR_2026_S INT64_C(1767225600)
#define YEAR_2040_S INT64_C(2208988800) /* the table reaches past the last transition of the files */

static int64_t libc_offset(int64_t at_s)
{
    time_t at = (time_t)at_s;
    struct tm local;
    assert_non_null(localtime_r(&at, &local));
    return local.tm_gmtoff;
}

static void libc_use(const char *tz)
{
    assert_int_equal(setenv("TZ", tz, 1), 0);
    tzset();
}

static void compare_zone(const char *name, int64_t now_s)
{
    struct zone zone;
    char why[256];
    assert_true(zone_make(&zone, name, now_s, why, sizeof why));
    assert_int_equal(zone.end_s, now_s + (int64_t)ZONE_REACH_DAYS * DAY_S);
    for (int i = 0; i < zone.count; i++) {
        int64_t end_s = i + 1 < zone.count ? zone.spans[i + 1].from_s : zone.end_s;
        assert_int_equal(zone_offset(&zone, end_s - 1), libc_offset(end_s - 1));
        for (int64_t at_s = zone.spans[i].from_s; at_s < end_s; at_s += INT64_C(25) * DAY_S) {
            if (zone_offset(&zone, at_s) != libc_offset(at_s)) {
                fail_msg("%s at %lld", name, (long long)at_s);
            }
        }
    }
}

static void test_every_zone_has_the_offsets_of_the_c_library(void **state)
{
    (void)state;
    FILE *list = fopen("/usr/share/zoneinfo/zone1970.tab", "r");
    assert_non_null(list);
    int count = 0;
    char name[ZONE_NAME_BYTES];
    for (char line[512]; fgets(line, sizeof line, list) != nullptr;) {
        if (line[0] != '#' && sscanf(line, "%*s %*s %63s", name) == 1) {
            libc_use(name);
            compare_zone(name, YEAR_2026_S);
            compare_zone(name, YEAR_2040_S);
            count++;
        }
    }
    assert_int_equal(fclose(list), 0);
    assert_true(count > 300);
}

static void test_each_form_of_a_rule(void **state)
{
    (void)state;
    static const char *const rules[] = {"AAA3BBB,J60/0,J300", "AAA-5:30BBB-7,59/-3,280/26:15",
                                        "<+10>-10<+11>,M10.5.0,M2.1.3/3", "IST-1GMT0,M10.5.0,M3.5.0/1", "<-03>3"};
    for (size_t i = 0; i < _Countof(rules); i++) {
        struct zone_rule rule;
        assert_true(zone_rule_parse(rules[i], &rule));
        libc_use(rules[i]);
        int64_t until_s;
        for (int64_t at_s = YEAR_2026_S; at_s < YEAR_2040_S; at_s = until_s) {
            int64_t offset_s = zone_rule_offset(&rule, at_s, &until_s);
            assert_int_equal(offset_s, libc_offset(at_s));
            assert_int_equal(offset_s, libc_offset(until_s < YEAR_2040_S ? until_s - 1 : YEAR_2040_S));
        }
    }
}

static void test_permanent_summer_time(void **state)
{
    (void)state;
    struct zone_rule rule;
    assert_true(zone_rule_parse("EST5EDT,0/0,J365/25", &rule));
    for (int64_t at_s = YEAR_2026_S; at_s < YEAR_2040_S;) {
        assert_int_equal(zone_rule_offset(&rule, at_s, &at_s), -4 * 3600);
    }
}

static void test_wrong_rules_are_refused(void **state)
{
    (void)state;
    static const char *const rules[] = {"",
                                        "CET",
                                        "C1",
                                        "<+1",
                                        "CET-1CEST",
                                        "CET-25",
                                        "CET-1CEST,M13.1.0,M1.1.0",
                                        "CET-1CEST,J0,J1",
                                        "CET-1CEST,1,2/168",
                                        "CET-1CEST,1,2,",
                                        "CET99999999999"};
    for (size_t i = 0; i < _Countof(rules); i++) {
        struct zone_rule rule;
        assert_false(zone_rule_parse(rules[i], &rule));
    }
}

static void test_the_host_zone_follows_tz_only_if_asked(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"Asia/Tokyo", "Asia/Tokyo"},
                                           {":Asia/Tokyo", "Asia/Tokyo"},
                                           {"", "UTC"},
                                           {"Etc/UTC", "UTC"},
                                           {":/usr/share/zoneinfo/Asia/Tokyo", "Asia/Tokyo"}};
    char system[ZONE_NAME_BYTES];
    char name[ZONE_NAME_BYTES];
    char why[256];
    assert_int_equal(unsetenv("TZ"), 0);
    assert_true(zone_host_name(true, system, why, sizeof why));
    for (size_t i = 0; i < _Countof(cases); i++) {
        libc_use(cases[i][0]);
        assert_true(zone_host_name(true, name, why, sizeof why));
        assert_string_equal(name, cases[i][1]);
        assert_true(zone_host_name(false, name, why, sizeof why));
        assert_string_equal(name, system);
    }
    libc_use("/dev/null");
    assert_false(zone_host_name(true, name, why, sizeof why));
    assert_non_null(strstr(why, "TZ=/dev/null"));
}

/* `cp ZONE /etc/localtime` and a bind mount both follow the symlink, and so replace the UTC file with another zone's
 * rules. */
static void test_a_link_to_utc_with_other_rules_is_not_utc(void **state)
{
    (void)state;
    char root[] = "/tmp/baton-zone-XXXXXX";
    char folder[64];
    char file[64];
    char link[64];
    char name[ZONE_NAME_BYTES];
    char why[256];
    assert_non_null(mkdtemp(root));
    (void)snprintf(folder, sizeof folder, "%s/zoneinfo", root);
    (void)snprintf(file, sizeof file, "%s/zoneinfo/UTC", root);
    (void)snprintf(link, sizeof link, "%s/localtime", root);
    assert_int_equal(mkdir(folder, 0700), 0);
    assert_int_equal(symlink("/usr/share/zoneinfo/Europe/London", file), 0);
    assert_int_equal(symlink("zoneinfo/UTC", link), 0);
    libc_use(link);
    bool is_named = zone_host_name(true, name, why, sizeof why);
    assert_int_equal(unlink(link) | unlink(file), 0);
    assert_int_equal(rmdir(folder), 0);
    assert_int_equal(rmdir(root), 0);
    assert_true(is_named);
    assert_string_equal(name, "Europe/London");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_zone_has_the_offsets_of_the_c_library),
        cmocka_unit_test(test_each_form_of_a_rule),
        cmocka_unit_test(test_permanent_summer_time),
        cmocka_unit_test(test_wrong_rules_are_refused),
        cmocka_unit_test(test_the_host_zone_follows_tz_only_if_asked),
        cmocka_unit_test(test_a_link_to_utc_with_other_rules_is_not_utc),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
