/* A crontab as the agent's configuration. What % and variables mean was compared with Debian's cron 3.0pl1. */
#include <pwd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "agent/reader/reader.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */, HOUR_S = 3600 };

static char why[CONFIG_WHY_BYTES];

static struct config *load_bytes(const char *text, size_t len, enum config_format format)
{
    char path[64];
    int file = memfd_create("crontab", MFD_CLOEXEC);
    assert_int_equal(write(file, text, len), len);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    struct config *config = config_load(path, format, NOW_S, why);
    assert_int_equal(close(file), 0);
    return config;
}

static struct config *load(const char *text)
{
    struct config *config = load_bytes(text, strlen(text), CONFIG_CRONTAB);
    if (config == nullptr) {
        fail_msg("%s", why);
    }
    return config;
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == nullptr) {
        fail_msg("\"%s\" lacks \"%s\"", text, part);
    }
}

static void assert_variable(const struct config_job *job, const char *name, const char *value)
{
    int found = 0;
    char **environment = config_job_environment(job);
    for (char **entry = environment; *entry != nullptr; entry++) {
        if (strncmp(*entry, name, strlen(name)) == 0 && (*entry)[strlen(name)] == '=') {
            assert_string_equal(*entry + strlen(name) + 1, value);
            found++;
        }
    }
    assert_int_equal(found, 1);
    free((void *)environment);
}

static int64_t first_firing_s(const struct config_job *job)
{
    int64_t next_s;
    assert_true(timetable_next(&job->timetable, NOW_S, &next_s));
    return next_s - NOW_S;
}

static int set_up(void **state)
{
    (void)state;
    return setenv("TZ", "Europe/Berlin", 1);
}

static int count_host_local_warnings(const char *before, const char *command, enum config_format format)
{
    char text[256];
    int len = snprintf(text, sizeof text, "%s%s\n", before, command);
    struct config *config = load_bytes(text, (size_t)len, format);
    assert_non_null(config);
    int count = 0;
    for (int i = 0; i < config->warning_count; i++) {
        count += strstr(config->warnings[i], format == CONFIG_YAML ? "add hosts: each" : "hosts=each") != nullptr;
    }
    config_close(config);
    return count;
}

static void test_per_node_maintenance_gets_a_warning_until_hosts_is_set(void **state)
{
    (void)state;
    static const struct {
        const char *command;
        int warnings;
    } cases[] = {
        {"nodetool compact", 1},
        {"sleep 5;/sbin/reboot", 1},
        {"/usr/bin/docker system prune -af", 1},
        {"zpool scrub tank", 1},
        {"curl -s http://localhost:8080/flush", 1},
        {"mysql -hlocalhost -e optimize", 1},
        {"psql postgres://shop@127.0.0.1/shop", 1},
        {"curl http://[::1]/flush", 1},
        {"redis-cli BGREWRITEAOF", 1},
        {"curl admin:pw@localhost:9200/_flush", 1},
        {"docker-compose restart", 1},
        {"/sbin/init 6", 1},
        {"/root/.local/bin/borgmatic", 1},
        {"rsnapshot daily", 1},
        {"dnf-automatic", 1},
        {"restic unlock && restic -r s3:x backup '/etc/'", 1},
        {"borg create ssh://b/r::{now} /srv /home", 1},
        {"duplicity --exclude /proc / sftp://b/r", 1},
        {"duplicity sftp://b/r /home", 0},
        {"restic backup /home/shop --exclude /etc; df /", 0},
        {"restic restore latest --target /", 0},
        {"restic backup /home/'a b' $(pwd)/etc '/srv/a b'/", 0},
        {"(restic backup /etc)", 1},
        {"docker run shop/report", 0},
        {"report | mail root@localhost", 0},
        {"curl https://localhost.example.org/reboot", 0},
        {"test -e /run/reboot-required", 0},
        {"ping 127.0.0.10 fe80::1", 0},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        const char *command = cases[i].command;
        const char *yaml = "jobs:\n- job: a\n  cron: '@daily'\n  shell: ";
        if (count_host_local_warnings("@daily ", command, CONFIG_CRONTAB) != cases[i].warnings ||
            count_host_local_warnings(yaml, command, CONFIG_YAML) != cases[i].warnings ||
            count_host_local_warnings("# baton: hosts=one\n@daily ", command, CONFIG_CRONTAB) != 0) {
            fail_msg("%s", command);
        }
    }
    const char *variables = "ES=http://localhost:9200\nES_FAR=http://es\nNT=/opt/bin/nodetool\n@daily ";
    assert_int_equal(count_host_local_warnings(variables, "curl $X ${ES}/_flush", CONFIG_CRONTAB), 1);
    assert_int_equal(count_host_local_warnings(variables, "$NT repair", CONFIG_CRONTAB), 1);
    assert_int_equal(count_host_local_warnings(variables, "curl $ES_FAR $E $", CONFIG_CRONTAB), 0);
    const char *list = "command: [docker, image, prune]}]";
    assert_int_equal(count_host_local_warnings("jobs: [{job: a, every: 1h, ", list, CONFIG_YAML), 1);
    assert_int_equal(count_host_local_warnings("jobs: [{job: a, every: 1h, hosts: each, ", list, CONFIG_YAML), 0);
}

