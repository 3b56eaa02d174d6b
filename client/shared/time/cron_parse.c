/* The parser for cron expressions. cron.h describes the grammar. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shared/time/cron.h"
#include "shared/time/cron_days.h"
#include "shared/time/datetime.h"

enum field_id { SECOND, MINUTE, HOUR, DAY, MONTH, WEEKDAY, FIELDS };
enum { WEEK_DAYS = 7, WEEKS_MAX = 5, MONTH_DAYS_MAX = 31, ALL_HOURS = 0xffffff };

struct field {
    const char *name; /* for error messages, with its article: "a minute" */
    int least;
    int most;
    int size; /* the number of distinct values; 0 and 7 are the same weekday */
    const char *const *names;
    const char *examples;
};

static const char *const month_names[] = {"january", "february",  "march",   "april",    "may",      "june", "july",
                                          "august",  "september", "october", "november", "december", nullptr};
static const char *const weekday_names[] = {"sunday",   "monday", "tuesday",  "wednesday",
                                            "thursday", "friday", "saturday", nullptr};

static const struct field fields[FIELDS] = {
    [SECOND] = {"a second", 0, 59, 60, nullptr, "0,5-9,*/2"},
    [MINUTE] = {"a minute", 0, 59, 60, nullptr, "0,5-9,*/2"},
    [HOUR] = {"an hour", 0, 23, 24, nullptr, "0,5-9,*/2"},
    [DAY] = {"a day of the month", 1, 31, 31, nullptr, "1,5-9,*/2,15W,L"},
    [MONTH] = {"a month", 1, 12, 12, month_names, "1,5-9,*/2,feb"},
    [WEEKDAY] = {"a day of the week", 0, 7, 7, weekday_names, "0,mon-fri,sat#2,friL"},
};

