/* Takes a job's variables from the text of its environment file.
 *
 * Many such files were written for a shell or a dotenv library, which expand variables and allow a comment after a
 * value. Values are read as systemd reads them, and a line whose author probably meant something else is a *fault*,
 * which sets no variable. Unlike in systemd, a line with `export` counts. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "run/spec/environment_file.h"
#include "shared/system/environment_syntax.h"

struct parser {
    struct words assignments; /* the "NAME=value" entries so far, in the file's order */
    struct environment_file *file;
};

#define LOWER "abcdefghijklmnopqrstuvwxyz"
#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Guesses whether the author expected the $ at `dollar` in `value` to be expanded. Passwords and their hashes contain $
 * too, so $NAME without braces counts only if it is a well-known variable, one that the file has set earlier, or a word
 * of its own like $DB_USER, $APP/, /$APP or a leading $base/. The dynamic linker and MQTT have such words
 * themselves. */
static bool is_expansion(const struct parser *parser, const char *value, const char *dollar)
{
    if (dollar[1] == '{') {
        return environment_name_length(dollar + 2) > 0 && strchr(dollar, '}') != nullptr;
    }
    if (dollar[1] == '(') {
        return islower((unsigned char)dollar[2]) && dollar[strlen(dollar) - 1] == ')';
    }
    char name[64];
    char listed[sizeof name + 2];
    size_t len = environment_name_length(dollar + 1);
    (void)snprintf(name, sizeof name, "%.*s", (int)len, dollar + 1);
    (void)snprintf(listed, sizeof listed, " %s ", name);
    bool is_word = len >= 3 && (dollar == value || !isalnum((unsigned char)dollar[-1])) &&
                   strstr(" ORIGIN LIB PLATFORM SYS share queue aws ", listed) == nullptr;
    bool is_upper = strspn(name, UPPER "_0123456789") == len;
    bool is_directory = dollar[len + 1] == '/' && (is_upper || (dollar == value && strspn(name, LOWER "_") == len));
    bool ends_path = dollar > value && dollar[-1] == '/' && dollar[len + 1] == 0;
    return (is_word && (is_directory || (is_upper && (ends_path || strchr(name, '_') != nullptr)))) ||
           strstr(" PATH HOME HOSTNAME USER LOGNAME PWD TMPDIR ", listed) != nullptr ||
           words_get(&parser->assignments, name) != nullptr;
}

/* Whether the value ends like that of NAME=value; export NAME. */
static bool ends_with_export(const char *value)
{
    const char *last = strrchr(value, ';');
    return last != nullptr && strncmp(last + 1 + strspn(last + 1, " \t"), "export ", strlen("export ")) == 0 &&
           strchr(last, '=') == nullptr;
}

/* Returns what is wrong with the line, or NULL. */
static const char *find_fault(const struct parser *parser, const struct environment_line *line)
{
    const struct environment_findings *findings = &line->findings;
    if (line->yaml_name != nullptr) {
        return "sets nothing: write NAME=value instead of NAME: value, or start a comment with #";
    }
    if (line->value == nullptr) {
        return line->is_source ? "can't read another file: copy that file's variables into this one" : nullptr;
    }
    if (line->name == nullptr) {
        return "sets nothing: write NAME=value, with only letters, digits and _ in the name";
    }
    /* If a later line has quotes too, its opening quote closes this value, and text follows. */
    const char *next_line = strchr(line->value, '\n');
    if (line->lacks_quote ||
        (next_line != nullptr && strchr(next_line, '=') != nullptr && findings->has_shell_syntax)) {
        return "lacks a closing quote";
    }
    if ((line->is_exported && findings->has_substitution) || findings->has_command) {
        return "has a $ or ` that is not expanded: write the value out, or put it in single quotes";
    }
    if (findings->has_comment) {
        return "has a comment after its value: move it to a line of its own, or put the whole value in quotes";
    }
    if (findings->reference != nullptr && is_expansion(parser, line->value, findings->reference)) {
        return "has a $ that is not expanded: write the value out, or put it in single quotes to keep the $";
    }
    if (findings->has_shell_syntax && (line->is_exported || ends_with_export(line->value))) {
        return "has a value that a shell would read differently: write one export NAME='value' on each line, without ~";
    }
    return findings->has_shell_syntax && strncmp(line->value, "~/", 2) == 0
               ? "has a ~ that is not expanded: write the path out, or put it in quotes to keep the ~"
               : nullptr;
}

/* Whether the value of a faulty line may have swallowed the assignment of another variable. */
static bool may_hide_others(const struct environment_line *line)
{
    const char *second_word = line->value + strcspn(line->value, " \t\n;");
    return strchr(second_word, '=') != nullptr &&
           (line->lacks_quote ||
            (line->findings.has_shell_syntax && (line->is_exported || strchr(line->value, '\n') != nullptr)));
}

/* Drops the faults of a variable that a later line sets. */
static void forget_faults(struct words *faults, const char *name)
{
    size_t len = strlen(name);
    size_t kept = 0;
    for (size_t i = 0; i < faults->count; i++) {
        char *fault = faults->list[i];
        faults->list[i] = nullptr;
        if (strncmp(fault, name, len) == 0 && fault[len] == '=') {
            free(fault);
        } else {
            faults->list[kept++] = fault;
        }
    }
    faults->count = kept;
}

static void take_line(struct parser *parser, const struct environment_line *line)
{
    const char *fault = find_fault(parser, line);
    const char *name = line->yaml_name != nullptr ? line->yaml_name : "";
    if (line->name != nullptr && (fault == nullptr || !may_hide_others(line))) {
        name = line->name;
    }
    if (strncmp(name, "BATON_", strlen("BATON_")) == 0) {
        return;
    }
    if (fault != nullptr) {
        words_add(&parser->file->faults, "%s=line %d %s", name, line->number, fault);
    } else if (line->value != nullptr) {
        forget_faults(&parser->file->faults, name);
        words_add(&parser->assignments, "%s=%s", name, line->value);
    }
}

/* Fills `file->variables` from the assignments. If a name is assigned several times, the last value is used. */
static bool set_variables(struct environment_file *file, const struct words *assignments)
{
    if (assignments->count > ENVIRONMENT_FILE_VARIABLES_MAX) {
        (void)snprintf(file->message, sizeof file->message, "it sets more than %d variables",
                       ENVIRONMENT_FILE_VARIABLES_MAX);
        file->is_invalid = true;
        return false;
    }
    for (size_t i = assignments->count; i-- > 0;) {
        words_set_if_absent(&file->variables, assignments->list[i]);
    }
    if (assignments->is_broken || file->variables.is_broken || file->faults.is_broken) {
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
