/* Starts, kills and stops a member's process.
 *
 * A process may exit by itself only for a reason that the simulator gave it: an I/O error, a full or wiped disk, or
 * its removal from the cluster. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster.h"

#define NOTICE_NS     (5 * SIM_S)  /* a process whose disk failed is gone within that time */
#define NO_SPACE_NS   (10 * SIM_S) /* the longest from seeing a full disk to exiting because of it */
#define RESERVE_BYTES (64u * 1024u)

/* ---- log ---- */

static int64_t log_wall_ms(void *data)
{
    const struct member *member = data;
    return (int64_t)(member->cluster->world.now_ns / SIM_MS);
}

/* The simulator never restores an old copy of a data directory, so a "rolled back" log line is always a false alarm. */
static void check_accusation(const struct member *member, const char *line, size_t len)
{
    static const char accusation[] = "rolled back";
    if (memmem(line, len, accusation, sizeof accusation - 1) != nullptr) {
        sim_fail(&member->cluster->world, "%s makes a false accusation: %.*s", member->node->name, (int)len, line);
    }
}

static void log_print(void *data, const char *line, size_t len)
{
    const struct member *member = data;
    (void)fprintf(stderr, "%12.6f %s %.*s", (double)member->cluster->world.now_ns / 1e9, member->node->name, (int)len,
                  line);
    check_accusation(member, line, len);
}

static void log_drop(void *data, const char *line, size_t len)
{
    check_accusation(data, line, len);
}

static void say(const struct member *member, const char *what, const char *detail)
{
    if (member->cluster->options->verbose) {
        (void)fprintf(stderr, "%12.6f %s ---- %s%s%s\n", (double)member->cluster->world.now_ns / 1e9,
                      member->node->name, what, detail[0] == '\0' ? "" : ": ", detail);
    }
}

/* ---- callbacks from storage and replica ---- */

void member_complain(struct member *member, const char *sentence)
{
    if (!member->node->doomed) {
        (void)snprintf(member->complaint, sizeof member->complaint, "%s", sentence);
        say(member, "ends itself", member->complaint);
        sim_node_doom(member->node, SIM_KILLED);
    }
}

static void storage_fatal(void *arg, const char *path, uint64_t offset, const char *what, int os_error)
{
    char sentence[400];
    struct member *member = arg;
    (void)snprintf(sentence, sizeof sentence, "%s at %" PRIu64 ": %s (errno %d)", path, offset, what, os_error);
    member->wants_space = member->wants_space || os_error == ENOSPC;
    member_complain(member, sentence);
}

static void storage_note(void *arg, const char *sentence)
{
    say(arg, "storage", sentence);
}

static void replica_fatal(void *arg, enum replica_exit code, const char *sentence)
{
    struct member *member = arg;
    if (member->wiped && code == REPLICA_EXIT_DATA) {
        member->refused = true;
    }
    member->told_removed = strstr(sentence, REPLICA_REMOVED_SENTENCE) != nullptr;
    member_complain(member, sentence);
}

static void replica_changed(void *arg)
{
    struct member *member = arg;
    if (member->node->doomed || member->replica == nullptr) {
        return;
    }
    struct replica_status status;
    replica_status(member->replica, &status);
    member->leads = status.role == REPLICA_LEADER;
    if (member->leads && !member->cluster->reborn) {
        audit_leads(member->cluster->audit, member->node->name, status.term);
    }
    if (member->wiped && status.role != REPLICA_STARTING && status.role != REPLICA_FOUNDING) {
        sim_fail(&member->cluster->world, "%s takes part with an empty disk", member->node->name);
    }
}

/* Counts a snapshot install, recognized by the applied index jumping to the snapshot's index. */
static void count_install(struct member *member, uint64_t index)
{
    struct storage_snapshot_info info;
    if (member->last_applied > 0 && index > member->last_applied + 1) {
        storage_snapshot_newest(member->storage, &info);
        if (info.index == index) {
            struct audit_content content = audit_content_at(member->cluster->audit, index);
            member->cluster->counts.installs++;
            member->cluster->counts.installs_policies += content.policies > 0;
            member->cluster->counts.installs_revoking += content.revoking > 0;
        }
    }
}

static void replica_applied(void *arg, uint64_t index, const struct lock_table *table)
{
    struct member *member = arg;
    if (!member->node->doomed) {
        if (!member->cluster->reborn) {
            audit_applied(member->cluster->audit, member->node->name, (struct lock_table *)table);
            count_install(member, index);
        }
        member->last_applied = index;
    }
}