/* `part` is a substring of the expected warning, or NULL if no warning is expected. */
static void assert_warning(const char *keys, const char *line, const char *part)
{
    char text[256];
    int len = snprintf(text, sizeof text, "jobs: [{job: a, %s, shell: '%s'}]", keys, line);
    struct config *config = load_bytes(text, (size_t)len, CONFIG_YAML);
    assert_non_null(config);
    if (config->warning_count != (part != nullptr)) {
        fail_msg("%d warnings for %s", config->warning_count, text);
    }
    if (part != nullptr) {
        assert_has(config->warnings[0], part);
    }
    config_close(config);
}

static void test_two_day_fields_get_a_warning_only_in_yaml(void **state)
{
    (void)state;
    assert_warning("cron: 0 1 8-14 * 7", "true", "and sun#2 as");
    assert_warning("cron: 0 1 10-16 * thu", "true", "and tue#2+2 as");
    assert_warning("cron: 0 1 13 * fri", "true", "such as");
    assert_warning("cron: 0 1 13 * fri, either_day: true", "true", nullptr);
    assert_warning("cron: 0 1 */2 * fri", "true", nullptr);
    assert_warning("cron: 0 3 * * *; 0 1 8-14 * 7", "true", "and sun#2 as");
    assert_warning("cron: 0 3 1 * *; 0 1 * * fri", "true", nullptr);
    struct config *config = load("0 1 8-14 * sun true\n");
    assert_int_equal(config->warning_count, 0);
    config_close(config);
}

static void test_a_date_guard_gets_a_warning_if_it_fails_the_line(void **state)
{
    (void)state;
    static const char *const failing[] = {
        "[ $(date +%w) -eq 0 ] && job", "cd /; test `/bin/date +%d` -le 7 && { a; b || c; } 2>&1; # monthly",
        "[[ Sun = \"$(LC_ALL=C date +%a)\" ]] && a && b | c", "[ $(($(date +%s) / 604800 % 2)) = 0 ] && job"};
    static const char *const others[] = {
        "[ $(date +%w) = 0 ] || exit 0; job", "[ $(date +%w) = 0 ] && job || true",
        "[ $(date +%w) = 0 ] && exit; job",   "if [ $(date +%w) = 0 ] && a; then b; fi",
        "[ -s /srv/$(date +%F) ] && job",     "[ $A = 1 ] && job $(date +%F)",
        "[ $(date +%s) -lt $END ] && job"};
    for (size_t i = 0; i < _Countof(failing); i++) {
        assert_warning("every: 1h", failing[i], "|| exit 0");
        assert_warning("every: 1h, success_codes: 0", failing[i], nullptr);
    }
    for (size_t i = 0; i < _Countof(others); i++) {
        assert_warning("every: 1h", others[i], nullptr);
    }
    static const char list[] = "jobs: [{job: a, every: 1h, command: [/bin/sh, -lc, '[ $(date +%w) = 0 ] && job']}]";
    struct config *config = load_bytes(list, strlen(list), CONFIG_YAML);
    assert_int_equal(config->warning_count, 1);
    config_close(config);
}

/* `part` is a substring of the expected warning, or NULL if no warning is expected. */
static void assert_crontab_warning(const char *text, const char *part)
{
    struct config *config = load(text);
    assert_non_null(config);
    if (config->warning_count != (part != nullptr)) {
        fail_msg("%d warnings for %s", config->warning_count, text);
    }
    if (part != nullptr) {
        assert_has(config->warnings[0], part);
    }
    config_close(config);
}

