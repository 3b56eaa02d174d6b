/* Disaster recovery: builds a new cluster from a backup after all nodes are lost, or from a survivor's disk after a
 * majority is lost.
 *
 * The audit doesn't follow the new cluster, so this file checks it. The saved locks are still held and can be
 * released. No lock is granted until the freeze is lifted, and then tokens exceed all earlier ones, also after the
 * leader loses power. The other machines join with empty disks. */
#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "codec/backup.h"
#include "core/model/feature_version.h"
#include "replica/offline.h"

#define LOCKS      64u
#define PATIENCE   (15 * SIM_S)
#define FREE_NAME  "rebirth"
#define CLIENT     "survivor"
#define EVERYTHING "*"

struct saved { /* a lock that the new cluster begins with */
    char schedule[CONTRACT_TEXT];
    uint64_t token;
    uint64_t deadline_ms;
    bool is_revoking;
    bool released;
};

struct rebirth {
    struct cluster *cluster;
    struct member *first;
    struct replica_image image;
    struct lock_table_snapshot *snapshot;
    struct work work;
    struct buffer file;
    size_t read;
    bool is_taken;
    bool is_founded;
    bool is_closed;
    enum error error;
    struct lock_table *table;
    struct saved saved[LOCKS];
    size_t n_saved;
    uint64_t last_token; /* the highest fencing token ever granted */
    unsigned n_asked;
};

struct asked {
    bool done;
    enum operation_status status;
    enum outcome_code code;
    uint64_t token;
};

static bool run_until(struct cluster *cluster, const bool *done)
{
    uint64_t until_ns = cluster->world.now_ns + PATIENCE;
    while (!cluster->world.failed && !*done && cluster->world.now_ns < until_ns) {
        cluster_step(cluster);
    }
    return *done;
}

/* ---- the backup ---- */

static void backup_encode(struct work *work)
{
    struct rebirth *rebirth = work->data;
    struct buffer part;
    struct backup_head head = {.taken_wall_ms = 0};
    struct backup_encoder *encoder = backup_encoder_open(rebirth->snapshot, &head);
    buffer_init(&part);
    while (backup_encoder_next(encoder, &part)) {
        buffer_append(&rebirth->file, part.base, part.len);
    }
    buffer_close(&part);
    backup_encoder_close(encoder);
}

static void backup_encoded(struct work *work)
{
    struct rebirth *rebirth = work->data;
    replica_image_give_back(rebirth->first->replica, &rebirth->image);
    rebirth->is_taken = true;
}

static void backup_ready(struct replica_image *image, struct lock_table_snapshot *snapshot)
{
    struct rebirth *rebirth = image->data;
    if (snapshot != nullptr) {
        rebirth->snapshot = snapshot;
        rebirth->work = (struct work){.run = backup_encode, .done = backup_encoded, .data = rebirth};
        loop_work(&rebirth->first->node->loop, &rebirth->work);
    }
}

static void backup_recall(struct replica_image *image)
{
    (void)image; /* no need to cancel: the encoding ends soon */
}

static enum error file_read(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    struct rebirth *rebirth = arg;
    size_t left = rebirth->file.len - rebirth->read;
    (void)text;
    *got = len < left ? len : left;
    if (*got > 0) {
        memcpy(base, rebirth->file.base + rebirth->read, *got);
    }
    rebirth->read += *got;
    return ERROR_NONE;
}

static bool backup_take(struct rebirth *rebirth)
{
    struct cluster *cluster = rebirth->cluster;
    rebirth->first = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
    if (!member_takes_orders(rebirth->first) || replica_table(rebirth->first->replica) == nullptr) {
        return false;
    }
    rebirth->image = (struct replica_image){.ready = backup_ready, .recall = backup_recall, .data = rebirth};
    replica_image_take(rebirth->first->replica, &rebirth->image);
    return run_until(cluster, &rebirth->is_taken);
}

/* ---- the end of the old cluster ---- */

