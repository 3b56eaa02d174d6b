# What has no room below it but base, api and the headers is a library of its own, so that its tests link no libraft.
baton_room(node SOURCES browser.c covered.c endpoints.c event_portion.c event_readers.c event_ring.c event_telling.c exposition.c
                   failures.c flags.c health.c
                   journal.c loop_uv.c metrics.c notify.c options.c process.c reboots.c schedule_metrics.c service.c service_answer.c
                   service_events.c service_file.c service_give_back.c service_local.c service_permit.c service_read.c service_scrape.c
                   service_write.c spec.c tokens.c tokens_tls.c service_cluster.c service_backup.c
           LINK baton_api baton_web baton_codec baton_core baton_base PkgConfig::UV PkgConfig::GNUTLS)

# The program without what it is linked with, so that tests/rules can link it once more with other rules.
add_library(batond_program OBJECT join_curl.c main.c node.c node_start.c report.c tool.c tool_found.c
            tool_health_curl.c tool_inspect.c tool_reboots.c tool_restore.c)
target_link_libraries(batond_program PUBLIC baton_node baton_http baton_replica baton_peer baton_storage baton_codec baton_api
                                            baton_core baton_base PkgConfig::CURL)
target_compile_definitions(batond_program PRIVATE BATON_LIBRAFT_VERSION="${RAFT_HEADER_VERSION}")

add_executable(batond)
target_link_libraries(batond PRIVATE batond_program)
install(TARGETS batond RUNTIME DESTINATION sbin COMPONENT batond)
