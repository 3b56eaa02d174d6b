/* Reads the rounds of a rolling job from the ledgers of its participants (see core/rounds.h). Each walk over the
 * participants counts the turns of one round, and finds the key of the next older round.
 *
 * In this file, a *note* describes one host's turn. */
#include "core/ledger/lost_periods.h"
#include "core/ledger/view.h"
#include "core/model/ledger.h"
#include "core/rolling/stages.h"
#include "core/status/parts.h"
#include "core/store/fleet.h"
#include "core/store/freezes.h"
#include "core/store/index.h"
#include "core/store/job.h"

/* ---- one host ---- */

static size_t find_record(struct schedule_draft *draft, struct round_key key)
{
    for (size_t i = 0; ledger_reach(draft, i) && draft->firings[i].planned_s >= key.planned_s; i++) {
        const struct firing_image *record = &draft->firings[i];
        if (record->planned_s == key.planned_s && record->trigger == key.trigger) {
            return i;
        }
    }
    return key.trigger == 0 ? ledger_find_range(draft, key.planned_s) : LEDGER_NONE;
}

/* Fills `view` with the draft's firing in the round `key`, and returns false if it has none. Ticks reach the
 * participants one after another, so the firing may be planned here but not yet in the ledger. It is then shown as
 * open. */
static bool find_firing(struct schedule_draft *draft, struct round_key key, struct firing_view *view)
{
    size_t position = find_record(draft, key);
    if (position != LEDGER_NONE) {
        *view = firing_view_of(draft, &draft->firings[position]);
    } else if (key.trigger == 0 && draft->image.has_timetable && draft->image.timetable.next_s == key.planned_s) {
        *view = (struct firing_view){.record = {.state = FIRING_OPEN, .reason = FIRING_REASON_NOBODY_ASKED}};
    } else {
        return false;
    }
    view->record.planned_s = view->record.first_s = key.planned_s;
    view->record.count = 1;
    return true;
}

static bool record_is_retry(const struct firing_image *record)
{
    return record->is_solo || record->continues_s != 0;
}

static bool key_is_older(struct round_key a, struct round_key b)
{
    return a.planned_s != b.planned_s ? a.planned_s < b.planned_s : a.trigger < b.trigger;
}

/* Returns the position of the draft's newest retry that belongs to the round `key`, or LEDGER_NONE. A retry belongs to
 * the last preceding round that was for all hosts. */
static size_t find_retry(struct schedule_draft *draft, struct round_key key)
{
    size_t newest = LEDGER_NONE;
    for (size_t i = 0; ledger_reach(draft, i) && key_is_older(key, round_key_of(&draft->firings[i])); i++) {
        if (record_is_retry(&draft->firings[i])) {
            newest = newest == LEDGER_NONE ? i : newest;
        } else if (!draft->firings[i].is_ahead) {
            newest = LEDGER_NONE;
        }
    }
    return newest;
}

/* Whether the host rebooted in the round `key`: in the retry at the position `retry`, in an earlier retry, or in the
 * original turn. */
static bool has_rebooted_in_round(struct schedule_draft *draft, struct round_key key, size_t retry)
{
    for (size_t i = retry; ledger_reach(draft, i) && !key_is_older(round_key_of(&draft->firings[i]), key); i++) {
        if (draft->firings[i].has_rebooted) {
            return true;
        }
    }
    return false;
}

/* Fills `view` with the record that counts as the turn of the draft's host in `round`, and returns false if there is
 * none. With `counts_retries`, the host's newest retry replaces its turn, unless that turn is still running or is
 * itself a retry. */
static bool round_find_turn(struct round *round, struct schedule_draft *draft, struct firing_view *view)
{
    bool has_turn = find_firing(draft, round->key, view);
    round->is_whole |= has_turn && !record_is_retry(&view->record);
    if (!round->counts_retries ||
        (has_turn && (view->record.state == FIRING_RUNNING || record_is_retry(&view->record)))) {
        return has_turn;
    }
    size_t retry = schedule_has_job(&draft->image) ? find_retry(draft, round->key) : LEDGER_NONE;
    if (retry == LEDGER_NONE) {
        return has_turn;
    }
    round->rerun_of_s = has_turn ? view->record.rerun_of_s : round->rerun_of_s;
    round->n_retried++;
    *view = firing_view_of(draft, &draft->firings[retry]);
    view->record.has_rebooted = has_rebooted_in_round(draft, round->key, retry);
    return true;
}

