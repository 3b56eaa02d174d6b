/* A node's disk: implements struct disk on top of media.h, and adds latency, I/O errors and power losses within a
 * call.
 *
 * An asynchronous write reaches the media in one event and completes in a later one, in any order relative to other
 * writes. A crash can fall between the two. For a power loss within a call, the disk saves a copy (`picture`) of
 * what would survive. The process finishes its event, and the copy then replaces the media.
 *
 * The disk also checks storage's log writes: they go only to preallocated space in files with synced names, never
 * overwrite an acknowledged block, and their buffers don't change in flight. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "media.h"
#include "world.h"

struct disk_file {
    struct sim_disk *disk;
    uint32_t inode;
    enum disk_mode mode;
    unsigned in_flight;
    struct disk_file *next, *previous;
};

struct flight { /* an asynchronous write under way */
    struct sim_disk *disk;
    struct disk_write *write;
    struct disk_file *file;
    uint32_t inode;
    uint64_t number;
    uint64_t offset;
    size_t len;
    uint8_t *bytes;
    bool fails;
    bool settled; /* it is on the media, or has failed */
    struct sim_event *event;
    struct flight *next, *previous;
};

struct sim_disk {
    struct sim_world *world;
    struct sim_node *node; /* NULL: not mounted */
    struct media *media;
    struct media *picture; /* what survives a power loss within a call; NULL: none */
    struct rng rng;
    uint64_t capacity;
    uint64_t whole_capacity; /* the capacity that the disk was opened with */
    uint64_t filled_told_ns; /* see sim_disk_filled_told_ns */
    unsigned slowness;       /* latency factor for asynchronous writes and pool work */
    uint64_t write_ns;       /* latency of an asynchronous write; 0: random */
    uint64_t sync_delay_ns;  /* added to each sync and each asynchronous write */
    struct sim_disk_calls calls;
    uint64_t fail_at;
    uint64_t crash_at;
    uint64_t fail_read_at;
    bool failure_told;
    bool full_told;
    bool temporary_stuck;
    bool locked;
    struct disk_file *files;
    struct flight *flights;
};

struct fate { /* the fault injected into one modifying operation */
    bool fails;
    bool crashes;
};

static struct fate fate_draw(struct sim_disk *disk)
{
    struct fate fate = {.fails = false, .crashes = false};
    CHECK(disk->node != nullptr); /* a process that was killed touches no disk */
    sim_trace(disk->world, 0xd15c);
    if (disk->node->doomed) {
        return fate;
    }
    disk->calls.changing++;
    if (disk->fail_at > 0 && --disk->fail_at == 0) {
        fate.fails = true;
        disk->world->counts.failed_writes++;
    } else if (disk->crash_at > 0 && --disk->crash_at == 0) {
        fate.crashes = true;
    }
    return fate;
}

static void count_losses(struct sim_disk *disk, const struct media_losses *losses)
{
    disk->world->counts.torn_writes += losses->torn;
    disk->world->counts.lost_writes += losses->lost;
    disk->world->counts.lost_names += losses->names;
}

static void resolve_flights(struct sim_disk *disk, struct media *media, struct media_losses *losses)
{
    for (struct flight *flight = disk->flights; flight != nullptr; flight = flight->next) {
        if (!flight->settled) {
            media_put_torn(media, flight->inode, flight->number, flight->offset, flight->bytes, flight->len, &disk->rng,
                           losses);
        }
    }
}

static void take_picture(struct sim_disk *disk)
{
    struct media_losses losses = {0};
    disk->picture = media_clone(disk->media);
    /* A file without a name isn't in the clone, though a write to it may be in flight. */
    for (struct flight *flight = disk->flights; flight != nullptr; flight = flight->next) {
        if (!flight->settled && disk->picture->inodes[flight->inode] != nullptr) {
            media_put_torn(disk->picture, flight->inode, flight->number, flight->offset, flight->bytes, flight->len,
                           &disk->rng, &losses);
        }
    }
    media_power_loss(disk->picture, &disk->rng, &losses);
    count_losses(disk, &losses);
    disk->world->counts.op_crashes++;
    sim_node_doom(disk->node, SIM_POWER_LOSS);
}

