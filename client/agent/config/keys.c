/* The keys of a configuration, for YAML and crontabs alike. A new key is one row of `keys`. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/loader.h"
#include "agent/monitor/web.h"
#include "common/options.h"
#include "lib/client.h"
#include "time/duration.h"

enum { TEXT_BYTES_MAX = 4096, ENDPOINTS_MAX = 32, WEEK_MS = 7 * 24 * 3600000 };

enum key_type {
    KEY_TEXT,     /* const char * */
    KEY_DURATION, /* uint64_t milliseconds, at most `most` */
    KEY_COUNT,    /* uint64_t, from `least` to `most` */
    KEY_MISFIRE,  /* bool: run, and not skip */
    KEY_BLOCKED,  /* bool: skip, and not wait */
    KEY_OVERLAP,  /* bool: allow, and not forbid */
    KEY_CHILDREN, /* bool: keep, and not stop */
    KEY_OUTPUT,   /* bool: labelled, and not raw */
    KEY_FORMAT,   /* bool: json, and not text */
    KEY_SWITCH,   /* bool: true, and not false */
    KEY_HOSTS,    /* bool: each, and not one */
    KEY_OPTIONAL, /* a text that may be "", but not left out, as a template would */
    KEY_WORDS,    /* a list of `least` to `most` texts */
    KEY_JOBS,     /* a list of at most `most` mappings */
    KEY_MAPPING,
    KEY_ANY, /* the code that reads it checks its shape */
};

struct key {
    const char *name;
    unsigned scopes;
    enum key_type type;
    ptrdiff_t offset; /* of its member in struct config or struct config_job */
    uint64_t least, most;
};

#define AGENT(member_) offsetof(struct config, member_)
#define JOB(member_)   offsetof(struct config_job, spec.member_)
enum { BY_NAME = -1 /* it has no member: the code that needs it calls value_get */ };
enum { JOB_OR_DEFAULTS = SCOPE_JOB | SCOPE_DEFAULTS };