/* ---- setup and start ---- */

void member_open(struct member *member, unsigned index)
{
    struct cluster *cluster = member->cluster;
    char name[16];
    (void)snprintf(name, sizeof name, "n%u", index + 1);
    member->node = sim_node_open(&cluster->world, name, false);
    member->node->disk =
        sim_disk_open(&cluster->world, rng_chance(&cluster->rng, 500) ? 512 : 4096, cluster->disk_bytes);
    member->log = (struct log){.level = cluster->options->verbose ? LOG_LEVEL_DEBUG : LOG_LEVEL_ERROR,
                               .data = member,
                               .wall_ms = log_wall_ms,
                               .write = cluster->options->verbose ? log_print : log_drop,
                               .render = log_render_text};
    cluster->spec[index] = (struct replica_member){
        .name = member->node->name, .host = member->node->name, .http_port = RAFT_PORT - 1, .raft_port = RAFT_PORT};
}

void member_close(struct member *member)
{
    sim_cancel(&member->cluster->world, member->restart);
    requests_free(member);
    sim_node_close(member->node);
}

void member_storage_options(struct member *member, struct storage_options *options)
{
    *options = (struct storage_options){
        .disk = &member->node->disk_functions,
        .loop = &member->node->loop,
        .segment_bytes = member->cluster->segment_bytes,
        .snapshot_reserve_bytes = RESERVE_BYTES,
        .fatal = storage_fatal,
        .note = storage_note,
        .arg = member,
    };
}

static bool has_joined(const struct member *member)
{
    const struct storage_identity *identity = storage_identity(member->storage);
    return identity != nullptr && identity->initialised && !slice_is_present(identity->founders);
}

enum error member_start_replica(struct member *member, struct error_text *text)
{
    struct cluster *cluster = member->cluster;
    char http[32];
    (void)snprintf(http, sizeof http, "%s:%u", member->node->name, RAFT_PORT - 1);
    struct replica_options options = {
        .loop = &member->node->loop,
        .log = &member->log,
        .network = &member->node->network,
        .storage = member->storage,
        .name = member->node->name,
        .members = has_joined(member) ? &cluster->spec[member->node->index] : cluster->spec,
        .n_members = has_joined(member) ? 1 : cluster->n_founders,
        .listen_host = member->node->name,
        .listen_port = RAFT_PORT,
        .advertise_http = http,
        .cluster_key = cluster->has_cluster_key
                           ? (struct slice){.base = cluster->cluster_key, .len = sizeof cluster->cluster_key}
                           : (struct slice){.base = nullptr, .len = 0},
        .election_timeout_ms = 300,
        .heartbeat_ms = 50,
        .commit_timeout_ms = COMMIT_LIMIT_MS,
        .snapshot_entry_bytes = cluster->snapshot_entry_bytes,
        .snapshot_log_bytes = cluster->snapshot_log_bytes,
        .snapshot_trailing = cluster->snapshot_trailing,
        .test_guards_off = cluster->options->guards_off,
        .fatal = replica_fatal,
        .changed = replica_changed,
        .applied = replica_applied,
        .arg = member,
    };
    return replica_open(&options, &member->replica, text);
}

/* Fails the run if the process exited, or failed to start, without a reason that the simulator gave it. */
static void judge_end(struct member *member)
{
    const struct sim_disk *disk = member->node->disk;
    bool told = sim_disk_failure_told(member->node->disk) || member->told_ns != 0 || sim_disk_full_told(disk) ||
                sim_disk_temporary_stuck(disk);
    bool power = member->node->doomed && member->node->doom == SIM_POWER_LOSS;
    /* The nemesis may have freed the disk between the process seeing it full and exiting. */
    bool no_space = member->wants_space && sim_disk_filled_told_ns(disk) != 0 &&
                    member->cluster->world.now_ns - sim_disk_filled_told_ns(disk) <= NO_SPACE_NS;
    bool left = member->told_removed && member->may_leave;
    if (!told && !power && !no_space && !member->refused && !left) {
        sim_fail(&member->cluster->world, "%s ended without a reason: %s", member->node->name, member->complaint);
    }
}

static void tell_fault(const struct member *member, const char *what)
{
    struct cluster *cluster = member->cluster;
    fault_tell(&cluster->faults, cluster->world.now_ns, what, member->node->name);
}

