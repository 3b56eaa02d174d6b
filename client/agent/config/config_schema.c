/* libcyaml gives a code, and a sentence with a trace of places as log messages. The sentence becomes one for people here, and
 * the places, which are those of the last value that was right, lead to the line that is meant. */
#include "agent/config/config_schema.h"

#include <cyaml/cyaml.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/config.h"
#include "common/options.h"

enum { TEXT_BYTES_MAX = 4096, ENDPOINTS_MAX = 32 };

/* ---- the schema ---- */

#define TEXT_OPTIONAL(structure_, member_)                                                                             \
    CYAML_FIELD_STRING_PTR(#member_, CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, structure_, member_, 1, TEXT_BYTES_MAX)

#define JOB_DEFAULTS                                                                                                   \
    TEXT_OPTIONAL(struct config_raw_job, timezone), TEXT_OPTIONAL(struct config_raw_job, window),                      \
        TEXT_OPTIONAL(struct config_raw_job, estimate), TEXT_OPTIONAL(struct config_raw_job, margin),                  \
        TEXT_OPTIONAL(struct config_raw_job, ttl), TEXT_OPTIONAL(struct config_raw_job, misfire),                      \
        TEXT_OPTIONAL(struct config_raw_job, retry), TEXT_OPTIONAL(struct config_raw_job, wait),                       \
        TEXT_OPTIONAL(struct config_raw_job, jitter), TEXT_OPTIONAL(struct config_raw_job, kill_after),                \
        TEXT_OPTIONAL(struct config_raw_job, max_runtime), TEXT_OPTIONAL(struct config_raw_job, user),                 \
        TEXT_OPTIONAL(struct config_raw_job, attempts), TEXT_OPTIONAL(struct config_raw_job, retry_delay),             \
        TEXT_OPTIONAL(struct config_raw_job, drain), TEXT_OPTIONAL(struct config_raw_job, directory),                  \
        TEXT_OPTIONAL(struct config_raw_job, shell), CYAML_FIELD_IGNORE("on_failure", CYAML_FLAG_OPTIONAL),            \
        CYAML_FIELD_IGNORE("environment", CYAML_FLAG_OPTIONAL)

static const cyaml_schema_value_t argument_schema = {
    CYAML_VALUE_STRING(CYAML_FLAG_POINTER, char, 0, TEXT_BYTES_MAX),
};
static const cyaml_schema_field_t defaults_fields[] = {JOB_DEFAULTS, CYAML_FIELD_END};
static const cyaml_schema_field_t job_fields[] = {
    JOB_DEFAULTS,
    CYAML_FIELD_STRING_PTR("schedule", CYAML_FLAG_POINTER, struct config_raw_job, schedule, 1, TEXT_BYTES_MAX),
    TEXT_OPTIONAL(struct config_raw_job, cron),
    TEXT_OPTIONAL(struct config_raw_job, every),
    CYAML_FIELD_SEQUENCE("command", CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, struct config_raw_job, command,
                         &argument_schema, 1, CONFIG_ARGUMENTS_MAX),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t job_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_DEFAULT, struct config_raw_job, job_fields),
};
static const cyaml_schema_field_t top_fields[] = {
    TEXT_OPTIONAL(struct config_raw, holder),
    CYAML_FIELD_SEQUENCE("endpoints", CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, struct config_raw, endpoints,
                         &argument_schema, 1, ENDPOINTS_MAX),
    TEXT_OPTIONAL(struct config_raw, token_file),
    TEXT_OPTIONAL(struct config_raw, ca_file),
    TEXT_OPTIONAL(struct config_raw, listen),
    TEXT_OPTIONAL(struct config_raw, log_level),
    CYAML_FIELD_MAPPING_PTR("defaults", CYAML_FLAG_POINTER | CYAML_FLAG_OPTIONAL, struct config_raw, defaults,
                            defaults_fields),
    CYAML_FIELD_SEQUENCE("jobs", CYAML_FLAG_POINTER, struct config_raw, jobs, &job_schema, 0, CONFIG_JOBS_MAX),
    CYAML_FIELD_END,
};
static const cyaml_schema_value_t top_schema = {
    CYAML_VALUE_MAPPING(CYAML_FLAG_POINTER, struct config_raw, top_fields),
};

