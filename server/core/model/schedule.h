/* schedule: the two forms in which the table holds a schedule. Private to core.
 *
 * The packed form (`struct schedule`) is the stored one: a single immutable block, which a snapshot can read on another
 * thread. A snapshot in progress may be reading any block whose `epoch` is older than the table's, so replacing
 * that block must not free it at once.
 *
 * The unpacked form (`struct schedule_draft`) is the one that commands edit: the structs of image.h, in arrays with
 * room for what one command adds. A change unpacks, edits, packs and swaps the pointer. That takes a few microseconds
 * with a full history (16 runs, 64 occurrences), and some tens with all slots taken. In return the table needs no mutex
 * or reference count, and a held lock takes little memory. */
#ifndef BATON_CORE_MODEL_SCHEDULE_H
#define BATON_CORE_MODEL_SCHEDULE_H

#include "base/check.h"
#include "base/limits.h"
#include "core/model/image.h"
#include "core/model/instant.h"
#include "core/model/run_result.h"

/* ---- the packed form ---- */

#define SCHEDULE_LEN_BITS 23u /* a schedule with everything at its limits takes about a megabyte */
struct schedule {
    union {
        struct {
            uint32_t epoch;         /* the table's `epoch` at packing, which each snapshot increments */
            uint32_t counted_bytes; /* its share of the table's `state_bytes` */
        };
        struct schedule *next_dead; /* links replaced blocks until they are freed; snapshots don't read this union */
    };
    uint32_t id_len : 9;
    uint32_t packed_len : SCHEDULE_LEN_BITS;
    uint8_t bytes[]; /* the id, then the rest as schedule_pack.c writes it */
};

static inline struct slice schedule_id(const struct schedule *schedule)
{
    struct slice id = {.base = schedule->bytes, .len = schedule->id_len};
    return id;
}
uint64_t schedule_forget_ms(const struct schedule *schedule);                     /* 0: it must not be forgotten */
void schedule_plan(const struct schedule *schedule, struct timetable_plan *plan); /* it must have a timetable */
bool schedule_policy(const struct schedule *schedule, struct policy *policy);     /* false: it has no policy */

/* ---- the unpacked form ---- */

#define DRAFT_GRANTS      LIMIT_SLOTS
#define DRAFT_RUNS        (LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS)
#define DRAFT_KEY_BYTES   32u /* the length of an idempotency key that a node generates, in lower-case hexadecimal */
#define DRAFT_OCCURRENCES (OCCURRENCES_MAX + 1)
/* The capacity of a draft's ledger: a full ledger, plus the most records that one command (a tick) can add. */
#define DRAFT_FIRINGS     (FIRINGS_MAX + LIMIT_TICK_INSTANTS + 1 + OCCURRENCES_MAX)

#define DRAFT_UNLISTED_BYTES ((size_t)(LIMIT_UNLISTED + 1) * UNLISTED_BYTES)

/* The older records of a ledger, which stay packed until a command or a read needs them (ledger.h). None of them is
 * open, running or claimed by an unconfirmed grant. */
struct cold_firings {
    struct slice bytes;
    uint32_t n;
    uint32_t n_ahead;
    uint32_t n_problems; /* those for which firing_is_problem is true */
    uint32_t counted_bytes;
};

/* The size of a ledger. Records with `is_ahead` are included in `counted_bytes`, but not in `n`. */
struct ledger_size {
    uint32_t n;
    uint32_t counted_bytes;
};

/* An unpacked schedule. `image` has the number of items in each array, and points to the arrays below. Items beyond
 * those numbers are never read, so the cost of a draft depends only on what the schedule contains. Grants and runs are
 * sorted by fencing token.
 *
 * A draft owns few of its strings. Its slices point into the packed block that it was unpacked from, into the command
 * that is being applied, or, after schedule_pack, into that function's scratch buffer. Only the bytes in `keys` and
 * `unlisted` are in the draft itself. */
struct schedule_draft {
    struct schedule_image image;
    struct cold_firings cold;         /* the records that follow `image.firings` */
    struct ledger_size ledger_before; /* the ledger's size when the schedule was unpacked */
    struct grant_image grants[DRAFT_GRANTS];
    struct run_image runs[DRAFT_RUNS];
    struct occurrence_image occurrences[DRAFT_OCCURRENCES];
    uint8_t keys[DRAFT_RUNS][DRAFT_KEY_BYTES]; /* the runs' generated idempotency keys, expanded to hexadecimal */
    struct declarer_image declarers[LIMIT_DECLARERS];
    struct side_image sides[LIMIT_SIDES];
    uint8_t unlisted[DRAFT_UNLISTED_BYTES]; /* the storage of `image.timetable.unlisted` after a change */
    struct firing_image firings[DRAFT_FIRINGS];
};

