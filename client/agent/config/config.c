/* First the schema, then what each value means, then what they mean together. Everything that is wrong stands in one place of
 * the file, and that place is named. */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/config_crontab.h"
#include "agent/config/config_reader.h"
#include "agent/monitor/web.h"
#include "baton.h"
#include "lib/secret.h"

enum { ZONE_AGE_S = 86400 };

int config_line(const struct reader *reader, int line)
{
    if (!reader->is_translated) {
        return line;
    }
    return line >= 1 && line <= reader->line_count ? reader->lines[line - 1] : 0;
}

bool config_complain(struct reader *reader, int line, const char *format, ...)
{
    va_list arguments;
    line = config_line(reader, line);
    int len = line > 0 ? snprintf(reader->why, CONFIG_WHY_BYTES, "%.400s:%d: ", reader->path, line)
                       : snprintf(reader->why, CONFIG_WHY_BYTES, "%.400s: ", reader->path);
    va_start(arguments, format);
    (void)vsnprintf(reader->why + len, CONFIG_WHY_BYTES - (size_t)len, format, arguments);
    va_end(arguments);
    return false;
}

void config_warn(struct reader *reader, int line, const char *format, ...)
{
    struct config *config = reader->config;
    char text[CONFIG_WHY_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    char **warnings = reallocarray((void *)config->warnings, (size_t)config->warning_count + 1, sizeof *warnings);
    if (warnings == NULL) {
        return;
    }
    config->warnings = warnings;
    char place[16] = "";
    if (config_line(reader, line) > 0) {
        (void)snprintf(place, sizeof place, ":%d", config_line(reader, line));
    }
    if (asprintf(&warnings[config->warning_count], "%.400s%s: warning: %s", reader->path, place, text) >= 0) {
        config->warning_count++;
    }
}

/* One text with commas, as libbaton and `baton run` take them. */
static char *endpoints_join(const struct config_raw *raw)
{
    size_t size = 1;
    for (uint32_t i = 0; i < raw->endpoints_count; i++) {
        size += strlen(raw->endpoints[i]) + 1;
    }
    char *joined = calloc(size, 1);
    char *end = joined;
    for (uint32_t i = 0; joined != NULL && i < raw->endpoints_count; i++) {
        end = stpcpy(stpcpy(end, i > 0 ? "," : ""), raw->endpoints[i]);
    }
    return joined;
}

/* An empty one counts as none, as for every option. */
static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != 0 ? value : NULL;
}

/* Which key a complaint of libbaton's is about. */
static const char *key_of(const char *complaint)
{
    static const char *const keys[][2] = {{"holder", "holder"}, {"token file", "token_file"}, {"CA file", "ca_file"}};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (strncmp(complaint, keys[i][0], strlen(keys[i][0])) == 0) {
            return keys[i][1];
        }
    }
    return "endpoints";
}

struct baton_options config_client_options(const struct config *config)
{
    return (struct baton_options){
        .endpoints = config->endpoints != NULL ? config->endpoints : variable("BATON_ENDPOINT"),
        .holder = config->holder != NULL        ? config->holder
                  : config->raw->holder != NULL ? config->raw->holder
                                                : variable("BATON_HOLDER"),
        .token_file = config->token_file != NULL ? config->token_file : variable("BATON_TOKEN_FILE"),
        .ca_file = config->ca_file != NULL ? config->ca_file : variable("BATON_CA_FILE"),
    };
}