/* ---- what libcyaml says ---- */

/* Its first sentence, and the two innermost places of its trace. */
struct account {
    char text[256];
    char field[64]; /* the innermost key */
    bool is_entry;  /* it is about an entry of that key's list */
    struct outline_place places[2];
    int place_count;
};

static void __attribute__((format(printf, 3, 0)))
account_take(cyaml_log_t level, void *context, const char *format, va_list arguments)
{
    struct account *account = context;
    char line[256];
    (void)level;
    (void)vsnprintf(line, sizeof line, format, arguments);
    line[strcspn(line, "\n")] = 0;
    if (account->text[0] == 0) {
        (void)snprintf(account->text, sizeof account->text, "%s", strncmp(line, "Load: ", 6) == 0 ? line + 6 : line);
        return;
    }
    static const char field[] = "  in mapping field '";
    const char *place = strstr(line, "(line: ");
    if (account->field[0] == 0 && strncmp(line, field, sizeof field - 1) == 0) {
        const char *name = line + sizeof field - 1;
        (void)snprintf(account->field, sizeof account->field, "%.*s", (int)strcspn(name, "'"), name);
    }
    if (place != NULL && account->place_count < 2) {
        char *end;
        struct outline_place *found = &account->places[account->place_count];
        found->line = (int)strtol(place + strlen("(line: "), &end, 10);
        found->column = (int)strtol(end + strspn(end, ", column:"), NULL, 10);
        account->is_entry |= account->place_count == 0 && strncmp(line, "  in sequence entry", 19) == 0;
        account->place_count++;
    }
}

/* What stands behind the last ": " of its sentence: the key that it is about. */
static const char *account_key(const struct account *account)
{
    const char *key = account->text;
    for (const char *at = key; (at = strstr(at, ": ")) != NULL;) {
        key = at += 2;
    }
    return key;
}

/* What other schedulers call our keys. */
static const char *const synonyms[][2] = {
    {"timeout", "max_runtime"}, {"time_limit", "max_runtime"}, {"deadline", "max_runtime"},
    {"name", "schedule"},       {"interval", "every"},         {"retries", "retry"},
    {"run_as", "user"},         {"username", "user"},          {"args", "command"},
    {"token", "token_file"},    {"secret", "token_file"},      {"max_attempts", "attempts"},
    {"cwd", "directory"},       {"workdir", "directory"},      {"script", "shell"},
};

/* Among the keys that may stand there. */
static const char *nearest_key(const struct account *account, const char *key)
{
    const char *names[64];
    size_t count = 0;
    const cyaml_schema_field_t *field = strcmp(account->field, "jobs") == 0       ? job_fields
                                        : strcmp(account->field, "defaults") == 0 ? defaults_fields
                                                                                  : top_fields;
    for (; field->key != NULL; field++) {
        names[count++] = field->key;
        for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
            if (strcasecmp(key, synonyms[i][0]) == 0 && strcmp(field->key, synonyms[i][1]) == 0) {
                return field->key;
            }
        }
    }
    names[count] = NULL;
    return options_nearest(key, names);
}

static int explain_key(struct outline *outline, const struct account *account, bool is_unknown, char *why,
                       size_t why_size)
{
    const char *key = account_key(account);
    const char *nearest = is_unknown ? nearest_key(account, key) : NULL;
    if (!is_unknown) {
        (void)snprintf(why, why_size, "\"%.60s\" appears twice", key);
    } else if (nearest != NULL) {
        (void)snprintf(why, why_size, "there is no \"%.60s\" here: is \"%s\" meant?", key, nearest);
    } else {
        (void)snprintf(why, why_size, "there is no \"%.60s\" here", key);
    }
    return outline_find_key(outline, key, account->places[0]);
}

