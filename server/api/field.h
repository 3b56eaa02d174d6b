/* field: the tables that describe request bodies, and the functions that parse a body by them. Each row gives a field's
 * name, type and bounds, and the offset in struct api_request at which its value is stored. */
#ifndef BATON_API_FIELD_H
#define BATON_API_FIELD_H

#include "api/request.h"

enum field_kind {
    FIELD_VISIBLE,    /* string of printable ASCII without spaces */
    FIELD_OCCURRENCE, /* the same, or an instant with spaces */
    FIELD_NAME,       /* string formed like a schedule id */
    FIELD_TEXT,       /* string of UTF-8; when it may be empty, "" means none */
    FIELD_KEPT_TEXT,  /* the same, but "" differs from none */
    FIELD_NUMBER,
    FIELD_COUNT, /* a number that is an uint32_t in its command */
    FIELD_FLAG,
    FIELD_OBJECT,
    FIELD_ADDRESS,      /* string: HOST:PORT, an IPv6 address in brackets */
    FIELD_INCARNATION,  /* string of 32 hexadecimal digits, 16 bytes in its command */
    FIELD_RENEWALS,     /* array of objects, whose own fields are a table beside the others */
    FIELD_ACQUISITIONS, /* likewise */
    FIELD_TIMETABLE,    /* object, likewise */
    FIELD_CANNOT_START, /* array of objects, likewise; lines in its command */
    FIELD_JOBS,         /* array of schedule ids; lines in its command */
    FIELD_REVISION,     /* string of 16 hexadecimal digits, a number in its command */
    FIELD_CONSTRAINTS,  /* object with a table of its own */
    FIELD_PARALLEL,     /* a count, a percentage, or "all" */
    FIELD_MAX_FAILURES, /* a count or a percentage */
    FIELD_STAGE,        /* a number, or "reported" */
    FIELD_PHASE,        /* string; an enum grant_phase in its command */
    FIELD_ON_ERROR,     /* "stop" or "continue"; a flag in its command */
    FIELD_PARENTS,      /* array of distinct job ids; lines in its command */
    FIELD_DECLINE,      /* string; an enum firing_reason in its command */
    FIELD_REJECTION,    /* string; an enum rejection_kind in its command */
    FIELD_INSTANT,      /* string; Unix seconds in its command */
};

struct field_row {
    const char *name;
    enum field_kind kind;
    bool required; /* if not, null is the same as left out */
    uint64_t min;  /* bytes of a string, value of a number, items of an array */
    uint64_t max;
    uint64_t otherwise; /* value of a number that isn't given */
    size_t at;          /* of the value in the request */
    size_t given_at;    /* of the bool that says it was given */
};

struct field_list {
    const struct field_row *rows;
    size_t n;
};

/* What a route's command is made of. */
struct body_row {
    enum api_route route;
    enum command_kind kind;
    size_t subject_at;        /* of the name that stands in the path, in the request; 0: there is none */
    struct field_list fields; /* no rows: there must be no body */
};

/* Where an object with fields stands in the body: it is the body, a field of it, or an item of an array in it. */
struct field_place {
    const char *field; /* NULL: the body itself */
    size_t item;       /* FIELD_NO_ITEM: the field is no array */
};
#define FIELD_NO_ITEM SIZE_MAX

/* One value on its way into the request. */
struct given {
    const struct field_row *row;
    struct field_place place;
    json_t *value;      /* only read; jansson iterates over no const object */
    const char *advice; /* sentences that end each refusal of the value; NULL: none */
    struct arena *arena;
    struct api_request *request;
    struct api_answer *answer;
};

/* ---- fields.c ---- */

const struct body_row *body_row(enum api_route route); /* NULL: a route without a command */
/* Of the items of an array of renewals; they go into command.renew. */
const struct field_list *renewal_fields(void);
const struct field_list *acquisition_fields(void);
const struct field_list *inline_timetable_fields(void);
const struct field_list *constraint_fields(void);   /* they go into command.acquire */
const struct field_list *cannot_start_fields(void); /* the id goes into schedule_id, the message into name */

/* ---- body.c ---- */

const struct field_row *field_find(const struct field_list *fields, const char *name); /* NULL: there is none */
/* Takes every key of `object` as the field that it is; `given` is all but its row and value. */
bool take_object_fields(const struct field_list *fields, json_t *object, struct given given) MUST_CHECK;
/* Takes item `i` of an array of objects into `one`. `field_names` names the fields, for the refusal of an item that is no object. */
bool take_item_fields(const struct given *given, size_t i, const struct field_list *fields, const char *field_names,
                      struct api_request *one);
/* Derives and checks what depends on several fields. */
bool complete_command(struct api_request *request, struct api_answer *answer) MUST_CHECK;

/* ---- constraints.c ---- */

bool parse_constraints(const struct given *given) MUST_CHECK;
bool parse_parallel(const struct given *given) MUST_CHECK;
bool parse_max_failures(const struct given *given) MUST_CHECK;
bool parse_stage(const struct given *given) MUST_CHECK;
bool parse_on_error(const struct given *given) MUST_CHECK;
bool parse_parents(const struct given *given) MUST_CHECK;
/* Checks them against the rest of the request. */
bool check_constraints(const struct constraints *constraints, struct slice schedule_id, struct slice holder,
                       struct api_answer *answer) MUST_CHECK;

/* ---- value.c, metadata.c, occurrence.c, renewals.c, acquisitions.c, heartbeat.c ---- */

struct slice string_of(const json_t *value); /* absent for what is no string */

/* Copies `value` to `at` in the request; 0 is nowhere. */
void request_set(struct api_request *request, size_t at, const void *value, size_t size);
void request_set_number(struct api_request *request, const struct field_row *row, uint64_t number);

/* Takes one value, or refuses it and names the place. */
bool take_value(const struct given *given) MUST_CHECK;
bool take_metadata(const struct given *given) MUST_CHECK;
bool take_occurrence(const struct given *given, struct slice text) MUST_CHECK;
bool take_renewals(const struct given *given) MUST_CHECK;
bool take_acquisitions(const struct given *given) MUST_CHECK;
bool take_jobs(const struct given *given) MUST_CHECK;
bool take_cannot_start(const struct given *given) MUST_CHECK;
bool take_revision(const struct given *given) MUST_CHECK;
/* Checks that the fields are of one form, and gives a full report its defaults. */
bool complete_heartbeat(struct heartbeat_command *heartbeat, struct api_answer *answer) MUST_CHECK;
bool take_copy(const struct given *given, struct slice text) MUST_CHECK; /* of a text that was found right */

/* Refused, and false: "The field PLACE must be …", with `must` as the rest. */
bool refuse_value(const struct given *given, const char *must, ...) PRINTF_LIKE(2, 3);
/* … with a whole sentence, and another code. `name` is of a field of the object at `place`; NULL: the object itself. */
bool refuse_named_field(const struct given *given, enum api_code code, const char *name, const char *detail, ...)
    PRINTF_LIKE(4, 5);

#endif
