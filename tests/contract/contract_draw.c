#include "contract_draw_private.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

static const char *const SCHEDULES[CONTRACT_DRAW_SCHEDULES] = {"db-main", "db-sync", "db-",  "web.a",
                                                               "web.b",   "etl",     "etl2", "cron@7"};
static const char *const SCOPES[] = {"*", "db-*", "web.*", "etl*", "etl", "db-main", "db-", "d*", "nothing*"};
static const char *const GROUPS[] = {"disk", "net", "g:1"};
static const char *const PREFIXES[] = {"", "db-", "web", "e", "etl2", "zz"};

#define FIRST_HOUR_S  1772330400 /* base time for the occurrences of schedules without a timetable */
#define IDLE_COMMANDS 4u

/* ---- random numbers ---- */

static uint64_t next_random(struct contract_draw *draw) /* splitmix64 */
{
    uint64_t z = draw->random += 0x9e3779b97f4a7c15ull;
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
}

uint64_t below(struct contract_draw *draw, uint64_t bound)
{
    return next_random(draw) % bound;
}

bool percent(struct contract_draw *draw, unsigned chance)
{
    return below(draw, 100) < chance;
}

void write_text(char to[CONTRACT_TEXT], const char *prefix, uint64_t number)
{
    (void)snprintf(to, CONTRACT_TEXT, "%s%llu", prefix, (unsigned long long)number);
}

void copy_text(char to[CONTRACT_TEXT], const char *from)
{
    (void)snprintf(to, CONTRACT_TEXT, "%s", from);
}

void contract_draw_init(struct contract_draw *draw, uint64_t seed, struct contract_profile profile)
{
    *draw =
        (struct contract_draw){.random = seed, .rules = profile.rules, .entry = 1, .ends_entry = true, .now_ms = 1000};
    draw->is_crowded = seed % 10 == 5;
    draw->holders = draw->is_crowded ? 24 : percent(draw, 20) ? 12 : 6;
    draw->busy = (int)below(draw, CONTRACT_DRAW_SCHEDULES);
    draw->wall_offset_ms = (FIRST_HOUR_S + 30 * 86400) * (int64_t)1000;
    draw->has_timetables = seed % 2 == 0;
    /* Seeds with timetables rarely raise the floor, so the other seeds do it more often. */
    draw->fills_memory = !profile.is_rolling && seed % 2 == 1;
    if (profile.is_rolling) {
        draw->is_rolling = true;
        draw->is_crowded = false;
        draw->holders = 3;
        draw->dissent_percent = seed % 2 == 0 ? 2 : 20;
        draw->parallel = seed % 3 == 0 ? 2 : 1;
    } else if (draw->has_timetables) {
        draw->holders = seed % 6 == 2 ? 20 : draw->holders; /* more than CONTRACT_DECLARERS */
        draw->fleet_percent = seed % 10 == 0 ? 0 : 12;
    } else {
        draw->fleet_percent = seed % 4 == 3 ? 4 : 0;
    }
}

const char *draw_schedule_after_busy(const struct contract_draw *draw, int distance)
{
    return SCHEDULES[(draw->busy + distance) % CONTRACT_DRAW_SCHEDULES];
}

static int draw_schedule(struct contract_draw *draw)
{
    return percent(draw, 40) ? draw->busy : (int)below(draw, CONTRACT_DRAW_SCHEDULES);
}

static const char *draw_schedule_name(struct contract_draw *draw)
{
    return draw->is_rolling ? draw_rolling_schedule(draw) : SCHEDULES[draw_schedule(draw)];
}

static bool is_timetabled(const struct contract_draw *draw, int schedule)
{
    return draw->has_timetables && (schedule == draw->busy || schedule == (draw->busy + 1) % CONTRACT_DRAW_SCHEDULES);
}

/* ---- time ---- */

