/* table: prints rows of cells. On a terminal, the columns are aligned and narrowed to fit its width. If cutting cells
 * is not enough for that, the last columns are *folded*: their cells follow each row on indented lines, with their
 * titles. A table without titles, or on a terminal narrower than 40 columns, is not folded.
 *
 * Any other output gets each row at once, as one tab-separated line. It gets no titles, so that cut, awk and read can
 * process it. */
#ifndef BATON_BASE_FORMAT_TABLE_H
#define BATON_BASE_FORMAT_TABLE_H

#include "base/format/output.h"

enum { TABLE_COLUMNS_MAX = 16 };

struct table_column {
    const char *title; /* if it is NULL in all columns, the table has no title line */
    enum { TABLE_LEFT, TABLE_RIGHT } side;
    bool shrinks; /* cells may be cut, and then end in `…`, if the terminal is too narrow */
};

enum table_colour { TABLE_PLAIN, TABLE_GOOD, TABLE_BAD, TABLE_NOTABLE, TABLE_FAINT };

/* Returns the escape sequence that switches a terminal to `colour`. That of TABLE_PLAIN resets the colour. */
const char *table_colour_code(enum table_colour colour);

struct table;

/* `output` must outlive the table. */
struct table *table_open(const struct output *output, const struct table_column *columns, int n);

/* Adds the next cell, from left to right. After the last column, a new row begins. `text` is copied and escaped, so it
 * may contain any characters. NULL and "" become "-". */
void table_cell(struct table *table, enum table_colour colour, const char *text);

/* If the output is not a terminal, the next row ends after `columns` cells. The caller must still pass its other cells,
 * which are dropped. */
void table_shorten_row(struct table *table, int columns);

/* Prints the rows that were stored for a terminal, and frees the table. */
void table_close(struct table *table);

#endif
