#include "shared/system/environment_syntax.h"

#include <ctype.h>
#include <string.h>

#include "lib/bom.h"

#define BLANKS    " \t"
#define LINE_ENDS "\r\n"

struct environment_reader environment_reader_of(char *text)
{
    return (struct environment_reader){.at = text + bom_length(text), .line = 1};
}

static char next(struct environment_reader *reader)
{
    reader->line += *reader->at == '\n';
    return *reader->at++;
}

static void copy_next(struct environment_reader *reader)
{
    char byte = next(reader);
    *reader->out++ = byte;
}

static bool is_at(const struct environment_reader *reader, const char *set)
{
    return *reader->at != 0 && strchr(set, *reader->at) != nullptr;
}

static void skip(struct environment_reader *reader, const char *set)
{
    while (is_at(reader, set)) {
        (void)next(reader);
    }
}

size_t environment_name_length(const char *text)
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
static void read_escape(struct environment_reader *reader, bool is_quoted)
{
    reader->at += strncmp(reader->at, "\\\r\n", 3) == 0 ? 2 : 1;
    if (is_at(reader, LINE_ENDS)) {
        (void)next(reader);
    } else if (*reader->at != 0) {
        if (is_quoted && !is_at(reader, "\"\\`$")) {
            *reader->out++ = '\\';
        }
        reader->findings.has_substitution |= is_at(reader, "$`");
        copy_next(reader);
    }
}

/* Whether the ` or $( at `opening` in the decoded value begins a command, as in `hostname` or db-$(date +%F), and not a
 * name in SQL, as in shop.`orders`, in Host(`shop`) or a part of a password. `text` is what follows it. No password
 * contains "$(date ", so that counts after any character. */
static bool begins_command(const struct environment_reader *reader, const char *opening, const char *text, char closing)
{
    if (closing == ')' && strncmp(text, "date ", strlen("date ")) == 0) {
        return true;
    }
    size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz/");
    const char *separators = closing == '`' ? "-_/" : "-_/.";
    return (opening == reader->value || strchr(separators, opening[-1]) != nullptr) && len >= 2 &&
           (text[len] == ' ' || text[len] == closing);
}

/* Call it once the whole value is decoded, because a command has to end within the value. */
static bool has_command(const struct environment_reader *reader)
{
    const char *backtick = reader->backtick;
    return (backtick != nullptr && begins_command(reader, backtick, backtick + 1, '`') &&
            strchr(backtick + 1, '`') != nullptr) ||
           (reader->command != nullptr && strchr(reader->command, ')') != nullptr);
}

/* Reads a character, or an escape sequence, outside single quotes. */
static void read_character(struct environment_reader *reader, bool is_quoted)
{
    if (*reader->at == '\\') {
        read_escape(reader, is_quoted);
        return;
    }
    struct environment_findings *findings = &reader->findings;
    findings->has_substitution |= is_at(reader, "$`");
    if (*reader->at == '$' && (findings->reference == nullptr || reader->at[1] == '{')) {
        findings->reference = reader->out;
    } else if (*reader->at == '`' && reader->backtick == nullptr) {
        reader->backtick = reader->out;
    }
    if (reader->command == nullptr && strncmp(reader->at, "$(", 2) == 0 &&
        begins_command(reader, reader->out, reader->at + 2, ')')) {
        reader->command = reader->out;
    }
    copy_next(reader);
}

/* Reads a string in single or double quotes. Returns false if the file ends before the closing quote. */
static bool read_quoted(struct environment_reader *reader)
{
    char quote = next(reader);
    while (*reader->at != 0 && *reader->at != quote) {
        if (quote == '"') {
            read_character(reader, true);
        } else {
            copy_next(reader);
        }
    }
    return *reader->at != 0 && next(reader) == quote;
}

/* Reads the rest of the line, in which quotes and # are ordinary characters, and drops trailing blanks. `is_new_word`
 * says that a blank or a closing quote precedes this part. */