static const struct key keys[] = {
    {"holder", SCOPE_AGENT, KEY_TEXT, AGENT(holder), 0, 0},
    {"name", SCOPE_AGENT, KEY_TEXT, AGENT(name), 0, 0},
    {"forget_after", SCOPE_AGENT, KEY_DURATION, AGENT(forget_after_ms), 0, 0},
    {"endpoints", SCOPE_AGENT, KEY_WORDS, BY_NAME, 1, ENDPOINTS_MAX},
    {"token_file", SCOPE_AGENT, KEY_TEXT, AGENT(token_file), 0, 0},
    {"ca_file", SCOPE_AGENT, KEY_TEXT, AGENT(ca_file), 0, 0},
    {"listen", SCOPE_AGENT, KEY_TEXT, AGENT(listen), 0, 0},
    {"log_level", SCOPE_AGENT, KEY_TEXT, BY_NAME, 0, 0},
    {"log_format", SCOPE_AGENT, KEY_FORMAT, AGENT(logs_json), 0, 0},
    {"watch", SCOPE_AGENT, KEY_SWITCH, AGENT(is_watched), 0, 0},
    {"prefix", SCOPE_AGENT, KEY_OPTIONAL, BY_NAME, 0, 0},
    {"limits", SCOPE_AGENT, KEY_MAPPING, BY_NAME, 0, 0},
    {"defaults", SCOPE_YAML_ROOT, KEY_MAPPING, BY_NAME, 0, 0},
    {"jobs", SCOPE_YAML_ROOT, KEY_JOBS, BY_NAME, 0, CONFIG_JOBS_MAX},
    {"timezone", JOB_OR_DEFAULTS, KEY_TEXT, BY_NAME, 0, 0},
    {"window", JOB_OR_DEFAULTS, KEY_DURATION, JOB(window_ms), 0, WEEK_MS},
    {"estimate", JOB_OR_DEFAULTS, KEY_DURATION, JOB(estimate_ms), 0, WEEK_MS},
    {"margin", JOB_OR_DEFAULTS, KEY_DURATION, JOB(margin_ms), 0, WEEK_MS},
    {"ttl", JOB_OR_DEFAULTS, KEY_DURATION, JOB(ttl_ms), 0, WEEK_MS},
    {"misfire", JOB_OR_DEFAULTS, KEY_MISFIRE, JOB(makes_up), 0, 0},
    {"if_blocked", JOB_OR_DEFAULTS, KEY_BLOCKED, JOB(skips_if_blocked), 0, 0},
    {"overlap", JOB_OR_DEFAULTS, KEY_OVERLAP, JOB(may_overlap), 0, 0},
    {"retry", JOB_OR_DEFAULTS, KEY_COUNT, JOB(retry), 0, 100},
    {"wait", JOB_OR_DEFAULTS, KEY_DURATION, JOB(wait_ms), 0, WEEK_MS},
    {"jitter", JOB_OR_DEFAULTS, KEY_DURATION, JOB(jitter_ms), 0, WEEK_MS},
    {"children", JOB_OR_DEFAULTS, KEY_CHILDREN, JOB(keeps_children), 0, 0},
    {"kill_after", JOB_OR_DEFAULTS, KEY_DURATION, JOB(kill_after_ms), 0, WEEK_MS},
    {"max_runtime", JOB_OR_DEFAULTS, KEY_DURATION, JOB(max_runtime_ms), 0, UINT64_MAX},
    {"user", JOB_OR_DEFAULTS, KEY_TEXT, JOB(user), 0, 0},
    {"attempts", JOB_OR_DEFAULTS, KEY_COUNT, JOB(attempts), 1, 100},
    {"retry_delay", JOB_OR_DEFAULTS, KEY_DURATION, JOB(retry_delay_ms), 0, WEEK_MS},
    {"drain", JOB_OR_DEFAULTS, KEY_DURATION, JOB(drain_ms), 0, WEEK_MS},
    {"directory", JOB_OR_DEFAULTS, KEY_TEXT, JOB(directory), 0, 0},
    {"output", JOB_OR_DEFAULTS, KEY_OUTPUT, JOB(is_labelled), 0, 0},
    {"report_output", JOB_OR_DEFAULTS, KEY_SWITCH, JOB(reports_output), 0, 0},
    {"shell", JOB_OR_DEFAULTS, KEY_TEXT, BY_NAME, 0, 0},
    {"on_failure", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"environment", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"hosts", JOB_OR_DEFAULTS, KEY_HOSTS, JOB(is_rolling), 0, 0},
    {"parallel", JOB_OR_DEFAULTS, KEY_TEXT, BY_NAME, 0, 0},
    {"pause", JOB_OR_DEFAULTS, KEY_DURATION, JOB(constraints.pause_ms), 0, WEEK_MS},
    {"on_error", JOB_OR_DEFAULTS, KEY_TEXT, BY_NAME, 0, 0},
    {"group", JOB_OR_DEFAULTS, KEY_OPTIONAL, BY_NAME, 0, 0},
    {"limit", JOB_OR_DEFAULTS, KEY_OPTIONAL, BY_NAME, 0, 0},
    {"after", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"only_if", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"skip_if", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"success_codes", JOB_OR_DEFAULTS, KEY_ANY, BY_NAME, 0, 0},
    {"schedule", SCOPE_JOB, KEY_TEXT, BY_NAME, 0, 0},
    {"description", SCOPE_JOB, KEY_TEXT, JOB(description), 0, 0},
    {"cron", SCOPE_JOB, KEY_TEXT, JOB(cron), 0, 0},
    {"every", SCOPE_JOB, KEY_TEXT, BY_NAME, 0, 0},
    {"command", SCOPE_JOB, KEY_WORDS, BY_NAME, 1, CONFIG_ARGUMENTS_MAX},
};
enum { KEYS = sizeof keys / sizeof keys[0] };

