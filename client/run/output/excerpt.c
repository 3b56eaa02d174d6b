/* Masks the secrets in a job's output, and shortens it to its last lines. The input is a screen (screen.h). To *mark*
 * bytes is to flag them for masking. */
#include "run/output/excerpt.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shared/system/text.h"

#define MASK "***"

enum { PLAIN_WORD_LETTERS_MAX = 7 };

/* The text to be masked. The masking rules only set flags in `is_secret` and leave the text unchanged, so secrets that
 * overlap are all found. */
struct source {
    const struct screen *screen;
    char *bytes; /* `len` bytes, which may include NULs, followed by a NUL */
    bool *is_secret;
    size_t len;
};

static void mark(struct source *source, const char *begin, const char *end)
{
    memset(source->is_secret + (begin - source->bytes), true, (size_t)(end - begin));
}

static const char *find(const struct source *source, const char *from, const char *needle, size_t len)
{
    return memmem(from, (size_t)(source->bytes + source->len - from), needle, len);
}

/* ---- the masking rules ---- */

static bool name_is(const char *name, size_t len, const char *other)
{
    return len == strlen(other) && strncmp(name, other, len) == 0;
}

static bool is_shell_name(const char *name, size_t len)
{
    return name_is(name, len, "PWD") || name_is(name, len, "OLDPWD");
}

/* Returns whether the name contains one of the NULL-terminated `words`, ignoring case. */
static bool name_contains(const char *name, size_t len, const char *const *words)
{
    for (; *words != nullptr; words++) {
        for (size_t at = 0; at + strlen(*words) <= len; at++) {
            if (strncasecmp(name + at, *words, strlen(*words)) == 0) {
                return true;
            }
        }
    }
    return false;
}

static bool is_secret_name(const char *name, size_t len)
{
    static const char *const words[] = {"PASS", "PWD", "SECRET", "TOKEN", "KEY", nullptr};
    return name_contains(name, len, words);
}

/* Returns whether the name in "NAME=value" hints at a secret, by a longer list of words than `is_secret_name` has.
 * These words are too vague to apply to names in the output, where "auth: failed" must stay readable. SESSION is left
 * out on purpose, because a stock .env file has SESSION_DRIVER=file. A word that is also a part of common names, as PIN
 * is of MAPPING, counts only before "_" or "=". */
static bool name_suggests_secret(const char *variable)
{
    static const char *const words[] = {
        "PW",       "PSW",       "PSK",    "PHRASE",   "AUTH",   "CRED",   "PRIV",    "SALT", "PEPPER",
        "SEED",     "HASH",      "HMAC",   "JWT",      "BEARER", "COOKIE", "CERT",    "SIGN", "NONCE",
        "CIPHER",   "LICEN",     "ACCESS", "LOGIN",    "UNLOCK", "VAULT",  "WEBHOOK", "DSN",  "OTP",
        "PINCODE",  "COMMUNITY", "PIN_",   "PIN=",     "_CODE=", "_SIG=",  "_PAT=",   "_SK=", "MDP",
        "KENNWORT", "SENHA",     "CLAVE",  "CONTRASE", nullptr};
    size_t len = strcspn(variable, "=");
    return is_secret_name(variable, len) || name_contains(variable, len + 1, words);
}

bool excerpt_is_plain_setting(const char *variable)
{
    const char *equals = strchr(variable, '=');
    if (equals == nullptr) {
        return false;
    }
    size_t letters = strspn(equals + 1, "abcdefghijklmnopqrstuvwxyz");
    return equals[1 + letters] == 0 && letters <= PLAIN_WORD_LETTERS_MAX && !name_suggests_secret(variable);
}

static void mark_text(struct source *source, const char *text, size_t len)
{
    for (const char *at = source->bytes;
         len >= EXCERPT_SECRET_BYTES_MIN && (at = find(source, at, text, len)) != nullptr; at += len) {
        mark(source, at, at + len);
    }
}

/* Marks each place where only the start of the secret `text` is left because its end was overwritten, for example by a
 * spinner that begins with backspaces. Other text that merely begins like the secret, such as a directory or
 * "https://", stays readable. */
static void mark_remains(struct source *source, const char *text, size_t len)
{
    for (const char *at = source->bytes;
         len > EXCERPT_SECRET_BYTES_MIN && (at = find(source, at, text, EXCERPT_SECRET_BYTES_MIN)) != nullptr; at++) {
        size_t offset = (size_t)(at - source->bytes);
        size_t remains = 0;
        for (size_t i = EXCERPT_SECRET_BYTES_MIN - 1; i < len && at[i] == text[i]; i++) {
            remains = screen_was_erased_after(source->screen, offset + i) ? i + 1 : remains;
        }
        mark(source, at, at + remains);
    }
}

/* Marks each place where a secret value appears. If the value has several lines, as a private key does, each line is
 * also searched for separately. */
