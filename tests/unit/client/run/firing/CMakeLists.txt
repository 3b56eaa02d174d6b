baton_test(test_client_firing SOURCES test_firing.c LINK baton_firing PkgConfig::CMOCKA)
baton_test(test_firing_manual SOURCES test_manual.c LINK baton_firing PkgConfig::CMOCKA)
target_compile_definitions(test_firing_manual PRIVATE MANUAL="${PROJECT_SOURCE_DIR}/docs/reference/waiting.md"
                           DESIGN_NOTES="${PROJECT_SOURCE_DIR}/docs/internals/waiting.md")
