#include "contract_model_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

[[noreturn]] void model_fail(const char *condition)
{
    (void)fprintf(stderr, "the model is wrong: %s\n", condition);
    abort();
}

struct contract_model *contract_model_open(uint64_t (*rule_of)(const struct contract_definition *))
{
    struct contract_model *model = calloc(1, sizeof *model);
    REQUIRE(model != nullptr);
    model->next_token = 1;
    model->rules = CONTRACT_RULES;
    model->rule_of = rule_of;
    return model;
}

struct contract_model *contract_model_copy(const struct contract_model *model)
{
    struct contract_model *copy = malloc(sizeof *copy);
    REQUIRE(copy != nullptr);
    *copy = *model;
    return copy;
}

void contract_model_close(struct contract_model *model)
{
    free(model);
}

void contract_model_set_rules(struct contract_model *model, uint32_t version)
{
    model->rules = version;
}

void contract_model_raise_rules(struct contract_model *model, uint32_t version)
{
    if (version > model->rules) {
        contract_model_set_rules(model, version);
    }
}

/* ---- finding ---- */

void model_text(char to[CONTRACT_TEXT], const char *from)
{
    REQUIRE(strlen(from) < CONTRACT_TEXT);
    memset(to, 0, CONTRACT_TEXT);
    memcpy(to, from, strlen(from));
}

bool model_text_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

struct contract_schedule *model_schedule(struct contract_model *model, const char *id)
{
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        if (model_text_equal(model->schedules[i].id, id)) {
            return &model->schedules[i];
        }
    }
    return nullptr;
}

struct contract_schedule *model_schedule_make(struct contract_model *model, const char *id)
{
    struct contract_schedule *schedule = model_schedule(model, id);
    if (schedule == nullptr) {
        schedule = model_schedule(model, "");
        REQUIRE(schedule != nullptr);
        memset(schedule, 0, sizeof *schedule);
        model_text(schedule->id, id);
    }
    return schedule;
}

struct contract_run *model_run(struct contract_schedule *schedule, uint64_t token)
{
    for (size_t i = 0; schedule != nullptr && i < schedule->n_runs; i++) {
        if (schedule->runs[i].token == token) {
            return &schedule->runs[i];
        }
    }
    return nullptr;
}

struct contract_run *model_endless_run(struct contract_schedule *schedule, const char *holder)
{
    for (size_t i = 0; schedule != nullptr && i < schedule->n_runs; i++) {
        struct contract_run *run = &schedule->runs[i];
        if (run->has_slot && run->body.is_endless && model_text_equal(run->body.holder, holder)) {
            return run;
        }
    }
    return nullptr;
}

bool model_is_same_occurrence(const char *a, const char *b)
{
    struct contract_instant left = contract_instant_read(a);
    struct contract_instant right = contract_instant_read(b);
    if (left.is_valid && right.is_valid) {
        return contract_instant_compare(left, right) == 0;
    }
    return model_text_equal(a, b);
}

struct contract_occurrence *model_occurrence(struct contract_schedule *schedule, const char *text)
{
    struct contract_instant instant = contract_instant_read(text);
    for (size_t i = 0; schedule != nullptr && i < schedule->n_occurrences; i++) {
        struct contract_occurrence *occurrence = &schedule->occurrences[i];
        bool is_same = instant.is_valid && occurrence->instant.is_valid
                           ? contract_instant_compare(instant, occurrence->instant) == 0
                           : model_text_equal(occurrence->text, text);
        if (is_same) {
            return occurrence;
        }
    }
    return nullptr;
}

struct contract_occurrence *model_remember(struct contract_schedule *schedule, const char *text)
{
    struct contract_occurrence *occurrence = model_occurrence(schedule, text);
    if (occurrence == nullptr) {
        REQUIRE(schedule->n_occurrences < MODEL_OCCURRENCES);
        occurrence = &schedule->occurrences[schedule->n_occurrences++];
        *occurrence = (struct contract_occurrence){.instant = contract_instant_read(text)};
        model_text(occurrence->text, text);
    }
    return occurrence;
}