static void explain_kind(const struct account *account, char *why, size_t why_size)
{
    static const struct {
        const char *says;
        const char *wants;
    } kinds[] = {
        {"Expecting STRING", "a text"},
        {"Expecting SEQUENCE", "a list, such as [a, b]"},
        {"Expecting MAPPING", "keys with values"},
    };
    const char *wants = NULL;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        wants = strncmp(account->text, kinds[i].says, strlen(kinds[i].says)) == 0 ? kinds[i].wants : wants;
    }
    if (wants == NULL) {
        (void)snprintf(why, why_size, "%s: %s", account->field, account->text);
    } else if (strcmp(account->field, "command") == 0 && !account->is_entry) {
        (void)snprintf(why, why_size, "\"command\" has to be a list: " CONFIG_COMMAND_HINT);
    } else if (account->field[0] == 0) {
        (void)snprintf(why, why_size, "the file has to be %s", wants);
    } else {
        (void)snprintf(why, why_size, "%s\"%s\" has to be %s", account->is_entry ? "an entry of " : "", account->field,
                       wants);
    }
}

/* Returns the line. */
static int explain(struct outline *outline, cyaml_err_t error, const struct account *account, char *why,
                   size_t why_size)
{
    int line = account->places[0].line;
    switch (error) {
    case CYAML_ERR_INVALID_KEY:
        return explain_key(outline, account, true, why, why_size);
    case CYAML_ERR_UNEXPECTED_EVENT:
        if (strstr(account->text, "already seen") != NULL) {
            return explain_key(outline, account, false, why, why_size);
        }
        explain_kind(account, why, why_size);
        return line;
    case CYAML_ERR_MAPPING_FIELD_MISSING:
        (void)snprintf(why, why_size, "\"%s\" is missing", account_key(account));
        return account->places[account->place_count > 1].line;
    case CYAML_ERR_ALIAS:
        (void)snprintf(why, why_size, "aliases (*name) aren't supported: put shared settings into \"defaults\"");
        return line;
    case CYAML_ERR_STRING_LENGTH_MIN:
    case CYAML_ERR_SEQUENCE_ENTRIES_MIN:
        (void)snprintf(why, why_size, "\"%s\" is empty", account->field);
        return line;
    case CYAML_ERR_STRING_LENGTH_MAX:
        (void)snprintf(why, why_size, "a string in \"%s\" is longer than %d bytes", account->field, TEXT_BYTES_MAX);
        return line;
    case CYAML_ERR_SEQUENCE_ENTRIES_MAX:
        (void)snprintf(why, why_size,
                       "\"%s\" is too long: the limits are %d jobs, %d endpoints and %d words of a command",
                       account->field, CONFIG_JOBS_MAX, ENDPOINTS_MAX, CONFIG_ARGUMENTS_MAX);
        return line;
    default:
        explain_kind(account, why, why_size);
        return line;
    }
}

/* ---- loading ---- */

static cyaml_config_t settings(struct account *account)
{
    return (cyaml_config_t){
        .log_fn = account_take,
        .log_ctx = account,
        .mem_fn = cyaml_mem,
        .log_level = CYAML_LOG_ERROR,
        .flags = CYAML_CFG_NO_ALIAS,
    };
}

struct config_raw *config_schema_load(struct outline *outline, const uint8_t *text, size_t len, int *line, char *why,
                                      size_t why_size)
{
    struct account account = {0};
    cyaml_config_t config = settings(&account);
    cyaml_data_t *data = NULL;
    cyaml_err_t error = cyaml_load_data(text, len, &config, &top_schema, &data, NULL);
    if (error != CYAML_OK || data == NULL) {
        *line = explain(outline, error, &account, why, why_size);
        return NULL;
    }
    return data;
}

void config_schema_free(struct config_raw *raw)
{
    struct account account = {0};
    cyaml_config_t config = settings(&account);
    (void)cyaml_free(&config, &top_schema, raw, 0);
}
