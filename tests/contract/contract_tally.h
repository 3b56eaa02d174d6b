/* contract_tally: counts how often each interesting case occurs, and fails the test if one is too rare. Without this
 * check, a generator whose commands are all refused, or all granted, would pass with almost any model. */
#ifndef BATON_TESTS_CONTRACT_TALLY_H
#define BATON_TESTS_CONTRACT_TALLY_H

#include "contract_step.h"

/* The runs in which a row of the table is checked. */
enum contract_tally_runs { CONTRACT_TALLY_PLAIN, CONTRACT_TALLY_ROLLING };

/* X(name, text, minimum per 100,000 steps, runs). Keep each minimum at or below about half of the average, or fresh
 * seeds fail by chance. */
#define CONTRACT_TALLY_TABLE(X)                                                                                        \
    X(GRANTED, "grants", 5000, CONTRACT_TALLY_PLAIN)                                                                   \
    X(REPEATED_KEY, "repeats of a key", 60, CONTRACT_TALLY_PLAIN)                                                      \
    X(RENEWED, "renewals", 1000, CONTRACT_TALLY_PLAIN)                                                                 \
    X(BATCHES, "batches of renewals", 1000, CONTRACT_TALLY_PLAIN)                                                      \
    X(RELEASED, "releases", 1500, CONTRACT_TALLY_PLAIN)                                                                \
    X(REPEATED_RELEASE, "repeats of a release", 1000, CONTRACT_TALLY_PLAIN)                                            \
    X(GIVEN_BACK, "abandoned grants of an occurrence", 250, CONTRACT_TALLY_PLAIN)                                      \
    X(LATE_OUTCOME, "late outcomes", 800, CONTRACT_TALLY_PLAIN)                                                        \
    X(PLANNED_EXPIRY, "planned expiries", 200, CONTRACT_TALLY_PLAIN)                                                   \
    X(REFUTED_SUCCESS, "failures after a planned expiry", 25, CONTRACT_TALLY_PLAIN)                                    \
    X(LATE_SUCCESS, "late successes", 700, CONTRACT_TALLY_PLAIN)                                                       \
    X(UNKEPT_SUCCESS, "successes of runs that are kept no longer", 10, CONTRACT_TALLY_PLAIN)                           \
    X(REVOKED_SOFTLY, "soft revocations", 300, CONTRACT_TALLY_PLAIN)                                                   \
    X(REVOKED_BY_FORCE, "forced revocations", 250, CONTRACT_TALLY_PLAIN)                                               \
    X(REVOKED_SEVERAL, "revocations of several grants", 30, CONTRACT_TALLY_PLAIN)                                      \
    X(REVOKED_RELEASED, "releases of what was revoked", 130, CONTRACT_TALLY_PLAIN)                                     \
    X(EXPIRED, "expiries", 2500, CONTRACT_TALLY_PLAIN)                                                                 \
    X(THAWED, "ends of a freeze", 600, CONTRACT_TALLY_PLAIN)                                                           \
    X(BELOW_FLOOR, "hits of the floor", 300, CONTRACT_TALLY_PLAIN)                                                     \
    X(IN_DOUBT, "refusals after a restore", 1, CONTRACT_TALLY_PLAIN)                                                   \
    X(FLOOR_RAISED, "forgotten instants", 750, CONTRACT_TALLY_PLAIN)                                                   \
    X(STRING_FORGOTTEN, "forgotten strings", 500, CONTRACT_TALLY_PLAIN)                                                \
    X(SCHEDULE_FORGOTTEN, "forgotten schedules", 3, CONTRACT_TALLY_PLAIN)                                              \
    X(POLICY_SET, "policies set", 1200, CONTRACT_TALLY_PLAIN)                                                          \
    X(GROUP_SET, "groups set", 400, CONTRACT_TALLY_PLAIN)                                                              \
    X(FREEZE_SET, "freezes set", 600, CONTRACT_TALLY_PLAIN)                                                            \
    X(UNCONFIRMED, "grants that lapsed unconfirmed", 900, CONTRACT_TALLY_PLAIN)                                        \
    X(SUPERSEDED, "unconfirmed grants ended by a late success", 15, CONTRACT_TALLY_PLAIN)                              \
    X(FUTURES_FORGOTTEN, "forgotten future instants", 30, CONTRACT_TALLY_PLAIN)                                        \
    X(OUTAGES, "outages", 140, CONTRACT_TALLY_PLAIN)                                                                   \
    X(FIRINGS_MISSED, "missed firings", 4000, CONTRACT_TALLY_PLAIN)                                                    \
    X(FIRINGS_FAILED, "failed firings", 400, CONTRACT_TALLY_PLAIN)                                                     \
    X(FIRINGS_DROPPED, "records dropped from a full ledger", 700, CONTRACT_TALLY_PLAIN)                                \
    X(MISSES_COLLAPSED, "rows of misses collapsed", 300, CONTRACT_TALLY_PLAIN)                                         \
    X(GAPS, "gaps", 300, CONTRACT_TALLY_PLAIN)                                                                         \
    X(REWINDS, "rewinds", 3, CONTRACT_TALLY_PLAIN)                                                                     \
    X(LAPSED, "lapsed timetables", 1, CONTRACT_TALLY_PLAIN)                                                            \
    X(TICKS, "ticks", 1000, CONTRACT_TALLY_PLAIN)                                                                      \
    X(TICKS_IGNORED, "ticks that did nothing", 1100, CONTRACT_TALLY_PLAIN)                                             \
    X(TRIGGERED, "triggers", 180, CONTRACT_TALLY_PLAIN)                                                                \
    X(TIMETABLE_DELETED, "deleted timetables", 20, CONTRACT_TALLY_PLAIN)                                               \
    X(NAMED, "grants that the service named", 150, CONTRACT_TALLY_PLAIN)                                               \
    X(RETRY_DELAYED, "refusals by a retry delay", 2, CONTRACT_TALLY_PLAIN)                                             \
    X(ENDLESS, "grants without an end", 300, CONTRACT_TALLY_PLAIN)                                                     \
    X(ENDLESS_REPEATED, "repeats of a grant without an end", 20, CONTRACT_TALLY_PLAIN)                                 \
    X(ENDLESS_RELEASED, "releases of a grant without an end", 30, CONTRACT_TALLY_PLAIN)                                \
    X(CROWDED, "refusals with more holders than kept runs", 10, CONTRACT_TALLY_PLAIN)                                  \
    X(TOO_EARLY, "instants far ahead of an enforced timetable", 15, CONTRACT_TALLY_PLAIN)                              \
    X(NAMES_SKIPPED, "used names that a trigger skipped", 1, CONTRACT_TALLY_PLAIN)                                     \
    X(RESPELLED, "other spellings of a zone", 40, CONTRACT_TALLY_PLAIN)                                                \
    X(TICKS_SUPERSEDED, "local times that a tick did not open again", 8, CONTRACT_TALLY_PLAIN)                         \
    X(ASKED_ELSEWHERE, "acquires of a local time that was granted before", 20, CONTRACT_TALLY_PLAIN)                   \
    X(TWINS_MOVED, "records moved to another instant", 5, CONTRACT_TALLY_PLAIN)                                        \
    X(AGENTS_DOWN, "agents marked as down", 150, CONTRACT_TALLY_PLAIN)                                                 \
    X(AGENTS_FORGOTTEN, "forgotten agents", 100, CONTRACT_TALLY_PLAIN)                                                 \
    X(DRAINS_OVER, "ends of a drain", 80, CONTRACT_TALLY_PLAIN)                                                        \
    X(REFUSALS_DRAINED, "firings with the reason drained", 10, CONTRACT_TALLY_PLAIN)                                   \
    X(UNLISTED, "unlisted declarers", 20, CONTRACT_TALLY_PLAIN)                                                        \
    X(DECLARERS_SUPERSEDED, "superseded declarers", 400, CONTRACT_TALLY_PLAIN)                                         \
    X(ORPHANS_REPLACED, "orphaned timetables that an agent replaced", 20, CONTRACT_TALLY_PLAIN)                        \
    X(WINS, "other times that came into force despite replace: false", 100, CONTRACT_TALLY_PLAIN)                      \
    X(SECOND_RUNS_REFUSED, "hosts refused after a run at another time", 30, CONTRACT_TALLY_PLAIN)                      \
    X(ENFORCED_REFUSALS, "hosts refused by an enforced timetable", 30, CONTRACT_TALLY_PLAIN)                           \
    X(STAND_INS, "grants at another time than the enforced one", 25, CONTRACT_TALLY_PLAIN)                             \
    X(SIDES_EVICTED, "evicted sides", 10, CONTRACT_TALLY_PLAIN)                                                        \
    X(HEARTBEATS, "heartbeats that changed something", 350, CONTRACT_TALLY_PLAIN)                                      \
    X(HEARTBEATS_IDLE, "heartbeats that changed nothing", 250, CONTRACT_TALLY_PLAIN)                                   \
    X(STATES_STORED, "states that a notifier stored", 3, CONTRACT_TALLY_PLAIN)                                         \
    X(MEMBER_GRANTS, "grants of members", 980, CONTRACT_TALLY_ROLLING)                                                 \
    X(CHILD_GRANTS, "grants after parents", 30, CONTRACT_TALLY_ROLLING)                                                \
    X(RERUN_GRANTS, "grants of reruns", 15, CONTRACT_TALLY_ROLLING)                                                    \
    X(HALTS, "halts", 170, CONTRACT_TALLY_ROLLING)                                                                     \
    X(RECOVERIES, "halts that a success ended", 120, CONTRACT_TALLY_ROLLING)                                           \
    X(RESUMED, "resumed halts", 110, CONTRACT_TALLY_ROLLING)                                                           \
    X(STOPPED, "stopped firings", 630, CONTRACT_TALLY_ROLLING)                                                         \
    X(ROUNDS_TRIGGERED, "triggers of several members", 140, CONTRACT_TALLY_ROLLING)                                    \
    X(MEMBERS_FORGOTTEN, "forgotten members", 90, CONTRACT_TALLY_ROLLING)                                              \
    X(PLACEHOLDERS, "placeholders", 1, CONTRACT_TALLY_ROLLING)                                                         \
    X(GROUPS_DROPPED, "implicit groups that went", 100, CONTRACT_TALLY_ROLLING)                                        \
    X(FOLLOWED, "copies of an enforced timetable", 35, CONTRACT_TALLY_ROLLING)                                         \
    X(STAGED_GRANTS, "grants after a lower stage", 95, CONTRACT_TALLY_ROLLING)                                         \
    X(STAGE_CHANGES, "reports of another stage", 150, CONTRACT_TALLY_ROLLING)                                          \
    X(HELD_BY_STAGE, "waits for a lower stage", 580, CONTRACT_TALLY_ROLLING)                                           \
    X(HELD_BY_REPORT, "waits for another member's report", 130, CONTRACT_TALLY_ROLLING)                                \
    X(HELD_BY_FAULT, "waits for a stage without a success", 12, CONTRACT_TALLY_ROLLING)                                \
    X(TOLERATED_GRANTS, "grants beside a tolerated failure or absence", 180, CONTRACT_TALLY_ROLLING)                   \
    X(RETRY_GRANTS, "retries of a failed host", 90, CONTRACT_TALLY_ROLLING)                                            \
    X(PRIVATE_GRANTS, "grants under private constraints", 1000, CONTRACT_TALLY_ROLLING)                                \
    X(REBOOTS, "reboots", 180, CONTRACT_TALLY_ROLLING)                                                                 \
    X(REBOOTS_EXPIRED, "reboots that expired", 4, CONTRACT_TALLY_ROLLING)                                              \
    X(WAIVERS, "failures that a resume had waived", 4, CONTRACT_TALLY_ROLLING)                                         \
    X(PARENTS_BY_TRIGGER, "parents judged by an earlier trigger", 30, CONTRACT_TALLY_ROLLING)                          \
    X(PARENTS_LOCKED, "parents that only a lock kept pending", 330, CONTRACT_TALLY_ROLLING)                            \
    X(PARENTS_JOINED, "members of a parent that joined after the round", 85, CONTRACT_TALLY_ROLLING)                   \
    X(PARENTS_UNRECORDED, "parents judged by a later success", 170, CONTRACT_TALLY_ROLLING)                            \
    X(PERCENT_GRANTS, "grants with parallel in percent", 240, CONTRACT_TALLY_ROLLING)                                  \
    X(REBOOTS_REFUSED, "refused reboots", 3, CONTRACT_TALLY_ROLLING)                                                   \
    X(REBOOTS_AWAITING, "reboots that await other locks", 16, CONTRACT_TALLY_ROLLING)                                  \
    X(SOLO_TRIGGERS, "triggers of one member", 16, CONTRACT_TALLY_ROLLING)                                             \
    X(REMAINING_TRIGGERS, "triggers of the remaining hosts", 30, CONTRACT_TALLY_ROLLING)                               \
    X(HOSTS_RESUMED, "resumes of one host", 110, CONTRACT_TALLY_ROLLING)                                               \
    X(LOOKED, "looks at everything", 2000, CONTRACT_TALLY_PLAIN)                                                       \
    X(RELOADED, "reloads", 20, CONTRACT_TALLY_PLAIN)                                                                   \
    X(TTL_TOO_SHORT, "ttl_too_short", 3000, CONTRACT_TALLY_PLAIN)                                                      \
    X(TTL_TOO_LONG, "ttl_too_long", 700, CONTRACT_TALLY_PLAIN)                                                         \
    X(OCCURRENCE_DONE, "occurrence_done", 700, CONTRACT_TALLY_PLAIN)                                                   \
    X(ATTEMPTS_EXHAUSTED, "attempts_exhausted", 900, CONTRACT_TALLY_PLAIN)                                             \
    X(FROZEN, "frozen", 500, CONTRACT_TALLY_PLAIN)                                                                     \
    X(LOCK_HELD, "lock_held", 2000, CONTRACT_TALLY_PLAIN)                                                              \
    X(COOLING_DOWN, "cooling_down", 350, CONTRACT_TALLY_PLAIN)                                                         \
    X(GROUP_FULL, "group_full", 500, CONTRACT_TALLY_PLAIN)                                                             \
    X(CAPACITY, "capacity", 40, CONTRACT_TALLY_PLAIN)                                                                  \
    X(LOCK_LOST, "lock_lost", 8000, CONTRACT_TALLY_PLAIN)                                                              \
    X(IDEMPOTENCY_CONFLICT, "idempotency_conflict", 300, CONTRACT_TALLY_PLAIN)                                         \
    X(GRANT_ENDED, "grant_ended", 350, CONTRACT_TALLY_PLAIN)                                                           \
    X(UNKNOWN_GROUP, "unknown_group", 120, CONTRACT_TALLY_PLAIN)                                                       \
    X(GROUP_IN_USE, "group_in_use", 120, CONTRACT_TALLY_PLAIN)                                                         \
    X(NOT_FOUND, "not_found", 600, CONTRACT_TALLY_PLAIN)                                                               \
    X(FORBIDDEN, "forbidden", 50, CONTRACT_TALLY_PLAIN)                                                                \
    X(NO_TIMETABLE, "no_timetable", 4, CONTRACT_TALLY_PLAIN)                                                           \
    X(OUTSIDE_WINDOW, "outside_window", 60, CONTRACT_TALLY_PLAIN)                                                      \
    X(TIMETABLE_OUTDATED, "timetable_outdated", 3, CONTRACT_TALLY_PLAIN)                                               \
    X(NOT_READY, "not_ready", 60, CONTRACT_TALLY_PLAIN)                                                                \
    X(UNKNOWN_REVISION, "unknown_revision", 80, CONTRACT_TALLY_PLAIN)                                                  \
    X(HOST_IS_UP, "host_is_up", 60, CONTRACT_TALLY_PLAIN)                                                              \
    X(NAME_IN_USE, "name_in_use", 60, CONTRACT_TALLY_PLAIN)                                                            \
    X(FIRING_OPEN, "firing_open", 17, CONTRACT_TALLY_ROLLING)                                                          \
    X(PARALLEL, "parallel", 1100, CONTRACT_TALLY_ROLLING)                                                              \
    X(PAUSE, "pause", 590, CONTRACT_TALLY_ROLLING)                                                                     \
    X(HALT, "halt", 650, CONTRACT_TALLY_ROLLING)                                                                       \
    X(HOST_DOWN, "host_down", 320, CONTRACT_TALLY_ROLLING)                                                             \
    X(DEPENDENCY, "dependency", 1700, CONTRACT_TALLY_ROLLING)                                                          \
    X(PARENT_SKIPPED, "parent_skipped", 3, CONTRACT_TALLY_ROLLING)                                                     \
    X(PARENT_FROZEN, "parent_frozen", 5, CONTRACT_TALLY_ROLLING)                                                       \
    X(DECLINED, "declined", 1200, CONTRACT_TALLY_ROLLING)                                                              \
    X(RERUN, "rerun", 45, CONTRACT_TALLY_ROLLING)                                                                      \
    X(STAGE_REPORT, "stage_report", 460, CONTRACT_TALLY_ROLLING)                                                       \
    X(STAGE, "stage", 2000, CONTRACT_TALLY_ROLLING)                                                                    \
    X(ORDER, "order", 350, CONTRACT_TALLY_ROLLING)                                                                     \
    X(REBOOT, "reboot", 280, CONTRACT_TALLY_ROLLING)                                                                   \
    X(NONE_REMAINING, "none_remaining", 25, CONTRACT_TALLY_ROLLING)                                                    \
    X(INVALID_FIELD, "invalid_field", 2000, CONTRACT_TALLY_PLAIN)

enum contract_tally_name {
#define X(name, text, least, runs) CONTRACT_TALLY_##name,
    CONTRACT_TALLY_TABLE(X)
#undef X
        CONTRACT_TALLY_NAMES,
};

struct contract_tally {
    uint64_t steps;
    uint64_t counts[CONTRACT_TALLY_NAMES];
};

void contract_tally_answer(struct contract_tally *tally, const struct contract_command *command,
                           const struct contract_answer *answer);
/* Adds the model's own counters to the tally. Call once, at the end of a test run. */
void contract_tally_run(struct contract_tally *tally, const struct contract_model *model);
/* Prints all counts, and returns whether each reached its minimum. Below 100,000 steps no minimum applies. */
bool contract_tally_is_enough(const struct contract_tally *tally, struct contract_profile profile);

#endif
