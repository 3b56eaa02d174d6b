/* Loads one sample configuration per file. Each file's first line gives the expected result: the error as "# LINE:
 * reason", or "# right" for a valid file. */
#include <dirent.h>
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

#include "agent/reader/reader.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */ };

static void read_wanted(const char *path, char *wanted, size_t size)
{
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    assert_non_null(fgets(wanted, (int)size, file));
    assert_int_equal(fclose(file), 0);
    wanted[strcspn(wanted, "\n")] = 0;
    assert_memory_equal(wanted, "# ", 2);
    memmove(wanted, wanted + 2, strlen(wanted) - 1);
}

/* Checks one sample file against its first line. Returns whether the configuration was valid. */
static bool check_file(const char *name)
{
    char path[512];
    char wanted[CONFIG_WHY_BYTES];
    char why[CONFIG_WHY_BYTES] = "";
    (void)snprintf(path, sizeof path, CONFIG_FILES "/%s", name);
    read_wanted(path, wanted, sizeof wanted);
    struct config *config = config_load(path, CONFIG_YAML, NOW_S, why);
    const char *said = config != nullptr ? "right" : why + strlen(path) + 1;
    said += *said == ' ';
    if (strcmp(said, wanted) != 0) {
        fail_msg("%s: \"%s\" instead of \"%s\"", name, said, wanted);
    }
    config_close(config);
    return strcmp(wanted, "right") == 0;
}

static void test_every_sample_file_gives_its_expected_result(void **state)
{
    (void)state;
    int right = 0;
    int wrong = 0;
    DIR *directory = opendir(CONFIG_FILES);
    assert_non_null(directory);
    for (struct dirent *entry; (entry = readdir(directory)) != nullptr;) {
        if (strstr(entry->d_name, ".yaml") != nullptr) {
            int *count = check_file(entry->d_name) ? &right : &wrong;
            ++*count;
        }
    }
    assert_int_equal(closedir(directory), 0);
    assert_true(right >= 3 && wrong >= 50);
}

static void test_a_loaded_job_has_its_settings(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    struct config *config = config_load(CONFIG_FILES "/right.yaml", CONFIG_YAML, NOW_S, why);
    assert_non_null(config);
    assert_string_equal(config->holder, "node-a");
    assert_string_equal(config->endpoints, "http://10.0.0.1:7420,http://10.0.0.2:7420");
    assert_string_equal(config->listen, CONFIG_LISTEN);
    assert_int_equal(config->job_count, 1);
    const struct config_job *job = &config->jobs[0];
    assert_string_equal(job->schedule, "compaction");
    assert_string_equal(job->timetable.zone->name, "Europe/Berlin");
    assert_string_equal(job->spec.command[1], "--all");
    assert_null(job->spec.command[2]);
    char **environment = config_job_environment(job);
    assert_string_equal(environment[0], "NICE=10");
    assert_null(environment[1]);
    free((void *)environment);
    assert_false(job->is_crontab_line);
    assert_int_equal(job->spec.window_ms, 4 * 3600000);
    assert_int_equal(job->spec.estimate_ms, 45 * 60000);
    assert_int_equal(job->needs_ms, 45 * 60000 + 30000);
    assert_int_equal(job->spec.ttl_ms, 0);
    assert_int_equal(job->spec.retry, 2);
    assert_int_equal(job->spec.jitter_ms, 5000);
    assert_false(job->spec.makes_up);
    config_close(config);
}

