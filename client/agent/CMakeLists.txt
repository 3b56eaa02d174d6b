# `baton agent`: the jobs of a node by a timetable.
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1) # libcyaml's own parser, for the lines of a file

add_library(baton_agent STATIC
    acquisition.c
    agent.c
    child.c
    config.c
    config_command.c
    config_crontab.c
    config_crontab_job.c
    config_job.c
    config_schema.c
    firing.c
    firing_log.c
    hook.c
    job_state.c
    launch.c
    ledger.c
    link/link.c
    link/relays.c
    link/renewals.c
    log.c
    loop.c
    outcome.c
    reload.c
    report.c
    spawn/process.c
    spawn/serve.c
    spawn/spawner.c
    stop.c
    sync/declarations.c
    sync/feed.c
    sync/sync.c
    web.c
    yaml_positions.c
    yaml_syntax.c)
target_include_directories(baton_agent PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent PUBLIC baton_command baton_common baton_crontab baton_job PkgConfig::CYAML PkgConfig::YAML PkgConfig::MHD PkgConfig::JANSSON)
