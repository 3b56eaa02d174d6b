baton_room(http
    SOURCES
        callbacks.c
        certificate_tls.c
        detached.c
        drain_uv.c
        exchange.c
        hangup_uv.c
        headers.c
        inline_wait.c
        raw_response.c
        server_uv.c
        socket.c
        stream.c
    LINK baton_base PkgConfig::MHD PkgConfig::UV PkgConfig::GNUTLS)