static const struct {
    const char *name;
    const char *means;
} nicknames[] = {
    {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"},
};

static const char offset_hint[] = "an offset is at most 6 days, and follows #1 to #5 or L, as in tue#2+2 or friL-1";

/* A cursor within one field. */
struct parser {
    enum field_id id;
    const char *at;
    const char *hint; /* an error message to use instead of the general "isn't a minute"; may be NULL */
};

/* ---- tokens ---- */

/* Consumes `word` if the input continues with it, in any letter case. Returns whether it did. Most words differ in the
 * first character. Testing that first matters for lists, which are parsed for each computation. */
static inline bool take(struct parser *parser, const char *word)
{
    if (tolower((unsigned char)parser->at[0]) != tolower((unsigned char)word[0])) {
        return false;
    }
    size_t len = strlen(word);
    bool is_there = strncasecmp(parser->at, word, len) == 0;
    parser->at += is_there ? len : 0;
    return is_there;
}

/* Consumes a number of one or two digits. Returns it, or -1 if there is none or it is not in `least` to `most`. */
static int take_number(struct parser *parser, int least, int most)
{
    const char *digits = parser->at;
    size_t len = strspn(digits, "0123456789");
    if (len == 0 || len > 2) {
        return -1;
    }
    int value = len == 1 ? digits[0] - '0' : (digits[0] - '0') * 10 + digits[1] - '0';
    parser->at += len;
    return value >= least && value <= most ? value : -1;
}

/* Consumes a value of the current field: a number, a name, or a name's first three letters. Returns -1 if there is
 * none. */
static int take_value(struct parser *parser)
{
    const struct field *field = &fields[parser->id];
    for (int i = 0; field->names != nullptr && field->names[i] != nullptr; i++) {
        const char *name = field->names[i];
        if (take(parser, name) || take(parser, (const char[]){name[0], name[1], name[2], 0})) {
            return i + field->least;
        }
    }
    return take_number(parser, field->least, field->most);
}

/* ---- elements of a list ---- */

/* Consumes the number after a "/". Returns that step, or 0 if it is invalid. */
static int take_step(struct parser *parser)
{
    bool is_positive = isdigit((unsigned char)parser->at[strspn(parser->at, "0")]);
    int step = take_number(parser, 1, fields[parser->id].size);
    if (step < 0 && is_positive) {
        parser->hint = "a step can't be longer than its field: write a longer period as in @every 90m";
    }
    return step < 0 ? 0 : step;
}

/* Consumes `*`, a value or a range, each with an optional step, and adds the matching values to `bits`. */
static bool take_range(struct parser *parser, uint64_t *bits)
{
    const struct field *field = &fields[parser->id];
    int first = field->least;
    int last = field->least + field->size - 1;
    if (!take(parser, "*") && !take(parser, "?")) {
        first = take_value(parser);
        if (take(parser, "-")) {
            last = take_value(parser);
            /* At the end of a range, as in sat-sun, Sunday counts as 7. */
            last = parser->id == WEEKDAY && last == 0 && first > 0 ? WEEK_DAYS : last;
        } else {
            first = parser->id == WEEKDAY && first == WEEK_DAYS ? 0 : first;
            last = *parser->at == '/' ? last : first;
        }
    }
    if (first < 0 || last < first) {
        parser->hint = first >= 0 && last >= 0 ? "a range must ascend: split it in two, as in 22-23,0-2" : nullptr;
        return false;
    }
    int step = take(parser, "/") ? take_step(parser) : 1;
    for (int value = first; step > 0 && value <= last; value += step) {
        *bits |= UINT64_C(1) << (parser->id == WEEKDAY ? value % WEEK_DAYS : value);
    }
    return step > 0;
}

/* Consumes a day of the month in one of the forms L, L-3, LW and 15W. */
static bool take_relative_day(struct parser *parser, struct cron *cron)
{
    if (take(parser, "LW")) {
        cron->last_workday = true;
        return true;
    }
    if (take(parser, "L")) {
        int before = take(parser, "-") ? take_number(parser, 0, MONTH_DAYS_MAX - 1) : 0;
        cron->days_before_last |= before >= 0 ? UINT32_C(1) << before : 0;
        return before >= 0;
    }
    int day = take_value(parser);
    if (day < 0 || !take(parser, "W")) {
        return false;
    }
    cron->nearest_workdays |= UINT32_C(1) << day;
    return true;
}

/* Consumes a weekday in one of the forms 5L, L5 and 5#2, each with an optional offset such as +2. */
static bool take_relative_weekday(struct parser *parser, struct cron *cron)
{
    bool is_last = take(parser, "L");
    int weekday = take_value(parser);
    if (weekday < 0) {
        return false;
    }
    struct relative_weekday day = {.weekday = weekday % WEEK_DAYS};
    if (!is_last && !take(parser, "L")) {
        day.nth = take(parser, "#") ? take_number(parser, 1, WEEKS_MAX) : -1;
    }
    if (day.nth < 0) {
        parser->hint = *parser->at == '+' ? offset_hint : nullptr;
        return false;
    }
    bool is_earlier = take(parser, "-");
    if (is_earlier || take(parser, "+")) {
        int days = take_number(parser, 0, CRON_OFFSET_DAYS);
        if (days < 0) {
            parser->hint = offset_hint;
            return false;
        }
        day.offset_days = is_earlier ? -days : days;
    }
    cron_days_add(cron, day);
    return true;
}

static bool take_element(struct parser *parser, struct cron *cron, uint64_t *bits)
{
    const char *begin = parser->at;
    if ((parser->id == DAY && take_relative_day(parser, cron)) ||
        (parser->id == WEEKDAY && take_relative_weekday(parser, cron))) {
        return true;
    }
    parser->at = begin;
    return parser->hint == nullptr && take_range(parser, bits);
}

/* ---- fields ---- */

static int shown_len(const char *word)
{
    size_t len = strcspn(word, CRON_BLANKS);
    return len < 60 ? (int)len : 60;
}

static bool field_parse(enum field_id id, const char *word, struct cron *cron, uint64_t *bits, char *why, size_t size)
{
    const struct field *field = &fields[id];
    struct parser parser = {.id = id, .at = word};
    bool is_valid;
    do {
        is_valid = take_element(&parser, cron, bits);
    } while (is_valid && take(&parser, ","));
    if (is_valid && parser.at == word + strcspn(word, CRON_BLANKS)) {
        return true;
    }
    if (parser.hint != nullptr) {
        (void)snprintf(why, size, "\"%.*s\": %s", shown_len(word), word, parser.hint);
    } else {
        (void)snprintf(why, size, "\"%.*s\" isn't %s: a list of *, numbers from %d to %d, ranges and steps (%s)",
                       shown_len(word), word, field->name, field->least, field->most, field->examples);
    }
    return false;
}

/* Stores the start of the first FIELDS words of `text` in `words`. Returns the total number of words. */
static size_t split(const char *text, const char *words[FIELDS])
{
    size_t count = 0;
    for (text += strspn(text, CRON_BLANKS); *text != 0; text += strspn(text, CRON_BLANKS), count++) {
        if (count < FIELDS) {
            words[count] = text;
        }
        text += strcspn(text, CRON_BLANKS);
    }
    return count;
}

static bool is_word(const char *word, const char *name)
{
    size_t len = strcspn(word, CRON_BLANKS);
    return len == strlen(name) && strncasecmp(word, name, len) == 0;
}

/* Returns the five fields that a nickname such as @daily stands for, or NULL if `word` is not a nickname. */
static const char *nickname_expand(const char *word)
{
    for (size_t i = 0; i < _Countof(nicknames); i++) {
        if (is_word(word, nicknames[i].name)) {
            return nicknames[i].means;
        }
    }
    return nullptr;
}

static bool is_restricted(const char *word)
{
    return word[0] != '*' && word[0] != '?';
}

static bool has_weekday_number(const char *word)
{
    for (size_t i = 0; i < strcspn(word, CRON_BLANKS); i++) {
        if (isdigit((unsigned char)word[i]) && (i == 0 || word[i - 1] == ',')) {
            return true;
        }
    }
    return false;
}

static bool fields_parse(const char *const words[FIELDS], struct cron *cron, char *why, size_t why_size)
{
    uint64_t bits[FIELDS] = {0};
    *cron = (struct cron){.either_day = is_restricted(words[DAY]) && is_restricted(words[WEEKDAY])};
    for (int id = 0; id < FIELDS; id++) {
        if (!field_parse((enum field_id)id, words[id], cron, &bits[id], why, why_size)) {
            return false;
        }
    }
    cron->seconds = bits[SECOND];
    cron->minutes = bits[MINUTE];
    cron->hours = (uint32_t)bits[HOUR];
    cron->days = (uint32_t)bits[DAY];
    cron->months = (uint32_t)bits[MONTH];
    cron->weekdays = (uint32_t)bits[WEEKDAY];
    cron->is_wildcard = !is_restricted(words[MINUTE]) || !is_restricted(words[HOUR]);
    cron->follows_clock = cron->hours == ALL_HOURS;
    return true;
}

static bool is_ascii(const char *text)
{
    while (*text != 0 && (unsigned char)*text < 0x80) {
        text++;
    }
    return *text == 0;
}

/* Parses the text after "@at". */
static bool at_parse(const char *text, struct cron *cron, char *why, size_t why_size)
{
    *cron = (struct cron){.kind = CRON_AT};
    const char *rest = datetime_read_wall_time(text + strspn(text, CRON_BLANKS), &cron->at_local_s);
    if (rest == nullptr || rest[strspn(rest, CRON_BLANKS)] != 0) {
        (void)snprintf(why, why_size,
                       "@at takes a valid date and time in the job's time zone, as in @at 2027-01-08 02:00");
        return false;
    }
    return true;
}

/* Parses the text after "@every", which must have a start ("from …"). A period without a start needs no time zone, so
 * `struct timetable` represents it, and it is not a cron expression. */
static bool every_parse(const char *text, struct cron *cron, char *why, size_t why_size)
{
    if (!cron_parse_period(text, cron, why, why_size)) {
        return false;
    }
    if (cron->kind != CRON_PERIOD) {
        (void)snprintf(why, why_size, "this period needs a start, as in @every 2w from 2027-01-03 01:00");
        return false;
    }
    return true;
}

static bool expression_parse(const char *text, struct cron *cron, char *why, size_t why_size)
{
    const char *words[FIELDS + 1] = {"0"}; /* the default for the seconds, if there are only five fields */
    size_t count = split(text, words + 1);
    if (count > 0 && is_word(words[1], "@at")) {
        return at_parse(words[1] + strlen("@at"), cron, why, why_size);
    }
    if (count > 0 && is_word(words[1], "@every")) {
        return every_parse(words[1] + strlen("@every"), cron, why, why_size);
    }
    if (count == 1 && is_word(words[1], "@manual")) {
        *cron = (struct cron){.kind = CRON_MANUAL};
        return true;
    }
    if (count > 0 && words[1][0] == '@') {
        const char *expanded = count == 1 ? nickname_expand(words[1]) : nullptr;
        if (expanded == nullptr) {
            (void)snprintf(
                why, why_size,
                "\"%.60s\" is none of @hourly, @daily, @weekly, @monthly, @yearly, @every 1h, @at TIME, @manual",
                words[1]);
            return false;
        }
        count = split(expanded, words + 1);
    }
    if (count != FIELDS - 1 && count != FIELDS) {
        (void)snprintf(why, why_size,
                       "an expression has 5 fields (minute, hour, day of the month, month, day of the week), or 6 with "
                       "seconds first, not %zu",
                       count);
        return false;
    }
    bool has_seconds = count == FIELDS;
    if (has_seconds && (words[1 + HOUR][0] == '?' || words[1 + MONTH][0] == '?')) {
        (void)snprintf(why, why_size,
                       "six fields begin with the seconds, but the ? suggests that these end with a year, as in AWS: "
                       "remove the year, or write * for the ?");
        return false;
    }
    const char *const *all = has_seconds ? words + 1 : words;
    if (!fields_parse(all, cron, why, why_size)) {
        return false;
    }
    cron->may_be_quartz = has_seconds && all[DAY][0] == '?' && has_weekday_number(all[WEEKDAY]);
    return true;
}

bool cron_parse(const char *text, struct cron *cron, char *why, size_t why_size)
{
    if (!is_ascii(text)) {
        (void)snprintf(why, why_size, "a character isn't ASCII, such as a no-break space or a curly quote: retype it");
        return false;
    }
    text += strspn(text, CRON_BLANKS);
    if (strncasecmp(text, "DST=", strlen("DST=")) != 0) {
        return expression_parse(text, cron, why, why_size);
    }
    size_t len = strcspn(text, CRON_BLANKS);
    const char *rest = text + len + strspn(text + len, CRON_BLANKS);
    if (len != strlen(CRON_DST_MARKER) || memcmp(text, CRON_DST_MARKER, len) != 0 || strchr(rest, '=') != nullptr ||
        strncasecmp(rest, "@every", strlen("@every")) == 0) {
        (void)snprintf(why, why_size,
                       "write " CRON_DST_MARKER
                       " directly before the fields, as in CRON_TZ=Europe/Berlin " CRON_DST_MARKER " */5 0-6 * * *");
        return false;
    }
    if (!expression_parse(rest, cron, why, why_size)) {
        return false;
    }
    cron->follows_clock = cron->is_wildcard;
    return true;
}
