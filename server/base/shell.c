#include "base/shell.h"

#include <string.h>

void shell_append_word(struct buffer *text, struct slice word)
{
    static const char safe[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@~/-";
    bool needs_quotes = word.len == 0 || word.base[0] == '~';
    for (size_t i = 0; i < word.len; i++) {
        needs_quotes |= memchr(safe, word.base[i], sizeof safe - 1) == nullptr;
    }
    if (!needs_quotes) {
        buffer_append_slice(text, word);
        return;
    }
    buffer_append(text, "'", 1);
    for (size_t i = 0; i < word.len; i++) {
        buffer_append(text, "'\\'", word.base[i] == '\'' ? 3 : 0);
        buffer_append(text, &word.base[i], 1);
    }
    buffer_append(text, "'", 1);
}
