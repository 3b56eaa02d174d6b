# Run by CPack between installing the files into its folder and packing them.
file(GLOB_RECURSE archives ${CPACK_TEMPORARY_DIRECTORY}/*/libbaton.a)
foreach(archive IN LISTS archives)
    execute_process(COMMAND ${CPACK_BATON_STRIP} --strip-debug --enable-deterministic-archives ${archive} COMMAND_ERROR_IS_FATAL ANY)
endforeach()
file(GLOB_RECURSE shared ${CPACK_TEMPORARY_DIRECTORY}/libbaton/*/libbaton.so.*) # libbaton0 has it
file(REMOVE ${shared})
if(CPACK_GENERATOR STREQUAL RPM)
    file(GLOB debian ${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/lintian ${CPACK_TEMPORARY_DIRECTORY}/*/usr/share/doc/*/changelog.Debian.gz)
    file(REMOVE_RECURSE ${debian})
    if(CPACK_BATON_ARCHIVE)
        include(${CMAKE_CURRENT_LIST_DIR}/rpm/archive.cmake)
    endif()
else()
    execute_process(COMMAND ${CMAKE_CURRENT_LIST_DIR}/debian/private-libraries.sh ${CPACK_TEMPORARY_DIRECTORY}/batond
                    COMMAND_ERROR_IS_FATAL ANY)
endif()
# The same sources make the same packages: no file is later than they are.
if(DEFINED ENV{SOURCE_DATE_EPOCH})
    set(time @$ENV{SOURCE_DATE_EPOCH})
    execute_process(COMMAND find ${CPACK_TEMPORARY_DIRECTORY} -newermt ${time} -exec touch -h -d ${time} {} +
                    COMMAND_ERROR_IS_FATAL ANY)
endif()
