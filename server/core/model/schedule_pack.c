/* Packs and unpacks a schedule. The packed form has the image's fields in order: numbers as base-128 varints, signed
 * ones in zigzag encoding, and each string after its length + 1 (0: absent).
 *
 * Most numbers are small or close to another one, as a deadline is to the grant's time plus its TTL. So mostly
 * differences are stored, and the block takes a quarter of the structs' size. These bytes never leave the process, so a
 * malformed block is a bug. */
#include "core/model/schedule.h"

#include <stdlib.h>
#include <string.h>

#include "core/model/ledger.h"
#include "core/model/packing.h"

/* Flags for the fields of a grant that differ from their usual values. Only those fields are stored. */
#define GRANT_HAS_OTHER_DEADLINE 1u /* the deadline is not the grant's time plus its TTL, as after a renewal */
#define GRANT_HAS_OTHER_TTL      2u /* the current TTL differs from that of the acquire */
#define GRANT_HAS_ESTIMATE       4u
#define GRANT_HAS_OTHER_MARGIN   8u /* the margin differs from the default policy's; likewise the next flag */
#define GRANT_HAS_OTHER_MAX_TTL  16u
#define GRANT_HAS_METADATA       32u
#define GRANT_HAS_PHASE          64u
#define GRANT_HAS_ADDED_ESTIMATE 128u

static unsigned grant_flags(const struct grant_image *grant)
{
    return (grant->deadline_ms != grant->granted_ms + grant->ttl_ms ? GRANT_HAS_OTHER_DEADLINE : 0) |
           (grant->granted_ttl_ms != grant->ttl_ms ? GRANT_HAS_OTHER_TTL : 0) |
           (grant->estimate_ms != 0 ? GRANT_HAS_ESTIMATE : 0) |
           (grant->margin_ms != LIMIT_DEFAULT_MARGIN_MS ? GRANT_HAS_OTHER_MARGIN : 0) |
           (grant->max_ttl_ms != LIMIT_TTL_MS ? GRANT_HAS_OTHER_MAX_TTL : 0) |
           (slice_is_present(grant->metadata) ? GRANT_HAS_METADATA : 0) |
           (grant->phase != PHASE_NONE ? GRANT_HAS_PHASE : 0) |
           (grant->added_estimate_ms != 0 ? GRANT_HAS_ADDED_ESTIMATE : 0);
}

/* `granted_ms` is not stored, because the grant's run has the same value (see complete_grant). */
static void pack_grant(struct packing *out, struct grant_image *grant)
{
    unsigned flags = grant_flags(grant);
    put_number(out, flags);
    put_number(out, grant->ttl_ms);
    if ((flags & GRANT_HAS_OTHER_DEADLINE) != 0) {
        put_difference(out, grant->deadline_ms, grant->granted_ms + grant->ttl_ms);
    }
    if ((flags & GRANT_HAS_OTHER_TTL) != 0) {
        put_number(out, grant->granted_ttl_ms);
    }
    if ((flags & GRANT_HAS_ESTIMATE) != 0) {
        put_number(out, grant->estimate_ms);
    }
    if ((flags & GRANT_HAS_ADDED_ESTIMATE) != 0) {
        put_number(out, grant->added_estimate_ms);
    }
    if ((flags & GRANT_HAS_OTHER_MARGIN) != 0) {
        put_number(out, grant->margin_ms);
    }
    if ((flags & GRANT_HAS_OTHER_MAX_TTL) != 0) {
        put_number(out, grant->max_ttl_ms);
    }
    if ((flags & GRANT_HAS_METADATA) != 0) {
        put_slice(out, &grant->metadata);
    }
    if ((flags & GRANT_HAS_PHASE) != 0) {
        put_number(out, (uint64_t)grant->phase << 1 | (grant->has_reboot ? 1u : 0u));
        put_signed(out, grant->phase_wall_ms);
        put_number(out, grant->reboot.sequence);
        put_number(out, grant->reboot.next_token);
        put_number(out, grant->reboot.obstacle.kind);
        put_slice(out, &grant->reboot.obstacle.name);
    }
}

/* ---- generated idempotency keys ----
 * A key that a node generated has 32 hexadecimal digits, and is packed into 16 bytes. Every command unpacks and packs
 * the keys of all runs, so the conversion uses vector operations: byte i holds digit i in its high half and digit
 * i + 16 in its low half, and all 16 bytes are converted at once. A vector comparison sets all bits of each element for
 * which it is true. */