static uint64_t draw_pause_ms(struct contract_draw *draw)
{
    if (draw->idle_commands > 0) {
        return 15 * CONTRACT_DAY_MS + below(draw, 15 * CONTRACT_DAY_MS);
    }
    uint64_t dice = below(draw, (draw->is_crowded || draw->is_rolling) && percent(draw, 95) ? 8000 : 10000);
    if (dice < 3500) {
        return 0;
    }
    if (dice < 8000) {
        return 1 + below(draw, 300);
    }
    if (dice < 9800) {
        return below(draw, 8000);
    }
    if (dice < 9970) {
        return below(draw, 1800000);
    }
    if (dice < 9985) {
        return below(draw, CONTRACT_DAY_MS);
    }
    return below(draw, (dice < 9995 ? 20 : 60) * CONTRACT_DAY_MS);
}

/* Moves the wall clock relative to cluster time: forward at a change of leader, and occasionally by a step in either
 * direction. */
static void draw_wall_offset(struct contract_draw *draw)
{
    draw->has_new_leader = below(draw, 200) == 0;
    if (draw->has_new_leader) {
        draw->wall_offset_ms += (int64_t)below(draw, percent(draw, 80) ? 3000 : 100000);
    } else if (below(draw, 1000) == 0) {
        int64_t step_ms = (int64_t)below(draw, percent(draw, 70) ? 100000 : 10 * CONTRACT_DAY_MS);
        draw->wall_offset_ms += percent(draw, 50) ? step_ms : -step_ms;
    }
}

/* Draws the next entry's time. It is often exactly the next deadline, or 1 ms before it. Occasionally it goes
 * backwards, as if the proposer's clock were behind. */
static struct contract_entry draw_entry(struct contract_draw *draw, const struct contract_model *model)
{
    struct contract_counts counts;
    contract_model_count(model, &counts);
    uint64_t now_ms = draw->now_ms + draw_pause_ms(draw);
    if (counts.next_end_ms != UINT64_MAX && percent(draw, draw->is_rolling ? 1 : 8)) {
        now_ms = counts.next_end_ms - below(draw, 2);
    }
    draw->now_ms = now_ms;
    if (percent(draw, 2)) {
        now_ms -= now_ms > 5000 ? below(draw, 5000) : 0;
    }
    draw_wall_offset(draw);
    if (percent(draw, 2)) { /* tzdata changes far more often here than the leader does */
        static const int64_t shifts_s[] = {0, 0, 20, -20, 90};
        draw->zone_shift_s = PICK(draw, shifts_s);
    }
    struct contract_entry entry = {.index = draw->entry,
                                   .now_ms = now_ms,
                                   .wall_ms = draw->wall_offset_ms + (int64_t)now_ms - (int64_t)below(draw, 300)};
    entry.no_growth = percent(draw, 1);
    entry.wall_is_agreed = percent(draw, 93);
    return entry;
}

/* ---- acquire ---- */

