/* table: rows of cells, aligned on a terminal and narrowed to its width; else one line a row, as it comes, divided by tabs and
 * without titles, so that cut, awk and read can take it. If cutting does not make it fit the terminal, its last columns are
 * *folded*: they follow each row on indented lines, with their titles. */
#ifndef BATON_BASE_FORMAT_TABLE_H
#define BATON_BASE_FORMAT_TABLE_H

#include "base/format/output.h"

enum { TABLE_COLUMNS_MAX = 16 };

struct table_column {
    const char *title; /* NULL in all columns: no line of titles */
    enum { TABLE_LEFT, TABLE_RIGHT } side;
    bool shrinks; /* may be cut on a terminal that is too narrow; `…` says so */
};

enum table_colour { TABLE_PLAIN, TABLE_GOOD, TABLE_BAD, TABLE_NOTABLE, TABLE_FAINT };

/* What switches a terminal to it; of TABLE_PLAIN what ends every other. */
const char *table_colour_code(enum table_colour colour);

struct table;

/* `output` must outlive the table. */
struct table *table_open(const struct output *output, const struct table_column *columns, int n);

/* The next cell, from left to right; after the last column a row is complete. `text` is copied, and may be anything; NULL and ""
 * become "-". */
void table_cell(struct table *table, enum table_colour colour, const char *text);

/* In a pipe, the next row ends after `columns` cells; its other cells are still passed, and dropped. */
void table_shorten_row(struct table *table, int columns);

/* Prints what isn't yet, and frees it. */
void table_close(struct table *table);

#endif
