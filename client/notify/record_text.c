/* The record as the service stores it: words separated by blanks, with numbers in hexadecimal.
 *
 *     FORMAT  (SHARED KEY PROBLEMS CLEAR [STUCK])…  .  OMITTED JOBS HOSTS UNUSED (SENT REMINDED UNNAMED)…  (KEY CULPRIT)…
 *
 * A key leaves out the SHARED bytes that it has in common with the previous one. PROBLEMS packs an entry's five sets. Culprits get
 * the room that is left, and 0.5.0 ignores them, like the report that follows on a line of its own. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "notify/record.h"

enum { FORMAT = 1, KEY_BYTES = 600, RESERVE_BYTES = KEY_BYTES + 256, SET_BITS = 5, SET_MASK = (1 << SET_BITS) - 1 };

static void number_write(FILE *out, uint64_t number)
{
    (void)fprintf(out, "%" PRIx64 " ", number);
}

static uint64_t problems_pack(const struct entry *entry)
{
    uint64_t sets = 0;
    for (int r = 0; r < RECEIVERS; r++) {
        sets = sets << SET_BITS | entry->untold[r];
    }
    for (int r = RECEIVERS - 1; r >= 0; r--) {
        sets = sets << SET_BITS | entry->told[r];
    }
    return sets == 0 ? 0 : sets << SET_BITS | entry->problem;
}

static void problems_unpack(struct entry *entry, uint64_t sets)
{
    entry->problem = sets & SET_MASK;
    for (int r = 0; r < RECEIVERS; r++) {
        entry->told[r] = (sets >>= SET_BITS) & SET_MASK;
    }
    for (int r = RECEIVERS - 1; r >= 0; r--) {
        entry->untold[r] = (sets >>= SET_BITS) & SET_MASK;
    }
}

char *record_encode(const struct record *record)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = allocated(open_memstream(&text, &len));
    number_write(out, FORMAT);
    const char *previous = "";
    size_t omitted = record->omitted;
    int64_t rewind_ms = INT64_MAX; /* a successor must find the omitted news again */
    for (const struct entry *entry = record->entries; entry < record->entries + record->count; entry++) {
        if (ftell(out) > RECORD_BYTES_MAX - RESERVE_BYTES) {
            omitted += (entry->told[RECEIVER_WEBHOOK] | entry->told[RECEIVER_COMMAND]) != 0 ? 1 : 0;
            for (int r = 0; r < RECEIVERS; r++) {
                int64_t known_ms = MAX(record->audiences[r].sent_ms, record->audiences[r].reminded_ms);
                rewind_ms = entry->untold[r] != 0 && known_ms != 0 ? MIN(rewind_ms, known_ms) : rewind_ms;
            }
        } else if (problems_pack(entry) != 0) {
            size_t shared = 0;
            while (previous[shared] == entry->key[shared]) {
                shared++;
            }
            (void)fprintf(out, "%zx %s ", shared, entry->key + shared);
            number_write(out, problems_pack(entry));
            number_write(out, (uint64_t)entry->clear_ms);
            if (entry->problem == PROBLEM_STUCK) {
                number_write(out, (uint64_t)entry->stuck_ms);
            }
            previous = entry->key;
        }
    }
    (void)fputs(". ", out);
    number_write(out, omitted);
    number_write(out, (uint64_t)MIN(record->jobs_ms, rewind_ms));
    number_write(out, (uint64_t)MIN(record->hosts_ms, rewind_ms));
    number_write(out, (uint64_t)MIN(record->unused_ms, rewind_ms));
    for (int r = 0; r < RECEIVERS; r++) {
        number_write(out, (uint64_t)record->audiences[r].sent_ms);
        number_write(out, (uint64_t)record->audiences[r].reminded_ms);
        number_write(out, record->audiences[r].unnamed);
    }
    for (const struct entry *entry = record->entries; entry < record->entries + record->count; entry++) {
        if (entry->culprit != NULL && ftell(out) < RECORD_BYTES_MAX - RESERVE_BYTES) {
            (void)fprintf(out, "%s %s ", entry->key, entry->culprit);
        }
    }
    return allocated(fclose(out) == 0 ? text : NULL);
}

struct reader {
    const char *at;
    bool is_bad;
};

static int64_t number_read(struct reader *reader)
{
    size_t len = strspn(reader->at, "0123456789abcdef");
    if (len == 0 || len > 12 || reader->at[len] != ' ') {
        reader->is_bad = true;
        return 0;
    }
    int64_t number = strtoll(reader->at, NULL, 16);
    reader->at += len + 1;
    return number;
}

static void entry_read(struct reader *reader, struct record *record)
{
    const char *previous = record->count > 0 ? record->entries[record->count - 1].key : "";
    size_t shared = (size_t)number_read(reader);
    size_t len = strcspn(reader->at, " ");
    if (shared > strlen(previous) || shared + len >= KEY_BYTES || reader->at[len] != ' ') {
        reader->is_bad = true;
        return;
    }
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, "%.*s%.*s", (int)shared, previous, (int)len, reader->at);
    reader->at += len + 1;
    reader->is_bad = reader->is_bad || strcmp(key, previous) <= 0 || strchr("cghij", key[0]) == NULL;
    struct entry *entry = &record->entries[record->count++];
    *entry = (struct entry){.key = allocated(strdup(key)), .phase = PHASE_SILENT};
    problems_unpack(entry, (uint64_t)number_read(reader));
    entry->clear_ms = number_read(reader);
    entry->stuck_ms = entry->problem == PROBLEM_STUCK ? number_read(reader) : 0;
}

static void culprits_read(struct record *record, const char *text)
{
    char *words = allocated(strndup(text, strcspn(text, "\n")));
    char *rest = NULL;
    for (char *key = strtok_r(words, " ", &rest); key != NULL; key = strtok_r(NULL, " ", &rest)) {
        const char *culprit = strtok_r(NULL, " ", &rest);
        struct entry *entry = record_find(record, key);
        if (culprit != NULL && entry != NULL && entry->culprit == NULL) {
            entry->culprit = allocated(strdup(culprit));
        }
    }
    free(words);
}

bool record_decode(struct record *record, const char *text)
{
    enum { SHORTEST_ENTRY = 7 };
    struct reader reader = {.at = text};
    reader.is_bad = number_read(&reader) != FORMAT;
    record->entries = allocated(calloc(strlen(text) / SHORTEST_ENTRY + 1, sizeof *record->entries));
    while (!reader.is_bad && strncmp(reader.at, ". ", 2) != 0) {
        entry_read(&reader, record);
    }
    reader.at += reader.is_bad ? 0 : 2;
    record->omitted = (size_t)number_read(&reader);
    record->jobs_ms = number_read(&reader);
    record->hosts_ms = number_read(&reader);
    record->unused_ms = number_read(&reader);
    for (int r = 0; r < RECEIVERS; r++) {
        record->audiences[r].sent_ms = number_read(&reader);
        record->audiences[r].reminded_ms = number_read(&reader);
        record->audiences[r].unnamed = (size_t)number_read(&reader);
    }
    if (reader.is_bad) {
        record_clear(record);
    } else {
        culprits_read(record, reader.at);
    }
    return !reader.is_bad;
}