static void test_a_step_that_was_meant_as_weeks_gets_a_warning(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"0 1 * * sun/2", "2w from 2027-01-03 01:00, or write the weekdays as sun,tue,thu,sat"},
        {"0 1 * * 0/2", "2w from 2027-01-03"},
        {"0 1 * * 7/2", "2w from 2027-01-03"},
        {"45 23 * * MON/3", "3w from 2027-01-04 23:45"},
        {"0 1 * * 6-6/2", "2w from 2027-01-09"},
        {"0 1 * * mon,thu/2", "thu/2"},
        {"0 1 */14 * wed", "2w from 2027-01-06 01:00, or set either_day to false"},
        {"0 1 */15 * 3", "2w from 2027-01-06"},
        {"0 1 */21 * 3", "3w from 2027-01-06"},
        {"0 1 1-31/14 * wed", "2w from 2027-01-06 01:00, or set either_day to true"},
        {"0 1 * * */2", nullptr},
        {"0 1 * * mon-fri/2", nullptr},
        {"0 1 * * sun,tue,thu,sat", nullptr},
        {"0 1 */14 * *", nullptr},
        {"0 1 */14 * 0-6", nullptr},
        {"0 1 */28,1-7 * sun", nullptr},
        {"0 1 1-7 * */7", nullptr},
        {"0/2 */14 * 1/2 sun", nullptr},
        {"@every 2w from 2027-01-03 01:00", nullptr},
    };
    char text[128];
    for (size_t i = 0; i < _Countof(cases); i++) {
        (void)snprintf(text, sizeof text, "cron: '%s'", cases[i][0]);
        assert_warning(text, "true", cases[i][1]);
        (void)snprintf(text, sizeof text, "%s true\n", cases[i][0]);
        assert_crontab_warning(text, cases[i][1]);
    }
    assert_warning("cron: CRON_TZ=Europe/Berlin 0 0 1 ? * sun/2", "true", "every: 2w");
    assert_warning("cron: 0 1 * * sun/2; 0 3 1 * *", "true", "a job of its own, with every: 2w");
    assert_warning("cron: CRON_TZ=Etc/UTC @weekly", "true", nullptr);
    assert_warning("cron: 0 1 */14 * wed, either_day: false", "true", nullptr);
    assert_warning("cron: 0 1 1-31/14 * wed, either_day: true", "true", nullptr);
    assert_crontab_warning("0 1 * * sun/2 true\n", "@every 2w");
    assert_crontab_warning("# baton: either_day=false\n0 1 */14 * wed true\n", nullptr);
}

static void test_a_line_that_hides_its_exit_code_gets_a_warning(void **state)
{
    (void)state;
    static const char grep[] = "exit $code";
    static const char systemd[] = "/run/systemd/system || exit 0";
    static const char *const cases[][2] = {
        {"job 2>&1 | grep -v \"all done\" >>log 2>&1", grep},
        {"! test -e stop && job|egrep -v 'a|b' # quiet", grep},
        {"job |& LC_ALL=C /bin/grep -Eiv ok;", grep},
        {"job | sort | grep -e ok --invert-match &>log", grep},
        {"(cd /; job | fgrep -v ok) >log.$(id -u)", grep},
        {"flock lock bash -lc 'job | grep -v ok'", grep},
        {"job | grep -v ok || true", nullptr},
        {"job | { grep -v ok || true; }", nullptr},
        {"job | grep -v ok | sort", nullptr},
        {"job | grep -v ok &", nullptr},
        {"! job | grep -v ok", nullptr},
        {"job | grep -qv ok", nullptr},
        {"job | grep -e -v -ev 'a -v' -- -v", nullptr},
        {"job | pgrep -v ok", nullptr},
        {"grep -v ok log", nullptr},
        {"job $(list | grep -v ok) -c 'a | grep -v b' # | grep -v c", nullptr},
        {"out=$(job 2>&1); code=$?; echo \"$out\" | grep -v ok; exit $code", nullptr},
        {"test -x job && test ! -d /run/systemd/system && job | logger", systemd},
        {"test -x job -a \\! -d /run/systemd/system && job", systemd},
        {"[ !\t-e \"/run/systemd/system/\" ] && job", systemd},
        {"! [ -d /run/systemd/system ] && job", systemd},
        {"test -d /run/systemd/system || job", nullptr},
        {"test -d /run/systemd/system && job", nullptr},
        {"test ! -d /run/systemd/system || exit 0; job", nullptr},
        {"test ! -d /run/systemd/system && job || true", nullptr},
        {"test ! -e /run/systemd/system/job.timer && job", nullptr},
        {"[ ! -d /run/systemd/system -o -e force ] && job", nullptr},
        {"if [ -x job ] && [ ! -d /run/systemd/system ] && a; then job; fi", nullptr},
        {"(", nullptr},
    };
    char text[160];
    for (size_t i = 0; i < _Countof(cases); i++) {
        (void)snprintf(text, sizeof text, "@daily %s\n", cases[i][0]);
        assert_crontab_warning(text, cases[i][1]);
    }
    assert_crontab_warning("# baton: success_codes=0\n@daily job | grep -v ok\n", nullptr);
    assert_warning("every: 1h", "job |\n\n grep -v ok", grep);
}

