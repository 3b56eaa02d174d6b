/* status_item: what `baton status` says about a job, a host or a node: its state, the cause, and what to do next. */
#ifndef BATON_CLI_FLEET_STATUS_ITEM_H
#define BATON_CLI_FLEET_STATUS_ITEM_H

#include "base/format/show.h"

/* The texts are borrowed from the response, are never NULL, and are not escaped. */
struct status_item {
    const char *kind; /* "job", "host", "cluster" or "note" */
    const char *name;
    const char *state;
    const char *cause;
    const char *output; /* what the job has reported */
    char since[64];
    char round[2048];       /* "Round: 2 of 3; …", unless the cause says that */
    char hosts[2048];       /* "It has failed in this way on a, b since …", if there are several */
    char source[1024];      /* "Defined in FILE:LINE: description", if there is a cause */
    char hint[512];         /* where the output is, if it was not reported */
    char command[2048];     /* one shell line: several commands are joined with && */
    char retry[1024];       /* a further command, with its purpose */
    const json_t *affected; /* the ids of jobs; may be NULL */
    char ack[1536];         /* who has acknowledged it, and why; "": nobody */
    bool is_quiet;          /* a note, or acknowledged */
};

bool status_item_is_problem(const json_t *job);
void status_item_of_job(struct status_item *item, const struct output *output, const json_t *job);

/* From the array `key` of a job or a problem, and its `alternative`. */
void status_item_set_commands(struct status_item *item, const struct output *output, const json_t *object,
                              const char *key);

/* What a firing with this pending reason waits for: "a slot in its group". */
const char *status_item_describe_wait(const char *reason);

/* "halted by db-2, where compact failed (exit_code)", or "" if the job is not halted. */
void status_item_describe_halt(const json_t *job, char *text, size_t size);

/* If the job is paused, or halted, these say so on standard error after `lead`, with the command that ends it, and return true. */
bool status_item_warn_of_pause(const struct output *output, const json_t *job, const char *lead, const char *tail);
bool status_item_warn_of_halt(const json_t *job, const char *lead);

/* A paragraph on a terminal, with the last lines of the output. One line of seven columns in a pipe. */
void status_item_print(const struct status_item *item, const struct output *output);

/* One escaped line. On a terminal it is wrapped by text_fit_line, and each part begins with `indent`. */
void status_item_print_line(const struct output *output, const char *indent, const char *text);

#endif
