/* gnu_basename: glibc's basename for other C libraries. There, client/CMakeLists.txt includes this file before every
 * source.
 *
 * musl's basename may change its argument. Its <string.h> also declares the function without parameters, which C23
 * reads as "none". */
#ifndef BATON_BASE_GNU_BASENAME_H
#define BATON_BASE_GNU_BASENAME_H

#include <libgen.h>

#undef basename
#define basename unused_basename
#include <string.h>
#undef basename

/* Returns the part after the last slash, which is empty if the path ends with a slash. */
static inline char *gnu_basename(const char *path)
{
    const char *slash = strrchr(path, '/');
    return (char *)(slash ? slash + 1 : path);
}

#define basename gnu_basename

#endif
