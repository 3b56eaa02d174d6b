/* From glibc 2.43 on, a search in a const string returns a pointer to const, as C23 specifies. This header gives an older
 * glibc the same types. */
#pragma GCC system_header
#include_next <string.h>

#if !defined __cplusplus && !defined strchr
#define KEEP_CONST(argument, type, call) _Generic(0 ? (argument) : (void *)1, const void *: (type)(call), default: call)
#define memchr(s, c, n)                  KEEP_CONST(s, const void *, memchr(s, c, n))
#define strchr(s, c)                     KEEP_CONST(s, const char *, strchr(s, c))
#define strrchr(s, c)                    KEEP_CONST(s, const char *, strrchr(s, c))
#define strpbrk(s, set)                  KEEP_CONST(s, const char *, strpbrk(s, set))
#define strstr(s, part)                  KEEP_CONST(s, const char *, strstr(s, part))
#endif
