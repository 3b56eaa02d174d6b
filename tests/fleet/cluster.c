/* The nodes' timers are slower than batond's defaults, because an idle cluster would otherwise take most of the CPU time. */
#include "cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec/backup.h"
#include "os/network.h"
#include "replica/offline.h"
#include "replica/state/state.h"
#include "service/service.h"

enum {
    TICK_MS = 800, /* replaces REPLICA_TICK_MS; a leader whose loop is idle for a second reports an outage */
    HEARTBEAT_MS = 800,
    ELECTION_TIMEOUT_MS = 2500,
    HTTP_PORT = 7420,
    DISK_BYTES = 1 << 30,
};

struct node {
    struct sim_node *machine;
    const struct machine *host; /* NULL: the node has a machine of its own */
    bool is_enabled;            /* the node runs whenever its host is on */
    bool lacks_power;           /* its machine is off */
    struct loop loop;
    struct log log;
    struct listener listener;
    struct post look;
    struct storage *storage;
    struct replica *replica;
    struct service *service;
};

static struct {
    struct sim_world *world;
    struct cluster_hooks hooks;
    int node_count;
    char endpoints[96];
    struct node nodes[LISTENERS_MAX];
    struct replica_member members[LISTENERS_MAX];
    struct slice names[LISTENERS_MAX];
    void (*timer_start)(struct timer *timer, uint64_t delay_ms);
    int64_t serves_since_ms; /* 0: the service is down */
    uint64_t seen_index;     /* of the newest event that any node has applied */
    uint32_t seen_number;
} cluster;

static bool node_is_awake(const struct node *node)
{
    return node->machine->running && node->machine->busy_until < cluster.world->now_ns + SIM_S;
}

int cluster_leader(void)
{
    int awake = 0;
    int leader = NO_LEADER;
    for (int i = 0; i < cluster.node_count; i++) {
        struct replica_status status;
        if (cluster.nodes[i].replica != nullptr && node_is_awake(&cluster.nodes[i])) {
            awake++;
            replica_status(cluster.nodes[i].replica, &status);
            leader = status.role == REPLICA_LEADER && status.ready ? i : leader;
        }
    }
    return 2 * awake > cluster.node_count ? leader : NO_LEADER;
}

static void cluster_check_service(void *arg)
{
    (void)arg;
    bool serves = cluster_leader() != NO_LEADER;
    if (serves != (cluster.serves_since_ms != 0)) {
        cluster.serves_since_ms = serves ? os_now_ms() : 0;
        if (cluster.hooks.service_changed != nullptr) {
            cluster.hooks.service_changed(serves);
        }
    }
}

const char *cluster_endpoints(void)
{
    return cluster.endpoints;
}

bool cluster_has_served_for(int64_t ms)
{
    return cluster.serves_since_ms != 0 && os_now_ms() - cluster.serves_since_ms >= ms;
}

/* ---- what a node calls ---- */

static void timer_start_stretched(struct timer *timer, uint64_t delay_ms)
{
    cluster.timer_start(timer, delay_ms == REPLICA_TICK_MS ? TICK_MS : delay_ms);
}

static int64_t node_log_time(void *node)
{
    (void)node;
    return os_now_ms();
}

static void node_log(void *data, const char *line, size_t len)
{
    const struct node *node = data;
    os_log(node->machine->name, (struct slice){(const uint8_t *)line, len - 1});
}

[[noreturn]] static void node_fail(const struct node *node, const char *why)
{
    (void)fprintf(stderr, "%s has ended itself: %s\n", node->machine->name, why);
    abort();
}

static void node_storage_failed(void *node, const char *path, uint64_t offset, const char *what, int os_error)
{
    (void)path, (void)offset, (void)os_error;
    node_fail(node, what);
}

static void node_replica_failed(void *node, enum replica_exit code, const char *sentence)
{
    (void)code;
    node_fail(node, sentence);
}

static void node_look(struct post *post)
{
    const struct node *node = post->data;
    service_look_again(node->service);
    cluster_check_service(nullptr);
}

static void node_changed(void *arg)
{
    struct node *node = arg;
    loop_post(&node->loop, &node->look);
}

/* Every node applies every event, and replays events after a restart. The hook gets each event only once. */
static void node_event(void *arg, const struct event *event)
{
    const struct node *node = arg;
    service_record_event(node->service, event);
    bool is_new = event->index > cluster.seen_index ||
                  (event->index == cluster.seen_index && event->number > cluster.seen_number);
    if (is_new && cluster.hooks.event != nullptr) {
        cluster.seen_index = event->index;
        cluster.seen_number = event->number;
        cluster.hooks.event(event);
    }
}

static void node_skipped(void *arg)
{
    const struct node *node = arg;
    service_skip_events(node->service);
}

/* ---- starting and stopping ---- */

static void node_report(int index, bool is_on)
{
    if (cluster.hooks.node_changed != nullptr) {
        cluster.hooks.node_changed(index, is_on);
    }
}

