/* feature_version: what of the state machine depends on the replicated rules_version (law 1).
 *
 * The state's own version selects what is in force, never the build's: builds of different versions in one cluster apply
 * the same rules until a COMMAND_RULES entry raises them, which the leader proposes once every member can. All that
 * differs between versions is asked for here, so that tests/rules can link a build with other rules. */
#ifndef BATON_CORE_MODEL_FEATURE_VERSION_H
#define BATON_CORE_MODEL_FEATURE_VERSION_H

#include <stdint.h>

#include "core/model/command.h"

/* What is in force where a log begins, on every build: a log is replayed by newer ones than it was begun by. */
#define RULES_VERSION_FIRST              1u
/* … and since when there are groups, freezes and batches of renewals. */
#define RULES_VERSION_GROUPS             2u
/* … and since when grants may have no end. */
#define RULES_VERSION_ENDLESS            3u
/* … and since when no renewal moves a deadline earlier. */
#define RULES_VERSION_MONOTONIC_DEADLINE 4u
/* … and since when an acquire may carry a quota of schedules. */
#define RULES_VERSION_QUOTAS             4u
/* … and since when every ISO 8601 instant is one, and an occurrence may name its period. */
#define RULES_VERSION_ISO_8601           4u
/* … and since when there are timetables, ledgers and provisional grants, and downtime counts. */
#define RULES_VERSION_FIRINGS            4u
/* … and since when an expression may have the DST marker. */
#define RULES_VERSION_DST_MARKER         5u
/* … and since when an abandoned grant or a late refusal keeps the reason why a firing was missed. */
#define RULES_VERSION_KEPT_REASONS       5u
/* … and since when no host can use up a firing of an enforced timetable, or a trigger, in advance. */
#define RULES_VERSION_GUARDED_FUTURE     5u
/* … and since when records have local times, and the letter case of a zone's name doesn't matter. */
#define RULES_VERSION_LOCAL_TIMES        5u
/* … and since when there are agents, drains and notifiers, and declarers follow presence. */
#define RULES_VERSION_FLEET              5u
/* … and since when there are constraints, declines, stops, reruns, and timetables that don't repeat. */
#define RULES_VERSION_ROLLING            5u
/* … and since when grants may overlap. */
#define RULES_VERSION_OVERLAP            5u
/* … and since when future instants are judged by the last agreed time. */
#define RULES_VERSION_ESTIMATED_WALL     5u
/* A range of misses that began under an earlier timetable keeps its ends when one of its firings runs. */
#define RULES_VERSION_KEPT_RANGES        5u
/* A grant can be returned without changing the reason of its firing. */
#define RULES_VERSION_RETURNED_GRANTS    6u
/* Rounds have stages, an order, reboots and tolerated failures, and a stopped participant halts like one that is down. */
#define RULES_VERSION_ROUNDS             6u
/* A parent is judged by its locks and triggers too, and only agents decide the constraints of a job that they list. */
#define RULES_VERSION_PARENTS            6u
/* Agents report their process, a rejected file and their jobs' definitions, and a timetable may expect successes. */
#define RULES_VERSION_REPORTS            6u
/* A notifier's lock has a short TTL, its reports count, and a policy or a rolling job keeps a name from becoming one. */
#define RULES_VERSION_NOTIFIER_WORK      6u
/* Admin actions are recorded, and problems can be acknowledged. */
#define RULES_VERSION_ACTIONS            6u
/* A heartbeat may carry quotas of a host's agents and of listed jobs. */
#define RULES_VERSION_FLEET_QUOTAS       6u
/* One command forgets one agent of a host, and a limited number of its participants. */
#define RULES_VERSION_HOST_PORTIONS      6u
/* The halting host, a failed stage command, the time of a refusal and the kind of an agent's rejection are stored as fields. */
#define RULES_VERSION_CAUSES             7u
/* An acquire can be bound to its window by the agreed clock, and an agent can report that its own clock is wrong. */
#define RULES_VERSION_START_WINDOW       7u
/* Agents report warnings and their boot id, by which nodes are matched to hosts. */
#define RULES_VERSION_HOST_FACTS         7u
/* A tick closes a participant's firing that a pause or drain has skipped. */
#define RULES_VERSION_SKIPPED_TURNS      7u
/* A participant has the times of its last reboot, which explain and excuse missed firings. */
#define RULES_VERSION_REBOOT_DELAYS      7u
/* A purge of a rolling job includes its present and former participants. */
#define RULES_VERSION_JOB_PURGE          7u
/* A turn is held back only by its own round and its own group. */
#define RULES_VERSION_OWN_ROUND          7u
/* A participant has the time at which it joined, and a new job with stages waits briefly for its other hosts. */
#define RULES_VERSION_ROLLOUT            7u
/* A reboot waits for the majority, a pause, earlier jobs and inhibitors, and has its own deadline. */
#define RULES_VERSION_REBOOT_WAIT        7u
/* An expression may have a weekday with an offset, or a period with a start. */
#define RULES_VERSION_CALENDAR           7u
/* A job that its last agent withdraws is remembered. */
#define RULES_VERSION_REMOVALS           7u
/* An agent that fails to start changes only its rejection. */
#define RULES_VERSION_FAILED_START       7u
/* A participant and its firings record the reboots that took place. */
#define RULES_VERSION_REBOOT_HISTORY     7u
/* A former participant records that its agent timed out. */
#define RULES_VERSION_VANISHED_HOSTS     7u
/* A freeze can be planned for a later time. */
#define RULES_VERSION_PLANNED_PAUSES     7u
/* Earlier failures do not halt a job whose participants all have `on_error: continue`. */
#define RULES_VERSION_CONTINUE           7u
/* A holder can announce that it will let its lock expire, and that expiry is no failure. */
#define RULES_VERSION_PLANNED_EXPIRY     8u
/* A run records whether its client would take a trigger, which decides the advice for a job without an agent. */
#define RULES_VERSION_SCRIPT_ADVICE      8u
/* A pause, a drain and an acknowledgement also end when the agreed wall clock reaches their end. */
#define RULES_VERSION_WALL_END           8u
/* Lifting the freeze of a restore leaves a planned pause of all jobs in force. */
#define RULES_VERSION_KEPT_PLANS         8u
/* An acquire can ask that its firing counts as skipped if an earlier run holds the lock. */
#define RULES_VERSION_SKIP_OVERLAP       8u
/* An agent's rejected file has prefixes, under which its problem is shown although the agent lists no job there. */
#define RULES_VERSION_REJECTION_PREFIXES 8u
/* A reboot's check of the majority counts a node on every host that has its boot id. */
#define RULES_VERSION_SHARED_BOOT_IDS    8u
/* A reboot does not excuse a miss that a failed or absent host explains. */
#define RULES_VERSION_FAULTS_FIRST       8u

/* The newest rules that this build can apply. */
uint32_t rules_version_newest(void);

/* The lowest version that `command` may be applied under: below it the leader doesn't propose it. Of a COMMAND_RULES, what
 * it raises the rules to. */
uint32_t rules_version_needed(const struct command *command);

/* What a schedule without a policy is granted under. */
const struct policy *rules_default_policy(uint32_t rules_version);

#endif