static void spend(struct sim_disk *disk, uint64_t least_us, uint64_t most_us)
{
    unsigned slowness = disk->node->in_work ? disk->slowness : 1;
    uint64_t ns = rng_between(&disk->rng, least_us, most_us) * SIM_US * slowness + disk->sync_delay_ns;
    if (disk->sync_delay_ns != 0 && !disk->node->in_work && disk->node->busy_until > disk->world->now_ns) {
        ns += disk->node->busy_until - disk->world->now_ns; /* the delays of one event add up */
    }
    sim_loop_spend(disk->node, ns);
}

static enum error failed(struct sim_disk *disk, int *os_error)
{
    disk->failure_told = true;
    *os_error = EIO;
    return ERROR_IO;
}

static enum error read_fate(struct sim_disk *disk, int *os_error)
{
    disk->calls.reading++;
    if (disk->fail_read_at > 0 && --disk->fail_read_at == 0) {
        return failed(disk, os_error);
    }
    return ERROR_NONE;
}

/* storage may ignore a failed unlink of a temporary file until it needs the name again, so that failure is noted
 * separately. */
static enum error failed_to_unlink(struct sim_disk *disk, const char *name, int *os_error)
{
    size_t len = strlen(name);
    if (len > 4 && strcmp(name + len - 4, ".tmp") == 0) {
        disk->temporary_stuck = true;
        *os_error = EIO;
        return ERROR_IO;
    }
    return failed(disk, os_error);
}

static enum error not_found(int *os_error)
{
    *os_error = ENOENT;
    return ERROR_NOT_FOUND;
}

/* ---- files ---- */

static enum error create(struct sim_disk *disk, const char *path, bool is_directory, uint32_t *inode, int *os_error)
{
    const char *name;
    uint32_t parent = media_parent(disk->media, path, &name);
    if (parent == MEDIA_NONE) {
        return not_found(os_error);
    }
    struct fate fate = fate_draw(disk);
    if (fate.fails) {
        return failed(disk, os_error);
    }
    *inode = media_create(disk->media, parent, name, is_directory);
    if (fate.crashes) {
        take_picture(disk);
    }
    return ERROR_NONE;
}

/* Opens an existing file for writing. This counts as a modifying operation, so an error or a power loss can hit it. */
static enum error open_again(struct sim_disk *disk, int *os_error)
{
    struct fate fate = fate_draw(disk);
    if (fate.crashes) {
        take_picture(disk);
    }
    return fate.fails ? failed(disk, os_error) : ERROR_NONE;
}

static enum error disk_open(void *impl, const char *path, enum disk_mode mode, struct disk_file **file, int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    uint32_t inode = media_find(disk->media, path);
    if (mode == DISK_CREATE && inode != MEDIA_NONE) {
        *os_error = EEXIST;
        return ERROR_EXISTS;
    }
    if (mode != DISK_CREATE && (inode == MEDIA_NONE || disk->media->inodes[inode]->directory)) {
        return not_found(os_error);
    }
    enum error error = mode == DISK_CREATE ? create(disk, path, false, &inode, os_error)
                       : mode == DISK_READ ? read_fate(disk, os_error)
                                           : open_again(disk, os_error);
    if (error != ERROR_NONE) {
        return error;
    }
    struct disk_file *opened = calloc(1, sizeof *opened);
    CHECK(opened != nullptr);
    *opened = (struct disk_file){.disk = disk, .inode = inode, .mode = mode, .next = disk->files};
    if (disk->files != nullptr) {
        disk->files->previous = opened;
    }
    disk->files = opened;
    disk->media->inodes[inode]->opens++;
    *file = opened;
    return ERROR_NONE;
}

static void file_forget(struct disk_file *file)
{
    if (file->previous != nullptr) {
        file->previous->next = file->next;
    } else {
        file->disk->files = file->next;
    }
    if (file->next != nullptr) {
        file->next->previous = file->previous;
    }
    free(file);
}

static void disk_close(struct disk_file *file)
{
    if (file == nullptr) {
        return;
    }
    CHECK(file->disk->node != nullptr && file->in_flight == 0);
    struct media *media = file->disk->media;
    bool last = --media->inodes[file->inode]->opens == 0;
    file_forget(file);
    if (last) {
        media_collect(media);
    }
}

static enum error disk_size(struct disk_file *file, uint64_t *bytes, int *os_error)
{
    *bytes = file->disk->media->inodes[file->inode]->live.len;
    return read_fate(file->disk, os_error);
}

