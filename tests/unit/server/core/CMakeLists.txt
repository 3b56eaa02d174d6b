add_library(core_fixture STATIC firings.c fixture.c specimen.c)
target_link_libraries(core_fixture PUBLIC baton_core PkgConfig::CMOCKA)

foreach(concern acquire actions batch capacity determinism digest durations endless event snapshot snapshot_groups group idempotency instant iso8601 list list_collisions list_costs list_names load load_groups load_slots names nodes occurrences
        order permit planned_pauses policy probe quota release renew revoke room scope slots spellings terms time member memory revive
        attempts firings_bounds ledger ledger_eviction ledger_hostile ledger_ranges ledger_reasons ledger_rewind
        legacy_text load_firings load_fleet load_rounds fleet_bounds renew_repeats timetable hosts rolling rounds reboot_wait skipped_triggers unagreed_time wall_end)
    baton_test(test_core_${concern} SOURCES test_core_${concern}.c LINK core_fixture LABELS core)
endforeach()
# It counts calls.
target_link_options(test_core_list_costs PRIVATE -Wl,--wrap=slice_compare,--wrap=ordered_next,--wrap=schedule_unpack)
target_link_options(test_core_renew_repeats PRIVATE -Wl,--wrap=checksum_64_seeded)
add_library(core_status_fixture STATIC status_fixture.c)
target_link_libraries(core_status_fixture PUBLIC core_fixture)
foreach(concern status status_acks status_parent status_hosts status_late status_notifiers status_retry status_scripts
        status_unasked double_runs old_rules reboot_delays removals report rollout seen_triggers start_window)
    baton_test(test_core_${concern} SOURCES test_core_${concern}.c LINK core_status_fixture LABELS core)
endforeach()
baton_test(test_core_status_random SOURCES test_core_status_random.c traffic.c LINK core_fixture LABELS core)
baton_test(test_core_ordered SOURCES test_core_ordered.c LINK baton_core PkgConfig::CMOCKA LABELS core)
baton_test(test_core_alone SOURCES test_core_alone.c LINK baton_core LABELS core)
