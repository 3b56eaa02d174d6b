/* queue: who waits for a lock, and for what. The data only: who is proposed when is for wait_scheduler.c, what becomes of an
 * operation for wait_ops.c.
 *
 * Each operation that was submitted with a wait has a waiter until it is answered, and at the leader each one that another
 * member passed on has one, with its own copy of the command. What it is at the moment:
 *
 *                submit                          a leader was sent it
 *   (own) ──────────────────────────▶ QUEUED ───────────────────────▶ PASSED
 *     │                                  │ this node leads now
 *     │ this node leads                  ▼                 refused, and may wait
 *     └────────────────────────────▶   NEW ──▶ CALLED ──▶ PROPOSED ────────────▶ PARKED ──▶ CALLED …
 *   (passed on to this leader) ────────▶ └────────────────────────────────────────▲
 *                                          others wait, and it would be refused
 *
 * NEW, CALLED, PROPOSED and PARKED ones stand in the queue of their job, and keep their places unless their ranks
 * change; when leadership ends, all leave. The queue is FIFO, except that a planned firing goes before later planned firings,
 * and that the participants of one round stand in the order of their ranks.
 * A job is one schedule, or a rolling job with its participants.
 * Queues of one group hang together. So do duplicates: the waiters of one schedule, and those of them with the same
 * occurrence, or the same key. */
#ifndef BATON_REPLICA_WAIT_QUEUE_H
#define BATON_REPLICA_WAIT_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/hash_table.h"
#include "base/list.h"
#include "base/min_heap.h"
#include "core/lock_table.h"
#include "core/model/instant.h"

struct operation;

enum waiter_state {
    WAITER_QUEUED,   /* among the operations that wait for a leader, or are refused in the next turn */
    WAITER_PASSED,   /* sent to the leader */
    WAITER_NEW,      /* at this leader, not looked at yet */
    WAITER_CALLED,   /* goes into one of the next entries, unless it is dismissed */
    WAITER_PROPOSED, /* in a batch */
    WAITER_PARKED,   /* waits */
};

enum duplicate_kind { DUPLICATE_SCHEDULE, DUPLICATE_OCCURRENCE, DUPLICATE_KEY, DUPLICATE_KINDS };

struct wait_group { /* queues that take its slots; lives as long as there are any, or hopes */
    struct hashed_link by_name;
    struct chain queues;
    struct min_heap candidates; /* queues that aren't blocked, by the arrival of who is to be looked at next */
    struct chain_link ready;    /* it wants a look */
    uint64_t n_parked;
    uint64_t n_hopes;       /* those that are called or proposed because there seemed to be room */
    uint64_t lapsed_token;  /* as in a queue, for all of its schedules */
    uint64_t freeing_index; /* likewise */
    bool has_blocked;       /* a pause or a reboot has blocked one of its queues since a slot was last freed */
    size_t name_len;
    char name[];
};

struct wait_queue { /* of one job; lives as long as anybody is in it */
    struct hashed_link by_id;
    struct chain_link all;
    struct chain waiters; /* by `order`, then by arrival */
    struct wait_group *group;
    struct chain_link of_group;
    struct chain_link ready;        /* it has no group, and wants a look */
    struct min_heap_link candidate; /* … and in its group's heap, when it has one */
    struct waiter *next;            /* whom to look at next; NULL: everybody has been since it was marked */
    bool is_blocked;                /* nobody in it could be granted now, until something happens */
    struct min_heap_link cool;      /* when something in its way ends by time, by the monotonic clock */
    struct chain_link armed;        /* when it comes to an end by time is to be found out */
    struct chain_link swept;        /* everybody in it is to be looked at … */
    struct waiter *sweep;           /* … from here on */
    bool is_moved;                  /* … after its group was asked for again */
    bool is_rolling;                /* a participant has come to it, so one schedule's locks don't block all */
    bool has_several_groups;        /* its participants do, so it is in none, and one full group doesn't block all */
    bool has_met_turn_pause;        /* a turn pause has blocked it */
    struct chain unrecorded;        /* PARKED without a try, although their refusal would record something */
    struct chain_link recording;    /* it may have such waiters */
    uint64_t freeing_index;         /* of the newest entry proposed that may free one of its slots */
    uint64_t n_parked;
    uint64_t n_hopes;
    uint64_t lapsed_token; /* of the newest provisional grant that has lapsed; 0: none */
    size_t id_len;
    char id[];
};

