/* config_crontab: a crontab as the agent's configuration.
 *
 * The time fields, users and `# baton:` settings are translated to YAML, so that they have the same keys, checks and messages as
 * in a configuration file. Commands and variables bypass it, because they may hold bytes that aren't UTF-8. */
#ifndef BATON_AGENT_CONFIG_CRONTAB_H
#define BATON_AGENT_CONFIG_CRONTAB_H

#include "agent/config/config_reader.h"
#include "crontab/crontab.h"

/* Makes reader->crontab and reader->lines, and returns the YAML (malloc'd; NULL: the reader has a complaint). The crontab
 * borrows `text`, which has a zero byte after its `len` bytes. */
char *config_crontab_translate(struct reader *reader, char *text, size_t len, bool has_users, size_t *yaml_len);

/* Whether the item becomes one of the agent's jobs. */
bool config_crontab_is_job(const struct crontab_item *item);

/* After the YAML was read: gives each job its command, input, environment and directory. */
bool config_crontab_complete(struct reader *reader);

#endif
