/* Fuzzes the configuration file of `baton agent`, as YAML and as a crontab. A rejection must name the file, and may
 * name one of its lines. In an accepted file, every job must have a command and a next firing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "agent/reader/reader.h"
#include "base/check.h"
#include "fuzz.h"

enum { NOW_S = 1767225600 /* 2026-01-01T00:00:00Z */ };

static void check_jobs(const struct config *config)
{
    CHECK(config->holder != nullptr && config->job_count <= CONFIG_JOBS_MAX);
    for (int i = 0; i < config->job_count; i++) {
        const struct config_job *job = &config->jobs[i];
        int64_t next_s;
        CHECK(job->schedule != nullptr && job->spec.command != nullptr && job->spec.command[0] != nullptr);
        char **environment = config_job_environment(job);
        CHECK(environment != nullptr);
        for (char **entry = environment; *entry != nullptr; entry++) {
            size_t name_len = strcspn(*entry, "=");
            CHECK((*entry)[name_len] == '=' && (entry[1] == nullptr || strncmp(*entry, entry[1], name_len + 1) < 0));
        }
        free((void *)environment);
        CHECK(timetable_next(&job->timetable, NOW_S, &next_s) && next_s > NOW_S);
    }
}

/* Checks that the error is "PATH:LINE: reason" or "PATH: reason". LINE is bounded by the input's length, because
 * each line takes at least one byte. */
static void check_complaint(const char *why, const char *path, size_t len)
{
    size_t path_len = strlen(path);
    CHECK(strncmp(why, path, path_len) == 0 && why[path_len] == ':' && strlen(why) > path_len + 2);
    CHECK(strtoul(why + path_len + 1, nullptr, 10) <= len + 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static char path[64]; /* of a memfd, which each config_load opens again */
    static int file = -1;
    char why[CONFIG_WHY_BYTES] = "";
    if (file < 0) {
        static const char *const variables[] = {"BATON_HOLDER", "BATON_ENDPOINT", "BATON_TOKEN_FILE", "BATON_CA_FILE",
                                                "BATON_LOG_LEVEL"};
        for (size_t i = 0; i < _Countof(variables); i++) {
            CHECK(unsetenv(variables[i]) == 0);
        }
        file = memfd_create("agent.yaml", MFD_CLOEXEC);
        CHECK(file >= 0 && snprintf(path, sizeof path, "/proc/self/fd/%d", file) > 0);
    }
    if (len > 0 && memmem(bytes, len, "include", strlen("include")) != nullptr) {
        return 0; /* an include would read real files */
    }
    CHECK(ftruncate(file, 0) == 0 && pwrite(file, bytes, len, 0) == (ssize_t)len);
    for (enum config_format format = CONFIG_YAML; format <= CONFIG_SYSTEM_CRONTAB; format++) {
        struct config *config = config_load(path, format, NOW_S, why);
        if (config != nullptr) {
            check_jobs(config);
        } else {
            check_complaint(why, path, len);
        }
        config_close(config);
    }
    return 0;
}
