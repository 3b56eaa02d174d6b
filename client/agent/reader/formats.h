/* formats: the functions that the files of this folder share. They fail as config/loader.h describes. */
#ifndef BATON_AGENT_READER_FORMATS_H
#define BATON_AGENT_READER_FORMATS_H

#include "agent/config/loader.h"
#include "agent/crontab/crontab.h"

/* ---- fallback.c ---- */

/* Prepares another attempt after an error: ignores a mistyped comment, or else gives the file at fault its last valid
 * text, or no text. Returns false if the error must end the load. */
bool fallback_prepare(const struct loader *loader, struct config_files *files);
/* Like fallback_prepare, for an error in the current file. It also lets this attempt go on with the next file, since an
 * attempt for each of many invalid files would take quadratic time. It drops the jobs from `job_count` on, and sets
 * `must_repeat`. The caller then fails once it has passed over the files. */
bool fallback_skip_file(struct loader *loader, struct config_files *files, int job_count);

/* ---- mistyped.c ---- */

/* Parses `text`, a copy of the file's text. Each comment that an earlier attempt has ruled out is CRONTAB_MISTYPED. */
bool mistyped_parse(const struct loader *loader, const struct config_file *file, char *text, struct crontab *crontab);
/* Returns the line of a mistyped but obeyed comment that may have caused an error in `line`, or 0. That is `line`
 * itself, else an earlier comment of the same job, else one with defaults. */
int mistyped_find_suspect(const struct crontab *crontab, int line);
/* Makes the next attempt ignore the suspect for the last error. Returns false if there is none. */
bool mistyped_ignore_suspect(const struct loader *loader, struct config_files *files, struct config_file *file);

/* ---- salvage.c ---- */

/* For a load with `only_identity`, which recovers the agent's identity from an invalid file: reads the entries of
 * `mapping` that identify the agent and its service. If parsing failed at `lost_line`, `mapping` may lack the entries
 * from that line on. `lost_line` is 0 if the whole file was parsed. */
bool salvage_identity(struct loader *loader, struct value *mapping, int lost_line);

/* ---- crontabs.c, crontab_parts.c ---- */

/* Reports a setting that has no effect. In a load with `is_tolerant`, that is an error which stops no job, and the
 * function returns true. Otherwise it fails. `cause` must not quote the file, and `detail` is only for the log. */
bool crontabs_report_dropped(struct loader *loader, struct place place, const char *cause, const char *detail);
bool crontabs_read(struct loader *loader, struct config_files *files);
/* Takes the agent's keys from one crontab. Crontabs are read in two passes: the first collects these keys in
 * loader->settings, and the second applies the file's `prefix` to its jobs. */
bool crontabs_add_settings(struct loader *loader, const struct value *agent);
/* Fails if a user's own crontab sets `user` or an agent key, through which it could affect other users. */
bool crontabs_check_rights(struct loader *loader, int line, const char *key);

/* ---- the file formats (a zero byte must follow the `len` bytes of `text`) ---- */

bool yaml_config_read(struct loader *loader, struct config_files *files);
/* Parses `text` into *root, which is NULL for an empty file. With `only_identity`, calls salvage_identity instead. */
bool yaml_file_read(struct loader *loader, const char *text, size_t len, struct value **root);
bool crontab_file_read(struct loader *loader, char *text); /* modifies `text`, a copy of loader->source's */

#endif
