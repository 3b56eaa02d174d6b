#include "incidents.h"

#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <time.h>

enum { JOINS_MAX = 3 };

static const char *job_name(const struct incident *incident)
{
    return fleet.journal.jobs[incident->job];
}

/* ---- hosts ---- */

static bool agent_signal(struct incident *incident)
{
    host_stop_agent(incident->host, incident->kind->argument);
    return true;
}

static void host_recover(struct incident *incident)
{
    host_freeze(incident->host, false);
    host_cut_off(incident->host, false);
    host_set_clock(incident->host, 0);
    host_boot(incident->host);
}

static bool run_kill(struct incident *incident)
{
    pid_t pid = machine_find_run(&incident->host->machine, (uint64_t)draw(0, INT32_MAX));
    if (pid != 0) {
        record((struct journal_entry){.kind = ENTRY_RUN_KILLED, .machine = host_index(incident->host)});
        machine_signal(&incident->host->machine, pid, SIGKILL);
    }
    return pid != 0;
}

static bool power_cut(struct incident *incident)
{
    host_power_off(incident->host);
    return true;
}

static void shutdown_complete(void *arg)
{
    struct incident *incident = arg;
    if ((incident->host->agent != 0 || operator_is_typing()) && !incident->has_ended) {
        after(SECOND_MS, shutdown_complete, incident);
    } else if (!incident->has_ended) {
        host_power_off(incident->host);
    }
}

static bool shutdown_begin(struct incident *incident)
{
    host_stop_agent(incident->host, SIGTERM);
    shutdown_complete(incident);
    return true;
}

static bool freeze_begin(struct incident *incident)
{
    host_freeze(incident->host, true);
    return true;
}

static bool cut_begin(struct incident *incident)
{
    host_cut_off(incident->host, true);
    return true;
}

static bool clock_step(struct incident *incident)
{
    int64_t error_ms = draw_span(2 * MINUTE_MS, 4 * HOUR_MS);
    host_set_clock(incident->host, chance(50) ? error_ms : -error_ms);
    return true;
}

static void stale_boot_complete(void *arg)
{
    struct incident *incident = arg;
    if (!incident->has_ended) {
        host_set_clock(incident->host, -incident->duration_ms / 2);
        host_boot(incident->host);
    }
}

/* A machine without a hardware clock boots with the time at which it went off. */
static bool stale_boot_begin(struct incident *incident)
{
    host_power_off(incident->host);
    after(incident->duration_ms / 2, stale_boot_complete, incident);
    return true;
}

/* The number of new hosts is limited, because a seed's CPU time grows faster than its number of hosts. */
static bool host_join(struct incident *incident)
{
    int index = fleet.journal.machine_count < fleet.options.hosts + JOINS_MAX ? host_add(nullptr) : NONE;
    (void)incident;
    if (index != NONE) {
        host_boot(&fleet.hosts[index]);
    }
    return index != NONE;
}

static bool host_die(struct incident *incident)
{
    if (!host_may_leave(incident->host)) {
        return false;
    }
    incident->host->is_retired = true;
    host_power_off(incident->host);
    return true;
}

static bool reboot_doom(struct incident *incident)
{
    incident->host->dies_in_reboot = host_may_leave(incident->host);
    return incident->host->dies_in_reboot;
}

static void boots_set(const struct incident *incident, bool is_stalled)
{
    for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.journal.machine_count; host++) {
        if (incident->is_everywhere || host == incident->host) {
            host_stall_boot(host, is_stalled);
        }
    }
}

static bool boots_stall(struct incident *incident)
{
    boots_set(incident, true);
    return true;
}

static void boots_repair(struct incident *incident)
{
    boots_set(incident, false);
}

static void retirement_go_on(void *arg)
{
    struct host *host = arg;
    if (host->agent != 0) {
        host_stop_agent(host, SIGTERM);
        after(MINUTE_MS, retirement_go_on, host);
    } else {
        host->wants_agent = false;
        host_power_off(host);
        operator_type("baton host rm %s", host->machine.host);
    }
}

static bool host_retire(struct incident *incident)
{
    if (!host_may_leave(incident->host) || fleet.calm_ms - os_now_ms() < 2 * HOUR_MS) {
        return false;
    }
    incident->host->is_retired = true;
    operator_type("baton drain %s", incident->host->machine.host);
    after(draw_span(MINUTE_MS, HOUR_MS), retirement_go_on, incident->host);
    return true;
}

