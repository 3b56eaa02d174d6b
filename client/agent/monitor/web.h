/* web: the agent's HTTP server for monitoring. It serves only GET and HEAD, and a `web_answer` callback supplies the
 * pages.
 *
 * The server has no thread. Its owner polls `web_fd` and calls `web_run`, which invokes the callback. */
#ifndef BATON_AGENT_WEB_H
#define BATON_AGENT_WEB_H

#include <sys/socket.h>

struct web_address {
    struct sockaddr_storage socket;
    socklen_t len;
};

/* Parses a listen address such as "127.0.0.1:7480", "[::1]:7480", or ":7480" for all interfaces. Host names are not
 * accepted. */
bool web_parse(const char *text, struct web_address *address);

struct web_page {
    const char *type;
    char *body; /* malloc'd; the server frees it */
};

/* Fills `page` for the URL path `path`. Returns false if there is no such page, or no memory for it. */
typedef bool web_answer(void *context, const char *path, struct web_page *page);

struct web;

/* Starts listening on `address`. On failure, returns NULL and sets errno. */
struct web *web_open(const struct web_address *address, web_answer *answer, void *context);
void web_close(struct web *web); /* NULL is allowed */
int web_fd(const struct web *web);
/* Handles pending connections without blocking. Returns the most milliseconds that may pass before the next call, or -1
 * for no limit. */
int web_run(struct web *web);

#endif
