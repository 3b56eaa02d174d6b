baton_test(test_client_job SOURCES test_job.c scene.c LINK baton_job PkgConfig::CMOCKA LABELS client)
baton_test(test_client_job_guards SOURCES test_guards.c scene.c LINK baton_job PkgConfig::CMOCKA LABELS client)
