/* fleet: one seed's world of nodes, hosts, notifiers and an operator. It fills a journal, and judges nothing.
 *
 *     events.c ──▶ hosts.c, cluster.c, alerts.c, operator.c ──▶ os/ ──▶ the production code
 *                                                                            │
 *                                       journal ◀── runs.c, probe.c, alerts.c ◀┘
 *
 * One real process simulates one seed, so the state is global and nothing is freed at the end. */
#ifndef BATON_FLEET_FLEET_H
#define BATON_FLEET_FLEET_H

#include "cluster.h"
#include "journal.h"
#include "os/os.h"

static_assert((int)NO_LEADER == (int)NONE, "incidents compare the leader with NONE");

/* A number other than the seed that is 0 is drawn at random from the seed. */
struct fleet_options {
    uint64_t seed;
    int hours; /* hours with faults; the calm period follows */
    int hosts;
    int jobs;
    int nodes;
    const char *event; /* the only kind of event to draw, apart from those aimed at checks, reboots and repairs */
    bool is_patching;  /* a short simulation with hourly reboots, and a long and a frequent job on each host */
    bool is_verbose;
};

struct host {
    struct machine machine;
    bool lists[JOBS_MAX];
    bool conditions[JOBS_MAX][CONDITION_COUNT];
    int64_t ready_ms[JOBS_MAX]; /* after a boot, `verify` fails until then */
    int64_t ahead_ms;           /* the error of its clock, beyond the usual skew */
    bool is_retired;
    bool is_shutting_down; /* for a job's reboot */
    bool lacks_power;      /* in a blackout */
    bool boots_with_power; /* the host would be on but for the blackout */
    bool awaits_boot;
    bool stalls_boot;
    bool dies_in_reboot;
    bool is_faulty; /* a fault of the machine or its agent is in progress */
    bool is_drained;
    bool has_typo;
    bool wants_agent;
    pid_t agent; /* 0: none runs */
    int64_t started_ms;
    bool is_stopping;
    const struct job_file *file;   /* the newest job file that was deployed */
    const struct job_file *loaded; /* the job file that the agent was last given */
};

/* The intended definition of a job. Each host's job file is updated to it after some delay. */
struct job_plan {
    struct job_spec spec;
    int64_t usual_ms;         /* how long its command takes */
    int stages[MACHINES_MAX]; /* by host: the `stage` number, or its command's output; NONE: no `stage` key */
};

struct fleet {
    struct fleet_options options;
    struct sim_world world;
    struct rng rng;
    struct journal journal;
    int64_t calm_ms; /* when faults stop */
    struct host hosts[MACHINES_MAX];
    struct job_plan jobs[JOBS_MAX];
    bool has_node_names; /* the hosts are called n1, n2 and so on */
    int limit;
    int64_t forget_after_ms;
    struct machine office; /* the operator's machine, which never fails */
};
extern struct fleet fleet;

/* ---- fleet.c ---- */

/* Simulates the seed in the working directory, which must be empty. */
void fleet_run(const struct fleet_options *options);

int64_t draw(int64_t least, int64_t most);      /* a random number; both bounds are inclusive */
int64_t draw_span(int64_t least, int64_t most); /* each order of magnitude is equally likely */
bool chance(unsigned percent);
void after(int64_t delay_ms, void (*run)(void *arg), void *arg);
void record(struct journal_entry entry); /* appends the entry to the journal, with the current time */
void note(const char *format, ...) PRINTF_LIKE(1, 2);
void *copy_of(const void *memory, size_t size);
char *text_of(const char *text); /* a copy; "" for NULL */
void file_write(const char *path, struct slice text);

/* ---- jobs.c ---- */

void jobs_draw(void);
int job_add(void);                /* adds a job that no host lists yet; NONE if there are too many */
bool job_is_fixed(int job);       /* true for the jobs that a patching fleet needs unchanged */
void job_redraw(int job);         /* draws new durations, and sometimes a new timetable */
void job_redraw_turns(int job);   /* changes `parallel` or `on_error` of a rolling job */
void job_swap_stages(void *plan); /* swaps the stages of two hosts, as when a database's leader moves */
int job_find(const char *name, size_t len);
bool job_has_parent(int job, int parent);
int64_t job_previous_firing_ms(const struct job_spec *spec, int64_t at_ms); /* NEVER if the job is not periodic */
void job_render(struct buffer *text, const struct job_spec *spec, const char *name); /* all keys except the command */
void job_file_render(struct buffer *text, const struct job_file *file);

/* ---- hosts.c ---- */

int host_add(const struct host *original); /* clones `original` unless that is NULL; NONE if there are too many */
int host_find(const char *name);
int host_index(const struct host *host);
bool host_has_node(const struct host *host);
bool host_may_leave(const struct host *host); /* whether the host may be retired permanently */
void host_deploy(void *host);                 /* writes the host's job file from the plans, and reloads its agent */
void host_boot(struct host *host);            /* the host boots as soon as it has power */
void host_power_off(struct host *host);
void host_set_power(int index, bool is_on); /* for a blackout */
void host_reboot(struct host *host);        /* as reboot_command does */
void host_stall_boot(struct host *host, bool is_on);
void host_start_agent(struct host *host); /* the agent starts as soon as its host allows */
void host_stop_agent(struct host *host, int signal_number);
void host_freeze(struct host *host, bool is_on);
void host_cut_off(struct host *host, bool is_on);
void host_set_clock(struct host *host, int64_t ahead_ms);
void host_set_condition(struct host *host, int job, enum condition condition, bool is_on);

/* ---- runs.c: the commands of jobs, and the journal's runs ---- */

void runs_fill_hooks(struct os_hooks *hooks);
void runs_observe(const struct event *event);

/* ---- alerts.c: notifiers, the webhook and the dead man's switch ---- */

enum { NOTIFIERS = 2 };
void alerts_open(void);
int alerts_receive(const char *url, const char *body);
void notifier_set(int index, bool is_on); /* an enabled notifier runs whenever its machine has power */
void notifier_set_power(int index, bool is_on);
void receiver_set(bool accepts);

/* ---- probe.c ---- */

void probes_begin(void);
const struct status *probe_newest(void); /* NULL before the first probe */

/* ---- operator.c ---- */

void operator_begin(void);
bool operator_is_typing(void);

/* Queues a command line. The operator runs it once the earlier ones have ended and the service is up. */
void operator_type(const char *format, ...) PRINTF_LIKE(1, 2);

/* ---- events.c ---- */

void events_begin(void);
void events_notice_run(int machine, int job, int64_t duration_ms); /* a job's command has started */
void events_notice_checks(int machine, int job); /* a job's command has succeeded, and its checks follow */
void events_repair(void);                        /* ends every fault that is in progress */
void events_hold(bool is_held);                  /* no event begins while held */

enum { EVENT_KINDS_MAX = 64 };
extern uint64_t event_counts[EVENT_KINDS_MAX];

#endif
