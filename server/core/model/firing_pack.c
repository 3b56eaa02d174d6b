/* Packs and unpacks a schedule's timetable, its `struct rolling_image` (its constraints, and the state that enforces
 * them) and its ledger. schedule_pack.c does the rest of the schedule.
 *
 * A ledger's *hot* records are the newest ones, up to the last that is open, running or claimed by an unconfirmed
 * grant. They are unpacked with the schedule. The older, *cold* records are unpacked only on demand.
 *
 * A packed ledger consists of the number of hot records, the totals of the cold ones (`struct cold_firings`), and then
 * all records, newest first. No record refers to another, so cold records are copied as bytes. Each record ends with
 * its length, so that the oldest can be found from the end. */
#include "core/model/ledger.h"
#include "core/model/packing.h"

/* ---- timetables ---- */

static void pack_definition(struct packing *out, struct timetable_definition *definition, int64_t next_s)
{
    put_slice(out, &definition->cron);
    put_number(out, definition->every_ms);
    put_slice(out, &definition->timezone);
    put_number(out, definition->window_ms);
    put_number(out, definition->retry_delay_ms);
    put_number(out, (uint64_t)definition->max_attempts << 1 | (definition->is_enforced ? 1u : 0u));
    put_signed(out, next_s);
}

static void pack_sides(struct packing *out, struct schedule_draft *draft)
{
    put_number(out, draft->image.timetable.n_sides);
    for (struct side_image *side = draft->sides; side < draft->sides + draft->image.timetable.n_sides; side++) {
        pack_definition(out, &side->definition, side->next_s);
        put_slice(out, &side->holder);
        put_signed(out, side->first_s);
        put_signed(out, side->asked_s);
        put_signed(out, side->asked_wall_ms);
        put_number(out, side->alternates_with);
        put_number(out, side->differs_from);
        put_number(out, side->presence);
    }
}

void pack_timetable(struct packing *out, struct schedule_draft *draft)
{
    struct timetable_image *timetable = &draft->image.timetable;
    pack_definition(out, &timetable->definition, timetable->next_s);
    put_number(out, (uint64_t)timetable->n_declarers << 1 | (timetable->has_changed ? 1u : 0u));
    put_number(out, timetable->changed_ms);
    put_signed(out, timetable->changed_wall_ms);
    put_signed(out, timetable->changed_firing_s);
    put_signed(out, timetable->last_closed_s);
    put_signed(out, timetable->idle_since_s);
    put_slice(out, &timetable->unplanned_occurrence);
    put_slice(out, &timetable->unplanned_holder);
    put_slice(out, &timetable->unlisted);
    put_signed(out, timetable->hostless_wall_ms);
    put_number(out, timetable->has_had_agent);
    put_number(out, timetable->info.estimate_ms);
    put_slice(out, &timetable->info.description);
    put_slice(out, &timetable->info.source);
    put_number(out, timetable->info.expected_every_ms);
    put_signed(out, timetable->expected_wall_ms);
    put_number(out, timetable->info.first_request_within_ms);
    put_number(out, timetable->info.last_request_within_ms);
    put_slice(out, &timetable->note.message);
    put_signed(out, timetable->note.planned_s);
    put_number(out, timetable->note.trigger);
    put_number(out, timetable->note.reason);
    put_slice(out, &timetable->note.cause.halting_host);
    put_number(out, timetable->note.cause.has_stage_failed);
    put_signed(out, timetable->note.wall_ms);
    put_slice(out, &timetable->ttl_refused_holder);
    for (struct declarer_image *declarer = draft->declarers; declarer < draft->declarers + timetable->n_declarers;
         declarer++) {
        declarer->name = slice_is_present(declarer->name) ? declarer->name : slice_of("");
        put_slice(out, &declarer->name);
        put_number(out, declarer->hash);
        put_signed(out, declarer->seen_wall_ms);
        put_number(out, (declarer->is_agent ? 1u : 0u) | (declarer->is_superseded ? 2u : 0u) |
                            (declarer->is_outdated ? 4u : 0u) | (declarer->has_deferred ? 8u : 0u) |
                            (declarer->is_former ? 16u : 0u) | (uint64_t)declarer->constraints_hash << 5);
    }
    pack_sides(out, draft);
}

void unpack_definition(struct packed *in, struct timetable_definition *definition, int64_t *next_s)
{
    definition->cron = take_slice(in);
    definition->every_ms = take_number(in);
    definition->timezone = take_slice(in);
    definition->window_ms = take_number(in);
    definition->retry_delay_ms = take_number(in);
    uint64_t attempts = take_number(in);
    definition->max_attempts = (uint32_t)(attempts >> 1);
    definition->is_enforced = (attempts & 1) != 0;
    *next_s = take_signed(in);
}

