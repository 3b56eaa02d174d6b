/* rounds: reads the rounds of a rolling job from its hosts' ledgers, for the status routes of service. A round is one
 * firing on all hosts of the job, and a turn is one host's part in it. docs/reference/status.md has the rules.
 *
 * A job may have thousands of hosts, so it is read in steps, and the table may change between them. The caller owns the
 * reader, which copies what it needs and never points into the table. */
#ifndef BATON_CORE_ROUNDS_H
#define BATON_CORE_ROUNDS_H

#include "core/lock_table.h"
#include "core/model/permit.h"

#define ROUND_NOTES 3u /* hosts that a round's text names */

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
    return (struct slice){.base = copy->len > 0 ? copy->bytes : NULL, .len = copy->len};
}

/* A position in a walk over a job's schedules: each JOB@HOST, and then plain JOB. Set `job`, and zero the rest. */
struct participant_walk {
    struct name_copy job;
    struct name_copy last;
    bool is_done;
};

/* Rounds are ordered like the records of a ledger. All zero: none. */
struct round_key {
    int64_t planned_s;
    uint64_t trigger;
};

/* The candidates for the round to show. Retries are excluded. */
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
    TURN_UNRETURNED, /* from its reboot */
    TURN_OWES_REPORT,
    TURN_AWAITS_STAGE,
    TURN_AWAITS_REPORT,
    TURN_AWAITS_REBOOT, /* for another job */
};

struct round_note {
    struct name_copy host;
    enum round_result result;
    enum firing_reason reason;
    bool has_left; /* the host is no longer one of the job's */
    bool has_exit_code;
    int32_t exit_code;
    bool has_stage;
    uint32_t stage;
    enum turn_step step;
    int64_t step_wall_ms;               /* VERIFYING, WAITING_TO_REBOOT, REBOOTING: since when */
    enum reboot_obstacle_kind obstacle; /* WAITING_TO_REBOOT, REBOOTING */
    uint32_t awaited_stage;             /* AWAITS_STAGE */
    struct name_copy awaited;           /* AWAITS_REPORT, AWAITS_REBOOT: a host. Otherwise the obstacle's name */
};

struct round {
    struct round_key key;
    /* A retry is a trigger for one host, or for the remaining ones. It belongs to the last round for all hosts before it. */
    bool counts_retries; /* a host's newest retry takes the place of its turn */
    size_t n_retried;
    int64_t rerun_of_s; /* 0: none */
    size_t n_hosts;     /* 0: there is no such round */
    size_t counts[ROUND_RESULTS];
    size_t n_rebooted;
    size_t n_notable;                     /* hosts that neither have succeeded nor just wait for their turn */
    struct round_note notes[ROUND_NOTES]; /* the worst of them, worst first */
    /* Participants that joined after it began, and have no part in it. */
    size_t n_late;
    struct name_copy late[ROUND_NOTES];
    bool is_whole;            /* it is no retry */
    int64_t superseded_s;     /* by the next whole round; 0: unknown */
    struct round_note latest; /* of the host that was added last */
};
enum firing_state round_state(const struct round *round);

/* Reads rounds from the newest to the oldest. Set `walk.job` and the next six fields, and zero the rest. */
struct round_reader {
    struct participant_walk walk;
    const struct permit *permit;
    struct slice occurrence; /* only this round; absent: all */
    struct slice before;     /* otherwise only those older than this one; absent: all */
    bool counts_retries;
    void (*on_host)(void *arg, struct slice host, const struct firing_view *firing);
    void *arg;
    struct round round;
    struct round_key next;
    struct round_key bound; /* of `before`, once a walk has found it */
    size_t n_read;          /* schedules */
    bool is_done;
};
/* Reads up to about a hundred schedules. True: `round` is complete, and `on_host` has been called for each of its hosts. */
bool round_reader_step(struct lock_table *table, struct round_reader *reader);

#endif