static void mark_value(struct source *source, const char *value)
{
    mark_text(source, value, strlen(value));
    for (size_t len; *value != 0; value += len + strspn(value + len, "\r\n")) {
        len = strcspn(value, "\r\n");
        mark_text(source, value, len);
        mark_remains(source, value, len);
    }
}

static void mark_variables(struct source *source, char *const *variables)
{
    for (; *variables != nullptr; variables++) {
        const char *equals = strchr(*variables, '=');
        size_t len = equals != nullptr ? (size_t)(equals - *variables) : 0;
        if (equals != nullptr && is_secret_name(*variables, len) && !is_shell_name(*variables, len)) {
            mark_value(source, equals + 1);
        }
    }
}

/* Returns the end of the value that starts at `at`, which is the next white space. If the value starts with a quote, it
 * includes spaces up to the closing quote or the end of the line. A quote later in the value doesn't have that effect:
 * it usually closes a quoted URL, and the cause of the error that follows must stay readable. */
static const char *skip_value(const char *at)
{
    if (*at == '"' || *at == '\'') {
        for (char quote = *at++; *at != 0 && *at != '\n' && *at != quote; at++) {
            at += *at == '\\' && at[1] != 0 && at[1] != '\n' ? 1 : 0;
        }
    }
    return at + strcspn(at, " \t\n\v\f\r");
}

static bool is_name_character(char character)
{
    return isalnum((unsigned char)character) || character == '_' || character == '-';
}

static const char *find_name_before(const struct source *source, const char *end)
{
    while (end > source->bytes && is_name_character(end[-1])) {
        end--;
    }
    return end;
}

/* Marks `value` if `name` is a secret's name. PWD and OLDPWD are exempt only if the value is an absolute path, because
 * PWD is both the shell's directory and the password in an ODBC connection string. Callers continue their search at
 * `value` rather than after it, since the value may itself be the next name. */
static void mark_if_secret(struct source *source, const char *name, size_t len, const char *value)
{
    bool is_path = value[*value == '"' || *value == '\'' ? 1 : 0] == '/';
    if (is_secret_name(name, len) && !(is_path && is_shell_name(name, len))) {
        mark(source, value, skip_value(value));
    }
}

/* Marks the secret values in NAME=value and NAME = value. */
static void mark_assignments(struct source *source)
{
    for (const char *at = source->bytes; (at = find(source, at, "=", 1)) != nullptr;) {
        bool is_spaced = at > source->bytes && at[-1] == ' ' && at[1] == ' ';
        const char *end = is_spaced ? at - 1 : at;
        const char *name = find_name_before(source, end);
        at += is_spaced ? 2 : 1;
        mark_if_secret(source, name, (size_t)(end - name), at);
    }
}

static bool ends_with(const char *name, const char *end, const char *word)
{
    return (size_t)(end - name) >= strlen(word) && strncmp(end - strlen(word), word, strlen(word)) == 0;
}

/* Marks the secret values in NAME:value, NAME: value and "NAME":value. The name of an exception, as in KeyError: and
 * PKey::Error, is exempt, because the text after its colon is the cause of the error. */
static void mark_fields(struct source *source)
{
    for (const char *at = source->bytes; (at = find(source, at, ":", 1)) != nullptr;) {
        const char *end = at++;
        while (end > source->bytes && end[-1] == ' ') {
            end--;
        }
        while (end > source->bytes && (end[-1] == '"' || end[-1] == '\'' || end[-1] == '\\')) {
            end--;
        }
        const char *name = find_name_before(source, end);
        const char *value = at + strspn(at, " \t");
        if (strncmp(end, "::", 2) != 0 && !ends_with(name, end, "Error") && !ends_with(name, end, "Exception")) {
            mark_if_secret(source, name, (size_t)(end - name), value);
        }
    }
}

static void mark_bearers(struct source *source)
{
    static const char scheme[] = "Bearer ";
    for (const char *at = source->bytes; at < source->bytes + source->len; at++) {
        if (strncasecmp(at, scheme, strlen(scheme)) == 0) {
            const char *value = at + strlen(scheme) + strspn(at + strlen(scheme), " ");
            mark(source, value, skip_value(value));
        }
    }
}

/* Marks the password in a URL's userinfo. `at` points just after "://". The password may contain an unescaped @ or /.
 * But if only digits stand between the colon and a /, they are taken for a port. */
static void mark_url(struct source *source, const char *at)
{
    const char *password = nullptr;
    const char *end = nullptr;
    for (; *at != 0 && !isspace((unsigned char)*at) && strncmp(at, "://", 3) != 0; at++) {
        if (*at == ':' && password == nullptr) {
            password = at + 1;
        } else if (*at == '@' && password != nullptr) {
            end = at;
        } else if (*at == '/' && (password == nullptr || end != nullptr ||
                                  (at > password && password + strspn(password, "0123456789") == at))) {
            break;
        }
    }
    if (end != nullptr) {
        mark(source, password, end);
    }
}

