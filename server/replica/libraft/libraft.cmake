# Defines the target `libraft` and the variable LIBRAFT_VERSION.
#
# The workarounds in this folder read fields of struct raft and avoid defects of exactly one version. If the system has that version,
# batond links the system's library. Otherwise this file downloads the source, and batond links it statically.
set(LIBRAFT_VERSION 0.22.1)
set(LIBRAFT_TARBALL_NAME raft_${LIBRAFT_VERSION}.orig.tar.gz)
set(LIBRAFT_SHA256 7e45b6f24f3671c9bfd5b146814493f87cb2e560712bd469c1f5969a4b94291a)
# Debian moves a file from its pool to its archive when no supported release uses it. The checksum makes plain HTTP safe.
set(LIBRAFT_URLS http://deb.debian.org/debian/pool/main/r/raft/${LIBRAFT_TARBALL_NAME}
                 http://archive.debian.org/debian/pool/main/r/raft/${LIBRAFT_TARBALL_NAME})

option(BATON_RAFT_DOWNLOAD "Download libraft's source if the system doesn't have version ${LIBRAFT_VERSION}" ON)
set(BATON_RAFT_TARBALL "" CACHE FILEPATH "A copy of ${LIBRAFT_TARBALL_NAME}, to use instead of the download")

# Sets `result` to the version in the system's raft.h, which is what the compiler would see, or to "none".
function(libraft_system_version result)
    set(version none)
    if(RAFT_FOUND AND EXISTS "${RAFT_INCLUDEDIR}/raft.h")
        file(STRINGS "${RAFT_INCLUDEDIR}/raft.h" lines REGEX "#define RAFT_VERSION_(MAJOR|MINOR|RELEASE) ")
        set(version "${RAFT_VERSION}") # old headers state no version
        if(lines MATCHES "MAJOR ([0-9]+).*MINOR ([0-9]+).*RELEASE ([0-9]+)")
            set(version ${CMAKE_MATCH_1}.${CMAKE_MATCH_2}.${CMAKE_MATCH_3})
        endif()
    endif()
    set(${result} "${version}" PARENT_SCOPE)
endfunction()

# Stops the configuration, and says how to supply the tarball.
function(libraft_ask_for_tarball tarball reason)
    list(JOIN LIBRAFT_URLS "\n  " urls)
    message(FATAL_ERROR "The build needs the source of libraft ${LIBRAFT_VERSION}, but ${reason}\n"
                        "Get it from one of these addresses:\n  ${urls}\n"
                        "Save it under this name, or pass its path as -DBATON_RAFT_TARBALL=FILE, and repeat the command:\n  ${tarball}\n")
endfunction()

# Saves the first download that has the right checksum as `tarball`.
function(libraft_download tarball)
    set(failures "")
    foreach(url IN LISTS LIBRAFT_URLS)
        message(STATUS "Downloading ${url}")
        file(DOWNLOAD ${url} "${tarball}.part" STATUS status INACTIVITY_TIMEOUT 30 TIMEOUT 120)
        list(POP_FRONT status code)
        if(code EQUAL 0)
            file(SHA256 "${tarball}.part" sha256)
            if(sha256 STREQUAL LIBRAFT_SHA256)
                file(RENAME "${tarball}.part" "${tarball}")
                return()
            endif()
            set(status "the file has the wrong SHA-256")
        endif()
        file(REMOVE "${tarball}.part")
        string(APPEND failures "\n  ${url}: ${status}")
    endforeach()
    libraft_ask_for_tarball("${tarball}" "the download failed:${failures}")
endfunction()

# Sets `result` to the path of a tarball with the right checksum.
function(libraft_get_tarball result)
    set(tarball "${PROJECT_BINARY_DIR}/${LIBRAFT_TARBALL_NAME}")
    if(BATON_RAFT_TARBALL)
        set(tarball "${BATON_RAFT_TARBALL}")
    endif()

    if(EXISTS "${tarball}")
        file(SHA256 "${tarball}" sha256)
        if(NOT sha256 STREQUAL LIBRAFT_SHA256)
            libraft_ask_for_tarball("${tarball}" "the file that was supplied has the SHA-256 ${sha256} instead of ${LIBRAFT_SHA256}.")
        endif()
    elseif(BATON_RAFT_TARBALL)
        libraft_ask_for_tarball("${tarball}" "BATON_RAFT_TARBALL names a file that doesn't exist.")
    elseif(NOT BATON_RAFT_DOWNLOAD OR FETCHCONTENT_FULLY_DISCONNECTED) # packaging tools set the latter to forbid all downloads
        libraft_ask_for_tarball("${tarball}" "downloads are turned off.")
    else()
        libraft_download("${tarball}")
    endif()
    set(${result} "${tarball}" PARENT_SCOPE)
endfunction()

# Compiles the consensus core with its classic API. baton does its own I/O, so the libuv backend and its helpers are left out.
function(libraft_build tarball)
    set(home "${PROJECT_BINARY_DIR}/libraft")
    set(source "${home}/raft-${LIBRAFT_VERSION}")
    file(ARCHIVE_EXTRACT INPUT "${tarball}" DESTINATION "${home}") # keeps the files' times, so doing it again recompiles nothing
    set(enable_v0 "")
    configure_file("${source}/include/raft.h.in" "${source}/include/raft.h" @ONLY)
    file(GLOB sources "${source}/src/*.c")
    list(FILTER sources EXCLUDE REGEX "/(uv[a-z_]*|fixture|syscall|compress)[.]c$")

    add_library(libraft STATIC ${sources})
    set_target_properties(libraft PROPERTIES C_STANDARD 11 OUTPUT_NAME raft ARCHIVE_OUTPUT_DIRECTORY "${home}")
    target_include_directories(libraft PUBLIC "${source}/include")
    # NDEBUG in every build type, as in Debian's package: the workarounds are written for a library without assertions.
    target_compile_definitions(libraft PRIVATE _GNU_SOURCE NDEBUG V0_ENABLED)
    target_compile_options(libraft PRIVATE -w -fstack-protector-strong)
    install(FILES "${source}/LICENSE" DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/batond RENAME LICENSE.libraft COMPONENT batond)
endfunction()

pkg_check_modules(RAFT QUIET IMPORTED_TARGET raft)
libraft_system_version(LIBRAFT_SYSTEM_VERSION)
if(LIBRAFT_SYSTEM_VERSION STREQUAL LIBRAFT_VERSION)
    message(STATUS "libraft ${LIBRAFT_VERSION}: using the system's")
    add_library(libraft INTERFACE)
    target_link_libraries(libraft INTERFACE PkgConfig::RAFT)
else()
    message(STATUS "libraft ${LIBRAFT_VERSION}: building it from source, because the system has ${LIBRAFT_SYSTEM_VERSION}")
    libraft_get_tarball(LIBRAFT_TARBALL)
    libraft_build("${LIBRAFT_TARBALL}")
endif()
