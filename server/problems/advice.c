#include "problems/advice.h"

#include "core/model/fleet.h"

static void lines_add(struct buffer *lines, struct slice line)
{
    struct slice rest = buffer_slice(lines);
    for (struct slice other; lines_next(&rest, &other);) {
        if (slice_equal(other, line)) {
            return;
        }
    }
    if (line.len > 0) {
        buffer_printf(lines, "%.*s\n", SLICE_PRINT(line));
    }
}

/* ---- commands ---- */

static void append_quoted(struct buffer *text, struct slice word)
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@~/-";
    bool needs_quotes = word.len == 0 || word.base[0] == '~';
    for (size_t i = 0; i < word.len; i++) {
        needs_quotes |= memchr(safe, word.base[i], sizeof safe - 1) == NULL;
    }
    buffer_append(text, "'", needs_quotes ? 1 : 0);
    for (size_t i = 0; i < word.len; i++) {
        buffer_append(text, "'\\'", word.base[i] == '\'' ? 3 : 0);
        buffer_append(text, &word.base[i], 1);
    }
    buffer_append(text, "'", needs_quotes ? 1 : 0);
}

void advice_add(struct advice *advice, const char *verb, struct slice argument)
{
    buffer_printf(&advice->commands, "baton %s", verb);
    if (slice_is_present(argument)) {
        buffer_printf(&advice->commands, slice_begins(argument, slice_of("-")) ? " -- " : " ");
        append_quoted(&advice->commands, argument);
    }
    buffer_printf(&advice->commands, "\n");
}

void advice_add_option(struct advice *advice, const char *option, struct slice value)
{
    CHECK(advice->commands.len > 0);
    advice->commands.len--;
    buffer_printf(&advice->commands, " %s", option);
    if (slice_is_present(value)) {
        buffer_printf(&advice->commands, slice_begins(value, slice_of("-")) ? "=" : " ");
        append_quoted(&advice->commands, value);
    }
    buffer_printf(&advice->commands, "\n");
}

void advice_set_alternative(struct advice *advice, const char *purpose, struct advice *other)
{
    buffer_printf(&advice->alternative, "%s: %.*s", purpose, (int)other->commands.len - 1, other->commands.base);
    advice_close(other);
}

/* ---- the commands of several jobs in one list ---- */

#define TRIGGER "baton trigger "
#define WAIT    " --wait"

/* A trigger's line up to the end of its job's id. Absent for any other command. */
static struct slice trigger_stem(struct slice line)
{
    size_t len = strlen(TRIGGER);
    if (!slice_begins(line, slice_of(TRIGGER))) {
        return slice_of(NULL);
    }
    while (len < line.len && line.base[len] != ' ' && line.base[len] != '@') {
        len++;
    }
    return (struct slice){line.base, len};
}

static bool line_waits(struct slice line)
{
    return line.len >= strlen(WAIT) && memcmp(line.base + line.len - strlen(WAIT), WAIT, strlen(WAIT)) == 0;
}

/* A child's commands have a trigger with --wait for each ancestor. If that has a trigger of its own, the list keeps only this one,
 * which then waits, in the earlier of both places. */
static void advice_merge_line(struct advice *advice, struct slice line)
{
    const struct slice stem = trigger_stem(line);
    struct slice rest = buffer_slice(&advice->commands);
    for (struct slice other; slice_is_present(stem) && lines_next(&rest, &other);) {
        if (slice_equal(stem, trigger_stem(other)) && (line_waits(line) || line_waits(other))) {
            const struct slice own = line_waits(line) ? other : line;
            struct buffer commands = {0};
            buffer_append(&commands, advice->commands.base, (size_t)(other.base - advice->commands.base));
            buffer_printf(&commands, "%.*s%s\n", SLICE_PRINT(own), line_waits(own) ? "" : WAIT);
            buffer_append_slice(&commands, rest);
            buffer_close(&advice->commands);
            advice->commands = commands;
            return;
        }
    }
    lines_add(&advice->commands, line);
}

void advice_merge(struct advice *advice, const struct advice *effect)
{
    if (effect->only_reads || advice->awaits_start) {
        return;
    }
    if (advice->only_reads) {
        buffer_clear(&advice->commands);
        advice->only_reads = false;
    }
    struct slice commands = buffer_slice(&effect->commands);
    struct slice line;
    if (effect->begins_with_root) {
        (void)lines_next(&commands, &line);
    }
    while (lines_next(&commands, &line)) {
        advice_merge_line(advice, line);
    }
}

void advice_close(struct advice *advice)
{
    buffer_close(&advice->commands);
    buffer_close(&advice->alternative);
}
