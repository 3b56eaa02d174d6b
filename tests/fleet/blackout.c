/* A blackout cuts the power of all hosts, nodes and notifiers at once. The power returns machine by machine, in any order. Only the
 * operator's machine stays on. */
#include "incidents.h"

/* The power supply of one machine. */
struct outlet {
    void (*set_power)(int index, bool is_on);
    int index;
    const struct incident *blackout;
};

static bool is_lasting;

/* A node on a host has no outlet of its own. */
static void outlets_visit(const struct incident *blackout, void (*visit)(struct outlet outlet))
{
    for (int host = 0; host < fleet.journal.machine_count; host++) {
        visit((struct outlet){host_set_power, host, blackout});
    }
    for (int node = 0; node < fleet.journal.node_count; node++) {
        if (fleet.journal.node_machines[node] == NONE) {
            visit((struct outlet){node_set_power, node, blackout});
        }
    }
    for (int notifier = 0; notifier < NOTIFIERS; notifier++) {
        visit((struct outlet){notifier_set_power, notifier, blackout});
    }
}

static void outlet_restore(struct outlet outlet)
{
    outlet.set_power(outlet.index, true);
}

/* Does nothing if a repair has ended this blackout early, because the next blackout may have begun since. */
static void outlet_restore_as_planned(void *arg)
{
    const struct outlet *outlet = arg;
    if (!outlet->blackout->has_ended) {
        outlet_restore(*outlet);
    }
}

static void outlet_cut(struct outlet outlet)
{
    const struct incident *blackout = outlet.blackout;
    outlet.set_power(outlet.index, false);
    after(blackout->duration_ms - draw(0, blackout->spread_ms), outlet_restore_as_planned,
          copy_of(&outlet, sizeof outlet));
}

bool blackout_begin(struct incident *incident)
{
    if (is_lasting) {
        return false;
    }
    is_lasting = true;
    note("all machines lose power");
    incident->spread_ms = draw_span(SECOND_MS, 30 * MINUTE_MS) % incident->duration_ms;
    outlets_visit(incident, outlet_cut);
    return true;
}

void blackout_end(struct incident *incident)
{
    is_lasting = false;
    outlets_visit(incident, outlet_restore);
}
