/* Decides which reason is recorded for a firing that has not started. A *source* is the kind of event that offers a new
 * reason (see precedence.h). */
#include "core/ledger/precedence.h"

#define REASON(name) (1u << FIRING_REASON_##name)
#define ANY_REASON   UINT32_MAX
static_assert(FIRING_REASONS <= 32, "a set of reasons has one bit for each");

/* The reasons that each source replaces. Old logs are replayed with this table, so a row can change only under a new
 * feature version. */
static const uint32_t replaces[] = {
    [SOURCE_REFUSAL] = ANY_REASON,
    [SOURCE_FAILED_START] = ANY_REASON,
    [SOURCE_STOP] = ANY_REASON & ~REASON(SKIPPED),
    [SOURCE_DECLINE] = ANY_REASON & ~REASON(COULD_NOT_START),
    /* The host got the lock before it skipped the firing, so an obstacle that it had waited for no longer explains the
     * miss. But a skip raises no alert, so `skipped` must not replace a reason that shows a problem. */
    [SOURCE_SKIP_AFTER_GRANT] = ANY_REASON & ~(REASON(COULD_NOT_START) | REASON(DECLINED) | REASON(SERVICE_DOWN)),
    /* Later stages wait for the participant until its record has the reason `skipped`, so the skip always wins. */
    [SOURCE_SKIP_IN_STAGE] = ANY_REASON,
    /* The host skips the firing because an earlier run holds the lock. But the two excluded reasons show that the lock
     * was free for this firing at some point, so they explain the miss better, and stay. */
    [SOURCE_OVERLAP_SKIP] = ANY_REASON & ~(REASON(COULD_NOT_START) | REASON(DECLINED)),
    [SOURCE_UNUSED_GRANT] = REASON(NOBODY_ASKED) | REASON(DRAINED) | REASON(SKIPPED),
    [SOURCE_SKIPPED_PARENT] = REASON(NOBODY_ASKED) | REASON(DEPENDENCY),
    [SOURCE_DRAINED_IN_QUEUE] = REASON(GROUP_FULL) | REASON(STAGE),
    [SOURCE_DRAIN_AFTER_PAUSE] = REASON(FROZEN),
    [SOURCE_AFTER_REBOOT] = REASON(REBOOTING),
    [SOURCE_NO_CANDIDATE] = REASON(NOBODY_ASKED),
};

enum reason_source reason_source_of_refusal(enum firing_reason reason, bool is_of_parent)
{
    switch (reason) {
    case FIRING_REASON_DRAINED:
    case FIRING_REASON_SKIPPED:
        return is_of_parent ? SOURCE_SKIPPED_PARENT : SOURCE_NO_CANDIDATE;
    case FIRING_REASON_DECLINED:
    case FIRING_REASON_HOSTS_BUSY:
    case FIRING_REASON_REBOOTING:
        return SOURCE_DECLINE;
    default:
        return SOURCE_REFUSAL;
    }
}

bool firing_offer_reason(struct firing_image *record, enum reason_source source, enum firing_reason reason)
{
    bool takes_precedence = (replaces[source] & 1u << record->reason) != 0;
    if (takes_precedence) {
        record->reason = reason;
    }
    return takes_precedence;
}
