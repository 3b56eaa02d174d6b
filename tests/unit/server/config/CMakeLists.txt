baton_test(test_node_spec SOURCES test_spec.c LINK baton_config PkgConfig::CMOCKA)
baton_test(test_node_options SOURCES test_options.c LINK baton_config PkgConfig::CMOCKA)
