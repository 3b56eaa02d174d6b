/* Agents, their files, logs and monitoring pages. */
#include <sys/stat.h>

#include "harness.h"

/* An absolute path that is the same in every run. */
#define WORKING_DIRECTORY "/proc/self/cwd/"

enum { AGENTS_MAX = 128 };

static struct agent agents[AGENTS_MAX];
static int agent_count;

struct agent *agent_create(const char *host_name, const char *yaml)
{
    CHECK(agent_count < AGENTS_MAX);
    struct agent *agent = &agents[agent_count++];
    const char *directory = format(WORKING_DIRECTORY "agent-%d", agent_count);
    *agent = (struct agent){
        .host = host_name, .directory = directory, .path = format("%s.yaml", directory), .variables = ""};
    CHECK(mkdir(directory, 0700) == 0);
    agent_edit(agent, yaml);
    return agent;
}

void agent_launch(struct agent *agent)
{
    CHECK(agent->process == nullptr || agent->process->has_exited);
    agent->process =
        baton_start(agent->host, "%s STATE_DIRECTORY=%s agent --%s %s --set log_level=debug", agent->variables,
                    agent->directory, agent->has_crontab ? "crontab" : "config", agent->path);
    advance_by(SECOND_MS);
    if (agent->process->has_exited) {
        scenario_abort("the agent on %s did not start: %s", agent->host, log_of(agent));
    }
}

struct agent *agent_start(const char *host_name, const char *yaml)
{
    struct agent *agent = agent_create(host_name, yaml);
    agent_launch(agent);
    return agent;
}

void agent_edit(const struct agent *agent, const char *yaml)
{
    write_file(agent->path, slice_of(yaml));
}

void agent_reload(const struct agent *agent, const char *yaml)
{
    agent_edit(agent, yaml);
    process_signal(agent->process, SIGHUP);
    advance_by(SECOND_MS);
}

static void agent_end(const struct agent *agent, int number)
{
    process_signal(agent->process, number);
    if (process_wait(agent->process, 5 * SECOND_MS)->exit_code != 0) {
        scenario_abort("the agent on %s exited with %d", agent->host, agent->process->exit_code);
    }
}

void agent_stop(const struct agent *agent)
{
    agent_end(agent, SIGTERM);
}

void agent_kill(const struct agent *agent)
{
    process_signal(agent->process, SIGKILL);
    (void)process_wait(agent->process, SECOND_MS);
}

void agents_stop_all(void)
{
    for (const struct agent *agent = agents; agent < agents + agent_count; agent++) {
        if (agent->process != nullptr && !agent->process->has_exited) {
            agent_end(agent, SIGINT);
        }
    }
}

/* ---- an agent's log and monitoring pages ---- */

const char *log_of(const struct agent *agent)
{
    return errors_of(agent->process);
}

const char *warnings_of(const struct agent *agent)
{
    struct buffer warnings = {0};
    for (char *rest = format("%s", log_of(agent)), *line; (line = strsep(&rest, "\n")) != nullptr;) {
        if (strstr(line, " level=warning ") != nullptr || strstr(line, " level=error ") != nullptr) {
            buffer_printf(&warnings, "%s\n", line);
        }
    }
    return text_of(&warnings);
}

static bool is_set(const void *pointer)
{
    return *(char *const *)pointer != nullptr;
}

const char *page_of(const struct agent *agent, const char *path)
{
    char *body = nullptr;
    if (!machine_request_page(agent->process->machine, agent->process->pid, path, &body) ||
        !advance_until(is_set, &body, SECOND_MS)) {
        scenario_abort("the agent on %s does not serve %s", agent->host, path);
    }
    return body;
}

json_t *health_of(const struct agent *agent, const char *schedule)
{
    json_t *health = json_loads(page_of(agent, "/health"), 0, nullptr);
    return schedule != nullptr ? json_find(json_object_get(health, "jobs"), "schedule", schedule) : health;
}
