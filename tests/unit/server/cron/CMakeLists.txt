baton_test(cron_definition SOURCES definition_test.c LINK baton_cron PkgConfig::CMOCKA)
