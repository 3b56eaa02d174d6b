/* settle: updates the ledger in the table's draft when its firings are requested, refused, granted or finished. Private
 * to core.
 *
 * No function here stores the draft. The calling command does that. */
#ifndef BATON_CORE_LEDGER_SETTLE_H
#define BATON_CORE_LEDGER_SETTLE_H

#include "core/store/table.h"

int64_t firing_trigger_window_end_ms(const struct timetable_definition *definition, int64_t wall_ms);
/* Returns a new record for the instant `planned_s`. It is open, and has the reason `nobody_asked`. */
struct firing_image firing_new(int64_t planned_s, int64_t window_end_ms);

/* Why a run that counts as an attempt did not succeed. */
enum firing_reason firing_reason_of_failure(const struct run_image *run);

/* Derives the state of the record at `position` from the runs of its occurrence. This may remove or merge records,
 * which invalidates positions. */
void firing_settle(struct lock_table *table, size_t position);
/* Closes an open record as failed or missed, depending on its reason. This too may merge records. */
void firing_close(struct lock_table *table, size_t position);

/* Settles the record of `occurrence` after one of its runs has changed. Does nothing if `occurrence` is absent or has
 * no record. Call it before the draft is trimmed, which forgets old runs. */
void firing_follow(struct lock_table *table, struct slice occurrence);

/* ---- acquires ---- */

struct firing_request {
    const struct occurrence_key *key; /* the occurrence; its name is absent if the acquire has none */
    const struct firing_facts *facts;
    struct slice holder;
    struct slice message;       /* explains a refusal; absent: none */
    struct refusal_cause cause; /* stored only together with a message */
    bool is_of_parent;          /* the firing is skipped because a parent was skipped */
    bool is_overlap_skip;       /* the firing is skipped because an earlier run holds the lock */
    bool is_frozen_skip;        /* the host reported a skip, but was refused for a pause or drain */
    bool has_host_pause;        /* the participant's host has a pause of its own */
};

/* Whether the leader computed `facts` from the schedule's current timetable, and their values are plausible. */
bool firing_facts_hold(const struct schedule_image *image, const struct firing_facts *facts);
bool firing_is_ahead(const struct occurrence_key *key, int64_t wall_ms);
bool firing_is_unplanned(const struct schedule_image *image, const struct occurrence_key *key,
                         const struct firing_facts *facts);
/* Finds out whether the requested firing has already been granted at another instant than `key`, because the time
 * zone's rules were different then (see local_time.h). Returns the record of that grant, or NULL. If there is a record,
 * the acquire is treated as a request for the record's occurrence. */
const struct firing_image *firing_granted_elsewhere(struct schedule_draft *draft, const struct occurrence_key *key,
                                                    const struct firing_facts *facts, bool is_named_by_service);
/* Whether the cluster from before a restore may have run the requested firing (lost_periods.h). False for an
 * occurrence that no timetable plans, such as the start of the hour: it doesn't say when the job is due, and nothing
 * could report the refusal. */
bool firing_is_in_doubt(struct lock_table *table, const struct firing_request *request);
/* Records that an acquire was refused because firing_is_in_doubt, so that status reports the firing even if the saved
 * state didn't have its timetable. Returns whether the draft has changed. */
bool firing_note_doubt(struct lock_table *table, const struct firing_request *request);
/* Returns the oldest open trigger that has no live grant and whose window is not over, or NULL. An acquire that lets
 * the service name the occurrence may take this trigger. A trigger that reruns an earlier firing qualifies only if
 * `knows_reruns` is set. */
const struct firing_image *firing_waiting_trigger(const struct lock_table *table, bool knows_reruns);

/* Records a grant in its firing's record. A missing record is created if the occurrence is an instant in whole seconds
 * that matches the request's facts. The draft must already contain the new run. */
void firing_note_grant(struct lock_table *table, const struct firing_request *request);
/* Records why an acquire was refused, unless the firing's record has a reason that takes precedence (see precedence.h).
 * A missing record may be created. The reason is stored only in an open record without an attempt or a live grant, and
 * from feature version 5 on, only until the firing's window has ended.
 *
 * This function and the next two need a timetable, send no event, and return whether the draft has changed. */
bool firing_note_refusal(struct lock_table *table, const struct firing_request *request, enum firing_reason reason);
/* Records that the request was refused for its TTL, if the firing is waiting and no host is known to have requested it.
 * A missing record may be created. */
bool firing_note_ttl_refusal(struct lock_table *table, const struct firing_request *request, enum ttl_refusal refusal);
/* If the timetable does not plan the requested instant, stores the occurrence and the holder as the timetable's last
 * unplanned request. Does nothing if the same occurrence is already stored. */
bool firing_note_unplanned(struct schedule_draft *draft, const struct firing_request *request);
/* Records that a pause of the job `parent` holds the firing back, with the message that a refusal would leave. Does
 * nothing if the record has another reason than `nobody_asked`. */
void firing_note_paused_parent(struct lock_table *table, struct firing_image *record, struct slice parent);
/* Call this after `firing_note_refusal` has recorded that a host declined the firing. If a participant has skipped a
 * trigger, this closes the trigger's record, which sends an event. */
void firing_follow_decline(struct lock_table *table, const struct occurrence_key *key);

#endif
