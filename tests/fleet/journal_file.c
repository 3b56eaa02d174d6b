/* The same traversal saves and loads the journal. Structs are stored as raw bytes, each followed by the data that it
 * points to. */
#include "journal_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

struct walk {
    FILE *file;
    bool loads;
    const struct status *last_status;
};

/* When saving, writes and returns `memory`. When loading, returns a new copy, followed by one zeroed item. */
static void *walk_memory(const struct walk *walk, const void *memory, size_t count, size_t size)
{
    void *result = walk->loads ? calloc(count + 1, size) : (void *)memory;
    CHECK(count == 0 ||
          (walk->loads ? fread(result, size, count, walk->file) : fwrite(result, size, count, walk->file)) == count);
    return result;
}

static size_t walk_number(const struct walk *walk, size_t number)
{
    CHECK((walk->loads ? fread(&number, sizeof number, 1, walk->file)
                       : fwrite(&number, sizeof number, 1, walk->file)) == 1);
    return number;
}

/* When loading, `text` is the stale pointer from the file. It only tells whether there was a string. */
static char *walk_text(const struct walk *walk, const char *text)
{
    return text != nullptr ? walk_memory(walk, text, walk_number(walk, walk->loads ? 0 : strlen(text)), 1) : nullptr;
}

static const struct action *walk_action(const struct walk *walk, const struct action *original)
{
    struct action *action = walk_memory(walk, original, 1, sizeof *action);
    action->advised_for = walk_text(walk, action->advised_for);
    action->line = walk_text(walk, action->line);
    action->output = walk_text(walk, action->output);
    return action;
}

static const struct status *walk_status(struct walk *walk, const struct status *original)
{
    if (walk_number(walk, original == walk->last_status) != 0) {
        return walk->last_status;
    }
    struct status *status = walk_memory(walk, original, 1, sizeof *status);
    status->findings = walk_memory(walk, status->findings, status->finding_count, sizeof *status->findings);
    for (struct finding *at = status->findings; at < status->findings + status->finding_count; at++) {
        char **texts[] = {&at->kind, &at->name, &at->state, &at->code, &at->cause, &at->next};
        for (size_t i = 0; i < _Countof(texts); i++) {
            *texts[i] = walk_text(walk, *texts[i]);
        }
    }
    walk->last_status = status;
    return status;
}

static const struct message *walk_message(const struct walk *walk, const struct message *original)
{
    struct message *message = walk_memory(walk, original, 1, sizeof *message);
    message->changes = walk_memory(walk, message->changes, message->change_count, sizeof *message->changes);
    for (struct change *at = message->changes; at < message->changes + message->change_count; at++) {
        char **texts[] = {&at->type, &at->name, &at->state, &at->reason, &at->host, &at->firing};
        for (size_t i = 0; i < _Countof(texts); i++) {
            *texts[i] = walk_text(walk, *texts[i]);
        }
    }
    return message;
}

static void walk_journal(struct walk *walk, struct journal *journal)
{
    journal->runs = walk_memory(walk, journal->runs, journal->run_count, sizeof *journal->runs);
    journal->entries = walk_memory(walk, journal->entries, journal->entry_count, sizeof *journal->entries);
    for (struct journal_entry *entry = journal->entries; entry < journal->entries + journal->entry_count; entry++) {
        if (entry->kind == ENTRY_AGENT_STARTED || entry->kind == ENTRY_AGENT_RELOADED) {
            entry->file = walk_memory(walk, entry->file, 1, sizeof *entry->file);
        } else if (entry->kind == ENTRY_ACTION) {
            entry->action = walk_action(walk, entry->action);
        } else if (entry->kind == ENTRY_STATUS) {
            entry->status = walk_status(walk, entry->status);
        } else if (entry->kind == ENTRY_MESSAGE) {
            entry->message = walk_message(walk, entry->message);
        } else if (entry->kind == ENTRY_NOTE) {
            entry->text = walk_text(walk, entry->text);
        }
    }
}

void journal_save(struct journal *journal, FILE *file)
{
    CHECK(fwrite(journal, sizeof *journal, 1, file) == 1);
    walk_journal(&(struct walk){.file = file}, journal);
}

void journal_load(struct journal *journal, FILE *file)
{
    CHECK(fread(journal, sizeof *journal, 1, file) == 1);
    walk_journal(&(struct walk){.file = file, .loads = true}, journal);
}
