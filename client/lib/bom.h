/* bom: finds the UTF-8 byte order mark that some editors put at the start of a file. It is not part of the text. */
#ifndef BATON_LIB_BOM_H
#define BATON_LIB_BOM_H

#include <string.h>

/* Returns the length of the byte order mark at the start of the string `text`, or 0 if there is none. */
static inline size_t bom_length(const char *text)
{
    static const char bom[] = "\xef\xbb\xbf";
    return strncmp(text, bom, strlen(bom)) == 0 ? strlen(bom) : 0;
}

#endif