/* The clone is marked as retired, so that no event or edit is aimed at it. */
static bool clone_begin(struct incident *incident)
{
    int index = host_add(incident->host);
    if (index != NONE) {
        incident->node = index;
        fleet.hosts[index].is_retired = true;
        host_boot(&fleet.hosts[index]);
    }
    return index != NONE;
}

static void clone_end(struct incident *incident)
{
    host_power_off(&fleet.hosts[incident->node]);
}

/* ---- commands ---- */

static void condition_set(const struct incident *incident, bool is_on)
{
    for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.journal.machine_count; host++) {
        if (incident->is_everywhere || host == incident->host) {
            host_set_condition(host, incident->job, (enum condition)incident->kind->argument, is_on);
        }
    }
}

static bool spec_has_condition(const struct job_spec *spec, enum condition condition)
{
    switch (condition) {
    case CONDITION_DECLINES:
        return spec->has_only_if;
    case CONDITION_SKIPS:
        return spec->has_skip_if;
    case CONDITION_UNHEALTHY:
        return spec->has_verify;
    case CONDITION_NO_REBOOT:
        return spec->has_reboot_if;
    default:
        return true;
    }
}

/* If the incident's job lacks the check that the condition affects, this picks the next job that has it. */
static bool condition_begin(struct incident *incident)
{
    for (int tries = 0; tries < fleet.journal.job_count; tries++) {
        if (spec_has_condition(&fleet.jobs[incident->job].spec, (enum condition)incident->kind->argument)) {
            condition_set(incident, true);
            return true;
        }
        incident->job = (incident->job + 1) % fleet.journal.job_count;
    }
    return false;
}

static void condition_end(struct incident *incident)
{
    condition_set(incident, false);
}

/* ---- the service ---- */

enum { NODES_KILLED, NODES_PAUSED };

static bool has_node_fault;

static bool is_hit(const struct incident *incident, int node)
{
    return incident->is_everywhere || node == incident->node;
}

/* Kills or pauses nodes. Hitting all nodes causes an outage, and hitting the leader of three causes a failover. */
static bool nodes_fail(struct incident *incident)
{
    if (has_node_fault || cluster_leader() == NONE) {
        return false;
    }
    has_node_fault = true;
    incident->node = chance(70) ? cluster_leader() : (int)draw(0, fleet.options.nodes - 1);
    for (int node = 0; node < fleet.options.nodes; node++) {
        if (is_hit(incident, node) && incident->kind->argument == NODES_KILLED) {
            node_kill(node);
        } else if (is_hit(incident, node)) {
            node_pause(node, incident->duration_ms + SECOND_MS);
        }
    }
    return true;
}

static void nodes_recover(struct incident *incident)
{
    has_node_fault = false;
    for (int node = 0; node < fleet.options.nodes; node++) {
        if (is_hit(incident, node) && incident->kind->argument == NODES_KILLED) {
            node_start(node);
        } else if (is_hit(incident, node)) {
            node_pause(node, 0);
        }
    }
}

static bool notifiers_stop(struct incident *incident)
{
    incident->node = (int)draw(0, NOTIFIERS - 1);
    for (int i = 0; i < NOTIFIERS; i++) {
        if (is_hit(incident, i)) {
            notifier_set(i, false);
        }
    }
    return true;
}

static void notifiers_start(struct incident *incident)
{
    (void)incident;
    for (int i = 0; i < NOTIFIERS; i++) {
        notifier_set(i, true);
    }
}

static bool receiver_break(struct incident *incident)
{
    (void)incident;
    receiver_set(false);
    return true;
}

static void receiver_repair(struct incident *incident)
{
    (void)incident;
    receiver_set(true);
}

/* ---- edits ---- */

/* Deploys the edit to each host after a random delay, but before the calm period begins. */
static bool edit_roll_out(void)
{
    int64_t most_ms = draw_span(SECOND_MS, 2 * HOUR_MS);
    for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.journal.machine_count; host++) {
        if (!host->is_retired) {
            after(draw(0, most_ms) % (fleet.calm_ms - os_now_ms()), host_deploy, host);
        }
    }
    return true;
}

static bool edit_change(struct incident *incident)
{
    if (job_is_fixed(incident->job)) {
        return false;
    }
    job_redraw(incident->job);
    return edit_roll_out();
}

static bool edit_turns(struct incident *incident)
{
    if (!fleet.jobs[incident->job].spec.is_rolling) {
        return false;
    }
    job_redraw_turns(incident->job);
    return edit_roll_out();
}

static bool edit_add(struct incident *incident)
{
    (void)incident;
    return job_add() != NONE && edit_roll_out();
}