#define KEY_HALF (DRAFT_KEY_BYTES / 2)
typedef uint8_t key_half __attribute__((vector_size(KEY_HALF)));

static inline key_half digits_of(const uint8_t *text)
{
    key_half characters;
    memcpy(&characters, text, KEY_HALF);
    return (characters + ((key_half)(characters > '9') & 9)) & 15;
}

static inline void put_digits(uint8_t *text, key_half digits)
{
    key_half characters = digits + '0' + ((key_half)(digits > 9) & ('a' - 10 - '0'));
    memcpy(text, &characters, KEY_HALF);
}

static inline struct slice key_of_bytes(const uint8_t bytes[KEY_HALF], uint8_t text[DRAFT_KEY_BYTES])
{
    key_half both;
    memcpy(&both, bytes, KEY_HALF);
    put_digits(text, both >> 4);
    put_digits(text + KEY_HALF, both & 15);
    return (struct slice){.base = text, .len = DRAFT_KEY_BYTES};
}

/* Converts an idempotency key of 32 lower-case hexadecimal digits to 16 bytes. Returns false for any other key, which
 * could not be restored from the bytes, and so is stored as text. */
static inline bool key_to_bytes(const struct schedule_draft *draft, struct slice key, uint8_t bytes[KEY_HALF])
{
    uint8_t again[DRAFT_KEY_BYTES];
    if (key.len != DRAFT_KEY_BYTES) {
        return false;
    }
    key_half both = digits_of(key.base) << 4 | digits_of(key.base + KEY_HALF);
    memcpy(bytes, &both, KEY_HALF);
    bool was_unpacked = (uintptr_t)key.base - (uintptr_t)draft->keys < sizeof draft->keys;
    return was_unpacked || memcmp(key_of_bytes(bytes, again).base, key.base, DRAFT_KEY_BYTES) == 0;
}

/* The flags of a run. They share the run's first number with its outcome, which takes bits 4 to 6. */
#define RUN_IS_RELEASED    1u
#define RUN_HAS_OCCURRENCE 2u /* the occurrence and the attempt's number are stored */
#define RUN_HAS_REVOKER    4u
#define RUN_HAS_MADE_KEY   8u
#define RUN_OUTCOME_SHIFT  4u
#define RUN_OUTCOME_MASK   7u
/* The flags of feature version 4 and later need a second byte of the varint. */
#define RUN_IS_UNCONFIRMED 128u
#define RUN_IS_NAMED       256u
#define RUN_HAS_REPORT     512u
#define RUN_MAY_OVERLAP    1024u
#define RUN_LETS_EXPIRE    2048u
#define RUN_TAKES_TRIGGERS 4096u
#define RUN_IS_SCRIPTED    8192u
#define RUN_HAS_OUTLIVED   16384u

static unsigned run_flags(const struct run_image *run)
{
    return (run->is_released ? RUN_IS_RELEASED : 0) | (slice_is_present(run->occurrence) ? RUN_HAS_OCCURRENCE : 0) |
           (slice_is_present(run->actor) ? RUN_HAS_REVOKER : 0) | (run->is_unconfirmed ? RUN_IS_UNCONFIRMED : 0) |
           (run->is_named ? RUN_IS_NAMED : 0) | (run_report_is_empty(&run->report) ? 0 : RUN_HAS_REPORT) |
           (run->may_overlap ? RUN_MAY_OVERLAP : 0) | (run->lets_expire ? RUN_LETS_EXPIRE : 0) |
           (run->takes_triggers ? RUN_TAKES_TRIGGERS : 0) | (run->is_scripted ? RUN_IS_SCRIPTED : 0) |
           (run->outlived_ms != 0 ? RUN_HAS_OUTLIVED : 0);
}

/* To keep them small, a run's token and times are stored as differences from these values, which come from the previous
 * run. The first run's token is stored relative to the first grant's token. That difference is small because most
 * schedules have one grant, which belongs to their only or newest run. */
struct near {
    uint64_t token;
    uint64_t granted_ms;
    uint64_t wall_ahead_ms; /* the wall clock minus cluster time */
};

