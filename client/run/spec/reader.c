/* Parses and checks the values of keys in the agent's file, in a crontab comment or on the command line (keys.h). A
 * *switch* is a key that takes one of two words. */
#include "run/spec/reader.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/options.h"
#include "lib/result.h"
#include "shared/time/duration.h"

static bool __attribute__((format(printf, 2, 3))) fail(struct spec_reader *reader, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int len = snprintf(reader->why, sizeof reader->why, "%.60s", reader->label);
    (void)vsnprintf(reader->why + len, sizeof reader->why - (size_t)len, format, arguments);
    va_end(arguments);
    return false;
}

static void *allocate(struct spec_reader *reader, size_t size)
{
    void *memory = client_arena_alloc(reader->arena, size);
    if (memory == nullptr) {
        (void)snprintf(reader->why, sizeof reader->why, "out of memory");
    }
    return memory;
}

static uint64_t most_of(const struct spec_reader *reader, const struct key *key)
{
    uint64_t most = reader->source != SPEC_OPTIONS && key->file_most != 0 ? key->file_most : key->most;
    return most != 0 ? most : UINT64_MAX;
}

/* ---- single values ---- */

char *spec_read_id(struct spec_reader *reader, const char *name)
{
    const char *prefix = reader->prefix != nullptr ? reader->prefix : "";
    prefix = reader->adds_prefix_once && strncmp(name, prefix, strlen(prefix)) == 0 ? "" : prefix;
    char *id = allocate(reader, strlen(prefix) + strlen(name) + 1);
    if (id == nullptr) {
        return nullptr;
    }
    (void)stpcpy(stpcpy(id, prefix), name);
    bool is_option = reader->source == SPEC_OPTIONS;
    if (is_option && (name[0] == 0 || !name_is_schedule(id))) {
        (void)fail(reader, " \"%.200s\"%s: an id is " ID_RULE, id,
                   prefix[0] != 0 ? " (with --prefix or BATON_PREFIX)" : "");
    } else if (!is_option && !name_is_schedule(name)) {
        (void)fail(reader, ": \"%.60s\" isn't " ID_RULE, name);
    } else if (!name_is_schedule(id)) {
        (void)fail(reader, ": with the prefix \"%.60s\" it has more than %d bytes: shorten it", prefix, BATON_NAME_MAX);
    } else {
        return id;
    }
    return nullptr;
}

/* Matches `text` against the key's two words. Case is ignored, because YAML and its generators also write True and
 * TRUE. */
static bool read_choice(struct spec_reader *reader, const struct key *key, const char *text, bool *is_second)
{
    *is_second = strcasecmp(text, key->words[1]) == 0;
    if (*is_second || strcasecmp(text, key->words[0]) == 0) {
        return true;
    }
    /* The error message for a command-line option lists a switch's default word last. */
    int first = key->type == KEY_SWITCH ? 1 : 0;
    return reader->source == SPEC_OPTIONS
               ? fail(reader, " is %s or %s, not \"%.100s\"", key->words[first], key->words[1 - first], text)
               : fail(reader, ": \"%.60s\" is neither %s nor %s", text, key->words[0], key->words[1]);
}

static bool read_mode(struct spec_reader *reader, const struct key *key, const char *text, unsigned *mode)
{
    for (unsigned i = 0; i < _Countof(key->words); i++) {
        if (strcasecmp(text, key->words[i]) == 0) {
            *mode = i;
            return true;
        }
    }
    /* The message names the default last, as for a switch. */
    return fail(reader, " is %s, %s or %s, not \"%.100s\"", key->words[2], key->words[1], key->words[0], text);
}

static bool read_duration(struct spec_reader *reader, const struct key *key, const char *text, uint64_t *ms)
{
    if (!duration_parse(text, ms)) {
        return fail(reader, ": \"%.60s\" isn't a duration, such as " DURATION_FORMS, text);
    }
    if (*ms < key->least) {
        return fail(reader, ": give at least %s", DURATION_TEXT(key->least));
    }
    reader->is_too_long = *ms > most_of(reader, key);
    if (reader->is_too_long && key->too_long != nullptr) {
        return fail(reader, ": %s", key->too_long);
    }
    return !reader->is_too_long ||
           fail(reader, ": locks and durations are limited to %s", DURATION_TEXT(most_of(reader, key)));
}

static bool read_number(struct spec_reader *reader, const struct key *key, const char *text, uint64_t *number)
{
    unsigned long long least = key->least;
    unsigned long long most = most_of(reader, key);
    if (options_parse_number(text, number) && *number >= least && *number <= most) {
        return true;
    }
    return most == UINT64_MAX ? fail(reader, ": \"%.60s\" isn't a whole number", text)
                              : fail(reader, ": \"%.60s\" isn't a number from %llu to %llu", text, least, most);
}