static bool is_parent(int job)
{
    for (int other = 0; other < fleet.journal.job_count; other++) {
        if (job_has_parent(other, job)) {
            return true;
        }
    }
    return false;
}

static bool edit_remove(struct incident *incident)
{
    if (is_parent(incident->job) || job_is_fixed(incident->job)) {
        return false;
    }
    fleet.jobs[incident->job].spec.is_listed = false;
    return edit_roll_out();
}

static bool edit_move(struct incident *incident)
{
    if (host_index(incident->host) == 0) {
        return false;
    }
    incident->host->lists[incident->job] = !incident->host->lists[incident->job];
    host_deploy(incident->host);
    return true;
}

static bool typo_begin(struct incident *incident)
{
    incident->host->has_typo = true;
    host_deploy(incident->host);
    return true;
}

static void typo_end(struct incident *incident)
{
    incident->host->has_typo = false;
    host_deploy(incident->host);
}

/* ---- the operator ---- */

/* Returns the argument of an operator's command: JOB, or sometimes JOB@HOST. */
static const char *subject_of(const struct incident *incident)
{
    static char subject[2 * NAME_BYTES];
    bool is_member =
        fleet.jobs[incident->job].spec.is_rolling && !incident->is_everywhere && incident->host->lists[incident->job];
    (void)snprintf(subject, sizeof subject, "%s%s%s", job_name(incident), is_member ? "@" : "",
                   is_member ? incident->host->machine.host : "");
    return subject;
}

/* Triggers the job. For a child, the operator sometimes triggers its parent first. */
static bool trigger_type(struct incident *incident)
{
    const struct job_spec *spec = &fleet.jobs[incident->job].spec;
    if (spec->parent_count > 0 && chance(60)) {
        operator_type("baton trigger %s", fleet.journal.jobs[spec->parents[0]]);
    }
    operator_type("baton trigger %s%s", subject_of(incident), chance(15) ? " --force" : "");
    return true;
}

static bool rerun_type(struct incident *incident)
{
    char time[TIME_BYTES];
    const struct job_spec *spec = &fleet.jobs[incident->job].spec;
    int64_t at_ms = job_previous_firing_ms(spec, os_now_ms() - draw(0, 2) * spec->period_ms);
    if (at_ms == NEVER || at_ms < fleet.journal.begin_ms) {
        return false;
    }
    (void)journal_format_time(at_ms, time);
    operator_type("baton trigger %s --firing %.10sT%sZ", subject_of(incident), time, time + 11);
    return true;
}

static bool verb_type(struct incident *incident)
{
    static const char *const options[] = {[VERB_STOP] = "", [VERB_REVOKE] = " --reason test"};
    int verb = incident->kind->argument;
    operator_type("baton %s %s%s", verb == VERB_STOP ? "stop" : "revoke", subject_of(incident), options[verb]);
    return true;
}

static bool resume_halt_type(struct incident *incident)
{
    operator_type("baton resume %s --halt", job_name(incident));
    return true;
}

static bool resume_without_type(struct incident *incident)
{
    if (!fleet.jobs[incident->job].spec.is_rolling) {
        return false;
    }
    operator_type("baton resume %s --without %s", job_name(incident), incident->host->machine.host);
    return true;
}

static bool remaining_type(struct incident *incident)
{
    if (!fleet.jobs[incident->job].spec.is_rolling) {
        return false;
    }
    operator_type("baton trigger %s --remaining", job_name(incident));
    return true;
}

/* Half of the pauses end by themselves, before the operator's resume. */
static int64_t pause_seconds(const struct incident *incident)
{
    return incident->duration_ms / SECOND_MS * (chance(50) ? 4 : 1) / 2 + 1;
}

static bool pause_type(struct incident *incident)
{
    operator_type("baton pause %s --for %" PRId64 "s", subject_of(incident), pause_seconds(incident));
    return true;
}

static void resume_type(struct incident *incident)
{
    operator_type("baton resume %s", job_name(incident));
}

