# What the subcommands and `baton agent` share.
add_library(baton_common STATIC
    arena.c
    client_file.c
    environment.c
    global_options.c
    options.c
    options_nearest.c
    request_path.c
    sandbox.c
    words.c)
target_link_libraries(baton_common PUBLIC baton_system baton_lib baton_time)

# The part that batond links too.
add_library(baton_system STATIC errors.c own_program.c system.c text.c)
target_include_directories(baton_system PUBLIC ${PROJECT_SOURCE_DIR}/client)
