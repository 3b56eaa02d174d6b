/* server: a scripted HTTP server that can send libbaton responses that no real node would. It serves one connection at
 * a time, with one request on each. */
#ifndef TESTS_CLIENT_LIB_SERVER_H
#define TESTS_CLIENT_LIB_SERVER_H

#include <stddef.h>

enum { SERVER_REQUESTS = 32 };

struct server;

/* Answers request number `n` (from 0) by writing to `connection`, which is closed afterwards. On the server's thread. */
typedef void server_answer(struct server *server, int connection, size_t n);

struct server *server_open(server_answer *answer, void *context);
void server_close(struct server *server);

void *server_context(const struct server *server);
const char *server_url(const struct server *server);     /* "http://127.0.0.1:PORT" */
const char *server_address(const struct server *server); /* "127.0.0.1:PORT" */

/* The number of requests received, and the raw text of request `n` (NULL if there is no such request). */
size_t server_count(struct server *server);
const char *server_request(struct server *server, size_t n);

/* Writes raw text. Returns false if the client has disconnected. */
bool server_say(int connection, const char *text);
/* Writes a complete response with a Content-Length. `more`: extra header lines, each ending in CRLF, or "". */
void server_reply(int connection, int status, const char *more, const char *body);

/* The value of a header line of a request, in a buffer of the caller; "" when it isn't there. */
const char *header_of(const char *request, const char *name, char *value, size_t size);

#endif