/* Sometimes arms a power loss or an I/O error during startup, because recovery must survive those too. */
static void arm_start(struct member *member)
{
    struct cluster *cluster = member->cluster;
    struct rng *rng = &cluster->rng;
    if (cluster->calm) {
        return;
    }
    if (fault_begin_start(&cluster->faults, member->node->index) && rng_chance(rng, 150)) {
        if (rng_chance(rng, 700)) {
            sim_disk_crash_at(member->node->disk, rng_between(rng, 1, 25));
            tell_fault(member, "will cut the power during the start of");
        } else {
            sim_disk_fail_at(member->node->disk, rng_between(rng, 1, 25));
            tell_fault(member, "lets a disk operation fail during the start of");
        }
    }
    fault_end(&cluster->faults);
}

uint64_t log_end(const struct storage_loaded *loaded)
{
    return loaded->n_entries > 0 ? loaded->first_index + loaded->n_entries - 1 : loaded->snapshot.index;
}

static void check_stored(struct member *member)
{
    const struct storage_identity *identity = storage_identity(member->storage);
    struct storage_loaded loaded;
    if (identity == nullptr || !identity->initialised) {
        return;
    }
    storage_loaded(member->storage, &loaded);
    if (log_end(&loaded) < member->stored) {
        sim_fail(&member->cluster->world, "%s had index %" PRIu64 " on its disk, and now its log ends at %" PRIu64,
                 member->node->name, member->stored, log_end(&loaded));
    }
}

void member_start(struct member *member)
{
    struct cluster *cluster = member->cluster;
    struct storage_options options;
    struct error_text text = {.text = ""};
    CHECK(member->state == MEMBER_DOWN);
    sim_cancel(&cluster->world, member->restart);
    member->restart = nullptr;
    sim_node_power_on(member->node);
    member->node->build = member->build;
    sim_node_start(member->node);
    member->state = MEMBER_UP;
    member->started_ns = cluster->world.now_ns;
    member->told_ns = 0;
    member->wants_space = false;
    member->leads = false;
    member->last_snapshot = UINT64_MAX;
    member->last_applied = 0;
    member->complaint[0] = '\0';
    member->told_removed = false;
    say(member, "starts", "");
    orphans_open(member);
    builds_enter(member);
    arm_start(member);
    member_storage_options(member, &options);
    enum error error = storage_open(&options, &member->storage, &text);
    if (error == ERROR_NONE && !member->node->doomed) {
        check_stored(member);
        error = member->joins ? comer_start(member, &text) : member_start_replica(member, &text);
    }
    if (error != ERROR_NONE) {
        member->told_removed = strstr(text.text, REPLICA_REMOVED_SENTENCE) != nullptr;
        member->removed = member->removed || (member->told_removed && member->may_leave);
        member_complain(member, text.text[0] == '\0' ? error_describe(error) : text.text);
    }
    builds_leave(member);
    cluster->counts.restarts++;
}

/* ---- before and after a death ---- */

/* Notes the last index that libraft knows to be durable, which the next start must find. A doomed process is exempt,
 * because it may have been told of writes that never reached the disk. */
static void note_stored(struct member *member)
{
    if (member->node->doomed) {
        member->stored = 0;
    } else if (member->replica != nullptr) {
        member->stored = replica_stored(member->replica);
    }
}

static void flip_before_start(struct member *member)
{
    struct cluster *cluster = member->cluster;
    if (fault_begin_start(&cluster->faults, member->node->index) && rng_chance(&cluster->rng, 250)) {
        tell_fault(member, "flips bits on the disk of");
        flip_try(member);
    }
    fault_end(&cluster->faults);
}

static void restart_now(void *arg)
{
    struct member *member = arg;
    member->restart = nullptr;
    if (member->state == MEMBER_DOWN) {
        if (!member->cluster->calm && member->node->boots > 0) {
            flip_before_start(member);
        }
        member_start(member);
    }
}

void member_restart_in(struct member *member, uint64_t ns)
{
    if (member->restart == nullptr) {
        member->restart = sim_schedule(&member->cluster->world, nullptr, ns, SIM_SCENARIO, restart_now, member);
    }
}

