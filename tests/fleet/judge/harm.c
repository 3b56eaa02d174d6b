/* Sorts the breaches into harm and explanation. Only explanation is listed, so a new rule counts as harm. */
#include <string.h>

#include "history.h"
#include "judge.h"

static const struct {
    const char *rule;
    const char *only_with; /* a tag that the breach must have, or NULL */
    const char *only_without;
} explanations[] = {
    /* The problem is shown, but in the wrong words. */
    {"5.cause-not-named", nullptr, nullptr},
    {"5.false-host", nullptr, nullptr},
    {"5.false-cause", nullptr, "repeats-success"},
    {"5.pause-not-shown", nullptr, "advises-trigger"},
    {"5.coming-halt-not-named", nullptr, nullptr},
    /* The advice does not help, and the problem stays in view. Promise 4 reports a run that is lost meanwhile. */
    {"5.advice-fails", nullptr, nullptr},
    {"5.advice-leads-nowhere", nullptr, nullptr},
    {"5.red-after-calm", nullptr, nullptr},
    /* An alert is needless or outdated. */
    {"5.drained-host-is-problem", nullptr, nullptr},
    {"5.reboot-raises-alert", nullptr, nullptr},
    {"6.problem-repeated", nullptr, nullptr},
    {"6.last-message-wrong", "problem-is-over", nullptr},
};

bool breach_is_harm(const struct breach *breach)
{
    for (size_t i = 0; i < _Countof(explanations); i++) {
        const char *with = explanations[i].only_with;
        const char *without = explanations[i].only_without;
        if (strcmp(breach->rule, explanations[i].rule) == 0) {
            return (with != nullptr && !text_has_name(breach->circumstances, with)) ||
                   (without != nullptr && text_has_name(breach->circumstances, without));
        }
    }
    return true;
}
