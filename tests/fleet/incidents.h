/* incidents: the kinds of events, and what each does to the fleet. events.c decides when they happen. */
#ifndef BATON_FLEET_INCIDENTS_H
#define BATON_FLEET_INCIDENTS_H

#include "fleet.h"

enum { FIXED_SEEDS = 16 }; /* run.sh simulates the seeds from 1 to this */

struct incident;

struct event_kind {
    const char *name;
    bool (*begin)(struct incident *incident); /* returns false if the event is not possible now */
    void (*end)(struct incident *incident);   /* NULL for an event without a duration */
    int argument;
    bool needs_sound_host; /* a host has at most one such fault at a time */
    bool needs_run;        /* the event waits until the host has a `baton run` process */
    bool is_intended;      /* deliberate, so the operator's repair doesn't end it early */
    bool hits_checks;      /* the event is also aimed at a turn that verifies or reboots */
    bool is_rare;          /* the fixed seeds may never draw it, so run.sh has a run with only this kind */
    bool stops_hosts;      /* all hosts are shut down during the event */
    int64_t most_ms;       /* the longest duration */
};

struct incident {
    struct incident *next;
    const struct event_kind *kind;
    struct host *host;
    int job;
    int node;
    bool is_everywhere; /* affects all hosts, all nodes, or the whole job */
    int64_t duration_ms;
    int64_t start_ms;  /* when a planned pause starts */
    int64_t spread_ms; /* after a blackout, the machines return within this time before `end_ms` */
    int64_t end_ms;    /* the planned end, set at the start; a repair may come earlier */
    bool has_ended;
};

extern const struct event_kind event_kinds[];
extern const size_t event_kind_count;
int event_kind_find(const char *name);   /* its index, or NONE */
size_t event_kinds_drawn(uint64_t seed); /* the seed draws from this many kinds at the table's start */

/* ---- blackout.c ---- */

bool blackout_begin(struct incident *incident); /* returns false if another blackout is in progress */
void blackout_end(struct incident *incident);

#endif