static void test_variables_apply_to_the_jobs_below(void **state)
{
    (void)state;
    struct config *config = load("A = x y  \nB=\"  q\"\nC='a\"b'\nV=$HOME/x # no comment\nE=\"\"\nLOGNAME=other\n"
                                 "* * * * * one\n"
                                 "AB=3\nA=2\nSHELL=/bin/bash\nHOME=/tmp\n"
                                 "* * * * * two\n"
                                 "HOME=/nonexistent\n"
                                 "* * * * * three");
    const struct config_job *one = &config->jobs[0];
    const char *const expected[][2] = {{"A", "x y"},
                                       {"B", "  q"},
                                       {"C", "a\"b"},
                                       {"V", "$HOME/x # no comment"},
                                       {"E", ""},
                                       {"SHELL", "/bin/sh"},
                                       {"LOGNAME", getpwuid(geteuid())->pw_name},
                                       {"HOME", getpwuid(geteuid())->pw_dir}};
    for (size_t i = 0; i < _Countof(expected); i++) {
        assert_variable(one, expected[i][0], expected[i][1]);
    }
    assert_true(one->has_clean_environment && one->is_crontab_line);
    assert_string_equal(one->spec.command[0], "/bin/sh");
    assert_variable(&config->jobs[1], "A", "2");
    assert_variable(&config->jobs[1], "AB", "3");
    assert_variable(&config->jobs[1], "HOME", "/tmp");
    assert_string_equal(config->jobs[1].spec.command[0], "/bin/bash");
    assert_string_equal(config->jobs[1].spec.directory, "/tmp");
    assert_variable(&config->jobs[2], "HOME", config->jobs[2].spec.directory);
    assert_true(config->jobs[2].is_directory_optional);
    assert_int_equal(config->warning_count, 0);
    config_close(config);
}

static void test_percent_signs_and_backslashes(void **state)
{
    (void)state;
    struct config *config = load("* * * * * echo 'a\\\\b \\% \\n \\\\\\%' # \xe9\n"
                                 "* * * * * cat >x%a\\%b%c\\\\%d\\e\\\\\\%f\\\n"
                                 "* * * * * cat%one%%\n");
    assert_string_equal(config->jobs[0].spec.command[2], "echo 'a\\b % \\n \\%' # \xe9");
    assert_null(config->jobs[0].input);
    assert_string_equal(config->jobs[1].spec.command[2], "cat >x");
    assert_string_equal(config->jobs[1].input, "a%b\nc\\%d\\e\\\\%f\\\n");
    assert_string_equal(config->jobs[2].input, "one\n\n");
    config_close(config);
}

static void test_time_is_local_unless_cron_tz_says_otherwise(void **state)
{
    (void)state;
    struct config *config = load("@daily a\nTZ=Asia/Tokyo\n0 3 * * * b\nCRON_TZ=America/New_York\n0 3 * * * c\n"
                                 "# baton: timezone=UTC\n0 3 * * * d\nCRON_TZ=\n0 3 * * * e\n@every 10s f\n");
    const int64_t hours[] = {23, 2, 8, 3, 2};
    for (size_t i = 0; i < _Countof(hours); i++) {
        assert_int_equal(first_firing_s(&config->jobs[i]), hours[i] * HOUR_S);
    }
    assert_int_equal(first_firing_s(&config->jobs[5]), 10);
    config_close(config);
}