struct contract_group *model_group(struct contract_model *model, const char *name)
{
    for (int i = 0; i < CONTRACT_GROUPS; i++) {
        if (model_text_equal(model->groups[i].name, name)) {
            return &model->groups[i];
        }
    }
    return nullptr;
}

size_t model_live(const struct contract_schedule *schedule)
{
    size_t live = 0;
    for (size_t i = 0; i < schedule->n_runs; i++) {
        live += schedule->runs[i].has_slot;
    }
    return live;
}

static bool is_in_scope(const char *scope, const char *schedule)
{
    size_t len = strlen(scope);
    if (scope[len - 1] == '*') {
        return strncmp(scope, schedule, len - 1) == 0;
    }
    return model_text_equal(scope, schedule);
}

/* Whether scope `a` is wider than `b`, given that both cover one schedule. A prefix is wider than an exact id, and a
 * shorter prefix is wider than a longer one. */
static bool is_wider(const char *a, const char *b)
{
    bool is_prefix = a[strlen(a) - 1] == '*';
    return is_prefix && (b[strlen(b) - 1] != '*' || strlen(a) < strlen(b));
}

void model_set_wall_end(const struct contract_model *model, struct contract_freeze *freeze)
{
    freeze->has_wall_end = model->wall_is_agreed && freeze->ttl_ms != 0;
    if (freeze->has_wall_end) {
        freeze->end_wall_ms = model->wall_ms + (int64_t)(freeze->deadline_ms - model->now_ms);
    }
}

uint64_t contract_model_time_left_ms(const struct contract_model *model, const struct contract_freeze *freeze)
{
    int64_t left_ms = (int64_t)freeze->deadline_ms - (int64_t)model->now_ms;
    if (freeze->has_wall_end && model->wall_is_agreed && freeze->end_wall_ms - model->wall_ms < left_ms) {
        left_ms = freeze->end_wall_ms - model->wall_ms;
    }
    return left_ms > 0 ? (uint64_t)left_ms : 0;
}

static uint64_t freeze_end_ms(const struct contract_model *model, const struct contract_freeze *freeze)
{
    uint64_t end_ms = model->now_ms + contract_model_time_left_ms(model, freeze);
    return end_ms < freeze->deadline_ms ? end_ms : freeze->deadline_ms;
}

static const struct contract_freeze *freeze_over(const struct contract_model *model, const char *schedule)
{
    const struct contract_freeze *last = nullptr;
    for (int i = 0; i < CONTRACT_FREEZES; i++) {
        const struct contract_freeze *freeze = &model->freezes[i];
        if (freeze->scope[0] == '\0' || !is_in_scope(freeze->scope, schedule)) {
            continue;
        }
        uint64_t end_ms = freeze_end_ms(model, freeze);
        bool is_later = last == nullptr || end_ms > freeze_end_ms(model, last) ||
                        (end_ms == freeze_end_ms(model, last) && is_wider(freeze->scope, last->scope));
        last = is_later ? freeze : last;
    }
    return last;
}

const struct contract_freeze *model_freeze_of(const struct contract_model *model, const char *schedule)
{
    const struct contract_freeze *own = freeze_over(model, schedule);
    return own != nullptr ? own : freeze_over(model, model_job_of(model, schedule));
}

bool model_has_host_pause(const struct contract_model *model, const struct contract_schedule *member)
{
    size_t job_len = strlen(member->rolling.constraints.job);
    for (int i = 0; job_len > 0 && i < CONTRACT_FREEZES; i++) {
        const char *scope = model->freezes[i].scope;
        if (strcspn(scope, "*") > job_len + 1 && is_in_scope(scope, member->id)) {
            return true;
        }
    }
    return false;
}

