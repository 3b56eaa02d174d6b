/* min_max: for the modules that may include no system header. Both evaluate an argument twice. */
#ifndef BATON_BASE_MIN_MAX_H
#define BATON_BASE_MIN_MAX_H

#define MIN(a, b) ((a) < (b) ? (a) : (b))
#define MAX(a, b) ((a) > (b) ? (a) : (b))

#endif
