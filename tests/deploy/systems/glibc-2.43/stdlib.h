/* Gives bsearch the const-preserving return type that it has from glibc 2.43 on. See string.h in this folder. */
#pragma GCC system_header
#include_next <stdlib.h>

#if !defined __cplusplus && !defined bsearch
#include <string.h>
#define bsearch(key, base, n, size, compare) KEEP_CONST(base, const void *, bsearch(key, base, n, size, compare))
#endif
