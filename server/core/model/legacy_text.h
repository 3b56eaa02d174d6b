/* legacy_text: the only place where the server reads a message to learn a fact.
 *
 * State from before feature version 7, and requests of clients up to 0.6.0, have some facts only in the wording of a message.
 * Each function returns the field if it is stated, and reads the message otherwise. The wordings here are those of the released
 * programs, so they stay when a message is reworded. */
#ifndef BATON_CORE_MODEL_LEGACY_TEXT_H
#define BATON_CORE_MODEL_LEGACY_TEXT_H

#include "core/model/fleet.h"
#include "core/model/timetable.h"

/* Both results point into the texts of their argument. */
struct refusal_cause refusal_note_cause(const struct refusal_note *note);

struct rejection {
    enum rejection_kind kind; /* UNSTATED only if there is no rejection */
    struct slice text;
};
struct rejection agent_report_rejection(const struct agent_report *report);

static inline struct rejection agent_rejection(const struct agent_image *agent)
{
    const struct agent_report report = agent_report_of(agent);
    return agent_report_rejection(&report);
}

#endif
