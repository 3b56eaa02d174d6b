baton_test(test_node_event_ring SOURCES test_event_ring.c LINK baton_events PkgConfig::CMOCKA)
