# Another project builds only libbaton, and may do so with older tools than those that are required below.
if(NOT CMAKE_SOURCE_DIR STREQUAL CMAKE_CURRENT_SOURCE_DIR)
    include(${CMAKE_CURRENT_LIST_DIR}/client/lib/subproject.cmake)
    return()
endif()

function(refuse_tool found)
    message(FATAL_ERROR "baton needs CMake 4.4, and GCC 16 or Clang 22, but found ${found}. To get them, run:\n"
                        "  tools=$(deploy/toolchain.sh) && PATH=$tools\n"
                        "Then repeat the cmake command with --fresh, because a build folder keeps its first compiler.")
endfunction()

function(require_compiler language)
    set(id ${CMAKE_${language}_COMPILER_ID})
    set(version ${CMAKE_${language}_COMPILER_VERSION})
    set(oldest_GNU 16)
    set(oldest_Clang 22)
    if(NOT DEFINED oldest_${id} OR version VERSION_LESS oldest_${id})
        refuse_tool("${CMAKE_${language}_COMPILER} (${id} ${version})")
    endif()
endfunction()

if(CMAKE_VERSION VERSION_LESS 4.4)
    refuse_tool("CMake ${CMAKE_VERSION}")
endif()
cmake_minimum_required(VERSION 4.4)
project(baton VERSION 1.3.0 LANGUAGES C)
require_compiler(C)

set(CMAKE_C_STANDARD 23) # client/lib, and the tests that stand for its users' programs, set an older one
set(CMAKE_C_EXTENSIONS ON) # POSIX and GNU calls of glibc
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES AND NOT CMAKE_C_FLAGS MATCHES "(^| )-O")
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Debug, Release, RelWithDebInfo or MinSizeRel" FORCE)
endif()

# One build is installed below /usr by packages and below /usr/local by hand, and on Debian this folder is known in both.
if(EXISTS /etc/debian_version AND CMAKE_LIBRARY_ARCHITECTURE)
    set(CMAKE_INSTALL_LIBDIR lib/${CMAKE_LIBRARY_ARCHITECTURE} CACHE PATH "Where libraries are installed")
endif()
include(GNUInstallDirs)

option(BATON_CLIENT_ONLY "Build only baton and libbaton, without the server's dependencies" OFF)
option(BATON_STATIC "Build only baton, linked statically; deploy/static.sh provides the libraries" OFF)
if(BATON_STATIC)
    set(BATON_CLIENT_ONLY ON)
    set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
    set(PKG_CONFIG_ARGN --static)
    add_compile_definitions(BATON_STATIC)
endif()

# The presets turn the tests on. They also turn BATON_WERROR on, except for `release`, which takes it from the environment.
option(BATON_TESTS "Build the tests, which need cmocka and a C++ compiler" OFF)
option(BATON_WERROR "Treat compiler warnings as errors" OFF)
set(BATON_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them (address,undefined or thread; with fuzzer-no-link for tests/fuzz)")

if(BATON_TESTS AND BATON_CLIENT_ONLY)
    message(FATAL_ERROR "The tests need the server: turn BATON_TESTS off for a client-only or static build")
elseif(BATON_TESTS)
    enable_language(CXX) # client/lib/cpp/baton.hpp
    require_compiler(CXX)
    set(CMAKE_CXX_STANDARD 23)
    set(CMAKE_CXX_STANDARD_REQUIRED ON)
    set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and Clang would need another program for it
else()
    # ctest reads this file. Without it, ctest would find no tests and report success.
    file(WRITE ${PROJECT_BINARY_DIR}/CTestTestfile.cmake
         "message(FATAL_ERROR \"This build has no tests. Run tests/run.sh, or configure a full build with -DBATON_TESTS=ON.\")\n")
endif()

# The minimums are the release series of Debian 12, the oldest that the tests run against, unless a comment names another reason.
find_package(PkgConfig REQUIRED)
pkg_check_modules(MHD REQUIRED IMPORTED_TARGET libmicrohttpd>=0.9.75)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson>=2.14)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.76) # client/lib/curl_options.h

# When GCC initializes a union, it leaves the bytes beyond that member undefined. protobuf-c's generated code needs them to be zero,
# or batond crashes. The option covers all code, including libraft. Clang zeroes these bytes without an option.
add_compile_options($<$<COMPILE_LANG_AND_ID:C,GNU>:-fzero-init-padding-bits=unions>)

if(NOT BATON_CLIENT_ONLY)
    pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.44)
    pkg_check_modules(PROTOBUF_C REQUIRED IMPORTED_TARGET libprotobuf-c>=1.4)
    pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash>=0.8) # XXH3's output is stable from 0.8.0 on
    pkg_check_modules(GNUTLS REQUIRED IMPORTED_TARGET gnutls>=3.7)
    find_library(AIO_LIBRARY aio REQUIRED)
    find_program(PROTOC_C protoc-c REQUIRED)
    execute_process(COMMAND /usr/bin/python3 -B -c "import yaml" RESULT_VARIABLE PYTHON_FAILED OUTPUT_QUIET ERROR_QUIET)
    if(PYTHON_FAILED)
        message(FATAL_ERROR "/usr/bin/python3 with PyYAML is required to generate the page at /docs: run deploy/deps.sh")
    endif()
    include(server/replica/libraft/libraft.cmake) # before the options below, which are meant for baton's own code
endif()

add_compile_options(-Wall -Wextra $<$<BOOL:${BATON_WERROR}>:-Werror> -Wshadow -Wpointer-arith -Wwrite-strings -Wvla -Wkeyword-macro
                    "$<$<COMPILE_LANGUAGE:C>:-Wstrict-prototypes;-Wmissing-prototypes;-Wmissing-variable-declarations>"
                    $<$<COMPILE_LANG_AND_ID:C,GNU>:-Wflex-array-member-not-at-end> -fstack-protector-strong)
