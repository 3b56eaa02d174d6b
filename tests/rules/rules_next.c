/* Simulates a future feature version 14, for a second build of batond that differs in nothing else. Version 14 has a
 * longer default margin, and setting a policy or a timetable requires it; versions 1 to 13 are unchanged. tests/e2e/test_rules.py
 * runs both builds in one cluster. This file is linked before the core library, so it replaces that library's
 * feature_version.c. */
#include "core/model/feature_version.h"

#include "base/limits.h"

uint32_t rules_version_newest(void)
{
    return 14;
}

uint32_t rules_version_needed(const struct command *command)
{
    switch (command->kind) {
    case COMMAND_RULES:
        return command->rules.version;
    case COMMAND_PUT_SCHEDULE:
    case COMMAND_PUT_TIMETABLE:
        return 14;
    default:
        return RULES_VERSION_FIRST;
    }
}

const struct policy *rules_default_policy(uint32_t rules_version)
{
    static const struct policy first = {
        .margin_ms = LIMIT_DEFAULT_MARGIN_MS, .max_ttl_ms = LIMIT_TTL_MS, .slots = 1, .max_attempts = 1};
    static const struct policy next = {
        .margin_ms = LIMIT_DEFAULT_MARGIN_MS + 15000, .max_ttl_ms = LIMIT_TTL_MS, .slots = 1, .max_attempts = 1};
    return rules_version < 14 ? &first : &next;
}
