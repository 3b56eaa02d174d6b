#include "agent/reader/yaml_syntax.h"

#include <stdio.h>
#include <string.h>

enum { LINE_BYTES = 1024 };

/* ---- the scan of the tokens ---- */

/* What a scan of the file's tokens has found. Line numbers count from 1, and 0 means none. */
struct survey {
    int flow_depth;
    int block_depth;
    int anchors;    /* the number of anchors and %TAG directives */
    int values;     /* the number of documents, and of entries in lists and mappings */
    int line;       /* the line of the last token */
    int flow_line;  /* the line of the latest [ or { that is not nested in another */
    int quote_line; /* where a quoted string begins that runs on into the line of the syntax error */
};

static void survey_take(struct survey *survey, const yaml_token_t *token, int line)
{
    survey->line = (int)token->start_mark.line + 1;
    switch (token->type) {
    case YAML_FLOW_SEQUENCE_START_TOKEN:
    case YAML_FLOW_MAPPING_START_TOKEN:
        survey->flow_line = survey->flow_depth == 0 ? survey->line : survey->flow_line;
        survey->flow_depth++;
        survey->values++;
        break;
    case YAML_FLOW_ENTRY_TOKEN:
    case YAML_BLOCK_ENTRY_TOKEN:
    case YAML_DOCUMENT_START_TOKEN:
        survey->values++;
        break;
    case YAML_KEY_TOKEN:
        survey->values += survey->flow_depth == 0; /* otherwise its bracket or comma has counted */
        break;
    case YAML_FLOW_SEQUENCE_END_TOKEN:
    case YAML_FLOW_MAPPING_END_TOKEN:
        survey->flow_depth -= survey->flow_depth > 0;
        break;
    case YAML_BLOCK_SEQUENCE_START_TOKEN:
    case YAML_BLOCK_MAPPING_START_TOKEN:
        survey->block_depth++;
        break;
    case YAML_BLOCK_END_TOKEN:
        survey->block_depth--;
        break;
    case YAML_ANCHOR_TOKEN:
    case YAML_TAG_DIRECTIVE_TOKEN:
        survey->anchors++;
        break;
    case YAML_SCALAR_TOKEN:
        if ((token->data.scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE ||
             token->data.scalar.style == YAML_SINGLE_QUOTED_SCALAR_STYLE) &&
            survey->line < line && (int)token->end_mark.line + 1 == line) {
            survey->quote_line = survey->line;
        }
        break;
    default:
        break;
    }
}

static bool is_too_deep(const struct survey *survey)
{
    return survey->flow_depth + survey->block_depth > SYNTAX_DEPTH_MAX;
}

/* Scans the tokens of `text` until the end, an error, or the first token that exceeds a limit. `line` is the line of a
 * syntax error, or 0. */
static struct survey survey_make(const uint8_t *text, size_t len, int line)
{
    struct survey survey = {0};
    yaml_parser_t scanner;
    yaml_token_t token;
    if (yaml_parser_initialize(&scanner) == 0) {
        return survey;
    }
    yaml_parser_set_input_string(&scanner, text, len);
    while (!is_too_deep(&survey) && survey.anchors <= SYNTAX_ANCHORS_MAX && survey.values <= SYNTAX_VALUES_MAX &&
           yaml_parser_scan(&scanner, &token) != 0 && token.type != YAML_NO_TOKEN) {
        survey_take(&survey, &token, line);
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&scanner);
    return survey;
}

int syntax_check_limits(const uint8_t *text, size_t len, char *why, size_t why_size)
{
    struct survey survey = survey_make(text, len, 0);
    if (is_too_deep(&survey)) {
        (void)snprintf(why, why_size, "lists and mappings are nested more than %d deep", SYNTAX_DEPTH_MAX);
    } else if (survey.anchors > SYNTAX_ANCHORS_MAX) {
        (void)snprintf(why, why_size, "there are more than %d anchors and directives", SYNTAX_ANCHORS_MAX);
    } else if (survey.values > SYNTAX_VALUES_MAX) {
        (void)snprintf(why, why_size, "the file has more than %d values: split it", SYNTAX_VALUES_MAX);
    } else {
        return 0;
    }
    return survey.line;
}

