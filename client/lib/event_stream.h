/* event_stream: server-sent events out of bytes as they arrive. Pure. Comments end here; so do events without data. */
#ifndef BATON_LIB_EVENT_STREAM_H
#define BATON_LIB_EVENT_STREAM_H

#include <stdbool.h>
#include <stddef.h>

enum { EVENT_STREAM_LINE_MAX = 65536, EVENT_STREAM_WORD_MAX = 256 };
enum { EVENT_STREAM_OVERDUE_MS = 17000 }; /* the server sends a comment every 15 s */

/* An event of the service has one line of data; of several the last one counts. */
struct event_stream {
    char *line; /* allocated only while an event is being read */
    size_t len;
    char kind[EVENT_STREAM_WORD_MAX + 1];
    char id[EVENT_STREAM_WORD_MAX + 1]; /* of the event that is being read; "": it has none */
    char *data;                         /* NULL: none yet */
    /* False ends the reading. */
    bool (*take)(void *context, const char *kind, const char *id, const char *data);
    void *context;
};

/* False: `take` wants no more, a line is too long for what the service sends, or memory ran out. */
bool event_stream_feed(struct event_stream *stream, const char *bytes, size_t len);

/* True if the bytes so far end with a complete event or comment. A proxy that passes on only full buffers cuts anywhere. */
bool event_stream_is_between_events(const struct event_stream *stream);

/* Drops and frees a partly read event. Call it when a connection ends. */
void event_stream_reset(struct event_stream *stream);

#endif
