/* fleet_metrics: the metrics about jobs, hosts and agents, gathered in steps. */
#include "metrics/fleet_metrics.h"

#include "auth/scoped_jobs.h"
#include "core/hosts.h"
#include "metrics/prometheus_text.h"

#define STEP_AGENTS 128u

static const char job_family[] = "baton_job_state";
static const char ack_family[] = "baton_job_acknowledged";
static const char agent_family[] = "baton_agent_down";
static const char reboot_family[] = "baton_host_rebooting";

void fleet_metrics_close(struct fleet_metrics *metrics)
{
    buffer_close(&metrics->job_samples);
    buffer_close(&metrics->ack_samples);
    buffer_close(&metrics->agent_samples);
    buffer_close(&metrics->reboot_samples);
    buffer_close(&metrics->last_host);
    *metrics = (struct fleet_metrics){0};
}

static void gather_jobs(struct fleet_metrics *metrics, struct lock_table *table, const struct permit *permit,
                        struct status_time now)
{
    size_t *n_samples = metrics->n_job_samples;
    struct status_match job;
    metrics->scan.permit = permit;
    metrics->scan.filter = (struct status_filter){
        .states = (n_samples[true] < LIMIT_METRIC_SCHEDULES ? JOB_STATES_PROBLEM : 0) |
                  (n_samples[false] < LIMIT_METRIC_SCHEDULES ? JOB_STATES_ALL & ~JOB_STATES_PROBLEM : 0),
        .only_declared = true};
    if (status_count_step(table, &metrics->scan, now, &job)) {
        struct labels labels;
        labels_clear(&labels);
        labels_add_slice(&labels, "schedule", job.id);
        labels_add(&labels, "state", job_state_names[job.state]);
        exposition_number(&metrics->job_samples, job_family, &labels, 1);
        n_samples[(JOB_STATES_PROBLEM & JOB_STATE_BIT(job.state)) != 0]++;
    }
}

static void put_ack(struct fleet_metrics *metrics, const struct job_status *job, struct slice host)
{
    struct labels labels;
    labels_clear(&labels);
    labels_add_slice(&labels, "host", host);
    labels_add_slice(&labels, "schedule", job->id);
    labels_add(&labels, "state", job_state_names[job->state]);
    exposition_number(&metrics->ack_samples, ack_family, &labels, 1);
}

/* Writes the samples of an acknowledged job: one for the host that causes the job's state, with an empty label if no
 * host does, and one for each further down host that the acknowledgement covers, among at most STATUS_DETAILS hosts. */
static void put_acks(struct fleet_metrics *metrics, struct lock_table *table, const struct job_status *job)
{
    bool is_of_holder = job->cause.kind == CAUSE_HOST_DOWN || job->cause.kind == CAUSE_PARTICIPANT_DOWN;
    const struct slice root = is_of_holder ? job->cause.holder : job->absent_host.name;
    const struct slice first = slice_is_present(root) ? root : slice_of("");
    put_ack(metrics, job, first);
    struct job_host hosts[STATUS_DETAILS];
    size_t n = status_job_hosts(table, &metrics->acknowledged, hosts);
    for (const struct job_host *host = hosts; host < hosts + n; host++) {
        if (host->has_agent && host->state == AGENT_DOWN && !slice_equal(host->name, first) &&
            causes_cover_absence(job->ack->causes, host->name)) {
            put_ack(metrics, job, host->name);
        }
    }
}

static void gather_acks(struct fleet_metrics *metrics, struct lock_table *table, const struct permit *permit,
                        struct status_time now)
{
    struct job_summary *summary = &metrics->acknowledged;
    if (!metrics->is_summarizing) {
        const struct slice id = status_next_acknowledged(table, name_copy_get(&summary->walk.job), now);
        metrics->has_all_acks = !slice_is_present(id);
        if (metrics->has_all_acks) {
            return;
        }
        job_summary_begin(summary, table, permit, id);
    }
    metrics->is_summarizing = !job_summary_step(summary, table, now);
    struct job_status job;
    if (!metrics->is_summarizing && status_of_job(table, summary, now, &job) && job.ack != nullptr &&
        permit_covers(permit, job.id)) {
        put_acks(metrics, table, &job);
    }
}

struct host_step {
    const struct lock_table *table;
    struct fleet_metrics *metrics;
    struct job_scope scope;
    size_t n_seen; /* hosts plus agents visited in this step */
};

static void count_agent(struct fleet_metrics *metrics, const struct host_view *host, const struct agent_image *agent)
{
    metrics->agents[agent->state]++;
    if (agent->state == AGENT_DOWN && !host->is_drained && host->phase == PHASE_NONE && !host->is_idle &&
        metrics->n_agent_samples++ < LIMIT_METRIC_SCHEDULES) {
        struct labels labels;
        labels_clear(&labels);
        labels_add_slice(&labels, "host", agent->host);
        labels_add_slice(&labels, "agent", agent->name);
        exposition_number(&metrics->agent_samples, agent_family, &labels, 1);
    }
}

