baton_module(config
    SOURCES
        cluster_spec.c
        endpoints.c
        flag_hint.c
        flags.c
        options.c
    LINK baton_auth baton_sys baton_api baton_core baton_base)