static enum error disk_read(struct disk_file *file, uint64_t offset, void *base, size_t len, size_t *got, int *os_error)
{
    const struct buffer *live = &file->disk->media->inodes[file->inode]->live;
    *got = 0;
    if (offset < live->len) {
        *got = live->len - offset < len ? (size_t)(live->len - offset) : len;
        memcpy(base, live->base + offset, *got);
    }
    return read_fate(file->disk, os_error);
}

static enum error disk_write(struct disk_file *file, uint64_t offset, const void *base, size_t len, int *os_error)
{
    struct sim_disk *disk = file->disk;
    CHECK(file->mode == DISK_WRITE || file->mode == DISK_CREATE);
    struct fate fate = fate_draw(disk);
    uint64_t size = disk->media->inodes[file->inode]->live.len;
    uint64_t end = offset + len;
    if (fate.fails) {
        media_write(disk->media, file->inode, offset, base, (size_t)rng_below(&disk->rng, len + 1));
        return failed(disk, os_error);
    }
    if (end > size && media_used(disk->media) + (end - size) > disk->capacity) {
        disk->world->counts.full_writes++;
        disk->full_told = true;
        *os_error = ENOSPC;
        return ERROR_NO_SPACE;
    }
    media_write(disk->media, file->inode, offset, base, len);
    if (fate.crashes) {
        take_picture(disk);
    }
    return ERROR_NONE;
}

static enum error disk_sync(struct disk_file *file, int *os_error)
{
    struct sim_disk *disk = file->disk;
    struct fate fate = fate_draw(disk);
    spend(disk, 50, rng_chance(&disk->rng, 950) ? 1000 : 20000);
    if (fate.fails) {
        media_sync_half(disk->media, file->inode, &disk->rng);
        return failed(disk, os_error);
    }
    if (fate.crashes) {
        take_picture(disk);
    }
    media_sync(disk->media, file->inode);
    return ERROR_NONE;
}

/* ---- asynchronous writes ---- */

static void flight_forget(struct flight *flight)
{
    if (flight->previous != nullptr) {
        flight->previous->next = flight->next;
    } else {
        flight->disk->flights = flight->next;
    }
    if (flight->next != nullptr) {
        flight->next->previous = flight->previous;
    }
    free(flight->bytes);
    free(flight);
}

static void flight_done(void *arg)
{
    struct flight *flight = arg;
    struct sim_disk *disk = flight->disk;
    struct disk_write *write = flight->write;
    bool fails = flight->fails;
    flight->file->in_flight--;
    if (fails) {
        disk->failure_told = true;
    } else {
        media_record_done(disk->media, flight->number);
    }
    flight_forget(flight);
    write->done(write, fails ? ERROR_IO : ERROR_NONE, fails ? EIO : 0);
}

static void flight_reaches_media(void *arg)
{
    struct flight *flight = arg;
    struct sim_disk *disk = flight->disk;
    struct sim_world *world = disk->world;
    if (memcmp(flight->bytes, flight->write->base, flight->len) != 0) {
        sim_fail(world, "%s changed the memory of a write while it was in flight", disk->node->name);
    }
    if (flight->fails) {
        struct media_losses losses = {0};
        media_put_torn(disk->media, flight->inode, flight->number, flight->offset, flight->bytes, flight->len,
                       &disk->rng, &losses);
        disk->media->records[flight->number - 1].complete = false;
    } else {
        media_put(disk->media, flight->inode, flight->number, flight->offset, flight->bytes, flight->len);
    }
    flight->settled = true;
    flight->event =
        sim_schedule(world, disk->node, rng_below(&disk->rng, 50 * SIM_US), SIM_WRITE_DONE, flight_done, flight);
}

static void audit_submit(const struct sim_disk *disk, const struct disk_write *write, uint32_t number)
{
    const struct media_inode *inode = disk->media->inodes[number];
    struct sim_world *world = disk->world;
    const char *name = disk->node->name;
    unsigned long long offset = write->offset;
    CHECK(write->offset % LIMIT_BLOCK_BYTES == 0 && write->len % LIMIT_BLOCK_BYTES == 0 && write->len > 0);
    CHECK((uintptr_t)write->base % LIMIT_BLOCK_BYTES == 0);
    if (write->offset + write->len > inode->durable.len || inode->n_writes > 0) {
        sim_fail(world, "%s writes a record at %llu into space that wasn't filled and synced", name, offset);
    }
    if (media_name_unsynced(disk->media, number)) {
        sim_fail(world, "%s writes a record into a file whose name wasn't synced", name);
    }
    if (media_overwrites_acknowledged(disk->media, number, write->offset, write->len)) {
        sim_fail(world, "%s writes over an acknowledged block at %llu", name, offset);
    }
}

