#include "replica/timetables/timetables.h"

#include <stdlib.h>
#include <string.h>

#include "cron/zone_rules.h"
#include "shared/time/timetable.h"

void schedule_name_set(struct schedule_name *name, struct slice id)
{
    CHECK(id.len > 0 && id.len <= sizeof name->bytes);
    memcpy(name->bytes, id.base, id.len);
    name->len = id.len;
}

struct cron_cache *timetables_cache(struct replica *replica)
{
    struct timetables *timetables = replica->timetables;
    if (timetables->cache == nullptr) {
        timetables->cache = cron_cache_open();
    }
    return timetables->cache;
}

void timetables_close(struct replica *replica)
{
    cron_cache_close(replica->timetables->cache);
    free(replica->timetables->zones);
}

static bool load(struct replica *replica, const struct timetable_definition *definition, int64_t now_ms,
                 struct timetable *timetable, struct cron_problem *problem)
{
    const struct cron_definition when = {
        .cron = definition->cron, .every_ms = definition->every_ms, .timezone = definition->timezone};
    return cron_definition_load(timetables_cache(replica), &when, now_ms, timetable, problem);
}

bool timetables_load(struct replica *replica, const struct timetable_definition *definition, int64_t now_ms,
                     struct timetable *timetable)
{
    struct cron_problem problem;
    return load(replica, definition, now_ms, timetable, &problem);
}

bool timetables_load_plan(struct replica *replica, const struct timetable_plan *plan, int64_t now_ms,
                          struct timetable *timetable)
{
    struct timetables *timetables = replica->timetables;
    struct cron_problem problem;
    if (load(replica, &plan->definition, now_ms, timetable, &problem)) {
        return true;
    }
    if (timetables->unusable.len == 0) {
        schedule_name_set(&timetables->unusable, plan->schedule_id);
        memcpy(timetables->unusable_why, problem.why, sizeof problem.why);
        log_warning(replica->options.log, "cannot evaluate a timetable, so its firings are not recorded",
                    LOG_SLICE("schedule", plan->schedule_id), LOG_TEXT("reason", problem.why));
    }
    return false;
}

bool timetables_recheck_unusable(struct replica *replica, int64_t now_ms)
{
    struct schedule_name *unusable = &replica->timetables->unusable;
    struct timetable_plan plan;
    struct timetable timetable;
    if (unusable->len == 0 || (lock_table_plan(replica->table, schedule_name_slice(unusable), &plan) &&
                               !timetables_load(replica, &plan.definition, now_ms, &timetable))) {
        return false;
    }
    unusable->len = 0;
    return true;
}

int64_t timetables_next_s(const struct timetable *timetable, int64_t after_s)
{
    int64_t next_s;
    return timetable_next(timetable, after_s, &next_s) && next_s < FIRING_NEVER_S ? next_s : FIRING_NEVER_S;
}

int64_t timetables_previous_s(const struct timetable *timetable, int64_t before_s)
{
    int64_t previous_s;
    return timetable_previous(timetable, before_s - 1, &previous_s) && previous_s > 0 ? previous_s : 0;
}

int64_t timetables_local_s(const struct timetable *timetable, int64_t instant_s)
{
    int64_t local_s = zone_rules_local_s(timetable, instant_s);
    return local_s > 0 && local_s < FIRING_NEVER_S ? local_s : 0;
}
