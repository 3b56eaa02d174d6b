/* account: a journal as text, for the person who reads a failure. */
#ifndef BATON_FLEET_ACCOUNT_H
#define BATON_FLEET_ACCOUNT_H

#include "base/slice.h"
#include "judge/judge.h"

/* Appends a description of the entry at `index`. Returns false if the entry is not worth a line, such as a ping or an
 * unchanged status. */
bool account_describe(const struct journal *journal, size_t index, struct buffer *text);

/* Prints the jobs that a breach concerns, and at most `most_lines` of the events that led to it. */
void account_print(const struct journal *journal, const struct breach *breach, size_t most_lines, FILE *file);

#endif