static uint64_t write_delay_ns(struct sim_disk *disk)
{
    if (disk->write_ns != 0) {
        return disk->write_ns;
    }
    uint64_t die = rng_below(&disk->rng, 1000);
    if (die < 900) {
        return rng_between(&disk->rng, 60, 600) * SIM_US * disk->slowness;
    }
    return rng_between(&disk->rng, 1, die < 995 ? 8 : 80) * SIM_MS * disk->slowness;
}

static void disk_submit(void *impl, struct disk_write *write)
{
    struct sim_disk *disk = impl;
    CHECK(write->file->mode == DISK_LOG && write->file->disk == disk);
    struct fate fate = fate_draw(disk);
    audit_submit(disk, write, write->file->inode);
    struct flight *flight = calloc(1, sizeof *flight);
    CHECK(flight != nullptr);
    *flight = (struct flight){.disk = disk,
                              .write = write,
                              .file = write->file,
                              .inode = write->file->inode,
                              .number = media_record_begin(disk->media, write->len),
                              .offset = write->offset,
                              .len = write->len,
                              .bytes = malloc(write->len),
                              .fails = fate.fails,
                              .next = disk->flights};
    CHECK(flight->bytes != nullptr);
    memcpy(flight->bytes, write->base, write->len);
    sim_trace(disk->world, checksum_64(write->base, write->len));
    if (disk->flights != nullptr) {
        disk->flights->previous = flight;
    }
    disk->flights = flight;
    write->file->in_flight++;
    flight->event = sim_schedule(disk->world, nullptr, write_delay_ns(disk) + disk->sync_delay_ns, SIM_WRITE_MEDIA,
                                 flight_reaches_media, flight);
    if (fate.crashes) {
        take_picture(disk);
    }
}

/* ---- names ---- */

static enum error disk_make_directory(void *impl, const char *path, int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    if (media_find(disk->media, path) != MEDIA_NONE) {
        *os_error = EEXIST;
        return ERROR_EXISTS;
    }
    uint32_t inode;
    return create(disk, path, true, &inode, os_error);
}

static enum error disk_rename(void *impl, const char *from, const char *to, int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    const char *from_name;
    const char *to_name;
    uint32_t from_parent = media_parent(disk->media, from, &from_name);
    uint32_t to_parent = media_parent(disk->media, to, &to_name);
    if (from_parent == MEDIA_NONE || to_parent == MEDIA_NONE || media_find(disk->media, from) == MEDIA_NONE) {
        return not_found(os_error);
    }
    struct fate fate = fate_draw(disk);
    if (fate.fails) {
        return failed(disk, os_error);
    }
    media_rename(disk->media, from_parent, from_name, to_parent, to_name);
    if (fate.crashes) {
        take_picture(disk);
    }
    return ERROR_NONE;
}

static enum error disk_unlink(void *impl, const char *path, int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    const char *name;
    uint32_t parent = media_parent(disk->media, path, &name);
    if (parent == MEDIA_NONE || media_find(disk->media, path) == MEDIA_NONE) {
        return not_found(os_error);
    }
    struct fate fate = fate_draw(disk);
    if (fate.fails) {
        return failed_to_unlink(disk, name, os_error);
    }
    media_unlink(disk->media, parent, name);
    if (fate.crashes) {
        take_picture(disk);
    }
    return ERROR_NONE;
}

static enum error disk_sync_directory(void *impl, const char *path, int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    uint32_t inode = media_find(disk->media, path);
    if (inode == MEDIA_NONE || !disk->media->inodes[inode]->directory) {
        return not_found(os_error);
    }
    struct fate fate = fate_draw(disk);
    spend(disk, 50, 500);
    if (fate.fails) {
        return failed(disk, os_error);
    }
    if (fate.crashes) {
        take_picture(disk);
    }
    media_sync_directory(disk->media, inode);
    return ERROR_NONE;
}

static enum error disk_list(void *impl, const char *path, void (*each)(void *arg, const char *name), void *arg,
                            int *os_error)
{
    struct sim_disk *disk = impl;
    CHECK(disk->node != nullptr);
    uint32_t inode = media_find(disk->media, path);
    if (inode == MEDIA_NONE || !disk->media->inodes[inode]->directory) {
        return not_found(os_error);
    }
    const struct media_names *names = &disk->media->inodes[inode]->live_names;
    size_t first = names->n == 0 ? 0 : (size_t)rng_below(&disk->rng, names->n);
    for (size_t i = 0; i < names->n; i++) {
        char name[MEDIA_NAME_BYTES];
        memcpy(name, names->names[(first + i) % names->n].name, sizeof name);
        each(arg, name);
    }
    return read_fate(disk, os_error);
}

