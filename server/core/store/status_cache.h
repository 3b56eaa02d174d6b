/* status_cache: caches the job state that core/status derives for the schedule in each slot. The cache only saves time,
 * and affects no result.
 *
 * An entry is dropped when its schedule changes, or when an agent that lists the schedule or that agent's host
 * changes. A participant's entry is also dropped when its own host changes, which may have no agent. */
#ifndef BATON_CORE_STORE_STATUS_CACHE_H
#define BATON_CORE_STORE_STATUS_CACHE_H

#include "core/lock_table.h"

#define STATUS_UNTIL_BITS 28u
#define STATUS_FLAGS_BITS 9u

struct __attribute__((packed)) status_entry {
    uint32_t until_s : STATUS_UNTIL_BITS; /* the cluster time at which the entry expires; 0: the entry is empty */
    uint32_t state : 3;
    uint32_t is_declared : 1;
    uint32_t problem_s;                 /* Unix time of the last problem; 0: none */
    uint8_t job_len;                    /* length of the name of the schedule's rolling job; 0: it has none */
    uint32_t flags : STATUS_FLAGS_BITS; /* the PART_* flags of status/parts.h */
    uint32_t may_have_notes : 1;
    /* A hash of the settings that all participants of a job should share, or 0 if this is not an active participant. */
    uint32_t fingerprint;
};

struct status_cache {
    struct buffer entries; /* an array of `struct status_entry` by slot, which may end before the last slot */
    int64_t offset_ms;     /* wall clock minus cluster time; the cache is cleared when that shifts */
    uint64_t outage_ms;    /* when the last recorded outage began; the cache is cleared when that changes */
    uint64_t n_reads;
    size_t n_dropped; /* drops caused by changes of agents or hosts since the cache was last read */
};

struct table_agent;
void status_cache_drop_slot(struct status_cache *cache, uint32_t slot);
void status_cache_drop_agent(struct lock_table *table, const struct table_agent *agent);

#endif
