baton_room(base
    SOURCES
        check.c
        checksum.c
        edit_cost.c
        error.c
        file.c
        hash_table.c
        histogram.c
        list.c
        log.c
        loop.c
        loopback.c
        min_heap.c
        names.c
        slice.c
        text.c
    LINK PkgConfig::XXHASH)
