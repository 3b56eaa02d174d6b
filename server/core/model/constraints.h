/* constraints: the keys of a rolling job, a group and parents, and the state that enforces them. Since rules 5.
 *
 * Each host of a rolling job has a schedule JOB@HOST whose constraints name JOB. That schedule is a participant of the job
 * until its timetable is deleted or its host is forgotten, and a former participant afterwards. The job of any other
 * schedule is its own id, so the schedule JOB itself ("plain JOB"), the participants and the former participants all belong to
 * one job.
 *
 * docs/internals/rolling.md says which file enforces which rule. */
#ifndef BATON_CORE_MODEL_CONSTRAINTS_H
#define BATON_CORE_MODEL_CONSTRAINTS_H

#include "core/model/firing.h"

#define PARALLEL_ALL UINT32_MAX
#define STAGE_LAST   (LIMIT_STAGE + 1) /* of a participant that has none */

enum staging {
    STAGING_NONE,
    STAGING_FIXED,    /* the stage is in the constraints */
    STAGING_REPORTED, /* the host reports it with its acquires */
};

/* All zero: empty. All but `group` and `after` need a job, and have their defaults filled in. A percentage is of the undrained
 * participants. */
struct constraints {
    struct slice job;   /* absent: the schedule runs on one host */
    struct slice group; /* absent: none */
    struct slice after; /* 1 … LIMIT_PARENTS job ids, each followed by '\n'; absent: none */
    uint64_t pause_ms;  /* 0 … LIMIT_TTL_MS */
    uint32_t parallel;  /* 1 … LIMIT_JOB_HOSTS, or PARALLEL_ALL */
    bool halts;         /* on_error: stop */
    /* Since rules 6. */
    bool parallel_is_percent;
    bool max_failures_is_percent;
    bool reboots;          /* the job may ask for a reboot, so a cluster that cannot grant one must refuse it */
    uint32_t max_failures; /* 0 … LIMIT_JOB_HOSTS; needs `halts` */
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

/* The first field, by its name in the contract, that is out of its range; NULL: none is. With a job, the id must be JOB@HOLDER. */
const char *constraints_field_out_of_range(const struct constraints *constraints, struct slice schedule_id,
                                           struct slice holder);
bool constraints_equal(const struct constraints *a, const struct constraints *b);
/* Of group and parents. 0 if they have neither, or have a job. */
uint32_t constraints_hash(const struct constraints *constraints);
/* HOST of JOB@HOST; absent if the id has another form, or `job` is absent. */
struct slice participant_host(struct slice schedule_id, struct slice job);

/* What the leader resolved for an acquire with parents. It overwrites all of it; zero means nothing is known. */
struct parent_facts {
    uint64_t hash; /* parent_query.hash */
    int64_t at_s;
    int64_t instants_s[LIMIT_PARENTS]; /* in the order of `after`; 0: none */
};

/* ---- in a snapshot ---- */

struct halt_image {
    struct slice holder;
    struct slice group;        /* absent: none */
    uint64_t token;            /* of the newest run that failed; 0: there is no halt, and the rest is zero */
    int64_t since_wall_ms;     /* of the first */
    enum firing_reason reason; /* of the newest; a reason of failure */
};

/* The last stage that a participant with STAGING_REPORTED has reported; all zero: none. See ledger/stages.h. */
struct stage_report {
    uint64_t epoch;
    int64_t until_s; /* it counts for the rounds that are planned up to then; 0: a new one is due */
    uint32_t stage;
};

enum participation {
    PARTICIPATION_NONE, /* the schedule has no job, or is a former participant */
    PARTICIPATION_ACTIVE,
    PARTICIPATION_PLACEHOLDER, /* the job's last participant, whose host was forgotten */
};

/* On the wall clock, with both ends. */
struct wall_span {
    int64_t from_ms;
    int64_t to_ms;
};

/* What a schedule stores for its constraints; all zero for most. Its halt and its pause do not count against the size
 * of the state, so a full state cannot prevent them. */
struct rolling_image {
    struct constraints constraints;
    enum participation participation;
    struct halt_image halt;
    uint64_t pause_end_ms;    /* of the pause after its last run, in state time; 0: none. The next grant clears it */
    struct slice pause_group; /* whose slot the pause also occupies; absent: none */
    /* Since rules 6. */
    struct stage_report report;
    uint64_t waived_token; /* a resume has waived the failures of all runs up to this one */
    /* Since rules 7. */
    int64_t joined_wall_ms;       /* when it last became a participant; 0: unknown */
    int64_t skipped_round_s;      /* its newest firing that a pause of the whole job has skipped; 0: none */
    struct wall_span last_reboot; /* of its host, in its turn. Zero: none. Ignore its end while it lasts */
    int64_t rebooted_wall_ms;     /* of the last one that took place (ledger/reboot_history.h); 0: none */
    bool has_vanished;            /* it left its job only because its agent was gone for too long */
};

/* An initializer with the addresses of all its slices. */
#define ROLLING_TEXTS(rolling)                                                                                         \
    {                                                                                                                  \
        &(rolling)->constraints.job, &(rolling)->constraints.group, &(rolling)->constraints.after,                     \
            &(rolling)->halt.holder, &(rolling)->halt.group, &(rolling)->pause_group                                   \
    }
size_t rolling_text_bytes(const struct rolling_image *rolling);

/* STAGE_LAST: it declares none, or has never reported one. */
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