static void read_unquoted(struct environment_reader *reader, bool is_new_word)
{
    struct environment_findings *findings = &reader->findings;
    char *end = reader->out;
    findings->has_shell_syntax = is_at(reader, "~");
    while (*reader->at != 0 && !is_at(reader, LINE_ENDS)) {
        bool is_blank = is_at(reader, BLANKS);
        findings->has_comment |= is_new_word && is_at(reader, "#");
        findings->has_shell_syntax |= (is_new_word && !is_blank) || is_at(reader, ";&|<>'\"");
        read_character(reader, false);
        end = is_blank ? end : reader->out;
        is_new_word = is_blank;
    }
    skip(reader, LINE_ENDS);
    *end = 0;
}

/* Reads a value, which consists of any number of quoted parts and then an unquoted part. Returns false if a closing
 * quote is missing. */
static bool read_value(struct environment_reader *reader)
{
    reader->value = reader->out = reader->at;
    reader->backtick = reader->command = nullptr;
    bool is_closed = true;
    reader->findings = (struct environment_findings){0};
    for (skip(reader, BLANKS); is_at(reader, "'\""); skip(reader, BLANKS)) {
        is_closed = read_quoted(reader);
    }
    read_unquoted(reader, reader->at != reader->value);
    reader->findings.has_command = has_command(reader);
    return is_closed;
}

/* ---- lines ---- */

static bool skip_export(struct environment_reader *reader)
{
    const size_t len = strlen("export");
    size_t blanks = strncmp(reader->at, "export", len) == 0 ? strspn(reader->at + len, BLANKS) : 0;
    bool is_exported = blanks > 0 && reader->at[len + blanks] != '='; /* a variable may be named export */
    reader->at += is_exported ? len + blanks : 0;
    return is_exported;
}

static void read_assignment(struct environment_reader *reader, char *equals, struct environment_line *line)
{
    line->is_exported = skip_export(reader);
    char *name = reader->at;
    size_t len = environment_name_length(name);
    if (len > 0 && name + len + strspn(name + len, BLANKS) == equals) {
        name[len] = 0;
        line->name = name;
    }
    line->value = reader->at = equals + 1;
    line->lacks_quote = !read_value(reader);
    line->findings = reader->findings;
}

static bool looks_like_yaml(const char *text)
{
    size_t len = environment_name_length(text);
    const char *after = text + len + strspn(text + len, BLANKS);
    return len > 0 && after[0] == ':' && after[1] != '/';
}

bool environment_read_line(struct environment_reader *reader, struct environment_line *line)
{
    for (skip(reader, BLANKS LINE_ENDS); is_at(reader, "#;"); skip(reader, BLANKS LINE_ENDS)) {
        reader->at += strcspn(reader->at, LINE_ENDS);
    }
    if (*reader->at == 0) {
        return false;
    }
    *line = (struct environment_line){.number = reader->line};
    char *end = reader->at + 1 + strcspn(reader->at + 1, "=" LINE_ENDS);
    if (*end == '=') {
        read_assignment(reader, end, line);
    } else {
        line->is_source = strncmp(reader->at, "source ", strlen("source ")) == 0 || strncmp(reader->at, ". ", 2) == 0;
        if (looks_like_yaml(reader->at)) {
            reader->at[environment_name_length(reader->at)] = 0;
            line->yaml_name = reader->at;
        }
        reader->at = end;
    }
    return true;
}

char *environment_read_word(struct environment_reader *reader)
{
    skip(reader, BLANKS LINE_ENDS);
    if (*reader->at == 0) {
        return nullptr;
    }
    char *word = reader->out = reader->at;
    reader->value = word;
    if (is_at(reader, "'\"")) {
        (void)read_quoted(reader);
    }
    while (*reader->at != 0 && !is_at(reader, BLANKS LINE_ENDS)) {
        read_character(reader, false);
    }
    skip(reader, BLANKS LINE_ENDS);
    *reader->out = 0;
    return word;
}
