baton_room(http SOURCES answer.c away.c certificate_tls.c drain_uv.c exchange.c head.c held.c server_uv.c socket.c
                        stream.c tell.c watch_uv.c
    LINK baton_base PkgConfig::MHD PkgConfig::UV PkgConfig::GNUTLS)
