/* errors: the exit codes of the `baton` program, and its error messages. */
#ifndef BATON_SHARED_SYSTEM_ERRORS_H
#define BATON_SHARED_SYSTEM_ERRORS_H

/* The exit codes of `baton`. Where sysexits.h has a code with the same meaning, its number is used. `baton run` can
 * also exit with the code of the command that it ran. */
enum command_exit {
    EXIT_DONE = 0,
    EXIT_REFUSED = 1,  /* the service refused: the lock is held or not found, the job is paused, … */
    EXIT_USAGE = 64,   /* the command line is invalid, or the service rejects a value as invalid */
    EXIT_OUTPUT = 74,  /* a file or standard output couldn't be written or read */
    EXIT_BLOCKED = 75, /* `baton run --wait` did not get the lock for a command that no other host runs */
    EXIT_LOST = 76,    /* the lock isn't held any more */
    EXIT_DENIED = 77,  /* the service responded with 401 or 403, or setup needs root */
    EXIT_CONFIG = 78,  /* the agent's configuration is invalid, so restarting the agent won't help */
    EXIT_UNVERIFIED = 123,
    EXIT_MAX_RUNTIME = 124,
    EXIT_UNAVAILABLE = 125, /* the service gave no response, or none that decides the request */
};

/* Prints an error or warning on standard error as "baton: …". Characters that could harm a terminal are escaped. */
void command_complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints a message and a newline on standard output. On a terminal, long lines are wrapped between words. */
void command_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Like `command_complain`, for a `text` that is already formatted. `level` is "error", "warning", "info" or "debug". */
void command_log(const char *level, const char *text);

/* `command_log_to` redirects the messages of `command_complain` and `command_log` to `sink`, or back to standard error
 * if `sink` is NULL. No other thread may be logging during the call. */
typedef void command_sink(void *context, const char *level, const char *text);
void command_log_to(command_sink *sink, void *context);

#endif
