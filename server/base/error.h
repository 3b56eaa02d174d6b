/* error: error codes for failures of the environment and for bad input, and the message that goes with one.
 *
 * Functions return `enum error`, in which 0 is success, and their comments say which codes to expect. The function that
 * detects an error writes the message into `struct error_text`, with details such as path, offset and errno. Its
 * callers pass the message on, and don't overwrite it. */
#ifndef BATON_BASE_ERROR_H
#define BATON_BASE_ERROR_H

#include "base/check.h"

#define ERROR_TABLE(X)                                                                                                 \
    X(NONE, "success")                                                                                                 \
    X(NO_MEMORY, "out of memory")                                                                                      \
    X(IO, "disk I/O error")                                                                                            \
    X(NO_SPACE, "no space left on the disk")                                                                           \
    X(CORRUPT, "acknowledged data is damaged or missing")                                                              \
    X(FOREIGN, "the data belongs to another node or cluster")                                                          \
    X(VERSION, "the data was written by another version")                                                              \
    X(NOT_FOUND, "not found")                                                                                          \
    X(EXISTS, "already exists")                                                                                        \
    X(LOCKED, "in use by another process")                                                                             \
    X(INVALID, "malformed input")                                                                                      \
    X(TOO_BIG, "input too large")                                                                                      \
    X(NETWORK, "network error")                                                                                        \
    X(REFUSED, "rejected by the peer")                                                                                 \
    X(BUSY, "already in progress")                                                                                     \
    X(CANCELED, "cancelled by shutdown")

enum error {
#define X(name, text) ERROR_##name,
    ERROR_TABLE(X)
#undef X
};

/* A message of at most 511 bytes, always NUL-terminated. */
struct error_text {
    char text[512];
};

/* The text of `error` in ERROR_TABLE; never NULL. */
const char *error_describe(enum error error);

/* Formats the message into `text`, unless that is NULL, and returns `error`. */
enum error error_set(struct error_text *text, enum error error, const char *format, ...) PRINTF_LIKE(3, 4);

#endif
