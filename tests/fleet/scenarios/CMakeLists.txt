baton_test(test_fleet_scenarios
    SOURCES harness/agents.c harness/commands.c harness/expect.c harness/main.c harness/processes.c harness/proxy.c harness/requests.c
            harness/webhook.c harness/world.c
            backlog.c conditions.c edits.c standby.c stop.c
    LINK fleet_system PkgConfig::CMOCKA)
target_include_directories(test_fleet_scenarios PRIVATE .)
if(CMAKE_C_FLAGS MATCHES "--coverage")
    target_compile_definitions(test_fleet_scenarios PRIVATE HAS_COVERAGE)
endif()
