#include "agent/crontab/crontab.h"

#include <ctype.h>
#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/bom.h"

#define BLANKS         " \t"
#define NO_BREAK_SPACE "\xc2\xa0"

enum { TIME_FIELDS = 5, ITEMS_MAX = 200000 };

struct parser {
    struct crontab *crontab;
    size_t capacity;
    int line;
    bool has_users;
    bool has_seconds;
};

static bool __attribute__((format(printf, 2, 3))) fail(struct parser *parser, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(parser->crontab->why, sizeof parser->crontab->why, format, arguments);
    va_end(arguments);
    parser->crontab->error_line = parser->line;
    return false;
}

static bool add(struct parser *parser, struct crontab_item item)
{
    struct crontab *crontab = parser->crontab;
    if (crontab->count == ITEMS_MAX) {
        return fail(parser, "the file has more than %d jobs, variables and settings: split it", ITEMS_MAX);
    }
    if (crontab->count == parser->capacity) {
        parser->capacity = parser->capacity == 0 ? 64 : 2 * parser->capacity;
        struct crontab_item *items = reallocarray(crontab->items, parser->capacity, sizeof *items);
        if (items == nullptr) {
            return fail(parser, "out of memory");
        }
        crontab->items = items;
    }
    item.line = parser->line;
    crontab->items[crontab->count++] = item;
    return true;
}

static char *skip_blanks(char *text)
{
    return text + strspn(text, BLANKS);
}

static void trim_end(char *text)
{
    for (size_t len = strlen(text); len > 0 && strchr(BLANKS, text[len - 1]) != nullptr; len--) {
        text[len - 1] = 0;
    }
}

/* Terminates the next word of *rest in place, returns it, and advances *rest. Returns "" at the end of the line. */
static char *take_word(char **rest)
{
    char *word = *rest;
    char *end = word + strcspn(word, BLANKS);
    *rest = skip_blanks(end);
    *end = 0;
    return word;
}

static bool is_quote(char c)
{
    return c == '"' || c == '\'';
}

/* ---- variables ---- */

bool crontab_parse_variable(char *line, const char **name, const char **value)
{
    char *name_end = line + strcspn(line, BLANKS "=");
    char *equals = skip_blanks(name_end);
    if (name_end == line || *equals != '=') {
        return false;
    }
    char *text = skip_blanks(equals + 1);
    trim_end(text);
    size_t len = strlen(text);
    if (len >= 2 && is_quote(text[0]) && text[len - 1] == text[0]) {
        text[len - 1] = 0;
        text++;
    } else if (is_quote(text[0])) {
        return false;
    }
    *name_end = 0;
    *name = line;
    *value = text;
    return true;
}

/* ---- comments ---- */

static bool parse_setting(struct parser *parser, enum crontab_kind kind, char **rest)
{
    char *name = *rest;
    char *value = name + strcspn(name, BLANKS "=");
    if (value == name || *value != '=') {
        return fail(parser, "\"%.60s\" isn't KEY=VALUE, as in # baton: attempts=3 on_failure=\"notify ops\"", name);
    }
    *value++ = 0;
    *rest = value;
    if (!is_quote(*value)) {
        return add(parser, (struct crontab_item){kind, .name = name, .value = take_word(rest)});
    }
    char *end = strchr(value + 1, *value);
    if (end == nullptr || strchr(BLANKS, end[1]) == nullptr) {
        return fail(parser, "%.60s: the value begins with a quote, so it must end with the same one", name);
    }
    *end = 0;
    *rest = skip_blanks(end + 1);
    return add(parser, (struct crontab_item){kind, .name = name, .value = value + 1});
}

/* If `text` begins with `prefix`, ignoring case, returns the rest without its leading blanks. Otherwise returns
 * NULL. */
static char *after(char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0 ? skip_blanks(text + strlen(prefix)) : nullptr;
}

static bool looks_like_job(const char *text)
{
    size_t len = strspn(text, "0123456789*?/,-" BLANKS);
    return text[0] == '@' || (len >= strlen("0 0 * ") && memchr(text, '*', len) != nullptr);
}

/* Whether `text` consists only of KEY=VALUE pairs, up to its end or another #. An ordinary sentence that mentions a
 * setting has other words too, and does not match. */
static bool looks_like_settings(char *text)
{
    do {
        char *equals = skip_blanks(text + strcspn(text, BLANKS "=:"));
        if (!isalpha((unsigned char)*text) || *equals != '=') {
            return false;
        }
        char *value = skip_blanks(equals + 1);
        char *closing = is_quote(*value) ? strchr(value + 1, *value) : nullptr;
        text = closing != nullptr ? closing : value;
        text = skip_blanks(text + strcspn(text, BLANKS));
    } while (*text != 0 && *text != '#');
    return true;
}

/* Recognizes a settings comment with a mistyped beginning, such as "baton hosts=each" without the colon. Returns the
 * correct beginning and sets *settings to what follows, or returns NULL for an ordinary comment. */
