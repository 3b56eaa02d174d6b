/* contract_draw: the random generator of test steps. To *draw* is to choose at random. The generator reads the
 * model's state, so that most commands refer to locks and schedules that exist. */
#ifndef BATON_TESTS_CONTRACT_DRAW_H
#define BATON_TESTS_CONTRACT_DRAW_H

#include "contract_step.h"

enum {
    CONTRACT_DRAW_SCHEDULES = 8,
    CONTRACT_DRAW_ASKED = 8, /* acquires remembered per schedule, so that they can be repeated */
};

struct contract_dispute {
    unsigned commands; /* left to draw */
    struct contract_definition sides[2];
    int64_t asked_s; /* the latest firing of either side that has been asked for */
};

struct contract_draw {
    uint64_t random;
    uint32_t rules;
    bool is_rolling;
    unsigned dissent_percent; /* rolling tests: how often a host's declaration differs from the others' */
    uint32_t parallel;        /* the `parallel` that most hosts declare */
    uint32_t entry;
    bool ends_entry;  /* the last step ended its entry */
    uint32_t n_steps; /* drawn so far */
    uint64_t now_ms;
    int64_t wall_offset_ms;     /* wall clock minus cluster time */
    bool has_new_leader;        /* the next step is CONTRACT_LEADER */
    bool has_timetables;        /* true for half of the seeds: the busy schedule and the next one have timetables */
    unsigned fleet_percent;     /* share of commands about agents, drains and notifiers; 0 for some seeds */
    unsigned canary_commands;   /* commands left in a trial of a new timetable on one host */
    char canary[CONTRACT_TEXT]; /* the host of that trial */
    unsigned idle_commands;     /* commands left in a period without acquires for the busy schedule */
    struct contract_entry time; /* of the current entry */
    unsigned holders;           /* number of holder names; depends on the seed */
    bool is_crowded;            /* many holders: time passes slowly, and most policies have many slots */
    bool fills_memory;          /* draw more new instants, so that old ones are evicted and the floor rises */
    int64_t zone_shift_s;       /* simulates other tzdata on the leader: shifts the instants of a zone */
    struct contract_dispute dispute;
    unsigned keys;
    int busy; /* index of the schedule that gets the most commands */
    int64_t hour[CONTRACT_DRAW_SCHEDULES];
    struct contract_command asked[CONTRACT_DRAW_SCHEDULES][CONTRACT_DRAW_ASKED];
    unsigned n_asked[CONTRACT_DRAW_SCHEDULES];
};

void contract_draw_init(struct contract_draw *draw, uint64_t seed, struct contract_profile profile);
/* Draws the next step. `granted_by[t]` is the id of the step that was granted token t; the array must have room for
 * the model's next token. */
void contract_draw_step(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step);

#endif
