/* errors: the exit codes of the `baton` program, and its error messages. */
#ifndef BATON_SHARED_SYSTEM_ERRORS_H
#define BATON_SHARED_SYSTEM_ERRORS_H

/* `baton run` has the command's own beside these. Where sysexits.h has a number for it, it is that one. */
enum command_exit {
    EXIT_DONE = 0,
    EXIT_REFUSED = 1, /* the service said no: held by somebody else, frozen, not found, … */
    EXIT_USAGE = 64,  /* the command line, or a value that the service doesn't take */
    EXIT_OUTPUT = 74, /* a file or standard output couldn't be written or read */
    EXIT_LOST = 76,   /* the lock isn't held any more */
    EXIT_DENIED = 77, /* 401 or 403 */
    EXIT_CONFIG = 78, /* the agent's file is invalid; a service manager needn't try again */
    EXIT_UNVERIFIED = 123,
    EXIT_MAX_RUNTIME = 124,
    EXIT_UNAVAILABLE = 125, /* no answer, or none that decides */
};

/* One line on standard error, "baton: …", in which nothing can harm a terminal. */
void command_complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* One line on standard output, which a terminal gets broken between words. */
void command_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* As command_complain, for a finished `text`. `level` is "error", "warning", "info" or "debug". */
void command_log(const char *level, const char *text);

/* From now on command_complain and command_log call `sink` instead; NULL ends that. No other thread may be logging. */
typedef void command_sink(void *context, const char *level, const char *text);
void command_log_to(command_sink *sink, void *context);

#endif
