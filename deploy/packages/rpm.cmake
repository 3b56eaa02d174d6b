# What CPack's RPM generator wants to know. rpm/archive.cmake makes batond and baton independent of the distribution. libbaton needs
# this system's libraries, so its RPMs must be made on the distribution that will use them.
set(CPACK_RPM_COMPONENT_INSTALL ON)
set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_RELEASE ${BATON_PACKAGE_RELEASE})
set(CPACK_RPM_PACKAGE_LICENSE Apache-2.0)
set(CPACK_RPM_PACKAGE_VENDOR baton)
set(CPACK_RPM_PACKAGE_RELOCATABLE OFF)
set(CPACK_RPM_PACKAGE_ARCHITECTURE ${CMAKE_SYSTEM_PROCESSOR})
set(CPACK_RPM_SPEC_INSTALL_POST /bin/true) # the programs are stripped already, and the archive's must stay as they are
set(CPACK_RPM_SPEC_MORE_DEFINE "%define _build_id_links none
%define _buildhost baton
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1")
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION
    /etc /etc/baton /usr/sbin /usr/lib/systemd /usr/lib/systemd/system /usr/lib/sysusers.d /usr/share/man /usr/share/man/man1
    /usr/share/man/man3 /usr/share/man/man8 /usr/share/bash-completion /usr/share/bash-completion/completions
    /usr/${CMAKE_INSTALL_LIBDIR} /usr/${CMAKE_INSTALL_LIBDIR}/cmake /usr/${CMAKE_INSTALL_LIBDIR}/pkgconfig)
foreach(component batond baton libbaton0 libbaton)
    string(TOUPPER ${component} upper)
    string(FIND "${CPACK_DEBIAN_${upper}_DESCRIPTION}" "\n" summary)
    string(SUBSTRING "${CPACK_DEBIAN_${upper}_DESCRIPTION}" 0 ${summary} CPACK_RPM_${upper}_PACKAGE_SUMMARY)
    math(EXPR rest "${summary} + 1")
    string(SUBSTRING "${CPACK_DEBIAN_${upper}_DESCRIPTION}" ${rest} -1 CPACK_RPM_${upper}_PACKAGE_DESCRIPTION)
    string(REPLACE "\n.\n" "\n\n" CPACK_RPM_${upper}_PACKAGE_DESCRIPTION "${CPACK_RPM_${upper}_PACKAGE_DESCRIPTION}")
    set(CPACK_RPM_${upper}_PACKAGE_NAME ${component})
endforeach()
set(CPACK_RPM_LIBBATON0_PACKAGE_NAME libbaton)
set(CPACK_RPM_LIBBATON_PACKAGE_NAME libbaton-devel)
set(CPACK_RPM_BATOND_PACKAGE_REQUIRES tzdata)
set(CPACK_RPM_LIBBATON_PACKAGE_REQUIRES "libbaton = ${PROJECT_VERSION}")
set(CPACK_RPM_LIBBATON0_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/ldconfig)
set(CPACK_RPM_LIBBATON0_POST_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/ldconfig)
set(CPACK_RPM_BATOND_USER_FILELIST "%config(noreplace) /etc/baton/batond.env")
foreach(package batond baton)
    string(TOUPPER ${package} upper)
    set(CPACK_RPM_${upper}_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/${package}.post)
    set(CPACK_RPM_${upper}_PRE_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/${package}.preun)
    set(CPACK_RPM_${upper}_POST_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_SOURCE_DIR}/rpm/${package}.postun)
endforeach()
