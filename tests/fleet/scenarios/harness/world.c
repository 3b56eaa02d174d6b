/* The virtual clock, the machines, and string helpers. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "harness.h"

#define MIDNIGHT_MS INT64_C(1803859200000) /* Monday 2027-03-01 */

enum { MACHINES_MAX = 32 };

static struct sim_world world;
static struct machine machines[MACHINES_MAX];

void world_open(int nodes, uint64_t seed)
{
    json_object_seed(1);
    sim_world_open(&world, seed);
    struct os_options options = {
        .world = &world, .epoch_ms = time_ms("02:56:30"), .hooks.web_request = webhook_receive, .is_verbose = true};
    commands_fill_hooks(&options.hooks);
    os_init(&options);
    webhook_open();
    cluster_open(&world, nodes, (struct cluster_hooks){.request = proxy_receive});
    advance_to("02:57");
    CHECK(cluster_leader() != NO_LEADER);
}

struct machine *host(const char *name)
{
    struct machine *machine = machines;
    while (machine->name[0] != 0 && strcmp(machine->name, name) != 0) {
        machine++;
        CHECK(machine < machines + MACHINES_MAX);
    }
    if (machine->name[0] == 0) {
        CHECK(strlen(name) < sizeof machine->name);
        memcpy(machine->name, name, strlen(name));
        memcpy(machine->host, name, strlen(name));
        machine_power_on(machine);
    }
    return machine;
}

/* ---- time ---- */

static void flag_set(void *flag)
{
    *(bool *)flag = true;
}

bool advance_until(bool (*is_met)(const void *context), const void *context, int64_t most_ms)
{
    bool is_over = false;
    struct sim_event *end = sim_schedule(&world, nullptr, (uint64_t)most_ms * SIM_MS, SIM_SCENARIO, flag_set, &is_over);
    while (!is_over && (is_met == nullptr || !is_met(context))) {
        CHECK(sim_step(&world));
        if (world.failed) {
            scenario_abort("%s", world.failure);
        }
    }
    sim_cancel(&world, is_over ? nullptr : end);
    return !is_over;
}

void advance_by(int64_t ms)
{
    (void)advance_until(nullptr, nullptr, ms);
}

void advance_to(const char *time)
{
    if (time_ms(time) < os_now_ms()) {
        scenario_abort("%s has passed", time);
    }
    advance_by(time_ms(time) - os_now_ms());
}

static bool time_parse(const char *time, int64_t *at_ms)
{
    struct tm parts = {0};
    const char *rest = strptime(time, "%H:%M", &parts);
    rest = rest != nullptr && *rest == ':' ? strptime(rest, ":%S", &parts) : rest;
    if (rest == nullptr) {
        return false;
    }
    char *unit;
    int64_t days = strtol(rest, &unit, 10);
    *at_ms =
        MIDNIGHT_MS + days * DAY_MS + parts.tm_hour * HOUR_MS + parts.tm_min * MINUTE_MS + parts.tm_sec * SECOND_MS;
    return strcmp(unit, days != 0 ? "d" : "") == 0;
}

int64_t time_ms(const char *time)
{
    int64_t at_ms;
    if (!time_parse(time, &at_ms)) {
        scenario_abort("\"%s\" is not a time", time);
    }
    return at_ms;
}

static const char *instant_render(int64_t at_ms)
{
    struct tm parts;
    char text[32];
    CHECK(gmtime_r(&(time_t){at_ms / SECOND_MS}, &parts) != nullptr &&
          strftime(text, sizeof text, "%FT%T", &parts) > 0);
    return format("%s", text);
}

const char *time_text(int64_t at_ms)
{
    return format("%s.%03d", instant_render(at_ms), (int)(at_ms % SECOND_MS));
}

const char *occurrence_of(const char *firing)
{
    int64_t at_ms;
    return time_parse(firing, &at_ms) ? format("%sZ", instant_render(at_ms)) : firing;
}

/* ---- text ---- */

void *allocate(size_t size)
{
    void *memory = calloc(1, size);
    CHECK(memory != nullptr);
    return memory;
}

char *format_list(const char *text, va_list arguments)
{
    char *result;
    CHECK(vasprintf(&result, text, arguments) >= 0);
    return result;
}

char *format(const char *text, ...)
{
    va_list arguments;
    va_start(arguments, text);
    char *result = format_list(text, arguments);
    va_end(arguments);
    return result;
}

const char *text_of(const struct buffer *buffer)
{
    return buffer->len > 0 ? format("%.*s", SLICE_PRINT(*buffer)) : "";
}

char *with_double_quotes(const char *json)
{
    char *copy = format("%s", json);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != nullptr;) {
        *quote = '"';
    }
    return copy;
}

int count_of(const char *text, const char *part)
{
    int count = 0;
    for (; (text = strstr(text, part)) != nullptr; text += strlen(part)) {
        count++;
    }
    return count;
}

/* Replaces the file atomically by a rename, as a package manager does. */
void write_file(const char *path, struct slice content)
{
    FILE *file = fopen("new", "we");
    CHECK(file != nullptr && fwrite(content.base, 1, content.len, file) == content.len && fclose(file) == 0);
    CHECK(rename("new", path) == 0);
}

const char *json_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != nullptr ? text : "";
}

json_t *json_find(const json_t *array, const char *key, const char *value)
{
    for (size_t i = 0; i < json_array_size(array); i++) {
        if (strcmp(json_text(json_array_get(array, i), key), value) == 0) {
            return json_array_get(array, i);
        }
    }
    return nullptr;
}
