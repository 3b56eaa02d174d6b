/* world: a deterministic simulation of several machines in one process, driven by one 64-bit seed.
 *
 * The world is a queue of events in virtual time. A machine (struct sim_node) has a drifting clock, a disk that can
 * lose unsynced data, and a network that can delay, cut and partition. It runs at most one process, which is the
 * code that uses its `struct loop`, `struct disk` and `struct network`. The scenario starts and kills processes, and
 * a killed process gets no more callbacks.
 *
 * Two rules make a seed reproducible: all randomness comes from the generators here, and no order depends on a
 * memory address. Every event is hashed into `trace`, and two runs of one seed must end with the same value.
 *
 * This module knows nothing of locks or Raft. */
#ifndef BATON_SIM_WORLD_H
#define BATON_SIM_WORLD_H

#include <stddef.h>
#include <stdint.h>

#include "base/loop.h"
#include "peer/network.h"
#include "storage/disk.h"

/* ---- random numbers ---- */

struct rng {
    uint64_t s[4];
};

/* Each `stream` gives an independent generator for the same seed, so an extra draw from one doesn't affect the
 * others. */
void rng_seed(struct rng *rng, uint64_t seed, uint64_t stream);
uint64_t rng_next(struct rng *rng);
uint64_t rng_below(struct rng *rng, uint64_t bound);                  /* 0 … bound − 1; bound > 0 */
uint64_t rng_between(struct rng *rng, uint64_t least, uint64_t most); /* both included */
bool rng_chance(struct rng *rng, unsigned per_mille);

/* ---- time and events ---- */

#define SIM_US 1000ull
#define SIM_MS 1000000ull
#define SIM_S  1000000000ull

enum sim_event_kind {
    SIM_TIMER = 1,
    SIM_TURN_END,
    SIM_WORK_RUN,
    SIM_WORK_DONE,
    SIM_WRITE_MEDIA, /* the disk finishes a write, whether or not its process still lives */
    SIM_WRITE_DONE,  /* the process is told that the write has finished */
    SIM_NETWORK,     /* internal to the network, such as a packet's arrival */
    SIM_RECEIVED,
    SIM_CONNECTION, /* opened, accepted, drained, closed */
    SIM_SCENARIO,
};

struct sim_world;
struct sim_node;

/* Owned by the world until it has run or was cancelled. An event of a node waits while that node is paused or busy, and
 * is dropped when its process is killed; one without a node belongs to the world and always runs. */
struct sim_event {
    uint64_t at_ns;
    uint64_t number; /* sequence number, which orders simultaneous events */
    size_t place;    /* in the heap */
    enum sim_event_kind kind;
    struct sim_node *node;
    void (*run)(void *arg);
    void *arg;
    bool is_held; /* postponed until its node resumes */
};

struct sim_counts {
    uint64_t torn_writes;   /* a crash left a part of a write */
    uint64_t lost_writes;   /* a crash left nothing of a write */
    uint64_t lost_names;    /* a create, rename or unlink was undone by a crash */
    uint64_t failed_writes; /* injected I/O errors */
    uint64_t full_writes;   /* writes that failed with ENOSPC */
    uint64_t op_crashes;    /* crashes in the middle of a callback, at a disk operation */
    uint64_t cuts;          /* connections ended by the network */
};

#define SIM_RATE_PPM 500            /* the largest drift of a correct clock */
#define SIM_POOL_NS  (100 * SIM_MS) /* the longest wait for a worker thread */

struct sim_world {
    uint64_t seed;
    uint64_t now_ns; /* "real" time; no machine sees it */
    uint64_t trace;
    uint64_t steps;
    struct rng rng;     /* for the network and delays */
    struct rng shuffle; /* for crashes */
    struct sim_event **heap;
    size_t n_events;
    size_t events_capacity;
    uint64_t next_number;
    struct sim_node **nodes;
    size_t n_nodes;
    struct sim_fabric *fabric;
    struct sim_node *current; /* the node whose code is running; NULL: the scenario */
    uint64_t pool_most_ns;    /* SIM_POOL_NS, unless the scenario makes it worse */
    int32_t rate_ppm;         /* the largest clock drift; above SIM_RATE_PPM, locks may expire early */
    struct sim_counts counts;
    bool failed;
    char failure[1024];       /* the first one */
    const char *failure_kind; /* its format string, which identifies the check that failed */
};

void sim_world_open(struct sim_world *world, uint64_t seed);
void sim_world_close(struct sim_world *world); /* every process must have been killed */

struct sim_event *sim_schedule(struct sim_world *world, struct sim_node *node, uint64_t delay_ns,
                               enum sim_event_kind kind, void (*run)(void *arg), void *arg);
