baton_test(test_problems_job_advice SOURCES test_job_advice.c LINK baton_problems PkgConfig::CMOCKA LABELS problems)
