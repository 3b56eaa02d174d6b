/* report: reads one row for each host of each rolling job, in the order of the ids JOB@HOST. service calls
 * report_reader_step until `is_done`. The caller owns the reader, and the table may change between two steps. */
#ifndef BATON_CORE_REPORT_H
#define BATON_CORE_REPORT_H

#include "core/status.h"

/* Its slices are valid until the table is used again. */
struct report_row {
    struct slice job;
    struct job_host host;
    bool is_paused;
    bool has_vanished;
    bool halts_job;
    uint32_t stage;          /* STAGE_LAST: none, or not reported yet */
    uint64_t rank;           /* within the stage */
    int64_t success_wall_ms; /* 0: none */
    int64_t reboot_wall_ms;  /* 0: none */
    bool has_turn;
    struct firing_image turn; /* the running one, or else the newest */
    struct round_note note;   /* its result */
};

/* Set the first four fields, and zero the rest. */
struct report_reader {
    const struct permit *permit;
    struct slice job;         /* only this one; absent: all */
    struct name_copy last;    /* the rows up to this id have been read */
    size_t room;              /* how many more rows are wanted */
    struct name_copy visited; /* unlike `last`, it may be an id that the permit does not cover */
    bool is_done;
    bool has_more;
};

/* Looks at one schedule. True: it has filled `row`. */
bool report_reader_step(struct lock_table *table, struct report_reader *reader, struct report_row *row);

#endif