struct duplicates { /* waiters of a schedule that one outcome may concern all */
    struct hashed_link link;
    enum duplicate_kind kind;
    struct chain waiters;
    struct chain_link dirty; /* everybody is to be looked at … */
    struct waiter *next;     /* … from here on */
    struct chain standbys;   /* of an occurrence: waiters that stand by, without surplus and dismissed ones */
    uint64_t n_waiting;      /* of a schedule: have been parked once */
    uint64_t n_hopes;        /* of a schedule */
};

struct wait_order {       /* a waiter takes what it lacks from the one before it */
    int64_t planned_s;    /* of its firing */
    uint64_t round, rank; /* as in struct probe */
};

struct waiter {
    enum waiter_state state;
    bool is_last;             /* what comes out of it next is its answer */
    bool is_hope;             /* counted in n_hopes */
    bool has_waited;          /* was parked once */
    bool is_cancelled;        /* its client or its member has gone, or the node stops; a grant is still an answer */
    bool is_surplus;          /* it wants to stand by, but enough others do: it is tried once */
    bool has_declared;        /* an earlier try installed its timetable */
    bool has_overtaken;       /* it was put before a later firing */
    bool is_participant;      /* its queue is named after its job, not its schedule */
    bool is_in_round;         /* it has a round and a rank of its own */
    bool is_rotating;         /* it has joined `rotating` */
    bool was_next;            /* it was its queue's `next` when it was last unparked */
    bool awaits_stage;        /* by its last probe */
    struct operation *own;    /* NULL: another member's */
    struct chain_link origin; /* in `own` or `foreign` */
    uint64_t member_id;       /* who passed it on, or to whom it was passed on */
    uint8_t run_id[16];       /* of who passed it on */
    uint64_t number;          /* the asker's */
    struct hashed_link by_number;
    struct chain_link turn; /* in fresh, called_first, called, dismissed, cancelled or unrecorded */
    struct chain_link rotation;
    struct min_heap_link end; /* when something becomes of it by itself, by the monotonic clock */
    uint64_t until_ns;        /* the end of its wait */
    struct wait_queue *queue; /* NULL: in none */
    struct chain_link place;  /* in it */
    struct wait_order order;
    uint64_t arrival;
    uint64_t arrived_ns;
    uint64_t next_token;       /* the table's, on arrival */
    struct chain_link standby; /* among the standbys of its occurrence */
    struct wait_group *hope_of;
    struct duplicates *duplicates[DUPLICATE_KINDS];
    struct chain_link duplicate_links[DUPLICATE_KINDS];
    struct wait_tally *tally; /* PASSED */
    struct acquire_command command;
    struct declaration declaration;  /* that the command points to, if it has one */
    char firing[INSTANT_TEXT_BYTES]; /* the occurrence that the leader named on arrival; empty: none */
    char bytes[];                    /* another member's: what the command points to */
};

struct wait_tally { /* how many wait for a schedule elsewhere */
    struct hashed_link by_id;
    uint64_t n;
    size_t id_len;
    char id[];
};

struct waiters {
    uint64_t seed; /* of the hashes */
    struct chain own, foreign;
    struct chain fresh;        /* NEW */
    struct chain called_first; /* CALLED: they could be granted, and go before whatever arrived later */
    struct chain called;       /* CALLED: the others, in turn with everything else */
    struct chain dismissed;    /* CALLED: their clients are to be told to ask again */
    struct chain cancelled;    /* PASSED, and the leader is to be told */
    struct chain rotating;     /* in a queue; their wait may end without an event */
    struct chain queues;
    struct chain ready_queues, ready_groups, armed, swept, dirty, recording;
    struct chain_link *scan; /* the next queue to be asked whether it is frozen; NULL: none */
    struct hashed by_id, by_name, by_duplicate, by_number, tallies;
    struct min_heap ends, cools;
    uint64_t next_arrival;
    uint64_t n_states[WAITER_PARKED + 1];
    uint64_t n_waiting;
    uint64_t n_rolling; /* queues */
    uint64_t n_looks;   /* ever */
};

void waiters_close(struct waiters *waiters); /* everybody has been freed */

/* One of an operation of this node, or a copy of what a member passed on. QUEUED. */
struct waiter *waiter_new_own(struct waiters *waiters, struct operation *operation,
                              const struct acquire_command *command);
