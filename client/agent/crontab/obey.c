/* Decides which settings count in a comment with a mistyped beginning, such as "# baton hosts=each".
 *
 * Such a comment never renames a job. If it did, agents of 1.2.0 and newer ones would each run the job, under two
 * names. That rules out `job`, and the agent's own keys, among which is `prefix`. */
#include <string.h>

#include "agent/crontab/crontab.h"
#include "base/arena.h"
#include "run/spec/reader.h"

bool crontab_may_obey(const char *name, const char *value)
{
    const struct key *key = key_find(spec_keys, name);
    if (key == nullptr || strcmp(key->name, "job") == 0) {
        return false;
    }
    struct client_arena *arena = nullptr;
    struct spec_reader reader = {.source = SPEC_CRONTAB, .arena = &arena, .label = name};
    struct spec spec = {0};
    bool is_valid = spec_read(&reader, key, value, nullptr, &spec);
    client_arena_close(arena);
    return is_valid;
}
