/* Parses argv from left to right. Each element is a long option, a group of short options, or an argument. Environment
 * variables are read afterwards, and only for options that were not given, so an option can override an invalid
 * variable. */
#include "base/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/global_options.h"
#include "base/options_hint.h"
#include "base/words.h"
#include "lib/result.h"
#include "shared/system/errors.h"
#include "shared/system/text.h"
#include "shared/time/duration.h"

enum { ENTRIES_MAX = 128 };

struct parser {
    const struct usage *usage;
    struct option_entry common[COMMON_OPTIONS];
    const struct option_entry *entries[ENTRIES_MAX]; /* the subcommand's own options, then the common ones */
    bool is_given[ENTRIES_MAX];
    int count;
    struct arguments *arguments;
    int least; /* the minimum number of arguments, not counting a command that follows */
    int most;
};

/* ---- values ---- */

bool options_parse_number(const char *text, uint64_t *number)
{
    char *end;
    uint64_t value = strtoull(text, &end, 10);
    bool is_valid = text[0] >= '0' && text[0] <= '9' && *end == 0 && value >> 53 == 0;
    *number = is_valid ? value : *number;
    return is_valid;
}

static bool flag_parse(const char *text, bool *flag)
{
    bool yes = strcmp(text, "1") == 0 || strcmp(text, "true") == 0;
    if (!yes && strcmp(text, "0") != 0 && strcmp(text, "false") != 0) {
        return false;
    }
    *flag = yes;
    return true;
}

static bool list_parse(const char *text, struct words *list)
{
    for (;; text++) {
        text += strspn(text, " ");
        size_t len = strcspn(text, ",");
        words_add(list, "%.*s", (int)len, text);
        text += len;
        if (len == 0 || *text == 0) {
            return len > 0 && !list->is_broken;
        }
    }
}

static void empty_set(const struct option_entry *entry)
{
    if (entry->text != nullptr) {
        *entry->text = "";
    } else {
        *(entry->number != nullptr ? entry->number : entry->duration_ms) = OPTION_EMPTY;
    }
}

/* Parses `value` and stores it for `entry`, or prints an error and returns false. `from` names the value's source in
 * that error, such as "--ttl" or "BATON_TTL". */
static bool value_set(const struct usage *usage, const struct option_entry *entry, const char *value, const char *from)
{
    const char *wanted = nullptr;
    if (entry->as_typed != nullptr) {
        *entry->as_typed = value;
    }
    if (entry->may_be_empty && value[0] == 0) {
        empty_set(entry);
    } else if (entry->text != nullptr) {
        int at = 0;
        while (at < entry->repeats_max && entry->text[at] != nullptr) {
            at++;
        }
        if (at > 0 && at == entry->repeats_max) {
            command_complain(at == 1 ? "%s can be given only once" : "%s can be given at most %d times", from, at);
            return false;
        }
        entry->text[at] = value;
        bool is_bad_path = strcmp(entry->value, "FILE") == 0 && name_has_control(value);
        wanted = value[0] == 0 ? "a value that isn't empty"
                 : is_bad_path ? "a path without control characters"
                               : nullptr;
    } else if (entry->duration_ms != nullptr) {
        wanted = duration_parse(value, entry->duration_ms) ? nullptr : "a duration such as " DURATION_FORMS;
    } else if (entry->number != nullptr) {
        wanted = options_parse_number(value, entry->number) ? nullptr : "a whole number";
    } else if (entry->pairs != nullptr) {
        words_add(entry->pairs, "%s", value);
        wanted = strchr(value, '=') != nullptr && !entry->pairs->is_broken ? nullptr : "KEY=VALUE";
    } else if (entry->list != nullptr) {
        wanted = list_parse(value, entry->list) ? nullptr : "one value, or several with commas between them";
    } else {
        wanted = flag_parse(value, entry->flag) ? nullptr : "1 or 0";
    }
    if (wanted != nullptr) {
        command_complain("%s requires %s, not \"%.200s\" (see baton %s --help)", from, wanted, value, usage->name);
    }
    return wanted == nullptr;
}

/* ---- option lookup ---- */

/* `table` may be NULL. */
static void entries_add(struct parser *parser, const struct option_entry *table)
{
    for (; table != nullptr && table->name != nullptr; table++) {
        parser->entries[parser->count++] = table;
    }
}

/* Finds an option by the first `len` bytes of `name`, or by `letter` if `name` is NULL, and marks it as given. Returns
 * NULL if there is no such option. */
static const struct option_entry *entry_find(struct parser *parser, const char *name, size_t len, char letter)
{
    for (int i = 0; i < parser->count; i++) {
        const struct option_entry *entry = parser->entries[i];
        if (name == nullptr ? entry->letter == letter
                            : strlen(entry->name) == len && memcmp(entry->name, name, len) == 0) {
            parser->is_given[i] = true;
            return entry;
        }
    }
    return nullptr;
}

