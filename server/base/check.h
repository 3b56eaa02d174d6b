/* check: assertions that stay on in release builds.
 *
 * The server distinguishes three kinds of failure. A bug fails a CHECK and aborts, because a process that continues
 * with broken assumptions could grant a lock twice. A failure of the environment, such as the disk or the network,
 * returns an `enum error` (error.h) that the caller must check. A refused request, such as one for a held lock, is an
 * outcome that core decides. */
#ifndef BATON_BASE_CHECK_H
#define BATON_BASE_CHECK_H

/* Aborts with file, line and the condition on standard error when `condition` is false. Never compiled out; the
 * condition may have side effects. */
#define CHECK(condition) ((condition) ? (void)0 : check_failed(#condition, __FILE__, __LINE__))

/* Put on functions whose result must not be dropped. */
#define MUST_CHECK                                __attribute__((warn_unused_result))
#define PRINTF_LIKE(format_index, first_argument) __attribute__((format(printf, format_index, first_argument)))

/* Put on a large local array in a hot path, if only the items that were written are read. Optimized builds would
 * otherwise zero all of it at each call. */
#define NOT_ZEROED __attribute__((uninitialized))

[[noreturn]] void check_failed(const char *condition, const char *file, int line);

#endif
