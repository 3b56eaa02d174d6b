add_library(test_ports STATIC ports.c)
target_include_directories(test_ports PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(test_ports PRIVATE baton_base)
