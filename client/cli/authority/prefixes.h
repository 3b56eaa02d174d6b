/* prefixes: the syntax of a token's --prefixes, as the nodes' tokens file has it. */
#ifndef BATON_CLI_AUTHORITY_PREFIXES_H
#define BATON_CLI_AUTHORITY_PREFIXES_H

/* NULL, or what is wrong. */
const char *prefixes_complaint(const char *text);

#endif
