/* constraints: rolling jobs, declared groups and dependencies. Since rules 5.
 *
 * A schedule JOB@HOST whose constraints name JOB is a *member* of that job until it *leaves*: its timetable is deleted, or its host
 * is forgotten. The *job* of any other schedule is its own id. So plain JOB, members and former members belong to one job.
 * "First" means first by schedule id.
 *
 * STATING. An acquire or a PUT_TIMETABLE may carry constraints, which are stored before its declaration is applied.
 *  1. INVALID_FIELD if they are out of range, or name another job (or none) than the stored ones do; but empty ones are ignored by a
 *     schedule that has a job. Nothing is stored either for a command that is malformed or FORBIDDEN by `needs_policy`, or for a PUT
 *     whose declaration is INVALID.
 *  2. Without a job, a group or parents that they lack stay while another active declarer has a constraints_hash other than 0 and theirs.
 *  3. CAPACITY refuses the whole command: at the quota of schedules, LIMIT_JOB_HOSTS (field "hosts"), LIMIT_GROUPS (field "groups"), or
 *     without room. A missing group is created as *implicit*, with one slot and no event. It goes, without an event, when no
 *     policy, constraints or grant name it. PUT_GROUP makes it explicit.
 *  4. With a job, the schedule is a member and *follows* the job's timetable. Then the job's ghost (below) leaves, also if
 *     the schedule is plain JOB.
 *  5. After the declaration, the holder's declarer entry gets the hash of what it stated. A named declarer whose hash is not that
 *     of the stored constraints is a conflict, as if its definition differed, but causes no MISMATCH.
 * A change sends TIMETABLE once if the schedule has a timetable.
 *
 * IN FORCE for a schedule are the most careful values of its own constraints and those of its job's members: the lowest `parallel`,
 * the longest pause, any `halts`; its own group and parents, or else those of the first member that has some. Its policy is that of
 * JOB, or else its own; the policy's limits count per schedule. Its group is the policy's, or else that of the constraints.
 * A former member counts for `parallel` while it has a grant.
 *
 * ACQUIRING. A decline is never the repeat of a key. Before the TTL, a schedule with a job is INVALID_FIELD "holder" for all but its host.
 * After the occurrence, the checks are:
 *  1. FROZEN (RERUN) for a trigger with rerun_of_s, unless the command `knows_reruns`. The service names no such trigger otherwise.
 *  2. Freezes over the schedule or else its job; a forced trigger that is not closed passes all but that of a restore. Then the drain.
 *  3. FROZEN (DECLINED) for a decline as `skipped`.
 *  4. For the job, then for the group: FROZEN (HALT) if it has halts and none is the holder's; FROZEN (HOST_DOWN) if a member on
 *     another host is *down*: an agent of its host that lists it is down, none is up, and the host is not drained. In the job that needs
 *     `halts` in force; in the group, the member's own constraints must name that group and have `halts`.
 *  5. The parents (below). Then FROZEN (DECLINED) for any other decline.
 *  6. The schedule's own slots and cool-downs; COOLING_DOWN (PAUSE) during its own rest.
 *  7. GROUP_FULL (PARALLEL) if the job's grants reach `parallel`; COOLING_DOWN (PAUSE) if they do together with its rests, until the
 *     first of these ends.
 *  8. INVALID_FIELD "group" if policy and constraints name different ones. Then the same as 7 for the group.
 *
 * FREEING A SLOT whose run counts as an attempt starts a *rest* in the schedule, for the longer of the pause in force and the longest
 * that members declare together with the grant's group. With `halts` in force, such a run that does not close its occurrence also
 * stores a *halt*, unless the schedule has another holder's. Both keep the grant's group. A run of the halt's holder that closes its
 * occurrence, be it late, ends the halt unless it is older than the run that failed; also across JOB and JOB@HOLDER. A member's
 * success is also dated in JOB if that has a policy. A halted schedule is never forgotten. Rests and halts take no counted room.
 * HALT is sent when a halt begins or ends: after the run's event, and before those of its firing; for another schedule, last.
 *
 * PARENTS are judged at the *reference*: the instant asked for; a trigger's rerun_of_s or planned_s; else parent_facts.at_s. The leader
 * resolves each parent's last planned instant up to it, by the timetable of its first member that has one, or else its own.
 * NOT_READY unless the facts are of this reference and these timetables. The verdict on one schedule and instant is:
 *  - succeeded if that record has, or a rerun of it, or another trigger that is no rerun and was planned at or after it. Without an
 *    instant (0), the newest trigger is taken for its record;
 *  - otherwise, for a member, drained if its host is;
 *  - otherwise skipped, frozen or drained by the reason of an open or missed record, or of a range; else pending.
 * A parent with members is pending if one is, else frozen if one is, else succeeded if one has, else skipped if one is, else pending.
 * One without a timetable is pending. The first pending (or drained) parent refuses as DEPENDENCY, or else the first other one that
 * has not succeeded as PARENT_SKIPPED or PARENT_FROZEN.
 *
 * THE LEDGER records PARALLEL, PAUSE and differing groups as group_full; HALT and HOST_DOWN as halted; the parents' verdict as
 * dependency, skipped or frozen; and a decline as its reason. `skipped` replaces only nobody_asked, and from a parent also dependency;
 * `declined` and `hosts_busy` do not replace could_not_start. A grant that came in time and is abandoned with such a reason sets it,
 * except over could_not_start, or `skipped` over declined or service_down. For other abandoned grants, skipped counts as nobody_asked.
 * A member's trigger closes once its own skip sets that reason. A refusal or such a release that sets a reason stores its message, if any, as
 * the timetable's `note`, if there is room. A tick closes nobody_asked as drained for a member whose host is drained, and as skipped for
 * an *idle* JOB: one that has members with a timetable, and that no agent lists.
 *
 * FOLLOWING. While JOB has an enforced timetable, it is installed in each member, with the cursor of JOB: when the member states its
 * constraints, and when JOB's changes. When that is deleted or no longer enforced, the copies cease to be enforced. A member may withdraw its copy.
 *
 * FORGETTING an agent, if no other agent of its host lists a member that it lists, and FORGET_HOST of a host without remaining agents
 * make its members leave, and delete their timetables. But a job's last member, if it has one, stays as its *ghost*, which raises the alarm,
 * unless an agent lists plain JOB. A purge of JOB makes the ghost leave, and is DONE then even if there is no such schedule.
 *
 * THE VERBS apply to the schedule that they name and then, in the order of ids, to the schedules whose constraints name it as their job.
 *  - A trigger goes to those with a timetable, under one number, and is refused if one of them refuses it. It leaves out an idle JOB.
 *    rerun_of_s must not lie after the wall (INVALID_FIELD), and is FIRING_OPEN while that
 *    firing or a rerun of it is open, claimed or running, or the cursor stands at it.
 *  - A stop *bars* the occurrences of a schedule's live grants and revokes these. In one without grants, idle JOB aside, it bars the open records that
 *    are not ahead, oldest first, except planned ones whose reason is skipped, frozen or drained; one that is not remembered uses up a token, and
 *    needs room. Once its slot is free, a barred occurrence is ATTEMPTS_EXHAUSTED. Its record is failed as `stopped`, or without attempts
 *    missed as `cancelled`, unless it was skipped or its member is drained.
 *    One that was not due (unplanned or ahead) is removed then, as after an abandoned grant.
 *    Before that, each schedule bars the occurrence of the first live grant that has one, unless it runs or has succeeded there. That
 *    alone settles no record, and is not counted.
 *  - RESUME ends their halts. Both are NOT_FOUND if there is no such schedule. */
