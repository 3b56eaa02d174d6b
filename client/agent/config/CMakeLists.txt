pkg_check_modules(YAML REQUIRED IMPORTED_TARGET GLOBAL yaml-0.1)

add_library(baton_agent_config STATIC
    command.c
    config.c
    crontab_file.c
    crontab_parts.c
    crontabs.c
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
    salvage.c
    settings.c
    unit.c
    variables.c
    yaml_config.c
    yaml_file.c
    yaml_syntax.c)
target_include_directories(baton_agent_config PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent_config PUBLIC baton_agent_monitor baton_common baton_crontab baton_job baton_output baton_spec PkgConfig::JANSSON PkgConfig::YAML)
