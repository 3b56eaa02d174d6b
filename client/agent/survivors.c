/* Tracks the *survivors*: `baton run` processes that an earlier agent has left running, for example because it was
 * killed. Their commands still count against a `limit`. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/agent.h"
#include "run/job/tree.h"

enum { RECHECK_MS = 500, OPTIONS_BYTES = 16384 };

struct survivor {
    struct survivor *next;
    pid_t pid;
    char limit[];
};

/* Whether two comma-separated lists have an endpoint in common. The lists need not be equal, since nodes may have been
 * added or removed after a job started. */
static bool share_endpoint(const char *one, const char *other)
{
    for (const char *a = one; *(a += strspn(a, ",")) != 0; a += strcspn(a, ",")) {
        for (const char *b = other; *(b += strspn(b, ",")) != 0; b += strcspn(b, ",")) {
            if (strcspn(a, ",") == strcspn(b, ",") && strncmp(a, b, strcspn(a, ",")) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Parses a process's command line, which is `len` bytes of NUL-separated arguments. If it is that of a `baton run` that
 * an agent has started (launch.c), returns the state of its job in `agent`. Returns NULL for any other process, for an
 * unknown job, if --holder differs from the holder of `agent`, or if --endpoint lists none of the endpoints of `agent`.
 * An option is compared only if both sides have a value for it. */
static const struct job_state *job_of_arguments(const struct agent *agent, const char *arguments, size_t len)
{
    const struct config *config = agent->config;
    const char *previous = "";
    bool is_handover = false;
    for (const char *word = arguments; word < arguments + len; previous = word, word += strlen(word) + 1) {
        if ((strcmp(previous, "--holder") == 0 && config->holder != nullptr && strcmp(word, config->holder) != 0) ||
            (strcmp(previous, "--endpoint") == 0 && config->endpoints != nullptr &&
             !share_endpoint(word, config->endpoints))) {
            return nullptr;
        }
        if (strcmp(word, "--") == 0) {
            return is_handover ? agent_find_job_state(agent, previous) : nullptr;
        }
        is_handover = is_handover || strcmp(word, "--handover") == 0;
    }
    return nullptr;
}

/* Records the process `pid` if it is a survivor whose job has a limit. A `baton run` has supervisor processes with the
 * same arguments, which must not be counted too. They lead sessions of their own, whereas `baton run` leads only a
 * process group. */
static void inspect_process(void *context, int pid)
{
    struct agent *agent = context;
    char path[32];
    struct stat process;
    int end = snprintf(path, sizeof path, "/proc/%d", pid);
    bool is_candidate =
        stat(path, &process) == 0 && process.st_uid == geteuid() && tree_group_of(pid) == pid && getsid(pid) != pid;
    (void)snprintf(path + end, sizeof path - (size_t)end, "/cmdline");
    FILE *file = is_candidate ? fopen(path, "re") : nullptr;
    if (file == nullptr) {
        return;
    }
    char arguments[OPTIONS_BYTES] = "";
    const struct job_state *found = job_of_arguments(agent, arguments, fread(arguments, 1, sizeof arguments - 1, file));
    (void)fclose(file);
    const struct config_limit *limit = found != nullptr ? found->job->limit : nullptr;
    struct survivor *survivor = limit != nullptr ? malloc(sizeof *survivor + strlen(limit->name) + 1) : nullptr;
    if (survivor != nullptr) {
        *survivor = (struct survivor){agent->survivors, pid};
        memcpy(survivor->limit, limit->name, strlen(limit->name) + 1);
        agent->survivors = survivor;
    }
}

void survivors_find(struct agent *agent)
{
    if (agent->config->limit_count > 0) {
        (void)tree_each_process(inspect_process, agent);
    }
}

int survivors_count(const struct agent *agent, const char *limit)
{
    int count = 0;
    for (const struct survivor *survivor = agent->survivors; survivor != nullptr; survivor = survivor->next) {
        count += strcmp(survivor->limit, limit) == 0;
    }
    return count;
}

uint64_t survivors_prune(struct agent *agent)
{
    for (struct survivor **link = &agent->survivors, *survivor; (survivor = *link) != nullptr;) {
        if (!agent->stops && tree_group_of(survivor->pid) == survivor->pid) {
            link = &survivor->next;
        } else {
            *link = survivor->next;
            free(survivor);
        }
    }
    return agent->survivors != nullptr ? RECHECK_MS : UINT64_MAX;
}
