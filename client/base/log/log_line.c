#include "base/log/log_line.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "shared/system/text.h"
#include "shared/time/calendar.h"

enum {
    END_BYTES = 2,         /* room for the "}\n" that ends a record */
    PUNCTUATION_BYTES = 6, /* room for the ,"":"" around a field */
    ESCAPED_BYTES = TEXT_CHARACTER_BYTES + 1,
};

static void append(struct log_line *line, const char *bytes, size_t len)
{
    memcpy(line->text + line->len, bytes, len);
    line->len += len;
}

static bool has_room(const struct log_line *line, size_t len)
{
    return line->len + len + END_BYTES <= sizeof line->text;
}

static void append_name(struct log_line *line, const char *name)
{
    if (line->is_json) {
        append(line, line->len == 0 ? "{\"" : ",\"", 2);
    } else if (line->len > 0) {
        append(line, " ", 1);
    }
    append(line, name, strlen(name));
    append(line, line->is_json ? "\":" : "=", line->is_json ? 2 : 1);
}

static bool is_ordinary(char byte)
{
    return byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
}

static bool needs_quotes(const char *value, size_t len)
{
    for (size_t at = 0, step; at < len; at += step) {
        char shown[TEXT_CHARACTER_BYTES];
        step = 1;
        if (value[at] == ' ' || value[at] == '"' || value[at] == '=' ||
            (!is_ordinary(value[at]) && text_escape_character(value + at, &step, shown) != step)) {
            return true;
        }
    }
    return len == 0;
}

/* Writes the escaped form of the character at `at` to `escaped`, and returns its length. `*step` gets the character's
 * own length. In JSON, the backslash of an escaped control character is doubled, except for a newline or a tab. So a
 * program that decodes the value and prints it still shows visible text, and sends no control sequence to a
 * terminal. */
static size_t escape(bool is_json, const char *at, size_t *step, char escaped[ESCAPED_BYTES])
{
    *step = 1;
    if (*at == '"' || *at == '\\') {
        return (size_t)snprintf(escaped, ESCAPED_BYTES, "\\%c", *at);
    }
    bool is_space = *at == '\n' || *at == '\t';
    if (is_space && !is_json) {
        return (size_t)snprintf(escaped, ESCAPED_BYTES, "\\x%02x", *at);
    }
    size_t len = text_escape_character(at, step, escaped);
    if (is_json && !is_space && escaped[0] == '\\') {
        memmove(escaped + 1, escaped, len++);
    }
    return len;
}

size_t log_line_add_bytes(struct log_line *line, const char *name, const char *value, size_t len, size_t reserved)
{
    if (!has_room(line, strlen(name) + PUNCTUATION_BYTES + reserved)) {
        return 0;
    }
    size_t quotes = line->is_json || needs_quotes(value, len < PIPE_BUF ? len : PIPE_BUF) ? 1 : 0;
    append_name(line, name);
    append(line, "\"", quotes);
    size_t at = 0;
    size_t spare = ESCAPED_BYTES + quotes + reserved;
    for (size_t step; at < len && has_room(line, spare); at += step) {
        step = 0;
        while (at + step < len && has_room(line, step + spare) && is_ordinary(value[at + step])) {
            step++;
        }
        if (step == 0 && quotes == 0) {
            (void)text_decode(value + at, &step);
        }
        if (step > 0) {
            append(line, value + at, step);
        } else {
            line->len += escape(line->is_json, value + at, &step, line->text + line->len);
        }
    }
    append(line, "\"", quotes);
    return at;
}

void log_line_add(struct log_line *line, const char *name, const char *value)
{
    if (value != nullptr) {
        (void)log_line_add_bytes(line, name, value, strlen(value), 0);
    }
}

void log_line_add_literal(struct log_line *line, const char *name, const char *literal)
{
    if (has_room(line, strlen(name) + PUNCTUATION_BYTES + strlen(literal))) {
        append_name(line, name);
        append(line, literal, strlen(literal));
    }
}

/* The date is computed without gmtime_r, which takes a lock. If another thread held that lock during a fork, the child
 * process would wait for it forever. */
void log_line_begin(struct log_line *line, bool is_json, const char *level)
{
    struct timespec now = {0};
    char text[96];
    (void)clock_gettime(CLOCK_REALTIME, &now);
    int64_t day = calendar_day_of(now.tv_sec);
    int second = (int)(now.tv_sec - day * CALENDAR_DAY_S);
    struct date date = calendar_date(day);
    (void)snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", (int)date.year, date.month, date.day,
                   second / 3600, second / 60 % 60, second % 60, (int)(now.tv_nsec / 1000000));
    line->is_json = is_json;
    line->len = 0;
    log_line_add(line, "time", text);
    log_line_add(line, "level", level);
}

void log_line_end(struct log_line *line)
{
    append(line, line->is_json ? "}\n" : "\n", line->is_json ? 2 : 1);
}
