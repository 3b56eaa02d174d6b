/* A crontab's comment with a mistyped beginning, such as "# baton hosts=each", is obeyed if each of its settings is
 * valid (crontab_may_obey). It may still not suit its job, as `parallel` without `hosts=each` doesn't. Such a comment
 * must not cost the file's jobs, so the load is repeated with that comment ignored. */
#include <stdlib.h>
#include <string.h>

#include "agent/reader/formats.h"

struct ignored_comment {
    const struct ignored_comment *next;
    int line;
};

static bool is_ignored(const struct config_file *file, int line)
{
    const struct ignored_comment *comment = file->ignored_comments;
    while (comment != nullptr && comment->line != line) {
        comment = comment->next;
    }
    return comment != nullptr;
}

bool mistyped_parse(const struct loader *loader, const struct config_file *file, char *text, struct crontab *crontab)
{
    bool is_valid = (loader->options->has_seconds ? crontab_parse_with_seconds : crontab_parse)(
        text, file->len, loader->options->format == CONFIG_SYSTEM_CRONTAB, crontab);
    size_t kept = 0;
    for (size_t i = 0; i < crontab->count; i++) {
        struct crontab_item item = crontab->items[i];
        if (item.intended != nullptr && is_ignored(file, item.line)) {
            item.kind = CRONTAB_MISTYPED;
        }
        if (item.kind != CRONTAB_MISTYPED || kept == 0 || crontab->items[kept - 1].line != item.line) {
            crontab->items[kept++] = item;
        }
    }
    crontab->count = kept;
    return is_valid;
}

int mistyped_find_suspect(const struct crontab *crontab, int line)
{
    int in_job = 0;
    int in_defaults = 0;
    for (size_t i = 0; i < crontab->count; i++) {
        const struct crontab_item *item = &crontab->items[i];
        bool is_obeyed = item->intended != nullptr && item->kind != CRONTAB_MISTYPED;
        if (is_obeyed && item->line == line) {
            return line;
        }
        if (is_obeyed && item->kind == CRONTAB_DEFAULT) {
            in_defaults = item->line;
        } else if (item->line < line && (is_obeyed || item->kind == CRONTAB_JOB)) {
            in_job = is_obeyed ? item->line : 0;
        }
    }
    return in_job != 0 ? in_job : in_defaults;
}

bool mistyped_ignore_suspect(const struct loader *loader, struct config_files *files, struct config_file *file)
{
    char *text = files->format != CONFIG_YAML && file->text != nullptr ? malloc(file->len + 1) : nullptr;
    if (text == nullptr) {
        return false;
    }
    memcpy(text, file->text, file->len);
    text[file->len] = 0;
    struct crontab crontab = {0};
    int line = mistyped_parse(loader, file, text, &crontab) ? mistyped_find_suspect(&crontab, loader->failed.line) : 0;
    free(crontab.items);
    free(text);
    struct ignored_comment *comment = line != 0 ? client_arena_alloc(&files->arena, sizeof *comment) : nullptr;
    if (comment != nullptr) {
        *comment = (struct ignored_comment){file->ignored_comments, line};
        file->ignored_comments = comment;
    }
    return comment != nullptr;
}
