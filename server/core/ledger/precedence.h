/* precedence: which reason a firing without an attempt keeps when several apply. Private to core.
 *
 * An open record holds the reason with which it will be missed, at first nobody_asked. Each event offers a reason, and one table
 * says which reasons an event of that source may replace. */
#ifndef BATON_CORE_LEDGER_PRECEDENCE_H
#define BATON_CORE_LEDGER_PRECEDENCE_H

#include "core/model/firing.h"

enum reason_source {
    SOURCE_REFUSAL,          /* the service refused an acquire, other than for a drain or a skipped parent */
    SOURCE_FAILED_START,     /* a grant was abandoned with an exit code or a message */
    SOURCE_STOP,             /* an admin stopped the firing */
    SOURCE_DECLINE,          /* `declined` or `hosts_busy`, in an acquire or a release */
    SOURCE_SKIP_AFTER_GRANT, /* `skipped` in a release */
    SOURCE_SKIP_IN_STAGE,    /* `skipped` by a participant that declares a stage, in an acquire or a release */
    SOURCE_OVERLAP_SKIP,     /* an acquire with `skip_overlap` met an earlier run; since feature version 8 */
    SOURCE_UNUSED_GRANT,     /* a grant lapsed, or was abandoned without a report */
    SOURCE_SKIPPED_PARENT,   /* an acquire was refused because a parent was skipped */
    SOURCE_DRAINED_IN_QUEUE, /* the window closed on a participant that was drained while it waited; since feature version 6 */
    SOURCE_AFTER_REBOOT, /* any refusal of a firing that has waited for a reboot; since feature version 7 */
    SOURCE_NO_CANDIDATE, /* why no host tried to run it: a pause, an outage, a drain, or `skipped` in an acquire */
};

enum reason_source reason_source_of_refusal(enum firing_reason reason, bool is_of_parent);

/* Sets the record's reason if `source` takes precedence over the present one, and returns whether it does. */
bool firing_offer_reason(struct firing_image *record, enum reason_source source, enum firing_reason reason);

#endif
