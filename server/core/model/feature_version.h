/* feature_version: names each behaviour of the state machine that depends on the feature version (`rules_version`).
 *
 * The feature version is part of the replicated state. The code that applies log entries compares it with the names
 * below, and never uses the build's newest version, so that different builds in one cluster compute the same state (law
 * 1 in ARCHITECTURE.md). The leader raises it with a COMMAND_RULES entry once the members support a higher one.
 *
 * Each comment says what holds at that version and above, in outline: the code that tests the name has the exact
 * conditions. The meaning of a released version never changes, because logs that were written under it are replayed.
 * tests/rules replaces this module's functions to test an upgrade. */
#ifndef BATON_CORE_MODEL_FEATURE_VERSION_H
#define BATON_CORE_MODEL_FEATURE_VERSION_H

#include <stdint.h>

#include "core/model/command.h"

/* The version of release 1.2.0, and the lowest at which a node serves requests. Lower versions occur only in stored
 * data and at the start of a new log, so only apply, load and the codec test for them. */
#define RULES_VERSION_FLOOR 12u

/* Locks with a TTL, occurrences, policies and revocation. Every log starts at this version, whichever build wrote
 * it. */
#define RULES_VERSION_FIRST              1u
/* Groups, freezes, batches of renewals, membership changes, overdue schedules, and commands that are bound to a holder.
 * A late success closes its occurrence even if its run is no longer kept. */
#define RULES_VERSION_GROUPS             2u
/* A renewal never moves a deadline earlier. */
#define RULES_VERSION_MONOTONIC_DEADLINE 4u
/* Every ISO 8601 time with an offset counts as an instant, not only RFC 3339. An acquire may state that its occurrence
 * was expanded from @minute, @hour or @day (`occurrence_period_s`). */
#define RULES_VERSION_ISO_8601           4u
/* Timetables, ledgers of firings, provisional grants, the agreed wall clock, downtime, and late outcomes other than
 * success. */
#define RULES_VERSION_FIRINGS            4u
/* The recorded reason for a missed firing is not overwritten when a grant of the firing is abandoned, or when an
 * acquire is refused after the firing's window. */
#define RULES_VERSION_KEPT_REASONS       5u
/* An enforced timetable refuses an instant that is far in the future. A trigger never gets a name that a client has
 * already used as an occurrence. */
#define RULES_VERSION_GUARDED_FUTURE     5u
/* A firing is identified by its local time, so it stays the same firing when an update of the time zone's rules moves
 * its instant. A zone's name is case-insensitive. */
#define RULES_VERSION_LOCAL_TIMES        5u
/* Agents, drains and notifiers. A host that declared a timetable through an agent counts as an active declarer only
 * while one of its agents is up and lists the schedule. */
#define RULES_VERSION_FLEET              5u
/* Rolling jobs and their constraints, parents, acquires that decline to run a firing, stopping a job, running a past
 * firing again, and timetables that don't repeat. */
#define RULES_VERSION_ROLLING            5u
/* To decide without an agreed wall clock whether an instant is in the future, the table estimates the time: the last
 * agreed time plus the cluster time since then, or the entry's wall clock if that is later
 * (table_estimated_wall_ms). */
#define RULES_VERSION_ESTIMATED_WALL     5u
/* Consecutive missed firings can be stored as one range. When one of them runs late after all, the range keeps its
 * first and last instant if the range began under an earlier timetable. */
#define RULES_VERSION_KEPT_RANGES        5u
/* Rolling jobs have stages, an order of turns, reboots and tolerated failures. A participant whose agent has stopped
 * halts the job like one whose agent is down. */
#define RULES_VERSION_ROUNDS             6u
/* Whether a child may run also depends on its parent's live locks and triggers (verdict.h).
 *
 * Also, an agent that is up controls the stored constraints of the schedules that it lists. They change only by a
 * COMMAND_PUT_TIMETABLE from the agent's host or from an admin, or when the schedule joins a rolling job
 * (rolling/participants.h). */
#define RULES_VERSION_PARENTS            6u
/* A notifier's lock has a short maximum TTL, and status evaluates the delivery report in the notifier's state. A
 * schedule with a policy, or of a rolling job, cannot be registered as a notifier's lock. */
#define RULES_VERSION_NOTIFIER_WORK      6u
/* A host is forgotten in portions: one command forgets at most one of its agents, and a limited number of its
 * participants. */
