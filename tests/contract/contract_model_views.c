#include "contract_model_private.h"

#include <stdlib.h>
#include <string.h>

/* model_schedule for a const model. */
static const struct contract_schedule *schedule_of(const struct contract_model *model, const char *id)
{
    return model_schedule((struct contract_model *)model, id);
}

void contract_model_count(const struct contract_model *model, struct contract_counts *counts)
{
    *counts = model->counts;
    counts->now_ms = model->now_ms;
    counts->wall_ms = model->wall_ms;
    counts->next_token = model->next_token;
    counts->next_end_ms = UINT64_MAX;
    uint64_t forget_ms = UINT64_MAX;
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        const struct contract_schedule *schedule = &model->schedules[i];
        counts->schedules += schedule->id[0] != '\0';
        counts->policies += schedule->has_policy;
        counts->timetables += schedule->has_timetable;
        counts->held += model_live(schedule);
        forget_ms = model_forget_ms(schedule) < forget_ms ? model_forget_ms(schedule) : forget_ms;
        for (size_t j = 0; j < schedule->n_runs; j++) {
            const struct contract_run *run = &schedule->runs[j];
            if (run->has_slot && run->deadline_ms < counts->next_end_ms) {
                counts->next_end_ms = run->deadline_ms;
            }
        }
    }
    for (int i = 0; i < CONTRACT_GROUPS; i++) {
        counts->groups += model->groups[i].name[0] != '\0';
    }
    for (int i = 0; i < CONTRACT_FREEZES; i++) {
        const struct contract_freeze *freeze = &model->freezes[i];
        counts->freezes += freeze->scope[0] != '\0';
        if (freeze->scope[0] != '\0' && freeze->deadline_ms < counts->next_end_ms) {
            counts->next_end_ms = freeze->deadline_ms;
        }
    }
    for (size_t i = 0; i < model->n_agents; i++) {
        counts->agents_up += model_agent_is(&model->agents[i], "up");
    }
    counts->agents = model->n_agents;
    counts->drains = model->n_drains;
    if (model->n_drains > 0 && model_next_drain_to_end(model)->deadline_ms < counts->next_end_ms) {
        counts->next_end_ms = model_next_drain_to_end(model)->deadline_ms;
    }
    counts->next_change_ms = forget_ms < counts->next_end_ms ? forget_ms : counts->next_end_ms;
}

struct contract_entry contract_model_time(const struct contract_model *model)
{
    return (struct contract_entry){.index = model->index,
                                   .now_ms = model->now_ms,
                                   .wall_ms = model->wall_ms,
                                   .no_growth = model->no_growth,
                                   .wall_is_agreed = model->wall_is_agreed};
}

static size_t insert_name(const char **names, size_t n, const char *name)
{
    if (name[0] == '\0') {
        return n;
    }
    size_t at = n;
    for (; at > 0 && strcmp(names[at - 1], name) > 0; at--) {
        names[at] = names[at - 1];
    }
    names[at] = name;
    return n + 1;
}

size_t contract_model_schedules(const struct contract_model *model, const char *ids[CONTRACT_SCHEDULES])
{
    size_t n = 0;
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        n = insert_name(ids, n, model->schedules[i].id);
    }
    return n;
}

size_t contract_model_groups(const struct contract_model *model, const char *names[CONTRACT_GROUPS])
{
    size_t n = 0;
    for (int i = 0; i < CONTRACT_GROUPS; i++) {
        n = insert_name(names, n, model->groups[i].name);
    }
    return n;
}

size_t contract_model_freezes(const struct contract_model *model, const char *scopes[CONTRACT_FREEZES])
{
    size_t n = 0;
    for (int i = 0; i < CONTRACT_FREEZES; i++) {
        n = insert_name(scopes, n, model->freezes[i].scope);
    }
    return n;
}

size_t contract_model_hosts(const struct contract_model *model, const char *names[CONTRACT_HOSTS])
{
    size_t n = 0;
    for (size_t i = 0; i < model->n_drains; i++) {
        n = insert_name(names, n, model->drains[i].scope);
    }
    for (size_t i = 0; i < model->n_agents; i++) {
        const char *host = model->agents[i].host;
        if ((i == 0 || !model_text_equal(host, model->agents[i - 1].host)) && model_drain(model, host) == nullptr) {
            n = insert_name(names, n, host);
        }
    }
    return n;
}

size_t contract_model_runs(const struct contract_model *model, const char *schedule, const struct contract_run **runs)
{
    const struct contract_schedule *found = schedule_of(model, schedule);
    *runs = found == nullptr ? nullptr : found->runs;
    return found == nullptr ? 0 : found->n_runs;
}

