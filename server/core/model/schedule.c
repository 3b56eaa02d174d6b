/* Operations on an unpacked schedule: finds and adds runs, grants and occurrences, drops old ones, and counts its
 * bytes. */
#include "core/model/schedule.h"

#include <string.h>

#include "core/model/feature_version.h"
#include "core/model/ledger.h"

void schedule_draft_init(struct schedule_draft *draft, struct slice id)
{
    draft->image = (struct schedule_image){.id = id,
                                           .grants = draft->grants,
                                           .runs = draft->runs,
                                           .occurrences = draft->occurrences,
                                           .next_order = 1,
                                           .firings = draft->firings,
                                           .timetable = {.declarers = draft->declarers, .sides = draft->sides}};
    draft->cold = (struct cold_firings){0};
    draft->ledger_before = (struct ledger_size){0};
}

static void draft_copy_array(void *to, const void *from, size_t bytes)
{
    if (bytes > 0) { /* an empty array may be NULL, which memcpy does not allow */
        memcpy(to, from, bytes);
    }
}

void schedule_draft_copy(struct schedule_draft *draft, const struct schedule_image *image)
{
    CHECK(image->n_grants <= DRAFT_GRANTS && image->n_runs <= DRAFT_RUNS && image->n_occurrences <= DRAFT_OCCURRENCES);
    draft_copy_array(draft->grants, image->grants, image->n_grants * sizeof draft->grants[0]);
    draft_copy_array(draft->runs, image->runs, image->n_runs * sizeof draft->runs[0]);
    draft_copy_array(draft->occurrences, image->occurrences, image->n_occurrences * sizeof draft->occurrences[0]);
    size_t n_declarers = image->has_timetable ? image->timetable.n_declarers : 0;
    size_t n_sides = image->has_timetable ? image->timetable.n_sides : 0;
    CHECK(n_declarers <= LIMIT_DECLARERS && n_sides <= LIMIT_SIDES && image->n_firings <= FIRINGS_MAX);
    draft_copy_array(draft->declarers, image->timetable.declarers, n_declarers * sizeof draft->declarers[0]);
    draft_copy_array(draft->sides, image->timetable.sides, n_sides * sizeof draft->sides[0]);
    draft_copy_array(draft->firings, image->firings, image->n_firings * sizeof draft->firings[0]);
    draft->cold = (struct cold_firings){0};
    draft->image = *image;
    draft->image.timetable.declarers = draft->declarers;
    draft->image.timetable.n_declarers = n_declarers;
    draft->image.timetable.sides = draft->sides;
    draft->image.timetable.n_sides = n_sides;
    draft->image.firings = draft->firings;
    draft->image.grants = draft->grants;
    draft->image.runs = draft->runs;
    draft->image.occurrences = draft->occurrences;
}

uint32_t occurrence_period_s(struct slice occurrence)
{
    static const struct {
        const char *name;
        uint32_t seconds;
    } periods[] = {{"@minute", 60}, {"@hour", 3600}, {"@day", 86400}};
    for (size_t i = 0; i < _Countof(periods); i++) {
        if (slice_equal(occurrence, slice_of(periods[i].name))) {
            return periods[i].seconds;
        }
    }
    return 0;
}

struct occurrence_key occurrence_key_of(struct slice name, uint32_t rules_version)
{
    struct occurrence_key key = {.name = name};
    key.is_instant = rules_version >= RULES_VERSION_ISO_8601 ? instant_parse(name, &key.instant)
                                                             : instant_parse_rfc3339(name, &key.instant);
    return key;
}

bool occurrence_is_same(struct slice a, struct slice b)
{
    if (slice_equal(a, b)) { /* spares the parsing */
        return true;
    }
    struct occurrence_key key_a = occurrence_key_of(a, RULES_VERSION_ISO_8601);
    struct occurrence_key key_b = occurrence_key_of(b, RULES_VERSION_ISO_8601);
    return occurrence_key_equal(&key_a, &key_b);
}

bool occurrence_key_equal(const struct occurrence_key *a, const struct occurrence_key *b)
{
    if (a->is_instant != b->is_instant) {
        return false;
    }
    return a->is_instant ? instant_compare(a->instant, b->instant) == 0 : slice_equal(a->name, b->name);
}

