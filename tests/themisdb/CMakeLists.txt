add_executable(themisdb_node node.cpp)
set_target_properties(themisdb_node PROPERTIES CXX_STANDARD 17) # the oldest that the adapter and baton.hpp support
target_link_libraries(themisdb_node PRIVATE baton_lib)
target_compile_options(themisdb_node PRIVATE -O0 -U_FORTIFY_SOURCE)

baton_test(test_themisdb_handler SOURCES test_handler.cpp LINK baton_lib PkgConfig::CMOCKA)
