/* Checks which keys may appear in which part of a YAML file or crontab, and the shapes of their values. Also reads the
 * agent's own keys. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "agent/config/loader.h"
#include "agent/monitor/web.h"
#include "base/options.h"
#include "lib/client.h"
#include "lib/result.h"

enum { TEXT_BYTES_MAX = 4096, ENDPOINTS_MAX = 32 };

#define AT(field) offsetof(struct config, field)

/* The agent's own keys. A key with an `offset` is stored in that member of `struct config`. The others are looked up by
 * name where they are needed. */
static const struct key agent_keys[] = {
    {"holder", KEY_TEXT, .offset = AT(holder)},
    {"name", KEY_TEXT, .offset = AT(name)},
    {"forget_after", KEY_DURATION, .offset = AT(forget_after_ms)},
    {"endpoints", KEY_WORDS, .file_most = ENDPOINTS_MAX},
    {"token_file", KEY_TEXT, .offset = AT(token_file)},
    {"ca_file", KEY_TEXT, .offset = AT(ca_file)},
    {"listen", KEY_TEXT, .offset = AT(listen)},
    {"log_level", .type = KEY_TEXT},
    {"log_format", KEY_SWITCH, AT(logs_json), .words = {"text", "json"}},
    {"watch", KEY_SWITCH, AT(is_watched), .words = {"false", "true"}},
    {"prefix", KEY_TEXT, .flags = KEY_NULLABLE},
    {"limits", .type = KEY_CUSTOM},
    {0},
};

static const struct key root_keys[] = {
    {"include", .type = KEY_CUSTOM},
    {"defaults", .type = KEY_CUSTOM},
    {"jobs", KEY_CUSTOM, .file_most = CONFIG_JOBS_MAX},
    {0},
};

static const struct key *const tables[] = {agent_keys, root_keys, spec_keys};
enum { TABLES = _Countof(tables) };

/* Pairs of a name that other schedulers use and baton's key for it, for the hint in an "unknown key" error. */
static const char *const synonyms[][2] = {
    {"timeout", "max_runtime"},  {"time_limit", "max_runtime"},
    {"deadline", "max_runtime"}, {"name", "job"},
    {"interval", "every"},       {"retries", "retry"},
    {"run_as", "user"},          {"username", "user"},
    {"args", "command"},         {"token", "token_file"},
    {"secret", "token_file"},    {"max_attempts", "attempts"},
    {"cwd", "directory"},        {"workdir", "directory"},
    {"script", "shell"},         {"depends_on", "after"},
    {"needs", "after"},          {"serial", "parallel"},
    {"when", "only_if"},         {"condition", "only_if"},
    {"unless", "skip_if"},       {"at", "cron"},
};

static const struct key *find_in_scope(const char *name, unsigned scopes)
{
    const struct key *key = key_find(spec_keys, name);
    if (key != nullptr) {
        return (scopes & ((key->flags & KEY_NO_DEFAULTS) != 0 ? SCOPE_JOB : SCOPE_JOB | SCOPE_DEFAULTS)) != 0 ? key
                                                                                                              : nullptr;
    }
    key = (scopes & SCOPE_AGENT) != 0 ? key_find(agent_keys, name) : nullptr;
    return key == nullptr && (scopes & SCOPE_YAML_ROOT) != 0 ? key_find(root_keys, name) : key;
}

bool key_is_in_scope(const char *name, unsigned scopes)
{
    return find_in_scope(name, scopes) != nullptr;
}

const struct value *keys_get(const struct value *mapping, const struct key *key)
{
    const struct value *entry = mapping != nullptr ? mapping->first : nullptr;
    while (entry != nullptr && !key_is_named(key, entry->key)) {
        entry = entry->next;
    }
    return entry;
}

/* ---- checks of keys and of their values' shapes ---- */