void sim_cancel(struct sim_world *world, struct sim_event *event); /* NULL is allowed */
/* Runs the next event; false when there is none. */
bool sim_step(struct sim_world *world);
/* Mixes a fact into the trace. */
void sim_trace(struct sim_world *world, uint64_t fact);
/* Notes the first failure of the run; the scenario stops after the event. */
void sim_fail(struct sim_world *world, const char *format, ...) PRINTF_LIKE(2, 3);

/* ---- machines ---- */

enum sim_death {
    SIM_KILLED,     /* the process ended; the kernel keeps what it was given, and closes its connections */
    SIM_POWER_LOSS, /* the machine ended: unsynced bytes and names are kept, lost or torn, connections fall silent */
};

struct sim_disk;

struct sim_node {
    struct sim_world *world;
    unsigned index;
    char name[16];   /* also its host name */
    unsigned build;  /* the version of its program; see builds.c */
    int32_t ppm;     /* error of its clock's rate, −500 … 500 unless the scenario makes it worse */
    int64_t wall_ms; /* added to real time; the scenario makes it jump */
    uint64_t mono_base_ns;
    uint64_t mono_start_ns; /* real time at which the monotonic clock read mono_base_ns */
    struct rng rng;         /* for timer jitter and other delays */
    struct rng process_rng; /* the source of the process's random bytes */
    uint64_t boots;

    bool running;        /* a process lives */
    bool powered;        /* the host answers dials (with a refusal, unless somebody listens) */
    bool doomed;         /* the process is to be killed after this event; what it does from here on has no effect */
    enum sim_death doom; /* how the doomed process dies */
    bool dying;          /* it is being killed */
    uint64_t busy_until; /* until then it is paused, or blocked on the disk */
    struct sim_disk *disk;

    /* private to sim_loop.c */
    struct post *posted;
    struct post *posted_running;
    struct sim_event *turn_end;
    struct timer *timers;
    struct sim_work *works;
    bool in_work;
    uint64_t work_cost_ns;

    /* The interfaces that the process uses. */
    struct loop loop;
    struct disk disk_functions;
    struct network network;
};

/* Creates a machine that is switched on and has no process. The caller sets its disk. A machine that is `alone` has
 * no network, and serves to inspect copies of disks. */
struct sim_node *sim_node_open(struct sim_world *world, const char *name, bool alone);
void sim_node_close(struct sim_node *node); /* with its disk */

void sim_node_start(struct sim_node *node);
/* Kills the process in two steps, between which the caller frees the product's objects. `begin` cuts the connections
 * and unmounts the disk, so that this cleanup has no effect. `end` drops the events, timers and handles. */
void sim_node_kill_begin(struct sim_node *node, enum sim_death death);
void sim_node_kill_end(struct sim_node *node);
void sim_node_power_on(struct sim_node *node);
/* Marks the process to be killed after the current event. Later calls are ignored. */
void sim_node_doom(struct sim_node *node, enum sim_death death);
void sim_node_pause(struct sim_node *node, uint64_t ns);
void sim_node_resume(struct sim_node *node); /* ends a pause early */
/* Converts a duration on the node's clock to real time. */
uint64_t sim_node_real_ns(const struct sim_node *node, uint64_t local_ns);

void sim_loop_init(struct sim_node *node);
void sim_loop_start(struct sim_node *node);
void sim_loop_forget_posts(struct sim_node *node); /* the posts are freed with the process */
void sim_loop_drop(struct sim_node *node);         /* drops its posts, timers and pool work */
/* Simulates blocking on the disk for `ns`: pauses the node, or delays the current pool work. */
void sim_loop_spend(struct sim_node *node, uint64_t ns);

/* ---- disks ---- */

struct sim_disk *sim_disk_open(struct sim_world *world, unsigned sector_bytes, uint64_t capacity_bytes);
/* Copies an unmounted disk, without its armed faults. */
struct sim_disk *sim_disk_clone(const struct sim_disk *disk);
void sim_disk_close(struct sim_disk *disk);
void sim_disk_mount(struct sim_disk *disk, struct sim_node *node); /* fills node->disk_functions */
/* Call this when the process dies. Completes, tears or loses the writes in flight, and drops open files and the
 * lock. A power loss may also lose unsynced data. */
