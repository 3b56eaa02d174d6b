/* counts: how often each kind of event happened, and how often it must happen for the simulation to prove anything.
 * The minimums are for 150 million steps (a thousand seeds), and most are 50 to 80 % of the usual counts. */
#ifndef BATON_SIM_COUNTS_H
#define BATON_SIM_COUNTS_H

#include <stdint.h>

#define COUNTS_STEPS 150000000u

/* X(name, minimum per COUNTS_STEPS steps) */
#define COUNTS_TABLE(X)                                                                                                \
    X(grants, 120000)                                                                                                  \
    X(grants_short, 78000)   /* with a TTL that only a policy allows */                                                \
    X(grants_again, 8600)    /* another attempt at an occurrence */                                                    \
    X(grants_beside, 49000)  /* another slot of a schedule that has holders */                                         \
    X(grants_of_group, 6900) /* grants that take a group's slot */                                                     \
    X(renewals, 63000)                                                                                                 \
    X(renewals_of_batch, 21000)                                                                                        \
    X(renewals_on_old_terms, 370)       /* the policy has changed since the grant */                                   \
    X(renewals_keeping_deadline, 11000) /* too short to move the deadline */                                           \
    X(releases, 82000)                                                                                                 \
    X(expiries, 30000)                                                                                                 \
    X(late_successes, 3500)  /* after the end of a run */                                                              \
    X(unkept_successes, 140) /* late, for a run that is no longer kept */                                              \
    X(late_outdated, 130)    /* late, after the occurrence was granted again */                                        \
    X(repeats, 14000)                                                                                                  \
    X(floors_raised, 9200) /* by the eviction of an instant */                                                         \
    X(strings_forgotten, 4400)                                                                                         \
    X(grants_unconfirmed, 6300)                                                                                        \
    X(grants_superseded, 260)                                                                                          \
    X(grants_ahead, 6600)                                                                                              \
    X(grants_named, 17000)                                                                                             \
    X(futures_forgotten, 710)                                                                                          \
    X(outages, 3900)                                                                                                   \
    X(ticks, 37000)                                                                                                    \
    X(ticks_with_gap, 23)                                                                                              \
    X(expressions_changed, 1700) /* this and the next six count the agents' jobs */                                    \
    X(terms_changed, 1400)       /* window, attempts or enforcement */                                                 \
    X(timetables_enforced, 80)                                                                                         \
    X(timetables_withdrawn, 30)                                                                                        \
    X(timetables_kept, 400) /* withdrawn, but another live agent has the job */                                        \
    X(timetables_deleted, 150)                                                                                         \
    X(firings_dropped, 1200) /* by a timetable change */                                                               \
    X(orphans_replaced, 3)                                                                                             \
    X(heartbeats_unlogged, 9000)                                                                                       \
    X(agents_down, 120)                                                                                                \
    X(agents_stopped, 450)                                                                                             \
    X(agents_forgotten, 200)                                                                                           \
    X(long_outages, 50) /* longer than an agent's time-out */                                                          \
    X(drains, 900)                                                                                                     \
    X(refused_drained, 2500)                                                                                           \
    X(refused_unknown_revision, 80)                                                                                    \
    X(triggers, 1300)                                                                                                  \
    X(refusals_unlogged, 100000)                                                                                       \
    X(declarations_unlogged, 2600)                                                                                     \
    X(jobs_started, 32000)                                                                                             \
    X(jobs_taken_over, 2800)                                                                                           \
    X(ledgers, 2200)                                                                                                   \
    X(accounts_succeeded, 47000)                                                                                       \
    X(accounts_failed, 28000)                                                                                          \
    X(accounts_missed, 63000)                                                                                          \
    X(accounts_service_down, 33000)                                                                                    \
    X(one_wrong_clock, 230)                                                                                            \
    X(policies_put, 14000)                                                                                             \
    X(policies_changed_held, 9500) /* while somebody held the schedule */                                              \
    X(policies_deleted, 1600)                                                                                          \
    X(groups_put, 5100)                                                                                                \
    X(groups_deleted, 490)                                                                                             \
    X(freezes_put, 3400)                                                                                               \
    X(freezes_deleted, 22)                                                                                             \
    X(freezes_over, 2900) /* freezes that expired */                                                                   \
    X(slots_lowered, 300) /* below the number of holders */                                                            \
    X(revoked_soft, 3900)                                                                                              \
    X(revoked_forced, 2600)                                                                                            \
    X(revoked_by_token, 1500)                                                                                          \
    X(revoked_again, 630)     /* nothing was left to revoke */                                                         \
    X(revoking_forced, 390)   /* a soft revocation, then a forced one */                                               \
    X(revoking_overdue, 2500) /* revoked grants that ran to their deadline */                                          \
    X(releases_of_revoking, 670)                                                                                       \
    X(renewals_of_revoking, 160)                                                                                       \
    X(reads, 150000)                                                                                                   \
    X(looks, 1100000) /* comparisons of a table with the model */                                                      \
    X(waits, 270000)                                                                                                   \
    X(waits_granted, 12000)                                                                                            \
    X(waits_answered, 5400) /* ended by a final refusal */                                                             \
    X(waits_ended, 34000)                                                                                              \
    X(waits_given_up, 42000) /* ended because the leader was lost */                                                   \
    X(waits_unknown, 15000)                                                                                            \
    X(cancels, 20000)                                                                                                  \
    X(cancels_taken, 19000)                                                                                            \
    X(cancels_crossed, 830)   /* the cancel came too late to stop the outcome */                                       \
    X(applied_late, 5000)     /* after the client had abandoned the request */                                         \
    X(scripts_repeated, 5800) /* the node's repeat got an outcome */                                                   \
    X(scripts_regranted, 560) /* the repeat found an earlier attempt's grant */                                        \
    X(scripts_unknown, 650)   /* after a whole commit timeout */                                                       \
    X(scripts_gone, 2700)     /* the script had left when its grant came */                                            \
    X(given_back, 3000)       /* grants of scripts */                                                                  \
    X(given_back_late, 520)   /* given back after the grant had ended */                                               \
    X(unknowns, 22000)                                                                                                 \
    X(not_proposed, 220000)                                                                                            \
    X(refused_lock_held, 230000)                                                                                       \
    X(refused_cooling_down, 19000)                                                                                     \
    X(refused_lock_lost, 53000)                                                                                        \
    X(refused_grant_ended, 4600)                                                                                       \
    X(refused_occurrence_done, 10000)                                                                                  \
    X(refused_attempts_exhausted, 17000)                                                                               \
    X(refused_group_full, 3600)                                                                                        \
    X(refused_frozen, 42000)                                                                                           \
    X(below_floor, 210) /* refusals of an instant at or below the floor */                                             \
    X(refused_idempotency_conflict, 3500)                                                                              \
    X(refused_ttl_too_short, 24000)                                                                                    \
    X(refused_ttl_too_long, 21000)                                                                                     \
    X(refused_invalid_field, 8500)                                                                                     \
    X(refused_not_found, 3400)                                                                                         \
    X(refused_unknown_group, 1900)                                                                                     \
    X(refused_group_in_use, 570)                                                                                       \
    X(refused_capacity, 69)                                                                                            \
    X(refused_change_in_progress, 71)                                                                                  \
    X(refused_name_in_use, 2700)                                                                                       \
    X(refused_last_voter, 3)                                                                                           \
    X(refused_would_lose_quorum, 310)                                                                                  \
    X(kills, 13000)                                                                                                    \
    X(power_losses, 11000)                                                                                             \
    X(op_crashes, 4900)                                                                                                \
    X(orderly_stops, 1300)                                                                                             \
    X(restarts, 28000)                                                                                                 \
    X(torn_writes, 580)                                                                                                \
    X(lost_writes, 1100)                                                                                               \
    X(lost_names, 3800)                                                                                                \
    X(failed_writes, 4800)                                                                                             \
    X(full_disks, 2600)                                                                                                \
    X(slow_disks, 1000)                                                                                                \
    X(full_leaders, 100) /* leaders that handed over because of a full disk */                                         \
    X(full_writes, 81)                                                                                                 \
    X(flips_refused, 3000)                                                                                             \
    X(flips_repaired, 1600)                                                                                            \
    X(flips_unused, 3600)                                                                                              \
    X(losses_refused, 14000) /* a file was missing, or couldn't be read */                                             \
    X(flips_tail, 6)                                                                                                   \
    X(wiped_disks, 140)                                                                                                \
    X(rejoins, 99)        /* members that joined again with an empty disk */                                           \
    X(replacements, 3500) /* membership changes ended by COMMAND_END_CHANGE */                                         \
    X(transfers, 160)                                                                                                  \
    X(partitions, 13000)                                                                                               \
    X(cuts, 3100)                                                                                                      \
    X(garbled, 2200)                                                                                                   \
    X(slow_lines, 3600)                                                                                                \
    X(pauses, 7200)                                                                                                    \
    X(clock_jumps, 3500)                                                                                               \
    X(fail_overs, 560)                                                                                                 \
    X(fail_overs_quick, 460)                                                                                           \
    X(fail_overs_slow, 100) /* with slow disks */                                                                      \
    X(leader_changes, 8600)                                                                                            \
    X(snapshots, 100000)                                                                                               \
    X(installs, 1800)                                                                                                  \
    X(snapshots_policies, 95000) /* with policies in them */                                                           \
    X(snapshots_revoking, 56000) /* with grants that are being revoked */                                              \
    X(installs_policies, 1700)                                                                                         \
    X(installs_revoking, 990)                                                                                          \
    X(entries, 770000)                                                                                                 \
    X(comparisons, 650000)                                                                                             \
    X(clusters_of_one, 25)                                                                                             \
    X(clusters_of_three, 260)                                                                                          \
    X(clusters_of_five, 160)                                                                                           \
    X(newcomers, 2400)                                                                                                 \
    X(removals, 1500)                                                                                                  \
    X(upgrades, 600)      /* members that got the newest build */                                                      \
    X(upgraded, 69)       /* clusters that reached the newest feature version */                                       \
    X(restores, 130)      /* a backup became a new cluster */                                                          \
    X(recoveries, 38)     /* a surviving minority's disk became a new cluster */                                       \
    X(reborn_locks, 8400) /* saved locks checked in the new cluster */                                                 \
    X(splits, 2900)                                                                                                    \
    X(partitions_one_way, 4600)                                                                                        \
    X(half_open, 1100)                                                                                                 \
    X(long_pauses, 2900)                                                                                               \
    X(wild_clocks, 40) /* runs with more clock drift than baton tolerates */

