#include "contract_tally.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define COUNTED_STEPS 100000u /* the minimum counts apply per this many steps */

static void add(struct contract_tally *tally, enum contract_tally_name name, uint64_t n)
{
    tally->counts[name] += n;
}

static void count_refusal(struct contract_tally *tally, const char *code)
{
    static const char *const names[] = {
#define X(name, text, least, runs) text,
        CONTRACT_TALLY_TABLE(X)
#undef X
    };
    for (int i = CONTRACT_TALLY_TTL_TOO_SHORT; i < CONTRACT_TALLY_NAMES; i++) {
        if (strcmp(code, names[i]) == 0) {
            tally->counts[i]++;
        }
    }
}

static void count_release(struct contract_tally *tally, const struct contract_answer *answer)
{
    add(tally, CONTRACT_TALLY_RELEASED, !answer->repeated);
    add(tally, CONTRACT_TALLY_REPEATED_RELEASE, answer->repeated);
    add(tally, CONTRACT_TALLY_REVOKED_RELEASED, !answer->repeated && answer->run.outcome == CONTRACT_REVOKED);
}

static void count_revocation(struct contract_tally *tally, const struct contract_command *command,
                             const struct contract_answer *answer)
{
    bool is_new = answer->n_revoked > 0 && !answer->repeated;
    add(tally, CONTRACT_TALLY_REVOKED_SOFTLY, is_new && !command->force);
    add(tally, CONTRACT_TALLY_REVOKED_BY_FORCE, is_new && command->force);
    add(tally, CONTRACT_TALLY_REVOKED_SEVERAL, answer->n_revoked > 1);
}

static void count_rolling(struct contract_tally *tally, const struct contract_command *command,
                          const struct contract_answer *answer)
{
    add(tally, CONTRACT_TALLY_MEMBER_GRANTS, answer->has_grant && command->constraints.job[0] != '\0');
    add(tally, CONTRACT_TALLY_CHILD_GRANTS, answer->has_grant && command->constraints.after[0] != '\0');
    add(tally, CONTRACT_TALLY_RERUN_GRANTS, answer->notes.is_rerun);
    add(tally, CONTRACT_TALLY_RESUMED, command->kind == CONTRACT_RESUME ? answer->n_affected : 0);
    add(tally, CONTRACT_TALLY_STOPPED, command->kind == CONTRACT_STOP ? answer->n_affected : 0);
    add(tally, CONTRACT_TALLY_ROUNDS_TRIGGERED, command->kind == CONTRACT_TRIGGER && answer->n_affected > 1);
}

static void count_rounds(struct contract_tally *tally, const struct contract_command *command,
                         const struct contract_answer *answer)
{
    bool is_new_trigger = command->kind == CONTRACT_TRIGGER && !answer->repeated;
    add(tally, CONTRACT_TALLY_PERCENT_GRANTS, answer->has_grant && command->constraints.parallel_is_percent);
    add(tally, CONTRACT_TALLY_REBOOTS_AWAITING, answer->awaits_locks);
    add(tally, CONTRACT_TALLY_SOLO_TRIGGERS, is_new_trigger && answer->firing.firing.is_solo);
    add(tally, CONTRACT_TALLY_REMAINING_TRIGGERS, is_new_trigger && answer->firing.firing.continues_s != 0);
    add(tally, CONTRACT_TALLY_HOSTS_RESUMED,
        command->kind == CONTRACT_RESUME && command->body.holder[0] != '\0' && answer->n_affected > 0);
}

