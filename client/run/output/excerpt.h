/* excerpt: turns the last lines of a job's output into a short text with secrets masked, which may be sent off the
 * host. This module does no I/O. Its input is a screen (screen.h).
 *
 * Secrets are masked in the whole screen before it is shortened, so that the cut doesn't make a secret
 * unrecognizable. */
#ifndef BATON_RUN_OUTPUT_EXCERPT_H
#define BATON_RUN_OUTPUT_EXCERPT_H

#include <stddef.h>

#include "run/output/screen.h"

/* A variable's value is masked only if it has at least this length. A shorter one, such as "1" or "us", would mask
 * unrelated text everywhere. */
enum { EXCERPT_SECRET_BYTES_MIN = 4 };

/* Returns whether a "NAME=value" from a file of secrets is an ordinary setting that needs no masking, such as
 * CACHE=file. That is the case if the value is a short lower-case word, and the name suggests no secret. Masking such a
 * value would garble messages like "No such file or directory". */
bool excerpt_is_plain_setting(const char *variable);

/* Writes the last lines of `screen` to `text`, with secrets masked. `variables` is a NULL-terminated list of
 * "NAME=value"; a value is masked wherever it appears if its name contains a word such as PASS or TOKEN, unless the
 * value is very short or the name is PWD or OLDPWD. Text that looks like a secret is masked too, such as PASSWORD=x, a
 * bearer token or the password in a URL.
 *
 * The result is valid UTF-8 of less than `size` bytes, and its only control characters are the newlines between lines.
 * It is empty if memory runs out. */
void excerpt_render_screen(const struct screen *screen, char *const *variables, char *text, size_t size);

/* Like `excerpt_render_screen`, but for raw output. */
void excerpt_render(const char *output, size_t len, char *const *variables, char *text, size_t size);

enum { EXCERPT_LOG_BYTES = 1024 };

/* Like `excerpt_render_screen`, but for the local log, so the values of variables are not searched for. Returns `text`,
 * which is empty if `screen` is NULL. */
const char *excerpt_for_log(const struct screen *screen, char text[EXCERPT_LOG_BYTES]);

#endif
