# Processes; libc only.
add_library(baton_job STATIC job.c fork.c guard.c process.c tree.c cgroup.c user.c)
target_include_directories(baton_job PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_job PUBLIC ${CMAKE_DL_LIBS})
target_link_options(baton_job INTERFACE -Wl,-z,now) # else fork.c makes ordinary forks
