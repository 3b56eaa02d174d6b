# The simulator's machines, disks and network carry the members of these tests.
add_library(replica_cluster STATIC asks.c cluster.c firings.c rules_steered.c)
target_link_libraries(replica_cluster PUBLIC sim_world baton_replica PkgConfig::CMOCKA)

foreach(test basics changing clock containers elections floor full_disk members operations presence quorum_first reads refusals rollback rules slow_disk snapshot standby ticks told unlogged wall_clock waiting waiting_ends waiting_many waiting_rolling lending zone_rules)
    baton_test(replica_${test} SOURCES ${test}_test.c LINK replica_cluster)
endforeach()
target_link_options(replica_floor PRIVATE -Wl,--wrap=feature_version_may_serve,--wrap=feature_version_due)
baton_test(replica_founding SOURCES founding_test.c LINK baton_replica PkgConfig::CMOCKA)

include(guards.cmake)
