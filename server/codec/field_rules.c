/* The validation rules (`struct rule`) for single values that appear in several messages. They follow the limits of the
 * HTTP API. */
#include "base/text.h"
#include "codec/layouts.h"

/* The bound for an instant, in seconds from the epoch. It covers every time that a client can name: the years 0000 to
 * 9999, with any UTC offset. Within it, a conversion to milliseconds cannot overflow. */
#define SECONDS_MAX (INT64_C(1) << 40)

/* Checks only the outer braces and the UTF-8 encoding, because server/api has already parsed the JSON. */
static bool is_json_object(struct slice text)
{
    return text.base[0] == '{' && text.base[text.len - 1] == '}' && text_is_utf8(text);
}

/* A freeze's scope is "*", a schedule id, or a prefix of a schedule id followed by '*'. */
static bool is_scope(struct slice scope)
{
    if (scope.base[scope.len - 1] == '*') {
        scope.len--;
    }
    return scope.len == 0 || name_is_valid(scope);
}

static bool is_job_list(struct slice jobs)
{
    bool valid = true;
    for (struct slice id; valid && lines_next(&jobs, &id);) {
        valid = name_is_valid(id);
    }
    return valid;
}

static bool is_hash_list(struct slice hashes)
{
    return hashes.len % ACK_CAUSE_BYTES == 0;
}

const struct rule name_rule = {1, LIMIT_NAME_BYTES, name_is_valid};
const struct rule holder_rule = {1, LIMIT_NAME_BYTES, text_is_printable};
const struct rule declarer_rule = {0, LIMIT_NAME_BYTES, text_is_printable};
const struct rule occurrence_rule = {1, LIMIT_OCCURRENCE_BYTES, text_is_printable};
const struct rule metadata_rule = {2, LIMIT_METADATA_BYTES, is_json_object};
const struct rule message_rule = {0, LIMIT_REASON_BYTES, text_is_utf8};
const struct rule reason_rule = {1, LIMIT_REASON_BYTES, text_is_utf8};
const struct rule scope_rule = {1, LIMIT_NAME_BYTES, is_scope};
const struct rule freeze_ttl_rule = {.least = 1, .most = LIMIT_FREEZE_MS};
const struct rule pause_start_rule = {.least = 1, .most = FIRING_NEVER_S - 1};
const struct rule drain_ttl_rule = {.most = LIMIT_FREEZE_MS};
const struct rule group_slots_rule = {.most = LIMIT_GROUP_SLOTS};
const struct rule seconds_rule = {.least = -SECONDS_MAX, .most = SECONDS_MAX};
const struct rule run_outcome_rule = {.least = RUN_RUNNING, .most = RUN_ENDED};
const struct rule firing_reason_rule = {.most = FIRING_REASONS - 1};
const struct rule phase_rule = {.most = PHASE_WAITING_TO_REBOOT};
const struct rule obstacle_name_rule = {1, LIMIT_NAME_BYTES, text_is_utf8};
const struct rule gap_count_rule = {.most = SECONDS_MAX};
/* The next two rules set no maximum length, because the lock table (server/core) limits these texts. */
const struct rule job_list_rule = {0, INT64_MAX, is_job_list};
const struct rule cannot_start_rule = {0, INT64_MAX, text_is_utf8};
const struct rule agent_version_rule = {0, LIMIT_AGENT_VERSION_BYTES, text_is_utf8};
const struct rule ack_causes_rule = {ACK_CAUSE_BYTES, (int64_t)LIMIT_ACK_CAUSES *ACK_CAUSE_BYTES, is_hash_list};
const struct rule notifier_state_rule = {0, LIMIT_NOTIFIER_BYTES, text_is_utf8};

bool quota_is_valid(struct slice prefixes, uint64_t most)
{
    if (!slice_is_present(prefixes)) {
        return most == 0;
    }
    return printable_is_valid(prefixes, (size_t)LIMIT_TOKEN_PREFIXES * (LIMIT_NAME_BYTES + 1)) &&
           prefixes.base[prefixes.len - 1] == '*';
}