/* Who asks, and where: libbaton knows what is right, and needs no connection for it. */
static bool read_client(struct reader *reader)
{
    struct config *config = reader->config;
    const struct config_raw *raw = config->raw;
    config->endpoints = raw->endpoints != NULL ? endpoints_join(raw) : NULL;
    if (raw->endpoints != NULL && config->endpoints == NULL) {
        return config_complain(reader, 0, "out of memory");
    }
    config->token_file = raw->token_file;
    config->ca_file = raw->ca_file;
    struct baton_options options = config_client_options(config);
    struct baton *client = NULL;
    struct baton_result result;
    if (baton_open(&options, &client, &result) != BATON_OK || !secret_require(options.token_file, &result)) {
        baton_close(client);
        const char *key = key_of(result.text);
        int root = outline_root(&reader->outline);
        bool is_ours = outline_get(&reader->outline, root, key) != 0; /* else it came from the environment */
        return config_complain(reader, is_ours ? outline_line(&reader->outline, root, key) : 0, "%s", result.text);
    }
    config->holder = strdup(baton_holder(client));
    baton_close(client);
    return config->holder != NULL || config_complain(reader, 0, "out of memory");
}

/* libcyaml reads null as the text "null", which every host would then have as its holder. */
static bool check_nulls(struct reader *reader)
{
    static const char *const keys[] = {"holder", "token_file", "ca_file", "endpoints"};
    struct outline *outline = &reader->outline;
    int root = outline_root(outline);
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        int value = outline_get(outline, root, keys[i]);
        bool is_null = outline_is_null(outline, value);
        for (int item = 0; outline_item(outline, value, item) != 0; item++) {
            is_null = is_null || outline_is_null(outline, outline_item(outline, value, item));
        }
        if (is_null) {
            return config_complain(reader, outline_line(outline, root, keys[i]),
                                   "%s: null is not a value: give one, or remove the key for the default", keys[i]);
        }
    }
    return true;
}

static bool read_top(struct reader *reader)
{
    struct config *config = reader->config;
    const struct config_raw *raw = config->raw;
    int root = outline_root(&reader->outline);
    const char *level = variable("BATON_LOG_LEVEL");
    config->log_level = LOG_INFO;
    if (raw->log_level == NULL && level != NULL && !log_level_parse(level, &config->log_level)) {
        return config_complain(reader, 0, "BATON_LOG_LEVEL: \"%.60s\" is not one of error, warning, info, debug",
                               level);
    }
    if (raw->log_level != NULL && !log_level_parse(raw->log_level, &config->log_level)) {
        return config_complain(reader, outline_line(&reader->outline, root, "log_level"),
                               "log_level: \"%.60s\" is not one of error, warning, info, debug", raw->log_level);
    }
    config->is_listen_given = raw->listen != NULL;
    config->listen = config->is_listen_given ? raw->listen : CONFIG_LISTEN;
    if (strcmp(config->listen, "off") == 0) {
        config->listen = NULL;
    } else if (!web_parse(config->listen, &(struct web_address){0})) {
        return config_complain(reader, outline_line(&reader->outline, root, "listen"),
                               "listen: \"%.60s\" is neither off nor an address and a port, such as " CONFIG_LISTEN
                               " or [::1]:7480",
                               config->listen);
    }
    return check_nulls(reader) && read_client(reader);
}

static bool read_config(struct reader *reader)
{
    struct config *config = reader->config;
    int root = outline_root(&reader->outline);
    reader->defaults = outline_get(&reader->outline, root, "defaults");
    reader->jobs = outline_get(&reader->outline, root, "jobs");
    config->jobs = calloc(config->raw->jobs_count + 1, sizeof *config->jobs);
    config->zones = calloc(config->raw->jobs_count + 1, sizeof *config->zones);
    if (config->jobs == NULL || config->zones == NULL) {
        return config_complain(reader, 0, "out of memory");
    }
    if (!read_top(reader)) {
        return false;
    }
    for (uint32_t i = 0; i < config->raw->jobs_count; i++) {
        config->job_count++;
        if (!config_read_job(reader, (int)i)) {
            return false;
        }
    }
    return true;
}

