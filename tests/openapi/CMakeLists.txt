# What the server's tables say against what openapi/baton.yaml says. Python as Debian has it, with python3-yaml.
add_executable(contract_dump contract_dump.c)
target_link_libraries(contract_dump PRIVATE baton_api)
add_test(NAME test_openapi COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/compare.py $<TARGET_FILE:contract_dump>)
set_tests_properties(test_openapi PROPERTIES LABELS "api;long" TIMEOUT 600)

add_test(NAME test_openapi_page COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_page.py)
set_tests_properties(test_openapi_page PROPERTIES LABELS "api;long" TIMEOUT 600)

add_test(NAME test_openapi_client_spec COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_client_spec.py)
set_tests_properties(test_openapi_client_spec PROPERTIES LABELS "api;long" TIMEOUT 600)
