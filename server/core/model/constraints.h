/* constraints: a job's settings for rolling over its hosts, for sharing a group's slots and for running after its
 * parents, and the state that enforces them. Since feature version 5.
 *
 * Each host of a rolling job has a schedule JOB@HOST whose constraints name JOB. That schedule is a participant of the
 * job until its timetable is deleted or its host is forgotten, and a former participant afterwards. The job of any
 * other schedule is its own id, so plain JOB, the participants and the former participants all belong to one job.
 *
 * docs/internals/rolling.md says which file enforces which rule.
 *
 * A failed or absent host can halt a job, but only a failure is stored as a halt (`struct halt_image`). */
#ifndef BATON_CORE_MODEL_CONSTRAINTS_H
#define BATON_CORE_MODEL_CONSTRAINTS_H

#include "core/model/firing.h"

#define PARALLEL_ALL UINT32_MAX
/* Participants run in ascending order of their stages. One without a stage gets this value, and so runs last. */
#define STAGE_LAST   (LIMIT_STAGE + 1)

enum staging {
    STAGING_NONE,
    STAGING_FIXED,    /* the stage is in the constraints */
    STAGING_REPORTED, /* the host reports it with its acquires */
};

/* A schedule without constraints has all fields zero. The fields other than `group` and `after` may be set only
 * together with `job`, and then hold default values where the client gave none. A percentage refers to the number of
 * participants whose hosts are not drained. */
struct constraints {
    struct slice job;   /* the rolling job; absent: each firing runs on one host */
    struct slice group; /* absent: none */
    struct slice after; /* the parents: 1 … LIMIT_PARENTS job ids, each followed by '\n'; absent: none */
    uint64_t pause_ms;  /* the turn pause; 0 … LIMIT_TTL_MS */
    uint32_t parallel;  /* how many hosts may run at once; 1 … LIMIT_JOB_HOSTS, or PARALLEL_ALL */
    bool halts;         /* `on_error: stop`: failures beyond `max_failures` halt the job */
    /* Since feature version 6. */
    bool parallel_is_percent;
    bool max_failures_is_percent;
    bool reboots;          /* the job may reboot its host; a cluster that cannot coordinate reboots must refuse it */
    uint32_t max_failures; /* the failed hosts to tolerate; 0 … LIMIT_JOB_HOSTS; requires `halts` */
    uint32_t stage;        /* 0 … LIMIT_STAGE with STAGING_FIXED; else 0 */
    enum staging staging;
};

static inline bool constraints_need_rounds(const struct constraints *constraints)
{
    return constraints->parallel_is_percent || constraints->max_failures_is_percent || constraints->reboots ||
           constraints->max_failures != 0 || constraints->stage != 0 || constraints->staging != STAGING_NONE;
}

static inline bool constraints_are_empty(const struct constraints *constraints)
{
    return !slice_is_present(constraints->job) && !slice_is_present(constraints->group) &&
           !slice_is_present(constraints->after);
}

/* Returns the API name of the first field that is out of range, or NULL if all are valid. If the constraints name a
 * job, `schedule_id` must be JOB@HOLDER. */
const char *constraints_field_out_of_range(const struct constraints *constraints, struct slice schedule_id,
                                           struct slice holder);
bool constraints_equal(const struct constraints *a, const struct constraints *b);
/* Hashes the constraints on which the participants of one job should agree. That excludes `job` itself, and the fields
 * that each host may set for itself: `group`, `reboots`, `staging` and `stage`. */
uint64_t constraints_hash_shared(const struct constraints *constraints);
/* Hashes `group` and `after`. Returns 0 if the constraints have neither, or if they name a rolling job. */
uint32_t constraints_hash(const struct constraints *constraints);
/* Returns the HOST part of the id JOB@HOST. The result is absent if the id has another form, or if `job` is absent. */
struct slice participant_host(struct slice schedule_id, struct slice job);

