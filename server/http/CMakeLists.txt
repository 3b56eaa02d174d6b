baton_module(http
    SOURCES accept_uv.c callbacks.c certificate_tls.c connection.c deferred.c detached.c drain_uv.c exchange.c handshake_tls.c
            hangup_uv.c headers.c inline_wait.c library.c raw_response.c reserve.c server_uv.c socket.c stream.c
    LINK baton_base PkgConfig::MHD PkgConfig::UV PkgConfig::GNUTLS)
