set(subjects acks advice backlog broken_files calendar causes clocks conditions disks drains edits history host_report hosts legacy_ids load lost_turns maintenance majority morning nodes notifier notifier_reads obstacles outages overlap parents pause_ends planned_pauses problems reboot_firings reboot_wait removals reports restarts rolling rounds run script_mistakes scripts stages standby status stop timetables triggers turns warnings windows)
list(TRANSFORM subjects APPEND .c OUTPUT_VARIABLE sources)

add_executable(test_fleet_scenarios ${sources} harness/agents.c harness/commands.c harness/expect.c harness/main.c harness/processes.c
               harness/proxy.c harness/requests.c harness/webhook.c harness/world.c)
target_include_directories(test_fleet_scenarios PRIVATE .)
target_link_libraries(test_fleet_scenarios PRIVATE fleet_system PkgConfig::CMOCKA)
target_link_options(test_fleet_scenarios PRIVATE -Wl,--wrap=rules_version_newest)
target_compile_options(test_fleet_scenarios PRIVATE -O0 -U_FORTIFY_SOURCE) # the time goes into the product's code
if(CMAKE_C_FLAGS MATCHES "--coverage")
    target_compile_definitions(test_fleet_scenarios PRIVATE HAS_COVERAGE)
endif()

# These need more than about 3 s of CPU each, and run in `tests/run.sh extra`, so that `tests/run.sh` stays under 7 minutes.
set(long_subjects acks advice backlog broken_files calendar clocks conditions edits host_report hosts legacy_ids majority morning nodes notifier
    obstacles overlap parents planned_pauses problems reboot_firings reboot_wait reports rolling rounds turns)

foreach(subject IN LISTS subjects)
    set(labels "")
    if(subject IN_LIST long_subjects)
        set(labels long)
    endif()
    baton_add_test(fleet_scenarios_${subject} COMMAND test_fleet_scenarios ${subject}. LABELS ${labels})
endforeach()