void write_instant(struct contract_draw *draw, int64_t s, char text[CONTRACT_TEXT])
{
    static const struct form {
        int ahead_minutes; /* the UTC offset that `rest` denotes */
        const char *format;
        const char *rest;
    } forms[] = {
        {0, "%Y-%m-%dT%H:%M:%S", "Z"},
        {0, "%Y-%m-%dT%H:%M:%S", "Z"},
        {0, "%Y-%m-%dt%H:%M:%S", "z"},
        {0, "%Y-%m-%dT%H:%M:%S", "+00:00"},
        {0, "%Y-%m-%dT%H:%M:%S", "-00:00"},
        {330, "%Y-%m-%dT%H:%M:%S", "+05:30"},
        {-705, "%Y-%m-%dT%H:%M:%S", "-11:45"},
        {1439, "%Y-%m-%dT%H:%M:%S", "+23:59"},
        {0, "%Y-%m-%dT%H:%M:%S", ".000Z"},
        {0, "%Y-%m-%dT%H:%M:%S", ".000000000Z"},
        {0, "%Y-%m-%dT%H:%M:%S", ".5Z"},
        {60, "%Y-%m-%dT%H:%M:%S", ".500000000+01:00"},
        {0, "%Y-%m-%dT%H:%M:%S", ".000000001Z"},
        {0, "%Y-%m-%dT%H:%M:%S", ",0000000000Z"}, /* from here on: ISO 8601, but not RFC 3339 */
        {60, "%Y-%m-%dT%H:%M:%S", "+0100"},
        {60, "%Y-%m-%dT%H:%M", "+01[Europe/Berlin]"},
        {0, "%Y%m%dT%H%M%S", "Z"},
        {330, "%Y-%jT%H", ".5+05:30"},
        {-300, "%G-W%V-%uT%H", "-05"},
        {0, "%Y-%m-%dT24:%M:%S", "Z"},
        {0, "%Y-%m-%dT%H:%M:%S", ""}, /* from here on: not valid instants */
        {0, "%Y-%m-%dT%H:%M", "[UTC]"},
        {0, "%G-W54-%uT%H", "Z"},
        {0, "%Y-%m-%dT%H:%M:%S", ".Z"},
        {0, "%Y-%m-%dT%H:%M:%S", "+24:00"},
        {0, "%Y-%m-%dT24:01:%S", "Z"},
        {0, "%Y-%m-00T%H:%M:%S", "Z"},
        {0, "2026-02-29T%H:%M:%S", "Z"},
    };
    enum { INSTANT_FORMS = 20 };
    const struct form *form = percent(draw, 97) ? &forms[below(draw, INSTANT_FORMS)]
                                                : &forms[INSTANT_FORMS + below(draw, _Countof(forms) - INSTANT_FORMS)];
    time_t seconds = (time_t)(s + form->ahead_minutes * 60);
    struct tm tm;
    (void)gmtime_r(&seconds, &tm);
    size_t len = strftime(text, CONTRACT_TEXT, form->format, &tm);
    (void)snprintf(text + len, CONTRACT_TEXT - len, "%s", form->rest);
}

static void draw_occurrence(struct contract_draw *draw, int schedule, char text[CONTRACT_TEXT])
{
    if (percent(draw, 12)) {
        text[0] = '\0';
        return;
    }
    unsigned strings_percent = draw->fills_memory ? 5 : 20;
    if (percent(draw, schedule % 3 == 0 ? 85 : strings_percent)) {
        write_text(text, "run-", below(draw, percent(draw, 50) ? 150 : 1500));
        return;
    }
    draw->hour[schedule] += percent(draw, draw->fills_memory ? 70 : 30) ? 1 : 0;
    int64_t hour = draw->hour[schedule] - (int64_t)below(draw, percent(draw, 10) ? 120 : 3);
    if (percent(draw, schedule % 4 == 1 ? 40 : 2)) { /* a client whose clock is far ahead */
        hour += 2 * 365 * 24;
    } else if (percent(draw, draw->fills_memory ? 45 : 15)) {
        /* A backfill of old instants, which fills the occurrence memory and then hits the floor. */
        hour -= 100 + (int64_t)below(draw, 400);
    }
    write_instant(draw, FIRST_HOUR_S + hour * 3600, text);
}

static void draw_durations(struct contract_draw *draw, struct contract_body *body)
{
    static const uint64_t ttls[] = {30000,
                                    30000,
                                    35000,
                                    60000,
                                    120000,
                                    1000,
                                    2500,
                                    29999,
                                    1,
                                    7 * CONTRACT_DAY_MS,
                                    7 * CONTRACT_DAY_MS + 1,
                                    9007199254740991};
    static const uint64_t estimates[] = {0, 1, 500, 5000, 30000, 90000, 604770000, 604770001, 9007199254740991};
    body->has_ttl = percent(draw, 80);
    body->ttl_ms = body->has_ttl ? ttls[below(draw, percent(draw, 85) ? 5 : _Countof(ttls))] : 0;
    body->has_estimate = percent(draw, 40);
    body->estimate_ms = body->has_estimate ? estimates[below(draw, percent(draw, 90) ? 4 : _Countof(estimates))] : 0;
}

