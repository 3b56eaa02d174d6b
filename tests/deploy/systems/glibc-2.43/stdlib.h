/* The same as string.h, for bsearch. */
#pragma GCC system_header
#include_next <stdlib.h>

#if !defined __cplusplus && !defined bsearch
#include <string.h>
#define bsearch(key, base, n, size, compare) KEEP_CONST(base, const void *, bsearch(key, base, n, size, compare))
#endif