static void note_add_run(struct round_note *note, const struct schedule_image *image, const struct permit *permit,
                         uint64_t token)
{
    static const enum turn_step steps[] = {[PHASE_VERIFYING] = TURN_VERIFYING,
                                           [PHASE_REBOOTING] = TURN_REBOOTING,
                                           [PHASE_WAITING_TO_REBOOT] = TURN_WAITING_TO_REBOOT};
    const struct run_image *run = schedule_image_find_run(image, token);
    if (note->reason == FIRING_REASON_UNVERIFIED && run != nullptr && run_is_unreturned(run)) {
        note->step = TURN_UNRETURNED;
    }
    for (const struct grant_image *grant = image->grants; grant < image->grants + image->n_grants; grant++) {
        if (grant->token == token && grant->phase != PHASE_NONE) {
            note->step = steps[grant->phase];
            note->step_wall_ms = grant->phase_wall_ms;
            note->obstacle = grant->reboot.obstacle.kind;
            name_copy_set(&note->awaited, permit_view_obstacle(permit, grant->reboot.obstacle).name);
        }
    }
}

/* Whether the host is merely waiting for its turn. This is judged by the reason of the host's last refusal, which may
 * be outdated. */
static bool note_awaits_turn(const struct round_note *note)
{
    return note->result == ROUND_WAITING &&
           (note->reason == FIRING_REASON_NOBODY_ASKED || note->reason == FIRING_REASON_GROUP_FULL ||
            note->reason == FIRING_REASON_STAGE);
}

/* Returns the host whose reboot for another job keeps this participant from starting, which may be `host` itself. The
 * result is absent if there is none. */
static struct slice find_awaited_reboot(const struct lock_table *table, struct slice host)
{
    const struct schedule_image *image = &table->draft.image;
    const struct pool reboots = pool_of(POOL_REBOOTING, schedule_job(image));
    const struct pool_mark *first = pool_first(table, reboots, 1);
    if (first == nullptr) {
        return slice_of(nullptr);
    }
    if (host_is_rebooting(table, host)) {
        return host;
    }
    const struct constraints in_force = job_constraints(table, reboots.name, &image->rolling.constraints);
    bool is_full = pool_count(table, reboots, 1) >= job_parallel(table, &in_force);
    return in_force.halts || is_full ? first->entry->host : slice_of(nullptr);
}

static void note_add_hold(struct round_note *note, const struct lock_table *table, const struct firing_image *record)
{
    const struct schedule_image *image = &table->draft.image;
    if (record->is_solo || !schedule_has_job(image) || freezes_find_over(table, image->id) != nullptr) {
        return;
    }
    if (image->rolling.constraints.staging == STAGING_REPORTED && image->rolling.report.until_s < record->planned_s) {
        note->step = TURN_OWES_REPORT;
        return;
    }
    const struct turn turn = turn_of_record(record, note->stage);
    const struct stage_hold hold = stages_find_hold(table, &turn);
    if (hold.kind == HOLD_STAGE || hold.kind == HOLD_FAULT) {
        note->step = TURN_AWAITS_STAGE;
        note->awaited_stage = hold.stage;
    } else if (hold.kind == HOLD_REPORT) {
        note->step = TURN_AWAITS_REPORT;
        name_copy_set(&note->awaited, hold.host);
    }
}

struct round_note round_note_of(const struct lock_table *table, const struct permit *permit, struct slice host,
                                const struct firing_image *record)
{
    static const enum round_result results[] = {[FIRING_OPEN] = ROUND_WAITING,
                                                [FIRING_RUNNING] = ROUND_RUNNING,
                                                [FIRING_SUCCEEDED] = ROUND_SUCCEEDED,
                                                [FIRING_FAILED] = ROUND_FAILED,
                                                [FIRING_MISSED] = ROUND_MISSED};
    struct round_note note = {.result = results[record->state],
                              .reason = record->reason,
                              .ttl_refusal = record->ttl_refusal,
                              .has_exit_code = record->has_exit_code,
                              .exit_code = record->exit_code,
                              .stage = rolling_stage(&table->draft.image.rolling)};
    note.has_left =
        schedule_has_job(&table->draft.image) && table->draft.image.rolling.participation != PARTICIPATION_ACTIVE;
    note.has_stage = note.stage != STAGE_LAST;
    name_copy_set(&note.host, host);
    bool is_unstarted = firing_is_waiting(record) && record->attempts == 0;
    bool is_excused = record->state == FIRING_MISSED && firing_is_excused(record, true);
    if (is_unstarted && drains_find(table, host) != nullptr) {
        note.result = ROUND_SKIPPED;
        note.reason = FIRING_REASON_DRAINED;
    } else if (is_excused || (is_unstarted && !firing_is_to_come(record))) {
        note.result = ROUND_SKIPPED;
    }
    bool is_unsuccessful = note.result == ROUND_MISSED || note.result == ROUND_FAILED;
    bool may_await_reboot = is_unstarted && (note_awaits_turn(&note) || note.reason == FIRING_REASON_REBOOTING);
    const struct slice rebooting = may_await_reboot ? find_awaited_reboot(table, host) : slice_of(nullptr);
    if (slice_is_present(rebooting)) {
        note.step = TURN_AWAITS_REBOOT;
        name_copy_set(&note.awaited, rebooting);
    } else if (is_unstarted && note_awaits_turn(&note)) {
        note_add_hold(&note, table, record);
    } else if (is_unsuccessful && lost_periods_hide_result(&table->numbers, record)) {
        note.step = TURN_UNKNOWN;
    } else if (record->token != 0) {
        note_add_run(&note, &table->draft.image, permit, record->token);
    }
    return note;
}

