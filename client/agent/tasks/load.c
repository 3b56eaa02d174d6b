#include "agent/tasks/load.h"

#include <stdlib.h>

struct load *load_open(enum load_kind kind, const struct config_options *options, struct config *previous,
                       const json_t *changing, int64_t now_s)
{
    struct load *load = malloc(sizeof *load);
    if (load == nullptr) {
        return nullptr;
    }
    *load = (struct load){.kind = kind,
                          .options = *options,
                          .previous = config_retain(previous),
                          .unread = kind == LOAD_SETTLED ? json_deep_copy(changing) : nullptr,
                          .now_s = now_s};
    load->options.previous = previous;
    load->options.legacy_ids = json_deep_copy(options->legacy_ids);
    load->options.settings = (struct words){0};
    for (size_t i = 0; i < options->settings.count; i++) {
        words_add(&load->options.settings, "%s", options->settings.list[i]);
    }
    if (load->options.settings.is_broken) {
        load_close(load);
        return nullptr;
    }
    return load;
}

void load_run(void *data)
{
    struct load *load = data;
    const struct config_files *files = &load->previous->files;
    if (load->kind == LOAD_ALL) {
        load->stamps = config_stamps(&load->options, load->previous);
    } else if (load->kind == LOAD_SAME_TEXTS) {
        load->unread = config_stamps(&load->options, load->previous);
        for (int i = 0; i < files->count; i++) {
            (void)json_object_set_new_nocheck(load->unread, files->list[i].path, json_true());
        }
    }
    load->options.changing = load->unread;
    load->config = config_load_first(&load->options, load->now_s, load->why, &load->verdict);
}

struct config *load_take_config(struct load *load)
{
    struct config *config = load->config;
    load->config = nullptr;
    return config;
}

void load_close(void *data)
{
    struct load *load = data;
    config_close(load->config);
    config_close(load->previous);
    json_decref(load->stamps);
    json_decref(load->unread);
    json_decref(load->options.legacy_ids);
    words_close(&load->options.settings);
    free(load);
}
