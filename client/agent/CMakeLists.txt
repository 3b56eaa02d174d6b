# `baton agent`: the jobs of a node by a timetable.
foreach(part crontab adopt monitor config reader)
    add_subdirectory(${part})
endforeach()

add_library(baton_agent STATIC
    agenda/agenda.c
    agenda/visits.c
    agent.c
    child.c
    condition.c
    declaration.c
    dispatch.c
    firing_log.c
    hook.c
    job_state.c
    launch.c
    legacy_ids.c
    link.c
    loop.c
    notice.c
    obstacles.c
    outcome.c
    pending.c
    process.c
    reload.c
    report.c
    request.c
    resume.c
    slots.c
    stop.c
    survivors.c
    sync/declarations.c
    sync/feed.c
    sync/given_up.c
    sync/heartbeat.c
    sync/history.c
    sync/legacy_lookup.c
    sync/notices.c
    sync/orphans.c
    sync/pace.c
    sync/pre_stop.c
    sync/presence.c
    sync/state_file.c
    sync/sync.c
    tasks/host_files.c
    tasks/kept_output.c
    tasks/load.c
    tasks/preparation.c
    tasks/state_writer.c
    tasks/task.c
    warnings/commands.c
    warnings/file_errors.c
    watch.c)
target_include_directories(baton_agent PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent PUBLIC baton_adopt baton_agent_monitor baton_agent_reader baton_run PkgConfig::JANSSON)
