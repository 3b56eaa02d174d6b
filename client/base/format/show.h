/* show: fields of the service's answers as cells of a table. A field that is missing, null or of another type is "-": what
 * answers may be of another version, or not be baton at all. */
#ifndef BATON_BASE_FORMAT_SHOW_H
#define BATON_BASE_FORMAT_SHOW_H

#include <jansson.h>
#include <stddef.h>

#include "base/format/table.h"

/* What `baton pause` and `baton stop` send without --reason, because the service requires one. */
#define DEFAULT_PAUSE_REASON "paused"
#define DEFAULT_STOP_REASON  "stopped"

/* One column a field; the kind says how it is written. */
enum show_kind {
    SHOW_TEXT,
    SHOW_NUMBER,
    SHOW_PLURAL,   /* a number, but nothing for 1 */
    SHOW_DURATION, /* exact: what somebody has set */
    SHOW_TIME,     /* a duration that passed or remains: coarse */
    SHOW_RUNTIME, /* as SHOW_TIME, but a terminal gets short ones in tenths of a second, so that they can be compared */
    SHOW_INSTANT, /* RFC 3339 in UTC; on a terminal local time to the second */
    SHOW_ZONED,   /* the same, but a terminal also gets the zone */
    SHOW_OUTCOME, /* how a run ended, coloured */
    SHOW_CODE,    /* a firing's reason code; a terminal gets "paused" for frozen */
    SHOW_CAUSE,   /* the same, but a terminal gets nothing if the exit code or message says it */
    SHOW_REMARK,  /* an operator's reason; a terminal gets nothing for a default */
    SHOW_YES,     /* a boolean: "yes" and "no" */
    SHOW_FLAG,    /* a boolean: "yes" and nothing */
    SHOW_KEY,     /* a boolean: its key and nothing */
    SHOW_UNREPORTED, /* the boolean `unreported`: a terminal gets it in words, and a pipe nothing */
    SHOW_WORDS,      /* an array of texts, with blanks between them */
};

struct show_field {
    const char *title; /* of the column, or of the line of a record */
    const char *key;
    enum show_kind kind;
    bool shrinks;
};

/* A table of such fields, `fields` ended by a NULL title. */
struct table *show_table(const struct output *output, const struct show_field *fields);
void show_row(struct table *table, const struct output *output, const struct show_field *fields, const json_t *object);

/* One object, a line for each of the fields that it has: "title  value". */
void show_record(const struct output *output, const struct show_field *fields, const json_t *object);

/* The same in two steps, for a record made of several objects. */
struct table *show_record_open(const struct output *output);
void show_record_lines(struct table *table, const struct output *output, const struct show_field *fields,
                       const json_t *object);

/* One field as text, at most `size` bytes with the zero, not escaped; "" when there is none. */
enum table_colour show_value(const struct output *output, const struct show_field *field, const json_t *object,
                             char *text, size_t size);

/* A firing that was skipped on purpose is missed, but is not shown as a problem. */
bool show_is_skipped(const json_t *firing);
/* Whether a run's lock expired as its holder had announced. The run's length is then the TTL, not the job's duration. */
bool show_was_left_to_expire(const json_t *run);

#endif
