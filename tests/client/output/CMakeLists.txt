foreach(concern excerpt log_line)
    baton_test(test_output_${concern} SOURCES test_${concern}.c LINK baton_output PkgConfig::JANSSON PkgConfig::CMOCKA LABELS client)
endforeach()
