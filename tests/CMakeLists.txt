pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka>=1.1)
if(CMOCKA_VERSION VERSION_LESS 2) # cmocka 2 renamed this assertion, and warns about the old name
    target_compile_definitions(PkgConfig::CMOCKA INTERFACE assert_uint_in_range=assert_in_range)
endif()

# Tests that need more than about 3 s of CPU. They get the label `slow`, start first, and run in `tests/run.sh extra`.
set(SLOW_TESTS contract_fixed sim_fixed sim_fixed_short
               replica_changing replica_clock replica_elections replica_full_disk replica_slow_disk replica_snapshot
               test_core_capacity test_core_ledger_hostile test_core_load test_core_memory test_core_status_random
               test_agent_load_size test_base_time test_client_install test_codec_frame test_storage_crash test_storage_damage
               test_time_cron test_time_cron_calendar)

# The timeout only ends a test that hangs. With a sanitizer, a group of fleet scenarios needs minutes of CPU, and shares the CPUs.
if(BATON_SANITIZE)
    set(TEST_TIMEOUT_S 3600)
else()
    set(TEST_TIMEOUT_S 600)
endif()

# baton_add_test(NAME COMMAND … [LABELS …]): one ctest test. The label `long` moves it from `tests/run.sh` to `tests/run.sh extra`.
function(baton_add_test name)
    cmake_parse_arguments(TEST "" "" "COMMAND;LABELS" ${ARGN})
    add_test(NAME ${name} COMMAND ${TEST_COMMAND})
    set_property(TEST ${name} APPEND PROPERTY ENVIRONMENT BATON_CLIENT_CONFIG=/dev/null)
    if(name IN_LIST SLOW_TESTS)
        list(APPEND TEST_LABELS slow)
        set_tests_properties(${name} PROPERTIES COST 100)
    endif()
    set_tests_properties(${name} PROPERTIES LABELS "${TEST_LABELS}" TIMEOUT ${TEST_TIMEOUT_S})
endfunction()

# baton_test(NAME SOURCES … LINK … [LABELS …]): a test program. If the first library is baton_MODULE, MODULE is one of its labels.
function(baton_test name)
    cmake_parse_arguments(TEST "" "" "SOURCES;LINK;LABELS" ${ARGN})
    add_executable(${name} ${TEST_SOURCES})
    target_link_libraries(${name} PRIVATE ${TEST_LINK})
    if(NOT name IN_LIST SLOW_TESTS) # a fast test takes longer to optimise than to run
        target_compile_options(${name} PRIVATE -O0 -U_FORTIFY_SOURCE)
    endif()
    if(TEST_LINK MATCHES "^baton_([a-z_]+)")
        list(APPEND TEST_LABELS ${CMAKE_MATCH_1})
    endif()
    baton_add_test(${name} COMMAND ${name} LABELS ${TEST_LABELS})
endfunction()

# In the coverage build, the model and the simulator are optimized and not instrumented: only the product is measured.
macro(baton_skip_coverage)
    if(CMAKE_C_FLAGS MATCHES "--coverage")
        add_compile_options(-O2 -fprofile-exclude-files=.)
    endif()
endmacro()

# Adds a folder, and labels its tests with each name in its path, however they were added: `ctest -L '^storage$'`.
function(add_tests_of list)
    cmake_path(GET list PARENT_PATH folder)
    add_subdirectory(${folder})
    string(REPLACE / ";" labels ${folder})
    get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
    foreach(labelled IN LISTS folder subfolders)
        set_property(DIRECTORY ${labelled} APPEND PROPERTY LABELS ${labels})
    endforeach()
endfunction()

file(GLOB suites RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS */CMakeLists.txt)
file(GLOB_RECURSE units RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS unit/CMakeLists.txt)
list(FILTER units EXCLUDE REGEX /installed/) # projects that a test builds against the installed library
foreach(list IN LISTS suites units)
    add_tests_of(${list})
endforeach()
add_subdirectory(e2e/programs)
