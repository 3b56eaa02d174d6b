baton_test(test_command_text SOURCES test_text.c LINK baton_system PkgConfig::CMOCKA)
