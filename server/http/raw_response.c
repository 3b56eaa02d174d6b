/* raw_response: serializes the response for a connection that is detached from libmicrohttpd (detached.c). The bytes
 * are the same as the library would have written. */
#include <time.h>

#include "http/server.h"

static void render_date(struct buffer *bytes)
{
    time_t now = time(nullptr);
    struct tm utc;
    char text[40];
    if (gmtime_r(&now, &utc) != nullptr && strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &utc) > 0) {
        buffer_printf(bytes, "Date: %s\r\n", text);
    }
}

void answer_render(const struct exchange *exchange, unsigned status, enum answer_end end,
                   const struct http_header *headers, size_t n_headers, struct slice body, struct buffer *bytes)
{
    static const char *const connection[] = {
        [ANSWER_KEEPS] = "",
        [ANSWER_KEEPS_SAID] = "Connection: Keep-Alive\r\n",
        [ANSWER_CLOSES] = "Connection: close\r\n",
    };
    buffer_printf(bytes, "HTTP/1.1 %u %s\r\n", status, MHD_get_reason_phrase_for(status));
    render_date(bytes);
    buffer_printf(bytes, "%s", connection[end]);
    for (size_t i = 0; i < n_headers; i++) {
        buffer_printf(bytes, "%s: %s\r\n", headers[i].name, headers[i].value);
    }
    buffer_printf(bytes, "Content-Length: %zu\r\n\r\n", body.len);
    if (!slice_equal(exchange->method, slice_of(MHD_HTTP_METHOD_HEAD))) {
        buffer_append_slice(bytes, body);
    }
}
