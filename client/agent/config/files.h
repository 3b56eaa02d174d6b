/* files: finds a configuration's files, checks that they can be trusted, and holds their text. */
#ifndef BATON_AGENT_CONFIG_FILES_H
#define BATON_AGENT_CONFIG_FILES_H

#include "agent/config/loader.h"

/* Finds and reads the files that the command line names. Call files_close afterwards, even on failure. */
bool files_read(const struct config_options *options, struct config_files *files);
const struct config_file *files_find(const struct config_files *files, const char *absolute);
bool files_copy_text(struct config_files *files, struct config_file *file, const struct config_file *old);
/* Adds the files that match the NULL-terminated `patterns`, unless an earlier call has. May reallocate files->list. */
bool files_include(const struct config_options *options, struct config_files *files, char *const *patterns);
/* After files_include: reports each job file that the patterns miss only because it ends in .yml and not .yaml, or the
 * reverse. */
bool files_report_endings(struct loader *loader, struct config_files *files);
/* Whether `path` is one of `files`, under whatever name. */
bool files_contain(const struct config_files *files, const char *path);
/* Whether the text of `file` differs from its text in `previous`, which may be NULL. */
bool file_has_changed(const struct config *previous, const struct config_file *file);
/* Chooses which of two conflicting YAML files to reject: the one that has changed, else the included one, else `a`. */
const struct config_file *files_blame(const struct config *previous, const struct config_file *a,
                                      const struct config_file *b);
void files_close(struct config_files *files);

/* For a file whose name is not allowed in a directory of crontabs: whether it has a job line, and no name such as *.off
 * that shows that it isn't meant to run. */
bool misnamed_is_crontab(const char *path, bool has_seconds);
void misnamed_describe(const char *path, char why[CONFIG_WHY_BYTES]); /* the error, with a name that is free */

#endif