static void change_a_bit(struct contract_draw *draw, struct contract_body *body)
{
    switch (below(draw, 12)) {
    case 0:
        copy_text(body->holder, "someone-else");
        break;
    case 1:
        copy_text(body->occurrence, "2026-03-01T02:00:00Z");
        break;
    case 2:
        copy_text(body->metadata, "{\"changed\":true}");
        break;
    case 3:
    case 4:
        draw_durations(draw, body);
        break;
    case 5:
        body->lets_expire = false;
        break;
    default:
        break;
    }
}

/* Returns the newest kept run that expired, or NULL. If `occurrence` is not NULL, the run must be for it. */
static const struct contract_run *expired_run(const struct contract_model *model, const char *schedule,
                                              const char *occurrence)
{
    const struct contract_run *runs;
    for (size_t i = contract_model_runs(model, schedule, &runs); i > 0; i--) {
        const struct contract_run *run = &runs[i - 1];
        if (run->outcome == CONTRACT_EXPIRED && run->body.occurrence[0] != '\0' &&
            (occurrence == nullptr || strcmp(run->body.occurrence, occurrence) == 0)) {
            return run;
        }
    }
    return nullptr;
}

/* Makes the acquire a standby's: a provisional request for the occurrence of an expired run. */
static void draw_takeover(const struct contract_model *model, struct contract_command *acquire)
{
    const struct contract_run *lost = expired_run(model, acquire->name, nullptr);
    if (lost != nullptr) {
        copy_text(acquire->body.occurrence, lost->body.occurrence);
        acquire->body.wants_firing = false;
        acquire->is_provisional = true;
    }
}

/* Writes an idempotency key. The table packs the keys that a node generates, 32 hex digits, into 16 bytes, so the
 * forms include such keys and near misses. */
static void write_key(char key[CONTRACT_TEXT], unsigned number)
{
    static const struct {
        const char *before;
        int digits;
        const char *after;
    } forms[] = {{"key-", 1, ""}, {"", 32, ""},  {"", 8, "0123456789abcdef01234567"},
                 {"A", 31, ""},   {"", 31, "g"}, {":", 31, ""}};
    size_t i = number % _Countof(forms);
    (void)snprintf(key, CONTRACT_TEXT, "%s%0*x%s", forms[i].before, forms[i].digits, number, forms[i].after);
}

static void draw_new_acquire(struct contract_draw *draw, const struct contract_model *model, int schedule,
                             struct contract_command *command)
{
    static const char *const metadata[] = {"{}", "{\"a\":1}", "{\"a\":2}"};
    command->kind = CONTRACT_ACQUIRE;
    copy_text(command->name, SCHEDULES[schedule]);
    write_key(command->key, draw->keys++);
    write_text(command->body.holder, "host-", below(draw, draw->holders));
    if (percent(draw, 50)) {
        copy_text(command->body.metadata, PICK(draw, metadata));
    }
    command->body.is_endless = percent(draw, draw->has_timetables ? 1 : 5);
    if (command->body.is_endless) {
        return;
    }
    if (draw->is_crowded && percent(draw, 50)) { /* a plain request, so that the slots fill up */
        command->body.has_ttl = true;
        command->body.ttl_ms = 95000;
        return;
    }
    draw_occurrence(draw, schedule, command->body.occurrence);
    draw_durations(draw, &command->body);
    command->is_provisional = percent(draw, is_timetabled(draw, schedule) ? 50 : 10);
    if (is_timetabled(draw, schedule)) {
        draw_firing(draw, model, command);
    }
    if (percent(draw, 5)) {
        draw_takeover(model, command);
    }
    command->body.lets_expire = !command->is_provisional && draw->keys % 6 == 0;
    if (is_timetabled(draw, schedule)) {
        draw_facts(draw, model, command);
    }
}