static void complain_unknown(const struct parser *parser, const char *option)
{
    const char *names[ENTRIES_MAX + 2] = {nullptr};
    for (int i = 0; i < parser->count; i++) {
        names[i] = parser->entries[i]->name;
    }
    names[parser->count] = "help";
    char name[64];
    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(option, "="), option);
    const char *nearest = strncmp(name, "--", 2) == 0 ? options_hint_option(name + 2, names) : nullptr;
    if (nearest != nullptr) {
        command_complain("there is no option %.200s: did you mean --%s? (see baton %s --help)", option, nearest,
                         parser->usage->name);
    } else {
        command_complain("there is no option %.200s (see baton %s --help)", option, parser->usage->name);
    }
}

static void complain_surplus(const struct parser *parser, const char *text)
{
    const struct usage *usage = parser->usage;
    const char *names[ENTRIES_MAX + 1] = {nullptr};
    for (int i = 0; i < parser->count; i++) {
        names[i] = parser->entries[i]->name;
    }
    const char *option = options_hint_argument(text, names);
    for (int i = 0; option != nullptr && i < parser->count; i++) {
        const struct option_entry *entry = parser->entries[i];
        if (strcmp(entry->name, option) == 0 && entry->value != nullptr && !parser->is_given[i]) {
            command_complain("\"%.200s\" is one argument too many: did you mean --%s %s? (see baton %s --help)", text,
                             option, entry->value, usage->name);
            return;
        }
    }
    command_complain("\"%.200s\" is one argument too many: baton %s %s (see baton %s --help)", text, usage->name,
                     usage->arguments[0] != 0 ? usage->arguments : "takes only options", usage->name);
}

/* ---- help ---- */

enum { HELP_WIDTH = 80 };

/* Prints `len` bytes of `text` and then `more` as one wrapped paragraph. Newlines in them become spaces. */
static void print_paragraph(const char *text, size_t len, const char *more, size_t column, size_t indent)
{
    char *joined;
    if (asprintf(&joined, "%.*s%s", (int)len, text, more) < 0) {
        abort();
    }
    for (char *at = joined; (at = strchr(at, '\n')) != nullptr;) {
        *at = ' ';
    }
    text_print_prose(stdout, joined, (struct text_margins){column, indent, HELP_WIDTH});
    putchar('\n');
    free(joined);
}

/* Prints a subcommand's description as wrapped paragraphs. An empty line ends a paragraph, and each indented line is a
 * paragraph of its own. */
static void print_about(const char *text)
{
    while (*text != 0) {
        size_t indent = strspn(text, " ");
        size_t len = strcspn(text, "\n");
        while (indent == 0 && len > 0 && text[len] != 0 && strchr("\n ", text[len + 1]) == nullptr) {
            len += 1 + strcspn(text + len + 1, "\n");
        }
        print_paragraph(text, len, "", 0, indent > 0 ? indent + 2 : 0);
        text += len + (text[len] == '\n');
    }
}

/* Prints example commands. A long one is continued on the next line with a backslash, but never within quotes or a
 * shell comment. */
static void print_example(const char *text)
{
    for (int indent = 2; *text != 0;) {
        size_t len = strcspn(text, "\n");
        size_t cut = 0;
        char quote = 0;
        for (size_t i = 1; i < len && (cut == 0 || indent + i + 2 <= HELP_WIDTH) && text[0] != '#' && text[i] != '#';
             i++) {
            if (text[i] == '"' || text[i] == '\'') {
                quote = quote == 0 ? text[i] : quote == text[i] ? 0 : quote;
            }
            cut = quote == 0 && text[i] == ' ' && text[i - 1] != ' ' ? i : cut;
        }
        bool is_cut = indent + len > HELP_WIDTH && cut > 0;
        len = is_cut ? cut : len;
        printf("%*s%.*s%s\n", indent, "", (int)len, text, is_cut ? " \\" : "");
        text += len + (text[len] != 0);
        indent = is_cut ? 4 : 2;
    }
}

static void print_entries(const struct option_entry *entry)
{
    enum { COLUMN = 26 };
    for (; entry != nullptr && entry->name != nullptr; entry++) {
        if (entry->help == nullptr) {
            continue;
        }
        char letter[8] = "    ";
        if (entry->letter != 0) {
            (void)snprintf(letter, sizeof letter, "-%c, ", entry->letter);
        }
        int len = printf("  %s--%s%s%s", letter, entry->name, entry->value != nullptr ? " " : "",
                         entry->value != nullptr ? entry->value : "");
        if (len > COLUMN - 2) {
            len = 0;
            putchar('\n');
        }
        char variable[64] = "";
        if (entry->variable != nullptr) {
            (void)snprintf(variable, sizeof variable, " [%s]", entry->variable);
        }
        printf("%*s", COLUMN - len, "");
        print_paragraph(entry->help, strlen(entry->help), variable, COLUMN, COLUMN);
    }
}

