/* event_stream: an incremental parser for server-sent events. It does no I/O. Comment lines and events without data are
 * dropped. */
#ifndef BATON_LIB_EVENT_STREAM_H
#define BATON_LIB_EVENT_STREAM_H

#include <stdbool.h>
#include <stddef.h>

enum { EVENT_STREAM_LINE_MAX = 65536, EVENT_STREAM_WORD_MAX = 256 };
enum { EVENT_STREAM_OVERDUE_MS = 17000 }; /* the server sends a comment every 15 s */

/* The parser's state. The service's events have one `data` line; if an event has several, only the last is kept. */
struct event_stream {
    char *line; /* allocated only while an event is being read */
    size_t len;
    char kind[EVENT_STREAM_WORD_MAX + 1];
    char id[EVENT_STREAM_WORD_MAX + 1]; /* the id of the event that is being read; "" if it has none */
    char *data;                         /* NULL until the event's `data` line has been read */
    /* Receives each complete event. Returning false ends the parsing. */
    bool (*take)(void *context, const char *kind, const char *id, const char *data);
    void *context;
};

/* Parses the next bytes of the stream. Returns false if `take` did, if a line is longer than EVENT_STREAM_LINE_MAX, or
 * if memory ran out. */
bool event_stream_feed(struct event_stream *stream, const char *bytes, size_t len);

/* Whether the bytes so far end with a complete event or comment. If they don't, a proxy may be buffering the stream,
 * since a full buffer ends at an arbitrary byte. */
bool event_stream_is_between_events(const struct event_stream *stream);

/* Drops and frees a partly read event. Call it when a connection ends. */
void event_stream_reset(struct event_stream *stream);

#endif
