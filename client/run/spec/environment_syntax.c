/* The parser for environment files, in the syntax that systemd.exec(5) describes. A byte order mark, CRLF and `export`
 * are accepted too.
 *
 * Many such files were written for a shell or a dotenv library, which expand variables and allow a comment after a
 * value. This parser reads values as systemd does, and warns about a line whose author probably meant something
 * else. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "run/spec/environment_file.h"

#define BLANKS          " \t"
#define LINE_ENDS       "\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* The parts of a value that a shell or a dotenv library would read differently. They decide which warning a line
 * gets. */
struct findings {
    bool has_substitution; /* the value has $ or ` outside single quotes */
    const char *reference; /* points to a $ in the decoded value that a shell would expand; NULL: none */
    bool has_comment;
    bool has_shell_syntax; /* outside quotes, the value has a second word, an operator, a quote or a leading ~ */
};

/* Values are decoded in place: the parser reads at `at` and writes at `out`, which never gets ahead of `at`. */
struct parser {
    char *at, *out;
    int line;
    struct findings findings; /* for the current value */
    struct words assignments; /* the "NAME=value" entries so far, in the file's order */
    struct environment_file *file;
};

static char next(struct parser *parser)
{
    parser->line += *parser->at == '\n';
    return *parser->at++;
}

static void copy_next(struct parser *parser)
{
    char byte = next(parser);
    *parser->out++ = byte;
}

static bool is_at(const struct parser *parser, const char *set)
{
    return *parser->at != 0 && strchr(set, *parser->at) != NULL;
}

static void skip(struct parser *parser, const char *set)
{
    while (is_at(parser, set)) {
        (void)next(parser);
    }
}

static size_t name_length(const char *text)
{
    size_t len = 0;
    while (isalnum((unsigned char)text[len]) || text[len] == '_') {
        len++;
    }
    return isdigit((unsigned char)text[0]) ? 0 : len;
}

/* Reads a backslash and the character after it. Before a line end, the backslash joins the two lines. Otherwise it
 * makes the next character literal and is dropped, except that within double quotes it is kept unless that character is
 * ", \, ` or $. */
static void read_escape(struct parser *parser, bool is_quoted)
{
    parser->at += strncmp(parser->at, "\\\r\n", 3) == 0 ? 2 : 1;
    if (is_at(parser, LINE_ENDS)) {
        (void)next(parser);
    } else if (*parser->at != 0) {
        if (is_quoted && !is_at(parser, "\"\\`$")) {
            *parser->out++ = '\\';
        }
        parser->findings.has_substitution |= is_at(parser, "$`");
        copy_next(parser);
    }
}

/* Reads a character, or an escape sequence, outside single quotes. */
static void read_character(struct parser *parser, bool is_quoted)
{
    if (*parser->at == '\\') {
        read_escape(parser, is_quoted);
        return;
    }
    struct findings *findings = &parser->findings;
    findings->has_substitution |= is_at(parser, "$`");
    if (*parser->at == '$' && (findings->reference == NULL || parser->at[1] == '{')) {
        findings->reference = parser->out;
    }
    copy_next(parser);
}

/* Reads a string in single or double quotes. Returns false if the file ends before the closing quote. */
static bool read_quoted(struct parser *parser)
{
    char quote = next(parser);
    while (*parser->at != 0 && *parser->at != quote) {
        if (quote == '"') {
            read_character(parser, true);
        } else {
            copy_next(parser);
        }
    }
    return *parser->at != 0 && next(parser) == quote;
}

/* Reads the rest of the line, in which quotes and # are ordinary characters, and drops trailing blanks. `is_new_word`
 * says that a blank or a closing quote precedes this part. */
static void read_unquoted(struct parser *parser, bool is_new_word)
{
    struct findings *findings = &parser->findings;
    char *end = parser->out;
    findings->has_shell_syntax = is_at(parser, "~");
    while (*parser->at != 0 && !is_at(parser, LINE_ENDS)) {
        bool is_blank = is_at(parser, BLANKS);
        findings->has_comment |= is_new_word && is_at(parser, "#");
        findings->has_shell_syntax |= (is_new_word && !is_blank) || is_at(parser, ";&|<>'\"");
        read_character(parser, false);
        end = is_blank ? end : parser->out;
        is_new_word = is_blank;
    }
    skip(parser, LINE_ENDS);
    *end = 0;
}

/* Reads a value, which consists of any number of quoted parts and then an unquoted part. Returns false if a closing
 * quote is missing. */
static bool read_value(struct parser *parser)
{
    const char *start = parser->out = parser->at;
    bool is_closed = true;
    parser->findings = (struct findings){0};
    for (skip(parser, BLANKS); is_at(parser, "'\""); skip(parser, BLANKS)) {
        is_closed = read_quoted(parser);
    }
    read_unquoted(parser, parser->at != start);
    return is_closed;
}

/* ---- warnings ---- */

static void warn(struct parser *parser, int line, const char *warning)
{
    if (parser->file->warnings.count < ENVIRONMENT_FILE_LINE_WARNINGS_MAX) {
        words_add(&parser->file->warnings, "line %d %s", line, warning);
    }
}