/* What other schedulers call these keys. */
static const char *const synonyms[][2] = {
    {"timeout", "max_runtime"},  {"time_limit", "max_runtime"},
    {"deadline", "max_runtime"}, {"name", "schedule"},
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

static const struct key *key_find(const char *name, unsigned scopes)
{
    for (const struct key *key = keys; key < keys + KEYS; key++) {
        if ((key->scopes & scopes) != 0 && strcmp(key->name, name) == 0) {
            return key;
        }
    }
    return NULL;
}

bool key_is_in_scope(const char *name, unsigned scopes)
{
    return key_find(name, scopes) != NULL;
}

/* ---- shapes ---- */

static bool fail_unknown(struct loader *loader, const struct value *value, unsigned scopes)
{
    const char *names[KEYS + 1] = {0};
    for (size_t i = 0, count = 0; i < KEYS; i++) {
        if ((keys[i].scopes & scopes) != 0) {
            names[count++] = keys[i].name;
        }
    }
    const char *nearest = options_nearest(value->key, names);
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        if (strcasecmp(value->key, synonyms[i][0]) == 0 && key_is_in_scope(synonyms[i][1], scopes)) {
            nearest = synonyms[i][1];
        }
    }
    if (nearest == NULL) {
        return loader_fail(loader, value->place, "there is no \"%.60s\" here", value->key);
    }
    return loader_fail(loader, value->place, "there is no \"%.60s\" here: is \"%s\" meant?", value->key, nearest);
}

/* `value` is the key's, or an entry of its list. */
static bool check_kind(struct loader *loader, const struct key *key, const struct value *value, enum value_kind kind)
{
    static const char *const kinds[] = {"a text", "a list, such as [a, b]", "keys with values"};
    if (value->kind != kind) {
        bool is_command = kind == VALUE_LIST && strcmp(key->name, "command") == 0;
        return loader_fail(loader, value->place, "%s\"%s\" has to be %s", value->key == NULL ? "an entry of " : "",
                           key->name, is_command ? "a list: " COMMAND_HINT : kinds[kind]);
    }
    if (kind == VALUE_TEXT && strlen(value->text) > TEXT_BYTES_MAX) {
        return loader_fail(loader, value->place, "a string in \"%s\" is longer than %d bytes", key->name,
                           TEXT_BYTES_MAX);
    }
    if (key->scopes == SCOPE_AGENT && value_is_null(value)) { /* else every host would have the holder "null" */
        return loader_fail(loader, value->place, "%s: null is not a value: give one, or remove the key for the default",
                           key->name);
    }
    return true;
}

static bool check_shape(struct loader *loader, const struct key *key, const struct value *value)
{
    if (key->type == KEY_ANY || key->type == KEY_MAPPING) {
        return key->type == KEY_ANY || check_kind(loader, key, value, VALUE_MAPPING);
    }
    bool is_list = key->type == KEY_WORDS || key->type == KEY_JOBS;
    if (!check_kind(loader, key, value, is_list ? VALUE_LIST : VALUE_TEXT)) {
        return false;
    }
    bool may_be_empty = key->type == KEY_OPTIONAL && !value->is_plain;
    if (is_list ? (uint64_t)value->count < key->least : value->text[0] == 0 && !may_be_empty) {
        return loader_fail(loader, value->place, "\"%s\" is empty", key->name);
    }
    if ((uint64_t)value->count > key->most) {
        return loader_fail(loader, value->place, "\"%s\" has more than %d entries", key->name, (int)key->most);
    }
    const struct value *entry = value->first;
    while (entry != NULL && check_kind(loader, key, entry, key->type == KEY_JOBS ? VALUE_MAPPING : VALUE_TEXT)) {
        entry = entry->next;
    }
    return entry == NULL;
}

