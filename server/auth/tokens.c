/* tokens: parses the tokens file line by line, and finds a client's API token by the SHA-256 hash of its secret.
 *
 * A token's permit has its role, its prefixes of schedule ids and, optionally, the only lock holder that may use it. */
#include "auth/tokens.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/limits.h"
#include "base/names.h"
#include "base/text.h"
#include "core/model/instant.h"

/* ---- parsing of one line ---- */

enum { FIELDS_MIN = 4, FIELDS_WITH_HOLDER = 5, FIELDS_MAX = 12 };

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

/* Splits `line` at blanks, and returns the number of fields. Fields beyond FIELDS_MAX are counted but not stored. */
static size_t split_fields(struct slice line, struct slice fields[FIELDS_MAX])
{
    size_t n = 0;
    for (size_t i = 0; i < line.len; i++) {
        size_t begin = i;
        while (i < line.len && !is_blank(line.base[i])) {
            i++;
        }
        if (i > begin) {
            if (n < FIELDS_MAX) {
                fields[n] = (struct slice){.base = line.base + begin, .len = i - begin};
            }
            n++;
        }
    }
    return n;
}

static int hex_value(uint8_t c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

static bool parse_digest(struct slice text, uint8_t digest[TOKEN_DIGEST_BYTES])
{
    if (text.len != 2 * (size_t)TOKEN_DIGEST_BYTES) {
        return false;
    }
    for (size_t i = 0; i < TOKEN_DIGEST_BYTES; i++) {
        int high = hex_value(text.base[2 * i]);
        int low = hex_value(text.base[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        digest[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

static bool holder_is_valid(struct slice holder)
{
    for (size_t i = 0; i < holder.len; i++) {
        if (holder.base[i] <= ' ' || holder.base[i] > '~') {
            return false;
        }
    }
    return holder.len <= LIMIT_NAME_BYTES;
}

static int compare_prefixes(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

/* Sorts the token's `n` prefixes, drops the redundant ones, and stores the result in its permit. A prefix is redundant
 * if it begins with another prefix, which sorts before it. */
static void prefixes_tidy(struct token *token, size_t n)
{
    size_t kept = 0;
    qsort(token->prefixes, n, sizeof token->prefixes[0], compare_prefixes);
    for (size_t i = 0; i < n; i++) {
        struct slice last = kept > 0 ? token->prefixes[kept - 1] : (struct slice){0};
        bool is_covered = kept > 0 && token->prefixes[i].len >= last.len &&
                          (last.len == 0 || memcmp(token->prefixes[i].base, last.base, last.len) == 0);
        if (!is_covered) {
            token->prefixes[kept++] = token->prefixes[i];
        }
    }
    token->permit.prefixes = token->prefixes;
    token->permit.n_prefixes = kept;
}

/* Parses the comma-separated PREFIXES field into `token`. Returns NULL, or an error message. */
static const char *parse_prefixes(struct token *token, struct slice text)
{
    size_t n = 0;
    for (bool more = true; more;) {
        const uint8_t *comma = memchr(text.base, ',', text.len);
        struct slice prefix = {.base = text.base, .len = comma == nullptr ? text.len : (size_t)(comma - text.base)};
        more = comma != nullptr;
        text.base += prefix.len + more;
        text.len -= prefix.len + more;
        if (prefix.len == 0 || prefix.base[prefix.len - 1] != '*') {
            return "each prefix ends with a *, and commas without blanks separate them, as in backup.*,db.*";
        }
        prefix.len--;
        if (prefix.len > 0 && !node_name_is_valid(prefix)) {
            return "a prefix is not a valid start of a job id";
        }
        if (n == LIMIT_TOKEN_PREFIXES) {
            return "there are more than 16 prefixes";
        }
        token->prefixes[n++] = prefix;
    }
    prefixes_tidy(token, n);
    return nullptr;
}
static_assert(LIMIT_TOKEN_PREFIXES == 16, "as it is said there");

static bool parse_count(struct slice text, uint64_t *count)
{
    enum { DIGITS_MAX = 9 };
    *count = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.base[i] < '0' || text.base[i] > '9' || i == DIGITS_MAX) {
            return false;
        }
        *count = *count * 10 + (uint64_t)(text.base[i] - '0');
    }
    return text.len > 0;
}

static bool parse_expiry(struct token *token, struct slice text)
{
    static const int64_t year_10000_s = 253402300800;
    struct instant instant;
    if (token->expires_ms != TOKEN_NO_EXPIRY || !instant_parse_rfc3339(text, &instant) || instant.seconds < 0 ||
        instant.seconds >= year_10000_s) {
        return false;
    }
    token->expires_ms = instant.seconds * 1000 + instant.nanoseconds / 1000000;
    return true;
}

/* Returns the field of `token` for the quota `name`, or NULL if there is no such quota. */
static uint64_t *quota_named(struct token *token, struct slice name)
{
    const struct {
        const char *name;
        uint64_t *quota;
    } rows[] = {{"max_schedules", &token->max_schedules},     {"max_agents", &token->max_agents},
                {"max_host_agents", &token->max_host_agents}, {"max_listed_jobs", &token->max_listed_jobs},
                {"max_waiters", &token->max_waiters},         {"max_streams", &token->max_streams}};
    for (size_t i = 0; i < _Countof(rows); i++) {
        if (slice_equal(name, slice_of(rows[i].name))) {
            return rows[i].quota;
        }
    }
    return nullptr;
}

/* Derives defaults for two quotas: `max_host_agents` if the token has `max_agents`, and `max_listed_jobs` if it has
 * `max_agents` or `max_schedules`. Without them, such a token could still use up all agent slots of a host, or the
 * cluster's room for job lists. `max_agents` times `max_schedules` is enough for every agent to list every schedule. */
static void imply_quotas(struct token *token)
{
    bool has_agents = token->max_agents != TOKEN_NO_QUOTA;
    bool has_schedules = token->max_schedules != TOKEN_NO_QUOTA;
    if (token->max_host_agents == TOKEN_NO_QUOTA && has_agents) {
        token->max_host_agents = LIMIT_HOST_AGENTS / 4;
    }
    if (token->max_listed_jobs == TOKEN_NO_QUOTA && (has_agents || has_schedules)) {
        uint64_t n = has_agents && has_schedules ? token->max_agents * token->max_schedules : UINT64_MAX;
        n = n < LIMIT_LISTED_JOBS / 2 ? n : LIMIT_LISTED_JOBS / 2;
        token->max_listed_jobs = n > LIMIT_AGENT_JOBS ? n : LIMIT_AGENT_JOBS;
    }
}

/* Parses the NAME=VALUE fields (quotas and expiry) backwards from the end of the line, and subtracts their number from
 * `*n`. Returns NULL, or an error message. A holder may also contain '=', but it isn't mistaken for such a field,
 * because the loop stops at the SHA-256, which follows the holder. */
static const char *parse_options(struct token *token, const struct slice fields[FIELDS_MAX], size_t *n)
{
    token->expires_ms = TOKEN_NO_EXPIRY;
    token->max_schedules = TOKEN_NO_QUOTA;
    token->max_agents = TOKEN_NO_QUOTA;
    token->max_host_agents = TOKEN_NO_QUOTA;
    token->max_listed_jobs = TOKEN_NO_QUOTA;
    token->max_waiters = TOKEN_NO_QUOTA;
    token->max_streams = TOKEN_NO_QUOTA;
    for (; *n > FIELDS_MIN && *n <= FIELDS_MAX; (*n)--) {
        struct slice field = fields[*n - 1];
        const uint8_t *equals = memchr(field.base, '=', field.len);
        if (equals == nullptr) {
            break;
        }
        struct slice name = {.base = field.base, .len = (size_t)(equals - field.base)};
        struct slice value = {.base = equals + 1, .len = field.len - name.len - 1};
        if (slice_equal(name, slice_of("expires"))) {
            if (!parse_expiry(token, value)) {
                return "expires= takes one RFC 3339 time with a zone, as in expires=2027-03-01T12:00:00Z";
            }
            continue;
        }
        uint64_t *quota = quota_named(token, name);
        if (quota == nullptr || *quota != TOKEN_NO_QUOTA || !parse_count(value, quota)) {
            return "a quota is max_schedules=N, max_agents=N, max_host_agents=N, max_listed_jobs=N, max_waiters=N or "
                   "max_streams=N, each at most once, with N from 0 to 999999999; an expiry is expires=TIME";
        }
    }
    imply_quotas(token);
    return token->max_host_agents == 0 || token->max_listed_jobs == 0
               ? "max_host_agents and max_listed_jobs are at least 1: to allow no agents, write max_agents=0"
               : nullptr;
}

static bool holder_is_quota(struct slice holder)
{
    const uint8_t *equals = memchr(holder.base, '=', holder.len);
    return equals != nullptr &&
           quota_named(&(struct token){0},
                       (struct slice){.base = holder.base, .len = (size_t)(equals - holder.base)}) != nullptr;
}

/* Returns an error message if a stray field follows the SHA-256, and otherwise NULL. Without this check, the stray
 * field would be taken for the SHA-256 and the SHA-256 for a holder, which would give a misleading error. */
static const char *check_after_digest(const struct slice fields[FIELDS_MAX], size_t n)
{
    uint8_t digest[TOKEN_DIGEST_BYTES];
    if (n <= FIELDS_MIN || n > FIELDS_MAX || !parse_digest(fields[n - 2], digest)) {
        return nullptr;
    }
    if (slice_equal(fields[n - 1], slice_of("-")) || slice_equal(fields[n - 1], slice_of("*-"))) {
        return "remove the \"-\" that sha256sum prints after the SHA-256";
    }
    return n == FIELDS_WITH_HOLDER && fields[n - 1].len != 2 * sizeof digest
               ? "only quotas may follow the SHA-256, and expires=TIME without spaces; a comment needs a line of its "
                 "own"
               : nullptr;
}

static const char *check_holder(const struct permit *permit)
{
    struct slice holder = permit->holder;
    if (!slice_is_present(holder)) {
        return nullptr;
    }
    if (holder.base[holder.len - 1] == '*') {
        return "the holder ends in *: separate prefixes by commas without blanks, as in web.*,cache.*; a holder is an "
               "exact name";
    }
    if (slice_begins(holder, slice_of("expires="))) {
        return "expires= goes at the end of the line, after the SHA-256";
    }
    if (permit->role != PERMIT_LOCK) {
        return "only a token with the role lock can be bound to a holder";
    }
    if (holder_is_quota(holder)) {
        return "quotas go at the end of the line, after the SHA-256";
    }
    return holder_is_valid(holder) ? nullptr : "the holder is 1 to 256 bytes of printable ASCII";
}

static const char *parse_token(struct token *token, struct slice line)
{
    struct slice fields[FIELDS_MAX];
    const size_t n_all = split_fields(line, fields);
    size_t n = n_all;
    struct permit *permit = &token->permit;
    const char *wrong = parse_options(token, fields, &n);
    CHECK(n <= n_all);
    wrong = wrong != nullptr ? wrong : check_after_digest(fields, n);
    if (wrong != nullptr) {
        return wrong;
    }
    if (n < FIELDS_MIN || n > FIELDS_WITH_HOLDER) {
        return "a line is NAME ROLE PREFIXES [HOLDER] SHA-256 [QUOTA=N ...] [expires=TIME], separated by spaces";
    }
    permit->name = fields[0];
    permit->holder = n == FIELDS_WITH_HOLDER ? fields[3] : (struct slice){0};
    if (!node_name_is_valid(permit->name)) {
        return "the name is 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and begins with a letter or digit";
    }
    if (!permit_role_parse(fields[1], &permit->role)) {
        return "the role is not one of read, lock, admin";
    }
    wrong = parse_prefixes(token, fields[2]);
    if (wrong != nullptr) {
        return wrong;
    }
    if (permit->role == PERMIT_ADMIN && !permit_covers_all(permit)) {
        return "an admin has full access: its prefixes must be *";
    }
    wrong = check_holder(permit);
    if (wrong != nullptr) {
        return wrong;
    }
    return parse_digest(fields[n - 1], token->digest)
               ? nullptr
               : "the last field is not a SHA-256 in hexadecimal; docs/operations/security.md shows how to create one";
}

/* ---- parsing of the file ---- */

static struct token *token_new(struct slice line)
{
    struct token *token = calloc(1, sizeof *token + line.len + 1);
    CHECK(token != nullptr);
    token->uses = 1;
    token->is_current = true;
    memcpy(token->text, line.base, line.len);
    return token;
}

/* Adds the token that `line` defines. Returns NULL, or why the line is invalid. */
static const char *tokens_add(struct tokens *tokens, struct slice line)
{
    if (tokens->n == LIMIT_TOKENS) {
        return "there are more than 1000 tokens";
    }
    struct token *token = token_new(line);
    const char *wrong = parse_token(token, (struct slice){.base = (const uint8_t *)token->text, .len = line.len});
    for (size_t i = 0; wrong == nullptr && i < tokens->n; i++) {
        if (slice_equal(tokens->list[i]->permit.name, token->permit.name)) {
            wrong = "the name duplicates an earlier line";
        } else if (memcmp(tokens->list[i]->digest, token->digest, sizeof token->digest) == 0) {
            wrong = "the secret duplicates an earlier line";
        }
    }
    if (wrong != nullptr) {
        free(token);
        return memchr(line.base, 0, line.len) != nullptr ? "it contains a NUL byte: save the file as UTF-8, not UTF-16"
                                                         : wrong;
    }
    tokens->list[tokens->n++] = token;
    return nullptr;
}
static_assert(LIMIT_TOKENS == 1000, "as it is said there");

static struct slice take_line(struct slice *text)
{
    const uint8_t *end = memchr(text->base, '\n', text->len);
    struct slice line = {.base = text->base, .len = end == nullptr ? text->len : (size_t)(end - text->base)};
    size_t taken = line.len + (end != nullptr);
    text->base += taken;
    text->len -= taken;
    return text_trim(text_skip_bom(line)); /* any line may have a BOM, if several files were concatenated */
}

/* What is wrong with a file. */
struct faults {
    struct error_text first; /* "": nothing */
    struct buffer lines;     /* the invalid lines, in lower case and without comments */
    unsigned n_lines;        /* the number of lines in the file */
};

/* Cuts an invalid line at its comment. A '#' within a word before the hash, as in the holder host#1, begins none. */
static struct slice without_comment(struct slice line)
{
    size_t n_digits = 0;
    bool is_after_hash = false;
    for (size_t i = 0; i < line.len; i++) {
        bool is_within_word = i > 0 && i + 1 < line.len && isalnum(line.base[i - 1]) && isalnum(line.base[i + 1]);
        if (line.base[i] == '#' && (is_after_hash || !is_within_word)) {
            return (struct slice){.base = line.base, .len = i};
        }
        n_digits = isxdigit(line.base[i]) ? n_digits + 1 : 0;
        is_after_hash = is_after_hash || n_digits / 2 == TOKEN_DIGEST_BYTES;
    }
    return line;
}

static void faults_add(struct faults *faults, struct slice line, const char *wrong)
{
    if (faults->first.text[0] == 0) {
        (void)error_set(&faults->first, ERROR_INVALID, "line %u: %s", faults->n_lines, wrong);
    }
    line = without_comment(line);
    for (size_t i = 0; i < line.len; i++) {
        const uint8_t lower = (uint8_t)tolower(line.base[i]);
        buffer_append(&faults->lines, &lower, 1);
    }
    buffer_append(&faults->lines, "\n", 1);
}

/* Returns the tokens of the valid lines, which may be none. The caller closes `faults->lines`. */
static struct tokens *parse_lines(struct slice text, struct faults *faults)
{
    bool has_cr_line_endings = text.len > 0 && memchr(text.base, '\n', text.len) == nullptr &&
                               memchr(text.base, '\r', text.len - 1) != nullptr;
    struct tokens *tokens = calloc(1, sizeof *tokens);
    CHECK(tokens != nullptr);
    buffer_init(&tokens->file);
    buffer_append_slice(&tokens->file, text);
    *faults = (struct faults){0};
    buffer_init(&faults->lines);
    while (text.len > 0) {
        struct slice line = take_line(&text);
        faults->n_lines++;
        const char *wrong = line.len == 0 || line.base[0] == '#' ? nullptr : tokens_add(tokens, line);
        if (wrong != nullptr) {
            faults_add(faults, line, wrong);
        }
    }
    if (tokens->n == 0 && has_cr_line_endings) {
        (void)error_set(&faults->first, ERROR_INVALID,
                        "its lines end in CR alone: save it with LF or CRLF line endings");
    } else if (tokens->n == 0 && faults->first.text[0] == 0) {
        (void)error_set(&faults->first, ERROR_INVALID, "it contains no token, so every request would be rejected");
    }
    return tokens;
}

enum error tokens_parse(struct slice text, struct tokens **tokens, struct error_text *error)
{
    struct faults faults;
    *tokens = parse_lines(text, &faults);
    buffer_close(&faults.lines);
    if (faults.first.text[0] == 0) {
        return ERROR_NONE;
    }
    tokens_close(*tokens);
    *tokens = nullptr;
    return error_set(error, ERROR_INVALID, "%s", faults.first.text);
}

/* A world-writable file is rejected, because anyone who can write it can give themselves full access. A world-readable
 * file is accepted, because it contains only hashes of the secrets. */
enum error tokens_load(const char *path, struct buffer *text, struct error_text *error)
{
    unsigned mode = 0;
    enum error failed = file_read(path, LIMIT_TOKENS_FILE_BYTES, text, &mode, error);
    if (failed == ERROR_NONE && (mode & S_IWOTH) != 0) {
        return error_set(error, ERROR_INVALID, "%.200s: it is world-writable: chmod o-w it first", path);
    }
    return failed;
}

enum error tokens_read(const char *path, struct tokens **tokens, struct error_text *error)
{
    struct buffer text;
    buffer_init(&text);
    *tokens = nullptr;
    enum error failed = tokens_load(path, &text, error);
    struct error_text why;
    if (failed == ERROR_NONE && tokens_parse(buffer_slice(&text), tokens, &why) != ERROR_NONE) {
        failed = error_set(error, ERROR_INVALID, "%.200s: %.250s", path, why.text);
    }
    buffer_close(&text);
    return failed;
}

/* ---- references, reloading and lookup ---- */

struct token *token_use(struct token *token)
{
    if (token != nullptr) {
        token->uses++;
    }
    return token;
}

void token_let_go(struct token *token)
{
    if (token != nullptr && --token->uses == 0) {
        free(token);
    }
}

void tokens_close(struct tokens *tokens)
{
    if (tokens == nullptr) {
        return;
    }
    for (size_t i = 0; i < tokens->n; i++) {
        tokens->list[i]->is_current = false;
        token_let_go(tokens->list[i]);
    }
    buffer_close(&tokens->file);
    free(tokens);
}

void tokens_replace(struct tokens **tokens, struct tokens *newer)
{
    struct tokens *older = *tokens;
    for (size_t i = 0; i < newer->n; i++) {
        for (size_t j = 0; j < older->n; j++) {
            if (strcmp(newer->list[i]->text, older->list[j]->text) == 0) {
                struct token *same = older->list[j];
                older->list[j] = newer->list[i];
                newer->list[i] = same;
                break;
            }
        }
    }
    tokens_close(older);
    *tokens = newer;
}

static bool is_valid_with(struct slice line, const char *ending)
{
    struct buffer whole;
    buffer_init(&whole);
    buffer_append_slice(&whole, line);
    buffer_append_slice(&whole, slice_of(ending));
    bool is_valid = parse_token(&(struct token){0}, buffer_slice(&whole)) == nullptr;
    buffer_close(&whole);
    return is_valid;
}

/* Whether `line` is only the beginning of a valid line, which the end of one of the samples would complete. A line that
 * ends in a whole hash is complete, although a name or a holder could begin like that. */
static bool is_unfinished(struct slice line)
{
#define HASH "0000000000000000000000000000000000000000000000000000000000000000"
    static const char *const samples[] = {" read * " HASH,
                                          " lock * " HASH,
                                          " admin * " HASH,
                                          "max_schedules=1",
                                          "max_agents=1",
                                          "max_host_agents=1",
                                          "max_listed_jobs=1",
                                          "max_waiters=1",
                                          "max_streams=1",
                                          "0T00:00:00Z",
                                          "expires=2000-01-01T00:00:00.0+00:00"};
#undef HASH
    uint8_t digest[TOKEN_DIGEST_BYTES];
    struct slice end = {.len = line.len < 2 * sizeof digest ? line.len : 2 * sizeof digest};
    end.base = line.base + line.len - end.len;
    if (line.len == 0 || parse_digest(end, digest) || is_valid_with(line, "")) {
        return false;
    }
    for (size_t i = 0; i < _Countof(samples); i++) {
        for (const char *ending = samples[i]; *ending != 0; ending++) {
            if (is_valid_with(line, ending)) {
                return true;
            }
        }
    }
    return memmem(end.base, end.len, "\0\0", 2) != nullptr; /* the rest of the file was allocated, but never written */
}

/* Whether a write of `text` seems to have stopped within a line. Many editors and templates omit the last line ending,
 * so that alone proves nothing. The line must also be unfinished, or be a shortened line of the `older` file: a
 * comment, or a token without its expiry, is still valid when cut. */
static bool is_cut_off(struct slice text, struct slice older)
{
    if (text.len == 0 || text.base[text.len - 1] == '\n') {
        return false;
    }
    struct slice last = {0};
    while (text.len > 0) {
        last = take_line(&text);
    }
    bool is_shortened = false;
    bool is_whole = false;
    while (last.len > 0 && older.len > 0 && memchr(older.base, '\n', older.len) != nullptr) {
        struct slice line = take_line(&older);
        is_whole = is_whole || slice_equal(line, last);
        is_shortened = is_shortened || slice_begins(line, last);
    }
    return !is_whole && (is_shortened || is_unfinished(last));
}

static bool lines_hold_digest(struct slice lines, const struct token *token)
{
    char hex[2 * TOKEN_DIGEST_BYTES + 1];
    for (size_t i = 0; i < TOKEN_DIGEST_BYTES; i++) {
        (void)snprintf(hex + 2 * i, 3, "%02x", token->digest[i]);
    }
    return memmem(lines.base, lines.len, hex, sizeof hex - 1) != nullptr;
}

/* Adds to `newer` each token of `older` whose hash is in one of the `invalid` lines, and in no valid one. */
static void keep_mistyped(struct tokens *newer, const struct tokens *older, struct slice invalid)
{
    for (size_t i = 0; invalid.len > 0 && i < older->n && newer->n < TOKENS_IN_USE_MAX; i++) {
        const struct token *old = older->list[i];
        if (tokens_find_successor(newer, old) == nullptr && lines_hold_digest(invalid, old)) {
            struct token *copy = token_new(slice_of(old->text));
            CHECK(parse_token(copy, slice_of(copy->text)) == nullptr);
            newer->list[newer->n++] = copy;
        }
    }
}

enum error tokens_reload(struct tokens **tokens, const char *path, struct slice text, struct error_text *fault)
{
    struct faults faults;
    struct tokens *newer = parse_lines(text, &faults);
    enum error failed = ERROR_NONE;
    *fault = (struct error_text){""};
    if (faults.first.text[0] != 0) {
        (void)error_set(fault, ERROR_INVALID, "%.200s: %.250s", path, faults.first.text);
    }
    if (newer->n == 0) {
        failed = ERROR_INVALID;
    } else if (is_cut_off(text, buffer_slice(&(*tokens)->file))) {
        failed =
            error_set(fault, ERROR_INVALID,
                      "%.200s: line %u: the file seems cut off here; if it is complete, end the line with a newline",
                      path, faults.n_lines);
    }
    if (failed == ERROR_NONE) {
        keep_mistyped(newer, *tokens, buffer_slice(&faults.lines));
        tokens_replace(tokens, newer);
    } else {
        tokens_close(newer);
    }
    buffer_close(&faults.lines);
    return failed;
}

bool tokens_expire(struct tokens *tokens, int64_t wall_ms)
{
    bool has_expired = false;
    for (size_t i = 0; i < tokens->n; i++) {
        struct token *token = tokens->list[i];
        has_expired = has_expired || (token->is_current && wall_ms >= token->expires_ms);
        token->is_current = wall_ms < token->expires_ms;
    }
    return has_expired;
}

struct token *tokens_find(const struct tokens *tokens, struct slice secret)
{
    uint8_t digest[TOKEN_DIGEST_BYTES];
    struct token *found = nullptr;
    token_digest(secret, digest);
    for (size_t i = 0; i < tokens->n; i++) {
        found = token_digests_equal(tokens->list[i]->digest, digest) ? tokens->list[i] : found;
    }
    return found;
}

struct token *tokens_find_successor(const struct tokens *tokens, const struct token *older)
{
    for (size_t i = 0; i < tokens->n; i++) {
        if (memcmp(tokens->list[i]->digest, older->digest, sizeof older->digest) == 0) {
            return tokens->list[i];
        }
    }
    return nullptr;
}
