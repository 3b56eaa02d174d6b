/* status_fixture: adds agents and participants to the schedule "job" of firings.h, and reads the job's status. */
#ifndef BATON_TESTS_CORE_STATUS_FIXTURE_H
#define BATON_TESTS_CORE_STATUS_FIXTURE_H

#include "core/status.h"
#include "firings.h"

#define HOURLY ((struct timetable_definition){.every_ms = HOUR_MS, .window_ms = 10 * MINUTE_MS})

extern struct job_summary summary; /* look() fills this and `job` */
extern struct job_status job;

struct status_time now_of(const struct fixture *f);
int64_t wall_of(int64_t s);

/* Returns the selected ids, each followed by a space. */
const char *scan_all(struct fixture *f, struct status_scan *scan);
/* Completes `summary`, and fills `job`. Returns false if the schedule is not a job. */
bool finish_summary(struct fixture *f);
/* Returns the name of the state. It also checks that the cached scan agrees with a fresh derivation. */
const char *look(struct fixture *f);
#define expect_state(f, name) assert_string_equal(look(f), name)
#define expect_since(f, name, s)                                                                                       \
    do {                                                                                                               \
        expect_state(f, name);                                                                                         \
        assert_int_equal(job.since_wall_ms, wall_of(s));                                                               \
    } while (0)

struct beat {
    const char *host;
    const char *agent; /* "a" when NULL */
    const char *jobs;  /* "job" when NULL */
    bool cannot_start;
    bool is_stopping;
};

void beat(struct fixture *f, struct beat given);
void time_out(struct fixture *f, const char *host);
void drain(struct fixture *f, const char *host);
void declare(struct fixture *f, const char *host, uint64_t estimate_ms);

/* Agents on h1 and h2 declare the job. */
void open_with_agents(struct fixture *f);

/* Simulates an outage: the wall clock advances while cluster time stands still. */
void outage(struct fixture *f, int64_t s);
void entry_at(struct fixture *f, int64_t s);
uint64_t grant_for_an_hour(struct fixture *f, const char *holder);

/* "h1" runs the firing at `s`. */
void run_planned(struct fixture *f, int64_t s);
/* The host runs the job at `s`, under a name that is no instant. */
void run_extra(struct fixture *f, const char *host, int64_t s);

/* ---- rolling jobs ---- */

/* Returns "job@HOST" followed by `end`. The string is valid until the next call. */
const char *member_id(const char *host, const char *end);
/* Declares a participant that has no agent. The job is "job" unless the constraints name another. */
void declare_member(struct fixture *f, const char *host, struct constraints constraints,
                    struct declaration declaration);
void join_with(struct fixture *f, const char *host, struct constraints constraints);
void join(struct fixture *f, const char *host, bool halts);
void open_rolling(struct fixture *f, bool halts);

/* No firing may be left out. */
void tick_all_at(struct fixture *f, int64_t s);

/* The host asks for the current firing, or declines it with the reason `decline`. */
const struct outcome *member_ask(struct fixture *f, const char *host, enum firing_reason decline);
void member_run(struct fixture *f, const char *host, enum run_outcome outcome);
void forget(struct fixture *f, const char *host);

/* The host takes a turn of the job "os", in the group (NULL: none), and reboots. The lock lasts an hour. */
void begin_reboot(struct fixture *f, const char *host, const char *group);

#endif
