/* verdict: how the checks of the six promises report their breaches. */
#ifndef BATON_FLEET_JUDGE_VERDICT_H
#define BATON_FLEET_JUDGE_VERDICT_H

#include "history.h"
#include "judge.h"

struct verdict {
    const struct history *history;
    void (*report)(void *context, const struct breach *breach);
    void *context;
};

/* Completes the breach with its text, and reports it. */
__attribute__((format(printf, 3, 4))) void verdict_report(const struct verdict *verdict, struct breach *breach,
                                                          const char *format, ...);

/* Returns the machine's host name for a breach's text. `machine` may be NONE. */
const char *verdict_name_host(const struct verdict *verdict, int machine);
const char *verdict_name_job(const struct verdict *verdict, int job);

/* Returns a breach that this grant has caused. Its excerpt of the journal begins at `from_ms`. */
struct breach breach_make_for_grant(const char *rule, const struct grant *grant, int64_t from_ms);

/* Each of these adds a tag, unless the breach already has it. */
void breach_tag(struct breach *breach, const char *tag);
void breach_tag_if(struct breach *breach, bool is_so, const char *tag);
void breach_tag_value(struct breach *breach, const char *prefix, const char *value);

/* These add tags for the kind of job, the kind of firing, and how a run ended. */
void breach_tag_spec(struct breach *breach, const struct job_spec *spec);
void breach_tag_firing(struct breach *breach, const struct firing *firing);
void breach_tag_end(struct breach *breach, const struct run *run);

/* Adds tags for the state and the cause that status shows. `finding` may be NULL. */
void breach_tag_finding(struct breach *breach, const struct finding *finding);

/* Adds tags for other clients that have declared the breach's job: a one-off run since an agent last ran the job, or a
 * clone with another job file. */
void breach_tag_declarers(struct breach *breach, const struct history *history);

/* Adds tags for the faults of the machine and the service between the breach's `from_ms` and `at_ms`. */
void breach_tag_faults(struct breach *breach, const struct history *history, int machine);

/* One check for each of the six promises. NAME_judge is in NAME.c. */
void once_judge(const struct verdict *verdict);
void one_at_a_time_judge(const struct verdict *verdict);
void in_order_judge(const struct verdict *verdict);
void nothing_lost_judge(const struct verdict *verdict);
void green_means_done_judge(const struct verdict *verdict);
void somebody_is_told_judge(const struct verdict *verdict);

/* Further parts of the promises. */
void late_starts_judge(const struct verdict *verdict);
void reboots_judge(const struct verdict *verdict);
void reboot_waits_judge(const struct verdict *verdict);
void stage_order_judge(const struct verdict *verdict);
void false_alarms_judge(const struct verdict *verdict, struct judge_counts *counts);
void reboot_alerts_judge(const struct verdict *verdict);
void named_hosts_judge(const struct verdict *verdict);
void safe_advice_judge(const struct verdict *verdict);
void seen_triggers_judge(const struct verdict *verdict);
void advice_judge(const struct verdict *verdict, struct judge_counts *counts);
void news_judge(const struct verdict *verdict);

#endif
