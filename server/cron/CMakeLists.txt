baton_module(cron SOURCES cache.c definition.c zone_rules.c LINK baton_base baton_time)
