baton_module(sys
    SOURCES
        log_writer.c
        loop_uv.c
        proc_stats.c
        sd_notify.c
    LINK baton_api baton_base PkgConfig::UV)
