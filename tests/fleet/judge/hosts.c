/* Derives when each machine and its agent were up, and what the service can know about each host. */
#include <string.h>

#include "history.h"

const struct action *entry_find_action(const struct journal_entry *entry, enum verb verb)
{
    bool is_match = entry->kind == ENTRY_ACTION && entry->action->verb == verb && entry->action->exit_code == 0;
    return is_match ? entry->action : nullptr;
}

bool action_covers_host(const struct history *history, const struct action *action, int host)
{
    return action->machine == NONE || history->machines[action->machine].host == host;
}

void fact_end(struct fact *fact, const struct journal_entry *entry)
{
    spans_truncate(&fact->surely, entry->action->began_ms - EDGE_MS);
    spans_truncate(&fact->possibly, entry->at_ms + EDGE_MS);
}

/* An end that falls into an outage takes effect once the cluster is back.
 * Excuse: late-end. */
static int64_t action_find_latest_end(const struct history *history, const struct action *action)
{
    if (action->until_ms == NEVER || spans_cover(history->service, action->began_ms, action->until_ms)) {
        return action->until_ms;
    }
    return spans_advance(history->service, action->until_ms, GRACE_MS);
}

void fact_begin(const struct history *history, struct fact *fact, const struct journal_entry *entry)
{
    struct arena *arena = history->arena;
    const struct action *action = entry->action;
    fact_end(fact, entry); /* the new end replaces an earlier one */
    spans_add(arena, &fact->surely, entry->at_ms + EDGE_MS, time_add(action->until_ms, -EDGE_MS));
    spans_add(arena, &fact->possibly, action->began_ms - EDGE_MS,
              time_add(action_find_latest_end(history, action), EDGE_MS));
}

const struct job_file *machine_find_file(const struct machine *machine, int64_t at_ms)
{
    for (size_t i = machine->load_count; i-- > 0;) {
        if (machine->loads[i].span.from_ms <= at_ms) {
            return machine->loads[i].file;
        }
    }
    return nullptr;
}

bool machine_is_indispensable(const struct journal *journal, int machine)
{
    int own = 0;
    for (int node = 0; node < journal->node_count; node++) {
        own += journal->node_machines[node] == machine;
    }
    return own > 0 && 2 * own >= journal->node_count;
}

struct spans machine_find_listing(struct arena *arena, const struct machine *machine, int job)
{
    struct spans listing = {0};
    for (size_t i = 0; i < machine->load_count; i++) {
        const struct load *load = &machine->loads[i];
        if (load->file->jobs[job].is_listed) {
            spans_add(arena, &listing, load->span.from_ms, load->span.to_ms);
        }
    }
    return listing;
}

static void spans_switch(struct arena *arena, struct spans *spans, int64_t at_ms, bool is_on)
{
    spans_truncate(spans, at_ms);
    if (is_on) {
        spans_add(arena, spans, at_ms, NEVER);
    }
}

static void machine_load_file(struct arena *arena, struct machine *machine, const struct journal_entry *entry)
{
    bool is_alive = spans_contain(machine->alive, entry->at_ms);
    spans_switch(arena, &machine->rejecting, entry->at_ms, is_alive && entry->file->has_typo);
    if (!is_alive || entry->file->has_typo) {
        return;
    }
    if (machine->load_count > 0) {
        machine->loads[machine->load_count - 1].span.to_ms = entry->at_ms;
    }
    machine->loads = arena_grow(arena, machine->loads, machine->load_count, sizeof *machine->loads);
    machine->loads[machine->load_count++] = (struct load){entry->file, {entry->at_ms, NEVER}};
}

static void machine_start_agent(struct arena *arena, struct machine *machine, const struct journal_entry *entry)
{
    if (entry->file->has_typo) {
        return;
    }
    spans_add(arena, &machine->alive, entry->at_ms, NEVER);
    spans_add(arena, &machine->active, entry->at_ms, NEVER);
    spans_truncate(&machine->stopped, entry->at_ms);
    machine_load_file(arena, machine, entry);
}

static void machine_end_agent(struct machine *machine, int64_t at_ms)
{
    spans_truncate(&machine->alive, at_ms);
    spans_truncate(&machine->active, at_ms);
    spans_truncate(&machine->rejecting, at_ms);
}

