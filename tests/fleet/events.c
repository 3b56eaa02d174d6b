/* When events happen, and to which host and job.
 *
 * Each seed draws its own subset of the event kinds, so that a rare kind dominates some seeds. Most bugs need a
 * coincidence, so events are timed to hit a firing or a running command, and come in series that affect one job and its
 * parents and children. */
#include "incidents.h"

enum { NIGHT_RNG_STREAM = 102, BLACKOUT_RNG_STREAM = 103 };

static struct {
    unsigned weights[EVENT_KINDS_MAX];
    unsigned total_weight;
    int64_t gap_ms; /* the mean time between two events */
    struct incident *lasting;
    struct incident *ambush; /* an incident that begins once a command has started */
    bool is_held;
} events;

uint64_t event_counts[EVENT_KINDS_MAX];

static void incident_restart_agent(const struct incident *incident);

static void incident_end(void *arg)
{
    struct incident *incident = arg;
    if (!incident->has_ended) {
        incident->has_ended = true;
        incident->host->is_faulty = incident->host->is_faulty && !incident->kind->needs_sound_host;
        incident->kind->end(incident);
        incident_restart_agent(incident);
    }
}

static void incident_follow(struct incident *incident);

static void incident_begin(void *arg)
{
    struct incident *incident = arg;
    const struct event_kind *kind = incident->kind;
    struct host *host = incident->host;
    if (operator_is_typing()) {
        after(100, incident_begin, incident);
        return;
    }
    if (kind->needs_run && os_now_ms() < fleet.calm_ms && machine_find_run(&host->machine, 0) == 0) {
        after(10 * SECOND_MS, incident_begin, incident);
        return;
    }
    bool is_sound = !host->is_faulty && host->agent != 0 && os_now_ms() > host->started_ms + SECOND_MS;
    if (events.is_held || os_now_ms() >= fleet.calm_ms - MINUTE_MS || host->is_retired ||
        !fleet.jobs[incident->job].spec.is_listed || (kind->needs_sound_host && !is_sound) || !kind->begin(incident)) {
        return;
    }
    event_counts[kind - event_kinds]++;
    incident->end_ms = os_now_ms() + incident->duration_ms;
    incident_follow(incident);
    if (kind->end != nullptr) {
        host->is_faulty = host->is_faulty || kind->needs_sound_host;
        incident->next = events.lasting;
        events.lasting = incident;
        after(incident->duration_ms, incident_end, incident);
    }
}

static const struct event_kind *kind_draw(void)
{
    const struct event_kind *kind = event_kinds;
    for (int64_t left = draw(1, events.total_weight); (left -= events.weights[kind - event_kinds]) > 0;) {
        kind++;
    }
    return kind;
}

/* A parent or a child of the job, or else the job itself. */
static int relative_draw(int job)
{
    int relative = job;
    for (int other = 0, count = 0; other < fleet.journal.job_count; other++) {
        if ((job_has_parent(job, other) || job_has_parent(other, job)) && draw(0, count++) == 0) {
            relative = other;
        }
    }
    return relative;
}

static struct incident *incident_draw(const struct event_kind *kind, struct host *host, int job)
{
    struct incident incident = {.kind = kind, .host = host, .job = job};
    incident.is_everywhere = chance(50);
    if (incident.kind->end != nullptr) {
        incident.duration_ms = draw_span(incident.kind->most_ms / 2000 + SECOND_MS, incident.kind->most_ms);
    }
    return copy_of(&incident, sizeof incident);
}

static struct host *host_draw(void)
{
    return &fleet.hosts[draw(0, fleet.journal.machine_count - 1)];
}

/* Returns the delay until shortly before the job's next firing, or 0 if there is none. */
static int64_t firing_lead_ms(int job)
{
    const struct job_spec *spec = &fleet.jobs[job].spec;
    int64_t next_ms =
        spec->period_ms != 0 ? job_previous_firing_ms(spec, os_now_ms()) + spec->period_ms : spec->offset_ms;
    int64_t delay_ms = next_ms == NEVER ? 0 : next_ms - os_now_ms() - draw_span(SECOND_MS, 5 * MINUTE_MS);
    return delay_ms > 0 ? delay_ms : 0;
}

/* Schedules an outage that covers the start of a planned pause, or the whole pause. */
static void incident_cover_start(const struct incident *pause)
{
    struct incident *outage = incident_draw(&event_kinds[event_kind_find("nodes killed")], pause->host, pause->job);
    int64_t delay_ms = pause->start_ms - os_now_ms() - draw(0, outage->duration_ms);
    outage->is_everywhere = true;
    after(delay_ms > 0 ? delay_ms : 0, incident_begin, outage);
}

