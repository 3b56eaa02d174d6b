/* feature_version: names each behaviour of the state machine that depends on the feature version (`rules_version`).
 *
 * The feature version is part of the replicated state. Apply compares it with the names below, and never uses the
 * build's newest version, so that different builds in one cluster stay identical (law 1). The leader raises it with a
 * COMMAND_RULES entry once the members support a higher one.
 *
 * Each comment says what holds at that version and above. The meaning of a released version never changes, because logs
 * that were written under it are replayed. tests/rules replaces this module's functions to test an upgrade. */
#ifndef BATON_CORE_MODEL_FEATURE_VERSION_H
#define BATON_CORE_MODEL_FEATURE_VERSION_H

#include <stdint.h>

#include "core/model/command.h"

/* Locks with a TTL, occurrences, policies and revocation. Every log starts at this version, whichever build wrote
 * it. */
#define RULES_VERSION_FIRST              1u
/* Groups, freezes, batches of renewals, membership changes, overdue schedules, and commands that are bound to a holder.
 * A late success closes its occurrence even if its run is no longer kept. */
#define RULES_VERSION_GROUPS             2u
/* A grant may have no deadline, and an acquire may require a policy. */
#define RULES_VERSION_ENDLESS            3u
/* A renewal never moves a deadline earlier. */
#define RULES_VERSION_MONOTONIC_DEADLINE 4u
/* An acquire may carry a quota of schedules. */
#define RULES_VERSION_QUOTAS             4u
/* Every ISO 8601 time with an offset counts as an instant, not only RFC 3339. An occurrence may name its period. */
#define RULES_VERSION_ISO_8601           4u
/* Timetables, ledgers of firings, provisional grants, the agreed wall clock, downtime, and late outcomes other than
 * success. */
#define RULES_VERSION_FIRINGS            4u
/* A cron expression may have the DST marker (TIMETABLE_DST_MARKER). */
#define RULES_VERSION_DST_MARKER         5u
/* The reason why a firing was missed survives an abandoned grant or a late refusal. */
#define RULES_VERSION_KEPT_REASONS       5u
/* An enforced timetable refuses an instant that is far in the future, and a trigger never gets a name that a client has
 * used. */
#define RULES_VERSION_GUARDED_FUTURE     5u
/* A firing is identified by its local time, even across different rules of its zone. A zone's name is
 * case-insensitive. */
#define RULES_VERSION_LOCAL_TIMES        5u
/* Agents, drains and notifiers. A timetable's declarers follow the presence of their agents. */
#define RULES_VERSION_FLEET              5u
/* Rolling jobs and their constraints, parents, declines, stops, reruns, and timetables that don't repeat. */
#define RULES_VERSION_ROLLING            5u
/* A schedule without a policy may have several grants at once, if each was acquired with `may_overlap`. */
#define RULES_VERSION_OVERLAP            5u
/* Without an agreed wall clock, an instant is compared with the last agreed time plus the cluster time since, or with
 * the entry's wall clock if that is later (table_estimated_wall_ms). */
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
/* A tick records that a firing came due during a pause, whether or not a host asks for the firing. */
#define RULES_VERSION_PAUSED_FIRINGS     9u
/* A triggered child does not wait for later triggers of a parent that has had no planned firing. */
#define RULES_VERSION_EARLIER_TRIGGERS   9u

/* The highest feature version that this build can apply. */
uint32_t rules_version_newest(void);

/* The lowest feature version under which `command` may be applied. The leader does not propose the command below that
 * version. For COMMAND_RULES, it is the version that the command sets. */
uint32_t rules_version_needed(const struct command *command);

/* The policy that applies to a schedule that has none of its own. */
const struct policy *rules_default_policy(uint32_t rules_version);

#endif
