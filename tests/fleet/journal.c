#include "journal.h"

#include <stdlib.h>
#include <time.h>

/* The capacity is `count` rounded up to a power of two, so it need not be stored. */
static void *grow(void *items, size_t count, size_t size)
{
    if ((count & (count - 1)) != 0) {
        return items;
    }
    void *grown = realloc(items, (count == 0 ? 1 : 2 * count) * size);
    if (grown == nullptr) {
        abort();
    }
    return grown;
}

void journal_add(struct journal *journal, struct journal_entry entry)
{
    journal->entries = grow(journal->entries, journal->entry_count, sizeof entry);
    journal->entries[journal->entry_count++] = entry;
}

struct run *journal_add_run(struct journal *journal, uint64_t token, int64_t granted_ms)
{
    journal->runs = grow(journal->runs, journal->run_count, sizeof *journal->runs);
    struct run *run = &journal->runs[journal->run_count++];
    *run = (struct run){.job = NONE,
                        .machine = NONE,
                        .token = token,
                        .granted_ms = granted_ms,
                        .started_ms = NEVER,
                        .ended_ms = NEVER,
                        .reboot_asked_ms = NEVER,
                        .reboot_granted_ms = NEVER,
                        .rebooted_ms = NEVER,
                        .verified_ms = NEVER,
                        .revoked_ms = NEVER,
                        .unlocked_ms = NEVER,
                        .recorded_success_ms = NEVER};
    return run;
}

const char *journal_format_time(int64_t at_ms, char text[TIME_BYTES])
{
    struct tm parts;
    time_t seconds = (time_t)(at_ms / SECOND_MS);
    if (at_ms == NEVER || gmtime_r(&seconds, &parts) == nullptr) {
        return "never";
    }
    (void)strftime(text, TIME_BYTES, "%Y-%m-%d %H:%M:%S", &parts);
    return text;
}
