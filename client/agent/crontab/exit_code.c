/* Finds shell lines whose exit code misreports the job's success (see exit_code.h). This is not a complete shell
 * parser. It splits a line at the shell's operators, and looks for a few known patterns. A line that matches none of
 * them gets no warning. */
#include "agent/crontab/exit_code.h"

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLANKS " \t\n"
#define BIN    "((/usr)?/bin/)?"
#define TEST   BIN "(\\[\\[?|test)"

#define NOT     "(\\\\?!|'!'|\"!\") +"
#define SYSTEMD "-[de] +['\"]?/run/systemd(/system)?/?['\"]?"

enum { NESTING_MAX = 4 };

static const char date_warning[] =
    "the date test makes the job fail on the other days: write [ ... ] || exit 0; COMMAND, or give baton a timetable "
    "such as 0 1 * * sun#2; set success_codes to 0 if the failure is meant";
static const char systemd_warning[] =
    "the test for /run/systemd/system makes the job fail on every host with systemd: write "
    "test ! -d /run/systemd/system || exit 0; COMMAND, or remove the job if a systemd timer does its work; set "
    "success_codes to 0 if the failure is meant";
static const char grep_warning[] =
    "the final grep -v decides the exit code, so the job fails if no line is left, and succeeds if it prints an error: "
    "remove the grep, or write out=$(COMMAND 2>&1); code=$?; echo \"$out\" | grep -v PATTERN; exit $code; set "
    "success_codes to 0 if grep's exit code is meant";

static bool matches(const char *text, const char *pattern)
{
    regex_t regex;
    if (regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }
    bool is_match = regexec(&regex, text, 0, nullptr, 0) == 0;
    regfree(&regex);
    return is_match;
}

/* ---- the shell's syntax ---- */

enum separator { SEPARATOR_END, SEPARATOR_AND, SEPARATOR_OR, SEPARATOR_PIPE, SEPARATOR_BACKGROUND };

struct command {
    const char *text;
    size_t len;
    enum separator next;
    bool reads_pipe;
    bool is_negated; /* the command's pipeline begins with ! */
};

/* Skips one character, or a whole escape sequence, quoted string or bracketed group. Returns the position after it. */
static const char *skip_part(const char *at)
{
    char quote = 0;
    int depth = 0;
    do {
        if (*at == '\\' && quote != '\'' && at[1] != 0) {
            at++;
        } else if (quote != 0) {
            if (*at == quote) {
                quote = 0;
            }
        } else if (strchr("'\"`", *at) != nullptr) {
            quote = *at;
        } else if (strchr("([{", *at) != nullptr) {
            depth++;
        } else if (strchr(")]}", *at) != nullptr) {
            depth--;
        }
        at++;
    } while (*at != 0 && (quote != 0 || depth > 0));
    return at;
}

static bool ends_command(const char *command, const char *at)
{
    bool is_first = at == command;
    if (*at == '#') {
        return is_first || strchr(BLANKS, at[-1]) != nullptr;
    }
    if (*at == '&' || *at == '|') { /* an operator, unless part of a redirection such as 2>&1 or &>log */
        return (is_first || strchr("<>", at[-1]) == nullptr) && strncmp(at, "&>", 2) != 0;
    }
    return *at == 0 || *at == ';' || *at == '\n';
}

static enum separator separator_at(const char *at)
{
    if (at[0] == '&') {
        return at[1] == '&' ? SEPARATOR_AND : SEPARATOR_BACKGROUND;
    }
    if (at[0] == '|') {
        return at[1] == '|' ? SEPARATOR_OR : SEPARATOR_PIPE;
    }
    return SEPARATOR_END;
}

/* Advances `command` to the next command of the line. If there is none, returns false and leaves `command`
 * unchanged. */
static bool command_advance(struct command *command)
{
    const char *start = command->text + command->len;
    start += strspn(start, BLANKS ";&|");
    while (*start == '#' || strncmp(start, "\\\n", 2) == 0) {
        start += strcspn(start, "\n");
        start += strspn(start, BLANKS ";&|");
    }
    if (*start == 0) {
        return false;
    }
    const char *end = start;
    while (!ends_command(start, end)) {
        end = skip_part(end);
    }
    bool reads_pipe = command->next == SEPARATOR_PIPE;
    *command = (struct command){.text = start,
                                .len = (size_t)(end - start),
                                .next = separator_at(end),
                                .reads_pipe = reads_pipe,
                                .is_negated = reads_pipe ? command->is_negated : *start == '!'};
    return true;
}

/* Terminates the next word of *rest in place, and returns it without its enclosing quotes. Returns NULL at the end. */
static char *take_word(char **rest)
{
    char *word = *rest + strspn(*rest, BLANKS);
    char *end = word;
    while (*end != 0 && strchr(BLANKS, *end) == nullptr) {
        end += skip_part(end) - end;
    }
    if (end == word) {
        return nullptr;
    }
    *rest = *end != 0 ? end + 1 : end;
    *end = 0;
    if (end - word >= 2 && strchr("'\"", *word) != nullptr && skip_part(word) == end) {
        end[-1] = 0;
        word++;
    }
    return word;
}

/* ---- detection of the mistakes ---- */

