/* tools: the subcommands of `batond`. `restore`, `recover` and `inspect` work offline. */
#ifndef BATON_TOOLS_TOOLS_H
#define BATON_TOOLS_TOOLS_H

#include <stdbool.h>

bool tool_is_named(const char *word);
/* `argv[1]` is the word. Returns the exit code; everything was said. */
int tool_run(int argc, char *argv[]);

/* The subcommands, called as tool_run is. */
int tool_restore(int argc, char *argv[]);
int tool_recover(int argc, char *argv[]);
int tool_inspect(int argc, char *argv[]);
int tool_health(int argc, char *argv[]);
int tool_setup(int argc, char *argv[]);
int tool_service(int argc, char *argv[]);

#endif
