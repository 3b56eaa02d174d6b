/* Stores the history of admins' commands, and the acknowledgements (see actions.h). An action's *subject* is what it
 * applied to, such as a job. */
#include "core/store/actions.h"

#include "core/model/wall_end.h"
#include "core/store/draft.h"
#include "core/store/slab.h"
#include "core/store/view.h"

/* The bytes that an acknowledgement adds to `state_bytes`, besides its texts. All nodes must count the same, so this
 * number is a fixed part of feature version 6; see model/schedule.h. */
#define COUNTED_ACK_BYTES 200u

static struct table_action *action_at(uint64_t address)
{
    return (struct table_action *)(uintptr_t)address;
}

/* ---- comparison functions, whose search key (`probe`) is a `struct action_image` ---- */

static int probe_number(const void *unused, const void *probe, uint64_t address)
{
    (void)unused;
    uint64_t number = ((const struct action_image *)probe)->number;
    return (number > action_at(address)->image.number) - (number < action_at(address)->image.number);
}

static int compare_subjects(const struct action_image *a, const struct action_image *b)
{
    int order = action_is_setting(a->kind) - action_is_setting(b->kind);
    return order != 0 ? order : slice_compare(a->subject, b->subject);
}

static int probe_subject(const void *unused, const void *probe, uint64_t address)
{
    int order = compare_subjects(probe, &action_at(address)->image);
    return order != 0 ? order : probe_number(unused, probe, address);
}

static int order_by_number(const void *unused, uint64_t a, uint64_t b)
{
    return probe_number(unused, &action_at(a)->image, b);
}

static int order_by_subject(const void *unused, uint64_t a, uint64_t b)
{
    return probe_subject(unused, &action_at(a)->image, b);
}

void actions_open(struct lock_table *table)
{
    static const struct ordered_order numbers = {.compare = order_by_number, .compare_probe = probe_number};
    static const struct ordered_order subjects = {.compare = order_by_subject, .compare_probe = probe_subject};
    ordered_init(&table->fleet.actions, &numbers, nullptr);
    ordered_init(&table->fleet.actions_by_subject, &subjects, nullptr);
    ordered_init(&table->fleet.acks, &subjects, nullptr);
}

void actions_close(struct lock_table *table)
{
    ordered_close(&table->fleet.actions_by_subject);
    ordered_close_and_free(&table->fleet.actions);
    ordered_close_and_free(&table->fleet.acks);
}

struct table_action *actions_next(struct ordered_cursor *at)
{
    uint64_t address;
    return ordered_next(at, &address) ? action_at(address) : nullptr;
}

/* ---- allocation ---- */

static size_t action_text_bytes(const struct action_image *image)
{
    const struct origin *origin = &image->origin;
    return image->subject.len + image->host.len + origin->actor.len + origin->reason.len + origin->token_name.len +
           image->causes.len;
}

static struct table_action *action_new(const struct lock_table *table, const struct action_image *image)
{
    struct table_action *action = table_block_new(table, sizeof *action + action_text_bytes(image));
    struct action_image *kept = &action->image;
    struct slice *const texts[] = {&kept->subject,           &kept->host,  &kept->origin.actor, &kept->origin.reason,
                                   &kept->origin.token_name, &kept->causes};
    *kept = *image;
    uint8_t *at = action->texts;
    for (size_t i = 0; i < _Countof(texts); i++) {
        *texts[i] = text_keep(at, *texts[i]);
        at += texts[i]->len;
    }
    return action;
}

/* ---- recorded actions ---- */

static uint64_t class_count(const struct table_fleet *fleet, enum action_kind kind)
{
    return action_is_setting(kind) ? fleet->n_settings : fleet->actions.count - fleet->n_settings;
}

/* Returns the action that must be dropped before `image` can be recorded, or NULL if there is room. Actions have two
 * classes, operations and settings, and only those in the class of `image` count here. If the subject of `image` has
 * LIMIT_SUBJECT_ACTIONS actions, the result is the subject's oldest. Otherwise, if the class has LIMIT_ACTIONS in
 * total, the result is the oldest of the class. */
static struct table_action *actions_find_surplus(const struct table_fleet *fleet, const struct action_image *image)
{
    const struct action_image first = {.kind = image->kind, .subject = image->subject};
    const struct ordered *set = &fleet->actions_by_subject;
    if (ordered_rank(set, image) - ordered_rank(set, &first) >= LIMIT_SUBJECT_ACTIONS) {
        struct ordered_cursor of_subject = ordered_seek(set, &first);
        return actions_next(&of_subject);
    }
    if (class_count(fleet, image->kind) < LIMIT_ACTIONS) {
        return nullptr;
    }
    struct ordered_cursor at = ordered_first(&fleet->actions);
    struct table_action *oldest = actions_next(&at);
    while (action_is_setting(oldest->image.kind) != action_is_setting(image->kind)) {
        oldest = actions_next(&at);
    }
    return oldest;
}

static void actions_insert(struct lock_table *table, const struct action_image *image)
{
    struct table_fleet *fleet = &table->fleet;
    const struct table_action *action = action_new(table, image);
    CHECK(ordered_insert(&fleet->actions, (uintptr_t)action));
    CHECK(ordered_insert(&fleet->actions_by_subject, (uintptr_t)action));
    fleet->n_settings += action_is_setting(image->kind);
    fleet->last_action = image->number;
}

