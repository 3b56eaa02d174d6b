/* Invalidates the cached status of jobs (status_cache.h) when a schedule, an agent or a host changes. */
#include "core/store/status_cache.h"

#include "core/store/fleet.h"
#include "core/store/index.h"

/* When an agent or its host changes, the cache entry of each job that the agent lists is dropped. If more than this
 * many entries are dropped that way between two reads of the cache, the whole cache is cleared instead, which takes
 * constant time. That bounds the work of applying log entries when many hosts change at once. */
#define DROPS_MAX (2 * (size_t)LIMIT_AGENT_JOBS)

void status_cache_drop_slot(struct status_cache *cache, uint32_t slot)
{
    size_t offset = slot * sizeof(struct status_entry);
    if (offset < cache->entries.len) {
        memset(cache->entries.base + offset, 0, sizeof(struct status_entry));
    }
}

static void drop_handle(struct status_cache *cache, const struct table_handle *handle)
{
    if (++cache->n_dropped > DROPS_MAX) {
        cache->entries.len = 0;
    } else if (handle != nullptr) {
        status_cache_drop_slot(cache, handle->slot);
    }
}

void status_cache_drop_agent(struct lock_table *table, const struct table_agent *agent)
{
    struct status_cache *cache = &table->status;
    struct job_list *list = agent->list;
    if (cache->entries.len == 0) {
        return;
    }
    for (size_t i = 0; list->status_reads != cache->n_reads && cache->entries.len > 0 && i < list->n_jobs; i++) {
        drop_handle(cache, table_find(table, list->listings[i].id));
    }
    list->status_reads = cache->n_reads;
}