static bool fail_unknown(struct loader *loader, const struct value *value, unsigned scopes)
{
    const char *names[2 * TABLES * SPEC_KEYS_MAX] = {0};
    for (size_t i = 0, count = 0; i < TABLES; i++) {
        for (const struct key *key = tables[i]; key->name != nullptr; key++) {
            if (key_is_in_scope(key->name, scopes)) {
                names[count++] = key->name;
                names[count] = key->alias;
                count += key->alias != nullptr;
            }
        }
    }
    const char *nearest = options_nearest(value->key, names);
    for (size_t i = 0; i < _Countof(synonyms); i++) {
        if (strcasecmp(value->key, synonyms[i][0]) == 0 && key_is_in_scope(synonyms[i][1], scopes)) {
            nearest = synonyms[i][1];
        }
    }
    char hint[64] = "";
    char cause[CONFIG_CAUSE_BYTES];
    if (nearest != nullptr) {
        (void)snprintf(hint, sizeof hint, ": is \"%s\" meant?", nearest);
    }
    (void)loader_fail(loader, value->place, "there is no \"%.60s\" here%s", value->key, hint);
    (void)snprintf(cause, sizeof cause, "unknown key%s", hint);
    return rejection_explain(loader, cause);
}

/* Checks that `value` is of the given kind. `value` is the value of `key`, or an entry of that value's list. */
static bool check_kind(struct loader *loader, const struct key *key, const struct value *value, enum value_kind kind)
{
    static const char *const kinds[] = {"a text", "a list, such as [a, b]", "keys with values"};
    const char *name = value->key != nullptr ? value->key : key->name;
    if (value->kind != kind) {
        bool is_command = kind == VALUE_LIST && strcmp(key->name, "command") == 0;
        return loader_fail(loader, value->place, "%s\"%s\" has to be %s", value->key == nullptr ? "an entry of " : "",
                           name, is_command ? "a list: " COMMAND_HINT : kinds[kind]);
    }
    if (kind == VALUE_TEXT && strlen(value->text) > TEXT_BYTES_MAX) {
        return loader_fail(loader, value->place, "a string in \"%s\" is longer than %d bytes", name, TEXT_BYTES_MAX);
    }
    /* An unquoted null would be read as text, so that `holder: null` would name every host "null". */
    if (value_is_null(value) && key_is_in_scope(name, SCOPE_AGENT)) {
        return loader_fail(loader, value->place, "%s: null is not a value: give one, or remove the key for the default",
                           key->name);
    }
    return true;
}

static bool check_shape(struct loader *loader, const struct key *key, const struct value *value)
{
    if (key->type == KEY_COMMAND || key->type == KEY_IDS || key->type == KEY_EXIT_CODES ||
        strcmp(key->name, "environment") == 0 || strcmp(key->name, "include") == 0) {
        return true; /* the shape of these values is checked when they are read */
    }
    bool is_jobs = strcmp(key->name, "jobs") == 0;
    if (key->type == KEY_CUSTOM && !is_jobs) {
        return check_kind(loader, key, value, VALUE_MAPPING);
    }
    bool is_list = key->type == KEY_WORDS || is_jobs;
    if (!check_kind(loader, key, value, is_list ? VALUE_LIST : VALUE_TEXT)) {
        return false;
    }
    /* A key with KEY_NULLABLE can be turned off with a quoted "". An unquoted empty value is an error, because it may
     * come from a template that has left the value out. */
    bool may_be_empty = is_jobs || ((key->flags & KEY_NULLABLE) != 0 && !value->is_plain);
    if ((is_list ? value->count == 0 : value->text[0] == 0) && !may_be_empty) {
        return loader_fail(loader, value->place, "\"%s\" is empty", value->key);
    }
    if ((uint64_t)value->count > key->file_most) {
        return loader_fail(loader, value->place, "\"%s\" has more than %d entries", key->name, (int)key->file_most);
    }
    const struct value *entry = value->first;
    while (entry != nullptr && check_kind(loader, key, entry, is_jobs ? VALUE_MAPPING : VALUE_TEXT)) {
        entry = entry->next;
    }
    return entry == nullptr;
}

