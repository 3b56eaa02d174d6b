add_library(fleet_judge STATIC
    arena.c spans.c
    hosts.c jobs.c grants.c firings.c halts.c holds.c stages.c probes.c
    causes.c chances.c messages.c parents.c
    once.c late_starts.c one_at_a_time.c reboots.c reboot_waits.c in_order.c stage_order.c nothing_lost.c
    green_means_done.c false_alarms.c reboot_alerts.c advice.c safe_advice.c seen_triggers.c named_hosts.c
    somebody_is_told.c news.c
    verdict.c harm.c judge.c)
target_link_libraries(fleet_judge PUBLIC fleet_journal)

baton_test(test_fleet_judge SOURCES test_judge.c test_builder.c LINK fleet_judge PkgConfig::CMOCKA)
baton_add_test(test_fleet_excuses COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_excuses.py)