static void unpack_sides(struct packed *in, struct schedule_draft *draft)
{
    uint64_t n_sides = take_number(in);
    CHECK(n_sides <= LIMIT_SIDES);
    draft->image.timetable.n_sides = (size_t)n_sides;
    for (struct side_image *side = draft->sides; side < draft->sides + n_sides; side++) {
        unpack_definition(in, &side->definition, &side->next_s);
        side->holder = take_slice(in);
        side->first_s = take_signed(in);
        side->asked_s = take_signed(in);
        side->asked_wall_ms = take_signed(in);
        side->alternates_with = (uint32_t)take_number(in);
        side->differs_from = (uint32_t)take_number(in);
        side->presence = (enum side_presence)take_number(in);
    }
}

void unpack_timetable(struct packed *in, struct schedule_draft *draft)
{
    struct timetable_image *timetable = &draft->image.timetable;
    unpack_definition(in, &timetable->definition, &timetable->next_s);
    uint64_t declarers = take_number(in);
    CHECK(declarers >> 1 <= LIMIT_DECLARERS);
    timetable->n_declarers = (size_t)(declarers >> 1);
    timetable->has_changed = (declarers & 1) != 0;
    timetable->changed_ms = take_number(in);
    timetable->changed_wall_ms = take_signed(in);
    timetable->changed_firing_s = take_signed(in);
    timetable->last_closed_s = take_signed(in);
    timetable->idle_since_s = take_signed(in);
    timetable->unplanned_occurrence = take_slice(in);
    timetable->unplanned_holder = take_slice(in);
    timetable->unlisted = take_slice(in);
    timetable->hostless_wall_ms = take_signed(in);
    timetable->has_had_agent = take_number(in) != 0;
    timetable->info.estimate_ms = take_number(in);
    timetable->info.description = take_slice(in);
    timetable->info.source = take_slice(in);
    timetable->info.expected_every_ms = take_number(in);
    timetable->expected_wall_ms = take_signed(in);
    timetable->info.first_request_within_ms = take_number(in);
    timetable->info.last_request_within_ms = take_number(in);
    timetable->note.message = take_slice(in);
    timetable->note.planned_s = take_signed(in);
    timetable->note.trigger = take_number(in);
    timetable->note.reason = (enum firing_reason)take_number(in);
    timetable->note.cause.halting_host = take_slice(in);
    timetable->note.cause.has_stage_failed = take_number(in) != 0;
    timetable->note.wall_ms = take_signed(in);
    timetable->ttl_refused_holder = take_slice(in);
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        draft->declarers[i].name = take_slice(in);
        draft->declarers[i].hash = take_number(in);
        draft->declarers[i].seen_wall_ms = take_signed(in);
        uint64_t flags = take_number(in);
        draft->declarers[i].is_agent = (flags & 1) != 0;
        draft->declarers[i].is_superseded = (flags & 2) != 0;
        draft->declarers[i].is_outdated = (flags & 4) != 0;
        draft->declarers[i].has_deferred = (flags & 8) != 0;
        draft->declarers[i].is_former = (flags & 16) != 0;
        draft->declarers[i].constraints_hash = (uint32_t)(flags >> 5);
    }
    unpack_sides(in, draft);
}

/* ---- constraints, halt and turn pause ---- */

void pack_rolling(struct packing *out, struct rolling_image *rolling)
{
    struct slice *texts[] = ROLLING_TEXTS(rolling);
    for (size_t i = 0; i < _Countof(texts); i++) {
        put_slice(out, texts[i]);
    }
    put_number(out, rolling->constraints.pause_ms);
    put_number(out, rolling->constraints.parallel);
    put_number(out, rolling->constraints.halts);
    put_number(out, rolling->participation);
    put_number(out, rolling->halt.token);
    put_signed(out, rolling->halt.since_wall_ms);
    put_number(out, rolling->halt.reason);
    put_number(out, rolling->pause_end_ms);
    put_number(out, rolling->constraints.parallel_is_percent);
    put_number(out, rolling->constraints.max_failures);
    put_number(out, rolling->constraints.max_failures_is_percent);
    put_number(out, rolling->constraints.reboots);
    put_number(out, rolling->constraints.staging);
    put_number(out, rolling->constraints.stage);
    put_number(out, rolling->report.epoch);
    put_signed(out, rolling->report.until_s);
    put_number(out, rolling->report.stage);
    put_number(out, rolling->waived_token);
    put_signed(out, rolling->joined_wall_ms);
    put_signed(out, rolling->skipped_round_s);
    put_signed(out, rolling->last_reboot.from_ms);
    put_signed(out, rolling->last_reboot.to_ms);
    put_signed(out, rolling->rebooted_wall_ms);
    put_number(out, rolling->has_vanished);
}

