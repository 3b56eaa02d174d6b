baton_test(test_command_options SOURCES test_options.c LINK baton_command PkgConfig::CMOCKA)
baton_test(test_command_fence_file SOURCES test_fence_file.c LINK baton_command PkgConfig::CMOCKA)
baton_test(test_command_timetable_summary SOURCES test_timetable_summary.c LINK baton_command PkgConfig::CMOCKA)