static void test_identity(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    struct config *named = config_load(CONFIG_FILES "/right-identity.yaml", CONFIG_YAML, NOW_S, why);
    struct config *one = config_load(CONFIG_FILES "/right.yaml", CONFIG_YAML, NOW_S, why);
    struct config *same = config_load(CONFIG_FILES "/.//right.yaml", CONFIG_YAML, NOW_S, why);
    struct config *other = config_load(CONFIG_FILES "/../config/right.yaml", CONFIG_YAML, NOW_S, why);
    assert_string_equal(named->name, "team-a");
    assert_int_equal(named->forget_after_ms, 5 * 60000);
    assert_string_equal(named->jobs[0].spec.description, "Nightly backup");
    assert_int_equal(named->jobs[0].line, 5);
    assert_int_equal(one->forget_after_ms, 7 * 86400000);
    assert_memory_equal(one->name, "right.yaml-", strlen("right.yaml-"));
    assert_string_equal(one->name, same->name);
    assert_string_not_equal(one->name, other->name);
    config_close(named);
    config_close(one);
    config_close(same);
    config_close(other);
}

static void test_defaults_and_what_a_job_says_itself(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    struct config *config = config_load(CONFIG_FILES "/right-defaults.yaml", CONFIG_YAML, NOW_S, why);
    assert_non_null(config);
    const struct config_job *job = &config->jobs[0];
    assert_null(config->listen);
    assert_string_equal(job->timetable.zone->name, "Australia/Lord_Howe");
    assert_int_equal(job->spec.window_ms, 3600000);
    char **environment = config_job_environment(job);
    assert_string_equal(environment[0], "A=one");
    assert_string_equal(environment[1], "B=two");
    assert_string_equal(environment[2], "C=");
    assert_null(environment[3]);
    free((void *)environment);
    config_close(config);
}

static void test_attempts_shell_and_on_failure(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    struct config *config = config_load(CONFIG_FILES "/right-attempts.yaml", CONFIG_YAML, NOW_S, why);
    assert_non_null(config);
    const struct config_job *jobs = config->jobs;
    assert_int_equal(jobs[0].spec.attempts, 3);
    assert_int_equal(jobs[0].spec.retry_delay_ms, 5000);
    assert_int_equal(jobs[0].spec.drain_ms, 60000);
    assert_string_equal(jobs[0].spec.directory, "/tmp");
    assert_string_equal(jobs[0].spec.command[0], "/bin/sh");
    assert_string_equal(jobs[0].spec.command[2], "date | wc");
    assert_string_equal(jobs[0].spec.on_failure[2], "echo failed");
    assert_string_equal(jobs[1].spec.command[0], "/bin/bash");
    assert_string_equal(jobs[1].spec.on_failure[1], "two words");
    assert_int_equal(jobs[2].spec.attempts, 1);
    assert_null(jobs[2].spec.on_failure);
    config_close(config);
}

static void test_a_file_that_is_not_there(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    assert_null(config_load("/nonexistent/agent.yaml", CONFIG_YAML, NOW_S, why));
    assert_string_equal(why, "/nonexistent/agent.yaml: it can't be read: No such file or directory");
    assert_null(config_load("/", CONFIG_YAML, NOW_S, why));
    assert_null(config_load("/dev/zero", CONFIG_YAML, NOW_S, why));
    assert_string_equal(why, "/dev/zero: it is larger than 16 MiB");
}

static void replace_link(const char *link, const char *target)
{
    (void)unlink(link);
    assert_int_equal(symlink(target, link), 0);
}