static void tokens_look(struct rebirth *rebirth)
{
    rebirth->last_token = audit_newest_token(rebirth->cluster->audit);
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct member *member = &rebirth->cluster->members[i];
        struct lock_table_counts counts;
        if (member->replica != nullptr && replica_table(member->replica) != nullptr) {
            lock_table_count(replica_table(member->replica), &counts);
            rebirth->last_token =
                counts.next_token - 1 > rebirth->last_token ? counts.next_token - 1 : rebirth->last_token;
        }
    }
}

static void end_all(struct rebirth *rebirth)
{
    struct cluster *cluster = rebirth->cluster;
    tokens_look(rebirth);
    for (unsigned i = 0; i < cluster->n_clients; i++) {
        client_close(&cluster->clients[i]);
    }
    cluster->n_clients = 0;
    job_agents_close(cluster);
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        if (member->state == MEMBER_UP || member->state == MEMBER_CLOSING) {
            member_kill(member, rng_chance(&cluster->rng, 500) ? SIM_KILLED : SIM_POWER_LOSS);
        }
        sim_cancel(&cluster->world, member->restart);
        member->restart = nullptr;
        if (member->state == MEMBER_LOST) { /* cancels a rejoin that comer_in has scheduled */
            member->state = MEMBER_DOWN;
        }
    }
    cluster->leaver = nullptr;
    cluster->reborn = true;
    cluster->n_founders = 1;
}

/* ---- loading the surviving state ---- */

struct last { /* the last entry of a log */
    uint64_t term;
    uint64_t index;
};

/* Reads a stopped member's disk into `last` and, unless NULL, `table`. Returns whether the disk has any state. */
static bool disk_look(struct member *member, struct lock_table *table, struct last *last)
{
    struct storage_options options;
    struct storage *storage = nullptr;
    struct storage_loaded loaded;
    struct error_text text = {.text = ""};
    sim_node_power_on(member->node);
    sim_node_start(member->node);
    member_storage_options(member, &options);
    options.only_look = true;
    enum error error = storage_open(&options, &storage, &text);
    bool has_state =
        error == ERROR_NONE && storage_identity(storage) != nullptr && storage_identity(storage)->initialised;
    if (has_state) {
        storage_loaded(storage, &loaded);
        has_state = loaded.n_entries > 0 || loaded.snapshot.index > 0;
        last->index = log_end(&loaded);
        last->term = loaded.n_entries > 0 ? loaded.entries[loaded.n_entries - 1].term : loaded.snapshot.term;
    }
    if (has_state && table != nullptr) {
        error = offline_load(storage, table, &text);
    }
    sim_node_kill_begin(member->node, SIM_KILLED);
    if (storage != nullptr) {
        storage_crash(storage);
    }
    sim_node_kill_end(member->node);
    if (error != ERROR_NONE) {
        sim_fail(&member->cluster->world, "%s has nothing to recover from: %s", member->node->name, text.text);
    }
    return has_state;
}

/* Picks a random minority as survivors, and loads the one with the newest log, as the manual tells operators to. */
static bool recover(struct rebirth *rebirth)
{
    struct cluster *cluster = rebirth->cluster;
    unsigned left = (roster_size(cluster) - 1) / 2;
    unsigned begin = (unsigned)rng_below(&cluster->rng, MEMBERS);
    struct last best = {0};
    rebirth->first = nullptr;
    for (unsigned i = 0; i < MEMBERS && left > 0; i++) {
        struct member *member = &cluster->members[(begin + i) % MEMBERS];
        struct last last = {0};
        if (!member_is_counted(member) || !disk_look(member, nullptr, &last)) {
            continue;
        }
        left--;
        if (last.term > best.term || (last.term == best.term && last.index > best.index)) {
            best = last;
            rebirth->first = member;
        }
    }
    return rebirth->first != nullptr && disk_look(rebirth->first, rebirth->table, &best);
}

static bool restore(struct rebirth *rebirth)
{
    struct backup_info info;
    struct error_text text = {.text = ""};
    const struct backup_source source = {.read = file_read, .arg = rebirth};
    enum error error = backup_read(&source, rebirth->table, &info, &text);
    if (error != ERROR_NONE) {
        sim_fail(&rebirth->cluster->world, "the backup can't be read: %s", text.text);
    }
    rebirth->first = &rebirth->cluster->members[rng_below(&rebirth->cluster->rng, MEMBERS)];
    return error == ERROR_NONE;
}

