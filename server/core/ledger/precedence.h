/* precedence: decides which reason is recorded for a firing that has not started, when several apply. Private to core.
 *
 * An open record holds the reason with which it will be missed if it never starts, at first `nobody_asked`. Each
 * refusal, abandoned grant, stop or tick *offers* a new reason. A table in precedence.c lists, for each source of an
 * offer, the reasons that it may replace. */
#ifndef BATON_CORE_LEDGER_PRECEDENCE_H
#define BATON_CORE_LEDGER_PRECEDENCE_H

#include "core/model/firing.h"

enum reason_source {
    SOURCE_REFUSAL,           /* the service refused an acquire, and none of the sources below applies */
    SOURCE_FAILED_START,      /* a grant was abandoned with an exit code or a message */
    SOURCE_STOP,              /* an admin stopped the firing */
    SOURCE_DECLINE,           /* a host reported `declined` or `hosts_busy`, or was refused as `rebooting` */
    SOURCE_SKIP_AFTER_GRANT,  /* a host reported `skipped` in a release */
    SOURCE_SKIP_IN_STAGE,     /* a participant with a stage reported `skipped`, in an acquire or a release */
    SOURCE_OVERLAP_SKIP,      /* an acquire with `skip_overlap` found an earlier run; since feature version 8 */
    SOURCE_UNUSED_GRANT,      /* a grant lapsed, or was abandoned without a report */
    SOURCE_SKIPPED_PARENT,    /* an acquire was refused because a parent was skipped */
    SOURCE_DRAINED_IN_QUEUE,  /* a waiting participant was drained, and its window closed; since feature version 6 */
    SOURCE_DRAIN_AFTER_PAUSE, /* a drained host was refused after a pause had ended; since feature version 10 */
    SOURCE_AFTER_REBOOT,      /* any refusal while the reason is `rebooting`; since feature version 7 */
    SOURCE_NO_CANDIDATE,      /* no host tried to run the firing: a pause, outage, drain, or `skipped` in an acquire */
};

enum reason_source reason_source_of_refusal(enum firing_reason reason, bool is_of_parent);

/* Sets the record's reason to `reason` if `source` may replace the current reason. Returns whether it may. */
bool firing_offer_reason(struct firing_image *record, enum reason_source source, enum firing_reason reason);

#endif