/* The expected values must never change: hosts with different releases would otherwise run the same job twice. */
static void test_lines_follow_cron_when_the_clocks_change(void **state)
{
    (void)state;
    const int64_t back_s = 1792890000; /* 2026-10-25, when 03:00 becomes 02:00 */
    struct config *config = load("*/5 0-6 * * * job\nCRON_TZ=UTC\n*/5 0-6 * * * other\n");
    assert_string_equal(config->jobs[0].spec.cron, "DST=cron */5 0-6 * * *");
    assert_true(timetable_fires_at(&config->jobs[0].timetable, back_s));
    assert_string_equal(config->jobs[0].schedule, "cron.job-110d105863a7");
    assert_string_equal(config->jobs[1].spec.cron, "*/5 0-6 * * *");
    config_close(config);

    const char yaml[] = "jobs: [{schedule: a, cron: '*/5 0-6 * * *', timezone: Europe/Berlin, command: [/bin/true]}]";
    config = load_bytes(yaml, strlen(yaml), CONFIG_YAML);
    assert_non_null(config);
    assert_false(timetable_fires_at(&config->jobs[0].timetable, back_s));
    config_close(config);
}

static void test_ids_are_fixed(void **state)
{
    (void)state;
    struct config *config = load("17 *\t* * *\tcd / && run-parts --report /etc/cron.hourly\n"
                                 "0 3 * * * test -x /usr/bin/dump && LANG=C /usr/bin/dump >/srv/out\n"
                                 "@daily >/tmp/x\n@daily >/tmp/x\n"
                                 "@hourly >/tmp/x\n# baton: schedule=x\n@daily >/tmp/x\n@daily >/tmp/x\n");
    assert_string_equal(config->jobs[0].schedule, "cron.run-parts-7cf6e5ea051d");
    assert_string_equal(config->jobs[1].schedule, "cron.dump-3d44150a735b");
    assert_string_equal(config->jobs[2].schedule, "cron.job-5e5d4e3e197e");
    assert_string_equal(config->jobs[3].schedule, "cron.job-5e5d4e3e197e-2");
    assert_string_equal(config->jobs[6].schedule, "cron.job-5e5d4e3e197e-4");
    config_close(config);
}

static void test_no_part_of_a_value_names_a_job(void **state)
{
    (void)state;
    static const char *const cases[][3] = {
        /* Each row: the command, the job name derived from it, and the name that 0.5.0 derived if that differs. */
        {"PW='secret' dump", "dump", "secret"},
        {"cd /srv && PW=\"secret\" /bin/dump", "dump", "secret"},
        {"A='one two' B=\"three; four\" dump", "dump", "one"},
        {"PW=one\\ two dump", "dump", "two"},
        {"PW=one\\\\ two dump", "dump", "two"},
        {"PW=\"a\\\"b c\" dump", "dump", "a"},
        {"PW='it'\\''s me' dump", "dump", "it"},
        {"PW=$'a\\'b c' dump", "dump", "a"},
        {"PW=$(cat \"/etc/a b\") dump", "dump", "cat"},
        {"PW=`cat /etc/secret` dump", "dump", "secret"},
        {"PW=${X:-one two} dump", "dump", "two"},
        {"PW=\"x$(echo \"a b\")\"; dump", "dump", "x"},
        {"export PW='one;two'; dump", "dump", "two"},
        {"export \"PW=one|two\" && dump", "dump", "two"},
        {". ./login 'one;two' && dump", "dump", "two"},
        {"(PW='secret' dump)", "dump", "secret"},
        {"A='cd x' dump; PW='secret' other", "other", "secret"},
        {"PW='never closed dump", "job", "never"},
        {"PW='secret' >/tmp/x", "job", "secret"},
        {"PW=secret dump", "dump", nullptr},
        {"PW='' dump", "dump", nullptr},
        {"PW='###' dump", "job", nullptr},
        {"export PW='secret'; dump", "dump", nullptr},
        {"env PW='secret' dump", "env", nullptr},
        {"A=1 \"dump\" --to='x y'", "dump", nullptr},
        {"test -n \"$(pgrep x | head)\" || dump", "head", nullptr},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        char text[128];
        (void)snprintf(text, sizeof text, "@daily %s\n", cases[i][0]);
        struct config *config = load(text);
        const struct config_job *job = &config->jobs[0];
        const char *hash = strrchr(job->schedule, '-');
        (void)snprintf(text, sizeof text, "cron.%s%s", cases[i][1], hash);
        assert_string_equal(job->schedule, text);
        (void)snprintf(text, sizeof text, "cron.%s%s", cases[i][2] != nullptr ? cases[i][2] : "", hash);
        assert_string_equal(job->legacy_id != nullptr ? job->legacy_id : "", cases[i][2] != nullptr ? text : "");
        config_close(config);
    }
}