static void draw_acquire(struct contract_draw *draw, const struct contract_model *model,
                         struct contract_command *command)
{
    int schedule = draw_schedule(draw);
    unsigned *n_asked = &draw->n_asked[schedule];
    if (*n_asked > 0 && percent(draw, 15)) { /* repeat an earlier acquire, or reuse its key with another body */
        *command = draw->asked[schedule][below(draw, *n_asked < CONTRACT_DRAW_ASKED ? *n_asked : CONTRACT_DRAW_ASKED)];
        if (command->body.is_endless) {
            return;
        }
        change_a_bit(draw, &command->body);
        command->body.wants_firing = command->body.wants_firing && command->body.occurrence[0] == '\0';
        draw_facts(draw, model, command);
        return;
    }
    draw_new_acquire(draw, model, schedule, command);
    draw->asked[schedule][(*n_asked)++ % CONTRACT_DRAW_ASKED] = *command;
}

/* ---- commands that take a fencing token ---- */

/* Draws a schedule, preferring one that has a live grant. */
static const char *draw_held(struct contract_draw *draw, const struct contract_model *model)
{
    const char *schedule = draw_schedule_name(draw);
    const struct contract_run *holders[CONTRACT_SLOTS];
    for (int tries = 0; tries < 5 && contract_model_holders(model, schedule, holders) == 0; tries++) {
        schedule = draw_schedule_name(draw);
    }
    return schedule;
}

uint64_t draw_token(struct contract_draw *draw, const struct contract_model *model, const char *schedule)
{
    const struct contract_run *runs;
    size_t n_runs = contract_model_runs(model, schedule, &runs);
    for (int tries = 0; n_runs > 0 && tries < 8; tries++) {
        const struct contract_run *run = &runs[below(draw, n_runs)];
        if (run->has_slot || percent(draw, 8)) {
            return run->token;
        }
    }
    struct contract_counts counts;
    contract_model_count(model, &counts);
    uint64_t back = 1 + below(draw, 60);
    return back < counts.next_token && !percent(draw, 2) ? counts.next_token - back : CONTRACT_NO_TOKEN;
}

uint32_t step_of(const struct contract_model *model, const uint32_t *granted_by, uint64_t token)
{
    struct contract_counts counts;
    contract_model_count(model, &counts);
    return token < counts.next_token ? granted_by[token] : 0;
}

static void draw_renewals(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                          struct contract_step *step)
{
    static const uint64_t ttls[] = {30000, 60000, 90000, 1500, 29999, 1, 7 * CONTRACT_DAY_MS, 7 * CONTRACT_DAY_MS + 1};
    struct contract_command *command = &step->command;
    int wanted = command->kind == CONTRACT_RENEW ? 1 : 1 + (int)below(draw, CONTRACT_RENEWALS);
    for (int i = 0; i < wanted; i++) {
        struct contract_renewal *renewal = &command->renewals[command->n_renewals];
        copy_text(renewal->schedule, draw_held(draw, model));
        renewal->token = draw_token(draw, model, renewal->schedule);
        renewal->has_ttl = percent(draw, 60);
        renewal->ttl_ms = renewal->has_ttl ? ttls[below(draw, percent(draw, 80) ? 4 : _Countof(ttls))] : 0;
        bool is_twice = false; /* a batch must not name the same grant twice */
        for (int j = 0; j < command->n_renewals; j++) {
            is_twice |= command->renewals[j].token == renewal->token;
        }
        step->granted_by[command->n_renewals] = step_of(model, granted_by, renewal->token);
        command->n_renewals += is_twice ? 0 : 1;
    }
}

/* An expired run whose occurrence has an unconfirmed grant; NULL: none. */
static const struct contract_run *run_being_taken_over(const struct contract_model *model, const char *schedule)
{
    const struct contract_run *runs;
    for (size_t i = contract_model_runs(model, schedule, &runs); i > 0; i--) {
        if (runs[i - 1].has_slot && runs[i - 1].is_unconfirmed) {
            return expired_run(model, schedule, runs[i - 1].body.occurrence);
        }
    }
    return nullptr;
}

