foreach(concern text table options event_stream fence_file)
    baton_test(test_command_${concern} SOURCES test_${concern}.c LINK baton_command PkgConfig::CMOCKA LABELS client)
endforeach()
