/* legacy_text: the only place where the server parses a human-readable message to learn a fact.
 *
 * State from before feature version 7, and requests without the optional fields, carry some facts only in the wording
 * of a message. Each function here returns the structured field if that is set, and parses the message otherwise. The
 * wordings that it looks for are those of released programs, so they must stay even if a message is reworded.
 *
 * A `refusal_note` records why an acquire was refused. */
#ifndef BATON_CORE_MODEL_LEGACY_TEXT_H
#define BATON_CORE_MODEL_LEGACY_TEXT_H

#include "core/model/fleet.h"
#include "core/model/timetable_image.h"

/* Returns the cause of a recorded refusal. Here and in agent_report_rejection, the slices in the result point into the
 * argument's strings. */
struct refusal_cause refusal_note_cause(const struct refusal_note *note);

struct rejection {
    enum rejection_kind kind; /* REJECTION_UNSTATED only if there is no rejection */
    struct slice text;
};
struct rejection agent_report_rejection(const struct agent_report *report);

static inline struct rejection agent_rejection(const struct agent_image *agent)
{
    const struct agent_report report = agent_report_of(agent);
    return agent_report_rejection(&report);
}

#endif