/* A node that is named like its host gets no boot id. This tests that the name alone links the node to the host. */
static const char *node_boot_id(const struct node *node)
{
    return node->host != nullptr && strcmp(node->host->host, node->machine->name) != 0 ? node->host->boot_id : nullptr;
}

static void node_open_replica(struct node *node)
{
    struct error_text error;
    char address[32];
    (void)snprintf(address, sizeof address, "%s:%d", node->machine->name, HTTP_PORT);
    const struct replica_options options = {.loop = &node->loop,
                                            .log = &node->log,
                                            .network = &node->machine->network,
                                            .storage = node->storage,
                                            .name = node->machine->name,
                                            .members = cluster.members,
                                            .n_members = (size_t)cluster.node_count,
                                            .listen_host = node->machine->name,
                                            .listen_port = HTTP_PORT + 1,
                                            .advertise_http = address,
                                            .version = BATON_VERSION,
                                            .boot_id = node_boot_id(node),
                                            .election_timeout_ms = ELECTION_TIMEOUT_MS,
                                            .heartbeat_ms = HEARTBEAT_MS,
                                            .commit_timeout_ms = 5000,
                                            .snapshot_entry_bytes = 256 << 10,
                                            .snapshot_trailing = 256,
                                            .fatal = node_replica_failed,
                                            .changed = node_changed,
                                            .event = node_event,
                                            .skipped = node_skipped,
                                            .arg = node};
    if (replica_open(&options, &node->replica, &error) != ERROR_NONE) {
        node_fail(node, error.text);
    }
}

void node_start(int index)
{
    struct node *node = &cluster.nodes[index];
    struct error_text error;
    node->is_enabled = true;
    if (node->machine->running || node->lacks_power || (node->host != nullptr && !node->host->is_on)) {
        return;
    }
    sim_node_power_on(node->machine);
    sim_node_start(node->machine);
    node->look = (struct post){.run = node_look, .data = node};
    const struct storage_options storage = {.disk = &node->machine->disk_functions,
                                            .loop = &node->loop,
                                            .segment_bytes = 1 << 20,
                                            .snapshot_reserve_bytes = 1 << 20,
                                            .fatal = node_storage_failed,
                                            .arg = node};
    if (storage_open(&storage, &node->storage, &error) != ERROR_NONE) {
        node_fail(node, error.text);
    }
    node->service = service_open(&(struct service_options){.loop = &node->loop,
                                                           .log = &node->log,
                                                           .node = node->machine->name,
                                                           .hosts = cluster.names,
                                                           .n_hosts = (size_t)cluster.node_count,
                                                           .requests = 1024,
                                                           .storage = node->storage});
    node->listener.arg = node->service;
    node_open_replica(node);
    service_attach(node->service, node->replica);
    node_changed(node);
    node_report(index, true);
}

/* Ends the node's process. The service is not closed: its memory leaks, as if it had gone with the process. */
static void node_end(int index, enum sim_death death)
{
    struct node *node = &cluster.nodes[index];
    if (!node->machine->running) {
        return;
    }
    listener_reset(&node->listener);
    sim_node_kill_begin(node->machine, death);
    replica_crash(node->replica);
    storage_crash(node->storage);
    sim_node_kill_end(node->machine);
    node->replica = nullptr;
    node_report(index, false);
    cluster_check_service(nullptr);
}

void node_kill(int index)
{
    cluster.nodes[index].is_enabled = false;
    node_end(index, SIM_KILLED);
}

void node_set_power(int index, bool is_on)
{
    cluster.nodes[index].lacks_power = !is_on;
    if (!is_on) {
        node_end(index, SIM_POWER_LOSS);
    } else if (cluster.nodes[index].is_enabled) {
        node_start(index);
    }
}

static void nodes_follow_power(const struct machine *host)
{
    for (int i = 0; i < cluster.node_count; i++) {
        if (cluster.nodes[i].host == host) {
            node_set_power(i, host->is_on);
        }
    }
}

void node_place(int index, struct machine *host)
{
    node_kill(index);
    cluster.nodes[index].host = host;
    host->power_changed = nodes_follow_power;
    node_start(index);
}

void node_pause(int index, int64_t ms)
{
    struct node *node = &cluster.nodes[index];
    if (!node->machine->running) {
        return;
    }
    if (ms > 0) {
        sim_node_pause(node->machine, (uint64_t)ms * SIM_MS);
    } else {
        sim_node_resume(node->machine);
    }
    node_report(index, ms == 0);
    cluster_check_service(nullptr);
}

void node_step_clock(int index, int64_t ms)
{
    cluster.nodes[index].machine->wall_ms += ms;
}

/* ---- backup and restore ---- */

void node_back_up(int index, struct buffer *file)
{
    struct lock_table *table = replica_table(cluster.nodes[index].replica);
    struct lock_table_snapshot *snapshot = lock_table_take_snapshot(table);
    struct backup_encoder *encoder = backup_encoder_open(snapshot, &(struct backup_head){.taken_wall_ms = os_now_ms()});
    struct buffer part = {0};
    while (backup_encoder_next(encoder, &part)) {
        buffer_append_slice(file, buffer_slice(&part));
    }
    buffer_close(&part);
    backup_encoder_close(encoder);
    lock_table_release_snapshot(table, snapshot);
}

