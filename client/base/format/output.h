/* output: where results go, and what may be written there. A terminal gets aligned tables, local time and colour; everything
 * else gets columns divided by tabs without titles, and UTC. */
#ifndef BATON_BASE_FORMAT_OUTPUT_H
#define BATON_BASE_FORMAT_OUTPUT_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct output {
    FILE *file;
    bool is_terminal;
    bool has_colour; /* a terminal that isn't dumb, and NO_COLOR is unset or empty */
    size_t width;    /* columns of the terminal */
    int error;       /* the first errno of writing; 0: none so far */
};

void output_init(struct output *output, FILE *file);

/* As one line, malloc'd. On a terminal what could harm it is written as JSON's \u escapes, which mean the same. */
char *output_json_text(const struct output *output, const json_t *value);

/* Prints that, and ends the line. */
void output_json(const struct output *output, const json_t *value);

/* False: standard output is a pipe, or a socket, whose reader has gone. */
bool output_is_read(const struct output *output);

/* What was printed so far is written. False: it can't be, nor will anything else. */
bool output_flush(struct output *output);

/* Everything is written now, or it is said why not. When nobody reads any more (`| head`), this ends the process as SIGPIPE
 * does, without a word. */
bool output_finish(struct output *output);

#endif
