# `baton agent`: the jobs of a node by a timetable.
add_subdirectory(monitor)
add_subdirectory(config)

add_library(baton_agent STATIC
    agent.c
    child.c
    dispatch.c
    firing_log.c
    hook.c
    job_state.c
    launch.c
    ledger.c
    link.c
    loop.c
    outcome.c
    pending.c
    process.c
    reload.c
    report.c
    request.c
    stop.c
    sync/declarations.c
    sync/feed.c
    sync/history.c
    sync/notices.c
    sync/orphans.c
    sync/sync.c)
target_include_directories(baton_agent PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent PUBLIC baton_agent_config baton_agent_monitor baton_command baton_common baton_firing baton_job PkgConfig::JANSSON)
