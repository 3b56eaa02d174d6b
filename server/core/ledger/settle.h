/* settle: keeps the ledger in the table's draft in step with its runs and requests. Private to core.
 *
 * Nothing here keeps the draft: that is left to the command. */
#ifndef BATON_CORE_LEDGER_SETTLE_H
#define BATON_CORE_LEDGER_SETTLE_H

#include "core/store/table.h"

int64_t firing_trigger_window_end_ms(const struct timetable_definition *definition, int64_t wall_ms);
/* An open record that nobody has asked for. */
struct firing_image firing_new(int64_t planned_s, int64_t window_end_ms);

/* Why a run that counts as an attempt did not succeed. */
enum firing_reason firing_reason_of_failure(const struct run_image *run);

/* Both may remove or merge records. */
void firing_settle(struct lock_table *table, size_t position);
void firing_close(struct lock_table *table, size_t position); /* an open one */

/* Something happened to a run with this occurrence (absent: none). Called before the draft is trimmed. */
void firing_follow(struct lock_table *table, struct slice occurrence);

/* ---- acquires ---- */

struct firing_request {
    const struct occurrence_key *key; /* its name is absent without an occurrence */
    const struct firing_facts *facts;
    struct slice holder;
    struct slice message;       /* of a refusal; absent: none */
    struct refusal_cause cause; /* kept only with a message */
    bool is_of_parent;          /* the reason of the refusal is passed on from a parent */
    bool is_overlap_skip;       /* the firing is skipped because an earlier run holds the lock */
    bool is_frozen_skip;        /* the host skips the firing, and was refused for a pause or drain */
};

/* They were resolved against the schedule's timetable, and are plausible. */
bool firing_facts_hold(const struct schedule_image *image, const struct firing_facts *facts);
bool firing_is_ahead(const struct occurrence_key *key, int64_t wall_ms);
bool firing_is_unplanned(const struct schedule_image *image, const struct occurrence_key *key,
                         const struct firing_facts *facts);
/* The granted record for which an acquire asks in place of the instant `key`, because other zone rules have moved that firing;
 * NULL: none. */
const struct firing_image *firing_granted_elsewhere(struct schedule_draft *draft, const struct occurrence_key *key,
                                                    const struct firing_facts *facts, bool is_named_by_service);
/* The trigger that an acquire named by the service may take; NULL: none. */
const struct firing_image *firing_waiting_trigger(const struct lock_table *table, bool knows_reruns);

/* The draft has the new run already. */
void firing_note_grant(struct lock_table *table, const struct firing_request *request);
/* Both need a timetable, send no event, and return whether the draft has changed. A refusal offers its reason to an
 * open record that has no attempt and no live grant; since rules 5, only until the window is over. */
bool firing_note_refusal(struct lock_table *table, const struct firing_request *request, enum firing_reason reason);
bool firing_note_unplanned(struct schedule_draft *draft, const struct firing_request *request);
/* After firing_note_refusal has recorded a decline: closes a trigger that a participant has skipped, with an event. */
void firing_follow_decline(struct lock_table *table, const struct occurrence_key *key);

#endif