void unpack_rolling(struct packed *in, struct rolling_image *rolling)
{
    struct slice *texts[] = ROLLING_TEXTS(rolling);
    for (size_t i = 0; i < _Countof(texts); i++) {
        *texts[i] = take_slice(in);
    }
    rolling->constraints.pause_ms = take_number(in);
    rolling->constraints.parallel = (uint32_t)take_number(in);
    rolling->constraints.halts = take_number(in) != 0;
    rolling->participation = (enum participation)take_number(in);
    rolling->halt.token = take_number(in);
    rolling->halt.since_wall_ms = take_signed(in);
    rolling->halt.reason = (enum firing_reason)take_number(in);
    rolling->pause_end_ms = take_number(in);
    rolling->constraints.parallel_is_percent = take_number(in) != 0;
    rolling->constraints.max_failures = (uint32_t)take_number(in);
    rolling->constraints.max_failures_is_percent = take_number(in) != 0;
    rolling->constraints.reboots = take_number(in) != 0;
    rolling->constraints.staging = (enum staging)take_number(in);
    rolling->constraints.stage = (uint32_t)take_number(in);
    rolling->report.epoch = take_number(in);
    rolling->report.until_s = take_signed(in);
    rolling->report.stage = (uint32_t)take_number(in);
    rolling->waived_token = take_number(in);
    rolling->joined_wall_ms = take_signed(in);
    rolling->skipped_round_s = take_signed(in);
    rolling->last_reboot.from_ms = take_signed(in);
    rolling->last_reboot.to_ms = take_signed(in);
    rolling->rebooted_wall_ms = take_signed(in);
    rolling->has_vanished = take_number(in) != 0;
}

/* ---- records ---- */

#define RECORD_HAS_RUN       1u
#define RECORD_HAS_EXIT_CODE 2u
#define RECORD_IS_RANGE      4u
#define RECORD_IS_TRIGGER    8u
#define RECORD_IS_AHEAD      16u
#define RECORD_IS_UNPLANNED  32u
#define RECORD_IS_CLAIMED    64u
#define RECORD_WAS_MISSED    128u
#define RECORD_HAS_LOCAL     256u
#define RECORD_IS_GIVEN_UP   512u
#define RECORD_HAS_SKIP      1024u
#define RECORD_IS_EXCUSED    2048u
#define RECORD_HAS_REBOOTED  4096u
#define RECORD_IS_UNREPORTED 8192u
#define RECORD_LACKS_RESULT  16384u
#define RECORD_HAS_OUTLIVED  32768u
#define RECORD_IS_IN_DOUBT   65536u
#define RECORD_PAUSED_LATER  131072u
#define RECORD_TTL_SHIFT     18u /* the two bits from here on hold `ttl_refusal` */
#define RECORD_HOST_PAUSE    1048576u
#define RECORD_STATE_BITS    3u
#define RECORD_LENGTH_BYTES  2u

static unsigned record_flags(const struct firing_image *record)
{
    return (record->token != 0 ? RECORD_HAS_RUN : 0) | (record->has_exit_code ? RECORD_HAS_EXIT_CODE : 0) |
           (firing_is_range(record) ? RECORD_IS_RANGE : 0) | (record->trigger != 0 ? RECORD_IS_TRIGGER : 0) |
           (record->is_ahead ? RECORD_IS_AHEAD : 0) | (record->is_unplanned ? RECORD_IS_UNPLANNED : 0) |
           (record->is_claimed ? RECORD_IS_CLAIMED : 0) | (record->was_missed ? RECORD_WAS_MISSED : 0) |
           (record->local_s != 0 ? RECORD_HAS_LOCAL : 0) | (record->is_given_up ? RECORD_IS_GIVEN_UP : 0) |
           (record->skip_s != 0 ? RECORD_HAS_SKIP : 0) | (record->is_excused ? RECORD_IS_EXCUSED : 0) |
           (record->has_rebooted ? RECORD_HAS_REBOOTED : 0) | (record->is_unreported ? RECORD_IS_UNREPORTED : 0) |
           (record->lacks_result ? RECORD_LACKS_RESULT : 0) | (record->outlived_ms != 0 ? RECORD_HAS_OUTLIVED : 0) |
           (record->is_in_doubt ? RECORD_IS_IN_DOUBT : 0) | (record->is_paused_later ? RECORD_PAUSED_LATER : 0) |
           (unsigned)record->ttl_refusal << RECORD_TTL_SHIFT | (record->has_host_pause ? RECORD_HOST_PAUSE : 0);
}

