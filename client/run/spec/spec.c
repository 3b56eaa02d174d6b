#include "run/spec/spec.h"

#include <stdlib.h>
#include <string.h>

#include "run/job/job.h"
#include "shared/system/text.h"

bool spec_has_constraints(const struct spec *spec)
{
    return spec->is_rolling || spec->constraints.group != nullptr || spec->constraints.after != nullptr;
}

bool spec_has_stage(const struct spec *spec)
{
    return spec->stage != nullptr || (spec->constraints.flags & BATON_FIXED_STAGE) != 0;
}

/* A job with a stage ignores `overlap: skip`. A host that skips its run counts as finished, so hosts of later stages
 * would start while this host's earlier run is still in progress. */
bool spec_skips_overlap(const struct spec *spec)
{
    return spec->overlap == OVERLAP_SKIP && !spec_has_stage(spec);
}

bool spec_has_checks(const struct spec *spec)
{
    return spec->only_if != nullptr || spec->skip_if != nullptr || spec->stage != nullptr;
}

bool spec_has_default_reboot(const struct spec *spec)
{
    char *const *words = spec->reboot_command;
    return words != nullptr && text_is_same(words[0], "systemctl") && text_is_same(words[1], "reboot") &&
           words[2] == nullptr;
}

bool spec_is_success(const struct spec *spec, int exit_code)
{
    char *const *code = spec->success_codes;
    while (*code != nullptr && strtol(*code, nullptr, 10) != exit_code) {
        code++;
    }
    return *code != nullptr;
}

/* Renewal begins after a third of the TTL, and needs time to succeed before the stop signal is due. So stopping the
 * command may take at most half of the TTL. It takes JOB_REAP_MS plus `kill_after`, which by default is at most a
 * quarter of the TTL. */
uint64_t spec_least_ttl_ms(const struct spec *spec)
{
    return spec->has_kill_after ? 2 * (spec->kill_after_ms + JOB_REAP_MS) : 4 * JOB_REAP_MS;
}

static bool is_same_list(char *const *a, char *const *b)
{
    for (; a != nullptr && b != nullptr && text_is_same(*a, *b); a++, b++) {
        if (*a == nullptr) {
            return true;
        }
    }
    return a == b;
}

static bool is_same_field(enum key_type type, const void *a, const void *b)
{
    switch (type) {
    case KEY_TEXT:
    case KEY_ID:
    case KEY_CHOICE:
        return text_is_same(*(const char *const *)a, *(const char *const *)b);
    case KEY_SWITCH:
        return *(const bool *)a == *(const bool *)b;
    case KEY_MODE:
        return *(const unsigned *)a == *(const unsigned *)b;
    case KEY_DURATION:
    case KEY_NUMBER:
    case KEY_HOST_COUNT:
        return *(const uint64_t *)a == *(const uint64_t *)b;
    case KEY_WORDS:
    case KEY_COMMAND:
    case KEY_IDS:
    case KEY_EXIT_CODES:
        return is_same_list(*(char **const *)a, *(char **const *)b);
    case KEY_CUSTOM:
        break;
    }
    return true;
}

bool spec_is_same(const struct spec *a, const struct spec *b, unsigned flags)
{
    for (const struct key *key = spec_keys; key->name != nullptr; key++) {
        if ((key->flags & flags) != 0 &&
            !is_same_field(key->type, (const char *)a + key->offset, (const char *)b + key->offset)) {
            return false;
        }
    }
    return (flags & KEY_IN_REQUEST) == 0 ||
           (a->constraints.flags == b->constraints.flags && a->constraints.stage == b->constraints.stage);
}

/* Whether the word names the program ssh, and not just a file or directory such as /etc/ssh. */
static bool is_ssh(const char *word, bool is_first)
{
    return strcmp(basename(word), "ssh") == 0 &&
           (is_first || strchr(word, '/') == nullptr || strstr(word, "bin/ssh") != nullptr);
}

const char *spec_find_shell_operator(char *const *command)
{
    for (char *const *word = command; *word != nullptr && !is_ssh(*word, word == command); word++) {
        if (strcmp(*word, "&&") == 0 || strcmp(*word, "||") == 0) {
            return *word;
        }
    }
    return nullptr;
}
