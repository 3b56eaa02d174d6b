/* A configuration's lifetime. loader.h describes the steps of a load. */
#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/loader.h"
#include "job/user.h"

/* *text is malloc'd, also after an error, and has a zero byte after its *len bytes. The file may be a pipe. */
static bool read_file(struct loader *loader, char **text, size_t *len)
{
    FILE *file = fopen(loader->file.file, "re");
    int error = file == NULL ? errno : 0;
    for (size_t size = BUFSIZ; error == 0 && !feof(file) && *len <= CONFIG_FILE_BYTES_MAX; size *= 2) {
        char *grown = realloc(*text, size + 1);
        if (grown != NULL) {
            *text = grown;
            *len += fread(grown + *len, 1, size - *len, file);
            grown[*len] = 0;
        }
        error = grown == NULL || ferror(file) ? errno : 0;
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    if (error != 0) {
        return loader_fail(loader, loader->file, "it can't be read: %s", strerror(error));
    }
    return *len <= CONFIG_FILE_BYTES_MAX ||
           loader_fail(loader, loader->file, "it is larger than %d MiB", CONFIG_FILE_BYTES_MAX >> 20);
}

static void keep_value(void *value)
{
    (void)value; /* the arena owns it */
}

struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES])
{
    struct loader loader = {.config = calloc(1, sizeof(struct config)), .file = {path, 0}, .now_s = now_s, .why = why};
    char *text = NULL;
    size_t len = 0;
    (void)loader_fail(&loader, loader.file, "out of memory"); /* any other failure replaces the message */
    bool is_valid = loader.config != NULL && read_file(&loader, &text, &len) &&
                    (format == CONFIG_YAML ? yaml_file_read(&loader, text, len)
                                           : crontab_file_read(&loader, text, len, format == CONFIG_SYSTEM_CRONTAB));
    for (struct account *account = loader.accounts; account != NULL; account = account->next) {
        user_close(account->user);
    }
    tdestroy(loader.schedules, keep_value);
    config_arena_close(loader.arena);
    free(text);
    if (!is_valid) {
        config_close(loader.config);
        return NULL;
    }
    return loader.config;
}

struct config *config_retain(struct config *config)
{
    config->retained++;
    return config;
}

void config_close(struct config *config)
{
    if (config == NULL || config->retained-- > 0) {
        return;
    }
    free(config->jobs);
    free((void *)config->zones);
    free((void *)config->warnings);
    config_arena_close(config->arena);
    free(config);
}
