/* Disk corruption. Before a restart, copies of the member's disk are damaged by a flipped bit, a missing or resized
 * file, or an I/O error, and storage is opened on each.
 *
 * Everything read from a copy is compared with the intact disk: identity, term, vote, snapshot and log. Storage must
 * either read the same, or refuse to start and leave the copy unchanged. The exception is the tail of the log, where
 * damage looks like a torn write unless a later record proves otherwise. One bad copy in a two-copy file must be
 * repaired, and damage to blocks that were never written must not matter. */
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "base/limits.h"
#include "cluster.h"

#define ENTRIES_MAX 4096u

struct look { /* what storage reads from a disk at startup */
    enum error error;
    bool opened; /* storage_open succeeded; any error came from a later read */
    struct error_text text;
    struct digest128 rest; /* identity, term, vote, snapshot */
    uint64_t first_index;
    size_t n_entries;
    uint64_t entries[ENTRIES_MAX]; /* a checksum each */
};

/* ---- reading a disk ---- */

static void add(struct buffer *facts, const void *bytes, size_t len)
{
    buffer_append(facts, &len, sizeof len);
    buffer_append(facts, bytes, len);
}

static void look_at_identity(const struct storage *storage, struct buffer *facts)
{
    const struct storage_identity *identity = storage_identity(storage);
    if (identity == nullptr) {
        return;
    }
    add(facts, identity->name, strlen(identity->name));
    add(facts, identity->incarnation, sizeof identity->incarnation);
    add(facts, identity->cluster_id, sizeof identity->cluster_id);
    add(facts, &identity->node_id, sizeof identity->node_id);
    add(facts, &identity->initialised, sizeof identity->initialised);
    add(facts, identity->spec.base, identity->spec.len);
    add(facts, identity->founders.base, identity->founders.len);
}

static enum error look_at_snapshot(struct storage *storage, struct buffer *facts, struct error_text *text)
{
    struct storage_snapshot_info info;
    struct storage_snapshot_reader *reader;
    struct buffer chunk;
    storage_snapshot_newest(storage, &info);
    add(facts, &info.index, sizeof info.index);
    if (info.index == 0) {
        return ERROR_NONE;
    }
    add(facts, &info.term, sizeof info.term);
    add(facts, &info.configuration_index, sizeof info.configuration_index);
    add(facts, info.configuration.base, info.configuration.len);
    enum error error = storage_snapshot_open(storage, &reader, text);
    if (error != ERROR_NONE) {
        return error;
    }
    buffer_init(&chunk);
    for (uint64_t i = 0; i < info.chunks && error == ERROR_NONE; i++) {
        error = storage_snapshot_read(reader, i, &chunk, text);
        add(facts, chunk.base, chunk.len);
    }
    buffer_close(&chunk);
    storage_snapshot_reader_close(reader);
    return error;
}

static void look_at_log(const struct storage_loaded *loaded, struct look *look)
{
    look->first_index = loaded->first_index;
    look->n_entries = loaded->n_entries < ENTRIES_MAX ? loaded->n_entries : ENTRIES_MAX;
    for (size_t i = 0; i < look->n_entries; i++) {
        const struct storage_entry *entry = &loaded->entries[i];
        uint64_t parts[3] = {entry->term, entry->type, checksum_64(entry->data.base, entry->data.len)};
        look->entries[i] = checksum_64(parts, sizeof parts);
    }
}

static void looker_fatal(void *arg, const char *path, uint64_t offset, const char *what, int os_error)
{
    (void)path;
    (void)offset;
    (void)what;
    (void)os_error;
    ((struct look *)arg)->error = ERROR_IO;
}

/* Opens storage on `disk`, records what it reads in `look`, and kills the process. Repairs stay on the disk. */
static void look_take(struct member *member, struct sim_disk *disk, bool only_look, struct look *look)
{
    struct sim_node *looker = member->cluster->looker;
    struct storage_options options;
    struct storage *storage = nullptr;
    struct storage_loaded loaded;
    struct buffer facts;
    memset(look, 0, sizeof *look);
    looker->disk = disk;
    sim_node_start(looker);
    member_storage_options(member, &options);
    options.disk = &looker->disk_functions;
    options.loop = &looker->loop;
    options.fatal = looker_fatal;
    options.note = nullptr;
    options.only_look = only_look;
    options.arg = look;
    look->error = storage_open(&options, &storage, &look->text);
    look->opened = look->error == ERROR_NONE;
    if (look->opened) {
        buffer_init(&facts);
        look_at_identity(storage, &facts);
        if (storage_identity(storage) != nullptr && storage_identity(storage)->initialised) {
            storage_loaded(storage, &loaded);
            add(&facts, &loaded.term, sizeof loaded.term);
            add(&facts, &loaded.vote, sizeof loaded.vote);
            look_at_log(&loaded, look);
            look->error = look_at_snapshot(storage, &facts, &look->text);
        }
        look->rest = checksum_128(facts.base, facts.len);
        buffer_close(&facts);
    }
    sim_node_kill_begin(looker, SIM_KILLED);
    if (storage != nullptr) {
        storage_crash(storage);
    }
    sim_node_kill_end(looker);
    looker->disk = nullptr;
}