/* Excuse: wrong-clock. */
static void machine_derive_clock(struct history *history, int index)
{
    const struct journal_entry *wrong = nullptr;
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        if (entry->kind != ENTRY_CLOCK || entry->machine != index) {
            continue;
        }
        if (wrong != nullptr) {
            spans_add(history->arena, &history->machines[index].mistimed, wrong->at_ms,
                      entry->at_ms + time_max(wrong->ahead_ms, 0) + NOTICE_MS);
        }
        wrong = entry->ahead_ms != 0 ? entry : nullptr;
    }
    if (wrong != nullptr) {
        spans_add(history->arena, &history->machines[index].mistimed, wrong->at_ms, NEVER);
    }
}

static void machine_apply_entry(struct arena *arena, struct machine *machine, const struct journal_entry *entry)
{
    switch (entry->kind) {
    case ENTRY_AGENT_STARTED:
        machine_start_agent(arena, machine, entry);
        break;
    case ENTRY_AGENT_RELOADED:
        machine_load_file(arena, machine, entry);
        break;
    case ENTRY_AGENT_STOPPING:
        spans_truncate(&machine->active, entry->at_ms);
        break;
    case ENTRY_AGENT_EXITED:
        if (spans_contain(machine->alive, entry->at_ms)) {
            spans_add(arena, &machine->stopped, entry->at_ms, NEVER);
        }
        machine_end_agent(machine, entry->at_ms);
        break;
    case ENTRY_AGENT_KILLED:
        machine_end_agent(machine, entry->at_ms);
        break;
    case ENTRY_RUN_KILLED:
        spans_add(arena, &machine->run_kills, entry->at_ms, entry->at_ms + 1);
        break;
    case ENTRY_POWER:
        spans_switch(arena, &machine->powered, entry->at_ms, entry->is_on);
        if (!entry->is_on) {
            machine_end_agent(machine, entry->at_ms);
            spans_truncate(&machine->frozen, entry->at_ms);
        }
        break;
    case ENTRY_FROZEN:
        spans_switch(arena, &machine->frozen, entry->at_ms, entry->is_on);
        break;
    case ENTRY_CUT_OFF:
        spans_switch(arena, &machine->cut_off, entry->at_ms, entry->is_on);
        break;
    case ENTRY_CONDITION:
        spans_switch(arena, &machine->conditions[entry->job][entry->condition], entry->at_ms, entry->is_on);
        break;
    default:
        break;
    }
}

/* The clean exits that the agent could surely report. */
static struct spans machine_find_reported_stops(struct arena *arena, const struct machine *machine)
{
    struct spans reported = {0};
    for (size_t i = 0; i < machine->stopped.count; i++) {
        struct span stop = machine->stopped.items[i];
        if (spans_cover(machine->connected, stop.from_ms - NOTICE_MS, stop.from_ms - 1)) {
            spans_add(arena, &reported, stop.from_ms, stop.to_ms);
        }
    }
    return reported;
}

static void machine_derive(struct history *history, int index)
{
    struct arena *arena = history->arena;
    const struct journal *journal = history->journal;
    struct machine *machine = &history->machines[index];
    machine->host = history_find_host(history, journal->hosts[index]);
    for (size_t i = 0; i < journal->entry_count; i++) {
        if (journal->entries[i].machine == index) {
            machine_apply_entry(arena, machine, &journal->entries[i]);
        }
    }
    machine->heard = spans_subtract(arena, machine->alive, spans_unite(arena, machine->frozen, machine->cut_off));
    machine->connected = spans_intersect(arena, machine->heard, history->service);
}

static void host_add_machine(struct history *history, struct host *host, const struct machine *machine)
{
    struct arena *arena = history->arena;
    host->cloned = spans_unite(arena, host->cloned, spans_intersect(arena, host->connected, machine->connected));
    host->heard = spans_unite(arena, host->heard, machine->heard);
    host->connected = spans_unite(arena, host->connected, machine->connected);
    for (size_t i = 0; i < machine->alive.count; i++) { /* the exit of either clone may mark the host as away */
        int64_t exit_ms = machine->alive.items[i].to_ms;
        spans_add(arena, &host->away.possibly, time_add(exit_ms, -EDGE_MS), time_add(exit_ms, NOTICE_MS));
    }
}

/* Excuse: silent-host. */
static void host_derive_away(struct history *history, int index)
{
    struct arena *arena = history->arena;
    struct host *host = &history->hosts[index];
    struct spans silent = spans_invert(arena, host->heard);
    struct spans noticed = spans_delay(arena, spans_intersect(arena, silent, history->service), NOTICE_MS);
    if (host->cloned.count == 0) {
        struct spans stopped =
            spans_intersect(arena, machine_find_reported_stops(arena, &history->machines[index]), silent);
        noticed = spans_unite(arena, noticed, spans_delay(arena, stopped, EDGE_MS));
    }
    host->away.surely = spans_latch(arena, noticed, host->heard);
    struct spans known_up = spans_delay(arena, host->connected, NOTICE_MS);
    host->away.possibly = spans_latch(arena, spans_unite(arena, host->away.possibly, silent), known_up);
}