static enum error backup_read_part(void *arg, void *base, size_t len, size_t *got, struct error_text *text)
{
    struct slice *rest = arg;
    (void)text;
    *got = len < rest->len ? len : rest->len;
    memcpy(base, rest->base, *got);
    *rest = (struct slice){rest->base + *got, rest->len - *got};
    return ERROR_NONE;
}

static struct lock_table *table_restore(const struct node *node, const struct buffer *file)
{
    struct lock_table *table = lock_table_open();
    struct slice rest = buffer_slice(file);
    struct backup_info info;
    struct error_text error;
    if (backup_read(&(struct backup_source){backup_read_part, &rest}, table, &info, &error) != ERROR_NONE) {
        node_fail(node, error.text);
    }
    lock_table_revive(table, &(struct revival){.wall_ms = os_now_ms(), .reason = slice_of("restored")});
    return table;
}

static void restore_closed(void *is_done)
{
    *(bool *)is_done = true;
}

static void restore_written(struct offline_founding *founding, enum error error)
{
    CHECK(error == ERROR_NONE);
    storage_close(founding->storage, true, restore_closed, founding->data);
}

/* A separate machine writes the disk, because the node's own machine would accept requests as soon as it ran. */
void node_restore(int index, const struct buffer *file, void (*wait)(int64_t ms))
{
    struct node *node = &cluster.nodes[index];
    CHECK(cluster.node_count == 1 && !node->machine->running);
    struct sim_node *tool = sim_node_open(cluster.world, "restore", false);
    tool->disk = node->machine->disk;
    sim_disk_wipe(tool->disk);
    sim_node_power_on(tool);
    sim_node_start(tool);
    const struct storage_options options = {.disk = &tool->disk_functions,
                                            .loop = &tool->loop,
                                            .segment_bytes = 1 << 20,
                                            .snapshot_reserve_bytes = 1 << 20,
                                            .fatal = node_storage_failed,
                                            .arg = node};
    bool is_done = false;
    struct offline_founding founding = {.loop = &tool->loop,
                                        .self = &cluster.members[index],
                                        .table = table_restore(node, file),
                                        .done = restore_written,
                                        .data = &is_done};
    if (storage_open(&options, &founding.storage, &founding.text) != ERROR_NONE) {
        node_fail(node, founding.text.text);
    }
    struct lock_table_counts counts;
    lock_table_count(founding.table, &counts);
    founding.node_id = counts.next_member_id - 1;
    offline_found(&founding);
    while (!is_done) {
        wait(100);
    }
    sim_node_kill_begin(tool, SIM_KILLED);
    sim_node_kill_end(tool);
    tool->disk = nullptr;
    lock_table_close(founding.table);
    cluster.seen_index = 0;
}

/* ---- opening ---- */

static void node_open(struct node *node, int index)
{
    char name[16];
    (void)snprintf(name, sizeof name, "n%d", index + 1);
    struct sim_node *machine = sim_node_open(cluster.world, name, false);
    machine->disk = sim_disk_open(cluster.world, 4096, DISK_BYTES);
    sim_disk_make_fast(machine->disk); /* a slow disk is a fault, and every fault must be in the journal */
    machine->ppm = 0;
    machine->wall_ms = os_now_ms() - (int64_t)(cluster.world->now_ns / SIM_MS);
    cluster.timer_start = machine->loop.timer_start;
    cluster.members[index] = (struct replica_member){machine->name, machine->name, HTTP_PORT, HTTP_PORT + 1};
    cluster.names[index] = slice_of(machine->name);
    *node = (struct node){.machine = machine,
                          .loop = machine->loop,
                          .log = {LOG_LEVEL_INFO, node, node_log_time, node_log, log_render_text},
                          .listener = {.node = machine, .request = cluster.hooks.request}};
    node->loop.timer_start = timer_start_stretched;
    listener_add(&node->listener);
}

void cluster_open(struct sim_world *world, int nodes, struct cluster_hooks hooks)
{
    cluster.world = world;
    cluster.node_count = nodes;
    cluster.hooks = hooks;
    cluster.hooks.request = hooks.request != nullptr ? hooks.request : service_request;
    size_t len = (size_t)snprintf(cluster.endpoints, sizeof cluster.endpoints, "BATON_ENDPOINT");
    for (int i = 0; i < cluster.node_count; i++) {
        node_open(&cluster.nodes[i], i);
        len += (size_t)snprintf(cluster.endpoints + len, sizeof cluster.endpoints - len, "%cn%d:%d", i > 0 ? ',' : '=',
                                i + 1, HTTP_PORT);
    }
    for (int i = 0; i < cluster.node_count; i++) {
        node_start(i);
    }
}
