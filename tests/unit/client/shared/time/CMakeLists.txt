foreach(concern cron cron_calendar cron_grammar cron_list datetime duration naming tzif zone_file)
    baton_test(test_time_${concern} SOURCES test_${concern}.c LINK baton_time PkgConfig::CMOCKA)
endforeach()
