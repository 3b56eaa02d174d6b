/* json: the JSON writer of json.h. It escapes strings, replaces invalid UTF-8, and formats numbers and timestamps. */
#include "api/json.h"

#include <string.h>

#include "base/text.h"

/* ---- text ---- */

bool json_text_is_valid(struct slice text)
{
    return text.len == 0 || (text_is_utf8(text) && memchr(text.base, 0, text.len) == nullptr);
}

/* Appends the JSON escape for `c`, which must be a double quote, a backslash or a control character below 0x20. */
static void append_escape(struct buffer *text, uint8_t c)
{
    static const char names[] = {['"'] = '"',  ['\\'] = '\\', ['\b'] = 'b', ['\f'] = 'f',
                                 ['\n'] = 'n', ['\r'] = 'r',  ['\t'] = 't'};
    if (names[c] != 0) {
        const char escape[] = {'\\', names[c]};
        buffer_append(text, escape, sizeof escape);
    } else {
        const char escape[] = {'\\', 'u', '0', '0', (char)('0' + c / 16), "0123456789ABCDEF"[c % 16]};
        buffer_append(text, escape, sizeof escape);
    }
}

/* Advances `i`, eight bytes at a time, over bytes that need no escaping: ASCII without control characters, quotes and
 * backslashes. Almost all strings consist of such bytes, and a response may have thousands of strings. The returned
 * index may be short of the first byte that needs attention, but is never past it. */
static size_t skip_plain(struct slice string, size_t i)
{
    const uint64_t ones = 0x0101010101010101;
    for (; string.len - i >= sizeof ones; i += sizeof ones) {
        uint64_t bytes;
        memcpy(&bytes, string.base + i, sizeof bytes);
        uint64_t quotes = (bytes ^ ones * '"') - ones;
        uint64_t backslashes = (bytes ^ ones * '\\') - ones;
        if (((bytes | (bytes - ones * ' ') | quotes | backslashes) & ones * 0x80) != 0) {
            break;
        }
    }
    return i;
}

static void append_string(struct buffer *text, struct slice string)
{
    buffer_append(text, "\"", 1);
    size_t done = 0;
    for (size_t i = skip_plain(string, 0); i < string.len; i = skip_plain(string, i)) {
        uint8_t c = string.base[i];
        size_t length = c < 0x80 ? 1 : text_measure_utf8(string.base + i, string.len - i);
        if (length > 0 && c >= ' ' && c != '"' && c != '\\') {
            i += length;
            continue;
        }
        buffer_append(text, string.base + done, i - done);
        if (length == 0) {
            buffer_append(text, "\xef\xbf\xbd", 3);
        } else {
            append_escape(text, c);
        }
        done = ++i;
    }
    if (string.len > done) {
        buffer_append(text, string.base + done, string.len - done);
    }
    buffer_append(text, "\"", 1);
}

/* ---- values ---- */

/* Writes the comma and the key that precede a value, if it needs them. */
static void begin_value(struct json_writer *json, const char *key)
{
    if (json->follows) {
        buffer_append(json->text, ",", 1);
    }
    if (key != nullptr) {
        size_t len = strlen(key);
        uint8_t *at = buffer_extend(json->text, len + 3);
        at[0] = '"';
        memcpy(at + 1, key, len);
        memcpy(at + 1 + len, "\":", 2);
    }
    json->follows = true;
}

void json_put_raw(struct json_writer *json, const char *key, struct slice value)
{
    begin_value(json, key);
    buffer_append_slice(json->text, value);
}

void json_begin(struct json_writer *json, const char *key, char bracket)
{
    begin_value(json, key);
    buffer_append(json->text, &bracket, 1);
    json->follows = false;
}

void json_end(struct json_writer *json, char bracket)
{
    buffer_append(json->text, &bracket, 1);
    json->follows = true;
}

void json_put_text(struct json_writer *json, const char *key, struct slice text)
{
    begin_value(json, key);
    append_string(json->text, text);
}

void json_put_text_or_null(struct json_writer *json, const char *key, struct slice text)
{
    if (slice_is_present(text)) {
        json_put_text(json, key, text);
    } else {
        json_put_null(json, key);
    }
}

void json_put_word(struct json_writer *json, const char *key, const char *word)
{
    json_put_text(json, key, slice_of(word));
}

void json_put_number(struct json_writer *json, const char *key, uint64_t number)
{
    char digits[20]; /* enough for 2^64 − 1 */
    size_t at = sizeof digits;
    do {
        digits[--at] = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    json_put_raw(json, key, (struct slice){.base = (const uint8_t *)digits + at, .len = sizeof digits - at});
}

void json_put_instant(struct json_writer *json, const char *key, int64_t wall_ms)
{
    begin_value(json, key);
    char *text = (char *)buffer_extend(json->text, 26);
    log_render_time(wall_ms, text + 1);
    text[0] = text[25] = '"';
}

void json_put_instant_or_null(struct json_writer *json, const char *key, bool has_instant, int64_t wall_ms)
{
    if (has_instant) {
        json_put_instant(json, key, wall_ms);
    } else {
        json_put_null(json, key);
    }
}

void json_put_signed(struct json_writer *json, const char *key, int32_t number)
{
    begin_value(json, key);
    buffer_printf(json->text, "%d", (int)number);
}

void json_put_flag_if_set(struct json_writer *json, const char *key, bool flag)
{
    if (flag) {
        json_put_flag(json, key, true);
    }
}

void json_put_flag(struct json_writer *json, const char *key, bool flag)
{
    json_put_raw(json, key, slice_of(flag ? "true" : "false"));
}

void json_put_number_or_null(struct json_writer *json, const char *key, bool has_number, uint64_t number)
{
    if (has_number) {
        json_put_number(json, key, number);
    } else {
        json_put_null(json, key);
    }
}

void json_put_null(struct json_writer *json, const char *key)
{
    json_put_raw(json, key, slice_of("null"));
}

/* ---- responses ---- */

#define USUAL_ANSWER_BYTES 512u /* enough for a typical lock or run, to avoid reallocations */

struct json_writer answer_begin(struct api_answer *answer, unsigned status)
{
    answer->status = status;
    answer->content_type = "application/json";
    buffer_clear(&answer->body);
    buffer_reserve(&answer->body, USUAL_ANSWER_BYTES);
    struct json_writer json = {.text = &answer->body};
    json_begin(&json, nullptr, '{');
    return json;
}

void answer_end(struct json_writer *json)
{
    json_end(json, '}');
}