static inline struct near near_of(const struct schedule_draft *draft, size_t position)
{
    if (position == 0) {
        return (struct near){.token = draft->image.n_grants > 0 ? draft->grants[0].token : 0};
    }
    const struct run_image *run = &draft->runs[position - 1];
    return (struct near){run->token, run->granted_ms, (uint64_t)run->acquired_wall_ms - run->granted_ms};
}

static void pack_report(struct packing *out, struct run_report *report)
{
    put_number(out, (uint64_t)report->failure << 1 | (report->has_exit_code ? 1u : 0u));
    put_signed(out, report->exit_code);
    put_slice(out, &report->message);
}

static void pack_run(struct packing *out, struct schedule_draft *draft, size_t position)
{
    struct run_image *run = &draft->runs[position];
    uint8_t key[KEY_HALF] = {0};
    unsigned flags = run_flags(run) | (key_to_bytes(draft, run->idempotency_key, key) ? RUN_HAS_MADE_KEY : 0);
    put_number(out, (uint64_t)run->outcome << RUN_OUTCOME_SHIFT | flags);
    const struct near near = near_of(draft, position);
    put_difference(out, run->token, near.token);
    put_number(out, run->granted_ms - near.granted_ms);
    put_difference(out, (uint64_t)run->acquired_wall_ms, run->granted_ms + near.wall_ahead_ms);
    if (run->outcome != RUN_RUNNING) {
        put_number(out, run->ended_ms - run->granted_ms);
        put_signed(out, run->ended_wall_ms - run->acquired_wall_ms);
        put_signed(out, run->late_outcome);
    }
    put_bytes(out, run->fingerprint.bytes, sizeof run->fingerprint.bytes);
    put_slice(out, &run->holder);
    if ((flags & RUN_HAS_MADE_KEY) != 0) {
        put_bytes(out, key, sizeof key); /* the slice stays valid, since it never points into the old block */
    } else {
        put_slice(out, &run->idempotency_key);
    }
    if ((flags & RUN_HAS_OCCURRENCE) != 0) {
        put_number(out, run->attempt);
        put_slice(out, &run->occurrence);
    }
    if ((flags & RUN_HAS_REVOKER) != 0) {
        put_slice(out, &run->actor);
        put_slice(out, &run->reason);
    }
    if ((flags & RUN_HAS_REPORT) != 0) {
        pack_report(out, &run->report);
    }
    if ((flags & RUN_HAS_OUTLIVED) != 0) {
        put_number(out, run->outlived_ms);
    }
}

static void pack_occurrence(struct packing *out, struct occurrence_image *occurrence)
{
    put_slice(out, &occurrence->name);
    put_number(out, (occurrence->is_instant ? 1u : 0u) | (occurrence->succeeded ? 2u : 0u) |
                        (occurrence->is_stopped ? 4u : 0u));
    if (occurrence->is_instant) {
        put_signed(out, occurrence->instant_s);
        put_number(out, occurrence->instant_ns);
    }
    put_number(out, occurrence->attempts);
    put_number(out, occurrence->run_token);
    put_number(out, occurrence->order);
}

#define HEAD_HAS_POLICY    1u
#define HEAD_HAS_TIMETABLE 2u
#define HEAD_HAS_LEDGER    4u
#define HEAD_GRANTS_SHIFT  3u

/* Packs the head, which directly follows the id, and has the fields that the table's indexes need. The lowest bit of
 * each grant's packed token says whether a group's name follows, so the usual grant without a group needs no extra
 * byte. */
static void pack_head(struct packing *out, struct schedule_draft *draft)
{
    struct schedule_image *image = &draft->image;
    put_number(out, (uint64_t)image->n_grants << HEAD_GRANTS_SHIFT | (image->has_policy ? HEAD_HAS_POLICY : 0) |
                        (image->has_timetable ? HEAD_HAS_TIMETABLE : 0) | (ledger_exists(draft) ? HEAD_HAS_LEDGER : 0));
    if (image->has_timetable) {
        put_number(out, (uint64_t)ledger_due_s(image) << 1 | (ledger_count_triggers(image) > 0 ? 1u : 0u));
    }
    if (image->has_policy) {
        put_slice(out, &image->policy.policy.group);
    }
    for (size_t i = 0; i < image->n_grants; i++) {
        struct grant_image *grant = &draft->grants[i];
        bool has_group = slice_is_present(grant->group);
        put_number(out, grant->token << 1 | (has_group ? 1u : 0u));
        if (has_group) {
            put_slice(out, &grant->group);
        }
    }
}

