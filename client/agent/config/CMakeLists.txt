pkg_check_modules(YAML REQUIRED IMPORTED_TARGET GLOBAL yaml-0.1)

add_library(baton_agent_config STATIC
    config.c
    config_command.c
    config_crontab.c
    config_crontab_job.c
    config_job.c
    config_schema.c
    yaml_positions.c
    yaml_syntax.c)
target_include_directories(baton_agent_config PUBLIC ${PROJECT_SOURCE_DIR}/client)
target_link_libraries(baton_agent_config PUBLIC baton_agent_monitor baton_common baton_crontab baton_job PkgConfig::CYAML PkgConfig::YAML)