void schedule_draft_init(struct schedule_draft *draft, struct slice id);
/* Fills the draft from an image, which must be valid. The arrays are copied, but the strings are not. */
void schedule_draft_copy(struct schedule_draft *draft, const struct schedule_image *image);
void schedule_unpack(const struct schedule *schedule, struct schedule_draft *draft);

/* Packs the draft into a new block, which the caller frees with free(). The caller's `scratch` buffer is overwritten,
 * so no slice of the draft may point into that buffer. Afterwards the draft's slices point into `scratch`, except
 * for generated idempotency keys. */
struct schedule *schedule_pack(struct schedule_draft *draft, uint32_t epoch, struct buffer *scratch);

/* The fields that the table's indexes need. They can be read without unpacking the rest of the schedule. */
struct schedule_head {
    bool has_policy;
    bool has_timetable;
    bool has_ledger;
    bool has_trigger;          /* only with a timetable: a trigger is open or running */
    int64_t due_s;             /* only with a timetable: see `timetable_plan.due_s` */
    struct slice policy_group; /* absent: none, as in `schedule_glance.groups` */
    size_t n_grants;
};
struct schedule_glance {
    struct schedule_head head;
    uint64_t tokens[DRAFT_GRANTS]; /* the grants' fencing tokens, in ascending order */
    struct slice groups[DRAFT_GRANTS];
};
void schedule_glance(const struct schedule *schedule, struct schedule_glance *glance);

/* The form in which occurrences are compared: instants by the time that they denote, and other names by their bytes. */
struct occurrence_key {
    struct slice name;
    bool is_instant;
    struct instant instant;
};
struct occurrence_key occurrence_key_of(struct slice name, uint32_t rules_version);
/* Returns the key of a stored occurrence. Stored records are never migrated, so a name that an earlier feature version
 * stored as a plain string may parse as an instant under `rules_version`. Several records can then have the same
 * key. */
struct occurrence_key occurrence_key_of_image(const struct occurrence_image *occurrence, uint32_t rules_version);
bool occurrence_key_equal(const struct occurrence_key *a, const struct occurrence_key *b);

/* These functions return NULL if they find nothing. draft_find_endless finds the holder's grant that has no deadline,
 * draft_find_run_by_occurrence the occurrence's newest run, and draft_find_occurrence the occurrence whose newest run
 * has this fencing token. */
struct grant_image *draft_find_grant(struct schedule_draft *draft, uint64_t token);
struct grant_image *draft_find_endless(struct schedule_draft *draft, struct slice holder);
struct run_image *draft_find_run(struct schedule_draft *draft, uint64_t token);
struct run_image *draft_find_run_by_key(struct schedule_draft *draft, struct slice idempotency_key);
struct run_image *draft_find_run_by_occurrence(struct schedule_draft *draft, const struct occurrence_key *key,
                                               uint32_t rules_version);
struct occurrence_image *draft_find_occurrence(struct schedule_draft *draft, uint64_t token);

/* The kept runs that determine the state of one occurrence. Each field is the newest run of its kind, or NULL. */
struct occurrence_runs {
    const struct run_image *closing; /* completes the occurrence (run_closes_occurrence) */
    const struct run_image *running;
    const struct run_image *counted; /* has ended, and counts as an attempt */
};
struct occurrence_runs draft_find_runs(const struct schedule_draft *draft,
                                       const struct occurrence_key *key); /* since feature version 4 */

/* Whether the run counts as an attempt, since feature version 4. It does unless it was abandoned, or ended while it was
 * still unconfirmed. A run that completes its occurrence, even by a late report, always counts. */
bool run_counts(const struct run_image *run);

/* The combined state of all records of one occurrence. There can be several; see occurrence_key_of_image. */
struct occurrence_history {
    struct occurrence_image *newest;        /* NULL: the occurrence is not remembered */
    const struct occurrence_image *success; /* a record that has succeeded; NULL: none */
    uint32_t attempts;
    bool is_running;
    bool is_stopped;
    bool has_instant_record; /* a record was stored as an instant, so it was checked against the floor then */
};
struct occurrence_history draft_find_history(struct schedule_draft *draft, const struct occurrence_key *key,
                                             uint32_t rules_version);

