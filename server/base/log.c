#include "base/log.h"

#include <inttypes.h>
#include <string.h>

static const char *const level_names[] = {"error", "warning", "info", "debug"};

const char *log_level_name(enum log_level level)
{
    return level_names[level];
}

bool log_level_parse(const char *name, enum log_level *level)
{
    if (strcmp(name, "warn") == 0) {
        *level = LOG_LEVEL_WARNING;
        return true;
    }
    for (size_t i = 0; i < _Countof(level_names); i++) {
        if (strcmp(name, level_names[i]) == 0) {
            *level = (enum log_level)i;
            return true;
        }
    }
    return false;
}

static void put_two_digits(char *text, uint32_t value)
{
    text[0] = (char)('0' + value / 10);
    text[1] = (char)('0' + value % 10);
}

/* Writes the digits of YYYY-MM-DD into `text`. gmtime_r is too slow for this: it takes a lock and about a thousand
 * instructions, and an HTTP response has two timestamps for each lock that it lists. The calculation starts each year
 * in March, so that a leap day is the last day of its year, and counts from the year −400, so that no number is
 * negative. */
static void put_date(char *text, uint32_t days_since_year_0)
{
    const uint32_t days_of_400_years = 146097;
    const uint32_t days_of_4_years = 1461;
    const uint32_t days_of_5_months = 153; /* March to July, and August to December */
    uint32_t quarter_days = 4 * (days_since_year_0 + days_of_400_years - 31 - 29) + 3;
    uint32_t in_century = quarter_days % days_of_400_years | 3;
    uint32_t fifth_days = 5 * (in_century % days_of_4_years / 4) + 2;
    uint32_t months = fifth_days / days_of_5_months + 2; /* since January */
    uint32_t year = 100 * (quarter_days / days_of_400_years) + in_century / days_of_4_years + months / 12 - 400;
    put_two_digits(text, year / 100);
    put_two_digits(text + 2, year % 100);
    put_two_digits(text + 5, months % 12 + 1);
    put_two_digits(text + 8, fifth_days % days_of_5_months / 5 + 1);
}

void log_render_time(int64_t wall_ms, char text[25])
{
    const int64_t first = -62167219200000; /* 0000-01-01T00:00:00.000Z */
    const int64_t last = 253402300799999;  /* 9999-12-31T23:59:59.999Z */
    const int64_t day_ms = 86400000;
    int64_t since_ms = (wall_ms < first ? first : wall_ms > last ? last : wall_ms) - first;
    uint32_t ms = (uint32_t)(since_ms % day_ms);
    memcpy(text, "YYYY-MM-DDThh:mm:ss.mmmZ", 25);
    put_date(text, (uint32_t)(since_ms / day_ms));
    put_two_digits(text + 11, ms / 3600000);
    put_two_digits(text + 14, ms / 60000 % 60);
    put_two_digits(text + 17, ms / 1000 % 60);
    put_two_digits(text + 20, ms / 10 % 100);
    text[22] = (char)('0' + ms % 10);
}

/* Returns the length in bytes of the control character at offset `i`, or 0 if there is none. An ASCII control character
 * has one byte. U+0080 to U+009F, which terminals also interpret, have two in UTF-8. */
static size_t control_length(struct slice value, size_t i)
{
    const uint8_t *c = value.base + i;
    if (c[0] == 0xc2 && value.len - i > 1 && c[1] >= 0x80 && c[1] <= 0x9f) {
        return 2;
    }
    return c[0] < ' ' || c[0] == 0x7f ? 1 : 0;
}

static void render_value(struct slice value, struct buffer *line)
{
    bool plain = value.len > 0;
    for (size_t i = 0; i < value.len && plain; i++) {
        plain = value.base[i] != ' ' && value.base[i] != '"' && value.base[i] != '=' && value.base[i] != '\\' &&
                control_length(value, i) == 0;
    }
    if (plain) {
        buffer_append_slice(line, value);
        return;
    }
    buffer_append(line, "\"", 1);
    size_t control = 0; /* bytes of the current control character that are still to be escaped */
    for (size_t i = 0; i < value.len; i++) {
        uint8_t byte = value.base[i];
        control = control > 0 ? control : control_length(value, i);
        if (control > 0) {
            static const char digits[] = "0123456789abcdef";
            buffer_append(line, (const char[]){'\\', 'x', digits[byte / 16], digits[byte % 16]}, 4);
            control--;
        } else if (byte == '"' || byte == '\\') {
            buffer_append(line, (const uint8_t[]){'\\', byte}, 2);
        } else {
            buffer_append(line, &byte, 1);
        }
    }
    buffer_append(line, "\"", 1);
}

void log_render_text(const struct log_record *record, struct buffer *line)
{
    char time_text[25];
    log_render_time(record->wall_ms, time_text);
    buffer_printf(line, "time=%s level=%s msg=", time_text, log_level_name(record->level));
    render_value(record->message, line);
    for (size_t i = 0; i < record->n_fields; i++) {
        const struct log_field *field = &record->fields[i];
        buffer_printf(line, " %s=", field->key);
        switch (field->kind) {
        case LOG_KIND_TEXT:
            render_value(field->text, line);
            break;
        case LOG_KIND_UNSIGNED:
            buffer_printf(line, "%" PRIu64, field->number);
            break;
        case LOG_KIND_SIGNED:
            buffer_printf(line, "%" PRId64, (int64_t)field->number);
            break;
        }
    }
}

void log_write(const struct log *log, enum log_level level, struct slice message, const struct log_field *fields,
               size_t n_fields)
{
    if (!log_would_write(log, level)) {
        return;
    }
    struct log_record record = {
        .level = level,
        .wall_ms = log->wall_ms(log->data),
        .message = message,
        .fields = fields,
        .n_fields = n_fields,
    };
    struct buffer line;
    buffer_init(&line);
    log->render(&record, &line);
    buffer_append(&line, "\n", 1);
    log->write(log->data, (const char *)line.base, line.len);
    buffer_close(&line);
}
