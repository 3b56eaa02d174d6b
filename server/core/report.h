/* report: reads one row for each host of each rolling job, in the order of the ids JOB@HOST. server/service calls
 * report_reader_step until `is_done`. The caller owns the reader, and the table may change between two steps. */
#ifndef BATON_CORE_REPORT_H
#define BATON_CORE_REPORT_H

#include "core/status.h"

/* The state of one host in one rolling job. The slices are valid until the table is used again. */
struct report_row {
    struct slice job;
    struct job_host host;
    bool is_paused;
    bool has_vanished;
    bool halts_job;
    uint32_t stage;          /* STAGE_LAST: the host has no stage, or has not reported it yet */
    uint64_t rank;           /* orders the hosts of a stage: the oldest last start has the lowest rank */
    int64_t success_wall_ms; /* when the job last succeeded on this host; 0: never */
    int64_t reboot_wall_ms;  /* when the job last rebooted this host; 0: never */
    bool has_turn;
    struct firing_image turn; /* the host's running firing, or else its newest */
    struct round_note note;   /* the result of that turn */
};

/* The progress of reading a report. Set the first four fields, and zero the rest. */
struct report_reader {
    const struct permit *permit;
    struct slice job;         /* read only this job; absent: all jobs */
    struct name_copy last;    /* the rows up to this id have been read */
    size_t room;              /* how many more rows are wanted */
    struct name_copy visited; /* the last id examined; unlike `last`, it may lie outside the permit */
    bool is_done;
    bool has_more;
};

/* Examines the next schedule. Returns true if that schedule has a row, and has then filled `row`. */
bool report_reader_step(struct lock_table *table, struct report_reader *reader, struct report_row *row);

#endif
