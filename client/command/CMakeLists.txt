# The subcommands, for the program and for tests.
add_library(baton_command STATIC
    api/actor.c
    api/request.c
    cmd/acquire.c
    cmd/cluster.c
    cmd/dispatch.c
    cmd/fence_check.c
    cmd/fence_file.c
    cmd/freeze.c
    cmd/group.c
    cmd/list.c
    cmd/locks.c
    cmd/member.c
    cmd/run.c
    cmd/run_environment.c
    cmd/run_job.c
    cmd/run_status.c
    cmd/schedule.c
    cmd/token.c
    cmd/watch.c
    format/event_line.c
    format/explain.c
    format/output.c
    format/phrase.c
    format/show.c
    format/table.c)
target_link_libraries(baton_command PUBLIC baton_common baton_job baton_lib PkgConfig::JANSSON PkgConfig::GNUTLS)
