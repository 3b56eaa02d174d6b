/* flags: the table of all of batond's flags. The command-line parser, the names of the environment variables and the
 * output of --help all derive from it. Private to config. */
#ifndef BATON_CONFIG_FLAGS_H
#define BATON_CONFIG_FLAGS_H

#include "config/options.h"

/* One flag. `set` gets the value and, for its error message, the source of the value in `from` ("--node" or
 * "BATON_NODE"). */
struct flag {
    const char *name;
    const char *argument; /* the value's name in --help; NULL: a switch, whose variable is 1 or 0 */
    const char *standard; /* the default, as --help describes it */
    const char *help;
    enum error (*set)(struct options *options, const char *value, const char *from, struct error_text *error);
};

#define FLAG_NAME_BYTES 64 /* room for the name of a flag or of its variable */

extern const struct flag flag_table[];
extern const int flag_count;

/* Writes the name of a flag's environment variable, such as BATON_DATA_DIR for "data-dir". */
void flag_variable(const char *flag, char name[FLAG_NAME_BYTES]);

#endif
