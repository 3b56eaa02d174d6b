/* shell: quotes the words of the commands that messages suggest to an operator. */
#ifndef BATON_BASE_SHELL_H
#define BATON_BASE_SHELL_H

#include "base/slice.h"

/* Appends `word` so that a POSIX shell reads it as one literal argument. A plain word gets no quotes. */
void shell_append_word(struct buffer *text, struct slice word);

#endif