static void mark_urls(struct source *source)
{
    for (const char *at = source->bytes; (at = find(source, at, "://", 3)) != nullptr;) {
        at += 3;
        mark_url(source, at);
    }
}

/* Returns whether the address in a MySQL data source name starts at `at`. */
static bool is_dsn_address(const char *at)
{
    const char *end = at;
    while (is_name_character(*end)) {
        end++;
    }
    return *end == '(' || *at == '/' || strncmp(at, "tcp/", 4) == 0;
}

/* Marks the password in MySQL's user:password@tcp(host)/database. It may hold any character but white space. */
static void mark_dsns(struct source *source)
{
    const char *password = nullptr;
    for (const char *at = source->bytes; at < source->bytes + source->len; at++) {
        if (isspace((unsigned char)*at)) {
            password = nullptr;
        } else if (*at == ':' && password == nullptr) {
            password = at + 1;
        } else if (*at == '@' && password != nullptr && is_dsn_address(at + 1)) {
            mark(source, password, at);
        }
    }
}

/* Marks the first line of a screen that has lost its start. That line may begin in the middle of a secret, which no
 * other rule would recognize. At most the first half of the text is marked, so that a very long line isn't masked
 * entirely. */
static void mark_cut_line(struct source *source)
{
    const char *newline = memchr(source->bytes, '\n', source->len / 2);
    mark(source, source->bytes, newline != nullptr ? newline : source->bytes + source->len / 2);
}

/* ---- rendering the excerpt ---- */

/* Writes the source to `text`, with each run of secret bytes replaced by MASK, and unprintable characters escaped.
 * Removes white space at the end, and returns the length. */
static size_t render(const struct source *source, char *text)
{
    size_t len = 0;
    for (size_t at = 0, step; at < source->len; at += step) {
        const char *byte = source->bytes + at;
        step = 1;
        if (source->is_secret[at]) {
            len += at > 0 && source->is_secret[at - 1] ? 0 : (size_t)(stpcpy(text + len, MASK) - (text + len));
        } else if (*byte == '\t') {
            text[len++] = ' ';
        } else if (*byte != '\n') {
            len += text_escape_character(byte, &step, text + len);
        } else {
            text[len++] = '\n';
        }
    }
    while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == ' ')) {
        len--;
    }
    text[len] = 0;
    return len;
}

/* Returns the start of the last lines of `text` that fit into `room` bytes. The result starts in the middle of a line
 * only if dropping that partial line would leave more than half of the room unused. */
static const char *find_last_lines(const char *text, size_t len, size_t room)
{
    const char *begin = text;
    if (len > room) {
        begin = text + len - room;
        const char *boundary = strchr(begin - 1, '\n');
        begin = boundary != nullptr && boundary <= begin + room / 2 ? boundary : begin;
    }
    while (*begin == '\n' || ((unsigned char)*begin & 0xc0) == 0x80) {
        begin++;
    }
    return begin;
}

void excerpt_render_screen(const struct screen *screen, char *const *variables, char *text, size_t size)
{
    struct source source = {
        .screen = screen, .bytes = calloc(SCREEN_BYTES + 1, 1), .is_secret = calloc(SCREEN_BYTES + 1, sizeof(bool))};
    char *whole = malloc(4 * SCREEN_BYTES + TEXT_CHARACTER_BYTES); /* a byte expands to at most 4, as in "\x00" */
    text[0] = 0;
    if (source.bytes != nullptr && source.is_secret != nullptr && whole != nullptr) {
        source.len = screen_copy_text(screen, source.bytes);
        mark_variables(&source, variables);
        mark_assignments(&source);
        mark_fields(&source);
        mark_bearers(&source);
        mark_urls(&source);
        mark_dsns(&source);
        if (screen->is_cut) {
            mark_cut_line(&source);
        }
        const char *lines = find_last_lines(whole, render(&source, whole), size - 1);
        memcpy(text, lines, strlen(lines) + 1);
    }
    free(source.bytes);
    free(source.is_secret);
    free(whole);
}

void excerpt_render(const char *output, size_t len, char *const *variables, char *text, size_t size)
{
    struct screen *screen = calloc(1, sizeof *screen);
    text[0] = 0;
    if (screen != nullptr) {
        screen_write(screen, output, len);
        excerpt_render_screen(screen, variables, text, size);
    }
    free(screen);
}

const char *excerpt_for_log(const struct screen *screen, char text[EXCERPT_LOG_BYTES])
{
    static char *const no_variables[] = {nullptr};
    text[0] = 0;
    if (screen != nullptr) {
        excerpt_render_screen(screen, no_variables, text, EXCERPT_LOG_BYTES);
    }
    return text;
}