static void draw_release(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step)
{
    static const enum contract_result outcomes[] = {CONTRACT_SUCCEEDED, CONTRACT_SUCCEEDED, CONTRACT_FAILED,
                                                    CONTRACT_ABANDONED, CONTRACT_FAILED,    CONTRACT_ENDED};
    struct contract_command *command = &step->command;
    copy_text(command->name, draw_held(draw, model));
    const struct contract_run *late = percent(draw, 60) ? run_being_taken_over(model, command->name) : nullptr;
    command->token = late != nullptr ? late->token : draw_token(draw, model, command->name);
    step->granted_by[0] = step_of(model, granted_by, command->token);
    command->outcome = percent(draw, 92) ? PICK(draw, outcomes) : CONTRACT_NOTHING;
    if (percent(draw, 40)) {
        draw_report(draw, command);
    }
}

/* Draws the release of an endless grant, usually by a current holder of the schedule. */
static void draw_endless_release(struct contract_draw *draw, const struct contract_model *model,
                                 struct contract_command *command)
{
    const struct contract_run *holders[CONTRACT_SLOTS];
    copy_text(command->name, draw_held(draw, model));
    size_t n = contract_model_holders(model, command->name, holders);
    command->body.is_endless = true;
    copy_text(command->body.holder, n > 0 && percent(draw, 90) ? holders[n - 1]->body.holder : "host-0");
}

static void draw_revoke(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step)
{
    struct contract_command *command = &step->command;
    copy_text(command->name, draw_held(draw, model));
    if (percent(draw, 70)) {
        command->token = draw_token(draw, model, command->name);
        step->granted_by[0] = step_of(model, granted_by, command->token);
    }
    command->force = percent(draw, 40);
    write_text(command->actor, "ops-", below(draw, 4));
    write_text(command->reason, "because ", below(draw, 4));
}

/* ---- settings ---- */

static void break_a_field(struct contract_draw *draw, struct contract_policy *policy)
{
    switch (below(draw, 7)) {
    case 0:
        policy->slots = 0;
        break;
    case 1:
        policy->slots = 257;
        break;
    case 2:
        policy->max_attempts = 0;
        break;
    case 3:
        policy->max_ttl_ms = 7 * CONTRACT_DAY_MS + 1;
        break;
    case 4:
        policy->margin_ms = policy->max_ttl_ms + 1;
        break;
    case 5:
        policy->estimate_ms = policy->max_ttl_ms - policy->margin_ms + 1;
        break;
    default:
        policy->max_ttl_ms = 0;
        policy->margin_ms = 0;
        policy->estimate_ms = 0;
        break;
    }
}

static void draw_put_schedule(struct contract_draw *draw, struct contract_command *command)
{
    static const uint64_t estimates[] = {0, 0, 0, 700, 5000, 30000};
    static const uint64_t margins[] = {30000, 30000, 10000, 1000, 1000, 0, 60000};
    static const uint64_t longest[] = {7 * CONTRACT_DAY_MS, 7 * CONTRACT_DAY_MS, 7 * CONTRACT_DAY_MS, 120000, 95000};
    static const uint64_t holds[] = {0, 0, 0, 500, 30000};
    static const uint32_t slots[] = {1, 2, 3, 12, 256};
    static const uint32_t attempts[] = {1, 1, 2, 3, 1000000};
    static const uint64_t expected[] = {0, 0, 1, 60000, 9007199254740991};
    copy_text(command->name, draw_schedule_name(draw));
    command->policy = (struct contract_policy){.estimate_ms = PICK(draw, estimates),
                                               .margin_ms = PICK(draw, margins),
                                               .max_ttl_ms = PICK(draw, longest),
                                               .min_hold_ms = PICK(draw, holds),
                                               .slots = PICK(draw, slots),
                                               .max_attempts = PICK(draw, attempts),
                                               .expected_every_ms = PICK(draw, expected)};
    if (draw->is_crowded && percent(draw, 80)) {
        command->policy.slots = percent(draw, 50) ? 20 : 256;
        command->policy.min_hold_ms = 0;
    }
    if (percent(draw, 50)) {
        copy_text(command->policy.group, PICK(draw, GROUPS));
    }
    if (percent(draw, 50)) {
        write_text(command->policy.description, "number ", below(draw, 9));
    }
    if (percent(draw, 8)) {
        break_a_field(draw, &command->policy);
    }
}

