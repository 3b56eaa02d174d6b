#include "server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

struct server {
    server_answer *answer;
    void *context;
    int listener;
    int stop[2];
    pthread_t thread;
    char url[64];
    pthread_mutex_t mutex; /* guards what follows */
    size_t n;
    char *requests[SERVER_REQUESTS];
};

/* Reads the request's headers, and as many body bytes as Content-Length announces. */
static char *read_request(int connection)
{
    char *text = calloc(1, 65536);
    size_t len = 0;
    while (text != nullptr && len < 65535) {
        const char *end = strstr(text, "\r\n\r\n");
        const char *length = strcasestr(text, "\r\nContent-Length:");
        if (end != nullptr &&
            len >= (size_t)(end + 4 - text) + (length != nullptr ? strtoul(length + 17, nullptr, 10) : 0)) {
            return text;
        }
        ssize_t got = recv(connection, text + len, 65535 - len, 0);
        if (got <= 0) {
            break;
        }
        len += (size_t)got;
    }
    free(text);
    return nullptr;
}

static void serve(struct server *server, int connection)
{
    char *request = read_request(connection);
    if (request == nullptr) {
        return;
    }
    (void)pthread_mutex_lock(&server->mutex);
    size_t n = server->n;
    if (n < SERVER_REQUESTS) {
        server->requests[n] = request;
        server->n++;
    } else {
        free(request);
    }
    (void)pthread_mutex_unlock(&server->mutex);
    server->answer(server, connection, n);
}

static void *run(void *argument)
{
    struct server *server = argument;
    struct pollfd fds[] = {{.fd = server->listener, .events = POLLIN}, {.fd = server->stop[0], .events = POLLIN}};
    while (poll(fds, 2, -1) > 0 && fds[1].revents == 0) {
        int connection = accept4(server->listener, nullptr, nullptr, SOCK_CLOEXEC);
        if (connection >= 0) {
            serve(server, connection);
            (void)close(connection);
        }
    }
    return nullptr;
}

struct server *server_open(server_answer *answer, void *context)
{
    struct server *server = calloc(1, sizeof *server);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof address;
    if (server == nullptr || pipe(server->stop) != 0) {
        abort();
    }
    server->answer = answer;
    server->context = context;
    (void)pthread_mutex_init(&server->mutex, nullptr);
    server->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(server->listener, (struct sockaddr *)&address, size) != 0 || listen(server->listener, 16) != 0 ||
        getsockname(server->listener, (struct sockaddr *)&address, &size) != 0) {
        abort();
    }
    (void)snprintf(server->url, sizeof server->url, "http://127.0.0.1:%d", ntohs(address.sin_port));
    if (pthread_create(&server->thread, nullptr, run, server) != 0) {
        abort();
    }
    return server;
}

void server_close(struct server *server)
{
    (void)!write(server->stop[1], "", 1);
    (void)pthread_join(server->thread, nullptr);
    for (size_t i = 0; i < server->n; i++) {
        free(server->requests[i]);
    }
    (void)close(server->stop[0]);
    (void)close(server->stop[1]);
    (void)close(server->listener);
    (void)pthread_mutex_destroy(&server->mutex);
    free(server);
}

void *server_context(const struct server *server)
{
    return server->context;
}

const char *server_url(const struct server *server)
{
    return server->url;
}

const char *server_address(const struct server *server)
{
    return server->url + strlen("http://");
}

size_t server_count(struct server *server)
{
    (void)pthread_mutex_lock(&server->mutex);
    size_t n = server->n;
    (void)pthread_mutex_unlock(&server->mutex);
    return n;
}

const char *server_request(struct server *server, size_t n)
{
    (void)pthread_mutex_lock(&server->mutex);
    const char *request = n < server->n ? server->requests[n] : nullptr;
    (void)pthread_mutex_unlock(&server->mutex);
    return request;
}

bool server_say(int connection, const char *text)
{
    size_t len = strlen(text);
    while (len > 0) {
        ssize_t sent = send(connection, text, len, MSG_NOSIGNAL);
        if (sent <= 0) {
            return false;
        }
        text += sent;
        len -= (size_t)sent;
    }
    return true;
}

void server_reply(int connection, int status, const char *more, const char *body)
{
    char head[1024];
    (void)snprintf(head, sizeof head, "HTTP/1.1 %d Said\r\nConnection: close\r\n%sContent-Length: %zu\r\n\r\n", status,
                   more, strlen(body));
    if (server_say(connection, head)) {
        (void)server_say(connection, body);
    }
}

const char *header_of(const char *request, const char *name, char *value, size_t size)
{
    char line[128];
    (void)snprintf(line, sizeof line, "\r\n%s: ", name);
    const char *found = request != nullptr ? strcasestr(request, line) : nullptr;
    const char *begin = found != nullptr ? found + strlen(line) : "\r";
    (void)snprintf(value, size, "%.*s", (int)strcspn(begin, "\r"), begin);
    return value;
}
