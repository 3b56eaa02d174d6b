/* status_cache: the cached state of the job in each slot, which core/status fills. It is part of no result.
 *
 * An entry is dropped when its schedule changes, or a host that lists it. */
#ifndef BATON_CORE_STORE_STATUS_CACHE_H
#define BATON_CORE_STORE_STATUS_CACHE_H

#include "core/lock_table.h"

#define STATUS_UNTIL_BITS 28u

struct __attribute__((packed)) status_entry {
    uint32_t until_s : STATUS_UNTIL_BITS; /* cluster time; 0: it is empty */
    uint32_t state : 3;
    uint32_t is_declared : 1;
    uint32_t problem_s; /* Unix time of the last problem; 0: none */
    uint8_t job_len;    /* of the rolling job that the schedule names; 0: none */
    uint8_t flags;      /* PART_* of status/derive.h */
    bool may_have_notes;
    uint32_t fingerprint; /* of what the participants of a job should agree on; 0: it is no participant that counts */
};

struct status_cache {
    struct buffer entries; /* of the first slots */
    int64_t offset_ms;     /* of the wall clock over cluster time */
    uint64_t outage_ms;    /* when the last recorded outage began */
    uint64_t n_reads;
    size_t n_dropped; /* for changes of hosts, since the last read */
};

struct table_agent;
void status_cache_drop_slot(struct status_cache *cache, uint32_t slot);
void status_cache_drop_agent(struct lock_table *table, const struct table_agent *agent);

#endif