struct occurrence_key occurrence_key_of_image(const struct occurrence_image *occurrence, uint32_t rules_version)
{
    if (!occurrence->is_instant && rules_version >= RULES_VERSION_ISO_8601) {
        return occurrence_key_of(occurrence->name, rules_version);
    }
    struct occurrence_key key = {.name = occurrence->name,
                                 .is_instant = occurrence->is_instant,
                                 .instant = {occurrence->instant_s, occurrence->instant_ns}};
    return key;
}

/* Returns the position of the grant with `token`, or the position at which it would be inserted. */
static size_t grant_position(const struct schedule_image *image, uint64_t token)
{
    size_t first = 0;
    for (size_t len = image->n_grants; len > 0;) {
        size_t half = len / 2;
        if (image->grants[first + half].token < token) {
            first += half + 1;
            len -= half + 1;
        } else {
            len = half;
        }
    }
    return first;
}

bool schedule_image_has_grant(const struct schedule_image *image, uint64_t token)
{
    size_t position = grant_position(image, token);
    return position < image->n_grants && image->grants[position].token == token;
}

struct grant_image *draft_find_grant(struct schedule_draft *draft, uint64_t token)
{
    return schedule_image_has_grant(&draft->image, token) ? &draft->grants[grant_position(&draft->image, token)]
                                                          : nullptr;
}

struct grant_image *draft_find_endless(struct schedule_draft *draft, struct slice holder)
{
    for (size_t i = 0; i < draft->image.n_grants; i++) {
        struct grant_image *grant = &draft->grants[i];
        if (grant->deadline_ms == SCHEDULE_NEVER_MS &&
            slice_equal(draft_find_run(draft, grant->token)->holder, holder)) {
            return grant;
        }
    }
    return nullptr;
}

const struct run_image *schedule_image_find_run(const struct schedule_image *image, uint64_t token)
{
    size_t first = 0;
    for (size_t len = image->n_runs; len > 0;) {
        size_t half = len / 2;
        if (image->runs[first + half].token < token) {
            first += half + 1;
            len -= half + 1;
        } else {
            len = half;
        }
    }
    return first < image->n_runs && image->runs[first].token == token ? &image->runs[first] : nullptr;
}

struct run_image *draft_find_run(struct schedule_draft *draft, uint64_t token)
{
    const struct run_image *run = schedule_image_find_run(&draft->image, token);
    return run == nullptr ? nullptr : &draft->runs[run - draft->runs];
}

struct run_image *draft_find_run_by_key(struct schedule_draft *draft, struct slice idempotency_key)
{
    for (size_t i = draft->image.n_runs; i-- > 0;) {
        if (slice_equal(draft->runs[i].idempotency_key, idempotency_key)) {
            return &draft->runs[i];
        }
    }
    return nullptr;
}

struct run_image *draft_find_run_by_occurrence(struct schedule_draft *draft, const struct occurrence_key *key,
                                               uint32_t rules_version)
{
    for (size_t i = draft->image.n_runs; i-- > 0;) {
        struct occurrence_key of_run = occurrence_key_of(draft->runs[i].occurrence, rules_version);
        if (occurrence_key_equal(&of_run, key)) {
            return &draft->runs[i];
        }
    }
    return nullptr;
}

struct occurrence_image *draft_find_occurrence(struct schedule_draft *draft, uint64_t token)
{
    for (size_t i = 0; i < draft->image.n_occurrences; i++) {
        if (draft->occurrences[i].run_token == token) {
            return &draft->occurrences[i];
        }
    }
    return nullptr;
}

bool run_counts(const struct run_image *run)
{
    bool never_started = run->outcome == RUN_ABANDONED || run->late_outcome == RUN_ABANDONED ||
                         (run->is_unconfirmed && run->outcome != RUN_RUNNING);
    return !never_started || run_closes_occurrence(run);
}

struct occurrence_runs draft_find_runs(const struct schedule_draft *draft, const struct occurrence_key *key)
{
    struct occurrence_runs runs = {0};
    for (const struct run_image *run = draft->runs; run < draft->runs + draft->image.n_runs; run++) {
        if (!slice_is_present(run->occurrence)) {
            continue;
        }
        const struct occurrence_key of_run = occurrence_key_of(run->occurrence, RULES_VERSION_FIRINGS);
        if (occurrence_key_equal(&of_run, key)) {
            runs.closing = run_closes_occurrence(run) ? run : runs.closing;
            runs.running = run->outcome == RUN_RUNNING ? run : runs.running;
            runs.counted = run->outcome != RUN_RUNNING && run_counts(run) ? run : runs.counted;
        }
    }
    return runs;
}