/* Ranks a host for the round's list of notable hosts: by its result, and within a result mostly by its blame. Higher
 * ranks come first, and 0 means that the host is not notable. */
static unsigned note_rank(const struct round_note *note)
{
    if (note->result == ROUND_SUCCEEDED || (note_awaits_turn(note) && note->step == TURN_PLAIN)) {
        return 0;
    }
    unsigned urgency = reason_blame(note->reason);
    if (note_awaits_turn(note)) { /* a host that owes its stage report comes before those that wait for it */
        urgency = note->step == TURN_OWES_REPORT ? 1 : 0;
    } else if (note->step != TURN_PLAIN) { /* a reboot, a verification or a restore best explains the round's state */
        urgency = BLAMES - 1;
    }
    return note->result * BLAMES + urgency;
}

static void round_add_note(struct round *round, const struct round_note *note)
{
    size_t place = round->n_notable < ROUND_NOTES ? round->n_notable : ROUND_NOTES;
    for (; place > 0 && note_rank(note) > note_rank(&round->notes[place - 1]); place--) {
        if (place < ROUND_NOTES) {
            round->notes[place] = round->notes[place - 1];
        }
    }
    if (place < ROUND_NOTES) {
        round->notes[place] = *note;
    }
    round->n_notable++;
}

static void round_add_latecomer(struct round *round, const struct lock_table *table)
{
    const struct rolling_image *rolling = &table->draft.image.rolling;
    int64_t joined_s = rolling->joined_wall_ms / 1000;
    if (rolling->participation != PARTICIPATION_ACTIVE || joined_s < round->key.planned_s ||
        (round->superseded_s != 0 && joined_s > round->superseded_s)) {
        return;
    }
    if (round->n_late < ROUND_NOTES) {
        name_copy_set(&round->late[round->n_late], part_host(table));
    }
    round->n_late++;
}

struct slice round_add_host(struct round *round, struct lock_table *table, const struct permit *permit,
                            struct firing_view *view)
{
    const struct schedule_image *image = &table->draft.image;
    const struct firing_image *record = &view->record;
    if (round->key.planned_s == 0) {
        return slice_of(nullptr);
    }
    if (!round_find_turn(round, &table->draft, view)) {
        round_add_latecomer(round, table);
        return slice_of(nullptr);
    }
    /* Plain JOB may have firings although no host uses it. Those are not turns. */
    bool is_unused = !schedule_has_job(image) &&
                     (record->reason == FIRING_REASON_SKIPPED ||
                      (record->reason == FIRING_REASON_NOBODY_ASKED && !job_is_listed(table, image->id)));
    if (is_unused) {
        return slice_of(nullptr);
    }
    const struct slice host =
        slice_is_present(record->holder) && !schedule_has_job(image) ? record->holder : part_host(table);
    firing_view_judge_result(table, schedule_image_find_run(image, record->token), view);
    round->latest = round_note_of(table, permit, host, record);
    round->rerun_of_s = record->trigger == round->key.trigger ? record->rerun_of_s : round->rerun_of_s;
    round->n_hosts++;
    round->n_rebooted += record->has_rebooted;
    round->n_without_result += record->lacks_result;
    round->counts[round->latest.result]++;
    if (note_rank(&round->latest) > 0) {
        round_add_note(round, &round->latest);
    }
    return host;
}

enum firing_state round_state(const struct round *round)
{
    const size_t *counts = round->counts;
    if (counts[ROUND_RUNNING] + counts[ROUND_WAITING] > 0) {
        return counts[ROUND_RUNNING] > 0 ? FIRING_RUNNING : FIRING_OPEN;
    }
    if (counts[ROUND_FAILED] > 0) {
        return FIRING_FAILED;
    }
    return counts[ROUND_MISSED] == 0 && counts[ROUND_SUCCEEDED] > 0 ? FIRING_SUCCEEDED : FIRING_MISSED;
}

/* ---- keys ---- */

static void key_raise(struct round_key *key, const struct firing_image *record)
{
    if (key_is_older(*key, round_key_of(record))) {
        *key = round_key_of(record);
    }
}

/* Finds the draft's newest round that is older than `before` (zero: no bound). Stores that round in `key`, unless `key`
 * already holds a newer one. */