static bool same_beginning(const struct look *sound, const struct look *damaged)
{
    return digest128_equal(&sound->rest, &damaged->rest) && damaged->n_entries <= sound->n_entries &&
           (damaged->n_entries == 0 || sound->first_index == damaged->first_index) &&
           memcmp(sound->entries, damaged->entries, damaged->n_entries * sizeof damaged->entries[0]) == 0;
}

static bool is_same(const struct look *sound, const struct look *other)
{
    return other->error == ERROR_NONE && same_beginning(sound, other) && other->n_entries == sound->n_entries;
}

/* ---- choosing ---- */

enum target { TARGET_SLOT, TARGET_BOTH_SLOTS, TARGET_SOLID, TARGET_LOG };

struct place {
    char path[128];
    uint32_t inode;
    uint64_t offset;
    uint8_t mask;
    enum target target;
};

struct choice {
    struct rng *rng;
    uint64_t seen;
    enum target target;
    struct place place;
};

static bool ends_with(const char *text, const char *end)
{
    size_t len = strlen(text);
    return len >= strlen(end) && strcmp(text + len - strlen(end), end) == 0;
}

static bool is_slot_file(const char *path)
{
    return strcmp(path, "vote") == 0 || strcmp(path, "log/highest") == 0 || strcmp(path, "snapshot/newest") == 0;
}

static bool fits(const char *path, enum target target)
{
    bool log = strncmp(path, "log/", 4) == 0 && !is_slot_file(path);
    switch (target) {
    case TARGET_SLOT:
    case TARGET_BOTH_SLOTS:
        return is_slot_file(path);
    case TARGET_LOG:
        return log;
    default:
        return !log && !is_slot_file(path) && strcmp(path, "lock") != 0;
    }
}

static void consider(void *arg, const struct sim_file_view *file)
{
    struct choice *choice = arg;
    if (file->len == 0 || ends_with(file->path, ".tmp") || !fits(file->path, choice->target)) {
        return;
    }
    if (rng_below(choice->rng, ++choice->seen) != 0) {
        return;
    }
    struct place *place = &choice->place;
    CHECK(strlen(file->path) < sizeof place->path);
    memcpy(place->path, file->path, strlen(file->path) + 1);
    place->inode = file->inode;
    place->offset = rng_below(choice->rng, file->len);
    if (choice->target == TARGET_SLOT || choice->target == TARGET_BOTH_SLOTS) { /* not the empty end of a block */
        place->offset = place->offset % LIMIT_BLOCK_BYTES % 160 + place->offset / LIMIT_BLOCK_BYTES * LIMIT_BLOCK_BYTES;
    } else if (choice->target == TARGET_LOG && rng_chance(choice->rng, 800)) {
        /* Aim at data: the start of the last non-empty block at or before the drawn offset. */
        uint64_t block = place->offset / LIMIT_BLOCK_BYTES;
        while (block > 0 && file->bytes[block * LIMIT_BLOCK_BYTES] == 0) {
            block--;
        }
        place->offset = block * LIMIT_BLOCK_BYTES + rng_below(choice->rng, 400);
    }
    place->mask = (uint8_t)(1u << rng_below(choice->rng, 8));
    place->target = choice->target;
}

static bool choose(struct rng *rng, const struct sim_disk *disk, struct place *place)
{
    static const enum target targets[] = {TARGET_SLOT, TARGET_BOTH_SLOTS, TARGET_SOLID, TARGET_LOG, TARGET_LOG};
    struct choice choice = {.rng = rng, .seen = 0, .target = targets[rng_below(rng, 5)]};
    sim_disk_each(disk, consider, &choice);
    *place = choice.place;
    return choice.seen > 0;
}

static void damage(struct sim_disk *disk, const struct place *place)
{
    sim_disk_flip(disk, place->inode, place->offset, place->mask);
    if (place->target == TARGET_BOTH_SLOTS) {
        sim_disk_flip(disk, place->inode, place->offset ^ LIMIT_BLOCK_BYTES, place->mask);
    }
}

/* ---- judging ---- */

static void fail(struct member *member, const struct place *place, const char *what)
{
    sim_fail(&member->cluster->world, "%s: a flipped bit in %s at %llu (target %d) %s", member->node->name, place->path,
             (unsigned long long)place->offset, (int)place->target, what);
}