struct occurrence_history draft_find_history(struct schedule_draft *draft, const struct occurrence_key *key,
                                             uint32_t rules_version)
{
    struct occurrence_history history = {0};
    for (size_t i = 0; i < draft->image.n_occurrences; i++) {
        struct occurrence_image *record = &draft->occurrences[i];
        struct occurrence_key remembered = occurrence_key_of_image(record, rules_version);
        if (!occurrence_key_equal(&remembered, key)) {
            continue;
        }
        if (history.newest == nullptr || record->run_token > history.newest->run_token) {
            history.newest = record;
        }
        history.success = record->succeeded ? record : history.success;
        history.attempts += record->attempts;
        history.is_running |= schedule_image_has_grant(&draft->image, record->run_token);
        history.is_stopped |= record->is_stopped;
        history.has_instant_record |= record->is_instant;
    }
    return history;
}

void draft_add_grant(struct schedule_draft *draft, const struct grant_image *grant)
{
    CHECK(draft->image.n_grants < DRAFT_GRANTS);
    draft->grants[draft->image.n_grants++] = *grant;
}

void draft_add_run(struct schedule_draft *draft, const struct run_image *run)
{
    CHECK(draft->image.n_runs < DRAFT_RUNS);
    draft->runs[draft->image.n_runs++] = *run;
}

struct occurrence_image *draft_add_occurrence(struct schedule_draft *draft, const struct occurrence_key *key)
{
    CHECK(draft->image.n_occurrences < DRAFT_OCCURRENCES);
    struct occurrence_image *occurrence = &draft->occurrences[draft->image.n_occurrences++];
    *occurrence = (struct occurrence_image){.name = key->name,
                                            .is_instant = key->is_instant,
                                            .instant_s = key->instant.seconds,
                                            .instant_ns = key->instant.nanoseconds,
                                            .order = draft->image.next_order++};
    return occurrence;
}

static void draft_trim_runs(struct schedule_draft *draft, uint64_t token)
{
    struct schedule_image *image = &draft->image;
    while (image->n_runs > LIMIT_RUNS_PER_SCHEDULE && image->n_runs - image->n_grants >= LIMIT_RUNS_PER_SCHEDULE) {
        struct run_image *first = nullptr;
        for (struct run_image *run = draft->runs; run < draft->runs + image->n_runs - 1; run++) {
            if ((first == nullptr || run->ended_ms < first->ended_ms) && run->token != token &&
                !schedule_image_has_grant(image, run->token)) {
                first = run;
            }
        }
        CHECK(first != nullptr);
        size_t after = image->n_runs - (size_t)(first - draft->runs) - 1;
        memmove(first, first + 1, after * sizeof *first);
        image->n_runs--;
    }
}

void draft_trim(struct schedule_draft *draft, uint64_t token, const struct table_image *numbers)
{
    draft_trim_runs(draft, token);
    draft_trim_occurrences(draft, numbers);
}

bool draft_is_empty(const struct schedule_draft *draft)
{
    return draft->image.n_runs == 0 && !draft->image.has_policy && !draft->image.has_timetable &&
           !ledger_exists(draft) && !draft->image.is_notifier && !rolling_is_used(&draft->image.rolling);
}

void draft_set_forgetting(struct schedule_draft *draft, uint64_t now_ms)
{
    bool stays = draft->image.n_grants > 0 || draft->image.has_policy || draft->image.has_timetable ||
                 draft->image.rolling.halt.token != 0;
    draft->image.forget_ms = stays ? 0 : now_ms + LIMIT_FORGET_MS;
}

struct schedule_due schedule_image_due(const struct schedule_image *image)
{
    struct schedule_due due = {.at_ms = SCHEDULE_NEVER_MS};
    for (size_t i = 0; i < image->n_grants; i++) {
        const struct grant_image *grant = &image->grants[i];
        if (grant->deadline_ms < due.at_ms) { /* on a tie the first wins, which has the lowest token */
            due = (struct schedule_due){.at_ms = grant->deadline_ms, .token = grant->token};
        }
    }
    return due;
}

