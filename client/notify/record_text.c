/* Encodes and decodes the record as the service stores it.
 *
 * The record (record.h) has episodes, and *watermarks*: the times up to which problems have been processed.
 *
 * The text is one line of words separated by blanks, with numbers in hexadecimal:
 *
 *     FORMAT
 *     (SHARED KEY PROBLEMS CLEAR [STUCK])…    for each episode
 *     .
 *     OMITTED JOBS HOSTS UNUSED               the number of omitted episodes, and three watermarks
 *     (SENT REMINDED UNNAMED)…                for each receiver
 *     [removed REMOVED]                       the fourth watermark
 *     (KEY CULPRIT)…                          for each episode that has a culprit
 *
 * Most words are named after fields of struct episode, struct record and struct audience: CLEAR is `clear_ms`.
 *
 * An episode's KEY leaves out the first SHARED bytes, which it has in common with the previous key. Culprits are
 * written only while there is room. REMOVED defaults to UNUSED. The report (report.h) follows on a line of its own. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "notify/record.h"

#define REMOVED_LABEL "removed "

enum { FORMAT = 1, KEY_BYTES = 600, RESERVE_BYTES = KEY_BYTES + 256 };

static void number_write(FILE *out, uint64_t number)
{
    (void)fprintf(out, "%" PRIx64 " ", number);
}

/* The word PROBLEMS packs five sets, each with one bit for each problem. From the lowest bits on, they hold: the latest
 * problem, the problems told to the webhook, those told to the command, those open for the command, and those open for
 * the webhook. See news_was_told and news_is_open. */
enum { SET_BITS = 5, LATEST_SET = 0 };
static_assert(PROBLEMS - 1 == SET_BITS, "a further problem needs a new format");
static const unsigned told_sets[RECEIVERS] = {[RECEIVER_WEBHOOK] = 1, [RECEIVER_COMMAND] = 2};
static const unsigned open_sets[RECEIVERS] = {[RECEIVER_COMMAND] = 3, [RECEIVER_WEBHOOK] = 4};

static uint64_t bit_of(unsigned set, enum problem problem)
{
    return UINT64_C(1) << (set * SET_BITS + problem - PROBLEM_FAILING);
}

static uint64_t problems_pack(const struct episode *episode)
{
    uint64_t sets = 0;
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        sets |= problem == episode->problem ? bit_of(LATEST_SET, problem) : 0;
        for (int r = 0; r < RECEIVERS; r++) {
            sets |= news_was_told(episode->news[r][problem]) ? bit_of(told_sets[r], problem) : 0;
            sets |= news_is_open(episode->news[r][problem]) ? bit_of(open_sets[r], problem) : 0;
        }
    }
    return sets;
}

static void problems_unpack(struct episode *episode, uint64_t sets)
{
    for (enum problem problem = PROBLEM_FAILING; problem < PROBLEMS; problem++) {
        if ((sets & bit_of(LATEST_SET, problem)) != 0) {
            episode->problem = problem;
        }
        for (int r = 0; r < RECEIVERS; r++) {
            bool is_open = (sets & bit_of(open_sets[r], problem)) != 0;
            if ((sets & bit_of(told_sets[r], problem)) != 0) {
                episode->news[r][problem] = is_open ? NEWS_OUTDATED : NEWS_TOLD;
            } else {
                episode->news[r][problem] = is_open ? NEWS_OWED : NEWS_NONE;
            }
        }
    }
}