/* Returns the next line of `lines` that starts with the exit code `code`, or with no code if that is -1. The search
 * starts after the line `after`, or at the top if that is NULL. Returns NULL if there is no further such line. */
static const char *exit_line(const char *lines, int code, const char *after)
{
    const char *line = after == nullptr ? lines : strchr(after, '\n');
    for (; line != nullptr && line[0] != 0; line = strchr(line, '\n')) {
        line += line[0] == '\n';
        bool has_code = line[0] >= '0' && line[0] <= '9';
        if (code < 0 ? !has_code : has_code && strtol(line, nullptr, 10) == code) {
            return line;
        }
    }
    return nullptr;
}

/* Prints the exit codes in ascending order. A subcommand's own text for a code replaces the standard text. */
static void print_exits(const struct usage *usage)
{
    static const struct {
        int code;
        const char *text;
        bool is_asking; /* listed only for subcommands that use the service */
    } usual[] = {
        {EXIT_DONE, "0    success", false},
        {EXIT_REFUSED, "1    rejected by the service: held by another client, paused, not found, …", true},
        {EXIT_USAGE, "64   usage error or invalid value", false},
        {EXIT_OUTPUT, "74   a file, or standard output, can't be read or written", false},
        {EXIT_DENIED, "77   denied: the API token is missing, unknown or lacks permission", true},
        {EXIT_UNAVAILABLE, "125  the service is unavailable, or the result is unknown", true},
    };
    const char *own = usage->exits != nullptr ? usage->exits : "";
    for (int code = -1; code <= 255; code++) {
        const char *line = exit_line(own, code, nullptr);
        for (size_t i = 0; line == nullptr && i < _Countof(usual); i++) {
            bool is_said = !usual[i].is_asking || (usage->common != nullptr && !(usage->command_follows && code == 1));
            line = usual[i].code == code && is_said ? usual[i].text : nullptr;
        }
        for (; line != nullptr; line = exit_line(own, code, line)) {
            printf("  ");
            print_paragraph(line, strcspn(line, "\n"), "", 2, strlen("  125  "));
        }
    }
}

static void print_help(const struct parser *parser)
{
    const struct usage *usage = parser->usage;
    printf("usage: baton %s [options]%s%s\n\n", usage->name, usage->arguments[0] != 0 ? " " : "", usage->arguments);
    print_about(usage->about);
    putchar('\n');
    if (usage->example != nullptr) {
        printf("example:\n");
        print_example(usage->example);
        putchar('\n');
    }
    printf("options:\n");
    print_entries(usage->options);
    print_entries(usage->more_options);
    print_entries(parser->common);
    printf("  -h, --help              show this help\n\nexit codes:\n");
    print_exits(usage);
}

/* ---- parsing ---- */

/* The result of parsing one element of argv. STEP_REST means that the rest of argv is another program's command line
 * (see `command_follows`). */
enum step { STEP_NEXT, STEP_HELP, STEP_WRONG, STEP_REST };

static enum step entry_take(struct parser *parser, const struct option_entry *entry, const char *value,
                            const char *from)
{
    if (entry->flag != nullptr) {
        *entry->flag = true;
        return STEP_NEXT;
    }
    if (value == nullptr) {
        command_complain("%s requires a value: %s %s (see baton %s --help)", from, from, entry->value,
                         parser->usage->name);
        return STEP_WRONG;
    }
    return value_set(parser->usage, entry, value, from) ? STEP_NEXT : STEP_WRONG;
}

/* Parses "--name" or "--name=value". `next` is the following element of argv, and `*used` is set if that was taken as
 * the value. */
static enum step take_long(struct parser *parser, const char *option, const char *next, bool *used)
{
    size_t len = strcspn(option + 2, "=");
    const char *value = option[2 + len] == '=' ? option + 2 + len + 1 : nullptr;
    if (strcmp(option, "--help") == 0) {
        return STEP_HELP;
    }
    const struct option_entry *entry = entry_find(parser, option + 2, len, 0);
    if (entry == nullptr) {
        complain_unknown(parser, option);
        return STEP_WRONG;
    }
    if (entry->flag != nullptr && value != nullptr) {
        command_complain("--%s takes no value (see baton %s --help)", entry->name, parser->usage->name);
        return STEP_WRONG;
    }
    *used = entry->flag == nullptr && value == nullptr;
    char from[64];
    (void)snprintf(from, sizeof from, "--%s", entry->name);
    return entry_take(parser, entry, *used ? next : value, from);
}