static void pack_policy(struct packing *out, struct policy_image *image)
{
    put_number(out, image->policy.estimate_ms);
    put_number(out, image->policy.margin_ms);
    put_number(out, image->policy.max_ttl_ms);
    put_number(out, image->policy.min_hold_ms);
    put_number(out, image->policy.slots);
    put_number(out, image->policy.max_attempts);
    put_slice(out, &image->policy.description);
    put_number(out, image->policy.expected_every_ms);
    put_number(out, image->created_ms);
}

static void pack_rest(struct packing *out, struct schedule_draft *draft)
{
    struct schedule_image *image = &draft->image;
    bool is_rolling = rolling_is_used(&image->rolling);
    if (image->has_policy) {
        pack_policy(out, &image->policy);
    }
    if (image->has_timetable) {
        struct packing copy = *out;
        pack_timetable(&copy, draft);
        *out = copy;
    } else if (image->n_grants == 0 && !image->has_policy) {
        put_number(out, image->forget_ms);
    }
    put_number(out, (uint64_t)image->n_runs << 4 | (is_rolling ? 8u : 0u) | (image->is_notifier ? 4u : 0u) |
                        (image->has_success ? 2u : 0u) | (image->has_floor ? 1u : 0u));
    if (image->is_notifier) {
        put_slice(out, &image->notifier_state);
    }
    if (is_rolling) {
        struct packing copy = *out;
        pack_rolling(&copy, &image->rolling);
        *out = copy;
    }
    if (image->has_success) {
        put_number(out, image->last_success_ms);
        put_signed(out, image->last_success_wall_ms);
    }
    if (image->has_floor) {
        put_signed(out, image->floor_s);
        put_number(out, image->floor_ns);
    }
    put_number(out, image->next_order);
    put_number(out, image->n_occurrences);
    for (size_t i = 0; i < image->n_grants; i++) {
        pack_grant(out, &draft->grants[i]);
    }
    for (size_t i = 0; i < image->n_runs; i++) {
        pack_run(out, draft, i);
    }
    for (size_t i = 0; i < image->n_occurrences; i++) {
        pack_occurrence(out, &draft->occurrences[i]);
    }
    if (ledger_exists(draft)) {
        struct packing copy = *out;
        pack_ledger(&copy, draft);
        *out = copy;
    }
}

/* An upper bound of the packed size of one item, such as a run or a grant, without its strings. It allows for thirteen
 * varints of ten bytes, a fingerprint, and the strings' lengths. */
#define PACKED_ITEM_BYTES    160u
/* Room for the strings that `counted_bytes` leaves out: those of a rolling job's halt and turn pause (`struct
 * rolling_image`), and the name of the obstacle for which a grant's reboot waits. */
#define UNCOUNTED_TEXT_BYTES ((size_t)(3 + LIMIT_SLOTS) * LIMIT_NAME_BYTES)

struct schedule *schedule_pack(struct schedule_draft *draft, uint32_t epoch, struct buffer *scratch)
{
    struct schedule_image *image = &draft->image;
    uint32_t counted_bytes = draft_count_bytes(draft); /* includes all strings except UNCOUNTED_TEXT_BYTES */
    size_t items = 7 + image->n_grants + image->n_runs + image->n_occurrences + image->n_firings +
                   image->timetable.n_declarers + image->timetable.n_sides;
    size_t room = counted_bytes + draft->cold.bytes.len + items * PACKED_ITEM_BYTES + UNCOUNTED_TEXT_BYTES;
    buffer_clear(scratch);
    uint8_t *begin = buffer_extend(scratch, room);
    struct packing out = {.at = begin};
    put_bytes(&out, image->id.base, image->id.len);
    image->id.base = begin;
    pack_head(&out, draft);
    pack_rest(&out, draft);
    size_t len = (size_t)(out.at - begin);
    CHECK(len <= room && len < 1u << SCHEDULE_LEN_BITS && image->id.len <= LIMIT_NAME_BYTES);
    struct schedule *schedule = malloc(offsetof(struct schedule, bytes) + len);
    CHECK(schedule != nullptr);
    schedule->epoch = epoch;
    schedule->counted_bytes = counted_bytes;
    schedule->packed_len = len & ((1u << SCHEDULE_LEN_BITS) - 1);
    schedule->id_len = image->id.len & 511u;
    memcpy(schedule->bytes, begin, len);
    return schedule;
}

