/* rounds: reads the rounds of a rolling job from its hosts' ledgers, for the status routes of server/service.
 * docs/reference/status.md has the rules.
 *
 * A job may have thousands of hosts, so it is read in steps, and the table may change between them. The caller owns the
 * reader, which copies what it needs and never points into the table. */
#ifndef BATON_CORE_ROUNDS_H
#define BATON_CORE_ROUNDS_H

#include "core/lock_table.h"
#include "core/model/permit.h"

#define ROUND_NOTES 3u /* the most hosts that the description of a round names */

struct name_copy {
    size_t len;
    uint8_t bytes[LIMIT_NAME_BYTES];
};

static inline void name_copy_set(struct name_copy *copy, struct slice name)
{
    CHECK(name.len <= sizeof copy->bytes);
    copy->len = name.len;
    if (name.len > 0) {
        memmove(copy->bytes, name.base, name.len);
    }
}

static inline struct slice name_copy_get(const struct name_copy *copy) /* absent if it is empty */
{
    return (struct slice){.base = copy->len > 0 ? copy->bytes : nullptr, .len = copy->len};
}

/* A position in a walk over a job's schedules: each JOB@HOST, and then plain JOB. Set `job`, and zero the rest. */
struct participant_walk {
    struct name_copy job;
    struct name_copy last;
    bool is_done;
};

/* Identifies a round. Keys are ordered like the records of a ledger: by instant, and then by trigger number. All zero:
 * no round. */
struct round_key {
    int64_t planned_s;
    uint64_t trigger;
};

/* The candidates for the round that a job's status shows as `whole_round`: `running` if there is one, and otherwise
 * `newest`. Both are rounds for all hosts, and not retries. */
struct round_choice {
    struct round_key newest;
    struct round_key running; /* the newest round that is running */
};

enum round_result { ROUND_SUCCEEDED, ROUND_SKIPPED, ROUND_WAITING, ROUND_RUNNING, ROUND_MISSED, ROUND_FAILED };
#define ROUND_RESULTS (ROUND_FAILED + 1)

/* Detail that a host's ledger record lacks: what a running or waiting host is doing, or why it failed. */
enum turn_step {
    TURN_PLAIN,
    TURN_VERIFYING,
    TURN_WAITING_TO_REBOOT,
    TURN_REBOOTING,
    TURN_UNRETURNED, /* failed: the host did not return from its reboot */
    TURN_UNKNOWN,    /* missed or failed, but a restore has lost the real result */
    TURN_OWES_REPORT,
    TURN_AWAITS_STAGE,
    TURN_AWAITS_REPORT,
    TURN_AWAITS_REBOOT, /* waiting for a host that another job is rebooting */
};

/* One host's result in a round. Where a field's comment names values of `step`, the field is set for those steps. */
struct round_note {
    struct name_copy host;
    enum round_result result;
    enum firing_reason reason;
    enum ttl_refusal ttl_refusal;
    bool has_left; /* the host no longer takes part in the job */
    bool has_exit_code;
    int32_t exit_code;
    bool has_stage;
    uint32_t stage;
    enum turn_step step;
    int64_t step_wall_ms;               /* VERIFYING, WAITING_TO_REBOOT, REBOOTING: when that step began */
    enum reboot_obstacle_kind obstacle; /* WAITING_TO_REBOOT, REBOOTING: what the reboot waits for */
    uint32_t awaited_stage;             /* AWAITS_STAGE: the earlier stage that the host waits for */
    /* AWAITS_REPORT, AWAITS_REBOOT: the host that this host waits for. If `obstacle` is set: the obstacle's name. */
    struct name_copy awaited;
};

struct round {
    struct round_key key;
    /* A *retry* is a trigger for one host, or for the remaining hosts of a round. A *whole* round is one for all hosts.
     * Each retry belongs to the last whole round before it. */
    bool counts_retries; /* if set, a host's newest retry is counted instead of its original turn */
    size_t n_retried;
    int64_t rerun_of_s; /* the instant of the firing that this round reruns; 0: it is no rerun */
    size_t n_hosts;     /* hosts with a turn in the round; 0: there is no such round */
    size_t counts[ROUND_RESULTS];
    size_t n_rebooted;
    size_t n_without_result;              /* of the hosts in counts[ROUND_SUCCEEDED], those that reported `ended` */
    size_t n_notable;                     /* hosts that have not succeeded and are not just waiting for their turn */
    struct round_note notes[ROUND_NOTES]; /* the worst of these hosts, worst first */
    /* `n_late` counts the participants that have no turn in the round because they joined the job after it began.
     * `late` has the first of their names. */
    size_t n_late;
    struct name_copy late[ROUND_NOTES];
    bool is_whole;            /* the round is for all hosts, and not a retry */
    int64_t superseded_s;     /* the instant of the next whole round; 0: unknown */
    struct round_note latest; /* the note of the host that was added last */
};
enum firing_state round_state(const struct round *round);

/* Reads rounds from the newest to the oldest. Set `walk.job` and the next six fields, and zero the rest. */
struct round_reader {
    struct participant_walk walk;
    const struct permit *permit;
    struct slice occurrence; /* read only the round of this occurrence; absent: all rounds */
    struct slice before;     /* without `occurrence`: read only rounds older than this one; absent: all */
    bool counts_retries;
    void (*on_host)(void *arg, struct slice host, const struct firing_view *firing);
    void *arg;
    struct round round;
    struct round_key next;
    bool is_next_retry;
    struct round_key bound; /* the key of the round `before`, once a walk has found it */
    size_t n_read;          /* schedules read so far */
    bool is_done;
};
/* Reads up to about a hundred schedules. Returns true when a round is complete: it is then in `reader->round`, and
 * `on_host` has been called for each of its hosts. Repeat the call until `reader->is_done`. */
bool round_reader_step(struct lock_table *table, struct round_reader *reader);

#endif
