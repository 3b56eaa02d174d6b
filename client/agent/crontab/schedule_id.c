/* Derives schedule ids (lock names of the form "cron.PROGRAM-HASH") from crontab lines. A change to the logic here can
 * change ids, which must stay the same across releases: see crontab_schedule_id in crontab.h. */
#include <inttypes.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "agent/crontab/crontab.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

enum { PROGRAM_BYTES = 32, HASH_DIGITS = 12, NESTING_MAX = 32 };

uint64_t crontab_hash(uint64_t hash, const char *text)
{
    do {
        hash = (hash ^ (unsigned char)*text) * UINT64_C(0x100000001b3);
    } while (*text++ != 0);
    return hash;
}

static uint64_t hash_job(const struct crontab_item *job)
{
    uint64_t hash = crontab_hash(CRONTAB_HASH_START, job->timetable);
    return crontab_hash(crontab_hash(hash, job->user != nullptr ? job->user : ""), job->command);
}

/* Whether the `len` bytes at `word` are one of `words`, a string with a space before and after each word. */
static bool is_among(const char *word, size_t len, const char *words)
{
    char needle[16];
    return len + 3 <= sizeof needle && snprintf(needle, sizeof needle, " %.*s ", (int)len, word) > 0 &&
           strstr(words, needle) != nullptr;
}

/* Finds the word that names the line's real program, such as run-parts in "cd / && run-parts /etc/cron.hourly". It
 * skips assignments, and preparatory commands such as `cd` and `test`. Sets *len to the word's length. */
static const char *find_program(const char *at, size_t *len)
{
    for (;;) {
        at += strspn(at, " \t;&|(){}!\"'");
        *len = strcspn(at, " \t;&|()<>\"'%");
        if (is_among(at, *len, " test [ [[ cd command sleep . source export umask set ")) {
            at += strcspn(at, ";&|");
        } else if (is_among(at, *len, " if then exec ") || memchr(at, '=', *len) != nullptr) {
            at += *len;
        } else {
            return at;
        }
    }
}

/* Makes the PROGRAM part of an id from `word`: its last path component, reduced to NAME_CHARACTERS and cut to fit. The
 * result may be empty. */
static void name_word(const char *word, size_t len, char name[PROGRAM_BYTES])
{
    size_t used = 0;
    for (size_t i = 0; i < len; i++) {
        if (word[i] == '/') {
            used = 0;
        } else if (used + 1 < PROGRAM_BYTES && strchr(NAME_CHARACTERS, word[i]) != nullptr) {
            name[used++] = word[i];
        }
    }
    name[used] = 0;
}

/* Steps to the next character as the shell will see it. Cron turns two backslashes into one, so they count as one,
 * unless the shell gets the command unchanged (`is_verbatim`). */
static const char *next_character(const struct crontab_item *job, const char *at)
{
    return at + (*at == 0 ? 0 : !job->is_verbatim && at[0] == '\\' && at[1] == '\\' ? 2 : 1);
}

/* If the character at `at` opens a quotation or substitution, returns the character that will close it, else 0.
 * `closer` is the closing character of the enclosing construct, or 0 if there is none. */
static char closer_of(const char *at, bool follows_dollar, char closer)
{
    if (closer == '\'' || closer == '$' || closer == '`') {
        return 0;
    }
    if (*at == '`' || *at == '"') {
        return *at;
    }
    if (*at == '{' && follows_dollar) {
        return '}';
    }
    if (*at == '(' && (follows_dollar || closer != '"')) {
        return ')';
    }
    if (*at == '\'' && closer != '"') {
        return follows_dollar ? '$' : '\''; /* '$' stands for $'…', which ends with ' too but allows escapes */
    }
    return 0;
}

