/* What `baton status` showed, indexed by job and host. */
#include <ctype.h>
#include <string.h>

#include "history.h"

enum { EXIT_NO_SERVICE = 125 };

bool state_is_problem(const char *state)
{
    static const char *const harmless[] = {"ok", "new", "paused", "up", "stopped", "drained", "rebooting", "deleted"};
    for (size_t i = 0; i < _Countof(harmless); i++) {
        if (strcmp(state, harmless[i]) == 0) {
            return false;
        }
    }
    return true;
}

bool finding_is_problem(const struct finding *finding)
{
    return finding != nullptr && state_is_problem(finding->state);
}

static bool character_is_in_name(char character)
{
    return isalnum((unsigned char)character) || character == '-';
}

bool text_has_name(const char *text, const char *name)
{
    for (const char *at = strstr(text, name); at != nullptr; at = strstr(at + 1, name)) {
        if ((at == text || !character_is_in_name(at[-1])) && !character_is_in_name(at[strlen(name)])) {
            return true;
        }
    }
    return false;
}

bool finding_names_host(const struct finding *finding, const char *host)
{
    static const char *const appendices[] = {" Round:", " Defined in"};
    char cause[512];
    (void)snprintf(cause, sizeof cause, "%s", finding->cause);
    for (size_t i = 0; i < _Countof(appendices); i++) {
        char *appendix = strstr(cause, appendices[i]);
        if (appendix != nullptr) {
            *appendix = '\0';
        }
    }
    return text_has_name(cause, host);
}

size_t probes_search(const struct history *history, int64_t at_ms)
{
    size_t low = 0;
    size_t high = history->probe_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (history->probes[middle].at_ms >= at_ms) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static void probe_index_findings(const struct history *history, struct probe *probe)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        int job = strcmp(finding->kind, "job") == 0 ? history_find_job(history, finding->name) : NONE;
        int host = strcmp(finding->kind, "host") == 0 ? history_find_host(history, finding->name) : NONE;
        if (job != NONE) {
            probe->jobs[job] = finding;
        }
        if (host != NONE) {
            probe->hosts[host] = finding;
        }
    }
}

void probes_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    history->probes = arena_allocate(history->arena, journal->entry_count, sizeof *history->probes);
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if (entry->kind != ENTRY_STATUS || entry->status->exit_code == EXIT_NO_SERVICE) {
            continue;
        }
        struct probe *probe = &history->probes[history->probe_count++];
        if (history->probe_count > 1 && probe[-1].status == entry->status) {
            *probe = probe[-1];
        } else {
            probe->status = entry->status;
            probe_index_findings(history, probe);
        }
        probe->at_ms = entry->at_ms;
    }
}

const struct finding *probe_find_problem(const struct probe *probe, const char *name)
{
    for (size_t i = 0; i < probe->status->finding_count; i++) {
        const struct finding *finding = &probe->status->findings[i];
        if (strcmp(finding->name, name) == 0 && finding_is_problem(finding)) {
            return finding;
        }
    }
    return nullptr;
}
