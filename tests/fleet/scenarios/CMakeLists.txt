set(subjects acks advice backlog broken_files calendar causes clocks conditions disagreements disks drains edits growth history host_report hosts legacy_ids load lost_turns maintenance majority morning nodes notifier notifier_reads obstacles outages overlap parent_advice parents pasted_advice pause_ends planned_pauses problems random_moves reboot_firings reboot_wait removals reports restarts restores rolling rounds run script_mistakes script_overruns scripts seen_triggers stages standby status stop timetables triggers turns unasked warnings windows)
list(TRANSFORM subjects APPEND .c OUTPUT_VARIABLE sources)

add_executable(test_fleet_scenarios ${sources} harness/agents.c harness/commands.c harness/expect.c harness/main.c harness/processes.c
               harness/proxy.c harness/requests.c harness/webhook.c harness/world.c)
target_include_directories(test_fleet_scenarios PRIVATE .)
target_link_libraries(test_fleet_scenarios PRIVATE fleet_system PkgConfig::CMOCKA)
target_compile_options(test_fleet_scenarios PRIVATE -O0 -U_FORTIFY_SOURCE) # the time goes into the product's code
if(CMAKE_C_FLAGS MATCHES "--coverage")
    target_compile_definitions(test_fleet_scenarios PRIVATE HAS_COVERAGE)
endif()

# Together the scenarios need minutes of CPU. So that `tests/run.sh` stays under 7 minutes, it has only these subjects, and
# `tests/run.sh extra` has the others.
set(short_subjects causes disagreements lost_turns maintenance notifier_reads outages run script_mistakes scripts standby stop warnings)

set(options_of_random_moves --seeds 25)

foreach(subject IN LISTS subjects)
    set(labels long)
    if(subject IN_LIST short_subjects)
        set(labels "")
    endif()
    baton_add_test(fleet_scenarios_${subject} COMMAND test_fleet_scenarios ${options_of_${subject}} ${subject}. LABELS ${labels})
endforeach()