/* ---- the new cluster ---- */

static void locks_save(struct rebirth *rebirth)
{
    static struct grant_view views[LOCKS];
    struct lock_table_counts counts;
    enum list_rest rest;
    lock_table_count(rebirth->table, &counts);
    size_t n = lock_table_list_locks(rebirth->table, &(struct list_query){.limit = LOCKS}, views, &rest);
    for (size_t i = 0; i < n; i++) {
        struct saved *saved = &rebirth->saved[rebirth->n_saved++];
        *saved = (struct saved){.token = views[i].token,
                                .deadline_ms = counts.now_ms + views[i].remaining_ms,
                                .is_revoking = views[i].is_revoking};
        (void)snprintf(saved->schedule, sizeof saved->schedule, "%.*s", SLICE_PRINT(views[i].schedule_id));
    }
}

static void founded(struct offline_founding *founding, enum error error)
{
    struct rebirth *rebirth = founding->data;
    rebirth->error = error;
    rebirth->is_founded = true;
}

static void storage_is_closed(void *arg)
{
    ((struct rebirth *)arg)->is_closed = true;
}

static void revive(struct rebirth *rebirth)
{
    lock_table_revive(rebirth->table, &(struct revival){.wall_ms = loop_wall_ms(&rebirth->first->node->loop),
                                                        .reason = slice_of("jobs of the old cluster may still run")});
}

static void found(struct rebirth *rebirth)
{
    struct member *first = rebirth->first;
    struct cluster *cluster = rebirth->cluster;
    struct storage_options options;
    struct storage *storage = nullptr;
    struct lock_table_counts counts;
    struct error_text text = {.text = ""};
    member_lose_disk(first);
    sim_node_power_on(first->node);
    first->node->build = rules_version_newest();
    sim_node_start(first->node);
    member_storage_options(first, &options);
    if (storage_open(&options, &storage, &text) != ERROR_NONE) {
        sim_fail(&cluster->world, "an empty directory can't be opened: %s", text.text);
        return;
    }
    revive(rebirth);
    lock_table_count(rebirth->table, &counts);
    struct offline_founding founding = {.storage = storage,
                                        .loop = &first->node->loop,
                                        .self = &cluster->spec[first->node->index],
                                        .table = rebirth->table,
                                        .node_id = counts.next_member_id - 1,
                                        .done = founded,
                                        .data = rebirth};
    offline_found(&founding);
    if (!run_until(cluster, &rebirth->is_founded) || rebirth->error != ERROR_NONE) {
        sim_fail(&cluster->world, "no new cluster is made: %s", founding.text.text);
    }
    storage_close(storage, true, storage_is_closed, rebirth);
    (void)run_until(cluster, &rebirth->is_closed);
    sim_node_kill_begin(first->node, rng_chance(&cluster->rng, 500) ? SIM_KILLED : SIM_POWER_LOSS);
    if (!rebirth->is_closed) {
        storage_crash(storage);
    }
    sim_node_kill_end(first->node);
}

/* Starts the first node. The others join it with empty disks until the cluster has `size` members. */
static void start(struct rebirth *rebirth, unsigned size)
{
    struct cluster *cluster = rebirth->cluster;
    struct member *first = rebirth->first;
    for (unsigned i = 0; i < MEMBERS; i++) {
        struct member *member = &cluster->members[i];
        member->build = rules_version_newest();
        member->leaves = member->may_leave = member->removed = member->refused = false;
        member->wiped = member->joins = member->is_new = false;
        member->join = (struct order){.id = 0};
        member->state = MEMBER_SPARE;
    }
    first->state = MEMBER_DOWN;
    member_start(first);
    for (unsigned i = 0; i < MEMBERS && roster_size(cluster) < size; i++) {
        if (cluster->members[i].state == MEMBER_SPARE) {
            comer_recruit(&cluster->members[i]);
        }
    }
}

