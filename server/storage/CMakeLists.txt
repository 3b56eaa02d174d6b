baton_room(storage
    SOURCES
        disk_uv.c
        dual_copy.c
        file.c
        filesystem.c
        identity.c
        load.c
        publish.c
        record.c
        replace.c
        replay.c
        segment.c
        snapshot.c
        span.c
        storage.c
        wal.c
    LINK baton_base PkgConfig::UV ${AIO_LIBRARY})