/* Checks the result of a start after a bit flip. A segment's first two blocks never count as unwritten: one is the
 * header, and the other may hold the bootstrap entry. */
static void judge(struct member *member, const struct place *place, enum sim_block block, const struct look *sound,
                  const struct look *damaged, bool changed)
{
    struct counts *counts = &member->cluster->counts;
    bool never = place->target == TARGET_LOG && block == SIM_BLOCK_NEVER && place->offset >= 2 * LIMIT_BLOCK_BYTES;
    if (damaged->error != ERROR_NONE) {
        counts->flips_refused++;
        if (place->target == TARGET_SLOT) {
            fail(member, place, "wasn't repaired from the other copy");
        } else if (never) {
            fail(member, place, "is refused, though nothing was ever written there");
        } else if (damaged->error != ERROR_CORRUPT && damaged->error != ERROR_FOREIGN &&
                   damaged->error != ERROR_VERSION) {
            fail(member, place, "gives the wrong error");
        } else if (changed) {
            fail(member, place, "was refused, and the disk was changed");
        } else if (strstr(damaged->text.text, place->path) == nullptr) {
            fail(member, place, "was refused without naming the file");
        }
        return;
    }
    bool same = same_beginning(sound, damaged);
    if (same && damaged->n_entries == sound->n_entries) {
        *(place->target == TARGET_SLOT ? &counts->flips_repaired : &counts->flips_unused) += 1;
    } else if (place->target == TARGET_LOG && block == SIM_BLOCK_UNCERTAIN &&
               digest128_equal(&sound->rest, &damaged->rest)) {
        /* Damage to the log's tail looks like a torn write. It can also undo a truncation, which brings back the
         * replaced entries. */
        counts->flips_tail++;
    } else if (!same) {
        fail(member, place, "changed what is read");
    } else {
        fail(member, place, "silently loses acknowledged entries");
    }
}

static void try_one(struct member *member, const struct sim_disk *sound_disk, const struct look *sound,
                    struct look *damaged)
{
    struct cluster *cluster = member->cluster;
    struct place place;
    if (!choose(&cluster->rng, sound_disk, &place)) {
        return;
    }
    struct sim_disk *before = sim_disk_clone(sound_disk);
    damage(before, &place);
    struct sim_disk *after = sim_disk_clone(before);
    enum sim_block block =
        place.target == TARGET_LOG ? sim_disk_block(sound_disk, place.inode, place.offset) : SIM_BLOCK_NEVER;
    look_take(member, after, false, damaged);
    judge(member, &place, block, sound, damaged, damaged->error != ERROR_NONE && !sim_disk_equal(before, after));
    sim_disk_close(before);
    bool harmless = damaged->error == ERROR_NONE && damaged->n_entries == sound->n_entries;
    if (block != SIM_BLOCK_NEVER) {
        harmless = false; /* the flip may have destroyed a record that has no entries */
    }
    if (harmless && rng_chance(&cluster->rng, 500)) {
        sim_disk_close(member->node->disk);
        member->node->disk = after; /* the member goes on with the repaired or harmless one */
    } else {
        sim_disk_close(after);
    }
}

/* ---- what is missing, has another length, or can't be read ---- */

static void consider_any(void *arg, const struct sim_file_view *file)
{
    struct choice *choice = arg;
    bool ours = !ends_with(file->path, ".tmp") && strcmp(file->path, "lock") != 0;
    if (ours && rng_below(choice->rng, ++choice->seen) == 0) {
        CHECK(strlen(file->path) < sizeof choice->place.path);
        memcpy(choice->place.path, file->path, strlen(file->path) + 1);
        choice->place.inode = file->inode;
        choice->place.offset = file->len;
    }
}

static void choose_any(struct rng *rng, const struct sim_disk *disk, struct place *place)
{
    struct choice choice = {.rng = rng};
    sim_disk_each(disk, consider_any, &choice);
    *place = choice.place;
}

static void judge_loss(struct member *member, const struct place *place, const struct look *sound,
                       const struct look *damaged, bool changed)
{
    struct sim_world *world = &member->cluster->world;
    enum error expected = place->inode == 0 ? ERROR_IO : ERROR_CORRUPT; /* inode 0: a read error was injected */
    if (damaged->error == ERROR_NONE && !is_same(sound, damaged)) {
        sim_fail(world, "%s starts without %s, and has lost something", member->node->name, place->path);
    } else if (damaged->error != ERROR_NONE && damaged->error != expected) {
        sim_fail(world, "%s gives the wrong error without %s", member->node->name, place->path);
    } else if (damaged->error != ERROR_NONE && !damaged->opened && changed) {
        sim_fail(world, "%s refuses to start without %s, and changes the disk", member->node->name, place->path);
    }
    member->cluster->counts.losses_refused += damaged->error != ERROR_NONE;
}

