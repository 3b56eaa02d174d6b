cmake_minimum_required(VERSION 3.25)
project(baton VERSION 0.3.0 LANGUAGES C CXX)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_EXTENSIONS ON) # POSIX and GNU calls of glibc
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_CXX_STANDARD 17) # client/baton.hpp
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

# One build is installed below /usr by packages and below /usr/local by hand, and on Debian this folder is known in both.
if(EXISTS /etc/debian_version AND CMAKE_LIBRARY_ARCHITECTURE)
    set(CMAKE_INSTALL_LIBDIR lib/${CMAKE_LIBRARY_ARCHITECTURE} CACHE PATH "Where libraries are installed")
endif()
include(GNUInstallDirs)

option(BATON_TESTS "Build the tests" ON)
set(BATON_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them (address,undefined or thread; with fuzzer-no-link for tests/fuzz)")

find_package(PkgConfig REQUIRED)
pkg_check_modules(RAFT REQUIRED IMPORTED_TARGET raft)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(MHD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(CYAML REQUIRED IMPORTED_TARGET libcyaml)
find_library(AIO_LIBRARY aio REQUIRED)
find_program(PROTOC_C protoc-c REQUIRED)

# The guards in server/replica read public fields of struct raft, and work around defects of exactly this version.
file(STRINGS "${RAFT_INCLUDEDIR}/raft.h" RAFT_VERSION_LINES REGEX "#define RAFT_VERSION_(MAJOR|MINOR|RELEASE) ")
string(REGEX REPLACE ".*MAJOR ([0-9]+).*MINOR ([0-9]+).*RELEASE ([0-9]+).*" "\\1.\\2.\\3" RAFT_HEADER_VERSION "${RAFT_VERSION_LINES}")
if(NOT RAFT_HEADER_VERSION STREQUAL "0.22.1")
    message(FATAL_ERROR "libraft 0.22.1 is required, found ${RAFT_HEADER_VERSION}: run deploy/deps.sh")
endif()

add_compile_options(-Wall -Wextra -Werror -Wshadow -Wpointer-arith -Wwrite-strings -Wvla -fno-common -fstack-protector-strong
                    $<$<COMPILE_LANGUAGE:C>:-Wstrict-prototypes$<SEMICOLON>-Wmissing-prototypes>)
add_compile_definitions(_GNU_SOURCE BATON_VERSION="${PROJECT_VERSION}")
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
    # Position-independent code may else not inline a function that others can call; and all symbols are bound at the start anyway.
    add_compile_options(-D_FORTIFY_SOURCE=2 -fno-semantic-interposition -fno-plt)
    add_link_options(-Wl,-z,relro,-z,now)
endif()
if(BATON_SANITIZE)
    add_compile_options(-fsanitize=${BATON_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${BATON_SANITIZE})
endif()

if(CMAKE_C_FLAGS MATCHES "--coverage")
    add_library(coverage_exit OBJECT tests/coverage_exit.c)
    link_libraries(-Wl,--wrap=_exit $<$<LINK_LANGUAGE:C,CXX>:$<TARGET_OBJECTS:coverage_exit>>)
endif()

# Only for tests/planted/run.sh: the files that the mistake changes are copied, and the copies are built in their place.
set(BATON_PLANT "" CACHE STRING "A known mistake to build in, NAME of tests/planted/NAME.edit, which the tests must find")
set(PLANTED_DIR ${PROJECT_BINARY_DIR}/planted_sources)
file(REMOVE_RECURSE ${PLANTED_DIR})
if(BATON_PLANT)
    message(WARNING "This server is built with a mistake: ${BATON_PLANT}")
    execute_process(COMMAND /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/tests/planted/plant.py ${BATON_PLANT} ${PLANTED_DIR}
                    COMMAND_ERROR_IS_FATAL ANY)
endif()

# baton_room(NAME SOURCES … LINK …): one room of the server as a static library.
function(baton_room name)
    cmake_parse_arguments(ROOM "" "" "SOURCES;LINK" ${ARGN})
    file(GLOB_RECURSE planted RELATIVE ${PLANTED_DIR}/${name} ${PLANTED_DIR}/${name}/*.c)
    foreach(source IN LISTS planted)
        list(REMOVE_ITEM ROOM_SOURCES ${source})
        list(APPEND ROOM_SOURCES ${PLANTED_DIR}/${name}/${source})
    endforeach()
    add_library(baton_${name} STATIC ${ROOM_SOURCES})
    target_include_directories(baton_${name} PUBLIC ${PROJECT_SOURCE_DIR}/server)
    target_link_libraries(baton_${name} PUBLIC ${ROOM_LINK})
endfunction()

# baton_test(NAME SOURCES … LINK … [LABELS …]): one test program, run by ctest.
function(baton_test name)
    cmake_parse_arguments(TEST "" "" "SOURCES;LINK;LABELS" ${ARGN})
    add_executable(${name} ${TEST_SOURCES})
    target_link_libraries(${name} PRIVATE ${TEST_LINK})
    add_test(NAME ${name} COMMAND ${name})
    set_tests_properties(${name} PROPERTIES LABELS "${TEST_LABELS}" TIMEOUT 600)
endfunction()

foreach(room base core codec storage peer replica http api web sys auth config events metrics service tools batond)
    if(EXISTS ${PROJECT_SOURCE_DIR}/server/${room}/CMakeLists.txt)
        add_subdirectory(server/${room})
    endif()
endforeach()

add_subdirectory(client)
if(EXISTS ${PROJECT_SOURCE_DIR}/deploy/packages/CMakeLists.txt) # not where the image is built
    add_subdirectory(deploy/packages)
endif()

if(BATON_TESTS)
    enable_testing()
    pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
    foreach(part base core codec storage peer replica http api web node)
        if(EXISTS ${PROJECT_SOURCE_DIR}/tests/${part}/CMakeLists.txt)
            add_subdirectory(tests/${part})
        endif()
    endforeach()
    foreach(part contract sim planted rules faults openapi client fuzz bench)
        if(EXISTS ${PROJECT_SOURCE_DIR}/tests/${part}/CMakeLists.txt)
            add_subdirectory(tests/${part})
        endif()
    endforeach()
endif()
