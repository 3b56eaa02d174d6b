/* scenario: scripted tests of the `baton` program and real nodes, on the virtual clock of os/os.h.
 *
 * A scenario begins on Monday 2027-03-01 at 02:57 UTC, with a cluster that is ready. Time passes only inside the functions of this
 * header. At the end, each agent that still runs is stopped and must exit with 0. Each scenario has its own real process and working
 * directory, so nothing is freed.
 *
 * A TIME is "03:00", "03:00:05" or "03:00+1d". A FIRING is the TIME of a planned firing, or any other occurrence. JSON is written
 * with single quotes. */
#ifndef BATON_FLEET_SCENARIOS_SCENARIO_H
#define BATON_FLEET_SCENARIOS_SCENARIO_H

#include <jansson.h>
#include <signal.h>

#include "cluster.h"
#include "os/os.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS   (60 * MINUTE_MS)
#define DAY_MS    (24 * HOUR_MS)

#define NIGHTLY "cron: '0 3 * * *'"
#define MANUAL  "cron: '@manual'"

/* ---- main.c ---- */

void scenario_add(const char *file, const char *name, int nodes, void (*run)(void));
uint64_t scenario_seed(void); /* for a scenario that draws its own steps */

#define SCENARIO_WITH_NODES(name, nodes)                                                                               \
    static void name(void);                                                                                            \
    __attribute__((constructor)) static void name##_add(void)                                                          \
    {                                                                                                                  \
        scenario_add(__FILE__, #name, nodes, name);                                                                    \
    }                                                                                                                  \
    static void name(void)

#define SCENARIO(name) SCENARIO_WITH_NODES(name, 1)

/* ---- world.c ---- */

void advance_to(const char *time);
void advance_by(int64_t ms);
bool advance_until(bool (*is_met)(const void *context), const void *context, int64_t most_ms); /* false on a timeout */
int64_t time_ms(const char *time);
const char *occurrence_of(const char *firing);

/* The machine of that name, which is created on first use. Set `is_cut_off`, `skew_ms` or `loss_per_mille` on it at any time. */
struct machine *host(const char *name);

char *format(const char *format, ...) PRINTF_LIKE(1, 2);
int count_of(const char *text, const char *part);
const char *json_text(const json_t *object, const char *key);               /* "" unless it is a string */
json_t *json_find(const json_t *array, const char *key, const char *value); /* the first such object, or NULL */
void write_file(const char *path, struct slice content);

/* ---- commands.c: the commands of jobs, and the journal of those that really ran ----
 *
 * Every host has `work DURATION`, which exits with 0, `fail DURATION`, which exits with 3, `true` and `false`. The last two, and
 * programs whose names begin with `is-`, are checks. A DURATION is in s, m or h. */

#define EVERY_HOST nullptr

/* These define how a program behaves. The latest call that applies to a host wins. A command that is already running
 * keeps its duration and exit code. */
void program_install(const char *host, const char *name, int64_t duration_ms, int exit_code);
void program_print(const char *host, const char *name, const char *output); /* a check that exits with 0 */
void program_remove(const char *host, const char *name);
void program_break(const char *host, const char *name); /* the program's file exists, but fails to start */

struct execution {
    const char *host;
    const char *program;
    char **environment;
    int64_t started_ms;
    int64_t ended_ms; /* 0: still running */
};

/* The recorded runs of `program`, oldest first. NULL selects all programs except the checks. An index past the end
 * fails the scenario. */
int execution_count(const char *program);
const struct execution *execution(const char *program, int index);
const char *execution_variable(const struct execution *execution, const char *name); /* "" if it is not set */

/* ---- processes.c ---- */

struct process {
    struct machine *machine;
    pid_t pid;
    bool has_exited;
    int exit_code; /* 128 + the signal that ended it */
    int64_t exited_ms;
    struct buffer output;
    struct buffer errors;
    const char *status_path; /* the status file of a `baton run` */
};

/* Starts `baton` with a command line, which may begin with NAME=value and quote words in single quotes. */
struct process *baton_start(const char *host, const char *format, ...) PRINTF_LIKE(2, 3);

/* Runs `baton` on the operator's machine, for at most a minute. baton_ok requires exit code 0, and returns the output. */
struct process *baton(const char *format, ...) PRINTF_LIKE(1, 2);
const char *baton_ok(const char *format, ...) PRINTF_LIKE(1, 2);

struct process *process_wait(struct process *process, int64_t most_ms); /* a time-out fails the scenario */
void process_signal(const struct process *process, int number);
const char *output_of(const struct process *process);
const char *errors_of(const struct process *process);
json_t *status_file_of(const struct process *run);

/* ---- agents.c: each agent has its own file and STATE_DIRECTORY, and logs at `debug` unless its file says otherwise ---- */

struct agent {
    const char *host;
    const char *directory;
    const char *path;
    const char *variables; /* NAME=value words for its next start */
    bool has_crontab;      /* the file is a crontab, not YAML */
    struct process *process;
};

struct agent *agent_create(const char *host, const char *yaml);
void agent_launch(struct agent *agent); /* takes a second; the log starts anew */
struct agent *agent_start(const char *host, const char *yaml);
void agent_edit(const struct agent *agent, const char *yaml);
void agent_reload(const struct agent *agent, const char *yaml); /* edits, sends SIGHUP, and takes a second */
void agent_stop(const struct agent *agent);                     /* SIGTERM must end it with 0 within 5 s */
void agent_kill(const struct agent *agent);                     /* the agent's jobs keep running */

const char *log_of(const struct agent *agent);
const char *warnings_of(const struct agent *agent); /* the lines at `warning` and `error` */
const char *page_of(const struct agent *agent, const char *path);
json_t *health_of(const struct agent *agent, const char *schedule); /* a NULL `schedule` returns the whole page */

/* ---- requests.c: HTTP to the leader, as "METHOD /path" and optionally a space and a body ---- */

json_t *http(const char *format, ...) PRINTF_LIKE(1, 2); /* requires 2xx; NULL for a GET with 404 */
unsigned http_status(const char *format, ...) PRINTF_LIKE(1, 2);
const char *leader_metrics(void);
json_t *timetable_of(const char *schedule);
json_t *lock_of(const char *schedule);
json_t *firing_of(const char *schedule, const char *firing); /* its record in the ledger, or NULL */
/* Returns a text such as "a failed, b succeeded": oldest first, without grants that were given back. */
const char *attempts_of(const char *schedule);

/* Another client, `peer`, takes the lock for 12 hours. `fields` are further members of the request, or "". Returns the token. */
json_int_t peer_acquire(const char *schedule, const char *fields);
void peer_release(const char *schedule, json_int_t token, const char *outcome);
void peer_ran_last_week(const char *schedule); /* gives the id a past run, so that it is not new */

void pause_job(const char *schedule); /* for a day */
void resume_job(const char *schedule);
const char *trigger_job(const char *schedule); /* returns the occurrence */

/* ---- proxy.c: sees each request of a `baton` process as one line, "METHOD /path?query body" ---- */

const char *proxy_log(void);
void proxy_clear_log(void);
void proxy_refuse(const char *part, unsigned status, const char *body); /* the requests whose lines contain `part` */
void proxy_hold(const char *part); /* delays matching requests; don't kill a node meanwhile */
void proxy_pass(void);             /* stops refusing and holding, and delivers the held requests */

/* ---- webhook.c: the URL in the file `webhook` ---- */

void webhook_respond(int status);
int webhook_attempts(void);
int webhook_pings(void);           /* counts pings of the dead man's switch, whose URL is in the file `switch` */
const char *webhook_changes(void); /* the accepted changes except the cluster's, as "backup failing, web-1 down" */
json_t *webhook_message(const char *name, const char *state); /* the first with that change, or NULL */

/* ---- expect.c: a scenario goes on after a failed expectation ---- */

struct place {
    const char *file;
    int line;
};
#define HERE ((struct place){__FILE__, __LINE__})

#define expect(condition)                   expect_at(HERE, condition, #condition)
#define expect_int(actual, wanted)          expect_between_at(HERE, (int64_t)(actual), wanted, wanted)
#define expect_between(actual, least, most) expect_between_at(HERE, actual, least, most)
#define expect_text(actual, wanted)         expect_text_at(HERE, actual, wanted)
#define expect_contains(text, part)         expect_contains_at(HERE, text, part, true)
#define expect_lacks(text, part)            expect_contains_at(HERE, text, part, false)

/* A SPAN is "TIME..TIME", or a TIME and the 2 s after it, which cover the hosts' random delay and a tick of the service. */
#define expect_time(actual_ms, span) expect_time_at(HERE, actual_ms, span)

/* The process has exited, with that code and in that SPAN. */
#define expect_exit(process, code, span) expect_exit_at(HERE, process, code, span)

/* Matches JSON against a pattern. Objects may have members that the pattern lacks, and `null` also matches an absent
 * member. */
#define expect_json(actual, pattern)             expect_json_at(HERE, actual, pattern)
#define expect_firing(schedule, firing, pattern) expect_json_at(HERE, firing_of(schedule, firing), pattern)

/* Expects that exactly these commands have started so far, not counting checks. Each is written "SCHEDULE FIRING on
 * HOST at SPAN". "next" in place of "at SPAN" means within 2 s after the previous command ended. FIRING may be
 * `trigger` or `-` (none), and HOST may be `any`. */
#define expect_runs(...) expect_runs_at(HERE, (const char *[]){__VA_ARGS__, nullptr})
#define expect_no_runs() expect_runs_at(HERE, (const char *[]){nullptr})

void expect_at(struct place place, bool holds, const char *condition);
void expect_between_at(struct place place, int64_t actual, int64_t least, int64_t most);
void expect_text_at(struct place place, const char *actual, const char *wanted);
void expect_contains_at(struct place place, const char *text, const char *part, bool is_wanted);
void expect_time_at(struct place place, int64_t actual_ms, const char *span);
void expect_exit_at(struct place place, const struct process *process, int code, const char *span);
void expect_json_at(struct place place, const json_t *actual, const char *pattern);
void expect_runs_at(struct place place, const char *const *lines);

#endif
