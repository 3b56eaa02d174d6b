/* prefixes: validates the value of --prefixes, which limits an API token to certain job ids. The syntax is that of the
 * nodes' tokens file. */
#ifndef BATON_CLI_AUTHORITY_PREFIXES_H
#define BATON_CLI_AUTHORITY_PREFIXES_H

/* Returns the error message if `text` is invalid, and otherwise NULL. */
const char *prefixes_complaint(const char *text);

#endif
