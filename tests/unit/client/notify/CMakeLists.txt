baton_test(test_notify_record SOURCES test_record.c LINK baton_notify PkgConfig::CMOCKA)
baton_test(test_notify_message SOURCES test_message.c LINK baton_notify PkgConfig::CMOCKA)
baton_test(test_notify_bulk SOURCES test_bulk.c LINK baton_notify PkgConfig::CMOCKA)