char *record_encode(const struct record *record)
{
    char *text = nullptr;
    size_t len = 0;
    FILE *out = allocated(open_memstream(&text, &len));
    number_write(out, FORMAT);
    const char *previous = "";
    size_t omitted = record->omitted;
    /* If an omitted episode still has news for a receiver, the stored watermarks are set back to that receiver's last
     * message, so that the next active notifier finds the problem again. */
    int64_t rewind_ms = INT64_MAX;
    for (const struct episode *episode = record->episodes; episode < record->episodes + record->count; episode++) {
        if (ftell(out) > RECORD_BYTES_MAX - RESERVE_BYTES) {
            omitted +=
                episode_was_told(episode, RECEIVER_WEBHOOK) || episode_was_told(episode, RECEIVER_COMMAND) ? 1 : 0;
            for (int r = 0; r < RECEIVERS; r++) {
                int64_t known_ms = MAX(record->audiences[r].sent_ms, record->audiences[r].reminded_ms);
                bool is_open = episode_has(episode, r, NEWS_OWED) || episode_has(episode, r, NEWS_OUTDATED);
                rewind_ms = is_open && known_ms != 0 ? MIN(rewind_ms, known_ms) : rewind_ms;
            }
        } else if (episode_has_begun(episode)) {
            size_t shared = 0;
            while (previous[shared] == episode->key[shared]) {
                shared++;
            }
            (void)fprintf(out, "%zx %s ", shared, episode->key + shared);
            number_write(out, problems_pack(episode));
            number_write(out, (uint64_t)episode->clear_ms);
            if (episode->problem == PROBLEM_STUCK) {
                number_write(out, (uint64_t)episode->stuck_ms);
            }
            previous = episode->key;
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
    if (record->removed_ms != record->unused_ms) {
        (void)fputs(REMOVED_LABEL, out);
        number_write(out, (uint64_t)MIN(record->removed_ms, rewind_ms));
    }
    for (const struct episode *episode = record->episodes; episode < record->episodes + record->count; episode++) {
        if (episode->culprit != nullptr && ftell(out) < RECORD_BYTES_MAX - RESERVE_BYTES) {
            (void)fprintf(out, "%s %s ", episode->key, episode->culprit);
        }
    }
    return allocated(fclose(out) == 0 ? text : nullptr);
}

struct parser {
    const char *at;
    bool is_bad;
};

static int64_t number_read(struct parser *parser)
{
    size_t len = strspn(parser->at, "0123456789abcdef");
    if (len == 0 || len > 12 || parser->at[len] != ' ') {
        parser->is_bad = true;
        return 0;
    }
    int64_t number = strtoll(parser->at, nullptr, 16);
    parser->at += len + 1;
    return number;
}

static void episode_read(struct parser *parser, struct record *record)
{
    const char *previous = record->count > 0 ? record->episodes[record->count - 1].key : "";
    size_t shared = (size_t)number_read(parser);
    size_t len = strcspn(parser->at, " ");
    if (shared > strlen(previous) || shared + len >= KEY_BYTES || parser->at[len] != ' ') {
        parser->is_bad = true;
        return;
    }
    char key[KEY_BYTES];
    (void)snprintf(key, sizeof key, "%.*s%.*s", (int)shared, previous, (int)len, parser->at);
    parser->at += len + 1;
    parser->is_bad = parser->is_bad || strcmp(key, previous) <= 0 || strchr("cghij", key[0]) == nullptr;
    struct episode *episode = &record->episodes[record->count++];
    *episode = (struct episode){.key = allocated(strdup(key)), .state = STATE_SILENT};
    problems_unpack(episode, (uint64_t)number_read(parser));
    episode->clear_ms = number_read(parser);
    episode->stuck_ms = episode->problem == PROBLEM_STUCK ? number_read(parser) : 0;
}

static void culprits_read(struct record *record, const char *text)
{
    char *words = allocated(strndup(text, strcspn(text, "\n")));
    char *rest = nullptr;
    for (char *key = strtok_r(words, " ", &rest); key != nullptr; key = strtok_r(nullptr, " ", &rest)) {
        const char *culprit = strtok_r(nullptr, " ", &rest);
        struct episode *episode = record_find(record, key);
        if (culprit != nullptr && episode != nullptr && episode->culprit == nullptr) {
            episode->culprit = allocated(strdup(culprit));
        }
    }
    free(words);
}

bool record_decode(struct record *record, const char *text)
{
    enum { SHORTEST_EPISODE = 7 };
    struct parser parser = {.at = text};
    parser.is_bad = number_read(&parser) != FORMAT;
    record->episodes = allocated(calloc(strlen(text) / SHORTEST_EPISODE + 1, sizeof *record->episodes));
    while (!parser.is_bad && strncmp(parser.at, ". ", 2) != 0) {
        episode_read(&parser, record);
    }
    parser.at += parser.is_bad ? 0 : 2;
    record->omitted = (size_t)number_read(&parser);
    record->jobs_ms = number_read(&parser);
    record->hosts_ms = number_read(&parser);
    record->unused_ms = number_read(&parser);
    for (int r = 0; r < RECEIVERS; r++) {
        record->audiences[r].sent_ms = number_read(&parser);
        record->audiences[r].reminded_ms = number_read(&parser);
        record->audiences[r].unnamed = (size_t)number_read(&parser);
    }
    record->removed_ms = record->unused_ms;
    if (strncmp(parser.at, REMOVED_LABEL, strlen(REMOVED_LABEL)) == 0) {
        parser.at += strlen(REMOVED_LABEL);
        record->removed_ms = number_read(&parser);
    }
    if (parser.is_bad) {
        record_clear(record);
    } else {
        culprits_read(record, parser.at);
    }
    return !parser.is_bad;
}
