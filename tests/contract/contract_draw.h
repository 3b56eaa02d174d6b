/* contract_draw: the next step of a run, by chance, and by what the model says is there to be asked about. */
#ifndef BATON_TESTS_CONTRACT_DRAW_H
#define BATON_TESTS_CONTRACT_DRAW_H

#include "contract_step.h"

enum {
    CONTRACT_DRAW_SCHEDULES = 8,
    CONTRACT_DRAW_ASKED = 8, /* requests of a schedule that may be repeated */
};

struct contract_draw {
    uint64_t random;
    uint32_t rules;
    bool is_rolling;
    unsigned dissent_percent; /* of the statements in a rolling run differ from what the other hosts have */
    uint32_t parallel;        /* … which is this */
    uint32_t entry;
    bool ends_entry;  /* the last step did */
    uint32_t n_steps; /* drawn so far */
    uint64_t now_ms;
    int64_t wall_offset_ms;     /* the wall clock less cluster time */
    bool has_new_leader;        /* the next step says so */
    bool has_timetables;        /* in half of the runs, on the busy schedule and the one after it */
    unsigned fleet_percent;     /* of the commands; 0 in some runs */
    unsigned canary_commands;   /* left of a trial of a new timetable on one host … */
    char canary[CONTRACT_TEXT]; /* … which is this one */
    unsigned idle_commands;     /* left of a period in which nobody asks for the busy schedule */
    struct contract_entry time; /* of the entry */
    unsigned holders;           /* 6, in some runs 12 or 24 */
    bool is_crowded;            /* with 24: time passes slowly, and most policies have many slots */
    bool fills_memory;          /* more occurrences are new instants, which raise the floor */
    int64_t zone_shift_s;       /* by which the leader's tzdata moves the instants of a zone */
    unsigned keys;
    int busy; /* the schedule that is asked for most */
    int64_t hour[CONTRACT_DRAW_SCHEDULES];
    struct contract_command asked[CONTRACT_DRAW_SCHEDULES][CONTRACT_DRAW_ASKED];
    unsigned n_asked[CONTRACT_DRAW_SCHEDULES];
};

void contract_draw_init(struct contract_draw *draw, uint64_t seed, struct contract_profile profile);
/* `granted_by[t]` is the id of the step that got token t; it has room for the model's next token. */
void contract_draw_step(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step);

#endif