void contract_tally_answer(struct contract_tally *tally, const struct contract_command *command,
                           const struct contract_answer *answer)
{
    bool is_done = strcmp(answer->code, "done") == 0;
    if (!is_done) {
        count_refusal(tally, answer->notes.blocked_by != nullptr ? answer->notes.blocked_by : answer->code);
        add(tally, CONTRACT_TALLY_REBOOTS_REFUSED, command->kind == CONTRACT_RENEW && answer->has_group);
        add(tally, CONTRACT_TALLY_BELOW_FLOOR, answer->notes.is_below_floor);
        add(tally, CONTRACT_TALLY_IN_DOUBT, answer->notes.is_in_doubt);
        add(tally, CONTRACT_TALLY_RETRY_DELAYED, answer->notes.is_retry_delay);
        add(tally, CONTRACT_TALLY_CROWDED, answer->n_holders > CONTRACT_KEPT_RUNS);
        add(tally, CONTRACT_TALLY_TOO_EARLY, answer->notes.is_ahead && strcmp(answer->code, "outside_window") == 0);
        return;
    }
    count_rolling(tally, command, answer);
    count_rounds(tally, command, answer);
    switch (command->kind) {
    case CONTRACT_ACQUIRE:
        add(tally, answer->repeated ? CONTRACT_TALLY_REPEATED_KEY : CONTRACT_TALLY_GRANTED, 1);
        add(tally, CONTRACT_TALLY_NAMED, answer->grant.is_named);
        add(tally, answer->repeated ? CONTRACT_TALLY_ENDLESS_REPEATED : CONTRACT_TALLY_ENDLESS,
            command->body.is_endless);
        break;
    case CONTRACT_RENEW:
    case CONTRACT_RENEW_BATCH:
        add(tally, CONTRACT_TALLY_RENEWED, answer->has_grant);
        add(tally, CONTRACT_TALLY_BATCHES, !answer->has_grant);
        break;
    case CONTRACT_RELEASE:
        count_release(tally, answer);
        add(tally, CONTRACT_TALLY_ENDLESS_RELEASED, command->body.is_endless && !answer->repeated);
        break;
    case CONTRACT_REVOKE:
        count_revocation(tally, command, answer);
        break;
    case CONTRACT_PUT_SCHEDULE:
        add(tally, CONTRACT_TALLY_POLICY_SET, 1);
        break;
    case CONTRACT_PUT_GROUP:
        add(tally, CONTRACT_TALLY_GROUP_SET, 1);
        break;
    case CONTRACT_PUT_FREEZE:
        add(tally, CONTRACT_TALLY_FREEZE_SET, 1);
        break;
    case CONTRACT_TICK:
        add(tally, answer->repeated ? CONTRACT_TALLY_TICKS_IGNORED : CONTRACT_TALLY_TICKS, 1);
        break;
    case CONTRACT_TRIGGER:
        add(tally, CONTRACT_TALLY_TRIGGERED, !answer->repeated);
        break;
    case CONTRACT_DELETE_TIMETABLE:
        add(tally, CONTRACT_TALLY_TIMETABLE_DELETED, answer->is_timetable_gone);
        break;
    case CONTRACT_HEARTBEAT:
        add(tally, answer->repeated ? CONTRACT_TALLY_HEARTBEATS_IDLE : CONTRACT_TALLY_HEARTBEATS, 1);
        break;
    case CONTRACT_PUT_NOTIFIER:
        add(tally, CONTRACT_TALLY_STATES_STORED, command->token != 0);
        break;
    default:
        break;
    }
}

