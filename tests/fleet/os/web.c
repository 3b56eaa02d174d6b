/* Implements agent/monitor/web.h without a socket. The scenario requests one page at a time. */
#include <stdlib.h>

#include "os/kernel.h"

struct web {
    struct file file; /* readable while a request waits */
    int fd;
    web_answer *answer;
    void *context;
    const char *path; /* the path of the waiting request; NULL: none */
    char **body;
};

static short web_events(const struct file *file, const struct os_process *process)
{
    (void)process;
    return ((const struct web *)file)->path != nullptr ? POLLIN : 0;
}

static const struct file_kind web_kind = {web_events, nullptr};

struct web *os_web_open(const struct web_address *address, web_answer *answer, void *context)
{
    (void)address;
    struct web *web = os_allocate(sizeof *web);
    *web = (struct web){.file.kind = &web_kind, .answer = answer, .context = context};
    web->fd = descriptor_add(&web->file);
    os.process->web = web;
    return web;
}

void os_web_close(struct web *web)
{
    if (web != nullptr) {
        os.process->web = nullptr;
        CHECK(os_close(web->fd) == 0);
    }
}

int os_web_fd(const struct web *web)
{
    return web->fd;
}

int os_web_run(struct web *web)
{
    struct web_page page;
    if (web->path != nullptr) {
        CHECK(web->answer(web->context, web->path, &page));
        *web->body = page.body;
        web->path = nullptr;
    }
    return -1;
}

bool machine_request_page(struct machine *machine, pid_t pid, const char *path, char **body)
{
    const struct os_process *process = process_find(machine, pid);
    if (process == nullptr || process->web == nullptr) {
        return false;
    }
    process->web->path = path;
    process->web->body = body;
    machine_notify(machine);
    return true;
}
