# What every part of the `baton` program uses.
add_library(baton_common STATIC
    arena.c
    client_file.c
    clock.c
    environment.c
    global_options.c
    options.c
    options_hint.c
    options_nearest.c
    request_path.c
    sandbox.c
    status_entries.c
    words.c
    format/explain.c
    format/output.c
    format/phrase.c
    format/show.c
    format/spool.c
    format/table.c
    log/log.c
    log/log_line.c
    log/log_queue.c)
target_link_libraries(baton_common PUBLIC baton_system baton_lib baton_time)