/* malloc'd; NULL: it was said why. */
static uint8_t *file_read(struct reader *reader, size_t *len)
{
    uint8_t *text = malloc(CONFIG_FILE_BYTES_MAX + 1);
    int fd = open(reader->path, O_RDONLY | O_CLOEXEC);
    ssize_t part = -1;
    *len = 0;
    if (fd >= 0 && text != NULL) {
        while ((part = read(fd, text + *len, CONFIG_FILE_BYTES_MAX + 1 - *len)) > 0) {
            *len += (size_t)part;
        }
    }
    if (part < 0) {
        (void)config_complain(reader, 0, "it can't be read: %s", strerror(errno));
    } else if (*len > CONFIG_FILE_BYTES_MAX) {
        (void)config_complain(reader, 0, "it is larger than 1 MiB");
        part = -1;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (part < 0) {
        free(text);
        text = NULL;
    }
    return text;
}

static bool load(struct reader *reader, const uint8_t *text, size_t len)
{
    char why[512];
    struct outline_place place;
    if (!outline_load(&reader->outline, text, len, &place, why, sizeof why)) {
        return config_complain(reader, place.line, "%s", why);
    }
    int line = 0;
    reader->config->raw = config_schema_load(&reader->outline, text, len, &line, why, sizeof why);
    bool is_right = reader->config->raw != NULL ? read_config(reader) : config_complain(reader, line, "%s", why);
    outline_close(&reader->outline);
    return is_right;
}

static bool load_crontab(struct reader *reader, uint8_t *text, size_t len, bool has_users)
{
    struct crontab crontab;
    size_t yaml_len;
    reader->crontab = &crontab;
    text[len] = 0;
    char *yaml = config_crontab_translate(reader, (char *)text, len, has_users, &yaml_len);
    bool is_right = yaml != NULL && load(reader, (const uint8_t *)yaml, yaml_len) && config_crontab_complete(reader);
    reader->crontab = NULL;
    free(yaml);
    free(reader->lines);
    free(crontab.items);
    return is_right;
}

struct config *config_load(const char *path, enum config_format format, int64_t now_s, char why[CONFIG_WHY_BYTES])
{
    struct reader reader = {.path = path, .now_s = now_s, .why = why, .config = calloc(1, sizeof *reader.config)};
    size_t len;
    (void)config_complain(&reader, 0, "out of memory"); /* unless something better is said */
    uint8_t *text = file_read(&reader, &len);
    bool is_right = text != NULL && reader.config != NULL &&
                    (format == CONFIG_YAML ? load(&reader, text, len)
                                           : load_crontab(&reader, text, len, format == CONFIG_SYSTEM_CRONTAB));
    free(text);
    if (!is_right) {
        config_close(reader.config);
        return NULL;
    }
    return reader.config;
}

static void list_free(char **list)
{
    for (char **at = list; at != NULL && *at != NULL; at++) {
        free(*at);
    }
    free((void *)list);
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
    for (int i = 0; i < config->job_count; i++) {
        list_free(config->jobs[i].environment);
        list_free(config->jobs[i].command);
        list_free(config->jobs[i].on_failure);
        free(config->jobs[i].input);
    }
    for (int i = 0; i < config->zone_count; i++) {
        free(config->zones[i]);
    }
    for (int i = 0; i < config->warning_count; i++) {
        free(config->warnings[i]);
    }
    free((void *)config->warnings);
    free((void *)config->zones);
    free(config->jobs);
    free(config->holder);
    free(config->endpoints);
    if (config->raw != NULL) {
        config_schema_free(config->raw);
    }
    free(config);
}

void config_refresh_zones(struct config *config, int64_t now_s)
{
    for (int i = 0; i < config->zone_count; i++) {
        struct zone fresh;
        char why[256];
        int64_t age_s = now_s - config->zones[i]->made_s;
        if ((age_s > ZONE_AGE_S || age_s < -ZONE_AGE_S) &&
            zone_make(&fresh, config->zones[i]->name, now_s, why, sizeof why)) {
            *config->zones[i] = fresh;
        }
    }
}

char **config_job_environment(const struct config_job *job)
{
    size_t count = 0;
    while (job->environment[count] != NULL) {
        count++;
    }
    char **list = calloc(count + 1, sizeof *list);
    return list != NULL ? memcpy((void *)list, (void *)job->environment, count * sizeof *list) : NULL;
}
