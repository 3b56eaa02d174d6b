/* prometheus_text: writes Prometheus' text format, version 0.0.4. The callers supply all names and values. */
#ifndef BATON_METRICS_PROMETHEUS_TEXT_H
#define BATON_METRICS_PROMETHEUS_TEXT_H

#include <stdint.h>

#include "base/histogram.h"
#include "base/limits.h"
#include "base/slice.h"

#define EXPOSITION_CONTENT_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* The labels of one series as they are written, `name="value",name="value"`: "" when there are none. */
struct labels {
    char text[4 * LIMIT_NAME_BYTES];
    size_t len;
};
void labels_clear(struct labels *labels);
/* Appends a label, and escapes its value. A label that doesn't fit into `labels` is left out. */
void labels_add(struct labels *labels, const char *name, const char *value);
void labels_add_slice(struct labels *labels, const char *name, struct slice value);

/* Writes the HELP and TYPE lines that precede a family's samples. `type` is counter, gauge or histogram. */
void exposition_family(struct buffer *text, const char *name, const char *type, const char *help);

/* Each of these writes one sample. `labels` may be NULL. */
void exposition_number(struct buffer *text, const char *name, const struct labels *labels, uint64_t value);
void exposition_seconds(struct buffer *text, const char *name, const struct labels *labels, uint64_t value_ns);
void exposition_signed_seconds(struct buffer *text, const char *name, const struct labels *labels, int64_t value_ms);
/* Writes the buckets, the sum and the count of one histogram. */
void exposition_histogram(struct buffer *text, const char *name, const struct labels *labels,
                          const struct histogram *histogram);

#endif
