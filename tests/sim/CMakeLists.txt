baton_skip_coverage()

# The world knows no module but base (and the seams' headers), so that its own tests link alone.
add_library(sim_world STATIC world.c sim_loop.c media.c sim_disk.c stream.c sim_network.c)
target_include_directories(sim_world INTERFACE ..)
target_link_libraries(sim_world PUBLIC baton_base)

add_library(sim_faults STATIC faults.c shrink.c)
target_link_libraries(sim_faults PUBLIC sim_world)

add_executable(sim main.c again.c scenario.c member.c stored.c roster.c comers.c builds.c clocks.c client.c agent.c workload.c request.c
                   tap.c nemesis.c flip.c rebirth.c audit.c audit_state.c audit_answer.c audit_belief.c audit_living.c audit_count.c
                   audit_firings.c audit_ledger.c audit_hosts.c heartbeats.c rolling.c audit_rolling.c script.c audit_script.c)
target_include_directories(sim PRIVATE ../contract)
target_link_libraries(sim PRIVATE sim_faults sim_world contract_driver baton_service baton_replica baton_storage baton_peer baton_codec baton_core)
target_link_options(sim PRIVATE -Wl,--wrap=lock_table_advance,--wrap=lock_table_apply,--wrap=lock_table_refuses,--wrap=rules_version_newest
                                -Wl,--wrap=lock_table_heartbeat_is_unchanged)

set(BATON_SIM_COVERED "" CACHE STRING "Files of server/replica and server/storage that tests/sim/coverage.sh measures")
if(BATON_SIM_COVERED)
    list(TRANSFORM BATON_SIM_COVERED PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE covered)
    set_property(SOURCE ${covered} TARGET_DIRECTORY baton_replica baton_storage
                 APPEND PROPERTY COMPILE_OPTIONS --coverage -O0 -U_FORTIFY_SOURCE)
    target_link_options(sim PRIVATE --coverage)
endif()

# Fixed seeds only, so that the same code always gives the same result. tests/full.sh runs thousands of fresh ones.
baton_add_test(sim_short COMMAND sim --seeds 24 --from 2000001 --steps 10000 --jobs 2)
set_tests_properties(sim_short PROPERTIES PROCESSORS 2)
baton_add_test(sim_rolling_short COMMAND sim --rolling --seeds 4 --from 2000001 --steps 10000)
if(NOT BATON_SANITIZE AND NOT CMAKE_C_FLAGS MATCHES "--coverage")
    # The long runs are enough for the least counts of counts.h to apply. Most bugs show early, so there are more short runs.
    baton_add_test(sim_fixed COMMAND sim --seeds 80 --from 1 --jobs 2 LABELS long)
    baton_add_test(sim_fixed_short COMMAND sim --seeds 100 --from 1000001 --steps 25000 --jobs 2 LABELS long)
    baton_add_test(sim_rolling COMMAND sim --rolling --seeds 24 --from 1 --steps 50000 --jobs 2 LABELS long)
    set_tests_properties(sim_fixed sim_fixed_short sim_rolling PROPERTIES TIMEOUT 1800 PROCESSORS 2)

    # Seeds that found a bug, as SEED:STEPS. What they do changes with the code, so each bug also has a test of its own.
    foreach(found 258:130000 100498:130000 100739:130000 201000:40000 204454:40000 501993:40000 1017560:10000
                  211:130000 900201:130000 70607518055:130000 135186851578864:130000 257746308425948:130000
                  228673279180467:25000)
        string(REPLACE ":" ";" found ${found})
        list(GET found 0 seed)
        list(GET found 1 steps)
        baton_add_test(sim_seed_${seed} COMMAND sim --seeds 1 --from ${seed} --steps ${steps} LABELS long)
    endforeach()
endif()

baton_test(test_sim_world SOURCES test_world.c LINK sim_world PkgConfig::CMOCKA LABELS sim)
baton_test(test_sim_faults SOURCES test_faults.c LINK sim_faults PkgConfig::CMOCKA LABELS sim)