static const char *find_intended_prefix(char *text, char **settings)
{
    static const char *const forms[][2] = {
        {"defaults", "baton defaults:"}, {"default", "baton defaults:"}, {"", "baton:"}};
    static const char separators[] = BLANKS ":;,._-";
    char *second = after(text, "baton");
    for (size_t i = 0; second != nullptr && i < _Countof(forms); i++) {
        char *rest = after(second + strspn(second, separators), forms[i][0]);
        if (rest == nullptr) {
            continue;
        }
        rest += strspn(rest, separators);
        bool begins_word = strchr(BLANKS ":;", rest[-1]) != nullptr; /* false for a comment such as BATON_TTL=1m */
        if (begins_word && looks_like_settings(rest)) {
            *settings = rest;
            return forms[i][1];
        }
    }
    return nullptr;
}

/* Adds the settings of a comment with a mistyped beginning: all of them, or none if one can't be obeyed. */
static bool parse_mistyped(struct parser *parser, const char *intended, char *rest)
{
    struct crontab *crontab = parser->crontab;
    const size_t count = crontab->count;
    enum crontab_kind kind = strcmp(intended, "baton:") == 0 ? CRONTAB_SETTING : CRONTAB_DEFAULT;
    while (*rest != 0) {
        struct crontab_item *item = parse_setting(parser, kind, &rest) ? &crontab->items[crontab->count - 1] : nullptr;
        if (item == nullptr || !crontab_may_obey(item->name, item->value)) {
            crontab->count = count;
            return add(parser, (struct crontab_item){CRONTAB_MISTYPED, .intended = intended});
        }
        item->intended = intended;
    }
    return true;
}

static bool parse_comment(struct parser *parser, char *text)
{
    char *rest = after(text, "baton:");
    enum crontab_kind kind = rest != nullptr ? CRONTAB_SETTING : CRONTAB_DEFAULT;
    rest = rest != nullptr ? rest : after(text, "baton defaults:");
    if (rest == nullptr) {
        const char *prefix = find_intended_prefix(text, &rest);
        if (prefix != nullptr) {
            return parse_mistyped(parser, prefix, rest);
        }
        return !looks_like_job(text) || add(parser, (struct crontab_item){.kind = CRONTAB_DISABLED});
    }
    while (*rest != 0) {
        if (!parse_setting(parser, kind, &rest)) {
            return false;
        }
    }
    return true;
}

/* ---- jobs ---- */

static char *skip_words(char *text, int count)
{
    for (int i = 0; i < count; i++) {
        text = skip_blanks(text + strcspn(text, BLANKS));
    }
    return text;
}

/* Returns how many words the date and time at `text` take: 1 if they are joined by a T, else 2. */
static int count_date_fields(const char *text)
{
    return text[strcspn(text, BLANKS ":")] == ':' ? 1 : 2;
}

/* Whether `text` begins with the "from DATE" of an @every line. If no date follows, the word `from` is the name of a
 * command or a user. */
static bool is_period_start(char *text)
{
    return strcspn(text, BLANKS) == strlen("from") && strncasecmp(text, "from", strlen("from")) == 0 &&
           isdigit((unsigned char)*skip_words(text, 1));
}

static int count_time_fields(const char *first, char *rest)
{
    if (strcasecmp(first, "@at") == 0) {
        return 1 + count_date_fields(rest);
    }
    if (strcasecmp(first, "@every") == 0) {
        return is_period_start(skip_words(rest, 1)) ? 3 + count_date_fields(skip_words(rest, 2)) : 2;
    }
    return first[0] == '@' ? 1 : TIME_FIELDS;
}

static bool is_year(const char *text)
{
    size_t len = strcspn(text, BLANKS);
    return strspn(text, "0123456789*?/,-") == len &&
           (text[0] == '*' || text[0] == '?' || strspn(text, "0123456789") == 4);
}

/* Whether the next word looks like a weekday field, and not like a command such as `monitor` or `7z`. The timetable's
 * parser validates the field later. */
