/* Limits the number of occurrences that a schedule remembers so that it does not grant them again. This file decides
 * which are forgotten first, and maintains the floor (floor_holds says when the floor applies). */
#include <string.h>

#include "core/model/feature_version.h"
#include "core/model/schedule.h"

/* Each kind of occurrence has its own limit. Before feature version 4, all occurrences count as KIND_PAST. */
enum kind { KIND_PAST, KIND_FUTURE, KIND_NAME, KINDS };

/* An instant up to this far in the future counts as past, so that forgetting it raises the floor. The instant is
 * probably an ordinary firing, requested by a host whose clock is a little fast. Once the instant is forgotten, only
 * the floor keeps hosts with slower clocks from running it again. */
#define CLOCK_TOLERANCE_MS 60000

static bool is_future(struct instant instant, const struct table_image *numbers)
{
    return instant.seconds * 1000 + instant.nanoseconds / 1000000 >
           table_estimated_wall_ms(numbers) + CLOCK_TOLERANCE_MS;
}

/* Whether the schedule has a floor that is in effect. A floor in the future is ignored, but only if the wall clock is
 * agreed. Without agreement, the floor may merely seem to be in the future because the leader's clock is behind, and
 * ignoring the floor would grant firings that have already run. */
static bool floor_holds(const struct schedule_image *image, const struct table_image *numbers)
{
    const struct instant floor = {image->floor_s, image->floor_ns};
    return image->has_floor && !(numbers->wall_is_agreed && is_future(floor, numbers));
}

bool schedule_is_below_floor(const struct schedule_image *image, struct instant instant,
                             const struct table_image *numbers)
{
    return floor_holds(image, numbers) &&
           instant_compare(instant, (struct instant){image->floor_s, image->floor_ns}) <= 0;
}

static enum kind kind_of(const struct occurrence_image *record, const struct table_image *numbers)
{
    if (numbers->rules_version < RULES_VERSION_FIRINGS) {
        return KIND_PAST;
    }
    const struct occurrence_key key = occurrence_key_of_image(record, numbers->rules_version);
    if (!key.is_instant) {
        return KIND_NAME;
    }
    return is_future(key.instant, numbers) ? KIND_FUTURE : KIND_PAST;
}

struct trimming {
    struct schedule_draft *draft;
    const struct table_image *numbers;
    uint8_t kinds[DRAFT_OCCURRENCES]; /* the `enum kind` of each occurrence in the draft */
    size_t counts[KINDS];
};

struct candidate {
    size_t position;
    const struct occurrence_image *record;
    struct occurrence_key key;
};

/* Whether `a` is to be forgotten before `b`. The same instant can have two records, if an older feature version could
 * not parse one spelling and stored it as a plain string. The record that is stored as an instant is then forgotten
 * first, since the resulting floor also blocks the string's instant. */
static bool forgotten_before(const struct candidate *a, const struct candidate *b, enum kind kind)
{
    if (a->key.is_instant != b->key.is_instant) {
        return a->key.is_instant;
    }
    if (!a->key.is_instant || kind == KIND_FUTURE) {
        return a->record->order < b->record->order;
    }
    int order = instant_compare(a->key.instant, b->key.instant);
    return order != 0 ? order < 0 : a->record->is_instant;
}

static struct candidate first_to_forget(const struct trimming *trimming, enum kind kind)
{
    const struct schedule_image *image = &trimming->draft->image;
    struct candidate first = {0};
    for (size_t i = 0; i < image->n_occurrences; i++) {
        if (trimming->kinds[i] != kind) {
            continue;
        }
        const struct occurrence_image *record = &image->occurrences[i];
        const struct candidate candidate = {i, record,
                                            occurrence_key_of_image(record, trimming->numbers->rules_version)};
        if ((first.record == nullptr || forgotten_before(&candidate, &first, kind)) &&
            !schedule_image_has_grant(image, record->run_token)) {
            first = candidate;
        }
    }
    CHECK(first.record != nullptr);
    return first;
}

/* Counts the running occurrences of this kind that are exempt from the limit: those that are not among the newest
 * LIMIT_OCCURRENCES_PER_SCHEDULE. Under feature version 1, all running occurrences but one are exempt. */
static size_t count_beyond(const struct trimming *trimming, enum kind kind)
{
    const struct schedule_image *image = &trimming->draft->image;
    bool is_first = trimming->numbers->rules_version == RULES_VERSION_FIRST;
    size_t left = trimming->counts[kind] - (is_first ? 0 : LIMIT_OCCURRENCES_PER_SCHEDULE);
    size_t n = 0;
    for (size_t i = 0; left > 0 && i < image->n_occurrences; i++) {
        if (trimming->kinds[i] == kind) {
            left--;
            n += schedule_image_has_grant(image, image->occurrences[i].run_token) ? 1 : 0;
        }
    }
    return is_first && n > 0 ? n - 1 : n;
}

static void forget_one(struct trimming *trimming, enum kind kind)
{
    struct schedule_draft *draft = trimming->draft;
    struct schedule_image *image = &draft->image;
    const struct candidate first = first_to_forget(trimming, kind);
    if (kind == KIND_PAST && first.key.is_instant &&
        !schedule_is_below_floor(image, first.key.instant, trimming->numbers)) {
        image->has_floor = true;
        image->floor_s = first.key.instant.seconds;
        image->floor_ns = first.key.instant.nanoseconds;
    }
    size_t after = --image->n_occurrences - first.position;
    memmove(&draft->occurrences[first.position], &draft->occurrences[first.position + 1], after * sizeof *first.record);
    memmove(&trimming->kinds[first.position], &trimming->kinds[first.position + 1], after);
    trimming->counts[kind]--;
}

void draft_trim_occurrences(struct schedule_draft *draft, const struct table_image *numbers)
{
    if (draft->image.n_occurrences <= LIMIT_OCCURRENCES_PER_SCHEDULE) {
        return;
    }
    struct trimming trimming = {.draft = draft, .numbers = numbers};
    for (size_t i = 0; i < draft->image.n_occurrences; i++) {
        trimming.kinds[i] = (uint8_t)kind_of(&draft->occurrences[i], numbers);
        trimming.counts[trimming.kinds[i]]++;
    }
    for (enum kind kind = KIND_PAST; kind < KINDS; kind++) {
        while (trimming.counts[kind] > LIMIT_OCCURRENCES_PER_SCHEDULE &&
               trimming.counts[kind] - count_beyond(&trimming, kind) > LIMIT_OCCURRENCES_PER_SCHEDULE) {
            forget_one(&trimming, kind);
        }
    }
}