/* Parses a group of short options, such as "-v", "-vt10m" or "-vt 10m". `next` and `used` are as for take_long. */
static enum step take_letters(struct parser *parser, const char *option, const char *next, bool *used)
{
    for (const char *at = option + 1; *at != 0; at++) {
        const struct option_entry *entry = entry_find(parser, nullptr, 0, *at);
        if (entry == nullptr && *at == 'h') {
            return STEP_HELP;
        }
        char from[] = {'-', *at, 0};
        if (entry == nullptr) {
            complain_unknown(parser, at == option + 1 ? option : from);
            return STEP_WRONG;
        }
        bool ends = entry->flag == nullptr;
        *used = ends && at[1] == 0;
        enum step step = entry_take(parser, entry, *used ? next : at + 1, from);
        if (ends || step != STEP_NEXT) {
            return step;
        }
    }
    return STEP_NEXT;
}

static enum step take_argument(struct parser *parser, const char *text)
{
    struct arguments *arguments = parser->arguments;
    if (arguments->count == parser->most) {
        if (parser->usage->command_follows) {
            return STEP_REST;
        }
        complain_surplus(parser, text);
        return STEP_WRONG;
    }
    arguments->list[arguments->count++] = text;
    return STEP_NEXT;
}

static enum step parse_all(struct parser *parser, int argc, char **argv)
{
    bool options_over = false;
    for (int i = 1; i < argc; i++) {
        const char *text = argv[i];
        bool used = false;
        enum step step;
        if (options_over || text[0] != '-' || text[1] == 0) {
            step = take_argument(parser, text);
        } else if (strcmp(text, "--") == 0) {
            options_over = true;
            step = parser->usage->command_follows ? STEP_REST : STEP_NEXT;
            i += parser->usage->command_follows;
        } else if (text[1] == '-') {
            step = take_long(parser, text, argv[i + 1], &used);
        } else {
            step = take_letters(parser, text, argv[i + 1], &used);
        }
        i += used;
        if (step == STEP_REST) {
            parser->arguments->command = argv + i;
            return STEP_NEXT;
        }
        if (step != STEP_NEXT) {
            return step;
        }
    }
    return STEP_NEXT;
}

static bool variables_take(struct parser *parser)
{
    for (int i = 0; i < parser->count; i++) {
        const struct option_entry *entry = parser->entries[i];
        const char *value = parser->is_given[i] || entry->variable == nullptr ? nullptr : getenv(entry->variable);
        if (value != nullptr && value[0] != 0 && !value_set(parser->usage, entry, value, entry->variable)) {
            return false;
        }
    }
    return true;
}

static void count_arguments(struct parser *parser)
{
    const char *word = parser->usage->arguments;
    while (*word != 0 && strncmp(word, "[--]", strlen("[--]")) != 0) {
        parser->least += word[0] != '[';
        word += strcspn(word, " ");
        parser->most = word[-1] == '.' ? OPTIONS_ARGUMENTS : parser->most + 1;
        word += strspn(word, " ");
    }
}

int options_parse(const struct usage *usage, int argc, char **argv, struct arguments *arguments)
{
    struct parser parser = {.usage = usage, .arguments = arguments};
    entries_add(&parser, usage->options);
    entries_add(&parser, usage->more_options);
    if (usage->common != nullptr) {
        common_options(usage->common, parser.common);
        entries_add(&parser, parser.common);
    }
    *arguments = (struct arguments){.command = argv + argc};
    count_arguments(&parser);
    enum step step = parse_all(&parser, argc, argv);
    if (step == STEP_HELP) {
        print_help(&parser);
        return EXIT_DONE;
    }
    if (step != STEP_NEXT || !variables_take(&parser) || (usage->common != nullptr && !common_check(usage->common))) {
        return EXIT_USAGE;
    }
    if (arguments->count < parser.least) {
        command_complain("missing argument: baton %s %s (see baton %s --help)", usage->name, usage->arguments,
                         usage->name);
        return EXIT_USAGE;
    }
    return OPTIONS_GO_ON;
}

int options_skip_common(int argc, char **argv)
{
    struct common common;
    struct parser parser = {0};
    common_options(&common, parser.common);
    entries_add(&parser, parser.common);
    int i = 1;
    while (i < argc && argv[i][0] == '-') {
        const char *text = argv[i];
        bool is_long = text[1] == '-';
        const struct option_entry *entry =
            entry_find(&parser, is_long ? text + 2 : nullptr, is_long ? strcspn(text + 2, "=") : 0, text[1]);
        if (entry == nullptr) {
            return i;
        }
        bool has_value = is_long ? strchr(text, '=') != nullptr : text[2] != 0;
        i += entry->flag != nullptr || has_value ? 1 : 2;
    }
    return i < argc ? i : argc;
}
