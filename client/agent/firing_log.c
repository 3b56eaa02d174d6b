/* What is logged of a firing. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"
#include "baton.h"

void firing_log_skip(struct agent *agent, const struct job_state *job_state, enum outcome_skip reason, int64_t firing_s,
                     const char *text)
{
    static const enum log_level levels[SKIP_KINDS] = {
        [SKIP_LOCK_HELD] = LOG_DEBUG,       [SKIP_GROUP_FULL] = LOG_DEBUG,
        [SKIP_OCCURRENCE_DONE] = LOG_DEBUG, [SKIP_ATTEMPTS_EXHAUSTED] = LOG_DEBUG,
        [SKIP_COOLING_DOWN] = LOG_DEBUG,    [SKIP_FROZEN] = LOG_DEBUG,
        [SKIP_DENIED] = LOG_ERROR,          [SKIP_INVALID] = LOG_ERROR,
        [SKIP_UNAVAILABLE] = LOG_WARNING,   [SKIP_MISSED] = LOG_WARNING,
        [SKIP_WINDOW_OVER] = LOG_WARNING,   [SKIP_STILL_RUNNING] = LOG_INFO,
        [SKIP_OTHER] = LOG_WARNING,
    };
    static const char *const sentences[SKIP_KINDS] = {
        [SKIP_UNAVAILABLE] = "lock service unavailable: ",
        [SKIP_MISSED] = "this node missed it",
        [SKIP_WINDOW_OVER] = "what it needs no longer fits into its window",
        [SKIP_STILL_RUNNING] = "the firing before it still runs here",
    };
    char message[BATON_NAME_MAX + 640];
    char instant[32];
    log_instant(firing_s, instant);
    if (strncmp(text, "schedule ", 9) == 0) { /* the service's own sentence */
        (void)snprintf(message, sizeof message, "%s", text);
    } else {
        (void)snprintf(message, sizeof message, "schedule %s skipped — %s%s", job_state->schedule,
                       sentences[reason] != NULL ? sentences[reason] : "", text);
    }
    log_event(&agent->log, levels[reason], message, "schedule", job_state->schedule, "occurrence", instant, "reason",
              outcome_skip_names[reason], NULL);
}

void firing_log_run(struct agent *agent, const struct job_state *job_state, const struct outcome *outcome)
{
    char instant[32];
    char duration[32];
    char token[32];
    char exit_code[16];
    log_instant(job_state->firing_s, instant);
    (void)snprintf(duration, sizeof duration, "%" PRIu64, outcome->duration_ms);
    (void)snprintf(token, sizeof token, "%" PRIu64, outcome->token);
    (void)snprintf(exit_code, sizeof exit_code, "%d", outcome->exit_code);
    log_event(&agent->log, outcome->run == RUN_SUCCEEDED ? LOG_INFO : LOG_WARNING, "job ended", "schedule",
              job_state->schedule, "occurrence", instant, "outcome", outcome_run_names[outcome->run], "duration_ms",
              duration, "exit_code", outcome->exit_code >= 0 ? exit_code : NULL, "token",
              outcome->token != 0 ? token : NULL, "reason", outcome->text[0] != 0 ? outcome->text : NULL, NULL);
}
