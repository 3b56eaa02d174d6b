baton_test(test_client_job SOURCES test_job.c scene.c LINK baton_job PkgConfig::CMOCKA)
baton_test(test_client_job_guards SOURCES test_guards.c scene.c LINK baton_job PkgConfig::CMOCKA)
baton_test(test_client_job_races SOURCES test_races.c scene.c LINK baton_job PkgConfig::CMOCKA)
target_link_options(test_client_job_races PRIVATE -Wl,--wrap=fork,--wrap=waitpid)