static void unpack_grant(struct packed *in, struct grant_image *grant)
{
    uint64_t flags = take_number(in);
    grant->ttl_ms = take_number(in);
    grant->deadline_ms = grant->ttl_ms; /* relative to the grant's time, until complete_grant adds that */
    grant->deadline_ms += (flags & GRANT_HAS_OTHER_DEADLINE) != 0 ? take_difference(in, 0) : 0;
    grant->granted_ttl_ms = (flags & GRANT_HAS_OTHER_TTL) != 0 ? take_number(in) : grant->ttl_ms;
    grant->estimate_ms = (flags & GRANT_HAS_ESTIMATE) != 0 ? take_number(in) : 0;
    grant->added_estimate_ms = (flags & GRANT_HAS_ADDED_ESTIMATE) != 0 ? take_number(in) : 0;
    grant->margin_ms = (flags & GRANT_HAS_OTHER_MARGIN) != 0 ? take_number(in) : LIMIT_DEFAULT_MARGIN_MS;
    grant->max_ttl_ms = (flags & GRANT_HAS_OTHER_MAX_TTL) != 0 ? take_number(in) : LIMIT_TTL_MS;
    grant->metadata = (flags & GRANT_HAS_METADATA) != 0 ? take_slice(in) : (struct slice){0};
    uint64_t phase = (flags & GRANT_HAS_PHASE) != 0 ? take_number(in) : 0;
    grant->phase = (enum grant_phase)(phase >> 1);
    grant->has_reboot = (phase & 1) != 0;
    grant->phase_wall_ms = 0;
    grant->reboot = (struct reboot_image){0};
    if (phase != 0) {
        grant->phase_wall_ms = take_signed(in);
        grant->reboot.sequence = take_number(in);
        grant->reboot.next_token = take_number(in);
        grant->reboot.obstacle.kind = (enum reboot_obstacle_kind)take_number(in);
        grant->reboot.obstacle.name = take_slice(in);
    }
    grant->granted_ms = 0;
    grant->is_revoking = false;
}

static struct run_report unpack_report(struct packed *in)
{
    uint64_t head = take_number(in);
    struct run_report report = {.has_exit_code = (head & 1) != 0, .failure = (enum firing_reason)(head >> 1)};
    report.exit_code = (int32_t)take_signed(in);
    report.message = take_slice(in);
    return report;
}

static void unpack_run(struct packed *in, struct schedule_draft *draft, size_t position)
{
    struct run_image *run = &draft->runs[position];
    uint64_t head = take_number(in);
    run->outcome = (int)(head >> RUN_OUTCOME_SHIFT & RUN_OUTCOME_MASK);
    run->is_unconfirmed = (head & RUN_IS_UNCONFIRMED) != 0;
    run->is_named = (head & RUN_IS_NAMED) != 0;
    run->may_overlap = (head & RUN_MAY_OVERLAP) != 0;
    run->lets_expire = (head & RUN_LETS_EXPIRE) != 0;
    run->takes_triggers = (head & RUN_TAKES_TRIGGERS) != 0;
    run->is_scripted = (head & RUN_IS_SCRIPTED) != 0;
    run->is_released = (head & RUN_IS_RELEASED) != 0;
    const struct near near = near_of(draft, position);
    run->token = take_difference(in, near.token);
    run->granted_ms = near.granted_ms + take_number(in);
    run->acquired_wall_ms = (int64_t)take_difference(in, run->granted_ms + near.wall_ahead_ms);
    run->ended_ms = 0;
    run->ended_wall_ms = 0;
    run->late_outcome = RUN_OUTCOME_NONE;
    if (run->outcome != RUN_RUNNING) {
        run->ended_ms = run->granted_ms + take_number(in);
        run->ended_wall_ms = run->acquired_wall_ms + take_signed(in);
        run->late_outcome = (int)take_signed(in);
    }
    memcpy(run->fingerprint.bytes, take_bytes(in, sizeof run->fingerprint.bytes), sizeof run->fingerprint.bytes);
    run->holder = take_slice(in);
    run->idempotency_key =
        (head & RUN_HAS_MADE_KEY) != 0 ? key_of_bytes(take_bytes(in, KEY_HALF), draft->keys[position]) : take_slice(in);
    bool has_occurrence = (head & RUN_HAS_OCCURRENCE) != 0;
    run->attempt = has_occurrence ? (uint32_t)take_number(in) : 0;
    run->occurrence = has_occurrence ? take_slice(in) : (struct slice){0};
    bool has_revoker = (head & RUN_HAS_REVOKER) != 0;
    run->actor = has_revoker ? take_slice(in) : (struct slice){0};
    run->reason = has_revoker ? take_slice(in) : (struct slice){0};
    run->report = (head & RUN_HAS_REPORT) != 0 ? unpack_report(in) : (struct run_report){0};
    run->outlived_ms = (head & RUN_HAS_OUTLIVED) != 0 ? take_number(in) : 0;
}

