# Exit codes, printable text, whole files, child processes and the syntax of environment files; libc only.
add_library(baton_system STATIC environment_syntax.c errors.c own_program.c system.c text.c)
target_include_directories(baton_system PUBLIC ${PROJECT_SOURCE_DIR}/client)