/* ---- access to the text by line ---- */

/* Returns the next code unit, or -1 at the end. CRLF and CR are returned as LF. */
static int cursor_next(struct syntax_cursor *cursor)
{
    bool is_wide = cursor->encoding == YAML_UTF16LE_ENCODING || cursor->encoding == YAML_UTF16BE_ENCODING;
    size_t width = is_wide ? 2 : 1;
    size_t low = cursor->encoding == YAML_UTF16BE_ENCODING ? 1 : 0;
    const uint8_t *at = cursor->text + cursor->offset;
    if (cursor->offset + width > cursor->len) {
        return -1;
    }
    int unit = at[low] | (is_wide ? at[1 - low] << 8 : 0);
    cursor->offset += width;
    if (unit == '\r' && cursor->offset + width <= cursor->len && at[width + low] == '\n') {
        cursor->offset += width;
    }
    unit = unit == '\r' ? '\n' : unit;
    cursor->line += unit == '\n';
    return unit;
}

static int line_at(struct syntax_cursor cursor, size_t offset)
{
    cursor.len = offset < cursor.len ? offset : cursor.len;
    while (cursor_next(&cursor) >= 0) {
    }
    return cursor.line;
}

/* Copies as much of line number `line` as fits, with '_' in place of each code unit that is not ASCII. */
static void line_copy(struct syntax_cursor cursor, int line, char copy[LINE_BYTES])
{
    size_t len = 0;
    for (int unit; (unit = cursor_next(&cursor)) >= 0 && cursor.line <= line && len < LINE_BYTES - 1;) {
        if (cursor.line == line && unit != '\n') {
            copy[len++] = (char)(unit < 0x80 ? unit : '_');
        }
    }
    copy[len] = 0;
}

bool syntax_is_before_hash_word(struct syntax_cursor *cursor, yaml_mark_t mark)
{
    char line[LINE_BYTES];
    while (cursor->line <= (int)mark.line && cursor_next(cursor) >= 0) {
    }
    line_copy(*cursor, cursor->line, line);
    const char *rest = line + strnlen(line, mark.column);
    rest += strspn(rest, " \t");
    return rest[0] == '#' && rest[1] > ' ';
}

/* Returns the first line from `first` to `last` that has a no-break space outside a comment, or 0. Text that was pasted
 * from a web page often contains them. */
static int line_with_no_break_space(struct syntax_cursor cursor, int first, int last)
{
    bool is_utf8 = cursor.encoding == YAML_UTF8_ENCODING;
    bool is_comment = false;
    for (int unit, before = 0; (unit = cursor_next(&cursor)) >= 0 && cursor.line <= last; before = unit) {
        is_comment = unit == '#' || (is_comment && unit != '\n');
        if (unit == 0xa0 && (!is_utf8 || before == 0xc2) && !is_comment && cursor.line >= first) {
            return cursor.line;
        }
    }
    return 0;
}

/* ---- errors ---- */

static int explain_encoding(const yaml_parser_t *failed, struct syntax_cursor start, char *why, size_t why_size)
{
    if (strstr(failed->problem, "control") != nullptr && failed->problem_value != 0) {
        (void)snprintf(why, why_size, "remove the control character U+%04X", (unsigned)failed->problem_value);
    } else {
        (void)snprintf(why, why_size, "this line is not UTF-8: save the file as UTF-8");
    }
    return line_at(start, failed->problem_offset);
}