static void pack_record(struct packing *out, struct firing_image *record)
{
    const uint8_t *begin = out->at;
    unsigned flags = record_flags(record);
    put_number(out, flags);
    put_number(out, (uint64_t)record->reason << RECORD_STATE_BITS | record->state);
    put_signed(out, record->planned_s);
    put_signed(out, record->window_end_ms - record->planned_s * 1000);
    put_number(out, record->attempts);
    if ((flags & RECORD_HAS_LOCAL) != 0) {
        put_signed(out, record->local_s - record->planned_s);
    }
    if ((flags & RECORD_HAS_SKIP) != 0) {
        put_signed(out, record->skip_s);
    }
    if ((flags & RECORD_IS_RANGE) != 0) {
        put_signed(out, record->planned_s - record->first_s);
        put_number(out, record->count);
    }
    if ((flags & RECORD_IS_TRIGGER) != 0) {
        put_number(out, record->trigger);
        put_number(out, record->trigger_key);
        put_signed(out, record->rerun_of_s);
        put_number(out, record->is_forced);
        put_number(out, record->is_solo);
        put_signed(out, record->continues_s);
        put_number(out, record->joined_round);
    }
    if ((flags & RECORD_HAS_RUN) != 0) {
        put_number(out, record->token);
        put_slice(out, &record->holder);
        put_signed(out, record->started_wall_ms - record->planned_s * 1000);
        put_signed(out, record->ended_wall_ms - record->started_wall_ms);
        put_signed(out, record->exit_code);
    }
    if ((flags & RECORD_HAS_OUTLIVED) != 0) {
        put_number(out, record->outlived_ms);
    }
    size_t len = (size_t)(out->at - begin);
    *out->at++ = (uint8_t)len;
    *out->at++ = (uint8_t)(len >> 8);
}

static void unpack_record(struct packed *in, struct firing_image *record)
{
    uint64_t flags = take_number(in);
    uint64_t state = take_number(in);
    *record = (struct firing_image){.count = 1,
                                    .state = (enum firing_state)(state & ((1u << RECORD_STATE_BITS) - 1)),
                                    .reason = (enum firing_reason)(state >> RECORD_STATE_BITS),
                                    .is_ahead = (flags & RECORD_IS_AHEAD) != 0,
                                    .is_unplanned = (flags & RECORD_IS_UNPLANNED) != 0,
                                    .is_claimed = (flags & RECORD_IS_CLAIMED) != 0,
                                    .was_missed = (flags & RECORD_WAS_MISSED) != 0,
                                    .is_given_up = (flags & RECORD_IS_GIVEN_UP) != 0,
                                    .is_excused = (flags & RECORD_IS_EXCUSED) != 0,
                                    .has_rebooted = (flags & RECORD_HAS_REBOOTED) != 0,
                                    .is_unreported = (flags & RECORD_IS_UNREPORTED) != 0,
                                    .lacks_result = (flags & RECORD_LACKS_RESULT) != 0,
                                    .is_in_doubt = (flags & RECORD_IS_IN_DOUBT) != 0,
                                    .is_paused_later = (flags & RECORD_PAUSED_LATER) != 0,
                                    .has_host_pause = (flags & RECORD_HOST_PAUSE) != 0,
                                    .ttl_refusal = (enum ttl_refusal)(flags >> RECORD_TTL_SHIFT & 3u),
                                    .has_exit_code = (flags & RECORD_HAS_EXIT_CODE) != 0};
    record->planned_s = take_signed(in);
    record->first_s = record->planned_s;
    record->window_end_ms = record->planned_s * 1000 + take_signed(in);
    record->attempts = (uint32_t)take_number(in);
    if ((flags & RECORD_HAS_LOCAL) != 0) {
        record->local_s = record->planned_s + take_signed(in);
    }
    if ((flags & RECORD_HAS_SKIP) != 0) {
        record->skip_s = take_signed(in);
    }
    if ((flags & RECORD_IS_RANGE) != 0) {
        record->first_s -= take_signed(in);
        record->count = take_number(in);
    }
    if ((flags & RECORD_IS_TRIGGER) != 0) {
        record->trigger = take_number(in);
        record->trigger_key = take_number(in);
        record->rerun_of_s = take_signed(in);
        record->is_forced = take_number(in) != 0;
        record->is_solo = take_number(in) != 0;
        record->continues_s = take_signed(in);
        record->joined_round = take_number(in);
    }
    if ((flags & RECORD_HAS_RUN) != 0) {
        record->token = take_number(in);
        record->holder = take_slice(in);
        record->started_wall_ms = record->planned_s * 1000 + take_signed(in);
        record->ended_wall_ms = record->started_wall_ms + take_signed(in);
        record->exit_code = (int32_t)take_signed(in);
    }
    if ((flags & RECORD_HAS_OUTLIVED) != 0) {
        record->outlived_ms = take_number(in);
    }
    (void)take_bytes(in, RECORD_LENGTH_BYTES);
}

