baton_module(events
    SOURCES
        batch.c
        fanout.c
        ring.c
        subscribers.c
    LINK baton_auth baton_api baton_core baton_base)