static void unpack_occurrence(struct packed *in, struct occurrence_image *occurrence)
{
    occurrence->name = take_slice(in);
    uint64_t flags = take_number(in);
    occurrence->is_instant = (flags & 1) != 0;
    occurrence->succeeded = (flags & 2) != 0;
    occurrence->is_stopped = (flags & 4) != 0;
    occurrence->instant_s = occurrence->is_instant ? take_signed(in) : 0;
    occurrence->instant_ns = occurrence->is_instant ? (uint32_t)take_number(in) : 0;
    occurrence->attempts = (uint32_t)take_number(in);
    occurrence->run_token = take_number(in);
    occurrence->order = take_number(in);
}

static struct packed packed_of(const struct schedule *schedule)
{
    struct packed in = {.at = schedule->bytes + schedule->id_len, .end = schedule->bytes + schedule->packed_len};
    return in;
}

/* Unpacks the head up to the grants' tokens, which the caller then reads with unpack_token. */
static inline struct schedule_head unpack_head(struct packed *in)
{
    uint64_t flags = take_number(in);
    CHECK(flags >> HEAD_GRANTS_SHIFT <= DRAFT_GRANTS);
    struct schedule_head head = {.n_grants = (size_t)(flags >> HEAD_GRANTS_SHIFT),
                                 .has_policy = (flags & HEAD_HAS_POLICY) != 0,
                                 .has_timetable = (flags & HEAD_HAS_TIMETABLE) != 0,
                                 .has_ledger = (flags & HEAD_HAS_LEDGER) != 0};
    if (head.has_timetable) {
        uint64_t due = take_number(in);
        head.due_s = (int64_t)(due >> 1);
        head.has_trigger = (due & 1) != 0;
    }
    head.policy_group = head.has_policy ? take_slice(in) : (struct slice){0};
    return head;
}

static inline uint64_t unpack_token(struct packed *in, struct slice *group)
{
    uint64_t token = take_number(in);
    *group = (token & 1) != 0 ? take_slice(in) : (struct slice){0};
    return token >> 1;
}

void schedule_glance(const struct schedule *schedule, struct schedule_glance *glance)
{
    struct packed in = packed_of(schedule);
    glance->head = unpack_head(&in);
    for (size_t i = 0; i < glance->head.n_grants; i++) {
        glance->tokens[i] = unpack_token(&in, &glance->groups[i]);
    }
}

uint64_t schedule_forget_ms(const struct schedule *schedule)
{
    struct packed in = packed_of(schedule);
    const struct schedule_head head = unpack_head(&in);
    return head.n_grants > 0 || head.has_policy || head.has_timetable ? 0 : take_number(&in);
}

static inline void unpack_policy(struct packed *in, struct policy_image *image)
{
    image->policy.estimate_ms = take_number(in);
    image->policy.margin_ms = take_number(in);
    image->policy.max_ttl_ms = take_number(in);
    image->policy.min_hold_ms = take_number(in);
    image->policy.slots = (uint32_t)take_number(in);
    image->policy.max_attempts = (uint32_t)take_number(in);
    image->policy.description = take_slice(in);
    image->policy.expected_every_ms = take_number(in);
    image->created_ms = take_number(in);
}

/* Unpacks the head and the policy, and skips the grants' tokens. Afterwards `in` is at the timetable, if there is
 * one. */
static struct schedule_head unpack_through_policy(struct packed *in, struct policy_image *policy)
{
    const struct schedule_head head = unpack_head(in);
    for (size_t i = 0; i < head.n_grants; i++) {
        struct slice group;
        (void)unpack_token(in, &group);
    }
    *policy = (struct policy_image){.policy.group = head.policy_group};
    if (head.has_policy) {
        unpack_policy(in, policy);
    }
    return head;
}