/* ---- checking the new cluster ---- */

static void answered(struct operation *operation, enum operation_status status, const struct outcome *outcome)
{
    struct asked *asked = operation->data;
    asked->done = true;
    asked->status = status;
    if (status == OPERATION_APPLIED) {
        asked->code = outcome->code;
        asked->token = outcome->has_grant ? outcome->grant.token : 0;
    }
}

/* Sends the command to random members until one applies it. */
static struct asked ask(struct rebirth *rebirth, const struct command *command)
{
    struct cluster *cluster = rebirth->cluster;
    struct asked asked = {.done = false};
    uint64_t until_ns = cluster->world.now_ns + PATIENCE;
    while (!cluster->world.failed && (!asked.done || asked.status != OPERATION_APPLIED)) {
        struct member *via = &cluster->members[rng_below(&cluster->rng, MEMBERS)];
        struct operation operation = {.command = *command, .done = answered, .data = &asked};
        asked = (struct asked){.done = false};
        if (member_takes_orders(via)) {
            member_order(via, &operation);
            if (!run_until(cluster, &asked.done)) {
                sim_fail(&cluster->world, "%s of the new cluster doesn't answer", via->node->name);
            }
        }
        cluster_run_for(cluster, 20 * SIM_MS);
        if (cluster->world.now_ns > until_ns) {
            sim_fail(&cluster->world, "the new cluster takes no command of kind %d", (int)command->kind);
        }
    }
    return asked;
}

static struct asked acquire(struct rebirth *rebirth)
{
    char schedule[CONTRACT_TEXT];
    (void)snprintf(schedule, sizeof schedule, FREE_NAME "-%u", ++rebirth->n_asked);
    return ask(rebirth, &(struct command){.kind = COMMAND_ACQUIRE,
                                          .acquire = {.schedule_id = slice_of(schedule),
                                                      .holder = slice_of(CLIENT),
                                                      .idempotency_key = slice_of(schedule),
                                                      .has_ttl = true,
                                                      .ttl_ms = 600000}});
}

/* Checks that each saved lock is still held, unless it has expired or was released. */
static void check_held(struct rebirth *rebirth, const struct member *member)
{
    struct cluster *cluster = rebirth->cluster;
    struct lock_table *table = member_takes_orders(member) ? replica_table(member->replica) : nullptr;
    struct lock_table_counts counts;
    if (table == nullptr || cluster->world.failed) {
        return;
    }
    lock_table_count(table, &counts);
    for (size_t i = 0; i < rebirth->n_saved; i++) {
        const struct saved *saved = &rebirth->saved[i];
        struct schedule_view view;
        bool is_held = saved->released || saved->deadline_ms <= counts.now_ms + 1;
        lock_table_view(table, slice_of(saved->schedule), &view);
        for (size_t j = 0; j < view.n_holders; j++) {
            is_held = is_held || view.holders[j].token == saved->token;
        }
        if (!is_held) {
            sim_fail(&cluster->world, "the lock of %s with token %llu isn't held in the new cluster", saved->schedule,
                     (unsigned long long)saved->token);
        }
        cluster->counts.reborn_locks++;
    }
}

static void check_frozen(struct rebirth *rebirth)
{
    struct asked asked = acquire(rebirth);
    if (!rebirth->cluster->world.failed && asked.code != OUTCOME_FROZEN) {
        sim_fail(&rebirth->cluster->world, "the new cluster grants a lock, or says %s, before the freeze was lifted",
                 outcome_code_name(asked.code));
    }
}

static void give_back(struct rebirth *rebirth)
{
    for (size_t i = 0; i < rebirth->n_saved; i += 3) {
        struct saved *saved = &rebirth->saved[i];
        struct lock_table_counts counts;
        struct asked asked = ask(rebirth, &(struct command){.kind = COMMAND_RELEASE,
                                                            .release = {.schedule_id = slice_of(saved->schedule),
                                                                        .token = saved->token,
                                                                        .has_outcome = true,
                                                                        .outcome = RUN_FAILED}});
        if (rebirth->cluster->world.failed || !member_takes_orders(rebirth->first)) {
            return;
        }
        lock_table_count(replica_table(rebirth->first->replica), &counts);
        if (asked.code != OUTCOME_DONE && saved->deadline_ms > counts.now_ms) {
            sim_fail(&rebirth->cluster->world, "a lock that the saved state has can't be released: %s",
                     outcome_code_name(asked.code));
        }
        saved->released = true;
    }
}

