/* Stores the job lists. An index of *listings* maps a schedule id to the lists that contain it. */
#include "core/store/fleet.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* The bytes that a list and each of its jobs add to `state_bytes`, besides the texts. All nodes must count the same, so
 * these numbers are a fixed part of feature version 5; see model/schedule.h. */
#define COUNTED_LIST_BYTES    128u
#define COUNTED_LISTING_BYTES 40u

static struct job_list *list_at(uint64_t address)
{
    return (struct job_list *)(uintptr_t)address;
}

static const struct listing *listing_at(uint64_t address)
{
    return (const struct listing *)(uintptr_t)address;
}

/* ---- ordering ---- */

static int compare_hash_probe(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    uint64_t hash = *(const uint64_t *)probe;
    return (hash > list_at(address)->hash) - (hash < list_at(address)->hash);
}

static int compare_hashes(const void *unused, uint64_t a, uint64_t b)
{
    return compare_hash_probe(unused, &list_at(a)->hash, b);
}

static int compare_listings(const void *unused, uint64_t a, uint64_t b)
{
    int order = slice_compare(listing_at(a)->id, listing_at(b)->id);
    return order != 0 ? order : compare_hashes(unused, (uintptr_t)listing_at(a)->list, (uintptr_t)listing_at(b)->list);
}

/* Compares a schedule id with a listing, and never returns 0. The id sorts before all listings of that id, so a seek
 * stops at the first of them. */
static int compare_id_probe(const void *unused, const void *id, uint64_t address)
{
    (void)unused;
    return slice_compare(*(const struct slice *)id, listing_at(address)->id) <= 0 ? -1 : 1;
}

void job_lists_open(struct lock_table *table)
{
    static const struct ordered_order lists = {.compare = compare_hashes, .compare_probe = compare_hash_probe};
    static const struct ordered_order listings = {.compare = compare_listings, .compare_probe = compare_id_probe};
    ordered_init(&table->fleet.lists, &lists, nullptr);
    ordered_init(&table->fleet.listings, &listings, nullptr);
}

/* ---- one list ---- */

size_t job_list_size(const struct job_list *list)
{
    return list->n_jobs;
}

struct slice job_list_at(const struct job_list *list, size_t position)
{
    CHECK(position < list->n_jobs);
    return list->listings[position].id;
}

size_t job_list_rank(const struct job_list *list, struct slice id)
{
    size_t low = 0;
    for (size_t high = list->n_jobs; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(list->listings[middle].id, id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool job_list_has(const struct job_list *list, struct slice id)
{
    size_t rank = job_list_rank(list, id);
    return rank < list->n_jobs && slice_equal(list->listings[rank].id, id);
}

struct slice job_list_definition(const struct job_list *list, struct slice id)
{
    const struct slice all = list->image.definitions;
    return slice_is_present(all) ? (struct slice){.base = all.base + job_list_rank(list, id) * DEFINITION_DIGITS,
                                                  .len = DEFINITION_DIGITS}
                                 : all;
}

bool job_list_meets(const struct job_list *list, struct slice prefixes)
{
    for (struct slice prefix; prefixes_next(&prefixes, &prefix);) {
        size_t rank = job_list_rank(list, prefix);
        if (rank < list->n_jobs && slice_begins(list->listings[rank].id, prefix)) {
            return true;
        }
    }
    return false;
}

bool job_list_is_covered(const struct job_list *list, struct slice prefixes)
{
    size_t n_covered = 0;
    for (struct slice prefix; n_covered < list->n_jobs && prefixes_next(&prefixes, &prefix);) {
        if (!slice_begins(list->listings[n_covered].id, prefix)) {
            continue;
        }
        for (size_t high = list->n_jobs; n_covered < high;) {
            size_t middle = n_covered + (high - n_covered) / 2;
            if (slice_begins(list->listings[middle].id, prefix)) {
                n_covered = middle + 1;
            } else {
                high = middle;
            }
        }
    }
    return n_covered == list->n_jobs;
}

uint64_t job_list_count_bytes(const struct job_list_image *image, size_t n_jobs)
{
    return COUNTED_LIST_BYTES + n_jobs * COUNTED_LISTING_BYTES + image->jobs.len + image->definitions.len;
}

/* ---- the set of lists ---- */

struct job_list *job_lists_find(const struct lock_table *table, uint64_t hash)
{
    uint64_t address;
    return ordered_find(&table->fleet.lists, &hash, &address) ? list_at(address) : nullptr;
}

struct job_list *job_lists_add(struct lock_table *table, const struct job_list_image *image)
{
    size_t n_jobs;
    CHECK(job_lines_are_sound(image->jobs, &n_jobs));
    struct job_list *list = table_block_new(table, sizeof *list + n_jobs * sizeof list->listings[0] + image->jobs.len +
                                                       image->definitions.len);
    *list = (struct job_list){.block = list->block,
                              .image = *image,
                              .hash = job_lines_hash(image->jobs, image->definitions),
                              .n_jobs = n_jobs};
    list->image.jobs = text_keep((uint8_t *)&list->listings[n_jobs], image->jobs);
    list->image.definitions = text_keep((uint8_t *)&list->listings[n_jobs] + image->jobs.len, image->definitions);
    CHECK(ordered_insert(&table->fleet.lists, (uintptr_t)list));
    struct slice lines = list->image.jobs;
    for (size_t i = 0; i < n_jobs; i++) {
        list->listings[i].list = list;
        CHECK(lines_next(&lines, &list->listings[i].id));
        CHECK(ordered_insert(&table->fleet.listings, (uintptr_t)&list->listings[i]));
    }
    table->state_bytes += job_list_count_bytes(image, n_jobs);
    return list;
}

void job_lists_remove(struct lock_table *table, struct job_list *list)
{
    for (size_t i = 0; i < list->n_jobs; i++) {
        CHECK(ordered_remove(&table->fleet.listings, (uintptr_t)&list->listings[i]));
    }
    CHECK(ordered_remove(&table->fleet.lists, (uintptr_t)list));
    table->state_bytes -= job_list_count_bytes(&list->image, list->n_jobs);
    table_block_discard(table, &list->block);
}

struct listing_cursor job_lists_seek(const struct lock_table *table, struct slice schedule_id)
{
    return (struct listing_cursor){.at = ordered_seek(&table->fleet.listings, &schedule_id), .id = schedule_id};
}

struct job_list *job_lists_next(struct listing_cursor *cursor)
{
    uint64_t address;
    return ordered_next(&cursor->at, &address) && slice_equal(listing_at(address)->id, cursor->id)
               ? listing_at(address)->list
               : nullptr;
}

struct job_list *job_lists_next_of_all(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? list_at(address) : nullptr;
}