void member_kill(struct member *member, enum sim_death death)
{
    struct cluster *cluster = member->cluster;
    say(member, death == SIM_POWER_LOSS ? "loses power" : "is killed", "");
    if (death == SIM_POWER_LOSS) {
        cluster->counts.power_losses++;
    } else {
        cluster->counts.kills++;
    }
    note_stored(member);
    sim_node_kill_begin(member->node, death);
    if (member->replica != nullptr) {
        replica_crash(member->replica);
    }
    if (member->storage != nullptr) {
        storage_crash(member->storage);
    }
    sim_node_kill_end(member->node);
    member->replica = nullptr;
    member->storage = nullptr;
    member->leads = false;
    cluster->counts.removals += member->removed;
    member->state = member->removed ? MEMBER_SPARE : member->refused ? MEMBER_LOST : MEMBER_DOWN;
    comers_forget(member);
    roster_forget(member);
    orphans_drop(member);
    requests_drop(member);
    if (member->refused && rng_chance(&cluster->rng, 800)) {
        comer_in(member, rng_between(&cluster->rng, 100, 20000) * SIM_MS);
    }
}

/* ---- an orderly stop ---- */

static void storage_is_closed(void *arg)
{
    struct member *member = arg;
    member->storage = nullptr;
    member->storage_closed = true;
}

static void replica_is_closed(void *arg)
{
    struct member *member = arg;
    member->replica = nullptr;
    member->replica_closed = true;
    storage_close(member->storage, true, storage_is_closed, member);
}

void member_stop(struct member *member)
{
    if (member->state != MEMBER_UP || member->node->doomed || member->replica == nullptr) {
        return;
    }
    say(member, "is asked to stop", "");
    member->state = MEMBER_CLOSING;
    member->replica_closed = false;
    member->storage_closed = false;
    member->cluster->counts.orderly_stops++;
    give_backs_stop(&member->give_backs);
    builds_enter(member);
    replica_close(member->replica, 1000, replica_is_closed, member);
    builds_leave(member);
}

/* ---- after each event ---- */

static void count_snapshot(struct member *member)
{
    struct storage_snapshot_info info;
    storage_snapshot_newest(member->storage, &info);
    if (member->last_snapshot == UINT64_MAX) {
        member->last_snapshot = info.index;
    } else if (info.index > member->last_snapshot) {
        struct audit_content content = audit_content_at(member->cluster->audit, info.index);
        member->last_snapshot = info.index;
        member->cluster->counts.snapshots++;
        member->cluster->counts.snapshots_policies += content.policies > 0;
        member->cluster->counts.snapshots_revoking += content.revoking > 0;
    }
}

void member_look_after(struct member *member)
{
    struct cluster *cluster = member->cluster;
    uint64_t now = cluster->world.now_ns;
    if (member->state != MEMBER_UP && member->state != MEMBER_CLOSING) {
        return;
    }
    if (member->told_ns == 0 && sim_disk_failure_told(member->node->disk)) {
        member->told_ns = now;
    }
    if (member->node->doomed) {
        judge_end(member);
        member_kill(member, member->node->doom);
        if (member->state == MEMBER_DOWN) {
            member_restart_in(member, rng_between(&cluster->rng, 20, 2000) * SIM_MS);
        }
        return;
    }
    if (member->state == MEMBER_CLOSING && member->storage_closed) {
        member_kill(member, SIM_KILLED);
        cluster->counts.kills--;
        member_restart_in(member, rng_between(&cluster->rng, 20, 2000) * SIM_MS);
        return;
    }
    if (member->storage != nullptr && member->state == MEMBER_UP && !cluster->reborn) {
        count_snapshot(member);
    }
    if (member->told_ns != 0 && now - member->told_ns > NOTICE_NS && member->node->busy_until < now) {
        sim_fail(&cluster->world, "%s goes on after a failed write", member->node->name);
    }
}

bool member_takes_orders(const struct member *member)
{
    return member->state == MEMBER_UP && !member->node->doomed && member->replica != nullptr;
}

void member_order(struct member *member, struct operation *operation)
{
    builds_enter(member);
    replica_submit(member->replica, operation);
    builds_leave(member);
}

void member_lose_disk(struct member *member)
{
    sim_disk_wipe(member->node->disk);
    member->stored = 0;
}

bool member_is_counted(const struct member *member)
{
    return member->state != MEMBER_SPARE && !member->wiped && !member->leaves;
}

struct member *cluster_leader(struct cluster *cluster)
{
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (cluster->members[i].state == MEMBER_UP && cluster->members[i].leads) {
            return &cluster->members[i];
        }
    }
    return nullptr;
}
