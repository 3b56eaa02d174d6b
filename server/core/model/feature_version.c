/* What depends on the build: its newest feature version, the commands that need it, and the default policy. */
#include "core/model/feature_version.h"

#include "base/limits.h"

static const struct policy default_policy = {
    .margin_ms = LIMIT_DEFAULT_MARGIN_MS,
    .max_ttl_ms = LIMIT_TTL_MS,
    .slots = 1,
    .max_attempts = 1,
};

uint32_t rules_version_newest(void)
{
    return RULES_VERSION_RELEASE_1_3;
}

static bool declares_list(const struct command *command)
{
    if (command->kind == COMMAND_PUT_TIMETABLE) {
        return timetable_has_list(&command->put_timetable.declaration.definition);
    }
    return command->kind == COMMAND_ACQUIRE && command->acquire.declaration != nullptr &&
           timetable_has_list(&command->acquire.declaration->definition);
}

uint32_t rules_version_needed(const struct command *command)
{
    if (command->kind == COMMAND_RULES) {
        return command->rules.version;
    }
    return declares_list(command) ? RULES_VERSION_CRON_LISTS : RULES_VERSION_FIRST;
}

const struct policy *rules_default_policy(uint32_t rules_version)
{
    CHECK(rules_version >= RULES_VERSION_FIRST && rules_version <= rules_version_newest());
    return &default_policy;
}