static enum error disk_free_bytes(void *impl, uint64_t *bytes, int *os_error)
{
    (void)os_error;
    struct sim_disk *disk = impl;
    uint64_t used = media_used(disk->media);
    *bytes = used < disk->capacity ? disk->capacity - used : 0;
    if (disk->node != nullptr && disk->capacity < disk->whole_capacity) {
        disk->filled_told_ns = disk->world->now_ns;
    }
    return ERROR_NONE;
}

static enum error disk_total_bytes(void *impl, uint64_t *bytes, int *os_error)
{
    (void)os_error;
    const struct sim_disk *disk = impl;
    *bytes = disk->capacity;
    return ERROR_NONE;
}

static enum error disk_lock(void *impl, const char *path, int *os_error)
{
    struct sim_disk *disk = impl;
    if (disk->locked) {
        *os_error = EWOULDBLOCK;
        return ERROR_LOCKED;
    }
    if (media_find(disk->media, path) == MEDIA_NONE) {
        const char *name;
        uint32_t parent = media_parent(disk->media, path, &name);
        if (parent == MEDIA_NONE) {
            return not_found(os_error);
        }
        (void)media_create(disk->media, parent, name, false);
    }
    disk->locked = true;
    return ERROR_NONE;
}

static const char *disk_log_mode(void *impl)
{
    (void)impl;
    return "aio";
}

/* ---- setup and fault injection ---- */

struct sim_disk *sim_disk_open(struct sim_world *world, unsigned sector_bytes, uint64_t capacity_bytes)
{
    struct sim_disk *disk = calloc(1, sizeof *disk);
    CHECK(disk != nullptr);
    disk->world = world;
    disk->media = media_open(sector_bytes);
    disk->capacity = disk->whole_capacity = capacity_bytes;
    rng_seed(&disk->rng, rng_next(&world->shuffle), 3);
    disk->slowness = rng_chance(&disk->rng, 800) ? 1 : 15;
    return disk;
}

struct sim_disk *sim_disk_clone(const struct sim_disk *from)
{
    CHECK(from->node == nullptr);
    struct sim_disk *disk = calloc(1, sizeof *disk);
    CHECK(disk != nullptr);
    disk->world = from->world;
    disk->media = media_clone(from->media);
    disk->capacity = from->capacity;
    disk->whole_capacity = from->whole_capacity;
    disk->rng = from->rng;
    disk->slowness = from->slowness;
    return disk;
}

void sim_disk_close(struct sim_disk *disk)
{
    CHECK(disk->node == nullptr);
    media_close(disk->media);
    free(disk);
}

void sim_disk_mount(struct sim_disk *disk, struct sim_node *node)
{
    CHECK(disk->node == nullptr);
    disk->node = node;
    disk->calls = (struct sim_disk_calls){0};
    disk->failure_told = false;
    disk->full_told = false;
    disk->temporary_stuck = false;
    disk->filled_told_ns = 0;
    node->disk_functions = (struct disk){
        .impl = disk,
        .open = disk_open,
        .close = disk_close,
        .size = disk_size,
        .read = disk_read,
        .write = disk_write,
        .sync = disk_sync,
        .submit = disk_submit,
        .make_directory = disk_make_directory,
        .rename = disk_rename,
        .unlink = disk_unlink,
        .sync_directory = disk_sync_directory,
        .list = disk_list,
        .free_bytes = disk_free_bytes,
        .total_bytes = disk_total_bytes,
        .lock = disk_lock,
        .log_mode = disk_log_mode,
    };
}

static void drop_process(struct sim_disk *disk)
{
    while (disk->flights != nullptr) {
        sim_cancel(disk->world, disk->flights->event);
        flight_forget(disk->flights);
    }
    while (disk->files != nullptr) {
        file_forget(disk->files);
    }
    disk->locked = false;
    disk->fail_at = 0;
    disk->crash_at = 0;
    disk->fail_read_at = 0;
    disk->node = nullptr;
}

