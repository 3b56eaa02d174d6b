/* The spawner's own process, and the first steps of each process that it starts. */
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "agent/spawn/message.h"
#include "agent/spawn/spawner.h"
#include "baton.h"
#include "command/cmd/command.h"

enum { SOCKET_FD = PROCESS_FIRST_FD };

struct request {
    struct spawn_header header;
    int fds[SPAWN_FDS]; /* -1: not given */
};

/* The memory that the kernel shows as the arguments of this process. */
struct title {
    char *bytes;
    size_t size;
};

static void title_set(struct title title, char *const *words)
{
    memset(title.bytes, 0, title.size);
    for (size_t len = 0; *words != NULL && len + 1 < title.size; len += strlen(*words++) + 1) {
        memcpy(title.bytes + len, *words, strnlen(*words, title.size - len - 1));
    }
}

/* ---- a started process ---- */

/* Adds the variables to the environment, and returns the arguments. They last as long as the process. NULL: no memory. */
static char **take_words(const struct request *request)
{
    const struct spawn_header *header = &request->header;
    size_t list_bytes = (header->argument_count + 1) * sizeof(char *);
    char **arguments = calloc(1, list_bytes + header->bytes);
    if (arguments == NULL) {
        return NULL;
    }
    char *word = (char *)arguments + list_bytes;
    bool is_taken = pread(request->fds[SPAWN_WORDS], word, header->bytes, 0) == (ssize_t)header->bytes;
    for (size_t i = 0; is_taken && i < header->argument_count + header->variable_count; i++, word += strlen(word) + 1) {
        if (i < header->argument_count) {
            arguments[i] = word;
        } else {
            is_taken = putenv(word) == 0;
        }
    }
    if (!is_taken) {
        _exit(PROCESS_NOT_EXECUTABLE);
    }
    return arguments;
}

static void close_files(const struct request *request)
{
    for (int i = 0; i < SPAWN_FDS && request->fds[i] >= 0; i++) {
        (void)close(request->fds[i]);
    }
}

/* They replace the copies of the spawner's socket. */
static bool arrange_files(const struct request *request)
{
    const int *fds = request->fds;
    bool is_arranged = dup3(fds[SPAWN_PROGRESS], SPAWNER_PROGRESS_FD, O_CLOEXEC) >= 0 &&
                       dup3(fds[SPAWN_RELAY], SPAWNER_RELAY_FD, O_CLOEXEC) >= 0 && close(SPAWNER_INPUT_FD) == 0 &&
                       (fds[SPAWN_INPUT] < 0 || dup3(fds[SPAWN_INPUT], SPAWNER_INPUT_FD, O_CLOEXEC) >= 0);
    close_files(request);
    return is_arranged;
}

/* It ends without the libraries' destructors, which would only copy pages. */
static _Noreturn void become(const struct request *request, struct title title)
{
    (void)setpgid(0, 0);
    char **arguments = take_words(request);
    if (arguments == NULL || !arrange_files(request)) {
        _exit(PROCESS_NOT_EXECUTABLE);
    }
    title_set(title, arguments);
    _exit(command_run_for_agent((int)request->header.argument_count - 1, arguments + 1, SPAWNER_RELAY_FD));
}

/* ---- the spawner ---- */

static void respond(int response)
{
    (void)send(SOCKET_FD, &response, sizeof response, MSG_NOSIGNAL);
}

static _Noreturn void start_and_exit(const struct request *request, struct title title)
{
    pid_t pid = fork();
    if (pid == 0) {
        become(request, title);
    }
    respond(pid > 0 ? pid : -errno);
    _exit(0);
}

/* When the process in between ends, the kernel makes the new one a child of the agent. It borrows the spawner's memory, since
 * copying and freeing the mappings of all libraries is most of what a fork costs. */
static void start(const struct request *request, struct title title)
{
    pid_t between = vfork(); // NOLINT(clang-analyzer-security.insecureAPI.vfork): it changes nothing that is used here
    if (between == 0) {
        start_and_exit(request, title); // NOLINT(clang-analyzer-unix.Vfork)
    }
    if (between < 0) {
        respond(-errno);
    } else {
        (void)waitpid(between, NULL, 0);
    }
    close_files(request);
}

/* False: the agent has ended. */
static bool request_receive(struct request *request)
{
    union spawn_control control = {{0}};
    struct iovec part = {&request->header, sizeof request->header};
    struct msghdr message = {
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control.bytes, .msg_controllen = sizeof control.bytes};
    if (recvmsg(SOCKET_FD, &message, 0) != (ssize_t)sizeof request->header || (message.msg_flags & MSG_CTRUNC) != 0 ||
        control.alignment.cmsg_len < CMSG_LEN(SPAWN_INPUT * sizeof(int))) {
        return false;
    }
    request->fds[SPAWN_INPUT] = -1;
    memcpy(request->fds, control.bytes + CMSG_LEN(0), control.alignment.cmsg_len - CMSG_LEN(0));
    return true;
}

/* What each process would otherwise do for itself. */
static void warm_up(void)
{
    struct baton *client;
    (void)baton_open(NULL, &client, NULL);
    baton_close(client);
    tzset();
#ifdef M_ARENA_MAX
    (void)mallopt(M_ARENA_MAX, 1); /* else the thread that renews the lock maps a heap of its own */
#endif
}

bool spawner_is_invoked(int argc, char **argv)
{
    return argc == 3 && strcmp(argv[1], SPAWNER_OPTION) == 0 && argv[2][0] == ' ';
}

int spawner_serve(char **argv)
{
    char *first = argv[-1]; /* the program's name */
    const struct title title = {first, (size_t)(argv[2] + strlen(argv[2]) + 1 - first)};
    title_set(title, (char *[]){(char[]){"baton-spawner"}, NULL});
    (void)prctl(PR_SET_NAME, "baton"); /* rather than "exe" */
    sigset_t drain;
    (void)sigemptyset(&drain);
    (void)sigaddset(&drain, SIGUSR2);
    (void)sigprocmask(SIG_BLOCK, &drain, NULL);
    warm_up();
    for (struct request request; request_receive(&request);) {
        start(&request, title);
    }
    return EXIT_DONE;
}
