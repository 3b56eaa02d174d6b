#include "judge.h"

#include "verdict.h"

struct judge_counts judge_journal(const struct journal *journal,
                                  void (*report)(void *context, const struct breach *breach), void *context)
{
    struct arena arena = {0};
    struct history *history = arena_allocate(&arena, 1, sizeof *history);
    history->journal = journal;
    history->arena = &arena;
    hosts_derive(history);
    jobs_derive(history);
    grants_derive(history);
    firings_derive(history);
    probes_derive(history);
    seen_triggers_derive(history);
    halts_derive(history);
    holds_derive(history);
    stages_derive(history);

    const struct verdict verdict = {history, report, context};
    struct judge_counts counts = {0};
    once_judge(&verdict);
    late_starts_judge(&verdict);
    one_at_a_time_judge(&verdict);
    reboots_judge(&verdict);
    reboot_waits_judge(&verdict);
    in_order_judge(&verdict);
    stage_order_judge(&verdict);
    nothing_lost_judge(&verdict);
    green_means_done_judge(&verdict);
    false_alarms_judge(&verdict, &counts);
    reboot_alerts_judge(&verdict);
    named_hosts_judge(&verdict);
    safe_advice_judge(&verdict);
    seen_triggers_judge(&verdict);
    advice_judge(&verdict, &counts);
    somebody_is_told_judge(&verdict);
    news_judge(&verdict);
    arena_free(&arena);
    return counts;
}
