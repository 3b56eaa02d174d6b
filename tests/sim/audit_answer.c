/* Checks the responses. Each must be the outcome of a command that was applied after the request was sent, or a
 * refusal from a table that was current at some time after it was sent. */
#include "audit_private.h"

/* Returns the number of an unclaimed application that matches the response, or 0. Takes the oldest match, which
 * leaves the newer ones for attempts that began later. */
static size_t find_application(const struct audit *audit, const struct audit_answer *answer)
{
    size_t found = 0;
    for (size_t at = audit->asks[answer->ask].last_application; at != 0; at = audit->applications[at].previous) {
        const struct application *application = &audit->applications[at];
        if (application->index <= answer->times.index) {
            break;
        }
        if (!application->answered && application->fingerprint == answer->fingerprint) {
            found = at;
        }
    }
    return found;
}

/* The newest refusal without an entry that may be this answer; NULL: there is none. */
static const struct unlogged_refusal *find_refusal(const struct audit *audit, const struct audit_answer *answer)
{
    for (size_t at = audit->asks[answer->ask].last_refusal; at != 0; at = audit->refusals[at].previous) {
        const struct unlogged_refusal *refusal = &audit->refusals[at];
        if (refusal->at_ns >= answer->times.this_ns && refusal->fingerprint == answer->fingerprint) {
            return refusal;
        }
    }
    return nullptr;
}

void audit_answered(struct audit *audit, const struct audit_answer *answer)
{
    const struct unlogged_refusal *refusal = find_refusal(audit, answer);
    bool is_heartbeat = audit->asks[answer->ask].command.kind == CONTRACT_HEARTBEAT;
    if (refusal != nullptr && is_heartbeat) { /* a heartbeat may be answered from a stale table */
        audit->counts->heartbeats_unlogged++;
        audit_heartbeat_answered(audit, answer, refusal->index);
        return;
    }
    if (refusal != nullptr && refusal->index >= answer->times.index) {
        audit->counts->refusals_unlogged++;
        audit->floor = refusal->index > audit->floor ? refusal->index : audit->floor;
        return;
    }
    size_t number = find_application(audit, answer);
    bool is_declaration = audit->asks[answer->ask].command.kind == CONTRACT_PUT_TIMETABLE;
    if (number == 0 && is_declaration && answer->outcome->repeated) {
        audit->counts->declarations_unlogged++; /* the leader answered from its table */
        return;
    }
    if (number == 0 && answer->outcome->code == OUTCOME_OUTSIDE_WINDOW && audit->asks[answer->ask].waits &&
        audit_window_may_be_over(audit, &audit->asks[answer->ask].command)) {
        audit->counts->windows_closed++;
        return;
    }
    if (number == 0 && refusal != nullptr) {
        sim_fail(audit->world,
                 "this was refused at index %" PRIu64 ", and %" PRIu64 " had been applied before it was asked: %s",
                 refusal->index, answer->times.index, audit_tell(audit, &audit->asks[answer->ask]));
        return;
    }
    if (number == 0) {
        sim_fail(audit->world, "this was answered with %s, which didn't come out of it: %s",
                 outcome_code_name(answer->outcome->code), audit_tell(audit, &audit->asks[answer->ask]));
        return;
    }
    struct application *application = &audit->applications[number];
    application->answered = true;
    audit->floor = application->index > audit->floor ? application->index : audit->floor;
    if (is_heartbeat) {
        audit_heartbeat_answered(audit, answer, application->index);
    }
    if (answer->heard) {
        audit_believe_heard(audit, answer, number);
    }
}