struct waiter *waiter_new_foreign(struct waiters *waiters, const struct acquire_command *command);
/* Takes it out of wherever it is. */
void waiter_free(struct waiters *waiters, struct waiter *waiter);
void waiter_move(struct waiters *waiters, struct waiter *waiter, enum waiter_state state); /* to another state */
uint64_t waiters_count(const struct waiters *waiters);

struct slice waiter_occurrence(const struct waiter *waiter); /* the client's, or the leader's; absent: none */

uint64_t waiter_hold_end_ns(const struct waiter *waiter); /* until then a participant's wait is brief */
enum wait_age waiter_age(const struct waiter *waiter, uint64_t now_ns);

/* Joins the queue of its job as NEW, in the group that the table names. Its facts must be resolved, and arrived_ns set. */
void waiter_arrive(struct waiters *waiters, struct waiter *waiter, struct lock_table *table);
void waiter_change_turn(struct waiters *waiters, struct waiter *waiter, const struct probe *probe); /* with a round */
void waiter_leave(struct waiters *waiters, struct waiter *waiter);         /* its queue, if it is in one */
void waiter_join_rotation(struct waiters *waiters, struct waiter *waiter); /* until it leaves its queue */

/* It can be found by its number from here on, until it is freed. */
void waiter_number(struct waiters *waiters, struct waiter *waiter, uint64_t member_id, uint64_t number);
struct waiter *waiters_find(const struct waiters *waiters, uint64_t member_id, uint64_t number, bool own);
/* A PASSED one counts for its schedule from here on, until it is freed. */
void waiter_count_passed(struct waiters *waiters, struct waiter *waiter);
void waiter_unpass(struct waiters *waiters, struct waiter *waiter); /* back to QUEUED, without number or count */
uint64_t waiters_passed(const struct waiters *waiters, struct slice schedule_id);

struct wait_queue *waiters_queue(const struct waiters *waiters, struct slice job); /* NULL: nobody is in it */
struct wait_group *waiters_group(const struct waiters *waiters, struct slice name);
uint64_t waiters_hash(const struct waiters *waiters, struct slice text);
/* When it comes to, and leaves, its queue. */
void duplicates_join(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind);
void duplicates_leave(struct waiters *waiters, struct waiter *waiter, enum duplicate_kind kind);
struct duplicates *duplicates_find(const struct waiters *waiters, struct slice schedule_id, enum duplicate_kind kind,
                                   struct slice text);
struct duplicates *waiters_of_schedule(const struct waiters *waiters, struct slice schedule_id); /* NULL: none */
void wait_group_drop(struct waiters *waiters, struct wait_group *group); /* if nothing keeps it */
void wait_queue_set_group(struct waiters *waiters, struct wait_queue *queue, struct slice name); /* absent: none */

/* ---- what wants a look ---- */

/* Something happened that may let somebody in it be granted; from the oldest on. */
void wait_queue_mark(struct waiters *waiters, struct wait_queue *queue);
void wait_group_mark(struct waiters *waiters, struct wait_group *group);
/* Its group is asked for again, and then it is marked. */
void wait_queue_recheck(struct waiters *waiters, struct wait_queue *queue);
/* Everybody in it may have an answer now, or need it. */
void wait_queue_sweep(struct waiters *waiters, struct wait_queue *queue);
void duplicates_mark(struct waiters *waiters, struct duplicates *duplicates);
/* The next one that is parked, from queue->next on; then the queue stands where it belongs among those that want a look.
 * NULL: there is none, and it wants none. */
struct waiter *wait_queue_next(struct waiters *waiters, struct wait_queue *queue);
void wait_queue_block(struct waiters *waiters, struct wait_queue *queue); /* until it is marked again */

/* ---- moves at the leader ---- */

void waiter_park(struct waiters *waiters, struct waiter *waiter);
enum call { CALL_HOPEFUL, CALL_NEW, CALL_LAST, CALL_RECORD };
/* HOPEFUL: goes first, and counts as one of those that there is room for; NEW: counts, and goes when it is its turn; LAST:
 * it will be refused, or is to hear what is in its way; RECORD: it will be refused, and goes before the entry's releases. */
void waiter_call(struct waiters *waiters, struct waiter *waiter, enum call call);
/* A parked one is told to ask again. */
void waiter_dismiss(struct waiters *waiters, struct waiter *waiter);
/* What it hoped for is decided, or won't be: when it took no slot, the next one may. */
void waiter_settle(struct waiters *waiters, struct waiter *waiter, bool took_slot);

#endif
