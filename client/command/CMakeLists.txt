# What the subcommands share, for the program, for `baton agent` and for tests.
add_library(baton_command STATIC acquire.c actor.c ask.c cluster.c common.c complain.c dispatch.c duration.c event_line.c
            event_stream.c explain.c fence_check.c fence_file.c freeze.c group.c locks.c look.c member.c options.c options_nearest.c
            output.c phrase.c schedule.c show.c table.c text.c token.c watch.c)
target_include_directories(baton_command PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_command PUBLIC baton_lib PkgConfig::JANSSON PkgConfig::GNUTLS)

add_executable(baton main.c run.c run_environment.c run_job.c run_status.c)
target_link_libraries(baton PRIVATE baton_command baton_job baton_agent)
install(TARGETS baton RUNTIME DESTINATION bin COMPONENT baton)
