# Processes; libc only.
add_library(baton_job STATIC job.c guard.c process.c tree.c cgroup.c user.c user_path.c)
target_include_directories(baton_job PUBLIC ${PROJECT_SOURCE_DIR}/client)
