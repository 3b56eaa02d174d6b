/* bench_empty PORT: a baseline HTTP server. It runs libmicrohttpd on one thread, and gives every request an empty
 * 200 response until it is killed. */
#include <arpa/inet.h>
#include <err.h>
#include <microhttpd.h>
#include <poll.h>

#include "base/check.h"
#include "samples.h"

static enum MHD_Result answer(void *response, struct MHD_Connection *connection, const char *url, const char *method,
                              const char *version, const char *upload, size_t *upload_len, void **context)
{
    (void)url, (void)method, (void)version, (void)upload;
    if (*context == nullptr || *upload_len > 0) {
        /* Responding before the whole request is read would close the connection. */
        *context = response;
        *upload_len = 0;
        return MHD_YES;
    }
    return MHD_queue_response(connection, MHD_HTTP_OK, response);
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        errx(64, "usage: bench_empty PORT");
    }
    uint16_t port = (uint16_t)argument_number(argv[1], UINT16_MAX);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct MHD_Response *response = MHD_create_response_from_buffer(0, nullptr, MHD_RESPMEM_PERSISTENT);
    struct MHD_Daemon *daemon = MHD_start_daemon(MHD_USE_EPOLL, port, nullptr, nullptr, answer, response,
                                                 MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_END);
    if (daemon == nullptr) {
        err(1, "port %u", port);
    }
    /* Poll here, because libmicrohttpd's own loop (0.9.75) hangs when a multiple of 128 connections is ready. */
    struct pollfd ready = {.fd = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, .events = POLLIN};
    for (;;) {
        MHD_UNSIGNED_LONG_LONG left_ms;
        if (MHD_get_timeout(daemon, &left_ms) == MHD_NO) {
            (void)poll(&ready, 1, -1);
        }
        CHECK(MHD_run(daemon) == MHD_YES);
    }
}
