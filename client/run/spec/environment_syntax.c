/* The syntax of an environment file, as systemd.exec(5) describes it. A byte order mark and CRLF are accepted too. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "run/spec/environment_file.h"

#define BLANKS          " \t"
#define LINE_ENDS       "\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* An assignment is decoded in place, so `out` never passes `at`. */
struct parser {
    char *at, *out;
    int line;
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

/* A backslash joins two lines, or protects the next character. Within double quotes it stays unless that one is special. */
static void read_escape(struct parser *parser, bool is_quoted)
{
    parser->at += strncmp(parser->at, "\\\r\n", 3) == 0 ? 2 : 1;
    if (is_at(parser, LINE_ENDS)) {
        (void)next(parser);
    } else if (*parser->at != 0) {
        if (is_quoted && !is_at(parser, "\"\\`$")) {
            *parser->out++ = '\\';
        }
        copy_next(parser);
    }
}

/* False: the file ends before the closing quote. */
static bool read_quoted(struct parser *parser)
{
    char quote = next(parser);
    while (*parser->at != 0 && *parser->at != quote) {
        if (quote == '"' && *parser->at == '\\') {
            read_escape(parser, true);
        } else {
            copy_next(parser);
        }
    }
    return *parser->at != 0 && next(parser) == quote;
}

/* Quoted parts, then the rest of the line, in which quotes and # are ordinary characters. Returns as read_quoted. */
static bool read_value(struct parser *parser)
{
    bool is_closed = true;
    for (skip(parser, BLANKS); is_at(parser, "'\""); skip(parser, BLANKS)) {
        is_closed = read_quoted(parser);
    }
    char *end = parser->out;
    while (*parser->at != 0 && !is_at(parser, LINE_ENDS)) {
        bool is_blank = is_at(parser, BLANKS);
        if (*parser->at == '\\') {
            read_escape(parser, false);
        } else {
            copy_next(parser);
        }
        end = is_blank ? end : parser->out;
    }
    skip(parser, LINE_ENDS);
    *end = 0;
    return is_closed;
}

/* Returns a warning, or NULL. */
static const char *read_assignment(struct parser *parser, char *equals, struct words *assignments)
{
    const char *name = parser->at;
    while (isalnum((unsigned char)*parser->at) || *parser->at == '_') {
        parser->at++;
    }
    int len = (int)(parser->at - name);
    skip(parser, BLANKS);
    bool is_name = len > 0 && !isdigit((unsigned char)name[0]) && parser->at == equals;
    parser->at = equals + 1;
    const char *value = parser->out = parser->at;
    bool is_closed = read_value(parser);
    if (!is_name) {
        return "is ignored: write NAME=value, without export, and with only letters, digits and _ in the name";
    }
    if (strncmp(name, "BATON_", strlen("BATON_")) == 0) {
        return "is ignored: names that start with BATON_ are reserved";
    }
    words_add(assignments, "%.*s=%s", len, name, value);
    return is_closed ? NULL : "lacks a closing quote, so its value is the rest of the file";
}

/* The last assignment to a name counts. */
static bool set_variables(struct environment_file *file, const struct words *assignments)
{
    if (assignments->count > ENVIRONMENT_FILE_VARIABLES_MAX) {
        (void)snprintf(file->message, sizeof file->message, "it sets more than %d variables",
                       ENVIRONMENT_FILE_VARIABLES_MAX);
        return false;
    }
    for (size_t i = assignments->count; i-- > 0;) {
        words_set(&file->variables, assignments->list[i]);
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
    struct words assignments = {0};
    struct parser parser = {.line = 1};
    parser.at = strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0 ? text + strlen(BYTE_ORDER_MARK) : text;
    for (skip(&parser, BLANKS LINE_ENDS); *parser.at != 0; skip(&parser, BLANKS LINE_ENDS)) {
        char *equals = strpbrk(parser.at + 1, "=" LINE_ENDS);
        if (is_at(&parser, "#;") || equals == NULL || *equals != '=') {
            parser.at += strcspn(parser.at, LINE_ENDS);
            continue;
        }
        int line = parser.line;
        const char *warning = read_assignment(&parser, equals, &assignments);
        if (warning != NULL && file->message[0] == 0) {
            (void)snprintf(file->message, sizeof file->message, "line %d %s", line, warning);
        }
    }
    bool is_set = set_variables(file, &assignments);
    words_close(&assignments);
    return is_set;
}