bool model_firing_is_host_paused(const struct contract_firing *firing)
{
    return firing->has_host_pause && firing->reason != nullptr && model_text_equal(firing->reason, "frozen");
}

/* ---- events ---- */

struct contract_event *model_tell(struct contract_model *model, enum contract_event_kind kind, const char *name)
{
    REQUIRE(model->n_events < CONTRACT_EVENTS);
    struct contract_event *event = &model->events[model->n_events++];
    memset(event, 0, sizeof *event);
    event->kind = kind;
    model_text(event->name, name);
    return event;
}

struct contract_event *model_tell_run(struct contract_model *model, enum contract_event_kind kind,
                                      const struct contract_run *run)
{
    struct contract_event *event = model_tell(model, kind, run->schedule);
    event->token = run->token;
    model_text(event->group, run->group);
    if (kind != CONTRACT_EVENT_GRANTED && kind != CONTRACT_EVENT_RENEWED) {
        event->outcome = run->outcome;
        event->late_outcome = run->late_outcome;
    }
    return event;
}

size_t contract_model_events(const struct contract_model *model, const struct contract_event **events)
{
    *events = model->events;
    return model->n_events;
}

/* ---- ending runs, and the occurrence memory ---- */

void model_end(const struct contract_model *model, struct contract_run *run, enum contract_result outcome)
{
    run->outcome = outcome;
    run->ended_ms = model->now_ms;
    run->ended_wall_ms = model->wall_ms;
}

void model_free_slot(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run)
{
    if (run->has_reboot) {
        model_date_reboot(model, schedule, false);
    }
    run->has_slot = false;
    schedule->unused_since_ms = model->now_ms;
}

/* Gives back one attempt of the occurrence. One attempt remains if the occurrence has succeeded or its newest run
 * counts, which matters when a run from before the memory was cleared is given back. */
void model_give_back(struct contract_model *model, struct contract_schedule *schedule,
                     struct contract_occurrence *occurrence)
{
    const struct contract_run *newest = model_run(schedule, occurrence->run_token);
    bool has_run = occurrence->has_succeeded || (newest != nullptr && model_run_counts(newest));
    if (occurrence->attempts > (has_run ? 1u : 0u)) {
        occurrence->attempts--;
        model->counts.given_back++;
    }
}

void model_abandon(struct contract_model *model, struct contract_schedule *schedule, struct contract_run *run)
{
    model_end(model, run, CONTRACT_ABANDONED);
    if (run->body.occurrence[0] != '\0') {
        model_give_back(model, schedule, model_occurrence(schedule, run->body.occurrence));
    }
}

bool model_closes(enum contract_result result)
{
    return result == CONTRACT_SUCCEEDED || result == CONTRACT_ENDED;
}

bool model_run_has_closed(const struct contract_run *run)
{
    if (run->has_expired_as_planned && !contract_run_is_unreported(run)) {
        return model_closes(run->late_outcome);
    }
    return model_closes(run->outcome) || model_closes(run->late_outcome);
}

bool model_run_counts(const struct contract_run *run)
{
    if (run->outcome == CONTRACT_RUNNING || model_run_has_closed(run)) {
        return true;
    }
    return !run->is_unconfirmed && run->outcome != CONTRACT_ABANDONED && run->late_outcome != CONTRACT_ABANDONED;
}

uint32_t model_attempts_allowed(const struct contract_model *model, const struct contract_schedule *schedule)
{
    const struct contract_policy *policy = model_policy_of(model, schedule);
    uint32_t by_policy = policy != nullptr ? policy->max_attempts : 1;
    if (schedule == nullptr || !schedule->has_timetable) {
        return by_policy;
    }
    const struct contract_definition *definition = &schedule->timetable.definition;
    return definition->is_enforced || definition->max_attempts > by_policy ? definition->max_attempts : by_policy;
}

