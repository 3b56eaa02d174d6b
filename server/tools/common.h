/* common: helpers that batond's subcommands share: flag parsing, error reporting, an event loop, and reading a
 * backup. */
#ifndef BATON_TOOLS_COMMON_H
#define BATON_TOOLS_COMMON_H

#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/loop.h"
#include "config/options.h"
#include "core/lock_table.h"
#include "storage/disk_uv.h"
#include "sys/loop_uv.h"

/* A command-line flag that belongs to one subcommand, as opposed to the node's flags. */
struct tool_flag {
    const char *name;   /* including the leading dashes */
    const char **value; /* receives the flag's value; NULL if the flag takes none */
    bool *is_given;     /* set if the flag is present; may be NULL for a flag with a value */
};
/* Parses the subcommand's own `flags`, and removes them and the subcommand's name from `argv`. The remaining arguments
 * can be passed to options_parse. */
enum error tool_take_flags(int *argc, char *argv[], const struct tool_flag *flags, size_t n, struct error_text *text)
    MUST_CHECK;
enum error tool_parse_number(const char *flag, const char *value, uint64_t *number, struct error_text *text) MUST_CHECK;

/* The event loop that a subcommand needs in order to use a disk and a storage. */
struct tool_world {
    struct loop loop;
    struct loop_uv *uv;
};
void tool_world_open(struct tool_world *world);
void tool_world_close(struct tool_world *world);
void tool_disk_close(struct tool_world *world, struct disk *disk); /* runs the loop until the disk is closed */

/* The `fatal` callback of storage_options for subcommands. Prints the error, and exits with EXIT_RUNTIME. */
void tool_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error);

/* Prints `text` to standard error, after `about` unless that is empty. Returns the exit code for `error`. */
int tool_fail(enum error error, const char *about, const struct error_text *text);

/* ---- backup files ---- */

struct backup_info;
/* Loads the backup file at `path` into `table`, which must be empty. The path "-" means standard input. */
enum error tool_read_backup(const char *path, struct lock_table *table, struct backup_info *info,
                            struct error_text *text) MUST_CHECK;

#endif
