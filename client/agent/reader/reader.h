/* reader: loads the configuration of `baton agent` from YAML files or from crontabs. */
#ifndef BATON_AGENT_READER_H
#define BATON_AGENT_READER_H

#include "agent/config/config.h"

/* Loads one file with default options. Each time zone's table of UTC offsets begins at `now_s`. On an error, returns
 * NULL and sets `why` to "FILE:LINE: reason", or to "FILE: reason" if the error concerns the whole file. */
struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES]);

/* Further results of config_load_first, which are available even if the load has failed. */
struct config_verdict {
    bool logs_json;                   /* `log_format: json` is set, if the load got far enough to read it */
    char rejection[CONFIG_WHY_BYTES]; /* like `why`, but safe to send to the service: it does not quote the file */
};
struct config *config_load_first(const struct config_options *options, int64_t now_s, char why[CONFIG_WHY_BYTES],
                                 struct config_verdict *verdict);

#endif
