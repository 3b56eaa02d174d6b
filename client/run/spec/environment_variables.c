/* Takes a job's variables from the text of its environment file.
 *
 * Many such files were written for a shell or a dotenv library, which expand variables and allow a comment after a
 * value. Values are read as systemd reads them, and a line whose author probably meant something else gets a warning.
 * Unlike in systemd, a line with `export` counts. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "run/spec/environment_file.h"
#include "shared/system/environment_syntax.h"

struct parser {
    struct words assignments; /* the "NAME=value" entries so far, in the file's order */
    struct environment_file *file;
};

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
        return environment_name_length(dollar + 2) > 0 && strchr(dollar, '}') != NULL;
    }
    if (dollar[1] == '(') {
        return islower((unsigned char)dollar[2]) && dollar[strlen(dollar) - 1] == ')';
    }
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s", (int)environment_name_length(dollar + 1), dollar + 1);
    return strcmp(name, "PATH") == 0 || strcmp(name, "HOME") == 0 || words_get(&parser->assignments, name) != NULL;
}

static void warn_of_value(struct parser *parser, const struct environment_line *line)
{
    const struct environment_findings *findings = &line->findings;
    if (findings->has_comment) {
        warn(parser, line->number,
             "has a comment that becomes part of the value: move it to a line of its own, or put the whole value in "
             "quotes");
    } else if (findings->reference != NULL && is_expansion(parser, findings->reference)) {
        warn(parser, line->number,
             "has a $ that is not expanded: write the value out, or put it in single quotes to keep the $");
    } else if (line->is_exported && findings->has_shell_syntax) {
        warn(parser, line->number,
             "has a value that a shell would read differently: write one export NAME='value' on each line, without ~");
    }
}

/* ---- lines ---- */

static void take_line(struct parser *parser, const struct environment_line *line)
{
    int number = line->number;
    if (line->value == NULL) {
        if (line->is_yaml) {
            warn(parser, number, "is ignored: write NAME=value instead of NAME: value, or start a comment with #");
        }
    } else if (line->name == NULL) {
        warn_of_invalid(parser, number, "is ignored: write NAME=value, with only letters, digits and _ in the name");
    } else if (strncmp(line->name, "BATON_", strlen("BATON_")) == 0) {
        warn_of_invalid(parser, number, "is ignored: names that start with BATON_ are reserved");
    } else if (line->is_exported && line->findings.has_substitution) {
        warn_of_invalid(parser, number,
                        "is ignored: $ and ` are not expanded, so write the value out, or put it in single quotes");
    } else {
        if (line->lacks_quote) {
            warn_of_invalid(parser, number, "lacks a closing quote, so its value is the rest of the file");
        } else {
            warn_of_value(parser, line);
        }
        words_add(&parser->assignments, "%s=%s", line->name, line->value);
    }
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
    struct parser parser = {.file = file};
    struct environment_reader reader = environment_reader_of(text);
    struct environment_line line;
    while (parser.assignments.count <= ENVIRONMENT_FILE_VARIABLES_MAX && environment_read_line(&reader, &line)) {
        take_line(&parser, &line);
    }
    bool is_set = set_variables(file, &parser.assignments);
    words_close(&parser.assignments);
    return is_set;
}
