/* min_max: MIN and MAX for the modules that may not include <sys/param.h>, such as core. Both macros evaluate an
 * argument twice. */
#ifndef BATON_BASE_MIN_MAX_H
#define BATON_BASE_MIN_MAX_H

#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))

#endif
