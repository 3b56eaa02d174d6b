#include "messages.h"

#include <string.h>

static bool change_is_about(const struct history *history, const struct change *change, struct subject subject)
{
    if (subject.job != NONE) {
        return strcmp(change->type, "job") == 0 && strcmp(change->name, history->journal->jobs[subject.job]) == 0;
    }
    return (strcmp(change->type, "host") == 0 || strcmp(change->type, "agent") == 0) &&
           text_has_name(change->name, history->journal->hosts[subject.host]);
}

struct words subject_find_words(const struct history *history, struct subject subject)
{
    struct words words = {0};
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        for (size_t k = 0; entry->kind == ENTRY_MESSAGE && k < entry->message->change_count; k++) {
            if (!change_is_about(history, &entry->message->changes[k], subject)) {
                continue;
            }
            /* A host's problems have separate names, such as HOST/cloned, so a change ends only the earlier one with
             * the same name. */
            for (size_t w = 0; w < words.count; w++) {
                struct word *word = &words.items[w];
                if (word->span.to_ms == NEVER && strcmp(word->change->name, entry->message->changes[k].name) == 0) {
                    word->span.to_ms = entry->at_ms;
                }
            }
            words.items = arena_grow(history->arena, words.items, words.count, sizeof *words.items);
            words.items[words.count++] = (struct word){&entry->message->changes[k], {entry->at_ms, NEVER}};
        }
    }
    return words;
}

bool change_is_problem(const struct change *change)
{
    return state_is_problem(change->state) && !change->is_meanwhile;
}

const struct finding *subject_find_finding(struct subject subject, const struct probe *probe)
{
    return subject.job != NONE ? probe->jobs[subject.job] : probe->hosts[subject.host];
}

/* Excuse: silent-job, host-acknowledged. */
struct spans subject_find_untold(const struct history *history, struct subject subject)
{
    struct arena *arena = history->arena;
    struct spans shown = {0};
    bool was_shown = false;
    for (size_t i = 0; i < history->probe_count; i++) {
        bool is_shown = finding_is_problem(subject_find_finding(subject, &history->probes[i]));
        if (was_shown && is_shown) {
            spans_add(arena, &shown, history->probes[i - 1].at_ms, history->probes[i].at_ms);
        }
        was_shown = is_shown;
    }
    struct spans told = {0};
    struct words words = subject_find_words(history, subject);
    for (size_t i = 0; i < words.count; i++) {
        if (change_is_problem(words.items[i].change)) {
            told = spans_unite(arena, told, spans_make(arena, words.items[i].span.from_ms, words.items[i].span.to_ms));
        }
    }
    /* A host's problem counts as acknowledged while any of its jobs is. */
    for (int i = 0; i < history->journal->job_count; i++) {
        const struct job *job = &history->jobs[i];
        if (i == subject.job || (subject.job == NONE && job->members[subject.host].listed.possibly.count > 0)) {
            shown = spans_subtract(arena, shown, job->acknowledged.possibly);
        }
    }
    return spans_subtract(arena, shown, told);
}