add_compile_definitions(_GNU_SOURCE BATON_VERSION="${PROJECT_VERSION}")
if(CMAKE_C_FLAGS MATCHES "--coverage") # headers are not reported, and counting in them would take most of the time
    add_compile_options("-fprofile-exclude-files=[.]h$")
endif()

# harden(SETTING OPTION): adds the option, unless the builder's own flags mention the setting.
function(harden setting option)
    string(TOUPPER ${CMAKE_BUILD_TYPE} type)
    if(NOT "${CMAKE_C_FLAGS} ${CMAKE_C_FLAGS_${type}} ${CMAKE_CXX_FLAGS}" MATCHES ${setting})
        add_compile_options(${option})
    endif()
endfunction()

if(CMAKE_BUILD_TYPE MATCHES "Rel")
    harden(_FORTIFY_SOURCE "SHELL:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3") # some compilers define a level themselves
    harden(stack-clash-protection -fstack-clash-protection)
    if(CMAKE_C_COMPILER_ARCHITECTURE_ID MATCHES "x86_64|i686")
        harden(cf-protection -fcf-protection)
    endif()
    if(NOT BATON_SANITIZE) # zeroes would hide the use of a variable that was never set
        harden("trivial-auto-var-init|-fsanitize=" -ftrivial-auto-var-init=zero)
    endif()
    # Position-independent code may else not inline a function that others can call; and all symbols are bound at the start anyway.
    add_compile_options(-fno-semantic-interposition -fno-plt)
    add_link_options(-Wl,-z,relro,-z,now)
endif()

# On 32-bit targets off_t has 64 bits, and so has time_t, except in the files that baton_module() picks out.
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
    add_compile_definitions(_FILE_OFFSET_BITS=64)
    add_compile_options(-Wno-psabi) # without SSE, GCC warns about the vector arguments of static functions
    include(CheckTypeSize)
    check_type_size(time_t SYSTEM_TIME_T_BYTES)
    if(SYSTEM_TIME_T_BYTES EQUAL 4)
        add_compile_definitions(_TIME_BITS=64)
    endif()
endif()

if(BATON_SANITIZE)
    add_compile_options(-fsanitize=${BATON_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${BATON_SANITIZE})
endif()

if(BATON_SANITIZE MATCHES thread AND TARGET PkgConfig::UV)
    add_library(tsan_close OBJECT tests/tsan_close.c)
    target_link_libraries(PkgConfig::UV INTERFACE $<TARGET_OBJECTS:tsan_close>)
endif()

if(CMAKE_C_FLAGS MATCHES "--coverage")
    add_compile_definitions(vfork=fork) # an exec writes the counters and ends the counting, with vfork also the parent's
    add_library(coverage_exit OBJECT tests/coverage_exit.c)
    link_libraries(-Wl,--wrap=_exit $<$<LINK_LANGUAGE:C,CXX>:$<TARGET_OBJECTS:coverage_exit>>)
endif()

# Only for tests/planted/run.sh: the files that the mistake changes are copied, and the copies are built in their place.
set(BATON_PLANT "" CACHE STRING "A known mistake to build in, NAME of tests/planted/NAME.edit, which the tests must find")
set(PLANTED_DIR ${PROJECT_BINARY_DIR}/planted_sources)
file(REMOVE_RECURSE ${PLANTED_DIR})
if(BATON_PLANT)
    message(WARNING "This build has a mistake: ${BATON_PLANT}")
    execute_process(COMMAND /usr/bin/python3 -B ${PROJECT_SOURCE_DIR}/tests/planted/plant.py ${BATON_PLANT} ${PLANTED_DIR}
                    COMMAND_ERROR_IS_FATAL ANY)
endif()

# GnuTLS and libaio are built with the system's time_t, so a file that exchanges one with them must use that too.
function(keep_system_time_t)
    foreach(source IN LISTS ARGN)
        if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${source})
            file(STRINGS ${source} calls REGEX "(gnutls_[a-z0-9_]*_time|io_p?getevents)\\(")
            if(calls)
                set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -U_TIME_BITS)
            endif()
        endif()
    endforeach()
endfunction()

# baton_module(NAME SOURCES … LINK …): one module of the server as a static library.
function(baton_module name)
    cmake_parse_arguments(MODULE "" "" "SOURCES;LINK" ${ARGN})
    file(GLOB_RECURSE planted RELATIVE ${PLANTED_DIR}/server/${name} ${PLANTED_DIR}/server/${name}/*.c)
    foreach(source IN LISTS planted)
        list(REMOVE_ITEM MODULE_SOURCES ${source})
        list(APPEND MODULE_SOURCES ${PLANTED_DIR}/server/${name}/${source})
    endforeach()
    add_library(baton_${name} STATIC ${MODULE_SOURCES})
    target_include_directories(baton_${name} PUBLIC ${PROJECT_SOURCE_DIR}/server)
    target_link_libraries(baton_${name} PUBLIC ${MODULE_LINK})
    if(SYSTEM_TIME_T_BYTES EQUAL 4)
        keep_system_time_t(${MODULE_SOURCES})
    endif()
endfunction()

if(BATON_CLIENT_ONLY)
    add_subdirectory(client)
    return()
endif()

foreach(module base core codec cron storage peer replica problems http api web sys auth config events metrics service tools batond)
    add_subdirectory(server/${module})
endforeach()

add_subdirectory(client)
if(EXISTS ${PROJECT_SOURCE_DIR}/deploy/packages/CMakeLists.txt) # not where the image is built
    add_subdirectory(deploy/packages)
endif()

if(BATON_TESTS)
    enable_testing()
    add_subdirectory(tests)
endif()
