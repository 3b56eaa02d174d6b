/* text: escapes untrusted text so that it is safe to print, and measures and wraps text for a terminal.
 *
 * Anybody who can reach the service can choose names, reasons and descriptions. On a terminal, such a text must not
 * move the cursor, ring the bell, change the window title or reverse the writing direction. In a pipe, it must not end
 * the line or the tab-separated column. */
#ifndef BATON_SHARED_SYSTEM_TEXT_H
#define BATON_SHARED_SYSTEM_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Decodes the UTF-8 character at `at`. Returns its code point, and sets `*len` to its length in bytes. For invalid
 * UTF-8 (an overlong form, a surrogate, a value that is too large, a truncated sequence), returns -1 and sets `*len` to
 * 1. */
int32_t text_decode(const char *at, size_t *len);

/* Returns a copy of `text`, which the caller frees. Control and formatting characters, and bytes that aren't valid
 * UTF-8, become escapes such as "\n", "\x1b" and "\u202e". A backslash is not escaped, so the result is meant for
 * people to read and can't be decoded again. */
char *text_escape(const char *text);

enum { TEXT_CHARACTER_BYTES = sizeof "\\U000e0001" };

/* Like `text_escape`, for the single character at `at`, which may be a zero byte. Sets `*len` to the character's length
 * in the input. Returns the number of bytes written to `escaped`. */
size_t text_escape_character(const char *at, size_t *len, char escaped[TEXT_CHARACTER_BYTES]);

/* Whether text_escape would change nothing. */
bool text_is_plain(const char *text);

/* The number of terminal columns that `text` takes. `text` must already be escaped. */
size_t text_width(const char *text);

/* Returns the length in bytes of the longest prefix of `text` that fits into `width` columns. Sets `*used` to the
 * number of columns that the prefix takes. */
size_t text_fit(const char *text, size_t width, size_t *used);

/* Returns the length in bytes of the first line when `text` is wrapped at `width` columns. The line ends between words,
 * and never within a shell command. A word or command that is longer than a line stays whole: the terminal then wraps
 * it, which adds no line break to a text that the user copies. */
size_t text_fit_line(const char *text, size_t width);

struct text_margins {
    size_t column; /* the column in which the first line begins */
    size_t indent; /* the indentation of the following lines */
    size_t width;
};
/* Prints an escaped text, wrapped as by `text_fit_line`. Prints no newline after the last line. */
void text_print_wrapped(FILE *file, const char *text, struct text_margins margins);

/* Like `text_print_wrapped`, but may also break a line within a shell command. Use it for a text that must stay within
 * its margins, such as --help. */
void text_print_prose(FILE *file, const char *text, struct text_margins margins);

size_t text_terminal_width(FILE *file); /* in columns; 0 if `file` is not a terminal */

bool text_is_same(const char *a, const char *b); /* either may be NULL */

#endif
