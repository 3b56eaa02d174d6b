/* request: the steps that most subcommands share. They parse the command line, call the service, print the response or
 * an error, and return the exit code.
 *
 *     struct request request;
 *     if (request_open(&request, &usage, argc, argv)) {
 *         json_t *answer = request_fetch(&request, "GET", request_path(…), NULL);
 *         … use `answer` unless it is NULL; after an error, request_close returns its exit code …
 *     }
 *     return request_close(&request); */
#ifndef BATON_CLI_API_REQUEST_H
#define BATON_CLI_API_REQUEST_H

#include <jansson.h>
#include <stdatomic.h>

#include "base/format/output.h"
#include "base/format/show.h"
#include "base/global_options.h"
#include "base/request_path.h"
#include "lib/call.h"

enum { REQUEST_PEEK_MS = 5000 };

struct request {
    struct common common;
    struct arguments arguments;
    struct output output;
    struct baton *client;
    /* What the first argument names, such as "freeze", so that a 404 can be reported as "there is no freeze NAME". If
     * NULL, the service's own message is printed. */
    const char *what;
    const char *hint; /* appended to that message; may be NULL */
    int code;         /* the exit code of the first failure; 0 while there is none */
    bool names_job;   /* the first argument is a job; if it is unknown, the error suggests similar names */
    bool has_begun;   /* JSON output has begun, so an error response can't be printed as JSON too */
    /* The values of --actor and --reason. Both are NULL unless `records_actor` is set. */
    const char *actor;
    const char *reason;
    bool records_actor;
    char *headers[3]; /* the HTTP headers with the actor and the reason; ends with NULL */
    /* Both are NULL except in the copies that parallel.h makes for its threads. The first copy that fails reports its
     * error through the original. */
    struct request *original;
    atomic_bool *has_any_copy_failed;
};

/* Parses the command line, including the common options, and opens the client. Also ignores SIGPIPE, so that writing to
 * a closed pipe is an ordinary error, which `output_finish` handles. Returns false after printing the help or an error.
 * The caller must then only call `request_close`. */
bool request_open(struct request *request, const struct usage *usage, int argc, char **argv);

/* The two steps of `request_open`, for a caller that has to act between parsing and opening the client. */
bool request_parse(struct request *request, const struct usage *usage, int argc, char **argv);
bool request_connect(struct request *request);

/* Prints why a call failed, and sets `request->code`. `problem` is the body of the error response, and may be NULL. */
void request_report_error(struct request *request, const struct baton_result *result, const json_t *problem);

/* Sends `call`, and returns the response, which the caller releases with `json_decref`. On failure, prints the error,
 * sets `request->code` and returns NULL. With --json, the error response is printed too, unless `has_begun` is set. */
json_t *request_call(struct request *request, struct baton_call *call);

/* Like `request_call`, but a 404 returns NULL and is not an error. */
json_t *request_find(struct request *request, struct baton_call *call);

/* Checks the result of `baton_call`, and reports a failure as `request_call` does. It is for a caller that needs to
 * inspect the result first. Returns false on failure. */
bool request_check(struct request *request, const struct baton_result *result, const json_t *answer);

/* Adds the number `value` to a request body, unless it is `OPTION_ABSENT`. */
void request_set_number(json_t *body, const char *key, uint64_t value);

/* Like `request_call`, for a request that is safe to send twice, and can therefore be retried. Frees `path`. */
json_t *request_fetch(struct request *request, const char *method, char *path, const json_t *body);

/* Like `request_fetch` without a body, but a 404 returns NULL and is not an error. Sends nothing and returns NULL if
 * `request->code` is already set. */
json_t *request_try(struct request *request, const char *method, char *path);

/* Sends a GET for optional information, such as that for a hint in a message. Any failure returns NULL and is not
 * reported. Frees `path`. */
json_t *request_peek(struct baton *client, char *path);

/* Prints the response `answer` and releases it. With --json it is printed as JSON. Otherwise its `fields` are printed
 * as a record, or nothing if `fields` is NULL. `answer` may be NULL. */
void request_print(struct request *request, json_t *answer, const struct show_field *fields);

/* Sends a request with `request_fetch`, and prints the response with `request_print`. Frees `path`. */
void request_record(struct request *request, const char *method, char *path, const json_t *body,
                    const struct show_field *fields);

/* Describes, for `request_by_name`, a subcommand that sends one request about one object. The object's name is the
 * subcommand's only argument. */
struct named {
    const char *name;
    const char *argument;
    const char *about;
    const char *example;
    const char *method;
    const char *path; /* the object's name is appended to this */
    const char *what; /* the noun in the error "there is no WHAT NAME" */
    bool names_job;
    const struct show_field *fields;            /* NULL: a success prints nothing without --json */
    void (*follow_up)(struct request *request); /* called after the request, even if it failed; may be NULL */
};
int request_by_name(int argc, char **argv, const struct named *named);

/* Records `code` as the exit code, unless an earlier failure has already set one. */
void request_fail(struct request *request, int code);

/* Closes the client, flushes the output, and returns the exit code. */
int request_close(struct request *request);

#endif
