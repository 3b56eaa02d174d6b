/* web: the agent's own page for monitoring: GET and HEAD of what `answer` knows, and nothing else.
 *
 * It has no thread: whoever polls web_fd calls web_run, and `answer` is called within that. */
#ifndef BATON_AGENT_WEB_H
#define BATON_AGENT_WEB_H

#include <stdbool.h>
#include <sys/socket.h>

struct web_address {
    struct sockaddr_storage socket;
    socklen_t len;
};

/* "127.0.0.1:7480", "[::1]:7480", ":7480" (everywhere); without names. */
bool web_parse(const char *text, struct web_address *address);

struct web_page {
    const char *type;
    char *body; /* malloc'd */
};

/* False: there is no such page, or no memory for it. */
typedef bool web_answer(void *context, const char *path, struct web_page *page);

struct web;

/* NULL: errno says why. */
struct web *web_open(const struct web_address *address, web_answer *answer, void *context);
void web_close(struct web *web); /* NULL is allowed */
int web_fd(const struct web *web);
int web_run(struct web *web); /* returns the milliseconds after which it is due at the latest; -1: never */

#endif
