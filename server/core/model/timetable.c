/* Validates, hashes and classifies timetable definitions. The *marker* is TIMETABLE_DST_MARKER, a prefix of a cron
 * expression that selects cron's handling of daylight saving time. */
#include "core/model/timetable.h"

#include <string.h>

#include "base/check.h"
#include "base/checksum.h"
#include "base/duration_text.h"
#include "core/model/feature_version.h"

#define MARKER_BYTES (sizeof TIMETABLE_DST_MARKER - 1)
#define MARKER_BIT   UINT64_C(1) /* the only bit of a definition's hash that the marker changes */

const char *timetable_field_out_of_range(const struct timetable_definition *definition)
{
    bool has_cron = slice_is_present(definition->cron);
    if (has_cron == (definition->every_ms != 0) || (has_cron && definition->cron.len == 0) ||
        definition->cron.len > LIMIT_CRON_BYTES) {
        return "cron";
    }
    if (definition->every_ms % 1000 != 0 || definition->every_ms > LIMIT_WINDOW_MS) {
        return "every_ms";
    }
    if (definition->timezone.len < 1 || definition->timezone.len > LIMIT_TIMEZONE_BYTES) {
        return "timezone";
    }
    if (definition->window_ms > LIMIT_WINDOW_MS) {
        return "window_ms";
    }
    if (definition->max_attempts < 1 || definition->max_attempts > LIMIT_ATTEMPTS) {
        return "max_attempts";
    }
    return definition->retry_delay_ms > LIMIT_WINDOW_MS ? "retry_delay_ms" : nullptr;
}

const char *job_info_field_out_of_range(const struct job_info *info)
{
    if (info->estimate_ms > LIMIT_TTL_MS) {
        return "estimated_duration_ms";
    }
    if (info->expected_every_ms > LIMIT_NUMBER_MAX) {
        return "expected_every_ms";
    }
    if (info->first_request_within_ms > LIMIT_NUMBER_MAX) {
        return "first_request_within_ms";
    }
    if (info->last_request_within_ms > LIMIT_NUMBER_MAX) {
        return "last_request_within_ms";
    }
    if (info->description.len > LIMIT_REASON_BYTES) {
        return "description";
    }
    return info->source.len > LIMIT_NAME_BYTES ? "source" : nullptr;
}

bool timetable_has_marker(const struct timetable_definition *definition)
{
    return slice_begins(definition->cron, slice_of(TIMETABLE_DST_MARKER));
}

bool timetable_has_list(const struct timetable_definition *definition)
{
    return definition->cron.len > 0 && memchr(definition->cron.base, ';', definition->cron.len) != nullptr;
}

struct timetable_definition timetable_without_marker(const struct timetable_definition *definition)
{
    struct timetable_definition plain = *definition;
    if (timetable_has_marker(definition)) {
        plain.cron.base += MARKER_BYTES;
        plain.cron.len -= MARKER_BYTES;
    }
    return plain;
}

/* Unlike tolower, this does not depend on the locale. */
static uint8_t lower_case(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : byte;
}

struct timetable_definition timetable_spelled_like(const struct timetable_definition *definition,
                                                   const struct timetable_definition *in_force, uint32_t rules_version)
{
    struct timetable_definition spelled = *definition;
    bool is_same = rules_version >= RULES_VERSION_LOCAL_TIMES && spelled.timezone.len == in_force->timezone.len;
    for (size_t i = 0; is_same && i < spelled.timezone.len; i++) {
        is_same = lower_case(spelled.timezone.base[i]) == lower_case(in_force->timezone.base[i]);
    }
    spelled.timezone = is_same ? in_force->timezone : spelled.timezone;
    return spelled;
}

/* The results of this function and of timetable_definition_hash are stored and replicated, so the way in which they are
 * computed must never change. */
uint64_t timetable_instants_hash(const struct timetable_definition *definition)
{
    uint8_t bytes[24];
    bytes_put_u64(bytes, definition->every_ms);
    bytes_put_u64(bytes + 8, definition->cron.len > 0 ? checksum_64(definition->cron.base, definition->cron.len) : 0);
    bytes_put_u64(bytes + 16, checksum_64(definition->timezone.base, definition->timezone.len));
    return checksum_64(bytes, sizeof bytes) | 1;
}

uint64_t timetable_definition_hash(const struct timetable_definition *definition)
{
    const struct timetable_definition plain = timetable_without_marker(definition);
    uint8_t bytes[32];
    bytes_put_u64(bytes, timetable_instants_hash(&plain));
    bytes_put_u64(bytes + 8, definition->window_ms);
    bytes_put_u64(bytes + 16, definition->retry_delay_ms);
    bytes_put_u64(bytes + 24, definition->max_attempts);
    return checksum_64(bytes, sizeof bytes) ^ (timetable_has_marker(definition) ? MARKER_BIT : 0);
}

bool timetable_hashes_agree(uint64_t a, uint64_t b)
{
    return (a | MARKER_BIT) == (b | MARKER_BIT);
}

bool timetable_has_other_times(const struct timetable_definition *a, const struct timetable_definition *b)
{
    const struct timetable_definition plain_a = timetable_without_marker(a);
    const struct timetable_definition plain_b = timetable_without_marker(b);
    return timetable_instants_hash(&plain_a) != timetable_instants_hash(&plain_b);
}

const char *declaration_status_name(enum declaration_status status)
{
    static const char *const names[] = {"", "unchanged", "declared", "differs", "enforced", "capacity", "invalid"};
    CHECK((size_t)status < _Countof(names));
    return names[status];
}

int64_t firing_window_end_ms(const struct timetable_definition *definition, int64_t planned_s, int64_t next_s)
{
    return definition->window_ms != 0 ? planned_s * 1000 + (int64_t)definition->window_ms : next_s * 1000;
}

bool timetable_fires_once(const struct timetable_definition *definition)
{
    return slice_begins(timetable_without_marker(definition).cron, slice_of("@at "));
}

bool timetable_repeats(const struct timetable_definition *definition)
{
    const struct slice cron = timetable_without_marker(definition).cron;
    return !slice_begins(cron, slice_of("@manual")) && !timetable_fires_once(definition);
}

void timetable_append_times(struct buffer *text, const struct timetable_definition *definition)
{
    if (definition->every_ms != 0) {
        buffer_printf(text, "a firing every ");
        append_duration(text, definition->every_ms);
    } else {
        buffer_printf(text, "'%.*s' in %.*s", SLICE_PRINT(definition->cron), SLICE_PRINT(definition->timezone));
    }
}
