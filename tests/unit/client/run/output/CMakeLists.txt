baton_test(test_output_excerpt SOURCES test_excerpt.c LINK baton_output PkgConfig::JANSSON PkgConfig::CMOCKA)