bool schedule_policy(const struct schedule *schedule, struct policy *policy)
{
    struct packed in = packed_of(schedule);
    struct policy_image image;
    bool has_policy = unpack_through_policy(&in, &image).has_policy;
    *policy = image.policy;
    return has_policy;
}

void schedule_plan(const struct schedule *schedule, struct timetable_plan *plan)
{
    struct packed in = packed_of(schedule);
    struct policy_image policy;
    const struct schedule_head head = unpack_through_policy(&in, &policy);
    CHECK(head.has_timetable);
    unpack_definition(&in, &plan->definition, &plan->next_s);
    plan->schedule_id = schedule_id(schedule);
    plan->hash = timetable_instants_hash(&plan->definition);
    plan->due_s = head.due_s;
}

/* Unpacks the fields between the timetable and the arrays of grants, runs and occurrences. */
static void unpack_image(struct packed *in, struct schedule_image *image)
{
    image->forget_ms = image->n_grants > 0 || image->has_policy || image->has_timetable ? 0 : take_number(in);
    uint64_t flags = take_number(in);
    image->n_runs = (size_t)(flags >> 4);
    image->is_notifier = (flags & 4) != 0;
    image->has_floor = (flags & 1) != 0;
    image->has_success = (flags & 2) != 0;
    if (image->is_notifier) {
        image->notifier_state = take_slice(in);
    }
    if ((flags & 8) != 0) {
        struct packed copy = *in;
        unpack_rolling(&copy, &image->rolling);
        *in = copy;
    }
    if (image->has_success) {
        image->last_success_ms = take_number(in);
        image->last_success_wall_ms = take_signed(in);
    }
    if (image->has_floor) {
        image->floor_s = take_signed(in);
        image->floor_ns = (uint32_t)take_number(in);
    }
    image->next_order = take_number(in);
    image->n_occurrences = (size_t)take_number(in);
}

/* If the run has a live grant, fills in the grant's fields that are not stored because they follow from the run: when
 * it was granted, and whether it is being revoked. This also makes its deadline absolute. */
static void complete_grant(struct schedule_draft *draft, const struct run_image *run)
{
    bool may_live = run->outcome == RUN_RUNNING || run->outcome == RUN_REVOKED;
    struct grant_image *grant = may_live ? draft_find_grant(draft, run->token) : nullptr;
    if (grant != nullptr) {
        grant->granted_ms = run->granted_ms;
        grant->deadline_ms += run->granted_ms;
        grant->is_revoking = run->outcome == RUN_REVOKED;
    }
}

void schedule_unpack(const struct schedule *schedule, struct schedule_draft *draft)
{
    struct packed in = packed_of(schedule);
    schedule_draft_init(draft, schedule_id(schedule));
    struct schedule_image *image = &draft->image;
    const struct schedule_head head = unpack_head(&in);
    image->n_grants = head.n_grants;
    image->has_policy = head.has_policy;
    image->has_timetable = head.has_timetable;
    image->policy.policy.group = head.policy_group;
    for (size_t i = 0; i < image->n_grants; i++) {
        draft->grants[i].token = unpack_token(&in, &draft->grants[i].group);
    }
    if (head.has_policy) {
        unpack_policy(&in, &image->policy);
    }
    if (head.has_timetable) {
        struct packed copy = in;
        unpack_timetable(&copy, draft);
        in = copy;
    }
    unpack_image(&in, image);
    CHECK(image->n_runs <= DRAFT_RUNS && image->n_occurrences <= DRAFT_OCCURRENCES);
    for (size_t i = 0; i < image->n_grants; i++) {
        unpack_grant(&in, &draft->grants[i]);
    }
    for (size_t i = 0; i < image->n_runs; i++) {
        unpack_run(&in, draft, i);
        complete_grant(draft, &draft->runs[i]);
    }
    for (size_t i = 0; i < image->n_occurrences; i++) {
        unpack_occurrence(&in, &draft->occurrences[i]);
    }
    if (head.has_ledger) {
        struct packed copy = in;
        unpack_ledger(&copy, draft);
        in = copy;
    }
    CHECK(in.at == in.end);
}
