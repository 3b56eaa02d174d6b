/* queue: the data structures for acquires that wait for a lock. They are kept in memory, and aren't replicated.
 * requests/wait_ops.c creates and ends waiters, and requests/wait_scheduler.c selects those to propose.
 *
 * An acquire with a wait has a waiter on the node that received it. If that node forwards the acquire, the leader makes
 * a second waiter, with its own copy of the command. A waiter moves through these states:
 *
 *                  submit                          forwarded to the leader
 *     (own) ──────────────────────────▶ QUEUED ───────────────────────▶ PASSED
 *       │                                  │ this node leads now
 *       │ this node leads                  ▼                 refused, and may wait
 *       └────────────────────────────▶   NEW ──▶ CALLED ──▶ PROPOSED ────────────▶ PARKED ──▶ CALLED …
 *     (forwarded to this leader) ────────▶ └────────────────────────────────────────▲
 *                                            others are already waiting
 *
 * NEW, CALLED, PROPOSED and PARKED waiters are in the queue of their job, which is one schedule or a rolling job with
 * all its participants. The queue is FIFO, except that a planned firing precedes later ones, and the participants of
 * one round are ordered by rank. All waiters leave their queues when leadership ends. The queues of one group are
 * linked, and so are "duplicates": the waiters of one schedule, and those among them with the same occurrence or
 * idempotency key.
 *
 * To "probe" a waiter is to predict the outcome of its acquire, without changing the lock table. To "mark" a queue is
 * to ask the scheduler to probe its waiters in order, until one blocks the rest. A "sweep" probes them all. To "call" a
 * waiter is to select it for a log entry. A "hope" is a called or proposed waiter expected to take a free slot. */
#ifndef BATON_REPLICA_WAIT_QUEUE_H
#define BATON_REPLICA_WAIT_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "base/hash_table.h"
#include "base/list.h"
#include "base/min_heap.h"
#include "core/lock_table.h"
#include "core/model/instant.h"

struct operation;

enum waiter_state {
    WAITER_QUEUED,   /* waiting for a leader, or to be refused in the event loop's next turn */
    WAITER_PASSED,   /* sent to the leader */
    WAITER_NEW,      /* at this leader, not yet examined by the scheduler */
    WAITER_CALLED,   /* selected for one of the next entries, or dismissed */
    WAITER_PROPOSED, /* packed into a log entry, and waiting for the outcome */
    WAITER_PARKED,   /* waiting until its acquire could be granted */
};

enum duplicate_kind { DUPLICATE_SCHEDULE, DUPLICATE_OCCURRENCE, DUPLICATE_KEY, DUPLICATE_KINDS };

/* The queues of the jobs that share one group's slots. It is freed once it has no queues and no hopes. */
struct wait_group {
    struct hashed_link by_name;
    struct chain queues;
    struct min_heap candidates; /* unblocked queues, by the arrival of their `next` waiter */
    struct chain_link ready;    /* in ready_groups while the group is marked */
    uint64_t n_parked;
    uint64_t n_hopes;       /* over all its queues */
    uint64_t lapsed_token;  /* as in `struct wait_queue`, but for the whole group */
    uint64_t freeing_index; /* as in `struct wait_queue`, but for the whole group */
    bool has_blocked;       /* a turn pause or a reboot has blocked one of its queues since a slot was freed */
    size_t name_len;
    char name[];
};

struct wait_queue { /* the waiters of one job; freed when the last one leaves */
    struct hashed_link by_id;
    struct chain_link all;
    struct chain waiters; /* sorted by their `order`, then by arrival */
    struct wait_group *group;
    struct chain_link of_group;
    struct chain_link ready;        /* in ready_queues while marked, if the queue has no group */
    struct min_heap_link candidate; /* in the group's `candidates` while marked, if the queue has a group */
    struct waiter *next;            /* the next waiter to probe; NULL: all were probed since the last mark */
    bool is_blocked;                /* no grant is expected until the queue is marked again */
    struct min_heap_link cool;      /* in `cools`; the key is the monotonic time at which to mark the queue again */
    struct chain_link armed;        /* in `armed` after a grant or renewal, until `cool` has been recomputed */
    struct chain_link swept;        /* in `swept` while a sweep is pending */
    struct waiter *sweep;           /* the next waiter of the sweep */
    bool is_moved;                  /* look up the queue's group again before the sweep */
    bool is_rolling;                /* a rolling job's queue, in which one full schedule doesn't block the rest */
    bool has_several_groups;        /* its participants' groups differ, so the queue is in no group */
    bool has_met_turn_pause;        /* a turn pause of the job or its group has blocked the queue before */
    struct chain unrecorded;        /* parked waiters whose refusal has yet to be recorded in the log */
    struct chain_link recording;    /* in `recording` while `unrecorded` may have waiters */
    uint64_t freeing_index;         /* the newest proposed log entry that may free one of the job's slots */
    uint64_t n_parked;
    uint64_t n_hopes;
    uint64_t lapsed_token; /* the fencing token of the newest provisional grant that has lapsed; 0: none */
    size_t id_len;
    char id[];
};

