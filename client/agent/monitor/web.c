#include "agent/monitor/web.h"

#include <errno.h>
#include <limits.h>
#include <microhttpd.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CONNECTIONS = 32, IDLE_S = 15, BACKLOG = 16 };

struct web {
    struct MHD_Daemon *daemon;
    int fd; /* libmicrohttpd's epoll descriptor */
    web_answer *answer;
    void *context;
};

/* ---- addresses ---- */

bool web_parse(const char *text, struct web_address *address)
{
    char host[64];
    const char *colon = strrchr(text, ':');
    size_t len = colon != nullptr ? (size_t)(colon - text) : sizeof host;
    if (len >= sizeof host) {
        return false;
    }
    bool is_bracketed = len >= 2 && text[0] == '[' && text[len - 1] == ']';
    memcpy(host, is_bracketed ? text + 1 : text, len);
    host[is_bracketed ? len - 2 : len] = 0;
    if (!is_bracketed && strchr(host, ':') != nullptr) {
        return false; /* in an address such as 1:2:3, the port would be ambiguous */
    }
    struct addrinfo wanted = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    if (colon[1] == 0 || getaddrinfo(host[0] != 0 ? host : nullptr, colon + 1, &wanted, &found) != 0) {
        return false;
    }
    memcpy(&address->socket, found->ai_addr, found->ai_addrlen);
    address->len = found->ai_addrlen;
    freeaddrinfo(found);
    return true;
}

static int socket_open(const struct web_address *address)
{
    int yes = 1;
    int fd = socket(address->socket.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 &&
        (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
         bind(fd, (const struct sockaddr *)&address->socket, address->len) != 0 || listen(fd, BACKLOG) != 0)) {
        int error = errno;
        (void)close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* ---- responses ---- */

static enum MHD_Result reply(struct MHD_Connection *connection, int status, const struct web_page *page)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(strlen(page->body), page->body, MHD_RESPMEM_MUST_FREE);
    if (response == nullptr) {
        free(page->body);
        return MHD_NO;
    }
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, page->type);
    (void)MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    if (status == MHD_HTTP_METHOD_NOT_ALLOWED) {
        (void)MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    }
    enum MHD_Result result = MHD_queue_response(connection, (unsigned)status, response);
    MHD_destroy_response(response);
    return result;
}

static enum MHD_Result reply_text(struct MHD_Connection *connection, int status, const char *text)
{
    struct web_page page = {"text/plain; charset=utf-8", strdup(text)};
    return page.body != nullptr ? reply(connection, status, &page) : MHD_NO;
}

static enum MHD_Result handle(void *context, struct MHD_Connection *connection, const char *url, const char *method,
                              const char *version, const char *upload, size_t *upload_len, void **seen)
{
    struct web *web = context;
    struct web_page page = {0};
    (void)version;
    (void)upload;
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        return reply_text(connection, MHD_HTTP_METHOD_NOT_ALLOWED, "Only GET and HEAD are allowed.\n");
    }
    /* The first call has only the headers. If the response were queued now, libmicrohttpd would close the connection
     * after it. */
    if (*seen == nullptr) {
        *seen = web;
        return MHD_YES;
    }
    if (*upload_len != 0) {
        *upload_len = 0;
        return MHD_YES;
    }
    if (!web->answer(web->context, url, &page)) {
        return reply_text(connection, MHD_HTTP_NOT_FOUND, "Available paths: /health and /metrics.\n");
    }
    return reply(connection, MHD_HTTP_OK, &page);
}

/* ---- the server's lifecycle ---- */

struct web *web_open(const struct web_address *address, web_answer *answer, void *context)
{
    struct web *opened = malloc(sizeof *opened);
    int fd = opened != nullptr ? socket_open(address) : -1;
    if (fd < 0) {
        free(opened);
        return nullptr;
    }
    *opened = (struct web){.answer = answer, .context = context};
    opened->daemon = MHD_start_daemon(MHD_USE_EPOLL, 0, nullptr, nullptr, handle, opened, MHD_OPTION_LISTEN_SOCKET, fd,
                                      MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS, MHD_OPTION_CONNECTION_TIMEOUT,
                                      (unsigned)IDLE_S, MHD_OPTION_END);
    if (opened->daemon == nullptr) {
        (void)close(fd);
        free(opened);
        errno = ENOMEM;
        return nullptr;
    }
    opened->fd = MHD_get_daemon_info(opened->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    return opened;
}

void web_close(struct web *web)
{
    if (web != nullptr) {
        MHD_stop_daemon(web->daemon);
        free(web);
    }
}

int web_fd(const struct web *web)
{
    return web->fd;
}

int web_run(struct web *web)
{
    MHD_UNSIGNED_LONG_LONG timeout_ms;
    (void)MHD_run(web->daemon);
    if (MHD_get_timeout(web->daemon, &timeout_ms) != MHD_YES) {
        return -1;
    }
    return timeout_ms < INT_MAX ? (int)timeout_ms : INT_MAX;
}
