/* yaml_syntax: checks limits on a YAML file before libyaml parses it, and turns libyaml's errors into clear messages
 * that name the right line. */
#ifndef BATON_AGENT_YAML_SYNTAX_H
#define BATON_AGENT_YAML_SYNTAX_H

#include <stddef.h>
#include <stdint.h>
#include <yaml.h>

/* libyaml's running time grows quadratically with the nesting depth, and with the number of anchors and directives. A
 * valid configuration needs a depth of only 4, and neither anchors nor directives. */
enum { SYNTAX_DEPTH_MAX = 16, SYNTAX_ANCHORS_MAX = 1000 };
/* Each value takes about 100 bytes of memory, however short it is in the file. The limit allows 100 for each job. */
enum { SYNTAX_VALUES_MAX = 1000000 };

#define SYNTAX_QUOTE_CRON "cron: quote it, as in cron: \"*/5 * * * *\": YAML gives *, @, ? and , a meaning of their own"

/* A position in a file's text. */
struct syntax_cursor {
    const uint8_t *text;
    size_t len;
    yaml_encoding_t encoding;
    size_t offset;
    int line; /* from 1 */
};

/* Whether a comment without a space, such as #fff, follows `mark` on its line. Moves `cursor` forward to that line. */
bool syntax_is_before_hash_word(struct syntax_cursor *cursor, yaml_mark_t mark);

/* Returns 0 if `text` is within the limits. Otherwise fills `why`, and returns the line (from 1) that exceeds one. */
int syntax_check_limits(const uint8_t *text, size_t len, char *why, size_t why_size);

/* Explains in `why` why the parser `failed` rejected `text`. Returns the line of the mistake (from 1), or 0 if the
 * parser ran out of memory. */
int syntax_explain(const yaml_parser_t *failed, const uint8_t *text, size_t len, char *why, size_t why_size);

#endif