/* Waiters that one outcome may affect together: those of one schedule, or of one of its occurrences or keys. */
struct duplicates {
    struct hashed_link link;
    enum duplicate_kind kind;
    struct chain waiters;
    struct chain_link dirty; /* in `dirty` while all these waiters are to be probed */
    struct waiter *next;     /* the next one to probe */
    struct chain standbys;   /* DUPLICATE_OCCURRENCE: the standbys, except surplus and dismissed ones */
    uint64_t n_waiting;      /* DUPLICATE_SCHEDULE: how many of the waiters were parked at least once */
    uint64_t n_hopes;        /* DUPLICATE_SCHEDULE: how many of the waiters are hopes */
};

/* The sort key of a waiter in its queue. A waiter that has no planned firing, or no round, inherits the missing values
 * from the queue's last waiter, so that it lines up behind that one. */
struct wait_order {
    int64_t planned_s;    /* the planned time of the waiter's firing */
    uint64_t round, rank; /* a participant's round, and its place in that round (`struct probe`) */
};

struct waiter {
    enum waiter_state state;
    bool is_last;             /* its next outcome is the response, even if that is a refusal */
    bool is_hope;             /* counted in n_hopes */
    bool has_waited;          /* it has been parked at least once */
    bool is_cancelled;        /* its client or follower has gone, or the node is stopping; a grant is still sent */
    bool is_surplus;          /* its occurrence has enough standbys, so this one gets a single try */
    bool has_declared;        /* an earlier try installed its timetable */
    bool has_overtaken;       /* it was inserted ahead of another waiter, not at the end of the queue */
    bool is_participant;      /* it is a host of a rolling job, and waits in that job's queue */
    bool is_in_round;         /* the round and rank in `order` are its own, not inherited */
    bool is_rotating;         /* it has joined `rotating` */
    bool was_next;            /* it was its queue's `next` when it last left the PARKED state */
    bool awaits_stage;        /* its last probe found that an earlier stage of the round must go first */
    bool awaits_rollout;      /* its last probe found that it must wait for the other hosts of a new job */
    struct operation *own;    /* the operation submitted on this node; NULL if a follower forwarded the acquire */
    struct chain_link origin; /* in `own` or `foreign` */
    uint64_t member_id;       /* the follower that forwarded it, or the leader that it went to */
    uint8_t run_id[16];       /* identifies that follower's process */
    uint64_t number;          /* the follower's number for the operation */
    struct hashed_link by_number;
    struct chain_link turn; /* in fresh, called_first, called, dismissed, cancelled or unrecorded */
    struct chain_link rotation;
    struct min_heap_link end; /* its next deadline, on the monotonic clock */
    uint64_t until_ns;        /* the end of its wait */
    struct wait_queue *queue; /* NULL: in none */
    struct chain_link place;  /* in that queue's `waiters` */
    struct wait_order order;
    uint64_t arrival;
    uint64_t arrived_ns;
    uint64_t next_token;                 /* the table's next fencing token when the waiter arrived */
    struct chain_link standby;           /* among the standbys of its occurrence */
    struct wait_group *counted_in_group; /* the group whose `n_hopes` counts this waiter; NULL: none */
    struct duplicates *duplicates[DUPLICATE_KINDS];
    struct chain_link duplicate_links[DUPLICATE_KINDS];
    struct wait_tally *tally; /* while PASSED: the tally that counts this waiter */
    struct acquire_command command;
    struct declaration declaration;  /* the waiter's copy of the command's declaration, if it has one */
    char firing[INSTANT_TEXT_BYTES]; /* the occurrence that the leader chose on arrival; empty: none */
    char bytes[];                    /* for a forwarded acquire: the strings that `command` points to */
};

struct wait_tally { /* on a follower: the number of forwarded waiters of one schedule */
    struct hashed_link by_id;
    uint64_t n;
    size_t id_len;
    char id[];
};

struct waiters {
    uint64_t seed; /* for the hashes of all indexes */
    struct chain own, foreign;
    struct chain fresh;        /* the NEW waiters */
    struct chain called_first; /* CALLED: packed first, so that later arrivals can't take their slots */
    struct chain called;       /* CALLED: packed alternately with other operations */
    struct chain dismissed;    /* CALLED: their clients are to be told to ask again */
    struct chain cancelled;    /* PASSED and cancelled: the leader has yet to be sent a FRAME_CANCEL */
    struct chain rotating;     /* waiters to probe periodically, as their obstacle may end without an event */
    struct chain queues;
    struct chain ready_queues, ready_groups, armed, swept, dirty, recording;
    struct chain_link *scan; /* the next queue to check for a freeze; NULL: none */
    struct hashed by_id, by_name, by_duplicate, by_number, tallies;
    struct min_heap ends, cools;
    uint64_t next_arrival;
    uint64_t n_states[WAITER_PARKED + 1];
    uint64_t n_waiting;
    uint64_t n_rolling; /* the number of queues with `is_rolling` */
    uint64_t n_looks;   /* the total number of probes */
};