/* Half of the planned pauses start exactly at a firing. Each ends before the calm period. */
static bool planned_pause_type(struct incident *incident)
{
    const struct job_spec *spec = &fleet.jobs[incident->job].spec;
    int64_t start_ms = (os_now_ms() + draw_span(10 * SECOND_MS, HOUR_MS)) / SECOND_MS * SECOND_MS;
    if (spec->period_ms != 0 && chance(50)) {
        start_ms = job_previous_firing_ms(spec, start_ms) + spec->period_ms;
    }
    int64_t seconds = pause_seconds(incident);
    if (start_ms + seconds * SECOND_MS >= fleet.calm_ms) {
        return false;
    }
    char from[32];
    CHECK(strftime(from, sizeof from, "%Y-%m-%dT%H:%M:%SZ", gmtime(&(time_t){start_ms / SECOND_MS})) > 0);
    operator_type("baton pause %s --from %s --for %" PRId64 "s", subject_of(incident), from, seconds);
    if (chance(15)) {
        operator_type("baton resume %s --from %s", subject_of(incident), from);
    }
    incident->start_ms = start_ms;
    incident->duration_ms += start_ms - os_now_ms();
    return true;
}

static bool freeze_type(struct incident *incident)
{
    operator_type("baton freeze * --reason test --for %" PRId64 "s", pause_seconds(incident));
    return true;
}

static void unfreeze_type(struct incident *incident)
{
    (void)incident;
    operator_type("baton unfreeze *");
}

/* All jobs are paused until the operator ends the night. events.c shuts the hosts down meanwhile. */
static bool night_type(struct incident *incident)
{
    (void)incident;
    operator_type("baton freeze * --reason maintenance --for 86400s");
    return true;
}

/* Acknowledges a job, preferably one that the newest probe shows as failing. */
static bool ack_type(struct incident *incident)
{
    const struct status *status = probe_newest();
    for (size_t i = 0; status != nullptr && i < status->finding_count; i++) {
        const struct finding *finding = &status->findings[i];
        int job = job_find(finding->name, strlen(finding->name));
        if (job != NONE && strcmp(finding->state, "failing") == 0 && chance(70)) {
            incident->job = job;
        }
    }
    if (chance(50)) {
        operator_type("baton ack %s --reason test", job_name(incident));
    } else {
        operator_type("baton ack %s --reason test --for %" PRId64 "s", job_name(incident), pause_seconds(incident));
    }
    return true;
}

static void unack_type(struct incident *incident)
{
    operator_type("baton unack %s", job_name(incident));
}

/* The range of --min-hold is wide, so that it may block only a retry or a trigger, or several firings. */
static bool policy_type(struct incident *incident)
{
    operator_type("baton schedule set %s --min-hold %" PRId64 "s", job_name(incident), draw_span(30, 3 * 3600));
    return true;
}

static void policy_rm_type(struct incident *incident)
{
    operator_type("baton schedule rm %s", job_name(incident));
}

/* Half of the drains have an end time, but the operator undrains the host before it. */
static bool drain_type(struct incident *incident)
{
    operator_type("baton drain %s%s", incident->host->machine.host, incident->is_everywhere ? " --for 86400s" : "");
    return true;
}

static bool one_off_type(struct incident *incident)
{
    static const char *const options[] = {"", " --after typo", " --group other"};
    if (fleet.jobs[incident->job].spec.is_rolling) {
        return false;
    }
    operator_type("baton run %s --ttl 2h%s -- " OS_PROGRAMS "%s", job_name(incident), options[draw(0, 2)],
                  job_name(incident));
    return true;
}

static bool read_type(struct incident *incident)
{
    static const char *const verbs[] = {"status",       "firings",       "runs",          "show",
                                        "schedule get", "next --prefix", "hosts --prefix"};
    operator_type("baton %s %s", verbs[draw(0, _Countof(verbs) - 1)], job_name(incident));
    return true;
}

/* ---- the table ---- */

