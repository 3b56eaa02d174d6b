/* zones: compares the members' time zone rules.
 *
 * Every node walks through the timetables, a few at a time, and collects up to LIMIT_COMPARED_ZONES of their time
 * zones, leaving out UTC. For each zone it computes a digest of its own rules. After each walk it sends the digests to
 * all members whose build understands them. Each member compares them with those of its own last walk.
 *
 * A digest covers the zone's UTC offsets from yesterday until a year from now. So releases of tzdata that differ only
 * in other zones, or in the past, count as equal, and nothing depends on how a distribution names or compiles a
 * release. */
#include "replica/timetables/zones.h"

#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "cron/zone_rules.h"
#include "replica/timetables/timetables.h"

#define WALK_EVERY_NS (1000u * NS_PER_MS) /* the minimum time between the starts of two walks */
#define STEP_WORK     32u                 /* the work budget of one `zones_tick`; a timetable costs one unit */
#define NEW_ZONE_WORK 8u                  /* the cost of adding a zone, whose file may have to be read */
#define DAY_S         86400

struct zone_list {
    int64_t from_s; /* the first instant that the digests cover */
    size_t n;
    uint64_t keys[LIMIT_COMPARED_ZONES]; /* checksums of the names */
    uint64_t digests[LIMIT_COMPARED_ZONES];
    char names[LIMIT_COMPARED_ZONES][LIMIT_TIMEZONE_BYTES + 1];
};

struct zones {
    bool is_walking;
    uint64_t began_ns;
    struct schedule_name walked; /* the last schedule that the walk has visited */
    struct zone_list *found;     /* the zones that the current walk has found so far */
    struct zone_list *complete;  /* the zones of the last finished walk */
    struct zone_list lists[2];
};

/* Returns the position of `key` in the list, or `list->n` if it isn't there. */
static size_t list_find(const struct zone_list *list, uint64_t key)
{
    size_t i = 0;
    while (i < list->n && list->keys[i] != key) {
        i++;
    }
    return i;
}

/* ---- comparison with other members ---- */

/* Records that the member's rules differ for `zone`, or that they don't differ if `zone` is "". Logs each change. */
static void note_difference(const struct replica *replica, struct member *member, const char *zone)
{
    if (zone[0] != 0 && strcmp(zone, member->differing_zone) != 0) {
        log_warning(replica->options.log,
                    "a member has other rules for a time zone: install the same tzdata on all nodes",
                    LOG_TEXT("member", member->address.name), LOG_TEXT("timezone", zone));
    } else if (zone[0] == 0 && member->differing_zone[0] != 0) {
        log_info(replica->options.log, "a member no longer differs in a time zone in use",
                 LOG_TEXT("member", member->address.name));
    }
    memcpy(member->differing_zone, zone, strlen(zone) + 1);
}

void zones_take(struct replica *replica, struct member *member, const struct frame_zones *frame)
{
    const struct zones *zones = replica->timetables->zones;
    if (zones == nullptr || zones->complete->from_s != frame->from_s) {
        return; /* the digests cover different days: it is around midnight UTC, or one of the clocks is wrong */
    }
    const struct zone_list *own = zones->complete;
    const char *differing = "";
    for (size_t i = 0; i < frame->n_zones && differing[0] == 0; i++) {
        size_t position = list_find(own, frame->keys[i]);
        if (position < own->n && own->digests[position] != frame->digests[i]) {
            differing = own->names[position];
        }
    }
    note_difference(replica, member, differing);
}

/* ---- the walk through the timetables ---- */

/* Adds the zone `name` and its digest to the current walk's list, unless it is UTC, it is already listed, or the list
 * is full. Returns the units of work used. */
static unsigned collect(struct replica *replica, struct slice name, int64_t now_s)
{
    struct zone_list *list = replica->timetables->zones->found;
    uint64_t key = checksum_64(name.base, name.len);
    if (slice_equal(name, slice_of("UTC")) || list->n == LIMIT_COMPARED_ZONES || list_find(list, key) < list->n) {
        return 1;
    }
    char why[CRON_WHY_BYTES];
    list->keys[list->n] = key;
    list->digests[list->n] =
        zone_rules_digest(cron_cache_zone(timetables_cache(replica), name, now_s, why, sizeof why), list->from_s);
    memcpy(list->names[list->n], name.base, name.len);
    list->names[list->n++][name.len] = 0;
    return NEW_ZONE_WORK;
}

static void send_list(const struct member *member, const struct zone_list *list)
{
    const struct frame frame = {
        .kind = FRAME_ZONES,
        .zones = {.from_s = list->from_s, .keys = list->keys, .digests = list->digests, .n_zones = list->n}};
    if (member->peer != nullptr && !peer_send(member->peer, &frame)) {
        return; /* the list is sent again after the next walk */
    }
}

static void end_walk(struct replica *replica)
{
    struct zones *zones = replica->timetables->zones;
    struct zone_list *list = zones->found;
    zones->found = zones->complete;
    zones->complete = list;
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        if (list->n > 0) {
            send_list(member, list);
        } else {
            note_difference(replica, member, "");
        }
    }
}

/* Starts a new walk. Returns false, and does nothing, if the previous one began less than WALK_EVERY_NS ago. */
static bool begin_walk(struct replica *replica)
{
    struct zones *zones = replica->timetables->zones;
    uint64_t now_ns = replica_now_ns(replica);
    if (now_ns - zones->began_ns < WALK_EVERY_NS) {
        return false;
    }
    zones->is_walking = true;
    zones->began_ns = now_ns;
    zones->walked.len = 0;
    zones->found->n = 0;
    zones->found->from_s = (replica_wall_time(replica).ms / 1000 / DAY_S - 1) * DAY_S;
    return true;
}

/* Returns this module's state, which is allocated on first need. Returns NULL until there is a timetable, and another
 * member to compare with. */
static struct zones *zones_of(struct replica *replica)
{
    struct timetables *timetables = replica->timetables;
    struct timetable_plan plan;
    if (timetables->zones == nullptr && replica->members.n > 1 &&
        lock_table_plan_after(replica->table, (struct slice){0}, &plan)) {
        timetables->zones = calloc(1, sizeof *timetables->zones);
        CHECK(timetables->zones != nullptr);
        timetables->zones->found = &timetables->zones->lists[0];
        timetables->zones->complete = &timetables->zones->lists[1];
    }
    return timetables->zones;
}

void zones_tick(struct replica *replica)
{
    struct zones *zones = zones_of(replica);
    if (zones == nullptr || (!zones->is_walking && !begin_walk(replica))) {
        return;
    }
    int64_t now_s = replica_wall_time(replica).ms / 1000;
    struct timetable_plan plan;
    for (unsigned work = 0; zones->is_walking && work < STEP_WORK;) {
        zones->is_walking = lock_table_plan_after(replica->table, schedule_name_slice(&zones->walked), &plan);
        if (zones->is_walking) {
            schedule_name_set(&zones->walked, plan.schedule_id);
            work += collect(replica, plan.definition.timezone, now_s);
        } else {
            end_walk(replica);
        }
    }
}