void waiters_close(struct waiters *waiters); /* all waiters must have been freed */

/* Both create a QUEUED waiter, for an operation of this node or for a forwarded acquire, which is copied. */
struct waiter *waiter_new_own(struct waiters *waiters, struct operation *operation,
                              const struct acquire_command *command);
struct waiter *waiter_new_foreign(struct waiters *waiters, const struct acquire_command *command);
/* Removes the waiter from its queue and all indexes, and frees it. */
void waiter_free(struct waiters *waiters, struct waiter *waiter);
void waiter_move(struct waiters *waiters, struct waiter *waiter, enum waiter_state state);
uint64_t waiters_count(const struct waiters *waiters);

struct slice waiter_occurrence(const struct waiter *waiter);

uint64_t waiter_hold_end_ns(const struct waiter *waiter);
enum wait_age waiter_age(const struct waiter *waiter, uint64_t now_ns);

/* Adds the waiter to its job's queue as NEW. The caller has resolved its facts and set arrived_ns. */
void waiter_arrive(struct waiters *waiters, struct waiter *waiter, struct lock_table *table);
void waiter_change_turn(struct waiters *waiters, struct waiter *waiter, const struct probe *probe);
void waiter_leave(struct waiters *waiters, struct waiter *waiter);
void waiter_join_rotation(struct waiters *waiters, struct waiter *waiter);

void waiter_number(struct waiters *waiters, struct waiter *waiter, uint64_t member_id, uint64_t number);
struct waiter *waiters_find(const struct waiters *waiters, uint64_t member_id, uint64_t number, bool own);
/* Counts a PASSED waiter in its schedule's tally, which waiters_passed reads. */
void waiter_count_passed(struct waiters *waiters, struct waiter *waiter);
void waiter_unpass(struct waiters *waiters, struct waiter *waiter);
uint64_t waiters_passed(const struct waiters *waiters, struct slice schedule_id);

struct wait_queue *waiters_queue(const struct waiters *waiters, struct slice job); /* NULL: no waiters */
struct wait_group *waiters_group(const struct waiters *waiters, struct slice name);
uint64_t waiters_hash(const struct waiters *waiters, struct slice text);
void duplicates_join(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind);
void duplicates_leave(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind);
struct duplicates *duplicates_find(const struct waiters *waiters, struct slice schedule_id, enum duplicate_kind kind,
                                   struct slice text);
struct duplicates *waiters_of_schedule(const struct waiters *waiters, struct slice schedule_id);
void wait_group_drop(struct waiters *waiters, struct wait_group *group);
void wait_queue_set_group(struct waiters *waiters, struct wait_queue *queue, struct slice name);

/* ---- marks: what the scheduler must probe ---- */

/* Unblocks and marks the queue, after a change that may allow a grant. Probing restarts at its first waiter. */
void wait_queue_mark(struct waiters *waiters, struct wait_queue *queue);
void wait_group_mark(struct waiters *waiters, struct wait_group *group);
/* Has the scheduler look up the queue's group again, and then mark the queue. */
void wait_queue_recheck(struct waiters *waiters, struct wait_queue *queue);
/* Has the scheduler probe all parked waiters of the queue, after a change that may make their outcomes final. */
void wait_queue_sweep(struct waiters *waiters, struct wait_queue *queue);
void duplicates_mark(struct waiters *waiters, struct duplicates *duplicates);
struct waiter *wait_queue_next(struct waiters *waiters, struct wait_queue *queue);
void wait_queue_block(struct waiters *waiters, struct wait_queue *queue); /* until the queue is marked again */

/* ---- state changes on the leader ---- */

void waiter_park(struct waiters *waiters, struct waiter *waiter);
enum call { CALL_HOPEFUL, CALL_NEW, CALL_LAST, CALL_RECORD };
/* Selects a NEW or PARKED waiter for the next entry. `call` gives the reason:
 * - CALL_HOPEFUL: a probe predicts a grant.
 * - CALL_NEW: the waiter is new, and no others are waiting.
 * - CALL_LAST: a refusal, or the repeat of an earlier grant, is expected, or this is the waiter's last try.
 * - CALL_RECORD: a refusal is expected that the log must record.
 * The first two count as hopes. CALL_HOPEFUL and CALL_RECORD are packed before other operations. */
void waiter_call(struct waiters *waiters, struct waiter *waiter, enum call call);
/* Ends a parked waiter's wait. `wait_ops_turn` then sends a response that makes the client repeat its request. */
void waiter_dismiss(struct waiters *waiters, struct waiter *waiter);
void waiter_settle(struct waiters *waiters, struct waiter *waiter, bool took_slot);

#endif
