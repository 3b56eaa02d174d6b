baton_test(test_base_arena SOURCES test_arena.c LINK baton_base PkgConfig::CMOCKA LABELS base)
baton_test(test_base_time SOURCES test_time.c LINK baton_base PkgConfig::CMOCKA LABELS base)
