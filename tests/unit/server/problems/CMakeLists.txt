baton_test(test_problems_job_advice SOURCES test_job_advice.c LINK baton_problems PkgConfig::CMOCKA LABELS problems)
baton_test(test_problems_capacity SOURCES test_capacity.c LINK baton_problems baton_api PkgConfig::CMOCKA LABELS problems)
