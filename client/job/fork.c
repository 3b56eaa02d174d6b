#include "job/fork.h"

#include <unistd.h>

#if defined(__GLIBC__) && __GLIBC__ * 100 + __GLIBC_MINOR__ >= 234 && !defined(BATON_STATIC)

#include <dlfcn.h>
#include <errno.h>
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
static unsigned long long unloads; /* the loader's count when the ranges were found */
static bool is_lean;               /* this process lacks them already */

static bool is_needed(const struct dl_phdr_info *object)
{
    const char *slash = strrchr(object->dlpi_name, '/'); /* the program and the vDSO have no path */
    if (slash == NULL || object->dlpi_addr == getauxval(AT_BASE)) {
        return true;
    }
    /* The compiler calls the last two for 64-bit operations on 32-bit targets. */
    return strcmp(slash + 1, LIBC_SO) == 0 || strcmp(slash + 1, LIBGCC_S_SO) == 0 ||
           strcmp(slash + 1, "libatomic.so.1") == 0;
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
    unloads = object->dlpi_subs;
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

static int get_unloads(struct dl_phdr_info *object, size_t size, void *count)
{
    (void)size;
    *(unsigned long long *)count = object->dlpi_subs;
    return 1;
}

/* ---- whether the program's calls to libc work without the ranges ---- */

static bool may_be_intercepted(void)
{
    return getenv("LD_PRELOAD") != NULL || getenv("LD_AUDIT") != NULL || getenv("LD_PROFILE") != NULL ||
           access("/etc/ld.so.preload", F_OK) == 0 || dlsym(RTLD_DEFAULT, "__sanitizer_print_stack_trace") != NULL ||
           getauxval(AT_BASE) == 0;
}

/* 0: there is no such entry. */
static uintptr_t dynamic_value(const struct link_map *program, int tag)
{
    const ElfW(Dyn) *entry = program->l_ld;
    while (entry->d_tag != DT_NULL && entry->d_tag != tag) {
        entry++;
    }
    return entry->d_tag == tag ? entry->d_un.d_val : 0;
}

/* The loader relocates these addresses on most architectures, but not on all. */
static const void *dynamic_table(const struct link_map *program, int tag)
{
    uintptr_t address = dynamic_value(program, tag);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): an address from the loader
    return (const void *)(address != 0 && address < program->l_addr ? program->l_addr + address : address);
}

/* Lazy binding would search the symbol tables of the missing libraries. */
static bool is_bound(const struct link_map *program)
{
    bool is_audited = dynamic_value(program, DT_AUDIT) != 0 || dynamic_value(program, DT_DEPAUDIT) != 0;
    return !is_audited && (dynamic_value(program, DT_FLAGS_1) & DF_1_NOW) != 0;
}

static bool is_left_out(const void *address)
{
    for (size_t i = 0; i < range_count; i++) {
        if ((uintptr_t)address >= ranges[i].begin && (uintptr_t)address < ranges[i].end) {
            return true;
        }
    }
    return false;
}

/* A linked library can replace functions of libc, as tcmalloc does with malloc and mremap. The program's imports are the
 * symbols before the first hashed one. */
static bool imports_from_libc(const struct link_map *program)
{
    const ElfW(Sym) *symbols = dynamic_table(program, DT_SYMTAB);
    const char *names = dynamic_table(program, DT_STRTAB);
    const uint32_t *hash = dynamic_table(program, DT_GNU_HASH);
    void *libc = hash != NULL ? dlopen(LIBC_SO, RTLD_NOW | RTLD_NOLOAD) : NULL;
    if (libc == NULL) {
        return false;
    }
    bool is_replaced = false;
    for (uint32_t i = 1; !is_replaced && i < hash[1]; i++) {
        const char *name = names + symbols[i].st_name;
        is_replaced = is_left_out(dlsym(RTLD_DEFAULT, name)) && dlsym(libc, name) != NULL;
    }
    (void)dlclose(libc);
    return !is_replaced && hash[1] > 1;
}

void fork_prepare(void)
{
    struct link_map *program;
    Dl_info place;
    if (range_count == 0 && !may_be_intercepted() && dladdr1(ranges, &place, (void **)&program, RTLD_DL_LINKMAP) != 0 &&
        is_bound(program)) {
        (void)dl_iterate_phdr(add_object, NULL);
        range_count = imports_from_libc(program) ? range_count : 0;
    }
}

/* ---- the fork ---- */

/* After a dlclose, a range may hold other memory. */
static bool are_ranges_current(void)
{
    unsigned long long count = 0;
    (void)dl_iterate_phdr(get_unloads, &count);
    return count == unloads;
}

static void advise(int advice)
{
    int error = errno;
    for (size_t i = 0; i < range_count; i++) {
        // NOLINTNEXTLINE(performance-no-int-to-ptr): an address from the loader
        (void)madvise((void *)ranges[i].begin, ranges[i].end - ranges[i].begin, advice);
    }
    errno = error;
}

pid_t fork_lean(void)
{
    if (is_lean) {
        return _Fork();
    }
    if (range_count == 0 || !are_ranges_current()) {
        range_count = 0;
        return fork();
    }
    advise(MADV_DONTFORK);
    pid_t pid = _Fork();
    is_lean = pid == 0;
    if (!is_lean) {
        advise(MADV_DOFORK); /* for a library that forks, such as a name service module */
    }
    return pid;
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
