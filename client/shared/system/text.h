/* text: what others wrote, made safe to print, and how wide it is.
 *
 * Names, reasons and descriptions come from whoever could reach the service. On a terminal they must not move the cursor,
 * ring, change the title, or turn the reading direction; in a pipe they must not end the line or the column. */
#ifndef BATON_SHARED_SYSTEM_TEXT_H
#define BATON_SHARED_SYSTEM_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* The character that `at` begins with, and its length in bytes. What isn't UTF-8 (too long a form, half a surrogate, too
 * large, cut off) is -1 and one byte long. */
int32_t text_decode(const char *at, size_t *len);

/* A copy, malloc'd, in which every control and formatting character, and every byte that isn't UTF-8, is written out:
 * "\n", "\x1b", "\u202e". A backslash stays as it is: this is for reading, not for undoing. */
char *text_escape(const char *text);

enum { TEXT_CHARACTER_BYTES = sizeof "\\U000e0001" };

/* The same for the one character at `at`, which may be the zero byte. *len is its length. Returns the length of `escaped`. */
size_t text_escape_character(const char *at, size_t *len, char escaped[TEXT_CHARACTER_BYTES]);

/* Whether text_escape would change nothing. */
bool text_is_plain(const char *text);

/* Columns on a terminal. `text` is escaped already. */
size_t text_width(const char *text);

/* Bytes of the longest beginning that fits `width` columns; *used are the columns that it takes. */
size_t text_fit(const char *text, size_t width, size_t *used);

/* Bytes of the first line of a text that is wrapped at `width` columns. It ends between words, and never within a shell command.
 * What is too long for any line is left to the terminal, whose own wrapping survives copy and paste. */
size_t text_fit_line(const char *text, size_t width);

struct text_margins {
    size_t column; /* where the cursor is */
    size_t indent; /* of the following lines */
    size_t width;
};
/* Prints an escaped text in such lines. Ends no last line. */
void text_print_wrapped(FILE *file, const char *text, struct text_margins margins);

/* The same for a text that must keep its margins, such as --help: it may break between any words. */
void text_print_prose(FILE *file, const char *text, struct text_margins margins);

size_t text_terminal_width(FILE *file); /* 0: it is no terminal */

bool text_is_same(const char *a, const char *b); /* either may be NULL */

#endif