#define RULES_VERSION_HOST_PORTIONS      6u
/* These facts are stored in fields of their own, so that status need not parse messages: which host has caused a halt,
 * that a stage command has failed, and why an agent has rejected its configuration. The time of a refused acquire is
 * stored too. */
#define RULES_VERSION_CAUSES             7u
/* A tick closes a participant's firing that a pause or drain has skipped. */
#define RULES_VERSION_SKIPPED_TURNS      7u
/* A participant stores when its last reboot began and ended. That time explains, and may excuse, missed firings. */
#define RULES_VERSION_REBOOT_DELAYS      7u
/* A purge of a rolling job includes its present and former participants. */
#define RULES_VERSION_JOB_PURGE          7u
/* Three changes keep a rolling job from waiting needlessly:
 * - A trigger for the job's remaining hosts waits only for participants without a success in the round that the trigger
 *   continues.
 * - The failure of a drained participant holds up no later round, unless the failure has caused a halt
 *   (rolling/stages.h).
 * - A group keeps no slot free for a participant of another group (commands/acquire_turn.c). */
#define RULES_VERSION_OWN_ROUND          7u
/* A participant stores when it joined its job, and a new job with stages waits briefly for its other hosts to join. */
#define RULES_VERSION_ROLLOUT            7u
/* A reboot waits while it would cost the cluster its majority, while the job is paused, while jobs that started earlier
 * still run on the host, and while an inhibitor blocks the shutdown. A reboot also has its own deadline. */
#define RULES_VERSION_REBOOT_WAIT        7u
/* When the last agent of a job withdraws it, the table records that the job was removed. */
#define RULES_VERSION_REMOVALS           7u
/* If a known agent fails to start, its heartbeat updates only `rejection`, the configuration error that the table
 * stores for the agent. Whether the agent counts as up, stopped or down does not change. */
#define RULES_VERSION_FAILED_START       7u
/* A participant and its firings record the reboots that took place. */
#define RULES_VERSION_REBOOT_HISTORY     7u
/* A former participant records whether it left its job because its agent timed out. */
#define RULES_VERSION_VANISHED_HOSTS     7u
/* Earlier failures do not halt a job whose participants all have `on_error: continue`. */
#define RULES_VERSION_CONTINUE           7u
/* A holder can announce that it will let its lock expire, and that expiry is no failure. */
#define RULES_VERSION_PLANNED_EXPIRY     8u
/* A run records whether its client let the service choose the firing. A client that does so would also run a trigger.
 * Status uses this fact in its advice for a job without an agent. */
#define RULES_VERSION_SCRIPT_ADVICE      8u
/* A pause, a drain and an acknowledgement also end when the agreed wall clock reaches their end. */
#define RULES_VERSION_WALL_END           8u
/* Deleting the freeze that a restore has set leaves a planned pause of all jobs in force. */
#define RULES_VERSION_KEPT_PLANS         8u
/* When the table checks whether a reboot keeps the majority, it counts a node as running on every host that has the
 * node's boot id. */
#define RULES_VERSION_SHARED_BOOT_IDS    8u
/* A reboot does not excuse a missed firing if a failed or absent host also explains the miss. */
#define RULES_VERSION_FAULTS_FIRST       8u
/* A tick records that a firing came due during a pause of its job or of a parent, whether or not a host sends an
 * acquire for the firing. A tick blames neither a pause nor an outage for a firing of the plain schedule JOB if the job
 * runs only on its participants. */
#define RULES_VERSION_TICK_REASONS       9u
/* A triggered child whose parent has had no planned firing depends on the parent's last trigger before the child's own,
 * if there is one. Later triggers of the parent don't hold the child up. */
#define RULES_VERSION_EARLIER_TRIGGERS   9u
/* If `min_hold_ms` has refused a firing, a reboot excuses the miss only if the rebooting host could have run it. */
#define RULES_VERSION_COOL_DOWN_MISSES   9u
/* The table stores the periods of which a restore has lost the record. */
#define RULES_VERSION_LOST_PERIODS       10u
/* A freeze that replaces the freeze of a restore keeps its actor, and so still blocks forced triggers. */
#define RULES_VERSION_KEPT_RESTORES      10u
/* If an earlier run has blocked a firing, a reboot excuses the miss only if it may have delayed that run, or if the
 * rebooting host could have run the firing. */
