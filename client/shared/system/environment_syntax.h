/* environment_syntax: parses environment files, in the syntax that systemd.exec(5) describes for EnvironmentFile=. A
 * byte order mark and CRLF are accepted too, and a name may follow `export`. A file may hold any byte but NUL.
 *
 * The parser reports what each line says. The caller decides which variables to accept, and which lines to refuse. */
#ifndef BATON_SHARED_SYSTEM_ENVIRONMENT_SYNTAX_H
#define BATON_SHARED_SYSTEM_ENVIRONMENT_SYNTAX_H

#include <stddef.h>

/* The parts of a value that a shell or a dotenv library would read differently. */
struct environment_findings {
    bool has_substitution; /* the value has $ or ` outside single quotes */
    const char *reference; /* points to a $ in the decoded value that a shell would expand; NULL: none */
    bool has_command;      /* a shell would run a part of the value, as in db-`date +%F` or db-$(date +%F) */
    bool has_comment;
    bool has_shell_syntax; /* outside quotes, the value has a second word, an operator, a quote or a leading ~ */
};

/* Values are decoded in place: the reader reads at `at` and writes at `out`, which never gets ahead of `at`. */
struct environment_reader {
    char *at, *out;
    int line;
    /* for the current value: */
    struct environment_findings findings;
    const char *value;    /* its decoded text */
    const char *backtick; /* its first ` that is neither escaped nor in single quotes; NULL: none */
    const char *command;  /* likewise, its first $( that begins like a command */
};

/* A line that is neither empty nor a comment. Its strings point into the reader's text. */
struct environment_line {
    int number;        /* of its first line, if the value has several */
    const char *name;  /* NULL: the line has no "=", or no valid name before it */
    const char *value; /* without quotes and escapes; NULL: the line has no "=" */
    bool is_exported;  /* `export` precedes the name; systemd ignores such a line */
    bool lacks_quote;  /* a closing quote is missing, so the value is the rest of the file */
    bool is_source;    /* the line has no "=", and is a shell's `source FILE` or `. FILE` */
    /* NAME, if the line has no "=" and looks like NAME: value; else NULL */
    const char *yaml_name;
    struct environment_findings findings;
};

/* Returns a reader for `text`, which reading modifies. */
struct environment_reader environment_reader_of(char *text);

/* Reads the next line. Returns false at the end of the text. */
bool environment_read_line(struct environment_reader *reader, struct environment_line *line);

/* Reads the next NAME=value from the output of `systemctl show` for the property Environment. Blanks separate the
 * assignments there, and quotes enclose a whole assignment. Returns NULL at the end of the text. */
char *environment_read_word(struct environment_reader *reader);

/* Returns the length of the variable name at the start of `text`, or 0 if there is none. */
size_t environment_name_length(const char *text);

#endif