static void test_an_id_depends_on_its_own_line_only(void **state)
{
    (void)state;
    struct config *plain = load("0 3 * * * dump\n0 4 * * * dump\n0 3 * * * dump -a\n");
    struct config *other =
        load("\xef\xbb\xbf# note\r\nA=1\r\n0 4 * * * dump\r\n# baton: attempts=2\r\n  0\t3  * * *   dump  \r\n");
    assert_string_equal(plain->jobs[0].schedule, other->jobs[1].schedule);
    assert_string_equal(plain->jobs[1].schedule, other->jobs[0].schedule);
    assert_int_equal(strlen(plain->jobs[0].schedule), strlen(plain->jobs[2].schedule));
    config_close(plain);
    config_close(other);
}

static void test_comments_set_keys(void **state)
{
    (void)state;
    struct config *config = load("# baton: holder=h endpoints=http://127.0.0.1:1,http://127.0.0.1:2 listen=off\n"
                                 "# baton defaults: attempts=2\nSHELL=/bin/bash\n"
                                 "# baton: job=backup attempts=3\n# Nightly.\n"
                                 "#baton: on_failure=\"echo it's over\" window=1h directory=/usr\n0 3 * * * a\n"
                                 "# baton: every=5s\n0 3 * * * b\n"
                                 "# baton: cron='0 3 * * *; * * * * *'\n0 3 * * * c\n");
    assert_string_equal(config->holder, "h");
    assert_string_equal(config->endpoints, "http://127.0.0.1:1,http://127.0.0.1:2");
    assert_null(config->listen);
    const struct config_job *backup = &config->jobs[0];
    assert_string_equal(backup->schedule, "backup");
    assert_int_equal(backup->spec.attempts, 3);
    assert_int_equal(backup->spec.window_ms, 3600000);
    assert_string_equal(backup->spec.directory, "/usr");
    assert_false(backup->is_directory_optional);
    assert_string_equal(backup->spec.on_failure[0], "/bin/bash");
    assert_string_equal(backup->spec.on_failure[2], "echo it's over");
    assert_int_equal(config->jobs[1].spec.attempts, 2);
    assert_int_equal(config->jobs[1].spec.window_ms, 0);
    assert_int_equal(first_firing_s(&config->jobs[1]), 5);
    assert_int_equal(first_firing_s(&config->jobs[2]), 60);
    config_close(config);
}

static void test_mistyped_settings_get_a_warning_and_prose_does_not(void **state)
{
    static const char *const rows[][2] = {
        {"# baton hosts=each job=other", "\"# baton:\""},
        {"# baton schedule=other", "\"# baton:\""},
        {"# baton prefix=other.", "\"# baton:\""},
        {"# baton hosts=all", "\"# baton:\""},
        {"# baton attempts=2 parallel=2", "\"# baton:\""},
        {"# baton hosts=each timezone=Mars/Olympus", "\"# baton:\""},
        {"# baton hosts=each limit=nothing", "\"# baton:\""},
        {"# baton window=1s", "\"# baton:\""},
        {"# baton retry=1\n# baton: retry=1", "\"# baton:\""},
        {"#baton : x=y", "\"# baton:\""},
        {"## Baton; hosts = each on_failure='echo no' # why", "\"# baton:\""},
        {"# baton defaults parallel=2", "\"# baton defaults:\""},
        {"# baton-default: attempts=two", "\"# baton defaults:\""},
        {"# Baton: attempts=2", nullptr},
        {"# baton", nullptr},
        {"# baton runs this with hosts=each", nullptr},
        {"# baton hosts=each would be wrong here", nullptr},
        {"# baton https://example.org/?page=1", nullptr},
        {"# baton --timeout=1m", nullptr},
        {"# BATON_TTL=1m", nullptr},
        {"# BATON=/usr/bin/baton", nullptr},
    };
    (void)state;
    for (size_t i = 0; i < _Countof(rows); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "# baton: job=named\n%s\n0 3 * * * work\n", rows[i][0]);
        struct config *config = load(text);
        assert_string_equal(config->jobs[0].schedule, "named");
        assert_int_equal(config->warning_count, rows[i][1] != nullptr);
        if (rows[i][1] != nullptr) {
            assert_has(config->warnings[0], ":2: warning: this comment is ignored");
            assert_has(config->warnings[0], rows[i][1]);
        }
        config_close(config);
    }
}