#define RULES_VERSION_BLOCKING_RUNS      10u
/* A pause that began after the hosts had stopped requesting a firing does not become the reason for the miss. */
#define RULES_VERSION_LATE_PAUSES        10u
/* A firing with the reason `frozen` has a message only if its last refusal was for a parent's pause. */
#define RULES_VERSION_PAUSE_NOTES        10u
/* If a firing has waited out a pause and is then refused for a drain, the drain becomes the reason for the miss. */
#define RULES_VERSION_ENDED_PAUSES       10u
/* A firing's record notes that its run was released without a result. */
#define RULES_VERSION_UNKNOWN_RESULTS    11u
/* A host that only repeats an older timetable does not replace the one in force, and is refused the firings that only
 * its own timetable has (ledger/outdated.h). An acquire that changes the timetable may be late for its firing. */
#define RULES_VERSION_OUTDATED_HOSTS     11u
/* A run records whether a script holds it, and how long after the grant that script reported, if the lock was gone. */
#define RULES_VERSION_OUTLIVED_LOCKS     11u
/* A script that has not declared a timetable since the job's first agent did no longer keeps the timetable. */
#define RULES_VERSION_FORMER_DECLARERS   11u
/* A firing that the cluster from before a restore may have run is refused and closed (ledger/lost_periods.h). */
#define RULES_VERSION_DOUBTED_FIRINGS    11u
/* A repeated refusal changes nothing, and so needs no log entry, if there is no room to store its message. */
#define RULES_VERSION_UNSTORED_NOTES     11u
/* A pause that began after a firing had come due does not show that the firing came due in its parent's pause. */
#define RULES_VERSION_LATER_PAUSES       11u
/* An acquire with `start_within_ms` is refused a firing if the job was triggered after that firing's window. */
#define RULES_VERSION_REPLACED_FIRINGS   11u
/* A reboot does not excuse the miss of a firing whose parent was missed without an excuse. */
#define RULES_VERSION_MISSED_PARENTS     11u
/* A child that came due in one parent's pause is refused for that pause, whatever its other parents do. */
#define RULES_VERSION_PAUSED_PARENTS     11u
/* A participant's first reported stage is stored even if its acquire is refused early, as for a pause. */
#define RULES_VERSION_FIRST_STAGES       11u
/* The table records the times for which a job's hosts ask, and an acquire brings its own times into force
 * (ledger/sides.h). This replaces the outdated hosts of version 11. */
#define RULES_VERSION_SIDES              12u
/* An acquire or a renewal whose TTL is too short only for the policy gets the minimum TTL instead of a refusal. */
#define RULES_VERSION_LENGTHENED_TTLS    12u
/* A firing's record notes that a host was refused for its TTL, and the timetable stores that host's name. */
#define RULES_VERSION_TTL_REFUSALS       12u
/* The children of a rolling job go on without a host that has a pause of its own (ledger/parents.h). */
#define RULES_VERSION_PAUSED_HOSTS       12u
/* Once a pause has skipped a firing, the refusal of a late request does not replace the reason `frozen`. */
#define RULES_VERSION_KEPT_PAUSES        12u
/* A round does not wait for a stage report of a host that has already had an attempt in it (rolling/stages.c). */
#define RULES_VERSION_FINAL_REPORTS      12u
/* As with RULES_VERSION_ENDED_PAUSES, but for a participant: `drained` replaces the reason of a pause that is over. */
#define RULES_VERSION_DRAINED_TURNS      12u
/* The version of release 1.3.0. Each behaviour that the release adds has a name of its own below, with this value. */
#define RULES_VERSION_RELEASE_1_3        13u
/* A cron text may be a list of expressions. */
#define RULES_VERSION_CRON_LISTS         13u
/* When a job has more sides than the table stores, a new side doesn't replace the one that is due next
 * (ledger/sides.c). */
#define RULES_VERSION_KEPT_SIDES         13u
/* An acquire that changes the timetable may be as late for its firing as the window allows, also by over an hour. */
#define RULES_VERSION_CHANGE_WINDOWS     13u
/* A pause does not replace the reason `could_not_start`, except in a participant's record. */
#define RULES_VERSION_KEPT_FAILED_STARTS 13u

/* The highest feature version that this build can apply. */
uint32_t rules_version_newest(void);

/* The feature version that `command` needs, if that is above RULES_VERSION_FLOOR. No node proposes or forwards the
 * command below that version. Any other command gets RULES_VERSION_FIRST, and not the floor, because apply also checks
 * the commands of old logs. For COMMAND_RULES, the result is the version that the command sets. */
uint32_t rules_version_needed(const struct command *command);

/* The policy for a schedule to which no stored policy applies. A notifier's lock has another default
 * (commands/acquire_checks.c). */
const struct policy *rules_default_policy(uint32_t rules_version);

#endif