bool keys_check(struct loader *loader, struct value *mapping, unsigned scopes)
{
    for (struct value **link = &mapping->first, *value; (value = *link) != NULL;) {
        const struct key *key = key_find(value->key, scopes);
        if (key == NULL) {
            return fail_unknown(loader, value, scopes);
        }
        if (value_get(mapping, key->name) == value) {
            if (!check_shape(loader, key, value)) {
                return false;
            }
            link = &value->next;
        } else if (strcmp(key->name, "on_failure") == 0 || strcmp(key->name, "environment") == 0) {
            /* an error would reject files that are in use */
            loader_warn(loader, value->place, "\"%s\" appears twice: only the first one counts", key->name);
            *link = value->next;
        } else {
            return loader_fail(loader, value->place, "\"%s\" appears twice", key->name);
        }
    }
    return true;
}

/* ---- values ---- */

static bool parse_value(struct loader *loader, const struct key *key, const struct value *value, void *member)
{
    const char *text = value->text;
    uint64_t *number = member;
    switch (key->type) {
    case KEY_DURATION:
        return duration_parse(text, number) ||
               loader_fail(loader, value->place, "%s: \"%.60s\" isn't a duration, such as 90s, 10m or 1h30m", key->name,
                           text);
    case KEY_COUNT:
        return (value_parse_count(value, key->most, number) && *number >= key->least) ||
               loader_fail(loader, value->place, "%s: \"%.60s\" isn't a number from %d to %d", key->name, text,
                           (int)key->least, (int)key->most);
    case KEY_MISFIRE:
        return value_parse_choice(loader, value, "skip", "run", member);
    case KEY_BLOCKED:
        return value_parse_choice(loader, value, "wait", "skip", member);
    case KEY_OVERLAP:
        return value_parse_choice(loader, value, "forbid", "allow", member);
    case KEY_CHILDREN:
        return value_parse_choice(loader, value, "stop", "keep", member);
    case KEY_OUTPUT:
        return value_parse_choice(loader, value, "raw", "labelled", member);
    case KEY_FORMAT:
        return value_parse_choice(loader, value, "text", "json", member);
    case KEY_HOSTS:
        return value_parse_choice(loader, value, "one", "each", member);
    case KEY_SWITCH:
        return value_parse_choice(loader, value, "false", "true", member);
    default:
        *(const char **)member = text;
        return true;
    }
}

bool keys_read_job(struct loader *loader, const struct value *mapping, const struct value *defaults,
                   struct config_job *job)
{
    for (const struct key *key = keys; key < keys + KEYS; key++) {
        bool is_member = (key->scopes & SCOPE_JOB) != 0 && key->offset != BY_NAME;
        const struct value *value = is_member ? value_or_default(mapping, defaults, key->name) : NULL;
        if (value == NULL) {
            continue;
        }
        void *member = (char *)job + key->offset;
        if (!parse_value(loader, key, value, member)) {
            return false;
        }
        if (key->type == KEY_DURATION && *(uint64_t *)member > key->most) {
            return loader_fail(loader, mapping->place, "job \"%.60s\": locks and durations are limited to %s",
                               job->schedule, DURATION_TEXT(key->most));
        }
    }
    return true;
}

/* ---- the agent's own settings ---- */