/* The clock is ahead of the zone files' timestamps, so that unchanged files are recognized. */
static void test_zones_follow_their_files(void **state)
{
    (void)state;
    const int64_t start_s = 4102444800; /* 2100-01-01T00:00:00Z */
    static const char *const spellings[] = {"Berlin", "BERLIN"};
    char why[CONFIG_WHY_BYTES] = "";
    char root[] = "/tmp/baton-zones-XXXXXX";
    char folder[64];
    char link[96];
    assert_non_null(mkdtemp(root));
    (void)snprintf(folder, sizeof folder, "%s/Europe", root);
    assert_int_equal(mkdir(folder, 0700) | setenv("TZDIR", root, 1), 0);
    for (size_t i = 0; i < _Countof(spellings); i++) {
        (void)snprintf(link, sizeof link, "%s/%s", folder, spellings[i]);
        replace_link(link, "/usr/share/zoneinfo/Asia/Tokyo");
        struct config *config = config_load(CONFIG_FILES "/right.yaml", CONFIG_YAML, start_s, why);
        assert_non_null(config);
        const struct zone *zone = config->jobs[0].timetable.zone;
        replace_link(link, "/usr/share/zoneinfo/Asia/Dubai");
        zone_cache_refresh(&config->zones, start_s);
        assert_int_equal(zone_offset(zone, start_s), 9 * 3600);
        zone_cache_refresh(&config->zones, start_s + 1);
        assert_int_equal(zone_offset(zone, start_s), 4 * 3600);
        zone_cache_refresh(&config->zones, start_s + 2);
        assert_int_equal(zone->made_s, start_s + 1);
        zone_cache_refresh(&config->zones, start_s + 2 * 86400);
        assert_int_equal(zone->made_s, start_s + 2 * 86400);

        replace_link(link, CONFIG_FILES "/right.yaml");
        zone_cache_refresh(&config->zones, start_s + 3);
        replace_link(link, "/nonexistent");
        zone_cache_refresh(&config->zones, start_s + 4);
        assert_int_equal(zone_offset(zone, start_s), 4 * 3600);
        replace_link(link, "/usr/share/zoneinfo/Asia/Tokyo");
        zone_cache_refresh(&config->zones, start_s + 5);
        assert_int_equal(zone_offset(zone, start_s), 9 * 3600);
        assert_int_equal(unlink(link), 0);
        config_close(config);
    }
    assert_int_equal(unsetenv("TZDIR") | rmdir(folder) | rmdir(root), 0);
}

static void test_what_defaults_and_parents_pass_on(void **state)
{
    (void)state;
    char why[CONFIG_WHY_BYTES] = "";
    struct config *config = config_load(CONFIG_FILES "/right-rolling.yaml", CONFIG_YAML, NOW_S, why);
    const struct config_job *report = &config->jobs[0];
    const struct config_job *vacuum = &config->jobs[1];
    assert_string_equal(report->schedule, "staging.report");
    assert_string_equal(report->spec.cron, "0 1 * * *");
    assert_string_equal(report->timetable.zone->name, "Asia/Tokyo");
    assert_int_equal(report->spec.constraints.pause_ms, 0);
    assert_true(report->spec.constraints.group == nullptr && report->limit == nullptr &&
                report->spec.only_if == nullptr);
    assert_string_equal(vacuum->schedule, "staging.vacuum@db-1");
    assert_string_equal(vacuum->spec.constraints.after[0], "staging.backup");
    assert_string_equal(vacuum->spec.constraints.on_error, "continue");
    assert_int_equal(vacuum->spec.constraints.pause_ms, 120000);
    assert_string_equal(config->jobs[2].spec.constraints.on_error, "stop");
    assert_int_equal(config->warning_count, 1);
    config_close(config);
}

int main(void)
{
    /* These variables would override the defaults of settings that a file omits. */
    static const char *const variables[] = {"BATON_HOLDER", "BATON_ENDPOINT", "BATON_TOKEN_FILE", "BATON_CA_FILE",
                                            "BATON_PREFIX"};
    for (size_t i = 0; i < _Countof(variables); i++) {
        (void)unsetenv(variables[i]);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_defaults_and_parents_pass_on),
        cmocka_unit_test(test_every_sample_file_gives_its_expected_result),
        cmocka_unit_test(test_a_loaded_job_has_its_settings),
        cmocka_unit_test(test_identity),
        cmocka_unit_test(test_defaults_and_what_a_job_says_itself),
        cmocka_unit_test(test_attempts_shell_and_on_failure),
        cmocka_unit_test(test_a_file_that_is_not_there),
        cmocka_unit_test(test_zones_follow_their_files),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