/* Whether `text` is a test on the output of `date`. Two kinds of test don't count, because the job is probably meant to
 * fail if they are false: a test for a file whose name contains the date, and a comparison of an age in seconds. */
static bool is_date_test(const char *text)
{
    return strstr(text, "date") != nullptr &&
           matches(text, "^(" TEST "|\\(\\().*(\\$\\(|`) *([A-Z_]+=[^ ]* +)*" BIN "date ") &&
           !matches(text, "^[^ ]+ +(! +)?-[a-z] ") && !matches(text, "%s.* -[lg][te] | -[lg][te] .*%s");
}

/* Whether `text` tests that systemd is not running. A test with an alternative (-o or ||) doesn't count, because it can
 * also be true under systemd. */
static bool is_systemd_test(const char *text)
{
    return strstr(text, "/run/systemd") != nullptr && !matches(text, " (-o|\\|\\|) ") &&
           (matches(text, "^" TEST " (.* )?" NOT SYSTEMD "( |$)") ||
            matches(text, "^! +" TEST " +" SYSTEMD "( +]]?)? *$"));
}

static const char *check_guard(const struct command *command)
{
    char text[256];
    (void)snprintf(text, sizeof text, "%.*s", (int)command->len, command->text);
    for (char *tab = text; (tab = strchr(tab, '\t')) != nullptr;) {
        *tab = ' ';
    }
    if (is_date_test(text)) {
        return date_warning;
    }
    return is_systemd_test(text) ? systemd_warning : nullptr;
}

/* Whether grep's `arguments` make it a filter that drops lines: they have -v, but not -q. With -q, grep prints nothing,
 * so its exit code is what the author wanted. Modifies `arguments`. */
static bool drops_lines(char *arguments)
{
    bool inverts = false;
    bool is_quiet = false;
    for (const char *word; (word = take_word(&arguments)) != nullptr && strcmp(word, "--") != 0;) {
        if (strncmp(word, "--", 2) == 0) {
            inverts = inverts || strncmp(word, "--inv", strlen("--inv")) == 0;
            is_quiet = is_quiet || strcmp(word, "--quiet") == 0 || strcmp(word, "--silent") == 0;
        } else if (word[0] == '-') {
            /* These options take a value: the rest of the word, or else the next word. */
            size_t flags = strcspn(word, "efmdABCD");
            inverts = inverts || memchr(word, 'v', flags) != nullptr;
            is_quiet = is_quiet || memchr(word, 'q', flags) != nullptr;
            if (strlen(word) == flags + 1) {
                (void)take_word(&arguments);
            }
        }
    }
    return inverts && !is_quiet;
}

/* Whether the command `text` is a grep that drops lines (see drops_lines). Modifies `text`. */
static bool is_grep_filter(char *text)
{
    const char *program = take_word(&text);
    while (program != nullptr && strchr(program, '=') != nullptr) { /* skip assignments, as in LC_ALL=C grep */
        program = take_word(&text);
    }
    return program != nullptr && matches(program, "(^|/)[ef]?grep$") && drops_lines(text);
}

/* Returns the LINE inside a command of the form (LINE), { LINE; } or sh -c 'LINE', else NULL. Modifies `text`. */
static const char *find_inner_line(char *text)
{
    if (*text == '(' || *text == '{') {
        text[skip_part(text) - text - 1] = 0;
        return *text != 0 ? text + 1 : nullptr;
    }
    if (strpbrk(text, "'\"") == nullptr || !matches(text, "(^|[ /])((ba|da|z)?sh|flock|su|runuser) ")) {
        return nullptr;
    }
    const char *word = take_word(&text);
    while (word != nullptr && (word[0] != '-' || word[1] == '-' || word[strlen(word) - 1] != 'c')) {
        word = take_word(&text);
    }
    return take_word(&text);
}

static const char *check_line(const char *line, int nesting);

static const char *check_last_command(const struct command *command, int nesting)
{
    char *text = strndup(command->text, command->len);
    const char *warning = nullptr;
    if (text != nullptr && command->reads_pipe && is_grep_filter(text)) {
        warning = grep_warning;
    } else if (text != nullptr && nesting < NESTING_MAX) {
        const char *inner = find_inner_line(memcpy(text, command->text, command->len));
        warning = inner != nullptr ? check_line(inner, nesting + 1) : nullptr;
    }
    free(text);
    return warning;
}

/* Returns the warning for a shell line, or NULL. The line's exit code is that of its last command, unless an earlier
 * command in the final chain of && fails. So the function checks the last command, and the tests in that chain. */
static const char *check_line(const char *line, int nesting)
{
    const char *guard_warning = nullptr;
    struct command command = {.text = line};
    for (enum separator before = SEPARATOR_END; command_advance(&command); before = command.next) {
        if (before != SEPARATOR_AND && before != SEPARATOR_PIPE) {
            guard_warning = nullptr;
        }
        if (guard_warning == nullptr && command.next == SEPARATOR_AND) {
            guard_warning = check_guard(&command);
        }
    }
    if (command.next == SEPARATOR_BACKGROUND) {
        return nullptr;
    }
    if (guard_warning != nullptr || command.is_negated) {
        return guard_warning;
    }
    return check_last_command(&command, nesting);
}

const char *exit_code_find_warning(const char *line)
{
    return check_line(line, 0);
}
