add_library(baton_agent_config STATIC
    command.c
    config.c
    definition.c
    exec.c
    dropped.c
    files.c
    identity.c
    job.c
    job_keys.c
    keys.c
    limits.c
    loader.c
    misnamed.c
    parents.c
    program.c
    reboot.c
    rejection.c
    settings.c
    unit.c
    variables.c)
target_include_directories(baton_agent_config PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent_config PUBLIC baton_agent_monitor baton_common baton_crontab baton_job baton_output baton_spec PkgConfig::JANSSON)
