/* For a terminal, all cells are stored until table_close, because the column widths are not known earlier. */
#include "base/format/table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "shared/system/text.h"

struct cell {
    char *text; /* escaped by text_escape */
    enum table_colour colour;
};

struct table {
    const struct output *output;
    struct table_column columns[TABLE_COLUMNS_MAX];
    int n;
    int at;             /* the column of the next cell */
    int piped;          /* how many cells of the current row are printed to a pipe */
    int folded;         /* the first folded column (see table.h); `n` if there is none */
    struct cell *cells; /* in row-major order */
    size_t count;
    size_t room;
    size_t widths[TABLE_COLUMNS_MAX];
    bool is_filled[TABLE_COLUMNS_MAX]; /* the column has a cell other than "-" */
};

enum { GAP = 2, SHRUNK_LEAST = 8, FOLD_LEAST_WIDTH = 40 };
static const char NOTHING[] = "-";

struct table *table_open(const struct output *output, const struct table_column *columns, int n)
{
    struct table *table = calloc(1, sizeof *table);
    if (table == nullptr || n > TABLE_COLUMNS_MAX) {
        abort();
    }
    *table = (struct table){.output = output, .n = n, .piped = n, .folded = n};
    for (int i = 0; i < n; i++) {
        table->columns[i] = columns[i];
        table->widths[i] = columns[i].title != nullptr ? text_width(columns[i].title) : 0;
    }
    return table;
}

static void keep(struct table *table, struct cell cell)
{
    if (table->count == table->room) {
        table->room = table->room == 0 ? 64 : table->room * 2;
        table->cells = reallocarray(table->cells, table->room, sizeof *table->cells);
        if (table->cells == nullptr) {
            abort();
        }
    }
    table->cells[table->count++] = cell;
    size_t width = text_width(cell.text);
    size_t *widest = &table->widths[table->at];
    *widest = width > *widest ? width : *widest;
}

void table_cell(struct table *table, enum table_colour colour, const char *text)
{
    char *escaped = text_escape(text == nullptr || text[0] == 0 ? NOTHING : text);
    table->is_filled[table->at] |= strcmp(escaped, NOTHING) != 0;
    if (table->output->is_terminal) {
        keep(table, (struct cell){escaped, colour});
    } else {
        if (table->at < table->piped) {
            (void)fprintf(table->output->file, "%s%c", escaped, table->at + 1 == table->piped ? '\n' : '\t');
        }
        free(escaped);
    }
    table->at = (table->at + 1) % table->n;
    table->piped = table->at == 0 ? table->n : table->piped;
}

void table_shorten_row(struct table *table, int columns)
{
    table->piped = columns;
}

static bool has_titles(const struct table *table)
{
    return table->columns[0].title != nullptr;
}

/* Whether a column is printed in the rows themselves, rather than folded onto extra lines (see table.h) or left out. In
 * a table with titles, a column without any value is left out, to make room for the others. */
static bool is_shown(const struct table *table, int column)
{
    return column < table->folded && (table->is_filled[column] || !has_titles(table));
}

static void fold(struct table *table)
{
    size_t room = table->output->width + GAP;
    size_t whole = 0;
    size_t least = 0;
    int fitting = 1;
    for (int i = 0; i < table->n; i++) {
        if (is_shown(table, i)) {
            /* A column that starts at least FOLD_LEAST_WIDTH before the terminal's right edge stays in the row, even if
             * it is too wide. Otherwise one long cell would move that column to an extra line in every row. */
            bool begins_early = whole + FOLD_LEAST_WIDTH <= room;
            whole += table->widths[i] + GAP;
            least += (table->columns[i].shrinks ? MIN(table->widths[i], SHRUNK_LEAST) : table->widths[i]) + GAP;
            fitting = whole <= room || begins_early ? i + 1 : fitting;
        }
    }
    if (least > room && has_titles(table) && table->output->width >= FOLD_LEAST_WIDTH) {
        table->folded = fitting;
    }
}

/* Narrows the widest column that has `shrinks`, again and again, until the table fits the terminal or no such column is
 * wider than SHRUNK_LEAST. */
