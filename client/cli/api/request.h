/* request: what most subcommands do: parse, ask the service, print the answer or say what is wrong, and end with the right code.
 *
 *     struct request request;
 *     if (request_open(&request, &usage, argc, argv)) {
 *         json_t *answer = request_fetch(&request, "GET", request_path(…), NULL);
 *         … nothing when answer is NULL: request_close has the code …
 *     }
 *     return request_close(&request); */
#ifndef BATON_CLI_API_REQUEST_H
#define BATON_CLI_API_REQUEST_H

#include <jansson.h>

#include "base/format/output.h"
#include "base/format/show.h"
#include "base/global_options.h"
#include "base/request_path.h"
#include "lib/call.h"

/* A cheap read that is 404 on a server without timetables. */
#define TIMETABLES_PROBE "/timetables?limit=1"

enum { REQUEST_PEEK_MS = 5000 };

struct request {
    struct common common;
    struct arguments arguments;
    struct output output;
    struct baton *client;
    const char *what;    /* what the first argument names, for a 404: "freeze"; NULL: the service's sentence will do */
    const char *feature; /* what this request needs that 0.3.0 lacks, for the error message; NULL: nothing */
    int code;            /* of the first thing that went wrong; 0 so far */
    bool names_job;      /* the first argument does, so an error about an unknown one gets the closest names */
    bool has_begun;      /* a document is half printed, so that a problem can't be */
    const char *actor;   /* --actor and --reason, if the usage records an actor; else NULL */
    const char *reason;
    bool records_actor;
    char *headers[3]; /* that carry them */
};

/* Parses the command line, with the common options, and makes the client. Standard output that nobody reads is an error from now
 * on, and not a signal: see output_finish. False: the help or an error was printed, and only request_close is left to do. */
bool request_open(struct request *request, const struct usage *usage, int argc, char **argv);

/* The same in two steps. */
bool request_parse(struct request *request, const struct usage *usage, int argc, char **argv);
bool request_connect(struct request *request);

/* Says why a call went wrong, and sets request->code. `problem` may be NULL. */
void request_report_error(struct request *request, const struct baton_result *result, const json_t *problem);

/* The answer, to be decref'd. NULL: it was said what is wrong, request->code is set, and with --json the problem was printed. */
json_t *request_call(struct request *request, struct baton_call *call);

/* The same, but a 404 returns NULL without being an error. */
json_t *request_find(struct request *request, struct baton_call *call);

/* The second half of request_call, for a caller that inspects the result of baton_call first. False: it was an error. */
bool request_check(struct request *request, const struct baton_result *result, const json_t *answer);

/* Adds a field to a body; nothing when it is OPTION_ABSENT. */
void request_set_number(json_t *body, const char *key, uint64_t value);

/* request_call for what may be sent twice. Frees `path`. */
json_t *request_fetch(struct request *request, const char *method, char *path, const json_t *body);

/* The same without a body, but a 404 returns NULL without being an error. Sends nothing if the request has failed already. */
json_t *request_try(struct request *request, const char *method, char *path);

/* Reads what only a hint needs: any failure returns NULL and is not reported. Frees `path`. */
json_t *request_peek(struct baton *client, char *path);

/* Prints `answer`, unless it is NULL, as request_record does, and releases it. */
void request_print(struct request *request, json_t *answer, const struct show_field *fields);

/* GET, PUT or DELETE `path`, which it frees, and print the answer as a record; `fields` NULL: not at all without --json. */
void request_record(struct request *request, const char *method, char *path, const json_t *body,
                    const struct show_field *fields);

/* A subcommand that does one thing to one object: NAME is its only argument. */
struct named {
    const char *name;
    const char *argument;
    const char *about;
    const char *example;
    const char *method;
    const char *path; /* in front of the name */
    const char *what; /* "there is no WHAT NAME" */
    bool names_job;
    const struct show_field *fields;            /* NULL: a success prints nothing without --json */
    void (*follow_up)(struct request *request); /* called after the request, also a failed one; may be NULL */
};
int request_by_name(int argc, char **argv, const struct named *named);

/* Sets a code when there is none yet. */
void request_fail(struct request *request, int code);

/* Returns the exit code. */
int request_close(struct request *request);

#endif