static bool is_weekday(const char *text)
{
    static const char *const days[] = {"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
    size_t len = strcspn(text, BLANKS "0123456789*?/,-#Ll");
    for (size_t i = 0; len >= 3 && i < _Countof(days); i++) {
        if (strncasecmp(text, days[i], len) == 0) {
            return true;
        }
    }
    return strspn(text, "0123456789*?L") > 0 && strspn(text, "0123456789*?/#Ll") == strcspn(text, BLANKS ",-+");
}

/* Takes the time fields from *rest, and joins them in place with single spaces. */
static const char *take_timetable(char **rest, bool has_seconds)
{
    char *timetable = take_word(rest);
    int fields = count_time_fields(timetable, *rest) + (has_seconds ? 1 : 0);
    for (int i = 1; i < fields && **rest != 0; i++) {
        char *end = timetable + strlen(timetable);
        const char *field = take_word(rest);
        *end = ' ';
        memmove(end + 1, field, strlen(field) + 1);
    }
    return timetable;
}

static bool begins_with_time_field(const char *text)
{
    size_t len = strcspn(text, BLANKS);
    return len > 0 && text[0] != '/' && strspn(text, "0123456789*?/,-") == len && strcspn(text, "*?") < len;
}

static bool parse_job(struct parser *parser, char *line)
{
    if (strchr("0123456789*?@", line[0]) == nullptr) {
        return fail(parser, "\"%.60s\" is neither a job (five time fields and a command) nor NAME=value%s", line,
                    strchr(line, '=') != nullptr ? "; a value that begins with a quote must end with it" : "");
    }
    bool may_have_year = parser->has_seconds && line[0] != '@';
    bool has_seconds =
        may_have_year && is_weekday(skip_words(line, TIME_FIELDS)) && is_year(skip_words(line, TIME_FIELDS + 1));
    struct crontab_item job = {.kind = CRONTAB_JOB, .timetable = take_timetable(&line, has_seconds)};
    if (may_have_year && (is_year(line) || (isdigit((unsigned char)line[0]) && is_weekday(line))) &&
        strcmp(take_word(&line), "*") != 0) {
        return fail(parser, "the last of six or seven time fields is the year, which must be *; seconds need seven");
    }
    if (strstr(job.timetable, NO_BREAK_SPACE) != nullptr) {
        return fail(parser, "the time fields have a no-break space, as text from a web page can: use plain spaces");
    }
    if (begins_with_time_field(line)) {
        return fail(
            parser,
            "a crontab line has five time fields, without seconds or years; --seconds reads those of supercronic");
    }
    job.user = parser->has_users ? take_word(&line) : nullptr;
    trim_end(line);
    job.command = line;
    if (line[0] == 0 || line[0] == '%') {
        return fail(parser, "the job has no command: write five time fields, %sthen the command",
                    parser->has_users ? "the user, " : "");
    }
    return add(parser, job);
}

static bool parse_line(struct parser *parser, char *line)
{
    struct crontab_item variable = {.kind = CRONTAB_VARIABLE};
    line = skip_blanks(line);
    if (line[0] == '#') {
        return parse_comment(parser, skip_blanks(line + strspn(line, "#")));
    }
    if (crontab_parse_variable(line, &variable.name, &variable.value)) {
        return add(parser, variable);
    }
    return line[0] == 0 || parse_job(parser, line);
}

/* ---- the file ---- */

static int compare_jobs(const void *left, const void *right)
{
    const struct crontab_item *a = left;
    const struct crontab_item *b = right;
    int order = strcmp(a->command, b->command);
    order = order != 0 ? order : strcmp(a->timetable, b->timetable);
    return order != 0 || a->user == nullptr ? order : strcmp(a->user, b->user);
}

static void keep_item(void *item)
{
    (void)item; /* crontab->items owns the item */
}

static bool count_repeats(struct parser *parser)
{
    void *tree = nullptr; /* a tsearch tree with the latest job of each set of identical jobs */
    bool has_memory = true;
    for (size_t i = 0; has_memory && i < parser->crontab->count; i++) {
        struct crontab_item *item = &parser->crontab->items[i];
        struct crontab_item **latest = item->kind == CRONTAB_JOB ? tsearch(item, &tree, compare_jobs) : &item;
        has_memory = latest != nullptr;
        if (has_memory && *latest != item) {
            item->repeats = (*latest)->repeats + 1;
            *latest = item;
        }
    }
    tdestroy(tree, keep_item);
    return has_memory || fail(parser, "out of memory");
}

static bool parse_file(struct parser parser, char *text, size_t len)
{
    const char *end = text + len;
    *parser.crontab = (struct crontab){0};
    for (char *line = text + bom_length(text); line < end;) {
        size_t line_len = strcspn(line, "\n");
        parser.line++;
        if (line + line_len < end && line[line_len] == 0) {
            return fail(&parser, "the line contains a NUL byte: save the file as UTF-8, not UTF-16");
        }
        line[line_len > 0 && line[line_len - 1] == '\r' ? line_len - 1 : line_len] = 0;
        if (strchr(line, '\r') != nullptr) {
            return fail(&parser, "the line has a carriage return in it: end lines with LF or CRLF");
        }
        if (!parse_line(&parser, line)) {
            return false;
        }
        line += line_len + 1;
    }
    return count_repeats(&parser);
}

bool crontab_parse(char *text, size_t len, bool has_users, struct crontab *crontab)
{
    return parse_file((struct parser){.crontab = crontab, .has_users = has_users}, text, len);
}

bool crontab_parse_with_seconds(char *text, size_t len, bool has_users, struct crontab *crontab)
{
    return parse_file((struct parser){.crontab = crontab, .has_users = has_users, .has_seconds = true}, text, len);
}
