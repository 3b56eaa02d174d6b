/* server: says to libbaton what no real service would. One connection at a time, one request on each. */
#ifndef TESTS_CLIENT_LIB_SERVER_H
#define TESTS_CLIENT_LIB_SERVER_H

#include <stdbool.h>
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

/* How many requests there were, and each as it came: NULL when there was none. */
size_t server_count(struct server *server);
const char *server_request(struct server *server, size_t n);

/* Writes; false when the other side is gone. */
bool server_say(int connection, const char *text);
/* With a length, so that it is whole. `more`: further header lines, each with its end, or "". */
void server_reply(int connection, int status, const char *more, const char *body);

/* The value of a header line of a request, in a buffer of the caller; "" when it isn't there. */
const char *header_of(const char *request, const char *name, char *value, size_t size);

#endif
