# Exit codes, printable text, whole files and child processes; libc only.
add_library(baton_system STATIC errors.c own_program.c system.c text.c)
target_include_directories(baton_system PUBLIC ${PROJECT_SOURCE_DIR}/client)
