#include "tools/common.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "codec/backup.h"

/* ---- flags ---- */

/* Checks whether `argv[0]` is `flag`, and if so stores its value. Returns the number of arguments consumed, or 0 if it
 * is not this flag. */
static int take_flag(int argc, char *argv[], const struct tool_flag *flag)
{
    size_t len = strlen(flag->name);
    bool has_value = flag->value != nullptr && strncmp(argv[0], flag->name, len) == 0 && argv[0][len] == '=';
    if (!has_value && strcmp(argv[0], flag->name) != 0) {
        return 0;
    }
    if (flag->is_given != nullptr) {
        *flag->is_given = true;
    }
    if (flag->value == nullptr) {
        return 1;
    }
    *flag->value = has_value ? argv[0] + len + 1 : argc > 1 ? argv[1] : nullptr;
    return has_value || argc == 1 ? 1 : 2;
}

enum error tool_take_flags(int *argc, char *argv[], const struct tool_flag *flags, size_t n, struct error_text *text)
{
    int kept = 1;
    for (int i = 2; i < *argc;) {
        int taken = 0;
        for (size_t j = 0; j < n && taken == 0; j++) {
            taken = take_flag(*argc - i, argv + i, &flags[j]);
            if (taken > 0 && flags[j].value != nullptr && (*flags[j].value == nullptr || **flags[j].value == 0)) {
                return error_set(text, ERROR_INVALID, "%s needs a value", flags[j].name);
            }
        }
        if (taken == 0) {
            argv[kept++] = argv[i];
        }
        i += taken == 0 ? 1 : taken;
    }
    *argc = kept;
    argv[kept] = nullptr;
    return ERROR_NONE;
}

enum error tool_parse_number(const char *flag, const char *value, uint64_t *number, struct error_text *text)
{
    char *end = nullptr;
    errno = 0;
    unsigned long long parsed = value[0] >= '0' && value[0] <= '9' ? strtoull(value, &end, 10) : 0;
    if (end == nullptr || *end != 0 || errno != 0 || parsed > LIMIT_NUMBER_MAX) {
        return error_set(text, ERROR_INVALID, "%s: \"%.100s\" is not a number from 0 to %llu", flag, value,
                         LIMIT_NUMBER_MAX);
    }
    *number = parsed;
    return ERROR_NONE;
}

int tool_fail(enum error error, const char *about, const struct error_text *text)
{
    (void)fprintf(stderr, "batond: %s%s%s\n", about, about[0] == 0 ? "" : ": ", text->text);
    switch (error) {
    case ERROR_INVALID:
        return EXIT_USAGE;
    case ERROR_IO:
    case ERROR_NO_SPACE:
    case ERROR_NO_MEMORY:
        return EXIT_RUNTIME;
    default:
        return EXIT_DATA;
    }
}

/* ---- loop and disk ---- */

void tool_storage_failed(void *arg, const char *path, uint64_t offset, const char *what, int os_error)
{
    (void)arg;
    (void)fprintf(stderr, "batond: %s: offset %llu: %s failed: %s\n", path, (unsigned long long)offset, what,
                  strerror(os_error));
    _exit(EXIT_RUNTIME);
}

void tool_world_open(struct tool_world *world)
{
    world->uv = loop_uv_open(&world->loop);
}

void tool_world_close(struct tool_world *world)
{
    loop_uv_close(world->uv);
}

static void disk_closed(void *arg)
{
    const struct tool_world *world = arg;
    loop_uv_stop(world->uv);
}

void tool_disk_close(struct tool_world *world, struct disk *disk)
{
    disk_uv_close(disk, disk_closed, world);
    loop_uv_run(world->uv);
}

/* ---- backup files ---- */

static enum error file_read(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    FILE *file = arg;
    *got = fread(base, 1, len, file);
    return ferror(file) ? error_set(text, ERROR_IO, "can't be read: %s", strerror(errno)) : ERROR_NONE;
}

enum error tool_read_backup(const char *path, struct lock_table *table, struct backup_info *info,
                            struct error_text *text)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    *info = (struct backup_info){.bytes = 0};
    if (file == nullptr) {
        return error_set(text, ERROR_NOT_FOUND, "can't be opened: %s", strerror(errno));
    }
    const struct backup_source source = {.read = file_read, .arg = file};
    enum error error = backup_read(&source, table, info, text);
    if (file != stdin) {
        (void)fclose(file);
    }
    return error;
}
