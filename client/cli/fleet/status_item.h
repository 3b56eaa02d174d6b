/* status_item: what `baton status` says about a job, a host or a node: its state, the cause, and what to do next. */
#ifndef BATON_CLI_FLEET_STATUS_ITEM_H
#define BATON_CLI_FLEET_STATUS_ITEM_H

#include "base/format/show.h"

/* The `const char *` fields are borrowed, mostly from the response, and are never NULL. No text is escaped yet. */
struct status_item {
    const char *kind; /* "job", "host", "cluster" or "note" */
    const char *name;
    const char *state;
    const char *cause;
    const char *output; /* the output that the failed job has reported */
    char since[64];
    char round[2048];       /* "Round: 2 of 3; …", unless `cause` already contains that text */
    char hosts[2048];       /* "Failed for the same reason on a, b.", if several hosts have failed */
    char source[1024];      /* "Defined in FILE:LINE: description", if there is a cause */
    char hint[512];         /* where to find the job's output, if none was reported */
    char command[2048];     /* the advised commands as one shell line, joined with && */
    char retry[1024];       /* an alternative command, in a sentence that gives its purpose */
    const json_t *affected; /* the ids of the jobs that the problem affects; may be NULL */
    char ack[1536];         /* who has acknowledged the problem, and why; "": nobody */
    bool is_quiet;          /* a note or an acknowledged problem, whose title is not highlighted */
};

bool status_item_is_problem(const json_t *job);
void status_item_of_job(struct status_item *item, const struct output *output, const json_t *job);

/* Sets `item->command` from the array of commands `key` in `object`, which is a job or a problem. Sets `item->retry`
 * from the object's field "alternative". */
void status_item_set_commands(struct status_item *item, const struct output *output, const json_t *object,
                              const char *key);

/* Returns a phrase for what a due firing waits for, such as "a slot in its group". The arguments are the firing's
 * "pending_reason" and "message". */
const char *status_item_describe_wait(const char *reason, const char *message);

/* Writes a phrase such as "halted by db-2, where compact failed (exit_code)", or "" if the job is not halted. */
void status_item_describe_halt(const json_t *job, char *text, size_t size);

/* These print a warning on standard error and return true if the job is paused or halted, respectively. The warning
 * begins with `lead`, names the command that ends the pause or halt, and for a pause ends with `tail`. */
bool status_item_warn_of_pause(const struct output *output, const json_t *job, const char *lead, const char *tail);
bool status_item_warn_of_halt(const json_t *job, const char *lead);

/* Prints the item. On a terminal, it is a paragraph that includes the last lines of the job's output. In a pipe, it is
 * one line with seven columns. */
void status_item_print(const struct status_item *item, const struct output *output);

/* Prints `text` as one escaped line, or nothing if it is empty. On a terminal, `text_fit_line` wraps it. Each printed
 * line begins with `indent`. */
void status_item_print_line(const struct output *output, const char *indent, const char *text);

#endif
