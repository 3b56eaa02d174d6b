/* Parses, validates and hashes the reports that agents send with their heartbeats. */
#include "core/model/fleet.h"

#include "base/checksum.h"

const char *agent_state_name(enum agent_state state)
{
    static const char *const names[] = {"up", "stopped", "down"};
    CHECK((size_t)state < _Countof(names));
    return names[state];
}

static bool split_off(struct slice *rest, char end, struct slice *part)
{
    const uint8_t *at = rest->len == 0 ? nullptr : memchr(rest->base, end, rest->len);
    if (at == nullptr) {
        return false;
    }
    *part = (struct slice){.base = rest->base, .len = (size_t)(at - rest->base)};
    *rest = (struct slice){.base = at + 1, .len = rest->len - part->len - 1};
    return true;
}

bool lines_next(struct slice *lines, struct slice *line)
{
    return split_off(lines, '\n', line);
}

bool prefixes_next(struct slice *prefixes, struct slice *prefix)
{
    return split_off(prefixes, '*', prefix);
}

bool job_lines_are_sound(struct slice jobs, size_t *n_jobs)
{
    *n_jobs = 0;
    if (!slice_is_present(jobs) || jobs.len > LIMIT_AGENT_JOBS_BYTES) {
        return false;
    }
    for (struct slice id, before = {0}; lines_next(&jobs, &id); before = id) {
        if (id.len < 1 || id.len > LIMIT_NAME_BYTES || slice_compare(before, id) >= 0) {
            return false;
        }
        ++*n_jobs;
    }
    return jobs.len == 0 && *n_jobs <= LIMIT_AGENT_JOBS;
}

bool definitions_are_sound(struct slice definitions, size_t n_jobs)
{
    for (size_t i = 0; i < definitions.len; i++) {
        uint8_t digit = definitions.base[i];
        if ((digit < '0' || digit > '9') && (digit < 'a' || digit > 'f')) {
            return false;
        }
    }
    return !slice_is_present(definitions) || (n_jobs > 0 && definitions.len == n_jobs * DEFINITION_DIGITS);
}

bool job_messages_next(struct slice *lines, struct slice *id, struct slice *message)
{
    return lines_next(lines, message) && split_off(message, ' ', id);
}

static bool job_messages_are_sound(struct slice lines)
{
    size_t n = 0;
    for (struct slice line, id; lines_next(&lines, &line); n++) {
        if (!split_off(&line, ' ', &id) || id.len < 1 || id.len > LIMIT_NAME_BYTES || line.len > LIMIT_NAME_BYTES) {
            return false;
        }
    }
    return slice_is_present(lines) && lines.len == 0 && n <= LIMIT_CANNOT_START;
}

static bool prefixes_are_sound(struct slice prefixes)
{
    size_t n = 0;
    for (struct slice prefix; prefixes_next(&prefixes, &prefix); n++) {
        if (prefix.len < 1 || prefix.len > LIMIT_NAME_BYTES) {
            return false;
        }
    }
    return prefixes.len == 0 && n >= 1 && n <= LIMIT_TOKEN_PREFIXES;
}

const char *agent_report_field_out_of_range(const struct agent_report *report)
{
    size_t n_jobs;
    if (!slice_is_present(report->version) || report->version.len > LIMIT_AGENT_VERSION_BYTES) {
        return "version";
    }
    if (report->forget_after_ms < 1000 || report->forget_after_ms > LIMIT_AGENT_FORGET_MS) {
        return "forget_after_ms";
    }
    if (!job_lines_are_sound(report->jobs, &n_jobs)) {
        return "jobs";
    }
    if (!definitions_are_sound(report->definitions, n_jobs)) {
        return "definitions";
    }
    if (slice_is_present(report->rejection) &&
        (report->rejection.len < 1 || report->rejection.len > LIMIT_REASON_BYTES)) {
        return "rejected";
    }
    if ((unsigned)report->rejection_kind > REJECTION_CRON_CHANGED ||
        (report->rejection_kind != REJECTION_UNSTATED && !slice_is_present(report->rejection))) {
        return "rejected_kind";
    }
    if (slice_is_present(report->rejection_prefixes) &&
        (!slice_is_present(report->rejection) || !prefixes_are_sound(report->rejection_prefixes))) {
        return "rejected_prefix";
    }
    if (report->instance > LIMIT_NUMBER_MAX) {
        return "instance";
    }
    if (slice_is_present(report->boot_id) && (report->boot_id.len < 1 || report->boot_id.len > LIMIT_NAME_BYTES)) {
        return "boot_id";
    }
    if (slice_is_present(report->warnings) && !job_messages_are_sound(report->warnings)) {
        return "warnings";
    }
    return job_messages_are_sound(report->cannot_start) ? nullptr : "cannot_start";
}

uint64_t job_lines_hash(struct slice jobs, struct slice definitions)
{
    uint64_t of_definitions = slice_is_present(definitions) ? checksum_64(definitions.base, definitions.len) : 0;
    return (checksum_64(jobs.base, jobs.len) ^ of_definitions) | 1;
}

static uint64_t optional_text_hash(struct slice text)
{
    return text.len > 0 ? checksum_64(text.base, text.len) : 0;
}

uint64_t agent_revision(const struct agent_report *report, uint64_t jobs_hash)
{
    uint8_t bytes[88];
    bytes_put_u64(bytes, checksum_64(report->version.base, report->version.len));
    bytes_put_u64(bytes + 8, report->forget_after_ms);
    bytes_put_u64(bytes + 16, jobs_hash);
    bytes_put_u64(bytes + 24, checksum_64(report->cannot_start.base, report->cannot_start.len));
    bytes_put_u64(bytes + 32, report->instance);
    bytes_put_u64(bytes + 40, optional_text_hash(report->rejection));
    bytes_put_u64(bytes + 48, report->rejection_kind);
    bytes_put_u64(bytes + 56, report->clock_error_ms);
    bytes_put_u64(bytes + 64, optional_text_hash(report->boot_id));
    bytes_put_u64(bytes + 72, optional_text_hash(report->warnings));
    bytes_put_u64(bytes + 80, optional_text_hash(report->rejection_prefixes));
    /* Hash only the fields of the oldest feature version that can hold this report, so that an upgrade does not change
     * the report's revision. */
    size_t len = 80;
    if (slice_is_present(report->rejection_prefixes)) {
        len = sizeof bytes;
    } else if (report->rejection_kind == REJECTION_UNSTATED && report->clock_error_ms == 0 &&
               !agent_report_has_host_facts(report)) {
        bool fits_rules_5 = report->instance == 0 && report->rejection.len == 0;
        len = fits_rules_5 ? 32 : 48;
    }
    return checksum_64(bytes, len) | 1;
}
