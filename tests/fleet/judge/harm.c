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
    {"5.cause-not-named", NULL, NULL},
    {"5.false-host", NULL, NULL},
    {"5.false-cause", NULL, "repeats-success"},
    {"5.pause-not-shown", NULL, "advises-trigger"},
    {"5.coming-halt-not-named", NULL, NULL},
    /* The advice does not help, and the problem stays in view. Promise 4 reports a run that is lost meanwhile. */
    {"5.advice-fails", NULL, NULL},
    {"5.advice-leads-nowhere", NULL, NULL},
    {"5.red-after-calm", NULL, NULL},
    /* An alert is needless or outdated. */
    {"5.drained-host-is-problem", NULL, NULL},
    {"5.reboot-raises-alert", NULL, NULL},
    {"6.problem-repeated", NULL, NULL},
    {"6.last-message-wrong", "problem-is-over", NULL},
    /* The notifier has announced a problem of the nodes, and takes it back too early. No job is hidden. */
    {"6.false-recovery", "cluster", NULL},
};

bool breach_is_harm(const struct breach *breach)
{
    for (size_t i = 0; i < sizeof explanations / sizeof *explanations; i++) {
        const char *with = explanations[i].only_with;
        const char *without = explanations[i].only_without;
        if (strcmp(breach->rule, explanations[i].rule) == 0) {
            return (with != NULL && !text_has_name(breach->circumstances, with)) ||
                   (without != NULL && text_has_name(breach->circumstances, without));
        }
    }
    return true;
}