void round_find_newest(struct schedule_draft *draft, struct round_key before, struct round_key *key)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        const struct firing_image *record = &draft->firings[i];
        if (!record->is_ahead && (before.planned_s == 0 || key_is_older(round_key_of(record), before))) {
            key_raise(key, record);
            return;
        }
    }
}

/* Stores in `key` the newest round in which the draft's host is running, unless `key` already holds a newer one. */
void round_find_running(const struct schedule_draft *draft, struct round_key *key)
{
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        if (draft->firings[i].state == FIRING_RUNNING) {
            key_raise(key, &draft->firings[i]);
        }
    }
}

/* Updates `choice` with the draft's newest round and its newest running round, as `round_find_newest` and
 * `round_find_running` do, but ignores retries. */
void round_find_whole(struct schedule_draft *draft, struct round_choice *choice)
{
    for (size_t i = 0; ledger_reach(draft, i); i++) {
        if (!draft->firings[i].is_ahead && !record_is_retry(&draft->firings[i])) {
            key_raise(&choice->newest, &draft->firings[i]);
            break;
        }
    }
    for (size_t i = 0; i < draft->image.n_firings; i++) {
        if (draft->firings[i].state == FIRING_RUNNING && !record_is_retry(&draft->firings[i])) {
            key_raise(&choice->running, &draft->firings[i]);
        }
    }
}

static void find_named(struct lock_table *table, struct slice occurrence, struct round_key *key)
{
    const struct occurrence_key named = occurrence_key_of(occurrence, table->numbers.rules_version);
    size_t position = ledger_find(&table->draft, &named);
    if (position != LEDGER_NONE) {
        key_raise(key, &table->draft.firings[position]);
    } else if (named.is_instant && ledger_find_range(&table->draft, named.instant.seconds) != LEDGER_NONE) {
        *key = (struct round_key){.planned_s = named.instant.seconds};
    }
}

/* ---- the reader ---- */

/* Whether the job has rounds to show. A rolling job that was removed from all hosts still has them, unless plain JOB
 * has a timetable, which means that the job has become an ordinary one. */
static bool job_has_rounds(const struct lock_table *table, struct slice job)
{
    return job_is_rolling(table, job) ||
           (pool_first(table, pool_of(POOL_NAMED, job), 0) != nullptr && table_find_timetable(table, job) == nullptr);
}

static bool reader_seeks_bound(const struct round_reader *reader)
{
    return slice_is_present(reader->before) && !slice_is_present(reader->occurrence) && reader->bound.planned_s == 0;
}

static void reader_visit(void *arg, struct derivation *derivation, uint32_t slot)
{
    struct round_reader *reader = arg;
    struct lock_table *table = derivation->table;
    struct firing_view view;
    reader->n_read++;
    if (!participant_walk_open(&reader->walk, table, slot)) {
        return;
    }
    const struct slice host = round_add_host(&reader->round, table, reader->permit, &view);
    if (slice_is_present(host)) {
        reader->on_host(reader->arg, host, &view);
    }
    if (!schedule_has_job(&table->draft.image)) {
        return;
    }
    if (reader_seeks_bound(reader)) {
        find_named(table, reader->before, &reader->next);
    } else if (!slice_is_present(reader->occurrence)) {
        round_find_newest(&table->draft, reader->round.key.planned_s != 0 ? reader->round.key : reader->bound,
                          &reader->next);
    } else if (reader->round.key.planned_s == 0) {
        find_named(table, reader->occurrence, &reader->next);
    }
    size_t position = reader->next.planned_s != 0 ? find_record(&table->draft, reader->next) : LEDGER_NONE;
    if (position != LEDGER_NONE) {
        reader->is_next_retry = record_is_retry(&table->draft.firings[position]);
    }
}

bool round_reader_step(struct lock_table *table, struct round_reader *reader)
{
    if (reader->n_read == 0 && !job_has_rounds(table, name_copy_get(&reader->walk.job))) {
        reader->is_done = true;
        return false;
    }
    if (reader->walk.is_done) {
        participant_walk_rewind(&reader->walk);
        if (reader_seeks_bound(reader)) {
            reader->bound = reader->next;
            reader->round.superseded_s = reader->bound.planned_s;
        } else {
            int64_t superseded_s = reader->round.is_whole ? reader->round.key.planned_s : reader->round.superseded_s;
            reader->round = (struct round){.key = reader->next,
                                           .counts_retries = reader->counts_retries && !reader->is_next_retry,
                                           .superseded_s = superseded_s};
        }
        reader->next = (struct round_key){0};
    }
    participant_walk_step(&reader->walk, &(struct derivation){.table = table}, reader_visit, reader);
    reader->is_done = reader->walk.is_done && reader->next.planned_s == 0;
    return reader->walk.is_done && reader->round.n_hosts > 0;
}