const char *policy_field_out_of_range(const struct policy *policy)
{
    if (policy->max_ttl_ms < 1 || policy->max_ttl_ms > LIMIT_TTL_MS || policy->margin_ms > policy->max_ttl_ms ||
        policy->estimate_ms > policy->max_ttl_ms - policy->margin_ms) {
        return "max_ttl_ms"; /* also if `estimate_ms` + `margin_ms` exceeds it, so that no TTL is valid */
    }
    if (policy->min_hold_ms > LIMIT_NUMBER_MAX) {
        return "min_hold_ms";
    }
    if (policy->slots < 1 || policy->slots > LIMIT_SLOTS) {
        return "slots";
    }
    if (policy->max_attempts < 1 || policy->max_attempts > LIMIT_ATTEMPTS) {
        return "max_attempts";
    }
    if (slice_is_present(policy->group) && (policy->group.len < 1 || policy->group.len > LIMIT_NAME_BYTES)) {
        return "group";
    }
    if (policy->expected_every_ms > LIMIT_NUMBER_MAX) {
        return "expected_every_ms";
    }
    return policy->description.len > LIMIT_REASON_BYTES ? "description" : nullptr;
}

static uint64_t count_group_bytes(struct slice group)
{
    return slice_is_present(group) ? COUNTED_GROUP_GRANT_BYTES + group.len : 0;
}

static size_t count_timetable_bytes(const struct timetable_image *timetable)
{
    size_t bytes = COUNTED_TIMETABLE_BYTES + timetable->definition.cron.len + timetable->definition.timezone.len +
                   timetable->unlisted.len + timetable->info.description.len + timetable->info.source.len +
                   timetable->note.message.len + timetable->note.cause.halting_host.len +
                   timetable->ttl_refused_holder.len;
    for (size_t i = 0; i < timetable->n_declarers; i++) {
        bytes += COUNTED_DECLARER_BYTES + timetable->declarers[i].name.len;
    }
    for (size_t i = 0; i < timetable->n_sides; i++) {
        const struct side_image *side = &timetable->sides[i];
        bytes += COUNTED_SIDE_BYTES + side->definition.cron.len + side->definition.timezone.len + side->holder.len;
    }
    return bytes;
}

uint32_t schedule_image_count_bytes(const struct schedule_image *image)
{
    size_t bytes = COUNTED_SCHEDULE_BYTES + image->id.len + image->notifier_state.len;
    const struct constraints *constraints = &image->rolling.constraints;
    if (!constraints_are_empty(constraints)) {
        bytes += COUNTED_CONSTRAINTS_BYTES + constraints->job.len + constraints->group.len + constraints->after.len;
    }
    if (image->has_policy) {
        bytes += COUNTED_POLICY_BYTES + image->policy.policy.description.len + image->policy.policy.group.len;
    }
    for (size_t i = 0; i < image->n_grants; i++) {
        bytes += COUNTED_GRANT_BYTES + image->grants[i].metadata.len + count_group_bytes(image->grants[i].group);
    }
    for (size_t i = 0; i < image->n_runs; i++) {
        const struct run_image *run = &image->runs[i];
        bytes += COUNTED_RUN_BYTES + run->holder.len + run->occurrence.len + run->idempotency_key.len + run->actor.len +
                 run->reason.len + run->report.message.len;
    }
    for (size_t i = 0; i < image->n_occurrences; i++) {
        bytes += COUNTED_OCCURRENCE_BYTES + image->occurrences[i].name.len;
    }
    bytes += image->has_timetable ? count_timetable_bytes(&image->timetable) : 0;
    for (size_t i = 0; i < image->n_firings; i++) {
        bytes += firing_count_bytes(&image->firings[i]);
    }
    CHECK(bytes <= UINT32_MAX);
    return (uint32_t)bytes;
}

uint32_t draft_count_bytes(const struct schedule_draft *draft)
{
    return schedule_image_count_bytes(&draft->image) + draft->cold.counted_bytes;
}

uint64_t grant_growth_count_bytes(const struct grant_growth *growth)
{
    const struct acquire_command *command = growth->command;
    uint64_t bytes = COUNTED_GRANT_BYTES + command->metadata.len + count_group_bytes(growth->group);
    bytes += COUNTED_RUN_BYTES + command->holder.len + growth->occurrence.len + command->idempotency_key.len;
    if (growth->has_new_schedule) {
        bytes += COUNTED_SCHEDULE_BYTES + command->schedule_id.len;
    }
    if (growth->has_new_occurrence) {
        bytes += COUNTED_OCCURRENCE_BYTES + growth->occurrence.len;
    }
    return bytes;
}