/* Whether the instant is at or below the schedule's floor, and so may have run even if it is not remembered. Returns
 * false if the floor lies in the future by the agreed time. */
bool schedule_is_below_floor(const struct schedule_image *image, struct instant instant,
                             const struct table_image *numbers);

/* These append a grant, a run or an occurrence to the draft. The caller guarantees that there is room: grants are
 * limited by the slots, and runs and occurrences are trimmed after each addition. */
void draft_add_grant(struct schedule_draft *draft, const struct grant_image *grant);
void draft_add_run(struct schedule_draft *draft, const struct run_image *run);
struct occurrence_image *draft_add_occurrence(struct schedule_draft *draft, const struct occurrence_key *key);

/* Drops the runs and occurrences that exceed their limits. The runs that ended first are dropped first. The order for
 * occurrences is described at OCCURRENCES_MAX in image.h. Before feature version 4, the earliest instants are dropped
 * first, which raises the floor, and then the oldest other names.
 *
 * A run or occurrence with a live grant is never dropped, so the limits can be exceeded. The run with `token` (0: none)
 * is not dropped either. The newest run also stays, because cool-downs are counted from it. */
void draft_trim(struct schedule_draft *draft, uint64_t token, const struct table_image *numbers);

/* Like draft_trim, but only for the occurrences. */
void draft_trim_occurrences(struct schedule_draft *draft, const struct table_image *numbers);

/* Whether the draft contains nothing that needs to be stored. */
bool draft_is_empty(const struct schedule_draft *draft);

/* Updates `forget_ms` after a lock, a policy, a timetable or a halt was added or removed. If the schedule has none of
 * these, it may be forgotten LIMIT_FORGET_MS from now. */
void draft_set_forgetting(struct schedule_draft *draft, uint64_t now_ms);

/* ---- functions on images ---- */

/* These two look up a grant or a run by its fencing token. They use binary search, so they may miss an item in an
 * unsorted image, which a forged snapshot could contain. To find out whether an occurrence is running, pass its
 * `run_token` to schedule_image_has_grant: only an occurrence's newest run can have a live grant. */
bool schedule_image_has_grant(const struct schedule_image *image, uint64_t token);
const struct run_image *schedule_image_find_run(const struct schedule_image *image, uint64_t token); /* NULL: none */

/* The deadline and the fencing token of the schedule's grant that expires first. `at_ms` is SCHEDULE_NEVER_MS if no
 * grant can expire. Tokens are unique, so two schedules with expiring grants never have the same pair. */
struct schedule_due {
    uint64_t at_ms;
    uint64_t token;
};
#define SCHEDULE_NEVER_MS UINT64_MAX
struct schedule_due schedule_image_due(const struct schedule_image *image);

/* The bytes that each item, apart from its strings, counts toward the lock table's size limit. These values are part of
 * the feature version that introduced the item, and must not change: all nodes must count the same, whatever their
 * allocators do. On known builds, the values are upper bounds of the real memory use. */
#define COUNTED_SCHEDULE_BYTES    160u
#define COUNTED_POLICY_BYTES      64u
#define COUNTED_GRANT_BYTES       64u
#define COUNTED_GROUP_GRANT_BYTES 64u /* added for a grant that takes a slot of a group */
#define COUNTED_RUN_BYTES         96u
#define COUNTED_OCCURRENCE_BYTES  48u
#define COUNTED_TIMETABLE_BYTES   512u /* includes `unplanned_occurrence` and `unplanned_holder`, of any length */
#define COUNTED_DECLARER_BYTES    24u
#define COUNTED_SIDE_BYTES        64u
#define COUNTED_CONSTRAINTS_BYTES 1024u /* includes their index entries */
#define COUNTED_FIRING_BYTES      48u
uint32_t schedule_image_count_bytes(const struct schedule_image *image);
uint32_t draft_count_bytes(const struct schedule_draft *draft); /* includes the ledger's cold records */

/* Describes a new grant, so that grant_growth_count_bytes can compute an upper bound of the bytes that it adds. */
struct grant_growth {
    const struct acquire_command *command;
    struct slice occurrence; /* as the client or the service named it */
    struct slice group;      /* the group whose slot the grant takes; absent: none */
    bool has_new_schedule;
    bool has_new_occurrence;
};
uint64_t grant_growth_count_bytes(const struct grant_growth *growth);

#endif
