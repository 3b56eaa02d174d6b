/* schedule: everything that the table stores under one lock name, in two forms. Private to core.
 *
 * The packed form (`struct schedule`) is the stored one: a single immutable block, which a snapshot can read on another
 * thread. The unpacked form (`struct schedule_draft`) is the one that commands edit: the structs of image.h, in arrays
 * with room for what one command adds. A change unpacks, edits, packs and swaps the pointer. That takes a few
 * microseconds with a full history (16 runs, 64 occurrences), and some tens with all slots taken. In return the table
 * needs no mutex or reference count, and a held lock takes little memory. */
#ifndef BATON_CORE_MODEL_SCHEDULE_H
#define BATON_CORE_MODEL_SCHEDULE_H

#include "base/check.h"
#include "base/limits.h"
#include "core/model/image.h"
#include "core/model/instant.h"
#include "core/model/run_result.h"

/* ---- packed ---- */

#define SCHEDULE_LEN_BITS 23u /* with everything at its limits it is a megabyte */
struct schedule {
    union {
        struct {
            uint32_t epoch;         /* of the table when it was packed: a later snapshot may be reading it */
            uint32_t counted_bytes; /* its share of the table's state_bytes */
        };
        struct schedule *next_dead; /* once replaced; no reader looks at these words */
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
uint64_t schedule_forget_ms(const struct schedule *schedule);                     /* 0: it is not to be forgotten */
void schedule_plan(const struct schedule *schedule, struct timetable_plan *plan); /* it has a timetable */
bool schedule_policy(const struct schedule *schedule, struct policy *policy);     /* false: it has none */

/* ---- unpacked ---- */

#define DRAFT_GRANTS      LIMIT_SLOTS
#define DRAFT_RUNS        (LIMIT_RUNS_PER_SCHEDULE + LIMIT_SLOTS)
#define DRAFT_KEY_BYTES   32u /* what a node makes for a client that brings none: lower-case hexadecimal */
#define DRAFT_OCCURRENCES (OCCURRENCES_MAX + 1)
#define DRAFT_FIRINGS     (FIRINGS_MAX + LIMIT_TICK_INSTANTS + 1 + OCCURRENCES_MAX) /* a tick with a gap adds the most */

#define DRAFT_UNLISTED_BYTES ((size_t)(LIMIT_UNLISTED + 1) * UNLISTED_BYTES)

/* The older records of a ledger, which stay packed until somebody needs them (ledger.h). None is open, running or claimed. */
struct cold_firings {
    struct slice bytes;
    uint32_t n;
    uint32_t n_ahead;
    uint32_t n_problems; /* missed or failed, and not ahead */
    uint32_t counted_bytes;
};

/* The size of a ledger, but for the number of records that are ahead. */
struct ledger_size {
    uint32_t n;
    uint32_t counted_bytes;
};

/* `image` has the counts, and its arrays are the ones below it; what lies behind the counts is never read, so that a draft
 * costs what its schedule holds. Slices point into the packed block that it was unpacked from, or into the command that is
 * being applied, or, once it was packed, into the buffer that served for it; some keys into the draft itself. Grants and runs stand in the order of their tokens. */
struct schedule_draft {
    struct schedule_image image;
    struct cold_firings cold;         /* they follow image.firings */
    struct ledger_size ledger_before; /* when it was unpacked */
    struct grant_image grants[DRAFT_GRANTS];
    struct run_image runs[DRAFT_RUNS];
    struct occurrence_image occurrences[DRAFT_OCCURRENCES];
    uint8_t keys[DRAFT_RUNS][DRAFT_KEY_BYTES]; /* of unpacked runs, which the block has as half as many bytes */
    struct declarer_image declarers[LIMIT_DECLARERS];
    uint8_t unlisted[DRAFT_UNLISTED_BYTES]; /* once they were changed */
    struct firing_image firings[DRAFT_FIRINGS];
};

void schedule_draft_init(struct schedule_draft *draft, struct slice id);
void schedule_draft_copy(struct schedule_draft *draft, const struct schedule_image *image); /* a sound one */
void schedule_unpack(const struct schedule *schedule, struct schedule_draft *draft);

/* A new block that holds all of the draft; freed with free(). `scratch` is somebody's buffer: its content is replaced, and
 * the draft's slices point into it afterwards, but for keys that a node made. */
struct schedule *schedule_pack(struct schedule_draft *draft, uint32_t epoch, struct buffer *scratch);

/* What the indexes are made of, read without unpacking the rest. */
struct schedule_head {
    bool has_policy;
    bool has_timetable;
    bool has_ledger;
    bool has_trigger;          /* with a timetable: an open or running one */
    int64_t due_s;             /* with a timetable: see struct timetable_plan */
    struct slice policy_group; /* absent: none; and so below */
    size_t n_grants;
};
struct schedule_glance {
    struct schedule_head head;
    uint64_t tokens[DRAFT_GRANTS]; /* ascending */
    struct slice groups[DRAFT_GRANTS];
};
void schedule_glance(const struct schedule *schedule, struct schedule_glance *glance);

/* An occurrence as it is compared: an instant by what it means, any other by its bytes. */
struct occurrence_key {
    struct slice name;
    bool is_instant;
    struct instant instant;
};
struct occurrence_key occurrence_key_of(struct slice name, uint32_t rules_version);
/* Records are never rewritten. One that earlier rules stored as a string may be an instant under `rules_version`, and then
 * several records may have the same key. */
struct occurrence_key occurrence_key_of_image(const struct occurrence_image *occurrence, uint32_t rules_version);
bool occurrence_key_equal(const struct occurrence_key *a, const struct occurrence_key *b);

/* NULL when there is none. */
struct grant_image *draft_find_grant(struct schedule_draft *draft, uint64_t token);
struct grant_image *draft_find_endless(struct schedule_draft *draft, struct slice holder); /* without an end */
struct run_image *draft_find_run(struct schedule_draft *draft, uint64_t token);
struct run_image *draft_find_run_by_key(struct schedule_draft *draft, struct slice idempotency_key);
struct run_image *draft_find_run_by_occurrence(struct schedule_draft *draft, const struct occurrence_key *key,
                                               uint32_t rules_version);                       /* newest */
struct occurrence_image *draft_find_occurrence(struct schedule_draft *draft, uint64_t token); /* of its newest run */

/* The kept runs of one occurrence that decide about it, the newest of each kind. NULL: none. */
struct occurrence_runs {
    const struct run_image *closing; /* succeeded or `ended`, be it late */
    const struct run_image *running;
    const struct run_image *counted; /* has ended, and counts as an attempt */
};
struct occurrence_runs draft_find_runs(const struct schedule_draft *draft,
                                       const struct occurrence_key *key); /* rules 4 */

/* Whether the run counts as an attempt, since rules 4. It does unless it was abandoned or ended unconfirmed; a late
 * success always does. */
bool run_counts(const struct run_image *run);

/* What all the records of one occurrence say together. */
struct occurrence_history {
    struct occurrence_image *newest;        /* NULL: it isn't remembered */
    const struct occurrence_image *success; /* NULL: none */
    uint32_t attempts;
    bool is_running;
    bool is_stopped;
    bool has_instant_record; /* one was stored as an instant, and so was checked against the floor */
};
struct occurrence_history draft_find_history(struct schedule_draft *draft, const struct occurrence_key *key,
                                             uint32_t rules_version);

/* An instant at or below the floor that isn't remembered may have run. */
bool schedule_is_below_floor(const struct schedule_image *image, struct instant instant,
                             const struct table_image *numbers);

/* Adds at the end what a new grant brings. There must be room: grants are within the slots, and the other two are
 * brought back within their limits after each addition. */
void draft_add_grant(struct schedule_draft *draft, const struct grant_image *grant);
void draft_add_run(struct schedule_draft *draft, const struct run_image *run);
struct occurrence_image *draft_add_occurrence(struct schedule_draft *draft, const struct occurrence_key *key);

/* Forgets what is over the limits: the runs that ended first; occurrences as image.h says, and before rules 4 the earliest instants,
 * raising the floor, then the oldest strings. What has a live grant stays, beyond the limit when it is older than those that fill it. The
 * newest run stays too, for cool-downs are counted from it, and so does the run with `token` (0: none). */
void draft_trim(struct schedule_draft *draft, uint64_t token, const struct table_image *numbers);

void draft_trim_occurrences(struct schedule_draft *draft, const struct table_image *numbers); /* only these */

/* Nothing is left that is worth remembering. */
bool draft_is_empty(const struct schedule_draft *draft);

/* How a draft ends: a lock, a policy or a timetable is gone, and unless another is still there the time to forgetting begins. */
void draft_set_forgetting(struct schedule_draft *draft, uint64_t now_ms);

/* ---- of both, through the image ---- */

/* Both search by halves: in an image that isn't sorted (a hostile one) they may miss what is there. A live grant has the
 * token of the newest run of its occurrence. */
bool schedule_image_has_grant(const struct schedule_image *image, uint64_t token);
const struct run_image *schedule_image_find_run(const struct schedule_image *image, uint64_t token); /* NULL: none */

/* When its first live grant ends, and which that is; when none does, never. Tokens are unique, so two schedules have equal
 * dues only when neither is ever due. */
struct schedule_due {
    uint64_t at_ms;
    uint64_t token;
};
#define SCHEDULE_NEVER_MS UINT64_MAX
struct schedule_due schedule_image_due(const struct schedule_image *image);

/* What it adds to the counted state. The numbers are part of rules 1, and those of groups of rules 2: they bound the real
 * memory on the builds that we know, but what counts is that every node counts the same, whatever its allocator does. */
#define COUNTED_SCHEDULE_BYTES    160u
#define COUNTED_POLICY_BYTES      64u
#define COUNTED_GRANT_BYTES       64u
#define COUNTED_GROUP_GRANT_BYTES 64u /* more, of a grant that takes a slot of a group */
#define COUNTED_RUN_BYTES         96u
#define COUNTED_OCCURRENCE_BYTES  48u
#define COUNTED_TIMETABLE_BYTES   512u /* with its last unplanned instant and holder, whatever their lengths */
#define COUNTED_DECLARER_BYTES    24u
#define COUNTED_CONSTRAINTS_BYTES 1024u /* with their index */
#define COUNTED_FIRING_BYTES      48u
uint32_t schedule_image_count_bytes(const struct schedule_image *image);
uint32_t draft_count_bytes(const struct schedule_draft *draft); /* with its cold firings */

/* What a grant adds to a schedule, at most. */
struct grant_growth {
    const struct acquire_command *command;
    struct slice occurrence; /* as it was named */
    struct slice group;      /* whose slot it takes; absent: none */
    bool has_new_schedule;
    bool has_new_occurrence;
};
uint64_t grant_growth_count_bytes(const struct grant_growth *growth);

#endif
