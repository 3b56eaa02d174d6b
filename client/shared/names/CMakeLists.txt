# Linking baton_names replaces the C library's lookups in the whole program. musl loads no modules, and needs none of this.
add_library(baton_names INTERFACE)
include(CheckFunctionExists)
check_function_exists(__nss_configure_lookup HAS_NSS)
check_function_exists(posix_spawn_file_actions_addclosefrom_np HAS_SPAWN_CLOSEFROM) # glibc 2.34
if(NOT HAS_NSS OR NOT HAS_SPAWN_CLOSEFROM)
    return()
endif()

add_library(baton_lookups STATIC getent.c lookups.c)
target_include_directories(baton_lookups PRIVATE ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_names INTERFACE baton_lookups)
foreach(name getpwnam getpwuid getpwnam_r getpwuid_r getspnam_r getgrnam getgrgid getgrouplist initgroups getaddrinfo)
    if(BATON_STATIC)
        target_link_options(baton_names INTERFACE -Wl,--wrap=${name},--undefined=__wrap_${name})
    else() # shared libraries find the program's symbol before glibc's
        target_link_options(baton_names INTERFACE -Wl,--undefined=__wrap_${name},--defsym=${name}=__wrap_${name})
    endif()
endforeach()
