baton_module(tools
    SOURCES
        common.c
        healthcheck_curl.c
        inspect.c
        new_cluster.c
        printer.c
        restore.c
        restore_reboots.c
        setup.c
        tools.c
    LINK baton_setup baton_config baton_sys baton_replica baton_storage baton_api baton_codec baton_core baton_base PkgConfig::CURL)
