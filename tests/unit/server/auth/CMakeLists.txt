baton_test(test_node_browser SOURCES test_browser.c LINK baton_auth PkgConfig::CMOCKA)
baton_test(test_node_tokens SOURCES test_tokens.c LINK baton_auth PkgConfig::CMOCKA)