/* Removes a file or directory. Storage must refuse to start and change nothing, unless it didn't need what is gone. */
static void try_loss(struct member *member, const struct sim_disk *sound_disk, const struct look *sound,
                     struct look *damaged)
{
    struct rng *rng = &member->cluster->rng;
    struct sim_disk *before = sim_disk_clone(sound_disk);
    struct place place;
    choose_any(rng, before, &place);
    char *slash = strchr(place.path, '/');
    if (slash != nullptr && rng_chance(rng, 100)) {
        *slash = '\0'; /* the directory, with everything */
    }
    sim_disk_remove(before, place.path);
    struct sim_disk *after = sim_disk_clone(before);
    look_take(member, after, false, damaged);
    judge_loss(member, &place, sound, damaged, !sim_disk_equal(before, after));
    sim_disk_close(before);
    sim_disk_close(after);
}

/* Resizes a file, or fails a read. Prefers early reads, which cover what a crash may have left half done. */
static void try_misread(struct member *member, const struct sim_disk *left, const struct look *sound, uint64_t reads,
                        struct look *damaged)
{
    struct rng *rng = &member->cluster->rng;
    struct sim_disk *before = sim_disk_clone(left);
    struct place place = {.path = "something that can't be read"};
    bool resized = rng_chance(rng, 300);
    if (resized) {
        choose_any(rng, before, &place);
        sim_disk_resize(before, place.inode, rng_below(rng, 2 * place.offset + 1));
    }
    struct sim_disk *after = sim_disk_clone(before);
    sim_disk_fail_read_at(after, resized ? 0 : rng_between(rng, 1, rng_between(rng, 1, reads)));
    look_take(member, after, false, damaged);
    judge_loss(member, &place, sound, damaged, !sim_disk_equal(before, after));
    sim_disk_close(before);
    sim_disk_close(after);
}

/* ---- a disk as its member left it ---- */

/* `batond inspect` sees what a start sees, and changes nothing. */
static void try_inspection(struct member *member, const struct sim_disk *left, const struct look *sound,
                           struct look *inspected)
{
    struct sim_disk *disk = sim_disk_clone(left);
    look_take(member, disk, true, inspected);
    if (!is_same(sound, inspected) || !sim_disk_equal(left, disk)) {
        sim_fail(&member->cluster->world, "%s is seen otherwise, or changed, by an inspection: %s", member->node->name,
                 inspected->text.text);
    }
    sim_disk_close(disk);
}

/* Interrupts a start by a power loss or an I/O error, and checks that the next start reads the same state. Aims at
 * the start's last 12 changes, where its repairs are. */
static void try_twice(struct member *member, const struct sim_disk *left, const struct look *sound, uint64_t changes,
                      struct look *again)
{
    struct rng *rng = &member->cluster->rng;
    struct sim_disk *disk = sim_disk_clone(left);
    uint64_t n = changes - rng_below(rng, changes < 12 ? changes : 12);
    bool power = rng_chance(rng, 300);
    if (power) {
        sim_disk_sync(disk); /* so the power loss can't undo the old process's unsynced changes */
        sim_disk_crash_at(disk, n);
    } else {
        sim_disk_fail_at(disk, n);
    }
    look_take(member, disk, false, again);
    look_take(member, disk, false, again);
    if (!is_same(sound, again)) {
        sim_fail(&member->cluster->world, "%s sees something else after a start that ended at change %llu by %s: %s",
                 member->node->name, (unsigned long long)n, power ? "a power loss" : "a failure", again->text.text);
    }
    sim_disk_close(disk);
}

void flip_try(struct member *member)
{
    struct look *looks = malloc(2 * sizeof *looks);
    CHECK(looks != nullptr);
    struct sim_disk *left = sim_disk_clone(member->node->disk);
    look_take(member, member->node->disk, false, &looks[0]);
    struct sim_disk_calls calls = sim_disk_calls(member->node->disk);
    if (looks[0].error == ERROR_NONE && looks[0].n_entries > 0) {
        try_twice(member, left, &looks[0], calls.changing, &looks[1]);
        sim_disk_sync(left); /* as a real start would do before reading */
        try_inspection(member, left, &looks[0], &looks[1]);
        for (uint64_t n = rng_between(&member->cluster->rng, 1, 3); n > 0; n--) {
            struct sim_disk *sound = sim_disk_clone(member->node->disk);
            try_one(member, sound, &looks[0], &looks[1]);
            try_loss(member, sound, &looks[0], &looks[1]);
            try_misread(member, left, &looks[0], calls.reading, &looks[1]);
            sim_disk_close(sound);
        }
    }
    sim_disk_close(left);
    free(looks);
}
