/* yaml_syntax: limits that are checked before libyaml parses a file, and its errors as messages with the right line. */
#ifndef BATON_AGENT_YAML_SYNTAX_H
#define BATON_AGENT_YAML_SYNTAX_H

#include <stddef.h>
#include <stdint.h>
#include <yaml.h>

/* libyaml's time grows with the square of each. The schema needs a depth of 4, and neither anchors nor directives. */
enum { SYNTAX_DEPTH_MAX = 16, SYNTAX_ANCHORS_MAX = 1000 };

#define SYNTAX_QUOTE_CRON "cron: quote it, as in cron: \"*/5 * * * *\": YAML gives *, @, ? and , a meaning of their own"

/* Both return a line, from 1, and fill `why`. */

/* 0: `text` is within the limits. */
int syntax_check_limits(const uint8_t *text, size_t len, char *why, size_t why_size);

/* `failed` is the parser that refused `text`. */
int syntax_explain(const yaml_parser_t *failed, const uint8_t *text, size_t len, char *why, size_t why_size);

#endif
