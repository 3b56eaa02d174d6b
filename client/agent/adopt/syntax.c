/* Checks lines against the grammars of Debian's cron and cronie. Both reject some lines that the agent accepts, and
 * read others differently. */
#include <ctype.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/adopt/adopt.h"

#define BLANKS " \t"

/* Debian's cron rejects a command that is longer than DEBIAN_COMMAND_BYTES_MAX, and truncates a variable's line that is
 * longer than DEBIAN_VARIABLE_BYTES_MAX. */
enum { DEBIAN_COMMAND_BYTES_MAX = 998, DEBIAN_VARIABLE_BYTES_MAX = 997, NAME_LETTERS = 3 };

struct field {
    long low, high;
    const char *names; /* the three-letter names of the values from `low` on, concatenated */
};

static const char *skip_blanks(const char *text)
{
    return text + strspn(text, BLANKS);
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

bool syntax_is_variable(const char *line)
{
    return *skip_blanks(line + strcspn(line, BLANKS "=\n")) == '=';
}

static enum reading compare_variable(const struct daemon *cron, const char *line)
{
    const char *value = skip_blanks(strchr(line, '=') + 1);
    const char *end = is_quote(value[0]) ? strchr(value + 1, value[0]) : nullptr;
    const char *rest = end != nullptr ? end + 1 : value;
    bool is_at_end = rest[strspn(rest, BLANKS "\r")] == 0;
    if (is_quote(value[0]) ? end == nullptr || !is_at_end : is_at_end && !cron->takes_empty_values) {
        return READ_REJECTED;
    }
    bool is_trimmed = end != nullptr && end > value + 1 && (is_quote(value[1]) || isblank((unsigned char)end[-1]));
    if (cron->kind == DAEMON_DEBIAN && (is_trimmed || strlen(line) > DEBIAN_VARIABLE_BYTES_MAX)) {
        return READ_DIFFERENTLY;
    }
    return is_quote(line[0]) || line[0] == '=' || !isgraph((unsigned char)line[0]) ? READ_DIFFERENTLY : READ_ALIKE;
}

/* Reads a number or name at *at, and advances *at. Returns its value, or -1 if it is not valid for `field`. */
static long read_value(const char **at, struct field field)
{
    const char *word = *at;
    while (isalnum((unsigned char)**at)) {
        ++*at;
    }
    size_t len = (size_t)(*at - word);
    for (size_t i = 0; len == NAME_LETTERS && field.names[i] != 0; i += NAME_LETTERS) {
        if (strncasecmp(word, field.names + i, len) == 0) {
            return field.low + (long)(i / NAME_LETTERS);
        }
    }
    long value = len > 0 && strspn(word, "0123456789") == len ? strtol(word, nullptr, 10) : -1;
    return value >= field.low && value <= field.high ? value : -1;
}

static enum reading compare_range(const char **at, struct field field)
{
    bool is_range = **at == '*';
    *at += is_range;
    long first = is_range ? field.low : read_value(at, field);
    long last = first;
    if (!is_range && **at == '-') {
        ++*at;
        is_range = true;
        last = read_value(at, field);
    }
    long step = 1;
    if (**at == '/') {
        ++*at;
        step = is_range ? read_value(at, (struct field){1, INT_MAX, ""}) : -1;
    }
    return first < 0 || last < 0 || step < 0 ? READ_REJECTED : first > last ? READ_DIFFERENTLY : READ_ALIKE;
}

static enum reading worse(enum reading a, enum reading b)
{
    return a > b ? a : b;
}

/* Compares how cron and the agent parse one time field. Debian's cron ignores anything after the list of ranges, so it
 * reads the weekday 5#2 (the second Friday) as every Friday. In cronie, ~ picks a random value. */
static enum reading compare_field(const struct daemon *cron, const char *at, struct field field)
{
    const char *end = at + strcspn(at, BLANKS);
    if (cron->kind == DAEMON_CRONIE && memchr(at, '~', (size_t)(end - at)) != nullptr) {
        return READ_DIFFERENTLY;
    }
    enum reading reading = compare_range(&at, field);
    while (*at == ',') {
        at++;
        reading = worse(reading, compare_range(&at, field));
    }
    return worse(reading, at == end ? READ_ALIKE : cron->kind == DAEMON_DEBIAN ? READ_DIFFERENTLY : READ_REJECTED);
}

static const char *skip_word(const char *text)
{
    return skip_blanks(text + strcspn(text, BLANKS));
}

static enum reading compare_timetable(const struct daemon *cron, const char **at)
{
    static const char *const words[] = {"@reboot", "@yearly", "@annually", "@monthly",
                                        "@weekly", "@daily",  "@midnight", "@hourly"};
    static const struct field fields[] = {{0, 59, ""},
                                          {0, 23, ""},
                                          {1, 31, ""},
                                          {1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                          {0, 7, "sunmontuewedthufrisat"}};
    size_t len = strcspn(*at, BLANKS);
    for (size_t i = 0; i < _Countof(words); i++) {
        if (strlen(words[i]) == len && strncmp(*at, words[i], len) == 0) {
            *at = skip_word(*at);
            return READ_ALIKE;
        }
    }
    enum reading reading = READ_ALIKE;
    for (size_t i = 0; i < _Countof(fields); i++) {
        reading = worse(reading, compare_field(cron, *at, fields[i]));
        *at = skip_word(*at);
    }
    return reading;
}

static bool is_user(const char *word)
{
    char *name = system_require(strndup(word, strcspn(word, BLANKS)));
    bool is_known = getpwnam(name) != nullptr;
    free(name);
    return is_known;
}

static enum reading compare_entry(const struct daemon *cron, const char *line, bool has_user)
{
    bool is_debian = cron->kind == DAEMON_DEBIAN;
    bool is_unlogged = !is_debian && line[0] == '-';
    const char *rest = line + is_unlogged;
    enum reading reading = compare_timetable(cron, &rest);
    const char *command = has_user ? skip_word(rest) : rest;
    if (rest[0] == '*' || command[0] == 0 ||
        (is_debian && (strlen(command) > DEBIAN_COMMAND_BYTES_MAX || (has_user && !is_user(rest))))) {
        return READ_REJECTED;
    }
    bool is_known_option =
        cron->takes_mail_option && strncmp(command, "-n", 2) == 0 && isblank((unsigned char)command[2]);
    return worse(reading, is_unlogged || (command[0] == '-' && !is_known_option) ? READ_DIFFERENTLY : READ_ALIKE);
}

enum reading syntax_compare(const struct daemon *cron, const char *line, bool has_user)
{
    return worse(syntax_is_variable(line) ? compare_variable(cron, line) : compare_entry(cron, line, has_user),
                 strchr(line, '\r') != nullptr ? READ_DIFFERENTLY : READ_ALIKE);
}