void sim_disk_unmount(struct sim_disk *disk, enum sim_death death);
void sim_disk_wipe(struct sim_disk *disk);
/* Sets the latency of asynchronous writes; 0: random. */
void sim_disk_set_write_ns(struct sim_disk *disk, uint64_t ns);
/* One disk in five is opened as a slow one. This makes it an ordinary disk, whose writes take at most 80 ms. */
void sim_disk_make_fast(struct sim_disk *disk);
/* Adds a delay to each sync and each asynchronous write. */
void sim_disk_set_sync_delay(struct sim_disk *disk, uint64_t ns);
/* Changes the capacity. A lower one simulates other programs filling the disk. */
void sim_disk_set_capacity(struct sim_disk *disk, uint64_t bytes);
/* When the process last queried the free space while the capacity was reduced; 0: never. The process may act on that
 * result after the space is back. */
uint64_t sim_disk_filled_told_ns(const struct sim_disk *disk);
uint64_t sim_disk_used(const struct sim_disk *disk);
/* Makes the n-th modifying operation from now (1: the next) fail with EIO; 0 disarms. Opening a file for writing
 * counts. */
void sim_disk_fail_at(struct sim_disk *disk, uint64_t n);
/* Whether an injected error was reported to the process since the last call. */
bool sim_disk_failure_told(struct sim_disk *disk);
/* Whether a write of the process failed with ENOSPC. The process may exit, or skip the write, for example a
 * snapshot. */
bool sim_disk_full_told(const struct sim_disk *disk);
/* Whether the process failed to unlink a temporary file. It may exit for that, now or when it next needs the name. */
bool sim_disk_temporary_stuck(const struct sim_disk *disk);
/* Cuts the power during the n-th modifying operation from now; 0 disarms. */
void sim_disk_crash_at(struct sim_disk *disk, uint64_t n);
bool sim_disk_armed(const struct sim_disk *disk);

/* A file as sim_disk_each shows it. */
struct sim_file_view {
    const char *path;
    const uint8_t *bytes;
    uint64_t len;
    uint32_t inode;
};
void sim_disk_each(const struct sim_disk *disk, void (*each)(void *arg, const struct sim_file_view *file), void *arg);
bool sim_disk_equal(const struct sim_disk *a, const struct sim_disk *b);
void sim_disk_flip(struct sim_disk *disk, uint32_t inode, uint64_t offset, uint8_t mask);
void sim_disk_remove(struct sim_disk *disk, const char *path); /* a file, or a directory with all that is in it */
void sim_disk_sync(struct sim_disk *disk);                     /* makes everything durable; needs no process */
void sim_disk_resize(struct sim_disk *disk, uint32_t inode, uint64_t len); /* truncates, or pads with zeros */
/* How many calls its last process made, so that one of them can be chosen. */
struct sim_disk_calls {
    uint64_t reading;
    uint64_t changing;
};
struct sim_disk_calls sim_disk_calls(const struct sim_disk *disk);
/* The n-th call from now that only reads fails with EIO, once; 0 disarms. */
void sim_disk_fail_read_at(struct sim_disk *disk, uint64_t n);

/* What an asynchronous write left in a block. */
enum sim_block {
    SIM_BLOCK_NEVER,     /* no asynchronous write since the file got its name */
    SIM_BLOCK_UNCERTAIN, /* written, but no later write proves its acknowledgement */
    SIM_BLOCK_WITNESSED, /* acknowledged, and a whole write that was submitted after that is on the media */
};
enum sim_block sim_disk_block(const struct sim_disk *disk, uint32_t inode, uint64_t offset);

/* ---- network ---- */

struct sim_fabric *sim_fabric_open(struct sim_world *world);
void sim_fabric_close(struct sim_fabric *fabric);
void sim_network_init(struct sim_node *node);
void sim_network_drop(struct sim_node *node, enum sim_death death); /* its process is gone */
void sim_network_free(struct sim_node *node);                       /* what the process didn't close */

/* Nothing goes from one node to the other (one direction) until healed. */
void sim_network_block(struct sim_world *world, unsigned from, unsigned to, bool blocked);
/* Slows one direction of a link by a fixed delay and a delay per byte. */
void sim_network_slow(struct sim_world *world, unsigned from, unsigned to, uint64_t delay_ns, uint64_t ns_per_byte);
void sim_network_heal(struct sim_world *world);
void sim_network_retry(struct sim_world *world); /* resumes traffic that a blocked line or dead host held up */
enum sim_cut { SIM_CUT_FIN, SIM_CUT_RESET, SIM_CUT_SILENT };
/* Ends a connection drawn by chance; false when there is none. */
bool sim_network_cut(struct sim_world *world, enum sim_cut how);
/* Resets the connections that were cut silently, so that the nodes need not wait for a timeout. */
void sim_network_end_silent(struct sim_world *world);
/* The next piece that arrives anywhere is altered by one bit. */
void sim_network_garble(struct sim_world *world);
void sim_network_print(const struct sim_world *world); /* on standard error */

#endif