static void draw_group(struct contract_draw *draw, struct contract_command *command)
{
    static const uint32_t slots[] = {0, 1, 1, 2, 5, 10000, 10001};
    copy_text(command->name, PICK(draw, GROUPS));
    command->kind = percent(draw, 65) ? CONTRACT_PUT_GROUP : CONTRACT_DELETE_GROUP;
    command->slots = command->kind == CONTRACT_PUT_GROUP ? PICK(draw, slots) : 0;
}

static void draw_freeze(struct contract_draw *draw, struct contract_command *command)
{
    static const uint64_t ttls[] = {1, 100, 400, 1000, 2000, 30000, 300000, 0, 365 * CONTRACT_DAY_MS + 1};
    copy_text(command->name, percent(draw, 90) ? SCOPES[1 + below(draw, _Countof(SCOPES) - 1)] : SCOPES[0]);
    command->kind = percent(draw, 70) ? CONTRACT_PUT_FREEZE : CONTRACT_DELETE_FREEZE;
    if (command->kind == CONTRACT_PUT_FREEZE) {
        command->ttl_ms = ttls[below(draw, percent(draw, 90) ? 7 : _Countof(ttls))];
        write_text(command->actor, "ops-", below(draw, 4));
        write_text(command->reason, "because ", below(draw, 4));
    }
}

/* ---- choosing the command ---- */

static enum contract_kind draw_kind(struct contract_draw *draw)
{
    static const struct share {
        unsigned until;
        enum contract_kind kind;
    } shares[] = {{500, CONTRACT_ACQUIRE},         {690, CONTRACT_RELEASE},   {790, CONTRACT_RENEW},
                  {820, CONTRACT_RENEW_BATCH},     {870, CONTRACT_REVOKE},    {915, CONTRACT_PUT_SCHEDULE},
                  {940, CONTRACT_DELETE_SCHEDULE}, {965, CONTRACT_PUT_GROUP}, {995, CONTRACT_PUT_FREEZE}};
    uint64_t dice = below(draw, 1000);
    for (size_t i = 0; i < _Countof(shares); i++) {
        if (dice < shares[i].until) {
            return shares[i].kind;
        }
    }
    return CONTRACT_NOOP;
}

/* The busy schedule loses its policy and then gets only ticks, weeks apart, so that its timetable may lapse. */
static void draw_idle_command(struct contract_draw *draw, const struct contract_model *model,
                              struct contract_command *command)
{
    copy_text(command->name, SCHEDULES[draw->busy]);
    command->kind = draw->idle_commands-- == IDLE_COMMANDS ? CONTRACT_DELETE_SCHEDULE : CONTRACT_TICK;
    if (command->kind == CONTRACT_TICK) {
        draw_tick(draw, model, command);
    }
}

static void draw_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step)
{
    struct contract_command *command = &step->command;
    if (draw->has_timetables && draw->idle_commands == 0 && below(draw, 3000) == 0) {
        draw->idle_commands = IDLE_COMMANDS;
    }
    if (draw->idle_commands > 0) {
        draw_idle_command(draw, model, command);
        return;
    }
    if (draw->has_timetables && draw->dispute.commands == 0 && below(draw, 250) == 0) {
        draw_begin_dispute(draw);
    }
    if (draw->dispute.commands > 0) {
        draw_dispute_command(draw, model, granted_by, step);
        return;
    }
    if (draw->has_timetables && percent(draw, 15)) {
        copy_text(command->name, SCHEDULES[(draw->busy + percent(draw, 40)) % CONTRACT_DRAW_SCHEDULES]);
        draw_timetable_command(draw, model, command);
        return;
    }
    if (draw->canary_commands > 0 || (draw->fleet_percent > 0 && percent(draw, draw->fleet_percent))) {
        draw_fleet_command(draw, model, granted_by, step);
        return;
    }
    command->kind = draw->is_crowded && percent(draw, 50) ? CONTRACT_ACQUIRE : draw_kind(draw);
    draw_common_command(draw, model, granted_by, step);
}