void model_forget_if_empty(struct contract_schedule *schedule)
{
    if (!schedule->has_policy && !schedule->has_timetable && !schedule->is_notifier && schedule->n_runs == 0 &&
        schedule->n_firings == 0 && !model_has_constraints(schedule)) {
        memset(schedule, 0, sizeof *schedule);
    }
}

static void forget_run(struct contract_schedule *schedule, uint64_t token)
{
    size_t first = schedule->n_runs;
    for (size_t i = 0; i < schedule->n_runs - 1; i++) {
        const struct contract_run *run = &schedule->runs[i];
        if (!run->has_slot && run->token != token &&
            (first == schedule->n_runs || contract_run_ended_before(run, &schedule->runs[first]))) {
            first = i;
        }
    }
    REQUIRE(first < schedule->n_runs);
    memmove(&schedule->runs[first], &schedule->runs[first + 1],
            (schedule->n_runs - first - 1) * sizeof schedule->runs[0]);
    schedule->n_runs--;
}

bool model_runs_now(struct contract_schedule *schedule, const struct contract_occurrence *occurrence)
{
    const struct contract_run *run = model_run(schedule, occurrence->run_token);
    return run != nullptr && run->has_slot;
}

static bool is_future(const struct contract_model *model, struct contract_instant instant)
{
    int64_t wall_ms = model_estimated_wall_ms(model);
    struct contract_instant horizon = {
        .is_valid = true, .s = wall_ms / 1000 + 60, .ns = (uint32_t)(wall_ms % 1000) * 1000000};
    return contract_instant_compare(instant, horizon) > 0;
}

static bool has_floor(const struct contract_model *model, const struct contract_schedule *schedule)
{
    return schedule->floor.is_valid && !(model->wall_is_agreed && is_future(model, schedule->floor));
}

bool model_floor_reaches(const struct contract_model *model, const struct contract_schedule *schedule,
                         struct contract_instant instant)
{
    return has_floor(model, schedule) && contract_instant_compare(instant, schedule->floor) <= 0;
}

bool model_is_below_floor(const struct contract_model *model, struct contract_schedule *schedule, const char *text)
{
    struct contract_instant instant = contract_instant_read(text);
    return instant.is_valid && model_floor_reaches(model, schedule, instant) &&
           model_occurrence(schedule, text) == nullptr;
}

/* The parts of the occurrence memory, each with its own limit. */
enum memory { MEMORY_PAST, MEMORY_FUTURE, MEMORY_NAMES, MEMORIES };

static enum memory memory_of(const struct contract_model *model, const struct contract_occurrence *occurrence)
{
    if (!occurrence->instant.is_valid) {
        return MEMORY_NAMES;
    }
    return is_future(model, occurrence->instant) ? MEMORY_FUTURE : MEMORY_PAST;
}

static void remove_occurrence(struct contract_schedule *schedule, struct contract_occurrence *occurrence)
{
    size_t behind = (size_t)(&schedule->occurrences[--schedule->n_occurrences] - occurrence);
    memmove(occurrence, occurrence + 1, behind * sizeof *occurrence);
}

/* Evicts one occurrence that is not running: the earliest past instant, which raises the floor, or else the oldest
 * entry. */
static void forget_occurrence(struct contract_model *model, struct contract_schedule *schedule, enum memory memory)
{
    struct contract_occurrence *oldest = nullptr;
    struct contract_occurrence *earliest = nullptr;
    for (size_t i = 0; i < schedule->n_occurrences; i++) {
        struct contract_occurrence *occurrence = &schedule->occurrences[i];
        if (memory_of(model, occurrence) != memory || model_runs_now(schedule, occurrence)) {
            continue;
        }
        oldest = oldest == nullptr ? occurrence : oldest;
        if (memory == MEMORY_PAST &&
            (earliest == nullptr || contract_instant_compare(occurrence->instant, earliest->instant) < 0)) {
            earliest = occurrence;
        }
    }
    REQUIRE(oldest != nullptr);
    if (earliest != nullptr &&
        (!has_floor(model, schedule) || contract_instant_compare(earliest->instant, schedule->floor) > 0)) {
        schedule->floor = earliest->instant;
    }
    model->counts.floors_raised += earliest != nullptr;
    model->counts.futures_forgotten += memory == MEMORY_FUTURE;
    model->counts.strings_forgotten += memory == MEMORY_NAMES;
    remove_occurrence(schedule, earliest != nullptr ? earliest : oldest);
}