/* ---- ledgers ---- */

static void cold_add(struct cold_firings *cold, const struct firing_image *record)
{
    cold->n++;
    cold->n_ahead += record->is_ahead ? 1 : 0;
    cold->n_problems += firing_is_problem(record) ? 1 : 0;
    cold->counted_bytes += firing_count_bytes(record);
}

static void cold_subtract(struct cold_firings *cold, const struct firing_image *record)
{
    cold->n--;
    cold->n_ahead -= record->is_ahead ? 1 : 0;
    cold->n_problems -= firing_is_problem(record) ? 1 : 0;
    cold->counted_bytes -= firing_count_bytes(record);
}

void pack_ledger(struct packing *out, struct schedule_draft *draft)
{
    struct cold_firings cold = draft->cold;
    size_t n_hot = draft->image.n_firings;
    while (n_hot > 0 && firing_is_closed(&draft->firings[n_hot - 1]) && !draft->firings[n_hot - 1].is_claimed) {
        cold_add(&cold, &draft->firings[--n_hot]);
    }
    put_number(out, n_hot);
    put_number(out, cold.n);
    put_number(out, cold.n_ahead);
    put_number(out, cold.n_problems);
    put_number(out, cold.counted_bytes);
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        pack_record(out, &draft->firings[i]);
    }
    draft->cold.bytes.base = out->at;
    put_bytes(out, cold.bytes.base, cold.bytes.len);
}

void unpack_ledger(struct packed *in, struct schedule_draft *draft)
{
    struct cold_firings *cold = &draft->cold;
    draft->image.n_firings = (size_t)take_number(in);
    cold->n = (uint32_t)take_number(in);
    cold->n_ahead = (uint32_t)take_number(in);
    cold->n_problems = (uint32_t)take_number(in);
    cold->counted_bytes = (uint32_t)take_number(in);
    CHECK(draft->image.n_firings + cold->n <= FIRINGS_MAX);
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        unpack_record(in, &draft->firings[i]);
    }
    cold->bytes.len = (size_t)(in->end - in->at);
    cold->bytes.base = take_bytes(in, cold->bytes.len);
    draft->ledger_before = ledger_size_of(draft);
}

bool ledger_reach(struct schedule_draft *draft, size_t position)
{
    struct cold_firings *cold = &draft->cold;
    while (position >= draft->image.n_firings && cold->n > 0) {
        struct packed in = {.at = cold->bytes.base, .end = cold->bytes.base + cold->bytes.len};
        struct firing_image *record = &draft->firings[draft->image.n_firings++];
        unpack_record(&in, record);
        cold->bytes = (struct slice){.base = in.at, .len = (size_t)(in.end - in.at)};
        cold_subtract(cold, record);
    }
    return position < draft->image.n_firings;
}

void ledger_unpack_all(struct schedule_draft *draft)
{
    (void)ledger_reach(draft, SIZE_MAX);
}

void ledger_drop_coldest(struct schedule_draft *draft)
{
    struct cold_firings *cold = &draft->cold;
    CHECK(cold->n > 0 && cold->bytes.len > RECORD_LENGTH_BYTES);
    const uint8_t *end = cold->bytes.base + cold->bytes.len;
    size_t len = ((size_t)end[-1] << 8 | end[-2]) + RECORD_LENGTH_BYTES;
    CHECK(len <= cold->bytes.len);
    struct packed in = {.at = end - len, .end = end};
    struct firing_image record;
    unpack_record(&in, &record);
    cold->bytes.len -= len;
    cold_subtract(cold, &record);
}