/* Shuts all hosts down until shortly before the maintenance night ends. Repeats every minute, since a host may be
 * rebooting or faulty now. A host with a node usually stops only its agent, so that the service stays up in most
 * nights. */
static void night_stop_hosts(void *arg)
{
    const struct incident *night = arg;
    int64_t left_ms = night->end_ms - os_now_ms();
    if (night->has_ended || left_ms < 10 * MINUTE_MS) {
        return;
    }
    for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.journal.machine_count; host++) {
        if (!host->is_faulty && host->agent != 0) {
            const char *name = host_has_node(host) && chance(80) ? "agent stopped" : "shutdown";
            struct incident *stop = incident_draw(&event_kinds[event_kind_find(name)], host, night->job);
            stop->duration_ms = left_ms - draw_span(10 * SECOND_MS, 8 * MINUTE_MS);
            after(draw(0, 10 * SECOND_MS), incident_begin, stop);
        }
    }
    after(MINUTE_MS, night_stop_hosts, arg);
}

static void incident_follow(struct incident *incident)
{
    if (incident->kind->stops_hosts) {
        after(30 * SECOND_MS, night_stop_hosts, incident);
    }
    if (incident->start_ms != 0 && chance(25)) {
        incident_cover_start(incident);
    }
    if (chance(55)) {
        struct host *host = chance(70) ? incident->host : host_draw();
        int job = chance(70) ? incident->job : relative_draw(incident->job);
        int64_t delay_ms = draw_span(2 * SECOND_MS, HOUR_MS);
        after(delay_ms, incident_begin, incident_draw(kind_draw(), host, job));
    }
}

/* Sometimes restarts the agent soon after a repair or a pause. This tests that a restart doesn't revive the firings
 * that the agent has just given up. */
static void incident_restart_agent(const struct incident *incident)
{
    if (!incident->kind->needs_sound_host && chance(30)) {
        const struct event_kind *kind = &event_kinds[event_kind_find(chance(50) ? "agent stopped" : "agent killed")];
        struct incident *restart = incident_draw(kind, incident->host, incident->job);
        restart->duration_ms = draw(SECOND_MS, 20 * SECOND_MS);
        after(draw_span(MINUTE_MS, 30 * MINUTE_MS), incident_begin, restart);
    }
}

static void events_draw_next(void *arg)
{
    (void)arg;
    struct host *host = host_draw();
    struct incident *incident = incident_draw(kind_draw(), host, (int)draw(0, fleet.journal.job_count - 1));
    if (chance(45)) {
        events.ambush = incident;
    } else {
        after(chance(60) ? firing_lead_ms(incident->job) : 0, incident_begin, incident);
    }
    after(draw(0, 2 * events.gap_ms), events_draw_next, nullptr);
}

/* Schedules a pause or an outage that is still in force when the command ends, so that the reboot has to wait. */
static void events_delay_reboot(int machine, int job, int64_t duration_ms)
{
    bool is_pause = fleet.options.nodes == 1 || chance(50);
    const struct event_kind *kind = &event_kinds[event_kind_find(is_pause ? "pause" : "nodes killed")];
    struct incident *incident = incident_draw(kind, &fleet.hosts[machine], job);
    incident->is_everywhere &= is_pause;
    incident->duration_ms = duration_ms + draw_span(MINUTE_MS, 40 * MINUTE_MS);
    after(draw(0, duration_ms), incident_begin, incident);
}

/* May aim the waiting incident at this run. It usually hits the running host, and sometimes another, which may be
 * waiting for its turn. */
void events_notice_run(int machine, int job, int64_t duration_ms)
{
    if (fleet.jobs[job].spec.has_reboot_if && chance(25)) {
        events_delay_reboot(machine, job, duration_ms);
    }
    struct incident *incident = events.ambush;
    if (incident == nullptr || chance(50)) {
        return;
    }
    events.ambush = nullptr;
    incident->host = chance(70) ? &fleet.hosts[machine] : incident->host;
    incident->job = job;
    int64_t delay_ms = chance(70) ? draw(0, duration_ms) : duration_ms + draw(-2 * SECOND_MS, 2 * SECOND_MS);
    after(delay_ms > 0 ? delay_ms : 0, incident_begin, incident);
}

/* Checks and reboots are short and rare, so random events would seldom hit them. This sometimes schedules an extra
 * event: a kind that is aimed at checks, or any kind while they are in progress. */
void events_notice_checks(int machine, int job)
{
    bool reboots = fleet.jobs[job].spec.has_reboot_if;
    const struct event_kind *kind = kind_draw();
    int64_t delay_ms = draw_span(100, reboots ? 4 * MINUTE_MS : MINUTE_MS);
    if (chance(55)) {
        do {
            kind = &event_kinds[draw(0, (int64_t)event_kinds_drawn(fleet.options.seed) - 1)];
        } while (!kind->hits_checks);
        delay_ms = 0;
    }
    if (chance(reboots ? 45 : 6)) {
        after(delay_ms, incident_begin, incident_draw(kind, &fleet.hosts[machine], job));
    }
}

