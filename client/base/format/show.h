/* show: renders fields of the service's JSON responses as table cells. A field that is missing, null or of an
 * unexpected type has no value, which a table shows as "-". That is not an error, because the server may have another
 * version, or not be baton at all. */
#ifndef BATON_BASE_FORMAT_SHOW_H
#define BATON_BASE_FORMAT_SHOW_H

#include <jansson.h>
#include <stddef.h>

#include "base/format/table.h"

/* The reasons that `baton pause` and `baton stop` send without --reason, because the service requires one. */
#define DEFAULT_PAUSE_REASON "paused"
#define DEFAULT_STOP_REASON  "stopped"

/* How a field's value is rendered. */
#define SHOW_UNREPORTED_TEXT "result not reported"

enum show_kind {
    SHOW_TEXT,
    SHOW_NUMBER,
    SHOW_PLURAL,     /* a number, but empty unless it is above 1 */
    SHOW_DURATION,   /* an exact duration, for a configured value */
    SHOW_TIME,       /* a rounded duration, for elapsed or remaining time */
    SHOW_RUNTIME,    /* like SHOW_TIME, but short ones are in tenths of a second on a terminal, for comparison */
    SHOW_INSTANT,    /* RFC 3339 in UTC; on a terminal, local time to the second */
    SHOW_ZONED,      /* like SHOW_INSTANT, but a terminal also gets the time zone */
    SHOW_OUTCOME,    /* an outcome or a state, such as "failed" or "up", in its colour */
    SHOW_CODE,       /* a firing's reason code; a terminal gets "paused" instead of "frozen" */
    SHOW_CAUSE,      /* like SHOW_CODE, but empty on a terminal if the exit code or message shows the cause */
    SHOW_REMARK,     /* an operator's reason; empty on a terminal if it is one of the defaults above */
    SHOW_YES,        /* a boolean: "yes" or "no" */
    SHOW_FLAG,       /* a boolean: "yes" if true, else empty */
    SHOW_KEY,        /* a boolean: the field's key if true, else empty */
    SHOW_UNREPORTED, /* "result not reported": if show_lacks_result, and on a terminal also for `unreported` */
    SHOW_WORDS,      /* an array of strings, joined with spaces */
};

struct show_field {
    const char *title; /* the column's title, or the line's label in show_record */
    const char *key;
    enum show_kind kind;
    bool shrinks;
};

/* Opens a table with a column for each of `fields`, a list that ends with a NULL title. */
struct table *show_table(const struct output *output, const struct show_field *fields);
void show_row(struct table *table, const struct output *output, const struct show_field *fields, const json_t *object);

/* Prints one object, with a line "title  value" for each of `fields` that the object has. */
void show_record(const struct output *output, const struct show_field *fields, const json_t *object);

/* The steps of show_record, for a record that combines several objects: open it, add the lines of each object, and call
 * table_close. */
struct table *show_record_open(const struct output *output);
void show_record_lines(struct table *table, const struct output *output, const struct show_field *fields,
                       const json_t *object);

/* Writes one field of `object` to `text`, or "" if it has no value, and returns its colour. `size` includes the
 * terminating zero. The text is not escaped for a terminal. */
enum table_colour show_value(const struct output *output, const struct show_field *field, const json_t *object,
                             char *text, size_t size);

/* Whether a firing was skipped on purpose. Its state is then `missed`, but it is not shown as a problem. */
bool show_is_skipped(const json_t *firing);
/* Whether a run's lock expired because its holder had announced that it would not release it. The run's length is then
 * the TTL, not the job's duration. */
bool show_was_left_to_expire(const json_t *run);
/* Whether a run, a firing or a job's last run was released without a result. */
bool show_lacks_result(const json_t *object);
/* Returns `state`, or "ended" for a firing that the API lists as `succeeded` although its run reported no result. */
const char *show_state(const json_t *firing, const char *state);

#endif
