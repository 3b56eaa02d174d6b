baton_module(metrics
    SOURCES
        fleet_metrics.c
        fleetlock_stats.c
        metrics.c
        prometheus_text.c
        schedule_metrics.c
    LINK baton_events baton_auth baton_sys baton_api baton_core baton_base)