bool keys_check(struct loader *loader, struct value *mapping, unsigned scopes)
{
    for (struct value **link = &mapping->first, *value; (value = *link) != nullptr;) {
        const struct key *key = find_in_scope(value->key, scopes);
        if (key == nullptr) {
            return fail_unknown(loader, value, scopes);
        }
        const struct value *first = keys_get(mapping, key);
        if (first == value) {
            if (!check_shape(loader, key, value)) {
                return false;
            }
            link = &value->next;
        } else if (strcmp(first->key, value->key) != 0) {
            return loader_fail(loader, value->place, "\"%s\" is another name for \"%s\": remove one of them%s",
                               key->alias, key->name,
                               strcmp(key->name, "job") == 0 ? "; a timetable goes into \"cron\"" : "");
        } else if (strcmp(key->name, "on_failure") == 0 || strcmp(key->name, "environment") == 0) {
            /* Files that agents already run may repeat these two keys, so only the jobs that use them are refused. */
            value_get(mapping, value->key)->repetition = value;
            *link = value->next;
        } else {
            return loader_fail(loader, value->place, "\"%s\" appears twice", value->key);
        }
    }
    return true;
}

/* ---- the agent's own settings ---- */

/* Returns `given`, or if that is NULL, the environment variable `name`. An empty variable counts as unset, as it does
 * for every option. */
static const char *given_or_variable(const char *given, const char *name)
{
    const char *value = getenv(name);
    return given == nullptr && value != nullptr && value[0] != 0 ? value : given;
}

struct baton_options config_client_options(const struct config *config)
{
    return (struct baton_options){
        .endpoints = given_or_variable(config->endpoints, "BATON_ENDPOINT"),
        .holder = given_or_variable(config->holder, "BATON_HOLDER"),
        .token_file = given_or_variable(config->token_file, "BATON_TOKEN_FILE"),
        .ca_file = given_or_variable(config->ca_file, "BATON_CA_FILE"),
    };
}

/* Fills the unset `options` from the client file (base/client_file.h). The endpoints, token file and CA file taken from
 * it are also stored in the configuration, so that `baton run` gets them as arguments, and no job inherits them in its
 * environment. */
static bool apply_client_file(struct loader *loader, struct baton_options *options)
{
    struct config *config = loader->config;
    struct client_file *file = &config->client_file;
    const struct config *previous = loader->options->previous;
    bool was_used = previous != nullptr && previous->client_file.state == CLIENT_FILE_USED;
    bool is_complete = options->token_file != nullptr && options->ca_file != nullptr;
    if (!client_file_apply(file, options) || (was_used && !is_complete && file->state == CLIENT_FILE_INVALID)) {
        return loader_fail(loader, loader->file, "%s", file->why);
    }
    if (was_used && options->endpoints == nullptr) {
        return loader_fail(loader, loader->file, "client file %.300s is gone: restore it, or give endpoints",
                           previous->client_file.path);
    }
    if (file->state == CLIENT_FILE_INVALID) {
        loader_warn(loader, loader->file, "ignoring the %s", file->why);
        /* A file that this user may not read is meant for others. Any other one may hold a setting that is now lost. */
        if ((!is_complete || options->holder == nullptr) && access(file->path, R_OK) == 0 &&
            !loader_report_unread(loader, file->path,
                                  "it is invalid, so its token, CA and holder are not used: correct or remove it")) {
            return false;
        }
    }
    config->endpoints = options->endpoints == file->endpoints ? file->endpoints : config->endpoints;
    config->token_file = options->token_file == file->token_file ? file->token_file : config->token_file;
    config->ca_file = options->ca_file == file->ca_file ? file->ca_file : config->ca_file;
    return true;
}

