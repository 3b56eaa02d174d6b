/* The simulated hosts. Each has a service manager, which starts, stops and reloads its agent. */
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>

#include "fleet.h"

/* An absolute path that is the same in every run of a seed. */
#define HERE "/proc/self/cwd/"

int host_index(const struct host *host)
{
    return (int)(host - fleet.hosts);
}

int host_find(const char *name)
{
    for (int i = 0; i < fleet.journal.machine_count; i++) {
        if (strcmp(fleet.journal.hosts[i], name) == 0) {
            return i;
        }
    }
    return NONE;
}

bool host_has_node(const struct host *host)
{
    for (int node = 0; node < fleet.journal.node_count; node++) {
        if (fleet.journal.node_machines[node] == host_index(host)) {
            return true;
        }
    }
    return false;
}

/* The first host must stay because it has every job. A node's host must stay because the operator never replaces a
 * node. */
bool host_may_leave(const struct host *host)
{
    return host_index(host) != 0 && !host_has_node(host);
}

static void host_record(const struct host *host, enum entry_kind kind, bool is_on)
{
    record((struct journal_entry){.kind = kind, .machine = host_index(host), .is_on = is_on, .file = host->file});
}

/* ---- the agent ---- */

static void agent_tend(void *arg);

/* An agent that rejects its file tries for up to 2 s to tell the service, before it exits. */
static bool agent_is_starting(const struct host *host)
{
    bool has_typo = host->loaded != nullptr && host->loaded->has_typo;
    return host->agent != 0 && os_now_ms() < host->started_ms + (has_typo ? 3 : 1) * SECOND_MS;
}

/* An agent that has rejected its job file is not restarted until a new file is deployed. */
static void agent_exited(void *context, int status, const char *output)
{
    struct host *host = context;
    bool has_rejected_typo =
        host->loaded->has_typo && WIFEXITED(status) && WEXITSTATUS(status) == EX_CONFIG && agent_is_starting(host);
    (void)output;
    if (!host->is_stopping && host->machine.is_on && !has_rejected_typo) {
        sim_fail(&fleet.world, "the agent of %s has ended unasked, with wait status %#x", host->machine.name, status);
    }
    host_record(host, WIFSIGNALED(status) ? ENTRY_AGENT_KILLED : ENTRY_AGENT_EXITED, false);
    host->loaded = host->is_stopping || !host->machine.is_on ? nullptr : host->loaded;
    host->agent = 0;
    host->is_stopping = false;
    after(draw(SECOND_MS, 5 * SECOND_MS), agent_tend, host);
}

static void agent_start(struct host *host)
{
    char path[64];
    char state[80];
    (void)snprintf(path, sizeof path, HERE "%s.yaml", host->machine.name);
    (void)snprintf(state, sizeof state, "STATE_DIRECTORY=" HERE "%s", host->machine.name);
    const struct os_program program = {
        .arguments = (const char *[]){"baton", "agent", "--config", path, nullptr},
        .environment = (const char *[]){cluster_endpoints(), state, "BATON_CLIENT_CONFIG=/dev/null", nullptr},
        .exited = agent_exited,
        .context = host};
    host->agent = machine_spawn(&host->machine, &program);
    host->started_ms = os_now_ms();
}

/* Starts or reloads the agent if the host has a newer job file. The reload waits while the agent is still starting,
 * because SIGHUP would kill it then. */
static void agent_tend(void *arg)
{
    struct host *host = arg;
    if (!host->machine.is_on || !host->wants_agent || host->is_stopping || host->is_shutting_down ||
        host->loaded == host->file) {
        return;
    }
    if (host->machine.is_frozen || agent_is_starting(host)) {
        after(5 * SECOND_MS, agent_tend, host);
        return;
    }
    char path[32];
    struct buffer text = {0};
    (void)snprintf(path, sizeof path, "%s.yaml", host->machine.name);
    job_file_render(&text, host->file);
    file_write(path, buffer_slice(&text));
    buffer_close(&text);
    host->loaded = host->file;
    host_record(host, host->agent == 0 ? ENTRY_AGENT_STARTED : ENTRY_AGENT_RELOADED, true);
    if (host->agent == 0) {
        agent_start(host);
    } else {
        machine_signal(&host->machine, host->agent, SIGHUP);
    }
}

void host_start_agent(struct host *host)
{
    host->wants_agent = true;
    after(draw(SECOND_MS, 3 * SECOND_MS), agent_tend, host);
}

void host_stop_agent(struct host *host, int signal_number)
{
    host->wants_agent = false;
    if (host->agent != 0 && (!host->is_stopping || signal_number == SIGKILL)) {
        host->is_stopping = true;
        if (signal_number != SIGKILL) {
            host_record(host, ENTRY_AGENT_STOPPING, true);
        }
        machine_signal(&host->machine, host->agent, signal_number);
    }
}

void host_deploy(void *arg)
{
    struct host *host = arg;
    struct job_file file = {.limit = fleet.limit, .forget_after_ms = fleet.forget_after_ms, .has_typo = host->has_typo};
    for (int job = 0; job < fleet.journal.job_count; job++) {
        struct job_spec *spec = &file.jobs[job];
        *spec = fleet.jobs[job].spec;
        spec->is_listed = spec->is_listed && host->lists[job];
        spec->stage = fleet.jobs[job].stages[host_find(host->machine.host)];
        spec->stage_key = spec->stage != NONE ? spec->stage_key : STAGE_KEY_NONE;
    }
    host->file = copy_of(&file, sizeof file);
    after(SECOND_MS, agent_tend, host);
}