static bool read_host_count(struct spec_reader *reader, const struct key *key, const char *text, uint64_t *count)
{
    int least = (int)key->least;
    int most = (int)key->most;
    size_t digits = strspn(text, "0123456789");
    if (least > 0 && strcasecmp(text, "all") == 0) {
        *count = BATON_PARALLEL_ALL;
        return true;
    }
    if (digits > 0 && strcmp(text + digits, "%") == 0) {
        uint64_t percent = strtoull(text, nullptr, 10);
        *count = percent > 0 ? BATON_PERCENT(percent) : 0;
        return (percent >= key->least && percent <= 100) ||
               fail(reader, ": \"%.60s\" isn't a percentage from %d%% to 100%%", text, least);
    }
    if (read_number(reader, key, text, count)) {
        return true;
    }
    if (least == 0) {
        return fail(reader, ": \"%.60s\" is neither a number from 0 to %d nor a percentage, such as 10%%", text, most);
    }
    return reader->source == SPEC_OPTIONS
               ? fail(reader, " is a number of hosts, %d to %d, or all, or a percentage; not \"%.100s\"", least, most,
                      text)
               : fail(reader, ": \"%.60s\" is neither all nor a number from %d to %d nor a percentage", text, least,
                      most);
}

/* Decides whether the value of `stage`, which orders the hosts of a job, is meant as a number or as a command that
 * prints one. Texts such as -1 and 1.5 count as numbers, so that they are rejected as mistakes rather than run as
 * commands. */
static bool looks_like_number(const char *text)
{
    return text[strspn(text, "0123456789+-., \n")] == 0;
}

static bool read_fixed_stage(struct spec_reader *reader, const char *text, struct spec *spec)
{
    spec->constraints.flags |= BATON_FIXED_STAGE;
    return read_number(reader, &(struct key){.most = SPEC_STAGE_MAX}, text, &spec->constraints.stage);
}

/* ---- lists ---- */

bool spec_check_program(struct spec_reader *reader, const char *program)
{
    if (program[0] == 0) {
        return fail(reader, ": it has no program");
    }
    return !name_has_control(program) ||
           fail(reader, ": the program's path has a control character, such as a line end");
}

char **spec_read_shell_line(struct spec_reader *reader, const char *line)
{
    const char *const list[] = {reader->shell, "-c", line, nullptr};
    void *words = allocate(reader, sizeof list);
    return words != nullptr ? memcpy(words, (const void *)list, sizeof list) : nullptr;
}

/* Splits a list that is given as one text at commas and blanks. Brackets are dropped, because a value in a crontab
 * comment or in --set may be written like a YAML list. */
static char **split(struct spec_reader *reader, const char *text)
{
    size_t len = strlen(text);
    char *rest = allocate(reader, len + 1);
    char **words = rest != nullptr ? allocate(reader, (len / 2 + 2) * sizeof *words) : nullptr;
    if (words != nullptr) {
        memcpy(rest, text, len);
        for (char **word = words; (*word = strtok_r(rest, "[], \t", &rest)) != nullptr;) {
            word++;
        }
    }
    return words;
}

static char *read_exit_code(struct spec_reader *reader, const char *text)
{
    uint64_t code;
    if (!options_parse_number(text, &code) || code > UINT8_MAX) {
        (void)fail(reader, ": \"%.60s\" %s from 0 to 255", text,
                   reader->source == SPEC_OPTIONS ? "is not an exit code" : "isn't a number");
        return nullptr;
    }
    char *copy = allocate(reader, sizeof "255");
    return copy != nullptr && snprintf(copy, sizeof "255", "%d", (uint8_t)code) > 0 ? copy : nullptr;
}

static bool read_entries(struct spec_reader *reader, const struct key *key, char *const *texts, char ***list)
{
    bool has_ids = key->type == KEY_IDS;
    size_t count = 0;
    while (texts[count] != nullptr) {
        count++;
    }
    if (count > key->most || count < key->least) {
        return fail(reader, has_ids ? ": name at most %d jobs" : ": name 1 to %d exit codes, as in [0, 1]",
                    (int)key->most);
    }
    char **entries = allocate(reader, (count + 1) * sizeof *entries);
    for (size_t i = 0; entries != nullptr && i < count; i++) {
        reader->entry = (int)i;
        entries[i] = has_ids ? spec_read_id(reader, texts[i]) : read_exit_code(reader, texts[i]);
        if (entries[i] == nullptr) {
            return false;
        }
        for (size_t earlier = 0; has_ids && earlier < i; earlier++) {
            if (strcmp(entries[earlier], entries[i]) == 0) {
                return fail(reader, ": \"%.60s\" appears twice", texts[i]);
            }
        }
    }
    *list = count > 0 ? entries : nullptr;
    return entries != nullptr;
}

