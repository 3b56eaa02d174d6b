baton_test(test_command_table SOURCES test_table.c LINK baton_common PkgConfig::CMOCKA)
baton_test(test_output_log_line SOURCES test_log_line.c LINK baton_common PkgConfig::CMOCKA)