/* ---- the machine ---- */

/* The first host gets every job, and any other host gets most of them. */
int host_add(const struct host *original)
{
    int index = fleet.journal.machine_count;
    if (index == MACHINES_MAX) {
        return NONE;
    }
    struct host *host = &fleet.hosts[fleet.journal.machine_count++];
    struct machine *machine = &host->machine;
    int number = original != nullptr ? host_index(original) : index;
    if (fleet.has_node_names) {
        (void)snprintf(machine->host, sizeof machine->host, "n%d", number + 1);
    } else {
        (void)snprintf(machine->host, sizeof machine->host, "db-%c", 'a' + number);
    }
    (void)snprintf(machine->name, sizeof machine->name, original != nullptr ? "%.4s-clone%d" : "%.4s", machine->host,
                   index);
    memcpy(fleet.journal.hosts[index], machine->host, NAME_BYTES);
    machine->skew_ms = draw(-JOURNAL_SKEW_MS, JOURNAL_SKEW_MS);
    machine->loss_per_mille = chance(30) ? (unsigned)draw(1, 20) : 0;
    for (int job = 0; job < JOBS_MAX; job++) {
        host->lists[job] = original != nullptr ? original->lists[job] : index == 0 || chance(88);
    }
    CHECK(mkdir(machine->name, 0700) == 0);
    host_deploy(host);
    return index;
}

void host_boot(struct host *host)
{
    if (host->lacks_power) {
        host->boots_with_power = true;
        return;
    }
    if (!host->machine.is_on) {
        machine_power_on(&host->machine);
        host->loaded = nullptr;
        host->awaits_boot = false;
        for (int job = 0; job < JOBS_MAX; job++) {
            host->ready_ms[job] = os_now_ms() + draw_span(SECOND_MS, MINUTE_MS);
        }
        host_record(host, ENTRY_POWER, true);
    }
    host_start_agent(host);
}

void host_power_off(struct host *host)
{
    if (host->machine.is_on) {
        host_record(host, ENTRY_POWER, false);
        machine_power_off(&host->machine);
    }
    host->is_shutting_down = false;
}

/* When the power returns, a retired host or a clone stays off. */
void host_set_power(int index, bool is_on)
{
    struct host *host = &fleet.hosts[index];
    host->lacks_power = !is_on;
    if (!is_on) {
        host->boots_with_power = host->machine.is_on;
        host_power_off(host);
    } else if (host->boots_with_power && !host->is_retired) {
        host->boots_with_power = false;
        host_boot(host);
    }
}

/* ---- a job's reboot ---- */

static void reboot_end(void *arg)
{
    struct host *host = arg;
    if (host->awaits_boot && !host->stalls_boot && !host->is_retired) {
        host_boot(host);
    }
}

static void reboot_power_off(void *arg)
{
    struct host *host = arg;
    if (operator_is_typing()) { /* losing a node now would leave the outcome of the operator's command unknown */
        after(100, reboot_power_off, host);
    } else if (host->is_shutting_down) {
        host_power_off(host);
        host->awaits_boot = true;
        host->is_retired |= host->dies_in_reboot && os_now_ms() < fleet.calm_ms;
        after(draw_span(15 * SECOND_MS, 3 * MINUTE_MS), reboot_end, host);
    }
}

static void reboot_stop_processes(void *arg)
{
    struct host *host = arg;
    if (host->is_shutting_down) {
        machine_signal_all(&host->machine, SIGTERM);
        after(draw_span(100, 10 * SECOND_MS), reboot_power_off, host);
    }
}

/* The service manager stops the agent first, and then all remaining processes. */
static void reboot_stop_agent(void *arg)
{
    struct host *host = arg;
    if (host->is_shutting_down) {
        host_stop_agent(host, chance(50) ? SIGTERM : SIGUSR1);
        after(draw_span(100, 30 * SECOND_MS), reboot_stop_processes, host);
    }
}

void host_reboot(struct host *host)
{
    if (!host->is_shutting_down) {
        host->is_shutting_down = true;
        after(draw_span(10, 20 * SECOND_MS), chance(80) ? reboot_stop_agent : reboot_power_off, host);
    }
}

void host_stall_boot(struct host *host, bool is_on)
{
    host->stalls_boot = is_on;
    reboot_end(host);
}

/* ---- faults ---- */

void host_freeze(struct host *host, bool is_on)
{
    if (host->machine.is_on && host->machine.is_frozen != is_on) {
        machine_freeze(&host->machine, is_on);
        host_record(host, ENTRY_FROZEN, is_on);
    }
}

void host_cut_off(struct host *host, bool is_on)
{
    if (host->machine.is_cut_off != is_on) {
        host->machine.is_cut_off = is_on;
        host_record(host, ENTRY_CUT_OFF, is_on);
    }
}

void host_set_clock(struct host *host, int64_t ahead_ms)
{
    if (host->ahead_ms != ahead_ms) {
        host->machine.skew_ms += ahead_ms - host->ahead_ms;
        host->ahead_ms = ahead_ms;
        record((struct journal_entry){.kind = ENTRY_CLOCK, .machine = host_index(host), .ahead_ms = ahead_ms});
    }
}

void host_set_condition(struct host *host, int job, enum condition condition, bool is_on)
{
    if (host->conditions[job][condition] != is_on) {
        host->conditions[job][condition] = is_on;
        record((struct journal_entry){
            .kind = ENTRY_CONDITION, .machine = host_index(host), .job = job, .condition = condition, .is_on = is_on});
    }
}