static void warn_of_invalid(struct parser *parser, int line, const char *warning)
{
    if (parser->file->message[0] == 0) {
        (void)snprintf(parser->file->message, sizeof parser->file->message, "line %d %s", line, warning);
    }
    warn(parser, line, warning);
}

/* Guesses whether the author expected the $ at `dollar` to be expanded. Passwords and their hashes contain $ too, so
 * $NAME without braces counts only if NAME is PATH, HOME or a variable that the file has set earlier. */
static bool is_expansion(const struct parser *parser, const char *dollar)
{
    if (dollar[1] == '{') {
        return name_length(dollar + 2) > 0 && strchr(dollar, '}') != NULL;
    }
    if (dollar[1] == '(') {
        return islower((unsigned char)dollar[2]) && dollar[strlen(dollar) - 1] == ')';
    }
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s", (int)name_length(dollar + 1), dollar + 1);
    return strcmp(name, "PATH") == 0 || strcmp(name, "HOME") == 0 || words_get(&parser->assignments, name) != NULL;
}

static void warn_of_value(struct parser *parser, int line, bool is_exported)
{
    const struct findings *findings = &parser->findings;
    if (findings->has_comment) {
        warn(parser, line,
             "has a comment that becomes part of the value: move it to a line of its own, or put the whole value in "
             "quotes");
    } else if (findings->reference != NULL && is_expansion(parser, findings->reference)) {
        warn(parser, line,
             "has a $ that is not expanded: write the value out, or put it in single quotes to keep the $");
    } else if (is_exported && findings->has_shell_syntax) {
        warn(parser, line,
             "has a value that a shell would read differently: write one export NAME='value' on each line, without ~");
    }
}

/* ---- lines ---- */

static bool skip_export(struct parser *parser)
{
    const size_t len = strlen("export");
    size_t blanks = strncmp(parser->at, "export", len) == 0 ? strspn(parser->at + len, BLANKS) : 0;
    bool is_exported = blanks > 0 && parser->at[len + blanks] != '='; /* a variable may be named export */
    parser->at += is_exported ? len + blanks : 0;
    return is_exported;
}

static void read_assignment(struct parser *parser, char *equals)
{
    int line = parser->line;
    bool is_exported = skip_export(parser);
    const char *name = parser->at;
    size_t len = name_length(name);
    bool is_name = len > 0 && name + len + strspn(name + len, BLANKS) == equals;
    const char *value = parser->at = equals + 1;
    bool is_closed = read_value(parser);
    if (!is_name) {
        warn_of_invalid(parser, line, "is ignored: write NAME=value, with only letters, digits and _ in the name");
    } else if (strncmp(name, "BATON_", strlen("BATON_")) == 0) {
        warn_of_invalid(parser, line, "is ignored: names that start with BATON_ are reserved");
    } else if (is_exported && parser->findings.has_substitution) {
        warn_of_invalid(parser, line,
                        "is ignored: $ and ` are not expanded, so write the value out, or put it in single quotes");
    } else {
        if (is_closed) {
            warn_of_value(parser, line, is_exported);
        } else {
            warn_of_invalid(parser, line, "lacks a closing quote, so its value is the rest of the file");
        }
        words_add(&parser->assignments, "%.*s=%s", (int)len, name, value);
    }
}

/* Skips a comment, or a line without "=". Warns if the line looks like NAME: value. */
static void skip_line(struct parser *parser)
{
    size_t len = name_length(parser->at);
    const char *after = parser->at + len + strspn(parser->at + len, BLANKS);
    if (len > 0 && after[0] == ':' && after[1] != '/') {
        warn(parser, parser->line, "is ignored: write NAME=value instead of NAME: value, or start a comment with #");
    }
    parser->at += strcspn(parser->at, LINE_ENDS);
}

/* Fills `file->variables` from the assignments. If a name is assigned several times, the last value is used. */
static bool set_variables(struct environment_file *file, const struct words *assignments)
{
    if (assignments->count > ENVIRONMENT_FILE_VARIABLES_MAX) {
        (void)snprintf(file->message, sizeof file->message, "it sets more than %d variables",
                       ENVIRONMENT_FILE_VARIABLES_MAX);
        return false;
    }
    for (size_t i = assignments->count; i-- > 0;) {
        words_set_if_absent(&file->variables, assignments->list[i]);
    }
    if (assignments->is_broken || file->variables.is_broken) {
        words_close(&file->variables);
        (void)snprintf(file->message, sizeof file->message, "out of memory");
        return false;
    }
    return true;
}

bool environment_file_parse(struct environment_file *file, char *text)
{
    struct parser parser = {.line = 1, .file = file};
    parser.at = strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0 ? text + strlen(BYTE_ORDER_MARK) : text;
    skip(&parser, BLANKS LINE_ENDS);
    while (*parser.at != 0 && parser.assignments.count <= ENVIRONMENT_FILE_VARIABLES_MAX) {
        char *equals = strpbrk(parser.at + 1, "=" LINE_ENDS);
        if (is_at(&parser, "#;") || equals == NULL || *equals != '=') {
            skip_line(&parser);
        } else {
            read_assignment(&parser, equals);
        }
        skip(&parser, BLANKS LINE_ENDS);
    }
    bool is_set = set_variables(file, &parser.assignments);
    words_close(&parser.assignments);
    return is_set;
}
