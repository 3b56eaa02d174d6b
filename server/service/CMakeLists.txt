baton_room(service
    SOURCES
        authorize.c
        backup.c
        cluster.c
        events.c
        health_routes.c
        orphan_release.c
        read.c
        request.c
        response.c
        scrape.c
        service.c
        stale_write.c
        static_files.c
        waiters.c
        write.c
    LINK baton_metrics baton_events baton_auth baton_sys baton_api baton_web baton_codec baton_core baton_base)
