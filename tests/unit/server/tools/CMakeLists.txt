baton_test(test_node_tool SOURCES test_tool.c LINK baton_tools PkgConfig::CMOCKA)
