/* field: the tables that describe request bodies, and the functions that parse a body by them. Each row gives a field's
 * name, type and bounds, and the offset in struct api_request at which its value is stored. */
#ifndef BATON_API_FIELD_H
#define BATON_API_FIELD_H

#include "api/request.h"

enum field_kind {
    FIELD_VISIBLE,    /* string of printable ASCII without spaces */
    FIELD_OCCURRENCE, /* like FIELD_VISIBLE, but a timestamp may contain spaces */
    FIELD_NAME,       /* string with the syntax of a schedule id */
    FIELD_TEXT,       /* string of UTF-8; if `min` is 0, "" counts as omitted */
    FIELD_KEPT_TEXT,  /* like FIELD_TEXT, but "" is stored, and so differs from an omitted field */
    FIELD_NUMBER,
    FIELD_COUNT, /* a number, stored as uint32_t */
    FIELD_FLAG,
    FIELD_OBJECT,
    FIELD_ADDRESS,      /* string HOST:PORT, with an IPv6 address in brackets */
    FIELD_INCARNATION,  /* string of 32 hexadecimal digits, stored as 16 bytes */
    FIELD_RENEWALS,     /* array of objects with the fields of renewal_fields() */
    FIELD_ACQUISITIONS, /* array of objects with the fields of acquisition_fields() */
    FIELD_TIMETABLE,    /* object with the fields of inline_timetable_fields() */
    FIELD_CANNOT_START, /* array of objects with the fields of cannot_start_fields(), stored one per line */
    FIELD_JOBS,         /* array of schedule ids, stored one per line */
    FIELD_REVISION,     /* string of 16 hexadecimal digits, stored as a number */
    FIELD_CONSTRAINTS,  /* object with the fields of constraint_fields() */
    FIELD_PARALLEL,     /* a count, a percentage, or "all" */
    FIELD_MAX_FAILURES, /* a count or a percentage */
    FIELD_STAGE,        /* a number, or "reported" */
    FIELD_PHASE,        /* string, stored as an enum grant_phase */
    FIELD_ON_ERROR,     /* "stop" or "continue", stored as a bool that is true for "stop" */
    FIELD_PARENTS,      /* array of distinct job ids, stored one per line */
    FIELD_DECLINE,      /* string, stored as an enum firing_reason */
    FIELD_REJECTION,    /* string, stored as an enum rejection_kind */
    FIELD_INSTANT,      /* timestamp string, stored as Unix time in seconds */
};

struct field_row {
    const char *name;
    enum field_kind kind;
    bool required; /* if false, null counts as omitted */
    uint64_t min;  /* bounds on a string's bytes, a number's value or an array's items */
    uint64_t max;
    uint64_t otherwise; /* the default of a number */
    size_t at;          /* the offset of the value in struct api_request; 0: not stored */
    size_t given_at;    /* the offset of a bool that is set if the field is present; 0: none */
};

struct field_list {
    const struct field_row *rows;
    size_t n;
};

/* Describes how a route's command is built. */
struct body_row {
    enum api_route route;
    enum command_kind kind;
    size_t subject_at;        /* the offset in struct api_request that receives the name in the path; 0: none */
    struct field_list fields; /* if this is empty, the request must have no body */
};

/* The position of an object in the body, for error messages: the body itself, a field, or an item of an array. */
struct field_place {
    const char *field; /* NULL: the body itself */
    size_t item;       /* FIELD_NO_ITEM: the field is not an array */
};
#define FIELD_NO_ITEM SIZE_MAX

/* A JSON value that is being parsed, with its row and its destination. */
struct given {
    const struct field_row *row;
    struct field_place place;
    json_t *value;      /* read-only, but jansson can't iterate over a const object */
    const char *advice; /* appended to each error message about the value; NULL: none */
    struct arena *arena;
    struct api_request *request;
    struct api_answer *answer;
};

/* ---- fields.c ---- */

/* Returns the row that describes the route's body and command. Returns NULL for a route that is not a write, and for
 * the routes of FleetLock (a protocol for coordinating reboots), which have their own parser. */