/* Returns the end of the shell word that begins at `word`, taking quotes, escapes and substitutions into account. */
static const char *word_end(const struct crontab_item *job, const char *word)
{
    char closers[NESTING_MAX + 1] = "";
    size_t depth = 0;
    bool follows_dollar = false;
    const char *at = word;
    for (; *at != 0 && (depth > 0 || strchr(at == word ? " \t;&|<>()" : " \t;&|<>)", *at) == nullptr);
         at = next_character(job, at)) {
        bool is_dollar = *at == '$';
        char opened = closer_of(at, follows_dollar, closers[depth]);
        if (*at == '\\' && closers[depth] != '\'') {
            at = next_character(job, at);
        } else if (*at == (closers[depth] == '$' ? '\'' : closers[depth])) {
            depth--;
        } else if (opened != 0 && depth == NESTING_MAX) {
            return strchr(at, 0);
        } else if (opened != 0) {
            closers[++depth] = opened;
        }
        follows_dollar = is_dollar;
    }
    return at;
}

/* Whether the text after the first `len` bytes of a shell word is data rather than a program's name. It is data if
 * those bytes contain an =, as in PW='secret'. It is also data if they contain ; & or | but no command substitution,
 * because such a character inside a word is only quoted text, and starts no new command. */
static bool begins_value(const char *word, size_t len)
{
    bool has_operator = false;
    bool has_substitution = false;
    for (size_t i = 0; i < len; i++) {
        has_operator = has_operator || strchr(";&|", word[i]) != nullptr;
        has_substitution = has_substitution || word[i] == '`' || (word[i] == '$' && word[i + 1] == '(');
    }
    return memchr(word, '=', len) != nullptr || (has_operator && !has_substitution);
}

/* The PROGRAM part of a job's id: as this release derives it, and as releases up to 0.5.0 do. */
struct names {
    char current[PROGRAM_BYTES];
    char legacy[PROGRAM_BYTES];
};

/* Derives both names. find_program ignores quoting, so the word that it finds can be part of a value, such as `secret`
 * in PW='secret' dump. The legacy name is always that word. For the current name, the search continues after the shell
 * word that holds the value, and finds `dump`. */
static struct names names_of(const struct crontab_item *job)
{
    struct names names = {0};
    size_t len;
    const char *program = find_program(job->command, &len);
    name_word(program, len, names.legacy);
    for (const char *word = job->command, *end; names.legacy[0] != 0 && word < program; word = end + (end == word)) {
        end = word_end(job, word);
        if (program < end && begins_value(word, (size_t)(program - word))) {
            program = find_program(end, &len);
        }
    }
    name_word(program, len, names.current);
    if (names.current[0] == 0) {
        memcpy(names.current, "job", sizeof "job");
    }
    return names;
}

void crontab_schedule_id(const struct crontab_item *job, char id[CRONTAB_ID_BYTES])
{
    uint64_t hash = hash_job(job);
    const struct names names = names_of(job);
    int len = snprintf(id, CRONTAB_ID_BYTES, "cron.%s-%012" PRIx64, names.current,
                       (hash ^ hash >> 48) & UINT64_C(0xffffffffffff));
    if (job->repeats > 0) {
        (void)snprintf(id + len, CRONTAB_ID_BYTES - (size_t)len, "-%d", job->repeats + 1);
    }
}

/* If `id` begins with "cron.PROGRAM-" and a hash, returns a pointer to the hash within `id`. Otherwise returns NULL. */
static const char *find_hash(const char *id, const char *program)
{
    char head[CRONTAB_ID_BYTES];
    size_t len = (size_t)snprintf(head, sizeof head, "cron.%s-", program);
    return strncmp(id, head, len) == 0 && strspn(id + len, "0123456789abcdef") == HASH_DIGITS ? id + len : nullptr;
}

static bool names_differ(const struct names *names)
{
    return names->legacy[0] != 0 && strcmp(names->legacy, names->current) != 0;
}

bool crontab_legacy_id(const struct crontab_item *job, const char *id, char legacy[CRONTAB_ID_BYTES])
{
    const struct names names = names_of(job);
    const char *hash = names_differ(&names) ? find_hash(id, names.current) : nullptr;
    return hash != nullptr && snprintf(legacy, CRONTAB_ID_BYTES, "cron.%s-%s", names.legacy, hash) < CRONTAB_ID_BYTES;
}

bool crontab_id_is_legacy(const struct crontab_item *job, const char *id)
{
    const struct names names = names_of(job);
    return names_differ(&names) && find_hash(id, names.legacy) != nullptr;
}
