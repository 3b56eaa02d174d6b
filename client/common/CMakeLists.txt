# What the subcommands and `baton agent` share.
add_library(baton_common STATIC
    environment.c
    errors.c
    global_options.c
    options.c
    options_nearest.c
    text.c
    words.c)
target_link_libraries(baton_common PUBLIC baton_lib baton_time)