void actions_add(struct lock_table *table, struct action_image image)
{
    struct table_fleet *fleet = &table->fleet;
    image.number = fleet->last_action + 1;
    struct table_action *surplus = actions_find_surplus(fleet, &image);
    if (surplus != nullptr) {
        CHECK(ordered_remove(&fleet->actions, (uintptr_t)surplus));
        CHECK(ordered_remove(&fleet->actions_by_subject, (uintptr_t)surplus));
        fleet->n_settings -= action_is_setting(image.kind);
        table_block_discard(table, &surplus->block);
    }
    actions_insert(table, &image);
}

/* ---- acknowledgements ---- */

static uint64_t ack_count_bytes(const struct action_image *ack)
{
    return COUNTED_ACK_BYTES + action_text_bytes(ack);
}

const char *ack_bad_field(const struct action_image *ack)
{
    if (!slice_is_present(ack->origin.reason)) {
        return "reason";
    }
    return ack->causes.len == 0 || ack->causes.len % ACK_CAUSE_BYTES != 0 ? "causes" : nullptr;
}

uint64_t ack_ttl_ms(const struct action_image *ack)
{
    return ack->ttl_ms != 0 ? ack->ttl_ms : LIMIT_ACK_MS;
}

/* An acknowledgement stores no wall-clock end, so this function adds the TTL to the wall-clock time of its creation. If
 * the nodes had no agreed time at the creation, that sum may be too early. An early end is harmless: the job's problem
 * is only shown again. */
uint64_t ack_end_ms(const struct lock_table *table, const struct action_image *ack)
{
    uint64_t ttl_ms = ack_ttl_ms(ack);
    return wall_end_limit_deadline(&table->numbers, ack->at_ms + ttl_ms, ack->wall_ms + (int64_t)ttl_ms);
}

struct table_action *acks_find(const struct lock_table *table, struct slice job)
{
    uint64_t address;
    const struct action_image probe = {.kind = ACTION_ACK, .subject = job};
    return ordered_find(&table->fleet.acks, &probe, &address) ? action_at(address) : nullptr;
}

void acks_remove(struct lock_table *table, struct table_action *ack)
{
    if (ack != nullptr) {
        CHECK(ordered_remove(&table->fleet.acks, (uintptr_t)ack));
        table->state_bytes -= ack_count_bytes(&ack->image);
        table_block_discard(table, &ack->block);
    }
}

static void acks_remove_expired(struct lock_table *table)
{
    struct ordered_cursor at = ordered_first(&table->fleet.acks);
    for (struct table_action *ack = actions_next(&at), *next; ack != nullptr; ack = next) {
        next = actions_next(&at);
        if (ack_end_ms(table, &ack->image) > table->numbers.now_ms) {
            continue;
        }
        acks_remove(table, ack);
        if (next != nullptr) { /* the removal has invalidated the cursor */
            at = ordered_seek(&table->fleet.acks, &next->image);
            (void)actions_next(&at);
        }
    }
}

static bool acks_insert(struct lock_table *table, const struct action_image *ack, struct table_action *before)
{
    if ((before == nullptr && table->fleet.acks.count >= LIMIT_ACKS) ||
        !table_has_room_for(table, ack_count_bytes(ack))) {
        return false;
    }
    acks_remove(table, before);
    CHECK(ordered_insert(&table->fleet.acks, (uintptr_t)action_new(table, ack)));
    table->state_bytes += ack_count_bytes(ack);
    return true;
}

bool acks_put(struct lock_table *table, const struct action_image *ack)
{
    if (table->fleet.acks.count == LIMIT_ACKS) {
        acks_remove_expired(table);
    }
    return acks_insert(table, ack, acks_find(table, ack->subject));
}

/* ---- loading, checking and iteration ---- */

bool actions_load(struct lock_table *table, const struct action_image *image)
{
    if (image->at_ms > table->numbers.now_ms || !table_wall_is_sound(image->wall_ms)) {
        return false;
    }
    if (image->number == 0) {
        return image->kind == ACTION_ACK && ack_bad_field(image) == nullptr &&
               acks_find(table, image->subject) == nullptr && acks_insert(table, image, nullptr);
    }
    if (image->number <= table->fleet.last_action || image->number > LIMIT_NUMBER_MAX ||
        actions_find_surplus(&table->fleet, image) != nullptr) {
        return false;
    }
    actions_insert(table, image);
    return true;
}

uint64_t actions_check(const struct lock_table *table)
{
    uint64_t bytes = 0;
    struct ordered_cursor at = ordered_first(&table->fleet.acks);
    for (const struct table_action *ack; (ack = actions_next(&at)) != nullptr;) {
        bytes += ack_count_bytes(&ack->image);
    }
    CHECK(table->fleet.actions.count == table->fleet.actions_by_subject.count);
    ordered_check(&table->fleet.actions_by_subject);
    ordered_check(&table->fleet.acks);
    return bytes;
}

struct ordered_cursor actions_seek_after(const struct lock_table *table, uint64_t number)
{
    return ordered_seek(&table->fleet.actions, &(struct action_image){.number = number + 1});
}
