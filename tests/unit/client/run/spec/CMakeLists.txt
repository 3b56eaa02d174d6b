baton_test(test_spec_keys SOURCES test_keys.c LINK baton_spec PkgConfig::CMOCKA)
baton_test(test_spec_manual SOURCES test_manual.c LINK baton_spec PkgConfig::CMOCKA)
target_compile_definitions(test_spec_manual PRIVATE MANUAL="${PROJECT_SOURCE_DIR}/docs/reference/settings.md")
baton_test(test_spec_environment_file SOURCES test_environment_file.c LINK baton_spec PkgConfig::CMOCKA)