static bool has_unquoted_cron(const char *line)
{
    const char *key = strstr(line, "cron:");
    if (key == nullptr || memchr(line, '#', (size_t)(key - line)) != nullptr) {
        return false;
    }
    const char *value = key + strlen("cron:");
    value += strspn(value, " \t");
    return value[0] == '*' || value[0] == '@' || value[0] == '?' ||
           (value[0] != '"' && value[0] != '\'' && strstr(value, ",*") != nullptr);
}

static bool has_context(const yaml_parser_t *failed, const char *word)
{
    return failed->context != nullptr && strstr(failed->context, word) != nullptr;
}

/* Returns a hint if the failing line shows a common mistake, else NULL. */
static const char *line_hint(const yaml_parser_t *failed, const char *line)
{
    bool is_in_line = failed->problem_mark.column < strlen(line);
    const char *at = is_in_line ? line + failed->problem_mark.column : "";
    if (*at == '\t' || memchr(line, '\t', strspn(line, " \t")) != nullptr) {
        return strstr(failed->problem, "tab") != nullptr || *at == '\t' ? "YAML allows no tab here: use spaces"
                                                                        : nullptr;
    }
    if (strncmp(line, "```", 3) == 0) {
        return "remove the Markdown code fence";
    }
    if (strstr(failed->problem, "mapping values") != nullptr) {
        return "a key isn't allowed here: check the indentation and the colon of the line above, or quote a value with "
               "\": \"";
    }
    if (has_unquoted_cron(line)) {
        return SYNTAX_QUOTE_CRON;
    }
    if (has_context(failed, "alias") || has_context(failed, "anchor") || has_context(failed, "next token")) {
        return "a value begins with one of * & @ % `: quote it";
    }
    return nullptr;
}

/* Explains an unclosed quote or bracket, or a key without a colon, which libyaml reports only at a later line. Fills
 * `why` and returns the line where the construct began, or returns 0 if the error is of another kind. */
static int explain_unclosed(const yaml_parser_t *failed, const struct survey *survey, char *why, size_t why_size)
{
    int begin_line = (int)failed->context_mark.line + 1;
    if (survey->quote_line != 0 ||
        (has_context(failed, "quoted") && strstr(failed->problem, "unexpected") != nullptr)) {
        (void)snprintf(why, why_size, "the quotation mark in this line isn't closed");
        return survey->quote_line != 0 ? survey->quote_line : begin_line;
    }
    if (has_context(failed, "simple key")) {
        (void)snprintf(why, why_size, "a key needs a colon and a space after it");
        return begin_line;
    }
    if (has_context(failed, "flow") && survey->flow_depth > 0) {
        (void)snprintf(why, why_size, "a [ or { in this line isn't closed");
        return has_context(failed, "node") ? survey->flow_line : begin_line;
    }
    return 0;
}

int syntax_explain(const yaml_parser_t *failed, const uint8_t *text, size_t len, char *why, size_t why_size)
{
    const struct syntax_cursor start = {.text = text, .len = len, .encoding = failed->encoding, .line = 1};
    if (failed->problem == nullptr) {
        (void)snprintf(why, why_size, "out of memory");
        return 0;
    }
    if (failed->error == YAML_READER_ERROR) {
        return explain_encoding(failed, start, why, why_size);
    }
    int line = (int)failed->problem_mark.line + 1;
    int pasted_line = line_with_no_break_space(start, line - 1, line);
    if (pasted_line != 0) {
        (void)snprintf(why, why_size, "replace the no-break space (U+00A0) with a space");
        return pasted_line;
    }
    struct survey survey = survey_make(text, len, line);
    char copy[LINE_BYTES];
    line_copy(start, line, copy);
    const char *hint = survey.quote_line == 0 ? line_hint(failed, copy) : nullptr;
    int begin_line = hint == nullptr ? explain_unclosed(failed, &survey, why, why_size) : 0;
    if (begin_line != 0) {
        return begin_line;
    }
    (void)snprintf(why, why_size, "%s", hint != nullptr ? hint : failed->problem);
    return line;
}