/* The time of an outage may or may not count toward `forget_after`. Excuse: forgetting. */
static void host_derive_forgetting(struct history *history, int index)
{
    struct arena *arena = history->arena;
    struct host *host = &history->hosts[index];
    struct spans gaps = spans_invert(arena, host->connected);
    for (size_t i = 0; i < gaps.count; i++) {
        struct span gap = gaps.items[i];
        const struct job_file *file = machine_find_file(&history->machines[index], gap.from_ms);
        if (file != nullptr) {
            int64_t after_ms = file->forget_after_ms > 0 ? file->forget_after_ms : 7 * DAY_MS;
            int64_t latest_ms = spans_advance(history->service, gap.from_ms, after_ms + GRACE_MS);
            spans_add(arena, &host->forgotten.possibly, gap.from_ms + after_ms - GRACE_MS, gap.to_ms);
            spans_add(arena, &host->forgotten.surely, latest_ms, gap.to_ms);
        }
    }
}

static void host_apply_action(struct history *history, const struct journal_entry *entry)
{
    struct arena *arena = history->arena;
    struct host *host = &history->hosts[history->machines[entry->action->machine].host];
    if (entry_find_action(entry, VERB_DRAIN) != nullptr ||
        (entry_find_action(entry, VERB_RESUME_HALT) != nullptr && entry->action->is_without)) {
        fact_begin(history, &host->drained, entry);
    } else if (entry_find_action(entry, VERB_UNDRAIN) != nullptr) {
        fact_end(&host->drained, entry);
    } else if (entry_find_action(entry, VERB_HOST_RM) != nullptr) {
        int64_t back_ms = spans_find_next(host->connected, entry->at_ms);
        fact_end(&host->drained, entry);
        spans_add(arena, &host->forgotten.possibly, entry->action->began_ms - EDGE_MS, back_ms);
        spans_add(arena, &host->forgotten.surely, entry->at_ms + EDGE_MS, back_ms);
    }
}

static void fleet_derive(struct history *history)
{
    struct arena *arena = history->arena;
    struct spans notifiers[NODES_MAX] = {0};
    history->calm_ms = NEVER;
    for (size_t i = 0; i < history->journal->entry_count; i++) {
        const struct journal_entry *entry = &history->journal->entries[i];
        if (entry->kind == ENTRY_SERVICE) {
            spans_switch(arena, &history->service, entry->at_ms, entry->is_on);
        } else if (entry->kind == ENTRY_NODE) {
            spans_switch(arena, &history->nodes_down[entry->node], entry->at_ms, !entry->is_on);
        } else if (entry->kind == ENTRY_RECEIVER) {
            spans_switch(arena, &history->refusing, entry->at_ms, !entry->is_on);
        } else if (entry->kind == ENTRY_NOTIFIER) {
            spans_switch(arena, &notifiers[entry->node], entry->at_ms, entry->is_on);
        } else if (entry->kind == ENTRY_CALM) {
            history->calm_ms = entry->at_ms;
        }
    }
    for (int node = 0; node < NODES_MAX; node++) {
        history->notifying = spans_unite(arena, history->notifying, notifiers[node]);
    }
}

bool host_is_stopped(const struct history *history, int host, int64_t at_ms)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (history->machines[i].host == host && spans_contain(history->machines[i].stopped, at_ms)) {
            return true;
        }
    }
    return false;
}

int history_find_host(const struct history *history, const char *name)
{
    for (int i = 0; i < history->journal->machine_count; i++) {
        if (strcmp(history->journal->hosts[i], name) == 0) {
            return i;
        }
    }
    return NONE;
}

void hosts_derive(struct history *history)
{
    const struct journal *journal = history->journal;
    fleet_derive(history);
    for (int i = 0; i < journal->machine_count; i++) {
        machine_derive(history, i);
        machine_derive_clock(history, i);
        host_add_machine(history, &history->hosts[history->machines[i].host], &history->machines[i]);
    }
    for (int i = 0; i < journal->machine_count; i++) {
        host_derive_away(history, i);
        host_derive_forgetting(history, i);
    }
    for (size_t i = 0; i < journal->entry_count; i++) {
        const struct journal_entry *entry = &journal->entries[i];
        if (entry->kind == ENTRY_ACTION && entry->action->machine != NONE) {
            host_apply_action(history, entry);
        }
    }
}
