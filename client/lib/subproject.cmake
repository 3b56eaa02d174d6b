# What add_subdirectory() and FetchContent get in place of the top CMakeLists.txt: the targets and headers of the installed package.
# Every setting here belongs to a target, and every name begins with baton. project() would set the version of a parent that has none.
cmake_minimum_required(VERSION 3.16...4.4)
if(TARGET baton::baton)
    return()
endif()
enable_language(C)

set(client ${CMAKE_CURRENT_SOURCE_DIR}/client)
file(STRINGS ${CMAKE_CURRENT_SOURCE_DIR}/CMakeLists.txt version REGEX "^project")
string(REGEX MATCH "[0-9.]+" version "${version}")

find_package(PkgConfig REQUIRED)
pkg_check_modules(baton_needs REQUIRED IMPORTED_TARGET jansson>=2.14 libcurl>=7.76)

file(GLOB sources CONFIGURE_DEPENDS ${client}/lib/*.c)
add_library(baton_objects OBJECT ${sources})
set_target_properties(baton_objects PROPERTIES C_STANDARD 11 C_EXTENSIONS ON C_VISIBILITY_PRESET hidden POSITION_INDEPENDENT_CODE ON
                                               UNITY_BUILD OFF EXCLUDE_FROM_ALL ON)
target_compile_options(baton_objects PRIVATE -fno-lto) # objcopy needs machine code
target_compile_options(baton_objects PRIVATE -w) # the parent's warnings and -Werror are meant for its own code
target_compile_definitions(baton_objects PRIVATE _GNU_SOURCE BATON_VERSION="${version}")
if(CMAKE_SIZEOF_VOID_P EQUAL 4)
    target_compile_definitions(baton_objects PRIVATE _FILE_OFFSET_BITS=64 _TIME_BITS=64)
endif()
target_include_directories(baton_objects BEFORE PRIVATE ${client})
target_link_libraries(baton_objects PRIVATE PkgConfig::baton_needs)

# As in the installed libbaton.a, hidden symbols become local, so that they can't collide with the parent's.
add_custom_command(
    OUTPUT whole.o
    COMMAND ${CMAKE_LINKER} -r -o whole.o $<TARGET_OBJECTS:baton_objects>
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden whole.o
    DEPENDS baton_objects $<TARGET_OBJECTS:baton_objects>
    COMMAND_EXPAND_LISTS VERBATIM)
add_library(baton_static STATIC ${CMAKE_CURRENT_BINARY_DIR}/whole.o)
add_library(baton_shared SHARED $<TARGET_OBJECTS:baton_objects>)
set_target_properties(baton_shared PROPERTIES VERSION ${version} SOVERSION 0)

# Copies, because client/ has folders such as base/ and lib/ that would shadow the parent's.
configure_file(${client}/baton.h include/baton.h COPYONLY)
file(GLOB_RECURSE headers RELATIVE ${client}/lib/cpp ${client}/lib/cpp/*.hpp)
foreach(header IN LISTS headers)
    configure_file(${client}/lib/cpp/${header} include/${header} COPYONLY)
endforeach()

foreach(library baton_static baton_shared)
    set_target_properties(${library} PROPERTIES OUTPUT_NAME baton LINKER_LANGUAGE C)
    target_include_directories(${library} SYSTEM INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>)
    target_link_libraries(${library} PRIVATE ${baton_needs_LINK_LIBRARIES} -pthread)
endforeach()

add_library(baton::static ALIAS baton_static)
if(BUILD_SHARED_LIBS)
    add_library(baton::baton ALIAS baton_shared)
    set_target_properties(baton_static PROPERTIES EXCLUDE_FROM_ALL ON)
else()
    add_library(baton::baton ALIAS baton_static)
    set_target_properties(baton_shared PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
