/* excerpt: the last lines of a job's output as a short text that may leave the host. Pure.
 *
 * Secrets are masked in the whole output before it is cut, so a cut never exposes a part of one. */
#ifndef BATON_RUN_OUTPUT_EXCERPT_H
#define BATON_RUN_OUTPUT_EXCERPT_H

#include <stddef.h>

#include "run/output/screen.h"

/* A shorter value, such as "1" or "us", would mask unrelated text everywhere. */
enum { EXCERPT_SECRET_BYTES_MIN = 4 };

/* Whether "NAME=value" from a file of secrets is an ordinary setting, such as CACHE=file: a short lower-case word, under a name
 * that suggests no secret. Masking such a value would garble "No such file or directory". */
bool excerpt_is_plain_setting(const char *variable);

/* `variables` are "NAME=value" and end with NULL; the values of those with a secret's name are masked. `text` becomes valid UTF-8
 * of less than `size` bytes, whose only control character is the newline between lines. It is empty if memory runs out. */
void excerpt_render_screen(const struct screen *screen, char *const *variables, char *text, size_t size);

/* The same for bytes as they were printed. */
void excerpt_render(const char *output, size_t len, char *const *variables, char *text, size_t size);

enum { EXCERPT_LOG_BYTES = 1024 };

/* The same for the local log, where no variable is masked. `screen` may be NULL. */
const char *excerpt_for_log(const struct screen *screen, char text[EXCERPT_LOG_BYTES]);

#endif