/* Writes a sample for each node that runs on the rebooting `host` under another name. Alert rules look for
 * the node's name in the label `host`. */
static void put_rebooting_nodes(const struct host_step *step, struct slice host)
{
    struct slice node;
    for (size_t i = 0; slice_is_present(node = lock_table_node_at(step->table, i)); i++) {
        if (!slice_equal(node, host) && slice_equal(lock_table_node_host(step->table, node), host)) {
            struct labels labels;
            labels_clear(&labels);
            labels_add_slice(&labels, "host", node);
            labels_add_slice(&labels, "runs_on", host);
            exposition_number(&step->metrics->reboot_samples, reboot_family, &labels, 1);
        }
    }
}

static bool count_host(void *arg, const struct host_view *host)
{
    struct host_step *step = arg;
    struct fleet_metrics *metrics = step->metrics;
    bool sees_all = job_scope_is_whole(&step->scope);
    const struct agent_image *deciding = nullptr;
    for (size_t i = 0; i < host->n_agents; i++) {
        const struct agent_view *agent = &host->agents[i];
        if (job_scope_has_agent(&step->scope, agent)) {
            count_agent(metrics, host, agent->image);
            deciding = agent_deciding(deciding, agent->image);
        }
    }
    if (deciding != nullptr) {
        metrics->hosts[deciding->state]++;
    }
    if (deciding != nullptr && host->phase != PHASE_NONE && metrics->n_reboot_samples++ < LIMIT_METRIC_SCHEDULES) {
        struct labels labels;
        labels_clear(&labels);
        labels_add_slice(&labels, "host", host->name);
        exposition_number(&metrics->reboot_samples, reboot_family, &labels, 1);
        put_rebooting_nodes(step, host->name);
    }
    metrics->n_drained += host->is_drained && (sees_all || deciding != nullptr) ? 1 : 0;
    step->n_seen += 1 + host->n_agents;
    if (step->n_seen >= STEP_AGENTS) {
        buffer_clear(&metrics->last_host);
        buffer_append_slice(&metrics->last_host, host->name);
    }
    return step->n_seen < STEP_AGENTS;
}

void fleet_metrics_gather(struct fleet_metrics *metrics, struct lock_table *table, const struct permit *permit,
                          struct status_time now)
{
    if (!metrics->scan.is_done) {
        gather_jobs(metrics, table, permit, now);
        return;
    }
    if (!metrics->has_all_acks) {
        gather_acks(metrics, table, permit, now);
        return;
    }
    struct host_step step = {.table = table, .metrics = metrics};
    job_scope_init(&step.scope, permit, slice_of(nullptr));
    lock_table_visit_hosts(table, metrics->last_host.len > 0 ? buffer_slice(&metrics->last_host) : slice_of(nullptr),
                           count_host, &step);
    metrics->is_done = step.n_seen < STEP_AGENTS;
}

static void put_by_state(struct buffer *text, const char *name, const char *state, uint64_t value)
{
    struct labels labels;
    labels_clear(&labels);
    labels_add(&labels, "state", state);
    exposition_number(text, name, &labels, value);
}

static void put_presence(struct buffer *text, const char *name, const uint64_t counts[AGENT_DOWN + 1], const char *help)
{
    exposition_family(text, name, "gauge", help);
    for (unsigned state = 0; state <= AGENT_DOWN; state++) {
        put_by_state(text, name, agent_state_name((enum agent_state)state), counts[state]);
    }
}

void fleet_metrics_render(const struct fleet_metrics *metrics, struct buffer *text)
{
    if (!metrics->is_done) {
        return;
    }
    exposition_family(text, "baton_jobs", "gauge", "Jobs by state.");
    for (unsigned state = 0; state < JOB_STATES; state++) {
        put_by_state(text, "baton_jobs", job_state_names[state], metrics->scan.counts[state]);
    }
    exposition_family(text, job_family, "gauge",
                      "1 for the current state of a job with a policy or a timetable. Covers up to 10,000 jobs with a "
                      "problem, and as many without.");
    buffer_append_slice(text, buffer_slice(&metrics->job_samples));
    exposition_family(
        text, ack_family, "gauge",
        "1 for each job whose problem is acknowledged, and for each absent host that causes it (up to 20).");
    buffer_append_slice(text, buffer_slice(&metrics->ack_samples));
    put_presence(text, "baton_hosts", metrics->hosts, "Hosts with an agent, by state.");
    exposition_family(text, "baton_hosts_drained", "gauge", "Drained hosts, with or without an agent.");
    exposition_number(text, "baton_hosts_drained", nullptr, metrics->n_drained);
    put_presence(text, "baton_agents", metrics->agents, "Agents by state.");
    exposition_family(text, agent_family, "gauge",
                      "1 for each agent that is down on a host that is not drained, idle or rebooting.");
    buffer_append_slice(text, buffer_slice(&metrics->agent_samples));
    exposition_family(
        text, reboot_family, "gauge",
        "1 for each host that reboots for a rolling job and is not yet verified, and with runs_on for its nodes.");
    buffer_append_slice(text, buffer_slice(&metrics->reboot_samples));
}
