# libbaton, four times from the same objects, of which only what baton.h declares is visible from outside:
#   baton_lib        for the program's own parts, which see lib/call.h as well
#   baton_shared     libbaton.so
#   baton_archive    libbaton.a
# installed with `cmake --install BUILD --component libbaton`, with its headers, baton.pc and a CMake package. Packages have
# libbaton.so apart, as component libbaton0, for whoever only runs programs that use it.
include(CMakePackageConfigHelpers)

add_library(baton_objects OBJECT
    acquire.c
    acquire_batch.c
    acquire_body.c
    acquire_facts.c
    attempts.c
    call.c
    client.c
    deadline.c
    endpoint.c
    event_stream.c
    exchange.c
    keepalive.c
    known_addresses.c
    lock.c
    name.c
    random.c
    release.c
    response.c
    result.c
    retry.c
    revocation_watch.c
    secret.c
    show.c
    trust.c)
# C11, because other projects compile these files with their own tools: see subproject.cmake.
set_target_properties(baton_objects PROPERTIES C_STANDARD 11 C_VISIBILITY_PRESET hidden)
target_include_directories(baton_objects PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_objects PUBLIC PkgConfig::JANSSON PRIVATE PkgConfig::CURL)

add_library(baton_lib STATIC $<TARGET_OBJECTS:baton_objects>)
target_include_directories(baton_lib PUBLIC ${PROJECT_SOURCE_DIR}/client INTERFACE cpp)
target_link_libraries(baton_lib PUBLIC PkgConfig::JANSSON PkgConfig::CURL)

if(BATON_STATIC) # only the program
    return()
endif()

add_library(baton_shared SHARED $<TARGET_OBJECTS:baton_objects>)
set_target_properties(baton_shared PROPERTIES OUTPUT_NAME baton VERSION ${PROJECT_VERSION} SOVERSION 0)
target_include_directories(baton_shared INTERFACE ${PROJECT_SOURCE_DIR}/client cpp)
target_link_libraries(baton_shared PRIVATE PkgConfig::JANSSON PkgConfig::CURL)

# One object, in which what is hidden has become local: an archive of the objects as they are would give its user's program a
# `work` and a `tell`.
set(archive ${CMAKE_CURRENT_BINARY_DIR}/libbaton.a)
add_custom_command(
    OUTPUT ${archive}
    COMMAND ${CMAKE_LINKER} -r -o whole.o $<TARGET_OBJECTS:baton_objects>
    COMMAND ${CMAKE_OBJCOPY} --localize-hidden whole.o
    COMMAND ${CMAKE_COMMAND} -E rm -f ${archive}
    COMMAND ${CMAKE_AR} rcs ${archive} whole.o
    DEPENDS baton_objects $<TARGET_OBJECTS:baton_objects>
    COMMAND_EXPAND_LISTS VERBATIM)
add_custom_target(baton_archive ALL DEPENDS ${archive})

file(RELATIVE_PATH BATON_PC_UP /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
configure_file(baton.pc.in baton.pc @ONLY)
configure_package_config_file(baton-config.cmake.in baton-config.cmake INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/baton
                              PATH_VARS CMAKE_INSTALL_INCLUDEDIR CMAKE_INSTALL_LIBDIR)
# The API is backward compatible across major versions too, so find_package accepts any newer release.
write_basic_package_version_file(baton-config-version.cmake COMPATIBILITY AnyNewerVersion)

install(TARGETS baton_shared LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libbaton)
install(TARGETS baton_shared LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libbaton0 NAMELINK_SKIP EXCLUDE_FROM_ALL)
install(FILES ${archive} DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT libbaton)
install(FILES ../baton.h cpp/baton.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT libbaton)
install(FILES cpp/baton/themisdb.hpp cpp/baton/themisdb_cron.hpp cpp/baton/themisdb_handler.hpp cpp/baton/themisdb_names.hpp
    cpp/baton/themisdb_reports.hpp cpp/baton/themisdb_waiters.hpp cpp/baton/themisdb_zone.hpp
    DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/baton COMPONENT libbaton)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/baton.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT libbaton)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/baton-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/baton-config-version.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/baton COMPONENT libbaton)
