baton_test(test_web_files SOURCES test_files.c LINK baton_web PkgConfig::CMOCKA LABELS web)
target_compile_definitions(test_web_files PRIVATE BATON_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
