#include "fleet.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "account.h"

#define FIRST_DAY_MS INT64_C(1799020800000) /* Monday 2027-01-04 */
#define CALM_MS      (5 * HOUR_MS)

enum { RNG_STREAM = 101 };

struct fleet fleet;

int64_t draw(int64_t least, int64_t most)
{
    return least + (int64_t)rng_below(&fleet.rng, (uint64_t)(most - least + 1));
}

int64_t draw_span(int64_t least, int64_t most)
{
    int doublings = 0;
    while (least << (doublings + 1) < most) {
        doublings++;
    }
    int64_t low = least << draw(0, doublings);
    return draw(low, 2 * low < most ? 2 * low : most);
}

bool chance(unsigned percent)
{
    return rng_chance(&fleet.rng, 10 * percent);
}

void after(int64_t delay_ms, void (*run)(void *arg), void *arg)
{
    (void)sim_schedule(&fleet.world, nullptr, (uint64_t)delay_ms * SIM_MS, SIM_SCENARIO, run, arg);
}

void record(struct journal_entry entry)
{
    entry.at_ms = os_now_ms();
    journal_add(&fleet.journal, entry);
    if (fleet.options.is_verbose) {
        struct buffer text = {0};
        if (account_describe(&fleet.journal, fleet.journal.entry_count - 1, &text)) {
            os_log("----", buffer_slice(&text));
        }
        buffer_close(&text);
    }
}

void note(const char *format, ...)
{
    char text[256];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    record((struct journal_entry){.kind = ENTRY_NOTE, .text = text_of(text)});
}

void *copy_of(const void *memory, size_t size)
{
    void *copy = malloc(size);
    CHECK(copy != nullptr);
    return memcpy(copy, memory, size);
}

char *text_of(const char *text)
{
    return text != nullptr ? copy_of(text, strlen(text) + 1) : copy_of("", 1);
}

void file_write(const char *path, struct slice text)
{
    FILE *file = fopen(path, "we");
    CHECK(file != nullptr && fwrite(text.base, 1, text.len, file) == text.len && fclose(file) == 0);
}

/* Draws the options that were not given. A few small fleets run for 8 days, long enough for a second weekly firing and
 * for `forget_after`. */
static void options_draw(struct fleet_options *options)
{
    bool is_long = chance(3);
    struct fleet_options drawn = {.hours = is_long ? 8 * 24 : (int)draw_span(6, 30)};
    drawn.hosts = (int)draw(2, is_long ? 3 : 6);
    drawn.jobs = (int)draw(3, is_long ? 6 : 20);
    drawn.nodes = !is_long && chance(15) ? 3 : 1;
    options->is_patching |= chance(25);
    if (options->is_patching) {
        drawn.hours = (int)draw(2, 6);
        drawn.hosts = (int)draw(3, 4);
        drawn.jobs = (int)draw(3, 6);
        drawn.nodes = chance(80) ? 3 : 1;
    }
    options->hours = options->hours != 0 ? options->hours : drawn.hours;
    options->hosts = options->hosts != 0 ? options->hosts : drawn.hosts;
    options->jobs = options->jobs != 0 ? options->jobs : drawn.jobs;
    options->nodes = options->nodes != 0 ? options->nodes : drawn.nodes;
}

static void node_record(int index, bool is_on)
{
    record((struct journal_entry){.kind = ENTRY_NODE, .node = index, .is_on = is_on});
}

static void service_record(bool is_on)
{
    record((struct journal_entry){.kind = ENTRY_SERVICE, .is_on = is_on});
}

/* Places the nodes on hosts. Sometimes two nodes share a host, or a node has a machine of its own. A single node is
 * rarely placed on a host, because each power cut of that host would stop the service. */
static void nodes_place(void)
{
    bool are_on_hosts = fleet.options.is_patching || chance(fleet.options.nodes > 1 ? 80 : 15);
    fleet.journal.node_count = fleet.options.nodes;
    for (int node = 0; node < fleet.options.nodes; node++) {
        int machine = fleet.has_node_names || chance(85) ? node : (int)draw(0, fleet.options.hosts);
        bool is_placed = (are_on_hosts || fleet.has_node_names) && machine < fleet.options.hosts;
        fleet.journal.node_machines[node] = is_placed ? machine : NONE;
        if (is_placed) {
            node_place(node, &fleet.hosts[machine].machine);
        }
    }
}

static void hosts_begin(void *arg)
{
    (void)arg;
    fleet.has_node_names = fleet.options.nodes > 1 && fleet.options.hosts >= fleet.options.nodes && chance(30);
    for (int i = 0; i < fleet.options.hosts; i++) {
        host_boot(&fleet.hosts[host_add(nullptr)]);
    }
    nodes_place();
    alerts_open();
    probes_begin();
    operator_begin();
    events_begin();
}

void fleet_run(const struct fleet_options *options)
{
    fleet.options = *options;
    json_object_seed(1);
    sim_world_open(&fleet.world, options->seed);
    rng_seed(&fleet.rng, options->seed, RNG_STREAM);
    options_draw(&fleet.options);
    struct os_options system = {.world = &fleet.world,
                                .epoch_ms = FIRST_DAY_MS + draw(0, 7 * DAY_MS),
                                .hooks.web_request = alerts_receive,
                                .is_verbose = options->is_verbose};
    runs_fill_hooks(&system.hooks);
    os_init(&system);
    fleet.journal.begin_ms = os_now_ms();
    fleet.calm_ms = os_now_ms() + fleet.options.hours * HOUR_MS;
    fleet.office = (struct machine){.name = "office", .host = "office"};
    machine_power_on(&fleet.office);
    jobs_draw();
    cluster_open(
        &fleet.world, fleet.options.nodes,
        (struct cluster_hooks){.node_changed = node_record, .service_changed = service_record, .event = runs_observe});
    after(20 * SECOND_MS, hosts_begin, nullptr);
    while (os_now_ms() < fleet.calm_ms + CALM_MS) {
        CHECK(sim_step(&fleet.world));
        if (fleet.world.failed) {
            (void)fprintf(stderr, "%s\n", fleet.world.failure);
            abort();
        }
    }
    fleet.journal.end_ms = os_now_ms();
}