static void test_valid_settings_count_without_the_colon(void **state)
{
    (void)state;
    struct config *config = load("# baton defaults retry=2\n"
                                 "# baton hosts=each on_failure='echo no'\n# baton: parallel=2\n0 3 * * * each\n"
                                 "# baton parallel=2\n0 4 * * * one\n"
                                 "# baton hosts=each\n");
    assert_true(config->jobs[0].spec.is_rolling);
    assert_string_equal(config->jobs[0].spec.on_failure[2], "echo no");
    assert_false(config->jobs[1].spec.is_rolling);
    assert_int_equal(config->jobs[1].spec.retry, 2);
    assert_int_equal(config->warning_count, 2);
    assert_has(config->warnings[0], ":5: warning: this comment is ignored");
    assert_has(config->warnings[1], ":7: warning: this comment is ignored");
    config_close(config);
}

static void test_what_has_no_effect_gets_a_warning(void **state)
{
    (void)state;
    struct config *config = load("MAILTO=\"\"\nMAILTO=-ops\n# baton: schedule=old\n#0 3 * * * old\n"
                                 "0 3 * * * new\n");
    const char *const warnings[] = {":2: warning: MAILTO", ":3: warning: these settings"};
    assert_int_equal(config->warning_count, 2);
    for (int i = 0; i < 2; i++) {
        assert_has(config->warnings[i], warnings[i]);
    }
    assert_int_equal(config->job_count, 1);
    assert_has(config->jobs[0].schedule, "cron.new-");
    config_close(config);
    config = load("# baton: window=4h\n* * * * * true\n"); /* its TTL ends with the next firing */
    assert_int_equal(config->warning_count, 0);
    config_close(config);
    config = load("");
    assert_int_equal(config->job_count, 0);
    config_close(config);
}

static void test_errors_have_place_and_cause(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"\n61 * * * * a", ":2: cron: \"61\""},
        {"0 0 30 2 * a", ":1: cron: \"0 0 30 2 *\" never"},
        {"0 3 * * /bin/job now", ":1: cron: \"/bin/job\""},
        {"0 0 3 * * * a", ":1: a crontab line has five time fields"},
        {"0 3 * * *", ":1: the job has no command"},
        {"0 3\xc2\xa0* * * a", ":1: the time fields have a no-break space"},
        {"0 3 * * *\f a", ":1: remove the control character U+000C"},
        {"# baton: on_failure=caf\xe9\n@daily a", ":1: this line is not UTF-8"},
        {"\n# baton defaults: \033ttl=1m", ":2: remove the control character U+001B"},
        {"# baton: endpoints=\x7f", ":1: remove the control character U+007F"},
        {"@sometimes a", ":1: cron: "},
        {"A=\"open\n", ":1: \"A=\"open\" is neither"},
        {"@daily a\r@daily b", ":1: the line has a carriage return"},
        {"\nCRON_TZ=Mars/Base\n\n@daily a", ":2: timezone: there is no time zone"},
        {"# baton: attemptz=3\n\n@daily a", ":1: there is no \"attemptz\" here: is \"attempts\" meant?"},
        {"\n# baton: attempts=many\n\n@daily a", ":2: attempts: \"many\""},
        {"# baton: attempts=2\n# baton: attempts=3\n@daily a", "\"attempts\" appears twice"},
        {"# baton: schedule=a job=a\n@daily a", ":1: \"schedule\" is another name for \"job\""},
        {"# baton: attempts\n@daily a", ":1: \"attempts\" isn't KEY=VALUE"},
        {"# baton: on_failure='x\n@daily a", ":1: on_failure: the value begins with a quote"},
        {"# baton: shell=b\n@daily a", ":1: shell: the job's line is its command"},
        {"# baton: window=1m estimate=1h\n@daily a", ":2: job \"cron.a-"},
        {"\n\n# baton: schedule=x\n@daily a\n# baton: schedule=x\n@daily b",
         ":5: the name \"x\" already has a job, in line 3"},
    };
    for (size_t i = 0; i < _Countof(cases); i++) {
        assert_null(load_bytes(cases[i][0], strlen(cases[i][0]), CONFIG_CRONTAB));
        assert_has(why, cases[i][1]);
    }
    assert_null(load_bytes("\n@\0d\0", 5, CONFIG_CRONTAB));
    assert_has(why, ":2: the line contains a NUL byte");
}

