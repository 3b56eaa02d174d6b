add_library(test_http_harness STATIC harness.c)
target_link_libraries(test_http_harness PUBLIC baton_http PkgConfig::CMOCKA)
# Each program runs twice: as batond does with a tested libmicrohttpd, and in compatibility mode.
foreach(concern away body burst exchange garbage headers held idle library reserve server stream timeout watch)
    baton_test(test_http_${concern} SOURCES test_${concern}.c LINK test_http_harness LABELS http)
    add_test(NAME test_http_${concern}_compat COMMAND test_http_${concern})
    set_tests_properties(test_http_${concern}_compat PROPERTIES LABELS http TIMEOUT 600 ENVIRONMENT HTTP_TEST_COMPAT=1)
endforeach()
target_link_libraries(test_http_server PRIVATE test_ports)