static void narrow(struct table *table)
{
    size_t sum = 0;
    for (int i = 0; i < table->n; i++) {
        sum += is_shown(table, i) ? table->widths[i] + GAP : 0;
    }
    sum -= sum > 0 ? GAP : 0;
    while (sum > table->output->width) {
        int widest = -1;
        for (int i = 0; i < table->n; i++) {
            if (is_shown(table, i) && table->columns[i].shrinks && table->widths[i] > SHRUNK_LEAST &&
                (widest < 0 || table->widths[i] > table->widths[widest])) {
                widest = i;
            }
        }
        if (widest < 0) {
            return;
        }
        table->widths[widest]--;
        sum--;
    }
}

static int last_shown(const struct table *table)
{
    int last = table->n - 1;
    while (last > 0 && !is_shown(table, last)) {
        last--;
    }
    return last;
}

const char *table_colour_code(enum table_colour colour)
{
    static const char *const codes[] = {[TABLE_PLAIN] = "\033[0m",
                                        [TABLE_GOOD] = "\033[32m",
                                        [TABLE_BAD] = "\033[31m",
                                        [TABLE_NOTABLE] = "\033[33m",
                                        [TABLE_FAINT] = "\033[2m"};
    return codes[colour];
}

static void print_cell(const struct table *table, int column, const char *text, enum table_colour colour)
{
    if (!is_shown(table, column)) {
        return;
    }
    FILE *file = table->output->file;
    size_t room = table->widths[column];
    size_t start = 0;
    for (int i = 0; i < column; i++) {
        start += is_shown(table, i) ? table->widths[i] + GAP : 0;
    }
    if (column == last_shown(table) && text_width(text) <= room && start + text_width(text) > table->output->width) {
        size_t indent = start + FOLD_LEAST_WIDTH <= table->output->width ? start : GAP;
        text_print_wrapped(file, text, (struct text_margins){start, indent, table->output->width});
        (void)fputc('\n', file);
        return;
    }
    bool is_cut = text_width(text) > room;
    size_t used;
    int len = (int)text_fit(text, is_cut ? room - 1 : room, &used);
    int padding = (int)(room - used) - is_cut;
    bool is_right = table->columns[column].side == TABLE_RIGHT;
    bool is_coloured = table->output->has_colour && colour != TABLE_PLAIN;
    (void)fprintf(file, "%*s%s%.*s%s%s", is_right ? padding : 0, "", is_coloured ? table_colour_code(colour) : "", len,
                  text, is_cut ? "…" : "", is_coloured ? table_colour_code(TABLE_PLAIN) : "");
    if (column == last_shown(table)) {
        (void)fputc('\n', file);
    } else {
        (void)fprintf(file, "%*s", (is_right ? 0 : padding) + GAP, "");
    }
}

static void print_folded(const struct table *table, const struct cell *row)
{
    const struct output *output = table->output;
    size_t at = 0;
    for (int i = table->folded; i < table->n; i++) {
        if (strcmp(row[i].text, NOTHING) == 0) {
            continue;
        }
        size_t label = GAP + text_width(table->columns[i].title) + 1;
        size_t used;
        size_t len = text_fit(row[i].text, table->columns[i].shrinks ? output->width - label - 1 : SIZE_MAX, &used);
        if (at > 0 && at + label + used > output->width) {
            (void)fputc('\n', output->file);
            at = 0;
        }
        (void)fprintf(output->file, "%*s%s%s%s ", GAP, "", output->has_colour ? table_colour_code(TABLE_FAINT) : "",
                      table->columns[i].title, output->has_colour ? table_colour_code(TABLE_PLAIN) : "");
        if (row[i].text[len] != 0) {
            (void)fprintf(output->file, "%.*s…", (int)len, row[i].text);
        } else {
            text_print_wrapped(output->file, row[i].text, (struct text_margins){at + label, label, output->width});
        }
        at += label + used;
    }
    (void)fputs(at > 0 ? "\n" : "", output->file);
}

void table_close(struct table *table)
{
    fold(table);
    narrow(table);
    for (int i = 0; i < table->n && table->count > 0 && has_titles(table); i++) {
        print_cell(table, i, table->columns[i].title, TABLE_FAINT);
    }
    for (size_t i = 0; i < table->count; i++) {
        print_cell(table, (int)(i % (size_t)table->n), table->cells[i].text, table->cells[i].colour);
        if ((i + 1) % (size_t)table->n == 0) {
            print_folded(table, &table->cells[i + 1 - (size_t)table->n]);
        }
    }
    for (size_t i = 0; i < table->count; i++) {
        free(table->cells[i].text);
    }
    free(table->cells);
    free(table);
}
