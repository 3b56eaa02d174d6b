baton_module(peer
    SOURCES network_tls.c network_uv.c network_dial_uv.c network_listen_uv.c peer.c peer_auth_tls.c peer_handshake.c peer_hint.c
            peer_note.c peer_queue.c peer_send.c peer_stream.c peer_framing.c
    LINK baton_codec baton_base PkgConfig::UV PkgConfig::GNUTLS)