void contract_tally_run(struct contract_tally *tally, const struct contract_model *model)
{
    struct contract_counts counts;
    contract_model_count(model, &counts);
    add(tally, CONTRACT_TALLY_EXPIRED, counts.expired);
    add(tally, CONTRACT_TALLY_PLANNED_EXPIRY, counts.planned_expiries);
    add(tally, CONTRACT_TALLY_REFUTED_SUCCESS, counts.refuted_successes);
    add(tally, CONTRACT_TALLY_THAWED, counts.thawed);
    add(tally, CONTRACT_TALLY_SCHEDULE_FORGOTTEN, counts.forgotten);
    add(tally, CONTRACT_TALLY_FLOOR_RAISED, counts.floors_raised);
    add(tally, CONTRACT_TALLY_STRING_FORGOTTEN, counts.strings_forgotten);
    add(tally, CONTRACT_TALLY_GIVEN_BACK, counts.given_back);
    add(tally, CONTRACT_TALLY_LATE_OUTCOME, counts.late_outcomes);
    add(tally, CONTRACT_TALLY_LATE_SUCCESS, counts.late_successes);
    add(tally, CONTRACT_TALLY_UNKEPT_SUCCESS, counts.unkept_successes);
    add(tally, CONTRACT_TALLY_UNCONFIRMED, counts.unconfirmed);
    add(tally, CONTRACT_TALLY_SUPERSEDED, counts.superseded);
    add(tally, CONTRACT_TALLY_FUTURES_FORGOTTEN, counts.futures_forgotten);
    add(tally, CONTRACT_TALLY_OUTAGES, counts.outages);
    add(tally, CONTRACT_TALLY_FIRINGS_MISSED, counts.firings_missed);
    add(tally, CONTRACT_TALLY_FIRINGS_FAILED, counts.firings_failed);
    add(tally, CONTRACT_TALLY_FIRINGS_DROPPED, counts.firings_dropped);
    add(tally, CONTRACT_TALLY_MISSES_COLLAPSED, counts.misses_collapsed);
    add(tally, CONTRACT_TALLY_GAPS, counts.gaps);
    add(tally, CONTRACT_TALLY_REWINDS, counts.rewinds);
    add(tally, CONTRACT_TALLY_LAPSED, counts.lapsed);
    add(tally, CONTRACT_TALLY_NAMES_SKIPPED, counts.names_skipped);
    add(tally, CONTRACT_TALLY_RESPELLED, counts.respelled);
    add(tally, CONTRACT_TALLY_TICKS_SUPERSEDED, counts.ticks_superseded);
    add(tally, CONTRACT_TALLY_ASKED_ELSEWHERE, counts.asked_elsewhere);
    add(tally, CONTRACT_TALLY_TWINS_MOVED, counts.twins_moved);
    add(tally, CONTRACT_TALLY_AGENTS_DOWN, counts.agents_down);
    add(tally, CONTRACT_TALLY_AGENTS_FORGOTTEN, counts.agents_forgotten);
    add(tally, CONTRACT_TALLY_DRAINS_OVER, counts.drains_over);
    add(tally, CONTRACT_TALLY_REFUSALS_DRAINED, counts.refusals_drained);
    add(tally, CONTRACT_TALLY_UNLISTED, counts.unlisted);
    add(tally, CONTRACT_TALLY_DECLARERS_SUPERSEDED, counts.declarers_superseded);
    add(tally, CONTRACT_TALLY_ORPHANS_REPLACED, counts.orphans_replaced);
    add(tally, CONTRACT_TALLY_WINS, counts.wins);
    add(tally, CONTRACT_TALLY_SECOND_RUNS_REFUSED, counts.second_runs_refused);
    add(tally, CONTRACT_TALLY_ENFORCED_REFUSALS, counts.enforced_refusals);
    add(tally, CONTRACT_TALLY_STAND_INS, counts.stand_ins);
    add(tally, CONTRACT_TALLY_SIDES_EVICTED, counts.sides_evicted);
    add(tally, CONTRACT_TALLY_HALTS, counts.halts);
    add(tally, CONTRACT_TALLY_RECOVERIES, counts.recoveries);
    add(tally, CONTRACT_TALLY_MEMBERS_FORGOTTEN, counts.members_forgotten);
    add(tally, CONTRACT_TALLY_PLACEHOLDERS, counts.placeholders);
    add(tally, CONTRACT_TALLY_GROUPS_DROPPED, counts.groups_dropped);
    add(tally, CONTRACT_TALLY_FOLLOWED, counts.followed);
    add(tally, CONTRACT_TALLY_STAGED_GRANTS, counts.staged_grants);
    add(tally, CONTRACT_TALLY_STAGE_CHANGES, counts.stage_changes);
    add(tally, CONTRACT_TALLY_HELD_BY_STAGE, counts.held_by_stage);
    add(tally, CONTRACT_TALLY_HELD_BY_REPORT, counts.held_by_report);
    add(tally, CONTRACT_TALLY_HELD_BY_FAULT, counts.held_by_fault);
    add(tally, CONTRACT_TALLY_TOLERATED_GRANTS, counts.tolerated_grants);
    add(tally, CONTRACT_TALLY_RETRY_GRANTS, counts.retry_grants);
    add(tally, CONTRACT_TALLY_PRIVATE_GRANTS, counts.private_grants);
    add(tally, CONTRACT_TALLY_REBOOTS, counts.reboots);
    add(tally, CONTRACT_TALLY_REBOOTS_EXPIRED, counts.reboots_expired);
    add(tally, CONTRACT_TALLY_WAIVERS, counts.waivers);
    add(tally, CONTRACT_TALLY_PARENTS_BY_TRIGGER, counts.parents_by_trigger);
    add(tally, CONTRACT_TALLY_PARENTS_LOCKED, counts.parents_locked);
    add(tally, CONTRACT_TALLY_PARENTS_JOINED, counts.parents_joined);
    add(tally, CONTRACT_TALLY_PARENTS_UNRECORDED, counts.parents_unrecorded);
}

bool contract_tally_is_enough(const struct contract_tally *tally, struct contract_profile profile)
{
    static const struct expected {
        const char *text;
        uint64_t least;
        enum contract_tally_runs runs;
    } expected[] = {
#define X(name, text, least, runs) {text, least, runs},
        CONTRACT_TALLY_TABLE(X)
#undef X
    };
    bool is_enough = true;
    for (int i = 0; i < CONTRACT_TALLY_NAMES; i++) {
        if (profile.is_rolling != (expected[i].runs == CONTRACT_TALLY_ROLLING)) {
            continue;
        }
        uint64_t least = expected[i].least * (tally->steps / COUNTED_STEPS);
        bool is_too_few = tally->counts[i] < least;
        (void)printf("%10" PRIu64 " %s", tally->counts[i], expected[i].text);
        (void)printf(is_too_few ? ", and at least %" PRIu64 " are expected\n" : "\n", least);
        is_enough &= !is_too_few;
    }
    return is_enough;
}
