# What the packages have beside the programs, and how CPack makes them; deploy/packages.sh runs it all. Each component is a package:
#   batond        server, unit, configuration
#   baton         command, guard.sh, the units of agent and notifier, completion
#   libbaton0     libbaton.so.0 (as RPM libbaton)
#   libbaton      headers, archive, pkg-config and CMake files: libbaton-dev (as RPM libbaton-devel), without libbaton.so.0
set(BATON_MAINTAINER "baton maintainers <maintainers@baton.invalid>" CACHE STRING "Who answers for the packages: NAME <ADDRESS>")
set(BATON_PACKAGE_RELEASE 1 CACHE STRING "Counts packages of one version")
string(TIMESTAMP BATON_PACKAGE_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC) # SOURCE_DATE_EPOCH, when it is set

# packed(SOURCE NAME): makes NAME.gz, always with the same bytes.
function(packed source name)
    add_custom_command(OUTPUT ${name}.gz COMMAND gzip -9nc ${source} > ${name}.gz DEPENDS ${source} VERBATIM)
    set_property(DIRECTORY APPEND PROPERTY PACKED ${CMAKE_CURRENT_BINARY_DIR}/${name}.gz)
endfunction()

# Only packages have what follows: it names /usr and /etc, wherever `cmake --install` is told to install.
install(FILES batond.service DESTINATION lib/systemd/system COMPONENT batond EXCLUDE_FROM_ALL)
# Never change batond.env, not even a comment: dpkg would stop the upgrade with a question wherever the operator has edited it.
install(FILES batond.env DESTINATION /etc/baton COMPONENT batond EXCLUDE_FROM_ALL)
install(PROGRAMS batond-configured DESTINATION lib/baton COMPONENT batond EXCLUDE_FROM_ALL)
install(FILES batond.sysusers DESTINATION lib/sysusers.d RENAME batond.conf COMPONENT batond EXCLUDE_FROM_ALL)
install(FILES baton-agent.service baton-agent-sandbox.service DESTINATION lib/systemd/system COMPONENT baton EXCLUDE_FROM_ALL)
install(PROGRAMS baton-agent-stop DESTINATION lib/baton COMPONENT baton EXCLUDE_FROM_ALL)
install(FILES baton-agent.sysusers DESTINATION lib/sysusers.d RENAME baton-agent.conf COMPONENT baton EXCLUDE_FROM_ALL)
install(FILES baton-notify.service DESTINATION lib/systemd/system COMPONENT baton EXCLUDE_FROM_ALL)
install(FILES baton-notify.sysusers DESTINATION lib/sysusers.d RENAME baton-notify.conf COMPONENT baton EXCLUDE_FROM_ALL)
install(PROGRAMS ../backup.sh DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/batond/examples COMPONENT batond EXCLUDE_FROM_ALL)
install(FILES ../prometheus/alerts.yaml DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/batond/examples COMPONENT batond EXCLUDE_FROM_ALL)
install(FILES agent.yaml allow-setuid.conf as-root.conf crontab.conf notify.env DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/baton/examples COMPONENT baton EXCLUDE_FROM_ALL)

install(PROGRAMS ${PROJECT_SOURCE_DIR}/openapi/examples/guard.sh DESTINATION bin COMPONENT baton)
install(FILES completion/batond DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT batond)
install(FILES completion/baton DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT baton)

configure_file(debian/changelog.in changelog.Debian @ONLY)
packed(${PROJECT_SOURCE_DIR}/CHANGELOG.md changelog)
packed(${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian changelog.Debian)
set(every ${CMAKE_CURRENT_BINARY_DIR}/changelog.gz ${CMAKE_CURRENT_BINARY_DIR}/changelog.Debian.gz debian/copyright)
foreach(component batond baton libbaton0 libbaton)
    set(package ${component})
    set(BATON_OVERRIDES "")
    if(component STREQUAL libbaton)
        set(package libbaton-dev)
    elseif(component STREQUAL batond)
        set(BATON_OVERRIDES "# CPack adds the trigger for any library below /usr/lib, also for a private one.\npackage-has-unnecessary-activation-of-ldconfig-trigger\n")
    elseif(component STREQUAL baton)
        set(BATON_OVERRIDES "# Crontabs call it by this name, also on hosts without the package.\nscript-with-language-extension [usr/bin/guard.sh]\n")
    elseif(component STREQUAL libbaton0)
        set(BATON_OVERRIDES "# CPack writes scripts that do what the trigger does, too.\nmaintscript-calls-ldconfig\n")
    endif()
    configure_file(debian/lintian.in lintian/${package} @ONLY)
    install(FILES ${every} DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package} COMPONENT ${component} EXCLUDE_FROM_ALL)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/lintian/${package} DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides
            COMPONENT ${component} EXCLUDE_FROM_ALL)
endforeach()

# ---- manuals ----

# manual(NAME SECTION COMPONENT [PROGRAM]): from man/NAME.SECTION.scd. Options and commands come from what the program says by --help, so
# that no page can miss one.
function(manual name section component)
    set(page ${name}.${section})
    set(source ${CMAKE_CURRENT_SOURCE_DIR}/man/${page}.scd)
    set(make ${CMAKE_CURRENT_SOURCE_DIR}/man/make.sh)
    set(program ${ARGN})
    if(program)
        set(program ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${program}>)
    endif()
    add_custom_command(OUTPUT ${page} COMMAND ${make} ${SCDOC} ${source} ${page} ${program}
                       DEPENDS ${make} man/help.awk ${source} ${ARGN} VERBATIM)
    packed(${CMAKE_CURRENT_BINARY_DIR}/${page} ${page})
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${page}.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT ${component} OPTIONAL)
endfunction()

find_program(SCDOC scdoc)
if(SCDOC AND NOT CMAKE_BUILD_TYPE STREQUAL "Debug" AND (CMAKE_CROSSCOMPILING_EMULATOR OR NOT CMAKE_CROSSCOMPILING)) # the programs must run
    manual(batond 8 batond batond)
    manual(baton 1 baton baton)
    manual(guard.sh 1 baton)
    manual(libbaton 3 libbaton)
endif()
get_property(files DIRECTORY PROPERTY PACKED)
add_custom_target(packages_files ALL DEPENDS ${files})
add_custom_target(packages DEPENDS packages_files batond baton baton_shared baton_archive) # all that they have

# ---- CPack ----

set(CPACK_PACKAGE_NAME baton)
set(CPACK_PACKAGE_CONTACT "${BATON_MAINTAINER}")
set(CPACK_COMPONENTS_ALL batond baton libbaton0 libbaton)
set(CPACK_SET_DESTDIR ON) # /etc isn't below /usr
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS
    OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_STRIP_FILES ON)
set(CPACK_BATON_STRIP ${CMAKE_STRIP})
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/before.cmake)
include(debian.cmake)
include(rpm.cmake)
include(CPack)
