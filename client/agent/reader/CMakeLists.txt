pkg_check_modules(YAML REQUIRED IMPORTED_TARGET GLOBAL yaml-0.1)

add_library(baton_agent_reader STATIC
    crontab_file.c
    crontab_parts.c
    crontabs.c
    fallback.c
    mistyped.c
    reader.c
    salvage.c
    yaml_config.c
    yaml_file.c
    yaml_syntax.c)
target_link_libraries(baton_agent_reader PUBLIC baton_agent_config PkgConfig::YAML)
