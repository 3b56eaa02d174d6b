#include "agent/warnings/commands.h"

#include <stdio.h>

#include "agent/config/reboot.h"
#include "base/sandbox.h"
#include "run/spec/keys.h"

static void warn_of_sandbox(json_t *warnings, const char *key, const char *blocked_program)
{
    if (blocked_program != nullptr && sandbox_is_active()) {
        (void)json_array_append_new(
            warnings, json_sprintf("%s: %s is likely to fail, because the unit's sandbox blocks setuid programs: "
                                   "give the unit allow-setuid.conf from share/doc/baton/examples",
                                   key, blocked_program));
    }
}

static void warn_of_program(json_t *warnings, const char *key, const struct program *program, const struct user *user)
{
    char why[PROGRAM_WHY_BYTES];
    char text[2 * PROGRAM_WHY_BYTES];
    if (!program_check_for_service(program, user, why)) {
        (void)snprintf(text, sizeof text, "%s: %s", key, why);
        (void)json_array_append_new(warnings, json_string_nocheck(text));
    }
}

json_t *commands_find_warnings(const struct config *config, const struct config_job *job, const struct user *user)
{
    json_t *warnings = json_array();
    char why[PROGRAM_WHY_BYTES];
    if (!reboot_is_permitted(config, job, user, why)) {
        (void)json_array_append_new(warnings, json_string_nocheck(why));
    }
    warn_of_sandbox(warnings, "command", sandbox_blocked_program(job->spec.command));
    warn_of_sandbox(warnings, "MAILTO", job->mailer != nullptr ? "sendmail" : nullptr);
    struct program program = program_of(job);
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        char *const *words =
            key->type == KEY_COMMAND ? *(char **const *)((const char *)&job->spec + key->offset) : nullptr;
        bool is_unused = words == job->spec.reboot_command && job->spec.reboot_if == nullptr;
        if (words != nullptr && !is_unused) {
            program.name = words[0];
            warn_of_program(warnings, key->name, &program, user);
            warn_of_sandbox(warnings, key->name, sandbox_blocked_program(words));
        }
    }
    return warnings;
}