static void events_end(bool ends_intended)
{
    for (struct incident *incident = events.lasting; incident != nullptr; incident = incident->next) {
        if (ends_intended || !incident->kind->is_intended) {
            incident_end(incident);
        }
    }
}

void events_repair(void)
{
    events_end(false);
}

void events_hold(bool is_held)
{
    events.is_held = is_held;
}

static void events_calm(void *arg)
{
    (void)arg;
    events_end(true);
    for (int i = 0; i < fleet.journal.machine_count; i++) {
        fleet.hosts[i].machine.loss_per_mille = 0;
    }
    record((struct journal_entry){.kind = ENTRY_CALM});
}

/* Begins the maintenance night, but not while the operator types or follows advice. Like any incident, it needs a job
 * that is in the job files. */
static void night_await(void *arg)
{
    struct incident *night = arg;
    night->job = (int)draw(0, fleet.journal.job_count - 1);
    night->duration_ms = night->end_ms - os_now_ms();
    if (night->duration_ms <= 0) {
        return;
    }
    if (events.is_held || operator_is_typing() || !fleet.jobs[night->job].spec.is_listed) {
        after(10 * SECOND_MS, night_await, night);
    } else {
        incident_begin(night);
    }
}

/* Schedules the maintenance night. It takes up to a quarter of the time with faults, and ends shortly before the calm
 * period. It has its own random stream, so it changes nothing that a seed does earlier. */
static void night_plan(void)
{
    const struct event_kind *kind = &event_kinds[event_kind_find("maintenance night")];
    struct rng rng;
    rng_seed(&rng, fleet.options.seed, NIGHT_RNG_STREAM);
    int64_t most_ms = fleet.options.hours * HOUR_MS / 4;
    most_ms = most_ms < kind->most_ms ? most_ms : kind->most_ms;
    int64_t duration_ms = (int64_t)rng_between(&rng, (uint64_t)most_ms / 2, (uint64_t)most_ms);
    const struct incident night = {.kind = kind,
                                   .host = &fleet.hosts[0], /* the first host is never retired */
                                   .end_ms = fleet.calm_ms - 5 * MINUTE_MS};
    after(night.end_ms - duration_ms - os_now_ms(), night_await, copy_of(&night, sizeof night));
}

/* Half of the blackouts begin shortly before a job's firing, if that comes within an hour. */
static void blackout_draw(void *arg)
{
    (void)arg;
    const struct event_kind *kind = &event_kinds[event_kind_find("blackout")];
    struct incident *blackout = incident_draw(kind, &fleet.hosts[0], (int)draw(0, fleet.journal.job_count - 1));
    int64_t lead_ms = firing_lead_ms(blackout->job);
    after(lead_ms < HOUR_MS && chance(50) ? lead_ms : 0, incident_begin, blackout);
}

/* Schedules up to three blackouts. Their times come from a separate random stream, so a seed's history is unchanged up
 * to the first one. The fixed seeds get none, because finding the planted bugs depends on their histories. */
static void blackouts_plan(void)
{
    struct rng rng;
    rng_seed(&rng, fleet.options.seed, BLACKOUT_RNG_STREAM);
    uint64_t count = fleet.options.seed > FIXED_SEEDS ? rng_below(&rng, 4) : 0;
    for (uint64_t i = 0; i < count; i++) {
        after((int64_t)rng_between(&rng, 5 * MINUTE_MS, (uint64_t)(fleet.options.hours * HOUR_MS)), blackout_draw,
              nullptr);
    }
}

void events_begin(void)
{
    CHECK(event_kind_count <= EVENT_KINDS_MAX);
    unsigned percent = (unsigned)draw(20, 70);
    if (fleet.options.event != nullptr) {
        events.total_weight = events.weights[event_kind_find(fleet.options.event)] = 1;
    } else {
        night_plan();
        blackouts_plan();
    }
    while (events.total_weight == 0) {
        for (size_t i = 0; i < event_kinds_drawn(fleet.options.seed); i++) {
            events.weights[i] = chance(percent) ? (unsigned)draw_span(1, 16) : 0;
            events.total_weight += events.weights[i];
        }
    }
    events.gap_ms = draw_span(6 * MINUTE_MS, HOUR_MS);
    after(draw(5 * MINUTE_MS, 30 * MINUTE_MS), events_draw_next, nullptr);
    after(fleet.calm_ms - os_now_ms(), events_calm, nullptr);
}
