baton_test(test_agent_duty SOURCES test_duty.c LINK baton_agent PkgConfig::CMOCKA LABELS client)
baton_test(test_agent_config SOURCES test_config.c LINK baton_agent PkgConfig::CMOCKA LABELS client)
target_compile_definitions(test_agent_config PRIVATE CONFIG_FILES="${CMAKE_CURRENT_SOURCE_DIR}/config")
baton_test(test_agent_input SOURCES test_input.c LINK baton_agent PkgConfig::CMOCKA LABELS client)