static void check_tokens(struct rebirth *rebirth, unsigned n)
{
    struct cluster *cluster = rebirth->cluster;
    for (; n > 0 && !cluster->world.failed; n--) {
        struct asked asked = acquire(rebirth);
        if (cluster->world.failed) {
            return;
        }
        if (asked.code != OUTCOME_DONE) {
            sim_fail(&cluster->world, "the new cluster grants nothing after the freeze: %s",
                     outcome_code_name(asked.code));
        } else if (asked.token <= rebirth->last_token) {
            sim_fail(&cluster->world, "the new cluster grants token %llu, and %llu was granted before",
                     (unsigned long long)asked.token, (unsigned long long)rebirth->last_token);
        }
        rebirth->last_token = asked.token;
    }
}

static void wait_for_members(struct rebirth *rebirth, unsigned size)
{
    struct cluster *cluster = rebirth->cluster;
    uint64_t until_ns = cluster->world.now_ns + 4 * PATIENCE;
    while (!cluster->world.failed && !(members_are_settled(cluster) && roster_size(cluster) == size)) {
        cluster_run_for(cluster, 50 * SIM_MS);
        if (cluster->world.now_ns > until_ns) {
            sim_fail(&cluster->world, "not all of %u machines have joined the new cluster", size);
        }
    }
}

static void live_on(struct rebirth *rebirth, unsigned size)
{
    struct cluster *cluster = rebirth->cluster;
    check_frozen(rebirth);
    check_held(rebirth, rebirth->first);
    give_back(rebirth);
    wait_for_members(rebirth, size);
    check_frozen(rebirth);
    for (unsigned i = 0; i < MEMBERS; i++) {
        check_held(rebirth, &cluster->members[i]);
    }
    (void)ask(rebirth,
              &(struct command){.kind = COMMAND_DELETE_FREEZE, .delete_freeze = {.scope = slice_of(EVERYTHING)}});
    check_tokens(rebirth, 3);
    struct member *leader = cluster_leader(cluster);
    if (leader != nullptr && !cluster->world.failed) {
        member_kill(leader, SIM_POWER_LOSS);
        member_restart_in(leader, rng_between(&cluster->rng, 5, 3000) * SIM_MS);
    }
    check_tokens(rebirth, 3);
}

void rebirth(struct cluster *cluster)
{
    struct rebirth rebirth = {.cluster = cluster};
    bool is_recovery = rng_chance(&cluster->rng, 300);
    unsigned size = roster_size(cluster);
    if (cluster->world.failed || !rng_chance(&cluster->rng, 500) || (is_recovery && size < 3)) {
        return;
    }
    buffer_init(&rebirth.file);
    rebirth.table = lock_table_open();
    cluster->quiet = false;
    cluster_run_for(cluster, rng_between(&cluster->rng, 200, 3000) * SIM_MS);
    bool goes_on = is_recovery || backup_take(&rebirth);
    cluster_run_for(cluster, rng_between(&cluster->rng, 200, 3000) * SIM_MS); /* changes that the backup will lack */
    if (goes_on && !cluster->world.failed) {
        end_all(&rebirth);
        goes_on = is_recovery ? recover(&rebirth) : restore(&rebirth);
    }
    if (goes_on && !cluster->world.failed) {
        locks_save(&rebirth);
        found(&rebirth);
    }
    if (goes_on && !cluster->world.failed) {
        start(&rebirth, size);
        live_on(&rebirth, size);
        cluster->counts.restores += !is_recovery;
        cluster->counts.recoveries += is_recovery;
    }
    lock_table_close(rebirth.table);
    buffer_close(&rebirth.file);
}