static bool read_list(struct spec_reader *reader, const struct key *key, char **words, char ***list)
{
    if (key->type == KEY_IDS || key->type == KEY_EXIT_CODES) {
        return read_entries(reader, key, words, list);
    }
    *list = words[0] != nullptr ? words : nullptr;
    return words[0] == nullptr || spec_check_program(reader, words[0]);
}

/* ---- keys ---- */

bool spec_read(struct spec_reader *reader, const struct key *key, const char *text, char **words, void *record)
{
    void *field = (char *)record + key->offset;
    const char **text_field = field;
    bool is_second = false;
    reader->entry = -1;
    if (key->given != 0) {
        *((bool *)record + key->given) = text != nullptr || words != nullptr;
    }
    if (words != nullptr) {
        return read_list(reader, key, words, field);
    }
    if (text == nullptr) {
        text = reader->source == SPEC_CRONTAB && key->crontab_preset != nullptr ? key->crontab_preset : key->preset;
    }
    if (text == nullptr) {
        return true;
    }
    switch (key->type) {
    case KEY_TEXT:
        *text_field = text;
        return strlen(text) <= most_of(reader, key) ||
               fail(reader, ": shorten it to %d bytes", (int)most_of(reader, key));
    case KEY_ID:
        *text_field = spec_read_id(reader, text);
        return *text_field != nullptr;
    case KEY_CHOICE:
        *text_field = read_choice(reader, key, text, &is_second) ? key->words[is_second] : nullptr;
        return *text_field != nullptr;
    case KEY_SWITCH:
        return read_choice(reader, key, text, field);
    case KEY_MODE:
        return read_mode(reader, key, text, field);
    case KEY_DURATION:
        return read_duration(reader, key, text, field);
    case KEY_NUMBER:
        return read_number(reader, key, text, field);
    case KEY_HOST_COUNT:
        return read_host_count(reader, key, text, field);
    case KEY_WORDS:
    case KEY_COMMAND:
        if ((key->flags & KEY_OR_NUMBER) != 0 && looks_like_number(text)) {
            return read_fixed_stage(reader, text, record);
        }
        *(char ***)field = spec_read_shell_line(reader, text);
        return *(char ***)field != nullptr;
    case KEY_IDS:
    case KEY_EXIT_CODES:
        words = split(reader, text);
        return words != nullptr && read_entries(reader, key, words, field);
    case KEY_CUSTOM:
        break;
    }
    return true;
}

const char *spec_complete(struct spec_reader *reader, struct spec *spec, const char *holder)
{
    struct baton_constraints *constraints = &spec->constraints;
    struct baton_result result;
    if (!spec->is_rolling) {
        return spec->id;
    }
    constraints->job = spec->id;
    constraints->flags |= spec->stage != nullptr ? BATON_REPORTED_STAGE : 0u;
    constraints->flags |= spec->reboot_if != nullptr ? BATON_REBOOTS : 0u;
    if (spec->reboot_if != nullptr && spec->reboot_command == nullptr) {
        static const char *const reboot[] = {"systemctl", "reboot", nullptr};
        spec->reboot_command = (char **)reboot;
    }
    if (constraints->on_error == nullptr) {
        bool is_independent =
            constraints->parallel == BATON_PARALLEL_ALL && constraints->flags == 0 && !spec->has_max_failures;
        constraints->on_error = is_independent ? "continue" : "stop";
    }
    if (constraints->max_failures != 0 && strcmp(constraints->on_error, "stop") != 0) {
        bool is_option = reader->source == SPEC_OPTIONS;
        reader->label = is_option ? "--max-failures" : "max_failures";
        (void)fail(reader, " has no effect with %s continue: remove one of them",
                   is_option ? "--on-error" : "on_error:");
        return nullptr;
    }
    char *participant = allocate(reader, BATON_NAME_MAX + 1);
    if (participant != nullptr && !name_participant(spec->id, holder, participant, &result)) {
        reader->label = reader->source == SPEC_OPTIONS ? "--each-host" : "hosts";
        (void)fail(reader, ": %s%s", result.text, reader->source == SPEC_OPTIONS ? " with --holder" : "");
        return nullptr;
    }
    return participant;
}