/* An empty variable counts as unset, as for every option. */
static const char *given_or_variable(const char *given, const char *name)
{
    const char *value = getenv(name);
    return given == NULL && value != NULL && value[0] != 0 ? value : given;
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

/* The file's values become the agent's own, so that `baton run` gets them as arguments and no job inherits them. */
static bool apply_client_file(struct loader *loader, struct baton_options *options)
{
    struct config *config = loader->config;
    struct client_file *file = &config->client_file;
    const struct config *previous = loader->options->previous;
    bool was_used = previous != NULL && previous->client_file.state == CLIENT_FILE_USED;
    bool is_complete = options->token_file != NULL && options->ca_file != NULL;
    if (!client_file_apply(file, options) || (was_used && !is_complete && file->state == CLIENT_FILE_INVALID)) {
        return loader_fail(loader, loader->file, "%s", file->why);
    }
    if (was_used && options->endpoints == NULL) {
        return loader_fail(loader, loader->file, "client file %.300s is gone: restore it, or give endpoints",
                           previous->client_file.path);
    }
    if (file->state == CLIENT_FILE_INVALID) {
        loader_warn(loader, loader->file, "ignoring the %s", file->why);
    }
    config->endpoints = options->endpoints == file->endpoints ? file->endpoints : config->endpoints;
    config->token_file = options->token_file == file->token_file ? file->token_file : config->token_file;
    config->ca_file = options->ca_file == file->ca_file ? file->ca_file : config->ca_file;
    return true;
}

/* libbaton validates its options without a connection. Its message begins with the name of the wrong one. */
static bool read_client(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    struct baton_options options = config_client_options(config);
    if (!apply_client_file(loader, &options)) {
        return false;
    }
    struct baton *client = NULL;
    struct baton_result result;
    bool is_open = client_open_patient(&options, &client, &result) == BATON_OK;
    enum secret_status status = is_open ? client_check_files(&options, &result) : SECRET_INVALID;
    config->holder = is_open ? config_arena_copy(&config->arena, baton_holder(client)) : NULL;
    baton_close(client);
    if (status == SECRET_OK) {
        return config->holder != NULL;
    }
    const char *key = strstr(result.text, "holder") == result.text       ? "holder"
                      : strstr(result.text, "token file") == result.text ? "token_file"
                      : strstr(result.text, "CA file") == result.text    ? "ca_file"
                                                                         : "endpoints";
    const struct value *value = value_get(mapping, key); /* NULL: it came from the environment */
    (void)loader_fail(loader, value != NULL ? value->place : loader->file, "%s", result.text);
    config->awaited = status == SECRET_EMPTY ? config_arena_copy(&config->arena, loader->why) : NULL;
    return config->awaited != NULL && config->holder != NULL;
}

/* libbaton takes one text with commas. */
static bool read_endpoints(struct config *config, const struct value *list)
{
    char *end = config->endpoints = config_arena_alloc(&config->arena, (size_t)list->count * (TEXT_BYTES_MAX + 1));
    for (const struct value *entry = list->first; end != NULL && entry != NULL; entry = entry->next) {
        end = stpcpy(stpcpy(end, entry->text), entry->next != NULL ? "," : "");
    }
    return end != NULL;
}

bool keys_read_agent(struct loader *loader, const struct value *mapping)
{
    struct config *config = loader->config;
    config->listen = CONFIG_LISTEN;
    config->log_level = LOG_INFO;
    config->is_watched = loader->options->format != CONFIG_YAML;
    for (const struct value *value = mapping->first; value != NULL; value = value->next) {
        const struct key *key = key_find(value->key, SCOPE_AGENT);
        if (key != NULL && key->offset != BY_NAME && !parse_value(loader, key, value, (char *)config + key->offset)) {
            return false;
        }
    }
    const struct value *level = value_get(mapping, "log_level");
    const char *name = given_or_variable(level != NULL ? level->text : NULL, "BATON_LOG_LEVEL");
    if (name != NULL && !log_level_parse(name, &config->log_level)) {
        return loader_fail(loader, level != NULL ? level->place : loader->file,
                           "%s: \"%.60s\" is not one of error, warning, info, debug",
                           level != NULL ? "log_level" : "BATON_LOG_LEVEL", name);
    }
    const struct value *listen = value_get(mapping, "listen");
    config->is_listen_given = listen != NULL;
    if (strcmp(config->listen, "off") == 0) {
        config->listen = NULL;
    } else if (listen != NULL && !web_parse(listen->text, &(struct web_address){0})) {
        return loader_fail(loader, listen->place,
                           "listen: \"%.60s\" is neither off nor an address and a port, such as %s or [::1]:7480",
                           listen->text, CONFIG_LISTEN);
    }
    const struct value *endpoints = value_get(mapping, "endpoints");
    return (endpoints == NULL || read_endpoints(config, endpoints)) && read_client(loader, mapping) &&
           identity_read(loader, mapping) && limits_read(loader, value_get(mapping, "limits"));
}
