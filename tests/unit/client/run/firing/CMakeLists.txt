baton_test(test_client_firing SOURCES test_firing.c LINK baton_firing PkgConfig::CMOCKA)