const struct event_kind event_kinds[] = {
    {"agent killed", agent_signal, host_recover, SIGKILL, true, .most_ms = 4 * HOUR_MS},
    {"agent stopped", agent_signal, host_recover, SIGTERM, true, .most_ms = 4 * HOUR_MS},
    {"agent detached", agent_signal, host_recover, SIGUSR1, true, .most_ms = MINUTE_MS},
    {"baton run killed", run_kill, .needs_sound_host = true, .needs_run = true},
    {"power cut", power_cut, host_recover, .needs_sound_host = true, .most_ms = 36 * HOUR_MS},
    {"shutdown", shutdown_begin, host_recover, .needs_sound_host = true, .most_ms = 36 * HOUR_MS},
    {"host frozen", freeze_begin, host_recover, .needs_sound_host = true, .most_ms = HOUR_MS},
    {"host cut off", cut_begin, host_recover, .needs_sound_host = true, .most_ms = 4 * HOUR_MS},
    {"clock wrong", clock_step, host_recover, .needs_sound_host = true, .most_ms = 8 * HOUR_MS},
    {"boot with a late clock", stale_boot_begin, host_recover, .needs_sound_host = true, .most_ms = 12 * HOUR_MS},
    {"host joins", host_join, .end = nullptr},
    {"host dies", host_die, .needs_sound_host = true},
    {"host dies in its next reboot", reboot_doom, .hits_checks = true},
    {"boots stall", boots_stall, boots_repair, .hits_checks = true, .most_ms = 12 * HOUR_MS},
    {"host retired", host_retire, .needs_sound_host = true},
    {"host cloned", clone_begin, clone_end, .needs_sound_host = true, .most_ms = 12 * HOUR_MS},
    {"command fails", condition_begin, condition_end, CONDITION_BROKEN, .most_ms = 36 * HOUR_MS},
    {"command hangs", condition_begin, condition_end, CONDITION_HANGS, .most_ms = 8 * HOUR_MS},
    {"program missing", condition_begin, condition_end, CONDITION_NO_PROGRAM, .most_ms = 36 * HOUR_MS},
    {"only_if fails", condition_begin, condition_end, CONDITION_DECLINES, .most_ms = 36 * HOUR_MS},
    {"skip_if skips", condition_begin, condition_end, CONDITION_SKIPS, .most_ms = 36 * HOUR_MS, .is_rare = true},
    {"verify fails", condition_begin, condition_end, CONDITION_UNHEALTHY, .hits_checks = true, .most_ms = 12 * HOUR_MS},
    {"reboot_command fails", condition_begin, condition_end, CONDITION_NO_REBOOT, .hits_checks = true,
     .most_ms = 12 * HOUR_MS},
    {"nodes killed", nodes_fail, nodes_recover, NODES_KILLED, .most_ms = 2 * HOUR_MS},
    {"nodes paused", nodes_fail, nodes_recover, NODES_PAUSED, .most_ms = 20 * MINUTE_MS},
    {"notifiers stopped", notifiers_stop, notifiers_start, .most_ms = 4 * HOUR_MS},
    {"receiver refuses", receiver_break, receiver_repair, .most_ms = 8 * HOUR_MS},
    {"job edited", edit_change, .end = nullptr},
    {"parallel or on_error edited", edit_turns, .end = nullptr},
    {"job added", edit_add, .end = nullptr},
    {"job removed", edit_remove, .end = nullptr},
    {"job added to or removed from a host", edit_move, .end = nullptr},
    {"typo", typo_begin, typo_end, .most_ms = 12 * HOUR_MS},
    {"trigger", trigger_type, .end = nullptr},
    {"rerun", rerun_type, .end = nullptr},
    {"stop", verb_type, .argument = VERB_STOP},
    {"revoke", verb_type, .argument = VERB_REVOKE},
    {"resume --halt", resume_halt_type, .end = nullptr},
    {"resume --without", resume_without_type, .end = nullptr},
    {"trigger --remaining", remaining_type, .end = nullptr},
    {"pause", pause_type, resume_type, .is_intended = true, .most_ms = 12 * HOUR_MS},
    {"freeze", freeze_type, unfreeze_type, .is_intended = true, .most_ms = 4 * HOUR_MS},
    {"ack", ack_type, unack_type, .is_intended = true, .most_ms = 12 * HOUR_MS},
    {"drain", drain_type, .end = nullptr},
    {"one-off run", one_off_type, .end = nullptr},
    {"read", read_type, .is_rare = true},
    /* The fixed seeds draw only the kinds above. */
    {"planned pause", planned_pause_type, resume_type, .is_intended = true, .most_ms = 6 * HOUR_MS},
    {"policy", policy_type, policy_rm_type, .most_ms = 12 * HOUR_MS},
    /* These kinds are never drawn at random. events.c schedules them, with separate random streams. */
    {"maintenance night", night_type, unfreeze_type, .is_intended = true, .stops_hosts = true, .most_ms = 4 * HOUR_MS},
    {"blackout", blackout_begin, blackout_end, .most_ms = 6 * HOUR_MS},
};
const size_t event_kind_count = _Countof(event_kinds);

/* Adding a kind changes all of a seed's random draws. So the fixed seeds of run.sh draw only from the older kinds,
 * which keeps their histories and their running time. */
size_t event_kinds_drawn(uint64_t seed)
{
    return (size_t)event_kind_find(seed <= FIXED_SEEDS ? "planned pause" : "maintenance night");
}

int event_kind_find(const char *name)
{
    for (size_t kind = 0; kind < event_kind_count; kind++) {
        if (strcmp(event_kinds[kind].name, name) == 0) {
            return (int)kind;
        }
    }
    return NONE;
}