size_t contract_model_holders(const struct contract_model *model, const char *schedule,
                              const struct contract_run *holders[CONTRACT_SLOTS])
{
    const struct contract_schedule *found = schedule_of(model, schedule);
    size_t n = 0;
    for (size_t i = 0; found != nullptr && i < found->n_runs; i++) {
        const struct contract_run *run = &found->runs[i];
        if (!run->has_slot) {
            continue;
        }
        REQUIRE(n < CONTRACT_SLOTS);
        size_t at = n++;
        for (; at > 0 && holders[at - 1]->deadline_ms > run->deadline_ms; at--) {
            holders[at] = holders[at - 1];
        }
        holders[at] = run;
    }
    return n;
}

bool contract_model_policy(const struct contract_model *model, const char *schedule,
                           struct contract_policy_answer *policy)
{
    const struct contract_schedule *found = schedule_of(model, schedule);
    if (found == nullptr || !found->has_policy) {
        return false;
    }
    uint64_t since_ms = found->created_ms;
    if (found->has_success && found->last_success_ms > since_ms) {
        since_ms = found->last_success_ms;
    }
    *policy = (struct contract_policy_answer){.policy = found->policy,
                                              .has_success = found->has_success,
                                              .last_success_wall_ms = found->last_success_wall_ms,
                                              .overdue_ms = UINT64_MAX};
    if (found->policy.expected_every_ms != 0) {
        uint64_t due_ms = since_ms + found->policy.expected_every_ms;
        uint64_t down_ms = model_downtime_since(model, since_ms);
        policy->overdue_ms = due_ms > down_ms ? due_ms - down_ms : 0;
    }
    return true;
}

bool contract_model_group(const struct contract_model *model, const char *name, struct contract_group_answer *group)
{
    const struct contract_group *found = model_group((struct contract_model *)model, name);
    if (found == nullptr) {
        return false;
    }
    *group = (struct contract_group_answer){.group = *found, .held = model_group_held(model, name)};
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        const struct contract_schedule *schedule = &model->schedules[i];
        group->schedules += schedule->has_policy && model_text_equal(schedule->policy.group, name);
        group->schedules += model_text_equal(schedule->rolling.constraints.group, name);
    }
    return true;
}

bool contract_model_freeze(const struct contract_model *model, const char *scope, struct contract_freeze *freeze)
{
    for (int i = 0; i < CONTRACT_FREEZES; i++) {
        if (model_text_equal(model->freezes[i].scope, scope)) {
            *freeze = model->freezes[i];
            return true;
        }
    }
    return false;
}

bool contract_model_is_frozen(const struct contract_model *model, const char *schedule)
{
    return model_freeze_of(model, schedule) != nullptr;
}

static int compare_numbers(const void *a, const void *b)
{
    const uint64_t *left = a;
    const uint64_t *right = b;
    return *left < *right ? -1 : *left > *right;
}

/* Returns the percentile by the nearest-rank method. */
static uint64_t nearest_rank(const uint64_t *sorted, size_t n, size_t percent)
{
    size_t rank = 1;
    while (rank * 100 < percent * n) {
        rank++;
    }
    return sorted[rank - 1];
}

void contract_model_durations(const struct contract_model *model, const char *schedule,
                              struct contract_durations *durations)
{
    const struct contract_run *runs;
    size_t n_runs = contract_model_runs(model, schedule, &runs);
    uint64_t lengths[CONTRACT_KEPT_RUNS + CONTRACT_SLOTS + 1];
    const struct contract_run *last = nullptr;
    *durations = (struct contract_durations){0};
    for (size_t i = 0; i < n_runs; i++) {
        enum contract_result outcome = runs[i].outcome;
        if (outcome != CONTRACT_RUNNING && outcome != CONTRACT_ABANDONED && outcome != CONTRACT_REVOKED &&
            model_run_counts(&runs[i]) && !runs[i].has_expired_as_planned) {
            lengths[durations->n_runs++] = contract_run_duration_ms(&runs[i]);
            last = last == nullptr || contract_run_ended_before(last, &runs[i]) ? &runs[i] : last;
        }
    }
    if (last != nullptr) {
        qsort(lengths, durations->n_runs, sizeof lengths[0], compare_numbers);
        durations->p50_ms = nearest_rank(lengths, durations->n_runs, 50);
        durations->p95_ms = nearest_rank(lengths, durations->n_runs, 95);
        durations->p99_ms = nearest_rank(lengths, durations->n_runs, 99);
        durations->last_ms = contract_run_duration_ms(last);
    }
}

bool contract_run_ended_before(const struct contract_run *a, const struct contract_run *b)
{
    return a->ended_ms != b->ended_ms ? a->ended_ms < b->ended_ms : a->token < b->token;
}

const char *contract_result_name(enum contract_result result)
{
    static const char *const names[] = {"none",      "running", "succeeded", "failed",
                                        "abandoned", "expired", "revoked",   "ended"};
    return names[result];
}
