baton_module(auth
    SOURCES
        csrf.c
        rate_limit.c
        scoped_jobs.c
        scoped_list.c
        tokens.c
        tokens_tls.c
    LINK baton_api baton_core baton_base PkgConfig::GNUTLS)
