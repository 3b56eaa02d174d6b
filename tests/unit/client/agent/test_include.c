/* The `include` key: which files are read, what their jobs inherit, and which jobs an error affects at startup and on
 * reload. */
#include <ftw.h>
#include <jansson.h>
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

#define INCLUDE             "include: d/*.yaml\n"
#define JOBS(jobs)          "jobs:\n" jobs
#define JOB(keys)           "- {cron: '@daily', shell: 'true', job: " keys "}\n"
#define CHILD(name, parent) "- {shell: 'true', job: " name ", after: " parent "}\n"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */ };

static char directory[64], main_path[96], why[CONFIG_WHY_BYTES];
static struct config_options options;
static struct config *config;

static void put(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/baton-[include]-XXXXXX"); /* the brackets are no wildcard */
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    (void)snprintf(main_path, sizeof main_path, "%s/main.yaml", directory);
    options = (struct config_options){.paths = {main_path}, .is_tolerant = true};
    put("main.yaml", INCLUDE);
    return mkdir("d", 0755);
}

static int remove_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

static int tear_down(void **state)
{
    (void)state;
    config_close(config);
    config = nullptr;
    return nftw(directory, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

/* Loads or reloads. Lists each file's jobs after the first letter of its name, and then ! for each error. */
static const char *load(void)
{
    static char text[256];
    struct config_verdict verdict;
    options.previous = config;
    struct config *loaded = config_load_first(&options, NOW_S, why, &verdict);
    if (loaded == nullptr) {
        return "rejected";
    }
    config_close(config);
    config = loaded;
    text[0] = 0;
    for (int i = 0; i < config->files.count; i++) {
        for (int j = 0; j < config->job_count; j++) {
            const struct config_job *job = &config->jobs[j];
            size_t len = strlen(text);
            if (job->file == &config->files.list[i]) {
                (void)snprintf(text + len, sizeof text - len, "%s%c:%s", len > 0 ? " " : "",
                               basename(job->file->path)[0], job->spec.id);
            }
        }
        for (int j = 0; j < config->error_count; j++) {
            size_t len = strlen(text);
            if (config->errors[j].file == &config->files.list[i]) {
                (void)snprintf(text + len, sizeof text - len, "%s%c:!", len > 0 ? " " : "",
                               basename(config->files.list[i].path)[0]);
            }
        }
    }
    return text;
}

static const char *last_problem(void)
{
    return config->errors[config->error_count - 1].problem + strlen(directory);
}

static void test_patterns(void **state)
{
    (void)state;
    put("main.yaml", "include: [d/*, d/a.yaml, absent/*, absent.yaml, '*.yaml']\n");
    assert_string_equal(load(), "");
    static const char *const paths[] = {"d/a.yaml", "d/a.yaml~", "d/.a.yaml", "d/#a.yaml#", "d/a.yaml.dpkg-new"};
    for (size_t i = 0; i < _Countof(paths); i++) {
        put(paths[i], JOBS(JOB("x")));
    }
    assert_string_equal(load(), "a:x");
    assert_int_equal(config->warning_count, 0);
    put("main.yaml", "include: d\n");
    assert_string_equal(load(), "");
    assert_non_null(strstr(last_problem(), "/d: not loaded, because it is a directory"));
    put("main.yaml", "include: d/*.yaml\nholder: !env HOST\n");
    assert_string_equal(load(), "m:! a:x");
    put("main.yaml", "include:\n");
    assert_string_equal(load(), "rejected");
}

static void test_a_file_with_the_other_ending_is_reported(void **state)
{
    (void)state;
    static const struct {
        const char *include, *jobs, *problem;
    } cases[] = {
        {"d/*.yaml", "a:x", "/d/a.yml: not loaded"},
        {"d/a*.yml", "a:y", "/d/a.yaml: not loaded"},
        {"d/a.yml", "a:y", "/d/a.yaml: not loaded"},
        {"[d/*.yaml, ./d/a*.yml]", "a:x a:y", nullptr},
        {"d/a.y*ml", "a:x a:y", nullptr},
        {"'*.yml'", "", nullptr}, /* matches only the main file */
        {"link/*.yaml", "b:y", nullptr},
    };
    put("d/a.yaml", JOBS(JOB("x")));
    put("d/a.yml", JOBS(JOB("y")));
    put("d/compose.yml", "services: {}\n");
    put("d/b.yml.off", JOBS(JOB("z")));
    assert_int_equal(mkdir("link", 0755), 0);
    put("link/b.yml", JOBS(JOB("y")));
    assert_int_equal(symlink("b.yml", "link/b.yaml"), 0);
    for (size_t i = 0; i < _Countof(cases); i++) {
        char text[64];
        (void)snprintf(text, sizeof text, "include: %s\n", cases[i].include);
        put("main.yaml", text);
        assert_string_equal(load(), cases[i].jobs);
        assert_int_equal(config->error_count, cases[i].problem != nullptr);
        assert_true(cases[i].problem == nullptr || strstr(last_problem(), cases[i].problem) != nullptr);
    }
}

static void test_defaults(void **state)
{
    (void)state;
    put("main.yaml", INCLUDE "defaults: {retry: 1, attempts: 2, parallel: 2, environment: {A: main, B: main}}\n");
    put("d/a.yaml", "defaults: {retry: 3, environment: {B: own}}\n" JOBS(JOB("x")));
    put("d/b.yaml", JOBS(JOB("y")));
    assert_string_equal(load(), "a:x b:y");
    assert_int_equal(config->jobs[0].spec.retry, 3);
    assert_int_equal(config->jobs[0].spec.attempts, 2);
    assert_int_equal(config->jobs[1].spec.retry, 1);
    char **variables = config_job_environment(&config->jobs[0]);
    assert_string_equal(variables[0], "A=main");
    assert_string_equal(variables[1], "B=own");
    free((void *)variables);
    put("main.yaml", INCLUDE "defaults: {retry: many}\n");
    assert_string_equal(load(), "rejected");
}

static void test_moving_a_job_changes_no_identity(void **state)
{
    (void)state;
    put("main.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "m:x");
    struct config *before = config_retain(config);
    put("d/a.yaml", JOBS(JOB("x")));
    put("main.yaml", INCLUDE); /* without `jobs`, the file may have been truncated */
    assert_string_equal(load(), "rejected");
    put("main.yaml", INCLUDE "jobs: []\n");
    assert_string_equal(load(), "a:x");
    assert_string_equal(config->name, before->name);
    assert_int_equal(config_job_hash(config->jobs), config_job_hash(before->jobs));
    config_close(before);
}

static void test_no_identity_is_guessed_if_the_error_is_in_its_line(void **state)
{
    (void)state;
    options.only_identity = true;
    put("main.yaml", "# note\nname: @team\n");
    assert_string_equal(load(), "rejected");
    put("main.yaml", "name: @team\n");
    assert_string_equal(load(), "rejected");
    put("main.yaml", "log_level: @debug\n");
    assert_string_not_equal(load(), "rejected");
}

static void test_an_error_costs_only_its_file(void **state)
{
    (void)state;
    static const char *const texts[] = {"",
                                        "jobs:\n",
                                        "jobs: [secret",
                                        "holder: secret\njobs: []",
                                        "include: secret\njobs: []",
                                        JOBS(JOB("x, ttl: secret")),
                                        JOBS(JOB("x") JOB("x")),
                                        JOBS(JOB("x, user: secret"))};
    put("d/a.yaml", "jobs: [");
    put("d/b.yaml", JOBS(JOB("y")));
    assert_string_equal(load(), "a:! b:y");
    put("d/a.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "a:x b:y");
    for (size_t i = 0; i < _Countof(texts); i++) {
        put("d/a.yaml", texts[i]);
        assert_string_equal(load(), "a:x a:! b:y");
        assert_non_null(strstr(last_problem(), "/d/a.yaml"));
        assert_null(strstr(last_problem(), "secret"));
    }
    assert_string_equal(config->errors[0].awaited_user, "secret");
    assert_int_equal(chmod("d/a.yaml", 0666), 0);
    assert_string_equal(load(), "a:x a:! b:y");
    assert_non_null(strstr(last_problem(), "chmod go-w"));
    assert_int_equal(unlink("d/a.yaml"), 0);
    assert_string_equal(load(), "b:y");
}

static void test_files_that_are_out_of_reach_keep_their_jobs(void **state)
{
    (void)state;
    put("d/a.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "a:x");
    json_t *changing = json_pack("{s:b}", config->files.list[1].path, true);
    options.changing = changing;
    assert_int_equal(rename("d", "away"), 0);
    assert_string_equal(load(), "a:x");
    options.changing = nullptr;
    json_decref(changing);
    assert_int_equal(symlink("d", "d"), 0); /* a symlink loop is unreadable even for root */
    assert_string_equal(load(), "*:! a:x a:!");
}

static void test_a_name_stays_with_its_file(void **state)
{
    (void)state;
    put("main.yaml", INCLUDE "prefix: p.\n");
    put("d/b.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "b:p.x");
    put("d/a.yaml", JOBS(JOB("x") JOB("y")));
    assert_string_equal(load(), "a:p.y a:! b:p.x");
    assert_string_equal(load(), "a:p.y a:! b:p.x");
    put("d/b.yaml", "jobs: []");
    assert_string_equal(load(), "a:p.y a:p.x");
    put("main.yaml", INCLUDE "prefix: p.\n" JOBS(JOB("x")));
    assert_string_equal(load(), "m:p.x a:p.y a:!");
}

static void test_after_across_files(void **state)
{
    (void)state;
    put("main.yaml", INCLUDE JOBS(JOB("w") CHILD("z", "y")));
    put("d/a.yaml", JOBS(CHILD("y", "x")));
    assert_string_equal(load(), "m:w m:! a:!");
    put("d/b.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "m:w m:z a:y b:x");
    assert_string_equal(config->jobs[1].spec.cron, "@daily");
    put("d/b.yaml", JOBS(JOB("x, after: z")));
    assert_string_equal(load(), "m:w m:z a:y b:x b:!");
    assert_non_null(strstr(last_problem(), "cycle"));
}

static void test_a_typo_in_after_removes_no_job(void **state)
{
    (void)state;
    put("main.yaml", INCLUDE JOBS(CHILD("z", "x")));
    put("d/a.yaml", JOBS(CHILD("y", "x")));
    put("d/b.yaml", JOBS(JOB("x")));
    assert_string_equal(load(), "m:z a:y b:x");
    put("d/a.yaml", JOBS(CHILD("y", "typo")));
    assert_string_equal(load(), "m:z a:y a:! b:x");
    put("main.yaml", INCLUDE JOBS(CHILD("z", "typo")));
    assert_string_equal(load(), "rejected");
    put("main.yaml", INCLUDE JOBS(CHILD("z", "x")));
    put("d/a.yaml", JOBS(CHILD("y", "x")));
    assert_int_equal(unlink("d/b.yaml"), 0);
    assert_string_equal(load(), "m:! a:!");
}

static void test_several_invalid_files_each_keep_their_jobs(void **state)
{
    (void)state;
    put("d/a.yaml", JOBS(JOB("u")));
    put("d/b.yaml", JOBS(JOB("v")));
    put("d/c.yaml", JOBS(JOB("w")));
    assert_string_equal(load(), "a:u b:v c:w");
    put("d/a.yaml", "jobs: [");
    put("d/b.yaml", JOBS(JOB("v") JOB("x") JOB("y, ttl: never")));
    put("d/c.yaml", JOBS(JOB("w, ttl: never")));
    put("d/d.yaml", JOBS(JOB("x"))); /* the rejected text of b.yaml does not take this name */
    put("d/e.yaml", "jobs: [");
    assert_string_equal(load(), "a:u a:! b:v b:! c:w c:! d:x e:!");
}

int main(void)
{
    (void)clearenv();
    (void)setenv("BATON_CLIENT_CONFIG", "/dev/null", 1);
    (void)umask(022);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_patterns, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_file_with_the_other_ending_is_reported, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_defaults, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_moving_a_job_changes_no_identity, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_identity_is_guessed_if_the_error_is_in_its_line, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_error_costs_only_its_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_several_invalid_files_each_keep_their_jobs, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_files_that_are_out_of_reach_keep_their_jobs, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_name_stays_with_its_file, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_after_across_files, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_typo_in_after_removes_no_job, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
