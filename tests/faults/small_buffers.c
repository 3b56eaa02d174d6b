/* A fixed receive buffer for accepted connections, for LD_PRELOAD. Linux otherwise grows it to several megabytes, and keeps
 * accepting data for a stopped process. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's names are reserved
int listen(int fd, int backlog)
{
    int bytes = 128 * 1024;
    if (setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes) != 0) {
        return -1;
    }
    return (int)syscall(SYS_listen, fd, backlog);
}
