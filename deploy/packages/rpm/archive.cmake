# Part of before.cmake: the RPMs batond and baton get the programs of CPACK_BATON_ARCHIVE, a folder that deploy/archive.sh made.
# They then need no library, and must not offer theirs to other packages.
set(expected baton-${CPACK_PACKAGE_VERSION}-linux-${CPACK_RPM_PACKAGE_ARCHITECTURE})
string(REPLACE x86_64 amd64 expected ${expected})
string(REPLACE aarch64 arm64 expected ${expected})
get_filename_component(name ${CPACK_BATON_ARCHIVE} NAME)
if(NOT name STREQUAL expected)
    message(FATAL_ERROR "These RPMs need the unpacked archive ${expected}, not ${CPACK_BATON_ARCHIVE}")
endif()

# archive_copy(PACKAGE PATH FOLDER): from the archive to /usr/FOLDER.
function(archive_copy package path folder)
    execute_process(COMMAND cp -R --preserve=mode ${CPACK_BATON_ARCHIVE}/${path} ${CPACK_TEMPORARY_DIRECTORY}/${package}/usr/${folder}
                    COMMAND_ERROR_IS_FATAL ANY)
endfunction()

archive_copy(batond sbin/batond sbin)
archive_copy(batond lib/baton/server lib/baton)
archive_copy(baton bin/baton bin)
foreach(package batond baton)
    archive_copy(${package} share/doc/baton/LICENSE share/doc/${package})
    archive_copy(${package} share/doc/baton/NOTICES share/doc/${package})
endforeach()
set(CPACK_RPM_BATOND_PACKAGE_AUTOREQPROV no)
set(CPACK_RPM_BATON_PACKAGE_AUTOREQPROV no)
set(CPACK_RPM_PACKAGE_LICENSE "Apache-2.0 AND LGPL-2.1-or-later AND LGPL-3.0-or-later AND MIT AND BSD-3-Clause AND LicenseRef-NOTICES")
