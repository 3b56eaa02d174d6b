add_executable(replay replay.c)
target_link_libraries(replay PRIVATE baton_codec baton_core)

# VERSION.tar.xz holds the recordings of one feature version.
file(GLOB archives CONFIGURE_DEPENDS *.tar.xz)
foreach(archive IN LISTS archives)
    cmake_path(GET archive STEM version)
    baton_add_test(replay_${version} LABELS contract
                   COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/run.sh ${CMAKE_COMMAND} $<TARGET_FILE:replay> ${archive})
endforeach()

add_executable(record record.c)
target_include_directories(record PRIVATE ../contract)
target_link_libraries(record PRIVATE contract_driver baton_codec)
target_link_options(record PRIVATE -Wl,--wrap=lock_table_advance,--wrap=lock_table_apply,--wrap=check_failed
                                   -Wl,--wrap=contract_core_reload,--wrap=contract_core_restore,--wrap=contract_core_close)
