/* common: flag parsing, error reporting, the loop and backup reading for the tools. */
#ifndef BATON_TOOLS_COMMON_H
#define BATON_TOOLS_COMMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"
#include "base/loop.h"
#include "config/options.h"
#include "core/lock_table.h"
#include "storage/disk_uv.h"
#include "sys/loop_uv.h"

/* A flag of a tool's own. */
struct tool_flag {
    const char *name;   /* with its dashes */
    const char **value; /* where its value goes; NULL: it has none */
    bool *is_given;     /* may be NULL when it has a value */
};
/* Takes a tool's own flags out of `argv`, and the word; what is left is for options_parse. */
enum error tool_take_flags(int *argc, char *argv[], const struct tool_flag *flags, size_t n, struct error_text *text)
    MUST_CHECK;
enum error tool_parse_number(const char *flag, const char *value, uint64_t *number, struct error_text *text) MUST_CHECK;

/* A loop and a disk, for as long as a tool needs them. */
struct tool_world {
    struct loop loop;
    struct loop_uv *uv;
};
void tool_world_open(struct tool_world *world);
void tool_world_close(struct tool_world *world);
void tool_disk_close(struct tool_world *world, struct disk *disk); /* returns when it is closed */

/* For storage_options.fatal: says it, and ends the process. */
void tool_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error);

/* Says what is wrong, and gives the exit code for it. */
int tool_fail(enum error error, const char *about, const struct error_text *text);

/* ---- a backup's file ---- */

struct backup_info;
/* "-" is standard input. `table` is empty. */
enum error tool_read_backup(const char *path, struct lock_table *table, struct backup_info *info,
                            struct error_text *text) MUST_CHECK;

#endif
