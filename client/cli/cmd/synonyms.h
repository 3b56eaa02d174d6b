/* synonyms: the words that users of etcd, Consul, cron and other tools type in place of baton's commands. They only
 * appear in hints, and never run a command. */
#ifndef BATON_CLI_CMD_SYNONYMS_H
#define BATON_CLI_CMD_SYNONYMS_H

/* Returns the command that `word` stands for after `program` (such as "baton" or "baton host"), or NULL. */
const char *synonym_find(const char *program, const char *word);

#endif
