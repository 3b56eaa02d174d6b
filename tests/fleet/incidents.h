/* incidents: the kinds of events, and what each does to the fleet. events.c decides when they happen. */
#ifndef BATON_FLEET_INCIDENTS_H
#define BATON_FLEET_INCIDENTS_H

#include "fleet.h"

enum { FIXED_SEEDS = 16 }; /* run.sh simulates the seeds from 1 to this */

struct incident;

struct event_kind {
    const char *name;
    bool (*begin)(struct incident *incident); /* false: it does not apply now */
    void (*end)(struct incident *incident);   /* NULL: it does not last */
    int argument;
    bool needs_sound_host; /* a host has one such fault at a time */
    bool needs_run;        /* it waits until the host has a `baton run` process */
    bool is_intended;      /* no repair ends it early */
    bool hits_checks;      /* it is also aimed at a turn that verifies or reboots */
    bool is_rare;          /* the fixed seeds may never draw it, so run.sh has a run with only this kind */
    bool stops_hosts;      /* all hosts are shut down while it lasts */
    int64_t most_ms;       /* of its duration */
};

struct incident {
    struct incident *next;
    const struct event_kind *kind;
    struct host *host;
    int job;
    int node;
    bool is_everywhere; /* on all hosts, all nodes, or for all of the job */
    int64_t duration_ms;
    int64_t start_ms;  /* of a planned pause */
    int64_t spread_ms; /* a blackout's machines return within this time before its end */
    int64_t end_ms;    /* once it has begun, unless a repair ends it earlier */
    bool has_ended;
};

extern const struct event_kind event_kinds[];
extern const size_t event_kind_count;
int event_kind_find(const char *name);   /* its index, or NONE */
size_t event_kinds_drawn(uint64_t seed); /* how many of the first kinds that seed draws from */

/* ---- blackout.c ---- */

bool blackout_begin(struct incident *incident); /* false: another one lasts */
void blackout_end(struct incident *incident);

#endif
