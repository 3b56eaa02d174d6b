add_library(test_client_server STATIC server.c)
foreach(concern deadline options secret)
    baton_test(test_client_${concern} SOURCES test_${concern}.c LINK baton_lib PkgConfig::CMOCKA PkgConfig::CURL)
endforeach()
foreach(concern answers attempts)
    baton_test(test_client_${concern} SOURCES test_${concern}.c LINK test_client_server baton_lib PkgConfig::CMOCKA PkgConfig::CURL)
endforeach()
baton_test(test_command_event_stream SOURCES test_event_stream.c LINK baton_lib PkgConfig::CMOCKA)

# Against an installed copy. Its user has no sanitizer, so neither may it.
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    baton_add_test(test_client_install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install.sh ${PROJECT_BINARY_DIR} LABELS long)
endif()
