#include "lib/event_stream.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void event_stream_reset(struct event_stream *stream)
{
    free(stream->data);
    free(stream->line);
    stream->data = NULL;
    stream->line = NULL;
    stream->len = 0;
    stream->kind[0] = 0;
    stream->id[0] = 0;
}

bool event_stream_is_between_events(const struct event_stream *stream)
{
    return stream->line == NULL;
}

/* Passes the event that an empty line has completed to `take`, if it has data. Returns whether to keep reading. */
static bool dispatch(struct event_stream *stream)
{
    bool more = stream->data == NULL || stream->take(stream->context, stream->kind, stream->id, stream->data);
    event_stream_reset(stream);
    return more;
}

static bool take_line(struct event_stream *stream)
{
    char *line = stream->line;
    size_t len = stream->len;
    len -= len > 0 && line[len - 1] == '\r';
    line[len] = 0;
    stream->len = 0;
    if (len == 0) {
        return dispatch(stream);
    }
    char *value = strchr(line, ':');
    if (value == line) {
        return true; /* a comment line, which the service sends as a keep-alive */
    }
    if (value != NULL) {
        *value++ = 0;
        value += *value == ' ';
    } else {
        value = line + len;
    }
    if (strcmp(line, "event") == 0) {
        (void)snprintf(stream->kind, sizeof stream->kind, "%s", value);
    } else if (strcmp(line, "id") == 0) {
        (void)snprintf(stream->id, sizeof stream->id, "%s", value);
    } else if (strcmp(line, "data") == 0) {
        free(stream->data);
        stream->data = strdup(value);
    }
    return true;
}

bool event_stream_feed(struct event_stream *stream, const char *bytes, size_t len)
{
    while (len > 0) {
        const char *end = memchr(bytes, '\n', len);
        size_t part = end != NULL ? (size_t)(end - bytes) : len;
        if (part > EVENT_STREAM_LINE_MAX - stream->len) {
            return false;
        }
        char *line = realloc(stream->line, stream->len + part + 1);
        if (line == NULL) {
            return false;
        }
        stream->line = line;
        memcpy(stream->line + stream->len, bytes, part);
        stream->len += part;
        if (end == NULL) {
            return true;
        }
        if (!take_line(stream)) {
            return false;
        }
        bytes += part + 1;
        len -= part + 1;
    }
    return true;
}
