#include "base/global_options.h"

#include <stdio.h>
#include <string.h>

#include "base/client_file.h"
#include "lib/client.h"
#include "lib/result.h"
#include "shared/system/errors.h"

static const char *const level_names[] = {
    [BATON_DEBUG] = "debug", [BATON_INFO] = "info", [BATON_WARNING] = "warning", [BATON_ERROR] = "error"};

void common_options(struct common *common, struct option_entry table[COMMON_OPTIONS])
{
    *common = (struct common){.timeout_ms = OPTION_ABSENT};
    const struct option_entry entries[COMMON_OPTIONS] = {
        {"endpoint", 0, "URL,URL", "URLs of one or more nodes\n(default: from client.env, else http://127.0.0.1:7420)",
         .text = &common->endpoints, .variable = "BATON_ENDPOINT"},
        {"holder", 0, "NAME", "this client's name, unique per host (default: the host name)", .text = &common->holder,
         .variable = "BATON_HOLDER"},
        {"token-file", 0, "FILE", "file that contains the API token", .text = &common->token_file,
         .variable = "BATON_TOKEN_FILE"},
        {"ca-file", 0, "FILE", "the only CAs trusted for https (default: the system's)", .text = &common->ca_file,
         .variable = "BATON_CA_FILE"},
        {"timeout", 0, "DUR", "response timeout, across all endpoints (default: 10s)",
         .duration_ms = &common->timeout_ms, .variable = "BATON_TIMEOUT"},
        {"json", 0, nullptr, "print the response as JSON", .flag = &common->json},
        {"verbose", 'v', nullptr, "log details to standard error", .flag = &common->verbose},
        {"log-level", 0, "LEVEL", "error, warning, info or debug (default: warning)", .text = &common->log_level_text,
         .variable = "BATON_LOG_LEVEL"},
    };
    memcpy(table, entries, sizeof entries);
}

bool common_check(struct common *common)
{
    common->log_level = BATON_WARNING;
    const char *text = common->log_level_text;
    for (int i = BATON_DEBUG; text != nullptr && i <= BATON_ERROR; i++) {
        if (strcasecmp(text, level_names[i]) == 0 || (i == BATON_WARNING && strcasecmp(text, "warn") == 0)) {
            common->log_level = (enum baton_level)i;
            text = nullptr;
        }
    }
    if (text != nullptr) {
        command_complain("the log level is error, warning, info or debug, not \"%.100s\"", text);
        return false;
    }
    if (common->timeout_ms == 0) {
        command_complain("--timeout 0 leaves no time for a response: give a duration such as 10s");
        return false;
    }
    common->timeout_ms = common->timeout_ms == OPTION_ABSENT ? 0 : common->timeout_ms;
    if (common->verbose) {
        common->log_level = BATON_DEBUG;
    }
    return true;
}

static void common_log(void *context, enum baton_level level, const char *line)
{
    const struct common *common = context;
    if (level >= common->log_level) {
        command_log(level_names[level], line);
    }
}

static bool apply_client_file(const struct common *common, struct client_file *file, struct baton_options *options)
{
    bool can_open = client_file_apply(file, options);
    if (file->state == CLIENT_FILE_USED) {
        char line[sizeof "using the client file " + PATH_MAX];
        (void)snprintf(line, sizeof line, "using the client file %s", file->path);
        common_log((void *)common, BATON_DEBUG, line);
    } else if (can_open && file->why[0] != 0) {
        common_log((void *)common, BATON_DEBUG, file->why);
    }
    return can_open;
}

int common_open(const struct common *common, struct baton **client)
{
    struct baton_result result;
    struct baton_options options = {
        .endpoints = common->endpoints,
        .holder = common->holder,
        .token_file = common->token_file,
        .ca_file = common->ca_file,
        .timeout_ms = common->timeout_ms,
        .log = common_log,
        .log_context = (void *)common,
    };
    struct client_file file = {.state = CLIENT_FILE_ABSENT};
    if (!common->ignores_client_file && !apply_client_file(common, &file, &options)) {
        *client = nullptr;
        command_complain("%s", file.why);
        return EXIT_USAGE;
    }
    if (common->is_patient ? client_open_patient(&options, client, &result) == BATON_OK
                           : baton_open(&options, client, &result) == BATON_OK &&
                                 secret_require(options.token_file, nullptr, &result)) {
        (*client)->is_ca_scoped = options.ca_file == file.ca_file;
        result_clean((*client)->credentials_hint, sizeof(*client)->credentials_hint, file.why);
        return OPTIONS_GO_ON;
    }
    baton_close(*client);
    *client = nullptr;
    command_complain("%s", result.text);
    return common_exit(&result);
}

int common_exit(const struct baton_result *result)
{
    if (result->http_status == 401 || result->http_status == 403) {
        return EXIT_DENIED;
    }
    switch (result->status) {
    case BATON_OK:
        return EXIT_DONE;
    case BATON_HELD:
        return EXIT_REFUSED;
    case BATON_REFUSED:
        return strcmp(result->code, "lock_lost") == 0 ? EXIT_LOST
               : result->http_status == 400           ? EXIT_USAGE
                                                      : EXIT_REFUSED;
    case BATON_INVALID:
        return EXIT_USAGE;
    case BATON_UNAVAILABLE:
        break;
    }
    return EXIT_UNAVAILABLE;
}
