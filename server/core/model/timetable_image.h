/* timetable_image: a timetable as the table stores it, with what it knows of the hosts that declare it.
 *
 * ledger/declare.c installs, replaces and deletes timetables. ledger/declarers.c records the declarers, and
 * ledger/sides.c the timetables for which hosts have asked. */
#ifndef BATON_CORE_MODEL_TIMETABLE_IMAGE_H
#define BATON_CORE_MODEL_TIMETABLE_IMAGE_H

#include "core/model/timetable.h"

#define DECLARER_SEEN_MS (24 * 3600 * 1000LL) /* see `seen_wall_ms` */

struct declarer_image {
    struct slice name; /* 0 … LIMIT_NAME_BYTES; absent is the same as empty */
    uint64_t hash;     /* timetable_definition_hash of the definition that this host declared */
    /* When the host last declared. While its declaration stays the same, this time is updated only once a day, so that
     * most repeated declarations write nothing. */
    int64_t seen_wall_ms;
    /* Since feature version 5. */
    bool is_agent;             /* when the host last declared, one of its agents was up and listed the schedule */
    bool is_superseded;        /* another host has changed the definition since this host last declared */
    bool is_former;            /* see ledger/former_declarers.h; since feature version 11 */
    uint32_t constraints_hash; /* constraints_hash of the constraints that this host last sent */
    /* Since feature version 11 (ledger/outdated.h). */
    bool is_outdated; /* while outdated, the host has requested a firing that the times in force don't have */
    /* The host has sent its definition only with "replace": false, so the definition still counts as a change. An agent
     * whose job was edited may request a firing before its PUT arrives. */
    bool has_deferred;
};

enum side_presence {
    SIDE_PRESENT,
    SIDE_LEFT, /* the side's listed hosts have all withdrawn, or declared other times */
    /* A host has asked for the next firing all the same, as when one host has a line for each side. From then on,
     * declaring other times doesn't count as leaving. */
    SIDE_RETURNED,
};

/* A timetable for whose firings hosts have asked, whether or not it is in force (ledger/sides.h). Only the first
 * request for each firing is recorded. If a firing passes without a request, the next request starts the entry anew. */
struct side_image {
    struct timetable_definition definition; /* this and `holder`: from the request for `asked_s` */
    struct slice holder;
    int64_t first_s; /* hosts have asked for every firing from `first_s` to `asked_s` */
    int64_t asked_s;
    int64_t next_s; /* the firing after `asked_s`; FIRING_NEVER_S: none */
    int64_t asked_wall_ms;
    /* Two sets of other sides, with the SIDE_BIT of each one's index. */
    uint32_t alternates_with; /* that side was asked for between the requests for two firings of this one */
    uint32_t differs_from; /* a request of this side has shown that one of the two has a firing that the other lacks */
    enum side_presence presence;
};
#define SIDE_BIT(index) (UINT32_C(1) << (index))

/* The message of the newest refused acquire that the ledger has recorded. `planned_s` and `trigger` identify the
 * firing's record. Responses show the message with that record for as long as the record's reason equals `reason`. */
struct refusal_note {
    struct slice message; /* 1 … LIMIT_REASON_BYTES; absent: there is no note, and all fields are zero */
    int64_t planned_s;
    uint64_t trigger;
    enum firing_reason reason;
    /* Since feature version 7. */
    struct refusal_cause cause;
    int64_t wall_ms; /* the time of the refusal */
};

/* The size of an entry in `timetable_image.unlisted`, which remembers declarers that don't fit into `declarers`. An
 * entry has two little-endian 32-bit numbers: the low bits of the name's checksum_64, with the lowest bit set, and the
 * day on which the declarer was last seen, counted from 1970. */
#define UNLISTED_BYTES 8u

struct timetable_image {
    struct timetable_definition definition;
    int64_t next_s;
    bool has_changed; /* the expression or the zone has changed, at `changed_ms`; if false, that is 0 */
    uint64_t changed_ms;
    /* The wall-clock time of the last change of expression or zone. Records up to this time may belong to an earlier
     * timetable; 0: no earlier one is known. Since feature version 5 it is also set, without `has_changed`, when a new
     * timetable inherits the ledger of a deleted one. */
    int64_t changed_wall_ms;
    int64_t last_closed_s; /* the instant of the newest closed planned firing without `is_ahead`; 0: none */
    /* Since when the timetable has been unused: the instant of the first firing that was missed because no host
     * requested it; 0: none. Any use, such as a grant, a trigger, a recorded refusal or a change by a declaration,
     * resets it to 0. */
    int64_t idle_since_s;
    struct slice unplanned_occurrence;
    struct slice unplanned_holder;          /* present exactly if `unplanned_occurrence` is */
    const struct declarer_image *declarers; /* in the order in which they were added */
    size_t n_declarers;
    /* The remaining fields need feature version 5 or later. */

    /* The declarers that don't fit into `declarers`: up to LIMIT_UNLISTED + 1 entries of UNLISTED_BYTES, in the order
     * in which they were written; absent: none. */
    struct slice unlisted;
    /* Since when the job has had no available agent, meaning one that is up and not drained. The agents' job lists
     * normally hold this time (`job_list_image.lost_wall_ms`). It is saved here when a list is deleted because its last
     * agent is forgotten, and reset to 0 when a declarer that is not an agent is recorded. */
    int64_t hostless_wall_ms;
    bool has_had_agent; /* an agent has declared the timetable; since feature version 11 */
    struct job_info info;
    struct refusal_note note;
    /* The host whose request last set a record's `ttl_refusal`; absent: none. Since feature version 12. */
    struct slice ttl_refused_holder;
    int64_t expected_wall_ms; /* since when `info.expected_every_ms` has been set, or 0; since feature version 6 */
    /* The firing of the acquire that last changed the expression or zone, if it was still due then; otherwise 0. An
     * earlier timetable may have opened that firing, and another host may have got it. Since feature version 11. */
    int64_t changed_firing_s;
    const struct side_image *sides; /* since feature version 12 */
    size_t n_sides;
};

#endif