void draw_common_command(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                         struct contract_step *step)
{
    struct contract_command *command = &step->command;
    switch (command->kind) {
    case CONTRACT_ACQUIRE:
        draw_acquire(draw, model, command);
        break;
    case CONTRACT_RELEASE:
        if (percent(draw, 6)) {
            draw_endless_release(draw, model, command);
        } else {
            draw_release(draw, model, granted_by, step);
        }
        break;
    case CONTRACT_RENEW:
    case CONTRACT_RENEW_BATCH:
        draw_renewals(draw, model, granted_by, step);
        break;
    case CONTRACT_REVOKE:
        draw_revoke(draw, model, granted_by, step);
        break;
    case CONTRACT_PUT_SCHEDULE:
        draw_put_schedule(draw, command);
        break;
    case CONTRACT_DELETE_SCHEDULE:
        copy_text(command->name, draw_schedule_name(draw));
        break;
    case CONTRACT_PUT_GROUP:
    case CONTRACT_DELETE_GROUP:
        draw_group(draw, command);
        break;
    case CONTRACT_PUT_FREEZE:
    case CONTRACT_DELETE_FREEZE:
        draw_freeze(draw, command);
        break;
    default:
        break;
    }
}

static void draw_look(struct contract_draw *draw, struct contract_command *look)
{
    copy_text(look->name, draw_schedule_name(draw));
    copy_text(look->key, PICK(draw, PREFIXES));
    if (percent(draw, 30)) {
        write_text(look->body.holder, "host-", below(draw, draw->holders));
    }
    look->slots = 1 + (uint32_t)below(draw, 8);
}

#define RESTORE_STEPS 2400u /* the steps before each restore */

void contract_draw_step(struct contract_draw *draw, const struct contract_model *model, const uint32_t *granted_by,
                        struct contract_step *step)
{
    memset(step, 0, sizeof *step);
    if (draw->ends_entry || draw->idle_commands > 0 || percent(draw, 60)) {
        draw->entry++;
        draw->time = draw_entry(draw, model);
    }
    step->profile = (struct contract_profile){.rules = draw->rules, .is_rolling = draw->is_rolling};
    step->id = ++draw->n_steps;
    step->entry = draw->entry;
    step->time = draw->time;
    uint64_t dice = below(draw, draw->is_rolling ? 1000 : 2000);
    draw->ends_entry = dice == 0;
    if (draw->has_new_leader) {
        draw->has_new_leader = false;
        step->command.kind = CONTRACT_LEADER;
    } else if (dice == 0) { /* snapshots are only taken between entries */
        step->kind = CONTRACT_STEP_RELOAD;
    } else if (step->id % RESTORE_STEPS == 0 && step->id / RESTORE_STEPS <= CONTRACT_RESTORES) {
        draw->ends_entry = true;
        step->kind = CONTRACT_STEP_RESTORE;
    } else if (dice < 120) {
        step->kind = CONTRACT_STEP_LOOK;
        draw_look(draw, &step->command);
    } else if (draw->is_rolling) {
        draw_rolling_command(draw, model, granted_by, step);
    } else {
        draw_command(draw, model, granted_by, step);
    }
    if (step->command.kind == CONTRACT_TRIGGER && percent(draw, 50)) {
        struct contract_counts counts;
        contract_model_count(model, &counts);
        step->command.has_seen = true;
        step->command.token = percent(draw, 50) ? counts.next_token - 1 : below(draw, counts.next_token);
    }
}
