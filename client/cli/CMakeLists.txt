add_subdirectory(authority)

# The subcommands, for the program and for tests.
add_library(baton_command STATIC
    adopt/command.c
    adopt/handover.c
    adopt/plan.c
    adopt/unit.c
    api/actor.c
    api/collection.c
    api/health.c
    api/listing.c
    api/parallel.c
    api/request.c
    api/rolling.c
    api/round_pages.c
    api/statefulset.c
    api/suggest.c
    cmd/acquire.c
    cmd/backup.c
    cmd/bundle.c
    cmd/cluster.c
    cmd/dispatch.c
    cmd/fence_check.c
    cmd/fence_file.c
    cmd/firings.c
    cmd/freeze.c
    cmd/group.c
    cmd/host.c
    cmd/list.c
    cmd/locks.c
    cmd/logs.c
    cmd/logs_remote.c
    cmd/logs_time.c
    cmd/member.c
    cmd/member_sync.c
    cmd/run.c
    cmd/schedule.c
    cmd/setup.c
    cmd/synonyms.c
    cmd/token.c
    cmd/watch.c
    fleet/ack.c
    fleet/advice.c
    fleet/drain.c
    fleet/firing_name.c
    fleet/forecast.c
    fleet/halt.c
    fleet/history.c
    fleet/history_summary.c
    fleet/history_rows.c
    fleet/hosts.c
    fleet/job.c
    fleet/lookup.c
    fleet/next.c
    fleet/next_round.c
    fleet/pause.c
    fleet/period.c
    fleet/problems.c
    fleet/report.c
    fleet/round_timing.c
    fleet/status.c
    fleet/status_item.c
    fleet/trigger.c
    fleet/trigger_rerun.c
    fleet/trigger_wait.c
    format/event_line.c
    format/timetable_summary.c
    schedule/get.c
    schedule/list.c
    schedule/purge_prefix.c
    schedule/rm.c
    schedule/set.c)
target_link_libraries(baton_command PUBLIC baton_adopt baton_authority baton_backup baton_run baton_setup)

add_executable(baton main.c)
target_link_libraries(baton PRIVATE baton_command baton_agent baton_notify)
target_link_options(baton PRIVATE -Wl,-z,stack-size=1048576) # for musl's threads, which get 128 KiB by default
if(BATON_STATIC)
    # Not position-independent: relocating OpenSSL's tables would double the page faults of a skipped run.
    # The map tells which libraries the program contains.
    target_link_options(baton PRIVATE -static -Wl,--gc-sections -Wl,-Map=${PROJECT_BINARY_DIR}/baton.map)
    target_link_libraries(baton PRIVATE baton_names)
endif()
set_target_properties(baton PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
install(TARGETS baton RUNTIME DESTINATION bin COMPONENT baton)