void sim_disk_unmount(struct sim_disk *disk, enum sim_death death)
{
    struct media_losses losses = {0};
    CHECK(disk->node != nullptr);
    if (disk->picture != nullptr) {
        media_close(disk->media);
        disk->media = disk->picture;
        disk->picture = nullptr;
    } else {
        resolve_flights(disk, disk->media, &losses);
        if (death == SIM_POWER_LOSS) {
            media_power_loss(disk->media, &disk->rng, &losses);
        } else {
            media_settle(disk->media);
        }
    }
    count_losses(disk, &losses);
    drop_process(disk);
}

void sim_disk_wipe(struct sim_disk *disk)
{
    CHECK(disk->node == nullptr);
    unsigned sector_bytes = disk->media->sector_bytes;
    media_close(disk->media);
    disk->media = media_open(sector_bytes);
}

void sim_disk_set_write_ns(struct sim_disk *disk, uint64_t ns)
{
    disk->write_ns = ns;
}

void sim_disk_make_fast(struct sim_disk *disk)
{
    disk->slowness = 1;
}

void sim_disk_set_sync_delay(struct sim_disk *disk, uint64_t ns)
{
    disk->sync_delay_ns = ns;
}

void sim_disk_set_capacity(struct sim_disk *disk, uint64_t bytes)
{
    disk->capacity = bytes;
}

uint64_t sim_disk_filled_told_ns(const struct sim_disk *disk)
{
    return disk->filled_told_ns;
}

uint64_t sim_disk_used(const struct sim_disk *disk)
{
    return media_used(disk->media);
}

void sim_disk_fail_at(struct sim_disk *disk, uint64_t n)
{
    disk->fail_at = n;
}

void sim_disk_crash_at(struct sim_disk *disk, uint64_t n)
{
    disk->crash_at = n;
}

bool sim_disk_armed(const struct sim_disk *disk)
{
    return disk->fail_at > 0 || disk->crash_at > 0;
}

bool sim_disk_failure_told(struct sim_disk *disk)
{
    bool told = disk->failure_told;
    disk->failure_told = false;
    return told;
}

bool sim_disk_full_told(const struct sim_disk *disk)
{
    return disk->full_told;
}

bool sim_disk_temporary_stuck(const struct sim_disk *disk)
{
    return disk->temporary_stuck;
}

void sim_disk_each(const struct sim_disk *disk, void (*each)(void *arg, const struct sim_file_view *file), void *arg)
{
    media_each(disk->media, each, arg);
}

bool sim_disk_equal(const struct sim_disk *a, const struct sim_disk *b)
{
    return media_equal(a->media, b->media);
}

void sim_disk_flip(struct sim_disk *disk, uint32_t number, uint64_t offset, uint8_t mask)
{
    struct media_inode *inode = disk->media->inodes[number];
    CHECK(offset < inode->live.len);
    inode->live.base[offset] ^= mask;
    if (offset < inode->durable.len) {
        inode->durable.base[offset] ^= mask;
    }
}

void sim_disk_remove(struct sim_disk *disk, const char *path)
{
    const char *name;
    uint32_t parent = media_parent(disk->media, path, &name);
    CHECK(disk->node == nullptr && parent != MEDIA_NONE);
    media_unlink(disk->media, parent, name);
}

void sim_disk_sync(struct sim_disk *disk)
{
    for (uint32_t i = 0; i < disk->media->n_inodes; i++) {
        if (disk->media->inodes[i] == nullptr) {
            continue;
        }
        if (disk->media->inodes[i]->directory) {
            media_sync_directory(disk->media, i);
        } else {
            media_sync(disk->media, i);
        }
    }
}

void sim_disk_resize(struct sim_disk *disk, uint32_t number, uint64_t len)
{
    struct media_inode *inode = disk->media->inodes[number];
    struct buffer *contents[] = {&inode->live, &inode->durable};
    for (size_t i = 0; i < 2; i++) {
        if (contents[i]->len < len) {
            size_t more = (size_t)len - contents[i]->len;
            memset(buffer_extend(contents[i], more), 0, more);
        }
        contents[i]->len = (size_t)len;
    }
}

struct sim_disk_calls sim_disk_calls(const struct sim_disk *disk)
{
    return disk->calls;
}

void sim_disk_fail_read_at(struct sim_disk *disk, uint64_t n)
{
    disk->fail_read_at = n;
}

enum sim_block sim_disk_block(const struct sim_disk *disk, uint32_t inode, uint64_t offset)
{
    return media_block(disk->media, inode, offset);
}
