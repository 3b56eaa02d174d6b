/* harness: internal declarations of the files that implement scenario.h. */
#ifndef BATON_FLEET_SCENARIOS_HARNESS_H
#define BATON_FLEET_SCENARIOS_HARNESS_H

#include <stdarg.h>

#include "scenario.h"

#define OPERATOR_HOST "office"
#define DIRECT_HEADER "Scenario-Request" /* marks the scenario's own requests, which bypass the proxy */

/* ---- main.c ---- */

/* Prints the reason on the real standard error. The scenario fails when it ends. */
void scenario_fail(struct place place, const char *format, ...) PRINTF_LIKE(2, 3);
[[noreturn]] void scenario_abort(const char *format, ...) PRINTF_LIKE(1, 2);

/* ---- world.c ---- */

void world_open(int nodes, uint64_t seed);
const char *time_text(int64_t at_ms);
void *allocate(size_t size); /* zeroed, never NULL */
char *format_list(const char *format, va_list arguments) PRINTF_LIKE(1, 0);
const char *text_of(const struct buffer *buffer); /* a copy */
char *with_double_quotes(const char *json);

/* ---- the other files ---- */

void commands_fill_hooks(struct os_hooks *hooks);
void agents_stop_all(void);
void proxy_receive(void *service, struct exchange *exchange);
void webhook_open(void);
int webhook_receive(const char *url, const char *body);

#endif
