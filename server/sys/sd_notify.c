#include "sys/sd_notify.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { MESSAGE_BYTES = 1024 };

void notify_manager(const char *format, ...)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("NOTIFY_SOCKET");
    size_t len = path == nullptr ? 0 : strlen(path);
    if (len < 2 || len >= sizeof address.sun_path || strchr("/@", path[0]) == nullptr) {
        return;
    }
    memcpy(address.sun_path, path, len);
    if (path[0] == '@') { /* a socket in the abstract namespace */
        address.sun_path[0] = 0;
    }
    char message[MESSAGE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    int manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (manager >= 0) {
        /* Don't block: a hung service manager must not stall this node. */
        (void)sendto(manager, message, strlen(message), MSG_DONTWAIT | MSG_NOSIGNAL, (const struct sockaddr *)&address,
                     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
        (void)close(manager);
    }
}
