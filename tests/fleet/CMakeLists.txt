baton_skip_coverage()

add_library(fleet_journal STATIC journal.c)
target_include_directories(fleet_journal PUBLIC .)
add_subdirectory(judge)

# Coroutines and copies of static variables would defeat ThreadSanitizer and the fuzzer's counters.
if(BATON_SANITIZE MATCHES "thread|fuzzer")
    return()
endif()

# The `baton` program as one object, from the libraries that the real one is linked from. The calls of os/calls.h are renamed in it,
# and its other symbols become local, since the server has some of the same names. A planted bug's file replaces the library's.
file(GLOB_RECURSE planted ${PLANTED_DIR}/client/*.c)
add_library(fleet_main OBJECT ${PROJECT_SOURCE_DIR}/client/cli/main.c ${planted})
target_link_libraries(fleet_main PRIVATE baton_agent)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS os/calls.h)
file(STRINGS os/calls.h calls REGEX "^REPLACED")
string(REGEX MATCHALL "\\([a-z_0-9]+" calls "${calls}")
list(TRANSFORM calls REPLACE "\\(" "")
list(TRANSFORM calls PREPEND --wrap= OUTPUT_VARIABLE wraps)
list(TRANSFORM calls REPLACE "(.+)" "--redefine-sym=__wrap_\\1=os_\\1" OUTPUT_VARIABLE renames)

set(libraries agent agent_config agent_monitor agent_reader notify adopt command authority setup bundle run output spec common system firing crontab job time lib)
list(TRANSFORM libraries PREPEND baton_)
list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE archives)
add_custom_command(
    OUTPUT program.o
    COMMAND ${CMAKE_LINKER} -r -o whole.o -T ${CMAKE_CURRENT_SOURCE_DIR}/os/process_data.ld ${wraps} $<TARGET_OBJECTS:fleet_main>
            --start-group ${archives} --end-group
    COMMAND ${CMAKE_OBJCOPY} --redefine-sym=__gcov_fork=__wrap_fork whole.o # gcc --coverage calls it instead of fork
    COMMAND ${CMAKE_OBJCOPY} ${renames} --redefine-sym=main=os_main --keep-global-symbol=os_main
            --keep-global-symbol=screen_write whole.o program.o
    DEPENDS ${libraries} fleet_main $<TARGET_OBJECTS:fleet_main> os/process_data.ld os/calls.h
    COMMAND_EXPAND_LISTS VERBATIM)

# What the random seeds and the scenarios share. Objects, so that os/http.c always replaces the server's.
add_library(fleet_system OBJECT cluster.c os/channel.c os/curl.c os/descriptor.c os/filesystem.c os/http.c os/job.c os/network.c os/os.c
            os/process.c os/thread.c os/web.c)
add_library(fleet_program STATIC program.o)
set_target_properties(fleet_program PROPERTIES LINKER_LANGUAGE C)
target_include_directories(fleet_system PUBLIC . PRIVATE ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(fleet_system PUBLIC fleet_program sim_world baton_service baton_replica PkgConfig::CURL PkgConfig::MHD PkgConfig::YAML)

add_executable(fleet_sim main.c account.c alerts.c blackout.c events.c fleet.c hosts.c incidents.c jobs.c journal_file.c operator.c probe.c runs.c)
target_include_directories(fleet_sim PRIVATE ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(fleet_sim PRIVATE fleet_judge fleet_system)

add_subdirectory(scenarios)
