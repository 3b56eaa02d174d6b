baton_test(test_node_loop SOURCES test_loop.c LINK baton_sys PkgConfig::CMOCKA)
baton_test(test_node_journal SOURCES test_journal.c LINK baton_sys PkgConfig::CMOCKA)
baton_test(test_node_process SOURCES test_process.c LINK baton_sys PkgConfig::CMOCKA)