static void test_the_user_column(void **state)
{
    (void)state;
    char text[128];
    const char *name = getpwuid(geteuid())->pw_name;
    int len = snprintf(text, sizeof text, "@hourly %s\tcd / && job\n", name);
    struct config *config = load_bytes(text, (size_t)len, CONFIG_SYSTEM_CRONTAB);
    assert_non_null(config);
    assert_string_equal(config->jobs[0].spec.user, name);
    assert_string_equal(config->jobs[0].spec.command[2], "cd / && job");
    config_close(config);
    assert_null(load_bytes("\n@daily /bin/job -a", 19, CONFIG_SYSTEM_CRONTAB));
    assert_has(why, ":2: user: there is no user \"/bin/job\"");
    config = load(text);
    assert_int_equal(config->warning_count, 1);
    assert_has(config->warnings[0], "--system");
    config_close(config);
}

static void test_lists_limits_and_single_firings(void **state)
{
    (void)state;
    struct config *config = load("# baton: schedule=a limit=io success_codes=0,24\n"
                                 "@at 2026-01-01 03:00 echo a\n"
                                 "# baton: schedule=b limits=heavy:2,io=3\n"
                                 "@at 2025-01-01T03:00 echo b\n"
                                 "# baton: after='[a, b]'\n"
                                 "@manual echo c\n");
    const struct config_job *jobs = config->jobs;
    assert_int_equal(first_firing_s(&jobs[0]), 2 * HOUR_S);
    assert_int_equal(jobs[0].spec.window_ms, HOUR_S * 1000);
    assert_int_equal(jobs[0].limit->slots, 3);
    assert_true(spec_is_success(&jobs[0].spec, 0) && spec_is_success(&jobs[0].spec, 24));
    assert_false(spec_is_success(&jobs[0].spec, 2));
    assert_string_equal(jobs[1].spec.command[2], "echo b");
    assert_string_equal(jobs[2].spec.constraints.after[1], "b");
    assert_int_equal(config->warning_count, 1);
    assert_has(config->warnings[0], ":4: warning: cron: \"@at 2025-01-01T03:00\" is in the past");
    config_close(config);
}

static void test_from_begins_a_start_only_before_a_date(void **state)
{
    (void)state;
    struct config *config = load("@every 2w from 2026-01-01 03:00 echo a\n"
                                 "@every 5h  from  2026-01-01T04:00 echo b\n"
                                 "@every 1h from -c\n");
    assert_int_equal(first_firing_s(&config->jobs[0]), 2 * HOUR_S);
    assert_int_equal(first_firing_s(&config->jobs[1]), 3 * HOUR_S);
    assert_string_equal(config->jobs[0].spec.command[2], "echo a");
    assert_string_equal(config->jobs[1].spec.command[2], "echo b");
    assert_string_equal(config->jobs[2].spec.command[2], "from -c");
    config_close(config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_lists_limits_and_single_firings),
        cmocka_unit_test(test_from_begins_a_start_only_before_a_date),
        cmocka_unit_test(test_per_node_maintenance_gets_a_warning_until_hosts_is_set),
        cmocka_unit_test(test_two_day_fields_get_a_warning_only_in_yaml),
        cmocka_unit_test(test_a_date_guard_gets_a_warning_if_it_fails_the_line),
        cmocka_unit_test(test_a_step_that_was_meant_as_weeks_gets_a_warning),
        cmocka_unit_test(test_a_line_that_hides_its_exit_code_gets_a_warning),
        cmocka_unit_test(test_variables_apply_to_the_jobs_below),
        cmocka_unit_test(test_percent_signs_and_backslashes),
        cmocka_unit_test(test_time_is_local_unless_cron_tz_says_otherwise),
        cmocka_unit_test(test_lines_follow_cron_when_the_clocks_change),
        cmocka_unit_test(test_ids_are_fixed),
        cmocka_unit_test(test_no_part_of_a_value_names_a_job),
        cmocka_unit_test(test_an_id_depends_on_its_own_line_only),
        cmocka_unit_test(test_comments_set_keys),
        cmocka_unit_test(test_mistyped_settings_get_a_warning_and_prose_does_not),
        cmocka_unit_test(test_valid_settings_count_without_the_colon),
        cmocka_unit_test(test_what_has_no_effect_gets_a_warning),
        cmocka_unit_test(test_errors_have_place_and_cause),
        cmocka_unit_test(test_the_user_column),
    };
    return cmocka_run_group_tests(tests, set_up, nullptr);
}
