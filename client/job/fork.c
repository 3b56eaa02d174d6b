#include "job/fork.h"

#include <unistd.h>

#if defined(__GLIBC__) && __GLIBC__ * 100 + __GLIBC_MINOR__ >= 234 && !defined(BATON_STATIC)

#include <dlfcn.h>
#include <gnu/lib-names.h>
#include <link.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>

enum { RANGES_MAX = 64 };

static struct range {
    uintptr_t begin;
    uintptr_t end;
} ranges[RANGES_MAX];
static size_t range_count;
static bool are_excluded; /* in this process; a child of fork_lean doesn't have them at all */

static bool is_needed(const struct dl_phdr_info *object)
{
    const char *slash = strrchr(object->dlpi_name, '/'); /* the program and the vDSO have no path */
    return slash == NULL || strcmp(slash + 1, LIBC_SO) == 0 || object->dlpi_addr == getauxval(AT_BASE);
}

static struct range range_of(const struct dl_phdr_info *object)
{
    uintptr_t page = getauxval(AT_PAGESZ);
    struct range range = {.begin = UINTPTR_MAX};
    for (const ElfW(Phdr) *part = object->dlpi_phdr; part < object->dlpi_phdr + object->dlpi_phnum; part++) {
        uintptr_t begin = object->dlpi_addr + part->p_vaddr;
        if (part->p_type == PT_LOAD) { /* they are in ascending order */
            range.begin = range.begin == UINTPTR_MAX ? begin / page * page : range.begin;
            range.end = (begin + part->p_memsz + page - 1) / page * page;
        }
    }
    return range;
}

/* Libraries are mapped downwards, and mostly without a gap. */
static int add_object(struct dl_phdr_info *object, size_t size, void *context)
{
    (void)size;
    (void)context;
    if (is_needed(object)) {
        return 0;
    }
    struct range range = range_of(object);
    if (range_count > 0 && ranges[range_count - 1].begin == range.end) {
        ranges[range_count - 1].begin = range.begin;
    } else if (range_count < RANGES_MAX && range.begin < range.end) {
        ranges[range_count++] = range;
    }
    return 0;
}

static bool may_be_intercepted(void)
{
    return getenv("LD_PRELOAD") != NULL || getenv("LD_AUDIT") != NULL || access("/etc/ld.so.preload", F_OK) == 0 ||
           dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != NULL || getauxval(AT_BASE) == 0;
}

void fork_prepare(void)
{
    if (range_count == 0 && !may_be_intercepted()) {
        (void)dl_iterate_phdr(add_object, NULL);
    }
}

/* The program is linked with -z now, so the child never looks up a symbol in what it lacks. */
pid_t fork_lean(void)
{
    for (size_t i = 0; !are_excluded && i < range_count; i++) {
        // NOLINTNEXTLINE(performance-no-int-to-ptr): an address from the loader
        (void)madvise((void *)ranges[i].begin, ranges[i].end - ranges[i].begin, MADV_DONTFORK);
    }
    are_excluded = range_count > 0;
    return are_excluded ? _Fork() : fork();
}

#else

void fork_prepare(void)
{
}

pid_t fork_lean(void)
{
    return fork();
}

#endif