/* The minimums for runs with --rolling, which replace those above. */
#define ROLLING_COUNTS_TABLE(X)                                                                                        \
    X(turns, 54000)                                                                                                    \
    X(turns_awaited, 11000)                                                                                            \
    X(turns_of_plain_job, 7000)                                                                                        \
    X(turns_after_parent, 10000)                                                                                       \
    X(halts, 4500)                                                                                                     \
    X(halts_recovered, 3000)                                                                                           \
    X(halts_resumed, 1700)                                                                                             \
    X(firings_stopped, 15000)                                                                                          \
    X(members_forgotten, 2300)                                                                                         \
    X(blocked_by_parallel, 14000)                                                                                      \
    X(blocked_by_pause, 4000)                                                                                          \
    X(blocked_by_halt, 23000)                                                                                          \
    X(blocked_by_host_down, 600)                                                                                       \
    X(blocked_by_stage, 30000)                                                                                         \
    X(blocked_by_stage_report, 5000)                                                                                   \
    X(blocked_by_order, 12000)                                                                                         \
    X(blocked_by_reboot, 2000)                                                                                         \
    X(reboots, 4500)                                                                                                   \
    X(windows_closed, 600)

struct counts {
#define X(name, least) uint64_t name;
    COUNTS_TABLE(X)
    ROLLING_COUNTS_TABLE(X)
#undef X
};

#endif
