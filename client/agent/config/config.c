/* Shares and frees a configuration. */
#include <stdlib.h>

#include "agent/config/files.h"

struct config *config_retain(struct config *config)
{
    config->retained++;
    return config;
}

void config_close(struct config *config)
{
    if (config == nullptr || config->retained-- > 0) {
        return;
    }
    files_close(&config->files);
    free(config->jobs);
    free(config->errors);
    zone_cache_close(&config->zones);
    free((void *)config->warnings);
    client_arena_close(config->arena);
    free(config);
}