static const char *invalid_key(const struct baton_result *result)
{
    if ((result->facts & RESULT_BAD_HOLDER) != 0) {
        return "holder";
    }
    if ((result->facts & RESULT_BAD_TOKEN_FILE) != 0) {
        return "token_file";
    }
    return (result->facts & RESULT_BAD_CA_FILE) != 0 ? "ca_file" : "endpoints";
}

/* Validates the endpoints, holder, token file and CA file, and sets config->holder. It does so by opening a libbaton
 * client, which makes no connection. */
static bool read_client(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    struct baton_options options = config_client_options(config);
    /* --portable checks only the values in the configuration, and not the token file or CA file that it names. */
    if (loader->options->is_portable) {
        options = (struct baton_options){.endpoints = config->endpoints,
                                         .holder = config->holder != nullptr ? config->holder : "host"};
    } else if (!apply_client_file(loader, &options)) {
        return false;
    }
    struct baton *client = nullptr;
    struct baton_result result;
    bool is_open = client_open_patient(&options, &client, &result) == BATON_OK;
    enum secret_status status = is_open ? client_check_files(&options, &result) : SECRET_INVALID;
    config->holder = is_open ? client_arena_copy(&config->arena, baton_holder(client)) : nullptr;
    baton_close(client);
    if (status == SECRET_OK) {
        return config->holder != nullptr;
    }
    /* `value` is NULL if the invalid setting is not from the file, but for example from the environment. */
    const struct value *value = value_get(mapping, invalid_key(&result));
    (void)loader_fail(loader, value != nullptr ? value->place : loader->file, "%s", result.text);
    config->awaited = status == SECRET_EMPTY ? client_arena_copy(&config->arena, loader->why) : nullptr;
    return config->awaited != nullptr && config->holder != nullptr;
}

/* Joins the list of endpoints with commas, because libbaton takes them as one string. */
static bool read_endpoints(struct config *config, const struct value *list)
{
    char *end = config->endpoints = client_arena_alloc(&config->arena, (size_t)list->count * (TEXT_BYTES_MAX + 1));
    for (const struct value *entry = list->first; end != nullptr && entry != nullptr; entry = entry->next) {
        end = stpcpy(stpcpy(end, entry->text), entry->next != nullptr ? "," : "");
    }
    return end != nullptr;
}

bool keys_read_agent(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    config->listen = CONFIG_LISTEN;
    config->log_level = LOG_INFO;
    config->is_watched = loader->options->format != CONFIG_YAML || loader->has_include;
    for (const struct value *value = mapping->first; value != nullptr; value = value->next) {
        const struct key *key = key_find(agent_keys, value->key);
        struct spec_reader reader = {.label = value->key};
        if (key != nullptr && key->offset != 0 && !spec_read(&reader, key, value->text, nullptr, config)) {
            return loader_fail(loader, value->place, "%s", reader.why);
        }
    }
    const struct value *level = value_get(mapping, "log_level");
    const char *name = given_or_variable(level != nullptr ? level->text : nullptr, "BATON_LOG_LEVEL");
    if (name != nullptr && !log_level_parse(name, &config->log_level)) {
        return loader_fail(loader, level != nullptr ? level->place : loader->file,
                           "%s: \"%.60s\" is not one of error, warning, info, debug",
                           level != nullptr ? "log_level" : "BATON_LOG_LEVEL", name);
    }
    const struct value *listen = value_get(mapping, "listen");
    config->is_listen_given = listen != nullptr;
    if (strcmp(config->listen, "off") == 0) {
        config->listen = nullptr;
    } else if (listen != nullptr && !web_parse(listen->text, &(struct web_address){0})) {
        return loader_fail(loader, listen->place,
                           "listen: \"%.60s\" is neither off nor an address and a port, such as %s or [::1]:7480",
                           listen->text, CONFIG_LISTEN);
    }
    const struct value *endpoints = value_get(mapping, "endpoints");
    return (endpoints == nullptr || read_endpoints(config, endpoints)) && read_client(loader, mapping) &&
           identity_read(loader, mapping) && limits_read(loader, value_get(mapping, "limits"));
}