/* Whether this part of the memory is over its limit. Running occurrences that are not among the newest
 * CONTRACT_OCCURRENCES don't count towards it. */
static bool is_overfull(const struct contract_model *model, struct contract_schedule *schedule, enum memory memory)
{
    size_t n = 0;
    size_t beside = 0;
    for (size_t i = schedule->n_occurrences; i > 0; i--) {
        const struct contract_occurrence *occurrence = &schedule->occurrences[i - 1];
        if (memory_of(model, occurrence) == memory) {
            n++;
            beside += n > CONTRACT_OCCURRENCES && model_runs_now(schedule, occurrence);
        }
    }
    return n > CONTRACT_OCCURRENCES + beside;
}

void model_clear_occurrences(struct contract_model *model, const struct contract_command *command,
                             struct contract_answer *answer)
{
    struct contract_schedule *schedule = model_schedule(model, command->name);
    if (schedule == nullptr) {
        answer->code = "not_found";
        return;
    }
    schedule->floor.is_valid = false;
    for (size_t i = schedule->n_occurrences; i > 0; i--) {
        if (!model_runs_now(schedule, &schedule->occurrences[i - 1])) {
            remove_occurrence(schedule, &schedule->occurrences[i - 1]);
        }
    }
}

/* Returns how many runs are kept: `usual`, plus one for each running one after the first. */
static size_t allowed(size_t usual, size_t running)
{
    return running > 1 ? usual - 1 + running : usual;
}

void model_trim_occurrences(struct contract_model *model, struct contract_schedule *schedule)
{
    for (enum memory memory = 0; memory < MEMORIES && schedule->n_occurrences > CONTRACT_OCCURRENCES; memory++) {
        while (is_overfull(model, schedule, memory)) {
            forget_occurrence(model, schedule, memory);
        }
    }
}

void model_trim(struct contract_model *model, struct contract_schedule *schedule, uint64_t token)
{
    while (schedule->n_runs > allowed(CONTRACT_KEPT_RUNS, model_live(schedule))) {
        forget_run(schedule, token);
    }
    model_trim_occurrences(model, schedule);
    model_ledger_tidy(model, schedule);
}

/* The grant that ends next: by its deadline, then its token. */
static struct contract_run *next_to_end(struct contract_model *model, struct contract_schedule **schedule)
{
    struct contract_run *next = nullptr;
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        for (size_t j = 0; j < model->schedules[i].n_runs; j++) {
            struct contract_run *run = &model->schedules[i].runs[j];
            bool is_next = next == nullptr || run->deadline_ms < next->deadline_ms ||
                           (run->deadline_ms == next->deadline_ms && run->token < next->token);
            if (run->has_slot && is_next) {
                next = run;
                *schedule = &model->schedules[i];
            }
        }
    }
    return next;
}

static void expire(struct contract_model *model)
{
    struct contract_schedule *schedule = nullptr;
    struct contract_run *run;
    while ((run = next_to_end(model, &schedule)) != nullptr && run->deadline_ms <= model->now_ms) {
        bool lapses = run->outcome == CONTRACT_RUNNING && run->is_unconfirmed;
        bool is_planned =
            run->outcome == CONTRACT_RUNNING && run->body.lets_expire && !model_is_in_rolling_job(model, schedule->id);
        if (lapses) {
            model_abandon(model, schedule, run);
        } else if (is_planned) {
            model_expire_as_planned(model, schedule, run);
        } else if (run->outcome == CONTRACT_RUNNING) {
            model_end(model, run, CONTRACT_EXPIRED);
            run->report.failure = run->has_reboot ? "unverified" : nullptr;
            model->counts.reboots_expired += run->has_reboot;
        }
        model_free_slot(model, schedule, run);
        (void)model_tell_run(model, lapses || is_planned ? CONTRACT_EVENT_RELEASED : CONTRACT_EVENT_EXPIRED, run);
        model->counts.unconfirmed += lapses;
        model->counts.expired += !lapses && !is_planned;
        model_end_turn(model, schedule, run);
        if (is_planned) {
            model_recover(model, schedule, run);
        }
        model_ledger_settle_occurrence(model, schedule, run->body.occurrence);
        model_trim(model, schedule, run->token);
    }
}