const struct body_row *body_row(enum api_route route);
/* The fields of one item in a batch of renewals, which are stored in command.renew. */
const struct field_list *renewal_fields(void);
const struct field_list *acquisition_fields(void);
const struct field_list *inline_timetable_fields(void);
const struct field_list *constraint_fields(void);   /* stored in command.acquire.constraints */
const struct field_list *cannot_start_fields(void); /* `id` is stored in schedule_id, and `message` in name */

/* ---- body.c ---- */

/* Returns the row of the field `name`, or NULL if there is no such field. */
const struct field_row *field_find(const struct field_list *fields, const char *name);
/* Validates and stores each field of `object`, and fills in the defaults. The caller sets all of `given` except `row`
 * and `value`. */
bool take_object_fields(const struct field_list *fields, json_t *object, struct given given) MUST_CHECK;
/* Parses item `i` of the array `given->value` into `one`, a temporary request. If the item is not an object, the error
 * message lists `field_names`. */
bool take_item_fields(const struct given *given, size_t i, const struct field_list *fields, const char *field_names,
                      struct api_request *one);
/* Finishes the command once all fields are parsed: derives the values and checks the rules that depend on several
 * fields. */
bool complete_command(struct api_request *request, struct api_answer *answer) MUST_CHECK;

/* ---- constraints.c ---- */

bool parse_constraints(const struct given *given) MUST_CHECK;
bool parse_parallel(const struct given *given) MUST_CHECK;
bool parse_max_failures(const struct given *given) MUST_CHECK;
bool parse_stage(const struct given *given) MUST_CHECK;
bool parse_on_error(const struct given *given) MUST_CHECK;
bool parse_parents(const struct given *given) MUST_CHECK;
/* Checks the constraints against the schedule id and the holder. */
bool check_constraints(const struct constraints *constraints, struct slice schedule_id, struct slice holder,
                       struct api_answer *answer) MUST_CHECK;

/* ---- value.c, metadata.c, occurrence.c, renewals.c, acquisitions.c, heartbeat.c ---- */

struct slice string_of(const json_t *value); /* absent unless the value is a string */

/* Copies `value` to the offset `at` in the request. Does nothing if `at` is 0. */
void request_set(struct api_request *request, size_t at, const void *value, size_t size);
void request_set_number(struct api_request *request, const struct field_row *row, uint64_t number);

/* Each of these validates and stores one value, or renders an error response, which normally names the field, and
 * returns false. An invalid item doesn't make take_acquisitions fail: the error is stored as that item's result. */
bool take_value(const struct given *given) MUST_CHECK;
bool take_metadata(const struct given *given) MUST_CHECK;
bool take_occurrence(const struct given *given, struct slice text) MUST_CHECK;
bool take_renewals(const struct given *given) MUST_CHECK;
bool take_acquisitions(const struct given *given) MUST_CHECK;
bool take_jobs(const struct given *given) MUST_CHECK;
bool take_cannot_start(const struct given *given) MUST_CHECK;
bool take_revision(const struct given *given) MUST_CHECK;
/* An agent's heartbeat has either a full report with its list of jobs, or the `revision` that stands for its previous
 * report. Rejects a heartbeat with both, and normally one with neither: only an agent that reports a rejected
 * configuration, and is stopping or over a limit, may omit both. For a full report, also fills in the defaults and
 * checks that the other fields are consistent with the list of jobs. */
bool complete_heartbeat(struct heartbeat_command *heartbeat, struct api_answer *answer) MUST_CHECK;
bool take_copy(const struct given *given, struct slice text) MUST_CHECK; /* copies and stores a validated string */

/* Renders the error response "The field NAME must …", and returns false. The format string `must` supplies the rest of
 * that sentence. */
bool refuse_value(const struct given *given, const char *must, ...) PRINTF_LIKE(2, 3);
/* Like refuse_value, but the caller chooses the error code and supplies the whole sentence. The error names the field
 * `name` of the object at given->place. If `name` is NULL, it names that object itself, which must then be an item of
 * an array. */
bool refuse_named_field(const struct given *given, enum api_code code, const char *name, const char *detail, ...)
    PRINTF_LIKE(4, 5);

#endif
