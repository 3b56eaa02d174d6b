/* Memory, messages and values. */
#include "agent/config/loader.h"

#include <ctype.h>
#include <stdalign.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { BLOCK_BYTES = 64 * 1024, ALIGNMENT = 8 };

/* A list of blocks that are freed together. Only the newest one is allocated from. */
struct config_arena {
    struct config_arena *previous;
    size_t free_bytes; /* at the start of `bytes` */
    alignas(ALIGNMENT) char bytes[];
};

void *config_arena_alloc(struct config_arena **arena, size_t size)
{
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (*arena == NULL || (*arena)->free_bytes < size) {
        size_t block_bytes = size > BLOCK_BYTES ? size : BLOCK_BYTES;
        struct config_arena *block = calloc(1, sizeof *block + block_bytes);
        if (block == NULL) {
            return NULL;
        }
        *block = (struct config_arena){*arena, block_bytes};
        *arena = block;
    }
    (*arena)->free_bytes -= size;
    return (*arena)->bytes + (*arena)->free_bytes;
}

char *config_arena_copy(struct config_arena **arena, const char *text)
{
    char *copy = config_arena_alloc(arena, strlen(text) + 1);
    return copy != NULL ? memcpy(copy, text, strlen(text)) : NULL;
}

void config_arena_close(struct config_arena *arena)
{
    for (struct config_arena *previous; arena != NULL; arena = previous) {
        previous = arena->previous;
        free(arena);
    }
}

/* The capacity is the next power of two. */
void *array_grow(void *array, int count, size_t item_size)
{
    bool is_full = (count & (count - 1)) == 0;
    return is_full ? reallocarray(array, count > 0 ? 2 * (size_t)count : 1, item_size) : array;
}

static void __attribute__((format(printf, 4, 0)))
render(char text[CONFIG_WHY_BYTES], struct place place, const char *label, const char *format, va_list arguments)
{
    int len = place.line > 0 ? snprintf(text, CONFIG_WHY_BYTES, "%.400s:%d: %s", place.file, place.line, label)
                             : snprintf(text, CONFIG_WHY_BYTES, "%.400s: %s", place.file, label);
    (void)vsnprintf(text + len, CONFIG_WHY_BYTES - (size_t)len, format, arguments);
}

bool loader_fail(struct loader *loader, struct place place, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    loader->failed = place;
    render(loader->why, place, "", format, arguments);
    va_end(arguments);
    return false;
}

void loader_warn(struct loader *loader, struct place place, const char *format, ...)
{
    struct config *config = loader->config;
    char text[CONFIG_WHY_BYTES];
    va_list arguments;
    va_start(arguments, format);
    render(text, place, "warning: ", format, arguments);
    va_end(arguments);
    char *copy = config_arena_copy(&config->arena, text);
    char **warnings = copy != NULL ? array_grow((void *)config->warnings, config->warning_count, sizeof copy) : NULL;
    if (warnings != NULL) {
        config->warnings = warnings;
        warnings[config->warning_count++] = copy;
    }
}

struct value *value_add(struct loader *loader, struct value *parent, const char *key, const char *text, int line)
{
    struct value *value = config_arena_alloc(&loader->arena, sizeof *value);
    if (value == NULL || (text != NULL && (value->text = config_arena_copy(&loader->config->arena, text)) == NULL)) {
        return NULL;
    }
    value->kind = text != NULL ? VALUE_TEXT : VALUE_MAPPING;
    value->place = (struct place){loader->file.file, line};
    value->key = key;
    *(parent->last != NULL ? &parent->last->next : &parent->first) = value;
    parent->last = value;
    parent->count++;
    return value;
}

struct value *value_get(const struct value *mapping, const char *key)
{
    struct value *entry = mapping != NULL ? mapping->first : NULL;
    while (entry != NULL && strcmp(entry->key, key) != 0) {
        entry = entry->next;
    }
    return entry;
}

const struct value *value_or_default(const struct value *job, const struct value *defaults, const char *key)
{
    const struct value *own = value_get(job, key);
    return own != NULL ? own : value_get(defaults, key);
}

bool value_is_null(const struct value *value)
{
    return value->is_plain && (strcmp(value->text, "~") == 0 || strcasecmp(value->text, "null") == 0);
}

bool value_is_off(const struct value *value)
{
    return value == NULL || (value->text != NULL && (value->text[0] == 0 || value_is_null(value)));
}

bool value_parse_count(const struct value *value, uint64_t most, uint64_t *count)
{
    char *end;
    if (value->text == NULL || !isdigit((unsigned char)value->text[0])) {
        return false;
    }
    *count = strtoull(value->text, &end, 10);
    return *end == 0 && *count <= most;
}

bool value_parse_choice(struct loader *loader, const struct value *value, const char *off, const char *on, bool *is_on)
{
    *is_on = strcasecmp(value->text, on) == 0;
    return *is_on || strcasecmp(value->text, off) == 0 ||
           loader_fail(loader, value->place, "%s: \"%.60s\" is neither %s nor %s", value->key, value->text, off, on);
}

bool value_as_list(struct loader *loader, const struct value *value, struct value *list)
{
    if (value->text == NULL) {
        *list = *value;
        return value->words != NULL ||
               loader_fail(loader, value->place, "\"%s\" has to be a value, or a list such as [a, b]", value->key);
    }
    *list = (struct value){.kind = VALUE_LIST};
    char *rest = config_arena_copy(&loader->arena, value->text);
    bool has_memory = rest != NULL;
    for (const char *word; has_memory && (word = strsep(&rest, "[], \t")) != NULL;) {
        has_memory = word[0] == 0 || value_add(loader, list, NULL, word, value->place.line) != NULL;
    }
    return has_memory;
}
