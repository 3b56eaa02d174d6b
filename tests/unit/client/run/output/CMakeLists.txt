baton_test(test_output_excerpt SOURCES test_excerpt.c LINK baton_output PkgConfig::JANSSON PkgConfig::CMOCKA)
baton_test(test_output_relay SOURCES test_relay.c LINK baton_output PkgConfig::CMOCKA)