/* Says which firing of each parent an acquire depends on: the parent's last planned instant at or before `at_s`. `at_s`
 * is the instant of the acquire's own firing, or the current time if the acquire has no such instant. The leader
 * computes these facts, and overwrites whatever the command contained. All zero: unknown. */
struct parent_facts {
    uint64_t hash; /* `parent_query.hash`, by which apply detects that a parent's timetable has changed */
    int64_t at_s;
    int64_t instants_s[LIMIT_PARENTS]; /* one per parent, in the order of `after`; 0: the parent has had no firing */
};

/* ---- stored state ---- */

struct halt_image {
    struct slice holder;
    struct slice group;        /* the group of the failed run's grant; absent: none */
    uint64_t token;            /* the newest failed run's fencing token; 0: no halt, and all fields are zero */
    int64_t since_wall_ms;     /* the time of the first failure */
    enum firing_reason reason; /* why the newest run failed */
};

/* The last stage that a participant with STAGING_REPORTED has reported; all zero: none. See rolling/stages.h. */
struct stage_report {
    uint64_t epoch;
    int64_t until_s; /* the report is valid for rounds planned up to this time; 0: a new report is due */
    uint32_t stage;
};

enum participation {
    PARTICIPATION_NONE, /* the schedule has no job, or is a former participant */
    PARTICIPATION_ACTIVE,
    PARTICIPATION_PLACEHOLDER, /* the job's last participant, whose host was forgotten */
};

/* An interval of wall-clock time that includes both ends. */
struct wall_span {
    int64_t from_ms;
    int64_t to_ms;
};

/* A schedule's constraints, and the state that enforces them; all zero for most schedules. The halt and the turn pause
 * do not count toward the lock table's size limit, so they can be stored even when the table is full. */
struct rolling_image {
    struct constraints constraints;
    enum participation participation;
    struct halt_image halt;
    /* The state time at which the turn pause after the schedule's last run ends; 0: none. The next grant clears it. */
    uint64_t pause_end_ms;
    struct slice pause_group; /* the group in which the turn pause also occupies a slot; absent: none */
    /* Since feature version 6. */
    struct stage_report report;
    /* A failure of a run up to this fencing token does not hold up the job's other hosts, because an admin has told the
     * job to go on (COMMAND_RESUME). */
    uint64_t waived_token;
    /* Since feature version 7. */
    int64_t joined_wall_ms;  /* when the schedule last became a participant; 0: unknown */
    int64_t skipped_round_s; /* the newest firing that was skipped because the whole job was paused; 0: none */
    /* When the host's last reboot in a turn of this job began and ended, as the table saw it; zero: there was none.
     * While the host still counts as rebooting, `to_ms` is meaningless. */
    struct wall_span last_reboot;
    int64_t rebooted_wall_ms; /* when the host last really rebooted (rolling/reboot_history.h); 0: never */
    bool has_vanished;        /* the participant left its job only because its agent was gone for too long */
};

/* An array initializer with the addresses of all slices in a `struct rolling_image`. */
#define ROLLING_TEXTS(rolling)                                                                                         \
    {&(rolling)->constraints.job, &(rolling)->constraints.group, &(rolling)->constraints.after,                        \
     &(rolling)->halt.holder,     &(rolling)->halt.group,        &(rolling)->pause_group}
size_t rolling_text_bytes(const struct rolling_image *rolling);

/* Returns the participant's fixed or reported stage, or STAGE_LAST if it declares none or has never reported one. */
uint32_t rolling_stage(const struct rolling_image *rolling);

static inline bool rolling_needs_rounds(const struct rolling_image *rolling)
{
    return constraints_need_rounds(&rolling->constraints) || rolling->report.epoch != 0 || rolling->waived_token != 0;
}

static inline bool rolling_is_used(const struct rolling_image *rolling)
{
    return !constraints_are_empty(&rolling->constraints) || rolling->halt.token != 0 || rolling->pause_end_ms != 0 ||
           rolling->waived_token != 0;
}

#endif