/* Orders expired freezes: first those past their deadline, by deadline, and then the others, by their end on the
 * wall clock. The scope breaks ties. */
static bool ends_before(const struct contract_model *model, const struct contract_freeze *a,
                        const struct contract_freeze *b)
{
    bool has_deadline_passed = a->deadline_ms <= model->now_ms || b->deadline_ms <= model->now_ms;
    if (has_deadline_passed && a->deadline_ms != b->deadline_ms) {
        return a->deadline_ms < b->deadline_ms;
    }
    if (!has_deadline_passed && a->end_wall_ms != b->end_wall_ms) {
        return a->end_wall_ms < b->end_wall_ms;
    }
    return strcmp(a->scope, b->scope) < 0;
}

struct contract_freeze *model_next_over(const struct contract_model *model, struct contract_freeze *freezes, size_t n)
{
    struct contract_freeze *next = nullptr;
    for (struct contract_freeze *freeze = freezes; freeze < freezes + n; freeze++) {
        bool is_over = freeze->ttl_ms != 0 && contract_model_time_left_ms(model, freeze) == 0;
        if (is_over && (next == nullptr || ends_before(model, freeze, next))) {
            next = freeze;
        }
    }
    return next;
}

static void thaw(struct contract_model *model)
{
    struct contract_freeze *freeze;
    while ((freeze = model_next_over(model, model->freezes, CONTRACT_FREEZES)) != nullptr) {
        model_tell(model, CONTRACT_EVENT_FREEZE, freeze->scope)->is_gone = true;
        memset(freeze, 0, sizeof *freeze);
        model->counts.thawed++;
    }
}

uint64_t model_forget_ms(const struct contract_schedule *schedule)
{
    bool stays = schedule->id[0] == '\0' || schedule->has_policy || schedule->has_timetable ||
                 schedule->rolling.halt.token != 0 || model_live(schedule) > 0;
    return stays ? UINT64_MAX : schedule->unused_since_ms + MODEL_FORGET_MS;
}

static void forget_schedules(struct contract_model *model)
{
    for (int i = 0; i < CONTRACT_SCHEDULES; i++) {
        struct contract_schedule *schedule = &model->schedules[i];
        if (model->now_ms >= model_forget_ms(schedule)) {
            model->counts.forgotten++;
            memset(schedule, 0, sizeof *schedule);
        }
    }
}

void contract_model_advance(struct contract_model *model, const struct contract_entry *entry)
{
    model->n_events = 0;
    if (model->wall_is_agreed) {
        model->downtime.has_anchor = true;
        model->downtime.anchor_ms = model->now_ms;
        model->downtime.anchor_wall_ms = model->wall_ms;
    }
    model->now_ms = entry->now_ms > model->now_ms ? entry->now_ms : model->now_ms;
    model->index = entry->index;
    model->wall_ms = entry->wall_ms;
    model->no_growth = entry->no_growth;
    model->wall_is_agreed = entry->wall_is_agreed && model->rules >= CONTRACT_RULES_FLOOR;
    model_measure_downtime(model);
    model_end_lost_periods(model);
    expire(model);
    thaw(model);
    model_end_drains(model);
    forget_schedules(model);
    model_drop_unused_groups(model);
}