#ifndef BATON_CORE_MODEL_CONSTRAINTS_H
#define BATON_CORE_MODEL_CONSTRAINTS_H

#include "core/model/firing.h"

#define PARALLEL_ALL UINT32_MAX

/* All zero: empty. `parallel`, `pause_ms` and `halts` need a job, and have their defaults filled in. */
struct constraints {
    struct slice job;   /* absent: the schedule runs on one host */
    struct slice group; /* absent: none */
    struct slice after; /* 1 … LIMIT_PARENTS job ids, each followed by '\n'; absent: none */
    uint64_t pause_ms;  /* 0 … LIMIT_TTL_MS */
    uint32_t parallel;  /* 1 … LIMIT_JOB_HOSTS, or PARALLEL_ALL */
    bool halts;         /* on_error: stop */
};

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
struct slice member_host(struct slice schedule_id, struct slice job);

/* `blocked_by` of a refusal. */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_PARALLEL, /* GROUP_FULL; the outcome's group stands for the job */
    OBSTACLE_PAUSE,    /* COOLING_DOWN */
    /* FROZEN, with a freeze that stands for the obstacle. Its scope is the halting job, the parent, or else the own job; its actor
     * the halting host, or else the holder. */
    OBSTACLE_HALT,
    OBSTACLE_HOST_DOWN,
    OBSTACLE_DEPENDENCY,
    OBSTACLE_PARENT_SKIPPED,
    OBSTACLE_PARENT_FROZEN,
    OBSTACLE_DECLINED,
    OBSTACLE_RERUN,
};
#define OBSTACLES (OBSTACLE_RERUN + 1)
const char *obstacle_name(enum obstacle obstacle); /* "parallel", …; "" for NONE */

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

enum membership { MEMBERSHIP_NONE, MEMBERSHIP_ACTIVE, MEMBERSHIP_GHOST }; /* NONE: it has no job, or has left */

/* A schedule's part in all of this. All zero for most. */
struct rolling_image {
    struct constraints constraints;
    enum membership membership;
    struct halt_image halt;
    uint64_t rest_end_ms;    /* state time; 0: none. The next grant clears it */
    struct slice rest_group; /* absent: none */
};

/* An initializer with the addresses of all its slices. */
#define ROLLING_TEXTS(rolling)                                                                                         \
    {                                                                                                                  \
        &(rolling)->constraints.job, &(rolling)->constraints.group, &(rolling)->constraints.after,                     \
            &(rolling)->halt.holder, &(rolling)->halt.group, &(rolling)->rest_group                                    \
    }
size_t rolling_text_bytes(const struct rolling_image *rolling);

static inline bool rolling_is_used(const struct rolling_image *rolling)
{
    return !constraints_are_empty(&rolling->constraints) || rolling->halt.token != 0 || rolling->rest_end_ms != 0;
}

#endif
