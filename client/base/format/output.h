/* output: the stream to which a subcommand prints its results, and the format that suits it. A terminal gets aligned
 * tables, local time and colour. A pipe or a file gets tab-separated columns without titles, and UTC. */
#ifndef BATON_BASE_FORMAT_OUTPUT_H
#define BATON_BASE_FORMAT_OUTPUT_H

#include <jansson.h>
#include <stddef.h>
#include <stdio.h>

struct output {
    FILE *file;
    bool is_terminal;
    bool has_colour; /* a terminal that isn't dumb, and NO_COLOR is unset or empty */
    size_t width;    /* the terminal's width in columns */
    int error;       /* the errno of the first failed write; 0: none so far */
};

void output_init(struct output *output, FILE *file);

/* Returns `value` as one line of JSON, malloc'd. If a terminal would get characters that are unsafe for it, all
 * non-ASCII characters are written as JSON's \u escapes, which keeps the value the same. */
char *output_json_text(const struct output *output, const json_t *value);

/* Prints `value` as output_json_text renders it, and a newline. */
void output_json(const struct output *output, const json_t *value);

/* Prints `"key":value` and a comma, for a JSON object that is printed in parts. A `value` of NULL stands for null. */
void output_json_member(const struct output *output, const char *key, const json_t *value);

/* Returns false if the output is a pipe or a socket whose reader has gone. */
bool output_is_read(const struct output *output);

/* Flushes the output. Returns false if this or any earlier write has failed. */
bool output_flush(struct output *output);

/* Flushes the output at the end of a subcommand. On failure, it prints an error and returns false. If the reader has
 * gone, as with `| head`, it ends the process silently with SIGPIPE instead. */
bool output_finish(struct output *output);

#endif
